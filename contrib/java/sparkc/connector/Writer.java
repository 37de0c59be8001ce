package sparkc.connector;

import java.io.IOException;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.spark.TaskContextImpl;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import sparkc.worker.Attempt;
import sparkc.worker.Fields;
import sparkc.worker.Job;

/** Writes the partitions of one job, on executors. */
record Writer(String id, DataWriterFactory factory, StructType schema) implements Serializable {
  private static final String REPORT_MARK =
      "sparkc commit "; // roles/common/plan/sources/connector.h
  private static final int REPORTED_BYTES_MAX = 8 << 20; // half of what a task may report
  private static final int WRITES_MAX = 1024;

  /** How many bytes this JVM has reported of each recent write. */
  private static final Map<String, Long> REPORTED = new LinkedHashMap<>(16, 0.75f, true);

  /** What a partition has written. `message` may be null. */
  record Result(WriterCommitMessage message, long rows) implements Serializable {}

  private final class Rows implements Iterator<InternalRow> {
    private final Job job;
    private final TaskContextImpl context;
    private IntFunction<InternalRow> batch;
    private int next;
    private int end;
    private boolean hasEnded;
    long count;

    Rows(Job job, TaskContextImpl context) {
      this.job = job;
      this.context = context;
    }

    @Override
    public boolean hasNext() {
      context.killTaskIfInterrupted();
      while (next == end && !hasEnded) {
        hasEnded = !job.input.next();
        next = 0;
        end = hasEnded ? 0 : job.input.rows();
      }
      return next < end;
    }

    @Override
    public InternalRow next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      } else if (batch == null) {
        var columns = IntStream.range(0, schema.length()).mapToObj(job.input::column).toList();
        batch = FromArrow.rows(schema, columns);
      }
      job.noteProgress();
      count++;
      return batch.apply(next++);
    }
  }

  private Result write(Job job, TaskContextImpl context) throws IOException {
    try (DataWriter<InternalRow> writer =
        factory.createWriter(context.partitionId(), context.taskAttemptId())) {
      try {
        Rows rows = new Rows(job, context);
        writer.writeAll(rows);
        context.killTaskIfInterrupted();
        return new Result(writer.commit(), rows.count);
      } catch (Throwable error) {
        try {
          Thread.interrupted(); // a cancelled writer has to clean up too
          writer.abort();
        } catch (Throwable ofAbort) {
          error.addSuppressed(ofAbort);
        }
        throw error;
      }
    }
  }

  private void report(Job job, byte[] message) {
    byte[] mark = (REPORT_MARK + id).getBytes(StandardCharsets.UTF_8);
    synchronized (REPORTED) {
      if (REPORTED.merge(id, (long) mark.length + message.length, Long::sum)
          <= REPORTED_BYTES_MAX) {
        job.report(
            ByteBuffer.allocate(mark.length + message.length).put(mark).put(message).array());
      }
      if (REPORTED.size() > WRITES_MAX) {
        REPORTED.remove(REPORTED.keySet().iterator().next());
      }
    }
  }

  static void run(Job job, Fields function) throws Throwable {
    Attempt attempt =
        new Attempt(
            job, job.number("partition ID"), Math.max(0, job.number("written partitions")), 0);
    attempt.run(
        () -> {
          Writer writer = (Writer) job.loader.deserialize(function.bytes("command"));
          byte[] message = Tasks.serialize(writer.write(job, attempt.context));
          writer.report(job, message);
          ((VarBinaryVector) job.output.column(0))
              .setSafe(0, new Fields.Builder().put("message", message).toBytes());
          job.output.endRow();
        });
  }
}
