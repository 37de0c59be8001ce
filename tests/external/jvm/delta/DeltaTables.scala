import java.nio.file.{Files, Paths}

import io.delta.exceptions.MetadataChangedException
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
    show("changed")((text(merged), text(merged), text(table.toDF.select("*")), text(table.history(3).select("version", "operation"))))
    table.optimize().where("kind = 'a'").executeZOrderBy("id")
    val copy = table.cloneAtVersion(1, s"${args(0)}/copy", true)
    table.restoreToVersion(2)
    Console.withOut(System.err)(table.vacuum())
    show("restored")((copy.toDF.count(), table.toDF.count(), DeltaTable.isDeltaTable(spark, path)))
    val numbered = DeltaTable.createOrReplace().tableName("numbered").addColumn("x", "INT")
      .addColumn(DeltaTable.columnBuilder("n").dataType("BIGINT").generatedAlwaysAsIdentity(10, 5).build()).execute()
    numbered.as("t").merge(Seq((1, "more")).toDF("x", "y").as("s"), "t.x = s.x").withSchemaEvolution().whenNotMatched().insertExpr(Map("x" -> "s.x", "y" -> "s.y")).execute()
    show("identity")(DeltaTable.forName("numbered").toDF)
    spark.range(2).withColumn("p", $"id").write.partitionBy("p").parquet(s"${args(0)}/plain")
    show("converted")(DeltaTable.convertToDelta(spark, s"parquet.`${args(0)}/plain`", "p BIGINT").toDF)
    show("conflict")(conflict(table, path))
    spark.stop()
  }

  def condition(action: => Any): String = Try(action).failed.get.asInstanceOf[org.apache.spark.SparkThrowable].getCondition

  /** Another writer makes a column nullable while an update reads. */
  def conflict(table: DeltaTable, path: String): String = {
    val next = f"$path/_delta_log/${table.history(1).head().getLong(0) + 1}%020d.json"
    val definition = Files.readAllLines(Paths.get(f"$path/_delta_log/${0}%020d.json")).asScala.find(_.startsWith("{\"metaData")).get.replace("false", "true")
    val commits = udf { (kind: String) => Files.writeString(Paths.get(next), definition + "\n"); kind }
    try { table.update(col("id") === 4, Map("kind" -> commits(col("kind")))); "none" }
    catch { case _: MetadataChangedException => "the definition" }
  }
}
