"""The members of the classic classes that do not simply forward: constructors, `schema`, `conf` and `repr`."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

from pyspark import sql
from pyspark.sql.streaming import DataStreamReader, DataStreamWriter
from sparkc_shared import versions
from sparkc_shared.patching import replace

from ..errors import no_jvm
from ..hook import after_import
from .callers import JvmMember, connect_caller, is_really_remote


def _session(session_or_context: Any) -> Any:
    return getattr(session_or_context, "sparkSession", session_or_context)


def _construct_as(cls: type, make: Callable[..., Any]) -> None:
    """`make` has the parameters of the classic constructor, and returns the object that the new one is to equal."""

    def __init__(self: Any, *args: Any, **kwargs: Any) -> None:
        made = make(*args, **kwargs)
        vars(self).update(vars(made))
        if type(self) is cls is sql.Column:  # in 3.5, where Connect's methods accept only their own class
            self.__class__ = type(made)

    replace(cls, "__init__", __init__)


def _python_object(java_object: Any, constructor: str) -> Any:
    if not hasattr(java_object, "_python"):
        raise no_jvm(f"{constructor}({type(java_object).__name__})", "Pass the _jdf or _jc of another one.")
    return java_object._python


def _dataframe(jdf: Any, sql_ctx: Any) -> Any:
    from pyspark.sql.connect.dataframe import DataFrame

    df = _python_object(jdf, "DataFrame")
    return DataFrame(df._plan, df._session)  # a Dataset runs in the session that made it


class _ProgramsOwn:
    """The program always gets the same object, and may change or mock it. PySpark's client gets another."""

    def __init__(self, cls: type, name: str, for_client: Callable[[Any], Any] = lambda value: value) -> None:
        self._make, self._key, self._for_client = vars(cls)[name], f"_programs_{name}", for_client

    def __get__(self, instance: Any, owner: type) -> Any:
        if instance is None:
            return self._make.__get__(None, owner)
        if connect_caller():
            return self._for_client(self._make.__get__(instance, owner))
        if self._key not in vars(instance):
            vars(instance).setdefault(self._key, self._make.__get__(instance, owner))
        return vars(instance)[self._key]


def _beyond_mocks(conf: Any) -> Any:
    from pyspark.sql.connect.conf import RuntimeConf

    plain = object.__new__(RuntimeConf)
    plain.__dict__ = vars(conf)
    return plain


def _follow_schema(cls: type, name: str, describe: Callable[[Any], Any]) -> None:
    forwarded = vars(cls)[name]

    def get(df: Any) -> Any:
        schema = None if connect_caller() else vars(df).get("_programs_schema")
        return forwarded.__get__(df, cls) if schema is None else list(map(describe, schema.fields))

    replace(cls, name, property(get, doc=forwarded.__doc__))


def _collect_as_arrow(df: Any, split_batches: bool = False, empty_list_if_zero_records: bool = True) -> list[Any]:
    """The way to Arrow before Spark 4, which Polars and DuckDB users take."""
    import pyarrow as pa

    table = df._to_table()[0] if versions.IS_SPARK_3 else df.toArrow()
    if table.num_rows:
        return list(table.to_batches())
    return [] if empty_list_if_zero_records else [pa.RecordBatch.from_pylist([], table.schema)]


def _keep_released_signatures(cls: type) -> None:
    """tests/compat lists these two with the parameter names of 0.2.0."""
    rdd, to_json = vars(cls)["rdd"], vars(cls)["toJSON"]

    def toJSON(df: Any, use_unicode: bool = True) -> Any:
        return to_json(df) if use_unicode else to_json(df, use_unicode)  # the stock Connect method takes none

    toJSON.__doc__ = to_json.__doc__
    cached = functools.cached_property(lambda df: rdd.__get__(df, cls))
    cached.__set_name__(cls, "rdd")
    replace(cls, "rdd", cached)
    replace(cls, "toJSON", toJSON)


def _patch_dataframe(cls: type) -> None:
    _keep_released_signatures(cls)
    _construct_as(cls, _dataframe)
    replace(cls, "schema", _ProgramsOwn(cls, "schema"))
    replace(cls, "_collect_as_arrow", _collect_as_arrow)
    _follow_schema(cls, "columns", lambda field: field.name)
    _follow_schema(cls, "dtypes", lambda field: (field.name, field.dataType.simpleString()))


def _java_dataset(df: Any) -> Any:
    from ..jvm.dataset import Dataset

    if not hasattr(df._session, "sparkContext"):  # of a remote server
        raise no_jvm("_jdf")
    return Dataset(df)


class _JvmMembers:
    """Of a DataFrame."""

    _jdf = JvmMember(_java_dataset)
    _sc = JvmMember(lambda df: df._session.sparkContext)


def _java_column(column: Any) -> Any:
    from ..jvm.column import Column

    return Column(column)


def _patch_column(cls: Any) -> None:
    forwarded = cls.__repr__

    @functools.wraps(forwarded)
    def __repr__(self: Any) -> Any:
        """pyspark.pandas compares columns by Connect's text, which omits less."""
        return forwarded(self) if connect_caller() or is_really_remote() else f"Column<'{_java_column(self)}'>"

    _construct_as(cls, lambda jc: _python_object(jc, "Column"))
    replace(cls, "__repr__", __repr__)
    _add_java_column(cls)


def _add_java_column(cls: type) -> None:
    replace(cls, "_jc", property(_java_column), or_add=True)


def _written(writer: Any) -> Any:
    """A mock of `save` finds the rows here. Connect's writer has the plan under the same name."""
    from pyspark.sql.connect.dataframe import DataFrame

    return DataFrame(vars(writer)["_df"], writer._spark)


def _java_catalog(catalog: Any) -> Any:
    from ..jvm.spark_session import Catalog

    return Catalog(catalog)


def _java_conf(conf: Any) -> Any:
    from ..jvm.spark_session import RuntimeConfig

    return RuntimeConfig(conf)


def _patch_active_session(module: Any) -> None:
    """Models and `toDDL` ask for the session of their thread, and one that the program has started has none."""
    active = module.SparkSession.getActiveSession

    @functools.wraps(active)
    def getActiveSession(cls: Any) -> Any:
        falls_back = connect_caller().startswith(("pyspark.ml.", "pyspark.sql.types"))
        return active() or (cls._get_default_session() if falls_back else None)

    replace(module.SparkSession, "getActiveSession", classmethod(getActiveSession))


def patch() -> None:
    after_import("pyspark.sql.connect.session", _patch_active_session)
    replace(sql.DataFrameWriter, "_df", property(_written), or_add=True)
    replace(sql.DataFrameReader, "_spark", property(lambda reader: reader._client), or_add=True)
    replace(sql.GroupedData, "session", property(lambda grouped: grouped._df._session), or_add=True)
    replace(sql.Catalog, "_jcatalog", property(_java_catalog), or_add=True)
    replace(sql.conf.RuntimeConfig, "_jconf", property(_java_conf), or_add=True)
    _construct_as(sql.DataFrameReader, lambda spark: _session(spark).read)
    _construct_as(DataStreamReader, lambda spark: _session(spark).readStream)
    _construct_as(sql.DataFrameWriter, lambda df: df.write)
    _construct_as(sql.DataFrameWriterV2, lambda df, table: df.writeTo(table))
    _construct_as(DataStreamWriter, lambda df: df.writeStream)
    replace(sql.SparkSession, "conf", _ProgramsOwn(sql.SparkSession, "conf", _beyond_mocks))
    for name in "_jdf", "_sc":
        replace(sql.DataFrame, name, vars(_JvmMembers)[name], or_add=True)
    if versions.IS_CLIENT_ONLY:
        after_import("pyspark.sql.connect.column", lambda module: _add_java_column(module.Column))
    else:
        _patch_dataframe(versions.module("pyspark.sql.classic.dataframe").DataFrame)
        _patch_column(versions.module("pyspark.sql.classic.column").Column)
