"""Where sparkc's answers differ from Spark's, which have the form that oracle.py describes."""

import contextlib
import itertools
import math
import re
import tempfile
from dataclasses import dataclass
from pathlib import Path

import columns
from calls import Call
from engine import DISTRIBUTION_SEED, Engine, QueryError

# Whether a partial sum of 38 digits overflows before the mean does depends on the partitions, as it does in Spark.
OVERFLOWS_OF_A_MEAN = {"!ARITHMETIC_OVERFLOW", "!NUMERIC_VALUE_OUT_OF_RANGE.WITH_SUGGESTION"}
# The C library and Java may round these differently, and the statistics add in another order.
INEXACT = re.compile(
    r"(a?(sin|cos|tan)[h2]?|cot|csc|sec|cbrt|expm1|log1p|pow|power|hypot"
    r"|std\w*|var_\w+|variance|covar_\w+|corr|regr_\w+|skewness|kurtosis)\("
)
TOLERANCE = 1e-14
NOT_IN_ARROW = re.compile("variant|interval(?! )")  # so the C API does not tell their nullability


@dataclass
class Difference:
    call: Call
    aspect: str  # accepted, refused, condition, type, nullable, value, raises or returns
    spark: str
    sparkc: str
    row: int = None

    def __str__(self):
        def shown(answer):
            return (
                "NULL"
                if answer is None
                else repr(answer.encode("latin-1", "replace").decode(errors="backslashreplace"))[1:-1]
            )

        inputs = "" if self.row is None else f" of {', '.join(columns.literal(c, self.row) for c in self.call.columns)}"
        return f"{self.aspect} {self.call}{inputs}: Spark {shown(self.spark)}, sparkc {shown(self.sparkc)}"


def is_error(answer):
    return bool(answer) and answer[0] == "!"


def agree(call, spark, sparkc):
    if is_error(sparkc) and sparkc.startswith("!INTERNAL_ERROR"):
        return False
    if DISTRIBUTION_SEED and call.text.startswith("avg(") and {spark, sparkc} == OVERFLOWS_OF_A_MEAN:
        return True
    if is_error(spark):
        has_no_name = spark == "!" or spark.startswith("!_LEGACY")
        return spark in (sparkc, "!INTERNAL_ERROR") or (has_no_name and is_error(sparkc))
    if spark != sparkc and spark and sparkc and INEXACT.match(call.text):
        with contextlib.suppress(ValueError):
            return float(spark[1:]) != 0 and math.isclose(float(spark[1:]), float(sparkc[1:]), rel_tol=TOLERANCE)
    return spark == sparkc


def compared(call, spark, sparkc, row=None):
    if not agree(call, spark, sparkc):
        aspects = ("returns", "condition") if is_error(spark) else ("value", "raises")
        yield Difference(call, aspects[is_error(sparkc)], spark, sparkc, row)


def by_row(engine, call, answer, is_thorough):
    """Each failing row takes a query of its own, so only a thorough run tries more than one for each condition."""
    expected = dict(zip(call.rows, answer["values"], strict=True))
    failing = {row if is_thorough else value: [row] for row, value in expected.items() if is_error(value)}
    for rows in [row for row, value in expected.items() if not is_error(value)], *failing.values():
        for row, value in zip(rows, engine.each_row(call, answer["type"], rows), strict=True):
            yield from compared(call, expected[row], value, row)


def as_a_whole(engine, call, answer):
    try:
        values = engine.values(call, answer["type"])
    except QueryError as error:
        yield from compared(call, answer.get("error", "=rows"), str(error))
        return
    if "error" in answer:
        yield from compared(call, answer["error"], "=rows")
        return
    for spark, sparkc in itertools.zip_longest(answer["values"], values, fillvalue="=no row"):
        yield from compared(call, spark, sparkc)


def differences(engine, call, answer, is_thorough):
    try:
        sql_type = engine.type_of(call)
        if "type" not in answer:
            yield Difference(call, "accepted", answer["error"], sql_type)
            return
        nullable = None if NOT_IN_ARROW.search(sql_type) else engine.nullability(call)
    except QueryError as error:
        if "error" in answer:
            yield from compared(call, answer["error"], str(error))
        elif not all(value is None or agree(call, value, str(error)) for value in answer["values"]) or not any(
            answer["values"]
        ):
            yield Difference(call, "refused", answer["type"], str(error))
        return
    if sql_type != answer["type"]:
        yield Difference(call, "type", answer["type"], sql_type)
        return
    if nullable not in (None, answer["nullable"]) and "error" not in answer:
        yield Difference(call, "nullable", answer["nullable"], nullable)
    if call.kind == "SCALAR" and "values" in answer:
        yield from by_row(engine, call, answer, is_thorough)
    else:
        yield from as_a_whole(engine, call, answer)


def compare(answers, is_thorough):
    """Returns each call's first difference that differences.txt lacks, and the patterns there that none matched."""
    lines = Path(__file__).with_name("differences.txt").read_text().splitlines()
    known = [re.compile(line) for line in lines if line and not line.startswith("#")]
    unknown, unused = {}, set(known)
    with tempfile.TemporaryDirectory() as directory, contextlib.closing(Engine(directory)) as engine:
        for call in sorted(answers, key=lambda call: (call.is_ansi, call.zone)):
            for text in map(str, differences(engine, call, answers[call], is_thorough)):
                matched = {pattern for pattern in known if pattern.match(text)}
                unused -= matched
                if not matched:
                    unknown.setdefault(call, text)
    return list(unknown.values()), sorted(pattern.pattern for pattern in unused)
