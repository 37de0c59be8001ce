"""What PySpark 3.5 lacks."""
