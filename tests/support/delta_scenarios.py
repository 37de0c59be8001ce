"""Runs the scenarios of delta_scenarios.txt on any engine.

A scenario is a title and its steps. A step is SQL, or `QUERY | CALLS` for a DataFrame and the calls on it. `t` and `u`
are tables, `$` is the directory of `t`, and `~` is a scratch directory. Indented lines are Spark's answer: its error
class or rows, and what it added to the log of `t`. Where sparkc differs on purpose, lines with `!` have its answer.
"""

import json
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path

from pyspark.sql import functions

FILE = Path(__file__).with_suffix(".txt")
UNNAMED = "error without a class"
WITH_ROWS = ("SELECT", "TABLE", "SHOW", "DESCRIBE", "DELETE", "UPDATE", "MERGE", "WITH")


@dataclass
class Step:
    text: str
    spark: list = field(default_factory=list)
    ours: list = field(default_factory=list)

    def accepts(self, answer):
        if self.spark == [UNNAMED] and not self.ours:
            return len(answer) == 1 and answer[0].startswith("error ")
        return answer == (self.ours or self.spark)


def load():
    scenarios = {}
    for block in FILE.read_text().strip().split("\n\n"):
        title, *lines = block.split("\n")
        steps = scenarios[title.removeprefix("# ")] = []
        for line in lines:
            if line.startswith(" "):
                (steps[-1].ours if line.startswith("  ! ") else steps[-1].spark).append(line[4:])
            else:
                steps.append(Step(line))
    return scenarios


def store(scenarios):
    lines = []
    for title, steps in scenarios.items():
        lines.append(f"# {title}")
        for step in steps:
            lines += [step.text, *(f"    {line}" for line in step.spark), *(f"  ! {line}" for line in step.ours)]
        lines.append("")
    FILE.write_text("\n".join(lines))


def pairs(mapping):
    text = ", ".join(f"{key}={value}" for key, value in sorted(mapping.items()) if "EnablementTimestamp" not in key)
    return f" [{text.replace('delta.columnMapping.', '')}]" if text else ""


def type_text(kind):
    """`!` stands for NOT NULL."""
    if isinstance(kind, str):
        return kind
    if kind["type"] == "array":
        return f"array<{type_text(kind['elementType'])}{'!' * (not kind['containsNull'])}>"
    if kind["type"] == "map":
        return (
            f"map<{type_text(kind['keyType'])}, {type_text(kind['valueType'])}{'!' * (not kind['valueContainsNull'])}>"
        )
    fields = (
        f"{f['name']} {type_text(f['type'])}{'!' * (not f['nullable'])}{pairs(f['metadata'])}" for f in kind["fields"]
    )
    return f"({', '.join(fields)})"


def sorted_json(text):
    return json.loads(text, object_pairs_hook=lambda members: dict(sorted(members)))


def action_text(kind, action):
    if kind == "commitInfo":
        return action["operation"]
    if kind == "protocol":
        features = sorted(f + "*" * (f in action.get("readerFeatures", ())) for f in action.get("writerFeatures", ()))
        return " ".join(["protocol", str(action["minReaderVersion"]), str(action["minWriterVersion"]), *features])
    if kind == "metaData":
        partitions = "".join(f" by {name}" for name in action["partitionColumns"])
        comment = f" '{action['description']}'" if action.get("description") else ""
        return type_text(sorted_json(action["schemaString"])) + partitions + comment + pairs(action["configuration"])
    if kind == "domainMetadata":
        members = {key: value for key, value in json.loads(action["configuration"]).items() if key != "domainName"}
        return f"{action['domain']}{' removed' if action['removed'] else pairs(members)}"
    if kind == "txn":
        return f"txn {action['appId']} {action['version']}"
    return kind if kind == "cdc" or action["dataChange"] else f"{kind} without dataChange"


def error_text(error):
    for source in (getattr(error, "java_exception", None), getattr(error, "_origin", None), error):
        if "getCondition" in dir(source) and (name := source.getCondition()):
            return UNNAMED if name.startswith(("_LEGACY", "INTERNAL_ERROR")) else f"error {name.split('.')[0]}"
    return UNNAMED


def rows_text(frame):
    cells = frame.toDF(*(f"c{i}" for i in range(len(frame.columns)))).selectExpr("string(struct(*))")
    return " ".join(sorted(row[0] for row in cells.collect())) or "no rows"


class Run:
    """One scenario, in a database of its own."""

    def __init__(self, spark, directory):
        self.spark, self.directory, self.seen, self.state = spark, directory, set(), {}
        shutil.rmtree(directory, ignore_errors=True)
        self.database = re.sub(r"\W", "_", directory.name)
        spark.sql(f"CREATE DATABASE {self.database} LOCATION '{directory}'")

    def commits(self):
        """Metadata and protocols that a commit only repeats are left out."""
        files = {(path, path.stat().st_mtime_ns) for path in self.directory.glob(f"t/_delta_log/{'?' * 20}.json")}
        for path, _ in sorted(files - self.seen):
            actions = [item for line in path.read_text().splitlines() for item in json.loads(line).items()]
            texts = sorted({(kind != "commitInfo", kind, action_text(kind, action)) for kind, action in actions})
            yield f"v{int(path.stem)} " + "; ".join(text for _, kind, text in texts if self.state.get(kind) != text)
            self.state |= {kind: text for _, kind, text in texts if kind in ("metaData", "protocol")}
        self.seen = files

    def perform(self, text):
        query, _, calls = text.replace("$", "~/t").replace("~", str(self.directory)).partition(" | ")
        frame = self.spark.sql(query)
        if calls:
            calls = calls.replace("write.", "write.format('delta').")
            frame = eval(f"frame.{calls}", {"frame": frame, "F": functions})
        return [rows_text(frame)] if frame and text.startswith(WITH_ROWS) else []

    def answer(self, step):
        self.message = ""
        try:
            lines = self.perform(step.text)
        except Exception as error:
            lines, self.message = [error_text(error)], str(error)[:300]
        lines = (line.replace(str(self.directory), "~") for line in [*lines, *self.commits()])
        return [re.sub(r"[0-9a-f]{8}-[-0-9a-f]{27}", "UUID", line) for line in lines]

    def answers(self, steps):
        self.spark.sql(f"USE {self.database}")
        try:
            yield from ((step, self.answer(step)) for step in steps)
        finally:
            self.spark.sql("USE default")
            for key in re.findall(r"^SET ([\w.]+)", "\n".join(step.text for step in steps), re.M):
                self.spark.sql(f"RESET {key}")
