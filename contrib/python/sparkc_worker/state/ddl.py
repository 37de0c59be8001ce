"""Schemas such as "a INT, b ARRAY<STRING>". PySpark leaves their parsing to the JVM."""

from __future__ import annotations

import json
import re
from collections import deque
from typing import Any

from pyspark.errors import PySparkRuntimeError
from pyspark.sql import types

TOKEN = re.compile(r"""`(?:[^`]|``)*`|'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|\w+|\S""")
DEPTH_MAX = 100
SYNONYMS = {
    "tinyint": "byte",
    "smallint": "short",
    "int": "integer",
    "bigint": "long",
    "real": "float",
    "timestamp_ltz": "timestamp",
    "dec": "decimal",
    "numeric": "decimal",
}


class _Parser:
    def __init__(self, text: str) -> None:
        self.tokens = deque(TOKEN.findall(text))

    def take(self, word: str) -> bool:
        is_next = bool(self.tokens) and self.tokens[0].lower() == word
        if is_next:
            self.tokens.popleft()
        return is_next

    def expect(self, word: str) -> None:
        if not self.take(word):
            raise ValueError(f"'{word}' is missing")

    def field(self, depth: int) -> dict[str, Any]:
        name = self.tokens.popleft()
        self.take(":")
        field = {"name": name[1:-1].replace("``", "`") if name.startswith("`") else name, "metadata": {}}
        field |= {"type": self.type(depth), "nullable": not self.take("not")}
        if not field["nullable"]:
            self.expect("null")
        if self.take("comment"):
            self.tokens.popleft()
        return field

    def fields(self, depth: int) -> dict[str, Any]:
        fields = [self.field(depth)]
        while self.take(","):
            fields.append(self.field(depth))
        return {"type": "struct", "fields": fields}

    def nested(self, name: str, depth: int) -> dict[str, Any]:
        if name == "struct":
            return self.fields(depth)
        if name == "array":
            return {"type": name, "elementType": self.type(depth), "containsNull": True}
        key = self.type(depth)
        self.expect(",")
        return {"type": name, "keyType": key, "valueType": self.type(depth), "valueContainsNull": True}

    def parameters(self) -> list[str]:
        values: list[str] = []
        while self.take("," if values else "("):
            values.append(self.tokens.popleft())
        if values:
            self.expect(")")
        return values

    def type(self, depth: int) -> Any:
        """As in the JSON of a schema."""
        name = self.tokens.popleft().lower()
        name = SYNONYMS.get(name, name)
        if depth > DEPTH_MAX:
            raise ValueError("it is nested too deeply")
        if name in ("array", "map", "struct"):
            self.expect("<")
            nested = self.nested(name, depth + 1)
            self.expect(">")
            return nested
        if name == "interval":
            first = self.tokens.popleft().lower()
            return f"interval {first} to {self.tokens.popleft().lower()}" if self.take("to") else f"interval {first}"
        values = self.parameters()
        values += {"decimal": ["10", "0"], "time": ["6"]}.get(name, [])[len(values) :]
        return f"{name}({','.join(values)})" if values else name


def _parse(text: str) -> Any:
    if text.lstrip().startswith("{"):
        return types.StructType.fromJson(json.loads(text))
    parser = _Parser(text)
    schema = parser.type(0) if re.match(r"\s*struct\s*<", text, re.IGNORECASE) else parser.fields(0)
    if parser.tokens:
        raise ValueError(f"'{parser.tokens[0]}' is unexpected")
    return types.StructType.fromJson(schema)


def to_schema(schema: Any) -> Any:
    if not isinstance(schema, str):
        return schema
    try:
        return _parse(schema)
    except (ValueError, IndexError, KeyError) as error:
        reason = "it ends too early" if isinstance(error, IndexError) else error
        raise PySparkRuntimeError(f"Error parsing string schema: '{schema}' is not a schema: {reason}") from None
