package sparkc.catalyst;

import java.util.Collections;
import org.apache.spark.connect.proto.Command;
import org.apache.spark.sql.catalyst.FunctionIdentifier;
import org.apache.spark.sql.catalyst.analysis.SimpleFunctionRegistry;
import org.apache.spark.sql.catalyst.analysis.UnresolvedFunction$;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.ExpressionInfo;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateExpression;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateFunction;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.types.DataTypes;
import scala.Function1;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.driver.Session;

/** SessionState.functionRegistry. What is registered becomes a temporary function of the engine. */
@SuppressWarnings({"unchecked", "rawtypes"})
public final class Registry extends SimpleFunctionRegistry {
  private static final int ARGUMENTS_MAX = 22;

  private final Session session;

  public Registry(Session session) {
    this.session = session;
  }

  /** A builder does not say how many arguments it takes. */
  private static boolean aggregates(Function1<Seq<Expression>, Expression> builder) {
    for (int count = 0; count <= ARGUMENTS_MAX; count++) {
      try {
        var arguments =
            Collections.<Expression>nCopies(count, new Literal(1, DataTypes.IntegerType));
        Expression e = builder.apply(CollectionConverters.asScala(arguments).toSeq());
        return e instanceof AggregateFunction || e instanceof AggregateExpression;
      } catch (Exception | AssertionError refused) { // Scala's are all unchecked
        continue;
      }
    }
    return false;
  }

  @Override
  public void registerFunction(FunctionIdentifier name, ExpressionInfo info, Function1 builder) {
    var function = Evaluation.message(name.funcName(), builder, aggregates(builder));
    session.execute(Command.newBuilder().setRegisterFunction(function).build());
  }

  /** The engine's functions have no builders. */
  @Override
  public Expression lookupFunction(FunctionIdentifier name, Seq arguments) {
    return UnresolvedFunction$.MODULE$.apply(name.funcName(), arguments, false);
  }

  @Override
  public boolean functionExists(FunctionIdentifier name) {
    return session.catalog().functionExists(QuotingUtils.quoteIdentifier(name.funcName()));
  }

  @Override
  public boolean dropFunction(FunctionIdentifier name) {
    boolean existed = functionExists(name);
    session.sql(
        "DROP TEMPORARY FUNCTION IF EXISTS " + QuotingUtils.quoteIdentifier(name.funcName()));
    return existed;
  }
}
