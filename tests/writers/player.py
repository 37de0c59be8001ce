"""Runs writes in Spark or in sparkc, each on a new table, and says what the table holds afterwards."""

import json
import shutil
import uuid
from pathlib import Path

import pyarrow.parquet as pq
from pyspark.logger import PySparkLogger
from pyspark.sql import functions as F
from writes import COLUMNS, PARTITIONINGS, STATEMENTS

POINT = "STRUCT<a: INT, b: INT>"
SCHEMA = f"n INT, m INT, s {POINT}, l ARRAY<{POINT}>, p INT, q INT"
# The casts give the types of SCHEMA.
OLD_ROWS = f"""SELECT /*+ COALESCE(1) */ n, 0 m, try_cast((0, 0) AS {POINT}) s,
    try_cast(array((0, 0)) AS ARRAY<{POINT}>) l, p, q
    FROM VALUES (1, 1, 1), (2, 1, 2), (3, 2, 1), (4, NULL, 1) AS v(n, p, q)"""


def text_of(value):
    """Nulls are left out."""
    if isinstance(value, dict):
        return "{" + " ".join(f"{k}={text_of(v)}" for k, v in value.items() if v is not None) + "}"
    return f"[{' '.join(map(text_of, value))}]" if isinstance(value, list) else repr(value)


def summary(rows):
    """A row that the table had is only its number."""
    keys = {1: {"p": 1, "q": 1}, 2: {"p": 1, "q": 2}, 3: {"p": 2, "q": 1}, 4: {"q": 1}}
    old = {text_of({"n": n, "m": 0, "s": {"a": 0, "b": 0}, "l": [{"a": 0, "b": 0}]} | k): n for n, k in keys.items()}
    return " ".join(sorted(str(old.get(text, text)) for text in map(text_of, rows))) or "empty"


def rows_of_file(path, partition):
    numbers = {key: int(value) for key, value in partition if value and value.isdigit()}
    return [row | numbers for row in pq.ParquetFile(path).read(use_threads=False).to_pylist()]


def clause(partitioning):
    return f"PARTITIONED BY ({', '.join(PARTITIONINGS[partitioning])})" if PARTITIONINGS[partitioning] else ""


class Player:
    """`directory` is the warehouse of the session's catalog and of the Iceberg catalog `ice`."""

    def __init__(self, spark, directory):
        PySparkLogger.getLogger("SQLQueryContextLogger").disabled = True  # expected errors come with whole stacks
        self.spark, self.directory, self.settings, self.count = spark, Path(directory), {}, 0

    def play(self, write):
        """Returns the answer, and the exception if the write was refused."""
        self.count += 1
        name = f"{write.format}{self.count}"
        table = f"ice.db.{name}" if write.format == "iceberg" else name
        path = self.directory / ("db" if write.format == "iceberg" else "") / name
        getattr(self, f"create_{write.format}")(write, table, path)
        self.configure(write)
        refusal = None
        try:
            self.run(write, table, path)
        except Exception as error:  # from the JVM, not all are PySpark's
            refusal = error
        answer = READERS[write.format](path)
        return f"refused: {answer}" if refusal else answer, refusal

    def configure(self, write):
        merges = str(write.evolution == "merge").lower()
        wanted = {"spark.sql.sources.partitionOverwriteMode": write.setting, "spark.sql.ansi.enabled": write.ansi}
        wanted["spark.wap.branch"] = "b" if write.branch == "wap" else None
        wanted["spark.sql.iceberg.merge-schema"] = wanted["spark.databricks.delta.schema.autoMerge.enabled"] = merges
        for key, value in wanted.items():
            if self.settings.get(key) != value:
                self.spark.conf.set(key, value) if value else self.spark.conf.unset(key)
        self.settings = wanted

    def original(self, write):
        """The directory of a table with the old rows. Copies spare Spark most of its time."""
        name = f"{write.format}_{write.partitioning}"
        path = self.directory / ("db" if write.format == "iceberg" else "") / name
        table = f"ice.db.{name}" if write.format == "iceberg" else name
        if not path.exists():
            self.spark.sql(f"CREATE TABLE {table} USING {write.format} {clause(write.partitioning)} AS {OLD_ROWS}")
        return path

    def create_parquet(self, write, table, path):
        if not write.call.startswith("save."):
            self.spark.sql(f"CREATE TABLE {table} ({SCHEMA}) USING parquet {clause(write.partitioning)}")
        shutil.copytree(self.original(write), path, dirs_exist_ok=True)
        if not write.call.startswith("save.") and PARTITIONINGS[write.partitioning]:
            self.spark.sql(f"ALTER TABLE {table} RECOVER PARTITIONS")

    def create_delta(self, write, table, path):
        shutil.copytree(self.original(write), path)
        if not write.call.startswith("save."):
            self.spark.sql(f"CREATE TABLE {table} USING delta LOCATION '{path}'")

    def create_iceberg(self, write, _, path):
        """Its first snapshot shares the original's files, which no write deletes."""
        metadata = json.loads(latest_metadata(self.original(write)).read_text())
        metadata |= {"location": str(path), "table-uuid": str(uuid.uuid4()), "metadata-log": []}
        metadata["properties"]["write.wap.enabled"] = str(write.branch == "wap").lower()
        metadata["properties"]["write.spark.accept-any-schema"] = str(write.evolution != "off").lower()
        if write.branch != "main":
            metadata["refs"]["b"] = metadata["refs"]["main"]
        (path / "metadata").mkdir(parents=True)
        (path / "metadata/v1.metadata.json").write_text(json.dumps(metadata))
        (path / "metadata/version-hint.text").write_text("1")

    def run(self, write, table, path):
        api, mode = write.call.split(".")
        keys = PARTITIONINGS[write.partitioning]
        columns = COLUMNS[write.columns]
        if mode.endswith(("static", "invalid")):
            columns = {name: value for name, value in columns.items() if name.lower() != "p"}
        query = "SELECT " + ", ".join(f"{value} AS {name}" for name, value in columns.items())
        query += " WHERE false" * (write.columns == "no-rows")
        options = {"branch": "b"} if write.branch == "option" else {}
        if write.option == "where":
            options["replaceWhere"] = "p = 1"
        elif write.option != "none":
            options["overwrite-mode" if write.format == "iceberg" else "partitionOverwriteMode"] = write.option
        table += ".branch_b" * (write.branch == "name")
        if api == "sql":
            listed = ", ".join(f"'{key}' = '{value}'" for key, value in options.items())
            if mode == "replace":
                table += (
                    f" USING {write.format} {f'OPTIONS ({listed})' if listed else ''} {clause(write.partitioning)} AS"
                )
            elif listed:
                table += f" WITH ({listed})"
            self.spark.sql(STATEMENTS[mode].format(t=table, c=", ".join(columns), q=query))
            return
        rows = self.spark.sql(query)
        if api == "writeTo":
            writer = rows.writeTo(table).options(**options)
            if mode in ("create", "replace"):
                writer = writer.using(write.format)
                writer = writer.partitionedBy(*map(F.col, keys)) if keys else writer
            conditions = {"overwrite-true": "true", "overwrite-where": "p = 1"}
            writer.overwrite(F.expr(conditions[mode])) if mode in conditions else getattr(writer, mode)()
        elif api == "insertInto":
            rows.write.options(**options).insertInto(table, overwrite=mode == "overwrite")
        else:
            writer = rows.write.format(write.format).mode(mode).options(**options)
            writer = writer.partitionBy(*keys) if keys else writer
            getattr(writer, api)(str(path) if api == "save" and write.format != "iceberg" else table)


# ---- Tables are read without the engine, which would take Spark as long as the write. ----


def read_parquet(path):
    files = {file: file.relative_to(path).parts[:-1] for file in path.rglob("part-*.parquet")}
    return summary(row for f, parts in files.items() for row in rows_of_file(f, (p.split("=") for p in parts)))


def read_delta(path):
    files, operations = {}, []
    for commit in sorted(path.glob("_delta_log/*.json")):
        for action in map(json.loads, commit.read_text().splitlines()):
            if add := action.get("add"):
                files[add["path"]] = add["partitionValues"]
            elif remove := action.get("remove"):
                del files[remove["path"]]
            elif info := action.get("commitInfo"):
                operations.append(f"{info['operation']} {info['operationParameters'].get('mode', '')}".strip())
            elif metadata := action.get("metaData"):
                schema = json.loads(metadata["schemaString"])
    rows = (row for file, values in files.items() for row in rows_of_file(path / file, values.items()))
    return "; ".join([summary(as_declared(row, schema) for row in rows), *operations[1:]])


def latest_metadata(path):
    return max(path.glob("metadata/v*.metadata.json"), key=lambda file: int(file.name[1:].split(".")[0]))


def read_iceberg(path):
    from pyiceberg.io.pyarrow import PyArrowFileIO  # slow to import
    from pyiceberg.manifest import read_manifest_list

    io, metadata = PyArrowFileIO(), json.loads(latest_metadata(path).read_text())
    schema = next(s for s in metadata["schemas"] if s["schema-id"] == metadata["current-schema-id"])
    lists = {snapshot["snapshot-id"]: snapshot["manifest-list"] for snapshot in metadata["snapshots"]}

    def rows_of(branch):
        if branch not in metadata["refs"]:
            return "empty"
        manifests = read_manifest_list(io.new_input(lists[metadata["refs"][branch]["snapshot-id"]]))
        files = [entry.data_file.file_path for manifest in manifests for entry in manifest.fetch_manifest_entry(io)]
        return summary(as_declared(row, schema) for f in files for row in rows_of_file(f.removeprefix("file:"), []))

    summaries = [snapshot["summary"] for snapshot in metadata["snapshots"][1:]]
    operations = [s["operation"] + " of partitions" * (s.get("replace-partitions") == "true") for s in summaries]
    branches = [f"{name}: {rows_of(name)}" for name in metadata["refs"] if name != "main"]
    return "; ".join([rows_of("main"), *branches, *operations])


def as_declared(value, kind):
    """A value from a file of a Delta or Iceberg table, with the order and the spelling of the table's schema."""
    if value is None or isinstance(kind, str):
        return value
    if kind["type"] in ("array", "list"):
        return [as_declared(element, kind.get("elementType") or kind["element"]) for element in value]
    stored = {name.lower(): field for name, field in value.items()}
    return {f["name"]: as_declared(stored.get(f["name"].lower()), f["type"]) for f in kind["fields"]}


READERS = {"parquet": read_parquet, "delta": read_delta, "iceberg": read_iceberg}
