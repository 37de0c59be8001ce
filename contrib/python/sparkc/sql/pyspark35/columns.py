"""Operators, functions and UDFs. They are used before there is a session, so this imports no Connect client."""

from __future__ import annotations

import random
import types
from collections.abc import Callable
from typing import Any

from pyspark.sql import SparkSession

from sparkc.state import application

# By the name of the method without its underscores.
ARITHMETIC = {"add": "+", "sub": "-", "mul": "*", "div": "/", "truediv": "/", "mod": "%", "pow": "power"}
COMPARISONS = {"gt": ">", "lt": "<", "ge": ">=", "le": "<=", "eq": "==", "and": "and", "or": "or"}
NAMED = {
    "eqNullSafe": "<=>",
    "bitwiseOR": "|",
    "bitwiseAND": "&",
    "bitwiseXOR": "^",
    "__rand__": "and",
    "__ror__": "or",
}
NAMED |= {name: name for name in ("contains", "startswith", "endswith", "like", "rlike", "ilike")}


def operand_functions(module: Any) -> dict[str, Callable[..., Any]]:
    """For the module of Connect's Column. As in 4.0, all operands pass through them."""
    column = module.Column

    def _to_expr(value: Any) -> Any:
        return value._expr if isinstance(value, column) else module.LiteralExpression._from_value(value)

    def _bin_op(name: str, self: Any, other: Any, reverse: bool = False) -> Any:
        operands = [self._expr, module._to_expr(other)]
        return column(module.UnresolvedFunction(name, operands[::-1] if reverse else operands))

    return {"_to_expr": _to_expr, "_bin_op": _bin_op}


def operators(module: Any) -> dict[str, Callable[..., Any]]:
    """For Connect's Column."""
    column = module.Column

    def operator(name: str, reverse: bool = False) -> Callable[[Any, Any], Any]:
        return lambda self, other: module._bin_op(name, self, other, reverse)

    def operand(value: Any) -> Any:
        return column(module._to_expr(value))

    def isin(self: Any, *cols: Any) -> Any:
        return is_in(self, *map(operand, cols[0] if len(cols) == 1 and isinstance(cols[0], (list, set)) else cols))

    def __getitem__(self: Any, key: Any) -> Any:
        if isinstance(key, slice):
            return get_item(self, key)
        return column(module.UnresolvedExtractValue(self._expr, module._to_expr(key)))

    get_item, is_in, when, otherwise = column.__getitem__, column.isin, column.when, column.otherwise
    methods: dict[str, Callable[..., Any]]
    methods = {f"__{method}__": operator(name) for method, name in (ARITHMETIC | COMPARISONS).items()}
    methods |= {f"__r{method}__": operator(name, reverse=True) for method, name in ARITHMETIC.items()}
    methods |= {method: operator(name) for method, name in NAMED.items()}
    methods |= {"__ne__": lambda self, other: ~(self == other), "__getitem__": __getitem__}
    methods["isin"] = isin
    methods["when"] = lambda self, condition, value: when(self, condition, operand(value))
    methods["__neg__"] = lambda self: column(module.UnresolvedFunction("-", [self._expr]))
    methods["otherwise"] = lambda self, value: otherwise(self, operand(value))
    return methods


def seeded(function: Callable[[int], Any]) -> Callable[..., Any]:
    """A classic column has its seed from the start, and so the same values wherever it is used."""

    def call(seed: int | None = None) -> Any:
        return function(random.SystemRandom().getrandbits(63) if seed is None else seed)

    return call


def with_string_arrays(literal: Callable[[Any], Any]) -> Callable[[Any], Any]:
    import numpy as np

    return lambda col: literal(col.tolist() if isinstance(col, np.ndarray) and col.dtype.kind == "U" else col)


def parse_type(s: str) -> Any:
    return SparkSession.active()._parse_ddl(s)


def _parsed(t: Any) -> Any:
    """The type that a string stands for, once there is a session to ask."""
    is_text = hasattr(t, "data_type_string")
    return parse_type(t.data_type_string) if is_text and application.current() else t


def hiding_return_type(initialize: Callable[..., None]) -> Callable[..., None]:
    """`returnType` is a property of the classic class of UDFs, and a DataType there."""

    def __init__(self: Any, *args: Any, **kwargs: Any) -> None:
        members = types.SimpleNamespace()
        initialize(members, *args, **kwargs)
        self._return_type = vars(members).pop("returnType")
        vars(self).update(vars(members))

    return __init__


def return_type(udf: Any) -> Any:
    udf._return_type = _parsed(udf._return_type)
    return udf._return_type
