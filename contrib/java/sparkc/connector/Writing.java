package sparkc.connector;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableWritePrivilege;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.SupportsDynamicOverwrite;
import org.apache.spark.sql.connector.write.SupportsTruncate;
import org.apache.spark.sql.connector.write.V1Write;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.execution.streaming.Sink;
import org.apache.spark.sql.internal.connector.SupportsStreamingUpdateAsAppend;
import org.apache.spark.sql.sources.CreatableRelationProvider;
import org.apache.spark.sql.sources.InsertableRelation;
import org.apache.spark.sql.sources.StreamSinkProvider;
import org.apache.spark.sql.streaming.OutputMode;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.worker.Fields;

/**
 * Begins one write. A connector that takes a DataFrame is asked twice: the engine computes the rows
 * in between.
 */
final class Writing {
  private static final String PARTITION_OPTION = "__partition_columns";

  private record Info(String queryId, StructType schema, CaseInsensitiveStringMap options)
      implements LogicalWriteInfo {}

  private final Source source;
  private final Fields request;
  private final Map<String, Sink> sinks;
  private final Dataset<Row> rows; // null until they are computed
  private final StructType schema;
  private final List<String> partitionBy;
  private final boolean isStream;
  private final boolean overwrites;

  Writing(Source source, Fields request, Map<String, Sink> sinks) {
    this.source = source;
    this.request = request;
    this.sinks = sinks;
    rows =
        Step.of(request) == Step.SAVE
            ? source.session.kept(request.text("rows"), AgnosticEncoders.UnboundRowEncoder$.MODULE$)
            : null;
    schema = rows == null ? Source.schemaIn(request) : rows.schema();
    isStream = request.has("output mode");
    overwrites = request.number("overwrite") != 0;
    partitionBy = new ArrayList<>(request.texts("partition by"));
    if (source.options.containsKey(PARTITION_OPTION)) {
      partitionBy.addAll(Source.namesIn(source.options.get(PARTITION_OPTION)));
    }
  }

  private SaveMode mode() {
    if (request.number("ignore") != 0) {
      return SaveMode.Ignore;
    }
    return request.number("must be new") != 0
        ? SaveMode.ErrorIfExists
        : overwrites ? SaveMode.Overwrite : SaveMode.Append;
  }

  private Fields.Builder save(Consumer<Dataset<Row>> how) {
    if (rows != null) {
      how.accept(rows);
    }
    return new Fields.Builder().put("takes DataFrame", true);
  }

  /** Null if version 1 has to do. */
  private SupportsWrite table() {
    var privileges =
        overwrites
            ? Set.of(TableWritePrivilege.INSERT, TableWritePrivilege.DELETE)
            : Set.of(TableWritePrivilege.INSERT);
    Table table = source.table(schema.asNullable(), partitionBy, privileges);
    boolean isAble =
        isStream
            ? Source.can(table, TableCapability.STREAMING_WRITE)
            : Source.can(table, TableCapability.BATCH_WRITE)
                || (Source.can(table, TableCapability.V1_BATCH_WRITE)
                    && !(source.provider instanceof CreatableRelationProvider));
    return isAble && table instanceof SupportsWrite writable ? writable : null;
  }

  /**
   * Under a trial a table must not be made, which some connectors do when they are asked for it.
   */
  Fields.Builder checkSink() {
    if (!(source.provider instanceof StreamSinkProvider)
        && !sparkc.storage.Storage.isTrial()
        && table() == null) {
      throw source.unable("be the sink of a stream; use foreachBatch");
    }
    return new Fields.Builder();
  }

  Fields.Builder run() {
    SupportsWrite table = table();
    return table != null ? toTable(table) : isStream ? toSink() : toRelation();
  }

  // ---- version 1 ----

  private Fields.Builder toSink() {
    OutputMode mode =
        switch (request.text("output mode")) {
          case "update" -> OutputMode.Update();
          case "complete" -> OutputMode.Complete();
          default -> OutputMode.Append();
        };
    Sink sink =
        sinks.computeIfAbsent(
            request.text("query"),
            query ->
                ((StreamSinkProvider) source.provider)
                    .createSink(
                        source.session.sqlContext(),
                        source.optionsV1(),
                        CollectionConverters.asScala(partitionBy).toSeq(),
                        mode));
    return save(batch -> sink.addBatch(request.number("batch"), batch));
  }

  /** JDBC's relation would only save the rows through the engine again. */
  private Fields.Builder toRelation() {
    boolean inserts = request.number("insert") != 0;
    if (inserts
        && !(source.provider instanceof Jdbc)
        && source.relation(schema) instanceof InsertableRelation relation) {
      return save(all -> relation.insert(all, overwrites));
    }
    if (!(source.provider instanceof CreatableRelationProvider creator)) {
      throw source.unable("be written");
    }
    for (StructField column : schema.fields()) {
      if (!creator.supportsDataType(column.dataType())) {
        String type = '"' + column.dataType().sql() + '"';
        throw Source.analysisError(
            "UNSUPPORTED_DATA_TYPE_FOR_DATASOURCE",
            Map.of(
                "format",
                source.name,
                "columnName",
                QuotingUtils.quoteIdentifier(column.name()),
                "columnType",
                type));
      }
    }
    // As in Spark, a table that is new to the catalog has only the rows of its query.
    SaveMode mode = request.number("named") != 0 && !inserts ? SaveMode.Overwrite : mode();
    return save(
        all -> creator.createRelation(source.session.sqlContext(), mode, source.optionsV1(), all));
  }

  // ---- version 2 ----

  private void check(SupportsWrite table) {
    if (mode() != SaveMode.Append && mode() != SaveMode.Overwrite) {
      throw Source.analysisError(
          "UNSUPPORTED_DATA_SOURCE_SAVE_MODE",
          Map.of("source", source.name, "createMode", mode().name()));
    }
    List<String> own = Stream.of(table.partitioning()).map(Transform::describe).toList();
    if (!partitionBy.isEmpty()
        && !own.equals(partitionBy.stream().map(QuotingUtils::quoteIfNeeded).toList())) {
      throw new IllegalArgumentException(
          "partitionBy names " + partitionBy + ", but the table is partitioned by " + own + ".");
    }
  }

  private boolean overwritesDynamically(Table table) {
    String mode = Scope.current().settings().get("spark.sql.sources.partitionOverwriteMode");
    return request.number("insert") != 0
        && table.partitioning().length > 0
        && "dynamic".equalsIgnoreCase(source.options.getOrDefault("partitionOverwriteMode", mode));
  }

  private Write build(SupportsWrite table, String id) {
    WriteBuilder builder =
        table.newWriteBuilder(
            new Info(isStream ? request.text("query") : id, schema, source.optionsV2()));
    if (request.text("output mode").equals("update")
        && !(builder instanceof SupportsStreamingUpdateAsAppend)) {
      throw source.unable("be written in the output mode update");
    }
    if (!overwrites) {
      return builder.build();
    }
    if (overwritesDynamically(table)) {
      if (!(builder instanceof SupportsDynamicOverwrite dynamic)) {
        throw source.unable(
            "overwrite single partitions; set partitionOverwriteMode to static to replace all"
                + " rows");
      }
      return dynamic.overwriteDynamicPartitions().build();
    }
    boolean mayTruncate =
        isStream
            || Source.can(table, TableCapability.TRUNCATE)
            || Source.can(table, TableCapability.OVERWRITE_BY_FILTER);
    if (!mayTruncate || !(builder instanceof SupportsTruncate truncating)) {
      throw source.unable("be overwritten; use the mode append");
    }
    return truncating.truncate().build();
  }

  private Fields.Builder toTable(SupportsWrite table) {
    check(table);
    source.options.remove(PARTITION_OPTION);
    boolean takesAny = isStream || Source.can(table, TableCapability.ACCEPT_ANY_SCHEMA);
    StructType target = takesAny ? schema : Source.schemaOf(table);
    if (!request.has("matched") && !DataType.equalsIgnoreNullability(target, schema)) {
      return new Fields.Builder()
          .put("other schema", true)
          .put("table", QuotingUtils.quoteIdentifier(source.name))
          .put("json", target.json());
    }
    String id = UUID.randomUUID().toString();
    Write write = build(table, id);
    if (write instanceof V1Write older) {
      return save(all -> older.toInsertableRelation().insert(all, false));
    }
    Layout layout = new Layout(source, write, schema);
    BatchWrite batch =
        isStream
            ? new Commits.Epoch(write.toStreaming(), request.number("batch"))
            : write.toBatch();
    int[] required =
        IntStream.range(0, target.length()).filter(i -> !target.apply(i).nullable()).toArray();
    byte[] command =
        Tasks.serialize(new Writer(id, batch.createBatchWriterFactory(layout), schema, required));
    Commits.begin(id, batch, Path.of(request.text("directory")));
    return layout.describe().put("write", id).put("command", command);
  }
}
