"""What makes PySpark's Connect client look like classic PySpark. None of it imports that client before it is used."""
