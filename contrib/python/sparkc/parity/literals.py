"""Python values in expressions."""

from __future__ import annotations

import contextlib
import copy
import datetime
import functools
from typing import Any

import numpy as np
from pyspark.sql import types
from pyspark.sql.connect import column as columns
from pyspark.sql.connect import functions as F
from pyspark.sql.connect.column import Column
from pyspark.sql.connect.expressions import LiteralExpression
from pyspark.sql.connect.window import WindowSpec
from sparkc_shared.patching import replace

from .. import application as applications
from ..client import Client
from .override import Method, override, plain


def _operand(value: Any) -> Any:
    value = plain(value)
    return F.lit(value) if isinstance(value, (bytes, bytearray, datetime.timedelta, np.ndarray)) else value


def _patch_operands() -> None:
    """Below the operators, which are called often and record their caller."""
    binary, to_expression, when = columns._bin_op, columns._to_expr, F.when

    def _bin_op(name: str, self: Any, other: Any, reverse: bool = False) -> Any:
        return binary(name, self, _operand(other), reverse and name not in ("+", "*"))

    replace(columns, "_bin_op", _bin_op)
    replace(columns, "_to_expr", lambda value: to_expression(_operand(value)))
    replace(F, "when", functools.wraps(when)(lambda condition, value: when(condition, plain(value))))


@override(Column, "__eq__")
def _equals(stock: Method, column: Any, other: Any) -> Any:
    return stock(_operand(other))


@override(Column, "alias", "name")
def _alias(stock: Method, column: Any, *alias: str, **kwargs: Any) -> Any:
    """The client would keep the caller's dictionary of metadata."""
    return stock(*alias, **copy.deepcopy(kwargs))


_valid_types: set[str] = set()


@override(Column, "cast", "astype", "try_cast")
def _cast(stock: Method, column: Any, dataType: Any) -> Any:
    """Libraries validate the name of a type by casting to it."""
    if isinstance(dataType, str) and dataType not in _valid_types and (application := applications.current()):
        application.session._parse_ddl(dataType)
        _valid_types.add(dataType)
    return stock(dataType)


@override(WindowSpec, "rowsBetween", "rangeBetween")
def _between(stock: Method, window: Any, start: Any, end: Any) -> Any:
    return stock(plain(start), plain(end))


def _patch_literals() -> None:
    serialize, infer = LiteralExpression.to_plan, LiteralExpression._infer_type

    def to_plan(self: Any, session: Any) -> Any:
        """The client declares at least ten digits. Without a declaration, the server counts them."""
        expression = serialize(self, session)
        if self._value is not None and isinstance(self._dataType, types.DecimalType) and isinstance(session, Client):
            expression.literal.decimal.ClearField("precision")
        return expression

    def _infer_type(value: Any) -> Any:
        return types.TimestampType() if isinstance(value, datetime.datetime) and value.tzinfo else infer(value)

    replace(LiteralExpression, "to_plan", to_plan)
    replace(LiteralExpression, "_infer_type", staticmethod(_infer_type))


def _allow_deep_expressions() -> None:
    """Protobuf copies a message by parsing it, and by default stops at 100 levels: a sum of 50 columns."""
    with contextlib.suppress(ImportError):  # the pure Python implementation copies without parsing
        from google._upb._message import SetAllowOversizeProtos

        SetAllowOversizeProtos(True)


_patch_operands()
_patch_literals()
_allow_deep_expressions()
