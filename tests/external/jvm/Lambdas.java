import static org.apache.spark.sql.functions.call_udf;
import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.sum;
import static org.apache.spark.sql.functions.udf;

import java.math.BigDecimal;
import java.sql.Date;
import java.sql.Timestamp;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF0;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.api.java.UDF2;
import org.apache.spark.sql.api.java.UDF3;
import org.apache.spark.sql.types.DataType;

/** Java's scalar functions, whose arguments have the classes of a Row's values. */
public final class Lambdas {
  private Lambdas() {}

  private static void register(
      SparkSession spark, String name, String type, UDF1<Object, Object> function) {
    spark.udf().register(name, function, DataType.fromDDL(type));
  }

  public static void main(String[] arguments) {
    SparkSession spark = SparkSession.builder().getOrCreate();
    spark.sparkContext().setLogLevel("ERROR");
    register(spark, "kind", "STRING", x -> x == null ? "none" : x.getClass().getName());
    register(spark, "third", "DECIMAL(5,2)", x -> new BigDecimal(((Integer) x) / 3.0));
    register(spark, "pair", "STRUCT<a: INT, b: STRING>", x -> RowFactory.create(x, "b"));
    register(spark, "list", "ARRAY<INT>", x -> List.of(x, x));
    register(spark, "arr", "ARRAY<INT>", x -> new Integer[] {(Integer) x, null});
    register(spark, "dict", "MAP<STRING,INT>", x -> Map.of("k", x));
    register(spark, "next", "DATE", x -> ((Date) x).toLocalDate().plusDays(1));
    register(spark, "later", "TIMESTAMP", x -> new Timestamp(((Timestamp) x).getTime() + 1500));
    register(spark, "its_q", "STRING", x -> ((Row) x).getAs("q"));
    spark.udf().register("one", (UDF0<Integer>) () -> 1, DataType.fromDDL("INT"));
    spark.udf().register("shout", new library.Words.Shout(), DataType.fromDDL("STRING"));
    spark
        .udf()
        .register(
            "choose",
            (UDF3<Boolean, Long, Long, Long>) (first, x, y) -> first ? x : y,
            DataType.fromDDL("BIGINT"));
    for (String call :
        List.of(
            "kind(1Y), kind(1L), kind(1.5), kind('a'), kind(X'00'), kind(NULL)",
            "kind(current_date()), kind(now()), kind(localtimestamp()), kind(struct(1))",
            "kind(array(1)), kind(INTERVAL 1 DAY)",
            "third(2), pair(1), one(), shout('a'), shout(NULL)",
            "list(1)",
            "arr(1)",
            "dict(1)",
            "next(DATE'2024-02-28'), later(TIMESTAMP'2024-01-01 00:00:00')",
            "its_q(named_struct('p', 1, 'q', 'r'))")) {
      System.out.println(spark.sql("SELECT CAST(struct(" + call + ") AS STRING)").head());
    }
    UDF2<Long, Long, Long> add = (x, y) -> x + y;
    spark
        .range(0, 100000, 1, 3)
        .select(
            udf(add, DataType.fromDDL("BIGINT")).apply(col("id"), col("id")).as("a"),
            call_udf("choose", col("id").mod(2).equalTo(0), col("id"), col("id").multiply(-1))
                .as("b"))
        .agg(sum("a"), sum("b"))
        .show();
  }
}
