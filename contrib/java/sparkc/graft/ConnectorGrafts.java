package sparkc.graft;

import java.sql.Driver;
import org.apache.spark.TaskContextImpl;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.datasources.jdbc.DriverRegistry$;
import sparkc.connector.Conversion;
import sparkc.connector.Jdbc;
import sparkc.driver.Internals;

/** What connectors ask of Spark, beyond what programs do. */
public final class ConnectorGrafts {
  private ConnectorGrafts() {}

  @Replaces
  public static void register(DriverRegistry$ self, String className) {
    Jdbc.driver(className);
  }

  @Replaces
  public static Driver get(DriverRegistry$ self, String className) {
    return Jdbc.driver(className);
  }

  @Replaces
  public static RDD<InternalRow> toRdd(QueryExecution self) {
    Dataset<Row> rows = Internals.rowsOf(self);
    return Conversion.toInternal(rows.rdd(), rows.schema());
  }

  /** No source of metrics is ever registered. */
  @Replaces
  public static Object getMetricsSources(TaskContextImpl self, String name) {
    return scala.collection.immutable.Nil$.MODULE$;
  }
}
