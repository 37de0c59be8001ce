"""The arm64 build under qemu-user: its unit tests, golden files and stored samples, and data exchanged with this build.

Arguments select cases by a part of their names. arm64.md says what emulation cannot show.
"""

import contextlib
import itertools
import os
import re
import struct
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / name) for name in ("support", "python", "compat")]

import test_compat as compat
import test_streaming_sample as samples
from harness import WAIT_S
from processes import SPARKC, Scratch, run_tests
from pyspark.errors import PySparkException
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql import functions as F

BUILD = SPARKC.parent / "arm64"
SYSROOT = SPARKC.parent / "arm64-sysroot"
ARM64 = BUILD / "sparkc"
BOTH = (SPARKC, ARM64)

# `nan` is computed at run time, which gives it the sign bit on x86-64 and not on arm64.
COLUMNS = {
    "id": "id",
    "tiny": "tinyint(id % 256 - 128)",
    "int": "if(id % 7 = 0, NULL, hash(id))",
    "long": "if(id % 3 = 0, NULL, xxhash64(id))",
    "double": "if(id % 11 = 0, NULL, xxhash64(id) / 7)",
    "nan": "if(id % 2 = 0, double(id) * double('inf') * 0, -double(id % 3))",
    "float": "float(if(id % 5 = 0, sqrt(-1 - id), id / 3))",
    "decimal": "cast(xxhash64(id) as decimal(38, 0)) * 1000000000000",
    "text": "if(id % 13 = 0, NULL, concat(repeat('é\",€😀 ', int(id % 17)), id % 500))",
    "date": "date_add(date'1600-01-01', int(id * 53))",
    "time": "timestamp_millis(hash(id) * 1000L + id)",
    "flag": "id % 3 = 1",
}
NESTED = {
    "binary": "unhex(md5(string(id)))",
    "array": "array(id, NULL, -id)",
    "struct": "named_struct('a', sqrt(-1 - id), 'b', string(id))",
}
ROW_COUNT = 5000


def rows_of(spark: SparkSession, columns: dict[str, str]) -> DataFrame:
    return spark.range(0, ROW_COUNT, 1, 2).selectExpr(*(f"{sql} AS {name}" for name, sql in columns.items()))


def answer(frame: DataFrame) -> list[str]:
    """As the engine prints them, since no NaN equals another in Python."""
    names = [f"c{i}" for i in range(len(frame.columns))]
    return sorted(map(repr, frame.toDF(*names).selectExpr(*(f"string({name}) {name}" for name in names)).collect()))


def assert_same(what: object, got: list[Any], expected: list[Any]) -> None:
    differences = [pair for pair in itertools.zip_longest(got, expected) if pair[0] != pair[1]]
    assert expected and not differences, f"{what}: {len(differences)} differ: {differences[:3]}"


@contextlib.contextmanager
def session(scratch: Scratch, program: Path) -> Iterator[SparkSession]:
    """All of a case's servers have one warehouse."""
    settings = ["spark.sql.session.timeZone=UTC", "spark.sql.shuffle.partitions=4", "spark.ui.enabled=false"]
    settings += ["spark.sql.catalogImplementation=hive", "spark.jars.packages=org.apache.spark:spark-avro_2.13:4.2.0"]
    arguments = ["--port", "0", "--master", "local[2]", *(word for s in settings for word in ("--conf", s))]
    python = {"PYSPARK_PYTHON": sys.executable}
    server = scratch.start("connect", *arguments, program=program, env=python, stdout=subprocess.PIPE, text=True)
    address = server.stdout.readline().strip()
    assert address.startswith("sc://"), f"{program} did not start"
    spark = SparkSession.builder.remote("sc://localhost:" + address.rsplit(":", 1)[1]).create()
    try:
        yield spark
    except PySparkException as error:  # so that the other cases still run
        raise AssertionError(f"{program}: {error}") from None
    finally:
        spark.stop()
        server.terminate()
        server.wait(WAIT_S)


# ---- the arm64 build's own tests ----


def run_on_arm64(*command: object, **variables: str) -> None:
    """With a cache of its own, lest the times under emulation decide the order of native tests."""
    variables |= {"SC_BUILD": str(BUILD), "SC_CACHE": str(BUILD / "own-cache")}
    status = subprocess.run([sys.executable, *map(str, command)], env=os.environ | variables, cwd=ROOT).returncode
    assert status == 0, f"exit status {status}"


def unit_tests(_: Scratch) -> None:
    run_on_arm64("tests/run.py", "--build", BUILD, "tests/unit/")


def golden_files(_: Scratch) -> None:
    run_on_arm64("tests/sql/test_golden.py")


def samples_of_releases(_: Scratch) -> None:
    tests = [compat.the_warehouse_answers_as_it_did, compat.the_stored_tables_can_be_changed]
    tests += [compat.unfinished_commits_are_completed_once, compat.each_stored_key_authenticates_and_no_other]
    tests += [compat.the_master_continues_from_the_stored_epoch, compat.the_worker_keeps_its_storage_id]
    releases = sorted(compat.HERE.glob("v[0-9]*"))
    assert releases
    for release, test in itertools.product(releases, tests):
        with compat.Workspace(ARM64, release) as workspace:
            test(release, workspace)


# ---- both builds ----


def the_builds_are_for_two_architectures(_: Scratch) -> None:
    machines = [struct.unpack_from("<H", program.read_bytes(), 18)[0] for program in BOTH]
    assert machines == [62, 183], f"e_machine is {machines}; the check needs an x86-64 host"


def hashes_partitions_and_sketches_agree(scratch: Scratch) -> None:
    def answers(spark: SparkSession) -> Iterator[tuple[str, list[str]]]:
        rows = rows_of(spark, COLUMNS | NESTED)
        for name in rows.columns:
            yield f"hashes of {name}", answer(rows.select("id", F.hash(name), F.xxhash64(name)))
            yield f"partitions by {name}", answer(rows.repartition(7, name).select("id", F.spark_partition_id()))
        digests = "crc32(text); md5(text); sha1(text); sha2(text, 256); base64(binary); rand(1); randn(2)"
        yield "digests", answer(rows.selectExpr("id", *digests.split(";")))
        sketches = [f"approx_count_distinct({name})" for name in COLUMNS]
        sketches += [f"hex({f}_sketch_agg({name}))" for f in ("hll", "theta") for name in ("long", "text")]
        sketches += ["hex(theta_sketch_agg(nan))", "hex(count_min_sketch(text, 0.1d, 0.9d, 1))"]
        yield "sketches", answer(rows.coalesce(1).selectExpr(*sketches))

    with session(scratch, SPARKC) as native, session(scratch, ARM64) as arm64:
        for (what, expected), (_, got) in zip(answers(native), answers(arm64), strict=True):
            assert_same(what, got, expected)


EXTREMES = "nan inf -inf 1e300 -1e300 9223372036854775808 -9223372036854775808 1e19 2147483648 -2147483649 -0.0 -1.5"
# Where a double becomes an integer. Out of range, x86-64 gives the least integer and arm64 the nearest.
CONVERSIONS = """tinyint(x); smallint(x); int(x); bigint(x); int(float(x)); bigint(float(x)); string(x); timestamp(x);
    cast(x as decimal(38, 2)); floor(x); ceil(x); round(x); round(x, -2); bround(x, 2); rint(x); x % 7; pmod(x, 7);
    timestamp_seconds(x); format_number(x, 2); format_string('%e %f %g', x, x, x); width_bucket(x, 0, 10, 5);
    width_bucket(1, 0, x, 5); interval 1 day * x; interval 1 day / x; interval 1 month * x; interval 1 month / x;
    make_interval(0, 1, 0, 1, 1) * x; make_interval(0, 1, 0, 1, 1) / x; to_json(array(x)); to_csv(struct(x));
    try_variant_get(cast(x as variant), '$', 'long'); from_json(to_json(struct(x)), 'x long'); signum(x); cbrt(x);
    bigint(x) div 0; bigint(x) % 0; int(x) div -1; bigint(x) % -1; hash(x - x); string(x - x);
    format_number(x - x, 1); format_string('%+f', x - x); array_distinct(array(x - x, double('nan')))"""


def doubles_out_of_range_convert_alike(scratch: Scratch) -> None:
    def outcome(spark: SparkSession, expression: str, value: str) -> object:
        try:
            return answer(spark.range(1).selectExpr(f"double('{value}') * (id + 1) AS x").selectExpr(expression))
        except PySparkException as error:
            return error.getCondition()

    def outcomes(spark: SparkSession, expression: str) -> list[object]:
        values = EXTREMES.split()
        with contextlib.suppress(PySparkException):  # one query for all, unless a value fails
            rows = spark.range(1).selectExpr(f"explode(array{tuple(values)}) AS text")
            return answer(rows.selectExpr("text", "double(text) AS x").selectExpr("text", expression))
        return [(value, outcome(spark, expression, value)) for value in values]

    with session(scratch, SPARKC) as native, session(scratch, ARM64) as arm64:
        for spark in native, arm64:
            spark.conf.set("spark.sql.ansi.enabled", "false")
        for expression in CONVERSIONS.split(";"):
            expected = outcomes(native, expression)
            assert not re.search("UNRESOLVED|PARSE|DATATYPE_MISMATCH", str(expected)), f"{expression}: {expected}"
            assert_same(expression, outcomes(arm64, expression), expected)


TABLES = [("parquet", codec) for codec in ("snappy", "zstd", "lz4_raw", "gzip")]
TABLES += [("avro", "snappy"), ("json", "none"), ("csv", "gzip"), ("delta", "snappy")]


def each_reads_the_tables_of_the_other(scratch: Scratch) -> None:
    def rows_for(spark: SparkSession, source: str) -> DataFrame:
        return rows_of(spark, COLUMNS | ({} if source == "csv" else NESTED))

    for n, (writer, reader) in enumerate(itertools.permutations(BOTH)):
        with session(scratch, writer) as spark:
            for source, codec in TABLES:
                rows = rows_for(spark, source).write.partitionBy("flag")
                rows.saveAsTable(f"{source}_{codec}_{n}", source, compression=codec)
            expected = {table: answer(spark.table(f"{table[0]}_{table[1]}_{n}")) for table in TABLES}
        with session(scratch, reader) as spark:
            for source, codec in TABLES:
                got = answer(spark.table(f"{source}_{codec}_{n}"))
                assert len(got) == ROW_COUNT
                assert_same((reader, source, codec), got, expected[source, codec])


def both_append_a_row_to_the_same_bucket(scratch: Scratch) -> None:
    keys = ["text", "nan", "float", "decimal", "long"]
    for program in BOTH:
        with session(scratch, program) as spark:
            rows_of(spark, COLUMNS).write.bucketBy(8, *keys).mode("append").saveAsTable("buckets")
    for program in BOTH:
        with session(scratch, program) as spark:
            bucket = F.regexp_extract("_metadata.file_name", r"_(\d{5})\.", 1).cast("int")
            rows = spark.table("buckets").select(bucket, F.pmod(F.hash(*keys), F.lit(8))).collect()
            assert len(rows) == 2 * ROW_COUNT and {tuple(row) for row in rows} == {(i, i) for i in range(8)}


def both_take_turns_at_a_checkpoint(scratch: Scratch) -> None:
    """A key must find the state that the other build stored for it."""

    def summarize(numbers: DataFrame) -> DataFrame:
        rows = numbers.selectExpr("value % 40 AS id", "value").selectExpr(
            "value", *(f"{sql} AS {name}" for name, sql in (COLUMNS | NESTED).items())
        )
        calls = "count(*); sum(value); max(text); sum(decimal); approx_count_distinct(value); median(value)"
        calls += "; size(collect_set(sqrt(-1 - value))); mode(nan)"
        return rows.groupBy("text", "nan", "float", "struct", "time").agg(*map(F.expr, calls.split(";")))

    for turn, program in enumerate(BOTH * 2, 1):
        with session(scratch, program) as spark:
            numbers = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 100).load()
            writer = summarize(numbers).writeStream.format("memory").queryName("totals").outputMode("complete")
            writer.trigger(once=True).start(checkpointLocation=str(scratch.directory / "state")).awaitTermination()
            expected = summarize(spark.range(100 * turn).toDF("value"))
            assert_same(f"turn {turn}", answer(spark.table("totals")), answer(expected))


def the_samples_of_checkpoints_continue(scratch: Scratch) -> None:
    with session(scratch, ARM64) as spark:
        samples.test_a_query_continues_from_the_sample(spark, scratch.directory / "aggregate", "*")
        samples.test_a_join_continues_from_the_sample(spark, scratch.directory / "join", "*")
        samples.test_named_sources_continue_from_their_sample_in_another_order(spark, scratch.directory / "named")


CASES = [
    the_builds_are_for_two_architectures,
    hashes_partitions_and_sketches_agree,
    doubles_out_of_range_convert_alike,
    each_reads_the_tables_of_the_other,
    both_append_a_row_to_the_same_bucket,
    both_take_turns_at_a_checkpoint,
    the_samples_of_checkpoints_continue,
    samples_of_releases,
    golden_files,
    unit_tests,
]

if __name__ == "__main__":
    if "SC_TEST_EMULATED" not in os.environ:
        os.execvp("bash", ["bash", Path(__file__).with_name("arm64_run.sh"), SYSROOT, sys.executable, *sys.argv])
    sys.exit(run_tests(*(case for case in CASES if any(word in case.__name__ for word in sys.argv[1:] or [""]))))
