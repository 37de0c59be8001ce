import java.nio.file.{Files, Paths}

import org.apache.spark.{SparkFiles, TaskContext}
import org.apache.spark.sql.{Encoders, Row}
import org.apache.spark.sql.functions._
import org.apache.spark.sql.types._

/** map, filter, flatMap and their kin, over several files and batches. */
object Typed {
  import Cases._

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    val path = args(0) + "/items"
    spark.range(0, 60000, 1, 3).map { i =>
      Item(i, if (i % 9 == 0) null else s"n${i % 100}", i * 0.5, Seq.fill((i % 3).toInt)("t"), Option.when(i % 2 == 0)(i.toInt))
    }.write.parquet(path)
    val items = spark.read.parquet(path).as[Item]
    show("schema")(Seq(items.map(identity).schema.toDDL, items.map(_.id).schema.toDDL, items.map(_.name).schema.toDDL))
    show("map")(items.map(i => (i.id % 3, i.price, i.stock)).groupBy("_1").agg(sum("_2"), sum("_3"), count("_3")))
    show("filter")(items.filter(_.name != null).filter(_.name.endsWith("7")).filter($"id" < 100).map(_.id))
    show("flatMap")(items.flatMap(i => i.tags ++ i.stock.map(_.toString.take(1))).groupBy("value").count())
    show("options")(items.filter(_.id < 4).map(_.stock))
    show("sequences")(items.filter(_.id < 4).map(_.tags))
    show("mapPartitions")(items.mapPartitions(all => Iterator(all.map(_.id).sum)).agg(sum("value")))
    show("each partition once")(items.repartition(5).mapPartitions(_ => Iterator(TaskContext.getPartitionId())))
    show("empty partitions")(spark.range(3).repartition(12, col("id")).mapPartitions(all => Iterator((TaskContext.getPartitionId(), all.size))))
    show("unread input")(items.repartition(2).mapPartitions(_.take(2)).count())
    show("large results")(spark.range(0, 3, 1, 1).flatMap(i => Iterator.fill(40)("x" * 1000000)).agg(sum(length($"value"))))
    show("many results")(spark.range(2).flatMap(_ => Iterator.range(0, 1000000)).agg(sum("value")))
    show("first")(items.map(_.id + 1).orderBy("value").head(2))
    show("order")(items.orderBy($"id".desc).map(_.id).take(3))
    show("reduce")(items.map(_.id).reduce(_ + _))
    show("reduce classes")(items.reduce((a, b) => if (a.price > b.price) a else b))
    show("other columns")(items.select($"stock".as("y"), lit("z"), $"id".cast("int").as("X")).na.drop().as[Point].map(p => p.x + p.y).agg(sum("value")))
    show("wider fields")(Seq((1, 2)).toDF().as[(Long, Double)].map(p => p._1 + p._2))
    show("filter keeps columns")(Seq((1, 2, 3)).toDF("x", "y", "z").as[Point].filter(_.x > 0).toDF())
    show("column after filter")({ val d = items.filter(_.id < 3); d.select(items("id")) })
    show("rows")(items.toDF().filter(r => r.getAs[Long]("id") < 3).map(r => r.getAs[String]("name") + r.getSeq[String](3).size))
    val schema = new StructType().add("n", LongType).add("d", DecimalType(10, 2)).add("m", MapType(StringType, IntegerType))
    show("new rows")(spark.range(2).toDF().map(r => Row(r.getLong(0), BigDecimal("1.005"), Map("k" -> 1)))(Encoders.row(schema)))
    show("repeated names")(spark.range(2).join(spark.range(3)).map(r => r.getLong(0) * 10 + r.getLong(1)))
    val (left, right) = (items.filter(_.id < 3).as("l"), Seq(Point(1, 5)).toDS().as("r"))
    show("joinWith")(left.joinWith(right, $"l.id" === $"r.x", "left").map { case (i, p) => (i.id, Option(p).map(_.y)) })
    show("joinWith rows")(left.toDF().joinWith(right.toDF(), $"l.id" === $"r.x").map { case (a, b) => a.getLong(0) + b.getInt(1) })
    show("self join")({ val d = items.map(i => Point(i.id.toInt, 1)); d.as("a").join(d.as("b"), "x").count() })
    show("union")(items.map(_.id).union(items.map(-_.id)).agg(sum("value"), count("value")))
    show("empty")(items.filter($"id" < 0).map(_.id).count())
    fails("null for a primitive", "NOT_NULL_ASSERT_VIOLATION")(items.select("stock").as[Int].map(_ + 1))
    fails("null for a field", "NOT_NULL_ASSERT_VIOLATION")(items.select($"stock".as("x"), lit(1).as("y")).as[Point].map(_.x))
    fails("null object")(items.map(_ => null: Point))
    fails("narrower field")(Seq((1L << 40, 2L)).toDF("x", "y").as[Point].map(_.x))

    val names = spark.sparkContext.broadcast((0 until 100).map(i => s"n$i" -> i).toMap)
    show("broadcast")(items.flatMap(i => names.value.get(i.name)).agg(sum("value")))
    show("files")(spark.range(1).map(_ => Files.readString(Paths.get(SparkFiles.get("note.txt")))))
    show("library")(spark.range(2).map(i => library.Words.shout(i.toString)))
    val out = Files.createDirectory(Paths.get(args(0), "counts")).toString
    items.repartition(4).foreachPartition { (all: Iterator[Item]) =>
      val (task, n) = (TaskContext.get(), all.size)
      task.addTaskCompletionListener[Unit](_ => Files.writeString(Paths.get(out, task.partitionId().toString), n.toString))
      ()
    }
    show("foreachPartition")((0 until 4).map(i => Files.readString(Paths.get(out, i.toString)).toInt).sum)
  }
}
