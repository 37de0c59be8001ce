"""Errors of the hook, as PySpark's exception types."""

from __future__ import annotations

from typing import cast

import pyspark.errors


def error(kind: str, condition: str, message: str) -> Exception:
    """`kind` names a class of pyspark.errors."""
    return cast(Exception, getattr(pyspark.errors, kind)(message=message, errorClass=condition, messageParameters={}))


def unsupported(feature: str, remedy: str) -> Exception:
    return error("PySparkNotImplementedError", "UNSUPPORTED_FEATURE", f"sparkc does not support {feature}. {remedy}")


def no_rdds(name: str) -> Exception:
    return unsupported(f"the RDD API ({name})", "Use DataFrames.")


def no_jvm(name: str) -> Exception:
    """An AttributeError, so that libraries which probe for the JVM with hasattr take their other path."""
    return error("PySparkAttributeError", "JVM_ATTRIBUTE_NOT_SUPPORTED", f"`{name}` requires a JVM; sparkc has none.")
