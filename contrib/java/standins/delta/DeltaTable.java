package io.delta.tables;

import java.io.Serializable;
import java.util.HashMap;
import java.util.Map;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.StructType;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Delta Lake's API, over the engine's commands. The classes of delta-spark need Spark's planner.
 */
public class DeltaTable implements Serializable {
  private static final long serialVersionUID = 1;

  private final transient SparkSession session;
  private final transient Message table;

  /** Null until a write gives the table its columns. */
  private transient Dataset<Row> rows;

  private DeltaTable(SparkSession session, Message table, Dataset<Row> rows) {
    this.session = session;
    this.table = table;
    this.rows = rows;
  }

  private DeltaTable(SparkSession session, Message table) {
    this(session, table, null);
    try {
      rows = request().read(session, Kinds.SCAN);
    } catch (Exception error) { // Scala's are all unchecked
      if (!(error instanceof AnalysisException analysis
          && "DELTA_SCHEMA_NOT_PROVIDED".equals(analysis.getCondition()))) {
        throw error;
      }
    }
  }

  private Message request() {
    return new Message().add(1, table);
  }

  // ---- finding and creating tables ----

  public static DeltaTable forPath(String path) {
    return forPath(SparkSession.active(), path);
  }

  public static DeltaTable forPath(SparkSession session, String path) {
    return forPath(session, path, Map.of());
  }

  public static DeltaTable forPath(
      SparkSession session, String path, scala.collection.Map<String, String> hadoopConf) {
    return forPath(session, path, CollectionConverters.asJava(hadoopConf));
  }

  public static DeltaTable forPath(
      SparkSession session, String path, Map<String, String> hadoopConf) {
    return new DeltaTable(
        session, new Message().add(1, new Message().add(1, path).add(2, hadoopConf)));
  }

  public static DeltaTable forName(String name) {
    return forName(SparkSession.active(), name);
  }

  public static DeltaTable forName(SparkSession session, String name) {
    return new DeltaTable(session, new Message().add(2, name));
  }

  public static boolean isDeltaTable(String path) {
    return isDeltaTable(SparkSession.active(), path);
  }

  public static boolean isDeltaTable(SparkSession session, String path) {
    return new Message().add(1, path).act(session, Kinds.IS_DELTA_TABLE).first().getBoolean(0);
  }

  public static DeltaTable convertToDelta(SparkSession session, String name) {
    return convert(session, new Message().add(1, name));
  }

  public static DeltaTable convertToDelta(SparkSession session, String name, String partitions) {
    return convert(session, new Message().add(1, name).add(2, partitions));
  }

  public static DeltaTable convertToDelta(
      SparkSession session, String name, StructType partitions) {
    return convert(session, new Message().add(1, name).add(3, partitions));
  }

  public static DeltaTableBuilder create() {
    return create(SparkSession.active());
  }

  public static DeltaTableBuilder create(SparkSession session) {
    return new DeltaTableBuilder(session, DeltaTableBuilder.CREATE);
  }

  public static DeltaTableBuilder createIfNotExists() {
    return createIfNotExists(SparkSession.active());
  }

  public static DeltaTableBuilder createIfNotExists(SparkSession session) {
    return new DeltaTableBuilder(session, DeltaTableBuilder.CREATE_IF_NOT_EXISTS);
  }

  public static DeltaTableBuilder replace() {
    return replace(SparkSession.active());
  }

  public static DeltaTableBuilder replace(SparkSession session) {
    return new DeltaTableBuilder(session, DeltaTableBuilder.REPLACE);
  }

  public static DeltaTableBuilder createOrReplace() {
    return createOrReplace(SparkSession.active());
  }

  public static DeltaTableBuilder createOrReplace(SparkSession session) {
    return new DeltaTableBuilder(session, DeltaTableBuilder.CREATE_OR_REPLACE);
  }

  public static DeltaColumnBuilder columnBuilder(String name) {
    return new DeltaColumnBuilder(name);
  }

  public static DeltaColumnBuilder columnBuilder(SparkSession session, String name) {
    return columnBuilder(name);
  }

  private static DeltaTable convert(SparkSession session, Message request) {
    return forName(session, request.act(session, Kinds.CONVERT).first().getString(0));
  }

  // ---- reading ----

  public Dataset<Row> toDF() {
    return rows != null ? rows : request().read(session, Kinds.SCAN);
  }

  public DeltaTable as(String alias) {
    return new DeltaTable(session, table, toDF().as(alias));
  }

  public DeltaTable alias(String alias) {
    return as(alias);
  }

  public Dataset<Row> history() {
    return request().read(session, Kinds.HISTORY);
  }

  public Dataset<Row> history(int limit) {
    return history().limit(limit);
  }

  public Dataset<Row> detail() {
    return request().read(session, Kinds.DETAIL);
  }

  // ---- changing rows ----

  public void delete() {
    delete((Column) null);
  }

  public void delete(String condition) {
    delete(functions.expr(condition));
  }

  public void delete(Column condition) {
    new Message().add(1, toDF()).add(2, condition).act(session, Kinds.DELETE);
  }

  private void change(Column condition, Map<String, ?> values) {
    new Message().add(1, toDF()).add(2, condition).assign(3, values).act(session, Kinds.UPDATE);
  }

  public void update(Map<String, Column> values) {
    change(null, values);
  }

  public void update(Column condition, Map<String, Column> values) {
    change(condition, values);
  }

  public void update(scala.collection.immutable.Map<String, Column> values) {
    change(null, CollectionConverters.asJava(values));
  }

  public void update(Column condition, scala.collection.immutable.Map<String, Column> values) {
    change(condition, CollectionConverters.asJava(values));
  }

  public void updateExpr(Map<String, String> values) {
    change(null, values);
  }

  public void updateExpr(String condition, Map<String, String> values) {
    change(functions.expr(condition), values);
  }

  public void updateExpr(scala.collection.immutable.Map<String, String> values) {
    change(null, CollectionConverters.asJava(values));
  }

  public void updateExpr(String condition, scala.collection.immutable.Map<String, String> values) {
    change(functions.expr(condition), CollectionConverters.asJava(values));
  }

  public DeltaMergeBuilder merge(Dataset<Row> source, String condition) {
    return merge(source, functions.expr(condition));
  }

  public DeltaMergeBuilder merge(Dataset<Row> source, Column condition) {
    return new DeltaMergeBuilder(
        session, new Message().add(1, toDF()).add(2, source).add(3, condition));
  }

  // ---- maintenance ----

  public DeltaOptimizeBuilder optimize() {
    return new DeltaOptimizeBuilder(session, request());
  }

  public Dataset<Row> vacuum() {
    request().command(session, Kinds.VACUUM);
    return session.emptyDataFrame();
  }

  public Dataset<Row> vacuum(double hours) {
    request().add(2, hours).command(session, Kinds.VACUUM);
    return session.emptyDataFrame();
  }

  public void generate(String mode) {
    request().add(2, mode).command(session, Kinds.GENERATE);
  }

  public Dataset<Row> restoreToVersion(long version) {
    return request().add(2, version).act(session, Kinds.RESTORE);
  }

  public Dataset<Row> restoreToTimestamp(String time) {
    return request().add(3, time).act(session, Kinds.RESTORE);
  }

  public void upgradeTableProtocol(int reader, int writer) {
    request().add(2, reader).add(3, writer).command(session, Kinds.UPGRADE);
  }

  public void addFeatureSupport(String name) {
    request().add(2, name).command(session, Kinds.ADD_FEATURE);
  }

  public void dropFeatureSupport(String name) {
    request().add(2, name).command(session, Kinds.DROP_FEATURE);
  }

  public void dropFeatureSupport(String name, boolean truncatesHistory) {
    request().add(2, name).add(3, truncatesHistory).command(session, Kinds.DROP_FEATURE);
  }

  // ---- clones ----

  private DeltaTable cloneTo(
      Message source,
      String target,
      boolean isShallow,
      boolean replaces,
      Map<String, String> properties) {
    source
        .add(2, target)
        .add(5, isShallow)
        .add(6, replaces)
        .add(7, properties)
        .command(session, Kinds.CLONE);
    return target.contains("/") ? forPath(session, target) : forName(session, target);
  }

  public DeltaTable clone(String target, boolean isShallow) {
    return cloneTo(request(), target, isShallow, false, Map.of());
  }

  public DeltaTable clone(String target, boolean isShallow, boolean replaces) {
    return cloneTo(request(), target, isShallow, replaces, Map.of());
  }

  public DeltaTable clone(
      String target, boolean isShallow, boolean replaces, HashMap<String, String> properties) {
    return cloneTo(request(), target, isShallow, replaces, properties);
  }

  public DeltaTable clone(
      String target,
      boolean isShallow,
      boolean replaces,
      scala.collection.immutable.Map<String, String> properties) {
    return cloneTo(request(), target, isShallow, replaces, CollectionConverters.asJava(properties));
  }

  public DeltaTable cloneAtVersion(long version, String target, boolean isShallow) {
    return cloneTo(request().add(3, Math.toIntExact(version)), target, isShallow, false, Map.of());
  }

  public DeltaTable cloneAtVersion(
      long version, String target, boolean isShallow, boolean replaces) {
    return cloneTo(
        request().add(3, Math.toIntExact(version)), target, isShallow, replaces, Map.of());
  }

  public DeltaTable cloneAtVersion(
      long version,
      String target,
      boolean isShallow,
      boolean replaces,
      HashMap<String, String> properties) {
    return cloneTo(
        request().add(3, Math.toIntExact(version)), target, isShallow, replaces, properties);
  }

  public DeltaTable cloneAtVersion(
      long version,
      String target,
      boolean isShallow,
      boolean replaces,
      scala.collection.immutable.Map<String, String> properties) {
    return cloneTo(
        request().add(3, Math.toIntExact(version)),
        target,
        isShallow,
        replaces,
        CollectionConverters.asJava(properties));
  }

  public DeltaTable cloneAtTimestamp(String time, String target, boolean isShallow) {
    return cloneTo(request().add(4, time), target, isShallow, false, Map.of());
  }

  public DeltaTable cloneAtTimestamp(
      String time, String target, boolean isShallow, boolean replaces) {
    return cloneTo(request().add(4, time), target, isShallow, replaces, Map.of());
  }

  public DeltaTable cloneAtTimestamp(
      String time,
      String target,
      boolean isShallow,
      boolean replaces,
      HashMap<String, String> properties) {
    return cloneTo(request().add(4, time), target, isShallow, replaces, properties);
  }

  public DeltaTable cloneAtTimestamp(
      String time,
      String target,
      boolean isShallow,
      boolean replaces,
      scala.collection.immutable.Map<String, String> properties) {
    return cloneTo(
        request().add(4, time),
        target,
        isShallow,
        replaces,
        CollectionConverters.asJava(properties));
  }
}
