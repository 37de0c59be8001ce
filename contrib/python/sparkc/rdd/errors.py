"""The error of a failed RDD job. Classic programs catch it as py4j's."""

from __future__ import annotations

from pyspark.errors import PySparkException

from sparkc.base.errors import SPARK_EXCEPTION, as_classic, py4j_class

JAVA_CLASSES = {
    "PATH_ALREADY_EXISTS": "org.apache.hadoop.mapred.FileAlreadyExistsException",
    "PATH_NOT_FOUND": "org.apache.hadoop.mapred.InvalidInputException",
    "PYTHON_EXCEPTION": "org.apache.spark.api.python.PythonException",
}


def failure(condition: str | None, text: str) -> Exception:
    error = PySparkException(message=text, errorClass=condition, messageParameters={})
    return as_classic(error, JAVA_CLASSES.get(condition or "", SPARK_EXCEPTION), also=py4j_class())


def job_error(condition: str, message: str) -> Exception:
    return failure(condition, f"[{condition}] {message}")
