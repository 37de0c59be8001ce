"""Python values in expressions."""

from __future__ import annotations

import copy
import datetime
from typing import Any

import numpy as np
from pyspark.sql import types
from pyspark.sql.connect import functions as F

from sparkc.connection.client import Client
from sparkc.state import application as applications

from .support import Method, plain


def _operand(value: Any) -> Any:
    value = plain(value)
    return F.lit(value) if isinstance(value, (bytes, bytearray, datetime.timedelta, np.ndarray)) else value


# These three lie below the operators, which are called often and record their caller.


def with_classic_operands(binary: Method) -> Method:
    def _bin_op(name: str, self: Any, other: Any, reverse: bool = False) -> Any:
        return binary(name, self, _operand(other), reverse and name not in ("+", "*"))

    return _bin_op


def with_classic_operand(to_expression: Method) -> Method:
    return lambda value: to_expression(_operand(value))


def with_plain_value(when: Method) -> Method:
    return lambda condition, value: when(condition, plain(value))


def equals(stock: Method, column: Any, other: Any) -> Any:
    return stock(_operand(other))


def set_alias(stock: Method, column: Any, *alias: str, **kwargs: Any) -> Any:
    """The client would keep the caller's dictionary of metadata."""
    return stock(*alias, **copy.deepcopy(kwargs))


_valid_types: set[str] = set()


def cast(stock: Method, column: Any, dataType: Any) -> Any:
    """Libraries validate the name of a type by casting to it."""
    if isinstance(dataType, str) and dataType not in _valid_types and (application := applications.current()):
        application.session._parse_ddl(dataType)
        _valid_types.add(dataType)
    return stock(dataType)


def between(stock: Method, window: Any, start: Any, end: Any) -> Any:
    return stock(plain(start), plain(end))


def without_precision(serialize: Method) -> Method:
    """The client declares at least ten digits. Without a declaration, the server counts them."""

    def to_plan(self: Any, session: Any) -> Any:
        expression = serialize(self, session)
        if self._value is not None and isinstance(self._dataType, types.DecimalType) and isinstance(session, Client):
            expression.literal.decimal.ClearField("precision")
        return expression

    return to_plan


def with_zoned_timestamps(infer: Method) -> Method:
    def _infer_type(cls: type, value: Any) -> Any:
        return types.TimestampType() if isinstance(value, datetime.datetime) and value.tzinfo else infer(cls, value)

    return _infer_type
