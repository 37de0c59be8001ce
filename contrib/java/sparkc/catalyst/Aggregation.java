package sparkc.catalyst;

import static scala.jdk.javaapi.CollectionConverters.asJava;
import static scala.jdk.javaapi.CollectionConverters.asScala;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.spark.sql.Encoder;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.BindReferences;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.JoinedRow;
import org.apache.spark.sql.catalyst.expressions.MutableProjection;
import org.apache.spark.sql.catalyst.expressions.SpecificInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateFunction;
import org.apache.spark.sql.catalyst.expressions.aggregate.DeclarativeAggregate;
import org.apache.spark.sql.catalyst.expressions.aggregate.ImperativeAggregate;
import org.apache.spark.sql.catalyst.expressions.aggregate.TypedImperativeAggregate;
import org.apache.spark.sql.catalyst.expressions.package$;
import org.apache.spark.sql.expressions.Aggregator;
import org.apache.spark.sql.types.StructType;
import scala.collection.immutable.Seq;

/**
 * A Catalyst aggregate as an Aggregator of InternalRows, for one thread. Only a buffer that has
 * been serialized can be merged into another, and it is of no other use afterwards.
 */
@SuppressWarnings("serial") // it is made in each task
public final class Aggregation extends Aggregator<Object, Object, Object> {
  private final AggregateFunction function;
  private final Consumer<InternalRow> initialize;
  private final BiConsumer<InternalRow, InternalRow> update;
  private final BiConsumer<InternalRow, InternalRow> merge;
  private final Function<InternalRow, Object> evaluate;
  private final StructType schema; // of a buffer
  private UnsafeProjection packing;

  private static Seq<Attribute> both(
      Seq<? extends Attribute> left, Seq<? extends Attribute> right) {
    List<Attribute> all = new ArrayList<>(asJava(left));
    all.addAll(asJava(right));
    return asScala(all).toSeq();
  }

  private static BiConsumer<InternalRow, InternalRow> step(
      Seq<Expression> next, Seq<Attribute> of) {
    MutableProjection projection = Evaluation.project(next, of);
    JoinedRow joined = new JoinedRow();
    return (buffer, other) -> projection.target(buffer).apply(joined.apply(buffer, other));
  }

  Aggregation(Evaluation resolved) {
    schema = ((AggregateFunction) resolved.body()).aggBufferSchema();
    if (resolved.body() instanceof DeclarativeAggregate own) {
      var fields = own.aggBufferAttributes();
      var first = step(own.initialValues(), both(fields, resolved.inputs()));
      var result = asScala(List.of(own.evaluateExpression())).toSeq();
      MutableProjection last = Evaluation.project(result, both(fields, resolved.inputs()));
      function = own;
      initialize = buffer -> first.accept(buffer, InternalRow.empty());
      update = step(own.updateExpressions(), both(fields, resolved.inputs()));
      merge = step(own.mergeExpressions(), both(fields, own.inputAggBufferAttributes()));
      evaluate = buffer -> last.apply(buffer).get(0, own.dataType());
      return;
    }
    var inputs = package$.MODULE$.AttributeSeq(resolved.inputs());
    ImperativeAggregate own =
        ((ImperativeAggregate) BindReferences.bindReference(resolved.body(), inputs, false))
            .withNewMutableAggBufferOffset(0)
            .withNewInputAggBufferOffset(0);
    function = own;
    initialize = own::initialize;
    update = own::update;
    merge = own::merge;
    evaluate = own::eval;
  }

  public byte[] serialize(Object buffer) {
    if (function instanceof TypedImperativeAggregate<?> typed) {
      typed.serializeAggregateBufferInPlace((InternalRow) buffer);
    }
    packing = packing == null ? UnsafeProjection.create(schema) : packing;
    return packing.apply((InternalRow) buffer).copy().getBytes();
  }

  public Object deserialize(byte[] bytes) {
    UnsafeRow buffer = new UnsafeRow(schema.length());
    buffer.pointTo(bytes, bytes.length);
    return buffer;
  }

  @Override
  public Object zero() {
    InternalRow row = new SpecificInternalRow(schema);
    initialize.accept(row);
    return row;
  }

  @Override
  public Object reduce(Object buffer, Object input) {
    update.accept((InternalRow) buffer, (InternalRow) input);
    return buffer;
  }

  @Override
  public Object merge(Object buffer, Object other) {
    merge.accept((InternalRow) buffer, (InternalRow) other);
    return buffer;
  }

  @Override
  public Object finish(Object buffer) {
    return evaluate.apply((InternalRow) buffer);
  }

  @Override
  public Encoder<Object> bufferEncoder() {
    throw new IllegalStateException("Buffers are serialized.");
  }

  @Override
  public Encoder<Object> outputEncoder() {
    throw new IllegalStateException("Results are Catalyst's values.");
  }
}
