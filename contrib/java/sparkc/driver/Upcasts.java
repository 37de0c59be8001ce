package sparkc.driver;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.NullType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.UpCastRule;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.shared.Failures;

/** Checks that an encoder can read a schema without loss, with the errors of Spark's analyzer. */
final class Upcasts {
  private Upcasts() {}

  private static RuntimeException failure(String condition, Map<String, String> parameters) {
    var given = scala.collection.immutable.Map.from(CollectionConverters.asScala(parameters));
    return Failures.unchecked(new AnalysisException(condition, given));
  }

  private static String quoted(DataType type) {
    return '"' + type.sql() + '"';
  }

  private static void checkCount(StructType schema, int count) {
    if (schema.size() != count) {
      throw failure(
          "UNSUPPORTED_DESERIALIZER.FIELD_NUMBER_MISMATCH",
          Map.of("schema", quoted(schema), "ordinal", String.valueOf(count)));
    }
  }

  private static StructField find(StructType schema, String name, String path) {
    for (boolean isExact : new boolean[] {true, false}) {
      for (StructField field : schema.fields()) {
        if (isExact ? field.name().equals(name) : field.name().equalsIgnoreCase(name)) {
          return field;
        }
      }
    }
    String all = Arrays.stream(schema.fieldNames()).collect(Collectors.joining("`, `", "`", "`"));
    throw path.isEmpty()
        ? failure(
            "UNRESOLVED_COLUMN.WITH_SUGGESTION",
            Map.of("objectName", "`" + name + "`", "proposal", all))
        : failure("FIELD_NOT_FOUND", Map.of("fieldName", "`" + name + "`", "fields", all));
  }

  /** The fields of a tuple are matched by position, and others by name. */
  private static void checkFields(
      AgnosticEncoders.StructEncoder<?> encoder, StructType schema, String path) {
    List<AgnosticEncoders.EncoderField> fields = CollectionConverters.asJava(encoder.fields());
    boolean isTuple = encoder.clsTag().runtimeClass().getName().startsWith("scala.Tuple");
    boolean isBean = encoder instanceof AgnosticEncoders.JavaBeanEncoder;
    if (isTuple) {
      checkCount(schema, fields.size());
    }
    for (int i = 0; i < fields.size(); i++) {
      AgnosticEncoders.EncoderField field = fields.get(i);
      if (!isBean || field.writeMethod().isDefined()) {
        StructField column = isTuple ? schema.fields()[i] : find(schema, field.name(), path);
        check(field.enc(), column.dataType(), (path.isEmpty() ? "" : path + ".") + column.name());
      }
    }
  }

  private static boolean hasFields(AgnosticEncoder<?> encoder) {
    return encoder instanceof AgnosticEncoders.ProductEncoder
        || encoder instanceof AgnosticEncoders.JavaBeanEncoder;
  }

  private static <T> T expect(Class<T> kind, String name, DataType type) {
    if (!kind.isInstance(type)) {
      throw failure(
          "UNSUPPORTED_DESERIALIZER.DATA_TYPE_MISMATCH",
          Map.of("desiredType", '"' + name + '"', "dataType", quoted(type)));
    }
    return kind.cast(type);
  }

  private static void checkLeaf(DataType target, DataType type, String path) {
    if (UpCastRule.canUpCast(type, target)
        || (type instanceof DecimalType && target instanceof DecimalType)) {
      return;
    }
    String details =
        "You can either add an explicit cast to the input data or choose a higher precision type"
            + " of the field in the target object.";
    throw failure(
        "CANNOT_UP_CAST_DATATYPE",
        Map.of(
            "expression",
            path,
            "sourceType",
            quoted(type),
            "targetType",
            quoted(target),
            "details",
            details));
  }

  private static void check(AgnosticEncoder<?> encoder, DataType type, String path) {
    if (type instanceof NullType) {
      return;
    }
    if (encoder instanceof AgnosticEncoders.OptionEncoder<?> option) {
      check(option.elementEncoder(), type, path);
    } else if (encoder instanceof AgnosticEncoders.ArrayEncoder<?> array) {
      check(array.element(), expect(ArrayType.class, "ARRAY", type).elementType(), path);
    } else if (encoder instanceof AgnosticEncoders.IterableEncoder<?, ?> iterable) {
      check(iterable.element(), expect(ArrayType.class, "ARRAY", type).elementType(), path);
    } else if (encoder instanceof AgnosticEncoders.MapEncoder<?, ?, ?> map) {
      check(map.keyEncoder(), expect(MapType.class, "MAP", type).keyType(), path);
      check(map.valueEncoder(), ((MapType) type).valueType(), path);
    } else if (hasFields(encoder)) {
      StructType fields = expect(StructType.class, "STRUCT", type);
      checkFields((AgnosticEncoders.StructEncoder<?>) encoder, fields, path);
    } else if (encoder instanceof AgnosticEncoders.LeafEncoder) {
      checkLeaf(encoder.dataType(), type, path);
    }
  }

  static void check(AgnosticEncoder<?> encoder, Supplier<StructType> columns) {
    if (hasFields(encoder)) {
      checkFields((AgnosticEncoders.StructEncoder<?>) encoder, columns.get(), "");
    } else if (!(encoder.dataType() instanceof StructType)) {
      StructType schema = columns.get();
      checkCount(schema, 1);
      check(encoder, schema.fields()[0].dataType(), schema.fields()[0].name());
    }
  }
}
