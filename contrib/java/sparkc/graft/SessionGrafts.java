package sparkc.graft;

import io.delta.exceptions.DeltaConcurrentModificationException;
import java.lang.invoke.MethodHandle;
import java.util.function.Supplier;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Encoder;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.SparkSession$;
import org.apache.spark.sql.connect.DataFrameReader;
import org.apache.spark.sql.connect.Dataset;
import org.apache.spark.sql.connect.SQLContext;
import org.apache.spark.sql.connect.SparkSession;
import org.apache.spark.sql.connect.client.GrpcExceptionConverter;
import org.apache.spark.sql.execution.ExplainMode;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.internal.SQLConf$;
import org.apache.spark.sql.internal.SessionState;
import org.apache.spark.sql.internal.SqlApiConf$;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.ExecutionListenerManager;
import org.apache.spark.sql.util.QueryExecutionListener;
import scala.Function0;
import scala.Function1;
import scala.collection.immutable.Map;
import scala.jdk.javaapi.CollectionConverters;
import scala.reflect.api.TypeTags;
import sparkc.connector.Scope;
import sparkc.driver.Analysis;
import sparkc.driver.Internals;
import sparkc.driver.Session;
import sparkc.driver.SessionBuilder;
import sparkc.rdd.Datasets;
import sparkc.shared.Causes;
import sparkc.shared.Failures;
import sparkc.shared.Members;
import sparkc.shared.TimeClasses;
import sparkc.worker.Values;

/** What classic Spark's sessions and Datasets have, and those of its Connect client lack. */
public final class SessionGrafts {
  private static final ThreadLocal<Object> CHOSEN_CONF = new ThreadLocal<>();

  private SessionGrafts() {}

  // ---- sessions ----

  /** Scala's reflection would take a second to find it. */
  @Replaces
  public static Object lookupCompanion(SparkSession$ self, String name) {
    return name.endsWith(".classic.SparkSession")
        ? SessionBuilder.COMPANION
        : org.apache.spark.sql.connect.SparkSession$.MODULE$;
  }

  @Replaces
  public static Object get(SqlApiConf$ self) {
    return TimeClasses.CONF;
  }

  @Replaces
  public static Object get(SQLConf$ self) {
    if (CHOSEN_CONF.get() != null) {
      return CHOSEN_CONF.get();
    }
    Scope connector = Scope.current();
    if (connector != null) {
      return connector.conf();
    }
    var active =
        SparkSession$.MODULE$.getActiveSession().orElse(SparkSession$.MODULE$::getDefaultSession);
    return TaskContext.get() == null
            && active.isDefined()
            && active.get() instanceof Session session
        ? session.internals().conf()
        : self.getFallbackConf();
  }

  @Replaces
  public static Object withExistingConf(SQLConf$ self, Object conf, Function0<?> work) {
    Object outer = CHOSEN_CONF.get();
    CHOSEN_CONF.set(conf);
    try {
      return work.apply();
    } finally {
      CHOSEN_CONF.set(outer);
    }
  }

  /** The original sets up all settings of Spark SQL. */
  @Replaces(value = "$anonfun$new$1", in = SqlApiConf$.class)
  public static Class<?> loadSqlConf() {
    return Object.class;
  }

  @Replaces
  public static SparkContext sparkContext(SQLContext self) {
    return self.sparkSession().sparkContext();
  }

  @Replaces
  public static Throwable toThrowable(
      MethodHandle original,
      GrpcExceptionConverter self,
      Object error,
      String session,
      Object user,
      String client)
      throws Throwable {
    Throwable converted = (Throwable) original.invoke(self, error, session, user, client);
    return DeltaConcurrentModificationException.of(Causes.restore(converted));
  }

  // ---- analysis ----

  @Replaces
  public static Column col(MethodHandle original, Dataset<?> self, String name) throws Throwable {
    return Analysis.column(self, name, (Column) original.invokeExact(self, name));
  }

  @Replaces
  public static Dataset<?> as(MethodHandle original, Dataset<?> self, Encoder<?> encoder)
      throws Throwable {
    return Analysis.typed((Dataset<?>) original.invokeExact(self, encoder));
  }

  @Replaces
  public static Column outer(MethodHandle original, Column self) throws Throwable {
    Analysis.noteOuterReference();
    return (Column) original.invokeExact(self);
  }

  /** The constructor asks before the Dataset is complete. */
  @Replaces
  public static Encoder<?> encoder(MethodHandle original, Dataset<?> self) throws Throwable {
    return self.agnosticEncoder() == null
        ? (Encoder<?>) original.invokeExact(self)
        : Values.bound(self.agnosticEncoder(), self::schema);
  }

  // ---- RDDs ----

  @Replaces
  public static RDD<?> rdd(Dataset<?> self) {
    return Datasets.toRdd(self);
  }

  @Replaces
  public static JavaRDD<?> toJavaRDD(Dataset<?> self) {
    return Datasets.toRdd(self).toJavaRDD();
  }

  @Replaces
  public static Dataset<?> createDataset(SparkSession self, RDD<?> rdd, Encoder<?> encoder) {
    return Datasets.fromRdd(Session.of(self), rdd, encoder);
  }

  @Replaces
  public static Dataset<?> createDataFrame(
      SparkSession self, RDD<?> rdd, TypeTags.TypeTag<scala.Product> type) {
    return createDataset(self, rdd, Encoders.product(type)).toDF();
  }

  @Replaces
  public static Dataset<?> createDataFrame(SparkSession self, RDD<?> rdd, StructType schema) {
    return createDataset(self, rdd, Encoders.row(schema)).toDF();
  }

  @Replaces
  public static Dataset<?> createDataFrame(SparkSession self, JavaRDD<?> rdd, StructType schema) {
    return createDataFrame(self, rdd.rdd(), schema);
  }

  @Replaces
  public static Dataset<?> createDataFrame(SparkSession self, RDD<?> rdd, Class<?> bean) {
    return createDataset(self, rdd, Encoders.bean(bean)).toDF();
  }

  @Replaces
  public static Dataset<?> createDataFrame(SparkSession self, JavaRDD<?> rdd, Class<?> bean) {
    return createDataFrame(self, rdd.rdd(), bean);
  }

  @Replaces
  @SuppressWarnings("unchecked")
  public static Dataset<?> json(DataFrameReader self, RDD<String> texts) {
    Object session = Members.get(Members.field(DataFrameReader.class, "sparkSession"), self);
    return self.json(
        (Dataset<String>) createDataset((SparkSession) session, texts, Encoders.STRING()));
  }

  @Replaces
  public static Dataset<?> json(DataFrameReader self, JavaRDD<String> texts) {
    return json(self, texts.rdd());
  }

  // ---- the internals that programs commonly use ----

  @Replaces
  public static SessionState sessionState(SparkSession self) {
    return Session.of(self).internals().part(SessionState.class);
  }

  @Replaces
  public static Object conf(SessionState self) {
    return Internals.of(self).conf();
  }

  @Replaces
  public static Configuration newHadoopConf(SessionState self) {
    return Internals.of(self).newHadoopConf(java.util.Map.of());
  }

  @Replaces
  public static Configuration newHadoopConfWithOptions(
      SessionState self, Map<String, String> options) {
    return Internals.of(self).newHadoopConf(CollectionConverters.asJava(options));
  }

  @Replaces
  public static ExecutionListenerManager listenerManager(SparkSession self) {
    return Session.of(self).internals().part(ExecutionListenerManager.class);
  }

  @Replaces
  public static ExecutionListenerManager listenerManager(SessionState self) {
    return Internals.of(self).part(ExecutionListenerManager.class);
  }

  @Replaces
  public static void register(ExecutionListenerManager self, QueryExecutionListener listener) {
    Internals.of(self).listeners.add(listener);
  }

  @Replaces
  public static void unregister(ExecutionListenerManager self, QueryExecutionListener listener) {
    Internals.of(self).listeners.remove(listener);
  }

  @Replaces
  public static void clear(ExecutionListenerManager self) {
    Internals.of(self).listeners.clear();
  }

  @Replaces
  public static QueryExecutionListener[] listListeners(ExecutionListenerManager self) {
    return Internals.of(self).listeners.toArray(QueryExecutionListener[]::new);
  }

  /** The actions that return rows. */
  @Replaces
  public static Object withResult(MethodHandle original, Dataset<?> self, Function1<?, ?> use) {
    Supplier<Object> action =
        () -> {
          try {
            return original.invokeExact(self, use);
          } catch (Throwable error) {
            throw Failures.unchecked(error);
          }
        };
    return self.sparkSession() instanceof Session session
        ? session.internals().observe(self.plan(), action)
        : action.get();
  }

  @Replaces
  public static QueryExecution queryExecution(Dataset<?> self) {
    return Session.of(self.sparkSession()).internals().execution(self.plan());
  }

  @Replaces
  public static String toString(QueryExecution self) {
    return Internals.explain(self, "extended");
  }

  @Replaces
  public static String simpleString(QueryExecution self) {
    return Internals.explain(self, "simple");
  }

  @Replaces
  public static String explainString(QueryExecution self, ExplainMode mode) {
    return Internals.explain(self, mode.name());
  }
}
