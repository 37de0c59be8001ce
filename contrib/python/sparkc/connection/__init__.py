"""The private server, and PySpark's Connect client fitted to it."""
