import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.sum;

import java.util.List;
import org.apache.spark.SparkThrowable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;

/**
 * The job of check_clients.py for the JVM client. Arguments: the server's URL and an output
 * directory.
 */
public class Job {
  public static void main(String[] args) {
    String directory = args[1];
    SparkSession spark = SparkSession.builder().remote(args[0]).getOrCreate();
    spark.conf().set("spark.sql.shuffle.partitions", "4");
    List<Row> regions =
        List.of(
            RowFactory.create(0, "east"),
            RowFactory.create(1, "north"),
            RowFactory.create(2, "west"));
    spark
        .createDataFrame(regions, StructType.fromDDL("region_id int, region string"))
        .createOrReplaceTempView("regions");
    spark
        .range(100000)
        .select(col("id").mod(3).as("region_id"), col("id").as("amount"))
        .write()
        .mode("overwrite")
        .parquet(directory);
    Dataset<Row> totals =
        spark
            .read()
            .parquet(directory)
            .filter(col("amount").geq(10))
            .join(spark.sql("SELECT * FROM regions"), "region_id")
            .groupBy("region")
            .agg(sum("amount").as("total"))
            .orderBy("region");
    for (Row row : totals.collectAsList()) {
      System.out.println(row.getString(0) + " " + row.getLong(1));
    }
    System.out.println("rows " + spark.read().parquet(directory).collectAsList().size());
    totals.show();
    try {
      totals.select("missing").collectAsList();
    } catch (Exception e) {
      System.out.println("error " + ((SparkThrowable) e).getCondition());
    }
    spark.stop();
  }
}
