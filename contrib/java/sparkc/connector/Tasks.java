package sparkc.connector;

import org.apache.spark.util.SparkSerDeUtils$;
import sparkc.worker.Fields;
import sparkc.worker.Job;

/** The parts of connectors that run on executors. */
public final class Tasks {
  private Tasks() {}

  /** As the function of a Dataset is, so that the broadcasts in it stay. */
  static byte[] serialize(Object value) {
    return SparkSerDeUtils$.MODULE$.serialize(value);
  }

  public static void run(Job job, Fields function) throws Throwable {
    if (Step.of(function) == Step.READ) {
      Reader.run(job, function);
    } else {
      Writer.run(job, function);
    }
  }
}
