"""What is known about a Python expression without running it. None: nothing."""

from __future__ import annotations

import re
import string
from typing import NamedTuple, Union

from .project import HOLE

TEXT_MAX = 1 << 20  # a = a + a doubles it


class Text(NamedTuple):
    """A string, with HOLE for its unknown parts, and the lines of its literal."""

    value: str
    line: int
    last_line: int
    cell: int


class Source(NamedTuple):
    """A DataFrameReader or a writer."""

    is_stream: bool
    format: str = ""
    options: tuple[tuple[Text, str], ...] = ()  # the names and values that have not been judged yet


class Chain(NamedTuple):
    """Members and calls, from a variable or an import: spark.read.format() is ("spark", "read", "format", "()")."""

    names: tuple[str, ...]
    is_import: bool = False
    source: Source | None = None


class Items(NamedTuple):
    values: tuple[Value, ...]


class Mapping(NamedTuple):
    pairs: tuple[tuple[Value, Value], ...]


Value = Union[Text, Chain, Items, Mapping, None]


class Call(NamedTuple):
    callee: Chain
    arguments: list[Value]
    keywords: dict[str, Value]
    line: int

    def get(self, position: int, name: str = "") -> Value:
        return self.arguments[position] if position < len(self.arguments) else self.keywords.get(name)


def text_of(value: Value) -> str:
    return value.value if isinstance(value, Text) else HOLE


def with_value(text: Text, value: str) -> Text:
    return text._replace(value=value if len(value) <= TEXT_MAX else HOLE)


def joined(text: Text, parts: list[str], separator: str = "") -> Text:
    fits = sum(map(len, parts)) + len(separator) * len(parts) <= TEXT_MAX
    return text._replace(value=separator.join(parts) if fits else HOLE)


def formatted(template: Text, arguments: list[Value], keywords: dict[str, Value]) -> Text:
    """As str.format."""
    known = {str(i): value for i, value in enumerate(arguments)} | keywords
    parts, automatic = [], 0
    try:
        for literal, field, spec, conversion in string.Formatter().parse(template.value):
            parts.append(literal)
            if field == "":
                field, automatic = str(automatic), automatic + 1
            if field is not None:
                parts.append(HOLE if spec or conversion else text_of(known.get(field)))
    except ValueError:
        return with_value(template, HOLE)
    return joined(template, parts)


def interpolated(template: Text) -> Text:
    """As the operator %."""
    pattern = r"%(?:\(\w*\))?[-+ #0-9.]{0,20}[a-zA-Z%]"
    return with_value(template, re.sub(pattern, lambda m: "%" if m[0] == "%%" else HOLE, template.value))
