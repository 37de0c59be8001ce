"""pyspark.ml on the engine's trainers."""
