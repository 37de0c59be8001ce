"""Readers and writers."""

from __future__ import annotations

import warnings
from typing import Any

from pyspark.sql.connect.readwriter import DataFrameReader, DataFrameWriter, DataFrameWriterV2
from pyspark.sql.connect.streaming.readwriter import DataStreamReader, DataStreamWriter

from ..errors import error
from .override import Method, override, spread

MODES = {"default": "error", "errorifexists": "error"}


def _options_of(owner: Any) -> Any:
    if isinstance(owner, (DataFrameReader, DataStreamReader)):
        return owner._options
    return (owner._write_proto if isinstance(owner, DataStreamWriter) else owner._write).options


def _option(stock: Method, owner: Any, key: str, value: Any) -> Any:
    """The last spelling of a key wins, and the protocol's maps have no order."""
    if value is None:
        return owner
    options = _options_of(owner)
    for other in [each for each in options if each.lower() == key.lower()]:
        del options[other]
    return stock(key, value)


for cls in DataFrameReader, DataFrameWriter, DataFrameWriterV2, DataStreamReader, DataStreamWriter:
    override(cls, "option")(_option)


@override(DataFrameReader, "load")
def _load(stock: Method, reader: Any, /, path: Any = None, *args: Any, **options: Any) -> Any:
    return stock(list(path) if isinstance(path, tuple) else path, *args, **options)


@override(DataFrameReader, "table")
def _table(stock: Method, reader: Any, tableName: str) -> Any:
    if reader._schema:
        warnings.warn(f"The reader's schema is ignored: the table {tableName} has its own.", stacklevel=3)
    return stock(tableName)


@override(DataFrameWriter, "mode")
def _mode(stock: Method, writer: Any, saveMode: str | None) -> Any:
    return stock(saveMode and MODES.get(saveMode.lower(), saveMode))


@override(DataFrameWriter, "partitionBy", "clusterBy")
def _partition_by(stock: Method, writer: Any, *cols: Any) -> Any:
    """The client would keep the caller's list."""
    return stock(*spread(cols))


@override(DataFrameWriter, "bucketBy")
def _bucket_by(stock: Method, writer: Any, numBuckets: Any, col: Any, *cols: Any) -> Any:
    if isinstance(numBuckets, int) and numBuckets <= 0:  # the client would write no buckets
        message = f"The number of buckets must be positive, but is {numBuckets}."
        raise error("AnalysisException", "INVALID_BUCKET_COUNT", message)
    return stock(numBuckets, col, *cols)


@override(DataFrameWriter, "save")
def _save(stock: Method, writer: Any, /, *args: Any, **options: Any) -> None:
    writer._write.table_name = None  # of an earlier saveAsTable, which would take the place of the path
    stock(*args, **options)
