package io.delta.tables;

import java.util.Map;
import org.apache.spark.sql.Column;
import scala.jdk.javaapi.CollectionConverters;

/** The action of a clause WHEN MATCHED. */
public class DeltaMergeMatchedActionBuilder {
  private final DeltaMergeBuilder.When when;

  DeltaMergeMatchedActionBuilder(DeltaMergeBuilder.When when) {
    this.when = when;
  }

  public DeltaMergeBuilder update(Map<String, Column> values) {
    return when.then(DeltaMergeBuilder.UPDATE, values);
  }

  public DeltaMergeBuilder update(scala.collection.Map<String, Column> values) {
    return update(CollectionConverters.asJava(values));
  }

  public DeltaMergeBuilder updateExpr(Map<String, String> values) {
    return when.then(DeltaMergeBuilder.UPDATE, values);
  }

  public DeltaMergeBuilder updateExpr(scala.collection.Map<String, String> values) {
    return updateExpr(CollectionConverters.asJava(values));
  }

  public DeltaMergeBuilder updateAll() {
    return when.then(DeltaMergeBuilder.UPDATE_ALL, Map.of());
  }

  public DeltaMergeBuilder delete() {
    return when.then(DeltaMergeBuilder.DELETE, Map.of());
  }
}
