"""`DataFrame._jdf`, and its plans."""

from __future__ import annotations

import re
from typing import Any

from sparkc.base.java_object import JavaObject

from .data_types import DataType
from .wrapper import Wrapper, names

SIZE = re.compile(r", Statistics\(sizeInBytes=([\d.]+) (\w)\w*, rowCount=[^)]*\)$", re.MULTILINE)
EXPLAIN = "Use toString(), or df.explain()."


class Dataset(Wrapper):
    _java_name = "org.apache.spark.sql.Dataset"
    _remedy = "Use the methods of the DataFrame itself."
    _same = names("columns count createOrReplaceTempView createTempView inputFiles isEmpty isLocal isStreaming")

    def showString(self, numRows: int, truncate: int = 20, vertical: bool = False) -> str:
        return str(self._python._show_string(numRows, truncate, vertical))

    def schema(self) -> DataType:
        return DataType(self._python.schema)

    def queryExecution(self) -> QueryExecution:
        return QueryExecution(self._python)

    def logicalPlan(self) -> Plan:
        return self.queryExecution().analyzed()

    def sparkSession(self) -> Any:
        from .spark_session import SparkSession

        return SparkSession(self._python.sparkSession)

    def rdd(self) -> RDD:
        return RDD(self._python)

    toJavaRDD = javaRDD = rdd

    def toDF(self) -> Dataset:
        return self

    def limit(self, n: int) -> Dataset:
        return Dataset(self._python.limit(n))

    def toString(self) -> str:
        fields = [f"{name}: {kind}" for name, kind in self._python.dtypes]
        more = len(fields) - 2
        return f"[{', '.join(fields[:2])}" + (f" ... {more} more field{'s' * (more > 1)}]" if more > 0 else "]")


class RDD(Wrapper):
    """Of a DataFrame's rows."""

    _java_name = "org.apache.spark.rdd.RDD"
    _remedy = "Use df.rdd."
    _same = names("count isEmpty")

    def getNumPartitions(self) -> int:
        return int(self._python.rdd.getNumPartitions())

    def id(self) -> int:
        return int(self._python.rdd.id())

    def rdd(self) -> RDD:
        return self

    toJavaRDD = rdd

    def cache(self) -> RDD:
        """The DataFrame that is made of it keeps its rows in any case."""
        return self

    def _to_dataframe(self, session: Any, schema: Any) -> Any:
        from sparkc.sql.dataframe import as_rdd

        if schema == self._python.schema and session is self._python._session:
            return as_rdd(self._python).toDF(*schema.names)  # whose columns are new ones
        return session.createDataFrame(self._python.rdd, schema)


class Statistics(JavaObject):
    _java_name = "org.apache.spark.sql.catalyst.plans.logical.Statistics"
    _remedy = "Use df.explain('cost')."

    def __init__(self, explained: str) -> None:
        self._found = next(SIZE.finditer(explained))

    def sizeInBytes(self) -> int:
        """Rounded as in the text."""
        return round(float(self._found[1]) * (1 << 10 * "BKMGTPE".index(self._found[2])))

    def toString(self) -> str:
        return self._found[0].removeprefix(", ")


class Plan(Wrapper):
    _java_name = "org.apache.spark.sql.catalyst.plans.QueryPlan"
    _remedy = EXPLAIN

    def __init__(self, df: Any, section: str) -> None:
        super().__init__(df)
        self._section = section

    def toString(self) -> str:
        text: str = self._python._explain_string(mode="extended").partition(f"== {self._section} Plan ==\n")[2]
        return text.partition("\n\n== ")[0].rstrip("\n") + "\n"

    treeString = toString

    def schema(self) -> DataType:
        return DataType(self._python.schema)

    def stats(self) -> Statistics:
        return Statistics(self._python._explain_string(mode="cost"))


class QueryExecution(Wrapper):
    _java_name = "org.apache.spark.sql.execution.QueryExecution"
    _remedy = EXPLAIN

    def explainString(self, mode: str) -> str:
        return str(self._python._explain_string(mode=mode))

    def toString(self) -> str:
        return self.explainString("extended")

    def simpleString(self) -> str:
        return self.explainString("simple")

    def stringWithStats(self) -> str:
        return self.explainString("cost")

    def logical(self) -> Plan:
        """The engine analyzes a plan as it builds it."""
        return Plan(self._python, "Parsed Logical")

    def optimizedPlan(self) -> Plan:
        return Plan(self._python, "Optimized Logical")

    def executedPlan(self) -> Plan:
        return Plan(self._python, "Physical")

    analyzed, sparkPlan = logical, executedPlan

    def mode(self) -> str:
        """Of CommandExecutionMode: commands have run by the time that they have a DataFrame."""
        return "ALL"


class ExplainMode(JavaObject):
    _remedy = EXPLAIN
    fromString = staticmethod(str.lower)


class PythonSQLUtils(JavaObject):
    explainString = staticmethod(QueryExecution.explainString)
