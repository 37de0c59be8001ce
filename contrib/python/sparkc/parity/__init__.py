"""Importing this package patches PySpark's Connect client."""

from . import grouped, literals, local_data, operations, readwriter, results, settings, udfs  # noqa: F401
