package sparkc.worker;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.Row$;
import org.apache.spark.sql.catalyst.CatalystTypeConverters;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.catalyst.encoders.Codec;
import org.apache.spark.sql.catalyst.encoders.RowEncoder$;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.UserDefinedType;
import scala.Enumeration;
import scala.Product;
import scala.collection.immutable.ArraySeq;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

/** Changes encoders so that the converters of Spark's client do what classic Spark's do. */
public final class Encoders {
  private Encoders() {}

  /** Encoders and their fields are case classes, so they can be built again from their parts. */
  private static Object mapParts(Product original, UnaryOperator<AgnosticEncoder<?>> change) {
    Object[] parts = new Object[original.productArity()];
    Arrays.setAll(parts, i -> map(original.productElement(i), change));
    try {
      return original.getClass().getConstructors()[0].newInstance(parts);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("Cannot copy " + original, error);
    }
  }

  /** Changes every encoder in `part`, the innermost first. */
  private static Object map(Object part, UnaryOperator<AgnosticEncoder<?>> change) {
    if (part instanceof AgnosticEncoder<?> encoder) {
      boolean isLeaf =
          encoder instanceof AgnosticEncoders.LeafEncoder
              || !(encoder instanceof Product product && product.productArity() > 0);
      return change.apply(isLeaf ? encoder : (AgnosticEncoder<?>) mapParts((Product) part, change));
    } else if (part instanceof AgnosticEncoders.EncoderField field) {
      return mapParts(field, change);
    }
    return part instanceof Seq<?> parts ? parts.toList().map(each -> map(each, change)) : part;
  }

  /** Its encoder is used in one direction only. */
  private record Conversion(UnaryOperator<Object> convert) implements Codec<Object, Object> {
    @Override
    public Object encode(Object value) {
      return value == null ? null : convert.apply(value);
    }

    @Override
    public Object decode(Object value) {
      return encode(value);
    }
  }

  private static AgnosticEncoder<?> converting(
      AgnosticEncoder<?> declared, AgnosticEncoder<?> stored, UnaryOperator<Object> convert) {
    return converting(declared.clsTag(), stored, convert);
  }

  @SuppressWarnings("unchecked")
  private static AgnosticEncoder<?> converting(
      ClassTag<?> declared, AgnosticEncoder<?> stored, UnaryOperator<Object> convert) {
    return new AgnosticEncoders.TransformingEncoder<>(
        (ClassTag<Object>) declared,
        (AgnosticEncoder<Object>) stored,
        () -> new Conversion(convert),
        true);
  }

  // ---- classes that the client cannot convert ----

  /** Catalyst's helpers turn a Row into what a user-defined type reads, and back. */
  @SuppressWarnings("unchecked")
  private static AgnosticEncoder<?> withoutUserType(AgnosticEncoder<?> encoder, boolean writes) {
    if (!(encoder instanceof AgnosticEncoders.UDTEncoder<?> own)) {
      return encoder;
    }
    UserDefinedType<Object> type = (UserDefinedType<Object>) own.udt();
    AgnosticEncoder<?> stored = RowEncoder$.MODULE$.encoderForDataType(type.sqlType(), false);
    if (writes) {
      var toRow = CatalystTypeConverters.createToScalaConverter(type.sqlType());
      return converting(encoder, stored, value -> toRow.apply(type.serialize(value)));
    }
    var fromRow = CatalystTypeConverters.createToCatalystConverter(type.sqlType());
    return converting(encoder, stored, row -> type.deserialize(fromRow.apply(row)));
  }

  private static AgnosticEncoders.EncoderField converting(
      AgnosticEncoders.EncoderField field, ClassTag<?> declared, UnaryOperator<Object> convert) {
    AgnosticEncoder<?> own = converting(declared, field.enc(), convert);
    return new AgnosticEncoders.EncoderField(
        field.name(),
        own,
        field.nullable(),
        field.metadata(),
        field.readMethod(),
        field.writeMethod());
  }

  /** The client finds accessors by the encoder's class, but a type parameter is erased. */
  private static AgnosticEncoders.EncoderField withErasure(
      Class<?> bean, AgnosticEncoders.EncoderField field) {
    try {
      Class<?> erased = bean.getMethod(field.readMethod().get()).getReturnType();
      return erased == field.enc().clsTag().runtimeClass()
          ? field
          : converting(field, ClassTag$.MODULE$.apply(erased), value -> value);
    } catch (NoSuchMethodException error) {
      throw new IllegalArgumentException(
          bean + " lacks a public getter for " + field.name(), error);
    }
  }

  private static AgnosticEncoder<?> convertible(AgnosticEncoder<?> encoder, boolean writes) {
    Class<?> type = encoder.clsTag().runtimeClass();
    if (encoder instanceof AgnosticEncoders.JavaBeanEncoder<?> bean) {
      return new AgnosticEncoders.JavaBeanEncoder<>(
          bean.clsTag(), bean.fields().toList().map(field -> withErasure(type, field)));
    }
    if (writes && encoder instanceof AgnosticEncoders.ProductEncoder<?> product) {
      UnaryOperator<Object> unbox = ValueClasses.unboxing(type);
      return unbox == null
          ? encoder
          : new AgnosticEncoders.ProductEncoder<>(
              product.clsTag(),
              product
                  .fields()
                  .toList()
                  .map(field -> converting(field, field.enc().clsTag(), unbox)),
              product.outerPointerGetter());
    }
    return withoutUserType(encoder, writes);
  }

  /** For the rows of createDataset. */
  public static AgnosticEncoder<?> forLocalData(AgnosticEncoder<?> encoder) {
    return (AgnosticEncoder<?>) map(encoder, part -> convertible(part, true));
  }

  // ---- arguments ----

  private static AgnosticEncoder<?> withImmutableSeq(AgnosticEncoder<?> encoder) {
    return encoder instanceof AgnosticEncoders.IterableEncoder<?, ?> sequence
        ? new AgnosticEncoders.IterableEncoder<>(
            ClassTag$.MODULE$.apply(ArraySeq.class),
            sequence.element(),
            sequence.containsNull(),
            true)
        : encoder;
  }

  /** An argument without a declared type has Scala's default Seq for its arrays. */
  static AgnosticEncoder<?> forUntypedArgument(AgnosticEncoder<?> encoder) {
    return (AgnosticEncoder<?>) map(encoder, Encoders::withImmutableSeq);
  }

  private static AgnosticEncoder<?> withOwnEnumeration(AgnosticEncoder<?> encoder) {
    if (!(encoder instanceof AgnosticEncoders.ScalaEnumEncoder<?, ?> values)) {
      return encoder;
    }
    try {
      Enumeration all = (Enumeration) values.parent().getField("MODULE$").get(null);
      return converting(
          encoder, AgnosticEncoders.StringEncoder$.MODULE$, name -> all.withName((String) name));
    } catch (ReflectiveOperationException error) {
      throw new IllegalArgumentException(values.parent() + " is not a static object.", error);
    }
  }

  /** The client would look for an Enumeration beside its own classes, not among the session's. */
  static AgnosticEncoder<?> forArguments(AgnosticEncoder<?> encoder) {
    return (AgnosticEncoder<?>) map(encoder, part -> convertible(withOwnEnumeration(part), false));
  }

  // ---- results ----

  private static BigDecimal asDecimal(Object value) {
    if (value instanceof scala.math.BigDecimal number) {
      return number.bigDecimal();
    } else if (value instanceof Decimal number) {
      return number.toJavaBigDecimal();
    }
    boolean isWhole = value instanceof java.math.BigInteger || value instanceof scala.math.BigInt;
    return isWhole ? new BigDecimal(value.toString()) : (BigDecimal) value;
  }

  private static Object asScalaMap(Object value) {
    return value instanceof java.util.Map<?, ?> map ? CollectionConverters.asScala(map) : value;
  }

  /** The client would leave the other fields null. */
  private static Object asRow(Object value, int fields, boolean dropsRest) {
    Row row =
        value instanceof Product product && !(value instanceof Row)
            ? Row$.MODULE$.fromTuple(product)
            : (Row) value;
    if (dropsRest ? row.length() < fields : row.length() != fields) {
      throw new IllegalArgumentException(
          "A Row has " + row.length() + " values, but its schema has " + fields + " fields.");
    }
    return row;
  }

  private static AgnosticEncoder<?> lenient(AgnosticEncoder<?> encoder, boolean dropsRest) {
    if (encoder instanceof AgnosticEncoders.LeafEncoder
        && encoder.dataType() instanceof DecimalType type) {
      return converting(
          encoder,
          new AgnosticEncoders.JavaDecimalEncoder(type, false),
          value -> asDecimal(value).setScale(type.scale(), RoundingMode.HALF_UP));
    } else if (encoder instanceof AgnosticEncoders.DateEncoder) {
      return new AgnosticEncoders.DateEncoder(true);
    } else if (encoder instanceof AgnosticEncoders.TimestampEncoder) {
      return new AgnosticEncoders.TimestampEncoder(true);
    } else if (encoder instanceof AgnosticEncoders.LocalDateEncoder) {
      return new AgnosticEncoders.LocalDateEncoder(true);
    } else if (encoder instanceof AgnosticEncoders.InstantEncoder) {
      return new AgnosticEncoders.InstantEncoder(true);
    } else if (encoder instanceof AgnosticEncoders.RowEncoder row) {
      int fields = row.fields().size();
      return converting(encoder, encoder, value -> asRow(value, fields, dropsRest));
    }
    return encoder instanceof AgnosticEncoders.MapEncoder
            && encoder.clsTag().runtimeClass() == scala.collection.Map.class
        ? converting(encoder, encoder, Encoders::asScalaMap)
        : encoder;
  }

  /** It rounds decimals, and takes Java's maps, Scala's tuples and either class of a time. */
  static AgnosticEncoder<?> forResults(AgnosticEncoder<?> encoder, boolean dropsRest) {
    return (AgnosticEncoder<?>) map(encoder, part -> convertible(lenient(part, dropsRest), true));
  }
}
