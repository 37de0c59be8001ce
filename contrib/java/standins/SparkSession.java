package org.apache.spark.sql.classic;

/** Spark 4.0 finds the object of this name only through its class. */
public final class SparkSession {
  private SparkSession() {}
}
