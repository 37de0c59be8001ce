"""The metrics, statistics and vector utilities of pyspark.mllib. Workers cannot import this package, so the functions
that it gives to RDDs are local ones that refer to nothing in it."""
