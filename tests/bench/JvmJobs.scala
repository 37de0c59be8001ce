import java.nio.file.{Files, Paths}

import org.apache.spark.sql.SparkSession
import org.apache.spark.sql.functions._

case class Line(l_orderkey: Long, l_returnflag: String, l_comment: String)

/** The jobs of bench_jvm.py. Arguments: the job, the directory of TPC-H's tables, and its queries' files. */
object JvmJobs {
  def step(name: String)(answer: => Any): Unit = {
    val start = System.nanoTime()
    val text = answer.toString
    println(s"$name\t${(System.nanoTime() - start) / 1e9}\t$text")
  }

  def tpch(spark: SparkSession, tables: String, files: Seq[String]): Unit = {
    for (name <- "customer lineitem nation orders part partsupp region supplier".split(" "))
      spark.read.parquet(s"$tables/$name.parquet").createOrReplaceTempView(name)
    val queries = files.map(file => Files.readString(Paths.get(file)).split(";").filter(_.trim.nonEmpty))
    for (name <- Seq("TPC-H, first pass", "TPC-H, second pass"))
      step(name)(queries.map(_.map(spark.sql(_).collect().length).sum))
  }

  def functions(spark: SparkSession, tables: String): Unit = {
    import spark.implicits._
    val numbers = spark.range(10000000)
    val lines = spark.read.parquet(s"$tables/lineitem.parquet").select("l_orderkey", "l_returnflag", "l_comment").as[Line]
    val (next, upper) = (udf((x: Long) => x * 3 + 1), udf((s: String) => s.toUpperCase))
    def repeated(name: String)(answer: => Any): Unit = (1 to 4).foreach(i => step(if (i == 1) s"$name, first" else name)(answer))
    repeated("UDF of a number")(numbers.select(sum(next($"id"))).head())
    repeated("UDF of a string")(numbers.select(max(upper(concat(lit("key-"), $"id")))).head())
    repeated("map")(lines.map(l => (l.l_orderkey, l.l_comment.length)).agg(sum("_2")).head())
    repeated("mapGroups")(lines.groupByKey(_.l_orderkey).mapGroups((_, all) => all.size).agg(max("value")).head())
  }

  def main(args: Array[String]): Unit = {
    val spark = SparkSession.builder().getOrCreate()
    args(0) match {
      case "first" => println(spark.range(1000).groupBy(col("id") % 3).count().collect().length)
      case "tpch" => tpch(spark, args(1), args.toSeq.drop(2))
      case "functions" => functions(spark, args(1))
    }
  }
}
