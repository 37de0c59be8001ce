import io.delta.exceptions.ConcurrentAppendException
import io.delta.tables.DeltaTable
import org.apache.spark.sql.functions._
import org.apache.spark.sql.types._

import scala.jdk.CollectionConverters._
import scala.util.Try

/** Delta Lake's own API. It is compiled against delta-spark. */
object DeltaTables {
  import Cases._

  def main(args: Array[String]): Unit = {
    val spark = session()
    import spark.implicits._
    val path = s"${args(0)}/stock"
    show("before")((DeltaTable.isDeltaTable(path), condition(DeltaTable.forPath(path))))
    val twice = DeltaTable.columnBuilder("twice").dataType(LongType).generatedAlwaysAs("id * 2").comment("é").build()
    val table = DeltaTable.createIfNotExists(spark).location(path).addColumn("id", "BIGINT", false).addColumn("kind", StringType)
      .addColumn(twice).partitionedBy("kind").property("team", "a").comment("stock").execute()
    spark.range(6).select($"id", lit("a") as "kind").write.format("delta").mode("append").save(path)
    show("created")((text(table.toDF), table.toDF.schema("twice").getComment(), text(table.detail().select("description", "partitionColumns"))))
    table.delete("id = 0")
    table.update($"id" === 1, Map("kind" -> lit("b")))
    table.updateExpr("id = 2", Map("kind" -> "'c'").asJava)
    val source = Seq((3L, "gone"), (4L, "d"), (9L, "new")).toDF("id", "kind")
    val merged = table.as("t").merge(source.as("s"), table.toDF("id") === source("id"))
      .whenMatched("s.kind = 'gone'").delete()
      .whenMatched().updateExpr(Map("kind" -> "s.kind"))
      .whenNotMatched().insert(Map("id" -> $"s.id", "kind" -> source("kind")))
      .whenNotMatchedBySource("t.id = 5").update(Map("kind" -> lit("old")))
      .execute()
    show("changed")((text(merged), text(merged), text(table.toDF), text(table.history(3).select("version", "operation"))))
    table.optimize().where("kind = 'a'").executeZOrderBy("id")
    val copy = table.cloneAtVersion(1, s"${args(0)}/copy", true)
    table.restoreToVersion(2)
    table.vacuum()
    show("restored")((copy.toDF.count(), table.toDF.count(), DeltaTable.isDeltaTable(spark, path)))
    val numbered = DeltaTable.createOrReplace().tableName("numbered").addColumn("x", "INT")
      .addColumn(DeltaTable.columnBuilder("n").dataType("BIGINT").generatedAlwaysAsIdentity(10, 5).build()).execute()
    numbered.as("t").merge(Seq((1, "more")).toDF("x", "y").as("s"), "t.x = s.x").withSchemaEvolution().whenNotMatched().insertExpr(Map("x" -> "s.x", "y" -> "s.y")).execute()
    show("identity")(DeltaTable.forName("numbered").toDF)
    spark.range(2).withColumn("p", $"id").write.partitionBy("p").parquet(s"${args(0)}/plain")
    show("converted")(DeltaTable.convertToDelta(spark, s"parquet.`${args(0)}/plain`", "p BIGINT").toDF)
    show("conflict")(conflict(table, path, args(0)))
    spark.stop()
  }

  def condition(action: => Any): String = Try(action).failed.get.asInstanceOf[org.apache.spark.SparkThrowable].getCondition

  /** An append commits while an update reads. */
  def conflict(table: DeltaTable, path: String, directory: String): String = {
    val (reads, appended) = (new java.io.File(directory, "reads"), new java.io.File(directory, "appended"))
    def await(file: java.io.File): Unit = (1 to 6000).find { _ => file.exists || { Thread.sleep(10); false } }
    val spark = table.toDF.sparkSession
    val other = new Thread(() => {
      await(reads)
      spark.sql(s"INSERT INTO delta.`$path` VALUES (20, 'a', 40)")
      appended.mkdir()
    })
    other.start()
    val slow = udf { (kind: String) =>
      reads.mkdir()
      (1 to 6000).find { _ => appended.exists || { Thread.sleep(10); false } }
      kind + "!"
    }
    try { table.update(col("id") === 4, Map("kind" -> slow(col("kind")))); "none" }
    catch { case _: ConcurrentAppendException => "an append" }
  }
}
