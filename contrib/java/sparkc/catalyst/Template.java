package sparkc.catalyst;

import java.io.Serializable;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.expressions.BoundReference;
import org.apache.spark.sql.catalyst.expressions.Expression;
import scala.Function1;
import scala.collection.immutable.Seq;

/**
 * Makes an expression of its arguments, like the builder of a registered function.
 *
 * @param body has a BoundReference for each argument
 */
record Template(Expression body) implements Function1<Seq<Expression>, Expression>, Serializable {
  /** Changes every node, the innermost first. */
  static Expression transform(Expression tree, UnaryOperator<Expression> change) {
    return change.apply(tree.mapChildren(child -> transform(child, change)));
  }

  @Override
  public Expression apply(Seq<Expression> arguments) {
    return transform(
        body, node -> node instanceof BoundReference at ? arguments.apply(at.ordinal()) : node);
  }
}
