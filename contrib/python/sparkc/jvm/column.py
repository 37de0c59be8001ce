"""`Column._jc`, and with it the text of a column in classic PySpark."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

from pyspark.sql import Window, types
from pyspark.sql.connect import expressions as E
from sparkc_shared.java_text import java_double

from .data_types import identifier, sql_of
from .values import text_of
from .wrapper import Wrapper

FUNCTION_NAMES = {"==": "=", "not": "!", "startsWith": "startswith", "endsWith": "endswith"}
FUNCTION_NAMES |= {name.lower(): name for name in ("isNull", "isNotNull")}
# The arguments that Scala's functions supply; None is one without a default.
DEFAULTS = {"round": [None, "0"], "bround": [None, "0"], "lag": [None, "1", "NULL", "false"]}
DEFAULTS["lead"] = DEFAULTS["lag"]
NAME_PART = re.compile(r"`((?:[^`]|``)*)`|([^.]+)")


def _literal(value: Any, t: Any) -> str:
    if value is None:
        return "NULL"
    if isinstance(value, str):
        return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'"
    if isinstance(value, float):
        return java_double(float(value))
    if isinstance(t, (types.TimestampType, types.TimestampNTZType)):
        return re.sub(r"0{1,5}$", "", t.fromInternal(value).isoformat(" ", "microseconds"))
    return text_of(t.fromInternal(value)) + ("L" if isinstance(t, types.LongType) else "")


def _reference(name: str, is_resolved: bool) -> str:
    parts = [plain or inner.replace("``", "`") for inner, plain in NAME_PART.findall(name)]
    return ".".join(identifier(part) if is_resolved or "." in part else part for part in parts)


def _call(name: str, arguments: Iterable[Any]) -> str:
    texts = list(map(_text, arguments))
    texts += filter(None, DEFAULTS.get(name, [])[len(texts) :])
    if name in ("rand", "randn"):
        texts = [seed.removesuffix("L") + "L" for seed in texts]
    return f"{FUNCTION_NAMES.get(name, name)}({', '.join(texts)})"


def _bound(offset: int, suffix: str) -> str:
    if offset <= Window._PRECEDING_THRESHOLD or offset >= Window._FOLLOWING_THRESHOLD:
        return "UNBOUNDED PRECEDING" if offset < 0 else "UNBOUNDED FOLLOWING"
    return f"{offset}{suffix}" if offset else "CURRENT ROW"


def _window(window: Any) -> str:
    lists = ("PARTITION", window._partitionSpec), ("ORDER", window._orderSpec)
    clauses = [f"{word} BY {', '.join(map(_text, items))}" for word, items in lists if items]
    if frame := window._frame:
        unit, suffix = ("ROWS", "") if frame._isRowFrame else ("RANGE", "L")
        clauses.append(f"{unit} BETWEEN {_bound(frame._start, suffix)} AND {_bound(frame._end, suffix)}")
    return " ".join(clauses)


def _one_or_tuple(texts: list[str]) -> str:
    return texts[0] if len(texts) == 1 else f"({', '.join(texts)})"


def _text(e: Any) -> str:
    match e:
        case E.ColumnReference():
            return _reference(e._unparsed_identifier, e._plan_id is not None)
        case E.UnresolvedStar():
            return f"{e._unparsed_target}.*" if e._unparsed_target else "*"
        case E.LiteralExpression():
            return _literal(e._value, e._dataType)
        case E.ColumnAlias():
            return f"{_text(e._child)} AS {_one_or_tuple(list(e._alias))}"
        case E.UnresolvedFunction(_name="!="):
            return f"!({_call('==', e._args)})"
        case E.UnresolvedFunction() | E.CallFunction():
            return _call(e._name, e._args)
        case E.CommonInlineUserDefinedFunction():
            return f"{e._function_name}({', '.join(map(_text, e._arguments))})"
        case E.CastExpression():
            t = types.DataType.fromDDL(e._data_type) if isinstance(e._data_type, str) else e._data_type
            return f"{'TRY_' if e._eval_mode == 'try' else ''}CAST({_text(e._expr)} AS {sql_of(t)})"
        case E.SortOrder():
            return f"{_text(e._child)} {'ASC' if e._ascending else 'DESC'} NULLS {'FIRST' if e._nullsFirst else 'LAST'}"
        case E.CaseWhen():
            branches = "".join(f" WHEN {_text(condition)} THEN {_text(value)}" for condition, value in e._branches)
            return f"CASE{branches}{'' if e._else_value is None else ' ELSE ' + _text(e._else_value)} END"
        case E.UnresolvedExtractValue():
            return f"{_text(e._child)}[{_text(e._extraction)}]"
        case E.WithField():
            return f"update_field({_text(e._structExpr)}, {e._fieldName}, {_text(e._valueExpr)})"
        case E.DropField():
            return f"drop_field({_text(e._structExpr)}, {e._fieldName})"
        case E.LambdaFunction():
            return f"{_one_or_tuple(list(map(_text, e._arguments)))} -> {_text(e._function)}"
        case E.WindowExpression():
            return f"{_text(e._windowFunction)} OVER ({_window(e._windowSpec)})"
    return repr(e)


class Column(Wrapper):
    _java_name = "org.apache.spark.sql.Column"
    _remedy = "Use the methods of pyspark.sql.Column; df.select(column).columns has its name."

    def toString(self) -> str:
        return _text(self._python._expr)

    def equals(self, other: object) -> bool:
        """The classic text omits DISTINCT, and Connect's the quotes of strings."""
        return isinstance(other, Column) and (str(self), repr(self._python)) == (str(other), repr(other._python))

    def hashCode(self) -> int:
        return hash(str(self)) & 0x7FFFFFFF
