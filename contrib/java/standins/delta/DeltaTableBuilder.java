package io.delta.tables;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Metadata;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/** CREATE TABLE and REPLACE TABLE. */
public class DeltaTableBuilder {
  static final int CREATE = 1;
  static final int CREATE_IF_NOT_EXISTS = 2;
  static final int REPLACE = 3;
  static final int CREATE_OR_REPLACE = 4;

  private final SparkSession session;
  private final Message request;
  private final Map<String, String> properties = new LinkedHashMap<>();
  private String name;
  private String location;
  private List<String> partitioning = List.of();
  private List<String> clustering = List.of();

  DeltaTableBuilder(SparkSession session, int mode) {
    this.session = session;
    request = new Message().add(1, mode);
  }

  public DeltaTableBuilder tableName(String given) {
    name = given;
    return this;
  }

  public DeltaTableBuilder location(String given) {
    location = given;
    return this;
  }

  public DeltaTableBuilder comment(String text) {
    request.add(4, text);
    return this;
  }

  public DeltaTableBuilder property(String key, String value) {
    properties.put(key, value);
    return this;
  }

  public DeltaTableBuilder partitionedBy(String... columns) {
    partitioning = List.of(columns);
    return this;
  }

  public DeltaTableBuilder partitionedBy(Seq<String> columns) {
    partitioning = CollectionConverters.asJava(columns);
    return this;
  }

  public DeltaTableBuilder clusterBy(String... columns) {
    clustering = List.of(columns);
    return this;
  }

  public DeltaTableBuilder clusterBy(Seq<String> columns) {
    clustering = CollectionConverters.asJava(columns);
    return this;
  }

  public DeltaTableBuilder addColumn(String column, String type) {
    return addColumn(column, type, true);
  }

  public DeltaTableBuilder addColumn(String column, String type, boolean isNullable) {
    return addColumn(new DeltaColumnBuilder(column).dataType(type).nullable(isNullable).build());
  }

  public DeltaTableBuilder addColumn(String column, DataType type) {
    return addColumn(column, type, true);
  }

  public DeltaTableBuilder addColumn(String column, DataType type, boolean isNullable) {
    return addColumn(new DeltaColumnBuilder(column).dataType(type).nullable(isNullable).build());
  }

  public DeltaTableBuilder addColumns(StructType schema) {
    List.of(schema.fields()).forEach(this::addColumn);
    return this;
  }

  /**
   * It travels in a struct, with its metadata. roles/driver/connect/delta/commands.c unwraps it.
   */
  public DeltaTableBuilder addColumn(StructField field) {
    Metadata metadata = field.metadata();
    Message column =
        new Message().add(1, "").add(2, new StructType().add(field)).add(3, field.nullable());
    if (metadata.contains(DeltaColumnBuilder.GENERATED)) {
      column.add(4, metadata.getString(DeltaColumnBuilder.GENERATED));
    }
    if (metadata.contains(DeltaColumnBuilder.START)) {
      column.add(
          6,
          new Message()
              .add(1, metadata.getLong(DeltaColumnBuilder.START))
              .add(2, metadata.getLong(DeltaColumnBuilder.STEP))
              .add(3, metadata.getBoolean(DeltaColumnBuilder.ALLOWS_INSERT)));
    }
    request.add(5, column);
    return this;
  }

  public DeltaTable execute() {
    request
        .copy()
        .add(2, name)
        .add(3, location)
        .add(6, partitioning)
        .add(7, properties)
        .add(8, clustering)
        .command(session, Kinds.CREATE);
    return name != null ? DeltaTable.forName(session, name) : DeltaTable.forPath(session, location);
  }
}
