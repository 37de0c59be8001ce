package sparkc.worker;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.TaskContext$;
import org.apache.spark.TaskContextImpl;
import scala.Option;
import sparkc.shared.Accumulators;
import sparkc.shared.Members;

/**
 * One attempt at a partition, with Spark's TaskContext and the accumulators that register there.
 */
public final class Attempt {
  /** Unique in an application, unless two JVMs draw nearly the same of 2^62 numbers. */
  private static final AtomicLong IDS =
      new AtomicLong(new java.util.SplittableRandom().nextLong(1L << 62));

  private static final Map<Thread, Attempt> RUNNING = new ConcurrentHashMap<>();

  /** Scala's exceptions are all unchecked. */
  public interface Body {
    void run() throws Throwable;
  }

  public final TaskContextImpl context = TaskContext$.MODULE$.empty();
  private final Job job;
  private final long tally;

  /** `partitions` is 0 if their number is not known. `tally` is that of Accumulators. */
  public Attempt(Job job, int partition, int partitions, long tally) {
    this.job = job;
    this.tally = tally;
    Members.set(context, "stageId", job.number("stage"), "attemptNumber", job.number("attempt"));
    Members.set(context, "partitionId", partition, "numPartitions", partitions);
    Members.set(context, "taskAttemptId", IDS.getAndIncrement());
    int cpus = job.number("cpus");
    if (cpus != 1) {
      setCpus(cpus);
    }
    context.getLocalProperties().putAll(job.localProperties());
  }

  private void setCpus(int cpus) {
    try {
      Members.set(context, "cpus", cpus);
    } catch (IllegalStateException laterRelease) {
      Members.set(context, "cpuAmount", scala.math.BigDecimal.int2bigDecimal(cpus));
    }
  }

  /** Makes the iterators of the thread's task fail, as they do in Spark. */
  static void interrupt(Thread thread) {
    Attempt attempt = RUNNING.get(thread);
    if (attempt != null) {
      attempt.context.markInterrupted("its job was cancelled");
    }
  }

  /** Those of the calling thread's attempt so far. */
  static byte[] currentUpdates() {
    Attempt attempt = RUNNING.get(Thread.currentThread());
    return attempt == null || !attempt.job.hasAccumulators
        ? new byte[0]
        : Accumulators.updates(attempt.context, attempt.tally);
  }

  private void fail(Throwable error) {
    try {
      context.markTaskFailed(error);
    } catch (Throwable ofListener) {
      error.addSuppressed(ofListener);
    }
    try {
      context.markTaskCompleted(Option.apply(error));
    } catch (Throwable ofListener) {
      error.addSuppressed(ofListener);
    }
  }

  public void run(Body body) throws Throwable {
    TaskContext$.MODULE$.setTaskContext(context);
    RUNNING.put(Thread.currentThread(), this);
    try {
      body.run();
      context.markTaskCompleted(Option.empty());
      job.updates.writeBytes(currentUpdates());
    } catch (Throwable error) {
      fail(error);
      throw error;
    } finally {
      RUNNING.remove(Thread.currentThread());
      TaskContext$.MODULE$.unset();
    }
  }
}
