"""Finds the members of contrib/java/sparkc-refusals.properties in class files and in source code."""

from __future__ import annotations

import functools
import re
import struct
from collections.abc import Iterator
from typing import NamedTuple

CONSTRUCTOR, ANY = "<init>", "*"
UTF8, CLASS, METHOD, INTERFACE_METHOD = 1, 7, 10, 11
WIDE = (5, 6)  # a long and a double take two places in the pool
CONSTANT_BYTES = {
    3: 4,
    4: 4,
    5: 8,
    6: 8,
    7: 2,
    8: 2,
    9: 4,
    10: 4,
    11: 4,
    12: 4,
    15: 3,
    16: 2,
    17: 4,
    18: 4,
    19: 2,
    20: 2,
}
OF_OBJECT = ("equals", "hashCode", "toString", "getClass", "asInstanceOf", "isInstanceOf", "class")


class Refusal(NamedTuple):
    name: str
    remedy: str


def _simple(name: str) -> str:
    """Programs are compiled against the API or against Spark's classic classes, and the table names Connect's."""
    return re.split(r"[./]", name)[-1].removesuffix("$")


def _methods(code: bytes) -> Iterator[tuple[str, str]]:
    """The classes and names of the methods in a class file's pool of constants (JVMS 4.4). It may be cut or damaged."""
    pool: dict[int, tuple[int, bytes]] = {}
    at, index = 10, 1
    while index < int.from_bytes(code[8:10], "big") and at < len(code):
        tag = code[at]
        size = 2 + int.from_bytes(code[at + 1 : at + 3], "big") if tag == UTF8 else CONSTANT_BYTES.get(tag, len(code))
        pool[index] = tag, code[at + 1 : at + 1 + size]
        at, index = at + 1 + size, index + 1 + (tag in WIDE)

    def name_of(entry: int) -> str:
        return pool[int.from_bytes(pool[entry][1][:2], "big")][1][2:].decode(errors="replace")

    for tag, body in pool.values():
        try:
            if tag in (METHOD, INTERFACE_METHOD):
                owner, signature = struct.unpack(">HH", body)
                yield name_of(owner), name_of(signature)
        except (KeyError, struct.error):
            continue


class Table:
    def __init__(self, text: str) -> None:
        self._remedies: dict[str, dict[str, str]] = {}  # of each class and member; empty for one that works
        for owner, members, remedy in re.findall(r"(?m)^([\w.$]+)#(\S+) = +(.*)", re.sub(r"\\\n *", "", text)):
            own = self._remedies.setdefault(_simple(owner), {})
            own.update({name.strip("-?"): "" if name.startswith("-") else remedy for name in members.split(",")})

    def _refusal(self, owner: str, member: str) -> Refusal | None:
        own = self._remedies.get(owner, {})
        is_covered = member not in (CONSTRUCTOR, *OF_OBJECT)
        remedy = own.get(member, own.get(ANY, "") if is_covered else "")
        return Refusal(owner if member == CONSTRUCTOR else f"{owner}.{member}", remedy) if remedy else None

    def in_class(self, code: bytes) -> Iterator[Refusal]:
        of_spark = ((owner, name) for owner, name in _methods(code) if owner.startswith("org/apache/spark/"))
        return filter(None, (self._refusal(_simple(owner), name.partition("$default")[0]) for owner, name in of_spark))

    def in_source(self, code: str) -> Iterator[tuple[int, Refusal]]:
        """Each at its first place. Types are not known, so a plain word counts only after something like its class."""
        seen = set()
        for owner, members in self._remedies.items():
            receivers = {
                owner,
                re.sub(r"^Spark(Session)$", "spark", owner),
                re.sub(r"^Data\w*Reader$", "read", owner),
            }
            patterns = [rf"(?i:{'|'.join(receivers)})(?:\(\))?\s*\.(\w+)", rf"\bnew\s+(?:[\w.]+\.)?{owner}\b()"]
            patterns += [
                rf"\.({name})\b" for name, remedy in members.items() if re.search("[a-z][A-Z]", name) and remedy
            ]
            for found in sorted((f for pattern in patterns for f in re.finditer(pattern, code)), key=re.Match.end):
                refusal = self._refusal(owner, found[1] or CONSTRUCTOR)
                if refusal and refusal not in seen:
                    seen.add(refusal)
                    yield found.end(), refusal


table = functools.lru_cache(maxsize=1)(Table)
