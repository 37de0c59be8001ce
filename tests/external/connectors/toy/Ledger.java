package toy;

import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.CatalystTypeConverters;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.connector.catalog.CatalogV2Util;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.ColumnDefaultValue;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.catalog.constraints.Constraint;
import org.apache.spark.sql.connector.distributions.Distribution;
import org.apache.spark.sql.connector.distributions.Distributions;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.LiteralValue;
import org.apache.spark.sql.connector.expressions.SortDirection;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.LocalScan;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.read.streaming.AcceptsLatestSeenOffset;
import org.apache.spark.sql.connector.read.streaming.MicroBatchStream;
import org.apache.spark.sql.connector.read.streaming.Offset;
import org.apache.spark.sql.connector.read.streaming.ReadLimit;
import org.apache.spark.sql.connector.read.streaming.ReportsSourceMetrics;
import org.apache.spark.sql.connector.read.streaming.SupportsTriggerAvailableNow;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.InsertSummary;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.RequiresDistributionAndOrdering;
import org.apache.spark.sql.connector.write.SupportsDynamicOverwrite;
import org.apache.spark.sql.connector.write.SupportsOverwrite;
import org.apache.spark.sql.connector.write.V1Write;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.connector.write.WriteSummary;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.sources.Filter;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.apache.spark.unsafe.types.UTF8String;

/** A table that stores nothing, and logs what it is asked. The words of its name are its traits. */
public record Ledger(String name, String file)
    implements SupportsRead, SupportsWrite, Serializable {
  public static class Provider implements TableProvider {
    public StructType inferSchema(CaseInsensitiveStringMap options) {
      return CatalogV2Util.v2ColumnsToStructType(getTable(null, null, options).columns());
    }

    public Table getTable(StructType schema, Transform[] keys, Map<String, String> options) {
      return new Ledger(options.get("table"), options.get("log"));
    }
  }

  void log(String line) {
    try {
      Files.writeString(Path.of(file), line + "\n", StandardOpenOption.APPEND);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  boolean has(String trait) {
    return List.of(name.split("_")).contains(trait);
  }

  private Column last() {
    if (has("default")) {
      var value = new LiteralValue<>(UTF8String.fromString("new"), DataTypes.StringType);
      var usual = new ColumnDefaultValue("lower('NEW')", value);
      return Column.create("s", DataTypes.StringType, !has("required"), null, usual, null);
    } else if (has("nested")) {
      DataType items = DataTypes.createArrayType(DataTypes.IntegerType, false);
      DataType values = DataTypes.createMapType(DataTypes.StringType, items, false);
      return Column.create("s", new StructType().add("a", "int", false).add("m", values));
    }
    DataType type = has("char") ? DataType.fromJson("\"char(3)\"") : DataTypes.StringType;
    return Column.create("s", type, !has("required"));
  }

  public Column[] columns() {
    return new Column[] {
      Column.create("id", DataTypes.LongType), Column.create("p", DataTypes.IntegerType), last()
    };
  }

  public Constraint[] constraints() {
    Constraint positive = Constraint.check("positive").predicateSql("id > 0 OR s = 'y'").build();
    return has("check") ? new Constraint[] {positive} : new Constraint[0];
  }

  public Transform[] partitioning() {
    return has("part") ? new Transform[] {Expressions.identity("p")} : new Transform[0];
  }

  public Set<TableCapability> capabilities() {
    Set<TableCapability> all = EnumSet.of(TableCapability.BATCH_READ);
    all.addAll(List.of(TableCapability.MICRO_BATCH_READ, TableCapability.STREAMING_WRITE));
    all.add(has("v1") ? TableCapability.V1_BATCH_WRITE : TableCapability.BATCH_WRITE);
    if (!has("append")) {
      all.add(TableCapability.TRUNCATE);
    }
    if (!has("append") && !has("truncate")) {
      all.addAll(List.of(TableCapability.OVERWRITE_BY_FILTER, TableCapability.OVERWRITE_DYNAMIC));
    }
    if (has("any")) {
      all.add(TableCapability.ACCEPT_ANY_SCHEMA);
    }
    if (has("generated")) {
      all.add(TableCapability.GENERATE_COLUMN_VALUES_ON_WRITE);
    }
    return all;
  }

  record Staged(Ledger table, String name, Column[] columns, Set<TableCapability> capabilities)
      implements StagedTable, SupportsWrite {
    public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
      return table.newWriteBuilder(info);
    }

    public void commitStagedChanges() {
      table.log("commit staged");
    }

    public void abortStagedChanges() {
      table.log("abort staged");
    }
  }

  // ---- reading: one row for each offset ----

  static InternalRow row(long id) {
    return new GenericInternalRow(new Object[] {id, 1, UTF8String.fromString("x")});
  }

  static class At extends Offset {
    final int id;

    At(int id) {
      this.id = id;
    }

    public String json() {
      return "" + id;
    }
  }

  record Part(int id) implements InputPartition, PartitionReaderFactory {
    public PartitionReader<InternalRow> createReader(InputPartition part) {
      Iterator<InternalRow> rows = List.of(row(((Part) part).id)).iterator();
      return new PartitionReader<>() {
        public boolean next() {
          return rows.hasNext();
        }

        public InternalRow get() {
          return rows.next();
        }

        public void close() {}
      };
    }
  }

  record Reading(Ledger table, int end)
      implements LocalScan,
          MicroBatchStream,
          SupportsTriggerAvailableNow,
          AcceptsLatestSeenOffset,
          ReportsSourceMetrics {
    public InternalRow[] rows() {
      return new InternalRow[] {row(1), row(2)};
    }

    public StructType readSchema() {
      return CatalogV2Util.v2ColumnsToStructType(table.columns());
    }

    public MicroBatchStream toMicroBatchStream(String checkpoint) {
      return this;
    }

    public void setLatestSeenOffset(Offset offset) {
      table.log("seen " + offset.json());
    }

    public void prepareForTriggerAvailableNow() {}

    public Offset initialOffset() {
      return new At(0);
    }

    public Offset latestOffset() {
      throw new IllegalStateException("It has admission control.");
    }

    public Offset latestOffset(Offset start, ReadLimit limit) {
      return new At(Math.min(end, Integer.parseInt(start.json()) + 1));
    }

    public Offset reportLatestOffset() {
      return new At(end);
    }

    public Map<String, String> metrics(java.util.Optional<Offset> consumed) {
      return Map.of("end", "" + end);
    }

    public Offset deserializeOffset(String json) {
      return new At(Integer.parseInt(json));
    }

    public InputPartition[] planInputPartitions(Offset start, Offset last) {
      return new InputPartition[] {new Part(Integer.parseInt(last.json()))};
    }

    public PartitionReaderFactory createReaderFactory() {
      return new Part(0);
    }

    public void commit(Offset offset) {
      table.log("done " + offset.json());
    }

    public void stop() {
      table.log("stop");
    }
  }

  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
    return () -> new Reading(this, options.getInt("end", 0));
  }

  // ---- writing ----

  record Written(List<String> rows) implements WriterCommitMessage {}

  record Writers(StructType schema) implements DataWriterFactory, StreamingDataWriterFactory {
    public DataWriter<InternalRow> createWriter(int partition, long task, long epoch) {
      return createWriter(partition, task);
    }

    public DataWriter<InternalRow> createWriter(int partition, long task) {
      List<String> written = new ArrayList<>();
      return new DataWriter<>() {
        public void writeAll(Iterator<InternalRow> rows) {
          rows.forEachRemaining(
              row -> written.add("" + CatalystTypeConverters.convertToScala(row, schema)));
        }

        public void write(InternalRow row) {
          throw new IllegalStateException("Spark calls writeAll.");
        }

        public WriterCommitMessage commit() {
          return new Written(written);
        }

        public void abort() {}

        public void close() {}
      };
    }
  }

  record Writing(Ledger table, LogicalWriteInfo info, String how)
      implements SupportsOverwrite,
          SupportsDynamicOverwrite,
          RequiresDistributionAndOrdering,
          BatchWrite,
          StreamingWrite {
    public WriteBuilder overwrite(Filter[] filters) {
      return new Writing(table, info, "overwrite " + Arrays.toString(filters));
    }

    public WriteBuilder truncate() {
      return new Writing(table, info, "truncate");
    }

    public WriteBuilder overwriteDynamicPartitions() {
      return new Writing(table, info, "dynamic");
    }

    public Write build() {
      V1Write older = () -> (rows, overwrites) -> finish(rows.collectAsList().stream());
      return table.has("v1") ? older : this;
    }

    public Distribution requiredDistribution() {
      return table.has("clustered")
          ? Distributions.clustered(new Expression[] {Expressions.column("p")})
          : Distributions.unspecified();
    }

    public int requiredNumPartitions() {
      return table.has("three") ? 3 : 0;
    }

    public SortOrder[] requiredOrdering() {
      SortOrder order = Expressions.sort(Expressions.column("id"), SortDirection.DESCENDING);
      return table.has("sorted") ? new SortOrder[] {order} : new SortOrder[0];
    }

    public BatchWrite toBatch() {
      return this;
    }

    public StreamingWrite toStreaming() {
      return this;
    }

    public boolean useCommitCoordinator() {
      return true;
    }

    public Writers createBatchWriterFactory(PhysicalWriteInfo physical) {
      if (table.has("counts")) {
        table.log("partitions " + physical.numPartitions());
      }
      return new Writers(info.schema());
    }

    public Writers createStreamingWriterFactory(PhysicalWriteInfo physical) {
      return createBatchWriterFactory(physical);
    }

    private void finish(Stream<?> rows) {
      Map<String, String> options = new TreeMap<>(info.options());
      options.keySet().removeAll(Set.of("log", "checkpointlocation"));
      List<String> sorted = rows.map(String::valueOf).sorted().toList();
      table.log("commit " + how + " " + info.schema().catalogString() + options + sorted);
    }

    public void commit(WriterCommitMessage[] messages) {
      var lists = Stream.of(messages).map(message -> ((Written) message).rows());
      finish(table.has("counts") ? lists : lists.flatMap(List::stream));
    }

    public void commit(WriterCommitMessage[] messages, WriteSummary summary) {
      table.log("inserted " + ((InsertSummary) summary).numInsertedRows());
      commit(messages);
    }

    public void commit(long epoch, WriterCommitMessage[] messages) {
      table.log("epoch " + epoch);
      commit(messages);
    }

    public void abort(WriterCommitMessage[] messages) {}

    public void abort(long epoch, WriterCommitMessage[] messages) {}
  }

  public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
    return new Writing(this, info, "append");
  }
}
