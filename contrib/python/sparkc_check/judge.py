"""Turns uses into findings, by asking the engine. The public methods other than `run` are the kinds of uses."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Iterable

from . import dialects, java, libraries, sql
from .engine import Answer
from .project import HOLE, Project, Severity, Use

RUN_IT = "Run this part under `sparkc submit` or `pytest --sparkc`."
OTHER_SOURCE = "Use a built-in format (docs/data-sources.md), or write a Python data source."
CONNECTOR = "Name its connector in --packages or --jars, or use a built-in format (docs/data-sources.md)."
CATALOG_PREFIX = "spark.sql.catalog."
CATALOG_KIND = re.compile(re.escape(CATALOG_PREFIX) + r"([^.]+)\.(type|catalog-impl)")
CATALOG_CLASSES = (
    "org.apache.iceberg.spark.SparkCatalog",
    "io.unitycatalog.spark.UCSingleCatalog",
    "org.apache.spark.sql.execution.datasources.v2.jdbc.JDBCTableCatalog",
)
JAR_SETTINGS = ("spark.jars", "spark.jars.packages")


class Judge:
    def __init__(self, project: Project) -> None:
        self._project, self._engine = project, project.engine
        self._later: list[Use] = []
        self._catalogs: set[str] = set()
        self._keys: set[str] = set()  # of the settings that the project makes
        self._has_libraries = False  # JARs that may have data sources

    def run(self) -> None:
        """Settings come first, for they change the grammar. What SQL names comes last, for SQL also defines."""
        project = self._project
        project.data_sources |= {name.lower() for name in project.source_classes.values()}
        if project.registered_classes - project.source_classes.keys():
            project.data_sources.add(HOLE)
        for use in sorted(dict.fromkeys(project.uses), key=lambda use: use.kind not in ("setting", "required_jar")):
            getattr(self, use.kind)(use, *use.words)
        for use in self._later:
            getattr(self, use.kind)(use, *use.words)
        self._summarize_other_dialects()

    def _add(self, use: Use, severity: Severity, rule: str, message: str, remedy: str = "") -> None:
        if severity == "blocker" and not use.is_certain:
            severity, message = "unchecked", f"If this is meant for Spark: {message}"
        self._project.add(use.place, severity, rule, message, remedy)

    def _relay(self, use: Use, rule: str, answer: Answer, remedy: str = "") -> None:
        for item in answer:
            if item["kind"] == "error":
                self._add(use, "blocker", rule, item["message"], remedy)
            elif item["kind"] == "warning":
                self._add(use, "warning", rule, item["message"])

    # ---- SQL ----

    def _statements(self, use: Use, statements: Iterable[sql.Statement]) -> None:
        for statement in statements:
            for item in statement.items:
                line = use.place.line + item["line"]
                place = use.place._replace(line=min(line, use.last_line or line))
                part = Use(item["kind"], place, tuple(item["words"]), use.is_certain)
                if item["kind"] == "error" and statement.is_of_pipeline:
                    self._add(part._replace(is_certain=True), "blocker", "pipelines", *libraries.PIPELINES)
                elif item["kind"] == "error":
                    self._sql_error(part, item["class"], item["message"], statement.has_holes)
                elif item["kind"] == "definition":
                    self._project.functions.add(part.words[-1].lower())
                elif item["kind"] == "setting":
                    self.setting(part, *part.words)
                else:
                    self._later.append(part)

    def _sql_error(self, use: Use, condition: str, message: str, has_holes: bool) -> None:
        is_unsupported = condition == "UNSUPPORTED_FEATURE"
        if has_holes and (HOLE in message or not is_unsupported):
            self._add(use, "unchecked", "sql", "Too much of this SQL is built at run time.", RUN_IT)
        else:
            remedy = "Rewrite it; docs/limits.md lists what is missing." if is_unsupported else "Use Spark 4's syntax."
            self._add(use, "blocker", "sql", message, remedy)

    def sql(self, use: Use, text: str) -> None:
        if text.strip(f"{HOLE} \n;") or HOLE not in text:
            self._statements(use, sql.statements(self._engine, text))
        else:
            self._add(use, "unchecked", "sql", "This SQL is built at run time.", RUN_IT)

    def sql_file(self, use: Use, text: str) -> None:
        is_certain = use.is_certain or dialects.is_for_spark(self._project, use.place.path, text)
        self.sql(use._replace(is_certain=is_certain), sql.without_placeholders(sql.without_templates(text)))

    def _summarize_other_dialects(self) -> None:
        """One finding for each file that shows no sign of Spark, however many it has."""
        files = {use.place.path for use in self._project.uses if use.kind == "sql_file"}
        seen = set()
        for finding in sorted(self._project.findings):
            if finding.place.path in files and finding.message.startswith("If this is meant for Spark"):
                self._project.findings.remove(finding)
                if finding.place.path not in seen:
                    seen.add(finding.place.path)
                    remedy = "It may be in another dialect. Name the file on the command line to check it as Spark SQL."
                    self._project.findings.add(finding._replace(rule="dialect", remedy=remedy))

    def expression(self, use: Use, text: str) -> None:
        if text.strip(f"{HOLE} "):
            self._statements(use, [sql.expression(self._engine, text)])
        elif use.is_certain and HOLE in text:
            self._add(use, "unchecked", "sql", "This SQL expression is built at run time.", RUN_IT)

    def call(self, use: Use, name: str) -> None:
        if self._engine.ask("function", name):
            self._later.append(use._replace(kind="function", words=tuple(name.split("."))))

    def function(self, use: Use, *parts: str) -> None:
        name, known = ".".join(parts), self._project.functions
        if parts[-1].lower() in known:
            return
        if HOLE in name:
            self._add(use, "unchecked", "function", "The name of a function is computed.", RUN_IT)
        elif any(HOLE in pattern and _may_match(pattern, parts[-1].lower()) for pattern in known):
            message = f"The function `{name}` is not built in; it may be one that is registered under a computed name."
            self._add(use, "unchecked", "function", message, RUN_IT)
        else:
            message = f"The function `{name}` is not built in, and the checked files do not register it."
            self._add(use, "blocker", "function", message, "Define it in Python or SQL, or see docs/functions.md.")

    def table(self, use: Use, first: str, second: str) -> None:
        if "/" in second:
            self.source(use, first)
            self.path(use, second)

    def catalog(self, use: Use, name: str) -> None:
        if HOLE not in name and name not in self._catalogs:
            message = f"The checked files do not set `{name}` to be an Iceberg catalog, a Unity Catalog or a database."
            remedy = f"Set spark.sql.catalog.{name}, or name tables as schema.table or by their path."
            # In a named catalog, it may be the first part of a nested namespace. A JAR may have a plug-in.
            is_open = self._catalogs or (self._has_libraries and CATALOG_PREFIX + name in self._keys)
            self._add(use, "unchecked" if is_open else "blocker", "catalog", message, remedy)

    def jar(self, use: Use, path: str) -> None:
        self._package(use, "spark.jars", path)

    def jar_file(self, use: Use, path: str) -> None:
        if not self._is_built_in("spark.jars", os.path.basename(path)):
            try:
                java.read_jar(self._project, path)
            except OSError as error:
                self._add(use, "unchecked", "file", f"It cannot be read: {error.strerror}.")

    def required_jar(self, use: Use, uri: str) -> None:
        """It may be relative to the working directory or to the file that names it, or lie elsewhere in the project."""
        java.require_runtime(self._project, use.place)
        path = re.sub(r"^file:(//)?", "", uri)
        if not self._is_built_in("spark.jars", path) and not libraries.refusal_of_jar(os.path.basename(path)):
            self._has_libraries = True
        if HOLE in path or re.match(r"[A-Za-z][\w+.-]+:", path) or self._is_built_in("spark.jars", path):
            return
        places = path, os.path.join(os.path.dirname(use.place.path), path)
        if not any(map(glob.glob, places)) and os.path.basename(path) not in self._project.jars:
            self._add(use, "blocker", "jar", f"The JAR {path} does not exist.", "Correct its path, or build it first.")

    def archive(self, use: Use, path: str) -> None:
        self._add(use, "warning", "sql", f"ADD ARCHIVE {path} has no effect.", "Unpack it, and use ADD FILE.")

    # ---- data ----

    def source(self, use: Use, name: str, *options: str) -> None:
        known = self._project.data_sources
        if HOLE in name:
            self._add(use, "unchecked", "source", "The name of a data source is computed.", RUN_IT)
        elif name.lower() not in known:
            answer = self._engine.ask("source", name, *[option for option in options[:1000] if HOLE not in option])
            is_unknown = any(item.get("class") == "DATA_SOURCE_NOT_FOUND" for item in answer)
            if is_unknown and any(HOLE in pattern for pattern in known):
                message = f"The data source {name} is not built in; it may be one that the project registers."
                self._add(use, "unchecked", "source", message, RUN_IT)
            elif is_unknown:
                self._source_in_jar(use, name)
            else:
                self._relay(use, "source", answer, OTHER_SOURCE)

    def _source_in_jar(self, use: Use, name: str) -> None:
        is_extension = libraries.PLANNER_EXTENSIONS.search(name)
        if self._has_libraries and not is_extension:
            java.require_runtime(self._project, use.place)
            message = f"The data source {name} is not built in; it may be in one of the project's JARs or packages."
            self._add(use, "unchecked", "source", message, RUN_IT)
        else:
            remedy = OTHER_SOURCE if is_extension else CONNECTOR
            self._add(use, "blocker", "source", f"sparkc has no data source {name}.", remedy)

    def option(self, use: Use, name: str, format_name: str) -> None:
        if HOLE not in name and format_name.lower() not in self._project.data_sources:
            answer = self._engine.ask("source", format_name, name)
            self._relay(use, "option", [item for item in answer if item["kind"] == "warning"])

    def option_value(self, use: Use, name: str, format_name: str, value: str) -> None:
        for item in self._engine.ask("option", format_name, name, value):
            self._add(use, "unchecked" if HOLE in value else "blocker", "option", item["message"])

    def refused(self, use: Use, message: str) -> None:
        self._add(use, "unchecked" if HOLE in message else "blocker", "sql", message)

    def path(self, use: Use, path: str) -> None:
        if scheme := re.match(r"([A-Za-z][\w+.-]+):/", path):
            self._relay(use, "path", self._engine.ask("scheme", scheme[1]), "Use a file system of docs/storage.md.")

    # ---- the rest ----

    def setting(self, use: Use, key: str, value: str) -> None:
        self._keys.add(key)
        if key.startswith(CATALOG_PREFIX) and value in CATALOG_CLASSES:
            self._catalogs.add(key[len(CATALOG_PREFIX) :])
        if HOLE in key:
            self._add(use, "unchecked", "setting", f"The name of the setting {key} is computed.")
        elif key in JAR_SETTINGS:
            for item in filter(None, map(str.strip, value.split(","))):
                self._package(use, key, item)
        elif HOLE in value:
            self._relay(use, "setting", self._engine.ask("key", key))
        elif (kind := CATALOG_KIND.fullmatch(key)) and self._engine.ask("setting", key, value):
            message = f"The catalog `{kind[1]}` cannot be of the kind {value}."
            self._add(use, "blocker", "catalog", message, "Use a kind of docs/iceberg.md.")
        else:
            self._relay(use, "setting", self._engine.ask("setting", key, value), "Correct the value.")

    def _is_built_in(self, key: str, item: str) -> bool:
        return any(answer["kind"] == "built_in" for answer in self._engine.ask("setting", key, item))

    def _package(self, use: Use, key: str, item: str) -> None:
        name = os.path.basename(item.partition("?")[0])  # the rest of a URL may have credentials
        if item == HOLE:
            self._has_libraries = True
            self._add(use, "unchecked", "jar", f"The value of {key} is computed.")
        elif self._is_built_in(key, item):
            return
        elif refusal := libraries.refusal_of_jar(name):
            self._add(use, "warning", "jar", *refusal)
        else:
            self._has_libraries = True
            if name not in self._project.jars:
                message = f"{name} is not read here. Its connectors and functions run if it is built for Scala 2.13."
                self._add(use, "unchecked", "jar", message, RUN_IT)

    def ml(self, use: Use, name: str) -> None:
        self._relay(use, "ml", self._engine.ask("ml", name), "docs/ml.md describes what is supported.")


def _may_match(pattern: str, name: str) -> bool:
    return name.startswith(pattern.partition(HOLE)[0]) and name.endswith(pattern.rpartition(HOLE)[2])
