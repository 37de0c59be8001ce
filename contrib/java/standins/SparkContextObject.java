package org.apache.spark;

import java.util.Map;
import scala.collection.immutable.Set;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.driver.Application;

/** Scala's `object SparkContext`. */
public final class SparkContext$ {
  public static final SparkContext$ MODULE$ = new SparkContext$();

  private SparkContext$() {}

  /** SparkConf needs it too. */
  public Set<String> VALID_LOG_LEVELS() {
    return CollectionConverters.asScala(SparkContext.LOG_LEVELS).toSet();
  }

  public SparkContext getOrCreate() {
    return Application.start(Map.of()).context();
  }

  public SparkContext getOrCreate(SparkConf conf) {
    return new SparkContext(conf);
  }
}
