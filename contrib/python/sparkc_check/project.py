"""What has been found. Readers add uses, which are judged when all files have been read."""

from __future__ import annotations

from typing import Literal, NamedTuple

from .engine import Engine
from .tables import Tables

Severity = Literal["blocker", "warning", "unchecked"]
HOLE = "\ue000"  # in a text, a part that is computed at run time


class Place(NamedTuple):
    path: str
    cell: int = 0  # from 1; 0 outside of notebooks
    line: int = 0  # from 1; 0 for the whole file


class Finding(NamedTuple):
    place: Place
    severity: Severity
    rule: str
    message: str
    remedy: str


class Use(NamedTuple):
    """`kind` names a method of the judge, and `words` are its arguments."""

    kind: str
    place: Place
    words: tuple[str, ...]
    is_certain: bool = True  # that it is Spark's, and not another library's
    last_line: int = 0  # of a Python literal, whose escapes may make more lines than it has


class Project:
    def __init__(self, tables: Tables, engine: Engine) -> None:
        self.tables, self.engine = tables, engine
        self.files_read = 0
        self.named_files: set[str] = set()  # on the command line
        self.findings: set[Finding] = set()
        self.uses: list[Use] = []
        # What the project registers, in lower case. HOLE stands for names that are computed.
        self.functions: set[str] = set()
        self.data_sources: set[str] = set()
        self.source_classes: dict[str, str] = {}  # the format of each Python data source
        self.registered_classes: set[str] = set()
        self.spark_sql_files: set[str] = set()  # names that programs or commands of Spark mention
        self.jars: set[str] = set()  # the names of those among its files
        self.requires_java = False
        self.uses_dbt_spark = False

    def add(self, place: Place, severity: Severity, rule: str, message: str, remedy: str = "") -> None:
        self.findings.add(Finding(place, severity, rule, message.replace(HOLE, "{...}"), remedy))

    def use(self, kind: str, place: Place, *words: str) -> None:
        self.uses.append(Use(kind, place, words))
