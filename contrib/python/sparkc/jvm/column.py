"""`Column._jc`, and with it the text of a column in classic PySpark."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any

from pyspark.sql import Window, types
from pyspark.sql.connect import expressions as E
from sparkc_shared import versions
from sparkc_shared.java_text import java_double

from sparkc.sql.spelling import reference, string_literal

from .data_types import sql_of
from .values import text_of
from .wrapper import Wrapper

FUNCTION_NAMES = {"==": "=", "not": "!", "startsWith": "startswith", "endsWith": "endswith"}
FUNCTION_NAMES |= {name.lower(): name for name in ("isNull", "isNotNull")}
# The arguments that Scala's functions supply; None is one without a default.
DEFAULTS = {"round": [None, "0"], "bround": [None, "0"], "lag": [None, "1", "NULL", "false"]}
DEFAULTS["lead"] = DEFAULTS["lag"]


def literal_text(value: Any, t: Any) -> str:
    if value is None:
        return "NULL"
    if isinstance(value, str):
        return string_literal(value)
    if isinstance(value, float):
        return java_double(float(value))
    if isinstance(t, (types.TimestampType, types.TimestampNTZType)):
        return re.sub(r"0{1,5}$", "", t.fromInternal(value).isoformat(" ", "microseconds"))
    return text_of(t.fromInternal(value)) + ("L" if isinstance(t, types.LongType) else "")


def _call(name: str, arguments: Iterable[Any], text: Callable[[Any], str]) -> str:
    texts = list(map(text, arguments))
    texts += filter(None, DEFAULTS.get(name, [])[len(texts) :])
    if name in ("rand", "randn"):
        texts = [seed.removesuffix("L") + "L" for seed in texts]
    return f"{FUNCTION_NAMES.get(name, name)}({', '.join(texts)})"


def _bound(offset: int, suffix: str) -> str:
    if offset <= Window._PRECEDING_THRESHOLD or offset >= Window._FOLLOWING_THRESHOLD:
        return "UNBOUNDED PRECEDING" if offset < 0 else "UNBOUNDED FOLLOWING"
    return f"{offset}{suffix}" if offset else "CURRENT ROW"


def _window(window: Any, text: Callable[[Any], str]) -> str:
    lists = ("PARTITION", window._partitionSpec), ("ORDER", window._orderSpec)
    clauses = [f"{word} BY {', '.join(map(text, items))}" for word, items in lists if items]
    if frame := window._frame:
        unit, suffix = ("ROWS", "") if frame._isRowFrame else ("RANGE", "L")
        clauses.append(f"{unit} BETWEEN {_bound(frame._start, suffix)} AND {_bound(frame._end, suffix)}")
    return " ".join(clauses)


def _one_or_tuple(texts: list[str]) -> str:
    return texts[0] if len(texts) == 1 else f"({', '.join(texts)})"


def text(e: Any) -> str:
    return _text(e, text)


def sql(e: Any) -> str:
    """Spark 3.5's text with the quotes and suffixes that make it SQL."""
    if isinstance(e, E.SQLExpression):
        return str(e._expr) if e._expr.isidentifier() else f"({e._expr})"
    if isinstance(e, E.LiteralExpression) and isinstance(e._dataType, (types.StringType, types.LongType)):
        return literal_text(e._value, e._dataType)
    return _text(e, sql)


def _text(e: Any, text: Callable[[Any], str]) -> str:
    """`text` gives that of an operand."""
    if versions.IS_SPARK_3:
        from . import column_text35

        if (older := column_text35.text(e, text, literal_text)) is not None:
            return older
    if isinstance(e, E.ColumnReference):
        return reference(e._unparsed_identifier, e._plan_id is not None)
    if isinstance(e, E.UnresolvedStar):
        return f"{e._unparsed_target}.*" if e._unparsed_target else "*"
    if isinstance(e, E.LiteralExpression):
        return literal_text(e._value, e._dataType)
    if isinstance(e, E.ColumnAlias):
        return f"{text(e._child)} AS {_one_or_tuple(list(e._alias))}"
    if isinstance(e, E.UnresolvedFunction) and e._name == "!=":
        return f"!({_call('==', e._args, text)})"
    if isinstance(e, (E.UnresolvedFunction, E.CallFunction)):
        return _call(e._name, e._args, text)
    if isinstance(e, E.CommonInlineUserDefinedFunction):
        return f"{e._function_name}({', '.join(map(text, e._arguments))})"
    if isinstance(e, E.CastExpression):
        t = types._parse_datatype_string(e._data_type) if isinstance(e._data_type, str) else e._data_type
        return f"{'TRY_' if e._eval_mode == 'try' else ''}CAST({text(e._expr)} AS {sql_of(t)})"
    if isinstance(e, E.SortOrder):
        return f"{text(e._child)} {'ASC' if e._ascending else 'DESC'} NULLS {'FIRST' if e._nullsFirst else 'LAST'}"
    if isinstance(e, E.CaseWhen):
        branches = "".join(f" WHEN {text(condition)} THEN {text(value)}" for condition, value in e._branches)
        return f"CASE{branches}{'' if e._else_value is None else ' ELSE ' + text(e._else_value)} END"
    if isinstance(e, E.UnresolvedExtractValue):
        return f"{text(e._child)}[{text(e._extraction)}]"
    if isinstance(e, E.WithField):
        return f"update_field({text(e._structExpr)}, {e._fieldName}, {text(e._valueExpr)})"
    if isinstance(e, E.DropField):
        return f"drop_field({text(e._structExpr)}, {e._fieldName})"
    if isinstance(e, E.LambdaFunction):
        return f"{_one_or_tuple(list(map(text, e._arguments)))} -> {text(e._function)}"
    if isinstance(e, E.WindowExpression):
        return f"{text(e._windowFunction)} OVER ({_window(e._windowSpec, text)})"
    return repr(e)


class Expression(Wrapper):
    _java_name = "org.apache.spark.sql.catalyst.expressions.Expression"
    _remedy = "Only sql() is available."

    def sql(self) -> str:
        return sql(self._python)


class Column(Wrapper):
    _java_name = "org.apache.spark.sql.Column"
    _remedy = "Use the methods of pyspark.sql.Column; df.select(column).columns has its name."

    def toString(self) -> str:
        return text(self._python._expr)

    if versions.IS_SPARK_3:

        def expr(self) -> Expression:
            return Expression(self._python._expr)

    def equals(self, other: object) -> bool:
        """The classic text omits DISTINCT, and Connect's the quotes of strings."""
        return isinstance(other, Column) and (str(self), repr(self._python)) == (str(other), repr(other._python))

    def hashCode(self) -> int:
        return hash(str(self)) & 0x7FFFFFFF
