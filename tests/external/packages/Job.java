import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.DataTypes;

/** With an argument, it only uses a class of a package. */
public final class Job {
  public static void main(String[] arguments) {
    if (arguments.length > 0) {
      System.out.println(Factor.get());
      return;
    }
    SparkSession spark = SparkSession.builder().getOrCreate();
    spark.udf().register("f", new Scale(), DataTypes.IntegerType);
    System.out.println(spark.sql("SELECT f(14)").first().get(0));
    spark.stop();
  }
}
