"""Replaces methods of the Connect client."""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
from sparkc_shared import optimizations, versions
from sparkc_shared.patching import replace

from .. import call_site
from ..client import Client

Method = Callable[..., Any]


def _is_remote(value: Any) -> bool:
    """Does this DataFrame, reader or the like belong to the session of a remote server?"""
    if isinstance(value, Client):
        return False
    members = vars(value)
    for link in "_session", "_spark", "sparkSession", "_client", "_df":
        if link in members:
            return _is_remote(members[link])
    return "_stub" in members


def override(cls: type, *names: str) -> Callable[[Method], Method]:
    """The decorated function gets the stock method, bound, and then that method's own arguments."""

    def install(name: str, replacement: Method) -> None:
        stock = getattr(cls, name)

        @functools.wraps(stock)
        def method(self: Any, /, *args: Any, **kwargs: Any) -> Any:
            if _is_remote(self):
                return stock(self, *args, **kwargs)
            return replacement(stock.__get__(self), self, *args, **kwargs)

        call_site.name_wrapper(method, name)
        replace(cls, name, method)

    def decorate(replacement: Method) -> Method:
        for name in filter(versions.has, names):
            install(name, replacement)
        return replacement

    return decorate


def plain(value: Any) -> Any:
    """A scalar of NumPy reaches the JVM as the Python value that it equals."""
    return value.item() if isinstance(value, np.generic) and value.dtype.kind in "biufU" else value


def spread(arguments: Sequence[Any]) -> Sequence[Any]:
    """A single list stands for its elements."""
    is_list = len(arguments) == 1 and isinstance(arguments[0], Sequence) and not isinstance(arguments[0], str)
    return tuple(arguments[0]) if is_list else arguments


def is_allowed(session: Any, optimization: str) -> bool:
    return optimizations.is_allowed(optimization, session.conf.get(optimizations.SETTING, None))


def is_on(session: Any, key: str) -> bool:
    return str(session.conf.get(key)).strip().lower() == "true"
