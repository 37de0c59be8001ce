package org.apache.spark;

import java.io.File;
import sparkc.shared.AddedFiles;

/** Scala's `object SparkFiles`, to which Spark's class for Java forwards. */
public final class SparkFiles$ {
  public static final SparkFiles$ MODULE$ = new SparkFiles$();

  private SparkFiles$() {}

  public String get(String name) {
    return new File(AddedFiles.directory(), name).getAbsolutePath();
  }

  public String getRootDirectory() {
    return AddedFiles.directory().getAbsolutePath();
  }
}
