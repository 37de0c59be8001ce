package sparkc.shared;

import java.io.File;

/** Where SparkFiles finds those of spark.files. */
public final class AddedFiles {
  private static final InheritableThreadLocal<File> OF_TASK = new InheritableThreadLocal<>();
  private static volatile File ofDriver;

  private AddedFiles() {}

  public static void setForDriver(File directory) {
    ofDriver = directory;
  }

  public static void setForTask(File directory) {
    OF_TASK.set(directory);
  }

  public static File directory() {
    return OF_TASK.get() == null ? ofDriver : OF_TASK.get();
  }
}
