"""Jupyter notebooks, and those that Databricks exports as source."""

from __future__ import annotations

import ast
import json
import re

from . import scripts, versions
from .project import HOLE, Place, Project
from .python import Module

DATABRICKS = re.compile(r"(#|--|//) Databricks notebook source")
LANGUAGES = {"#": "python", "--": "sql", "//": "scala"}
CELL_MAGIC = re.compile(r"\s*(%%?)(\w+)([^\n]*)")
LINE_MAGIC = re.compile(r"^([ \t]*)(?:\w+ *= *)?([%!])(?=[A-Za-z$./])(.*)", re.MULTILINE)
WHOLE_CELL = ("sql", "scala", "r", "python", "sh", "md", "fs", "run")  # with one % too
PYTHON_MAGICS = ("python", "python3", "pyspark", "time", "timeit", "capture")
TEXT_MAGICS = ("md", "markdown", "html", "latex", "javascript", "js", "svg", "writefile")


class _Notebook:
    def __init__(self, project: Project, path: str, language: str, is_spark: bool, is_databricks: bool) -> None:
        self._project, self._language = project, language
        self._is_spark, self._is_databricks = is_spark, is_databricks
        self._module = Module(project, path, is_spark)

    def cell(self, text: str, place: Place) -> None:
        language, magic = self._language, CELL_MAGIC.match(text)
        if magic and (magic[1] == "%%" or magic[2] in WHOLE_CELL):
            is_line = magic[1] == "%" and magic[3].strip() and not self._is_databricks
            if not is_line:
                language = magic[2].lower()
                skipped = magic.end() if magic[1] == "%%" else magic.end(2)  # the rest of a %% line is options
                text = "\n" * text.count("\n", 0, skipped) + text[skipped:].lstrip(" ")
        if language in PYTHON_MAGICS:
            self._python(text, place)
        elif language in ("sql", "sparksql"):
            self._sql(text, place)
        elif language in ("sh", "bash"):
            scripts.read_shell(self._project, text, place)
        elif language == "fs":
            self._project.add(place, "blocker", "databricks", "%fs exists only on Databricks.", "Use a storage client.")
        elif language in ("scala", "r") and self._is_spark and text.strip():
            message = f"This cell is in {language.capitalize()}, which sparkc cannot run; its code is not checked."
            self._project.add(place, "blocker", "language", message, "Port it to Python or SQL.")
        elif language not in TEXT_MAGICS and self._is_spark and text.strip():
            self._project.add(place, "unchecked", "language", f"A cell of the kind {language} is not checked.")

    def _sql(self, text: str, place: Place) -> None:
        if self._is_spark:  # else it is for the database of a SQL extension
            self._project.use("sql", place, re.sub(r"\{\{?\w+\}\}?|\$\w+", HOLE, text.replace("${", "{")))

    def _python(self, text: str, place: Place) -> None:
        def replace(magic: re.Match[str]) -> str:
            at = place._replace(line=place.line + text.count("\n", 0, magic.start()))
            name, _, rest = magic[3].partition(" ")
            if name in ("pip", "conda"):
                versions.read_line(self._project, rest, at)
            elif magic[2] == "!":
                scripts.read_shell(self._project, magic[3], at)
            elif name == "sql":
                self._sql(rest, at)
            return magic[1] + (rest if name == "time" else "pass")

        self._module.read(text if _is_python(text) else LINE_MAGIC.sub(replace, text), place)


def _is_python(text: str) -> bool:
    """A line of a string may begin with % or ! too."""
    try:
        return not LINE_MAGIC.search(text) or bool(ast.parse(text))
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return False


def read_databricks(project: Project, text: str, path: str) -> None:
    """Lines are those of the file."""
    comment = text.partition(" ")[0]
    notebook = _Notebook(project, path, LANGUAGES[comment], is_spark=True, is_databricks=True)
    line = 1
    for number, cell in enumerate(re.split(rf"(?m)^{comment} COMMAND -+$", text), 1):
        code = re.sub(rf"(?m)^{comment} (MAGIC ?|DBTITLE.*|Databricks notebook source.*)", "", cell)
        blank = len(code) - len(code.lstrip("\n"))
        notebook.cell(code[blank:], Place(path, number, line + blank))
        line += cell.count("\n")


def read_jupyter(project: Project, text: str, path: str) -> None:
    """Lines are those of the cell."""
    try:
        document = json.loads(text)
        metadata = document.get("metadata", {})
        databricks = metadata.get("application/vnd.databricks.v1+notebook")
        language = str((databricks or metadata.get("kernelspec", {})).get("language") or "python").lower()
        cells = ["".join(cell["source"]) if cell["cell_type"] == "code" else "" for cell in document["cells"]]
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        project.add(Place(path), "unchecked", "file", "This is not a notebook in Jupyter's format 4.")
        return
    is_spark = bool(databricks) or any("spark" in cell.lower() for cell in cells)
    notebook = _Notebook(project, path, language, is_spark, is_databricks=bool(databricks))
    for number, cell in enumerate(cells, 1):
        notebook.cell(cell.replace("\r\n", "\n"), Place(path, number, 1))
