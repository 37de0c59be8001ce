"""What functions get and return: pandas DataFrames, or Rows."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc
from pyspark.errors import PySparkRuntimeError, PySparkTypeError
from pyspark.sql import types
from pyspark.sql.pandas import serializers
from pyspark.sql.pandas.types import to_arrow_type
from sparkc_shared import versions
from sparkc_shared.python39 import zip

from .. import lists, pandas_groups, series, stock
from ..results import Results
from .inputs import Chunk, Input, Piece

conversion = versions.module("pyspark.sql.conversion")

HELD_ROWS = 1024


def _cached(chunk: Chunk, name: str, convert: Callable[[Any], Any]) -> Any:
    """A column of a whole chunk is converted much faster than those of its groups."""
    if name not in chunk.converted:
        chunk.converted[name] = convert(getattr(chunk, name))
    return chunk.converted[name]


class Format:
    def __init__(self, source: Input, returns: Any, results: Results) -> None:
        self._source = source
        self._returns = returns
        self._results = results
        self._arrow_type = to_arrow_type(returns, **self._known(to_arrow_type, timezone="UTC"))
        self._event_time = int(source.job.functions[0].record["event time"])

    @staticmethod
    def _known(function: Any, **options: Any) -> dict[str, Any]:
        """Those that this version of PySpark has."""
        return {key: value for key, value in options.items() if key in inspect.signature(function).parameters}

    def _emit(self, columns: list[Any], n: int) -> None:
        if self._event_time and self._source.late_us is not None:
            earliest = pc.min(columns[self._event_time - 1].view(pa.int64())).as_py()
            if earliest is not None and earliest <= self._source.late_us:
                raise PySparkRuntimeError(
                    f"[EMITTING_ROWS_OLDER_THAN_WATERMARK_NOT_ALLOWED] A result has the event time {earliest} µs, but "
                    f"the watermark is {self._source.late_us} µs: later operators would drop it as late."
                )
        self._results.add(columns, n)

    def keys(self, batch: Any) -> list[tuple[Any, ...]]:
        raise NotImplementedError

    def key(self, piece: Piece) -> Any:
        return _cached(piece.chunk, "keys", self.keys)[piece.number] if piece.chunk.keys.num_columns else ()

    def read(self, chunk: Chunk, name: str, rows: range) -> Iterable[Any]:
        """`name` is "rows" or "initial"."""
        raise NotImplementedError

    def rows(self, pieces: Iterable[Piece]) -> Iterator[Any]:
        for piece in pieces:
            yield from self.read(piece.chunk, "rows", piece.rows)

    def write(self, results: Iterable[Any]) -> None:
        raise NotImplementedError

    def flush(self) -> None:
        """After the last write."""


class RowFormat(Format):
    def __init__(self, source: Input, returns: Any, results: Results) -> None:
        super().__init__(source, returns, results)
        self._held: list[dict[str, Any]] = []
        self._is_nested = any(pa.types.is_nested(field.type) for field in self._arrow_type)

    def keys(self, batch: Any) -> list[tuple[Any, ...]]:
        return list(zip(*map(lists.to_list, batch.columns), strict=True))

    def _to_rows(self, batch: Any) -> list[Any]:
        names = batch.schema.names
        return [types._create_row(names, values) for values in self.keys(batch)]

    def read(self, chunk: Chunk, name: str, rows: range) -> Iterable[Any]:
        return _cached(chunk, name, self._to_rows)[rows.start : rows.stop] if rows else ()

    def write(self, results: Iterable[Any]) -> None:
        for row in results:
            self._held.append(row.asDict(self._is_nested))
            if len(self._held) >= HELD_ROWS:
                self.flush()

    def flush(self) -> None:
        held, self._held = self._held, []
        if held:
            self._emit(pa.array(held, self._arrow_type).flatten(), len(held))


class PandasFormat(Format):
    """As in Spark, applyInPandasWithState gets NumPy scalars as keys, and may return no further columns."""

    def __init__(self, source: Input, returns: Any, results: Results, is_group_state: bool) -> None:
        import pandas

        super().__init__(source, returns, results)
        self._pandas = pandas
        self._is_group_state = is_group_state
        self._conf = stock.runner_conf(source.job) if stock.VERSION >= (4, 2) else None
        self._serializer = None if self._conf else self._old_serializer()

    def _old_serializer(self) -> Any:
        job, make = self._source.job, serializers.ArrowStreamPandasUDFSerializer
        options = self._known(
            make,
            timezone=job.settings["spark.sql.session.timeZone"],
            safecheck=job.is_on("spark.sql.execution.pandas.convertToArrowArraySafely", stock.VERSION >= (4, 1)),
            assign_cols_by_name=job.is_on("spark.sql.legacy.execution.pandas.groupedMap.assignColumnsByName", True),
            arrow_cast=True,
            int_to_decimal_coercion_enabled=job.is_on(
                "spark.sql.execution.pythonUDF.pandas.intToDecimalCoercionEnabled", False
            ),
        )
        return make(**options)

    def _to_series(self, batch: Any) -> Any:
        if not self._serializer:
            return pandas_groups.to_series(batch, self._conf)
        convert = self._serializer.arrow_to_pandas
        options = self._known(convert, idx=0)
        named = zip(batch.columns, batch.schema.names, strict=True)
        return [convert(column, **options).rename(name) for column, name in named]

    def _to_frame(self, batch: Any) -> Any:
        return self._pandas.concat(self._to_series(batch), axis=1)

    def keys(self, batch: Any) -> list[tuple[Any, ...]]:
        has_nulls = any(column.null_count for column in batch.columns)
        if batch.num_rows > 1 and has_nulls and not pandas_groups.can_be_cut(batch):
            return [self.keys(batch.slice(i, 1))[0] for i in range(batch.num_rows)]
        columns = [each.array if self._is_group_state else each.tolist() for each in self._to_series(batch)]
        return list(zip(*columns, strict=True))

    def _to_whole(self, batch: Any) -> Any:
        """A copy has one block for each type."""
        return self._to_frame(batch).copy() if pandas_groups.can_be_cut(batch) else None

    def read(self, chunk: Chunk, name: str, rows: range) -> Iterable[Any]:
        for start in rows[:: self._source.most_rows]:
            end = min(start + self._source.most_rows, rows.stop)
            if (whole := _cached(chunk, name, self._to_whole)) is None:
                yield self._to_frame(getattr(chunk, name)[start:end])
                continue
            frame = whole.iloc[start:end].copy()
            frame.index = self._pandas.RangeIndex(end - start)
            yield frame

    def _to_arrow(self, frame: Any) -> Any:
        if arrays := series.from_frame(frame, self._returns):
            return arrays
        if self._serializer:
            return self._serializer._create_struct_array(frame, self._arrow_type).flatten()
        schema = types.StructType([types.StructField("_0", self._returns)])
        options = pandas_groups.arrow_options(self._conf)
        return conversion.PandasToArrowConversion.convert([frame], schema, **options).column(0).flatten()

    def _check(self, frame: Any) -> None:
        if not isinstance(frame, self._pandas.DataFrame):
            names = {"expected": "iterator of pandas.DataFrame", "actual": f"iterator of {type(frame).__name__}"}
            raise PySparkTypeError(errorClass="UDF_RETURN_TYPE", messageParameters=names)
        have, want = len(frame.columns), len(self._returns)
        if self._is_group_state and have != want and (have or len(frame)):
            raise PySparkRuntimeError(
                f"[RESULT_COLUMN_SCHEMA_MISMATCH] The function returned {have} columns, but its schema has {want}."
            )

    def write(self, results: Iterable[Any]) -> None:
        if isinstance(results, self._pandas.DataFrame) or not isinstance(results, Iterable):
            names = {"expected": "iterable of pandas.DataFrame", "actual": type(results).__name__}
            raise PySparkTypeError(errorClass="UDF_RETURN_TYPE", messageParameters=names)
        for frame in results:
            self._check(frame)
            if n := len(frame):
                self._emit(self._to_arrow(frame), n)
