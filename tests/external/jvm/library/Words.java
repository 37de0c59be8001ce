package library;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.hadoop.hive.ql.exec.UDF;
import org.apache.hadoop.hive.ql.metadata.HiveException;
import org.apache.hadoop.hive.ql.udf.generic.GenericUDF;
import org.apache.hadoop.hive.serde2.objectinspector.ConstantObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.ObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.ObjectInspectorFactory;
import org.apache.hadoop.hive.serde2.objectinspector.primitive.PrimitiveObjectInspectorFactory;
import org.apache.hadoop.hive.serde2.objectinspector.primitive.StringObjectInspector;
import org.apache.hadoop.io.Text;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.api.java.UDF2;

/** A JAR of its own, for --jars and USING JAR. */
public final class Words {
  private Words() {}

  public static String shout(String word) {
    return word.toUpperCase(Locale.ROOT) + "!";
  }

  public static final class Shout implements UDF1<String, String> {
    private static final long serialVersionUID = 1;

    @Override
    public String call(String word) {
      return word == null ? null : shout(word);
    }
  }

  public static final class Add implements UDF2<Long, Integer, Long> {
    private static final long serialVersionUID = 1;

    @Override
    public Long call(Long x, Integer y) {
      return x + y;
    }
  }

  public static final class Twice extends UDF {
    public Text evaluate(Text word) {
      return word == null ? null : new Text(word + "" + word);
    }

    public long evaluate(long number) {
      return 2 * number;
    }
  }

  public static final class Split extends GenericUDF {
    private StringObjectInspector text;
    private String separator;

    @Override
    public ObjectInspector initialize(ObjectInspector[] arguments) {
      text = (StringObjectInspector) arguments[0];
      separator = ((ConstantObjectInspector) arguments[1]).getWritableConstantValue().toString();
      return ObjectInspectorFactory.getStandardListObjectInspector(
          PrimitiveObjectInspectorFactory.writableStringObjectInspector);
    }

    @Override
    public Object evaluate(DeferredObject[] arguments) throws HiveException {
      List<Text> parts = new ArrayList<>();
      for (String part : text.getPrimitiveJavaObject(arguments[0].get()).split(separator)) {
        parts.add(new Text(part));
      }
      return parts;
    }

    @Override
    public String getDisplayString(String[] arguments) {
      return "split";
    }
  }
}
