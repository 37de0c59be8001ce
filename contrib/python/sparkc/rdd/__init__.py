"""Runs PySpark's own RDD class without a JVM."""
