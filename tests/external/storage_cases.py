"""What every remote file system has to do. A check describes its store with a Store and adds cases of its own."""

import io
import os
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
from servers import BUILD, ROOT

sys.path.insert(0, str(ROOT / "contrib/demo"))
from cluster import Cluster
from delta_log import LONG, TEXT, Table
from fault_proxy import TRANSIENT
from harness import WAIT_S, environment
from store_programs import FILE_SYSTEM, FILE_SYSTEM_CHECKS, program

STATE = tempfile.TemporaryDirectory()
ENV = environment(STATE.name) | {"PYSPARK_PYTHON": sys.executable}
os.environ.update(AWS_EC2_METADATA_DISABLED="true", NO_GCE_CHECK="true")  # for pyarrow
SHORT_LEASE = {"spark.sparkc.storage.leaseDuration": "3s"}


class Store:
    """`client` is another implementation: put(key, bytes), get(key), keys(prefix). `proxy` is in sparkc's path."""

    def __init__(self, url, conf, client, proxy=None):
        self.url, self.conf, self.client, self.proxy = url, conf, client, proxy

    def command(self, subcommand, conf):
        settings = {k: v for k, v in (self.conf | (conf or {})).items() if v is not None}
        return [BUILD / "sparkc", subcommand, *(x for k, v in settings.items() for x in ("--conf", f"{k}={v}"))]

    def run(self, command, env=None):
        env = ENV | (env or {})
        return subprocess.run(command, env=env, cwd=STATE.name, capture_output=True, text=True, timeout=WAIT_S)

    def attempt(self, text, conf=None, env=None):
        return self.run([*self.command("sql", conf), "-S", "-e", text.replace("@/", self.url + "/")], env)

    def sql(self, text, conf=None, env=None):
        """Returns the lines of output. "@/" stands for the store's URL."""
        done = self.attempt(text, conf, env)
        assert done.returncode == 0, (done.returncode, done.stderr[-2000:])
        return done.stdout.splitlines()

    def refuses(self, text, *words, conf=None, env=None):
        done = self.attempt(text, conf, env)
        assert done.returncode == 1 and all(w in done.stderr for w in words), (done.returncode, done.stderr[-2000:])
        return done.stderr

    def put_ids(self, key, ids, **options):
        buffer = io.BytesIO()
        pq.write_table(pa.table({"id": pa.array(ids, pa.int64())}), buffer, **options)
        self.client.put(key, buffer.getvalue())

    def put_many(self, objects):
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda item: self.client.put(*item), objects.items()))

    def ids(self, prefix):
        files = [key for key in self.client.keys(prefix) if key.endswith(".parquet")]
        return sorted(i for key in files for i in pq.read_table(io.BytesIO(self.client.get(key)))["id"].to_pylist())

    def leftovers(self, prefix):
        others = [key for key in self.client.keys(prefix) if not key.endswith((".parquet", "/_SUCCESS", "/"))]
        stamps = [key for key in others if "/_sparkc-commit-" in key]
        return [key for key in others if key not in stamps[:1]]


class ArrowClient:
    def __init__(self, filesystem, bucket):
        self.filesystem, self.bucket = filesystem, bucket

    def put(self, key, data):
        with self.filesystem.open_output_stream(f"{self.bucket}/{key}", compression=None) as out:
            out.write(data)

    def get(self, key):
        with self.filesystem.open_input_stream(f"{self.bucket}/{key}", compression=None) as stream:
            return stream.read()

    def keys(self, prefix):
        from pyarrow.fs import FileSelector

        found = self.filesystem.get_file_info(FileSelector(f"{self.bucket}/{prefix}", True, True))
        return [info.path.removeprefix(f"{self.bucket}/") for info in found if info.is_file]


def overwrite(name, query):
    return f"INSERT OVERWRITE DIRECTORY '@/{name}' USING parquet {query}"


def reads_what_others_wrote(s):
    s.put_ids("theirs/a.parquet", range(300000), row_group_size=50000)
    s.put_ids("theirs/b.parquet", range(10))
    s.put_ids("theirs2/c.parquet", [7])
    assert s.sql("SELECT count(*), sum(id) FROM parquet.`@/theirs`") == [f"300010\t{sum(range(300000)) + 45}"]
    assert s.sql("SELECT max(id) FROM parquet.`@/theirs/b.parquet`") == ["9"]
    assert s.sql("SELECT count(*) FROM parquet.`@/theirs*/[bc].parquet`") == ["11"]
    s.refuses("SELECT * FROM parquet.`@/their`", "PATH_NOT_FOUND")


def reads_a_delta_table(s):
    root = Path(tempfile.mkdtemp(dir=STATE.name))
    t = Table(root / "lake", {"p": TEXT, "id": LONG}, ["p"], ["deletionVectors", "v2Checkpoint"])
    for n in range(4):
        t.delete(t.write({"id": [100, n]}, {"p": f"{n} %+"}), [0])
        t.commit()
        if n == 2:
            t.checkpoint("v2-json")
    s.put_many({str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()})
    total = "SELECT sum(id) FROM delta.`@/lake`"
    s.refuses(overwrite("lake", "SELECT 1"), "DELTA_INVALID_FORMAT")
    assert s.sql(f"{total}; {total} WHERE p = '2 %+'; {total} VERSION AS OF 1") == ["6", "2", "1"]
    assert len(s.sql("DESCRIBE HISTORY '@/lake'")) == 4
    s.refuses("SELECT * FROM delta.`@/lak`", "PATH_NOT_FOUND")


def writes_a_delta_table(s):
    """Another writer takes version 1 first, and the reply for version 2 is lost."""
    table, pending = "delta.`@/written`", [1, 2]
    s.sql(f"CREATE TABLE {table} USING delta PARTITIONED BY (p) AS SELECT 1 id, 'a %+' p")

    def interfere(request, headers):
        if not pending or not request.startswith(("PUT", "POST")) or f"{pending[0]:020}.json" not in request:
            return None
        if pending.pop(0) == 2:
            return "lost response"
        s.sql(f"INSERT INTO {table} VALUES (2, 'b')")
        return None

    s.proxy.reset(interfere)
    s.sql(f"INSERT INTO {table} VALUES (3, 'a %+'), (4, 'a %+')")
    s.sql(f"""ALTER TABLE {table} SET TBLPROPERTIES (delta.checkpointInterval = 2);
        INSERT INTO {table} REPLACE WHERE id > 3 VALUES (5, NULL)""")
    assert not pending and s.sql(f"SELECT id FROM {table} ORDER BY id") == ["1", "2", "3", "5"]
    others = [key for key in s.leftovers("written") if "/_delta_log/0" not in key]
    assert others == ["written/_delta_log/_last_checkpoint"], others


def others_read_what_we_wrote(s):
    s.sql(overwrite("ours", "SELECT id FROM range(0, 1000, 1, 4)"))
    assert s.ids("ours") == list(range(1000))
    s.sql(overwrite("ours", "SELECT id FROM range(5)"))
    assert s.ids("ours") == list(range(5))
    assert "ours/_SUCCESS" in s.client.keys("ours")
    assert not s.leftovers("ours")


def file_of_several_parts(s):
    rows = "SELECT id, xxhash64(id) a, xxhash64(id, 1) b FROM range(0, 2500000, 1, 1)"
    s.sql(overwrite("large", rows))
    assert s.ids("large") == list(range(2500000))
    assert s.sql("SELECT count_if(a = xxhash64(id) AND b = xxhash64(id, 1)) FROM parquet.`@/large`") == ["2500000"]


def every_format(s):
    conf = {"spark.jars.packages": "org.apache.spark:spark-avro_2.13:4.2.0"}
    for name in ("csv", "json", "avro"):
        table = f"CREATE TABLE t USING {name} LOCATION '@/as-{name}' AS SELECT id FROM range(20000)"
        assert s.sql(f"{table}; SELECT sum(id) FROM t", conf) == [str(sum(range(20000)))], name


def odd_names_and_empty_objects(s):
    names = ["a b", "a+b", "a=b", "a%20b", "100%", "größe-日本", "a&b<c>", "q?x#y", "it's"]
    s.put_many({f"odd/{name}.txt": f"{name}\n".encode() for name in names} | {"odd/empty.txt": b""})
    assert sorted(s.sql("SELECT value FROM text.`@/odd`")) == sorted(names)
    values = ", ".join(f'({i}L, "{name}")' for i, name in enumerate(names))
    table = f"CREATE TABLE t USING parquet PARTITIONED BY (p) LOCATION '@/odd dir+é' AS VALUES {values} v(id, p)"
    assert s.sql(f"{table}; SELECT p FROM t ORDER BY id") == names
    assert s.ids("odd dir+é") == list(range(len(names)))


def more_than_a_page_of_keys(s):
    s.put_many({f"many/{i}.txt": b"%d\n" % i for i in range(1100)})
    assert s.sql("SELECT count(*), sum(int(value)) FROM text.`@/many`") == [f"1100\t{sum(range(1100))}"]


def partitioned_table(s):
    table = "CREATE TABLE t (id BIGINT, p INT) USING parquet PARTITIONED BY (p) LOCATION '@/parts'"
    rows = s.sql(f"""{table}; INSERT INTO t SELECT id, id % 3 FROM range(9); INSERT INTO t VALUES (9, 0);
        INSERT OVERWRITE t PARTITION (p = 1) VALUES (100); SET spark.sql.sources.partitionOverwriteMode = dynamic;
        INSERT OVERWRITE t VALUES (200, 2); SHOW PARTITIONS t; SELECT sum(id) FROM t WHERE p < 2""")
    assert rows[-4:] == ["p=0", "p=1", "p=2", "118"], rows
    assert s.ids("parts") == [0, 3, 6, 9, 100, 200]
    assert not s.leftovers("parts")


def odd_partition_values(s):
    """After parquet4s 353, aws-sdk-pandas 1778, Hudi 10754, Trino 18922, Delta 1245 and SPARK-37722."""
    values = ["a=2", "EUR=", "x/y", "x/", "12:30", "foo bar", "a.", "..", "%2F", "*"]
    rows = ", ".join(f"({i}L, '{value}')" for i, value in enumerate(values))
    table = f"CREATE TABLE t USING parquet PARTITIONED BY (p) LOCATION '@/values' AS VALUES {rows}, (10, NULL) v(id, p)"
    assert s.sql(f"{table}; SELECT p FROM parquet.`@/values` ORDER BY id") == [*values, "NULL"]
    table = "CREATE TABLE t (id BIGINT, p STRING) USING parquet PARTITIONED BY (p) LOCATION '@/values'"
    replace = "; ".join(f"INSERT OVERWRITE t PARTITION (p = '{value}') VALUES (20)" for value in values)
    s.sql(f"{table}; MSCK REPAIR TABLE t; {replace}")
    assert s.ids("values") == [10] + [20] * len(values)


def spellings_of_a_path(s):
    """After MinIO 6087 and 3084, and DuckDB 4527. An overwrite spares the paths that it is a prefix of."""
    s.put_ids("spelled/topic+0+001.parquet", [1])
    s.put_ids("spelled-too/a.parquet", [2])
    for path in (
        "spelled/",
        "/spelled//",
        "spelled/topic+0+*.parquet",
        "spelled/*",
        "{spelled,absent}",
        "x/../spelled",
    ):
        assert s.sql(f"SELECT id FROM parquet.`@/{path}`") == ["1"], path
    assert s.sql("SELECT sum(id) FROM parquet.`@/spelled*`") == ["3"]
    s.sql(overwrite("spelled/", "SELECT 3L id"))
    assert (s.ids("spelled"), s.ids("spelled-too")) == ([3], [2])


def filters_on_a_table_that_is_listed_late(s):
    """Enough partitions that each scan lists its own. The same rows in memory give the answers."""
    rows = "SELECT id, int(id % 12) a, IF(id % 7 = 0, NULL, 'v ' || id % 7) b FROM range(840)"
    table = f"CREATE TABLE t USING parquet PARTITIONED BY (a, b) LOCATION '@/late' AS {rows}"
    views = f"CREATE TEMPORARY VIEW m AS {rows}; CREATE TEMPORARY VIEW v USING parquet OPTIONS (path '@/late')"
    filters = ["true", "a = 10", "a > 9 AND b IS NULL", "a = 1 OR b = 'v 2'", "a IN (2, 99) AND id > 400", "a = 99"]
    filters += ["NOT (a < 11)", "b LIKE '%3' AND a % 5 = 0", "a = 3 OR id = 4", "a = (SELECT max(a) FROM m)"]
    queries = [f"SELECT count(*), sum(id), max(a), min(b) FROM {name} WHERE {f}" for name in "mtv" for f in filters]
    found = s.sql("; ".join([table, views, *queries]))
    assert found == found[: len(filters)] * 3, found


def warehouse(s):
    conf = {"spark.sql.warehouse.dir": f"{s.url}/warehouse", "spark.sql.catalogImplementation": "hive"}
    s.sql("CREATE DATABASE d; CREATE TABLE d.t USING parquet AS SELECT id FROM range(3)", conf)
    assert s.sql("INSERT INTO d.t VALUES (3); SELECT sum(id) FROM d.t", conf) == ["6"]
    assert s.ids("warehouse") == [0, 1, 2, 3]
    s.sql("DROP TABLE d.t", conf)
    assert s.ids("warehouse") == []


def failed_write_changes_nothing(s):
    s.sql(overwrite("kept", "SELECT id FROM range(3)"))
    failing = "SELECT IF(id = 3999999, raise_error('late'), id) id FROM range(0, 4000000, 1, 4)"
    s.refuses(overwrite("kept", failing), "late")
    assert s.ids("kept") == [0, 1, 2]
    assert not s.leftovers("kept")


def concurrent_appends(s):
    table = "CREATE TABLE t (id BIGINT) USING parquet LOCATION '@/shared'"
    with ThreadPoolExecutor(4) as pool:
        list(
            pool.map(lambda i: s.sql(f"{table}; INSERT INTO t VALUES ({i}); INSERT INTO t VALUES ({i + 4})"), range(4))
        )
    assert s.ids("shared") == list(range(8))
    assert not s.leftovers("shared")


def on_a_cluster(s):
    cluster = Cluster(BUILD / "sparkc", workers=2)
    try:
        cluster.wait_for_workers(2)
        conf = {"spark.master": cluster.url, "spark.executor.memory": "512m"}
        env = {"STATE_DIRECTORY": str(cluster.folder)}
        table = "CREATE TABLE t USING parquet PARTITIONED BY (p) LOCATION '@/spread'"
        text = f"{table} AS SELECT id, id % 4 p FROM range(0, 9000, 1, 6); SELECT sum(id) FROM t"
        assert s.sql(text, conf, env) == [str(sum(range(9000)))]
        assert s.ids("spread") == list(range(9000))
    finally:
        cluster.stop()


PROGRAM = """
import sys
from pyspark import SparkFiles
from pyspark.sql import SparkSession
import doubling
url = sys.argv[1]
spark = SparkSession.builder.getOrCreate()
sc = spark.sparkContext
spark.range(10).selectExpr("id", "id % 2 p").write.partitionBy("p").parquet(url + "/frame")
spark.range(10, 12).selectExpr("id", "2 p").write.mode("append").partitionBy("p").parquet(url + "/frame")
frame = spark.read.parquet(url + "/frame")
print(frame.where("p > 0").count(), all(f.startswith(url) for f in frame.inputFiles()))
try:
    sc.parallelize([1, 0], 1).map(lambda x: 1 / x).saveAsTextFile(url + "/lines")
except Exception as error:
    assert "ZeroDivisionError" in str(error), error
sc.parallelize(range(5), 2).map(doubling.double).saveAsTextFile(url + "/lines")
print(sc.textFile(url + "/lines").map(int).sum(), len(sc.wholeTextFiles(url + "/lines").collect()))
sc.addFile(url + "/doubling.py")
print(open(SparkFiles.get("doubling.py")).read(3))
"""


def pyspark_program_in_the_store(s):
    s.client.put("app/main.py", PROGRAM.encode())
    s.client.put("app/doubling.py", b"def double(x):\n    return 2 * x\n")
    app = f"{s.url}/app"
    done = s.run([*s.command("submit", None), "--py-files", f"{app}/doubling.py", f"{app}/main.py", app])
    assert done.stdout.splitlines() == ["7 True", "20 2", "def"], (done.stdout, done.stderr[-1500:])
    assert s.ids("app/frame") == list(range(12))
    assert sorted(s.leftovers("app/lines")) == ["app/lines/part-00000", "app/lines/part-00001"]


def hadoops_file_system(s):
    for name, text in FILE_SYSTEM_CHECKS.items():
        path = temporary_file(f"{name}.py", program(FILE_SYSTEM + text, f"{s.url}/jvm/{name}"))
        done = s.run([*s.command("submit", None), path])
        assert done.returncode == 0, done.stderr[-1500:]


def transient_faults(s):
    for fault in TRANSIENT:
        seen = set()

        def first_of_each(request, headers, fault=fault, seen=seen):
            key = (request, headers.get("range"), headers.get("x-ms-range"))
            return None if key in seen else (seen.add(key), fault)[1]

        s.proxy.reset(first_of_each)
        name = fault.replace(" ", "-")
        table = f"CREATE TABLE t USING parquet LOCATION '@/{name}' AS SELECT id FROM range(0, 5000, 1, 2)"
        assert s.sql(f"{table}; SELECT sum(id) FROM t") == [str(sum(range(5000)))], fault
        assert s.ids(name) == list(range(5000)), fault
        assert not s.leftovers(name), (fault, s.leftovers(name))


def stalled_request(s):
    s.put_ids("stalled/a.parquet", range(9))
    s.proxy.reset(lambda request, headers: "stall" if len(s.proxy.requests) in (1, 3) else None)
    assert s.sql("SELECT sum(id) FROM parquet.`@/stalled`", {"spark.sparkc.storage.timeout": "1s"}) == ["36"]


def retries_have_a_limit(s):
    s.proxy.reset(lambda request, headers: "slow down")
    conf = {"spark.sparkc.storage.maxAttempts": 3}
    s.refuses("SELECT * FROM parquet.`@/theirs`", "STORAGE_REQUEST_FAILED", "503", conf=conf)
    assert 3 <= len(s.proxy.requests) <= 12, s.proxy.requests


def outage_longer_than_the_lease(s):
    """It begins when the journal is written, and nobody else takes the lease."""
    began = []

    def throttle(request, headers):
        if not began and "/commit" in urllib.parse.unquote(request):
            began.append(time.monotonic())
        return "slow down" if began and time.monotonic() < began[0] + 4 else None

    s.proxy.reset(throttle)
    s.sql(overwrite("outage", "SELECT id FROM range(0, 2, 1, 2)"), SHORT_LEASE)
    assert began and (s.ids("outage"), s.leftovers("outage")) == ([0, 1], [])


def journal_that_cannot_be_deleted(s):
    def throttle(request, headers):
        path = urllib.parse.unquote(request.partition("?")[0])
        return "slow down" if request.startswith("DELETE") and path.endswith("/commit") else None

    s.sql(overwrite("throttled", "SELECT 1L id"))
    s.proxy.reset(throttle)
    done = s.attempt(overwrite("throttled", "SELECT 2L id"), {"spark.sparkc.storage.maxAttempts": 2})
    assert done.returncode == 0 and "could not be deleted" in done.stderr, done.stderr
    assert s.sql("SELECT * FROM parquet.`@/throttled`") == ["2"]
    s.proxy.reset()
    s.sql("REFRESH '@/throttled'")
    assert (s.ids("throttled"), s.leftovers("throttled")) == ([2], [])


def writing_to_a_file_fails(s):
    s.put_ids("single/report.parquet", [5])
    s.refuses(overwrite("single/report.parquet", "SELECT 1L id"), "single/report.parquet")
    assert s.sql("SELECT * FROM parquet.`@/single/report.parquet`") == ["5"]


def object_replaced_during_a_read(s):
    s.put_ids("replaced/a.parquet", range(2000000), row_group_size=200000)
    reads = []

    def replace(request, headers):
        if "a.parquet" in request and ("range" in headers or "x-ms-range" in headers):
            reads.append(request)
            if len(reads) == 2:
                s.put_ids("replaced/a.parquet", range(1, 2000001), row_group_size=200000)

    s.proxy.reset(replace)
    s.refuses("SELECT sum(id) FROM parquet.`@/replaced`", "a.parquet", "FILE_CHANGED")


def killed_at_every_request(s):
    """The next writer completes or removes the write, whichever modifying request was its last."""
    for last in range(1, 100):
        name = f"killed-{last}"
        table = f"CREATE TABLE t (id BIGINT) USING parquet LOCATION '{s.url}/{name}'"
        s.put_ids(f"{name}/old.parquet", [-1])
        changes, process = [], []

        def kill(request, headers, changes=changes, process=process, last=last):
            if not request.startswith(("GET", "HEAD")):
                changes.append(request)
                if len(changes) == last:
                    process[0].kill()

        s.proxy.reset(kill)
        text = f"{table}; INSERT OVERWRITE t SELECT id FROM range(0, 4, 1, 2)"
        process.append(subprocess.Popen([*s.command("sql", SHORT_LEASE), "-S", "-e", text], env=ENV, cwd=STATE.name))
        status = process[0].wait(WAIT_S)
        s.proxy.reset()
        s.sql(f"{table}; INSERT INTO t VALUES (9)", SHORT_LEASE)
        assert s.ids(name) in ([-1, 9], [0, 1, 2, 3, 9]), (changes, s.ids(name))
        assert not s.leftovers(name), (changes, s.leftovers(name))
        if status == 0:
            break
    assert 4 < last < 99


COMMON = [
    reads_what_others_wrote,
    reads_a_delta_table,
    writes_a_delta_table,
    others_read_what_we_wrote,
    file_of_several_parts,
    every_format,
    odd_names_and_empty_objects,
    more_than_a_page_of_keys,
    partitioned_table,
    odd_partition_values,
    spellings_of_a_path,
    filters_on_a_table_that_is_listed_late,
    warehouse,
    failed_write_changes_nothing,
    concurrent_appends,
    on_a_cluster,
    pyspark_program_in_the_store,
    hadoops_file_system,
    transient_faults,
    stalled_request,
    retries_have_a_limit,
    outage_longer_than_the_lease,
    journal_that_cannot_be_deleted,
    writing_to_a_file_fails,
    killed_at_every_request,
]


def run(store, cases):
    """Runs the cases, or those that the command line names. Returns the exit status."""
    failed = False
    for case in cases:
        if sys.argv[1:] and case.__name__ not in sys.argv[1:]:
            continue
        if store.proxy:
            store.proxy.reset()
        try:
            case(store)
            print("ok", case.__name__, flush=True)
        except Exception:
            failed = True
            print("not ok", case.__name__, traceback.format_exc(), flush=True)
    return int(failed)


def temporary_file(name, text):
    path = Path(STATE.name, name)
    path.write_text(text)
    return str(path)
