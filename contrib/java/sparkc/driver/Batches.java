package sparkc.driver;

import java.util.UUID;
import org.apache.spark.connect.proto.Command;
import org.apache.spark.connect.proto.ExecutePlanResponse;
import org.apache.spark.connect.proto.StreamingQueryInstanceId;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession$;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.sparkproject.com.google.gson.JsonObject;
import org.sparkproject.com.google.gson.JsonParser;
import org.sparkproject.com.google.protobuf.ByteString;
import scala.Function2;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.shared.Failures;

/**
 * Asks for the batches of one query, and calls its function with each. The exchange is that of
 * roles/driver/connect/service/streaming/foreach_batch.c.
 */
final class Batches {
  private static final String NEXT_BATCH = "sparkc/next-batch";
  private static final String USE_CLONE =
      "spark.sql.connect.streaming.foreachBatch.useClonedSession";

  record Sink(Object function, AgnosticEncoder<?> encoder) {}

  /** Of the copy that the server makes of the session. */
  final String sessionId = UUID.randomUUID().toString();

  private final Session starter;
  private final Sink sink;
  private final ClassLoader classes = Thread.currentThread().getContextClassLoader();

  Batches(Session starter, Sink sink) {
    this.starter = starter;
    this.sink = sink;
  }

  void start(StreamingQueryInstanceId query) {
    Application.startThread("foreachBatch " + query.getId(), () -> run(query));
  }

  /** Null when the query has ended. */
  private JsonObject next(JsonObject report) {
    Command.Builder command = Command.newBuilder();
    command
        .getExtensionBuilder()
        .setTypeUrl(NEXT_BATCH)
        .setValue(ByteString.copyFromUtf8(report.toString()));
    for (ExecutePlanResponse response :
        CollectionConverters.asJava(starter.execute(command.build()))) {
      if (response.hasExtension()) {
        return JsonParser.parseString(response.getExtension().getValue().toStringUtf8())
            .getAsJsonObject();
      }
    }
    return null;
  }

  @SuppressWarnings("unchecked")
  private void call(Session session, String relation, long batchId) {
    Dataset<?> batch = session.kept(relation, sink.encoder());
    ((Function2<Object, Object, ?>) sink.function()).apply(batch, batchId);
  }

  private void release(String relation) {
    Command.Builder command = Command.newBuilder();
    command
        .getRemoveCachedRemoteRelationCommandBuilder()
        .getRelationBuilder()
        .setRelationId(relation);
    starter.execute(command.build());
  }

  private void process(Session session, StreamingQueryInstanceId query) {
    JsonObject report = new JsonObject();
    report.addProperty("id", query.getId());
    report.addProperty("runId", query.getRunId());
    for (JsonObject batch; (batch = next(report)) != null; ) {
      String relation = batch.get("relationId").getAsString();
      report.add("done", batch.get("batchId"));
      try {
        call(session, relation, batch.get("batchId").getAsLong());
      } catch (Throwable error) { // any other end would leave the query waiting
        report.addProperty("failure", Failures.summarize(error));
      }
      release(relation);
    }
  }

  private void run(StreamingQueryInstanceId query) {
    Thread.currentThread().setContextClassLoader(classes);
    Application application = starter.application();
    try {
      boolean isCloned = !starter.conf().get(USE_CLONE, "true").equalsIgnoreCase("false");
      Session session = isCloned ? application.connect(sessionId) : starter;
      SparkSession$.MODULE$.setActiveSession(session);
      process(session, query);
      if (isCloned) {
        application.release(session);
      }
    } catch (Exception error) { // Scala's are all unchecked
      if (!application.isStopped()) {
        throw error;
      }
    }
  }
}
