import static org.apache.spark.sql.functions.sum;

import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.spark.SparkFiles;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.SparkSession;

/** What only sparkc is asked to do. Each argument names a step; a failure is printed. */
public final class Faults {
  private static long weight;

  private Faults() {}

  private static long recurse(long x) {
    return recurse(x + 1) + 1;
  }

  private static long spin(String mark) throws java.io.IOException {
    Files.writeString(Path.of(mark), "");
    while (true) {
      Thread.onSpinWait();
    }
  }

  private static long halt(boolean does, long x) {
    if (does) {
      Runtime.getRuntime().halt(9);
    }
    return x;
  }

  private static Object total(SparkSession spark, MapFunction<Long, Long> function) {
    return spark.range(0, 100, 1, 2).map(function, Encoders.LONG()).agg(sum("value")).head().get(0);
  }

  private static void cancelAtMark(SparkSession spark, String mark) {
    while (!Files.exists(Path.of(mark))) {
      java.util.concurrent.locks.LockSupport.parkNanos(10_000_000);
    }
    spark.sparkContext().cancelAllJobs();
  }

  private static Object step(SparkSession spark, String name) {
    String mark = Path.of("spinning").toAbsolutePath().toString();
    if (name.equals("cancel")) {
      new Thread(() -> cancelAtMark(spark, mark)).start();
    }
    return switch (name) {
      case "sum" -> total(spark, x -> x);
      case "halt" -> total(spark, x -> halt(true, x));
      case "halt once" -> total(spark, x -> halt(TaskContext.get().attemptNumber() == 0, x));
      case "throw once" -> total(spark, x -> x / Math.min(TaskContext.get().attemptNumber(), 1));
      case "recurse" -> total(spark, Faults::recurse);
      case "allocate" -> total(spark, x -> (long) new long[1 << 28].length);
      case "spin", "cancel" -> total(spark, x -> spin(mark));
      case "session" -> total(spark, x -> SparkSession.builder().getOrCreate().range(1).count());
      case "option" -> total(spark, x -> Long.getLong("weight"));
      case "heap" -> total(spark, x -> x > 0 ? 0 : Runtime.getRuntime().maxMemory() >> 20);
      case "file" -> total(spark, x -> Files.size(Path.of(SparkFiles.get("alias"))));
      case "mode" ->
          spark.sparkContext().deployMode() + " " + spark.conf().get("spark.submit.deployMode");
      case "barrier" -> spark.range(1).rdd().barrier();
      case "scheduler" -> spark.sparkContext().taskScheduler();
      case "rdd" -> spark.range(1).javaRDD().count();
      case "static" -> {
        weight = 3;
        yield total(spark, x -> weight);
      }
      case "all columns" -> spark.range(1).groupBy().sum().head();
      default -> spark.range(1).queryExecution().optimizedPlan();
    };
  }

  public static void main(String[] steps) {
    SparkSession spark = SparkSession.builder().getOrCreate();
    for (String name : steps) {
      try {
        System.out.println(name + ": " + step(spark, name));
      } catch (Exception error) {
        if (name.equals("uncaught")) {
          throw error;
        }
        System.out.println(name + ": " + error.getMessage().replace('\n', ' '));
      }
    }
  }
}
