package io.delta.tables;

import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StructField;

/** What it is told goes into the metadata of a StructField, under Delta's keys. */
public class DeltaColumnBuilder {
  static final String GENERATED = "delta.generationExpression";
  static final String START = "delta.identity.start";
  static final String STEP = "delta.identity.step";
  static final String ALLOWS_INSERT = "delta.identity.allowExplicitInsert";

  private final String name;
  private final MetadataBuilder metadata = new MetadataBuilder();
  private DataType type;
  private boolean isNullable = true;

  DeltaColumnBuilder(String name) {
    this.name = name;
  }

  public DeltaColumnBuilder dataType(String text) {
    return dataType(DataType.fromDDL(text));
  }

  public DeltaColumnBuilder dataType(DataType given) {
    type = given;
    return this;
  }

  public DeltaColumnBuilder nullable(boolean given) {
    isNullable = given;
    return this;
  }

  public DeltaColumnBuilder comment(String text) {
    metadata.putString("comment", text);
    return this;
  }

  public DeltaColumnBuilder generatedAlwaysAs(String expression) {
    metadata.putString(GENERATED, expression);
    return this;
  }

  public DeltaColumnBuilder generatedAlwaysAsIdentity() {
    return generatedAlwaysAsIdentity(1, 1);
  }

  public DeltaColumnBuilder generatedAlwaysAsIdentity(long start, long step) {
    metadata.putLong(START, start).putLong(STEP, step).putBoolean(ALLOWS_INSERT, false);
    return this;
  }

  public DeltaColumnBuilder generatedByDefaultAsIdentity() {
    return generatedByDefaultAsIdentity(1, 1);
  }

  public DeltaColumnBuilder generatedByDefaultAsIdentity(long start, long step) {
    metadata.putLong(START, start).putLong(STEP, step).putBoolean(ALLOWS_INSERT, true);
    return this;
  }

  public StructField build() {
    if (type == null) {
      throw new IllegalArgumentException(
          "The column " + name + " has no type: call dataType before build.");
    }
    return new StructField(name, type, isNullable, metadata.build());
  }
}
