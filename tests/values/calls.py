"""The calls that are compared with Spark, over the columns of columns.py."""

import itertools
import re
import sys
import zlib
from collections import Counter
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

import columns
from columns import COLUMNS, DOMAINS

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/bench"))
import bench_functions

# The second changes its clocks at midnight, and the third had an offset with seconds until 1906.
ZONES = "America/New_York", "America/Sao_Paulo", "Asia/Kolkata"
GROUPS = 30
SAMPLED = 16  # `make test` replays one in so many calls with other types
# How a result is compared. The text of a timestamp does not tell the two passes of a repeated hour apart.
AS_TEXT, AS_INSTANT = "binary(string(x))", "binary(concat(string(x), ' ', string(pmod(unix_seconds(x), 86400))))"
SETTINGS = {"spark.master": "local[1]", "spark.sql.timeType.enabled": "true", "spark.sql.shuffle.partitions": "1"}
WORD = re.compile(r"'[^']*'|(?<![.\w])\w+\b(?!\()")
TABLES = ROOT / "roles/common/expr"
FUNCTIONS = re.findall(r'^SC_F(.)\((\w+), "(.*?)", (\w+), "?([^"\n]*)', (TABLES / "functions.def").read_text(), re.M)
ALIASES = dict(re.findall(r'^SC_\w+\("(.*?)", (\w+)', (TABLES / "aliases.def").read_text(), re.M))
KINDS = {name: kind for _, _, name, kind, _ in FUNCTIONS} | {"try_sum": "AGG", "try_avg": "AGG"}
KINDS |= {alias: kind for alias, key in ALIASES.items() for _, own, _, kind, _ in FUNCTIONS if own == key}

# Their values do not follow from the rows, are opaque, or need what PySpark lacks.
NOT_COMPARED = re.compile(
    r"^SELECT|^input_file|^uniform|^is_account|avro|protobuf|sealed|point|hll|theta|kll|tuple_|accumulate"
)
# `n` is the size of their result, so no column with large values may replace it.
SIZED_BY_N = re.compile(r"\b(array_insert|array_repeat|repeat|sequence|space)\(")
USES_ZONE = re.compile(r"\b(ts|ntz|moment)\b|timestamp|unixtime", re.I)
BY_LETTER = dict(
    zip(
        "b12ilfdPpqsoDTNcYSCVIna",
        "b tiny small n l f d p p p s o dt ts ntz tm ym span cal v l p st".split(),
        strict=True,
    )
)
OTHER_TYPES = "b tiny i l f d p wide digits broken folded o dt ts ntz ym span ds m st NULL".split()
CAST_SOURCES = [*OTHER_TYPES, *"small fine s moment duration tm cal a ss sts md v".split()]
CAST_TARGETS = [
    *dict.fromkeys(domain.stored_type for domain in DOMAINS.values()),
    *("DECIMAL(3, 3)", "INTERVAL YEAR", "INTERVAL HOUR", "INTERVAL SECOND", "INTERVAL", "TIME(0)", "VARIANT"),
    *("STRUCT<x: INT, y: INT>", "MAP<STRING, TINYINT>"),
]


@dataclass(frozen=True)
class Call:
    text: str
    is_ansi: bool
    zone: str
    is_retyped: bool = field(compare=False)

    def __str__(self):
        return f"{self.text} [{'ansi' if self.is_ansi else 'legacy'}, {self.zone}]"

    @property
    def is_replayed(self):
        return not self.is_retyped or zlib.crc32(str(self).encode()) % SAMPLED == 0

    @cached_property
    def kind(self):
        kinds = {KINDS.get(name) for name in re.findall(r"(\w+)\(", self.text)}
        return "WINDOW" if " OVER " in self.text else min(kinds & {"AGG", "GENERATOR"}, default="SCALAR")

    @cached_property
    def columns(self):
        return [word for word in dict.fromkeys(WORD.findall(self.text)) if word in COLUMNS]

    @cached_property
    def rows(self):
        """One for each combination of arguments."""
        arguments = zip(*map(columns.positions, self.columns), strict=True)
        return sorted({values: row for row, values in enumerate(arguments)}.values()) or [0]

    def query(self, table):
        """Its columns are `id` and `x`."""
        sql = WORD.sub(lambda w: DOMAINS[COLUMNS[w[0]]].read.format(w[0]) if w[0] in COLUMNS else w[0], self.text)
        if self.kind == "AGG":
            return f"SELECT id % {GROUPS} AS id, {sql} AS x FROM {table} GROUP BY 1"
        if self.kind == "GENERATOR":
            return f"SELECT id, struct(*) AS x FROM (SELECT coalesce(id, 0) AS id, {sql} FROM {table})"
        return f"SELECT id, {sql} AS x FROM {table}"

    def settings(self):
        return {"spark.sql.ansi.enabled": str(self.is_ansi).lower(), "spark.sql.session.timeZone": self.zone}


def with_siblings(text):
    """A column that a call names again becomes its sibling. The two ends of a sequence of dates must stay close."""
    seen = Counter()

    def sibling(word):
        if word[0] not in DOMAINS:
            return word[0]
        seen[word[0]] += 1
        return columns.stored_names(word[0])[(seen[word[0]] - 1) % columns.SIBLINGS]

    return text if text.startswith("sequence(dt") else WORD.sub(sibling, text)


def is_compared(name, text):
    return KINDS.get(name) not in ("STABLE", "VOLATILE") and not NOT_COMPARED.search(text)


def examples():
    """{name: call}, with one for each function. Windows get an order without ties."""
    calls = bench_functions.calls().items()
    return {n: re.sub(r"(OVER .*)\)", r"\1, id)", text) for n, text in calls if is_compared(n, text)}


def from_signatures():
    """Each overload with each number of arguments, up to the first that must be constant."""
    for form, _, name, _, signatures in FUNCTIONS:
        if form != "S" or " " in name or name in ("timestampadd", "timestampdiff") or not is_compared(name, name):
            continue
        for signature in signatures.split("|"):
            arguments = []
            for word in re.split("!?>", signature)[0].split():
                if re.search("[?:@]", word):
                    yield f"{name}({', '.join(arguments)})"
                if "@" in word or not (column := BY_LETTER.get(word.lstrip("=")[0])):
                    break
                arguments.append(column)
            else:
                yield f"{name}({', '.join(arguments)})"


def listed():
    for line in Path(__file__).with_name("calls.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            yield from map("".join, itertools.product(*(part.split("|") for part in re.split("[{}]", line))))


def casts():
    return (f"{cast}({x} AS {to})" for cast in ("CAST", "TRY_CAST") for x in CAST_SOURCES for to in CAST_TARGETS)


def inferred_schemas():
    """These functions take only constants."""
    return (f"schema_of_{name}({text})" for name in ("json", "csv", "xml") for text in DOMAINS[name].literals)


def retyped(text):
    """With another type for one column, or for all."""
    arguments, over, window = text.partition(" OVER ")
    holes = [w for w in WORD.finditer(arguments) if w[0] in DOMAINS and not (w[0] == "n" and SIZED_BY_N.search(text))]
    for chosen, column in itertools.product([*([hole] for hole in holes[:2] + holes[-1:]), holes], OTHER_TYPES):
        other = arguments
        for hole in reversed(chosen):
            other = other[: hole.start()] + column + other[hole.end() :]
        yield other + over + window


def all_calls():
    texts = dict.fromkeys([*examples().values(), *from_signatures(), *listed(), *casts(), *inferred_schemas()], False)
    for name, text in examples().items():
        for other in retyped(text) if name not in ALIASES else ():
            texts.setdefault(other, True)
    modes = [(True, ZONES[0]), (False, ZONES[0]), (True, ZONES[1]), (False, ZONES[2])]
    return [
        Call(with_siblings(text), is_ansi, zone, is_retyped)
        for is_ansi, zone in modes
        for text, is_retyped in texts.items()
        if zone == ZONES[0] or (not is_retyped and USES_ZONE.search(text))
    ]
