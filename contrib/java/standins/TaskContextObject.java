package org.apache.spark;

/** Scala's `object TaskContext`. */
public final class TaskContext$ {
  public static final TaskContext$ MODULE$ = new TaskContext$();

  private TaskContext$() {}

  public TaskContext get() {
    return TaskContext.get();
  }

  public int getPartitionId() {
    return TaskContext.getPartitionId();
  }
}
