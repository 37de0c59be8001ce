"""What the methods of this package have in common. Most get the stock method, bound, and then its own arguments."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
from sparkc_shared import optimizations

from sparkc.connection.client import Client

Method = Callable[..., Any]


def is_of_remote_server(value: Any) -> bool:
    """Does this DataFrame, reader or the like belong to the session of a remote server?"""
    if isinstance(value, Client):
        return False
    members = vars(value)
    for link in "_session", "_spark", "sparkSession", "_client", "_df":
        if link in members:
            return is_of_remote_server(members[link])
    return "_stub" in members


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
