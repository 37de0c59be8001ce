"""Barrier mode and resource profiles, which hold for a whole stage.

In Spark that includes the function of `df.mapInPandas(f).rdd`, which is how xgboost and others reach barrier mode.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from pyspark import RDDBarrier

from .dataframes import DataFrameRows


class _MappedRows(DataFrameRows):
    """Of a mapInPandas or mapInArrow with other arguments. It has the partitions that `.rdd` reports for its input."""

    def __init__(self, plain: DataFrameRows, needs: dict[str, Any]) -> None:
        super().__init__(plain.scheduler, plain.source)
        self.needs: dict[str, Any] = plain.needs | needs if isinstance(plain, _MappedRows) else needs

    def rows(self) -> Any:
        df, arguments, needs = self.source._mapping
        return DataFrameRows(self.scheduler, df).repartitioned()._map_partitions(*arguments, **needs | self.needs)


def remembering(map_partitions: Callable[..., Any]) -> Callable[..., Any]:
    def method(self: Any, func: Any, schema: Any, evalType: int, barrier: bool, profile: Any) -> Any:
        mapped = map_partitions(self, func, schema, evalType, barrier, profile)
        mapped._mapping = self, (func, schema, evalType), {"barrier": barrier, "profile": profile}
        return mapped

    return method


def _extend_to_dataframe(rdd: Any, **needs: Any) -> None:
    rows = getattr(rdd, "_prev_jrdd", None)
    if not isinstance(rows, DataFrameRows) or "_mapping" not in vars(rows.source):
        return
    if not (rdd.is_cached or rdd.is_checkpointed or rows.source.is_cached):
        profile = rdd._jrdd.profile
        rdd._prev_jrdd, rdd._jrdd_val = _MappedRows(rows, needs), None
        rdd._jrdd.profile = profile


def barrier(rdd: Any) -> Any:
    own = object.__new__(type(rdd))  # an RDD refuses copy.copy
    vars(own).update(vars(rdd))
    _extend_to_dataframe(own, barrier=True)
    return RDDBarrier(own)


def with_resources(rdd: Any, profile: Any) -> Any:
    _extend_to_dataframe(rdd, profile=profile)
    rdd.has_resource_profile, rdd._jrdd.profile = True, profile
    return rdd
