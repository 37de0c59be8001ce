package sparkc.driver;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.connect.proto.ExecutePlanRequest;
import org.apache.spark.connect.proto.ExecutePlanResponse;
import org.apache.spark.connect.proto.PythonUDF;
import org.apache.spark.connect.proto.StreamingForeachFunction;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.sparkproject.com.google.protobuf.ByteString;

/**
 * Keeps the function of foreachBatch in this JVM, as classic Spark does, so that it shares the
 * program's objects. Spark's client serializes a ticket in its place. This class redeems that when
 * the query starts, and tells the server that the client will ask for the batches.
 */
public final class BatchFunctions {
  private static final String IN_CLIENT = "sparkc:client"; // streaming/foreach_batch.c
  private static final Map<String, Batches.Sink> KEPT = new ConcurrentHashMap<>();

  /** The queries that are starting, by the ID of their operation: a client may reattach to it. */
  private final Map<String, Batches> starting = new ConcurrentHashMap<>();

  private volatile WeakReference<Session> session;

  /** Returns the ticket. */
  public static String keep(Object function, AgnosticEncoder<?> encoder) {
    String ticket = UUID.randomUUID().toString();
    KEPT.put(ticket, new Batches.Sink(function, encoder));
    return ticket;
  }

  void serve(Session served) {
    session = new WeakReference<>(served);
  }

  /** Null if the payload is something else. */
  private static Batches.Sink redeem(ByteString payload) {
    try (ObjectInputStream in =
        new ObjectInputStream(new ByteArrayInputStream(payload.toByteArray()))) {
      in.setObjectInputFilter(ObjectInputFilter.Config.createFilter("!*")); // a string passes
      return in.readObject() instanceof String ticket ? KEPT.get(ticket) : null;
    } catch (IOException | ClassNotFoundException error) {
      return null;
    }
  }

  ExecutePlanRequest rewrite(ExecutePlanRequest request) {
    StreamingForeachFunction given =
        request.getPlan().getCommand().getWriteStreamOperationStart().getForeachBatch();
    Batches.Sink sink =
        given.hasScalaFunction() ? redeem(given.getScalaFunction().getPayload()) : null;
    if (sink == null) {
      return request;
    }
    Batches batches =
        starting.computeIfAbsent(request.getOperationId(), id -> new Batches(session.get(), sink));
    ExecutePlanRequest.Builder changed = request.toBuilder();
    changed
        .getPlanBuilder()
        .getCommandBuilder()
        .getWriteStreamOperationStartBuilder()
        .getForeachBatchBuilder()
        .setPythonFunction(
            PythonUDF.newBuilder()
                .setPythonVer(IN_CLIENT)
                .setCommand(ByteString.copyFromUtf8(batches.sessionId)));
    return changed.build();
  }

  void observe(ExecutePlanResponse response) {
    if (response.hasWriteStreamOperationStartResult()) {
      Batches batches = starting.remove(response.getOperationId());
      if (batches != null) {
        batches.start(response.getWriteStreamOperationStartResult().getQueryId());
      }
    }
  }
}
