"""The JVM classes that delta-spark 3 calls."""
