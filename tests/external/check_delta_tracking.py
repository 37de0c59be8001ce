#!/usr/bin/env python3
"""Spark and sparkc each change the columns of Delta tables under streams that track their schemas. Every run must give
the same batches, offsets, entries of the schema log and error class, but for the KNOWN differences.

`check_delta_tracking.py DIRECTORY` keeps the answers there, and starts Spark only if its answers are missing.
"""

import json
import re
import shutil
import sys
import tempfile
from pathlib import Path

import real_spark
import servers
from check_delta import SETTINGS, failure, is_same_error, run
from pyspark.sql import SparkSession

WAIT_S = 120
PREFIX = "spark.databricks.delta.streaming."
MAPPED = "'delta.columnMapping.mode' = 'name'"
RENAME = "ALTER TABLE $ RENAME COLUMN a TO c"
DROP = "ALTER TABLE $ DROP COLUMN b"
ANY = {"allowSourceColumnRename": "always", "allowSourceColumnDrop": "always"}
BLOCKED = "DELTA_STREAMING_CANNOT_CONTINUE_PROCESSING_POST_SCHEMA_EVOLUTION"
FEED = {"readChangeFeed": "true"}
# The table's properties, then statements and runs. A query overwrites the table.
# A run is a dict of the reader's options and of settings.
SCENARIOS = {
    "rename": (
        MAPPED,
        *({}, "INSERT INTO $ VALUES (2, 2, 2)", RENAME, "INSERT INTO $ VALUES (3, 3, 3)", {}, {}),
        *({"allowSourceColumnRename": "2"}, {"allowSourceColumnRename": "3"}, {}),
    ),
    "consecutive": (
        MAPPED,
        *({}, RENAME, DROP, "INSERT INTO $ VALUES (2, 2)", {}, {"allowSourceColumnDrop": "always"}),
        {PREFIX + "allowSourceColumnRenameAndDrop": "always"},
    ),
    "widen": (
        "'delta.enableTypeWidening' = 'true'",
        *({}, "ALTER TABLE $ ALTER COLUMN a TYPE BIGINT", "INSERT INTO $ VALUES (2, 5000000000, 2)", {}, {}),
        {"allowSourceColumnTypeChange": "always"},
    ),
    "feed from a version": (
        MAPPED + ", 'delta.enableChangeDataFeed' = 'true'",
        *(DROP, "UPDATE $ SET a = 2", *[FEED | ANY | {"startingVersion": 1, "streamingSourceTrackingId": "x"}] * 3),
    ),
    "additive": (
        MAPPED,
        *({}, "ALTER TABLE $ SET TBLPROPERTIES ('team' = 'a')", "INSERT INTO $ VALUES (2, 2, 2)"),
        *("ALTER TABLE $ SET TBLPROPERTIES ('delta.appendOnly' = 'true')", {}),
        *("INSERT INTO $ VALUES (3, 3, 3)", "ALTER TABLE $ ADD COLUMN d INT", "INSERT INTO $ VALUES (4, 4, 4, 4)"),
        *[{"maxFilesPerTrigger": 1}] * 2,
    ),
    "tracked late": (MAPPED, {"schemaTrackingLocation": None}, RENAME, "INSERT INTO $ VALUES (2, 2, 2)", ANY, ANY, ANY),
    "partitioned": (
        MAPPED,
        f"REPLACE TABLE $ (id INT, a INT, b INT) USING delta PARTITIONED BY (a) TBLPROPERTIES ({MAPPED})",
        *("INSERT INTO $ VALUES (2, 2, 2)", {}, RENAME, "INSERT INTO $ VALUES (3, 3, 3)", {}, ANY),
    ),
    "after a commit without files": (MAPPED, "ALTER TABLE $ ADD COLUMN d INT", {}, RENAME, {}, {}),
    "overwritten": (
        "'team' = 'a'",
        *({}, "SELECT 2 id, 'x' a, 2 b"),
        *[{"ignoreChanges": "true", "allowSourceColumnTypeChange": "always"}] * 2,
    ),
    "options": (MAPPED, {"schemaTrackingLocation": "/elsewhere"}, {"schemaLocation": "/elsewhere"}),
}
# The differences of docs/delta.md: our error class and the sizes of our batches.
KNOWN = {
    "feed from a version, run 3": (None, [1, 0, 2]),  # Spark's offset is at the commit's last file, not after it
    "after a commit without files, run 2": ("DELTA_STREAMING_METADATA_EVOLUTION", [1, 0]),
    "after a commit without files, run 3": (BLOCKED, [1, 0]),
    "overwritten, run 3": (None, [1, 0, 0, 1]),
}


def numbered(directory, pattern):
    return sorted((f for f in directory.glob(pattern) if f.name.isdigit()), key=lambda f: int(f.name))


def batch_rows(entry):
    files = [json.loads(line)["path"] for line in entry.read_text().splitlines()[1:]]
    lines = [line for file in files for line in (entry.parents[1] / Path(file).name).read_text().splitlines()]
    return sorted(re.sub(r',"_commit_timestamp":"[^"]*"', "", line) for line in lines)


def in_order(entry):
    """The order of features, and of a type change's members, is that of the engine that wrote the table."""
    text = re.sub(r'(?<=Features\\":\[)[^]]*', lambda m: ",".join(sorted(m[0].split(","))), entry.read_text())
    return re.sub(r'(\\"toType[^,}]*),(\\"fromType[^,}]*)', r"\2,\1", text)


def run_stream(spark, root, step):
    settings = {key: value for key, value in step.items() if key.startswith(PREFIX)}
    options = {"schemaTrackingLocation": f"{root}/checkpoint/schema"} | step
    options = {key: value for key, value in options.items() if key not in settings and value is not None}
    for key, value in settings.items():
        spark.conf.set(key, value)
    try:
        writer = spark.readStream.load(f"{root}/t", "delta", **options).writeStream.trigger(availableNow=True)
        query = writer.start(f"{root}/out", "json", checkpointLocation=f"{root}/checkpoint")
        return {} if query.awaitTermination(WAIT_S) else {"error": "TIMEOUT"}
    except Exception as error:
        named = re.search(r"\[(DELTA_\w+)", str(error))
        return failure(error) | {"message": str(error)[:3000]} | ({"error": named[1]} if named else {})
    finally:
        for key in settings:
            spark.conf.unset(key)


def play(spark, root, properties, *steps):
    table = f"delta.`{root}/t`"
    spark.sql(f"CREATE TABLE {table} (id INT, a INT, b INT) USING delta TBLPROPERTIES ({properties})")
    for step in ("INSERT INTO $ VALUES (1, 1, 1)", *steps):
        if isinstance(step, str) and step.startswith("SELECT"):
            spark.sql(step).write.save(f"{root}/t", "delta", "overwrite", overwriteSchema=True)
            continue
        if isinstance(step, str):
            spark.sql(step.replace("$", table))
            continue
        yield run_stream(spark, root, step) | {
            "batches": [batch_rows(f) for f in numbered(root, "out/_spark_metadata/*")],
            "offsets": [f.read_text().splitlines()[-1] for f in numbered(root, "checkpoint/offsets/*")],
            "schemas": [f"{f.parent.name}/{f.name} {in_order(f)}" for f in numbered(root, "checkpoint/schema/*/*")],
        }


def take_turn(spark, root, engine):
    """sparkc stops at a rename; Spark goes on, and stops at a drop; sparkc finishes. Each allows by the hash."""
    table, is_first = f"delta.`{root}/t`", not root.exists()
    if is_first:
        list(play(spark, root, MAPPED, {}, RENAME, "INSERT INTO $ VALUES (2, 2, 2)", {}))
        return
    if engine == "spark":
        spark.sql(DROP.replace("$", table))
        spark.sql(f"INSERT INTO {table} VALUES (3, 3)")
    setting = re.search(PREFIX + r"allowSourceColumn\w+\.ckpt_-?\d+", run_stream(spark, root, {})["message"])[0]
    (root / f"{engine}-setting").write_text(setting)
    print(f"# the turn of {engine}:", run_stream(spark, root, {setting: "always"}).get("message", "")[:600])


def judge_turns(root):
    rows = [row for f in numbered(root, "out/_spark_metadata/*") for row in batch_rows(f)]
    hashes = {(root / f"{engine}-setting").read_text().split("ckpt_")[1] for engine in ("spark", "sparkc")}
    is_right = rows == ['{"id":1,"a":1,"b":1}', '{"id":2,"c":2,"b":2}', '{"id":3,"c":3}'] and len(hashes) == 1
    print("ok taking turns" if is_right else f"not ok taking turns\n  {rows} {hashes}")
    return is_right


def record(engine, directory):
    if engine == "spark":
        spark = real_spark.start(Path.cwd(), SETTINGS | {"spark.driver.extraClassPath": servers.delta_class_path()})
    else:
        spark = SparkSession.builder.getOrCreate()
    root, answers = Path(directory, engine), {}
    shutil.rmtree(root, ignore_errors=True)
    if not Path(directory, "turns/sparkc-setting").exists():
        take_turn(spark, Path(directory, "turns"), engine)
    for i, (name, scenario) in enumerate(SCENARIOS.items()):
        answers |= {f"{name}, run {n}": answer for n, answer in enumerate(play(spark, root / str(i), *scenario), 1)}
    Path(directory, f"{engine}.json").write_text(json.dumps(answers, indent=1).replace(str(root), "~"))
    spark.stop()


def differences(got, want):
    if ("error" in got or "error" in want) and not ("error" in want and is_same_error(got.get("error"), want["error"])):
        yield f"{got.get('message')} instead of {want.get('error')}"
    for part in "batches", "offsets", "schemas":
        ours, theirs = (re.sub(r"[\da-f]{8}-[\da-f-]{27}", "UUID", str(answer[part])) for answer in (got, want))
        if ours != theirs:
            yield f"{part}: {ours}\n  instead of {theirs}"


def compare(directory):
    directory, failed = Path(directory).resolve(), False
    own = [servers.BUILD / "sparkc", "submit", "--master", "local[2]", __file__, "--record", "sparkc", directory]
    if not (directory / "spark.json").exists():
        shutil.rmtree(directory / "turns", ignore_errors=True)
        run(own)
        run([sys.executable, __file__, "--record", "spark", directory], PYTHONPATH=str(servers.delta_pyspark()))
    run(own)
    ours, theirs = (json.loads((directory / f"{engine}.json").read_text()) for engine in ("sparkc", "spark"))
    for name, got in ours.items():
        problem = "\n  ".join(differences(got, theirs[name]))
        if name in KNOWN:
            outcome = got.get("error"), [len(batch) for batch in got["batches"]]
            problem = "" if outcome == KNOWN[name] else f"{outcome} instead of the known difference, {KNOWN[name]}"
        print(f"not ok {name}\n  {problem}" if problem else f"ok {name}")
        failed |= bool(problem)
    return not judge_turns(directory / "turns") or failed


def main(arguments):
    if arguments[:1] == ["--record"]:
        return record(*arguments[1:])
    with tempfile.TemporaryDirectory(prefix="sc-delta-") as scratch:
        return compare(*(arguments or [scratch]))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
