"""`spark._jsparkSession`."""

from __future__ import annotations

from typing import Any

from pyspark import sql

from sparkc.sql.spelling import quoted

from .data_types import DataType
from .dataset import RDD, Dataset, Plan, QueryExecution
from .hadoop.configuration import Configuration, HadoopConfiguration
from .parser import Parser
from .scala import Option
from .spark_context import SparkContext
from .wrapper import Wrapper, names

CATALOG = "Use spark.catalog."


def _qualified(name: tuple[str | None, ...]) -> str | None:
    """Scala's methods take an identifier, or a database and a plain name."""
    return name[0] if len(name) == 1 else ".".join(map(quoted, filter(None, name)))


class Entry(Wrapper):
    """A database, table or column."""

    _remedy = CATALOG

    def __init__(self, python: Any) -> None:
        super().__init__(python)
        self._java_name = f"org.apache.spark.sql.catalog.{type(python).__name__}"
        self._same = (*python._fields, "database")


class Entries(Wrapper):
    _java_name = Dataset._java_name
    _remedy = CATALOG

    def collect(self) -> list[Entry]:
        return list(map(Entry, self._python))

    def count(self) -> int:
        return len(self._python)


class Catalog(Wrapper):
    _java_name = "org.apache.spark.sql.catalog.Catalog"
    _remedy = CATALOG
    _same = names("""
        cacheTable clearCache currentCatalog currentDatabase databaseExists dropGlobalTempView dropTempView isCached
        recoverPartitions refreshByPath refreshTable setCurrentCatalog setCurrentDatabase uncacheTable
    """)

    def tableExists(self, *name: str | None) -> bool:
        return bool(self._python.tableExists(_qualified(name)))

    def functionExists(self, *name: str | None) -> bool:
        return bool(self._python.functionExists(_qualified(name)))

    def getDatabase(self, name: str) -> Entry:
        return Entry(self._python.getDatabase(name))

    def getTable(self, *name: str | None) -> Entry:
        return Entry(self._python.getTable(_qualified(name)))

    def listColumns(self, *name: str | None) -> Entries:
        return Entries(self._python.listColumns(_qualified(name)))

    def listDatabases(self, *pattern: str) -> Entries:
        return Entries(self._python.listDatabases(*pattern))

    def listTables(self, *database_and_pattern: str) -> Entries:
        return Entries(self._python.listTables(*database_and_pattern))


class RuntimeConfig(Wrapper):
    _java_name = "org.apache.spark.sql.RuntimeConfig"
    _remedy = "Use spark.conf."
    _same = names("get isModifiable set unset")


class SQLConf(Wrapper):
    _java_name = "org.apache.spark.sql.internal.SQLConf"
    _remedy = RuntimeConfig._remedy

    @staticmethod
    def get() -> SQLConf:
        return SQLConf(sql.SparkSession.active().conf)

    def getConfString(self, key: str, *default: str | None) -> Any:
        return self._python.get(key, *default)

    def setConfString(self, key: str, value: str) -> None:
        self._python.set(key, value)

    def sessionLocalTimeZone(self) -> Any:
        return self.getConfString("spark.sql.session.timeZone")

    def numShufflePartitions(self) -> int:
        return int(self.getConfString("spark.sql.shuffle.partitions"))

    def caseSensitiveAnalysis(self) -> bool:
        return str(self.getConfString("spark.sql.caseSensitive")).strip().lower() == "true"


class SessionState(Wrapper):
    _java_name = "org.apache.spark.sql.internal.SessionState"
    _remedy = "Use spark.conf, spark.catalog or SQL."

    def conf(self) -> SQLConf:
        return SQLConf(self._python.conf)

    def sqlParser(self) -> Parser:
        return Parser(self._python)

    def newHadoopConf(self) -> Configuration:
        conf = Configuration(HadoopConfiguration(self._python.client.application))
        for key, value in self._python.conf.getAll.items():
            conf.set(key, value)
        return conf

    def executePlan(self, plan: Plan, mode: str = "ALL") -> QueryExecution:
        return QueryExecution(plan._python)


class CacheManager(Wrapper):
    _java_name = "org.apache.spark.sql.execution.CacheManager"
    _remedy = CATALOG
    _same = ("clearCache",)


class SharedState(Wrapper):
    _java_name = "org.apache.spark.sql.internal.SharedState"
    _remedy = "Use spark.catalog, or the REST API at sc.uiWebUrl."

    def cacheManager(self) -> CacheManager:
        return CacheManager(self._python.catalog)


class SparkSession(Wrapper):
    _java_name = "org.apache.spark.sql.SparkSession"
    _remedy = "Use the methods of the Python SparkSession."
    _same = names("stop version")
    parseDataType = staticmethod(DataType.fromJson)

    @staticmethod
    def getActiveSession() -> Option:
        session = sql.SparkSession.getActiveSession()
        return Option(session and SparkSession(session))

    @staticmethod
    def getDefaultSession() -> Option:
        session = sql.SparkSession._instantiatedSession
        return Option(session and SparkSession(session))

    def sql(self, text: str) -> Dataset:
        return Dataset(self._python.sql(text))

    def createDataFrame(self, rows: RDD, schema: DataType) -> Dataset:
        return Dataset(rows._to_dataframe(self._python, schema._python))

    def table(self, name: str) -> Dataset:
        return Dataset(self._python.table(name))

    def newSession(self) -> SparkSession:
        return SparkSession(self._python.newSession())

    def cloneSession(self) -> SparkSession:
        return SparkSession(self._python.cloneSession())

    def cleanupPythonWorkerLogs(self) -> None:
        """PySpark's test classes call it. The engine keeps no such logs."""

    def catalog(self) -> Catalog:
        return Catalog(self._python.catalog)

    def conf(self) -> RuntimeConfig:
        return RuntimeConfig(self._python.conf)

    def sessionState(self) -> SessionState:
        return SessionState(self._python)

    def sharedState(self) -> SharedState:
        return SharedState(self._python)

    def sparkContext(self) -> SparkContext:
        return SparkContext(self._python.sparkContext)
