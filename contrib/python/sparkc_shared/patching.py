"""The one way in which a class or module of another package is changed. contrib/python/patches.txt lists the uses."""

from __future__ import annotations

import inspect
from typing import Any

_ABSENT = object()
applied: set[str] = set()


def _name_of(owner: Any) -> str:
    return f"{owner.__module__}.{owner.__qualname__}" if isinstance(owner, type) else str(owner.__name__)


def replace(owner: Any, name: str, value: Any, *, or_add: bool = False, listed_as: str = "") -> None:
    """Raises ImportError if `owner` has no such member, unless `or_add`: a renamed one would stay in use unnoticed."""
    target = f"{_name_of(owner)}.{name}"
    if not or_add and inspect.getattr_static(owner, name, _ABSENT) is _ABSENT:
        package = target.partition(".")[0]
        raise ImportError(
            f"sparkc replaces {target}, which this version of {package} does not have. "
            "Install a version that docs/will-my-job-run.md lists."
        )
    setattr(owner, name, value)
    applied.add(f"{_name_of(owner)}.{listed_as or name}")
