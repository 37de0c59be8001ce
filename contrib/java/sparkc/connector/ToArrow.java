package sparkc.connector;

import java.util.Arrays;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.MapData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.UserDefinedType;
import org.apache.spark.sql.types.VariantType;
import org.apache.spark.unsafe.types.VariantVal;
import org.sparkproject.org.apache.arrow.vector.BigIntVector;
import org.sparkproject.org.apache.arrow.vector.BitVector;
import org.sparkproject.org.apache.arrow.vector.DateDayVector;
import org.sparkproject.org.apache.arrow.vector.DecimalVector;
import org.sparkproject.org.apache.arrow.vector.DurationVector;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.Float4Vector;
import org.sparkproject.org.apache.arrow.vector.Float8Vector;
import org.sparkproject.org.apache.arrow.vector.IntVector;
import org.sparkproject.org.apache.arrow.vector.IntervalYearVector;
import org.sparkproject.org.apache.arrow.vector.SmallIntVector;
import org.sparkproject.org.apache.arrow.vector.TimeNanoVector;
import org.sparkproject.org.apache.arrow.vector.TimeStampVector;
import org.sparkproject.org.apache.arrow.vector.TinyIntVector;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import org.sparkproject.org.apache.arrow.vector.VarCharVector;
import org.sparkproject.org.apache.arrow.vector.complex.ListVector;
import org.sparkproject.org.apache.arrow.vector.complex.StructVector;
import sparkc.shared.Failures;

/** Writes Catalyst's values to a vector. A position that is passed over is null. */
public interface ToArrow {
  /** The value is not null. */
  void write(SpecializedGetters from, int ordinal, int to);

  private void writeUnlessNull(SpecializedGetters from, int ordinal, int to) {
    if (!from.isNullAt(ordinal)) {
      write(from, ordinal, to);
    }
  }

  private static ToArrow ofDecimal(DecimalType type, DecimalVector vector) {
    int precision = type.precision();
    int scale = type.scale();
    return (from, i, to) -> {
      Decimal value = from.getDecimal(i, precision, scale);
      if (value == null || !value.changePrecision(precision, scale)) {
        return; // null, as in Spark's rows
      }
      if (precision <= Decimal.MAX_LONG_DIGITS()) {
        vector.setSafe(to, value.toUnscaledLong());
      } else {
        vector.setSafe(to, value.toJavaBigDecimal());
      }
    };
  }

  private static ToArrow ofArray(ArrayType type, ListVector vector) {
    ToArrow element = of(type.elementType(), vector.getDataVector());
    return (from, i, to) -> {
      ArrayData array = from.getArray(i);
      int first = vector.startNewValue(to);
      for (int k = 0; k < array.numElements(); k++) {
        element.writeUnlessNull(array, k, first + k);
      }
      vector.endValue(to, array.numElements());
    };
  }

  private static ToArrow ofMap(MapType type, ListVector vector) {
    StructVector entries = (StructVector) vector.getDataVector();
    ToArrow key = of(type.keyType(), entries.getChildrenFromFields().get(0));
    ToArrow value = of(type.valueType(), entries.getChildrenFromFields().get(1));
    return (from, i, to) -> {
      MapData map = from.getMap(i);
      ArrayData keys = map.keyArray();
      ArrayData values = map.valueArray();
      int first = vector.startNewValue(to);
      for (int k = 0; k < map.numElements(); k++) {
        entries.setIndexDefined(first + k);
        key.writeUnlessNull(keys, k, first + k);
        value.writeUnlessNull(values, k, first + k);
      }
      vector.endValue(to, map.numElements());
    };
  }

  private static ToArrow ofStruct(StructType type, StructVector vector) {
    ToArrow[] fields = new ToArrow[type.length()];
    List<FieldVector> children = vector.getChildrenFromFields();
    Arrays.setAll(fields, k -> of(type.apply(k).dataType(), children.get(k)));
    return (from, i, to) -> {
      InternalRow struct = from.getStruct(i, fields.length);
      vector.setIndexDefined(to);
      for (int k = 0; k < fields.length; k++) {
        fields[k].writeUnlessNull(struct, k, to);
      }
    };
  }

  private static ToArrow ofVariant(StructVector vector) {
    VarBinaryVector values = (VarBinaryVector) vector.getChild("value");
    VarBinaryVector metadata = (VarBinaryVector) vector.getChild("metadata");
    return (from, i, to) -> {
      VariantVal variant = from.getVariant(i);
      vector.setIndexDefined(to);
      values.setSafe(to, variant.getValue());
      metadata.setSafe(to, variant.getMetadata());
    };
  }

  private static ToArrow ofScalar(DataType type, FieldVector v) {
    return switch (v.getMinorType()) {
      case NULL -> (from, i, to) -> {};
      case BIT -> (from, i, to) -> ((BitVector) v).setSafe(to, from.getBoolean(i) ? 1 : 0);
      case TINYINT -> (from, i, to) -> ((TinyIntVector) v).setSafe(to, from.getByte(i));
      case SMALLINT -> (from, i, to) -> ((SmallIntVector) v).setSafe(to, from.getShort(i));
      case INT -> (from, i, to) -> ((IntVector) v).setSafe(to, from.getInt(i));
      case BIGINT -> (from, i, to) -> ((BigIntVector) v).setSafe(to, from.getLong(i));
      case FLOAT4 -> (from, i, to) -> ((Float4Vector) v).setSafe(to, from.getFloat(i));
      case FLOAT8 -> (from, i, to) -> ((Float8Vector) v).setSafe(to, from.getDouble(i));
      case DECIMAL -> ofDecimal((DecimalType) type, (DecimalVector) v);
      case VARCHAR ->
          (from, i, to) -> ((VarCharVector) v).setSafe(to, from.getUTF8String(i).getBytes());
      case VARBINARY -> (from, i, to) -> ((VarBinaryVector) v).setSafe(to, from.getBinary(i));
      case DATEDAY -> (from, i, to) -> ((DateDayVector) v).setSafe(to, from.getInt(i));
      case TIMESTAMPMICRO, TIMESTAMPMICROTZ ->
          (from, i, to) -> ((TimeStampVector) v).setSafe(to, from.getLong(i));
      case TIMENANO -> (from, i, to) -> ((TimeNanoVector) v).setSafe(to, from.getLong(i));
      case INTERVALYEAR -> (from, i, to) -> ((IntervalYearVector) v).setSafe(to, from.getInt(i));
      case DURATION -> (from, i, to) -> ((DurationVector) v).setSafe(to, from.getLong(i));
      default -> throw Failures.unsupported("A connector cannot read the type " + type.sql() + ".");
    };
  }

  static ToArrow of(DataType type, FieldVector vector) {
    if (type instanceof UserDefinedType<?> defined) {
      return of(defined.sqlType(), vector);
    } else if (type instanceof ArrayType array) {
      return ofArray(array, (ListVector) vector);
    } else if (type instanceof MapType map) {
      return ofMap(map, (ListVector) vector);
    } else if (type instanceof StructType struct) {
      return ofStruct(struct, (StructVector) vector);
    }
    return type instanceof VariantType ? ofVariant((StructVector) vector) : ofScalar(type, vector);
  }
}
