import org.apache.spark.sql.{classic, Encoders, Row, SparkSession}
import org.apache.spark.sql.catalyst.FunctionIdentifier
import org.apache.spark.sql.catalyst.analysis.UnresolvedAttribute
import org.apache.spark.sql.catalyst.expressions.{aggregate => agg, Add, Expression, Like, Literal, Murmur3Hash}
import org.apache.spark.sql.execution.streaming._
import org.apache.spark.sql.execution.streaming.runtime._
import org.apache.spark.sql.expressions.{MutableAggregationBuffer, UserDefinedAggregateFunction, Window}
import org.apache.spark.sql.functions._
import org.apache.spark.sql.shims._
import org.apache.spark.sql.types._

import Cases._
import Shim.{again, converted, isCached, viaInternalRows, wrapped}

/** What libraries and their tests use of Spark's internals. */
object Internals {
  class Total extends UserDefinedAggregateFunction {
    def inputSchema = StructType.fromDDL("x DOUBLE")
    def bufferSchema = StructType.fromDDL("sum DOUBLE")
    def dataType = DoubleType
    def deterministic = true
    def initialize(b: MutableAggregationBuffer) = b(0) = 0.0
    def update(b: MutableAggregationBuffer, row: Row) = if (!row.isNullAt(0)) b(0) = b.getDouble(0) + row.getDouble(0)
    def merge(b: MutableAggregationBuffer, other: Row) = update(b, other)
    def evaluate(b: Row) = b.getDouble(0)
  }

  def rows(spark: SparkSession): Unit = {
    import spark.implicits._
    val (left, right) = (Seq((1, "a")).toDF("id", "v"), Seq((1, "b")).toDF("id", "v"))
    val joined = left.join(right, left("id") === right("id"))
    show("equal names")((joined, joined.as[(Int, String, Int, String)], joined.map(_.getString(3)), joined.rdd.map(_.getString(3)).collect()))
    show("nested equal names")((joined.select(struct("*")), left.select($"id" as "n", $"v" as "N")))
    show("a class beside them")(joined.withColumn("x", lit(1)).withColumn("y", lit(2)).as[Point])
    show("a Row by position")(left.as(Encoders.row(StructType.fromDDL("a INT, b STRING"))).map(_.getAs[String]("b")))
    show("encoder")((left.encoder.schema.sql, left.joinWith(right, lit(true)).encoder.schema.catalogString))
    show("its results")((joined.mapPartitions(identity[Iterator[Row]])(joined.encoder), left.map(r => (1, r))(Encoders.tuple(Encoders.scalaInt, left.encoder))))
    show("a longer Row")(spark.createDataFrame(spark.sparkContext.parallelize(Seq(Row("a", 1))), StructType.fromDDL("k STRING")))
    show("version")(spark.version == org.apache.spark.SPARK_VERSION)
  }

  def members(spark: SparkSession): Unit = {
    val session = classic.SparkSession.builder().config("shop.open", "yes").getOrCreate()
    import session.implicits._
    val df: classic.DataFrame = Seq((1, "several"), (2, null), (3, "c")).toDF("id", "a.b").filter($"id" > 0)
    show("classic")((session eq spark, spark.conf.get("shop.open"), classic.SparkSession.active.range(3).groupBy().count(), df.na.drop()))
    show("shown")(Shim.text(df.toDF()).replace("\n", "/"))
    show("plan")((df.queryExecution.analyzed.output.map(_.name), again(df), viaInternalRows(df)))
    val other = Seq(2).toDF("id")
    show("its columns")(df.crossJoin(other).select((df.queryExecution.analyzed.output ++ other.queryExecution.analyzed.output).reverse.map(Shim.column): _*))
    val cache = spark.sharedState.cacheManager
    show("cache")((cache.isEmpty, isCached(df), isCached(df.cache()), cache.isEmpty, { cache.clearCache(); cache.isEmpty }))
  }

  def expressions(spark: SparkSession): Unit = {
    val df = spark.range(0, 9000, 1, 3).selectExpr("id", "int(id % 3) k", "if(id % 5 = 0, NULL, 'w' || id) s", "named_struct('a', id) st")
    val (few, id, s) = (df.where("id < 6"), wrapped(col("id")), UnresolvedAttribute("s"))
    def of(e: Expression) = Shim.column(e)
    show("built in")(few.select(of(Add(id, Literal(1L))), of(Murmur3Hash(Seq(id), 7)), of(Like(s, Literal("ww1%"), 'w'))))
    show("their name")(few.select(of(Add(id, Literal(1L))), of(Twice(id))).schema.sql)
    show("aggregates")(df.agg(of(agg.Max(id).toAggregateExpression()), of(agg.Count(wrapped(col("k"))).toAggregateExpression(true))))
    val spelled = Seq(
      "id BETWEEN 1 AND 3 OR s IS NULL", "CASE k WHEN 1 THEN -id ELSE st.a END", "try_cast(s AS INT)", "k NOT IN (1, 2)",
      "s LIKE 'w%' AND id <=> 2", "transform(array(id), x -> x + k)[0]", "sum(id) OVER (ORDER BY id DESC ROWS 1 PRECEDING)",
      "substring(s FROM 2)", "DATE '2024-01-31' + INTERVAL 1 MONTH", "1.50 * id")
    show("round trips")(few.select((spelled.map(expr) ++ Seq(col("s").substr(1, 1), few("k") % 2, lag("k", 1).over(Window.orderBy("id"))))
      .map(c => of(converted(spark, c))): _*))
    show("own")(few.select(of(Repeat(id, wrapped(col("k")))), of(Twice(Twice(id))), of(Twice(wrapped(col("id") / 2))), of(Shout(s))))
    show("own as a key")(df.groupBy(of(Twice(wrapped(col("k"))))).count())
    fails("own with wrong types", "requires the \"INT\" type")(few.select(of(Repeat(s, wrapped(col("st"))))))
    val longest = of(Longest(s, wrapped(lit(2) + 2)).toAggregateExpression())
    show("own aggregates")(df.groupBy("k").agg(longest, round(of(Moments(id)).getField("avg"), 3), new Total().apply(col("id"))))
    show("of small groups")((few.groupBy("k").agg(longest), few.where("false").agg(longest), few.select(longest.over(Window.orderBy("id")))))
    spark.sessionState.functionRegistry.createOrReplaceTempFunction("twice", all => Twice(all.head), "scala_udf")
    spark.sessionState.functionRegistry.createOrReplaceTempFunction("longest", all => Longest(all(0), all(1)), "scala_udf")
    show("registered")((few.select(call_function("twice", col("k"))), spark.sql("SELECT twice(max(id)), longest(string(id), 2) FROM range(500)")))
    show("unregistered")((spark.sessionState.catalog.unregisterFunction(FunctionIdentifier("twice")), spark.catalog.functionExists("twice")))
  }

  def streams(spark: SparkSession): Unit = {
    import spark.implicits._
    implicit val context = spark.sqlContext
    val input = MemoryStream[Point]
    def run(name: String)(more: Seq[Point]*) = {
      val query = input.toDS().map(p => p.x * p.y).writeStream.format("memory").queryName(name).start()
      try more.foreach { points => input.addData(points); query.processAllAvailable() } finally query.stop()
      spark.table(name)
    }
    show("MemoryStream")((run("first")(Seq(Point(1, 2), Point(3, 4))), run("second")(Nil, Seq(Point(5, 6)))))
  }

  def main(args: Array[String]): Unit = {
    val spark = session()
    rows(spark)
    members(spark)
    expressions(spark)
    streams(spark)
    spark.stop()
  }
}
