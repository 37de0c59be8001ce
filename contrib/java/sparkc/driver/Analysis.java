package sparkc.driver;

import java.lang.ref.Reference;
import java.util.Arrays;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.spark.connect.proto.AnalyzePlanRequest;
import org.apache.spark.connect.proto.Plan;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.connect.Dataset;
import scala.Option;
import sparkc.shared.Unreachable;

/**
 * Eager analysis, as in classic Spark. The server analyzes each new Dataset at once and keeps the
 * result (roles/driver/planner/planner.h). From then on its plan is a leaf that refers to that.
 */
public final class Analysis {
  private static final String KEEP = "sparkc:keep";
  private static final String KEPT_PREFIX = "plan:";

  /** The client makes most of these only to run them, and analysis would run that of a catalog. */
  private static final Set<String> UNANALYZED =
      Set.of(
          "SHOW_STRING",
          "HTML_STRING",
          "TAIL",
          "COV",
          "CORR",
          "APPROX_QUANTILE",
          "CATALOG",
          "CACHED_REMOTE_RELATION");

  /** Plans over these may be all that keeps much memory in use. */
  private static final Set<String> DATA =
      Set.of("CACHED_LOCAL_RELATION", "CHUNKED_CACHED_LOCAL_RELATION", "MAP_PARTITIONS");

  private static final Pattern OF_OUTER_REFERENCE =
      Pattern.compile("\\[(UNRESOLVED_COLUMN|CANNOT_RESOLVE_(DATAFRAME_COLUMN|STAR_EXPAND))");

  /** A Dataset that refers to an outer query can only be analyzed as a part of that. */
  private static volatile boolean hasOuterReferences;

  private Analysis() {}

  public static void noteOuterReference() {
    hasOuterReferences = true;
  }

  /** Returns the plan to use instead. */
  static Plan keep(Session session, Plan plan) {
    String kind = plan.getRoot().getRelTypeCase().name();
    if (UNANALYZED.contains(kind)) {
      return plan;
    }
    Releases releases = session.application().releases;
    releases.flush();
    Plan.Builder marked = plan.toBuilder();
    Session.mark(marked.getRootBuilder(), KEEP);
    try {
      session.analyze(marked.build(), AnalyzePlanRequest.AnalyzeCase.IS_STREAMING, Option.empty());
    } catch (Exception error) { // Scala's are all unchecked
      if (hasOuterReferences
          && error instanceof AnalysisException
          && OF_OUTER_REFERENCE.matcher(error.getMessage()).find()) {
        return plan;
      }
      throw error;
    } finally {
      Reference.reachabilityFence(plan);
    }
    long id = plan.getRoot().getCommon().getPlanId();
    Relation.Builder leaf = Relation.newBuilder();
    leaf.getCommonBuilder().setPlanId(id);
    leaf.getCachedRemoteRelationBuilder().setRelationId(KEPT_PREFIX + id);
    Plan kept = Plan.newBuilder().setRoot(leaf).build();
    // Other messages copy a relation when they change it, but not its parts.
    releases.later(kept.getRoot().getCachedRemoteRelation(), KEPT_PREFIX + id, DATA.contains(kind));
    return kept;
  }

  private static boolean isAnalyzed(Dataset<?> dataset) {
    return dataset.sparkSession() instanceof Session session
        && !session.application().isRemote()
        && dataset.plan().getRoot().hasCachedRemoteRelation();
  }

  /** Returns the column, after checking that the Dataset has it. */
  public static Column column(Dataset<?> dataset, String name, Column column) {
    if (!isAnalyzed(dataset)) {
      return column;
    }
    if (Arrays.stream(dataset.columns()).filter(name::equals).count() != 1 && !name.equals("*")) {
      dataset.select(column); // a nested field or another spelling; or else the server's error
    }
    // The server tells by the Dataset which attribute the column is.
    Plan plan = dataset.plan();
    Unreachable.then(column.node(), () -> Reference.reachabilityFence(plan));
    return column;
  }

  /** Returns the Dataset, after checking that its encoder can read its columns. */
  public static Dataset<?> typed(Dataset<?> dataset) {
    if (isAnalyzed(dataset)) {
      Upcasts.check(dataset.agnosticEncoder(), dataset::schema);
    }
    return dataset;
  }
}
