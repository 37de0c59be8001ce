"""The members of the classic classes that do not simply forward: constructors, `schema` and `conf`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from pyspark import sql
from sparkc_shared import versions

from sparkc.base.callers import connect_caller
from sparkc.base.refusals import no_jvm


def session_of(session_or_context: Any) -> Any:
    return getattr(session_or_context, "sparkSession", session_or_context)


def constructor(cls: type, make: Callable[..., Any]) -> Callable[..., None]:
    """`make` has the parameters of the classic constructor, and returns the object that the new one is to equal."""

    def __init__(self: Any, *args: Any, **kwargs: Any) -> None:
        made = make(*args, **kwargs)
        vars(self).update(vars(made))
        if type(self) is cls is sql.Column:  # in 3.5, where Connect's methods accept only their own class
            self.__class__ = type(made)

    return __init__


def _python_object(java_object: Any, constructor: str) -> Any:
    if not hasattr(java_object, "_python"):
        raise no_jvm(f"{constructor}({type(java_object).__name__})", "Pass the _jdf or _jc of another one.")
    return java_object._python


def column_of(jc: Any) -> Any:
    return _python_object(jc, "Column")


def dataframe_of(jdf: Any, sql_ctx: Any) -> Any:
    from pyspark.sql.connect.dataframe import DataFrame

    df = _python_object(jdf, "DataFrame")
    return DataFrame(df._plan, df._session)  # a Dataset runs in the session that made it


class ProgramsOwn:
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


def beyond_mocks(conf: Any) -> Any:
    from pyspark.sql.connect.conf import RuntimeConf

    plain = object.__new__(RuntimeConf)
    plain.__dict__ = vars(conf)
    return plain


def following_schema(cls: type, name: str, describe: Callable[[Any], Any]) -> property:
    forwarded = vars(cls)[name]

    def get(df: Any) -> Any:
        schema = None if connect_caller() else vars(df).get("_programs_schema")
        return forwarded.__get__(df, cls) if schema is None else list(map(describe, schema.fields))

    return property(get, doc=forwarded.__doc__)


def collect_as_arrow(df: Any, split_batches: bool = False, empty_list_if_zero_records: bool = True) -> list[Any]:
    """The way to Arrow before Spark 4, which Polars and DuckDB users take."""
    import pyarrow as pa

    table = df._to_table()[0] if versions.IS_SPARK_3 else df.toArrow()
    if table.num_rows:
        return list(table.to_batches())
    return [] if empty_list_if_zero_records else [pa.RecordBatch.from_pylist([], table.schema)]


def written(writer: Any) -> Any:
    """A mock of `save` finds the rows here. Connect's writer has the plan under the same name."""
    from pyspark.sql.connect.dataframe import DataFrame

    return DataFrame(vars(writer)["_df"], writer._spark)
