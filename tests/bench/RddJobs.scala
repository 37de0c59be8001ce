import org.apache.spark.graphx.Graph
import org.apache.spark.{SparkConf, SparkContext}

/** The RDD jobs of bench_jvm.py, which are timed from submit to exit. Arguments: the job, and a text file. */
object RddJobs {
  def pi(sc: SparkContext): Any = {
    val each = 100000
    val inside = sc.parallelize(0 until 10, 10).map { slice =>
      val random = new java.util.SplittableRandom(slice)
      (0 until each).count(_ => math.hypot(random.nextDouble(), random.nextDouble()) <= 1)
    }.reduce(_ + _)
    4.0 * inside / (10 * each)
  }

  def wordCount(sc: SparkContext, text: String): Any =
    sc.textFile(text).flatMap(_.split(" ")).map(_ -> 1).reduceByKey(_ + _).map(_.swap).top(5).toList

  def sortByKey(sc: SparkContext, text: String): Any = {
    val sorted = sc.textFile(text).map(line => (line.hashCode * 0x9E3779B97F4A7C15L, line)).sortByKey()
    sorted.mapPartitions { pairs =>
      var (last, n) = (Long.MinValue, 0L)
      for ((key, _) <- pairs) { require(key >= last); last = key; n += 1 }
      Iterator(n)
    }.reduce(_ + _)
  }

  def pageRank(sc: SparkContext): Any = {
    val edges = sc.parallelize(0 until 8, 8).flatMap { slice =>
      val random = new java.util.SplittableRandom(slice)
      Iterator.fill(250000)((random.nextLong(200000), (math.pow(random.nextDouble(), 2) * 200000).toLong))
    }
    Graph.fromEdgeTuples(edges, 0).staticPageRank(10).vertices.map(_.swap).top(3).map(v => (v._2, v._1.round)).toList
  }

  def main(args: Array[String]): Unit = {
    val sc = new SparkContext(new SparkConf().setAppName(args(0)))
    println(args(0) match {
      case "pi" => pi(sc)
      case "word count" => wordCount(sc, args(1))
      case "sort by key" => sortByKey(sc, args(1))
      case "PageRank" => pageRank(sc)
    })
    sc.stop()
  }
}
