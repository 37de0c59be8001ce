"""contrib/python runs on Python 3.9. ruff checks the syntax, and this the functions that python39.py stands in for."""

import ast
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]


def missing_imports(source):
    """The names that it uses as Python 3.10 has them, but does not import from python39."""
    used, imported = set(), set()
    for node in ast.walk(ast.parse(source, feature_version=(3, 9))):
        if isinstance(node, ast.ImportFrom) and (node.module or "").endswith("python39"):
            imported |= {alias.name for alias in node.names}
        elif isinstance(node, ast.Call):
            name = ast.unparse(node.func)
            if name.endswith(("pairwise", ".total")) or (name == "zip" and node.keywords):
                used.add(name)
    return used - imported


def test_it_finds_them():
    assert missing_imports("zip(a, strict=True), zip(b), itertools.pairwise(c)") == {"zip", "itertools.pairwise"}
    assert not missing_imports("from .python39 import zip\nzip(a, strict=True)")
    with pytest.raises(SyntaxError):
        missing_imports("match a:\n case 1: pass")


def test_contrib():
    sources = {path: path.read_text() for path in (ROOT / "contrib/python").rglob("*.py")}
    assert {str(path): names for path, source in sources.items() if (names := missing_imports(source))} == {}
