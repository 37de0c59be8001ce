"""Walks Python code in order, keeps what is known of its variables, and shows each member and call to the rules."""

from __future__ import annotations

import ast
import sys
from collections import ChainMap
from collections.abc import Iterable, Sequence

from . import libraries
from .jvm import CALL
from .project import HOLE, Place, Project
from .rules import Rules
from .values import Call, Chain, Items, Mapping, Text, Value, formatted, interpolated, joined, text_of, with_value

Scope = ChainMap[str, Value]
CHAIN_MAX = 48
EXPECTS_ERROR = ("raises", "assertRaises", "assertRaisesRegex")
CATCHES_PROBES = ("Exception", "BaseException", "AttributeError", "NameError", "ImportError", "ModuleNotFoundError")


def _variable(node: ast.AST) -> str:
    """x and self.x are variables."""
    if isinstance(node, ast.Attribute) and getattr(node.value, "id", "") == "self":
        return f"self.{node.attr}"
    return node.id if isinstance(node, ast.Name) else ""


def _extended(chain: Chain, name: str) -> Chain:
    names = (*chain.names, name)
    return chain._replace(names=names if len(names) <= CHAIN_MAX else names[:4] + names[-CHAIN_MAX // 2 :])


def _recovers(handler: ast.ExceptHandler) -> bool:
    catches = not handler.type or any(getattr(n, "id", "") in CATCHES_PROBES for n in ast.walk(handler.type))
    return catches and not any(isinstance(n, ast.Raise) or getattr(n, "attr", "") == "exit" for n in ast.walk(handler))


class Module:
    """A file, or the cells of a notebook one after the other."""

    def __init__(self, project: Project, path: str, is_spark: bool) -> None:
        self._project = project
        self._rules = Rules(project, path, is_spark)
        self._scope: Scope = ChainMap()
        self._deferred: list[tuple[ast.FunctionDef | ast.AsyncFunctionDef, Scope, int]] = []

    def read(self, text: str, place: Place) -> None:
        """`place` is that of the first line. Functions are read last, when the constants below them are known."""
        self._rules.cell = place.cell
        outermost = self._scope
        try:
            self._block(ast.parse("\n" * (place.line - 1) + text).body)
            while self._deferred:
                self._function(*self._deferred.pop())
        except (SyntaxError, ValueError) as e:
            version = "{}.{}".format(*sys.version_info)
            message = f"Python {version} cannot parse this: {getattr(e, 'msg', e)}."
            place = place._replace(line=getattr(e, "lineno", 0) or place.line)
            self._project.add(place, "unchecked", "file", message, "If it is newer Python, set PYSPARK_PYTHON.")
        except (RecursionError, MemoryError):
            self._project.add(place, "unchecked", "file", "The code is nested too deeply.")
        self._scope, self._deferred = outermost, []

    # ---- statements ----

    def _block(self, body: Iterable[ast.AST]) -> None:
        for node in body:
            if isinstance(node, ast.expr):
                self._value(node)
            else:
                getattr(self, f"_on_{type(node).__name__}", self._children)(node)

    def _children(self, node: ast.AST) -> None:
        self._block(ast.iter_child_nodes(node))

    def _function(self, node: ast.FunctionDef | ast.AsyncFunctionDef, scope: Scope, guard: int) -> None:
        self._scope, self._rules.guards = scope.new_child(), guard
        for argument in ast.walk(node.args):
            if isinstance(argument, ast.arg):
                self._scope[argument.arg] = self._annotated(argument.annotation)
        self._block(node.body)

    def _annotated(self, annotation: ast.expr | None) -> Value:
        """An instance of the first class of PySpark that the annotation names."""
        for node in ast.walk(annotation) if annotation else ():
            name = _variable(node) or getattr(node, "value", None)
            known = self._scope.get(name) if isinstance(name, str) else None
            if isinstance(known, Chain) and known.names[0] == "pyspark" and known.names[-1][0].isupper():
                return _extended(known, CALL)
        return None

    def _on_FunctionDef(self, node: ast.FunctionDef | ast.AsyncFunctionDef) -> None:
        self._block([*node.decorator_list, *node.args.defaults])
        self._scope[node.name] = None
        self._deferred.insert(0, (node, self._scope, self._rules.guards))

    _on_AsyncFunctionDef = _on_FunctionDef

    def _on_ClassDef(self, node: ast.ClassDef) -> None:
        bases = [self._value(base) for base in node.bases]
        if any(isinstance(base, Chain) and base.names[-1] == "DataSource" for base in bases):
            self._project.source_classes[node.name] = self._format_name(node)
        outer, self._scope = self._scope, self._scope.new_child()
        self._block(node.body)
        self._scope.maps[0].clear()  # its methods do not see these names
        self._scope = outer

    def _format_name(self, node: ast.ClassDef) -> str:
        for method in node.body:
            if isinstance(method, ast.FunctionDef) and method.name == "name":
                last = method.body[-1]
                return text_of(self._value(last.value)) if isinstance(last, ast.Return) and last.value else HOLE
        return node.name

    def _import(self, variable: str, dotted: str) -> None:
        self._scope[variable] = Chain(tuple(dotted.split(".")), is_import=True)

    def _on_Import(self, node: ast.Import) -> None:
        for alias in node.names:
            root = alias.name.partition(".")[0]
            self._import(alias.asname or root, alias.name if alias.asname else root)
            self._rules.imported(alias.name, node.lineno)

    def _on_ImportFrom(self, node: ast.ImportFrom) -> None:
        module = "_" * node.level + (node.module or "")
        for alias in node.names:
            self._rules.imported(f"{module}.{alias.name}", node.lineno)
            for name in libraries.STARRED.get(module, ()) if alias.name == "*" else [alias.name]:
                self._import(alias.asname or name, f"{module}.{name}")

    def _assign(self, target: ast.expr, value: Value) -> None:
        if name := _variable(target):
            self._scope[name] = value
        elif isinstance(target, ast.Subscript):
            self._rules.item_set(self._value(target.slice), value)
            if isinstance(self._value(target.value), (Items, Mapping)):
                self._assign(target.value, None)
        else:
            self._children(target)

    def _on_Assign(self, node: ast.Assign) -> None:
        value = self._value(node.value)
        for target in node.targets:
            self._assign(target, value)

    def _on_AnnAssign(self, node: ast.AnnAssign) -> None:
        self._assign(node.target, self._value(node.value) if node.value else None)

    def _on_AugAssign(self, node: ast.AugAssign) -> None:
        before, more = self._scope.get(_variable(node.target)), self._value(node.value)
        appends = isinstance(node.op, ast.Add)
        after = with_value(before, before.value + text_of(more)) if isinstance(before, Text) and appends else None
        self._assign(node.target, after)

    def _branches(self, branches: Sequence[Sequence[ast.AST]]) -> None:
        """Afterwards a string is known only if all branches agree on it."""
        outer, results = self._scope, []
        for branch in branches:
            self._scope = outer.new_child()
            self._block(branch)
            results.append(dict(self._scope.maps[0]))
            self._scope.maps[0].clear()  # functions that were defined here see the outcome
        self._scope = outer
        for name in {name for result in results for name in result}:
            values = [result.get(name, outer.get(name)) for result in results]
            chains = [value for value in values if isinstance(value, Chain)]
            if all(isinstance(value, Text) and value.value == text_of(values[0]) for value in values):
                outer[name] = values[0]
            elif chains and len({chain.source and chain.source.format for chain in chains}) == 1:
                outer[name] = chains[0]
            else:
                outer[name] = None

    def _on_If(self, node: ast.If) -> None:
        self._value(node.test)
        self._branches([node.body, node.orelse])

    def _on_For(self, node: ast.For | ast.AsyncFor) -> None:
        items = self._value(node.iter)
        self._assign(node.target, None)
        if isinstance(items, Mapping):
            self._rules.maybe_settings(items)
        self._branches([node.body, node.orelse])

    _on_AsyncFor = _on_For

    def _on_While(self, node: ast.While) -> None:
        self._value(node.test)
        self._branches([node.body, node.orelse])

    def _on_match_case(self, node: ast.AST) -> None:
        self._branches([list(ast.iter_child_nodes(node)), []])

    def _on_Try(self, node: ast.Try) -> None:
        guards = any(map(_recovers, node.handlers))
        self._rules.guards += guards
        self._block(node.body)
        self._rules.guards -= guards
        self._branches([node.orelse, *(handler.body for handler in node.handlers)])
        self._block(node.finalbody)

    def _on_With(self, node: ast.With | ast.AsyncWith) -> None:
        expects_error = False
        for item in node.items:
            value = self._value(item.context_expr)
            expects_error |= isinstance(value, Chain) and any(name in EXPECTS_ERROR for name in value.names[-2:])
            if item.optional_vars:
                self._assign(item.optional_vars, value)
        if not expects_error:
            self._block(node.body)

    _on_AsyncWith = _on_With

    # ---- expressions ----

    def _value(self, node: ast.expr) -> Value:
        method = getattr(self, f"_of_{type(node).__name__}", self._children)
        value: Value = method(node)
        return value

    def _text(self, node: ast.expr, value: str) -> Text:
        return Text(value, node.lineno, node.end_lineno or node.lineno, self._rules.cell)

    def _of_Constant(self, node: ast.Constant) -> Value:
        if isinstance(node.value, bool):
            return self._text(node, str(node.value).lower())
        if isinstance(node.value, int) and abs(node.value) < 1 << 64:
            return self._text(node, str(node.value))
        return self._text(node, node.value) if isinstance(node.value, str) else None

    def _of_JoinedStr(self, node: ast.JoinedStr) -> Value:
        return joined(self._text(node, ""), [text_of(self._value(part)) for part in node.values])

    def _of_FormattedValue(self, node: ast.FormattedValue) -> Value:
        value = self._value(node.value)
        return value if node.conversion == -1 and not node.format_spec else None

    def _of_BinOp(self, node: ast.BinOp) -> Value:
        left, right = self._value(node.left), self._value(node.right)
        if isinstance(node.op, ast.Mod) and isinstance(left, Text):
            return interpolated(left)
        texts = [side for side in (left, right) if isinstance(side, Text)]
        if isinstance(node.op, ast.Add) and not all(text.value.isdigit() for text in texts):
            return joined(self._text(node, ""), [text_of(left), text_of(right)])
        return None

    def _of_List(self, node: ast.List | ast.Tuple) -> Value:
        return Items(tuple(map(self._value, node.elts)))

    _of_Tuple = _of_List

    def _of_Dict(self, node: ast.Dict) -> Value:
        keys = [self._value(key) if key else None for key in node.keys]
        return Mapping(tuple((key, self._value(node.values[i])) for i, key in enumerate(keys)))

    def _of_Lambda(self, node: ast.Lambda) -> None:
        names = [n.arg for n in ast.walk(node.args) if isinstance(n, ast.arg)]
        self._within(names, [node.body])

    def _of_ListComp(self, node: ast.ListComp) -> None:
        names = [_variable(n) for generator in node.generators for n in ast.walk(generator.target)]
        self._within(names, ast.iter_child_nodes(node))

    _of_SetComp = _of_DictComp = _of_GeneratorExp = _of_ListComp

    def _within(self, variables: list[str], body: Iterable[ast.AST]) -> None:
        outer, self._scope = self._scope, self._scope.new_child(dict.fromkeys(variables))
        self._block(body)
        self._scope = outer

    def _of_Name(self, node: ast.Name) -> Value:
        if not isinstance(node.ctx, ast.Load):
            self._scope[node.id] = None
        if node.id not in self._scope:
            self._rules.undefined(node.id, node.lineno)
        known = self._scope.get(node.id)
        if isinstance(known, Chain) and not known.is_import and self._rules.names_session(node.id):
            return known if self._rules.is_session(known.names) else Chain((node.id,))
        return known or Chain((node.id,))

    def _of_Attribute(self, node: ast.Attribute) -> Value:
        known = self._scope.get(_variable(node))
        return known or self._member(self._value(node.value), node)

    def _member(self, owner: Value, node: ast.Attribute) -> Chain:
        chain = _extended(owner if isinstance(owner, Chain) else Chain(("?",)), node.attr)
        if not isinstance(node.ctx, ast.Load):
            return chain
        return self._rules.member(chain, node.end_lineno or node.lineno)

    def _arguments(self, node: ast.Call) -> tuple[list[Value], dict[str, Value]]:
        arguments: list[Value] = []
        for argument in node.args:
            value = self._value(argument.value if isinstance(argument, ast.Starred) else argument)
            spread = value.values if isinstance(value, Items) else [None]
            arguments += spread if isinstance(argument, ast.Starred) else [value]
        keywords: dict[str, Value] = {}
        for keyword in node.keywords:
            value = self._value(keyword.value)
            if keyword.arg:
                keywords[keyword.arg] = value
            elif isinstance(value, Mapping):
                keywords.update({text_of(k): v for k, v in value.pairs})
        return arguments, keywords

    def _of_Call(self, node: ast.Call) -> Value:
        owner = None
        if isinstance(node.func, ast.Attribute):
            owner = self._value(node.func.value)
            callee: Value = self._member(owner, node.func)
        else:
            callee = self._value(node.func)
        arguments, keywords = self._arguments(node)
        if not isinstance(callee, Chain):
            return None
        name = callee.names[-1]
        if isinstance(owner, Text):
            return self._string_method(owner, name, arguments, keywords)
        if isinstance(owner, Mapping) and name == "items":
            return owner
        if isinstance(owner, (Items, Mapping)) and isinstance(node.func, ast.Attribute):
            self._scope[_variable(node.func.value) or HOLE] = None  # it may have changed
        if name == "dedent" and arguments:
            return arguments[0]
        chain = self._rules.call(Call(callee, arguments, keywords, node.func.end_lineno or node.lineno))
        return self._rules.member(_extended(chain, CALL), node.func.end_lineno or node.lineno)

    def _string_method(self, text: Text, name: str, arguments: list[Value], keywords: dict[str, Value]) -> Value:
        if name == "format":
            return formatted(text, arguments, keywords)
        if name == "join" and arguments and isinstance(arguments[0], Items):
            return joined(text, [text_of(item) for item in arguments[0].values], text.value)
        if name in ("strip", "lstrip", "rstrip") and not arguments:
            return text if "\n" in text.value else with_value(text, text.value.strip())  # lines keep their numbers
        return None
