import org.apache.spark._
import org.apache.spark.mllib.rdd.RDDFunctions._
import org.apache.spark.rdd.RDD
import org.apache.spark.storage.StorageLevel
import org.apache.spark.util.AccumulatorV2

import scala.concurrent.Await
import scala.concurrent.duration._
import scala.util.Try

/** The operations of RDDs, with their partitions, caches and accumulators. */
object Rdds {
  import Cases._

  class Opaque(val n: Int)
  class Refused(val code: Int) extends RuntimeException("refused")

  class Longest extends AccumulatorV2[String, String] {
    var value = ""
    def isZero = value.isEmpty
    def copy() = { val other = new Longest; other.value = value; other }
    def reset(): Unit = value = ""
    def add(word: String): Unit = if (word.length > value.length) value = word
    def merge(other: AccumulatorV2[String, String]): Unit = add(other.value)
  }

  class Backwards(parent: RDD[Int]) extends RDD[Int](parent.context, Seq(new NarrowDependency(parent) {
    def getParents(part: Int) = Seq(rdd.getNumPartitions - 1 - part)
  })) {
    def getPartitions: Array[Partition] = parent.partitions.reverse.zipWithIndex.map { case (p, i) => Mirror(i, p) }
    def compute(part: Partition, task: TaskContext) = firstParent[Int].iterator(part.asInstanceOf[Mirror].of, task)
  }
  case class Mirror(index: Int, of: Partition) extends Partition

  def parts[T](rdd: RDD[T]): Any = rdd.mapPartitions(all => Iterator(all.map(text).toList)).collect()
  def sorted[T](rdd: RDD[T]): Any = rdd.mapPartitions(all => Iterator(all.map(text).toList.sorted)).collect()

  def narrow(sc: SparkContext): Unit = {
    val numbers = sc.parallelize(1 to 10, 3)
    show("partitions")(parts(numbers.union(sc.emptyRDD[Int]).union(sc.parallelize(Seq(0), 2))))
    show("zip")(parts(numbers.zip(numbers.map(-_)).zipWithUniqueId()))
    show("sample")((numbers.sample(false, 0.5, 7).collect(), numbers.takeSample(true, 4, 1), numbers.randomSplit(Array(1, 1), 3).map(_.collect())))
    show("actions")((numbers.fold(0)(_ + _), numbers.take(5), numbers.top(2), numbers.stats().variance, numbers.histogram(2), numbers.toLocalIterator.toList))
    show("empty")((sc.emptyRDD[Int].count(), sc.emptyRDD[(Int, Int)].reduceByKey(_ + _, 2).collect(), Try(sc.emptyRDD[Int].reduce(_ + _)).isFailure))
    show("pipe")(numbers.pipe("sed s/1/x/").collect())
    show("chosen")(sc.runJob(numbers, (all: Iterator[Int]) => all.sum, Seq(2, 0, 2)))
    show("context")(numbers.mapPartitions(_ => Iterator((TaskContext.getPartitionId(), TaskContext.get().numPartitions()))).collect())
    show("many")(sc.range(0, 100000, 1, 1500).map(i => (i % 700, i)).reduceByKey(_ + _, 700).mapPartitionsWithIndex((i, all) => all.map(_._2 * i)).sum())
    show("large")(sc.parallelize((1 to 300000).map("word " + _), 4).map(_.length).sum())
    show("async")((Await.result(numbers.countAsync(), 5.minutes), Await.result(numbers.takeAsync(4), 5.minutes), numbers.countApprox(300000).getFinalValue().mean))
  }

  def shuffles(sc: SparkContext): Unit = {
    val pairs = sc.parallelize(1 to 20, 4).map(i => (i % 5, i))
    val names = sc.parallelize(Seq(1 -> "é", 3 -> null, 3 -> ("\ud83d\ude00" + 0xd800.toChar), 9 -> ""), 2)
    show("combine")((sorted(pairs.reduceByKey(_ + _, 3)), sorted(pairs.aggregateByKey(List[Int](), 2)(_ :+ _, (a, b) => (a ++ b).sorted))))
    show("groups")(sorted(pairs.groupByKey(2).mapValues(_.toList.sorted)))
    show("joins")((sorted(pairs.fullOuterJoin(names.mapValues(s => Option(s).map(_.map(_.toInt))), 2)), sorted(pairs.subtractByKey(names, 2))))
    show("self")({ val sums = pairs.reduceByKey(_ + _, 2); (sorted(sums.join(sums)), sums.cartesian(sums).count(), sorted(sums.union(sums)), sums.lookup(3)) })
    show("sort")((parts(pairs.map(_.swap).sortByKey(false, 3)), parts(pairs.map(_.swap).repartitionAndSortWithinPartitions(new HashPartitioner(3)))))
    show("repartition")((sorted(pairs.values.repartition(3)), sorted(pairs.values.repartition(5).coalesce(2))))
    show("values")(sorted(sc.parallelize(Seq[Any](1.5f, 'c', (), null, Long.MinValue, -0.0, Point(1, 2), (1, (2L, "x")), Array(1, 2), None), 2).repartition(1)))
    show("own dependency")(sorted(new Backwards(pairs.reduceByKey(_ + _, 3).values)))
    show("sliding")(pairs.map(_.swap).sortByKey(true, 9).keys.sliding(5, 4).collect())
    show("probed")({ val wide = sc.parallelize(1 to 90, 3).map(i => (i, i)).sortByKey(true, 30); wide.toLocalIterator.map(_._2).toList == (1 to 90) })
    show("chain")((1 to 60).foldLeft(pairs)((rdd, _) => rdd.map(p => (p._1 + 1, p._2)).reduceByKey(_ + _, 2)).collect().sorted)
  }

  def caches(sc: SparkContext, directory: String): Unit = {
    for (level <- Seq("MEMORY_ONLY", "MEMORY_AND_DISK", "MEMORY_ONLY_SER", "DISK_ONLY")) {
      val calls = sc.longAccumulator
      val rdd = sc.parallelize(1 to 8, 4).map { i => calls.add(1); Point(i, i) }.persist(StorageLevel.fromString(level))
      def after(action: => Any) = (text(action), calls.sum)
      show(level)((after(rdd.first()), after(rdd.count()), after(rdd.zip(rdd).map(_._2.x).sum()), sc.getRDDStorageInfo.map(_.numCachedPartitions), after(rdd.unpersist(true).count())))
    }
    show("not serializable")({ val rdd = sc.parallelize(1 to 4, 2).map(new Opaque(_)).cache(); (rdd.map(_.n).sum(), rdd.unpersist().id > 0) })
    sc.setCheckpointDir(s"$directory/checkpoints")
    for (isLocal <- Seq(false, true)) {
      val sums = sc.parallelize(1 to 9, 3).map(i => (i % 2, i)).reduceByKey(_ + _, 2)
      if (isLocal) sums.localCheckpoint() else sums.checkpoint()
      show("checkpoint")((sums.count(), sums.isCheckpointed, sums.dependencies.head.rdd.getClass.getSimpleName, sorted(sums.join(sums))))
    }
  }

  def shared(sc: SparkContext): Unit = {
    val (calls, longest) = (sc.longAccumulator("calls"), new Longest)
    sc.register(longest)
    val counted = sc.parallelize(Seq("a", "ccc", "bb"), 2).map { word => calls.add(1); longest.add(word); (word, 1) }.reduceByKey(_ + _)
    show("accumulators")((counted.count(), counted.count(), calls.sum, longest.value))
    val table = sc.broadcast((1 to 200000).toArray)
    def lookUp = sc.parallelize(Seq(5, 199999), 2).map(table.value(_)).collect()
    show("broadcast")((lookUp, { table.unpersist(true); lookUp }, { table.destroy(); Try(lookUp).isFailure }))
    val failure = Try(counted.foreach(_ => throw new Refused(7))).failed.get
    show("cause")((failure.getClass.getName, failure.getMessage.startsWith("Job aborted"), failure.getCause.asInstanceOf[Refused].code))
    val opaque = new Opaque(1)
    fails("closure", "Task not serializable", "Opaque")(counted.map(_ => opaque.n).count())
    val slow = sc.parallelize(1 to 2, 2).foreachAsync(_ => while (!TaskContext.get().isInterrupted()) Try(Thread.sleep(10)))
    slow.cancel()
    fails("cancel", "cancelled")(slow.get())
  }

  def main(args: Array[String]): Unit = {
    val conf = new SparkConf().set("spark.default.parallelism", "2")
    val sc = new SparkContext(conf)
    sc.setLogLevel("OFF")
    narrow(sc)
    shuffles(sc)
    caches(sc, args(0))
    shared(sc)
    sc.stop()
    val again = SparkContext.getOrCreate(conf.registerKryoClasses(Array(classOf[Opaque])).set("spark.io.encryption.enabled", "true"))
    val factor = again.broadcast(new Opaque(3))
    show("Kryo")((sc.isStopped, again.parallelize(1 to 5, 2).map(i => new Opaque(i * factor.value.n)).repartition(3).collect().map(_.n).sorted))
  }
}
