import java.io.File

import org.apache.spark.{SparkConf, SparkContext, SparkEnv, TaskContext}
import org.apache.spark.storage.StorageLevel

/** RDDs under losses and in little memory. Each argument names a step. */
object RddFaults {
  /** Kills this task's JVM or its executor, unless a task has done so under that mark. */
  def killOnce(mark: File, ofExecutor: Boolean): Unit = if (mark.mkdir()) {
    val jvm = ProcessHandle.current
    new ProcessBuilder("sh", "-c", s"kill -9 ${(if (ofExecutor) jvm.parent.get else jvm).pid}").start()
    Thread.sleep(60000)
  }

  /** One loss in the middle of a map task, and one when the shuffle and the cache are complete. */
  def losses(sc: SparkContext, name: String): Any = {
    val (ofExecutor, first, second) = (name == "executor", new File(s"$name 1").getAbsoluteFile, new File(s"$name 2").getAbsoluteFile)
    val (mapped, seen, offset) = (sc.longAccumulator, sc.longAccumulator, sc.broadcast(Array.fill(1 << 20)(1L)))
    val pairs = sc.parallelize(0 until 200000, 8).map { i =>
      mapped.add(1)
      if (i == 140000) killOnce(first, ofExecutor)
      (i % 1000, i + offset.value(i))
    }
    val sums = pairs.reduceByKey(_ + _, 6).cache()
    val keys = sums.count()
    val calls = mapped.sum
    sums.foreach { case (key, _) =>
      seen.add(1)
      if (key == 503) killOnce(second, ofExecutor)
    }
    (keys, calls, seen.sum, sums.values.reduce(_ + _))
  }

  /** The loss comes when the lineage is longer than the engine keeps. */
  def chain(sc: SparkContext): Any = {
    val mark = new File("chain").getAbsoluteFile
    val last = (1 to 60).foldLeft(sc.parallelize(0 until 100, 4).map((_, 0L))) { (pairs, round) =>
      pairs.map { case (key, n) => ((key + 1) % 100, n + key) }.reduceByKey(_ + _, 4)
    }
    last.count()
    last.map { pair => if (TaskContext.getPartitionId() == 2) killOnce(mark, true); pair._2 }.reduce(_ + _)
  }

  /** As objects, the pairs are several times a heap of 256 MiB. */
  def spill(sc: SparkContext): Any = {
    val pairs = sc.range(0, 3000000, 1, 2).map(i => (f"${i * 7919 % 3000000}%060d", i)).persist(StorageLevel.MEMORY_AND_DISK)
    val misplaced = pairs.sortByKey(true, 2).keys.zipWithIndex().filter(pair => pair._1.toLong != pair._2).count()
    (misplaced, pairs.groupByKey(2).map(_._2.sum).reduce(_ + _))
  }

  def main(steps: Array[String]): Unit = {
    val sc = new SparkContext(new SparkConf())
    for (name <- steps) println(name + ": " + (name match {
      case "jvm" | "executor" => losses(sc, name)
      case "chain" => chain(sc)
      case "spill" => spill(sc)
      case "spread" => sc.parallelize(1 to 64, 64).map { _ => Thread.sleep(200); SparkEnv.get.executorId }.distinct().count()
    }))
    sc.stop()
  }
}
