"""Which members and calls of a Python program are Spark's, and what they use."""

from __future__ import annotations

import re
from collections.abc import Sequence

from . import libraries, scripts
from .jvm import CALL, Jvm
from .project import HOLE, Place, Project, Use
from .values import Call, Chain, Items, Mapping, Source, Text, Value, formatted, text_of

SESSION = re.compile(r"(?i)(.*_)?(spark(_?sess(ion)?)?\d*|(sql|hive)_?(context|ctx))")
MAKES_SESSION = ("getOrCreate", "newSession", "getActiveSession", "active", "create")
READERS_AND_WRITERS = {"read": False, "write": False, "readStream": True, "writeStream": True}
FORMAT_METHODS = ("csv", "jdbc", "json", "orc", "parquet", "text", "xml")
ENDS_SOURCE = ("load", "save", "start", "saveAsTable", "toTable", "table", "insertInto")
NOT_OPTIONS = ("path", "paths", "schema", "format", "partitionBy", "name", "mode", "outputMode", "queryName")
SETTERS = ("config", "set", "setConf", "setIfMissing", "setSystemProperty")
PATH_METHODS = ("textFile", "wholeTextFiles", "binaryFiles", "saveAsTextFile", "setCheckpointDir")
JAVA_FUNCTIONS = ("registerJavaFunction", "registerJavaUDAF")


class Rules:
    def __init__(self, project: Project, path: str, is_spark: bool) -> None:
        self._project, self._path = project, path
        self._jvm = Jvm(project.tables)
        self._java_imports: list[str] = []
        self._is_spark = is_spark  # the file mentions it
        self._reported: set[str] = set()
        self.cell = 0
        self.guards = 0  # `try` statements around this code that go on after an error

    def _place(self, line: int) -> Place:
        return Place(self._path, self.cell, line)

    def _refuse(self, line: int, rule: str, message: str, remedy: str) -> None:
        if self.guards and rule != "api":  # libraries probe for their platform, and then take another path
            self._project.add(self._place(line), "warning", rule, f"{message} The code catches the error.", remedy)
        else:
            self._project.add(self._place(line), "blocker", rule, message, remedy)

    def _use(self, kind: str, text: Text, *more: str, is_certain: bool = True) -> None:
        place = Place(self._path, text.cell, text.line)
        self._project.uses.append(Use(kind, place, (text.value, *more), is_certain, text.last_line))

    def _text(self, value: Value, line: int) -> Text:
        return value if isinstance(value, Text) else Text(HOLE, line, line, self.cell)

    # ---- whose it is ----

    def names_session(self, name: str) -> bool:
        return bool(SESSION.fullmatch(name))

    def is_session(self, names: Sequence[str]) -> bool:
        words = [name for name in names if name != CALL]
        is_made = words[-1] in MAKES_SESSION and any(map(self.names_session, words))
        return is_made or self.names_session(words[-1])

    def _comes_from_spark(self, chain: Chain) -> bool:
        if chain.is_import and chain.names[0] in libraries.OTHER_DATAFRAMES:
            return False
        if chain.names[:2] == ("pyspark", "pandas") or any(name in libraries.LEAVES_SPARK for name in chain.names):
            return False
        return chain.names[0] == "pyspark" or any(map(self.names_session, chain.names))

    def _may_be_spark(self, chain: Chain) -> bool:
        return self._comes_from_spark(chain) or (self._is_spark and not chain.is_import)

    # ---- names ----

    def imported(self, dotted: str, line: int) -> None:
        if refusal := libraries.refusal_of_import(dotted):
            self._refuse_once(line, "library", *refusal)
        elif dotted.startswith("pyspark.dbutils"):
            self.undefined("dbutils", line)
        elif libraries.is_of_pipelines(dotted.split(".")):
            self._refuse_once(line, "pipelines", *libraries.PIPELINES)

    def undefined(self, name: str, line: int) -> None:
        if name == "dbutils":
            self._refuse_once(line, "databricks", *libraries.DBUTILS)

    def _refuse_once(self, line: int, rule: str, message: str, remedy: str) -> None:
        if message not in self._reported:
            self._reported.add(message)
            self._refuse(line, rule, message, remedy)

    def _passed_dbutils(self, chain: Chain, line: int) -> None:
        """An argument, a member or a function's result may be a substitute, or come from Databricks' SDK."""
        owner = next((name for name in reversed(chain.names[:-1]) if name != CALL), "")
        message, remedy = libraries.DBUTILS
        if "dbutils" in owner.lower() and self._reported.isdisjoint((message, "passed dbutils")):
            self._reported.add("passed dbutils")
            self._project.add(self._place(line), "warning", "databricks", f"{message} This seems to use it.", remedy)

    def member(self, chain: Chain, line: int) -> Chain:
        """For each new member or call at the end of a chain."""
        if refusal := self._jvm.refusal(chain.names, self._java_imports):
            self._refuse(
                line, "jvm", f"`{refusal.name}` requires Spark's JVM, which sparkc does not run.", refusal.remedy
            )
            return Chain(("?",))
        name = chain.names[-1]
        if chain.is_import and libraries.is_of_pipelines(chain.names):
            self._refuse_once(line, "pipelines", *libraries.PIPELINES)
        elif name in libraries.DBUTILS_PARTS:
            self._passed_dbutils(chain, line)
        if name in READERS_AND_WRITERS and not (chain.is_import and chain.names[0] in libraries.OTHER_DATAFRAMES):
            return chain._replace(source=Source(READERS_AND_WRITERS[name]))
        return chain

    # ---- calls ----

    def call(self, call: Call) -> Chain:
        chain = call.callee
        self._mentions(call)
        self._refused_by_engine(call)
        if chain.source:
            is_method = chain.names[-1] in READERS_AND_WRITERS  # of a file or a model
            return chain._replace(source=None if is_method else self._source(call, chain.source))
        if len(chain.names) > 1:
            self._sql(call)
            self._settings(call)
            self._registration(call)
            self._refused_method(call)
            self._library(call)
            self._stateful_query(call)
        self._reflection(call)
        return chain

    def _mentions(self, call: Call) -> None:
        for value in call.arguments:
            if isinstance(value, Text) and self._is_spark and value.value.endswith(".sql"):
                self._project.spark_sql_files.add(value.value.rpartition("/")[2])
            elif isinstance(value, Items) and value.values and scripts.is_launcher(text_of(value.values[0])):
                scripts.read_command(self._project, [(text_of(v), self._place(call.line)) for v in value.values])

    def _sql(self, call: Call) -> None:
        chain, name = call.callee, call.callee.names[-1]
        is_function = chain.names[0] == "pyspark" and chain.names[-2] in ("functions", "builtin")
        if name == "sql":
            is_certain = self.is_session(chain.names[:-1])
            if is_certain or (self._is_spark and not chain.is_import and isinstance(call.get(0), Text)):
                text = self._text(call.get(0, "sqlQuery"), call.line)
                if call.keywords.keys() - {"args", "sqlQuery"}:  # PySpark formats it
                    text = formatted(text, [], {})
                self._use("sql", text, is_certain=is_certain)
        elif name == "expr" and is_function:
            self._use("expression", self._text(call.get(0, "str"), call.line))
        elif name in ("call_function", "call_udf") and is_function:
            self._use("call", self._text(call.get(0), call.line))
        elif name == "selectExpr":
            first = call.get(0)
            for value in first.values if isinstance(first, Items) else call.arguments:
                self._use("expression", self._text(value, call.line))
        elif name in ("filter", "where") and self._may_be_spark(chain) and len(call.arguments) == 1:
            if isinstance(condition := call.get(0), Text):
                self._use("expression", condition, is_certain=self._comes_from_spark(chain))
        elif name == "table" and self.is_session(chain.names[:-1]):
            self._table(call.get(0, "tableName"))

    def _table(self, name: Value) -> None:
        if isinstance(name, Text) and name.value.count(".") > 1:
            self._use("sql", name._replace(value=f"TABLE {name.value}"))

    def _source(self, call: Call, source: Source) -> Source | None:
        name, first = call.callee.names[-1], call.get(0)
        if not self._is_spark and name in FORMAT_METHODS:
            return None
        given = [(k, value) for k, value in call.keywords.items() if k not in NOT_OPTIONS]
        keywords = [(Text(k, call.line, call.line, self.cell), text_of(value)) for k, value in given]
        chosen = call.keywords.get("format")
        if name == "format":
            chosen = self._text(call.get(0, "source"), call.line)
        elif name in FORMAT_METHODS:
            chosen = Text(name, call.line, call.line, self.cell)
        elif name in ("load", "save", "saveAsTable"):
            chosen = chosen or call.get(1)
        if isinstance(chosen, Text):
            self._use("source", chosen)
            source = source._replace(format=chosen.value)
        if name == "option" and isinstance(key := call.get(0, "key"), Text):
            source = source._replace(options=(*source.options, (key, text_of(call.get(1, "value")))))
            if key.value in ("path", "checkpointLocation"):
                self._path_use(call.get(1, "value"))
        elif name == "options" or name in FORMAT_METHODS or name in ("load", "save"):
            source = source._replace(options=(*source.options, *keywords))
        if source.format:
            for option, value in source.options:
                self._use("option_value", option, source.format, value)
                if not source.is_stream:  # a stream takes options of its own before the format sees them
                    self._use("option", option, source.format)
            source = source._replace(options=())
        if name in ("saveAsTable", "toTable", "table", "insertInto"):
            self._table(first)
        elif name in ENDS_SOURCE or (name in FORMAT_METHODS and name != "jdbc"):
            self._path_use(call.get(0, "path"))
        return None if name in ENDS_SOURCE or name in FORMAT_METHODS else source

    def _path_use(self, value: Value) -> None:
        for path in value.values if isinstance(value, Items) else [value]:
            if isinstance(path, Text):
                self._use("path", path)

    # ---- settings ----

    def _setting(self, key: Value, value: Value) -> None:
        if isinstance(key, Text) and key.value.startswith("spark."):
            self._use("setting", key, text_of(value))

    def maybe_settings(self, pairs: Value) -> None:
        if isinstance(pairs, Mapping) and self._is_spark:
            for key, value in pairs.pairs:
                self._setting(key, value)
        for pair in pairs.values if isinstance(pairs, Items) else ():
            if isinstance(pair, Items) and len(pair.values) == 2:
                self._setting(*pair.values)

    def _settings(self, call: Call) -> None:
        name = call.callee.names[-1]
        if name in SETTERS:
            self._setting(call.get(0, "key"), call.get(1, "value"))
        if name in ("config", "setAll"):
            self.maybe_settings(call.get(0, "pairs") or call.keywords.get("map"))
        if call.callee.names[:2] == ("pyspark", "pipelines"):
            self.maybe_settings(call.keywords.get("spark_conf"))
            chosen = call.get(1, "format") if call.callee.names[-1] == "create_sink" else call.keywords.get("format")
            if isinstance(chosen, Text):
                self._use("source", chosen)
        if name in ("SparkSubmitOperator", "SparkSqlOperator"):
            self.maybe_settings(call.keywords.get("conf"))

    def item_set(self, key: Value, value: Value) -> None:
        if text_of(key) == "PYSPARK_SUBMIT_ARGS" and isinstance(value, Text):
            scripts.read_shell(self._project, f"pyspark {value.value}", self._place(value.line))

    # ---- the rest ----

    def _registration(self, call: Call) -> None:
        owner, name = call.callee.names[-2:]
        if name == "registerJavaFunction":
            self._project.use("required_jar", self._place(call.line), HOLE)
        if name in JAVA_FUNCTIONS or name == "registerFunction" or (name == "register" and owner in ("udf", "udtf")):
            self._project.functions.add(text_of(call.get(0, "name")).lower())
        elif name == "register" and owner == "dataSource":
            cls = call.get(0, "dataSource")
            self._project.registered_classes.add(cls.names[-1] if isinstance(cls, Chain) else HOLE)

    def _refused_by_engine(self, call: Call) -> None:
        *before, name = call.callee.names
        for row in self._project.engine.refused_calls:
            if name != row["name"] or not (before and self._may_be_spark(call.callee)):
                continue
            has_owner = not row["owner"] or not set(row["owner"].split("|")).isdisjoint(before)
            if has_owner and (not row["detail"] or row["detail"] in call.keywords):
                self._refuse(call.line, "api", f"This is not supported: {row['feature']}.", "")

    def _refused_method(self, call: Call) -> None:
        chain, name = call.callee, call.callee.names[-1]
        if chain.names[0] != "pyspark" and not self._may_be_spark(chain):
            return
        if name in PATH_METHODS:
            self._path_use(call.get(0))
        if name not in self._project.tables.refused_methods:
            return
        owner, remedy = self._project.tables.refused_methods[name]
        is_its_own = owner in ("RDD", "SparkContext") or owner.lower() in map(str.lower, chain.names)
        if is_its_own and not any(word.startswith("_j") for word in chain.names):
            self._refuse(call.line, "api", f"sparkc does not support {owner}.{name}.", remedy)

    def _library(self, call: Call) -> None:
        names = call.callee.names
        if names[0] != "pyspark":
            return
        elif refusal := libraries.refusal_of_call(self._project.tables, names):
            self._refuse(call.line, "api", *refusal)
        elif cls := libraries.ml_class(names):
            self._project.use("ml", self._place(call.line), cls)

    def _stateful_query(self, call: Call) -> None:
        *before, name = call.callee.names
        other = call.get(0)
        joins_stream = name == "join" and isinstance(other, Chain) and "readStream" in other.names
        is_of_stream = "readStream" in before and (name in libraries.KEEPS_STATE_OF_STREAM or joins_stream)
        if (
            is_of_stream or (name in libraries.KEEPS_STATE and self._may_be_spark(call.callee))
        ) and "state" not in self._reported:
            self._reported.add("state")
            self._project.add(self._place(call.line), "warning", "state", *libraries.STATEFUL_QUERY)

    def _reflection(self, call: Call) -> None:
        name, owner, member = call.callee.names[-1], call.get(0), call.get(1)
        if name == "java_import" and isinstance(member, Text):
            self._java_imports.append(member.value)
        elif name == "getattr" and len(call.arguments) == 2 and isinstance(owner, Chain) and "_jvm" in owner.names:
            if HOLE in text_of(member):
                self._project.add(self._place(call.line), "unchecked", "jvm", "The name of a JVM class is computed.")
            else:
                self.member(Chain((*owner.names, *text_of(member).split(".")[:32])), call.line)
