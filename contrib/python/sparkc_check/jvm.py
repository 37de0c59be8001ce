"""Follows a chain of members from `_jvm`, `_jsc` and the like through the classes of sparkc/jvm."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Sequence
from typing import NamedTuple

from .tables import Tables

CALL = "()"  # in a chain
ROOTS = {
    "_jsc": "spark_context.JavaSparkContext",
    "_jdf": "dataset.Dataset",
    "_jc": "column.Column",
    "_jsparkSession": "spark_session.SparkSession",
    "_jcatalog": "spark_session.Catalog",
    "_gateway": "view.Gateway",
}
BASES = ("JavaObject", "Wrapper")  # their __getattr__ adds nothing but the names in _same


class Refusal(NamedTuple):
    name: str
    remedy: str


class _Class(NamedTuple):
    java_name: str
    remedy: str
    members: dict[str, tuple[str, str]]  # the module of each, and what it returns
    is_open: bool  # it has members that its source does not show


class Jvm:
    def __init__(self, tables: Tables) -> None:
        self._tables = tables
        self._classes: dict[tuple[str, str], _Class | None] = {}

    def refusal(self, chain: Sequence[str], imports: Sequence[str]) -> Refusal | None:
        """`imports` are those of java_import."""
        for i in reversed(range(len(chain))):
            if chain[i] == "_jvm" or (i and chain[i] == "jvm" and chain[i - 1] == "_gateway"):
                return self._from_view(chain[i + 1 :], imports)
            if i and chain[i] in ROOTS:
                module, name = ROOTS[chain[i]].split(".")
                return self._follow(self._class(f"jvm.{module}", name), chain[i + 1 :], "")
        return None

    def _qualify(self, name: str, imports: Sequence[str]) -> str:
        names = [*self._tables.get("jvm.classes", "DEFAULT_IMPORTS"), *imports]
        single = [full for full in reversed(names) if full.endswith(f".{name}")]
        wild = [full[:-1] + name for full in names if full.endswith(".*")]
        return str([*single, *(n for n in wild if n in self._tables.get("jvm.classes", "CLASSES")), name][0])

    def _from_view(self, chain: Sequence[str], imports: Sequence[str]) -> Refusal | None:
        classes = self._tables.get("jvm.classes", "CLASSES")
        name = ""
        for i, part in enumerate(chain):
            if part.startswith("_") or (part == CALL and not name):
                return None
            if part != CALL:
                name = f"{name}.{part}" if name else self._qualify(part, imports)
            name = name.removesuffix("$")  # a Scala object
            if name in classes:
                module, _, member = classes[name].rpartition(".")
                return self._follow(self._class(f"jvm.{module}", member), chain[i + 1 :], name)
            if part == CALL or any(word[:1].isupper() for word in name.split(".")):
                return Refusal(name, self._tables.jvm_remedy(name))
        return None

    def _follow(self, cls: _Class | None, chain: Sequence[str], java_name: str) -> Refusal | None:
        if chain and chain[0] == CALL:  # a constructor
            chain = chain[1:]
        while cls and chain and not cls.is_open and chain[0].isidentifier() and not chain[0].startswith("_"):
            java_name = java_name or cls.java_name
            if chain[0] not in cls.members:
                return Refusal(f"{java_name}.{chain[0]}", cls.remedy or self._tables.jvm_remedy(java_name))
            module, returns = cls.members[chain[0]]
            cls = self._class(module, returns) if list(chain[1:2]) == [CALL] else None
            chain, java_name = chain[2:], ""
            if cls and self._has_subclasses(module, returns):  # the object may be of one of those
                return None
        return None

    def _has_subclasses(self, module: str, name: str) -> bool:
        return name in BASES or f"({name}):" in self._tables.source(module)

    def _class(self, module: str, name: str) -> _Class | None:
        if (module, name) not in self._classes:
            self._classes[module, name] = self._load(module, name) if name.isidentifier() else None
        return self._classes[module, name]

    def _load(self, module: str, name: str) -> _Class | None:
        for node in self._tables.tree(module).body:
            if isinstance(node, ast.ClassDef) and node.name == name:
                return self._read(module, node)
        try:
            return self._class(self._tables.origin(module, name), name)
        except LookupError:  # a function, or a class of Python's
            return None

    def _read(self, module: str, node: ast.ClassDef) -> _Class:
        members: dict[str, tuple[str, str]] = {}
        texts = {"_java_name": "", "_remedy": ""}
        is_open = bool(node.keywords or node.decorator_list) or "setattr(" in self._tables.source(module)
        for base in reversed([self._class(module, getattr(b, "id", "")) for b in node.bases]):
            is_open |= not base or base.is_open
            if base:
                members.update(base.members)
                texts = {"_java_name": base.java_name, "_remedy": base.remedy}
        for part in ast.walk(node):
            if isinstance(part, ast.Attribute) and isinstance(part.ctx, ast.Store):
                members[part.attr] = module, ""
                is_open |= part.attr == "_same"
        for part in node.body:
            if isinstance(part, ast.FunctionDef):
                members[part.name] = module, getattr(part.returns, "id", "")
                is_open |= part.name == "__getattr__" and node.name not in BASES
                continue
            targets = [n.id for n in ast.walk(part) if isinstance(n, ast.Name) and isinstance(n.ctx, ast.Store)]
            members.update(dict.fromkeys(targets, (module, "")))
            if isinstance(part, ast.Assign) and targets == ["_same"]:
                members.update(dict.fromkeys(self._tables.evaluate(module, part.value), (module, "")))
            elif isinstance(part, ast.Assign) and targets and targets[0] in texts:
                with contextlib.suppress(ValueError):  # it is another class's
                    texts[targets[0]] = self._tables.evaluate(module, part.value)
        return _Class(texts["_java_name"], texts["_remedy"], members, is_open)
