import java.util.concurrent.{ConcurrentLinkedQueue, CountDownLatch, TimeUnit}

import org.apache.spark.graphx.Graph
import org.apache.spark.ml.linalg.{Vector, Vectors}
import org.apache.spark.mllib.clustering.{KMeans, KMeansModel}
import org.apache.spark.scheduler._
import org.apache.spark.sql._
import org.apache.spark.sql.catalyst.encoders.ExpressionEncoder
import org.apache.spark.sql.catalyst.parser.CatalystSqlParser
import org.apache.spark.sql.execution.QueryExecution
import org.apache.spark.sql.expressions.Aggregator
import org.apache.spark.sql.functions._
import org.apache.spark.sql.util.QueryExecutionListener
import org.apache.spark.{SparkThrowable, TaskContext}

import scala.beans.BeanProperty
import scala.jdk.CollectionConverters._
import scala.util.Try

case class Sku(number: Int) extends AnyVal
case class Label(text: String) extends AnyVal
case class Shelved(sku: Sku, label: Label, others: Seq[Sku])
case class Featured(id: Int, features: Vector)
class Holder[T] { @BeanProperty var content: T = _ }
class Rack { @BeanProperty var holder: Holder[String] = new Holder }

/** What classic Spark has and its Connect client lacks: eager analysis, RDDs of Datasets, listeners, some encoders. */
object Classic {
  import Cases._

  def condition(action: => Any): String = Try(action).failed.toOption.fold("succeeds")(causes(_).collectFirst { case e: SparkThrowable => e.getCondition }.get)

  def analysis(spark: SparkSession, directory: String): Unit = {
    import spark.implicits._
    val months = (1 to 3).map { i => Seq(i).toDF("n").createOrReplaceTempView("w"); spark.sql("SELECT n * 10 FROM w") }
    spark.catalog.dropTempView("w")
    show("view reused")(months.reduce(_ union _))
    spark.range(2).write.parquet(s"$directory/grows")
    val before = spark.read.parquet(s"$directory/grows")
    spark.range(2).write.mode("append").parquet(s"$directory/grows")
    show("files")((before.count(), spark.read.parquet(s"$directory/grows").count()))
    val df = Seq((1L, Point(1, 2), "a")).toDF("x", "p", "y")
    show("at once")(Seq(condition(df("z")), condition(df("p.x")), condition(df("X")), condition(df.where("z > 1")), condition(spark.table("gone")), condition(spark.read.parquet("gone"))))
    show("as")(Seq(condition(df.as[Point]), condition(df.as[Item]), condition(df.as[Long]), condition(df.select("x").as[Int]), condition(df.select("x").as[String]), condition(df.select("y").as[Seq[String]])))
    show("null")(Seq(condition(spark.sql("SELECT 1 x, int(NULL) y").as[Point].collect()), condition(spark.sql("SELECT 1 x, int(NULL) y").as[Point].map(_.y).collect())))
    val column = spark.range(3).withColumn("twice", $"id" * 2)
    val (twice, derived) = (column("twice"), column.where("id > 0"))
    (1 to 300).foldLeft(spark.range(1).toDF())((each, i) => { if (i % 100 == 0) System.gc(); each.select($"id" + 1 as "id") })
    show("after a collection")(derived.select(twice))
    show("outer")(spark.range(4).as("a").where(spark.range(2).as("b").where($"b.id" === $"a.id".outer()).select("id").exists()))
  }

  def bridges(spark: SparkSession): Unit = {
    import spark.implicits._
    val (sc, calls) = (spark.sparkContext, spark.sparkContext.longAccumulator)
    val items = spark.range(100000).map(i => Item(i, s"n$i", i / 2.0, Seq("a"), None))
    show("to RDD")((items.rdd.map(_.price).sum(), items.repartition(5).rdd.getNumPartitions, items.where("id < 0").rdd.isEmpty(), items.toDF().rdd.first().getAs[String]("name")))
    show("order")(items.orderBy($"id".desc).rdd.zipWithIndex().filter(p => p._1.id + p._2 != 99999).count())
    val sums = sc.parallelize(1 to 6, 3).map { i => calls.add(1); (i % 2, i) }.reduceByKey(_ + _).cache()
    val df = sums.toDF("k", "sum")
    show("from RDD")((calls.sum, text(df), text(df), calls.sum, text(sums.map(Point.tupled).toDS().map(_.y))))
    show("rows")(spark.createDataFrame(df.rdd.map(row => Row(row.getInt(1).toLong)), spark.range(1).schema))
    show("JSON")(spark.read.json(sc.parallelize(Seq("""{"a": 1}""", """{"b": "x"}"""))))
    val factor = sc.broadcast((1 to 100000).toArray)
    calls.reset()
    spark.udf.register("scaled", (i: Int) => { calls.add(1); factor.value(i) })
    show("shared")((text(spark.sql("SELECT sum(scaled(int(id))) FROM range(1000)")), calls.sum))
    sc.setLocalProperty("shift", "late")
    show("property")(spark.range(1).map(_ => TaskContext.get().getLocalProperty("shift")))
  }

  def libraries(spark: SparkSession, directory: String): Unit = {
    import spark.implicits._
    val sc = spark.sparkContext
    val ring = Graph.fromEdgeTuples(sc.parallelize((0L until 12).map(i => (i, i / 4 * 4 + (i + 1) % 4)), 3), 0)
    show("GraphX")(ring.connectedComponents().vertices.toDF())
    val points = sc.parallelize(Seq(0.0, 2.0, 100.0, 102.0), 2).map(org.apache.spark.mllib.linalg.Vectors.dense(_))
    KMeans.train(points, 2, 3, "k-means||", 1).save(sc, s"$directory/model")
    show("MLlib")(KMeansModel.load(sc, s"$directory/model").clusterCenters.map(_(0)).sorted)
  }

  def encoders(spark: SparkSession): Unit = {
    import spark.implicits._
    show("value classes")(Seq(Shelved(Sku(1), Label("a"), Seq(Sku(2)))).toDS().map(s => s.copy(sku = Sku(s.sku.number + s.others.head.number))))
    val rack = new Rack
    rack.holder.content = "nails"
    show("generic bean")(spark.createDataset(Seq(rack))(Encoders.bean(classOf[Rack])).map(identity[Rack] _)(Encoders.bean(classOf[Rack])).head().holder.content)
    val featured = Seq(Featured(1, Vectors.dense(1, 2)), Featured(2, Vectors.sparse(3, Seq(1 -> 5.0))), Featured(3, null)).toDS()
    show("vectors")((text(featured.toDF()), text(featured.map(f => f.copy(id = -f.id))), text(featured.select(udf((v: Vector) => Option(v).map(_.size)).apply($"features")))))
    val firsts = new Aggregator[Option[(Int, Int)], Int, Int] {
      def zero = 0
      def reduce(sum: Int, pair: Option[(Int, Int)]) = sum + pair.fold(100)(_._1)
      def merge(a: Int, b: Int) = a + b
      def finish(sum: Int) = sum
      def bufferEncoder = Encoders.scalaInt
      def outputEncoder = Encoders.scalaInt
    }
    show("options")((1 to 5).toDS().groupByKey(_ % 2).mapValues(i => Option.when(i > 1)((i, i))).agg(firsts.toColumn))
    show("strings")(Seq("a", "bb", "ac").toDS().groupByKey(_.take(1)).mapValues(_ + "!").reduceGroups(Seq(_, _).max))
    val schema = CatalystSqlParser.parseTableSchema("n BIGINT")
    show("Catalyst")(spark.range(2).map(i => Row(i))(Encoders.row(schema)))
    show("ExpressionEncoder")(spark.range(2).map(i => Row(i))(ExpressionEncoder(schema)))
  }

  def rewrites(spark: SparkSession): Unit = {
    import spark.implicits._
    val lists = spark.range(0, 9000, 1, 2).selectExpr("id", "if(id % 7 = 0, NULL, slice(array(id, NULL, 0L, id + 1), 1, int(id % 5))) xs")
    val (plus, odd) = (udf((a: Long, b: Long) => a + b), udf((a: Long) => a % 2 == 1))
    val inverse = udf((a: Long) => 1000 / a)
    def digest(column: Column) = text(lists.select(sum(hash($"id", column))))
    show("lambdas")(Seq(
      digest(transform($"xs", x => plus(x, $"id"))), digest(transform($"xs", (x, i) => plus(plus(x, i), lit(1)) * 2)),
      digest(filter($"xs", odd(_))), digest(exists($"xs", odd(_))), digest(forall($"xs", odd(_))),
      digest(transform($"xs", x => when(x =!= 0, inverse(x)))),
      digest(when($"id" % 2 === 0, transform($"xs", x => transform($"xs", y => when(x > 0 && y > 0, inverse(x * y))))))))
    val merges = spark.sparkContext.longAccumulator
    val mean = new Aggregator[Long, (Long, Long), Double] {
      def zero = (0L, 0L)
      def reduce(b: (Long, Long), n: Long) = (b._1 + n, b._2 + 1)
      def merge(a: (Long, Long), b: (Long, Long)) = { merges.add(1); (a._1 + b._1, a._2 + b._2) }
      def finish(b: (Long, Long)) = b._1.toDouble / b._2
      def bufferEncoder = Encoders.tuple(Encoders.scalaLong, Encoders.scalaLong)
      def outputEncoder = Encoders.scalaDouble
    }
    val numbers = spark.range(0, 100000, 1, 4)
    show("partial")((text(numbers.groupBy(when($"id" % 3 > 0, $"id" % 3)).agg(udaf(mean).apply($"id"), count("*"))), merges.sum > 0))
    show("many groups")(numbers.groupBy($"id" % 70000).agg(udaf(mean).apply($"id") as "m").select(sum("m")))
  }

  def listeners(spark: SparkSession, directory: String): Unit = {
    val (sc, actions, ended) = (spark.sparkContext, new ConcurrentLinkedQueue[String], new CountDownLatch(4))
    var (written, group) = (0L, "")
    sc.addSparkListener(new SparkListener {
      override def onJobStart(job: SparkListenerJobStart): Unit = group = job.properties.getProperty("spark.jobGroup.id", group)
      override def onTaskEnd(task: SparkListenerTaskEnd): Unit = if (task.taskMetrics != null) written += task.taskMetrics.outputMetrics.recordsWritten
      override def onApplicationEnd(end: SparkListenerApplicationEnd): Unit = show("at the end")((written, group))
    })
    spark.listenerManager.register(new QueryExecutionListener {
      def onSuccess(name: String, query: QueryExecution, ns: Long): Unit = { actions.add(name.replace("save", "command")); ended.countDown() }
      def onFailure(name: String, query: QueryExecution, error: Exception): Unit = { actions.add(s"$name fails"); ended.countDown() }
    })
    sc.setJobGroup("nightly", "the listeners' jobs")
    spark.range(77).write.parquet(s"$directory/listened")
    spark.range(3).count()
    spark.range(3).head()
    Try(spark.range(3).selectExpr("1 DIV id").collect())
    ended.await(1, TimeUnit.MINUTES)
    show("queries")(actions.asScala.toSeq)
    show("tracker")(sc.statusTracker.getJobIdsForGroup("nightly").nonEmpty)
    spark.conf.set("shop.zone", "west")
    show("internals")((spark.sessionState.newHadoopConf().get("shop.zone"), spark.sessionState.conf.numShufflePartitions, spark.range(1).queryExecution.toString.contains("Physical Plan")))
  }

  def main(args: Array[String]): Unit = {
    val spark = session()
    analysis(spark, args(0))
    bridges(spark)
    libraries(spark, args(0))
    encoders(spark)
    rewrites(spark)
    listeners(spark, args(0))
    spark.stop()
  }
}
