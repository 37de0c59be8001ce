import com.github.mrpowers.spark.fast.tests._
import org.apache.spark.sql.DataFrame
import org.apache.spark.sql.functions.col

import Cases._
import Library._

/** Each assertion of spark-fast-tests on equal DataFrames and on each kind of difference, with its message. */
object FastTests extends DataFrameComparer with ColumnComparer with RDDComparer {
  def verdict(assertion: => Unit): String = try { assertion; "passes" } catch {
    case e: Exception if e.getClass.getName.startsWith("com.github.mrpowers") => e.toString.replaceAll("\u001b\\[[0-9;]*m", "")
  }

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    val items = Seq(Item(1, "a", 1.5, Seq("x"), Some(1)), Item(2, null, 2.5, Nil, None), Item(3, "c", 0.1, Seq("y", "z"), Some(0)))
    val df = items.toDF()
    val others = Seq[(String, DataFrame)](
      "equal" -> items.toDF(), "reversed" -> items.reverse.toDF(), "shorter" -> items.init.toDF(),
      "near" -> df.withColumn("price", col("price") + 0.001), "far" -> df.na.fill("b"), "renamed" -> df.withColumnRenamed("id", "key"),
      "reordered" -> df.select(df.columns.reverse.map(col).toSeq: _*), "retyped" -> df.withColumn("id", col("id").cast("int")),
      "from an RDD" -> spark.createDataFrame(spark.sparkContext.parallelize(df.collect().toSeq, 2), df.schema))
    for ((name, other) <- others; isStrict <- Seq(true, false)) {
      def on(assertion: String)(body: => Unit): Unit = run(s"$assertion $name $isStrict")(verdict(body))
      on("small")(assertSmallDataFrameEquality(df, other, !isStrict, orderedComparison = isStrict, ignoreColumnOrder = !isStrict))
      on("large")(assertLargeDataFrameEquality(df, other, !isStrict, orderedComparison = isStrict, ignoreColumnOrder = !isStrict))
      on("approximate")(assertApproximateDataFrameEquality(df, other, 0.01, orderedComparison = isStrict))
      on("approximate small")(assertApproximateSmallDataFrameEquality(df, other, 0.01, ignoreColumnNames = !isStrict))
    }
    for (other <- Seq(items, items.map(_.copy(name = "b")))) {
      val name = other.head.name
      run(s"Dataset $name")(verdict(assertSmallDatasetEquality(items.toDS(), other.toDS())))
      run(s"large Dataset $name")(verdict(assertLargeDatasetEquality(items.toDS(), other.toDS())))
      run(s"RDD $name")(verdict(assertSmallRDDEquality(items.toDS().rdd, other.toDS().rdd)))
    }
    val pairs = df.selectExpr("*", "price + 0.001 AS near", "binary(name) AS bytes", "binary('a') AS a")
    for (other <- Seq("price", "near")) {
      run(s"columns $other")(verdict(assertColumnEquality(pairs, "price", other)))
      run(s"columns in SQL $other")(verdict(assertColEquality(pairs, "price", other)))
      run(s"doubles $other")(verdict(assertDoubleTypeColumnEquality(pairs, "price", other, 0.0001)))
    }
    run("bytes")(verdict(assertBinaryTypeColumnEquality(pairs.na.drop(), "bytes", "a")))
    spark.stop()
  }
}
