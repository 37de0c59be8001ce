"""PySpark programs for the mocks of remote stores and for the real ones. "@/" stands for an empty directory."""

SESSION = "from pyspark.sql import SparkSession\nspark = SparkSession.builder.getOrCreate()\n"
HELPERS = """
def fails(action, *words):
    try:
        action()
    except Exception as e:
        assert all(word in str(e) for word in words), e
    else:
        raise AssertionError(f"no error with {words}")

def rows(df):
    return sorted(map(tuple, df.collect()))
"""
FILE_SYSTEM = """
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
        listing, files = fs.listFiles(at(""), True), []
        while listing.hasNext():
            files.append(listing.next())
        return {name: read(name).decode() for name in names(files)}
"""
LOOKING = """
    put("d/a", "d/_b/c", "d2/a", "x y%20+é")
    assert fs.mkdirs(at("e/f")) and fs.mkdirs(at("e/f")) and fs.createNewFile(at("zero"))
    directories, files = ["d", "d2", "e"], ["x y%20+é", "zero"]
    assert names(fs.listStatus(at(""))) == (files + directories if is_s3 else directories + files)
    assert not names(fs.listStatus(at("e/f"))) and names(fs.listStatus(at("d/a"))) == ["d/a"]
    assert fs.isDirectory(at("e")) and fs.isFile(at("zero")) and not fs.exists(at("x")) and read("zero") == b""
    assert names(fs.globStatus(at("d*/{a,_b/?}"))) == ["d/_b/c", "d/a", "d2/a"] and fs.globStatus(at("no")) is None
    summary = fs.getContentSummary(at("d"))
    assert (summary.getLength(), summary.getFileCount(), summary.getDirectoryCount()) == (9, 2, 2)
    fails(lambda: fs.listStatus(at("no")), "FileNotFoundException")
    fails(lambda: fs.mkdirs(at("d/a")), "FileAlreadyExistsException")
    fails(lambda: fs.mkdirs(at("d/a/b/c")), "FileAlreadyExistsException" if is_s3 else "ParentNotDirectoryException")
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
    assert fs.rename(at("k"), at("k")) and fs.rename(at("d/a"), at("d"))
    if is_s3:
        assert not fs.rename(at("k"), at("d.csv/x"))
        put("d2/k")
        assert fs.rename(at("k"), at("d2")) and fs.rename(at("d2/k"), at("k"))
    else:
        fails(lambda: fs.rename(at("k"), at("d.csv/x")), "ParentNotDirectoryException")
        assert not fs.rename(at("d/a"), at("d2"))
    for source, target in ("k", "d.csv"), ("d", "k"), ("no", "x"):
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
FILE_SYSTEM_CHECKS = {"looking": LOOKING, "changing": CHANGING, "contents": CONTENTS}


def program(indented, url):
    return SESSION + HELPERS + "if True:\n" + indented.replace("@/", url + "/")
