package toy;

import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.connector.catalog.SessionConfigSupport;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.distributions.Distribution;
import org.apache.spark.sql.connector.distributions.Distributions;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.SortDirection;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.read.SupportsPushDownFilters;
import org.apache.spark.sql.connector.read.SupportsPushDownLimit;
import org.apache.spark.sql.connector.read.SupportsPushDownRequiredColumns;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.RequiresDistributionAndOrdering;
import org.apache.spark.sql.connector.write.SupportsTruncate;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.sources.EqualTo;
import org.apache.spark.sql.sources.Filter;
import org.apache.spark.sql.sources.GreaterThan;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/** A connector of version 2. Its tasks stage files of serialized rows, which its commit renames. */
public class Shelf implements TableProvider, DataSourceRegister, SessionConfigSupport {
  public String shortName() {
    return "shelf";
  }

  public String keyPrefix() {
    return "shelf";
  }

  public boolean supportsExternalMetadata() {
    return true;
  }

  public StructType inferSchema(CaseInsensitiveStringMap options) {
    Place.of(options).pass("schema");
    return Place.of(options).load("schema");
  }

  public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> options) {
    Place place = Place.of(options);
    if (!place.file("schema").exists()) {
      place.append(
          "schema",
          SerializationUtils.serialize(
              place.has("ddl") ? StructType.fromDDL(place.options().get("ddl")) : schema));
    }
    return new Stored(place, place.load("schema"));
  }

  record Stored(Place place, StructType schema) implements SupportsRead, SupportsWrite {
    public String name() {
      return "shelf";
    }

    public Set<TableCapability> capabilities() {
      return Set.of(
          TableCapability.BATCH_READ,
          TableCapability.BATCH_WRITE,
          TableCapability.TRUNCATE,
          TableCapability.STREAMING_WRITE);
    }

    public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
      return new Reading(place, schema);
    }

    public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
      return new Writing(place, false);
    }
  }

  record Part(String name) implements InputPartition, WriterCommitMessage {}

  /** It applies `id > n` as `id > n + 1`, so the rows show whether a filter was left to it. */
  static class Reading
      implements SupportsPushDownFilters,
          SupportsPushDownRequiredColumns,
          SupportsPushDownLimit,
          Scan,
          Batch,
          PartitionReaderFactory {
    private final Place place;
    private final StructType all;
    private StructType wanted;
    private long least = Long.MIN_VALUE;

    Reading(Place place, StructType schema) {
      this.place = place;
      all = wanted = schema;
    }

    public Filter[] pushFilters(Filter[] filters) {
      List<Filter> left = new ArrayList<>();
      for (Filter filter : filters) {
        place.log(
            filter + (filter instanceof EqualTo equal ? equal.value().getClass().getName() : ""));
        if (filter instanceof GreaterThan above && above.attribute().equals("id")) {
          least = (Long) above.value() + 2;
        } else {
          left.add(filter);
        }
      }
      return left.toArray(Filter[]::new);
    }

    public Filter[] pushedFilters() {
      return least == Long.MIN_VALUE
          ? new Filter[0]
          : new Filter[] {new GreaterThan("id", least - 2)};
    }

    public boolean pushLimit(int limit) {
      place.log("limit " + limit);
      return false;
    }

    public void pruneColumns(StructType schema) {
      wanted =
          new StructType(
              Stream.of(schema.fieldNames()).map(all::apply).toArray(StructField[]::new));
      place.log("columns " + List.of(schema.fieldNames()));
    }

    public Scan build() {
      return this;
    }

    public StructType readSchema() {
      return wanted;
    }

    public Batch toBatch() {
      return this;
    }

    public InputPartition[] planInputPartitions() {
      place.pass("plan");
      return Stream.of(place.file("").list((d, name) -> name.startsWith("rows-")))
          .sorted()
          .map(Part::new)
          .toArray(Part[]::new);
    }

    public PartitionReaderFactory createReaderFactory() {
      return this;
    }

    public PartitionReader<InternalRow> createReader(InputPartition part) {
      List<InternalRow> stored = place.load(((Part) part).name());
      var rows = stored.stream().filter(row -> row.getLong(0) >= least).iterator();
      return new PartitionReader<>() {
        private InternalRow row;

        public boolean next() {
          row = rows.hasNext() ? rows.next() : null;
          place.pass("read " + (row == null ? "end" : row.getLong(0)));
          return row != null;
        }

        public InternalRow get() {
          return new GenericInternalRow(
              Stream.of(wanted.fields())
                  .map(field -> row.get(all.fieldIndex(field.name()), field.dataType()))
                  .toArray());
        }

        public void close() {}
      };
    }
  }

  record Writing(Place place, boolean truncates)
      implements SupportsTruncate,
          RequiresDistributionAndOrdering,
          BatchWrite,
          StreamingWrite,
          DataWriterFactory {
    public WriteBuilder truncate() {
      return new Writing(place, true);
    }

    public Write build() {
      return this;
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

    public Distribution requiredDistribution() {
      return place.has("cluster")
          ? Distributions.clustered(
              new Expression[] {Expressions.column(place.options().get("cluster"))})
          : Distributions.unspecified();
    }

    public int requiredNumPartitions() {
      return place.has("cluster") ? 3 : 0;
    }

    public SortOrder[] requiredOrdering() {
      return place.has("cluster")
          ? new SortOrder[] {Expressions.sort(Expressions.column("id"), SortDirection.DESCENDING)}
          : new SortOrder[0];
    }

    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
      return this;
    }

    public StreamingDataWriterFactory createStreamingWriterFactory(PhysicalWriteInfo info) {
      return (partition, task, epoch) -> createWriter(partition, task);
    }

    public DataWriter<InternalRow> createWriter(int partition, long task) {
      ArrayList<InternalRow> rows = new ArrayList<>();
      return new DataWriter<>() {
        public void write(InternalRow row) {
          place.pass("write " + row.getLong(0));
          rows.add(row.copy());
        }

        public WriterCommitMessage commit() {
          Part part = new Part(partition + "-" + UUID.randomUUID());
          place.append("staged-" + part.name(), SerializationUtils.serialize(rows));
          return part;
        }

        public void abort() {
          place.log("task aborted");
        }

        public void close() {}
      };
    }

    public void commit(WriterCommitMessage[] messages) {
      place.pass("commit");
      Stream.of(place.file("").listFiles((d, name) -> truncates && name.startsWith("rows-")))
          .forEach(File::delete);
      for (WriterCommitMessage message : messages) {
        place
            .file("staged-" + ((Part) message).name())
            .renameTo(place.file("rows-" + ((Part) message).name()));
      }
    }

    public void abort(WriterCommitMessage[] messages) {
      Stream.of(messages)
          .filter(Objects::nonNull)
          .forEach(message -> place.file("staged-" + ((Part) message).name()).delete());
      place.log("aborted");
    }

    public void commit(long epoch, WriterCommitMessage[] messages) {
      commit(messages);
      place.log("epoch " + epoch);
    }

    public void abort(long epoch, WriterCommitMessage[] messages) {
      abort(messages);
    }
  }
}
