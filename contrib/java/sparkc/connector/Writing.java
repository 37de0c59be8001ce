package sparkc.connector;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.SupportsDynamicOverwrite;
import org.apache.spark.sql.connector.write.SupportsOverwriteV2;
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
  private final Target loaded; // null: it has to be loaded

  Writing(Source source, Fields request, Map<String, Sink> sinks, Target last) {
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
    partitionBy = Target.partitionBy(source, request);
    loaded = last != null && last.id().equals(request.text("target")) ? last : null;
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
  private Target target() {
    boolean isOlder = !isStream && !request.has("target");
    return loaded != null || isOlder ? loaded : Target.load(source, request, schema);
  }

  /**
   * Under a trial a table must not be made, which some connectors do when they are asked for it.
   */
  Fields.Builder checkSink() {
    if (!(source.provider instanceof StreamSinkProvider)
        && !sparkc.storage.Storage.isTrial()
        && target() == null) {
      throw source.unable("be the sink of a stream; use foreachBatch");
    }
    return new Fields.Builder();
  }

  Fields.Builder run() {
    Target target = target();
    return target != null ? toTable(target) : isStream ? toSink() : toRelation();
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

  private WriteBuilder overwriteWhere(Target target, WriteBuilder builder, Predicate[] condition) {
    if (target.can(TableCapability.OVERWRITE_BY_FILTER)
        && builder instanceof SupportsOverwriteV2 replacing
        && replacing.canOverwrite(condition)) {
      return replacing.overwrite(condition);
    }
    throw source.unable("overwrite the rows for which " + Arrays.toString(condition) + " holds");
  }

  private WriteBuilder overwrite(Target target, WriteBuilder builder) {
    if (request.has("is dynamic")) {
      if (target.can(TableCapability.OVERWRITE_DYNAMIC)
          && target.can(TableCapability.BATCH_WRITE)
          && builder instanceof SupportsDynamicOverwrite dynamic) {
        return dynamic.overwriteDynamicPartitions();
      }
      throw source.unable(
          "overwrite only the partitions that get rows; a static overwrite replaces all rows");
    }
    if (request.has("has condition")) {
      Filters filters =
          new Filters(request.records("filter"), Source.schemaOf(target.table()), true);
      Predicate[] condition = filters.exactly();
      if (condition == null) {
        throw source.unable("be overwritten under this condition, for which Spark has no Filter");
      }
      return overwriteWhere(target, builder, condition);
    }
    boolean mayTruncate =
        isStream
            || target.can(TableCapability.TRUNCATE)
            || target.can(TableCapability.OVERWRITE_BY_FILTER);
    if (!mayTruncate || !(builder instanceof SupportsTruncate truncating)) {
      throw source.unable("be overwritten; use the mode append");
    }
    return truncating.truncate();
  }

  private Write build(Target target, String id, StructType written) {
    source.options.remove(Target.PARTITION_OPTION);
    WriteBuilder builder =
        target
            .table()
            .newWriteBuilder(
                new Info(isStream ? request.text("query") : id, written, source.optionsV2()));
    if (request.text("output mode").equals("update")
        && !(builder instanceof SupportsStreamingUpdateAsAppend)) {
      throw source.unable("be written in the output mode update");
    }
    return (overwrites ? overwrite(target, builder) : builder).build();
  }

  private Fields.Builder toTable(Target target) {
    if (mode() != SaveMode.Append && mode() != SaveMode.Overwrite) {
      throw Source.analysisError(
          "UNSUPPORTED_DATA_SOURCE_SAVE_MODE",
          Map.of("source", source.name, "createMode", mode().name()));
    }
    target.checkPartitioning(partitionBy);
    if (rows == null && !isStream && !target.can(TableCapability.BATCH_WRITE)) {
      return save(null); // its write is built once, when the rows are there
    }
    String id = UUID.randomUUID().toString();
    StructType written = isStream ? schema : target.schemaFor(schema);
    Write write = build(target, id, written);
    if (write instanceof V1Write older) {
      return save(all -> older.toInsertableRelation().insert(all, false));
    }
    Layout layout = new Layout(source, write, written, (int) request.number("stated partitions"));
    BatchWrite batch =
        isStream
            ? new Commits.Epoch(write.toStreaming(), request.number("batch"))
            : write.toBatch();
    byte[] command =
        Tasks.serialize(new Writer(id, batch.createBatchWriterFactory(layout), written));
    Commits.begin(id, batch, Path.of(request.text("directory")));
    return layout.describe().put("write", id).put("command", command);
  }
}
