package sparkc.connector;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.spark.SparkThrowable;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.SparkSession$;
import org.apache.spark.sql.execution.streaming.Sink;
import sparkc.driver.Application;
import sparkc.driver.Session;
import sparkc.shared.Causes;
import sparkc.shared.Failures;
import sparkc.worker.Fields;

/**
 * Answers the calls of one session, in the driver's JVM (roles/driver/tables/hosted/host.h). It
 * belongs to a worker's thread.
 *
 * <p>Every request has the source's definition, so what is kept here can be made again, also by
 * another JVM.
 */
public final class Link implements AutoCloseable {
  private static final int INSTANCES_MAX = 256;

  /** How many links use each session's directory. */
  private static final Map<Path, Integer> DIRECTORIES = new HashMap<>();

  private final Path directory;
  private final Map<String, Instance> instances = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<String, MicroBatches> streams = new HashMap<>(); // by their checkpoints
  private final Map<String, Sink> sinks = new HashMap<>(); // by their queries
  private Session session;
  private Target target; // of the last write

  /** The rows of the last reply, which the engine would otherwise free before it takes them. */
  private final List<Object> lent = new ArrayList<>();

  public Link(Fields request) {
    directory = Path.of(request.text("directory"));
    synchronized (DIRECTORIES) {
      DIRECTORIES.merge(directory, 1, Integer::sum);
    }
  }

  // ---- instances ----

  private void remember(String id, Instance instance) {
    instances.put(id, instance);
    if (instances.size() > INSTANCES_MAX) {
      instances.remove(instances.keySet().iterator().next());
    }
  }

  private Fields.Builder create(Fields request) {
    Fields.Builder how = new Fields.Builder().put("id", UUID.randomUUID().toString());
    for (String key : List.of("schema", "stream", "named")) {
      request.texts(key).forEach(value -> how.put(key, value));
    }
    how.put("session", request.records("connector").get(0).bytes("session"));
    Fields kept = new Fields(ByteBuffer.wrap(how.toBytes()));
    Instance instance = Instance.open(new Source(request, session), kept, null);
    remember(kept.text("id"), instance);
    return new Fields.Builder()
        .put("json", instance.schema().json())
        .put("instance", how.toBytes());
  }

  /** It is opened again with the settings of its first time, which may name its table. */
  private Instance instance(Fields request) {
    Fields how = request.records("instance").get(0);
    if (!instances.containsKey(how.text("id"))) {
      Fields context = request.records("connector").get(0);
      try (Scope earlier = new Scope(context, Scope.settingsIn(how, "session"), session)) {
        Source source = new Source(request, earlier.session);
        remember(how.text("id"), Instance.open(source, how, Source.schemaIn(request)));
      }
    }
    return instances.get(how.text("id"));
  }

  private MicroBatches stream(Fields request) {
    return streams.computeIfAbsent(
        request.text("checkpoint"), checkpoint -> new MicroBatches(instance(request), request));
  }

  // ---- calls ----

  private Writing writing(Fields request) {
    return new Writing(new Source(request, session), request, sinks, target);
  }

  private Fields.Builder loadTarget(Fields request) {
    Source source = new Source(request, session);
    target = Target.load(source, request, Source.schemaIn(request));
    return target == null ? new Fields.Builder() : target.describe(source);
  }

  private Fields.Builder stop(Fields request) {
    MicroBatches stream = streams.remove(request.text("checkpoint"));
    if (stream != null) {
      stream.stop();
    }
    return new Fields.Builder();
  }

  private Fields.Builder dispatch(Fields request) throws Exception {
    return switch (Step.of(request)) {
      case CREATE -> create(request);
      case PLAN_READ -> new Scanning(instance(request), request, lent).plan();
      case OFFER -> stream(request).offer(request);
      case PLAN_BATCH -> stream(request).plan(request);
      case DATABASE -> Database.answer(request);
      case STOP -> stop(request);
      case LOAD_TARGET -> loadTarget(request);
      case CHECK_SINK -> writing(request).checkSink();
      case PLAN_WRITE, PLAN_STREAM_WRITE, SAVE -> writing(request).run();
      case COMMIT -> Commits.commit(request);
      case ABORT -> Commits.abort(request);
      case FIND_JDBC_TABLE -> Jdbc.findTable(new Source(request, session));
      case CATALOG -> Catalog.answer(request);
      case READ, WRITE, COMMIT_OFFSET ->
          throw new IllegalArgumentException("That is no work of the driver's.");
    };
  }

  /** The application of a JAR gets the exception itself, as in Spark. */
  private Fields.Builder describe(Throwable error) {
    boolean isAnalysis = error instanceof AnalysisException || Failures.isRefusal(error);
    Fields.Builder reply = new Fields.Builder();
    reply.put(
        "failure",
        isAnalysis && error.getCause() == null ? error.getMessage() : Failures.summarize(error));
    if (!session.application().isAttached()) {
      return reply.put("exception", Causes.keep(error));
    }
    if (error instanceof SparkThrowable typed
        && typed.getCondition() != null
        && error.getCause() == null) {
      Fields.Builder parameters = new Fields.Builder();
      typed
          .getMessageParameters()
          .forEach((key, value) -> parameters.put(key, String.valueOf(value)));
      reply.put("condition", typed.getCondition()).put("parameters", parameters.toBytes());
    }
    return reply
        .put("of analysis", isAnalysis)
        .put("of argument", error instanceof IllegalArgumentException);
  }

  /** An exception of the connector is part of the reply. */
  public byte[] answer(Fields request) {
    Fields context = request.records("connector").get(0);
    if (session == null) {
      String url = "sc://127.0.0.1:" + request.text("port");
      session =
          Application.attach(
                  Scope.applicationSettings(context),
                  url,
                  request.text("token"),
                  Path.of(request.text("scratch")))
              .connectGuest(request.text("guest"), request.text("user"));
    }
    lent.clear();
    try (Scope scope = new Scope(context, Scope.settingsIn(context, "session"), session)) {
      SparkSession$.MODULE$.setActiveSession(scope.session);
      session.application().prepareGuest(session);
      return dispatch(request).toBytes();
    } catch (Throwable error) { // whatever the connector throws
      return describe(error).toBytes();
    } finally {
      SparkSession$.MODULE$.clearActiveSession();
    }
  }

  /**
   * In local mode the executor removes the directory. The abort of a cancelled write still needs
   * its classes.
   */
  private void release() {
    try {
      streams.values().forEach(MicroBatches::stop);
    } finally {
      session.client().shutdown();
      synchronized (DIRECTORIES) {
        boolean isLast = DIRECTORIES.compute(directory, (key, n) -> n == 1 ? null : n - 1) == null;
        if (isLast && !Commits.arePendingIn(directory) && !session.application().isLocal()) {
          org.apache.commons.io.FileUtils.deleteQuietly(directory.toFile());
        }
      }
    }
  }

  /** The worker's own thread is about to be interrupted. */
  @Override
  public void close() {
    if (session != null) {
      Application.startThread("sparkc-connector-end", this::release);
    }
  }
}
