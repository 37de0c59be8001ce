package sparkc.ml;

import org.apache.spark.SparkBuildInfo;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.util.DefaultParamsReader;
import org.apache.spark.ml.util.MLWritable;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.json4s.JObject;
import sparkc.driver.Session;

/**
 * Copies models between the engine and this JVM. Spark's own readers and writers do it, on paths
 * below ROOT, which grafts redirect to the thread's bundle (roles/driver/ml/core/bundle.h).
 */
public final class Bundle {
  public static final String ROOT = "sparkc-bundle:/model";

  private static final ThreadLocal<Remote> CURRENT = new ThreadLocal<>();

  private Bundle() {}

  static Model<?> download(Remote model) {
    CURRENT.set(model.object("bundle"));
    try {
      return DefaultParamsReader.<Model<?>>loadParamsInstanceReader(ROOT, model.session())
          .session(model.session())
          .load(ROOT);
    } finally {
      CURRENT.remove();
    }
  }

  static Remote upload(Session session, MLWritable model) {
    CURRENT.set(Remote.helper(session).object("emptyBundle"));
    try {
      model.write().session(session).saveImpl(ROOT);
      return CURRENT.get().object("load");
    } finally {
      CURRENT.remove();
    }
  }

  public static Dataset<Row> read(String path) {
    Dataset<Row> rows = CURRENT.get().frame("get", path.substring(ROOT.length()));
    // Later releases, and so the engine, have changed the names of these columns.
    boolean needsOldNames =
        path.endsWith("/treesMetadata") && SparkBuildInfo.spark_version().startsWith("4.0.");
    return needsOldNames ? rows.toDF("treeID", "metadata", "weights") : rows;
  }

  public static RDD<String> readLines(String path) {
    return read(path).as(Encoders.STRING()).rdd();
  }

  public static void write(String path, Object dataset) {
    CURRENT.set(CURRENT.get().object("with", path.substring(ROOT.length()), dataset));
  }

  /**
   * The engine writes the defaults of the latest Spark, and an older one rejects those it lacks.
   */
  public static DefaultParamsReader.Metadata withKnownDefaults(
      DefaultParamsReader.Metadata saved, Params model) {
    if (CURRENT.get() == null || !(saved.defaultParams() instanceof JObject defaults)) {
      return saved;
    }
    JObject known = new JObject(defaults.obj().filter(pair -> model.hasParam(pair._1())));
    return saved.copy(
        saved.className(),
        saved.uid(),
        saved.timestamp(),
        saved.sparkVersion(),
        saved.params(),
        known,
        saved.metadata(),
        saved.metadataJson());
  }
}
