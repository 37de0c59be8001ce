"""Reads the definition of a function or class from PySpark's files, which neither imports nor patches affect."""

from __future__ import annotations

import ast
import functools
import hashlib
import re
from pathlib import Path
from typing import NamedTuple, Union

Node = Union[ast.FunctionDef, ast.ClassDef]


class Definition(NamedTuple):
    parameters: str  # without annotations and defaults; empty for a class
    code: str  # without docstrings and lines of comment

    def digests(self) -> tuple[str, str]:
        """They are the same in every version of Python, and after the code has been formatted anew."""
        code = re.sub(r",(?=[)\]}])", "", re.sub(r"\s", "", self.code))
        return _digest(self.parameters), _digest(code)


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:6]


@functools.cache
def _parsed(path: Path) -> tuple[ast.Module, list[str]]:
    text = path.read_text(encoding="utf-8")
    return ast.parse(text), text.split("\n")


def _member(owner: ast.AST, name: str) -> Node | None:
    """The last one, which follows its overloads. It may stand within an `if`."""
    found = None
    for node in ast.iter_child_nodes(owner):
        if isinstance(node, (ast.FunctionDef, ast.ClassDef)):
            found = node if node.name == name else found
        elif isinstance(node, (ast.If, ast.Try)):
            found = _member(node, name) or found
    return found


def _parameters(node: Node) -> str:
    if isinstance(node, ast.ClassDef):
        return ""
    a = node.args
    names = [each.arg for each in (*a.posonlyargs, *a.args)]
    names += [f"*{a.vararg.arg if a.vararg else ''}"] if a.vararg or a.kwonlyargs else []
    names += [each.arg for each in a.kwonlyargs] + ([f"**{a.kwarg.arg}"] if a.kwarg else [])
    return f"({', '.join(names)})"


def _code(node: Node, lines: list[str]) -> str:
    def span(of: ast.stmt) -> range:
        return range(of.lineno - 1, of.end_lineno or of.lineno)

    texts = (n for n in ast.walk(node) if isinstance(n, ast.Expr) and isinstance(n.value, ast.Constant))
    skipped = {i for text in texts if text.col_offset == _indent(lines[text.lineno - 1]) for i in span(text)}
    return "\n".join(lines[i] for i in span(node) if i not in skipped and lines[i].lstrip()[:1] not in ("", "#"))


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip())


def find(site: Path, target: str) -> Definition | None:
    """`site` has the package. None if `target` is absent there, or only imported, inherited or assigned."""
    names, path = target.split("."), site
    while names and path.is_dir() and ((path / names[0]).is_dir() or (path / f"{names[0]}.py").is_file()):
        path = path / names.pop(0)
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    if not names or not file.is_file():
        return None
    tree, lines = _parsed(file)
    node = _member(tree, names[0])
    for name in names[1:]:
        node = node and _member(node, name)
    return Definition(_parameters(node), _code(node, lines)) if node else None
