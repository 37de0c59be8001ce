package sparkc.graft;

import java.io.ByteArrayInputStream;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.spark.connect.proto.CommonInlineUserDefinedFunction;
import org.apache.spark.connect.proto.DataType;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.catalyst.expressions.GenericRowWithSchema;
import org.apache.spark.sql.connect.KeyValueGroupedDatasetImpl;
import org.apache.spark.sql.connect.UdfToProtoUtils$;
import org.apache.spark.sql.connect.client.arrow.ArrowDeserializers;
import org.apache.spark.sql.connect.client.arrow.ArrowDeserializers$;
import org.apache.spark.sql.connect.client.arrow.ArrowSerializer$;
import org.apache.spark.sql.connect.common.DataTypeProtoConverter$;
import org.apache.spark.sql.expressions.UserDefinedAggregator;
import org.apache.spark.sql.expressions.UserDefinedFunction;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.UserDefinedType;
import org.sparkproject.org.apache.arrow.memory.BufferAllocator;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.VectorSchemaRoot;
import org.sparkproject.org.apache.arrow.vector.complex.StructVector;
import scala.Function1;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.rdd.Plans;
import sparkc.shared.Failures;
import sparkc.shared.Loader;
import sparkc.worker.Encoders;
import sparkc.worker.Values;

/** The program's own objects are converted as those of its functions are. */
public final class EncoderGrafts {
  private EncoderGrafts() {}

  @Replaces
  public static ArrowDeserializers.Deserializer<Object> deserializerFor(
      ArrowDeserializers$ self, AgnosticEncoder<?> encoder, VectorSchemaRoot batch, String zone) {
    IntFunction<Object> reader = new Values(zone).objectReader(encoder, batch);
    return new ArrowDeserializers.Deserializer<>() {
      @Override
      public Object get(int row) {
        return reader.apply(row);
      }
    };
  }

  /** As in classic Spark, the fields of a Row go by position, so they may share a name. */
  @Replaces
  public static Object deserializerFor(
      MethodHandle original,
      ArrowDeserializers$ self,
      AgnosticEncoder<?> encoder,
      Object data,
      String zone)
      throws Throwable {
    StructVector struct = data instanceof StructVector vector ? vector : null;
    if (struct != null && encoder instanceof AgnosticEncoders.UnboundRowEncoder$) {
      return self.deserializerFor(Values.forRows(struct), data, zone); // as in Seq[Row]
    }
    if (!(encoder instanceof AgnosticEncoders.RowEncoder row)
        || (struct == null && !(data instanceof VectorSchemaRoot))) {
      return original.invoke(self, encoder, data, zone);
    }
    List<FieldVector> vectors =
        struct == null
            ? ((VectorSchemaRoot) data).getFieldVectors()
            : struct.getChildrenFromFields();
    StructType schema = row.schema();
    if (vectors.size() < schema.length()) {
      return original.invoke(self, encoder, data, zone); // for its error
    }
    ArrowDeserializers.Deserializer<?>[] fields =
        new ArrowDeserializers.Deserializer<?>[schema.length()];
    Arrays.setAll(
        fields,
        i -> self.deserializerFor(row.fields().apply(i).enc(), (Object) vectors.get(i), zone));
    return new ArrowDeserializers.Deserializer<Object>() {
      @Override
      public Object get(int at) {
        if (struct != null && struct.isNull(at)) {
          return null;
        }
        Object[] values = new Object[fields.length];
        for (int i = 0; i < values.length; i++) {
          values[i] = fields[i].get(at);
        }
        return new GenericRowWithSchema(values, schema);
      }
    };
  }

  /** Columns that a class does not have may share a name. */
  @Replaces
  public static Function1<String, Object> createFieldLookup(
      MethodHandle original, ArrowDeserializers$ self, Seq<FieldVector> vectors) {
    return name -> {
      var alike = vectors.toList().filter(vector -> vector.getName().equalsIgnoreCase(name));
      try {
        @SuppressWarnings("unchecked")
        var lookup = (Function1<String, Object>) original.invoke(self, alike);
        return lookup.apply(name);
      } catch (Throwable error) {
        throw Failures.unchecked(error);
      }
    };
  }

  /** For an aggregation after mapValues, the client has put any other value into a Tuple1. */
  @Replaces
  public static Object extractColumnNamesFromEnc(
      MethodHandle original,
      KeyValueGroupedDatasetImpl<?, ?, ?, ?> self,
      AgnosticEncoder<?> encoder,
      boolean isKey)
      throws Throwable {
    return encoder.isPrimitive() || encoder instanceof AgnosticEncoders.StructEncoder
        ? original.invoke(self, encoder, isKey)
        : CollectionConverters.asScala(List.of("_1")).toList();
  }

  /** The engine takes a struct for an Aggregator's arguments, but an Option of a class is one. */
  @Replaces
  public static CommonInlineUserDefinedFunction toProto(
      MethodHandle original,
      UdfToProtoUtils$ self,
      UserDefinedFunction function,
      Object arguments,
      boolean isDistinct)
      throws Throwable {
    var message =
        (CommonInlineUserDefinedFunction) original.invoke(self, function, arguments, isDistinct);
    if (!(function instanceof UserDefinedAggregator<?, ?, ?> aggregator
        && aggregator.inputEncoder() instanceof AgnosticEncoders.OptionEncoder<?> input)) {
      return message;
    }
    var changed = message.toBuilder();
    changed.getScalarScalaUdfBuilder().setInputTypes(0, Plans.type(input.schema().json()));
    return changed.build();
  }

  /** The original rejects a primitive's Class, which the parameters of a model have. */
  @Replaces
  public static void checkDeserializable(
      MethodHandle original, UdfToProtoUtils$ self, byte[] function) throws Throwable {
    try {
      Loader.read(
          new ByteArrayInputStream(function), Thread.currentThread().getContextClassLoader());
    } catch (RuntimeException | LinkageError error) {
      original.invoke(self, function); // for its explanation
    }
  }

  /** The engine cannot load a user-defined type, so it is told the type that stores it. */
  private static DataType withSqlType(DataType message, Object type) {
    if (!(type instanceof UserDefinedType<?> own)) {
      return message;
    }
    DataType.Builder complete = message.toBuilder();
    complete
        .getUdtBuilder()
        .getSqlTypeBuilder()
        .getUnparsedBuilder()
        .setDataTypeString(own.sqlType().json());
    return message.getUdt().hasSqlType() ? message : complete.build();
  }

  @Replaces(isOptional = true)
  public static DataType toConnectProtoType(
      MethodHandle original, DataTypeProtoConverter$ self, Object type) throws Throwable {
    return withSqlType((DataType) original.invoke(self, type), type);
  }

  @Replaces(isOptional = true)
  public static DataType toConnectProtoTypeInternal(
      MethodHandle original, DataTypeProtoConverter$ self, Object type, boolean hasBinaryBytes)
      throws Throwable {
    return withSqlType((DataType) original.invoke(self, type, hasBinaryBytes), type);
  }

  @Replaces
  public static Object serializerFor(
      MethodHandle original,
      ArrowSerializer$ self,
      AgnosticEncoder<?> encoder,
      BufferAllocator allocator,
      String zone,
      boolean hasLargeTypes)
      throws Throwable {
    return original.invoke(self, Encoders.forLocalData(encoder), allocator, zone, hasLargeTypes);
  }
}
