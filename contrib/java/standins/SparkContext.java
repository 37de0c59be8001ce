package org.apache.spark;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.rdd.RDD;
import org.apache.spark.util.CollectionAccumulator;
import org.apache.spark.util.DoubleAccumulator;
import org.apache.spark.util.LongAccumulator;
import scala.Option;
import scala.Tuple2;
import scala.collection.immutable.Seq;
import scala.reflect.ClassTag;
import sparkc.driver.Application;
import sparkc.driver.ClosureBroadcast;
import sparkc.driver.HadoopSettings;
import sparkc.driver.JobLabels;
import sparkc.shared.Failures;
import sparkc.shared.Logs;

/**
 * What Dataset programs use of Spark's context. It hides the real class, which would run Spark's
 * own engine. Scala calls a method such as textFile$default$2 for an argument that is left out.
 */
public final class SparkContext {
  static final Set<String> LOG_LEVELS =
      Set.of("ALL", "DEBUG", "ERROR", "FATAL", "INFO", "OFF", "TRACE", "WARN");
  private static final Pattern LOCAL = Pattern.compile("local(?:\\[(\\d+|\\*).*)?");

  private final Application application;

  public SparkContext(Application application) {
    this.application = application;
  }

  public SparkContext() {
    this(Application.start(Map.of()));
  }

  public SparkContext(SparkConf conf) {
    this(Application.start(asMap(conf)));
  }

  public SparkContext(String master, String appName) {
    this(master, appName, new SparkConf());
  }

  public SparkContext(String master, String appName, SparkConf conf) {
    this(conf.clone().setMaster(master).setAppName(appName));
  }

  public static SparkContext getOrCreate() {
    return SparkContext$.MODULE$.getOrCreate();
  }

  public static SparkContext getOrCreate(SparkConf conf) {
    return SparkContext$.MODULE$.getOrCreate(conf);
  }

  private static Map<String, String> asMap(SparkConf conf) {
    Map<String, String> settings = new HashMap<>();
    for (Tuple2<String, String> setting : conf.getAll()) {
      settings.put(setting._1(), setting._2());
    }
    return settings;
  }

  // ---- the application ----

  public SparkConf getConf() {
    SparkConf conf = new SparkConf(false).setMaster(master());
    application.settings().forEach(conf::set);
    return conf;
  }

  public String appName() {
    return application.settings().get("spark.app.name");
  }

  public String applicationId() {
    return application.ask("spark.app.id");
  }

  public String master() {
    return application.settings().getOrDefault("spark.master", "local[*]");
  }

  public String deployMode() {
    return application.settings().getOrDefault("spark.submit.deployMode", "client");
  }

  public boolean isLocal() {
    return LOCAL.matcher(master()).matches();
  }

  public int defaultParallelism() {
    String configured = application.settings().get("spark.default.parallelism");
    Matcher local = LOCAL.matcher(master());
    if (configured != null) {
      return Integer.parseInt(configured.trim());
    }
    if (!local.matches()) {
      return Math.max(2, Integer.parseInt(application.ask("spark.sparkc.app.cores")));
    }
    String slots = local.group(1) == null ? "1" : local.group(1);
    return slots.equals("*") ? Runtime.getRuntime().availableProcessors() : Integer.parseInt(slots);
  }

  public int defaultMinPartitions() {
    return Math.min(defaultParallelism(), 2);
  }

  public String version() {
    return package$.MODULE$.SPARK_VERSION();
  }

  public long startTime() {
    return application.startTimeMs();
  }

  public String sparkUser() {
    return System.getenv().getOrDefault("SPARK_USER", System.getProperty("user.name"));
  }

  public Option<String> uiWebUrl() {
    String url = application.ask("spark.sparkc.app.uiUrl");
    return Option.apply(url == null || url.isEmpty() ? null : url);
  }

  /** JavaSparkContext reads it as it is made. */
  public SparkEnv env() {
    return null;
  }

  public Configuration hadoopConfiguration() {
    return new HadoopSettings(application);
  }

  public void setCheckpointDir(String directory) {
    application.setInAllSessions("spark.checkpoint.dir", directory);
  }

  public void setLogLevel(String level) {
    if (!LOG_LEVELS.contains(level.toUpperCase(Locale.ROOT))) {
      throw new IllegalArgumentException("The log level " + level + " is not one of " + LOG_LEVELS);
    }
    application.setLogLevel(level);
    Logs.setLevel(level);
  }

  public <T> Broadcast<T> broadcast(T value, ClassTag<T> tag) {
    return new ClosureBroadcast<>(value, tag);
  }

  public boolean isStopped() {
    return application.isStopped();
  }

  public void stop() {
    application.stop();
  }

  // ---- the jobs of this thread ----

  public void setLocalProperty(String key, String value) {
    JobLabels.set(application, key, value);
  }

  public String getLocalProperty(String key) {
    return JobLabels.get(key);
  }

  public void setJobDescription(String description) {
    setLocalProperty(JobLabels.DESCRIPTION, description);
  }

  /** Tasks are interrupted in either case. */
  public void setJobGroup(String group, String description, boolean interrupts) {
    setLocalProperty(JobLabels.GROUP, group);
    setJobDescription(description);
  }

  public boolean setJobGroup$default$3() {
    return false;
  }

  public void clearJobGroup() {
    setJobGroup(null, null, false);
  }

  public void cancelJobGroup(String group) {
    JobLabels.cancelGroup(application, group);
  }

  public void cancelAllJobs() {
    application.allSessions().forEach(session -> session.interruptAll());
  }

  // ---- what is refused ----

  public <T> RDD<T> parallelize(Seq<T> values, int partitions, ClassTag<T> tag) {
    throw Failures.unsupported(Failures.RDDS);
  }

  public int parallelize$default$2() {
    throw Failures.unsupported(Failures.RDDS);
  }

  public RDD<String> textFile(String path, int partitions) {
    throw Failures.unsupported(Failures.RDDS);
  }

  public int textFile$default$2() {
    throw Failures.unsupported(Failures.RDDS);
  }

  private static RuntimeException noAccumulators() {
    return Failures.unsupported(
        "Java and Scala functions have no accumulators. Use Dataset.observe or an aggregation.");
  }

  public LongAccumulator longAccumulator() {
    throw noAccumulators();
  }

  public LongAccumulator longAccumulator(String name) {
    throw noAccumulators();
  }

  public DoubleAccumulator doubleAccumulator(String name) {
    throw noAccumulators();
  }

  public <T> CollectionAccumulator<T> collectionAccumulator(String name) {
    throw noAccumulators();
  }
}
