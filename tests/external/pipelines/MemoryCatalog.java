import java.io.Serializable;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.connector.catalog.*;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.read.*;
import org.apache.spark.sql.connector.write.*;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/**
 * Tables in memory that Spark can merge into. No release of Delta or Iceberg runs Auto CDC on Spark
 * 4.3.
 */
public class MemoryCatalog implements TableCatalog {
  private static final Map<String, MemoryTable> TABLES = new ConcurrentHashMap<>();
  private String name;

  public void initialize(String name, CaseInsensitiveStringMap options) {
    this.name = name;
  }

  public String name() {
    return name;
  }

  public Identifier[] listTables(String[] namespace) {
    throw new UnsupportedOperationException();
  }

  public boolean dropTable(Identifier table) {
    return TABLES.remove(table.name()) != null;
  }

  public void renameTable(Identifier from, Identifier to) {
    throw new UnsupportedOperationException();
  }

  public Table loadTable(Identifier table) throws NoSuchTableException {
    if (!TABLES.containsKey(table.name())) throw new NoSuchTableException(table);
    return TABLES.get(table.name());
  }

  public Table createTable(
      Identifier table, StructType schema, Transform[] partitions, Map<String, String> properties) {
    TABLES.put(table.name(), new MemoryTable(table.name(), schema, properties, new ArrayList<>()));
    return TABLES.get(table.name());
  }

  /** The project keeps its definitions, so only comments and nullability can differ. */
  public Table alterTable(Identifier table, TableChange... changes) throws NoSuchTableException {
    return loadTable(table);
  }

  record Rows(List<InternalRow> rows) implements InputPartition, WriterCommitMessage {}

  record MemoryTable(
      String name, StructType schema, Map<String, String> properties, List<InternalRow> rows)
      implements SupportsRead, SupportsWrite, SupportsRowLevelOperations, TruncatableTable {
    public Set<TableCapability> capabilities() {
      return Set.of(TableCapability.BATCH_READ, TableCapability.BATCH_WRITE);
    }

    public boolean truncateTable() {
      rows.clear();
      return true;
    }

    public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
      return () -> new All(schema, new Rows(List.copyOf(rows)));
    }

    public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
      return new Writing(rows, false);
    }

    public int hashCode() {
      return name.hashCode();
    }

    public RowLevelOperationBuilder newRowLevelOperationBuilder(RowLevelOperationInfo info) {
      return () ->
          new RowLevelOperation() {
            public Command command() {
              return info.command();
            }

            public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
              return MemoryTable.this.newScanBuilder(options);
            }

            public WriteBuilder newWriteBuilder(LogicalWriteInfo write) {
              return new Writing(rows, true);
            }
          };
    }
  }

  record All(StructType readSchema, Rows rows) implements Scan, Batch, Serializable {
    public Batch toBatch() {
      return this;
    }

    public InputPartition[] planInputPartitions() {
      return new InputPartition[] {rows};
    }

    public PartitionReaderFactory createReaderFactory() {
      return partition ->
          new PartitionReader<InternalRow>() {
            private int at = -1;

            public boolean next() {
              return ++at < ((Rows) partition).rows().size();
            }

            public InternalRow get() {
              return ((Rows) partition).rows().get(at);
            }

            public void close() {}
          };
    }
  }

  record Writing(List<InternalRow> rows, boolean replaces)
      implements WriteBuilder, BatchWrite, Serializable {
    public BatchWrite buildForBatch() {
      return this;
    }

    public void abort(WriterCommitMessage[] messages) {}

    public void commit(WriterCommitMessage[] messages) {
      if (replaces) rows.clear();
      for (WriterCommitMessage message : messages) rows.addAll(((Rows) message).rows());
    }

    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
      return (partition, task) ->
          new DataWriter<InternalRow>() {
            private final List<InternalRow> written = new ArrayList<>();

            public void write(InternalRow row) {
              written.add(row.copy());
            }

            public WriterCommitMessage commit() {
              return new Rows(written);
            }

            public void abort() {}

            public void close() {}
          };
    }
  }
}
