"""The Java classes that have an implementation, and what replaces the others."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

# The Java name, and the module of this package with the class in it.
CLASSES = {
    "java.io.BufferedInputStream": "streams.InputStream",
    "java.io.BufferedOutputStream": "streams.OutputStream",
    "java.io.BufferedReader": "readers.buffered",
    "java.io.BufferedWriter": "readers.buffered",
    "java.io.ByteArrayInputStream": "streams.ByteArrayInputStream",
    "java.io.ByteArrayOutputStream": "streams.ByteArrayOutputStream",
    "java.io.DataInputStream": "streams.InputStream",
    "java.io.DataOutputStream": "streams.OutputStream",
    "java.io.File": "file.File",
    "java.io.FileInputStream": "streams.FileInputStream",
    "java.io.FileOutputStream": "streams.FileOutputStream",
    "java.io.InputStreamReader": "readers.Reader",
    "java.io.OutputStreamWriter": "readers.Writer",
    "java.io.PrintWriter": "readers.print_writer",
    "java.lang.Double": "text.Double",
    "java.lang.Integer": "text.Integer",
    "java.lang.Long": "text.Long",
    "java.lang.Object": "values.JavaObject",
    "java.lang.Runtime": "utilities.Runtime",
    "java.lang.String": "text.String",
    "java.lang.System": "system.System",
    "java.lang.Thread": "utilities.Thread",
    "java.net.URI": "uri.URI",
    "java.nio.charset.Charset": "text.Charset",
    "java.nio.charset.StandardCharsets": "text.StandardCharsets",
    "java.util.ArrayList": "containers.ArrayList",
    "java.util.Arrays": "containers.Arrays",
    "java.util.HashMap": "containers.HashMap",
    "java.util.HashSet": "containers.HashSet",
    "java.util.LinkedHashMap": "containers.HashMap",
    "java.util.LinkedList": "containers.ArrayList",
    "java.util.Properties": "containers.Properties",
    "java.util.TimeZone": "utilities.TimeZone",
    "java.util.UUID": "utilities.UUID",
    "java.util.stream.Collectors": "readers.Collectors",
    "org.apache.commons.io.IOUtils": "readers.IOUtils",
    "org.apache.hadoop.conf.Configuration": "hadoop.configuration.Configuration",
    "org.apache.hadoop.fs.ChecksumFileSystem": "hadoop.file_system.FileSystem",
    "org.apache.hadoop.fs.FileStatus": "hadoop.status.FileStatus",
    "org.apache.hadoop.fs.FileSystem": "hadoop.file_system.FileSystem",
    "org.apache.hadoop.fs.FileUtil": "hadoop.tools.FileUtil",
    "org.apache.hadoop.fs.GlobFilter": "hadoop.globs.GlobFilter",
    "org.apache.hadoop.fs.LocalFileSystem": "hadoop.file_system.FileSystem",
    "org.apache.hadoop.fs.Path": "hadoop.path.Path",
    "org.apache.hadoop.fs.RawLocalFileSystem": "hadoop.file_system.FileSystem",
    "org.apache.hadoop.fs.permission.FsPermission": "hadoop.status.FsPermission",
    "org.apache.hadoop.fs.s3a.S3AFileSystem": "hadoop.file_system.FileSystem",
    "org.apache.hadoop.hdfs.DistributedFileSystem": "hadoop.file_system.FileSystem",
    "org.apache.hadoop.io.IOUtils": "hadoop.tools.IOUtils",
    "org.apache.hadoop.security.UserGroupInformation": "hadoop.tools.UserGroupInformation",
    "org.apache.hadoop.util.VersionInfo": "hadoop.tools.VersionInfo",
    "org.apache.log4j.Level": "log4j.Level",
    "org.apache.log4j.LogManager": "log4j.LogManager",
    "org.apache.log4j.Logger": "log4j.LogManager",
    "org.apache.logging.log4j.Level": "log4j.Level",
    "org.apache.logging.log4j.LogManager": "log4j.LogManager2",
    "org.apache.logging.log4j.core.config.Configurator": "log4j.Configurator",
    "org.apache.spark.api.python.PythonUtils": "functions.PythonUtils",
    "org.apache.spark.sql.SparkSession": "spark_session.SparkSession",
    "org.apache.spark.sql.api.python.PythonSQLUtils": "dataset.PythonSQLUtils",
    "org.apache.spark.sql.catalyst.analysis.AnsiTypeCoercion": "catalyst.AnsiTypeCoercion",
    "org.apache.spark.sql.catalyst.analysis.TypeCoercion": "catalyst.TypeCoercion",
    "org.apache.spark.sql.execution.ExplainMode": "dataset.ExplainMode",
    "org.apache.spark.sql.functions": "functions.functions",
    "org.apache.spark.sql.internal.SQLConf": "spark_session.SQLConf",
    "org.apache.spark.sql.types.DataType": "data_types.DataType",
    "org.apache.spark.sql.types.StructType": "data_types.DataType",
    "org.slf4j.LoggerFactory": "log4j.LoggerFactory",
    "py4j.reflection.TypeUtil": "utilities.TypeUtil",
    "scala.io.Source": "readers.Source",
}
# By the beginning of the name: what finds the implementation of a class that is not listed above, or returns None.
FINDERS: dict[str, Callable[[str], Any]] = {}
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
    "java.sql.": "Use format('jdbc'), or the database's Python driver, such as psycopg, PyMySQL or pyodbc.",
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
    "org.apache.hadoop.": "Use the Hadoop classes that docs/pyspark.md lists, or the store's Python client.",
    "org.apache.spark.sql.delta.": "Use delta.tables.DeltaTable or Delta's SQL commands.",
    "org.apache.spark.ml": "Use pyspark.ml.",
    "org.apache.spark.": "Use the Python API of PySpark.",
    "io.delta.": "Use delta.tables.DeltaTable or Delta's SQL commands.",
    "com.amazonaws.": "Use boto3.",
    "software.amazon.": "Use boto3.",
    "net.snowflake.": "Use snowflake-connector-python.",
}


def remedy_for(name: str) -> str:
    otherwise = "Code in a JAR cannot run: port it to Python or SQL. docs/pyspark.md lists the available classes."
    return next((remedy for prefix, remedy in REMEDIES.items() if name.startswith(prefix)), otherwise)
