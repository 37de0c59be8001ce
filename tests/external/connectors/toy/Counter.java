package toy;

import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.read.streaming.MicroBatchStream;
import org.apache.spark.sql.connector.read.streaming.Offset;
import org.apache.spark.sql.execution.vectorized.OnHeapColumnVector;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarBatch;

/** The numbers below 1,000 times the option `parts`, as columnar batches or as a stream. */
public class Counter implements TableProvider {
  private static final int ROWS = 1000;

  public StructType inferSchema(CaseInsensitiveStringMap options) {
    return StructType.fromDDL("id bigint not null");
  }

  public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> options) {
    return new Numbers(Place.of(options), schema, Integer.parseInt(options.get("parts")));
  }

  record Part(int number) implements InputPartition {}

  record Numbers(Place place, StructType schema, int parts)
      implements SupportsRead, Scan, Batch, MicroBatchStream, PartitionReaderFactory {
    public String name() {
      return "counter";
    }

    public Set<TableCapability> capabilities() {
      return Set.of(TableCapability.BATCH_READ, TableCapability.MICRO_BATCH_READ);
    }

    public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
      return () -> this;
    }

    public StructType readSchema() {
      return schema;
    }

    public Batch toBatch() {
      return this;
    }

    public MicroBatchStream toMicroBatchStream(String checkpoint) {
      return this;
    }

    public Offset deserializeOffset(String text) {
      return new Offset() {
        public String json() {
          return text;
        }
      };
    }

    public Offset initialOffset() {
      return deserializeOffset("0");
    }

    public Offset latestOffset() {
      return deserializeOffset(String.valueOf(parts));
    }

    public void commit(Offset end) {}

    public void stop() {
      place.log("stopped");
    }

    public InputPartition[] planInputPartitions() {
      return planInputPartitions(initialOffset(), latestOffset());
    }

    public InputPartition[] planInputPartitions(Offset start, Offset end) {
      return IntStream.range(Integer.parseInt(start.json()), Integer.parseInt(end.json()))
          .mapToObj(Part::new)
          .toArray(Part[]::new);
    }

    public PartitionReaderFactory createReaderFactory() {
      return this;
    }

    public boolean supportColumnarReads(InputPartition part) {
      return true;
    }

    public PartitionReader<InternalRow> createReader(InputPartition part) {
      throw new UnsupportedOperationException();
    }

    public PartitionReader<ColumnarBatch> createColumnarReader(InputPartition part) {
      OnHeapColumnVector ids = new OnHeapColumnVector(ROWS, DataTypes.LongType);
      IntStream.range(0, ROWS)
          .forEach(i -> ids.putLong(i, (long) ((Part) part).number() * ROWS + i));
      return new PartitionReader<>() {
        private int calls;

        public boolean next() {
          return calls++ == 0;
        }

        public ColumnarBatch get() {
          return new ColumnarBatch(new ColumnVector[] {ids}, ROWS);
        }

        public void close() {}
      };
    }
  }
}
