"""The text of a column in Spark 3.5, which is the name that it would get. Programs cut aliases and names out of it."""

from __future__ import annotations

import datetime
import re
from collections.abc import Callable
from typing import Any

from pyspark.errors import AnalysisException
from pyspark.sql import SparkSession, types
from pyspark.sql.connect import expressions as E

from sparkc.sql.spelling import identifier, reference

INFIX = {"==": "=", "and": "AND", "or": "OR", **{sign: sign for sign in "+ - * / % < <= > >= <=> | & ^".split()}}
FORMS = {
    "-": "(- {})",
    "not": "(NOT {})",
    "isnull": "({} IS NULL)",
    "isnotnull": "({} IS NOT NULL)",
    "like": "{} LIKE {}",
    "first": "first({})",
    "last": "last({})",
    "regexp_replace": "regexp_replace({}, {}, {}, 1)",
    "rank": "RANK()",
    "power": "POWER({}, {})",
    "rlike": "RLIKE({}, {})",
}


def _literal(value: Any, t: Any, text: str) -> str:
    if isinstance(value, str) or (isinstance(t, types.LongType) and value is not None):
        return str(value)
    internal = None if value is None else t.fromInternal(value)
    if isinstance(internal, datetime.datetime):
        return f"TIMESTAMP '{re.sub(r'[.]0$', '', text)}'"
    return f"DATE '{text}'" if isinstance(internal, datetime.date) else text


def _call(name: str, arguments: list[str], is_distinct: bool) -> str:
    if name in INFIX and len(arguments) == 2:
        return f"({arguments[0]} {INFIX[name]} {arguments[1]})"
    if name == "in":
        return f"({arguments[0]} IN ({', '.join(arguments[1:])}))"
    if name == "count" and arguments == ["unresolvedstar()"]:
        return "count(1)"
    if name in FORMS and len(arguments) >= FORMS[name].count("{}"):
        return FORMS[name].format(*arguments)
    return f"{name}({'DISTINCT ' * (is_distinct and name != 'count')}{', '.join(arguments)})"


def _parsed(source: str) -> str:
    """The engine names the expression, among columns of nulls that are called like each of its words."""
    if aliased := re.fullmatch(r"(?is)(.*\S)\s+AS\s+(\w+)\s*", source):
        return f"{_parsed(aliased[1])} AS {aliased[2]}"
    words = {word.lower(): word for word in re.findall(r"[^\W\d]\w*", source)}.values()
    nulls = SparkSession.active().range(0).selectExpr("1 AS `?`", *(f"NULL AS `{word}`" for word in words))
    try:
        return str(nulls.selectExpr(f"({source})").columns[0])
    except AnalysisException:
        return source


def text(e: Any, text_of: Callable[[Any], str], literal_text: Callable[[Any, Any], str]) -> str | None:
    """None where it is that of Spark 4, apart from the operands. The two functions give the text of those."""
    if isinstance(e, E.ColumnReference):
        return reference(e._unparsed_identifier, is_resolved=False)
    if isinstance(e, E.UnresolvedStar):
        return "unresolvedstar()"
    if isinstance(e, E.UnresolvedNamedLambdaVariable):
        return ".".join(e._name_parts)
    if isinstance(e, E.LambdaFunction):
        return f"lambdafunction({', '.join(map(text_of, [e._function, *e._arguments]))})"
    if isinstance(e, E.LiteralExpression):
        return _literal(e._value, e._dataType, literal_text(e._value, e._dataType))
    if isinstance(e, E.ColumnAlias) and len(e._alias) == 1:
        return f"{text_of(e._parent)} AS {identifier(e._alias[0])}"
    if isinstance(e, E.UnresolvedFunction):
        return _call(e._name, list(map(text_of, e._args)), e._is_distinct)
    if isinstance(e, E.SQLExpression):
        return _parsed(e._expr)
    if isinstance(e, E.CastExpression):
        t = types._parse_datatype_string(e._data_type) if isinstance(e._data_type, str) else e._data_type
        return text_of(e._expr) if isinstance(t, (types.ArrayType, types.MapType, types.StructType)) else None
    return None
