"""What a schema declares not nullable is never null: the optimizer relies on it."""

import contextlib
import re

import pytest
from pyspark.errors import PySparkException
from server import ROOT

TABLES = ROOT / "roles/common/expr"
# Literals of the documented examples, and what takes their place.
EXTREMES = {
    r"DATE ?'[^']*'": ["date_from_unix_date(2147483647)"],
    r"TIMESTAMP ?'[^']*'": ["timestamp_micros(9223372036854775807)"],
    r"(?<![A-Z])(?<![A-Z] )'[^']*'": ["''", "'[%\\\\'"],
    r"(?<=[( ])-?[\d.]+(?=[,) ]|$)": ["0", "-99", "9223372036854775807", "double('NaN')"],
    r"array\([^()]*\)": ["slice({}, 1, 0)", "array_append({}, NULL)"],
    r"FROM .*": ["{} WHERE false"],
}


def examples():
    ids = re.findall(r"SC_NULLABLE\(([A-Z\d_]+), (?!DECLARED)", (TABLES / "nullability.def").read_text())
    names = dict(re.findall(r'SC_F.\((\w+), "([^"]+)"', (TABLES / "functions.def").read_text()))
    usages = (TABLES / "usages.def").read_text()
    return [
        found[1]
        for name in map(names.get, ids)
        if (found := re.search(rf'SC_USAGE\("{re.escape(name)}",.*?"(SELECT [^"]*)"', usages, re.DOTALL))
    ]


def variants(query):
    for pattern, replacements in EXTREMES.items():
        for found in [each for each in re.finditer(pattern, query) if "range(" not in query[: each.start()]][:3]:
            yield from (query[: found.start()] + text.format(found[0]) + query[found.end() :] for text in replacements)


@pytest.mark.parametrize("ansi", [True, False])
@pytest.mark.nightly(one_in=2)
def test_extreme_arguments(spark, ansi):
    spark.conf.set("spark.sql.ansi.enabled", ansi)
    checked, wrong = 0, []
    for query in (variant for example in examples() for variant in variants(example)):
        with contextlib.suppress(PySparkException):
            table, schema = spark.sql(query)._to_table()
            checked += not schema[0].nullable
            if any(column.null_count and not field.nullable for column, field in zip(table, schema, strict=True)):
                wrong.append(query)
    assert checked > 300 and not wrong, "\n".join(wrong)
