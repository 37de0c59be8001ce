"""Arguments and values as classic PySpark treats them."""
