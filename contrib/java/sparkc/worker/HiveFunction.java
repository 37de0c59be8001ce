package sparkc.worker;

import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.hive.ql.exec.UDF;
import org.apache.hadoop.hive.ql.metadata.HiveException;
import org.apache.hadoop.hive.ql.udf.UDFType;
import org.apache.hadoop.hive.ql.udf.generic.GenericUDF;
import org.apache.hadoop.hive.ql.udf.generic.GenericUDFBridge;
import org.apache.hadoop.hive.serde2.objectinspector.ConstantObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.ObjectInspector;
import org.apache.spark.sql.types.DataType;

/** A subclass of Hive's UDF or GenericUDF, which CREATE FUNCTION takes in Spark. */
final class HiveFunction implements NamedFunction {
  private final Class<?> type;
  private final GenericUDF function;
  private final List<ObjectInspector> parameters = new ArrayList<>();
  private final ObjectInspector result;

  /** `lists` has the record of the parameters, if the analyzer has asked for the result type. */
  HiveFunction(Class<?> type, List<Fields> lists) throws ReflectiveOperationException {
    this.type = type;
    if (lists.isEmpty()
        || !(UDF.class.isAssignableFrom(type) || GenericUDF.class.isAssignableFrom(type))) {
      throw new IllegalArgumentException(
          "It implements none of Spark's UDF0 to UDF22. CREATE FUNCTION also takes a subclass of"
              + " Hive's UDF or GenericUDF, but no aggregate or table function.");
    }
    for (Fields parameter : lists.get(0).records("parameter")) {
      parameters.add(
          HiveValues.inspector(
              DataType.fromJson(parameter.text("type")),
              parameter.has("constant") ? parameter.text("constant") : null));
    }
    function =
        UDF.class.isAssignableFrom(type)
            ? new GenericUDFBridge(type.getSimpleName(), false, type.getName())
            : (GenericUDF) type.getConstructor().newInstance();
    try {
      result = function.initialize(parameters.toArray(new ObjectInspector[0]));
    } catch (HiveException error) {
      throw new IllegalArgumentException(error.getMessage(), error);
    }
  }

  @Override
  public DataType returns() {
    return HiveValues.typeOf(result);
  }

  @Override
  public boolean isDeterministic() {
    UDFType declared = type.getAnnotation(UDFType.class);
    return declared == null || (declared.deterministic() && !declared.stateful());
  }

  @Override
  public Scalars.Callable callable() {
    return arguments -> {
      GenericUDF.DeferredObject[] given = new GenericUDF.DeferredObject[arguments.length];
      for (int i = 0; i < given.length; i++) {
        given[i] =
            new GenericUDF.DeferredJavaObject(
                parameters.get(i) instanceof ConstantObjectInspector constant
                    ? constant.getWritableConstantValue()
                    : HiveValues.toHive(arguments[i]));
      }
      return HiveValues.fromHive(function.evaluate(given), result);
    };
  }
}
