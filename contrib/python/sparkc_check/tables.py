"""The tables of the package `sparkc`. They are read from its sources, because importing it requires PySpark."""

from __future__ import annotations

import ast
import functools
import re
from typing import Any


class Tables:
    def __init__(self, sources: dict[str, str]) -> None:
        self._sources = sources
        self._trees: dict[str, ast.Module] = {}
        self._values: dict[tuple[str, str], Any] = {}

    def source(self, module: str) -> str:
        """`module` is below sparkc, as in jvm.classes, or in sparkc_shared. Empty if there is none."""
        path = f"{module.replace('.', '/')}.py"
        return self._sources.get(f"sparkc/{path}") or self._sources.get(path, "")

    def tree(self, module: str) -> ast.Module:
        if module not in self._trees:
            self._trees[module] = ast.parse(self.source(module))
        return self._trees[module]

    def get(self, module: str, name: str) -> Any:
        """The value of a constant that the module defines or imports."""
        if (module, name) not in self._values:
            self._values[module, name] = self._find(module, name)
        return self._values[module, name]

    def _find(self, module: str, name: str) -> Any:
        for node in self.tree(module).body:
            if isinstance(node, ast.Assign):
                target = node.targets[0]
                names = [getattr(t, "id", "") for t in getattr(target, "elts", [target])]
                if name in names:
                    value = self.evaluate(module, node.value)
                    return value[names.index(name)] if isinstance(target, ast.Tuple) else value
            elif isinstance(node, ast.AnnAssign) and node.value and getattr(node.target, "id", "") == name:
                return self.evaluate(module, node.value)
        return self.get(self.origin(module, name), name)

    def origin(self, module: str, name: str) -> str:
        """The module of sparkc from which `module` imports the name."""
        for node in ast.walk(self.tree(module)):
            if isinstance(node, ast.ImportFrom) and any(a.name == name for a in node.names):
                if node.level:
                    return ".".join(filter(None, [*module.split(".")[: -node.level], node.module]))
                if node.module and node.module.startswith("sparkc."):
                    return node.module.removeprefix("sparkc.")
        raise LookupError(f"sparkc.{module} has no {name}")

    def evaluate(self, module: str, node: ast.expr) -> Any:
        """Literals, other constants, and lists of words."""
        if isinstance(node, ast.Name):
            return self.get(module, node.id)
        if isinstance(node, ast.Dict):
            return {
                self.evaluate(module, k): self.evaluate(module, node.values[i]) for i, k in enumerate(node.keys) if k
            }
        if isinstance(node, ast.Call) and getattr(node.func, "id", "") == "names":
            return self.evaluate(module, node.args[0]).split()
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "split":
            return self.evaluate(module, node.func.value).split()
        return ast.literal_eval(node)

    @functools.cached_property
    def refused_methods(self) -> dict[str, tuple[str, str]]:
        """The class and the remedy of each method of PySpark that always fails."""
        hadoop = self.get("base.refusals", "HADOOP_REMEDY")
        found = dict.fromkeys(self.get("rdd.members", "HADOOP_METHODS"), ("SparkContext", hadoop))
        found.update({name: ("RDD", remedy) for name, remedy in self.get("rdd.context", "REFUSED").items()})
        for path, text in self._sources.items():
            if path.startswith("sparkc/"):
                for owner, name, remedy in re.findall(r'raise unsupported\("(\w+)\.(\w+)", "([^"]*)"\)', text):
                    found[name] = owner, remedy
        return found

    @functools.cached_property
    def java_refusals(self) -> str:
        return self._sources["sparkc-refusals.properties"]

    def jvm_remedy(self, name: str) -> str:
        """That module is the one that imports nothing of sparkc or PySpark, so it can run."""
        members: dict[str, Any] = {}
        exec(compile(self.tree("jvm.classes"), "sparkc/jvm/classes.py", "exec"), members)
        return str(members["remedy_for"](name))
