package sparkc.rdd;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.apache.spark.connect.proto.ExecutePlanResponse;
import org.apache.spark.connect.proto.Plan;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.sql.connect.client.SparkConnectClient;
import org.sparkproject.org.apache.arrow.vector.IntVector;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import scala.Option;
import scala.collection.Iterator;
import sparkc.driver.Session;
import sparkc.shared.Failures;
import sparkc.worker.Input;

/** Runs a query of Rows, and reads them. Spark's SparkResult would take a second to load. */
final class Results implements AutoCloseable {
  /** Its parameters and its result differ among releases. */
  private static final Method EXECUTE =
      Arrays.stream(SparkConnectClient.class.getMethods())
          .filter(method -> method.getName().equals("execute"))
          .findFirst()
          .orElseThrow();

  private final Iterator<?> responses;
  private final Input input = Input.of(this::nextBatch);
  private int row;
  private int rows;

  Results(Session session, Relation relation) {
    Object[] arguments = {Plan.newBuilder().setRoot(relation).build(), Option.empty()};
    try {
      responses =
          (Iterator<?>)
              EXECUTE.invoke(
                  session.client(), Arrays.copyOf(arguments, EXECUTE.getParameterCount()));
    } catch (IllegalAccessException | InvocationTargetException error) {
      throw Failures.unchecked(error.getCause() == null ? error : error.getCause());
    }
  }

  private byte[] nextBatch() {
    while (responses.hasNext()) {
      var batch = ((ExecutePlanResponse) responses.next()).getArrowBatch();
      if (batch.getRowCount() > 0) {
        return batch.getData().toByteArray();
      }
    }
    return null;
  }

  boolean next() {
    if (++row >= rows && input.next()) {
      row = 0;
      rows = input.rows();
    }
    return row < rows;
  }

  int part() {
    return ((IntVector) input.column(0)).get(row);
  }

  byte[] data() {
    return ((VarBinaryVector) input.column(-1)).get(row);
  }

  @Override
  public void close() {
    input.close();
    try {
      ((AutoCloseable) responses).close();
    } catch (Exception error) {
      throw Failures.unchecked(error);
    }
  }
}
