"""Python functions that fail for a while, that are large, or that get large groups."""

import os

import pandas as pd
import pyarrow as pa
import pytest
from engines import runs
from programs import SESSION, output
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F
from server import connect_server


def failing(directory, times):
    """Returns its argument, but raises at the first calls with each multiple of 100."""

    def call(x):
        if x % 100 == 0:
            with open(os.path.join(directory, str(x)), "a") as log:
                log.write("x\n")
                if log.tell() <= 2 * times:
                    raise ConnectionError("try again")
        return x

    return F.udf(call, "long")


@pytest.mark.parametrize(("master", "attempts"), [("local[2]", 1), ("local[2,3]", 3)])
def test_local_attempts(tmp_path, master, attempts):
    with connect_server("--master", master) as server:
        spark = SparkSession.builder.remote(server.url).create()
        with pytest.raises(PySparkException, match="try again"):
            spark.range(1).select(failing(tmp_path, 9)("id")).collect()
        assert runs(tmp_path / "0") == attempts
        rows = spark.range(100, 700, numPartitions=6).select(failing(tmp_path, attempts - 1)("id")).collect()
        assert [x for (x,) in rows] == list(range(100, 700))
        spark.stop()


def test_attempts_on_a_cluster(remote, tmp_path):
    with pytest.raises(PySparkException, match="try again"):
        remote.range(1).select(failing(tmp_path, 9)("id")).collect()
    assert runs(tmp_path / "0") == 4


@pytest.mark.parametrize("use", ["collect", "cached input", "cached result", "write"])
@pytest.mark.nightly(one_in=4)
def test_a_retry_repeats_no_row(remote, tmp_path, use):
    df = remote.range(800, numPartitions=8)
    df = (df.cache() if use == "cached input" else df).select(failing(tmp_path, 2)("id").alias("id"))
    if use == "write":
        df.write.parquet(str(tmp_path / "out"))
        df = remote.read.parquet(str(tmp_path / "out"))
    assert sorted(row.id for row in (df.cache() if use == "cached result" else df).collect()) == list(range(800))


KEYS = [
    "id % 3",
    "element_at(array(double('nan'), -0D, 0D, null, 1D), int(id % 5) + 1)",
    "if(id % 4 = 0, null, struct(nullif(id % 3, 1), string(id % 2)))",
    "array(id % 3)",
    "if(id % 2 = 0, 'a', 'A') COLLATE UTF8_LCASE",
    "if(id < 9000, 0, id div 50)",
]


@pytest.mark.parametrize("key", KEYS)
@pytest.mark.nightly(one_in=4)
def test_groups_across_batches(anywhere, key):
    anywhere.conf.set("spark.sql.execution.arrow.maxBytesPerBatch", 20000)
    df = anywhere.range(20000, numPartitions=4).selectExpr(f"{key} AS k", "id")
    expected = sorted(tuple(row)[1:] for row in df.groupBy("k").agg(F.count("id"), F.sum("id")).collect())
    groups, returns = df.groupBy("k"), "n long, total long"
    odd, rest = (df.where(part).groupBy("k") for part in ("id % 7 = 1 AND id < 15000", "id % 7 != 1 OR id >= 15000"))
    for result in (
        groups.applyInPandas(lambda g: pd.DataFrame([[len(g), g.id.sum()]]), returns),
        groups.applyInArrow(lambda g: pa.table({"n": [len(g)], "total": [g["id"].to_numpy().sum()]}), returns),
        odd.cogroup(rest).applyInPandas(lambda g, h: pd.DataFrame([[len(g) + len(h), sum([*g.id, *h.id])]]), returns),
    ):
        assert sorted(map(tuple, result.collect())) == expected


def test_strings_in_several_chunks(local):
    """As pandas 3 has all strings of a large group."""

    def twice(rows):
        rows = rows.astype({"s": "string[pyarrow]"})
        return pd.concat([rows, rows])

    df = local.range(100).selectExpr("id % 2 AS k", "string(id) AS s")
    groups = df.groupBy("k")
    for result in (
        groups.applyInPandas(twice, df.schema),
        groups.cogroup(groups).applyInPandas(lambda rows, _: twice(rows), df.schema),
        df.mapInPandas(lambda frames: map(twice, frames), df.schema),
    ):
        assert sorted(result.collect()) == sorted(df.collect() * 2)


@pytest.mark.parametrize("rows", [300_000, 3_000_000])  # in ranges of keys, and by their hashes
@pytest.mark.nightly(one_in=4)
def test_rows_of_a_group_keep_their_order(anywhere, rows):
    df = anywhere.range(rows, numPartitions=4).withColumn("k", F.col("id") % 2)
    for keys, sizes in ([], [rows]), (["k"], [rows // 2] * 2):
        ordered = df.groupBy(*keys).applyInPandas(
            lambda g: pd.DataFrame([len(g) * g.id.is_monotonic_increasing]), "n int"
        )
        assert [row.n for row in ordered.collect()] == sizes
    assert df.limit(0).groupBy().applyInPandas(lambda g: 1 / 0, "n int").count() == 0


def test_few_groups_come_in_the_order_of_their_keys(anywhere):
    df = anywhere.range(1000, numPartitions=4).selectExpr("nullif(id * 7 % 100, 50) k")
    keys = [None, *range(50), *range(51, 100)]
    groups = df.groupBy("k")
    assert [row.k for row in groups.applyInArrow(lambda g: g[:1], "k long").collect()] == keys
    assert [row.k for row in groups.cogroup(groups).applyInArrow(lambda g, h: h[:1], "k long").collect()] == keys


@pytest.mark.nightly
def test_groups_larger_than_memory(sandbox):
    program = """
        import pandas as pd
        df = spark.range(600000).selectExpr("if(id % 10 < 8, 0, id % 100) k", "id", "repeat('x', 500 + id % 2) s")
        sizes = df.groupBy("k").applyInPandas(lambda g: pd.DataFrame([[len(g), g.id.sum()]]), "n long, total long")
        print(*sizes.selectExpr("count(*)", "max(n)", "sum(total)").first())
        """
    done = sandbox.submit(SESSION, program, options=["--master", "local[2]", "--driver-memory", "200m"])
    assert output(done) == [f"21 480000 {sum(range(600000))}"]


@pytest.mark.nightly
def test_a_large_function(sandbox):
    program = """
        import pathlib
        table = bytes(range(256)) * (280 << 10)
        look_up = F.udf(lambda i: table[-i - 1], "int")
        spark.udf.register("look_up", look_up)
        print(*spark.range(1).select(look_up("id"), F.expr("look_up(id + 1)")).first())
        print(*spark.range(1).mapInPandas(lambda frames: (f + len(table) for f in frames), "id long").first())
        rows = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load()
        writer = rows.writeStream.foreach(lambda row: pathlib.Path("size").write_text(str(len(table))))
        writer.trigger(once=True).start().awaitTermination()
        print(pathlib.Path("size").read_text())
        """
    assert output(sandbox.submit(SESSION, program)) == ["255 254", str(70 << 20), str(70 << 20)]
