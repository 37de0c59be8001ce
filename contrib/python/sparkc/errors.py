"""Errors of the hook, as PySpark's exception types."""

from __future__ import annotations

import pyspark.errors
import sparkc_shared.versions  # noqa: F401  (it gives the errors of 3.5 their keywords)

HADOOP_REMEDY = "RDDs have text, binary and pickle files; use DataFrames for other formats."
# Parts of PySpark that consist of calls to the JVM.
JVM_LIBRARIES = {
    "pyspark.mllib": ("the models and generators of pyspark.mllib", "Use pyspark.ml, which works on DataFrames."),
    "pyspark.streaming": ("DStreams, which are streams of RDDs", "Use Structured Streaming (spark.readStream)."),
}


def error(kind: str, condition: str, message: str) -> Exception:
    """`kind` names a class of pyspark.errors."""
    from .classic.exceptions import as_classic

    return as_classic(getattr(pyspark.errors, kind)(message=message, errorClass=condition, messageParameters={}))


def unsupported(feature: str, remedy: str) -> Exception:
    return error("PySparkNotImplementedError", "UNSUPPORTED_FEATURE", f"sparkc does not support {feature}. {remedy}")


def driver_only() -> Exception:
    message = (
        "A function that runs on the executors refers to a SparkSession or a DataFrame, which only the driver can use. "
        "Use a join, or collect the data and broadcast it."
    )
    return error("PySparkRuntimeError", "CONTEXT_ONLY_VALID_ON_DRIVER", message)


def no_rdds(name: str) -> Exception:
    remedy = "Use DataFrames, or install the package 'pyspark[connect]' in its place."
    return unsupported(f"RDDs ({name}) with pyspark-client, which lacks their code", remedy)


def no_jvm(name: str, remedy: str = "", module: str = "") -> Exception:
    """An AttributeError, so that libraries which probe for a member with hasattr take their other path.

    `module` is the one that has asked.
    """
    if library := JVM_LIBRARIES.get(".".join(module.split(".")[:2])):
        return unsupported(*library)
    message = f"`{name}` requires Spark's JVM, which sparkc does not run. {remedy or 'Use the Python API of PySpark.'}"
    return error("PySparkAttributeError", "JVM_ATTRIBUTE_NOT_SUPPORTED", message)


def java_error(java_class: str, message: str) -> Exception:
    """What classic PySpark raises when a method of the JVM throws an exception of that class."""
    from .classic.exceptions import as_classic

    return as_classic(pyspark.errors.PySparkException(message), java_class)
