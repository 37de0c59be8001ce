package sparkc.connector;

import org.apache.spark.sql.connector.distributions.ClusteredDistribution;
import org.apache.spark.sql.connector.distributions.OrderedDistribution;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.NullOrdering;
import org.apache.spark.sql.connector.expressions.SortDirection;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.RequiresDistributionAndOrdering;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.errors.QueryCompilationErrors;
import org.apache.spark.sql.types.StructType;
import sparkc.shared.Failures;
import sparkc.worker.Fields;

/**
 * The partitions and the order that a write requires (roles/driver/tables/hosted/requirements.c).
 */
final class Layout implements PhysicalWriteInfo {
  private final Source source;
  private final StructType schema;
  private final Fields.Builder reply = new Fields.Builder();
  private int stated; // by the program; 0: none
  private int partitions; // 0: the engine's

  Layout(Source source, Write write, StructType schema, int stated) {
    this.stated = stated;
    this.source = source;
    this.schema = schema;
    if (!(write instanceof RequiresDistributionAndOrdering required)) {
      return;
    }
    Expression[] keys = {};
    if (required.requiredDistribution() instanceof ClusteredDistribution clustered) {
      keys = clustered.clustering();
    } else if (required.requiredDistribution() instanceof OrderedDistribution ordered) {
      keys = ordered.ordering();
      reply.put("ranges", true);
    }
    putKeys("distribution", keys);
    putKeys("order", required.requiredOrdering());
    partitions = required.requiredNumPartitions();
    if (keys.length > 0) {
      this.stated = 0;
    } else if (partitions > 0) {
      throw Failures.unchecked(
          QueryCompilationErrors.numberOfPartitionsNotAllowedWithUnspecifiedDistributionError());
    }
  }

  private int ordinalOf(Expression key) {
    if (key instanceof Transform transform && transform.name().equals("identity")) {
      return ordinalOf(transform.arguments()[0]);
    }
    if (key instanceof NamedReference column && column.fieldNames().length == 1) {
      return schema.fieldIndex(column.fieldNames()[0]);
    }
    throw source.unable(
        "have its rows distributed or sorted by " + key.describe() + ", which is not a column");
  }

  private void putKeys(String name, Expression[] keys) {
    for (Expression key : keys) {
      Fields.Builder field = new Fields.Builder();
      if (key instanceof SortOrder order) {
        field.put("descending", order.direction() == SortDirection.DESCENDING);
        field.put("nulls last", order.nullOrdering() == NullOrdering.NULLS_LAST);
      }
      field.put(
          "column",
          String.valueOf(ordinalOf(key instanceof SortOrder order ? order.expression() : key)));
      reply.put(name, field.toBytes());
    }
  }

  /** Otherwise the engine chooses partitions while it runs, so asking limits their number. */
  @Override
  public int numPartitions() {
    if (partitions <= 0) {
      partitions = stated > 0 ? stated : source.session.application().defaultParallelism();
    }
    return partitions;
  }

  /** After the writers' factory is made. */
  Fields.Builder describe() {
    return reply.put("partitions", String.valueOf(Math.max(partitions, 0)));
  }
}
