#!/usr/bin/env python3
"""Queries that need more than one batch, more files than descriptors, or many slots in little memory."""

import os
import resource
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from processes import run_tests


def answer(scratch, sql, *options, **how):
    done = scratch.run("sql", "-S", *options, "-e", sql, **how)
    assert done.returncode == 0, done.stderr
    return done.stdout.split()


def descriptors(soft, hard):
    return {"preexec_fn": lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))}


def strings_of_nested_lambdas_belong_to_their_rows(scratch):
    label = "'article-number-' || n"
    for inner in (
        f"transform(p, n -> {label})[0]",
        f"zip_with(p, p, (n, m) -> {label})[0]",
        f"transform_values(map(1, p[0]), (k, n) -> {label})[1]",
        f"aggregate(p, 0L, (sum, x) -> sum + x, n -> {label})",
    ):
        rows = "SELECT id n, array(array(id), array(id + 1), array(id + 2)) parcels FROM range(3000)"
        sql = f"SELECT count_if(transform(parcels, p -> {inner})[0] = {label}) FROM ({rows})"
        assert answer(scratch, sql) == ["3000"], inner


def nested_casts_and_padding_keep_their_rows(scratch):
    rows = "SELECT id, array(array(id), array(id + 1), array(id + 2)) a FROM range(10000000000000, 10000000003000)"
    sql = f"""SELECT count_if(CAST(a AS ARRAY<ARRAY<STRING>>)[0][0] = id) FROM ({rows});
        CREATE TABLE t (id LONG, a ARRAY<ARRAY<CHAR(20)>>) USING parquet LOCATION '{scratch.directory}/t';
        INSERT INTO t {rows};
        SELECT count_if(trim(a[0][0]) = id) FROM t"""
    assert answer(scratch, sql) == ["3000", "3000"]


def a_dictionary_has_more_entries_than_a_batch_has_rows(scratch):
    texts = "SELECT IF(id % 6000 = 0, 'never', string(timestamp_seconds(id % 6000))) t FROM range(0, 120000, 1, 1)"
    sql = f"""INSERT OVERWRITE DIRECTORY '{scratch.directory}/t' USING parquet {texts};
        SELECT sum(second(try_to_timestamp(t))) FROM parquet.`{scratch.directory}/t`"""
    assert answer(scratch, sql) == [str(sum(n % 60 for n in range(120000)))]


def a_sketch_of_any_size_can_be_read_back(scratch):
    sketches = "SELECT n.id n, kll_sketch_agg_bigint(v.id, 8) k FROM range(1, 300) n JOIN range(300) v ON v.id < n.id"
    assert answer(scratch, f"SELECT count_if(kll_sketch_get_n_bigint(k) = n) FROM ({sketches} GROUP BY 1)") == ["299"]


def tables_have_more_files_than_there_are_descriptors(scratch):
    for kind in "parquet", "orc", "avro", "csv", "json":
        table, avro = scratch.directory / kind, "--packages=org.apache.spark:spark-avro_2.13:4.2.0"
        answer(scratch, f"INSERT OVERWRITE DIRECTORY '{table}' USING {kind} SELECT 7 AS _c0", avro)
        (first,) = table.glob("part-*")
        for n in range(299):
            os.link(first, table / f"{n}-{first.name}")
        sql = f"SELECT sum(int(_c0)) FROM {kind}.`{table}`"
        assert answer(scratch, sql, avro, "--master=local[2]", **descriptors(100, 100)) == ["2100"], kind


def the_soft_limit_of_descriptors_is_raised(scratch):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    process = scratch.start("connect", "--port", "0", **pipes, **descriptors(100, 900))
    assert process.stdout.readline().startswith(b"sc://")
    assert resource.prlimit(process.pid, resource.RLIMIT_NOFILE) == (900, 900)


def tasks_share_the_memory_of_their_executor(scratch):
    rows = "SELECT id % 50000 k, repeat(chr(65 + id % 26), 200) s FROM range(0, 2000000, 1, 8)"
    sql = f"SELECT sum(n * length(s)) FROM (SELECT s, count(*) OVER (PARTITION BY k) n FROM ({rows}))"
    options = [
        "--master=local-cluster[2,8,80]",
        "--conf=spark.sql.shuffle.partitions=64",
        "--conf=spark.sql.adaptive.enabled=false",
    ]
    assert answer(scratch, sql, *options) == [str(2000000 * 40 * 200)]


sys.exit(
    run_tests(
        strings_of_nested_lambdas_belong_to_their_rows,
        nested_casts_and_padding_keep_their_rows,
        a_dictionary_has_more_entries_than_a_batch_has_rows,
        a_sketch_of_any_size_can_be_read_back,
        tables_have_more_files_than_there_are_descriptors,
        the_soft_limit_of_descriptors_is_raised,
        tasks_share_the_memory_of_their_executor,
    )
)
