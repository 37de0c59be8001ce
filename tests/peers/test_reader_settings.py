#!/usr/bin/env python3
"""Settings that change how files are read and how errors are printed."""

import sys

from peers import need
from script import error, expect, report, rows, view

pa, pq = need("Reader settings", "pyarrow", "pyarrow.parquet")


def summary_files_stand_for_the_data_files(directory):
    table = directory / "t"
    (table / "p=1").mkdir(parents=True)
    pq.write_table(pa.table({"a": [1], "unlisted": [2]}), table / "p=1" / "0.parquet")
    statements = (
        view("t", "", ", mergeSchema true"),
        "SELECT to_json(struct(*), map('ignoreNullFields', 'false')) FROM v",
    )
    respect = {"spark.sql.parquet.respectSummaryFiles": "true"}
    expect(rows(directory, *statements), ['{"a":1,"unlisted":2,"p":1}'])
    assert "UNABLE_TO_INFER_SCHEMA" in error(directory, *statements, settings=respect)
    pq.write_metadata(pa.schema({"a": pa.int64()}), table / "_common_metadata")
    pq.write_metadata(pa.schema({"b": pa.string()}), table / "p=1" / "_metadata")
    expect(rows(directory, *statements, settings=respect), ['{"a":1,"b":null,"p":1}'])


def json_files_without_partial_results(directory):
    lines = '{"b":1,"a":{"x":"s","y":2}}', '[{"a":{"x":"s","y":2},"b":2},{"a":{"x":1,"y":2},"b":3}]'
    (directory / "t.json").write_text("\n".join(lines))
    statements = view("t.json", "a STRUCT<x: INT, y: INT>, b INT", "", "json"), "SELECT a.x, a.y, b FROM v"
    expect(rows(directory, *statements), ["NULL\t2\t1", "NULL\t2\t2", "1\t2\t3"])
    off = {"spark.sql.json.enablePartialResults": "false"}
    expect(rows(directory, *statements, settings=off), ["NULL\tNULL\t1", "NULL\tNULL\tNULL", "1\t2\t3"])


def xml_files_with_variants(directory):
    (directory / "t.xml").write_text("<all><r><a><n>007</n></a></r></all>")
    statements = view("t.xml", "a VARIANT", ", rowTag 'r', inferSchema false", "xml"), "SELECT a FROM v"
    expect(rows(directory, *statements), ['{"n":"007"}'])
    expect(rows(directory, *statements, settings={"spark.sql.xml.variant.respectInferSchema": "false"}), ['{"n":7}'])


def raised_errors_without_a_class(directory):
    legacy = {"spark.sql.legacy.raiseErrorWithoutErrorClass": "true"}
    for query in "SELECT raise_error('no')", "SELECT assert_true(false, 'no')", "SELECT if(true, raise_error('no'), 1)":
        assert "[USER_RAISED_EXCEPTION] no" in error(directory, query)
        assert "no" in error(directory, query, settings=legacy).splitlines()


sys.exit(
    report(
        summary_files_stand_for_the_data_files,
        json_files_without_partial_results,
        xml_files_with_variants,
        raised_errors_without_a_class,
    )
)
