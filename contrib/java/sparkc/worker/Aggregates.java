package sparkc.worker;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.connect.client.arrow.ArrowSerializer;
import org.apache.spark.sql.connect.common.UdfPacket;
import org.apache.spark.sql.expressions.Aggregator;
import org.sparkproject.org.apache.arrow.vector.BitVector;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import org.sparkproject.org.apache.arrow.vector.complex.ListVector;
import org.sparkproject.org.apache.arrow.vector.complex.StructVector;
import org.sparkproject.org.apache.arrow.vector.types.pojo.Field;
import org.sparkproject.org.apache.arrow.vector.util.TransferPair;
import sparkc.catalyst.Aggregation;
import sparkc.catalyst.Evaluation;

/**
 * An Aggregator. A row is a struct of its arguments, and a group is a list of rows or of items. An
 * item is a struct of a serialized buffer and a row, one of which is null.
 */
final class Aggregates {
  /** Fewer rows of a group in one batch are cheaper than their buffer. */
  private static final int COMBINED_ROWS_MIN = 16;

  private final Job job;
  private final Evaluation resolved; // a Catalyst aggregate; null: the next two serve
  private final UdfPacket packet;
  private final AgnosticEncoder<?> encoder;
  private final Aggregator<Object, Object, Object> function;
  private final boolean isRow; // its one argument is a struct of all columns
  private boolean combines = true; // until a buffer cannot be serialized

  @SuppressWarnings("unchecked")
  Aggregates(Job job, Fields record) {
    this.job = job;
    resolved = record.has("resolved") ? Evaluation.of(record, job.loader) : null;
    packet = resolved == null ? job.packet(record) : null;
    encoder = resolved == null ? packet.inputEncoders().head() : null;
    function =
        resolved == null
            ? (Aggregator<Object, Object, Object>) packet.function()
            : resolved.aggregator();
    isRow = record.number("row") != 0;
  }

  /** The arguments of udaf are the fields of the input, in their order. `path` leads to a row. */
  private List<Field> named(List<Field> fields, int[] path, int depth) {
    List<Field> named = new ArrayList<>(fields);
    if (depth < path.length) {
      Field own = fields.get(path[depth]);
      named.set(
          path[depth],
          Input.renamed(own, own.getName(), named(own.getChildren(), path, depth + 1)));
      return named;
    }
    String[] names = encoder.schema().fieldNames();
    for (int i = 0; i < fields.size(); i++) {
      named.set(i, Input.renamed(fields.get(i), names[i], fields.get(i).getChildren()));
    }
    return named;
  }

  private void nameRows(int... path) {
    if (resolved == null && !isRow && encoder.isStruct() && !encoder.schema().isEmpty()) {
      job.input.renaming = fields -> named(fields, path, 0);
    }
  }

  private IntFunction<Object> reader(FieldVector rows) {
    if (resolved != null) {
      return resolved.reader(rows.getChildrenFromFields())::apply;
    }
    return job.values.objectReader(encoder, isRow ? rows.getChildrenFromFields().get(0) : rows);
  }

  // ---- before the shuffle ----

  /** Null if its class does not allow it. */
  private byte[] serialize(Object buffer) {
    if (function instanceof Aggregation own) {
      return own.serialize(buffer);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
      out.writeObject(buffer);
    } catch (IOException unserializable) {
      combines = false;
      return null;
    }
    return bytes.toByteArray();
  }

  private Object deserialize(byte[] bytes) {
    return function instanceof Aggregation own
        ? own.deserialize(bytes)
        : job.loader.deserialize(bytes);
  }

  /** For each group, its buffer; null if its rows stay as they are. */
  private byte[][] reduce(BatchGroups groups, IntFunction<Object> reader) {
    Object[] buffers = new Object[groups.count];
    byte[][] serialized = new byte[groups.count][];
    for (int row = 0; combines && row < groups.ofRow.length; row++) {
      int group = groups.ofRow[row];
      if (group >= 0 && groups.sizes[group] >= COMBINED_ROWS_MIN) {
        Object buffer = row == groups.firsts[group] ? function.zero() : buffers[group];
        buffers[group] = function.reduce(buffer, reader.apply(row));
      }
    }
    for (int group = 0; combines && group < groups.count; group++) {
      serialized[group] =
          groups.sizes[group] >= COMBINED_ROWS_MIN ? serialize(buffers[group]) : null;
    }
    return serialized;
  }

  /** The input is a row, the keys and perhaps a guard. Each gives an item, or null. */
  void combine() {
    nameRows(0);
    serialize(function.zero());
    StructVector items = (StructVector) job.output.column(0);
    VarBinaryVector results = (VarBinaryVector) items.getChildrenFromFields().get(0);
    IntFunction<Object> reader = null;
    while (job.input.next()) {
      List<FieldVector> columns = job.input.root().getFieldVectors();
      BitVector guard = job.function.has("guarded") ? (BitVector) job.input.column(-1) : null;
      List<FieldVector> keys =
          List.copyOf(columns.subList(1, columns.size() - (guard == null ? 0 : 1)));
      reader = reader == null ? reader(columns.get(0)) : reader;
      BatchGroups groups = new BatchGroups(keys, guard, job.input.rows());
      byte[][] buffers = reduce(groups, reader);
      List<TransferPair> copies = new ArrayList<>();
      StructVector rows = (StructVector) items.getChildrenFromFields().get(1);
      for (FieldVector argument : columns.get(0).getChildrenFromFields()) {
        copies.add(argument.makeTransferPair(rows.getChildrenFromFields().get(copies.size())));
      }
      for (int row = 0; row < groups.ofRow.length; row++) {
        int group = groups.ofRow[row];
        if (group >= 0 && buffers[group] == null) {
          items.setIndexDefined(row);
          rows.setIndexDefined(row);
          for (TransferPair copy : copies) {
            copy.copyValueSafe(row, row);
          }
        } else if (group >= 0 && row == groups.firsts[group]) {
          items.setIndexDefined(row);
          results.setSafe(row, buffers[group]);
        }
      }
      job.output.endBatch(groups.ofRow.length);
    }
  }

  // ---- after the shuffle ----

  /**
   * A null stands for the list before it: the rows of a window with the same frame share a result.
   */
  void finish(boolean hasItems) {
    nameRows(hasItems ? new int[] {0, 0, 1} : new int[] {0, 0});
    ArrowSerializer.Serializer writer =
        resolved == null
            ? Values.writer(packet.outputEncoder(), job.output.column(0))
            : resolved.writer(job.output.column(0));
    IntFunction<Object> reader = null;
    Object result = null;
    while (job.input.next()) {
      ListVector groups = (ListVector) job.input.column(0);
      List<FieldVector> parts = groups.getDataVector().getChildrenFromFields();
      VarBinaryVector partials = hasItems ? (VarBinaryVector) parts.get(0) : null;
      reader = reader == null ? reader(hasItems ? parts.get(1) : groups.getDataVector()) : reader;
      for (int group = 0; group < job.input.rows(); group++) {
        if (!groups.isNull(group)) {
          Object buffer = function.zero();
          int end = groups.getElementEndIndex(group);
          for (int row = groups.getElementStartIndex(group); row < end; row++) {
            buffer =
                partials == null || partials.isNull(row)
                    ? function.reduce(buffer, reader.apply(row))
                    : function.merge(buffer, deserialize(partials.get(row)));
          }
          result = function.finish(buffer);
        }
        writer.write(job.output.row, result);
        job.output.endRow();
      }
      job.output.flush();
    }
  }
}
