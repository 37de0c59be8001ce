package sparkc.graft;

import java.lang.invoke.MethodHandle;
import org.apache.spark.connect.proto.Expression;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Encoder;
import org.apache.spark.sql.catalyst.FunctionIdentifier;
import org.apache.spark.sql.catalyst.catalog.SessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.classic.ColumnNodeToExpressionConverter$;
import org.apache.spark.sql.classic.Dataset;
import org.apache.spark.sql.classic.Dataset$;
import org.apache.spark.sql.classic.ExpressionColumnNode;
import org.apache.spark.sql.classic.SQLContext;
import org.apache.spark.sql.classic.SparkSession;
import org.apache.spark.sql.classic.SparkSession$;
import org.apache.spark.sql.connect.ColumnNodeToProtoConverter$;
import org.apache.spark.sql.execution.CacheManager;
import org.apache.spark.sql.execution.CachedData;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SparkSqlParser;
import org.apache.spark.sql.internal.ColumnNode;
import org.apache.spark.sql.internal.SessionState;
import org.apache.spark.sql.internal.SharedState;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.storage.StorageLevel;
import scala.Function0;
import scala.Option;
import sparkc.catalyst.Analyzed;
import sparkc.catalyst.Columns;
import sparkc.catalyst.Registry;
import sparkc.connector.Conversion;
import sparkc.driver.Internals;
import sparkc.driver.Session;
import sparkc.driver.SessionBuilder;
import sparkc.shared.Failures;
import sparkc.shared.Members;

/**
 * What libraries use of sql.classic and of Catalyst. At run time the client's classes extend those
 * of sql.classic (Shells), which the compiler does not know.
 */
public final class ClassicGrafts {
  private ClassicGrafts() {}

  private static Session ours(Object session) {
    return Session.of((org.apache.spark.sql.SparkSession) session);
  }

  private static org.apache.spark.sql.connect.Dataset<?> client(Object dataset) {
    return (org.apache.spark.sql.connect.Dataset<?>) dataset;
  }

  // ---- sessions ----

  @Replaces
  public static Object getOrCreate(SparkSession.Builder self) {
    return SessionBuilder.like(self).getOrCreate();
  }

  @Replaces
  public static Object create(SparkSession.Builder self) {
    return SessionBuilder.like(self).create();
  }

  @Replaces
  public static boolean hiveClassesArePresent(SparkSession$ self) {
    return true; // the engine has its own client
  }

  @Replaces
  public static Object implicits(SparkSession self) {
    return Members.create(Members.find(SparkSession.class.getName() + "$implicits$"), self);
  }

  @Replaces
  public static Object implicits(SQLContext self) {
    return Members.create(Members.find(SQLContext.class.getName() + "$implicits$"), self);
  }

  @Replaces
  public static Object sessionState(SQLContext self) {
    return self.sparkSession().sessionState();
  }

  @Replaces
  public static Object internalCreateDataFrame(
      SparkSession self, RDD<?> rows, StructType schema, boolean isStreaming) {
    if (isStreaming) {
      throw Failures.unsupported("An RDD cannot be a stream. Use a MicroBatchStream.");
    }
    return ours(self).createDataFrame(Conversion.toRows(rows, schema), schema);
  }

  @Replaces("internalCreateDataFrame$default$3")
  public static boolean isStreamingByDefault(SparkSession self) {
    return false;
  }

  // ---- Datasets and their plans ----

  @Replaces
  public static String showString(Dataset<?> self, int rows, int width, boolean isVertical) {
    return ours(client(self).sparkSession()).show(client(self).plan(), rows, width, isVertical);
  }

  @Replaces("showString$default$2")
  public static int widthByDefault(Dataset<?> self) {
    return 20;
  }

  @Replaces("showString$default$3")
  public static boolean isVerticalByDefault(Dataset<?> self) {
    return false;
  }

  @Replaces
  public static LogicalPlan logicalPlan(Dataset<?> self) {
    return analyzed(client(self).queryExecution());
  }

  @Replaces
  public static LogicalPlan analyzed(QueryExecution self) {
    return Internals.analyzed(self);
  }

  @Replaces
  public static LogicalPlan logical(QueryExecution self) {
    return analyzed(self);
  }

  @Replaces
  public static void assertAnalyzed(QueryExecution self) {
    analyzed(self);
  }

  @Replaces
  public static Object sparkSession(QueryExecution self) {
    return Internals.rowsOf(self).sparkSession();
  }

  @Replaces(dropsRest = true)
  public static Object ofRows(Dataset$ self, SparkSession session, LogicalPlan plan) {
    return Analyzed.rowsOf(ours(session), plan);
  }

  /** `encoder` may be a function that returns it. */
  @Replaces
  public static Object apply(
      Dataset$ self, SparkSession session, LogicalPlan plan, Object encoder) {
    Object given = encoder instanceof Function0<?> later ? later.apply() : encoder;
    return Analyzed.rowsOf(ours(session), plan).as((Encoder<?>) given);
  }

  // ---- expressions ----

  @Replaces
  public static Object converter(SparkSession self) {
    return ColumnNodeToExpressionConverter$.MODULE$;
  }

  private static Expression toMessage(
      MethodHandle original, Object self, ColumnNode node, Option<?> encoder, Option<?> change) {
    try {
      return (Expression) original.invoke(self, node, encoder, change);
    } catch (Throwable error) {
      throw Failures.unchecked(error);
    }
  }

  @Replaces
  public static Expression apply(
      MethodHandle original,
      ColumnNodeToProtoConverter$ self,
      ColumnNode node,
      Option<?> encoder,
      Option<?> change) {
    return node instanceof ExpressionColumnNode wrapped
        ? new Columns(inner -> toMessage(original, self, inner, encoder, change))
            .convert(wrapped.expression())
            .build()
        : toMessage(original, self, node, encoder, change);
  }

  @Replaces
  public static Object sqlParser(SessionState self) {
    return new SparkSqlParser();
  }

  @Replaces
  public static Object functionRegistry(SessionState self) {
    return new Registry(Internals.of(self).session);
  }

  @Replaces
  public static Object catalog(SessionState self) {
    return Internals.of(self).part(SessionCatalog.class);
  }

  @Replaces
  public static boolean unregisterFunction(SessionCatalog self, FunctionIdentifier name) {
    return new Registry(Internals.of(self).session).dropFunction(name);
  }

  // ---- the cache ----

  @Replaces
  public static Object sharedState(org.apache.spark.sql.connect.SparkSession self) {
    return Session.of(self).internals().part(SharedState.class);
  }

  @Replaces
  public static Object cacheManager(SharedState self) {
    return Internals.of(self).part(CacheManager.class);
  }

  @Replaces
  public static boolean isEmpty(CacheManager self) {
    return Internals.of(self).session.conf().get("spark.sparkc.app.cached").equals("[]");
  }

  @Replaces
  public static void clearCache(CacheManager self) {
    Internals.of(self).session.catalog().clearCache();
  }

  /** The entry has only its plan. */
  @Replaces
  public static Option<?> lookupCachedData(CacheManager self, Dataset<?> dataset) {
    return client(dataset).storageLevel().equals(StorageLevel.NONE())
        ? Option.empty()
        : Option.apply(new CachedData(logicalPlan(dataset), null));
  }

  @Replaces
  public static void cacheQuery(CacheManager self, Dataset<?> dataset) {
    client(dataset).cache();
  }

  @Replaces(dropsRest = true)
  public static void uncacheQuery(CacheManager self, Dataset<?> dataset) {
    client(dataset).unpersist(true);
  }
}
