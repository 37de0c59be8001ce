package sparkc.connector;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableWritePrivilege;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.sources.CreatableRelationProvider;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import sparkc.shared.Members;
import sparkc.worker.Fields;

/** The table of a write of version 2 (roles/driver/tables/hosted/target.h). */
record Target(String id, SupportsWrite table) {
  static final String PARTITION_OPTION = "__partition_columns";

  /** Any other asks for something that the engine does not do, perhaps in a later Spark. */
  private static final Set<String> KNOWN_CAPABILITIES =
      Set.of(
          "ACCEPT_ANY_SCHEMA",
          "AUTOMATIC_SCHEMA_EVOLUTION",
          "BATCH_READ",
          "BATCH_WRITE",
          "CONTINUOUS_READ",
          "MICRO_BATCH_READ",
          "OVERWRITE_BY_FILTER",
          "OVERWRITE_DYNAMIC",
          "SCAN_MERGING",
          "STREAMING_WRITE",
          "TRUNCATE",
          "V1_BATCH_WRITE");

  static List<String> partitionBy(Source source, Fields request) {
    List<String> names = new ArrayList<>(request.texts("partition by"));
    if (source.options.containsKey(PARTITION_OPTION)) {
      names.addAll(Source.namesIn(source.options.get(PARTITION_OPTION)));
    }
    return names;
  }

  /** Null if version 1 has to do. The schema may be null. */
  static Target load(Source source, Fields request, StructType schema) {
    var privileges =
        request.number("overwrite") != 0
            ? Set.of(TableWritePrivilege.INSERT, TableWritePrivilege.DELETE)
            : Set.of(TableWritePrivilege.INSERT);
    Table table =
        source.table(
            schema == null ? null : schema.asNullable(), partitionBy(source, request), privileges);
    boolean isAble =
        request.has("output mode")
            ? Source.can(table, TableCapability.STREAMING_WRITE)
            : Source.can(table, TableCapability.BATCH_WRITE)
                || (Source.can(table, TableCapability.V1_BATCH_WRITE)
                    && !(source.provider instanceof CreatableRelationProvider));
    if (!isAble || !(table instanceof SupportsWrite writable)) {
      return null;
    }
    for (TableCapability capability : table.capabilities()) {
      if (!KNOWN_CAPABILITIES.contains(capability.name())) {
        throw source.unable("be written by sparkc, which lacks its capability " + capability);
      }
    }
    return new Target(UUID.randomUUID().toString(), writable);
  }

  boolean can(TableCapability capability) {
    return Source.can(table, capability);
  }

  private boolean isPartitionedBy(String column) {
    return Stream.of(table.partitioning())
        .filter(transform -> transform.name().equals("identity"))
        .anyMatch(key -> List.of(key.references()[0].fieldNames()).equals(List.of(column)));
  }

  /** Spark 4.0 has no constraints. */
  private void putChecks(Fields.Builder reply) {
    Class<?> check = Members.find("org.apache.spark.sql.connector.catalog.constraints.Check");
    Object[] all = check == null ? null : (Object[]) Members.call(table, "constraints");
    for (Object constraint : all == null ? new Object[0] : all) {
      if (check.isInstance(constraint)) {
        Fields.Builder own = new Fields.Builder();
        own.put("name", (String) Members.call(constraint, "name"));
        own.put("condition", (String) Members.call(constraint, "predicateSql"));
        reply.put("check", own.toBytes());
      }
    }
  }

  Fields.Builder describe(Source source) {
    StructType schema = CharVarcharUtils.getRawSchema(Source.schemaOf(table));
    Fields.Builder reply = new Fields.Builder().put("target", id).put("json", schema.json());
    reply.put("table", source.quotedName());
    reply.put("takes any", can(TableCapability.ACCEPT_ANY_SCHEMA));
    reply.put("is partitioned", table.partitioning().length > 0);
    for (StructField column : schema.fields()) {
      Fields.Builder traits = new Fields.Builder();
      traits.put("is partition", isPartitionedBy(column.name()));
      column.getCurrentDefaultValue().foreach(sql -> traits.put("default", sql));
      reply.put("column", traits.toBytes());
    }
    putChecks(reply);
    return reply;
  }

  /** What the writer is told of the rows, which the engine has converted and checked. */
  StructType schemaFor(StructType rows) {
    if (can(TableCapability.ACCEPT_ANY_SCHEMA)) {
      return rows;
    }
    StructType own = CharVarcharUtils.replaceCharVarcharWithStringInSchema(Source.schemaOf(table));
    if (!Conversion.isSame(own, rows)) {
      throw new IllegalStateException(
          "The columns of " + table.name() + " have changed. Run the statement again.");
    }
    StructField[] fields = own.fields().clone();
    for (int i = 0; i < fields.length; i++) {
      StructField field = fields[i];
      boolean isNullable = field.nullable() && rows.apply(i).nullable();
      fields[i] = new StructField(field.name(), field.dataType(), isNullable, field.metadata());
    }
    return new StructType(fields);
  }

  void checkPartitioning(List<String> partitionBy) {
    List<String> own = Stream.of(table.partitioning()).map(Transform::describe).toList();
    if (!partitionBy.isEmpty()
        && !own.equals(partitionBy.stream().map(QuotingUtils::quoteIfNeeded).toList())) {
      throw new IllegalArgumentException(
          "partitionBy names " + partitionBy + ", but the table is partitioned by " + own + ".");
    }
  }
}
