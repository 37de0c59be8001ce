"""Operators, functions and UDFs. Programs use them before there is a session, so each is patched with its module."""

from __future__ import annotations

import functools
import random
import sys
import types
from collections.abc import Callable
from typing import Any

from sparkc_shared.patching import replace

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


def patch_operators(module: Any) -> None:
    """As in 4.0, all operands pass through `_bin_op` and `_to_expr`."""
    column = module.Column

    def _to_expr(value: Any) -> Any:
        return value._expr if isinstance(value, column) else module.LiteralExpression._from_value(value)

    def _bin_op(name: str, self: Any, other: Any, reverse: bool = False) -> Any:
        operands = [self._expr, module._to_expr(other)]
        return column(module.UnresolvedFunction(name, operands[::-1] if reverse else operands))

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

    # The text of a column needs these, also before there is a session.
    expressions = sys.modules[module.Expression.__module__]
    replace(expressions.ColumnAlias, "_child", property(lambda alias: alias._parent), or_add=True)
    replace(expressions.CastExpression, "_eval_mode", None, or_add=True)
    replace(expressions.SQLExpression, "__repr__", lambda expression: expression._expr)
    get_item, is_in, when, otherwise = column.__getitem__, column.isin, column.when, column.otherwise
    replace(module, "_to_expr", _to_expr, or_add=True)
    replace(module, "_bin_op", _bin_op)
    methods: dict[str, Callable[..., Any]]
    methods = {f"__{method}__": operator(name) for method, name in (ARITHMETIC | COMPARISONS).items()}
    methods |= {f"__r{method}__": operator(name, reverse=True) for method, name in ARITHMETIC.items()}
    methods |= {method: operator(name) for method, name in NAMED.items()}
    methods |= {"__ne__": lambda self, other: ~(self == other), "__getitem__": __getitem__}
    methods["isin"] = isin
    methods["when"] = lambda self, condition, value: when(self, condition, operand(value))
    methods["__neg__"] = lambda self: column(module.UnresolvedFunction("-", [self._expr]))
    methods["otherwise"] = lambda self, value: otherwise(self, operand(value))
    for method, function in methods.items():
        replace(column, method, function)


def _seeded(function: Callable[[int], Any]) -> Callable[..., Any]:
    """A classic column has its seed from the start, and so the same values wherever it is used."""

    @functools.wraps(function)
    def call(seed: int | None = None) -> Any:
        return function(random.SystemRandom().getrandbits(63) if seed is None else seed)

    return call


def patch_functions(module: Any) -> None:
    cut, literal = module.slice, module.lit

    @functools.wraps(literal)
    def lit(col: Any) -> Any:
        is_strings = isinstance(col, module.np.ndarray) and col.dtype.kind == "U"
        return literal(col.tolist() if is_strings else col)

    replace(module, "lit", lit)
    replace(module, "slice", functools.wraps(cut)(lambda x, start, length: cut(x, start, length)))
    for name in "rand", "randn":
        replace(module, name, _seeded(getattr(module, name)))


def parsed(t: Any) -> Any:
    """The type that a string stands for, once there is a session to ask."""
    from pyspark.sql import types as sql_types

    from .. import application

    is_text = hasattr(t, "data_type_string")
    return sql_types._parse_datatype_string(t.data_type_string) if is_text and application.current() else t


def patch_udfs(module: Any) -> None:
    """`returnType` is a property of the classic class, and a DataType there."""
    cls = module.UserDefinedFunction
    initialize = cls.__init__

    @functools.wraps(initialize)
    def __init__(self: Any, *args: Any, **kwargs: Any) -> None:
        members = types.SimpleNamespace()
        initialize(members, *args, **kwargs)
        self._return_type = vars(members).pop("returnType")
        vars(self).update(vars(members))

    def return_type(self: Any) -> Any:
        self._return_type = parsed(self._return_type)
        return self._return_type

    replace(cls, "__init__", __init__)
    replace(cls, "returnType", property(return_type), or_add=True)
