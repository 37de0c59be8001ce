"""Libraries that train on Spark, used as their manuals say. check_trainers.py submits this to two executors."""

import os
import sys

import pytest
from pyspark import TaskContext
from pyspark.ml import Pipeline
from pyspark.ml.classification import LogisticRegression
from pyspark.ml.feature import VectorAssembler
from pyspark.sql import SparkSession

ROWS = 30_000


@pytest.fixture(scope="module")
def spark():
    return SparkSession.builder.getOrCreate()


@pytest.fixture(scope="module")
def points(spark, tmp_path_factory):
    """In several files. A line separates the labels."""
    path = str(tmp_path_factory.mktemp("data") / "points")
    df = spark.range(0, ROWS, 1, 5).selectExpr("id", "sin(id) AS x", "cos(id * 1.7) AS y", "double(x > y) AS label")
    df.write.parquet(path)
    return spark.read.parquet(path)


def assembler():
    return VectorAssembler(inputCols=["x", "y"], outputCol="features")


def predictions(df):
    rows = df.orderBy("id").select("prediction", "label").collect()
    assert len(rows) == ROWS and sum(row.prediction == row.label for row in rows) > 0.98 * ROWS
    return [row.prediction for row in rows]


def test_xgboost(spark, points, tmp_path):
    from xgboost.spark import SparkXGBClassifier, SparkXGBClassifierModel

    features = assembler().transform(points)
    model = SparkXGBClassifier(num_workers=2, n_estimators=20, base_score=0.5).fit(features)
    assert spark._jsc.sc().getExecutorIds().size() == 2
    # Each row adds p * (1 - p) to the first root, so both workers have contributed all of theirs once.
    assert model.get_booster().trees_to_dataframe().Cover[0] == ROWS / 4
    model.save(str(tmp_path / "model"))
    loaded = SparkXGBClassifierModel.load(str(tmp_path / "model"))
    assert predictions(loaded.transform(features)) == predictions(model.transform(features))


def test_mlflow(spark, points, tmp_path, monkeypatch):
    monkeypatch.setenv("MLFLOW_DISABLE_TELEMETRY", "true")
    monkeypatch.setenv("MLFLOW_ALLOW_FILE_STORE", "true")
    monkeypatch.setenv("MLFLOW_DFS_TMP", str(tmp_path / "dfs"))
    import mlflow

    mlflow.set_tracking_uri((tmp_path / "runs").as_uri())
    model = Pipeline(stages=[assembler(), LogisticRegression(maxIter=10)]).fit(points)
    expected, saved = predictions(model.transform(points)), str(tmp_path / "model")
    mlflow.spark.save_model(model, saved, pip_requirements=["pyspark"])
    with mlflow.start_run():
        logged = mlflow.spark.log_model(model, "model", pip_requirements=["pyspark"]).model_uri
    for uri in saved, logged:
        assert predictions(mlflow.spark.load_model(uri).transform(points)) == expected
    assert mlflow.pyfunc.load_model(saved).predict(points.orderBy("id").limit(50).toPandas()) == expected[:50]


def test_joblibspark(spark):
    import joblib
    from joblibspark import register_spark

    register_spark()
    with joblib.parallel_backend("spark", n_jobs=-1):
        square = joblib.delayed(lambda n: (n * n, TaskContext.get() is not None))
        assert joblib.Parallel()(map(square, range(20))) == [(n * n, True) for n in range(20)]


def test_hyperopt(spark):
    import hyperopt

    def objective(x):
        return {"loss": (x - 1) ** 2, "status": hyperopt.STATUS_OK, "pid": os.getpid()}

    trials = hyperopt.SparkTrials(parallelism=2)
    best = hyperopt.fmin(objective, hyperopt.hp.uniform("x", -3, 3), hyperopt.tpe.suggest, 6, trials=trials)
    assert trials.count_successful_trials() == 6 and (best["x"] - 1) ** 2 == min(trials.losses())
    assert os.getpid() not in [result["pid"] for result in trials.results]


if __name__ == "__main__":
    sys.exit(pytest.main([__file__, "-v", "--tb=short", "--disable-warnings", "--noconftest", "-pno:cacheprovider"]))
