"""Sessions, the context and DataFrames, as classic PySpark has them."""
