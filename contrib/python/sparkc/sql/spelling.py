"""Names and strings as Spark writes them in SQL."""

from __future__ import annotations

import re

NAME_PART = re.compile(r"`((?:[^`]|``)*)`|([^.]+)")


def quoted(name: str) -> str:
    return "`" + name.replace("`", "``") + "`"


def identifier(name: str) -> str:
    return name if re.fullmatch(r"[A-Za-z_]\w*", name, re.ASCII) else quoted(name)


def reference(name: str, is_resolved: bool) -> str:
    parts = [plain or inner.replace("``", "`") for inner, plain in NAME_PART.findall(name)]
    return ".".join(identifier(part) if is_resolved or "." in part else part for part in parts)


def string_literal(value: str) -> str:
    return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'"
