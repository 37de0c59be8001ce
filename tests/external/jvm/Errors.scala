import org.apache.spark.{SparkException, SparkThrowable}
import org.apache.spark.sql.AnalysisException
import org.apache.spark.sql.functions._

/** Errors reach a program as Spark's exceptions, and those of functions with their stacks. */
object Errors {
  import Cases._

  def deepInside(i: Long): Long = if (i == 70000) throw new IllegalStateException("bad row", new java.io.IOException("why")) else i

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    for (sql <- Seq("SELECT * FROM nope", "SELEC 1", "SELECT 1 / 0", "SELECT CAST('x' AS INT)", "SELECT nope FROM range(1)",
        "SELECT 2147483647 + 1", "SELECT array(1)[3]", "SELECT nope(1)", "SELECT abs(1, 2)", "SELECT id, count(*) FROM range(1)",
        "SELECT to_date('x', 'yyyy')", "SELECT raise_error('é')", "SELECT * FROM range(1) WHERE id", "USE nope",
        "SELECT * FROM parquet.`/no/such/path`", "SELECT 1 UNION SELECT 1, 2", "SELECT map(1, 2, 1, 3)"))
      try spark.sql(sql).collect() catch {
        case e: Exception with SparkThrowable =>
          println(s"$sql: ${e.getCondition} ${e.getSqlState} ${e.isInstanceOf[AnalysisException]} ${e.isInstanceOf[RuntimeException]}")
      }
    val numbers = spark.range(0, 100000, 1, 2)
    val words = Seq("SparkException", "IllegalStateException", "bad row", "IOException", "why", "deepInside(Errors.scala:")
    fails("scalar", words :+ "FAILED_EXECUTE_UDF": _*)(numbers.select(sum(udf(deepInside _).apply($"id"))))
    fails("map", words: _*)(numbers.map(deepInside(_)).count())
    fails("groups", words: _*)(numbers.groupByKey(_ % 2).mapGroups((_, all) => all.map(deepInside(_)).sum))
    fails("not serializable", "NotSerializableException")({ val o = new Object; numbers.map(_ => o.hashCode) })
    show("goes on")(numbers.map(_ + 1).agg(sum("value")))
    throw new SparkException("the end")
  }
}
