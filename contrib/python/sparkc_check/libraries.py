"""Which parts of PySpark and of other libraries are calls to the JVM."""

from __future__ import annotations

import re
from collections.abc import Sequence

from .jvm import CALL
from .tables import Tables

OTHER_DATAFRAMES = ("pandas", "polars", "pyarrow", "duckdb", "snowflake", "dask", "ibis", "daft", "sqlframe")
LEAVES_SPARK = ("toPandas", "toArrow", "collect", "pandas_api", "rdd", "sparkContext", "SparkContext")
# Those of the names of `from module import *` that have a rule.
STARRED = {
    "pyspark.sql.functions": ("expr", "call_function", "call_udf"),
    "pyspark.streaming": ("StreamingContext",),
}
# Python packages that wrap a JAR.
WRAPPERS = {
    "awsglue": "Use a SparkSession and DataFrames in place of GlueContext and DynamicFrames.",
    "pydeequ": "Express the checks as aggregates, or use a library in Python such as pandera.",
    "sparknlp": "Call a Python library from a pandas_udf.",
    "synapse": "Use pyspark.ml or xgboost.spark.",
}
# The names of JARs, packages and formats that rely on rules in Spark's planner.
PLANNER_EXTENSIONS = re.compile(r"(?i)(?<![a-z])(hudi|sedona|geospark|rapids-4-spark|comet-spark|gluten)(?![a-z])")
OLD_SCALA = re.compile(r"_(2\.1[012])(?=[-:]|\.jar|$)")
DBUTILS = (
    "dbutils exists only on Databricks.",
    "Use Hadoop's FileSystem (docs/pyspark.md) for files, and arguments or the environment for widgets and secrets.",
)
DBUTILS_PARTS = ("credentials", "fs", "jobs", "library", "notebook", "secrets", "widgets")
PIPELINES = (
    "This is of Databricks' Delta Live Tables, and neither Spark's declarative pipelines nor sparkc's have it.",
    "Use pyspark.pipelines or Spark's SQL for pipelines (docs/pipelines.md), and filters in place of expectations.",
)
# What Databricks adds to pyspark.pipelines.
ONLY_ON_DATABRICKS = re.compile(r"expect\w*|view|read|read_stream|apply_changes\w*|create_auto_cdc_from_snapshot_flow")
# The members of Databricks' module `dlt`. The package of that name on PyPI, a loader, has none of them.
DLT_MEMBERS = re.compile(
    r"table|view|read|read_stream|expect\w*|apply_changes\w*|append_flow|create_\w*(table|flow|sink)"
)
ML_MODULES = ("classification", "clustering", "evaluation", "feature", "fpm", "recommendation", "regression")
ML_IN_PYTHON = ("OneVsRest", "Model", "Summary")  # the ends of names
KEEPS_STATE = (
    "applyInPandasWithState",
    "dropDuplicatesWithinWatermark",
    "flatMapGroupsWithState",
    "mapGroupsWithState",
    "transformWithState",
    "transformWithStateInPandas",
    "withWatermark",
)
KEEPS_STATE_OF_STREAM = ("agg", "distinct", "dropDuplicates", "drop_duplicates", "groupBy", "groupby", "limit")
STATEFUL_QUERY = (
    "This stream keeps state. sparkc imports Spark's state in its first batch, and Spark cannot read the result.",
    "Copy the checkpoint first, and try the query with --trial, as the manual's section Moving a stream says.",
)


def refusal_of_import(dotted: str) -> tuple[str, str] | None:
    root = dotted.partition(".")[0]
    if root not in WRAPPERS or dotted.startswith("awsglue.utils") or (root == "synapse" and ".ml" not in dotted):
        return None
    return f"{root} is a wrapper of JVM code, which sparkc cannot run.", WRAPPERS[root]


def refusal_of_jar(name: str) -> tuple[str, str] | None:
    """`name` is that of a file, or a Maven coordinate."""
    if PLANNER_EXTENSIONS.search(name):
        return f"{name} extends Spark's planner, which sparkc does not run.", "Keep the jobs that use it on Spark."
    if scala := OLD_SCALA.search(name):
        return f"{name} is built for Scala {scala[1]}, so its code cannot run.", "Use its build for Scala 2.13."
    return None


def is_of_pipelines(names: Sequence[str]) -> bool:
    """`names` lead from an imported package."""
    is_dlt = names[0] == "dlt" and len(names) > 1 and bool(DLT_MEMBERS.fullmatch(names[1]))
    is_spark = tuple(names[:2]) == ("pyspark", "pipelines") and len(names) > 2
    return is_dlt or (is_spark and bool(ONLY_ON_DATABRICKS.fullmatch(names[2])))


def _calls_mllib_model(names: Sequence[str], cls: str) -> bool:
    module, method = names[2], names[-1]
    if module in ("evaluation", "stat", "common") or (module == "linalg" and "distributed" not in names):
        return False
    if module == "linalg":
        return method == cls and cls.endswith("Matrix")
    if module == "util":
        return cls.endswith("Generator")
    is_transformer = method == "transform" and cls in ("Normalizer", "ElementwiseProduct")
    is_trained = method.startswith("train") and not cls.startswith("Streaming")
    return module == "random" or is_transformer or is_trained or method in ("fit", "load")


def refusal_of_call(tables: Tables, names: Sequence[str]) -> tuple[str, str] | None:
    """`names` begin with pyspark."""
    cls = next((name for name in names if name[:1].isupper()), "")
    # Only the first method counts: what follows it is a member of its result.
    if not cls or sum(name != CALL for name in names[names.index(cls) :]) > 2:
        return None
    if names[1] == "streaming" and cls == "StreamingContext" and names[-1] in (cls, "getOrCreate"):
        feature, remedy = tables.get("base.refusals", "JVM_LIBRARIES")["pyspark.streaming"]
        return f"sparkc does not support {feature}.", remedy
    if names[1] == "mllib" and len(names) > 3 and _calls_mllib_model(names, cls):
        replacements = tables.get("mllib.binding", "REPLACEMENTS")
        replacement = next((f".{text}" for part, text in replacements.items() if part in cls), "")
        return f"sparkc does not support this part of pyspark.mllib ({cls}).", f"Use pyspark.ml{replacement}."
    return None


def ml_class(names: Sequence[str]) -> str:
    """The class of the JVM that this call constructs, as in clustering.KMeans."""
    if len(names) != 4 or names[1] != "ml" or names[2] not in ML_MODULES or names[3].endswith(ML_IN_PYTHON):
        return ""
    return f"{names[2]}.{names[3]}" if names[3][0].isupper() else ""
