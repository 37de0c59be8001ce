#!/usr/bin/env python3
"""CREATE, REPLACE and ALTER TABLE of Iceberg tables, judged by the metadata that they write."""

import json
import tempfile
from pathlib import Path

from test_catalogs import HADOOP, ICE, answers, fails

REFUSED = "ICEBERG_INVALID_OPERATION"
ALTER = "ALTER TABLE ice.db.t "


def create(directory, columns, rest=""):
    answers(directory, f"CREATE OR REPLACE TABLE ice.db.t ({columns}) USING iceberg {rest}")


def alter(directory, *changes):
    answers(directory, ";".join(ALTER + change for change in changes))


def metadata(directory):
    folder = directory / "lake/db/t/metadata"
    return json.loads((folder / f"v{int((folder / 'version-hint.text').read_text())}.metadata.json").read_text())


def current(directory, items, key, chosen):
    document = metadata(directory)
    return next(item for item in document[items] if item[key] == document[chosen])


def columns(directory):
    return current(directory, "schemas", "schema-id", "current-schema-id")["fields"]


def spec(directory):
    fields = current(directory, "partition-specs", "spec-id", "default-spec-id")["fields"]
    return [(f["field-id"], f["name"], f["transform"], f["source-id"]) for f in fields]


def refuses(directory, cases, prefix=ALTER):
    for statement, *words in cases:
        fails(directory, prefix + statement, *words)


def partition_fields_get_their_names(directory):
    partitioning = "PARTITIONED BY (s.a, truncate(user, 3), date_hour(ts)) CLUSTERED BY (id) INTO 4 BUCKETS"
    create(directory, "id INT, s STRUCT<a: INT>, user STRING, ts TIMESTAMP", partitioning)
    assert spec(directory) == [
        (1000, "s.a", "identity", 5),
        (1001, "user_trunc", "truncate[3]", 3),
        (1002, "ts_hour", "hour", 4),
        (1003, "id_bucket", "bucket[4]", 1),
    ]
    assert metadata(directory)["default-spec-id"] == 0
    cases = [
        ("(days(ts), years(ts))", "redundant"),
        ("(hours(d))", "does not apply"),
        ("(bucket(0, d))", "positive"),
        ("(upper(d))", "the transforms are"),
        ("(days(d))", "name of a column"),
        ("(l.element)", "in a list"),
        ("(nosuch)", "UNRESOLVED_COLUMN"),
    ]
    prefix = "CREATE TABLE ice.db.u (ts TIMESTAMP, d DATE, d_day INT, l ARRAY<INT>) USING iceberg PARTITIONED BY "
    refuses(directory, cases, prefix)


def partition_fields_keep_their_ids(directory):
    create(directory, "id INT, k STRING", "PARTITIONED BY (k)")
    alter(directory, "REPLACE PARTITION FIELD k WITH bucket(8, id)", "ADD PARTITION FIELD k")
    assert spec(directory) == [(1001, "id_bucket_8", "bucket[8]", 1), (1000, "k", "identity", 2)]
    alter(directory, "REPLACE PARTITION FIELD id_bucket_8 WITH bucket(8, id) AS shard", "DROP PARTITION FIELD k")
    assert spec(directory) == [(1001, "shard", "bucket[8]", 1)]
    cases = [
        ("ADD PARTITION FIELD bucket(8, id)", "same values"),
        ("ADD PARTITION FIELD k AS shard", "two partition fields"),
        ("DROP PARTITION FIELD k", "no partition field"),
        ("DROP COLUMN id", "partitioning uses"),
    ]
    refuses(directory, cases)
    create(directory, "x INT, k STRING", "PARTITIONED BY (x, k)")
    assert spec(directory) == [(1002, "x", "identity", 3), (1000, "k", "identity", 2)]


def version_1_keeps_dropped_partition_fields(directory):
    create(directory, "id INT, k STRING", "PARTITIONED BY (k) TBLPROPERTIES ('format-version' = 1)")
    alter(directory, "DROP PARTITION FIELD k", "ADD PARTITION FIELD k")
    assert spec(directory) == [(1000, "k_1000", "void", 2), (1001, "k", "identity", 2)]
    create(directory, "id INT, k STRING", "PARTITIONED BY (id)")
    assert spec(directory) == [(1000, "k_1000", "void", 2), (1001, "k", "void", 2), (1002, "id", "identity", 1)]
    alter(directory, "SET TBLPROPERTIES ('format-version' = 2)")
    assert metadata(directory)["format-version"] == 2 and "format-version" not in metadata(directory)["properties"]
    fails(directory, ALTER + "SET TBLPROPERTIES ('format-version' = 1)", REFUSED, "from 2 to 3")


def columns_evolve(directory):
    metrics = "write.metadata.metrics.column."
    create(
        directory,
        "id INT NOT NULL, f FLOAT, l ARRAY<STRUCT<a: INT>>, m MAP<STRUCT<k: INT>, INT>",
        f"TBLPROPERTIES ('{metrics}f' = 'full')",
    )
    alter(
        directory,
        "ADD COLUMNS (l.element.b STRING FIRST, n INT COMMENT 'c' AFTER id)",
        "ALTER COLUMN m.value TYPE BIGINT",
        "RENAME COLUMN f TO g",
        "DROP COLUMN IF EXISTS nosuch",
        "SET IDENTIFIER FIELDS id",
    )
    rows = ["id,int,", "n,int,c", "g,float,", "l,array<struct<b:string,a:int>>,", "m,map<struct<k:int>,bigint>,"]
    answers(directory, "DESCRIBE ice.db.t", *rows)
    answers(directory, "SHOW TBLPROPERTIES ice.db.t ('identifier-fields')", "identifier-fields,[id]")
    assert [key for key in metadata(directory)["properties"] if metrics in key] == [metrics + "g"]
    cases = [
        ("ALTER COLUMN id TYPE STRING", "NOT_SUPPORTED_CHANGE_COLUMN"),
        ("ALTER COLUMN n SET NOT NULL", "may have nulls"),
        ("ALTER COLUMN id DROP NOT NULL", "identifier fields"),
        ("ALTER COLUMN n AFTER n", "follow itself"),
        ("ALTER COLUMN m.key.k TYPE BIGINT", "keys of a map"),
        ("ADD COLUMN r INT NOT NULL", "no default"),
        ("ADD COLUMN r INT DEFAULT 1", "format-version"),
        ("RENAME COLUMN n TO G", "FIELD_ALREADY_EXISTS"),
        ("DROP COLUMN l.element", "not a field of a struct"),
        ("SET IDENTIFIER FIELDS n", "NOT NULL"),
        ("DROP IDENTIFIER FIELDS n", "not an identifier"),
        ("ADD CONSTRAINT c CHECK (id > 0)", "UNSUPPORTED_FEATURE"),
    ]
    refuses(directory, cases)
    alter(directory, "DROP IDENTIFIER FIELDS id", "REPLACE COLUMNS (id INT)")
    assert [(f["id"], f["name"]) for f in columns(directory)] == [(12, "id")]
    assert not any(metrics in key for key in metadata(directory)["properties"])


def defaults_are_stored_as_values(directory):
    create(
        directory,
        "id INT, d DECIMAL(4,2) DEFAULT 1.5, ts TIMESTAMP DEFAULT TIMESTAMP '2024-01-02 03:04:05+01:00', "
        "b BINARY DEFAULT X'0aff', s STRING DEFAULT '', ok BOOLEAN DEFAULT true",
        "TBLPROPERTIES ('format-version' = 3)",
    )
    written = [f.get("write-default") for f in columns(directory)]
    assert written == [None, "1.50", "2024-01-02T02:04:05+00:00", "0AFF", "", True], written
    answers(directory, "INSERT INTO ice.db.t (id) VALUES (1)")
    alter(directory, "ADD COLUMN n INT NOT NULL DEFAULT 7", "ALTER COLUMN n SET DEFAULT 8")
    script = "INSERT INTO ice.db.t (id) VALUES (2); SELECT id, d, ok, n FROM ice.db.t ORDER BY id"
    answers(directory, script, "1,1.50,true,7", "2,1.50,true,8")
    fails(directory, ALTER + "ADD COLUMN today DATE DEFAULT current_date()", "must be a literal")


def properties_are_checked_and_shown(directory):
    settings = {**HADOOP, f"{ICE}.table-default.a": "1", f"{ICE}.table-default.b": "1", f"{ICE}.table-override.c": "3"}
    script = "CREATE TABLE ice.db.t (id INT) USING iceberg OPTIONS (o = 4) COMMENT 'x' TBLPROPERTIES (b = 2, c = 2)"
    answers(directory, script, settings=settings)
    alter(directory, "WRITE ORDERED BY truncate(2, id) DESC, id", "UNSET TBLPROPERTIES (o)")
    rows = [
        "a,1",
        "b,2",
        "c,3",
        "current-snapshot-id,none",
        "format,iceberg/parquet",
        "format-version,2",
        "option.o,4",
        "sort-order,truncate(id, 2) DESC NULLS LAST, id ASC NULLS FIRST",
        "write.distribution-mode,range",
        "write.parquet.compression-codec,zstd",
    ]
    answers(directory, "SHOW TBLPROPERTIES ice.db.t", *rows)
    assert metadata(directory)["properties"]["comment"] == "x"
    cases = [
        ("('write.delete.mode' = 'fast')", "copy-on-write"),
        ("('write.target-file-size-bytes' = '1g')", "an integer"),
        ("('write.metadata.metrics.default' = 'truncate(0)')", "truncate(N)"),
        ("('sort-order' = 'id')", "reserved"),
    ]
    refuses(directory, cases, ALTER + "SET TBLPROPERTIES ")
    alter(directory, "WRITE UNORDERED")
    assert metadata(directory)["default-sort-order-id"] == 0


def refs_keep_their_kind_and_limits(directory):
    create(directory, "id INT")
    fails(directory, ALTER + "CREATE TAG v", "no snapshot")
    answers(directory, "INSERT INTO ice.db.t VALUES (1)")
    first = metadata(directory)["current-snapshot-id"]
    alter(directory, "CREATE TAG v", "CREATE BRANCH b RETAIN 1 HOURS WITH SNAPSHOT RETENTION 2 SNAPSHOTS")
    answers(directory, "INSERT INTO ice.db.t VALUES (2)")
    second = metadata(directory)["current-snapshot-id"]
    alter(directory, "CREATE TAG IF NOT EXISTS v", "REPLACE BRANCH b", f"REPLACE BRANCH main AS OF VERSION {first}")
    assert metadata(directory)["refs"] == {
        "main": {"snapshot-id": first, "type": "branch"},
        "v": {"snapshot-id": first, "type": "tag"},
        "b": {"snapshot-id": second, "type": "branch", "min-snapshots-to-keep": 2, "max-ref-age-ms": 3600000},
    }
    cases = [
        ("CREATE BRANCH v", "already"),
        ("CREATE OR REPLACE BRANCH v", "no branch v"),
        ("REPLACE TAG w", "no tag w"),
        ("DROP TAG b", "no tag b"),
        ("DROP BRANCH main", "cannot be dropped"),
        ("CREATE TAG w AS OF VERSION 5", "no snapshot 5"),
    ]
    refuses(directory, cases)
    alter(directory, "DROP TAG v", "DROP TAG IF EXISTS v")
    create(directory, "id INT")
    assert list(metadata(directory)["refs"]) == ["b"]


def a_catalog_has_the_transforms_as_functions(directory):
    answers(directory, "SELECT ice.system.bucket(2147483647, 34), ice.system.truncate(10, -128Y)", "2017239379,126")
    answers(directory, "USE ice; SELECT system.years(DATE '1969-12-31')", "-1")
    fails(directory, "SELECT system.years(DATE '1969-12-31')", "UNRESOLVED_ROUTINE")


def main():
    for test in (
        partition_fields_get_their_names,
        partition_fields_keep_their_ids,
        version_1_keeps_dropped_partition_fields,
        columns_evolve,
        defaults_are_stored_as_values,
        properties_are_checked_and_shown,
        refs_keep_their_kind_and_limits,
        a_catalog_has_the_transforms_as_functions,
    ):
        with tempfile.TemporaryDirectory() as directory:
            test(Path(directory))
        print("ok", test.__name__.replace("_", " "))


main()
