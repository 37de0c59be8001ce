import org.apache.spark.sql.Row
import org.apache.spark.sql.functions._

/** groupByKey, with groups that span batches. */
object Groups {
  import Cases._

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    val points = spark.range(0, 400000, 1, 3).select(($"id" % 5).cast("int").as("x"), $"id".cast("int").as("y")).as[Point]
    val byX = points.groupByKey(_.x)
    show("mapGroups")(byX.mapGroups((k, all) => (k, all.map(_.y.toLong).sum)))
    show("unread groups")(byX.flatMapGroups((k, _) => Seq.fill(k)(k)))
    show("lazy results")(byX.flatMapGroups((_, all) => all.map(_.y.toLong)).agg(sum("value")))
    show("many groups")(points.groupByKey(_.y / 2).mapGroups((_, all) => all.size).groupBy("value").count())
    show("sorted")(byX.flatMapSortedGroups($"y" % 2, $"y".desc)((k, all) => Seq((k, all.take(2).map(_.y).toSeq))))
    show("count")(byX.count())
    show("columns")((byX.count().columns, points.groupByKey(p => (p.x, p.x)).count().schema.head.dataType.sql))
    show("keys")(byX.keys)
    show("keyAs")(byX.keyAs[Long].mapGroups((k, _) => k + 1))
    show("mapValues")(byX.mapValues(_.y.toLong).mapGroups((k, all) => (k, all.max)))
    show("reduceGroups")(byX.reduceGroups((a, b) => if (a.y > b.y) a else b))
    show("reduced values")(byX.mapValues(_.y.toLong).reduceGroups(_ + _))
    show("reduced by text")(points.groupByKey(p => "k" + p.x).mapValues(p => (p.y.toLong, 1L)).reduceGroups((a, b) => (a._1 + b._1, a._2 + b._2)))
    show("columns of a group")(byX.agg(sum("y").as[Long], max("y").as[Int]))
    show("class keys")(points.groupByKey(p => Point(p.x % 2, p.y % 2)).mapGroups((k, all) => (k, all.size)))
    show("counted class keys")(points.groupByKey(p => (p.x % 2, "a")).count())
    show("null keys")(points.groupByKey(p => if (p.x < 2) null else "k").mapGroups((k, all) => (k, all.size)))
    show("option keys")(points.groupByKey(p => Option.when(p.x < 2)(p.x)).mapGroups((k, all) => (k, all.size)))
    show("list keys")(points.groupByKey(p => Seq.fill(p.x % 3)(p.y % 2 == 0)).mapGroups((k, all) => (k, all.size)))
    show("floating keys")(Seq(Double.NaN, 1.0, 0.0 / 0.0, 0.0).toDS().groupByKey(identity).mapGroups((k, all) => (k, all.size)))
    show("words")(Seq("a b", "b c b").toDS().flatMap(_.split(" ")).groupByKey(identity).count())
    show("relational")(points.groupBy($"x" % 2).as[Int, Point].mapGroups((k, all) => (k, all.size)))
    show("relational pair")(points.groupBy($"x" % 2, lit("a")).as[(Int, String), Point].mapGroups((k, all) => (k, all.size)))
    show("relational count")(points.groupBy($"x").as[Int, Point].count())
    show("rows")(points.toDF().groupByKey((r: Row) => r.getInt(0)).mapGroups((k, all) => (k, all.next().length)))
    show("no rows")(points.filter($"y" < 0).groupByKey(_.x).mapGroups((k, _) => k))
    val words = Seq(3 -> "c", 3 -> "a", 4 -> null, 4 -> "b", 9 -> "z").toDS().groupByKey(_._1)
    show("cogroup")(byX.cogroup(words)((k, a, b) => Seq((k, a.size, b.size))))
    show("cogroupSorted")(byX.cogroupSorted(words)($"y".desc)($"_2".asc_nulls_last)((k, a, b) =>
      Seq((k, b.map(_._2).toSeq, a.take(1).map(_.y).toSeq))))
  }
}
