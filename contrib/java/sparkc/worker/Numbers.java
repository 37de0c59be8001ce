package sparkc.worker;

import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.util.ArrowUtils;
import org.sparkproject.org.apache.arrow.memory.ArrowBuf;
import org.sparkproject.org.apache.arrow.vector.BaseFixedWidthVector;
import org.sparkproject.org.apache.arrow.vector.BigIntVector;
import org.sparkproject.org.apache.arrow.vector.BitVectorHelper;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.Float8Vector;
import org.sparkproject.org.apache.arrow.vector.IntVector;
import scala.Function1;

/** The fast path of scalar functions, for a column of ints, longs or doubles. */
final class Numbers {
  private final BaseFixedWidthVector vector;
  private final boolean isDouble;
  private final boolean isInt;
  private final boolean isPrimitive; // in the function's signature
  private ArrowBuf data;
  private ArrowBuf validity;
  private boolean hasNulls;

  private Numbers(BaseFixedWidthVector vector, boolean isPrimitive) {
    this.vector = vector;
    this.isPrimitive = isPrimitive;
    isDouble = vector instanceof Float8Vector;
    isInt = vector instanceof IntVector;
  }

  /** Null unless the encoder has just the vector's numbers. Without one, it takes them as such. */
  static Numbers of(AgnosticEncoder<?> encoder, FieldVector vector) {
    boolean isNumber =
        vector instanceof IntVector
            || vector instanceof BigIntVector
            || vector instanceof Float8Vector;
    boolean isPlain =
        encoder == null
            || encoder instanceof AgnosticEncoders.PrimitiveLeafEncoder
            || encoder instanceof AgnosticEncoders.BoxedLeafEncoder;
    return isNumber
            && isPlain
            && (encoder == null
                || encoder.dataType().equals(ArrowUtils.fromArrowField(vector.getField())))
        ? new Numbers((BaseFixedWidthVector) vector, encoder != null && encoder.isPrimitive())
        : null;
  }

  /** After each batch is loaded. */
  void beginReading() {
    data = vector.getDataBuffer();
    hasNulls = vector.getNullCount() > 0;
  }

  Object get(int row) {
    if (hasNulls && vector.isNull(row)) {
      return null;
    } else if (isInt) {
      return data.getInt((long) row * Integer.BYTES);
    } else if (isDouble) {
      return data.getDouble((long) row * Double.BYTES);
    }
    return data.getLong((long) row * Long.BYTES);
  }

  /** Makes room for the rows, and marks them all as not null. */
  void beginWriting(int rows) {
    if (vector.getValueCapacity() < rows) {
      vector.allocateNew(rows);
    }
    data = vector.getDataBuffer();
    validity = vector.getValidityBuffer();
    validity.setOne(0L, (rows + 7L) / 8);
  }

  void set(int row, Object value) {
    if (value == null) {
      BitVectorHelper.unsetBit(validity, row);
    } else if (isInt) {
      data.setInt((long) row * Integer.BYTES, (Integer) value);
    } else if (isDouble) {
      data.setDouble((long) row * Double.BYTES, (Double) value);
    } else {
      data.setLong((long) row * Long.BYTES, (Long) value);
    }
  }

  /**
   * Sets all rows without boxing, by the methods that Scala specializes. False if the function or
   * this batch needs more than primitives.
   */
  boolean setAll(Function1<Object, Object> f, Numbers argument, int rows) {
    if (!isPrimitive || argument == null || !argument.isPrimitive || argument.hasNulls) {
      return false;
    }
    ArrowBuf in = argument.data;
    for (int row = 0; row < rows; row++) {
      if (argument.isInt) {
        setOfInt(row, f, in.getInt((long) row * Integer.BYTES));
      } else if (argument.isDouble) {
        setOfDouble(row, f, in.getDouble((long) row * Double.BYTES));
      } else {
        setOfLong(row, f, in.getLong((long) row * Long.BYTES));
      }
    }
    return true;
  }

  private void setOfInt(long row, Function1<Object, Object> f, int x) {
    if (isInt) {
      data.setInt(row * Integer.BYTES, f.apply$mcII$sp(x));
    } else if (isDouble) {
      data.setDouble(row * Double.BYTES, f.apply$mcDI$sp(x));
    } else {
      data.setLong(row * Long.BYTES, f.apply$mcJI$sp(x));
    }
  }

  private void setOfLong(long row, Function1<Object, Object> f, long x) {
    if (isInt) {
      data.setInt(row * Integer.BYTES, f.apply$mcIJ$sp(x));
    } else if (isDouble) {
      data.setDouble(row * Double.BYTES, f.apply$mcDJ$sp(x));
    } else {
      data.setLong(row * Long.BYTES, f.apply$mcJJ$sp(x));
    }
  }

  private void setOfDouble(long row, Function1<Object, Object> f, double x) {
    if (isInt) {
      data.setInt(row * Integer.BYTES, f.apply$mcID$sp(x));
    } else if (isDouble) {
      data.setDouble(row * Double.BYTES, f.apply$mcDD$sp(x));
    } else {
      data.setLong(row * Long.BYTES, f.apply$mcJD$sp(x));
    }
  }
}
