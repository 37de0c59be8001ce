"""What all operators of pyspark.ml share: parameters, the cache of models, vectors in SQL, libsvm, and the hook."""

import gzip
import json

import pytest
from programs import SESSION, output
from pyspark.errors import IllegalArgumentException, PySparkException
from pyspark.ml.feature import Bucketizer, ElementwiseProduct, StandardScaler, StandardScalerModel, Tokenizer
from pyspark.ml.functions import array_to_vector, vector_to_array
from pyspark.ml.linalg import Vectors
from pyspark.ml.regression import LinearRegression
from pyspark.sql import functions as F

ROWS = [(1.0, Vectors.dense(1, 0, 2.5)), (0.0, Vectors.sparse(3, [1], [4]))]


@pytest.fixture
def points(spark):
    spark._set_default_and_active_session(spark)
    return spark.createDataFrame(ROWS, ["label", "features"]).coalesce(1)


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"maxIter": -1}, r"maxIter given invalid value -1: it must be in \[0, inf\]"),
        ({"elasticNetParam": float("nan")}, "elasticNetParam given invalid value .NaN"),
        ({"solver": "Normal"}, "it must be one of auto, normal, l-bfgs"),
        ({"maxIter": 2**40}, "its type must be int"),
    ],
)
def test_invalid_parameters_are_named(points, params, message):
    with pytest.raises(IllegalArgumentException, match=message):
        LinearRegression(**params).fit(points)


def test_parameters_are_saved_as_spark_spells_them(points, tmp_path):
    splits = [[-float("inf"), 0.1, float("inf")], [0.0, 1.0, 2.0]]
    Bucketizer(splitsArray=splits, inputCols=["a", 'b"'], outputCols=["c", "d"]).save(str(tmp_path / "b"))
    (part,) = (tmp_path / "b/metadata").glob("part-*")
    saved = json.loads(part.read_text())
    assert saved["paramMap"]["splitsArray"][0] == ["-Inf", 0.1, "Inf"]
    assert saved["defaultParamMap"] == {"outputCol": saved["uid"] + "__output", "handleInvalid": "error"}
    loaded = Bucketizer.load(str(tmp_path / "b"))
    assert (loaded.getSplitsArray(), loaded.getInputCols(), loaded.uid) == (splits, ["a", 'b"'], saved["uid"])

    ElementwiseProduct(scalingVec=ROWS[1][1]).save(str(tmp_path / "e"))
    assert repr(ElementwiseProduct.load(str(tmp_path / "e")).getScalingVec()) == repr(ROWS[1][1])

    saved["paramMap"]["splitsArray"] = [[2, 1, 0]]
    part.write_text(json.dumps(saved))
    with pytest.raises(PySparkException, match=r"ML_INVALID_SAVED_MODEL.*splitsArray"):
        Bucketizer.load(str(tmp_path / "b"))


def test_a_model_lives_until_it_is_deleted_and_goes_into_clones(spark, points):
    model = StandardScaler(inputCol="features", outputCol="scaled").fit(points)
    clone = spark.cloneSession()
    assert spark.client._delete_ml_cache([str(model._java_obj), "other"]) == [str(model._java_obj)]
    with pytest.raises(PySparkException, match="CACHE_INVALID"):
        model.transform(points).collect()
    copy = clone.createDataFrame(ROWS, ["label", "features"])
    assert model.setOutputCol("renamed").transform(copy).first().renamed[0] == pytest.approx(2**0.5)
    clone.client.release_session()


def test_unknown_operators_and_attributes(points):
    model = StandardScaler(inputCol="features").fit(points)
    with pytest.raises(PySparkException, match="ATTRIBUTE_NOT_ALLOWED"):
        model._call_java("getClass")
    tokenizer = Tokenizer()
    for name in ("Unknown", StandardScalerModel.__name__, "ColumnPruner"):
        tokenizer._java_obj = "org.apache.spark.ml.feature." + name
        with pytest.raises(PySparkException, match="UNSUPPORTED_EXCEPTION"):
            tokenizer.transform(points).collect()


def test_vectors_in_sql(points, tmp_path):
    arrays = points.select(vector_to_array("features").alias("d"), vector_to_array("features", "float32").alias("f"))
    assert arrays.dtypes == [("d", "array<double>"), ("f", "array<float>")]
    assert [row.f for row in arrays.collect()] == [[1, 0, 2.5], [0, 4, 0]]
    back = arrays.select(array_to_vector(F.when(F.col("d")[0] > 0, F.col("f"))))
    assert [row[0] for row in back.collect()] == [ROWS[0][1], None]
    back.toDF("v").write.parquet(str(tmp_path / "nulls"))
    assert points.sparkSession.read.parquet(str(tmp_path / "nulls")).where("v IS NULL").count() == 1
    assert [row[0] for row in points.select(F.col("features").cast("string")).collect()] == [str(v) for _, v in ROWS]
    assert "[(3,[1],[4.0])]" in points.select(F.array("features"))._show_string(truncate=False)
    for wrong in (vector_to_array("label"), vector_to_array("features", "int8"), array_to_vector("features")):
        with pytest.raises(PySparkException):
            points.select(wrong).collect()


def test_libsvm(spark, points, tmp_path):
    points.write.format("libsvm").save(str(tmp_path / "out"))
    (part,) = (tmp_path / "out").glob("part-*.libsvm")
    assert part.read_text() == "1.0 1:1.0 2:0.0 3:2.5\n0.0 2:4.0\n"
    (tmp_path / "out/wider.gz").write_bytes(gzip.compress(b"# comment\n\n-1  5:1e2 \r\n2"))
    df = spark.read.load(str(tmp_path / "out"), "libsvm")
    assert df.schema["features"].metadata == {"numFeatures": 5, "ml_attr": {"num_attrs": 5}}
    expected = [Vectors.sparse(5, [4], [100]), Vectors.sparse(5, [], [])]
    assert [row.features for row in df.where("label IN (-1, 2)").select("features").collect()] == expected
    dense = spark.read.load(str(part), "libsvm", numFeatures=4, vectorType="dense")
    assert [str(row.features) for row in dense.collect()] == ["[1.0,0.0,2.5,0.0]", "[0.0,4.0,0.0,0.0]"]
    with pytest.raises(PySparkException, match="two columns"):
        points.select("features", "label").write.format("libsvm").save(str(tmp_path / "swapped"))


@pytest.mark.parametrize(
    ("line", "message"),
    [("x 1:1", "label"), ("1 0:1", "start at 1"), ("1 2:1 2:1", "ascend"), ("1 2:", "pair"), ("1 4:1", "numFeatures")],
)
def test_malformed_libsvm(spark, tmp_path, line, message):
    (tmp_path / "bad").write_text(f"0 1:1\n{line}\n")
    with pytest.raises(PySparkException, match=message):
        spark.read.load(str(tmp_path / "bad"), "libsvm", numFeatures=3).collect()


@pytest.mark.nightly
def test_pipelines_under_the_hook(sandbox):
    program = """
        import concurrent.futures, glob, json
        from pyspark.ml import Pipeline, PipelineModel, Transformer
        from pyspark.ml.feature import HashingTF, MaxAbsScaler, MinHashLSH, VectorAssembler
        from pyspark.ml.util import DefaultParamsReadable, DefaultParamsWritable

        class Doubler(Transformer, DefaultParamsReadable, DefaultParamsWritable):
            def _transform(self, df):
                return df.withColumn("id", df.id * 2)

        stages = [VectorAssembler(inputCols=["id"], outputCol="v"), MaxAbsScaler(inputCol="v", outputCol="s")]
        for first in [], [Doubler()]:
            Pipeline(stages=first + stages).fit(spark.range(3)).write().overwrite().save("model")
            model = PipelineModel.load("model")
            print(json.load(open(glob.glob("model/metadata/part-*")[0]))["class"])
            print(concurrent.futures.ThreadPoolExecutor().submit(lambda: model.stages[-1].maxAbs).result())
        Doubler().write().overwrite().save("model")
        print(type(Doubler.load("model")).__name__, glob.glob("model/*"))
        del model
        print(spark.client._get_ml_cache_info())
        df = stages[0].transform(spark.range(1, 3))
        print(MinHashLSH(inputCol="v").fit(df).approxSimilarityJoin(df, df, distCol="d", threshold=1).columns[-1])
        hashing = HashingTF(numFeatures=4)
        hashing.clear(hashing.numFeatures)
        print(hashing.getNumFeatures())
        for use in lambda: hashing.indexOf("a"), lambda: hashing.write().format("pmml"):
            try:
                use()
            except NotImplementedError as e:
                print(e.getCondition())
    """
    jvm, python = "org.apache.spark.ml.PipelineModel", "pyspark.ml.pipeline.PipelineModel"
    assert output(sandbox.submit(SESSION, program)) == [
        jvm,
        "[2.0]",
        python,
        "[4.0]",
        "Doubler ['model/metadata']",
        "[]",
        "d",
        "262144",
        *["UNSUPPORTED_FEATURE"] * 2,
    ]
