import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.sum;

import java.util.List;
import org.apache.spark.SparkConf;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/** A job without functions: settings, arguments, files, tables, and an exit status. */
public final class Report {
  private Report() {}

  private static SparkSession start(String directory) {
    return SparkSession.builder()
        .config(new SparkConf().set("spark.sql.session.timeZone", "Asia/Tokyo"))
        .appName("a report: é")
        .config("spark.sql.warehouse.dir", directory + "/tables")
        .config("spark.sql.ansi.enabled", false)
        .getOrCreate();
  }

  public static void main(String[] arguments) {
    System.out.println(List.of(arguments).subList(1, arguments.length));
    System.out.println(new SparkConf().get("spark.report.owner") + System.getProperty("color"));
    SparkSession spark = start(arguments[0]);
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark.sparkContext());
    context.setLogLevel("ERROR");
    context.setJobGroup("report", "the totals");
    context.hadoopConfiguration().set("my.key", "my value");
    System.out.println(context.appName() + context.hadoopConfiguration().get("my.key"));
    System.out.println(spark.conf().get("spark.report.owner") + (SparkSession.active() == spark));
    spark.sql("SELECT CAST('x' AS INT) AS bad, timestamp_seconds(0) AS epoch").show();

    Dataset<Row> sales = spark.range(100000).selectExpr("id % 3 AS shop", "id * 1.5BD AS amount");
    sales.write().partitionBy("shop").saveAsTable("sales");
    System.out.println(new java.io.File(arguments[0], "tables/sales/shop=1").isDirectory());
    spark.table("sales").groupBy("shop").agg(sum("amount")).orderBy(col("shop").desc()).show();
    spark.table("sales").printSchema();

    SparkSession same = SparkSession.builder().config("spark.sql.ansi.enabled", true).getOrCreate();
    System.out.println((same == spark) + spark.conf().get("spark.sql.ansi.enabled"));
    sales.createOrReplaceTempView("own");
    SparkSession other = spark.newSession();
    System.out.println(other.catalog().tableExists("own") + " " + other.table("sales").count());
    spark.stop();

    SparkSession again = SparkSession.builder().appName("again").getOrCreate();
    System.out.println(again.sparkContext().appName() + again.range(3).count());
    System.exit(3);
  }
}
