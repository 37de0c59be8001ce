package sparkc.ml;

import java.util.Arrays;
import java.util.List;
import org.apache.spark.ml.clustering.PowerIterationClustering;
import org.apache.spark.ml.fpm.PrefixSpan;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.stat.SummaryBuilderImpl;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Column$;
import org.apache.spark.sql.api.java.UDF0;
import org.apache.spark.sql.functions;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.shared.Members;

/** The engine's algorithms that make no model. */
public final class Functions {
  private Functions() {}

  /** The first argument is a Dataset, as is the result. */
  public static Object call(String name, Object... arguments) {
    return Remote.helper(Requests.sessionOf(arguments[0])).frame(name, arguments);
  }

  public static Object assignClusters(PowerIterationClustering how, Object edges) {
    String weights = how.isDefined(how.weightCol()) ? how.getWeightCol() : "";
    return call(
        "powerIterationClusteringAssignClusters",
        edges,
        how.getK(),
        how.getMaxIter(),
        how.getInitMode(),
        how.getSrcCol(),
        how.getDstCol(),
        weights);
  }

  public static Object findPatterns(PrefixSpan how, Object sequences) {
    return call(
        "prefixSpanFindFrequentSequentialPatterns",
        sequences,
        how.getMinSupport(),
        how.getMaxPatternLength(),
        how.getMaxLocalProjDBSize(),
        how.getSequenceCol());
  }

  /** Spark's client has no literals of user-defined types. */
  public static Column constant(Vector vector) {
    return functions.udf((UDF0<Vector>) () -> vector, SQLDataTypes.VectorType()).apply();
  }

  @SuppressWarnings("unchecked")
  public static Column summarize(SummaryBuilderImpl builder, Column vectors, Column weights) {
    var metrics =
        (Seq<SummaryBuilderImpl.Metric>)
            Members.get(Members.field(SummaryBuilderImpl.class, "requestedMetrics"), builder);
    String[] names = SummaryBuilderImpl.structureForMetrics(metrics).fieldNames();
    Column list = functions.array(Arrays.stream(names).map(functions::lit).toArray(Column[]::new));
    return Column$.MODULE$.internalFn(
        "aggregate_metrics",
        CollectionConverters.asScala(List.of(list, vectors, weights)).toList());
  }
}
