"""The Java classes that have an implementation, and what replaces the others."""

from __future__ import annotations

# The Java name, and the module of this package with the class in it.
CLASSES = {
    "java.lang.System": "system.System",
    "org.apache.log4j.Level": "log4j.Level",
    "org.apache.log4j.LogManager": "log4j.LogManager",
    "org.apache.log4j.Logger": "log4j.LogManager",
    "org.apache.logging.log4j.Level": "log4j.Level",
    "org.apache.logging.log4j.LogManager": "log4j.LogManager2",
    "org.apache.logging.log4j.core.config.Configurator": "log4j.Configurator",
    "org.apache.spark.sql.SparkSession": "spark_session.SparkSession",
    "org.apache.spark.sql.api.python.PythonSQLUtils": "dataset.PythonSQLUtils",
    "org.apache.spark.sql.execution.ExplainMode": "dataset.ExplainMode",
    "org.apache.spark.sql.types.DataType": "data_types.DataType",
    "org.apache.spark.sql.types.StructType": "data_types.DataType",
    "org.slf4j.LoggerFactory": "log4j.LoggerFactory",
}
# Those of py4j and of PySpark's launch_gateway.
DEFAULT_IMPORTS = (
    "java.lang.*",
    "org.apache.spark.SparkConf",
    "org.apache.spark.api.java.*",
    "org.apache.spark.api.python.*",
    "org.apache.spark.sql.*",
    "org.apache.spark.sql.api.python.*",
)
LOGGING = "Loggers write to standard error in Spark's layout; use Python's logging for other targets and layouts."
# By the beginning of the name; the first that fits.
REMEDIES = {
    "java.sql.": "Use the database's Python driver, such as psycopg, PyMySQL or pyodbc, or spark.read.jdbc.",
    "java.time.": "Use Python's datetime and zoneinfo.",
    "java.text.": "Use Python's datetime and format.",
    "java.io.": "Use Python's io and pathlib.",
    "java.nio.": "Use Python's io and pathlib.",
    "java.": "Use Python's standard library.",
    "javax.": "Use Python's standard library.",
    "scala.": "Use Python's own values and collections.",
    "org.apache.log4j.": LOGGING,
    "org.apache.logging.": LOGGING,
    "org.slf4j.": LOGGING,
    "org.apache.hadoop.": "Use the Hadoop classes that docs/jvm.md lists, or the store's Python client.",
    "org.apache.spark.sql.delta.": "Use delta.tables.DeltaTable or Delta's SQL commands.",
    "org.apache.spark.ml": "Use pyspark.ml.",
    "org.apache.spark.": "Use the Python API of PySpark.",
    "io.delta.": "Use delta.tables.DeltaTable or Delta's SQL commands.",
    "com.amazonaws.": "Use boto3.",
    "software.amazon.": "Use boto3.",
    "net.snowflake.": "Use snowflake-connector-python.",
}


def remedy_for(name: str) -> str:
    otherwise = "Code in a JAR cannot run: port it to Python or SQL. docs/jvm.md lists the available classes."
    return next((remedy for prefix, remedy in REMEDIES.items() if name.startswith(prefix)), otherwise)
