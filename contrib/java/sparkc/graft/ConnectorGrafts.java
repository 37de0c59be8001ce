package sparkc.graft;

import java.sql.Driver;
import org.apache.spark.TaskContextImpl;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.classic.SparkSession;
import org.apache.spark.sql.classic.SparkSession$;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.datasources.jdbc.DriverRegistry$;
import sparkc.connector.Conversion;
import sparkc.connector.Jdbc;
import sparkc.driver.Internals;
import sparkc.shared.Failures;
import sparkc.shared.Members;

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

  /** JDBCTableCatalog takes only the SparkContext from it. Any other caller may need more. */
  @Replaces
  public static SparkSession active(SparkSession$ self) {
    if (StackWalker.getInstance()
        .walk(
            frames ->
                frames.noneMatch(frame -> frame.getClassName().endsWith(".JDBCTableCatalog")))) {
      throw Failures.unsupported(
          "sparkc does not have SparkSession.active. Use org.apache.spark.sql.SparkSession,"
              + " and the Dataset API in place of Spark SQL's internals.");
    }
    return Members.set(
        Members.blank(SparkSession.class),
        "sparkContext",
        org.apache.spark.sql.SparkSession.active().sparkContext());
  }

  /** No source of metrics is ever registered. */
  @Replaces
  public static Object getMetricsSources(TaskContextImpl self, String name) {
    return scala.collection.immutable.Nil$.MODULE$;
  }
}
