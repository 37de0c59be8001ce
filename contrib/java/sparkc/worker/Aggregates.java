package sparkc.worker;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.connect.client.arrow.ArrowSerializer;
import org.apache.spark.sql.connect.common.UdfPacket;
import org.apache.spark.sql.expressions.Aggregator;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.complex.ListVector;
import org.sparkproject.org.apache.arrow.vector.types.pojo.Field;

/**
 * Aggregators. A group is a list with a struct of the arguments for each row. A null stands for the
 * list before it: the rows of a window with the same frame share a result.
 */
final class Aggregates {
  private Aggregates() {}

  /** The arguments of udaf are the fields of the input, in their order. */
  private static List<Field> named(Field list, String[] names) {
    Field struct = list.getChildren().get(0);
    List<Field> fields = new ArrayList<>();
    for (Field field : struct.getChildren()) {
      fields.add(Input.renamed(field, names[fields.size()], field.getChildren()));
    }
    return List.of(
        Input.renamed(
            list, list.getName(), List.of(Input.renamed(struct, struct.getName(), fields))));
  }

  @SuppressWarnings("unchecked")
  static void run(Job job) {
    UdfPacket packet = job.packet(job.function);
    Aggregator<Object, Object, Object> function =
        (Aggregator<Object, Object, Object>) packet.function();
    AgnosticEncoder<?> encoder = packet.inputEncoders().head();
    boolean isRow = job.function.number("row") != 0;
    if (!isRow && encoder.isStruct() && !encoder.schema().isEmpty()) {
      job.input.renaming = fields -> named(fields.get(0), encoder.schema().fieldNames());
    }
    ArrowSerializer.Serializer writer = Values.writer(packet.outputEncoder(), job.output.column(0));
    IntFunction<Object> reader = null;
    Object result = null;
    while (job.input.next()) {
      ListVector groups = (ListVector) job.input.column(0);
      if (reader == null) {
        FieldVector structs = groups.getDataVector();
        reader =
            job.values.objectReader(
                encoder, isRow ? structs.getChildrenFromFields().get(0) : structs);
      }
      for (int group = 0; group < job.input.rows(); group++) {
        if (!groups.isNull(group)) {
          Object buffer = function.zero();
          int end = groups.getElementEndIndex(group);
          for (int row = groups.getElementStartIndex(group); row < end; row++) {
            buffer = function.reduce(buffer, reader.apply(row));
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
