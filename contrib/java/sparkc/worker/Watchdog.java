package sparkc.worker;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import sparkc.shared.Failures;

/** Fails the job of a connector that makes no progress, with the place where it hangs. */
final class Watchdog implements AutoCloseable {
  private static final int CHECKS = 10; // in one time-out
  private static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, work -> Main.newThread("sparkc-watchdog", work));

  static {
    TIMER.setRemoveOnCancelPolicy(true);
  }

  private final Thread worker = Thread.currentThread();
  private final Channel channel;
  private final long timeoutMs;
  private final Future<?> checks;
  private long progress;
  private int idleChecks;
  private boolean isClosed;

  /** `timeoutMs` is positive. */
  Watchdog(Channel channel, long timeoutMs) {
    this.channel = channel;
    this.timeoutMs = timeoutMs;
    long intervalUs = timeoutMs * 1000 / CHECKS;
    checks =
        TIMER.scheduleWithFixedDelay(this::check, intervalUs, intervalUs, TimeUnit.MICROSECONDS);
  }

  /** For rows, for room for its own, or for a job whose tasks are watched themselves. */
  private static boolean waitsForEngine(StackTraceElement frame) {
    return frame.getClassName().equals(Channel.class.getName())
        || frame.getClassName().startsWith("org.apache.spark.sql.connect.client.SparkResult")
        || frame.getClassName().startsWith("org.sparkproject.io.grpc.stub.");
  }

  private synchronized void check() {
    StackTraceElement[] frames = worker.getStackTrace();
    long now = channel.progress;
    boolean isIdle = now == progress && Stream.of(frames).noneMatch(Watchdog::waitsForEngine);
    progress = now;
    idleChecks = isIdle ? idleChecks + 1 : 0;
    if (idleChecks == CHECKS && !isClosed) {
      Throwable hang =
          new java.util.concurrent.TimeoutException(
              "It has made no progress for "
                  + timeoutMs
                  + " ms. If it needs longer, raise spark.sparkc.connector.timeout.");
      hang.setStackTrace(frames);
      channel.send(Channel.UNUSABLE, Failures.summarize(hang));
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    checks.cancel(false);
  }
}
