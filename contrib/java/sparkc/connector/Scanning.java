package sparkc.connector;

import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.LocalScan;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.read.SupportsPushDownFilters;
import org.apache.spark.sql.connector.read.SupportsPushDownLimit;
import org.apache.spark.sql.connector.read.SupportsPushDownRequiredColumns;
import org.apache.spark.sql.connector.read.SupportsPushDownV2Filters;
import org.apache.spark.sql.connector.read.V1Scan;
import org.apache.spark.sql.sources.BaseRelation;
import org.apache.spark.sql.sources.Filter;
import org.apache.spark.sql.sources.PrunedFilteredScan;
import org.apache.spark.sql.sources.PrunedScan;
import org.apache.spark.sql.sources.TableScan;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import sparkc.rdd.Datasets;
import sparkc.worker.Fields;

/** Plans one scan: pushes columns, filters and a limit down, and lists the partitions. */
final class Scanning {
  private static final int SHOWN_CHARS_MAX = 500;

  private final Instance instance;
  private final Fields request;
  private final List<Object> lent;
  private final StructType whole; // as the engine has it
  private final StructType wanted;
  private final Fields.Builder reply = new Fields.Builder();

  Scanning(Instance instance, Fields request, List<Object> lent) {
    this.instance = instance;
    this.request = request;
    this.lent = lent;
    whole = Source.schemaIn(request);
    StructField[] own = instance.schema().fields();
    wanted =
        new StructType(
            IntStream.of(Reader.columnsIn(request))
                .sorted()
                .mapToObj(i -> own[Conversion.find(instance.schema(), whole.apply(i))])
                .toArray(StructField[]::new));
  }

  Fields.Builder plan() {
    return instance.table() == null ? ofRelation(instance.relation()) : ofTable();
  }

  private void show(Object[] pushed) {
    String text = Stream.of(pushed).map(String::valueOf).collect(Collectors.joining(", "));
    reply.put(
        "pushed",
        text.length() <= SHOWN_CHARS_MAX ? text : text.substring(0, SHOWN_CHARS_MAX) + "...");
  }

  // ---- version 2 ----

  private void pushFilters(ScanBuilder builder) {
    Filters filters = new Filters(request.records("filter"), whole, true);
    if (builder instanceof SupportsPushDownFilters pushing) {
      filters.noteApplied(pushing.pushFilters(filters.offered()), filter -> filter, reply);
      show(pushing.pushedFilters());
    } else if (builder instanceof SupportsPushDownV2Filters pushing) {
      Predicate[] offered =
          Stream.of(filters.offered()).map(Filter::toV2).toArray(Predicate[]::new);
      filters.noteApplied(pushing.pushPredicates(offered), Filter::toV2, reply);
      show(pushing.pushedPredicates());
    }
  }

  private Fields.Builder ofTable() {
    ScanBuilder builder = instance.table().newScanBuilder(instance.source().optionsV2());
    if (request.has("filter")) {
      pushFilters(builder);
    }
    if (request.has("limit") && builder instanceof SupportsPushDownLimit limiting) {
      limiting.pushLimit((int) request.number("limit"));
    }
    if (builder instanceof SupportsPushDownRequiredColumns pruning) {
      pruning.pruneColumns(wanted);
    }
    Scan scan = builder.build();
    if (scan instanceof V1Scan older) {
      BaseRelation relation = older.toV1TableScan(instance.source().session.sqlContext());
      return ofRdd(relation, ((TableScan) relation).buildScan(), relation.schema());
    }
    if (scan instanceof LocalScan local) {
      return new Reader(null, scan.readSchema(), whole, Reader.Form.INTERNAL_ROWS)
          .describe(new Object[] {local.rows()}, reply);
    }
    Batch batch = scan.toBatch();
    InputPartition[] partitions = batch.planInputPartitions();
    return Reader.of(scan, batch.createReaderFactory(), whole).describe(partitions, reply);
  }

  // ---- version 1 ----

  private Fields.Builder ofRelation(BaseRelation relation) {
    if (relation instanceof PrunedFilteredScan scan) {
      Filters filters = new Filters(request.records("filter"), whole, false);
      filters.noteApplied(relation.unhandledFilters(filters.offered()), filter -> filter, reply);
      show(filters.offered());
      return ofRdd(relation, scan.buildScan(wanted.fieldNames(), filters.offered()), wanted);
    }
    if (relation instanceof PrunedScan scan) {
      return ofRdd(relation, scan.buildScan(wanted.fieldNames()), wanted);
    }
    if (relation instanceof TableScan scan) {
      return ofRdd(relation, scan.buildScan(), instance.schema());
    }
    throw instance
        .source()
        .unable(
            "be read without Spark's planner: its relation is not a TableScan, PrunedScan or"
                + " PrunedFilteredScan");
  }

  private Fields.Builder ofRdd(BaseRelation relation, RDD<?> rdd, StructType schema) {
    if (Datasets.isSelfContained(rdd)) {
      return new Reader(
              rdd,
              schema,
              whole,
              relation.needConversion() ? Reader.Form.ROWS : Reader.Form.INTERNAL_ROWS)
          .describe(rdd.partitions(), reply);
    }
    int[] columns = Reader.columnsIn(request);
    int[] ordinals =
        IntStream.of(columns).map(i -> Conversion.find(schema, whole.apply(i))).toArray();
    StructType types =
        new StructType(
            IntStream.of(ordinals).mapToObj(i -> schema.fields()[i]).toArray(StructField[]::new));
    RDD<Row> rows = Conversion.toRows(rdd, schema, ordinals, relation.needConversion());
    // The last column is there for a query that wants none.
    StructType all =
        CharVarcharUtils.replaceCharVarcharWithStringInSchema(types)
            .add(UUID.randomUUID().toString(), DataTypes.BooleanType);
    var kept = Datasets.keep(instance.source().session, rows, Encoders.row(all));
    lent.add(kept);
    return reply.put("rows", kept.getCachedRemoteRelation().getRelationId());
  }
}
