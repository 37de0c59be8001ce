package sparkc.worker;

import java.lang.reflect.Method;
import java.util.Arrays;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.catalyst.JavaTypeInference;
import org.apache.spark.sql.types.DataType;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import sparkc.catalyst.Evaluation;
import sparkc.shared.Failures;

/** A class that registerJavaFunction or CREATE FUNCTION has named. */
interface NamedFunction {
  Scalars.Callable callable() throws Exception;

  DataType returns() throws Exception;

  default boolean isDeterministic() {
    return true;
  }

  /** One of Spark's interfaces UDF0 to UDF22. */
  record OfSpark(Object function, Class<?> type, int count) implements NamedFunction {
    @Override
    public Scalars.Callable callable() throws ReflectiveOperationException {
      return Scalars.spread(function, type, "call", count);
    }

    @Override
    public DataType returns() {
      Method call =
          Arrays.stream(function.getClass().getMethods())
              .filter(m -> m.getName().equals("call") && m.getParameterCount() == count)
              .min((x, y) -> Boolean.compare(x.isBridge(), y.isBridge()))
              .orElseThrow();
      return JavaTypeInference.inferDataType(call.getGenericReturnType())._1();
    }
  }

  static NamedFunction load(Job job, Fields record) throws Exception {
    Class<?> given = Class.forName(record.text("class"), true, job.loader);
    int count = record.all("keyword").size();
    for (int n = 0; n <= 22; n++) {
      Class<?> type = Class.forName("org.apache.spark.sql.api.java.UDF" + n);
      if (type.isAssignableFrom(given) && n != count) {
        throw new IllegalArgumentException("It takes " + n + " arguments, not " + count + ".");
      }
      if (type.isAssignableFrom(given)) {
        return new OfSpark(given.getConstructor().newInstance(), type, count);
      }
    }
    return new HiveFunction(given, record.records("parameters"));
  }

  private static Fields.Builder description(Job job) throws Exception {
    if (job.function.has("payload")) {
      return Evaluation.describe(job.function, job.settings(), job.loader);
    }
    NamedFunction function = load(job, job.function);
    return new Fields.Builder()
        .put("returns", function.returns().json())
        .put("nondeterministic", !function.isDeterministic());
  }

  /** Answers roles/driver/compiler/analyzer/functions/java.c. */
  static void describe(Job job) {
    byte[] reply;
    try {
      reply = description(job).toBytes();
    } catch (ClassNotFoundException error) {
      reply =
          new Fields.Builder()
              .put("refusal", "no JAR has it. Name its JAR in USING JAR or --jars.")
              .toBytes();
    } catch (IllegalArgumentException error) {
      reply = new Fields.Builder().put("refusal", String.valueOf(error.getMessage())).toBytes();
    } catch (Exception | LinkageError error) {
      boolean isPlain = error instanceof AnalysisException || Failures.isRefusal(error);
      reply =
          new Fields.Builder()
              .put("refusal", isPlain ? error.getMessage() : Failures.summarize(error))
              .toBytes();
    }
    ((VarBinaryVector) job.output.column(0)).setSafe(0, reply);
    job.output.endRow();
  }
}
