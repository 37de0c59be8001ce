package sparkc.worker;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.connect.client.arrow.ArrowSerializer;
import org.apache.spark.sql.connect.common.UdfPacket;
import org.sparkproject.org.apache.arrow.vector.BitVector;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import scala.Function1;
import scala.Function2;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.catalyst.Evaluation;

/** Scalar functions. The input has the arguments of one after another, and a result for each. */
final class Scalars {
  /** It must not keep the array. */
  interface Callable {
    Object call(Object[] arguments) throws Throwable;
  }

  private static final class Argument {
    final FieldVector vector;
    final boolean isPrimitive; // a null gives null, without a call
    final Numbers numbers; // null: the reader serves
    final IntFunction<Object> reader;
    boolean skipsRows; // of this batch

    /** `encoder` may be null. */
    Argument(Values values, AgnosticEncoder<?> encoder, FieldVector vector, boolean isRow) {
      this.vector = vector;
      isPrimitive = !isRow && encoder != null && encoder.isPrimitive();
      numbers = Numbers.of(encoder, vector);
      reader =
          isRow ? values.objectReader(encoder, vector) : values.argumentReader(encoder, vector);
    }

    void begin() {
      skipsRows = isPrimitive && vector.getNullCount() > 0;
      if (numbers != null) {
        numbers.beginReading();
      }
    }

    boolean skips(int row) {
      return skipsRows && vector.isNull(row);
    }

    Object get(int row) {
      return numbers == null ? reader.apply(row) : numbers.get(row);
    }
  }

  private final int count;
  private final IntFunction<Object> expression; // of Catalyst; null: it is a function
  private final Argument[] arguments;
  private final Object[] values;
  private final BitVector guard; // null: it is called for every row
  private final Callable function;
  private final Function1<Object, Object> unary; // the same, if it has that form; else null
  private final Numbers numbers; // of the results; null: the writer serves
  private final ArrowSerializer.Serializer writer;

  @SuppressWarnings("unchecked")
  Scalars(Job job, Fields record, List<FieldVector> columns, FieldVector results) throws Exception {
    count = record.all("keyword").size();
    guard = record.has("guarded") ? (BitVector) columns.get(count) : null;
    if (record.has("resolved")) {
      Evaluation resolved = Evaluation.of(record, job.loader);
      expression = resolved.scalar(columns.subList(0, count));
      writer = resolved.writer(results);
      arguments = new Argument[0];
      values = null;
      function = null;
      unary = null;
      numbers = null;
      return;
    }
    expression = null;
    UdfPacket packet = record.has("payload") ? job.packet(record) : null;
    List<AgnosticEncoder<?>> encoders =
        packet == null ? List.of() : CollectionConverters.asJava(packet.inputEncoders());
    arguments = new Argument[count];
    values = new Object[count];
    for (int i = 0; i < count; i++) {
      AgnosticEncoder<?> encoder = i < encoders.size() ? encoders.get(i) : null;
      FieldVector vector = columns.get(i);
      arguments[i] = new Argument(job.values, encoder, vector, record.number("row") != 0);
    }
    function =
        packet == null
            ? NamedFunction.load(job, record).callable()
            : closure(packet.function(), count);
    unary = packet != null && count == 1 ? (Function1<Object, Object>) packet.function() : null;
    AgnosticEncoder<?> result =
        packet == null ? Values.untyped(results.getField(), true) : packet.outputEncoder();
    numbers = Numbers.of(result, results);
    writer = Values.resultWriter(result, results);
  }

  /** Calls the one method of an interface such as Function3 or UDF3. */
  static Callable spread(Object target, Class<?> type, String method, int count)
      throws ReflectiveOperationException {
    if (!type.isInstance(target)) {
      throw new IllegalArgumentException("The function does not take " + count + " arguments.");
    }
    MethodHandle handle =
        MethodHandles.publicLookup()
            .findVirtual(type, method, MethodType.genericMethodType(count))
            .bindTo(target)
            .asSpreader(Object[].class, count);
    return arguments -> (Object) handle.invokeExact(arguments);
  }

  @SuppressWarnings("unchecked")
  private static Callable closure(Object function, int count) throws ReflectiveOperationException {
    if (count == 2 && function instanceof Function2) {
      Function2<Object, Object, Object> two = (Function2<Object, Object, Object>) function;
      return arguments -> two.apply(arguments[0], arguments[1]);
    }
    return spread(function, Class.forName("scala.Function" + count), "apply", count);
  }

  private Object compute(int row) throws Throwable {
    if (guard != null && guard.get(row) == 0) {
      return null;
    }
    if (expression != null) {
      return expression.apply(row);
    }
    if (unary != null) { // without the array, the compiler can keep a number unboxed
      return arguments[0].skips(row) ? null : unary.apply(arguments[0].get(row));
    }
    for (Argument argument : arguments) {
      if (argument.skips(row)) {
        return null;
      }
    }
    for (int i = 0; i < values.length; i++) {
      values[i] = arguments[i].get(row);
    }
    return function.call(values);
  }

  /** Before the rows of each batch. */
  void begin() {
    for (Argument argument : arguments) {
      argument.begin();
    }
  }

  void write(int row, int resultRow) throws Throwable {
    writer.write(resultRow, compute(row));
  }

  /** The output is empty. */
  private void computeNumbers(int rows) throws Throwable {
    numbers.beginWriting(rows);
    if (unary != null && guard == null && numbers.setAll(unary, arguments[0].numbers, rows)) {
      return;
    }
    for (int row = 0; row < rows; row++) {
      numbers.set(row, compute(row));
    }
  }

  private static Scalars[] bind(Job job) throws Exception {
    List<FieldVector> all = job.input.root().getFieldVectors();
    Scalars[] calls = new Scalars[job.functions.size()];
    for (int i = 0, column = 0; i < calls.length; i++) {
      calls[i] =
          new Scalars(
              job, job.functions.get(i), all.subList(column, all.size()), job.output.column(i));
      column += calls[i].count + (calls[i].guard == null ? 0 : 1);
    }
    return calls;
  }

  /** Other results may be large, so any row may fill a batch. */
  private static void runByRows(Scalars[] calls, int rows, Output output) throws Throwable {
    for (int row = 0; row < rows; row++) {
      for (Scalars call : calls) {
        call.write(row, output.row);
      }
      output.endRow();
    }
  }

  private static void runBatch(Scalars[] calls, int rows, Output output) throws Throwable {
    boolean areNumbers = true;
    for (Scalars call : calls) {
      areNumbers &= call.numbers != null;
      call.begin();
    }
    if (areNumbers) {
      for (Scalars call : calls) {
        call.computeNumbers(rows);
      }
      output.row = rows;
    } else {
      runByRows(calls, rows, output);
    }
    output.flush();
  }

  static void run(Job job) throws Throwable {
    Scalars[] calls = null;
    while (job.input.next()) {
      calls = calls == null ? bind(job) : calls;
      runBatch(calls, job.input.rows(), job.output);
    }
  }
}
