"""Runs PySpark programs on sparkc instead of a JVM.

import sparkc
sparkc.install()

from pyspark.sql import SparkSession
spark = SparkSession.builder.master("local[*]").getOrCreate()
"""

from .hook import install

__all__ = ["install"]
