package sparkc.ml;

import java.lang.reflect.Array;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.connect.proto.Expression.Literal;
import org.apache.spark.connect.proto.MlParams;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.Params;
import org.apache.spark.sql.connect.common.LiteralValueProtoConverter;

/** Parameters, arguments and results, as roles/driver/connect/service/ml/literals.c has them. */
final class Literals {
  private static final int SPARSE = 0;
  private static final int DENSE = 1;

  private Literals() {}

  /** Those that are set. The engine has the same defaults. */
  static MlParams paramsOf(Params operator) {
    MlParams.Builder message = MlParams.newBuilder();
    for (Param<?> param : operator.params()) {
      if (operator.isSet(param)) {
        message.putParams(param.name(), of(operator.get(param).get()));
      }
    }
    return message.build();
  }

  static Literal of(Object value) {
    Literal.Builder literal = Literal.newBuilder();
    if (value instanceof SparseVector sparse) {
      return struct(SPARSE, sparse.size(), sparse.indices(), sparse.values());
    } else if (value instanceof Vector dense) {
      return struct(DENSE, null, null, dense.toArray());
    } else if (value instanceof Matrix matrix) {
      return struct(DENSE, matrix.numRows(), matrix.numCols(), null, null, matrix.toArray(), false);
    } else if (value instanceof double[] numbers) {
      Arrays.stream(numbers)
          .forEach(literal.getSpecializedArrayBuilder().getDoublesBuilder()::addValues);
    } else if (value instanceof int[] numbers) {
      Arrays.stream(numbers)
          .forEach(literal.getSpecializedArrayBuilder().getIntsBuilder()::addValues);
    } else if (value instanceof Object[] items) {
      literal.getArrayBuilder().addAllElements(Arrays.stream(items).map(Literals::of).toList());
    } else {
      return LiteralValueProtoConverter.toLiteralProto(value);
    }
    return literal.build();
  }

  private static Literal struct(Object... fields) {
    Literal.Builder literal = Literal.newBuilder();
    literal.getStructBuilder().addAllElements(Arrays.stream(fields).map(Literals::of).toList());
    return literal.build();
  }

  /** `type` matters for arrays; a graft converts a number to its method's type. */
  static Object valueOf(Literal literal, Class<?> type) {
    return switch (literal.getLiteralTypeCase()) {
      case BOOLEAN -> literal.getBoolean();
      case INTEGER -> literal.getInteger();
      case LONG -> literal.getLong();
      case DOUBLE -> literal.getDouble();
      case STRING -> literal.getString();
      case ARRAY -> arrayOf(literal.getArray().getElementsList(), type.getComponentType());
      default ->
          throw new IllegalStateException(
              "The engine has returned " + literal + " for a " + type + ".");
    };
  }

  private static Object arrayOf(List<Literal> items, Class<?> element) {
    Object array = Array.newInstance(element, items.size());
    for (int i = 0; i < items.size(); i++) {
      Array.set(array, i, valueOf(items.get(i), element));
    }
    return array;
  }
}
