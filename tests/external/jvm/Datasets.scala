import java.time.{Instant, LocalDate}

import scala.jdk.CollectionConverters._

import org.apache.spark.sql.{Encoders, Observation, Row, SaveMode}
import org.apache.spark.sql.expressions.Window
import org.apache.spark.sql.functions._
import org.apache.spark.sql.types._
import org.apache.spark.storage.StorageLevel

object Color extends Enumeration { val Red, Green = Value }

/** The parts of the API that Scala's client plans differently from Python's. */
object Datasets {
  import Cases._

  case class Event(at: Instant, day: LocalDate, color: Color.Value, amount: BigDecimal, where: Option[Point], ids: Set[Int])

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    val items = Seq(Item(1, "a", 1.5, Seq("x", "y"), Some(3)), Item(2, null, 2.5, Nil, None), Item(3, "a", 4, Seq("x"), Some(1))).toDS()
    val events = Seq(Event(Instant.EPOCH, LocalDate.of(2024, 2, 29), Color.Green, 1.25, Some(Point(1, 2)), Set(7))).toDS()
    show("local data")((items.schema.toDDL, items, events.schema.toDDL, events))
    show("typed events")(events.map(e => e.copy(amount = e.amount / 3, color = Color(1 - e.color.id), where = None)))
    show("much local data")(spark.createDataset(0 until 400000).agg(sum("value")))
    show("rows")(spark.createDataFrame(Seq(Row(1, Row("a"))).asJava, StructType.fromDDL("n INT, s STRUCT<t: STRING>")))
    show("empty")((spark.emptyDataset[Point].count(), spark.emptyDataFrame.columns, items.isEmpty))
    show("literals")(spark.range(1).select(typedLit(Seq(1, 2)), typedLit(Map("a" -> Some(1.5))), typedLit(Point(1, 2)), lit(Array(1L)),
      lit(BigDecimal("1.50")), lit('c'), lit(LocalDate.EPOCH), typedLit[Option[String]](None), typedLit(Seq.empty[String])))
    show("typed columns")(items.select($"id".as[Long], $"name".as[String]))
    show("one typed column")(items.select(struct($"id".cast("int").as("x"), lit(1).as("y")).as[Point]))
    show("operators")(items.select($"id".isin(1, 3), $"name" <=> null, $"id".between(2, 3), -$"price" % 2, size($"tags"),
      $"name".like("a%"), $"id".cast(StringType).substr(1, 1), !($"id" > 1)).filter($"id" =!= 2))
    show("lambdas")(items.select(transform($"tags", (t, i) => concat(t, i)), aggregate(array($"id"), lit(0L), _ + _)))
    show("window")(items.select($"id", sum("price").over(Window.orderBy("id").rowsBetween(-1, 0)), rank().over(Window.orderBy($"price".desc))))
    show("aggregates")((items.groupBy("name").agg("price" -> "max", "*" -> "count"), items.groupBy("name").sum("id", "price"), items.agg(Map("id" -> "avg"))))
    show("pivot")(items.groupBy("id").pivot("name", Seq("a")).agg(first("price")))
    show("nulls")((items.na.fill(Map("name" -> "?", "stock" -> 0)), items.na.replace("name", Map("a" -> "b")), items.na.drop(Seq("stock"))))
    show("statistics")((items.stat.corr("id", "price"), items.stat.approxQuantile("id", Array(0.5), 0), items.describe("id")))
    show("sketch")(items.stat.countMinSketch("id", 0.01, 0.9, 1).estimateCount(1L))
    show("json")((items.toJSON, spark.read.json(items.toJSON).select("tags"), spark.read.option("header", true).csv(Seq("a,b", "1,2").toDS())))
    show("sets")((items.unionByName(items).dropDuplicates("id").count(), items.exceptAll(items.limit(1)).count(), items.intersect(items).count()))
    show("joins")((items.join(items.select("id"), Seq("id"), "left_anti").count(), items.as("a").crossJoin(broadcast(items.as("b"))).count()))
    show("joinWith")({ val names = Seq("a", "z").toDS(); items.joinWith(names, items("name") === names("value"), "full") })
    show("iterator")((items.toLocalIterator().asScala.map(_.id).toSeq, items.tail(1), items.first()))
    show("parameters")((spark.sql("SELECT :a + 1", Map("a" -> 1)), spark.sql("SELECT ?", Array[Any]("x"))))
    show("observe")({ val o = Observation(); items.observe(o, max("id").as("m")).collect(); o.get })
    show("cache")({ items.persist(StorageLevel.MEMORY_ONLY); val level = items.storageLevel; items.unpersist(); level.useDisk })
    spark.sparkContext.setCheckpointDir(args(0) + "/checkpoints")
    show("checkpoints")((items.checkpoint().map(_.id), items.localCheckpoint().count()))
    items.select("name").na.drop().write.mode(SaveMode.Overwrite).text(args(0) + "/text")
    show("text")(spark.read.textFile(args(0) + "/text").map(_.toUpperCase))
    items.write.option("path", args(0) + "/table").saveAsTable("items")
    items.write.insertInto("items")
    show("catalog")((spark.catalog.listTables().map(_.name), spark.catalog.listColumns("items").collect().map(_.dataType), spark.table("items").count()))
    show("subquery")(items.filter($"id" === items.agg(max("id")).scalar()).map(_.id))
    show("encoders")(spark.range(2).as(Encoders.STRING).map(_ + "!"))
    show("java serialization")(spark.range(2).map(i => java.util.BitSet.valueOf(Array(i.toLong)))(Encoders.javaSerialization[java.util.BitSet]).map(_.toString))
    spark.udf.register("plus", (x: Int) => x + 1)
    show("registered")((spark.catalog.functionExists("plus"), spark.sql("SHOW USER FUNCTIONS"), spark.range(1).select(call_udf("plus", lit(1)))))
  }
}
