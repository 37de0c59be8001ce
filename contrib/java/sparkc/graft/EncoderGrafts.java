package sparkc.graft;

import java.io.ByteArrayInputStream;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.spark.connect.proto.CommonInlineUserDefinedFunction;
import org.apache.spark.connect.proto.DataType;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.connect.KeyValueGroupedDatasetImpl;
import org.apache.spark.sql.connect.UdfToProtoUtils$;
import org.apache.spark.sql.connect.client.arrow.ArrowDeserializers;
import org.apache.spark.sql.connect.client.arrow.ArrowDeserializers$;
import org.apache.spark.sql.connect.client.arrow.ArrowSerializer$;
import org.apache.spark.sql.connect.common.DataTypeProtoConverter$;
import org.apache.spark.sql.expressions.UserDefinedAggregator;
import org.apache.spark.sql.expressions.UserDefinedFunction;
import org.apache.spark.sql.types.UserDefinedType;
import org.sparkproject.org.apache.arrow.memory.BufferAllocator;
import org.sparkproject.org.apache.arrow.vector.VectorSchemaRoot;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.rdd.Plans;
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
