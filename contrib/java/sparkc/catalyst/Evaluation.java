package sparkc.catalyst;

import static scala.jdk.javaapi.CollectionConverters.asScala;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.spark.TaskContext;
import org.apache.spark.connect.proto.CommonInlineUserDefinedFunction;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.analysis.SimpleAnalyzer$;
import org.apache.spark.sql.catalyst.analysis.UnresolvedAlias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.EvalMode;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.MutableProjection;
import org.apache.spark.sql.catalyst.expressions.NamedExpression;
import org.apache.spark.sql.catalyst.expressions.RuntimeReplaceable;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateExpression;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateFunction;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.types.DataTypeUtils;
import org.apache.spark.sql.connect.client.arrow.ArrowSerializer;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.util.SparkSerDeUtils$;
import org.sparkproject.com.google.protobuf.ByteString;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import scala.Function1;
import scala.Option;
import scala.collection.immutable.Seq;
import sparkc.connector.FromArrow;
import sparkc.connector.ToArrow;
import sparkc.shared.Failures;
import sparkc.shared.Loader;
import sparkc.worker.Fields;

/**
 * A Catalyst expression that runs as a JVM function. The engine's analyzer has it resolved once the
 * types of its arguments are known (roles/driver/compiler/analyzer/functions/java.c).
 *
 * @param body over `inputs`, one for each argument
 */
public record Evaluation(Expression body, Seq<Attribute> inputs) implements Serializable {
  /** A call without arguments yet. It has no result type, by which the engine knows its kind. */
  static CommonInlineUserDefinedFunction.Builder message(
      String name, Function1<Seq<Expression>, Expression> builder, boolean aggregates) {
    var function = CommonInlineUserDefinedFunction.newBuilder().setFunctionName(name);
    function
        .getScalarScalaUdfBuilder()
        .setPayload(ByteString.copyFrom(SparkSerDeUtils$.MODULE$.serialize(builder)))
        .setNullable(true)
        .setAggregate(aggregates);
    return function;
  }

  // ---- resolving ----

  /** Only for casts and time zones, so it is spared where the types already fit. */
  private static Expression analyze(Expression e, Seq<Attribute> inputs) {
    Expression call = e instanceof AggregateFunction own ? own.toAggregateExpression() : e;
    List<NamedExpression> items = List.of(new UnresolvedAlias(call, Option.empty()));
    LogicalPlan plan =
        SimpleAnalyzer$.MODULE$.execute(
            new Project(asScala(items).toSeq(), Analyzed.local(inputs)));
    SimpleAnalyzer$.MODULE$.checkAnalysis(plan);
    Expression named = plan.expressions().head();
    return named.children().isEmpty() ? named : named.children().head();
  }

  private static Expression finish(Expression e) {
    if (e instanceof RuntimeReplaceable replaced) {
      return finish(replaced.replacement());
    }
    return e instanceof AggregateExpression call
        ? finish(call.aggregateFunction())
        : e.mapChildren(Evaluation::finish);
  }

  private static Expression argument(Fields parameter, Attribute input, SQLConf conf) {
    if (!parameter.has("constant")) {
      return input;
    }
    Option<String> zone = Option.apply(conf.sessionLocalTimeZone());
    Literal text = Literal.create(parameter.text("constant"), DataTypes.StringType);
    Object value = new Cast(text, input.dataType(), zone, EvalMode.ANSI()).eval(null);
    return new Literal(value, input.dataType());
  }

  private static Evaluation resolve(
      Function1<Seq<Expression>, Expression> builder, List<Fields> parameters, SQLConf conf) {
    StructType types = new StructType();
    for (Fields parameter : parameters) {
      DataType type = DataType.fromJson(parameter.text("type"));
      types = types.add("argument" + (types.length() + 1), type, parameter.number("nullable") != 0);
    }
    Seq<Attribute> inputs = DataTypeUtils.toAttributes(types).toList().map(input -> input);
    List<Expression> arguments = new ArrayList<>();
    for (Fields parameter : parameters) {
      arguments.add(argument(parameter, inputs.apply(arguments.size()), conf));
    }
    Expression e = builder.apply(asScala(arguments).toSeq());
    boolean aggregates = e instanceof AggregateFunction || e instanceof AggregateExpression;
    Expression body = finish(e.resolved() ? e : analyze(e, inputs));
    if (aggregates != body instanceof AggregateFunction) {
      throw Failures.unsupported(e.getClass().getName() + " stands for other aggregates.");
    }
    return new Evaluation(body, inputs);
  }

  /** The reply for the engine. `settings` are those of the job. */
  @SuppressWarnings("unchecked")
  public static Fields.Builder describe(Fields function, Fields settings, Loader loader) {
    SQLConf conf = new SQLConf();
    settings.keys().forEach(key -> conf.settings().put(key, settings.text(key)));
    var builder =
        (Function1<Seq<Expression>, Expression>) loader.deserialize(function.bytes("payload"));
    List<Fields> parameters = function.records("parameters").get(0).records("parameter");
    Evaluation resolved = SQLConf.withExistingConf(conf, () -> resolve(builder, parameters, conf));
    return new Fields.Builder()
        .put("returns", resolved.body.dataType().json())
        .put("never null", !resolved.body.nullable())
        .put("nondeterministic", !resolved.body.deterministic())
        .put("resolved", SparkSerDeUtils$.MODULE$.serialize(resolved));
  }

  // ---- in a task ----

  /** Of a function that has the field "resolved". */
  public static Evaluation of(Fields function, Loader loader) {
    return (Evaluation) loader.deserialize(function.bytes("resolved"));
  }

  static MutableProjection project(Seq<Expression> all, Seq<Attribute> inputs) {
    MutableProjection projection = MutableProjection.create(all, inputs);
    projection.initialize(TaskContext.getPartitionId());
    return projection;
  }

  public IntFunction<InternalRow> reader(List<FieldVector> arguments) {
    return FromArrow.cursor(DataTypeUtils.fromAttributes(inputs), arguments);
  }

  /** Of a scalar one: for each row of the arguments, its result. */
  public IntFunction<Object> scalar(List<FieldVector> arguments) {
    IntFunction<InternalRow> rows = reader(arguments);
    MutableProjection result = project(asScala(List.of(body)).toSeq(), inputs);
    DataType type = body.dataType();
    return row -> result.apply(rows.apply(row)).get(0, type);
  }

  public Aggregation aggregator() {
    return new Aggregation(this);
  }

  public ArrowSerializer.Serializer writer(FieldVector results) {
    ToArrow to = ToArrow.of(body.dataType(), results);
    InternalRow holder = new GenericInternalRow(1);
    return new ArrowSerializer.Serializer() {
      @Override
      public void write(int row, Object value) {
        if (value != null) {
          holder.update(0, value);
          to.write(holder, 0, row);
        }
      }
    };
  }
}
