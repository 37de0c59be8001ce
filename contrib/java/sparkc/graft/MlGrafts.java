package sparkc.graft;

import java.lang.invoke.MethodHandle;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.clustering.PowerIterationClustering;
import org.apache.spark.ml.fpm.PrefixSpan;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.stat.SummaryBuilderImpl;
import org.apache.spark.ml.util.DefaultParamsReader;
import org.apache.spark.ml.util.Instrumentation;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.connect.DataFrameReader;
import org.apache.spark.sql.connect.DataFrameWriter;
import org.apache.spark.sql.functions$;
import scala.Function0;
import scala.collection.immutable.Seq;
import sparkc.ml.Bundle;
import sparkc.ml.Functions;
import sparkc.ml.Models;
import sparkc.ml.Operators;
import sparkc.ml.Summaries;
import sparkc.shared.Invocation;
import sparkc.shared.Members;

/** Sends the work of spark.ml to the engine. Pipelines, tuning and files remain Spark's code. */
public final class MlGrafts {
  private static final String DATASET = "Lorg/apache/spark/sql/Dataset;";
  private static final String OF_DATASET = "\\(" + DATASET + "\\)";
  private static final String OPERATORS =
      "Predictor|PredictionModel|UnaryTransformer|(" + Operators.PACKAGES + ")/\\w+";

  private MlGrafts() {}

  // ---- operators ----

  @Intercepts(beside = Model.class, classes = OPERATORS, methods = "fit" + OF_DATASET)
  public static Object fit(Invocation call) {
    return Operators.isNative(call.self()) ? Operators.fit(call) : call.proceed();
  }

  @Intercepts(beside = Model.class, classes = OPERATORS, methods = "transform" + OF_DATASET)
  public static Object transform(Invocation call) {
    return Operators.isNative(call.self()) ? Operators.transform(call) : call.proceed();
  }

  @Intercepts(beside = Model.class, classes = "evaluation/\\w+", methods = "evaluate" + OF_DATASET)
  public static Object evaluate(Invocation call) {
    return Operators.isNative(call.self()) ? Operators.evaluate(call) : call.proceed();
  }

  /** The other methods of models that run jobs. */
  @Intercepts(
      beside = Model.class,
      classes = "(" + Operators.PACKAGES + ")/\\w+Model",
      methods =
          "(recommendFor(All\\w+s|\\w+Subset)|associationRules|computeCost|evaluateEachIteration"
              + "|logLikelihood|logPerplexity|approxSimilarityJoin)\\("
              + "|approxNearestNeighbors\\([^)]*;I[L)]")
  public static Object query(Invocation call) {
    return Operators.isNative(call.self()) ? Models.query(call) : call.proceed();
  }

  @Intercepts(
      beside = Model.class,
      classes = "(" + Operators.PACKAGES + ")/\\w+Model",
      methods = "copy\\(")
  public static Object copy(Invocation call) {
    return Models.share(call.self(), call.proceed());
  }

  @Intercepts(beside = Model.class, classes = "\\w+/\\w+Model", methods = "evaluate" + OF_DATASET)
  public static Object summarize(Invocation call) {
    return Operators.isNative(call.self()) ? Summaries.evaluate(call) : call.proceed();
  }

  @Intercepts(
      beside = Model.class,
      classes = "\\w+/\\w+Summary(Impl)?",
      methods = "(?!asBinary)\\w+\\(")
  public static Object attribute(Invocation call) {
    return Summaries.attribute(call);
  }

  // ---- algorithms without a model ----

  @Intercepts(
      beside = Model.class,
      classes = "stat/(Correlation|ChiSquareTest)\\$",
      methods = "(corr|test)\\(" + DATASET + "(Ljava/lang/String;){2}")
  public static Object statistic(Invocation call) {
    return Functions.call(
        call.name().equals("corr") ? "correlation" : "chiSquareTest", call.arguments());
  }

  @Replaces
  public static Object assignClusters(PowerIterationClustering self, Object edges) {
    return Functions.assignClusters(self, edges);
  }

  @Replaces
  public static Object findFrequentSequentialPatterns(PrefixSpan self, Object sequences) {
    return Functions.findPatterns(self, sequences);
  }

  @Replaces
  public static Column summary(SummaryBuilderImpl self, Column vectors, Column weights) {
    return Functions.summarize(self, vectors, weights);
  }

  @Replaces
  public static Object typedlit(MethodHandle original, functions$ self, Object value, Object type)
      throws Throwable {
    return value instanceof Vector vector
        ? Functions.constant(vector)
        : original.invoke(self, value, type);
  }

  // ---- instrumentation ----

  /** These events go to the listener bus of Spark's scheduler. The last argument does the work. */
  @Intercepts(beside = Model.class, classes = "util/Instrumentation", methods = "with\\w+Event\\(")
  public static Object withEvent(Invocation call) {
    return ((Function0<?>) call.arguments()[call.arguments().length - 1]).apply();
  }

  /** It would run the query, only to log its number of partitions. */
  @Replaces
  public static void logDataset(Instrumentation self, Object data) {}

  // ---- Spark's readers and writers of models, on a bundle ----

  @Replaces
  public static Object load(MethodHandle original, DataFrameReader self, Seq<String> paths)
      throws Throwable {
    return paths.size() == 1 && isInBundle(paths.head())
        ? Bundle.read(paths.head())
        : original.invoke(self, paths);
  }

  @Replaces
  public static Object textFile(
      MethodHandle original, SparkContext self, String path, int partitions) throws Throwable {
    return isInBundle(path) ? Bundle.readLines(path) : original.invoke(self, path, partitions);
  }

  @Replaces
  public static void save(MethodHandle original, DataFrameWriter<?> self, String path)
      throws Throwable {
    if (isInBundle(path)) {
      Bundle.write(path, Members.get(Members.field(DataFrameWriter.class, "ds"), self));
    } else {
      original.invokeExact(self, path);
    }
  }

  @Intercepts(
      beside = Model.class,
      classes = "util/FileSystemOverwrite",
      methods = "handleOverwrite\\(")
  public static Object handleOverwrite(Invocation call) {
    return isInBundle((String) call.arguments()[0]) ? null : call.proceed();
  }

  @Replaces
  public static void getAndSetParams(
      MethodHandle original, DefaultParamsReader.Metadata self, Params instance, Object skipped)
      throws Throwable {
    original.invoke(Bundle.withKnownDefaults(self, instance), instance, skipped);
  }

  /** Programs without ML come here too, and do not load Bundle for it. */
  private static boolean isInBundle(String path) {
    return path != null && path.startsWith(Bundle.ROOT);
  }
}
