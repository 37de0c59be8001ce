package io.delta.tables;

import java.io.Serializable;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;

/** Scala's `object DeltaTable`. */
public final class DeltaTable$ implements Serializable {
  public static final DeltaTable$ MODULE$ = new DeltaTable$();
  private static final long serialVersionUID = 1;

  private DeltaTable$() {}

  public DeltaTable forPath(String path) {
    return DeltaTable.forPath(path);
  }

  public DeltaTable forPath(SparkSession session, String path) {
    return DeltaTable.forPath(session, path);
  }

  public DeltaTable forPath(
      SparkSession session, String path, scala.collection.Map<String, String> hadoopConf) {
    return DeltaTable.forPath(session, path, hadoopConf);
  }

  public DeltaTable forPath(SparkSession session, String path, Map<String, String> hadoopConf) {
    return DeltaTable.forPath(session, path, hadoopConf);
  }

  public DeltaTable forName(String name) {
    return DeltaTable.forName(name);
  }

  public DeltaTable forName(SparkSession session, String name) {
    return DeltaTable.forName(session, name);
  }

  public boolean isDeltaTable(String path) {
    return DeltaTable.isDeltaTable(path);
  }

  public boolean isDeltaTable(SparkSession session, String path) {
    return DeltaTable.isDeltaTable(session, path);
  }

  public DeltaTable convertToDelta(SparkSession session, String name) {
    return DeltaTable.convertToDelta(session, name);
  }

  public DeltaTable convertToDelta(SparkSession session, String name, String partitions) {
    return DeltaTable.convertToDelta(session, name, partitions);
  }

  public DeltaTable convertToDelta(SparkSession session, String name, StructType partitions) {
    return DeltaTable.convertToDelta(session, name, partitions);
  }

  public DeltaTableBuilder create() {
    return DeltaTable.create();
  }

  public DeltaTableBuilder create(SparkSession session) {
    return DeltaTable.create(session);
  }

  public DeltaTableBuilder createIfNotExists() {
    return DeltaTable.createIfNotExists();
  }

  public DeltaTableBuilder createIfNotExists(SparkSession session) {
    return DeltaTable.createIfNotExists(session);
  }

  public DeltaTableBuilder replace() {
    return DeltaTable.replace();
  }

  public DeltaTableBuilder replace(SparkSession session) {
    return DeltaTable.replace(session);
  }

  public DeltaTableBuilder createOrReplace() {
    return DeltaTable.createOrReplace();
  }

  public DeltaTableBuilder createOrReplace(SparkSession session) {
    return DeltaTable.createOrReplace(session);
  }

  public DeltaColumnBuilder columnBuilder(String name) {
    return DeltaTable.columnBuilder(name);
  }

  public DeltaColumnBuilder columnBuilder(SparkSession session, String name) {
    return DeltaTable.columnBuilder(session, name);
  }
}
