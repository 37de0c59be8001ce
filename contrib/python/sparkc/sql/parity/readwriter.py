"""Readers and writers."""

from __future__ import annotations

from typing import Any

from pyspark.sql.connect.readwriter import DataFrameReader
from pyspark.sql.connect.streaming.readwriter import DataStreamReader, DataStreamWriter
from sparkc_shared import versions

from sparkc.base import call_site
from sparkc.base.errors import as_classic, error

from .support import Method, spread

MODES = {"default": "error", "errorifexists": "error"}


def _options_of(owner: Any) -> Any:
    if isinstance(owner, (DataFrameReader, DataStreamReader)):
        return owner._options
    return (owner._write_proto if isinstance(owner, DataStreamWriter) else owner._write).options


def option(stock: Method, owner: Any, key: str, value: Any) -> Any:
    """The last spelling of a key wins, and the protocol's maps have no order."""
    if value is None and not (versions.IS_SPARK_3 and isinstance(owner, DataFrameReader)):  # there it unsets the key
        return owner
    options = _options_of(owner)
    for other in [each for each in options if each.lower() == key.lower()]:
        del options[other]
    return owner if value is None else stock(key, value)


def load(stock: Method, reader: Any, /, path: Any = None, *args: Any, **options: Any) -> Any:
    return stock(list(path) if isinstance(path, tuple) else path, *args, **options)


def set_schema(stock: Method, reader: Any, schema: Any) -> Any:
    if isinstance(schema, str) and schema and not schema.lstrip().startswith("{"):
        reader._client._parse_ddl(schema)  # a mistake raises here
    return stock(schema)


def read_table(stock: Method, reader: Any, tableName: str) -> Any:
    if reader._schema:
        call_site.warn(f"The reader's schema is ignored: the table {tableName} has its own.")
    return stock(tableName)


def set_mode(stock: Method, writer: Any, saveMode: str | None) -> Any:
    if saveMode and saveMode.lower() not in (*MODES, "append", "error", "ignore", "overwrite"):
        message = f"The save mode '{saveMode}' is not one of append, overwrite, ignore and error."
        raise as_classic(error("PySparkValueError", "INVALID_SAVE_MODE", message), "AnalysisException")
    return stock(saveMode and MODES.get(saveMode.lower(), saveMode))


def partition_by(stock: Method, writer: Any, *cols: Any) -> Any:
    """The client would keep the caller's list. Generic writers pass None for no columns."""
    return stock(*(column for column in spread(cols) if column is not None))


def bucket_by(stock: Method, writer: Any, numBuckets: Any, col: Any, *cols: Any) -> Any:
    if isinstance(numBuckets, int) and numBuckets <= 0:  # the client would write no buckets
        message = f"The number of buckets must be positive, but is {numBuckets}."
        raise error("AnalysisException", "INVALID_BUCKET_COUNT", message)
    return stock(numBuckets, col, *cols)


def save(stock: Method, writer: Any, /, *args: Any, **options: Any) -> None:
    writer._write.table_name = None  # of an earlier saveAsTable, which would take the place of the path
    stock(*args, **options)
