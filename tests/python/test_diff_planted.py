"""sparkc diff finds one planted change in random tables of every format, by path and through a trial.

SC_SEED is the first seed, and SC_SECONDS how long to go on with further ones."""

import copy
import json
import random
import shutil
import subprocess
import sys

from server import ROOT, SPARKC, WAIT_S
from trials import session

sys.path.append(str(ROOT / "tests/support"))
from harness import seeds

FORMATS = ("parquet", "orc", "avro", "csv", "json", "xml", "text", "delta", "iceberg")
WITH_LOG = ("delta", "iceberg")
PLANTS = 2  # for each format and seed, beside an unchanged copy
OPTIONS = {"csv": {"header": "true"}, "xml": {"rowTag": "row"}}


def strings(*texts):
    return tuple(f"'{text}'" for text in texts)


# A type, and values in SQL that a careless reader would take for each other.
FAMILIES = [
    ("STRING", strings("7", "007", "+7", "7.0", "7e0")),
    ("STRING", strings("1D", "1F", "1", "1.0", "1.00")),
    ("STRING", (*strings("", "null"), "NULL")),
    ("STRING", strings("true", "TRUE", "True")),
    ("STRING", strings("a\\nb", "a\\nc", "a,b", 'a"b', "a b", "a  b")),
    ("STRING", strings("Müller", "Möller", "M\ufffdller")),
    ("STRING", strings("2024-01-02", "2024-1-2", "2024-01-02 00:00:00", "2024-01-02T00:00:00.000Z")),
    ("STRING", strings("NaN", "nan", "Infinity", "Inf")),
    ("BIGINT", ("9007199254740992", "9007199254740993", "NULL", "0")),
    ("DECIMAL(14, 2)", ("250000000.01", "250000000.02", "123456789012.34", "123456789019.99")),
    ("DECIMAL(11, 4)", ("1234567.0001", "1234567.0002")),
    ("DECIMAL(38, 18)", ("12345678901234567890.000000000000000001", "12345678901234567890.000000000000000002", "0")),
    ("DOUBLE", ("0.1", "0.1000001", "1e20", "'NaN'", "NULL")),
    ("FLOAT", ("0.1", "0.1001", "'-Infinity'")),
    ("BOOLEAN", ("true", "false", "NULL")),
    ("DATE", strings("2024-01-02", "2024-02-01")),
    ("TIMESTAMP", strings("2024-01-02 03:04:05.006", "2024-01-02 03:04:05.007")),
]
NESTED = [
    ("ARRAY<DECIMAL(14, 2)>", ("array(1, 250000000.01)", "array(1, 250000000.02)", "array(1, 1, 250000000.01)")),
    ("STRUCT<a: STRING, b: BIGINT>", ("struct('007', 1)", "struct('7', 1)", "struct('7', NULL)")),
    ("ARRAY<STRUCT<a: STRING>>", ("array(struct('1D'), struct('2'))", "array(struct('1F'), struct('2'))")),
]
PARTITIONS = strings("7", "007", "7.0", "8")


class Table:
    """Two writes, of which the second may have a further column. `rows` has the rows of each, as lists of SQL."""

    def __init__(self, rng, form):
        self.form = form
        if form == "text":
            self.columns = [("STRING", strings("7", "007", "", " 7", "7 "))]
        else:
            families = FAMILIES + (NESTED if form != "csv" else [])
            self.columns = [("INT", ("1", "2", "3")), *rng.sample(families, rng.randint(1, 4))]
        self.n_early = len(self.columns) - (form not in ("text", *WITH_LOG) and rng.random() < 0.5)
        self.is_partitioned = rng.random() < 0.5
        choices = [values for _, values in self.columns] + [PARTITIONS]
        self.rows = [[list(map(rng.choice, choices)) for _ in range(rng.randint(2, 5))] for _ in range(2)]
        self.has_subdirectory = form not in WITH_LOG and rng.random() < 0.5
        self.extra = ""

    def plant(self, rng):
        kinds = ["value"] * 6 + ["drop", "duplicate"]
        kinds += ["partition"] * 2 * self.is_partitioned + ["column"] * (self.form not in ("text", *WITH_LOG))
        kind, write = rng.choice(kinds), rng.randrange(2)
        rows = self.rows[write]
        row = rng.choice(rows)
        if kind == "drop":
            rows.remove(row)
        elif kind == "duplicate":
            rows.append(row)
        elif kind == "column":
            self.extra = ", 1 AS extra"
        else:
            at = rng.randrange(len(self.columns) if write else self.n_early) if kind == "value" else -1
            values = self.columns[at][1] if kind == "value" else PARTITIONS
            before, row[at] = row[at], rng.choice([value for value in values if value != row[at]])
            return f"{before} to {row[at]}"
        return kind

    def query(self, write, rng):
        columns = self.columns if write else self.columns[: self.n_early]
        selects = []
        for row in rng.sample(self.rows[write], len(self.rows[write])):
            cells = ", ".join(f"CAST({row[i]} AS {kind}) AS c{i}" for i, (kind, _) in enumerate(columns))
            selects.append(f"SELECT {cells}{self.extra * write}{f', {row[-1]} AS p' * self.is_partitioned}")
        return " UNION ALL ".join(selects)

    def write(self, spark, path, rng):
        for write in range(2):
            writer = spark.sql(self.query(write, rng)).coalesce(rng.randint(1, 2)).write.format(self.form)
            writer = writer.options(**OPTIONS.get(self.form, {})).partitionBy(["p"] * self.is_partitioned)
            if self.form == "iceberg":
                writer.saveAsTable(f"lake.{path.parent.name}.{path.name}", mode="append")
            else:
                is_below = write and not self.is_partitioned and self.has_subdirectory
                writer.save(str(path / "more" if is_below else path), mode="append")


def diff(directory, *arguments):
    command = [SPARKC, "diff", "--json", "--master=local[2]", "--conf=spark.ui.enabled=false", *arguments]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=WAIT_S, check=False)


def problems(directory, seed):
    rng = random.Random(seed)
    lake = directory / "lake"
    settings = {
        "spark.jars.packages": "org.apache.spark:spark-avro_2.13:4.2.0",
        "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog",
        "spark.sql.catalog.lake.type": "hadoop",
        "spark.sql.catalog.lake.warehouse": lake,
        "spark.sql.warehouse.dir": directory / "warehouse",
    }
    originals = {form: Table(rng, form) for form in FORMATS}
    names = {f"{form}{i}": (form, i) for form in FORMATS for i in range(PLANTS + 1)}
    changes = {}
    with session("--trial", str(directory / "trial"), settings=settings) as spark:
        for name, (form, _) in names.items():
            originals[form].write(spark, lake / "real" / name, rng)
    with session(settings=settings) as spark:
        for form, table in originals.items():
            table.write(spark, lake / "original" / form, rng)
        for name, (form, i) in names.items():
            table = copy.deepcopy(originals[form])
            changes[name] = table.plant(rng) if i else None
            table.write(spark, lake / "real" / name, rng)
    done = diff(directory, "--trial=trial", *(f"--conf={key}={value}" for key, value in settings.items()))
    targets = json.loads(done.stdout)["targets"]
    for name, (form, i) in names.items():
        own = [t for t in targets if t["target"].removesuffix("/more").endswith((f"/{name}", f".{name}"))]
        if {t["verdict"] for t in own} - {"same"} != ({"different"} if i else set()) or not own:
            yield f"seed {seed}, {name} in a trial, planted {changes[name]}: {own}"
        done = diff(lake, f"original/{form}", f"real/{name}", *["--option=rowTag=row"] * (form == "xml"))
        if done.returncode != bool(i):
            yield f"seed {seed}, {name} by path, planted {changes[name]}: {done.stdout}{done.stderr}"


def test_each_planted_change_is_found_and_copies_are_the_same(tmp_path):
    for seed in seeds(1):
        directory = tmp_path / str(seed)
        directory.mkdir()
        found = list(problems(directory, seed))
        assert not found, "\n".join(found)
        shutil.rmtree(directory)
