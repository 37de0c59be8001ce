package sparkc.connector;

import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import sparkc.shared.Loader;
import sparkc.shared.Members;
import sparkc.worker.Fields;

/** The writes whose tasks run. They outlast a link, which a cancellation ends. Any thread. */
public final class Commits {
  private static final Map<String, Pending> PENDING = new ConcurrentHashMap<>();

  private Commits() {}

  /** `directory` has the JARs of its session. */
  private record Pending(BatchWrite write, Path directory) {}

  /** One micro-batch of a stream. */
  record Epoch(StreamingWrite write, long number) implements BatchWrite {
    @Override
    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
      StreamingDataWriterFactory factory = write.createStreamingWriterFactory(info);
      long epoch = number;
      return (partition, task) -> factory.createWriter(partition, task, epoch);
    }

    @Override
    public void commit(WriterCommitMessage[] messages) {
      write.commit(number, messages);
    }

    @Override
    public void abort(WriterCommitMessage[] messages) {
      write.abort(number, messages);
    }
  }

  public static boolean arePending() {
    return !PENDING.isEmpty();
  }

  static boolean arePendingIn(Path directory) {
    return PENDING.values().stream().anyMatch(pending -> pending.directory.equals(directory));
  }

  static void begin(String id, BatchWrite write, Path directory) {
    PENDING.put(id, new Pending(write, directory));
  }

  private static BatchWrite known(Pending pending) {
    if (pending == null) {
      throw new IllegalStateException(
          "The write is no longer known: it has committed after all, or the driver's JVM has ended."
              + " Check what it has left.");
    }
    return pending.write;
  }

  private static List<Writer.Result> resultsIn(Fields request) {
    ClassLoader classes = Thread.currentThread().getContextClassLoader();
    return request.all("message").stream()
        .map(
            bytes ->
                (Writer.Result) Loader.read(new ByteArrayInputStream(Fields.copy(bytes)), classes))
        .toList();
  }

  private static WriterCommitMessage[] messagesOf(List<Writer.Result> results) {
    return results.stream().map(Writer.Result::message).toArray(WriterCommitMessage[]::new);
  }

  /** After a failure the engine aborts it. */
  static Fields.Builder commit(Fields request) {
    BatchWrite write = known(PENDING.get(request.text("write")));
    List<Writer.Result> results = resultsIn(request);
    WriterCommitMessage[] messages = messagesOf(results);
    Class<?> summary = Members.find("org.apache.spark.sql.connector.write.InsertSummaryImpl");
    Stream.of(messages).forEach(write::onDataWriterCommit);
    synchronized (write) {
      if (summary == null || request.number("overwrite") != 0) {
        write.commit(messages);
      } else {
        long rows = results.stream().mapToLong(Writer.Result::rows).sum();
        Members.call(write, "commit", messages, Members.create(summary, rows));
      }
      PENDING.remove(request.text("write"));
    }
    return new Fields.Builder();
  }

  /** A commit that the engine has given up may still run, and if it succeeds its rows must stay. */
  static Fields.Builder abort(Fields request) {
    BatchWrite write = known(PENDING.get(request.text("write")));
    synchronized (write) {
      if (PENDING.remove(request.text("write")) == null) {
        throw new IllegalStateException("The write has committed after all, and is not aborted.");
      }
      write.abort(messagesOf(resultsIn(request)));
    }
    return new Fields.Builder();
  }
}
