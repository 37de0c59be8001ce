"""The errors for what sparkc does not do, as PySpark's exception types."""

from __future__ import annotations

import pyspark.errors
import sparkc_shared.versions  # noqa: F401  (it gives the errors of 3.5 their keywords)

HADOOP_REMEDY = "RDDs have text, binary, pickle and sequence files; use DataFrames for other formats."
# Parts of PySpark that consist of calls to the JVM.
JVM_LIBRARIES = {
    "pyspark.mllib": ("the models and generators of pyspark.mllib", "Use pyspark.ml, which works on DataFrames."),
    "pyspark.streaming": ("DStreams, which are streams of RDDs", "Use Structured Streaming (spark.readStream)."),
    "graphframes.graphframe": ("the old package graphframes", "Uninstall it, and install graphframes-py."),
}


def python_error(kind: str, condition: str, message: str) -> Exception:
    """`kind` names a class of pyspark.errors."""
    error: Exception = getattr(pyspark.errors, kind)(message=message, errorClass=condition, messageParameters={})
    return error


def unsupported(feature: str, remedy: str) -> Exception:
    return python_error(
        "PySparkNotImplementedError", "UNSUPPORTED_FEATURE", f"sparkc does not support {feature}. {remedy}"
    )


def driver_only() -> Exception:
    message = (
        "A function that runs on the executors refers to a SparkSession or a DataFrame, which only the driver can use. "
        "Use a join, or collect the data and broadcast it."
    )
    return python_error("PySparkRuntimeError", "CONTEXT_ONLY_VALID_ON_DRIVER", message)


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
    return python_error("PySparkAttributeError", "JVM_ATTRIBUTE_NOT_SUPPORTED", message)
