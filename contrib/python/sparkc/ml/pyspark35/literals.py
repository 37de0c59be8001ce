"""Parameters, arguments and results as literals (roles/driver/connect/service/ml/literals.c)."""

from __future__ import annotations

import numbers
from typing import Any

import numpy as np
from pyspark.ml.linalg import DenseMatrix, DenseVector, SparseMatrix, SparseVector

SPARSE, DENSE = {"byte": 0}, {"byte": 1}
NULL: dict[str, Any] = {"null": {}}
VECTOR_FIELDS = 4  # a matrix has more


def _ints(values: Any) -> dict[str, Any]:
    return {"specialized_array": {"ints": {"values": values.tolist()}}}


def _doubles(values: Any) -> dict[str, Any]:
    return {"specialized_array": {"doubles": {"values": values.tolist()}}}


def _fields(value: Any) -> list[dict[str, Any]]:
    """Those of its user-defined type."""
    if isinstance(value, SparseVector):
        return [SPARSE, encode(value.size), _ints(value.indices), _doubles(value.values)]
    if isinstance(value, DenseVector):
        return [DENSE, NULL, NULL, _doubles(value.values)]
    is_sparse = isinstance(value, SparseMatrix)
    head = [SPARSE if is_sparse else DENSE, encode(value.numRows), encode(value.numCols)]
    positions = [_ints(value.colPtrs), _ints(value.rowIndices)] if is_sparse else [NULL, NULL]
    return [*head, *positions, _doubles(value.values), encode(bool(value.isTransposed))]


def encode(value: Any) -> dict[str, Any]:
    if value is None:
        return NULL
    if isinstance(value, (bool, np.bool_)):
        return {"boolean": bool(value)}
    if isinstance(value, numbers.Integral):
        return {"integer" if -(2**31) <= int(value) < 2**31 else "long": int(value)}
    if isinstance(value, numbers.Real):
        return {"double": float(value)}
    if isinstance(value, str):
        return {"string": value}
    if isinstance(value, (SparseVector, DenseVector, SparseMatrix, DenseMatrix)):
        return {"struct": {"elements": _fields(value)}}
    if isinstance(value, (list, tuple, np.ndarray)):
        return {"array": {"elements": list(map(encode, value))}}
    raise TypeError(f"An ML operator takes numbers, strings, vectors, matrices and lists, not {type(value).__name__}.")


def _vector_or_matrix(fields: list[Any]) -> Any:
    is_dense = fields[0] == DENSE["byte"]
    if len(fields) == VECTOR_FIELDS:
        return DenseVector(fields[3]) if is_dense else SparseVector(*fields[1:])
    fields[-1] = int(fields[-1])  # as the JVM pickles `isTransposed`, and so as a matrix prints
    return DenseMatrix(*fields[1:3], *fields[5:]) if is_dense else SparseMatrix(*fields[1:])


def decode(literal: Any) -> Any:
    ((field, value),) = literal.ListFields()
    if field.name == "specialized_array":
        return list(value.ints.values if value.HasField("ints") else value.doubles.values)
    if field.name in ("array", "struct"):
        elements = list(map(decode, value.elements))
        return elements if field.name == "array" else _vector_or_matrix(elements)
    return None if field.name == "null" else value
