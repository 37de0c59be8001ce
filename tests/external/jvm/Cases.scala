import org.apache.spark.SparkThrowable
import org.apache.spark.sql.{Dataset, Row, SparkSession}

/** What the programs share. Each prints one line for each case, which must be Spark's. */
object Cases {
  def session(): SparkSession = {
    val spark = SparkSession.builder().config("spark.sql.shuffle.partitions", 4).getOrCreate()
    spark.sparkContext.setLogLevel("OFF")
    spark
  }

  def text(value: Any): String = value match {
    case null => "null"
    case d: Dataset[_] => d.collect().asInstanceOf[Array[_]].toSeq.map(text).sorted.mkString(" ")
    case r: Row => r.toSeq.map(text).mkString("{", ",", "}")
    case m: collection.Map[_, _] => m.toSeq.map(text).sorted.mkString("<", ",", ">")
    case s: collection.Seq[_] => s.map(text).mkString("[", ",", "]")
    case a: Array[_] => text(a.toSeq)
    case p: Product if p.productArity > 0 => p.productIterator.map(text).mkString("(", ",", ")")
    case other => other.toString
  }

  def causes(error: Throwable): Seq[Throwable] =
    Iterator.iterate(error)(_.getCause).takeWhile(_ != null).toSeq

  def show(name: String)(value: => Any): Unit = println(name + ": " + (try text(value) catch {
    case e: Exception with SparkThrowable => "fails with " + e.getCondition + { e.printStackTrace(); "" }
  }))

  /** The two wrap a function's exception differently, so only its words are compared. */
  def fails(name: String, words: String*)(value: => Any): Unit = println(name + ": " + (try text(value) catch {
    case e: Exception =>
      val all = causes(e).map(c => c.toString + c.getStackTrace.mkString).mkString
      if (words.forall(all.contains)) "fails as expected" else "fails with " + all.take(2000)
  }))
}

case class Item(id: Long, name: String, price: Double, tags: Seq[String], stock: Option[Int])
case class Point(x: Int, y: Int)
