package org.apache.spark.sql {
  import scala.language.implicitConversions

  import org.apache.spark.sql.catalyst.expressions.Expression
  import org.apache.spark.sql.classic.{ColumnConversions, ExpressionUtils}

  /** Imported into every file of Deequ, which was written for Scala 2.12 and Spark 3. */
  object Port {
    implicit def toImmutable[A](values: collection.Seq[A]): Seq[A] = values.toSeq
    implicit def toStrict[K, V](view: collection.MapView[K, V]): Map[K, V] = view.toMap
    implicit class ColumnExpression(column: Column) { def expr: Expression = ColumnConversions.expression(column) }
    def columnOf(expression: Expression): Column = ExpressionUtils.column(expression)
  }
}

package scala.collection {
  object JavaConversions extends convert.ToScalaImplicits with convert.ToJavaImplicits
}
