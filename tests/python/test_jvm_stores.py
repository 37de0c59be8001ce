"""Hadoop's FileSystem through `_jvm` on the remote stores. classic/jvm_files.txt has local files."""

import re

import pytest
from stores import azure, gcs, hierarchical_azure, readable_hdfs, s3
from support.store_programs import FILE_SYSTEM, FILE_SYSTEM_CHECKS

every_store = pytest.mark.parametrize("make", [s3, gcs, azure, hierarchical_azure, readable_hdfs])


@every_store
@pytest.mark.parametrize("text", FILE_SYSTEM_CHECKS.values(), ids=FILE_SYSTEM_CHECKS)
@pytest.mark.nightly(one_in=4)
def test_file_system(tmp_path, make, text):
    make(tmp_path).program(FILE_SYSTEM + text)


@pytest.mark.parametrize("make", [s3, readable_hdfs])
@pytest.mark.nightly(one_in=2)
def test_the_root_stays(tmp_path, make):
    store = make(tmp_path)
    store.mock.objects["d/a"] = b"1"
    text = """
    for root in at(""), at("d/.."), at("../.."), api.Path("@/"[:-1]):
        assert not fs.delete(root, True) and not fs.rename(root, at("x"))
    """
    store.program(FILE_SYSTEM + text)
    assert store.mock.objects == {"d/a": b"1"}


@pytest.mark.nightly
def test_a_failed_rename_keeps_its_source(tmp_path):
    store = s3(tmp_path)
    store.mock.objects |= (before := {f"d/{i}": b"x" for i in range(20)})
    store.mock.refuse = lambda request: request.command == "PUT" and request.path.endswith("/7")
    store.program(FILE_SYSTEM + """    fails(lambda: fs.rename(at("d"), at("e")), "AccessDeniedException")""")
    assert before.items() <= store.mock.objects.items()


@pytest.mark.nightly
def test_a_rename_leaves_what_arrives_meanwhile(tmp_path):
    store = s3(tmp_path)
    store.mock.objects |= {"d": b"", "d/a": b"1", "d/x//y": b"2"}
    store.mock.refuse = lambda request: request.command == "PUT" and store.mock.objects.update({"d/late": b"3"})
    store.program(FILE_SYSTEM + """    assert fs.rename(at("d"), at("e"))""")
    assert store.mock.objects == {"e/": b"", "e/a": b"1", "e/x//y": b"2", "d/late": b"3"}


def test_a_rename_on_hdfs_does_not_replace_what_arrives_meanwhile(tmp_path):
    store = readable_hdfs(tmp_path)
    store.mock.objects["a"] = b"1"
    store.mock.server.interfere = lambda request: "RENAME" in request.path and store.mock.objects.update(b=b"2")
    store.program(FILE_SYSTEM + """    assert not fs.rename(at("a"), at("b"))""")
    assert store.mock.objects == {"a": b"1", "b": b"2"}


@pytest.mark.nightly
def test_a_rename_in_a_hierarchical_namespace_is_one_request(tmp_path):
    store = hierarchical_azure(tmp_path)
    store.mock.objects |= {"d": b"", "d/a b": b"1", "f": b"2"}
    store.mock.directories.add("d")

    def rival(request):
        if request.headers["x-ms-rename-source"] == "/data/f":
            store.mock.objects["g"] = b"3"

    store.mock.server.interfere = rival
    store.program(FILE_SYSTEM + """    assert fs.rename(at("d"), at("e")) and not fs.rename(at("f"), at("g"))""")
    assert store.mock.objects == {"e": b"", "e/a b": b"1", "f": b"2", "g": b"3"}
    changes = [r for r in store.mock.server.requests if r.command not in ("GET", "HEAD")]
    assert [r.headers["x-ms-rename-source"] for r in changes] == ["/data/d", "/data/f"]


@pytest.mark.parametrize("make", [s3, azure])
@pytest.mark.nightly(one_in=2)
def test_only_one_client_creates_a_new_file(tmp_path, make):
    store = make(tmp_path)

    def rival(request):
        if request.command == "PUT" and request.path.endswith("/lock"):
            store.mock.objects["lock"] = b""

    store.mock.server.interfere = rival
    store.program(FILE_SYSTEM + """    assert not fs.createNewFile(at("lock")) and fs.createNewFile(at("free"))""")


@pytest.mark.parametrize("target", ["conf", "spark.conf", "(conf := jvm.org.apache.hadoop.conf.Configuration())"])
@pytest.mark.nightly(one_in=3)
def test_credentials_that_are_set_late(tmp_path, target):
    store = s3(tmp_path)
    text = f"""
    {target}.set("fs.s3a.access.key", "late")
    conf.set("fs.defaultFS", "@/")
    assert api.FileSystem.get(conf).createNewFile(api.Path("a"))
    """
    store.program(FILE_SYSTEM + text, HADOOP_USER_NAME="me")
    assert list(store.mock.objects) == ["user/me/a"]
    assert "Credential=late/" in store.mock.server.requests[-1].headers["Authorization"]


@pytest.mark.nightly
def test_the_default_file_system_of_the_site(tmp_path):
    store = readable_hdfs(tmp_path)
    setting = f"<property><name>fs.defaultFS</name><value>{store.url}</value></property>"
    (tmp_path / "core-site.xml").write_text(f"<configuration>{setting}</configuration>")
    text = """
    api.FileSystem.get(jvm.org.apache.hadoop.conf.Configuration()).create(api.Path("hdfs:///unclosed")).write(b"1")
    """
    store.program(FILE_SYSTEM + text, HADOOP_CONF_DIR=str(tmp_path))
    assert store.mock.objects == {"unclosed": b"1"}


@pytest.mark.nightly
def test_the_options_of_for_path_reach_every_method_of_that_table_alone(tmp_path):
    store = s3(tmp_path)
    text = """
    from delta import DeltaTable
    spark.range(4).write.format("delta").save("@/t")
    spark.range(1).write.parquet("@/plain/before")
    table = DeltaTable.forPath(spark, "@/t", {"fs.s3a.access.key": "own"})
    table.delete("id = 0")
    table.alias("t").merge(spark.range(3, 6).alias("s"), "t.id = s.id").whenNotMatchedInsertAll().execute()
    table.optimize().executeCompaction()
    table.vacuum()
    assert (table.toDF().count(), table.history().count()) == (5, table.history(9).count())
    spark.range(1).write.parquet("@/plain/after")
    fails(lambda: DeltaTable.forPath(spark, "@/t", {"spark.a": "b"}), "FOR_PATH_UNSUPPORTED_HADOOP_CONF", "spark.a")
    """
    store.program(text)
    requests = [(r.path, r.headers["Authorization"]) for r in store.mock.server.requests]
    later = requests[max(i for i, (path, _) in enumerate(requests) if "before" in path) + 1 :]
    keys = {("plain" in path, "Credential=own/" in key) for path, key in later if re.search(r"\bt(/|%2F)|plain", path)}
    assert keys == {(True, False), (False, True)}


@pytest.mark.nightly
def test_sequence_files(tmp_path):
    text = """
    pairs = [(i, "x" * 50) for i in range(9000)]
    spark.sparkContext.parallelize(pairs, 2).saveAsSequenceFile("@/a")
    assert spark.sparkContext.sequenceFile("@/a", minSplits=5).collect() == pairs
    """
    s3(tmp_path).program(text)
