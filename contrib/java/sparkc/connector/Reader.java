package sparkc.connector;

import java.io.IOException;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.spark.Partition;
import org.apache.spark.TaskContextImpl;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.types.StructType;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import sparkc.worker.Attempt;
import sparkc.worker.Fields;
import sparkc.worker.Job;
import sparkc.worker.Output;

/**
 * Reads the partitions of one scan, on executors.
 *
 * @param code a PartitionReaderFactory or an RDD; null: each partition is an array of rows
 * @param schema of its rows
 * @param whole the columns of the engine's relation
 */
record Reader(Serializable code, StructType schema, StructType whole, Form form)
    implements Serializable {
  private static final int HEADER_BYTES =
      2 * Integer.BYTES; // a partition's index, and their number

  enum Form {
    ROWS,
    INTERNAL_ROWS,
    BATCHES,
    BY_PARTITION
  }

  static Reader of(Scan scan, PartitionReaderFactory factory, StructType whole) {
    Form form =
        switch (scan.columnarSupportMode()) {
          case SUPPORTED -> Form.BATCHES;
          case UNSUPPORTED -> Form.INTERNAL_ROWS;
          case PARTITION_DEFINED -> Form.BY_PARTITION;
        };
    return new Reader(factory, scan.readSchema(), whole, form);
  }

  static int[] columnsIn(Fields record) {
    return record.texts("column").stream().mapToInt(Integer::parseInt).toArray();
  }

  Fields.Builder describe(Object[] partitions, Fields.Builder reply) {
    reply.put("reader", Tasks.serialize(this));
    for (int i = 0; i < partitions.length; i++) {
      byte[] own = Tasks.serialize(partitions[i]);
      reply.put(
          "partition",
          ByteBuffer.allocate(HEADER_BYTES + own.length)
              .putInt(i)
              .putInt(partitions.length)
              .put(own)
              .array());
    }
    return reply;
  }

  /** Takes the rows of one partition. */
  private static final class Rows {
    private final Output output;
    private final TaskContextImpl context;
    private final int[] ordinals;
    private final ToArrow[] writers;
    private long room;

    Rows(Reader reader, Job job, Fields function, TaskContextImpl context) {
      this.context = context;
      output = job.output;
      room = function.has("limit") ? function.number("limit") : Long.MAX_VALUE;
      ordinals =
          IntStream.of(columnsIn(function))
              .map(i -> Conversion.find(reader.schema, reader.whole.apply(i)))
              .toArray();
      writers = new ToArrow[ordinals.length];
      Arrays.setAll(
          writers, i -> ToArrow.of(reader.schema.apply(ordinals[i]).dataType(), output.column(i)));
    }

    boolean wantsMore() {
      context.killTaskIfInterrupted();
      return room > 0;
    }

    void add(InternalRow row) {
      for (int i = 0; i < writers.length; i++) {
        if (!row.isNullAt(ordinals[i])) {
          writers[i].write(row, ordinals[i], output.row);
        }
      }
      room--;
      output.endRow();
    }
  }

  private void read(PartitionReaderFactory factory, InputPartition partition, Rows to)
      throws IOException {
    if (form == Form.BY_PARTITION
        ? factory.supportColumnarReads(partition)
        : form == Form.BATCHES) {
      try (var batches = factory.createColumnarReader(partition)) {
        while (to.wantsMore() && batches.next()) {
          batches.get().rowIterator().forEachRemaining(to::add);
        }
      }
      return;
    }
    try (var rows = factory.createReader(partition)) {
      while (to.wantsMore() && rows.next()) {
        to.add(rows.get());
      }
    }
  }

  private void read(Object partition, Rows to) throws IOException {
    if (partition instanceof InternalRow[] rows) {
      Arrays.stream(rows).takeWhile(row -> to.wantsMore()).forEach(to::add);
      return;
    }
    if (!(code instanceof RDD<?> rdd)) {
      read((PartitionReaderFactory) code, (InputPartition) partition, to);
      return;
    }
    Function<Object, InternalRow> convert =
        form == Form.ROWS ? Conversion.toInternal(schema, to.ordinals) : InternalRow.class::cast;
    for (var rows = rdd.iterator((Partition) partition, to.context);
        to.wantsMore() && rows.hasNext(); ) {
      to.add(convert.apply(rows.next()));
    }
  }

  static void run(Job job, Fields function) throws Throwable {
    while (job.input.next()) {
      for (int row = 0; row < job.input.rows(); row++) {
        ByteBuffer payload = ByteBuffer.wrap(((VarBinaryVector) job.input.column(0)).get(row));
        Attempt attempt = new Attempt(job, payload.getInt(), payload.getInt(), 0);
        attempt.run(
            () -> {
              Reader reader = (Reader) job.loader.deserialize(function.bytes("command"));
              reader.read(
                  job.loader.deserialize(Fields.copy(payload.slice())),
                  new Rows(reader, job, function, attempt.context));
            });
      }
    }
  }
}
