package sparkc.rdd;

import org.sparkproject.org.apache.arrow.vector.BigIntVector;
import org.sparkproject.org.apache.arrow.vector.IntVector;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import sparkc.worker.Output;

/**
 * Writes the rows that hold an RDD in the engine, as Python's are: a partition is the bytes in
 * `data` of its rows, ordered by `source` and `seq`.
 *
 * <p>A persisted partition begins with a token that no other computation of it has. It ends with an
 * empty row, as a task's result does.
 */
final class Rows {
  static final String SCHEMA = "part INT, source INT, seq BIGINT, data BINARY";

  private static final int ROW_BYTES_MAX = 2 << 20;

  private final Output output;
  private final int source;
  private long seq;

  Rows(Output output, int source) {
    this.output = output;
    this.source = source;
  }

  void put(int part, long number, byte[] bytes, int start, int length) {
    ((IntVector) output.column(0)).setSafe(output.row, part);
    ((IntVector) output.column(1)).setSafe(output.row, source);
    ((BigIntVector) output.column(2)).setSafe(output.row, number);
    ((VarBinaryVector) output.column(3)).setSafe(output.row, bytes, start, length);
    output.endLargeRow();
  }

  void add(Bytes bytes, int part) {
    for (int start = 0, length; start < bytes.size; start += length) {
      length = Math.min(bytes.size - start, ROW_BYTES_MAX);
      put(part, seq++, bytes.array, start, length);
    }
  }

  void end(int part) {
    put(part, seq++, new byte[0], 0, 0);
  }
}
