import java.lang.reflect.Method
import java.nio.file.{Files, Paths}

import scala.jdk.CollectionConverters._
import scala.util.Try

import org.apache.spark.sql.{functions, Column, DataFrame}
import org.apache.spark.sql.expressions.Window

import Cases._

/** Every method of `functions` whose arguments can be guessed. Scala's calls differ from Python's and from SQL.
 * The first run in a directory records the calls that work, and a later one makes only those. */
object Functions {
  val constants = Map(
    "s" -> "'10'", "i" -> "2", "d" -> "0.5D", "b" -> "true", "t" -> "TIMESTAMP '2024-01-31 01:02:03'", "xs" -> "array(2, 1)",
    "m" -> "map('10', 2)", "bin" -> "X'3130'", "json" -> "'{\"a\": 1}'", "v" -> "parse_json('{\"a\": 1}')")
  val firsts = constants.keys.toSeq.sorted
  val others = Seq("i", "s", "d", "xs", "t")
  /** Their results depend on the run, or on the engine. */
  val varying = ("rand.*|uniform|uuid|shuffle|now|curdate|current_.*|localtimestamp|session_user|user|version|unix_timestamp" +
    "|aes_encrypt|input_file.*|monotonically.*|spark_partition_id|count_min_sketch|kll_.*|sleep|collect_union").r
  /** sparkc refuses them: nanosecond timestamps, XML of a variant, and like Spark 4.2 a correlation of constants.
   * With an invalid unit or gap, Spark returns nothing, and does not see that another argument is invalid too. */
  val refused = "timestamp_nanos|to_xml|corr|(date_)?trunc|session_window".r

  def argument(kind: Class[_], position: Int, first: String, other: String): Option[Any] = {
    val column = if (position == 0) functions.col(first) else functions.expr(constants(other))
    Map[Class[_], Any](
      classOf[Column] -> column, classOf[Seq[_]] -> Seq(column, column), classOf[Object] -> 2, classOf[Int] -> 1, classOf[Long] -> 1L,
      classOf[Double] -> 0.1, classOf[Boolean] -> true, classOf[String] -> (if (position == 0) first else "UTC")).get(kind)
  }

  def calls(method: Method): Iterator[(String, Column)] = for {
    first <- firsts.iterator
    other <- if (method.getParameterTypes.drop(1).contains(classOf[Column])) others else others.take(1)
    all = method.getParameterTypes.zipWithIndex.flatMap { case (kind, at) => argument(kind, at, first, other) }
    if all.length == method.getParameterCount
    call <- Try(method.invoke(functions, all.map(_.asInstanceOf[AnyRef]): _*).asInstanceOf[Column]).toOption
  } yield (s"$first $other", call)

  def result(rows: DataFrame, call: Column): Option[String] =
    Try(rows.select(call)).orElse(Try(rows.select(call.over(Window.orderBy("id"))))).map { df =>
      df.schema.map(_.dataType.catalogString).mkString + " " + text(df.toDF(df.columns.indices.map("c" + _): _*).selectExpr("string(struct(*))"))
    }.toOption

  def main(args: Array[String]): Unit = {
    val spark = session()
    spark.conf.set("spark.sql.codegen.factoryMode", "NO_CODEGEN")
    spark.conf.set("spark.sql.codegen.wholeStage", "false")
    val rows = spark.range(0, 2, 1, 1).selectExpr("id" +: constants.map { case (name, sql) => s"$sql AS $name" }.toSeq: _*)
    val methods = functions.getClass.getMethods.filter(m => m.getReturnType == classOf[Column] && !varying.matches(m.getName) && !refused.matches(m.getName))
    val record = Paths.get(args(0), "calls")
    val recorded = Try(Files.readAllLines(record).asScala.toSet).toOption
    val named = methods.map(m => m.getName + m.getParameterTypes.map(_.getSimpleName).mkString("(", ", ", ")") -> m)
    val results = named.sortBy(_._1).flatMap { case (name, method) =>
      val tried = calls(method).map { case (given, call) => s"$name $given" -> call }.filter(call => recorded.forall(_(call._1)))
      tried.flatMap { case (given, call) => result(rows, call).map(given -> _) }.nextOption()
    }
    results.foreach { case (given, value) => println(s"$given: $value") }
    Files.write(record, results.map(_._1).toSeq.asJava)
    spark.stop()
  }
}
