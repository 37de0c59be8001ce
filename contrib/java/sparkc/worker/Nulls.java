package sparkc.worker;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.apache.spark.QueryContext;
import org.apache.spark.SparkRuntimeException;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.NullVector;
import org.sparkproject.org.apache.arrow.vector.complex.ListVector;
import org.sparkproject.org.apache.arrow.vector.complex.StructVector;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Refuses nulls where there can be none, as classic Spark does. The converters of Spark's client
 * would turn them into zeros.
 */
public final class Nulls {
  private Nulls() {}

  public static RuntimeException violation(String place) {
    return new SparkRuntimeException(
        "NOT_NULL_ASSERT_VIOLATION",
        new scala.collection.immutable.Map.Map1<>("walkedTypePath", place + ". "),
        null,
        new QueryContext[0],
        "");
  }

  /** The check of a list's row, given that of an element. */
  private static IntConsumer ofElements(ListVector list, IntConsumer check) {
    return check == null
        ? null
        : row -> {
          for (int i = list.getElementStartIndex(row); i < list.getElementEndIndex(row); i++) {
            check.accept(i);
          }
        };
  }

  private static IntConsumer all(List<IntConsumer> checks) {
    return checks.stream().filter(check -> check != null).reduce(IntConsumer::andThen).orElse(null);
  }

  /** `parts` checks what lies inside a value that is not null. */
  private static IntConsumer of(FieldVector vector, boolean isRequired, IntConsumer parts) {
    if (parts == null && !isRequired) {
      return null;
    }
    return row -> {
      if (!vector.isNull(row)) {
        if (parts != null) {
          parts.accept(row);
        }
      } else if (isRequired) {
        throw violation("`" + vector.getName() + "`");
      }
    };
  }

  // ---- arguments ----

  /** The fields of a tuple are matched by position, and others by name. */
  static IntConsumer ofFields(AgnosticEncoder<?> encoder, List<FieldVector> vectors) {
    List<IntConsumer> checks = new ArrayList<>();
    if (encoder instanceof AgnosticEncoders.StructEncoder<?> struct) {
      boolean isTuple = encoder.clsTag().runtimeClass().getName().startsWith("scala.Tuple");
      List<AgnosticEncoders.EncoderField> fields = CollectionConverters.asJava(struct.fields());
      for (int i = 0; i < fields.size(); i++) {
        for (int k = 0; k < vectors.size(); k++) {
          if (isTuple ? k == i : vectors.get(k).getName().equalsIgnoreCase(fields.get(i).name())) {
            checks.add(ofArgument(fields.get(i).enc(), vectors.get(k)));
          }
        }
      }
    }
    return all(checks);
  }

  /** The check of a row; null if none is needed. */
  static IntConsumer ofArgument(AgnosticEncoder<?> encoder, FieldVector vector) {
    IntConsumer parts = null;
    if (encoder instanceof AgnosticEncoders.OptionEncoder<?> option) {
      return of(vector, false, ofArgument(option.elementEncoder(), vector));
    } else if (vector instanceof StructVector struct) {
      parts = ofFields(encoder, struct.getChildrenFromFields());
    } else if (vector instanceof ListVector list) {
      FieldVector data = list.getDataVector();
      if (encoder instanceof AgnosticEncoders.ArrayEncoder<?> array) {
        parts = ofElements(list, ofArgument(array.element(), data));
      } else if (encoder instanceof AgnosticEncoders.IterableEncoder<?, ?> iterable) {
        parts = ofElements(list, ofArgument(iterable.element(), data));
      } else if (encoder instanceof AgnosticEncoders.MapEncoder<?, ?, ?> map
          && data.getChildrenFromFields().size() == 2) {
        parts =
            ofElements(list, ofArgument(map.valueEncoder(), data.getChildrenFromFields().get(1)));
      }
    }
    return of(vector, encoder.isPrimitive() && vector.getField().isNullable(), parts);
  }

  // ---- results ----

  private static IntConsumer ofResult(FieldVector vector) {
    IntConsumer parts =
        vector instanceof ListVector list
            ? ofElements(list, ofResult(list.getDataVector()))
            : all(vector.getChildrenFromFields().stream().map(Nulls::ofResult).toList());
    boolean isRequired = !vector.getField().isNullable() && !(vector instanceof NullVector);
    return of(vector, isRequired && vector.getNullCount() > 0, parts);
  }

  /** The engine relies on the schema. */
  static void checkResults(FieldVector vector) {
    IntConsumer check = ofResult(vector);
    for (int row = 0; check != null && row < vector.getValueCount(); row++) {
      check.accept(row);
    }
  }
}
