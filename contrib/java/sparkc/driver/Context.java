package sparkc.driver;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.shuffle.sort.io.LocalDiskShuffleDriverComponents;
import org.apache.spark.util.CallSite;
import scala.Option;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.rdd.Environment;
import sparkc.rdd.Jobs;
import sparkc.shared.Logs;
import sparkc.shared.Members;
import sparkc.storage.Storage;

/**
 * The state of Spark's own SparkContext, whose constructor would start Spark's engine. The methods
 * that would call that are in ContextGrafts. Any thread.
 */
public final class Context {
  private static final Set<String> LOG_LEVELS =
      Set.of("ALL", "DEBUG", "ERROR", "FATAL", "INFO", "OFF", "TRACE", "WARN");

  public final Application application;
  public final SparkContext spark;
  public final Jobs jobs;
  final AtomicBoolean isStopped = new AtomicBoolean();
  private final Object[] fields;
  private HadoopSettings hadoopSettings;
  private volatile Listeners listeners;
  private volatile String applicationId;

  Context(Application application, SparkContext spark) {
    this.application = application;
    this.spark = spark;
    jobs = new Jobs(application);
    Map<String, String> settings = application.settings();
    settings.putIfAbsent("spark.master", "local[*]");
    SparkConf conf = new SparkConf(false);
    settings.forEach(conf::set);
    settings.putAll(Storage.trialSettings());
    Environment.use(new Environment.Settings(settings));
    // As in Spark, an RDD that the program has dropped is no longer persisted.
    ConcurrentMap<Object, Object> persisted =
        new com.google.common.collect.MapMaker().weakValues().makeMap();
    String user = System.getenv().getOrDefault("SPARK_USER", System.getProperty("user.name"));
    Object none = Option.empty();
    fields =
        new Object[] {
          "_conf",
          conf,
          "_env",
          Environment.get(),
          "localProperties",
          application.labels,
          "stopped",
          isStopped,
          "startTime",
          application.startTimeMs(),
          "sparkUser",
          user,
          "persistentRdds",
          CollectionConverters.asScala(persisted),
          "nextRddId",
          new AtomicInteger(),
          "nextShuffleId",
          new AtomicInteger(),
          "_shuffleDriverComponents",
          new LocalDiskShuffleDriverComponents(),
          "_jars",
          CollectionConverters.asScala(application.files.list("spark.jars")).toSeq(),
          "_files",
          CollectionConverters.asScala(application.files.list("spark.files")).toSeq(),
          "_archives",
          scala.collection.immutable.Nil$.MODULE$,
          "_resources",
          scala.collection.immutable.Map$.MODULE$.empty(),
          "_executorMemory",
          (int) conf.getSizeAsMb("spark.executor.memory", "1g"),
          "executorEnvs",
          new scala.collection.mutable.HashMap<String, String>(),
          "creationSite",
          CallSite.empty(),
          "stopSite",
          none,
          "checkpointDir",
          Option.apply(settings.get("spark.checkpoint.dir")).map(Context::unique),
          "_applicationAttemptId",
          none,
          "_cleaner",
          none,
          "_eventLogDir",
          none,
          "_eventLogCodec",
          none,
          "_eventLogger",
          none,
          "_executorAllocationManager",
          none,
          "_progressBar",
          none,
          "_ui",
          none
        };
    share(spark);
  }

  /** Makes another instance stand for this context too. */
  void share(SparkContext other) {
    Members.set(other, fields);
  }

  public static Context of(SparkContext spark) {
    return ((JobLabels) spark.localProperties()).application.context();
  }

  public static Map<String, String> asMap(SparkConf conf) {
    Map<String, String> settings = new HashMap<>();
    for (Tuple2<String, String> setting : conf.getAll()) {
      settings.put(setting._1(), setting._2());
    }
    return settings;
  }

  public String applicationId() {
    return applicationId == null ? applicationId = application.ask("spark.app.id") : applicationId;
  }

  public SparkConf currentConf() {
    SparkConf conf = spark.conf().clone();
    application.settings().forEach(conf::set);
    return isStopped.get() ? conf : conf.set("spark.app.id", applicationId());
  }

  public synchronized HadoopSettings hadoopSettings() {
    return hadoopSettings == null
        ? hadoopSettings = new HadoopSettings(application)
        : hadoopSettings;
  }

  public synchronized Listeners listeners() {
    return listeners == null ? listeners = new Listeners(application, spark) : listeners;
  }

  public void setLogLevel(String level) {
    if (!LOG_LEVELS.contains(level.toUpperCase(Locale.ROOT))) {
      throw new IllegalArgumentException("The log level " + level + " is not one of " + LOG_LEVELS);
    }
    application.setLogLevel(level);
    Logs.setLevel(level);
  }

  private static String unique(String directory) {
    return directory + "/" + UUID.randomUUID();
  }

  /** The directory of RDDs is made by their first checkpoint. */
  public void setCheckpointDirectory(String directory) {
    application.setInAllSessions("spark.checkpoint.dir", directory);
    try {
      Path path = new Path(unique(directory));
      FileSystem files = path.getFileSystem(hadoopSettings());
      spark.checkpointDir_$eq(Option.apply(files.makeQualified(path).toString()));
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot use " + directory + " for checkpoints.", error);
    }
  }

  /** Before the server stops. */
  void stop() {
    if (listeners != null) {
      listeners.stop();
    }
    isStopped.set(true);
    jobs.clear();
  }
}
