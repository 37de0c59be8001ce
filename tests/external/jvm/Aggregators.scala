import org.apache.spark.sql.{Encoder, Encoders, Row}
import org.apache.spark.sql.expressions.{Aggregator, Window}
import org.apache.spark.sql.functions._

/** Aggregators as typed columns and through udaf. */
object Aggregators {
  import Cases._

  abstract class Summing[T](of: T => Long) extends Aggregator[T, Long, Long] {
    def zero = 0L
    def reduce(sum: Long, value: T): Long = sum + of(value)
    def merge(a: Long, b: Long): Long = a + b
    def finish(sum: Long): Long = sum
    def bufferEncoder: Encoder[Long] = Encoders.scalaLong
    def outputEncoder: Encoder[Long] = Encoders.scalaLong
  }
  object Total extends Summing[Long](identity)
  object Products extends Summing[Point](p => p.x.toLong * p.y)
  object Lengths extends Summing[String](s => if (s == null) 100 else s.length)
  object FirstColumn extends Summing[Row](_.getInt(0))

  object Bounds extends Aggregator[Int, Point, Point] {
    def zero: Point = Point(Int.MaxValue, Int.MinValue)
    def reduce(b: Point, value: Int): Point = merge(b, Point(value, value))
    def merge(a: Point, b: Point): Point = Point(a.x min b.x, a.y max b.y)
    def finish(b: Point): Point = b
    def bufferEncoder: Encoder[Point] = Encoders.product
    def outputEncoder: Encoder[Point] = Encoders.product
  }

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    val points = spark.range(0, 300000, 1, 3).select(($"id" % 4).cast("int").as("x"), $"id".cast("int").as("y")).as[Point]
    show("whole Dataset")(points.select(Products.toColumn))
    show("named")(points.select(Products.toColumn.name("p")).columns)
    show("no rows")(points.filter($"y" < 0).select(Products.toColumn))
    show("by key")(points.groupByKey(_.x).agg(Products.toColumn, count("*").as[Long]))
    show("of values")(points.groupByKey(_.x).mapValues(_.y).agg(Bounds.toColumn))
    show("of a DataFrame")(points.toDF().groupBy("x").agg(FirstColumn.toColumn))
    show("udaf")(points.groupBy("x").agg(udaf(Total).apply($"y"), udaf(Products).apply($"y", lit(2)), avg("y")))
    show("struct result")(points.agg(udaf(Bounds).apply($"y").as("b")).select("b.*"))
    show("nulls")(Seq("ab", null).toDF().agg(udaf(Lengths).apply($"value")))
    show("many groups")(points.groupBy($"y" % 70000).agg(udaf(Total).apply($"y").as("t")).agg(sum("t"), max("t")))
    show("rollup")(points.rollup("x").agg(udaf(Total).apply($"y")))
    show("window")(points.filter($"y" < 9).select($"y", udaf(Total).apply($"y").over(Window.partitionBy("x").orderBy("y")),
      udaf(Total).apply($"y").over(Window.partitionBy("x"))))
    spark.udf.register("total", udaf(Total))
    points.createOrReplaceTempView("points")
    show("sql")(spark.sql("SELECT x, total(y) a, total(DISTINCT x) b, total(y) FILTER (WHERE y < 10) c FROM points GROUP BY x HAVING total(x) > 0"))
  }
}
