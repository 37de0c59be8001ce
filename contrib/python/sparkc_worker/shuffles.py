"""Cheaper equivalents of two functions that PySpark's shuffles call all the time. Pickles refer to them by name."""

from __future__ import annotations

import functools
import mmap
import os
import sys
from collections.abc import Hashable

from sparkc_shared import releases, versions
from sparkc_shared.patching import replace

ATOMS = frozenset((str, int, float))


def portable_hash(key: Hashable) -> int:
    """PySpark's spends most of its time looking for PYTHONHASHSEED, which the executor has set."""
    if not isinstance(key, tuple):
        return 0 if key is None else hash(key)
    h = 0x345678
    for item in key:
        h = (h ^ (hash(item) if type(item) in ATOMS else portable_hash(item))) * 1000003 & sys.maxsize
    return h ^ len(key)


def get_used_memory() -> int:
    """Resident MiB. PySpark's searches for psutil at every call."""
    descriptor = os.open("/proc/self/statm", os.O_RDONLY)
    try:
        return int(os.read(descriptor, 256).split()[1]) * mmap.PAGESIZE >> 20
    finally:
        os.close(descriptor)


def install() -> None:
    if not versions.may_imitate(releases.RDD_LOOPS):
        return
    for name, ours in (versions.module_name("pyspark.core.rdd"), portable_hash), ("pyspark.shuffle", get_used_memory):
        if module := sys.modules.get(name):  # pyspark-client has no core
            replace(module, ours.__name__, functools.update_wrapper(ours, getattr(module, ours.__name__)))
