package sparkc.worker;

import java.util.List;
import org.sparkproject.org.apache.arrow.vector.BitVector;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.complex.ListVector;

/**
 * A scalar function in a lambda. Its input is a list with a struct of the arguments for each
 * element, and its result a list too. In nested lambdas the one argument is such a list again.
 */
final class Elements {
  private final ListVector lists;
  private final BitVector guard; // null: it is called for every row
  private final ListVector results;
  private final Elements nested; // null in the innermost lambda
  private final Scalars function; // null in the others

  private Elements(Job job, Fields record, List<FieldVector> columns, FieldVector results)
      throws Exception {
    lists = (ListVector) columns.get(0);
    guard = record.has("guarded") ? (BitVector) columns.get(1) : null;
    this.results = (ListVector) results;
    Fields inner = record.records("inner").get(0);
    List<FieldVector> arguments = lists.getDataVector().getChildrenFromFields();
    FieldVector values = this.results.getDataVector();
    nested = inner.has("inner") ? new Elements(job, inner, arguments, values) : null;
    function = nested == null ? new Scalars(job, inner, arguments, values) : null;
  }

  private void begin() {
    if (nested == null) {
      function.begin();
    } else {
      nested.begin();
    }
  }

  private void write(int row, int resultRow) throws Throwable {
    if (lists.isNull(row) || (guard != null && guard.get(row) == 0)) {
      results.setNull(resultRow);
      return;
    }
    int first = lists.getElementStartIndex(row);
    int count = lists.getElementEndIndex(row) - first;
    int firstResult = results.startNewValue(resultRow);
    for (int i = 0; i < count; i++) {
      if (nested == null) {
        function.write(first + i, firstResult + i);
      } else {
        nested.write(first + i, firstResult + i);
      }
    }
    results.endValue(resultRow, count);
  }

  static void run(Job job) throws Throwable {
    Elements call = null;
    while (job.input.next()) {
      if (call == null) {
        call =
            new Elements(
                job, job.function, job.input.root().getFieldVectors(), job.output.column(0));
      }
      call.begin();
      for (int row = 0; row < job.input.rows(); row++) {
        call.write(row, job.output.row);
        job.output.endRow();
      }
      job.output.flush();
    }
  }
}
