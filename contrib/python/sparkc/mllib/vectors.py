"""The functions of MLUtils that Spark has in the JVM."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from pyspark.ml import linalg as new
from pyspark.mllib import linalg as old
from pyspark.sql import functions as F

from .support import require


def load_vectors(sc: Any, path: str) -> Any:
    return sc.textFile(path).map(old.Vectors.parse)


def load_labeled_points(sc: Any, path: str, partitions: int) -> Any:
    from pyspark.mllib.regression import LabeledPoint

    def parse(line: str) -> Any:
        """(label,vector), or the older label,x1 x2 x3."""
        label, _, rest = line.strip().partition(",")
        if label.startswith("("):
            return LabeledPoint(float(label[1:]), old.Vectors.parse(rest.removesuffix(")")))
        return LabeledPoint(float(label), [float(x) for x in rest.split()])

    return sc.textFile(path, partitions).map(parse)


def converter(type_name: str, to_ml: bool) -> Callable[[Any, list[str]], Any]:
    source, target = (getattr(module, type_name) for module in ((old, new) if to_ml else (new, old)))

    def convert(rows: Any, names: list[str]) -> Any:
        changed = {}
        for field in [rows.schema[name] for name in names] or rows.schema:
            if isinstance(field.dataType, source):
                column = F.unwrap_udt(F.col(f"`{field.name.replace('`', '``')}`")).cast(target())
                changed[field.name] = column.alias(field.name, metadata=field.metadata)
            elif names:
                require(isinstance(field.dataType, target), f"The column {field.name} is not of the type {type_name}.")
        return rows.select([changed.get(name, rows[i]) for i, name in enumerate(rows.columns)]) if changed else rows

    return convert
