package sparkc.catalyst;

import static scala.jdk.javaapi.CollectionConverters.asJava;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.apache.spark.connect.proto.Expression.Builder;
import org.apache.spark.connect.proto.Expression.Cast.EvalMode;
import org.apache.spark.connect.proto.Expression.SortOrder.NullOrdering;
import org.apache.spark.connect.proto.Expression.SortOrder.SortDirection;
import org.apache.spark.connect.proto.Expression.Window.WindowFrame.FrameBoundary;
import org.apache.spark.connect.proto.Expression.Window.WindowFrame.FrameType;
import org.apache.spark.sql.catalyst.CatalystTypeConverters;
import org.apache.spark.sql.catalyst.analysis.FunctionRegistry$;
import org.apache.spark.sql.catalyst.analysis.UnresolvedAlias;
import org.apache.spark.sql.catalyst.analysis.UnresolvedAttribute;
import org.apache.spark.sql.catalyst.analysis.UnresolvedExtractValue;
import org.apache.spark.sql.catalyst.analysis.UnresolvedFunction;
import org.apache.spark.sql.catalyst.analysis.UnresolvedStar;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.AttributeReference;
import org.apache.spark.sql.catalyst.expressions.BinaryOperator;
import org.apache.spark.sql.catalyst.expressions.BoundReference;
import org.apache.spark.sql.catalyst.expressions.CaseWhen;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.CurrentRow$;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Generator;
import org.apache.spark.sql.catalyst.expressions.GetStructField;
import org.apache.spark.sql.catalyst.expressions.LambdaFunction;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.RowFrame$;
import org.apache.spark.sql.catalyst.expressions.SortOrder;
import org.apache.spark.sql.catalyst.expressions.SpecialFrameBoundary;
import org.apache.spark.sql.catalyst.expressions.SpecifiedWindowFrame;
import org.apache.spark.sql.catalyst.expressions.Unevaluable;
import org.apache.spark.sql.catalyst.expressions.UnresolvedNamedLambdaVariable;
import org.apache.spark.sql.catalyst.expressions.WindowExpression;
import org.apache.spark.sql.catalyst.expressions.WindowFunction;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateExpression;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateFunction;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan$;
import org.apache.spark.sql.catalyst.trees.CurrentOrigin;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.classic.ColumnNodeExpression;
import org.apache.spark.sql.internal.ColumnNode;
import org.apache.spark.sql.types.DataTypes;
import scala.Option;
import sparkc.rdd.Plans;
import sparkc.shared.Failures;

/**
 * The message for a Column around a Catalyst expression. The engine evaluates every node that SQL
 * can spell. Each other becomes a JVM function of the nodes below it.
 *
 * @param nodes converts the Columns within
 */
public record Columns(Function<ColumnNode, org.apache.spark.connect.proto.Expression> nodes) {
  private static Builder message() {
    return org.apache.spark.connect.proto.Expression.newBuilder();
  }

  private static RuntimeException refusal(String what) {
    return Failures.unsupported(
        what + " cannot be in a Column. Use the methods of Column, or SQL.");
  }

  // ---- what the engine evaluates ----

  private Builder literal(Literal constant) {
    Object value = CatalystTypeConverters.convertToScala(constant.value(), constant.dataType());
    var type = Option.apply(constant.dataType());
    var node = new org.apache.spark.sql.internal.Literal(value, type, CurrentOrigin.get());
    return nodes.apply(node).toBuilder();
  }

  private static Builder attribute(String name, Long planId) {
    Builder to = message();
    to.getUnresolvedAttributeBuilder().setUnparsedIdentifier(name);
    if (planId != null) {
      to.getUnresolvedAttributeBuilder().setPlanId(planId);
    }
    return to;
  }

  private Builder call(String name, Expression function, boolean isDistinct) {
    Builder to = message();
    var call = to.getUnresolvedFunctionBuilder().setFunctionName(name).setIsDistinct(isDistinct);
    asJava(function.children()).forEach(argument -> call.addArguments(convert(argument)));
    return to;
  }

  private Builder extract(Expression from, Expression key) {
    Builder to = message();
    to.getUnresolvedExtractValueBuilder().setChild(convert(from)).setExtraction(convert(key));
    return to;
  }

  private Builder order(SortOrder key) {
    Builder to = message();
    to.getSortOrderBuilder()
        .setChild(convert(key.child()))
        .setDirection(
            key.isAscending()
                ? SortDirection.SORT_DIRECTION_ASCENDING
                : SortDirection.SORT_DIRECTION_DESCENDING)
        .setNullOrdering(
            NullOrdering.valueOf("SORT_" + key.nullOrdering().sql().replace(' ', '_')));
    return to;
  }

  private FrameBoundary.Builder boundary(Expression at) {
    FrameBoundary.Builder to = FrameBoundary.newBuilder();
    if (at instanceof SpecialFrameBoundary) {
      return at == CurrentRow$.MODULE$ ? to.setCurrentRow(true) : to.setUnbounded(true);
    }
    boolean isKnown = at.resolved() && at.foldable(); // the parser negates one that precedes
    return to.setValue(convert(isKnown ? new Literal(at.eval(null), at.dataType()) : at));
  }

  private Builder window(WindowExpression call) {
    Builder to = message();
    var window = to.getWindowBuilder().setWindowFunction(convert(call.windowFunction()));
    asJava(call.windowSpec().partitionSpec()).forEach(key -> window.addPartitionSpec(convert(key)));
    asJava(call.windowSpec().orderSpec())
        .forEach(key -> window.addOrderSpec(order(key).getSortOrder()));
    if (call.windowSpec().frameSpecification() instanceof SpecifiedWindowFrame frame) {
      boolean countsRows = frame.frameType() == RowFrame$.MODULE$;
      window
          .getFrameSpecBuilder()
          .setFrameType(countsRows ? FrameType.FRAME_TYPE_ROW : FrameType.FRAME_TYPE_RANGE)
          .setLower(boundary(frame.lower()))
          .setUpper(boundary(frame.upper()));
    }
    return to;
  }

  private Builder unresolved(UnresolvedFunction call) {
    if (call.filter().isDefined() || call.orderingWithinGroup().nonEmpty() || ignoresNulls(call)) {
      throw refusal("A parsed call with FILTER, WITHIN GROUP or IGNORE NULLS");
    }
    Builder to = call(call.nameParts().mkString("."), call, call.isDistinct());
    to.getUnresolvedFunctionBuilder()
        .setIsInternal(call.isInternal())
        .setIsUserDefinedFunction(call.nameParts().size() > 1);
    return to;
  }

  /** Its type differs among releases. */
  private static boolean ignoresNulls(UnresolvedFunction call) {
    Object given = call.ignoreNulls();
    return given.equals(true) || given.equals(Option.apply(true));
  }

  /** The parts of SQL that are not calls by name; else null. */
  private Builder syntax(Expression e) {
    Builder to = message();
    if (e instanceof ColumnNodeExpression column) {
      return nodes.apply(column.node()).toBuilder();
    } else if (e instanceof Literal constant) {
      return literal(constant);
    } else if (e instanceof UnresolvedAttribute name) {
      var planId = name.getTagValue(LogicalPlan$.MODULE$.PLAN_ID_TAG());
      return attribute(name.sql(), planId.isDefined() ? (Long) planId.get() : null);
    } else if (e instanceof AttributeReference column) {
      return attribute(QuotingUtils.quoteIdentifier(column.name()), Analyzed.planOf(column));
    } else if (e instanceof UnresolvedStar star) {
      var all = to.getUnresolvedStarBuilder();
      star.target().foreach(of -> all.setUnparsedTarget(new UnresolvedAttribute(of).sql() + ".*"));
    } else if (e instanceof UnresolvedAlias unnamed) {
      return convert(unnamed.child());
    } else if (e instanceof Alias alias) {
      var named = to.getAliasBuilder().setExpr(convert(alias.child())).addName(alias.name());
      alias.explicitMetadata().foreach(metadata -> named.setMetadata(metadata.json()));
    } else if (e instanceof Cast cast) {
      to.getCastBuilder()
          .setExpr(convert(cast.child()))
          .setType(Plans.type(cast.dataType().json()))
          .setEvalMode(EvalMode.valueOf("EVAL_MODE_" + cast.evalMode()));
    } else if (e instanceof UnresolvedExtractValue item) {
      return extract(item.child(), item.extraction());
    } else if (e instanceof GetStructField field && field.name().isDefined()) {
      return extract(field.child(), Literal.create(field.name().get(), DataTypes.StringType));
    } else if (e instanceof UnresolvedNamedLambdaVariable variable) {
      return attribute(new UnresolvedAttribute(variable.nameParts()).sql(), null);
    } else if (e instanceof LambdaFunction lambda) {
      var function = to.getLambdaFunctionBuilder().setFunction(convert(lambda.function()));
      asJava(lambda.arguments())
          .forEach(v -> function.addArgumentsBuilder().addNameParts(v.name()));
    } else if (e instanceof UnresolvedFunction call) {
      return unresolved(call);
    } else if (e instanceof SortOrder key) {
      return order(key);
    } else {
      return e instanceof WindowExpression call ? window(call) : null;
    }
    return to;
  }

  /**
   * The name under which its arguments give this very node; else null. A node may have parameters
   * that no argument sets, such as the seed of a hash.
   */
  private static String nameOf(Expression e) {
    if (e.getClass().getProtectionDomain() != Expression.class.getProtectionDomain()) {
      return null;
    }
    String symbol = e instanceof BinaryOperator operator ? operator.sqlOperator() : e.prettyName();
    String name = e instanceof CaseWhen ? "when" : symbol.toLowerCase(Locale.ROOT);
    try {
      var entry = FunctionRegistry$.MODULE$.expressions().get(name);
      return entry.isDefined() && entry.get()._2().apply(e.children()).equals(e) ? name : null;
    } catch (Exception refused) { // Scala's are all unchecked
      return null;
    }
  }

  // ---- what a JVM evaluates ----

  private static boolean isConstant(Expression e) {
    return e.children().forall(Columns::isConstant) && e.resolved() && e.foldable();
  }

  /** Moves what the engine evaluates to `arguments`. */
  private Expression separate(Expression e, List<Builder> arguments) {
    if (isConstant(e)) {
      return e;
    }
    boolean aggregates = e instanceof AggregateExpression || e instanceof AggregateFunction;
    Builder own = aggregates ? convert(e) : ofEngine(e, false);
    if (own == null) {
      return evaluable(e).mapChildren(child -> separate(child, arguments));
    }
    arguments.add(own);
    return new BoundReference(arguments.size() - 1, DataTypes.NullType, true);
  }

  private static Expression evaluable(Expression e) {
    boolean needsPlanner =
        e instanceof Generator
            || e instanceof WindowFunction
            || (e instanceof Unevaluable && !(e instanceof AggregateFunction))
            || e.children().exists(LambdaFunction.class::isInstance);
    if (needsPlanner) {
      throw refusal("The expression " + e.getClass().getName() + ", which needs Spark's planner,");
    }
    return e;
  }

  private Builder inJvm(Expression e, boolean isDistinct) {
    List<Builder> arguments = new ArrayList<>();
    Expression body = evaluable(e).mapChildren(child -> separate(child, arguments));
    var function =
        Evaluation.message(e.prettyName(), new Template(body), e instanceof AggregateFunction);
    arguments.forEach(function::addArguments);
    return message().setCommonInlineUserDefinedFunction(function.setIsDistinct(isDistinct));
  }

  /** Null if the engine lacks its top node. */
  private Builder ofEngine(Expression e, boolean isDistinct) {
    Builder known = syntax(e);
    String name = known == null ? nameOf(e) : null;
    return name == null ? known : call(name, e, isDistinct);
  }

  public Builder convert(Expression given) {
    boolean isDistinct = false;
    Expression e = given;
    if (given instanceof AggregateExpression call) {
      if (call.filter().isDefined()) {
        throw refusal("An AggregateExpression with a filter");
      }
      isDistinct = call.isDistinct();
      e = call.aggregateFunction();
    }
    Builder known = ofEngine(e, isDistinct);
    return known == null ? inJvm(e, isDistinct) : known;
  }
}
