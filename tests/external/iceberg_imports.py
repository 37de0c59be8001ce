"""add_files and snapshot in both engines, on files that sparkc has written. check_iceberg.py runs it."""

from pathlib import Path

ROWS = """SELECT id, int(id) AS narrow, repeat('é', 20) || id AS s, if(id = 4, double('nan'), id) AS d,
    decimal(id) / 4 AS m, date_from_unix_date(int(id)) AS day, timestamp_seconds(id) AS ts, id > 2 AS b,
    named_struct('a', array(id), 'm', map('x', id)) AS nested, array('x', 'a/b', NULL)[int(id % 3)] AS p
    FROM range(0, 9, 1, 1)"""
FILTERS = ["true", "id = 4", "s > repeat('é', 20) || 7", "d > 100", "m = 1", "day = '1970-01-03'", "NOT b", "p IS NULL"]
FILTERS += ["ts = timestamp_seconds(3)", "narrow < 1"]
BOUNDS = ", ".join(
    f"readable_metrics.{column}.{metric}"
    for column in ("id", "narrow", "s", "m", "day")
    for metric in ("value_count", "null_value_count", "lower_bound", "upper_bound")
)


def rows(spark, query):
    return sorted(map(str, spark.sql(query).collect()))


def check(spark, sparkc):
    for kind in "parquet", "orc", "avro":
        path, ours, theirs = Path(kind).resolve(), f"ice.db.ours_{kind}", f"ice.db.theirs_{kind}"
        # Iceberg's library cannot read the timestamps of plain ORC files, which have no zone.
        query = ROWS.replace("timestamp_seconds(id)", "string(timestamp_seconds(id))") if kind == "orc" else ROWS
        added = sparkc(f"""SET spark.sql.parquet.outputTimestampType = TIMESTAMP_MICROS;
            CREATE TABLE plain_{kind} USING {kind} PARTITIONED BY (p) LOCATION '{path}' AS {query};
            CREATE TABLE {ours} PARTITIONED BY (p) AS {query} LIMIT 0;
            CALL ice.system.snapshot('plain_{kind}', 'db.snapshot_{kind}');
            CALL ice.system.add_files('{ours}', '{kind}.`{path}`')""")
        assert added[-2:] == ["3", "3\t3"], added
        spark.sql(f"CREATE TABLE {theirs} PARTITIONED BY (p) AS {query} LIMIT 0")
        assert spark.sql(f"CALL ice.system.add_files('{theirs}', '{kind}.`{path}`')").first()[0] == 3
        files = f"SELECT file_path, file_format, partition, record_count, file_size_in_bytes, {BOUNDS} FROM {{}}.files"
        assert rows(spark, files.format(ours)) == rows(spark, files.format(theirs)), kind
        filtered = " UNION ALL ".join(f"SELECT {n}, * FROM {{0}} WHERE {f}" for n, f in enumerate(FILTERS))
        expected = rows(spark, filtered.format(f"({query})"))
        assert rows(spark, filtered.format(ours)) == expected, kind
        assert rows(spark, filtered.format(f"ice.db.snapshot_{kind}")) == expected, kind
        assert sparkc(f"SELECT sum(id), count(p) FROM {theirs}") == ["36\t6"]
