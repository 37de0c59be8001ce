import java.nio.file.{Files, Paths, StandardOpenOption}

import scala.collection.mutable

import org.apache.spark.sql.{DataFrame, Dataset, ForeachWriter}
import org.apache.spark.sql.functions._
import org.apache.spark.sql.streaming.Trigger

/** foreachBatch, which shares the driver's objects, and foreach. */
object Streams {
  import Cases._

  class Appender(path: String) extends ForeachWriter[Point] {
    private var total = 0L
    def open(partition: Long, batch: Long) = true
    def process(p: Point): Unit = total += p.y
    def close(error: Throwable): Unit =
      Files.writeString(Paths.get(path), s"$total\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND)
  }

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    val path = args(0) + "/input"
    def add(x: Int): Unit = spark.range(0, 20000, 1, 1).map(i => Point(x, i.toInt)).write.mode("append").parquet(path)
    (1 to 3).foreach(add)
    val points = spark.readStream.schema("x INT, y INT").option("maxFilesPerTrigger", 1).parquet(path).as[Point]
    val seen = mutable.Buffer[(Long, Long)]()
    val unserializable = new Object
    def run(): Unit = points.filter(_.y % 2 == 0).map(p => p.copy(y = p.y + 1)).writeStream
      .option("checkpointLocation", args(0) + "/checkpoint").trigger(Trigger.AvailableNow())
      .foreachBatch { (batch: Dataset[Point], id: Long) =>
        unserializable.synchronized(seen += id -> batch.map(_.y.toLong).reduce(_ + _))
        batch.createOrReplaceTempView("batch")
        batch.sparkSession.sql("SELECT x, count(*) AS n FROM batch GROUP BY x").write.mode("append").parquet(args(0) + "/output")
      }.start().awaitTermination()
    run()
    add(4)
    run()
    show("batches")(seen)
    show("output")(spark.read.parquet(args(0) + "/output"))

    var last = ""
    points.groupBy(udf((x: Int) => x % 2).apply($"x").as("odd")).count().writeStream.outputMode("complete")
      .trigger(Trigger.AvailableNow()).foreachBatch((batch: DataFrame, _: Long) => last = text(batch)).start().awaitTermination()
    show("aggregate")(last)
    val totals = args(0) + "/totals"
    points.writeStream.trigger(Trigger.AvailableNow()).foreach(new Appender(totals)).start().awaitTermination()
    show("foreach")(Files.readString(Paths.get(totals)).split("\n").map(_.toLong).sum)
    fails("failing batch", "StreamingQueryException", "no such batch", "Streams.scala")(points.writeStream
      .foreachBatch((_: Dataset[Point], _: Long) => throw new IllegalStateException("no such batch")).start().awaitTermination())
  }
}
