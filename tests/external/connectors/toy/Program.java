package toy;

import java.io.File;
import java.sql.SQLException;
import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.jdbc.JdbcDialect;
import org.apache.spark.sql.jdbc.JdbcDialects;
import org.apache.spark.sql.jdbc.JdbcType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StringType;

/** An application whose connectors plan in its own JVM, with its state and its exceptions. */
public class Program {
  static class Dialect extends JdbcDialect {
    public boolean canHandle(String url) {
      return url.startsWith("jdbc:derby:");
    }

    public scala.Option<JdbcType> getJDBCType(DataType type) {
      return scala.Option.apply(
          type instanceof StringType ? new JdbcType("VARCHAR(9)", java.sql.Types.VARCHAR) : null);
    }

    public boolean isObjectNotFoundException(SQLException error) {
      return true;
    }
  }

  private static void fails(Runnable action) {
    try {
      action.run();
    } catch (Exception error) {
      System.out.println(error.getClass().getName());
    }
  }

  public static void main(String[] arguments) {
    SparkSession spark = SparkSession.builder().getOrCreate();
    Dataset<Row> rows = spark.sql("SELECT id, 'n' || id AS name FROM range(30000)");
    for (String format : List.of("shelf", "toy")) {
      String path = new File(format).getAbsolutePath();
      rows.write().format(format).mode("append").save(path);
      spark
          .read()
          .format(format)
          .option("via", "shuffle")
          .load(path)
          .selectExpr("sum(hash(id, name))")
          .show();
    }
    fails(() -> spark.read().format("shelf").load());
    fails(() -> spark.read().format("shelf").option("fault", "schema,throw").load("shelf"));
    fails(() -> rows.write().format("shelf").save("shelf"));
    fails(() -> spark.read().format("absent").load());
    if (spark.sparkContext().isLocal()) {
      JdbcDialects.registerDialect(new Dialect());
      String url = "jdbc:derby:memory:own;create=true";
      rows.limit(9).write().jdbc(url, "t", new java.util.Properties());
      var found =
          spark
              .read()
              .jdbc(url, "t", new java.util.Properties())
              .where("name = 'n7'"); // a CLOB has no =
      if (found.first().getLong(0) != 7) {
        throw new AssertionError(found.first());
      }
    }
    spark.stop();
  }
}
