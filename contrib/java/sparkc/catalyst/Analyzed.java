package sparkc.catalyst;

import static scala.jdk.javaapi.CollectionConverters.asJava;

import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.ExprId;
import org.apache.spark.sql.catalyst.plans.logical.LocalRelation$;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Statistics;
import org.apache.spark.sql.catalyst.types.DataTypeUtils;
import org.apache.spark.sql.connect.Dataset;
import scala.collection.immutable.IndexedSeq;
import scala.collection.immutable.List$;
import scala.collection.immutable.Seq;
import sparkc.connector.LentTable;
import sparkc.driver.Session;
import sparkc.shared.Failures;
import sparkc.shared.Members;

/** What a library gets for the analyzed plan of a Dataset: one leaf with its columns. */
@SuppressWarnings({"serial", "unchecked", "rawtypes"})
public final class Analyzed extends LogicalPlan {
  /** It keeps the plans, by which the engine tells columns of one name apart. */
  private static final Map<ExprId, org.apache.spark.connect.proto.Plan> OWNERS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Dataset<?> dataset;
  private final Seq<Attribute> output;

  private Analyzed(Dataset<?> dataset) {
    this.dataset = dataset;
    output = DataTypeUtils.toAttributes(dataset.schema()).toList().map(column -> column);
    asJava(output).forEach(column -> OWNERS.put(column.exprId(), dataset.plan()));
  }

  public static LogicalPlan of(Dataset<?> dataset) {
    return new Analyzed(dataset);
  }

  /** Null if the column is of no such plan. */
  static Long planOf(Attribute column) {
    var plan = OWNERS.get(column.exprId());
    return plan == null ? null : plan.getRoot().getCommon().getPlanId();
  }

  /** A relation without rows. */
  static LogicalPlan local(Seq<Attribute> columns) {
    Object none = List$.MODULE$.empty();
    return (LogicalPlan)
        Members.call(LocalRelation$.MODULE$, "apply", columns, none, false, scala.Option.empty());
  }

  /** Dataset.ofRows. Beside this class it knows the plan of a MemoryStream. */
  public static Dataset<?> rowsOf(Session session, LogicalPlan plan) {
    if (plan instanceof Analyzed own) {
      return own.dataset.toDF();
    } else if (plan instanceof org.apache.spark.sql.catalyst.streaming.StreamingRelationV2 stream) {
      return LentTable.readStream(session, stream.table());
    }
    throw Failures.unsupported(
        "A Dataset cannot be made of the plan "
            + plan.nodeName()
            + ", since sparkc does not use Spark's planner. Use the Dataset API or SQL.");
  }

  @Override
  public Seq<Attribute> output() {
    return output;
  }

  @Override
  public boolean isStreaming() {
    return dataset.isStreaming();
  }

  @Override
  public Statistics stats() {
    throw Failures.unsupported("A plan has no statistics here. Use Dataset.explain(\"cost\").");
  }

  @Override
  public Seq<LogicalPlan> children() {
    return List$.MODULE$.empty();
  }

  @Override
  public LogicalPlan withNewChildrenInternal(IndexedSeq<LogicalPlan> children) {
    return this;
  }

  @Override
  public int productArity() {
    return 1;
  }

  @Override
  public Object productElement(int index) {
    return output;
  }

  @Override
  public boolean canEqual(Object other) {
    return other == this;
  }
}
