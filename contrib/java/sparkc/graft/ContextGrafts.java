package sparkc.graft;

import java.lang.invoke.MethodHandle;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SimpleFutureAction;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkContext$;
import org.apache.spark.SparkStatusTracker;
import org.apache.spark.TaskContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.partial.ApproximateActionListener;
import org.apache.spark.partial.ApproximateEvaluator;
import org.apache.spark.partial.PartialResult;
import org.apache.spark.rdd.LocalCheckpointRDD;
import org.apache.spark.rdd.LocalRDDCheckpointData;
import org.apache.spark.rdd.RDD;
import org.apache.spark.rdd.ShuffledRDD;
import org.apache.spark.scheduler.JobWaiter;
import org.apache.spark.scheduler.SchedulingMode;
import org.apache.spark.scheduler.SparkListenerInterface;
import org.apache.spark.storage.RDDInfo;
import org.apache.spark.util.Utils$;
import scala.Function0;
import scala.Function1;
import scala.Function2;
import scala.Option;
import scala.collection.Iterator;
import scala.collection.immutable.Nil$;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.reflect.ClassTag;
import scala.runtime.BoxedUnit;
import sparkc.driver.Application;
import sparkc.driver.Context;
import sparkc.rdd.BroadcastValue;
import sparkc.rdd.Jobs;
import sparkc.shared.Members;

/** SparkContext and RDD in the application's JVM. */
public final class ContextGrafts {
  private ContextGrafts() {}

  private static Application application(SparkContext context) {
    context.assertNotStopped();
    return Context.of(context).application;
  }

  private static Jobs jobs(SparkContext context) {
    return application(context).context().jobs;
  }

  // ---- the application ----

  @Replaces("<init>")
  public static void construct(SparkContext self, SparkConf conf) {
    Application.start(Context.asMap(conf)).context(self);
  }

  @Replaces
  public static SparkContext getOrCreate(SparkContext$ self) {
    return Application.start(Map.of()).context().spark;
  }

  @Replaces
  public static SparkContext getOrCreate(SparkContext$ self, SparkConf conf) {
    return Application.start(Context.asMap(conf)).context().spark;
  }

  @Replaces
  public static Option<SparkContext> getActive(SparkContext$ self) {
    return Option.apply(Application.running()).map(running -> running.context().spark);
  }

  @Replaces(dropsRest = true)
  public static void stop(SparkContext self) {
    Context.of(self).application.stop();
  }

  @Replaces
  public static SparkConf getConf(SparkContext self) {
    return Context.of(self).currentConf();
  }

  @Replaces
  public static String applicationId(SparkContext self) {
    return Context.of(self).applicationId();
  }

  @Replaces
  public static Option<String> uiWebUrl(SparkContext self) {
    String url = application(self).ask("spark.sparkc.app.uiUrl");
    return Option.apply(url == null || url.isEmpty() ? null : url);
  }

  @Replaces
  public static int defaultParallelism(SparkContext self) {
    return application(self).defaultParallelism();
  }

  @Replaces
  public static Object getSchedulingMode(SparkContext self) {
    String mode = self.conf().get("spark.scheduler.mode", "FIFO");
    return SchedulingMode.withName(mode.toUpperCase(java.util.Locale.ROOT));
  }

  @Replaces
  public static Configuration hadoopConfiguration(SparkContext self) {
    return Context.of(self).hadoopSettings();
  }

  @Replaces
  public static void setLogLevel(SparkContext self, String level) {
    Context.of(self).setLogLevel(level);
  }

  @Replaces
  public static void setCheckpointDir(SparkContext self, String directory) {
    Context.of(self).setCheckpointDirectory(directory);
  }

  @Replaces(dropsRest = true)
  public static void addJar(SparkContext self, String path) {
    application(self).files.addJar(path);
  }

  @Replaces
  public static void addFile(SparkContext self, String path) {
    application(self).files.addFile(path, false);
  }

  @Replaces
  public static void addFile(SparkContext self, String path, boolean isRecursive) {
    application(self).files.addFile(path, isRecursive);
  }

  @Replaces
  public static Seq<String> listFiles(SparkContext self) {
    return CollectionConverters.asScala(application(self).files.list("spark.files")).toSeq();
  }

  @Replaces
  public static Seq<String> listJars(SparkContext self) {
    return CollectionConverters.asScala(application(self).files.list("spark.jars")).toSeq();
  }

  @Replaces
  public static <T> Broadcast<T> broadcastInternal(
      SparkContext self, T value, boolean isSerializedOnly, ClassTag<T> tag) {
    return BroadcastValue.of(application(self), value, tag);
  }

  // ---- listeners ----

  @Replaces
  public static void addSparkListener(SparkContext self, SparkListenerInterface listener) {
    Context.of(self).listeners().add(listener);
  }

  @Replaces
  public static void removeSparkListener(SparkContext self, SparkListenerInterface listener) {
    Context.of(self).listeners().remove(listener);
  }

  @Replaces
  public static SparkStatusTracker statusTracker(SparkContext self) {
    return Context.of(self).listeners().tracker;
  }

  @Replaces
  public static Seq<String> getExecutorIds(SparkContext self) {
    return CollectionConverters.asScala(Context.of(self).listeners().executorIds()).toSeq();
  }

  // ---- jobs ----

  @Replaces
  @SuppressWarnings("unchecked")
  public static void runJob(
      SparkContext self,
      RDD<Object> rdd,
      Function2<TaskContext, Iterator<Object>, Object> function,
      Seq<Object> partitions,
      Function2<Object, Object, BoxedUnit> handler,
      ClassTag<Object> tag) {
    if (self.isStopped()) {
      throw new IllegalStateException("SparkContext has been shutdown");
    }
    jobs(self).run(rdd, self.clean(function, true), partitions, handler);
    if (self.checkpointDir().isDefined() || !self.persistentRdds().isEmpty()) {
      rdd.doCheckpoint(); // which has a scope
    }
  }

  @Replaces
  public static SimpleFutureAction<Object> submitJob(
      SparkContext self,
      RDD<Object> rdd,
      Function1<Iterator<Object>, Object> function,
      Seq<Object> partitions,
      Function2<Object, Object, BoxedUnit> handler,
      Function0<Object> result) {
    return new SimpleFutureAction<>(
        jobs(self).submit(rdd, self.clean(function, true), partitions, handler), result);
  }

  @Replaces
  public static PartialResult<Object> runApproximateJob(
      SparkContext self,
      RDD<Object> rdd,
      Function2<TaskContext, Iterator<Object>, Object> function,
      ApproximateEvaluator<Object, Object> evaluator,
      long timeoutMs) {
    if (rdd.getNumPartitions() == 0) {
      return new PartialResult<>(evaluator.currentResult(), true);
    }
    var listener = new ApproximateActionListener<>(rdd, function, evaluator, timeoutMs);
    jobs(self).submitAll(rdd, self.clean(function, true), listener);
    return listener.awaitResult();
  }

  @Replaces(dropsRest = true)
  public static void cancel(JobWaiter<?> self) {
    Jobs.cancel(self);
  }

  @Replaces(dropsRest = true)
  public static void cancelJob(SparkContext self, int id) {
    jobs(self).cancel(id);
  }

  @Replaces(dropsRest = true)
  public static void cancelJobGroup(SparkContext self, String group) {
    jobs(self).cancelGroup(group, false);
  }

  @Replaces(dropsRest = true)
  public static void cancelJobGroupAndFutureJobs(SparkContext self, String group) {
    jobs(self).cancelGroup(group, true);
  }

  @Replaces(dropsRest = true)
  public static void cancelJobsWithTag(SparkContext self, String tag) {
    jobs(self).cancelTag(tag);
  }

  @Replaces
  public static void cancelAllJobs(SparkContext self) {
    jobs(self).cancelAll();
  }

  /** The engine places tasks. */
  @Replaces(dropsRest = true)
  public static Object getPreferredLocs(SparkContext self) {
    return Nil$.MODULE$;
  }

  @Replaces(dropsRest = true)
  public static Object getPreferredLocations(ShuffledRDD<?, ?, ?> self) {
    return Nil$.MODULE$;
  }

  // ---- caches ----

  @Replaces
  public static void unpersistRDD(SparkContext self, int id, boolean blocks) {
    Context.of(self).jobs.unpersist(self.persistentRdds().remove(id));
  }

  @Replaces
  public static RDDInfo[] getRDDStorageInfo(SparkContext self, Function1<RDD<?>, Object> filter) {
    var all = CollectionConverters.asJava(self.persistentRdds()).values().stream();
    return jobs(self).describe(all.filter(rdd -> (boolean) filter.apply(rdd)).toList());
  }

  @Replaces
  @SuppressWarnings("unchecked")
  public static Object doCheckpoint(LocalRDDCheckpointData<?> self) {
    RDD<Object> rdd = (RDD<Object>) Members.get(Members.field(self.getClass(), "rdd"), self);
    jobs(rdd.context()).store(rdd);
    return new LocalCheckpointRDD<>(rdd, rdd.elementClassTag());
  }

  // ---- names ----

  /** Scopes are only for Spark's web UI, and their JSON takes long to set up. */
  @Replaces
  public static Object withScope(SparkContext self, Function0<?> body) {
    return body.apply();
  }

  @Replaces
  public static Object withScope(RDD<?> self, Function0<?> body) {
    return body.apply();
  }

  /** A call site is in the program, and not in our classes. */
  @Replaces
  public static boolean sparkInternalExclusionFunction(
      MethodHandle original, Utils$ self, String name) throws Throwable {
    return name.startsWith("sparkc.") || (boolean) original.invokeExact(self, name);
  }
}
