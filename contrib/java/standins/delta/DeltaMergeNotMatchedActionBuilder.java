package io.delta.tables;

import java.util.Map;
import org.apache.spark.sql.Column;
import scala.jdk.javaapi.CollectionConverters;

/** The action of a clause WHEN NOT MATCHED. */
public class DeltaMergeNotMatchedActionBuilder {
  private final DeltaMergeBuilder.When when;

  DeltaMergeNotMatchedActionBuilder(DeltaMergeBuilder.When when) {
    this.when = when;
  }

  public DeltaMergeBuilder insert(Map<String, Column> values) {
    return when.then(DeltaMergeBuilder.INSERT, values);
  }

  public DeltaMergeBuilder insert(scala.collection.Map<String, Column> values) {
    return insert(CollectionConverters.asJava(values));
  }

  public DeltaMergeBuilder insertExpr(Map<String, String> values) {
    return when.then(DeltaMergeBuilder.INSERT, values);
  }

  public DeltaMergeBuilder insertExpr(scala.collection.Map<String, String> values) {
    return insertExpr(CollectionConverters.asJava(values));
  }

  public DeltaMergeBuilder insertAll() {
    return when.then(DeltaMergeBuilder.INSERT_ALL, Map.of());
  }
}
