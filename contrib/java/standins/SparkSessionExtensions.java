package org.apache.spark.sql;

/** It lets a program get as far as the error of withExtensions. */
public final class SparkSessionExtensions {
  private SparkSessionExtensions() {}
}
