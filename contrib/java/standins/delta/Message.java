package io.delta.tables;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.spark.connect.proto.Command;
import org.apache.spark.connect.proto.Plan;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.connect.ColumnNodeToProtoConverter;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataType;
import scala.runtime.BoxedUnit;
import sparkc.driver.Session;
import sparkc.rdd.Plans;

/**
 * A message of roles/common/proto/connect/delta.proto, whose classes are not among Spark's jars. A
 * null value adds nothing.
 */
final class Message {
  private static final String TYPE_URL = "type.googleapis.com/delta.connect.";

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  /** The server keeps the plans of Datasets and columns for as long as those are reachable. */
  private final List<Object> referents = new ArrayList<>();

  private Message varint(long value) {
    for (; (value & ~0x7FL) != 0; value >>>= 7) {
      bytes.write((int) value | 0x80);
    }
    bytes.write((int) value);
    return this;
  }

  private Message delimited(int field, byte[] value, Object referent) {
    varint(field << 3 | 2).varint(value.length).bytes.writeBytes(value);
    referents.add(referent);
    return this;
  }

  Message add(int field, long value) {
    return varint(field << 3).varint(value);
  }

  Message add(int field, boolean value) {
    return add(field, value ? 1 : 0);
  }

  Message add(int field, double value) {
    varint(field << 3 | 1);
    bytes.writeBytes(
        ByteBuffer.allocate(8).order(ByteOrder.LITTLE_ENDIAN).putDouble(value).array());
    return this;
  }

  Message add(int field, String text) {
    return text == null ? this : delimited(field, text.getBytes(StandardCharsets.UTF_8), null);
  }

  Message add(int field, Message part) {
    return part == null ? this : delimited(field, part.bytes.toByteArray(), part.referents);
  }

  Message add(int field, List<String> texts) {
    texts.forEach(text -> add(field, text));
    return this;
  }

  Message add(int field, Map<String, String> entries) {
    entries.forEach((key, value) -> add(field, new Message().add(1, key).add(2, value)));
    return this;
  }

  Message add(int field, Column column) {
    return column == null
        ? this
        : delimited(field, ColumnNodeToProtoConverter.toExpr(column).toByteArray(), column);
  }

  Message add(int field, Dataset<?> rows) {
    Plan plan = ((org.apache.spark.sql.connect.Dataset<?>) rows).plan();
    return delimited(field, plan.getRoot().toByteArray(), plan);
  }

  Message add(int field, DataType type) {
    return delimited(field, Plans.type(type.json()).toByteArray(), null);
  }

  /** Each value is a Column or SQL text. */
  Message assign(int field, Map<String, ?> values) {
    values.forEach(
        (name, value) -> {
          Column column = value instanceof String text ? functions.expr(text) : (Column) value;
          add(field, new Message().add(1, functions.col(name)).add(2, column));
        });
    return this;
  }

  Message copy() {
    Message other = new Message();
    other.bytes.writeBytes(bytes.toByteArray());
    other.referents.add(referents);
    return other;
  }

  /**
   * Returns a Relation or Command whose field `extension` has this as the field `kind` of `type`.
   */
  private byte[] extend(int extension, String type, int kind) {
    Message any = new Message().add(1, TYPE_URL + type).add(2, new Message().add(kind, this));
    return new Message().add(extension, any).bytes.toByteArray();
  }

  private Relation relation(int kind) {
    try {
      return Relation.parseFrom(extend(Relation.EXTENSION_FIELD_NUMBER, "DeltaRelation", kind));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** As the field `kind` of a DeltaRelation that changes nothing. */
  Dataset<Row> read(SparkSession session, int kind) {
    return Session.of(session)
        .newDataFrame(
            builder -> {
              builder.mergeFrom(relation(kind));
              return BoxedUnit.UNIT;
            });
  }

  /** As the field `kind` of a DeltaRelation that acts. It does so once, and returns its report. */
  Dataset<Row> act(SparkSession session, int kind) {
    Relation.Builder root = relation(kind).toBuilder();
    root.getCommonBuilder().setPlanId(Session.nextPlanId());
    Plan plan = Plan.newBuilder().setRoot(root).build();
    try (var result =
        Session.of(session).execute(plan, AgnosticEncoders.UnboundRowEncoder$.MODULE$)) {
      return session.createDataFrame(Arrays.asList((Row[]) result.toArray()), result.schema());
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /** As the field `kind` of a DeltaCommand. */
  void command(SparkSession session, int kind) {
    try {
      Session.of(session)
          .execute(Command.parseFrom(extend(Command.EXTENSION_FIELD_NUMBER, "DeltaCommand", kind)));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
