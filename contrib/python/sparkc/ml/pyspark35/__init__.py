"""The JVM objects that pyspark.ml of 3.5 calls. They send what the Connect client of 4.0 would."""
