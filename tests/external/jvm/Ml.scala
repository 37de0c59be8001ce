import java.nio.file.{Files, Paths}
import org.apache.spark.ml._
import org.apache.spark.ml.classification._
import org.apache.spark.ml.clustering._
import org.apache.spark.ml.evaluation._
import org.apache.spark.ml.feature._
import org.apache.spark.ml.fpm._
import org.apache.spark.ml.functions.{array_to_vector, vector_to_array}
import org.apache.spark.ml.linalg.{Matrices, Matrix, Vector, Vectors}
import org.apache.spark.ml.param.ParamMap
import org.apache.spark.ml.recommendation._
import org.apache.spark.ml.regression._
import org.apache.spark.ml.stat._
import org.apache.spark.ml.tuning._
import org.apache.spark.ml.util._
import org.apache.spark.sql.{DataFrame, Dataset, Row}
import org.apache.spark.sql.api.java.UDF1
import org.apache.spark.sql.functions.{avg, col, typedLit, udf}
import org.apache.spark.sql.streaming.Trigger
import org.apache.spark.sql.types._

/** What the programs of spark.ml share. Of a randomized algorithm, they print only what any seed gives. */
object Ml {
  val spark = Cases.session()
  val point = Vectors.dense(2, 3, 1)
  val data = spark.createDataFrame((0 until 40).map { i =>
    val (a, b, c) = (i * 7 % 11 + 0.5, i * 5 % 13 + 1.0, i % 3 * 1.0)
    val words = Seq("The", "red", "fox", "runs").take(1 + i % 4)
    (i, a, c, Vectors.dense(a, b, c), if (a + b + i % 7 > 15) 1.0 else 0.0, 2 * a + b + i % 7 * 0.37, words.last, words)
  }).toDF("id", "a", "c", "features", "label", "y", "word", "words").coalesce(1).cache()

  private def rounded(value: Any): Any = value match {
    case x: Double => f"${x + 1e-5}%.2f".replace("-0.00", "0.00")
    case v: Vector => rounded(v.toArray)
    case m: Matrix => rounded(m.toArray)
    case d: Dataset[_] => d.toDF().collect().map(row => Cases.text(rounded(row))).sorted
    case r: Row => rounded(r.toSeq)
    case a: Array[_] => rounded(a.toSeq)
    case s: collection.Seq[_] => s.map(rounded)
    case p: Product => rounded(p.productIterator.toSeq)
    case other => other
  }

  def show(name: String)(value: => Any): Unit =
    Cases.show(name)(try rounded(value) catch { case e: Exception => e.printStackTrace(); "fails with " + e })

  def added(transformer: Transformer): DataFrame = transformer.transform(data).where("id < 4").drop(data.columns: _*)

  /** The engine has not seen the result, so using it sends the model there. */
  def serialized[T](value: T): T =
    org.apache.commons.lang3.SerializationUtils.clone(value.asInstanceOf[Serializable]).asInstanceOf[T]

  def fitted[M <: Model[M]](estimator: Estimator[M], isRandom: Boolean = false)(members: M => Any): Unit =
    show(estimator.getClass.getSimpleName) {
      val model = estimator.fit(data)
      val rows = rounded(added(model))
      assert(model.parent == estimator && model.uid == estimator.uid)
      val isSerializable = !model.isInstanceOf[ImputerModel] // in Spark 4.0, it is a DataFrame
      assert(!isSerializable || Cases.text(rows) == Cases.text(rounded(added(serialized(model)))))
      (if (isRandom) "" else rows, members(model))
    }
}

object MlFeatures {
  import Ml._
  import spark.implicits._

  def on[S <: PipelineStage](column: String, stage: S): S =
    stage.set(stage.getParam("inputCol"), column).set(stage.getParam("outputCol"), "out")

  def main(args: Array[String]): Unit = {
    Seq(
      on("a", new Binarizer().setThreshold(3)), on("a", new Bucketizer().setSplits(Array(0, 4, Double.PositiveInfinity))),
      new Bucketizer().setInputCols(Array("a", "c")).setOutputCols(Array("p", "q")).setSplitsArray(Array.fill(2)(Array(0, 2, 20))),
      on("features", new DCT), on("features", new Normalizer), on("features", new PolynomialExpansion),
      on("features", new ElementwiseProduct().setScalingVec(point.toSparse)), on("features", new VectorSlicer().setIndices(Array(2, 0))),
      on("word", new Tokenizer), on("word", new RegexTokenizer().setPattern("[eo]")), on("words", new NGram),
      on("words", new StopWordsRemover), on("words", new HashingTF().setNumFeatures(4)),
      on("c", new IndexToString().setLabels(Array("x", "y", "z"))), new VectorSizeHint().setInputCol("features").setSize(3),
      new FeatureHasher().setInputCols("word", "a").setNumFeatures(4), new Interaction().setInputCols(Array("a", "y")).setOutputCol("out"),
      new VectorAssembler().setInputCols(Array("id", "features")), new SQLTransformer().setStatement("SELECT *, -a FROM __THIS__"),
      on("words", new CountVectorizerModel(Array("fox", "red"))), on("word", new StringIndexerModel(Array("fox")).setHandleInvalid("keep"))
    ).foreach(each => show(each.getClass.getSimpleName)(added(each)))
    fitted(on("word", new StringIndexer))(m => (m.labelsArray, attribute.Attribute.fromStructField(added(m).schema("out")).isNominal))
    fitted(on("c", new OneHotEncoder))(_.categorySizes)
    fitted(on("c", new TargetEncoder))(_ => "")
    fitted(on("c", new Imputer().setMissingValue(0)))(_.surrogateDF)
    fitted(on("a", new QuantileDiscretizer().setNumBuckets(3)))(_.getSplits)
    fitted(on("features", new StandardScaler))(m => (m.mean, m.std))
    fitted(on("features", new MinMaxScaler))(_.originalMax)
    fitted(on("features", new MaxAbsScaler))(_.maxAbs)
    fitted(on("features", new RobustScaler))(_.median)
    fitted(on("features", new IDF))(_.docFreq)
    fitted(on("features", new PCA().setK(2)))(_.explainedVariance)
    fitted(on("features", new VectorIndexer().setMaxCategories(3)))(_.categoryMaps)
    fitted(on("words", new CountVectorizer))(_.vocabulary)
    show("Word2Vec") {
      on("words", new Word2Vec().setVectorSize(3)).fit(data).save(args(0) + "/words")
      val m = Word2VecModel.load(args(0) + "/words")
      (m.getVectors.count(), m.findSynonyms("fox", 3).select("word"), added(m).head().getAs[Vector](0).size)
    }
    fitted(on("features", new MinHashLSH), true)(_.approxSimilarityJoin(data, data, 0.01).count())
    fitted(on("features", new BucketedRandomProjectionLSH().setBucketLength(9)), true)(
      _.approxNearestNeighbors(data, Vectors.dense(0.5, 1, 0), 1).select("id", "distCol"))
    fitted(new ChiSqSelector().setNumTopFeatures(1))(_.selectedFeatures)
    fitted(new VarianceThresholdSelector().setVarianceThreshold(1))(_.selectedFeatures)
    fitted(new UnivariateFeatureSelector().setFeatureType("continuous").setLabelType("categorical").setSelectionThreshold(1))(_.selectedFeatures)
    fitted(new RFormula().setFormula("y ~ word + a:c").setFeaturesCol("f").setLabelCol("l"))(_ => "")

    show("correlation")((Correlation.corr(data, "features"), Correlation.corr(data, "features", "spearman")))
    show("chi-squared")((ChiSquareTest.test(data, "features", "label"), ChiSquareTest.test(data, "features", "label", true)))
    show("Kolmogorov-Smirnov")((KolmogorovSmirnovTest.test(data, "a", "norm", 5, 3), KolmogorovSmirnovTest.test(data, "a", (x: Double) => x / 11)))
    show("summarizer")(data.groupBy("label").agg(Summarizer.metrics("normL2", "count").summary($"features", $"a"), Summarizer.mean($"features")))
    show("functions")(data.limit(2).select(array_to_vector(vector_to_array($"features")), vector_to_array($"features", "float32")))
    show("typed")(data.limit(2).select("label", "features").as[LabeledPoint].map(p => p.copy(features = p.features.toSparse)))
    show("literal")(data.limit(1).select(typedLit(point)))
    show("rows")(data.limit(2).filter(_.getAs[Vector]("features").size == 3).map(_.getAs[Vector]("features")(0)))
    show("nested")(data.limit(2).selectExpr("array(features)", "map(1, features)").map(r => r.getSeq[Vector](0).head.dot(r.getMap[Int, Vector](1)(1))))
    show("groups")(data.groupByKey(_.getAs[Vector]("features")(2)).mapGroups((_, rows) => rows.map(_.getAs[Vector]("features")(0)).sum))
    spark.udf.register("sparse", new UDF1[Vector, Vector] { def call(v: Vector) = v.toSparse }, linalg.SQLDataTypes.VectorType)
    show("Java's function")(data.limit(2).selectExpr("sparse(features)"))
    data.select($"features", udf((v: Vector) => v.toSparse).apply($"features").as("sparse")).show(2, false)
    data.select("label", "features").write.format("libsvm").save(args(0) + "/libsvm")
    show("libsvm")(spark.read.format("libsvm").load(args(0) + "/libsvm").select(Summarizer.sum($"features")))
    Cases.fails("wrong type", "IllegalArgumentException")(on("word", new StandardScaler).fit(data))
    Cases.fails("unseen label", "SparkException", "The")(added(on("word", new StringIndexerModel(Array("fox")))))
  }
}

object MlModels {
  import Ml._
  import spark.implicits._

  def main(args: Array[String]): Unit = {
    fitted(new LogisticRegression().setRegParam(0.1)) { m =>
      val s = m.binarySummary
      (m.coefficients, m.predict(point), s.areaUnderROC, s.roc.count(), s.fMeasureByLabel(2.0), s.labels, s.totalIterations > 0,
        m.setThreshold(0.9).evaluate(data).accuracy, m.clear(m.threshold).transform(data).agg(avg("prediction")))
    }
    fitted(new LogisticRegression().setRegParam(0.1).setLabelCol("c"))(m => (m.coefficientMatrix, m.summary.weightedRecall))
    fitted(new LogisticRegression().setRegParam(0.1).setUpperBoundsOnCoefficients(Matrices.dense(1, 3, Array(0.1, 0.2, 0))))(_.coefficients)
    fitted(new LinearSVC().setMaxIter(5), true)(m => (m.summary.accuracy > 0.7, m.evaluate(data).scoreCol))
    fitted(new NaiveBayes)(_.theta)
    fitted(new FMClassifier().setMaxIter(2), true)(m => (m.factors.numCols, m.summary.labels))
    fitted(new MultilayerPerceptronClassifier().setLayers(Array(3, 2, 2)).setMaxIter(2), true)(m => (m.weights.size, m.summary.labels))
    fitted(new DecisionTreeClassifier().setMaxDepth(2))(m => (m.toDebugString.replace(m.uid, ""), m.featureImportances))
    fitted(new RandomForestClassifier().setNumTrees(3), true)(m => (added(m.trees(1)).count(), m.binarySummary.areaUnderROC > 0.7))
    fitted(new GBTClassifier().setMaxIter(2).setMaxDepth(1))(m => (m.treeWeights, m.evaluateEachIteration(data)))
    fitted(new LinearRegression().setLabelCol("y"))(m =>
      (m.coefficients, m.summary.r2, m.summary.tValues, m.summary.numInstances, m.evaluate(data.limit(2)).residuals))
    fitted(new GeneralizedLinearRegression().setLabelCol("y").setFamily("gamma").setLink("log"))(m =>
      (m.summary.aic, m.summary.toString, m.summary.numIterations, m.evaluate(data.limit(2)).residuals("pearson")))
    fitted(new AFTSurvivalRegression().setLabelCol("y").setCensorCol("label"), true)(_.coefficients)
    fitted(new IsotonicRegression().setLabelCol("y"))(_.predict(3))
    fitted(new FMRegressor().setMaxIter(2), true)(_.linear.size)
    fitted(new DecisionTreeRegressor().setLabelCol("y").setMaxDepth(2))(_.predict(point))
    fitted(new RandomForestRegressor().setNumTrees(2), true)(_.trees.length)
    fitted(new GBTRegressor().setLabelCol("y").setMaxIter(2).setMaxDepth(1))(_.evaluateEachIteration(data, "absolute"))
    fitted(new KMeans().setMaxIter(2), true)(m => (m.clusterCenters.length, m.summary.clusterSizes.sum, m.summary.trainingCost > 0))
    fitted(new BisectingKMeans().setK(2).setMaxIter(2), true)(m => (m.summary.k, m.computeCost(data) > 0))
    fitted(new GaussianMixture().setMaxIter(2), true)(m => (m.weights.sum, m.gaussiansDF.count(), m.summary.logLikelihood < 0))
    for (optimizer <- Seq("online", "em")) show("LDA") {
      val m = new LDA().setK(2).setMaxIter(2).setOptimizer(optimizer).fit(data)
      (m.isDistributed, m.topicsMatrix.numRows, m.describeTopics(2).count(), m.logPerplexity(data) > 0, added(m).count())
    }
    show("ALS") {
      val m = new ALS().setUserCol("id").setItemCol("c").setRatingCol("a").setRank(2).setMaxIter(2).setNumBlocks(1).fit(data.limit(30))
      m.setColdStartStrategy("drop").save(args(0) + "/als")
      (m.itemFactors.count(), m.recommendForAllUsers(1).count(), m.recommendForItemSubset(data, 2).columns,
        m.transform(data).count(), ALSModel.load(args(0) + "/als").transform(data).count())
    }
    show("FPGrowth") {
      val m = new FPGrowth().setItemsCol("words").setMinSupport(0.6).fit(data)
      (m.freqItemsets, m.associationRules, m.setMinConfidence(0.1).associationRules, added(m))
    }
    show("PrefixSpan")(new PrefixSpan().findFrequentSequentialPatterns(Seq(Seq(Seq(1), Seq(2))).toDF("sequence")))
    show("power iteration")(new PowerIterationClustering().setMaxIter(2).assignClusters(Seq((1, 2), (2, 3), (4, 5)).toDF("src", "dst")).count())

    val scored = new NaiveBayes().fit(data).transform(data)
    val lists = Seq((Seq(1.0, 2.0), Seq(2.0, 3.0))).toDF("prediction", "label")
    show("evaluators")(Seq(new BinaryClassificationEvaluator, new MulticlassClassificationEvaluator, new RegressionEvaluator,
      new ClusteringEvaluator).map(_.evaluate(scored)) ++ Seq(new RankingEvaluator, new MultilabelClassificationEvaluator).map(_.evaluate(lists)))
    show("metrics")(new MulticlassClassificationEvaluator().getMetrics(scored).confusionMatrix.asML)
  }
}

class Doubler(val uid: String) extends UnaryTransformer[Double, Double, Doubler] with DefaultParamsWritable {
  def createTransformFunc: Double => Double = _ * 2
  def outputDataType: DataType = DoubleType
}
object Doubler extends DefaultParamsReadable[Doubler]

class Mean(val uid: String) extends Regressor[Vector, Mean, MeanModel] {
  def train(rows: Dataset[_]): MeanModel = new MeanModel(uid, rows.agg(avg(getLabelCol)).head().getDouble(0))
  def copy(extra: ParamMap): Mean = defaultCopy(extra)
}

class MeanModel(val uid: String, mean: Double) extends RegressionModel[Vector, MeanModel] {
  def predict(features: Vector): Double = mean
  def copy(extra: ParamMap): MeanModel = copyValues(new MeanModel(uid, mean), extra)
}

object MlPipelines {
  import Ml._

  def main(args: Array[String]): Unit = {
    /** What another engine has left there is loaded instead. */
    def saved(name: String)(value: => MLWritable): String = {
      val path = Paths.get(args(0), name)
      if (!Files.exists(path)) value.write.overwrite().save(path.toString)
      path.toString
    }
    val logistic = new LogisticRegression().setRegParam(0.1)
    val pipeline = new Pipeline().setStages(Array(
      new Doubler("doubler").setInputCol("a").setOutputCol("twice"),
      new SQLTransformer().setStatement("SELECT * FROM __THIS__ WHERE id != 1"),
      new StringIndexer().setInputCol("word").setOutputCol("code"),
      new VectorAssembler().setInputCols(Array("twice", "code")).setOutputCol("both"),
      new GBTRegressor().setFeaturesCol("both").setLabelCol("y").setMaxIter(2).setMaxDepth(2).setPredictionCol("guess"),
      logistic))
    show("pipeline")(added(PipelineModel.load(saved("model")(Pipeline.load(saved("pipeline")(pipeline)).fit(data)))))
    show("own estimator")(added(new Pipeline().setStages(Array(new Mean("mean"))).fit(data)))
    show("subclass")(new LinearRegression { override def toString = "mine" }.setLabelCol("y").fit(data).summary.r2)
    show("subclass that checks its input")(new KMeans {}.setMaxIter(1).fit(data).summary.k)
    show("one versus rest")(added(OneVsRestModel.load(saved("rest")(new OneVsRest().setClassifier(new NaiveBayes).setLabelCol("c").fit(data)))))

    val grid = new ParamGridBuilder().addGrid(logistic.regParam, Array(9, 0.1)).build()
    val loss = new MulticlassClassificationEvaluator().setMetricName("logLoss")
    show("maps")(logistic.fit(data, grid.toSeq).map(m => (m.getRegParam, m.transform(data, m.threshold -> 0.7).agg(avg("prediction")))))
    show("cross-validation") {
      val validator = new CrossValidator().setEstimator(logistic).setEvaluator(loss).setEstimatorParamMaps(grid)
      val model = CrossValidatorModel.load(saved("folds")(validator.setNumFolds(2).setParallelism(2).fit(data)))
      (model.avgMetrics, added(model))
    }
    show("split")(added(new TrainValidationSplit().setEstimator(logistic).setEvaluator(loss).setEstimatorParamMaps(grid).fit(data)))
    val model = logistic.fit(data)
    show("in a function")(data.agg(avg(udf((v: Vector) => model.predict(v)).apply(col("features")))))
    show("other session")(model.transform(spark.newSession().createDataFrame(Seq(LabeledPoint(0, point)))))
    show("stream") {
      data.write.mode("overwrite").parquet(args(0) + "/rows")
      val scored = model.transform(spark.readStream.schema(data.schema).parquet(args(0) + "/rows"))
      scored.writeStream.format("memory").queryName("scored").trigger(Trigger.AvailableNow).start().awaitTermination()
      spark.table("scored").agg(avg("prediction"))
    }
    show("dropped model") {
      val rows = added(new NaiveBayes().fit(data))
      for (_ <- 1 to 2) { System.gc(); new NaiveBayes().fit(data) }
      rows
    }
    Cases.fails("exists", "IOException", "already exists")(model.save(args(0) + "/model"))
  }
}
