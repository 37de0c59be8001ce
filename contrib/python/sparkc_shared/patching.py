"""The one way in which a class or module of another package is changed. patch_list.py lists the uses.

Patches are installed while a module is imported, so Python's import lock keeps threads apart.
"""

from __future__ import annotations

import contextlib
import functools
import inspect
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pyspark

from . import releases

RELEASE = releases.release_of(pyspark.__version__)
IS_UNKNOWN = RELEASE > releases.NEWEST

_ABSENT = object()
applied: set[str] = set()
lost: dict[str, str] = {}  # by feature: why
_journals: list[list[tuple[Any, str, Any]]] = []  # of the features that are being installed: what stood there before


def _name_of(owner: Any) -> str:
    return f"{owner.__module__}.{owner.__qualname__}" if isinstance(owner, type) else str(owner.__name__)


@functools.cache
def _differences(target: str) -> tuple[bool, bool]:
    """Are its parameters, and is its code, other than in the newest known release?"""
    from . import definitions, patch_list

    if not (known := patch_list.DIGESTS.get(target)):
        return False, False
    found = definitions.find(Path(pyspark.__path__[0]).parent, target)
    parameters, code = found.digests() if found else ("", "")
    return parameters != known[0], code != known[1]


def replace(owner: Any, name: str, value: Any, *, or_add: bool = False, listed_as: str = "") -> None:
    """Raises ImportError if `owner` has no such member, unless `or_add`: a renamed one would stay in use unnoticed.

    Within a `feature`, so does one that an unknown release has given other parameters.
    """
    target = f"{_name_of(owner)}.{name}"
    if not or_add and inspect.getattr_static(owner, name, _ABSENT) is _ABSENT:
        raise ImportError(
            f"sparkc replaces {target}, which this version of {target.partition('.')[0]} does not have. "
            "Install a version that docs/will-my-job-run.md lists."
        )
    if _journals:
        if IS_UNKNOWN and _differences(target)[0]:
            raise ImportError(f"{target} has other parameters than sparkc knows.")
        _journals[-1].append((owner, name, vars(owner).get(name, _ABSENT)))
    setattr(owner, name, value)
    applied.add(f"{_name_of(owner)}.{listed_as or name}")


def lose(name: str, reason: str) -> None:
    if name not in lost:
        lost[name] = reason
        print(f"WARN: With PySpark {pyspark.__version__}, sparkc goes without {name}: {reason}", file=sys.stderr)


@contextlib.contextmanager
def feature(name: str) -> Iterator[None]:
    """Patches that sparkc can go without. If one does not fit, all are taken back, and a warning names the feature."""
    _journals.append([])
    try:
        yield
    except (ImportError, AttributeError) as error:
        for owner, member, before in reversed(_journals[-1]):
            delattr(owner, member) if before is _ABSENT else setattr(owner, member, before)
        lose(name, str(error))
    finally:
        _journals.pop()


def changed_target(imitation: releases.Imitation) -> str | None:
    """The first whose code an unknown release has changed."""
    return next((target for target in imitation.targets if _differences(target)[1]), None) if IS_UNKNOWN else None
