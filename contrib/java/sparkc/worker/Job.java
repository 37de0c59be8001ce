package sparkc.worker;

import java.io.IOException;
import java.util.List;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.connect.common.UdfPacket;
import sparkc.shared.AddedFiles;
import sparkc.shared.Loader;

/** One run of functions over one partition. As in Spark, each gets a new copy of its function. */
final class Job implements AutoCloseable {
  private static final ThreadLocal<Boolean> JAVA_8_TIMES = ThreadLocal.withInitial(() -> false);

  final List<Fields> functions; // roles/driver/planner/java/java.h
  final Fields function; // the first
  final Loader loader;
  final Input input;
  final Output output;
  final Values values;
  final TaskContext task;

  Job(Channel channel, Fields record) throws IOException {
    functions = record.records("function");
    function = functions.get(0);
    SessionFiles files = SessionFiles.of(record);
    for (Fields each : functions) {
      files.install(channel, each.all("artifact"));
    }
    files.install(channel, record.all("artifact"));
    loader = files.loader;
    Thread.currentThread().setContextClassLoader(loader);
    AddedFiles.setForTask(files.directory.toFile());
    JAVA_8_TIMES.set(record.number("java 8 times") != 0);
    values = new Values(record.records("settings").get(0).text("spark.sql.session.timeZone"));
    input = new Input(channel);
    output = new Output(channel, record.all("results").get(0));
    task =
        new TaskContext(
            (int) record.number("stage"),
            (int) record.number("partition ID"),
            (int) record.number("attempt"),
            (int) record.number("cpus"));
  }

  static boolean usesJava8Times() {
    return JAVA_8_TIMES.get();
  }

  UdfPacket packet(Fields of) {
    return (UdfPacket) loader.deserialize(of.bytes("payload"));
  }

  /** Takes objects of the Dataset that the function returns. */
  Output.Rows rows(AgnosticEncoder<?> encoder) {
    return output.rows(encoder, function.has("value"));
  }

  void run() throws Throwable {
    try {
      switch (function.text("java")) {
        case "scalar" -> Scalars.run(this);
        case "aggregate" -> Aggregates.run(this);
        case "partitions" -> Partitions.map(this);
        case "reduce" -> Partitions.reduce(this);
        case "foreach" -> Partitions.write(this);
        case "groups" -> Groups.run(this);
        case "load" -> Class.forName(function.text("class"), true, loader);
        case "describe" -> NamedFunction.describe(this);
        default -> throw new IllegalArgumentException("Unknown work: " + function.text("java"));
      }
    } finally {
      task.complete();
    }
    output.flush();
    input.skipRest();
  }

  @Override
  public void close() {
    input.close();
    output.close();
    Thread.currentThread().setContextClassLoader(Job.class.getClassLoader());
  }
}
