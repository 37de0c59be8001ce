import java.util.List;
import java.util.TreeMap;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import scala.Tuple2;

/** From a Dataset through a shuffle of RDDs to files in the directory args[0], and back. */
public final class Squares {
  private Squares() {}

  public static void main(String[] args) {
    SparkSession spark = SparkSession.builder().getOrCreate();
    var context = new JavaSparkContext(spark.sparkContext());
    var rows = spark.sparkContext().longAccumulator();
    var sums =
        spark
            .read()
            .parquet("s3a://data/numbers")
            .javaRDD()
            .mapToPair(
                row -> {
                  rows.add(1);
                  return new Tuple2<>(row.getLong(0) % 3, row.getLong(0) * row.getLong(0));
                })
            .reduceByKey(Long::sum, 4);
    sums.values().saveAsTextFile(args[0]);
    long total = context.textFile(args[0]).map(Long::valueOf).reduce(Long::sum);
    System.out.println(
        "squares " + List.of(new TreeMap<>(sums.collectAsMap()).keySet(), total, rows.value()));
    spark.stop();
  }
}
