"""Hadoop's FileSystem through `_jvm` on the remote stores. classic/jvm_files.txt has local files."""

import pytest
from stores import azure, gcs, hierarchical_azure, readable_hdfs, s3

every_store = pytest.mark.parametrize("make", [s3, gcs, azure, hierarchical_azure, readable_hdfs])
PRELUDE = """
    jvm, conf = spark.sparkContext._jvm, spark.sparkContext._jsc.hadoopConfiguration()
    api = jvm.org.apache.hadoop.fs
    at = lambda name: api.Path("@/" + name)
    fs = at("").getFileSystem(conf)
    is_s3 = fs.getScheme() == "s3a"
    names = lambda found: [str(status.getPath()).removeprefix("@/") for status in found]
    read = lambda name: fs.open(at(name)).readAllBytes()

    def put(*files):
        for name in files:
            out = fs.create(at(name))
            out.write(name.encode())
            out.close()

    def tree():
        return {name: read(name).decode() for name in names(fs.listFiles(at(""), True))}
"""
LOOKING = """
    put("d/a", "d/_b/c", "d2/a", "x y%20+é")
    assert fs.mkdirs(at("e/f")) and fs.mkdirs(at("e/f")) and fs.createNewFile(at("zero"))
    assert names(fs.listStatus(at(""))) == ["d", "d2", "e", "x y%20+é", "zero"]
    assert fs.listStatus(at("e/f")) == [] and names(fs.listStatus(at("d/a"))) == ["d/a"]
    assert fs.isDirectory(at("e")) and fs.isFile(at("zero")) and not fs.exists(at("x")) and read("zero") == b""
    assert names(fs.globStatus(at("d*/{a,_b/?}"))) == ["d/_b/c", "d/a", "d2/a"] and fs.globStatus(at("no")) is None
    summary = fs.getContentSummary(at("d"))
    assert (summary.getLength(), summary.getFileCount(), summary.getDirectoryCount()) == (9, 2, 2)
    fails(lambda: fs.listStatus(at("no")), "FileNotFoundException")
    fails(lambda: fs.mkdirs(at("d/a")), "FileAlreadyExistsException")
    fails(lambda: fs.mkdirs(at("d/a/b/c")), "ParentNotDirectoryException")
    fails(lambda: fs.create(at("d")), "FileAlreadyExistsException")
    fails(lambda: fs.create(at("d/a"), False), "FileAlreadyExistsException")
    fails(lambda: fs.exists(api.Path("file:/a")), "Wrong FS")
"""
CHANGING = """
    put("d/a", "d/_h/.b", "d2/a", "d.csv", "d*/a", "only/f", "k")
    fs.mkdirs(at("d/empty")), fs.mkdirs(at("e"))
    before = tree()
    fails(lambda: fs.delete(at("d"), False), "PathIsNotEmptyDirectoryException")
    assert not fs.delete(at("d?"), True) and not fs.rename(at("d"), at("d/x")) and not fs.rename(at("d"), at("d"))
    assert fs.rename(at("k"), at("k")) and fs.rename(at("d/a"), at("d")) and not fs.rename(at("k"), at("d.csv/x"))
    for source, target in ("k", "d.csv"), ("d", "k"), ("d/a", "d2"), ("no", "x"):
        if is_s3:
            fails(lambda: fs.rename(at(source), at(target)), "FileNotFound" if source == "no" else "FileAlreadyExists")
        else:
            assert not fs.rename(at(source), at(target))
    assert not fs.rename(at("d"), at("d2" if is_s3 else "no/parent"))
    fails(lambda: api.FileUtil.copy(fs, at("d/a"), fs, at("d"), True, conf), "IOException")
    assert tree() == before

    assert fs.rename(at("d"), at("n")) and not fs.exists(at("d")) and fs.isDirectory(at("n/empty"))
    assert fs.delete(at("d*"), True) and fs.rename(at("only/f"), at("d2")) and fs.isDirectory(at("only"))
    assert fs.delete(at("only"), False) and not fs.exists(at("only")) and fs.delete(at("k"), False)
    assert tree() == {"n/a": "d/a", "n/_h/.b": "d/_h/.b", "d2/a": "d2/a", "d2/f": "only/f", "d.csv": "d.csv"}
    assert fs.rename(at("n"), at("e")) and fs.exists(at("e/a" if is_s3 else "e/n/a"))
    assert fs.delete(at("e"), True) and names(fs.listStatus(at(""))) == ["d.csv", "d2"]
"""
CONTENTS = """
    import os, pathlib
    os.makedirs("up/empty")
    pathlib.Path("up/large").write_bytes(data := os.urandom(20 << 20))
    fs.copyFromLocalFile(api.Path("up"), at("one"))
    assert fs.rename(at("one"), at("two"))
    fs.moveToLocalFile(at("two"), api.Path("down"))
    assert pathlib.Path("down/large").read_bytes() == data and os.path.isdir("down/empty") and not fs.exists(at("two"))

    put("log")
    if is_s3:
        fails(lambda: fs.append(at("log")), "Append is not supported")
    else:
        first, second = fs.append(at("log")), fs.append(at("log"))
        first.writeBytes("1"), first.hflush()
        assert read("log") == b"log1"
        first.writeBytes("2"), first.close()
        fails(second.close, "another writer")
        assert read("log") == b"log12"

    for n in 2, 3:
        spark.range(0, n, 1, 2).write.parquet("@/staging")
        fs.delete(at("final"), True)
        assert fs.rename(at("staging"), at("final")) and spark.read.parquet("@/final").count() == n
"""


@every_store
@pytest.mark.parametrize("text", [LOOKING, CHANGING, CONTENTS], ids=["looking", "changing", "contents"])
def test_file_system(tmp_path, make, text):
    make(tmp_path).program(PRELUDE + text)


@pytest.mark.parametrize("make", [s3, readable_hdfs])
def test_the_root_stays(tmp_path, make):
    store = make(tmp_path)
    store.mock.objects["d/a"] = b"1"
    text = """
    for root in at(""), at("d/.."), at("../.."), api.Path("@/"[:-1]):
        assert not fs.delete(root, True) and not fs.rename(root, at("x"))
    """
    store.program(PRELUDE + text)
    assert store.mock.objects == {"d/a": b"1"}


def test_a_failed_rename_keeps_its_source(tmp_path):
    store = s3(tmp_path)
    store.mock.objects |= (before := {f"d/{i}": b"x" for i in range(20)})
    store.mock.refuse = lambda request: request.command == "PUT" and request.path.endswith("/7")
    store.program(PRELUDE + """    fails(lambda: fs.rename(at("d"), at("e")), "AccessDeniedException")""")
    assert before.items() <= store.mock.objects.items()


def test_a_rename_leaves_what_arrives_meanwhile(tmp_path):
    store = s3(tmp_path)
    store.mock.objects |= {"d": b"", "d/a": b"1", "d/x//y": b"2"}
    store.mock.refuse = lambda request: request.command == "PUT" and store.mock.objects.update({"d/late": b"3"})
    store.program(PRELUDE + """    assert fs.rename(at("d"), at("e"))""")
    assert store.mock.objects == {"e/": b"", "e/a": b"1", "e/x//y": b"2", "d/late": b"3"}


def test_a_rename_on_hdfs_does_not_replace_what_arrives_meanwhile(tmp_path):
    store = readable_hdfs(tmp_path)
    store.mock.objects["a"] = b"1"
    store.mock.server.interfere = lambda request: "RENAME" in request.path and store.mock.objects.update(b=b"2")
    store.program(PRELUDE + """    assert not fs.rename(at("a"), at("b"))""")
    assert store.mock.objects == {"a": b"1", "b": b"2"}


@pytest.mark.parametrize("target", ["conf", "spark.conf", "(conf := jvm.org.apache.hadoop.conf.Configuration())"])
def test_credentials_that_are_set_late(tmp_path, target):
    store = s3(tmp_path)
    text = f"""
    {target}.set("fs.s3a.access.key", "late")
    conf.set("fs.defaultFS", "@/")
    assert api.FileSystem.get(conf).createNewFile(api.Path("a"))
    """
    store.program(PRELUDE + text, HADOOP_USER_NAME="me")
    assert list(store.mock.objects) == ["user/me/a"]
    assert "Credential=late/" in store.mock.server.requests[-1].headers["Authorization"]


def test_the_default_file_system_of_the_site(tmp_path):
    store = readable_hdfs(tmp_path)
    setting = f"<property><name>fs.defaultFS</name><value>{store.url}</value></property>"
    (tmp_path / "core-site.xml").write_text(f"<configuration>{setting}</configuration>")
    text = """
    api.FileSystem.get(jvm.org.apache.hadoop.conf.Configuration()).create(api.Path("hdfs:///unclosed")).write(b"1")
    """
    store.program(PRELUDE + text, HADOOP_CONF_DIR=str(tmp_path))
    assert store.mock.objects == {"unclosed": b"1"}
