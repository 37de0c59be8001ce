package sparkc.connector;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecificInternalRow;
import org.apache.spark.sql.catalyst.util.ArrayBasedMapData;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.UserDefinedType;
import org.apache.spark.sql.types.VariantType;
import org.apache.spark.unsafe.types.UTF8String;
import org.apache.spark.unsafe.types.VariantVal;
import org.sparkproject.org.apache.arrow.vector.BigIntVector;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.Float8Vector;
import org.sparkproject.org.apache.arrow.vector.IntervalYearVector;
import org.sparkproject.org.apache.arrow.vector.VarCharVector;
import org.sparkproject.org.apache.arrow.vector.complex.ListVector;
import org.sparkproject.org.apache.arrow.vector.complex.StructVector;
import sparkc.shared.Failures;

/** Reads a vector's values as Catalyst's. They are copies, which a writer may keep. */
public final class FromArrow {
  private FromArrow() {}

  public static IntFunction<InternalRow> rows(StructType type, List<FieldVector> vectors) {
    List<IntFunction<Object>> fields =
        IntStream.range(0, type.length())
            .mapToObj(i -> of(type.apply(i).dataType(), vectors.get(i)))
            .toList();
    return row -> {
      Object[] values = new Object[fields.size()];
      for (int i = 0; i < values.length; i++) {
        values[i] = fields.get(i).apply(row);
      }
      return new GenericInternalRow(values);
    };
  }

  /** As rows, but each call fills the same one, as Spark does for an expression. */
  public static IntFunction<InternalRow> cursor(StructType type, List<FieldVector> vectors) {
    InternalRow to = new SpecificInternalRow(type);
    IntConsumer[] fields = new IntConsumer[type.length()];
    Arrays.setAll(fields, i -> copier(type.apply(i).dataType(), vectors.get(i), to, i));
    return row -> {
      for (IntConsumer field : fields) {
        field.accept(row);
      }
      return to;
    };
  }

  private static IntConsumer copier(DataType type, FieldVector from, InternalRow to, int at) {
    if (from instanceof Float8Vector doubles) {
      return row -> {
        if (doubles.isSet(row) == 0) {
          to.setNullAt(at);
        } else {
          to.setDouble(at, Float8Vector.get(doubles.getDataBuffer(), row));
        }
      };
    } else if (from instanceof BigIntVector longs) {
      return row -> {
        if (longs.isSet(row) == 0) {
          to.setNullAt(at);
        } else {
          to.setLong(at, BigIntVector.get(longs.getDataBuffer(), row));
        }
      };
    }
    IntFunction<Object> values = of(type, from);
    return row -> to.update(at, values.apply(row));
  }

  private static IntFunction<ArrayData> arrays(
      ListVector lists, DataType type, FieldVector vector) {
    IntFunction<Object> elements = of(type, vector);
    return row -> {
      int first = lists.getElementStartIndex(row);
      Object[] values = new Object[lists.getElementEndIndex(row) - first];
      Arrays.setAll(values, i -> elements.apply(first + i));
      return new GenericArrayData(values);
    };
  }

  private static IntFunction<?> scalars(DataType type, FieldVector v) {
    return switch (v.getMinorType()) {
      case NULL,
          BIT,
          TINYINT,
          SMALLINT,
          INT,
          BIGINT,
          FLOAT4,
          FLOAT8,
          VARBINARY,
          DATEDAY,
          TIMENANO ->
          v::getObject;
      case DECIMAL ->
          row ->
              Decimal.apply(
                  (BigDecimal) v.getObject(row),
                  ((DecimalType) type).precision(),
                  ((DecimalType) type).scale());
      case VARCHAR -> row -> UTF8String.fromBytes(((VarCharVector) v).get(row));
      case TIMESTAMPMICRO, TIMESTAMPMICROTZ, DURATION ->
          row -> v.getDataBuffer().getLong((long) row * Long.BYTES);
      case INTERVALYEAR -> row -> ((IntervalYearVector) v).get(row);
      default ->
          throw Failures.unsupported("A connector cannot write the type " + type.sql() + ".");
    };
  }

  private static IntFunction<?> values(DataType type, FieldVector vector) {
    if (type instanceof UserDefinedType<?> defined) {
      return values(defined.sqlType(), vector);
    } else if (type instanceof StructType struct) {
      return rows(struct, vector.getChildrenFromFields());
    } else if (type instanceof ArrayType array && vector instanceof ListVector lists) {
      return arrays(lists, array.elementType(), lists.getDataVector());
    } else if (type instanceof MapType map && vector instanceof ListVector lists) {
      List<FieldVector> entries = lists.getDataVector().getChildrenFromFields();
      var keys = arrays(lists, map.keyType(), entries.get(0));
      var values = arrays(lists, map.valueType(), entries.get(1));
      return row -> new ArrayBasedMapData(keys.apply(row), values.apply(row));
    } else if (type instanceof VariantType && vector instanceof StructVector parts) {
      return row ->
          new VariantVal(
              (byte[]) parts.getChild("value").getObject(row),
              (byte[]) parts.getChild("metadata").getObject(row));
    }
    return scalars(type, vector);
  }

  private static IntFunction<Object> of(DataType type, FieldVector vector) {
    IntFunction<?> values = values(type, vector);
    return row -> vector.isNull(row) ? null : values.apply(row);
  }
}
