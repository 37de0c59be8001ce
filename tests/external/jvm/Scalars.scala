import java.sql.{Date, Timestamp}
import java.time.{Duration, Instant, LocalDate, LocalDateTime, Period}

import org.apache.spark.sql.Row
import org.apache.spark.sql.functions._

/** Scalar functions: types, nulls, casts, and the places where they can stand. */
object Scalars {
  import Cases._

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    def one(name: String, f: org.apache.spark.sql.expressions.UserDefinedFunction, sql: String*): Unit =
      show(name) { val d = spark.range(1).select(f(sql.map(expr): _*)); (d.schema.head.dataType.sql, d) }

    one("no arguments", udf(() => 7))
    one("primitives", udf((a: Byte, b: Short, c: Int, d: Long, e: Float, f: Double, g: Boolean) => s"$a $b $c $d $e $f $g"),
      "1Y", "2S", "3", "4L", "5.5F", "6.5D", "true")
    show("unboxed numbers") { // only some batches have a null
      val (i, l, d) = (expr("CAST(nullif(id, 70000) AS INT)"), expr("nullif(id, 70000) * 100000"), expr("nullif(id, 70000) / 4D"))
      val calls = Seq(udf((x: Int) => -x).apply(i), udf((x: Int) => x * 100000L).apply(i), udf((x: Int) => x / 2.0).apply(i),
        udf((x: Long) => x.toInt).apply(l), udf((x: Long) => x + 1).apply(l), udf((x: Long) => x / 8.0).apply(l),
        udf((x: Double) => x.toInt).apply(d), udf((x: Double) => x.round).apply(d), udf((x: Double) => x * 2).apply(d))
      spark.range(100000).select(calls.zipWithIndex.map { case (c, n) => c.as(s"c$n") }: _*).selectExpr(calls.indices.map(n => s"struct(sum(c$n), count(c$n))"): _*)
    }
    one("null primitive", udf((x: Int) => x + 1), "CAST(NULL AS INT)")
    one("null literal", udf((x: String) => x == null), "NULL")
    one("boxed", udf((x: java.lang.Integer) => if (x == null) -1 else x + 1), "CAST(NULL AS INT)")
    one("option", udf((x: Option[Long]) => x.map(_ * 2)), "CAST(NULL AS BIGINT)")
    one("widened", udf((x: Double) => x / 2), "3")
    one("narrowed", udf((x: Int) => x + 1), "id + 3")
    one("number as text", udf((x: String) => x + "!"), "12")
    one("text as number", udf((x: Int) => x + 1), "'12'")
    one("decimal as double", udf((x: Double) => x * 2), "1.25BD")
    one("decimal", udf((x: BigDecimal) => x / 3), "10.00BD")
    one("java decimal", udf((x: java.math.BigDecimal) => x.toString), "10.50BD")
    one("integer as decimal", udf((x: BigDecimal) => x + 1), "7")
    one("big integer", udf((x: Int) => BigInt(x).pow(30)), "3")
    one("bytes", udf((x: Array[Byte]) => x.reverse), "X'0102'")
    one("unicode", udf((x: String) => x.reverse + x.length), "'é😀a'")
    one("dates", udf((a: Date, b: LocalDate) => (a.toString, b.plusDays(1))), "DATE'1500-03-01'", "DATE'2024-02-28'")
    one("timestamps", udf((a: Timestamp, b: Instant, c: LocalDateTime) => (a, b.plusNanos(1000), c.plusDays(1))),
      "TIMESTAMP'2024-03-10 02:30:00.123456'", "TIMESTAMP'1969-12-31 23:59:59.5'", "TIMESTAMP_NTZ'2024-01-01 00:00:00'")
    one("date as timestamp", udf((a: Timestamp) => a.toString), "DATE'2024-01-02'")
    one("intervals", udf((a: Duration, b: Period) => (a.plusHours(1), b.plusMonths(1))), "INTERVAL 1 DAY", "INTERVAL 1 YEAR")
    one("sequences", udf((a: Seq[Long], b: Array[String]) => a.map(_ + 1) :+ b.length.toLong), "array(1, 2)", "array('a', NULL)")
    one("nested", udf((a: Seq[Seq[Int]]) => a.map(_.sum)), "array(array(1, 2), array())")
    one("map", udf((m: Map[String, Int]) => m.map(_.swap)), "map('a', 1, 'b', 2)")
    one("class", udf((p: Point) => Seq(p, Point(p.y, p.x))), "named_struct('x', 1, 'y', 2)")
    one("row", udf((r: Row) => r.getAs[String]("b") + r.getSeq[Int](0).sum), "named_struct('a', array(1, 2), 'b', 'x')")
    one("rows", udf((r: Seq[Row]) => r.map(_.getInt(0)).sum), "array(struct(1), struct(2))")
    one("any", udf((x: Any) => x.getClass.getName), "1.5BD")
    fails("null in an array of primitives", "NOT_NULL_ASSERT_VIOLATION")(
      spark.range(1).select(udf((a: Array[Int]) => a.sum).apply(expr("array(1, NULL)"))))
    fails("too large a decimal")(spark.range(1).select(udf((x: Long) => BigDecimal(10).pow(30)).apply($"id")))
    fails("too few arguments")(spark.range(1).select(udf((x: Long, y: Long) => x).apply($"id")))

    val path = args(0) + "/words"
    spark.range(0, 50000, 1, 3).selectExpr("id", "IF(id % 5 = 0, NULL, repeat('w', CAST(id % 7 AS INT))) AS s")
      .write.parquet(path)
    val words = spark.read.parquet(path)
    val size = udf((s: String) => s.length) // it fails for null
    val first = udf((s: String) => s.charAt(0).toInt) // and this one for the empty string
    val half = udf((x: Long) => x / 2)
    show("nullability")(spark.range(1).select(half($"id"), half(lit(null).cast("long")), size(lit("a"))).schema.map(_.nullable))
    show("names")(words.select(size($"s"), size.withName("size")($"s")).columns)
    show("when")(words.select(sum(when($"s".isNotNull, size($"s")))))
    show("otherwise")(words.select(sum(when($"s".isNull, -1).when(size($"s") === 0, 0).otherwise(first($"s")))))
    show("and")(words.select(count_if($"s".isNotNull && size($"s") > 0 && first($"s") > 0)))
    show("or")(words.filter($"s".isNull || size($"s") === 0 || first($"s") < 0).count())
    show("coalesce")(words.select(sum(coalesce(when($"s".isNull, 9), size($"s")))))
    show("failing argument")(words.select(sum(when($"id" =!= 0, half(expr("100000 DIV id"))))))
    show("filters")(words.filter($"s".isNotNull).filter(size($"s") > 0).filter(first($"s") > 0).count())
    show("many branches")(words.na.drop().select(sum((1 to 30).foldLeft(when(lit(false), 0L))((c, i) =>
      c.when(half($"id" + i) % 40 === 0, half($"id" * i))))))
    show("several")(words.na.drop().select(sum(half(half($"id")) + size($"s") + half($"id"))))
    show("group key")(words.groupBy(half($"id") % 3).agg(half(sum("id"))))
    show("order")(words.orderBy(half($"id").desc, $"id").limit(3).select("id").collect())
    show("join")(words.as("a").join(words.as("b"), $"a.id" === half($"b.id"), "left").count())
    show("outer join")(words.as("a").join(words.as("b"), $"a.id" === $"b.id" && half($"b.id") < 5, "left").agg(count("b.id")))
    show("limit")(words.select(half($"id")).limit(5).count())
    show("cached")({ val d = words.select(half($"id").as("h")).cache(); (d.count(), d.agg(sum("h"))) })
    show("nondeterministic")({
      val d = spark.range(1000).select(udf(() => math.random()).asNondeterministic().apply().as("r"))
      d.filter($"r" < 0.5).filter($"r" >= 0.5).count()
    })
    spark.udf.register("size_of", (s: String) => s.length)
    words.createOrReplaceTempView("words")
    show("sql")(spark.sql("SELECT sum(if(s IS NULL, 0, size_of(s))), sum(size_of(s)) FILTER (WHERE s IS NOT NULL) FROM words"))
    show("subquery")(spark.sql("SELECT size_of((SELECT max(s) FROM words))"))
    spark.conf.set("spark.sql.datetime.java8API.enabled", true)
    one("java 8 times", udf((r: Row) => r.get(0).getClass.getName), "struct(DATE'2024-01-01')")
    show("java 8 rows")(spark.sql("SELECT DATE'2024-01-01'").head().get(0).getClass.getName)
  }
}
