"""Hadoop's FileSystem through `_jvm` on the remote stores. classic/jvm_files.txt has local files."""

import pytest
from stores import azure, gcs, hierarchical_azure, readable_hdfs, s3
from support.store_programs import FILE_SYSTEM, FILE_SYSTEM_CHECKS

every_store = pytest.mark.parametrize("make", [s3, gcs, azure, hierarchical_azure, readable_hdfs])


@every_store
@pytest.mark.parametrize("text", FILE_SYSTEM_CHECKS.values(), ids=FILE_SYSTEM_CHECKS)
def test_file_system(tmp_path, make, text):
    make(tmp_path).program(FILE_SYSTEM + text)


@pytest.mark.parametrize("make", [s3, readable_hdfs])
def test_the_root_stays(tmp_path, make):
    store = make(tmp_path)
    store.mock.objects["d/a"] = b"1"
    text = """
    for root in at(""), at("d/.."), at("../.."), api.Path("@/"[:-1]):
        assert not fs.delete(root, True) and not fs.rename(root, at("x"))
    """
    store.program(FILE_SYSTEM + text)
    assert store.mock.objects == {"d/a": b"1"}


def test_a_failed_rename_keeps_its_source(tmp_path):
    store = s3(tmp_path)
    store.mock.objects |= (before := {f"d/{i}": b"x" for i in range(20)})
    store.mock.refuse = lambda request: request.command == "PUT" and request.path.endswith("/7")
    store.program(FILE_SYSTEM + """    fails(lambda: fs.rename(at("d"), at("e")), "AccessDeniedException")""")
    assert before.items() <= store.mock.objects.items()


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


@pytest.mark.parametrize("target", ["conf", "spark.conf", "(conf := jvm.org.apache.hadoop.conf.Configuration())"])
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


def test_the_default_file_system_of_the_site(tmp_path):
    store = readable_hdfs(tmp_path)
    setting = f"<property><name>fs.defaultFS</name><value>{store.url}</value></property>"
    (tmp_path / "core-site.xml").write_text(f"<configuration>{setting}</configuration>")
    text = """
    api.FileSystem.get(jvm.org.apache.hadoop.conf.Configuration()).create(api.Path("hdfs:///unclosed")).write(b"1")
    """
    store.program(FILE_SYSTEM + text, HADOOP_CONF_DIR=str(tmp_path))
    assert store.mock.objects == {"unclosed": b"1"}
