"""RDDs, and the ways between them and DataFrames."""

from __future__ import annotations

import contextlib
import functools
from typing import Any

from sparkc_shared import patching, versions
from sparkc_shared.patching import feature, replace

from sparkc.base.refusals import unsupported
from sparkc.rdd import members

from .tools import Method, decorate

FEATURE = "RDDs"


def _rdd_context(context: Any) -> Any:
    if reason := patching.lost.get(FEATURE):
        raise unsupported("RDDs with this version of PySpark", reason)
    from sparkc.rdd.context import RddContext

    return RddContext(context, *context._serialization)


def context_members() -> dict[str, Any]:
    """Of SparkContext, which has them from `import pyspark` on."""
    rdds = functools.cached_property(_rdd_context)
    rdds.__set_name__(object, "_rdds")
    return {
        "_rdds": rdds,
        "serializer": property(lambda context: context._rdds.serializer),
        **{name: members.method(name) for name in members.METHODS},
        **{name: members.hadoop_method(name) for name in members.HADOOP_METHODS},
    }


def _rdd_class() -> None:
    from pyspark import RDD

    from sparkc.rdd import approximate, context

    def replace_method(name: str, method: Method) -> None:
        """The method keeps PySpark's documentation."""
        original = getattr(RDD, name)
        method.__doc__, method.__module__ = original.__doc__, original.__module__
        replace(RDD, name, method)

    stock = versions.module("pyspark.core.rdd")
    replace(stock, "_wrap_function", context.wrap_function)
    replace(stock, "SCCallSiteSync", contextlib.nullcontext)
    replace(RDD, "context", property(lambda rdd: rdd.ctx.context, doc=RDD.context.__doc__))
    replace_method("collect", lambda rdd: context.collect(rdd))
    replace_method("collectWithJobGroup", context.collect_with_job_group)
    replace_method("saveAsSequenceFile", context.save_as_sequence_file)
    replace_method("toLocalIterator", context.to_local_iterator)
    replace_method("sumApprox", approximate.total)
    replace_method("meanApprox", approximate.mean)
    replace_method("countApproxDistinct", approximate.count_distinct)
    for name in context.REFUSED:
        replace_method(name, context.refusal(name))


def _dataframes(own_session: type) -> None:
    from pyspark import RDD
    from pyspark.sql.connect.dataframe import DataFrame
    from pyspark.sql.connect.readwriter import DataFrameReader
    from pyspark.sql.connect.session import SparkSession

    from sparkc.rdd import dataframes

    replace(DataFrame, "rdd", property(dataframes.to_rdd), or_add=True)
    replace(DataFrame, "toJSON", dataframes.to_json, or_add=True)
    replace(RDD, "toDF", dataframes.to_df, or_add=True)
    replace(own_session, "_inferSchema", dataframes.infer_schema_by_session, or_add=True)
    decorate(SparkSession, "createDataFrame", dataframes.accepting_rdds)
    for name in filter(versions.has, dataframes.PARSE_FORMATS):
        with feature(f"DataFrameReader.{name} of an RDD"):
            decorate(DataFrameReader, name, dataframes.parsing_rdds)


def _stages() -> None:
    from pyspark import RDD
    from pyspark.sql.connect.dataframe import DataFrame

    from sparkc.rdd import stages

    decorate(DataFrame, "_map_partitions", stages.remembering)
    decorate(RDD, "barrier", lambda _: stages.barrier)
    decorate(RDD, "withResources", lambda _: stages.with_resources)
    decorate(RDD, "getResourceProfile", lambda _: lambda rdd: rdd._jrdd.profile)


def install(own_session: type) -> None:
    if versions.IS_CLIENT_ONLY:
        from pyspark.sql.connect.dataframe import DataFrame

        replace(DataFrame, "rdd", property(members.refusal("DataFrame.rdd")), or_add=True)
        replace(DataFrame, "toJSON", members.refusal("DataFrame.toJSON"), or_add=True)
        return
    with feature(FEATURE):
        _rdd_class()
    with feature("DataFrame.rdd, toJSON and createDataFrame of an RDD"):
        _dataframes(own_session)
    with feature("barrier mode and resource profiles of RDDs"):
        _stages()
