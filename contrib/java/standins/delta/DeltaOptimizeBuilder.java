package io.delta.tables;

import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/** OPTIMIZE. */
public class DeltaOptimizeBuilder {
  private final SparkSession session;
  private final Message request;

  DeltaOptimizeBuilder(SparkSession session, Message request) {
    this.session = session;
    this.request = request;
  }

  public DeltaOptimizeBuilder where(String condition) {
    request.add(2, condition);
    return this;
  }

  public Dataset<Row> executeCompaction() {
    return request.act(session, Kinds.OPTIMIZE);
  }

  public Dataset<Row> executeZOrderBy(String... columns) {
    return request.copy().add(3, List.of(columns)).act(session, Kinds.OPTIMIZE);
  }

  public Dataset<Row> executeZOrderBy(Seq<String> columns) {
    return executeZOrderBy(CollectionConverters.asJava(columns).toArray(String[]::new));
  }
}
