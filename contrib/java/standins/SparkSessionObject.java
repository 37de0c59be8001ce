package org.apache.spark.sql.classic;

import org.apache.spark.sql.SparkSessionBuilder;
import org.apache.spark.sql.SparkSessionCompanion;
import scala.Option;
import sparkc.driver.SessionBuilder;

/** SparkSession.builder() finds its default implementation under this name. */
public final class SparkSession$ extends SparkSessionCompanion {
  public static final SparkSession$ MODULE$ = new SparkSession$();

  private SparkSession$() {}

  @Override
  public Option<org.apache.spark.sql.SparkSession> tryCastToImplementation(
      org.apache.spark.sql.SparkSession session) {
    return Option.apply(session);
  }

  @Override
  public SparkSessionBuilder builder() {
    return new SessionBuilder();
  }
}
