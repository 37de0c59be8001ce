#!/usr/bin/env python3
"""Writes the tables and charts of docs/performance.md from the benchmarks' recorded output.

The page has `<!-- figures: NAME -->` and `<!-- end -->` around each table. `make docs` runs this; it needs no build.
"""

import re
import statistics
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

import charts

ROOT = Path(__file__).resolve().parent.parent
RESULTS = ROOT / "tests/bench/results"
PAGE = "docs/performance.md"
BLOCK = re.compile(r"(<!-- figures: (\S+) -->\n).*?(<!-- end -->)", re.DOTALL)
ENGINES = {"duckdb": "DuckDB", "polars": "Polars", "sail": "Sail", "spark": "Spark", "sklearn": "scikit-learn"}
SUITES = {
    "tpch-1": "TPC-H, scale 1",
    "tpch-10": "TPC-H, scale 10",
    "tpcds": "TPC-DS, scale 1",
    "etl": "Pipeline steps",
    "events": "Nested event data",
    "analyst": "Analysts' queries",
    "clickbench": "ClickBench",
    "h2o": "H2O db-benchmark",
}
NUMBER = re.compile(r"\d+(\.\d+)?|-|failed")

# ---- reading the output ----

Row = dict[str, float]  # by the heading of its column; a cell without a figure is left out


def output(name: str) -> str:
    return (RESULTS / f"{name}.txt").read_text(encoding="utf-8")


def fact(name: str, key: str) -> str:
    return str(re.findall(rf"^# {key}: (.*)", output(name), re.MULTILINE)[0])


def rows_below(text: str, headings: str) -> dict[str, Row]:
    """By label, the rows from the first line with these column headings to the next empty line."""
    found = re.search(rf"^(?!#).*?({headings}).*\n((?:.+\n)+)", text, re.MULTILINE)
    if not found:
        raise SystemExit(f"figures.py: a result has no table with the headings {headings}")
    columns, rows = re.split(r"\s{2,}", found[1]), {}
    for line in found[2].splitlines():
        cells = re.split(r"\s{2,}", line.strip())
        first = next((i for i, cell in enumerate(cells) if NUMBER.fullmatch(cell)), len(cells))
        pairs = zip(columns, cells[first:], strict=False)
        rows[" ".join(cells[:first])] = {column: float(cell) for column, cell in pairs if cell[0].isdigit()}
    return rows


def by_engine(name: str) -> dict[str, Row]:
    return rows_below(output(name), r"(?:cluster|sparkc)(?: {2,}(?:sparkc|duckdb|polars|sail|spark)\b)*(?=  |$)")


@dataclass
class Suite:
    queries: dict[str, Row]
    seconds: Row
    megabytes: Row

    def ratios(self, engine: str = "sparkc", other: str = "duckdb") -> dict[str, float]:
        return {query: max(row[engine], 0.001) / row[other] for query, row in self.queries.items()}


def suite(name: str) -> Suite:
    rows = by_engine(name)
    labels = list(rows)
    return Suite({query: rows[query] for query in labels[: labels.index("total")]}, rows["total"], rows["MB"])


# ---- tables ----


def figure(value: float) -> str:
    """With few decimals, since the machine's speed drifts by more than further ones would show."""
    return f"{value:,.0f}" if value >= 20 else f"{value:.1f}" if value >= 2 else f"{value:.2f}"


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [header, ["---", *["---:"] * (len(header) - 1)], *rows]
    return "".join(f"| {' | '.join(cells)} |\n" for cells in lines)


def comparison(title: str, rows: dict[str, Row]) -> str:
    engines = list(dict.fromkeys(engine for row in rows.values() for engine in row))
    cells = ([label, *(figure(row[e]) if e in row else "" for e in engines)] for label, row in rows.items())
    return table([title, *(ENGINES.get(engine, engine) for engine in engines)], cells)


def chosen(name: str, labels: dict[str, str]) -> dict[str, Row]:
    rows = by_engine(name)
    return {label: rows[key] for key, label in labels.items()}


def regrouped(rows: dict[str, Row], column: str, labels: dict[str, str]) -> dict[str, Row]:
    """One column of rows that are labelled with a variant and an engine."""
    return {
        label: {key.split()[1]: row[column] for key, row in rows.items() if key.split()[0] == variant}
        for variant, label in labels.items()
    }


def method() -> str:
    names = sorted(path.stem for path in RESULTS.glob("*.txt"))
    machines = {fact(name, "machine") for name in names}
    releases = {fact(name, "version").partition(" (")[0] for name in names}
    if len(machines) > 1 or len(releases) > 1:
        raise SystemExit(f"figures.py: the results mix {machines} and {releases}; run `make bench-record` for all")
    first, last = (pick(fact(name, "date") for name in names) for pick in (min, max))
    days = f"on {first}" if first == last else f"from {first} to {last}"
    return f"All figures are of {releases.pop()}, measured {days} on {machines.pop()}.\n"


def tpch_rows() -> dict[str, Row]:
    rows = {}
    for scale in 1, 10:
        measured = suite(f"tpch-{scale}")
        rows[f"Scale {scale}, seconds"] = measured.seconds
        rows[f"Scale {scale}, peak memory in MB"] = measured.megabytes
    return rows


def suites() -> str:
    def cells(name: str, label: str) -> list[str]:
        measured = suite(name)
        ratios = measured.ratios()
        worst = max(ratios, key=lambda query: ratios[query])
        seconds = [figure(measured.seconds[engine]) for engine in ("sparkc", "duckdb")]
        mean = figure(statistics.geometric_mean(ratios.values()))
        return [label, str(len(ratios)), *seconds, mean, f"{figure(ratios[worst])} (`{worst}`)"]

    header = ["Suite", "Queries", "sparkc, seconds", "DuckDB, seconds", "Geometric mean of the ratios", "Highest ratio"]
    return table(header, (cells(name, label) for name, label in SUITES.items()))


def scaling() -> str:
    cluster, limited = suite("tpch-cluster"), suite("tpch-256m")
    runs = {
        "One process": (cluster, "sparkc"),
        "One process, limited to 256 MiB": (limited, "sparkc"),
        "Two executors of one core": (cluster, "cluster"),
    }
    cells = ([label, figure(run.seconds[e]), figure(run.megabytes[e])] for label, (run, e) in runs.items())
    return table(["TPC-H at scale 10", "Seconds", "Peak memory of a process in MB"], cells)


def start_up() -> str:
    labels = {
        "start-up, sparkc": "`sparkc sql -e 'select 1'`, from start to exit",
        "start-up, duckdb": "The same with DuckDB in Python",
        "from nothing": "Starting a master and two workers, up to the first answer",
        "a trivial query": "A trivial query on a running cluster",
        "idle memory of master": "The memory of an idle master",
        "idle memory of worker": "The memory of an idle worker",
    }
    found = {label: re.findall(rf"^{key}.*: +(\S+) (\w+)", output("small"), re.M)[0] for key, label in labels.items()}
    return table(
        ["Measurement", "Result"], ([label, f"{figure(float(n))} {unit}"] for label, (n, unit) in found.items())
    )


def merge() -> str:
    delta, iceberg = (rows_below(part, "seconds") for part in output("merge").split("Iceberg:"))
    rows = regrouped(delta, "seconds", {"copy": "Delta, copy-on-write", "vectors": "Delta, deletion vectors"})
    rows |= regrouped(iceberg, "seconds", {"copy": "Iceberg, copy-on-write", "deletes": "Iceberg, merge-on-read"})
    return comparison("Seconds", rows).replace("Polars", "`deltalake`")


def planning() -> str:
    labels = {"checkpoint": "Delta, from a checkpoint", "commits": "Delta, from 1,000 commits"}
    labels["manifests"] = "Iceberg, from 100 manifests"
    return comparison("Seconds", regrouped(rows_below(output("lakehouse"), "first s"), "first s", labels))


def python() -> str:
    labels = {
        "row-number": "`udf` of 10 million numbers",
        "row-string": "`udf` of 10 million strings",
        "pandas-number": "`pandas_udf` of those numbers",
        "pandas-string": "`pandas_udf` of those strings",
        "groups-small": "`applyInPandas`, 5,000 groups",
        "groups-large": "`applyInPandas`, 100 groups with strings",
        "first-row": "The first `udf` of a session",
        "first-pandas": "The first `pandas_udf` of a session",
        "word-count": "RDD: counting 5 million words",
        "page-rank": "RDD: 5 iterations of PageRank",
    }
    return comparison("Seconds", chosen("python", labels))


def streaming() -> str:
    return comparison(
        "Measurement", {label[0].upper() + label[1:]: row for label, row in by_engine("streaming").items()}
    )


TABLES: dict[str, Callable[[], str]] = {
    "method": method,
    "tpch": lambda: comparison("All 22 queries", tpch_rows()),
    "suites": suites,
    "scaling": scaling,
    "start-up": start_up,
    "merge": merge,
    "planning": planning,
    "python": python,
    "streaming": streaming,
}

# ---- files ----


def render() -> dict[str, str]:
    """By path, the text that each generated file should have."""
    files = {PAGE: BLOCK.sub(lambda m: f"{m[1]}\n{TABLES[m[2]]()}\n{m[3]}", (ROOT / PAGE).read_text(encoding="utf-8"))}
    tpch = suite("tpch-1")
    panels = {"Seconds for the 22 queries of TPC-H": tpch.seconds, "Peak memory in MB": tpch.megabytes}
    named = {title: {ENGINES.get(e, e): value for e, value in row.items()} for title, row in panels.items()}
    files["docs/images/tpch.svg"] = charts.bars(named, figure)
    ratios = {label: list(suite(name).ratios().values()) for name, label in SUITES.items()}
    files["docs/images/suites.svg"] = charts.dots("sparkc's time divided by DuckDB's, for each query", ratios)
    return files


if __name__ == "__main__":
    for path, text in render().items():
        (ROOT / path).write_text(text, encoding="utf-8")
