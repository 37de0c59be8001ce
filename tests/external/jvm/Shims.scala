// Spark 4.1 has moved MemoryStream to this package.
package org.apache.spark.sql.execution.streaming.runtime { object Exists }

package org.apache.spark.sql.shims {
  import org.apache.spark.sql.{classic, Column, DataFrame, SparkSession}
  import org.apache.spark.sql.catalyst.InternalRow
  import org.apache.spark.sql.catalyst.expressions._
  import org.apache.spark.sql.catalyst.expressions.aggregate._
  import org.apache.spark.sql.catalyst.expressions.codegen._
  import org.apache.spark.sql.catalyst.trees.UnaryLike
  import org.apache.spark.sql.catalyst.util.GenericArrayData
  import org.apache.spark.sql.classic.ClassicConversions._
  import org.apache.spark.sql.types._
  import org.apache.spark.unsafe.types.UTF8String

  /** Libraries put such code in Spark's package, to reach its private members. */
  object Shim {
    def column(e: Expression): Column = classic.ExpressionUtils.column(e)
    def wrapped(c: Column): Expression = classic.ExpressionUtils.expression(c)
    def converted(spark: SparkSession, c: Column): Expression = spark.asInstanceOf[classic.SparkSession].converter(c.node)
    def text(df: DataFrame): String = df.showString(2, 4)
    def again(df: DataFrame): DataFrame = classic.Dataset.ofRows(df.sparkSession, df.logicalPlan)
    def viaInternalRows(df: DataFrame): DataFrame = df.sparkSession.internalCreateDataFrame(df.queryExecution.toRdd, df.schema)
    def isCached(df: DataFrame): Boolean = df.sparkSession.sharedState.cacheManager.lookupCachedData(df).isDefined
  }

  case class Repeat(left: Expression, right: Expression) extends BinaryExpression with ImplicitCastInputTypes with CodegenFallback {
    def inputTypes = Seq(StringType, IntegerType)
    def dataType = ArrayType(StringType, false)
    override def nullSafeEval(text: Any, n: Any) = new GenericArrayData(Seq.fill(n.asInstanceOf[Int])(text))
    def withNewChildrenInternal(l: Expression, r: Expression) = copy(l, r)
  }

  /** Its type follows from its argument's, and it has only generated code. */
  case class Twice(child: Expression) extends UnaryExpression {
    def dataType = child.dataType
    def doGenCode(ctx: CodegenContext, ev: ExprCode) = defineCodeGen(ctx, ev, x => s"$x + $x")
    def withNewChildInternal(e: Expression) = copy(e)
  }

  case class Shout(child: Expression) extends RuntimeReplaceable with UnaryLike[Expression] {
    lazy val replacement: Expression = Concat(Seq(Upper(child), Literal("!")))
    def withNewChildInternal(e: Expression) = copy(e)
  }

  case class Moments(child: Expression) extends CentralMomentAgg(child, true) {
    def momentOrder = 2
    override def dataType = StructType.fromDDL("n DOUBLE, avg DOUBLE")
    val evaluateExpression: Expression = CreateStruct(Seq(n, avg))
    def withNewChildInternal(e: Expression) = copy(e)
  }

  case class Longest(child: Expression, limit: Expression, mutableAggBufferOffset: Int = 0, inputAggBufferOffset: Int = 0)
      extends TypedImperativeAggregate[StringBuilder] {
    private def longer(b: StringBuilder, s: String) =
      if (s.length <= limit.eval().asInstanceOf[Int] && Ordering[(Int, String)].gt((s.length, s), (b.length, b.toString))) new StringBuilder(s) else b
    def children = Seq(child, limit)
    def nullable = false
    def dataType = StringType
    def createAggregationBuffer() = new StringBuilder
    def update(b: StringBuilder, row: InternalRow) = Option(child.eval(row)).fold(b)(s => longer(b, s.toString))
    def merge(b: StringBuilder, other: StringBuilder) = longer(b, other.toString)
    def eval(b: StringBuilder) = UTF8String.fromString(b.toString)
    def serialize(b: StringBuilder) = b.toString.getBytes("UTF-8")
    def deserialize(bytes: Array[Byte]) = new StringBuilder(new String(bytes, "UTF-8"))
    def withNewMutableAggBufferOffset(at: Int) = copy(mutableAggBufferOffset = at)
    def withNewInputAggBufferOffset(at: Int) = copy(inputAggBufferOffset = at)
    def withNewChildrenInternal(all: IndexedSeq[Expression]) = copy(all(0), all(1))
  }
}
