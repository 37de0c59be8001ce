package sparkc.driver;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkThrowable;
import org.apache.spark.connect.proto.AnalyzePlanRequest;
import org.apache.spark.connect.proto.Command;
import org.apache.spark.connect.proto.ExecutePlanResponse;
import org.apache.spark.connect.proto.Plan;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.connect.Dataset;
import org.apache.spark.sql.connect.SparkSession;
import org.apache.spark.sql.connect.client.SparkConnectClient;
import scala.Function1;
import scala.Option;
import scala.collection.immutable.Seq;
import scala.runtime.BoxedUnit;
import sparkc.shared.Failures;

/** Spark's Connect session, with what programs expect of a classic one. */
public final class Session extends SparkSession {
  private static final long serialVersionUID = 1;
  private static final AtomicLong PLAN_IDS = new AtomicLong();

  private final transient Application application;
  private final transient Internals internals = new Internals(this);

  Session(Application application, SparkConnectClient client) {
    super(client, PLAN_IDS);
    this.application = application;
  }

  public Application application() {
    return application;
  }

  public Internals internals() {
    return internals;
  }

  public static Session of(org.apache.spark.sql.SparkSession session) {
    if (session instanceof Session ours) {
      return ours;
    }
    throw Failures.unsupported(
        "A session that the builder has made with remote(…) has only what Spark Connect has.");
  }

  public static long nextPlanId() {
    return PLAN_IDS.getAndIncrement();
  }

  /** The server reads such marks. */
  @SuppressWarnings("deprecation") // of source_info
  public static void mark(Relation.Builder relation, String mark) {
    relation.getCommonBuilder().setSourceInfo(mark);
  }

  @Override
  public <T> Dataset<T> newDataset(
      AgnosticEncoder<T> encoder,
      Seq<Column> columns,
      Function1<Relation.Builder, BoxedUnit> fill) {
    Dataset<T> dataset = super.newDataset(encoder, columns, fill);
    if (application == null || application.isRemote()) { // the former in the constructor
      return dataset;
    }
    return new Dataset<>(this, Analysis.keep(this, dataset.plan()), encoder);
  }

  /** The rows that the server keeps under this ID. */
  public <T> Dataset<T> kept(String id, AgnosticEncoder<T> encoder) {
    return newDataset(
        encoder,
        builder -> {
          builder.getCachedRemoteRelationBuilder().setRelationId(id);
          return BoxedUnit.UNIT;
        });
  }

  @Override
  public Seq<ExecutePlanResponse> execute(Command command) {
    boolean writes =
        command.hasWriteOperation()
            || command.hasWriteOperationV2()
            || command.hasMergeIntoTableCommand();
    return writes
        ? internals.observe(
            Plan.newBuilder().setCommand(command).build(), () -> super.execute(command))
        : super.execute(command);
  }

  /** `mode` is one of Dataset.explain. */
  public String explain(Plan plan, String mode) {
    var known =
        AnalyzePlanRequest.Explain.ExplainMode.valueOf(
            "EXPLAIN_MODE_" + mode.toUpperCase(Locale.ROOT));
    return analyze(plan, AnalyzePlanRequest.AnalyzeCase.EXPLAIN, Option.apply(known))
        .getExplain()
        .getExplainString();
  }

  /** The table that Dataset.show prints. */
  public String show(Plan plan, int rows, int width, boolean isVertical) {
    return newDataset(
            AgnosticEncoders.StringEncoder$.MODULE$,
            builder -> {
              var shown = builder.getShowStringBuilder().setInput(plan.getRoot());
              shown.setNumRows(rows).setTruncate(width).setVertical(isVertical);
              return BoxedUnit.UNIT;
            })
        .collectAsList()
        .get(0)
        .replaceFirst("(only showing top \\d+ rows?)\n\\z", "$1");
  }

  /** Libraries choose by it among classes that are built for different releases. */
  @Override
  public String version() {
    return org.apache.spark.package$.MODULE$.SPARK_VERSION();
  }

  /** Of the active session. */
  static boolean usesJava8Times() {
    Option<SparkSession> active = SparkSession.getActiveSession();
    return active.isDefined()
        && active
            .get()
            .conf()
            .get("spark.sql.datetime.java8API.enabled", "")
            .equalsIgnoreCase("true");
  }

  /** False if the setting cannot change any more. */
  boolean trySet(String key, String value) {
    try {
      conf().set(key, value);
      return !key.equals("spark.master");
    } catch (Exception error) { // Scala's are all unchecked
      if (error instanceof SparkThrowable spark
              && String.valueOf(spark.getCondition()).startsWith("CANNOT_MODIFY")
          || String.valueOf(error.getMessage()).startsWith("[CANNOT_MODIFY")) {
        return false;
      }
      throw error;
    }
  }

  @Override
  public SparkContext sparkContext() {
    return application.context().spark;
  }

  @Override
  public Session newSession() {
    return application.connect(null);
  }

  /** As in classic Spark, it stops the application. */
  @Override
  public void close() {
    application.stop();
  }

  /** `isServed`: the server still runs, and is to release the session. */
  void disconnect(boolean isServed) {
    if (isServed) {
      super.close();
    } else {
      client().shutdown();
      SessionBuilder.COMPANION.onSessionClose(this);
    }
  }

  /** A function may refer to the session by accident, as long as it does not use it. */
  private Object writeReplace() {
    return null;
  }
}
