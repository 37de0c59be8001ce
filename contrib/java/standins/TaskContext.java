package org.apache.spark;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.util.TaskCompletionListener;
import scala.Function1;

/** What a function can know of its task. It hides Spark's class, which needs Spark's executor. */
public final class TaskContext {
  private static final ThreadLocal<TaskContext> CURRENT = new ThreadLocal<>();

  /** Unique in an application, unless two JVMs draw nearly the same of 2^62 numbers. */
  private static final AtomicLong ATTEMPT_IDS =
      new AtomicLong(new java.util.SplittableRandom().nextLong(1L << 62));

  private final int stageId;
  private final int partitionId;
  private final int attemptNumber;
  private final int cpus;
  private final long attemptId = ATTEMPT_IDS.getAndIncrement();
  private final Thread thread = Thread.currentThread();
  private final Deque<TaskCompletionListener> listeners = new ArrayDeque<>();
  private volatile boolean isCompleted;

  /** It becomes that of the calling thread. */
  public TaskContext(int stageId, int partitionId, int attemptNumber, int cpus) {
    this.stageId = stageId;
    this.partitionId = partitionId;
    this.attemptNumber = attemptNumber;
    this.cpus = cpus;
    CURRENT.set(this);
  }

  /** Null on the driver. */
  public static TaskContext get() {
    return CURRENT.get();
  }

  public static int getPartitionId() {
    return get() == null ? 0 : get().partitionId;
  }

  public int stageId() {
    return stageId;
  }

  public int partitionId() {
    return partitionId;
  }

  public int attemptNumber() {
    return attemptNumber;
  }

  public long taskAttemptId() {
    return attemptId;
  }

  public int cpus() {
    return cpus;
  }

  public boolean isCompleted() {
    return isCompleted;
  }

  public boolean isInterrupted() {
    return thread.isInterrupted();
  }

  @SuppressWarnings("overloads") // as in Spark
  public synchronized TaskContext addTaskCompletionListener(TaskCompletionListener listener) {
    listeners.push(listener);
    return this;
  }

  @SuppressWarnings("overloads")
  public <U> TaskContext addTaskCompletionListener(Function1<TaskContext, U> listener) {
    return addTaskCompletionListener((TaskCompletionListener) listener::apply);
  }

  /** Calls the listeners, the last one first, even if some fail. */
  public synchronized void complete() {
    isCompleted = true;
    TaskCompletionListener listener = listeners.poll();
    if (listener == null) {
      CURRENT.remove();
      return;
    }
    try {
      listener.onTaskCompletion(this);
    } finally {
      complete();
    }
  }
}
