import com.amazon.deequ.{VerificationResult, VerificationSuite}
import com.amazon.deequ.analyzers._
import com.amazon.deequ.analyzers.runners.{AnalysisRunner, AnalyzerContext}
import com.amazon.deequ.checks.{Check, CheckLevel}
import com.amazon.deequ.comparison.{DataSynchronization, ReferentialIntegrity}
import com.amazon.deequ.constraints.ConstrainableDataTypes
import com.amazon.deequ.metrics.Metric
import com.amazon.deequ.profiles.ColumnProfilerRunner
import com.amazon.deequ.schema.{RowLevelSchema, RowLevelSchemaValidator}

import Cases._
import Library._

/** Each analyzer alone, with the others and from stored states; checks; and Deequ's own examples. */
object Deequ {
  val some = Some("id % 3 = 0")
  val analyzers = Seq[Analyzer[_, Metric[_]]](
    Size(), Size(some), ColumnCount(), Completeness("word"), Completeness("word", some), Compliance("big", "price > 50"),
    PatternMatch("mail", Patterns.EMAIL), Minimum("price"), Maximum("n"), Mean("price", some), Sum("n"),
    MinLength("word"), MaxLength("mail"), StandardDeviation("price"), StandardDeviation("n", some), Correlation("n", "price"),
    ApproxCountDistinct("word"), ApproxCountDistinct("id", some), ApproxQuantile("n", 0.5), ApproxQuantiles("n", Seq(0.1, 0.9)),
    ExactQuantile("price", 0.3), DataType("mixed"), DataType("n"), Histogram("word"), Entropy("word"), CountDistinct("n"),
    Distinctness(Seq("word", "n")), Uniqueness("price"), UniqueValueRatio("price"), MutualInformation("word", "n"),
    KLLSketch("n", Some(KLLParameters(2048, 0.64, 4))))

  def values(metric: Metric[_]): Any = metric.value.map(_ => metric.flatten().map(m => m.name -> m.value.get).sorted).get

  def main(args: Array[String]): Unit = {
    val spark = session()
    val data = spark.range(0, 600, 1, 3).selectExpr(
      "id", "int(id % 7) AS n", "double(id * 37 % 411) / 4 AS price", "nullif(repeat('w', id % 5), '') AS word",
      "if(id % 4 = 0, 'none', 'a' || id || '@example.com') AS mail", "elt(int(id % 5) + 1, '1', '2.5', 'true', 'x', NULL) AS mixed")
    lazy val together = AnalysisRunner.onData(data).addAnalyzers(analyzers).run()
    val halves = Seq("id < 250", "id >= 250").zipWithIndex.map { case (condition, i) =>
      val states = HdfsStateProvider(spark, s"${args(0)}/states$i")
      (data.where(condition), states)
    }
    for (analyzer <- analyzers) {
      run(s"$analyzer")(values(analyzer.calculate(data)))
      run(s"$analyzer together")(values(together.metricMap(analyzer)))
    }
    for (analyzer <- analyzers if !s"$analyzer".matches("(ColumnCount|ApproxQuantiles|ExactQuantile|KLL).*"))
      run(s"$analyzer merged") {
        halves.foreach { case (half, states) => analyzer.calculate(half, saveStatesWith = Some(states)) }
        values(AnalysisRunner.runOnAggregatedStates(data.schema, Analysis(Seq(analyzer)), halves.map(_._2)).metricMap(analyzer))
      }
    val check = Check(CheckLevel.Error, "all").hasSize(_ == 600).isComplete("word").isUnique("id").isNonNegative("price")
      .containsEmail("mail").hasDataType("mixed", ConstrainableDataTypes.Numeric).isContainedIn("word", Array("w", "ww"))
      .isLessThan("n", "price").hasApproxQuantile("n", 0.5, _ == 3).hasMax("n", _ < 5).where("id < 5")
    lazy val result = VerificationSuite().onData(data).addCheck(check).run()
    run("ratio")(values(RatioOfSums("price", "price", some).calculate(data)))
    run("checks")(VerificationResult.checkResultsAsDataFrame(spark, result))
    run("rows")(VerificationResult.rowLevelResultsAsDataFrame(spark, result, data).where("id < 12"))
    run("metrics")(AnalyzerContext.successMetricsAsDataFrame(spark, together).count())
    run("profiles")(ColumnProfilerRunner().onData(data).run().profiles.map { case (name, p) =>
      name -> (p.completeness, p.approximateNumDistinctValues, p.dataType, p.typeCounts)
    })
    run("schema") {
      val schema = RowLevelSchema().withIntColumn("mixed", isNullable = false).withStringColumn("word", maxLength = Some(2))
      val found = RowLevelSchemaValidator.validate(data, schema)
      (found.numValidRows, found.numInvalidRows)
    }
    run("integrity")(ReferentialIntegrity.subsetCheck(data, Seq("n"), data.where("n < 5"), Seq("n"), _ > 0.9))
    run("synchronization")(DataSynchronization.columnMatch(data, data.na.fill("w"), Map("id" -> "id"), _ > 0.9))
    data.createOrReplaceTempView("data")
    run("SQL")(values(CustomSql("SELECT count(word) FROM data").calculate(data)))
    spark.stop()
    val examples = "AnomalyDetection Basic ConstraintSuggestion DataProfiling IncrementalMetrics KLLCheck KLL " +
      "MetricsRepository UpdateMetricsOnPartitionedData"
    examples.split(' ').foreach(name => example(s"com.amazon.deequ.examples.${name}Example"))
  }
}
