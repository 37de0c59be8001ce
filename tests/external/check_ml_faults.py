"""Training on a cluster, with killed executors and with little memory; models on streams and in several threads.

usage: check_ml_faults.py [CASE…]
"""

import contextlib
import functools
import re
import socket
import sys
import tempfile
import traceback
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
from pyspark.ml import Pipeline, PipelineModel, feature
from pyspark.ml.classification import GBTClassifier, LogisticRegression, NaiveBayes, RandomForestClassifier
from pyspark.ml.clustering import KMeans
from pyspark.ml.recommendation import ALS
from pyspark.sql import SparkSession

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "python"))
from engines import Cluster, executors, kill
from server import SPARKC, connect_server
from support.harness import WAIT_S, until

ROWS = 300_000
WORKERS = ("worker-1", "worker-2", "worker-3")
ESTIMATORS = {
    "logistic regression": lambda: LogisticRegression(regParam=0.01, elasticNetParam=0.5, maxIter=20, tol=0),
    "k-means": lambda: KMeans(k=5, maxIter=15, tol=0, seed=1),
    "random forest": lambda: RandomForestClassifier(numTrees=4, maxDepth=7, seed=1),
    "boosted trees": lambda: GBTClassifier(maxIter=5, maxDepth=3, subsamplingRate=0.8, seed=1),
    "ALS": lambda: ALS(rank=4, maxIter=8, seed=1),
}


def uniform(salt):
    """Unlike rand(), this does not depend on the partitions."""
    return f"(pmod(xxhash64(id, {salt}), 1000003) / 1000003D)"


def examples(spark, rows, width=8):
    names = [f"x{i}" for i in range(width)]
    df = spark.range(0, rows, 1, 6).selectExpr("id", *(f"{uniform(i)} AS {x}" for i, x in enumerate(names)))
    df = df.selectExpr("*", f"double(x0 + 2 * x1 * x2 + {uniform(-1)} > 1.5) AS label")
    df = df.selectExpr("*", "int(id % 997) AS user", "int(id % 1009) AS item")
    df = df.selectExpr("*", "user % 5 + item % 3 + x0 AS rating")
    return feature.VectorAssembler(inputCols=names, outputCol="features").transform(df)


def behaviour(spark, model, width=8):
    """The model's scores for some rows."""
    scored = model.transform(examples(spark, 500, width)).orderBy("id")
    column = "probability" if "probability" in scored.columns else "prediction"
    scores = np.array([row[0] for row in scored.select(column).collect()])
    assert scores.std() > 0.05, "the model has learned nothing"
    return scores


def assert_same(got, want, what):
    np.testing.assert_allclose(got, want, atol=1e-4, equal_nan=False, err_msg=what)


@contextlib.contextmanager
def session(*options, env=None):
    with connect_server(*options, env=env) as server:
        spark = SparkSession.builder.remote(server.url).create()
        try:
            yield spark, server
        finally:
            spark.stop()


def metric(port, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=WAIT_S) as page:
        return sum(map(float, re.findall(rf"^sparkc_driver_{name}(?:{{.*}})? (\S+)$", page.read().decode(), re.M)))


@contextlib.contextmanager
def on_cluster():
    """Yields a session, the cluster, and a function that reads a metric of the driver."""
    with socket.create_server(("127.0.0.1", 0)) as unused:
        port = unused.getsockname()[1]
    cluster = Cluster(SPARKC, workers=len(WORKERS))
    try:
        cluster.wait_for_workers(len(WORKERS))
        options = "--master", cluster.url, "--executor-memory", "512m", "--conf", f"spark.ui.port={port}"
        with session(*options, env=cluster.env) as (spark, _):
            spark.range(1).count()
            yield spark, cluster, functools.partial(metric, port)
    finally:
        cluster.stop()


def fit_and_kill(estimator, data, victims, read, n_jobs):
    """Kills the executors after half of the `n_jobs` jobs of the fit. Returns None if the fit was over by then."""
    middle = read("jobs_total") + n_jobs // 2

    def kill_in_the_middle():
        until("the middle of the fit", lambda: read("jobs_total") >= middle, interval_s=0.001)
        kill(victims)
        return read("jobs_total")

    with ThreadPoolExecutor(1) as pool:
        jobs_at_kill = pool.submit(kill_in_the_middle)
        model = estimator.fit(data)
    return model if victims and read("jobs_total") > jobs_at_kill.result() else None


def interrupted_fit(make, data, cluster, read, n_jobs):
    """On a busy machine a short fit can end before the kill. The worker then starts another executor to try again."""

    def attempt():
        victims = read("executors") == len(WORKERS) and executors(cluster, WORKERS[0])
        return victims and fit_and_kill(make(), data, victims, read, n_jobs)

    return until("a fit that a kill interrupts", attempt)


def cluster_and_killed_executors():
    with session("--master", "local[2]") as (spark, _):
        local = {name: behaviour(spark, make().fit(examples(spark, ROWS))) for name, make in ESTIMATORS.items()}
    for name, make in ESTIMATORS.items():
        with on_cluster() as (spark, cluster, read):
            until("three executors", lambda: read("executors") == len(WORKERS))
            data = examples(spark, ROWS)
            before = read("jobs_total")
            model = make().fit(data)
            n_jobs = read("jobs_total") - before
            assert_same(behaviour(spark, model), local[name], f"{name} on three executors")
            survivor = interrupted_fit(make, data, cluster, read, n_jobs)
            assert_same(behaviour(spark, survivor), local[name], f"{name} with a killed executor")
            assert_same(behaviour(spark, model), local[name], f"{name}, fitted before the executor was killed")


def peak_bytes(server):
    return int(Path(f"/proc/{server.pid}/status").read_text().split("VmHWM:")[1].split()[0]) << 10


def larger_than_memory():
    rows, width = 1_000_000, 32  # 256 MB of features
    scores = {}
    for memory in "2g", "64m":
        with session("--master", "local[2]", "--driver-memory", memory) as (spark, server):
            data = examples(spark, rows, width)
            for name, make in ESTIMATORS.items():
                estimator = make()
                if estimator.hasParam("maxIter"):
                    estimator.setMaxIter(3)
                got = behaviour(spark, estimator.fit(data), width)
                assert_same(got, scores.setdefault(name, got), f"{name} in {memory}")
            peak = peak_bytes(server)
            assert (peak < rows * width * 8) == (memory == "64m"), f"{peak >> 20} MiB were resident, given {memory}"


def records(spark):
    return spark.range(2000).selectExpr(
        "id",
        f"{uniform(0)} AS x",
        f"concat('c', int(7 * {uniform(1)})) AS color",
        f"concat('The w', id % 13, ' and W', int(9 * {uniform(2)})) AS text",
        f"double({uniform(0)} + {uniform(1)} + {uniform(2)} > 1.5) AS label",
    )


def numeric_pipeline():
    stages = [
        feature.StringIndexer(inputCol="color", outputCol="index"),
        feature.OneHotEncoder(inputCol="index", outputCol="hot"),
        feature.VectorAssembler(inputCols=["x", "hot"], outputCol="raw"),
        feature.StandardScaler(inputCol="raw", outputCol="features"),
        LogisticRegression(),
    ]
    return Pipeline(stages=stages)


def text_pipeline():
    stages = [
        feature.Tokenizer(inputCol="text", outputCol="words"),
        feature.StopWordsRemover(inputCol="words", outputCol="terms"),
        feature.CountVectorizer(inputCol="terms", outputCol="counts"),
        feature.IDF(inputCol="counts", outputCol="features"),
        NaiveBayes(),
    ]
    return Pipeline(stages=stages)


def predictions(scored):
    return scored.select("id", "features", "probability", "prediction").orderBy("id").collect()


def score_streams(spark):
    data = records(spark)
    for pipeline in numeric_pipeline(), text_pipeline():
        model = pipeline.fit(data)
        with tempfile.TemporaryDirectory(prefix="sc-ml-") as directory:
            data.where("id % 2 = 0").write.parquet(f"{directory}/in")
            scored = model.transform(spark.readStream.schema(data.schema).parquet(f"{directory}/in"))
            query = scored.writeStream.option("checkpointLocation", f"{directory}/state").start(f"{directory}/out")
            query.processAllAvailable()
            data.where("id % 2 = 1").write.mode("append").parquet(f"{directory}/in")
            query.processAllAvailable()
            query.stop()
            assert predictions(spark.read.parquet(f"{directory}/out")) == predictions(model.transform(data))


def streams():
    with session("--master", "local[2]") as (spark, _):
        score_streams(spark)
    with on_cluster() as (spark, _, _):
        score_streams(spark)


def threads_and_sessions():
    """Two threads share a model in each of two sessions. The second has loaded it, and outlives the first."""
    with session("--master", "local[2]") as (first, server):
        model = numeric_pipeline().fit(records(first))
        expected = predictions(model.transform(records(first)))
        model.save(str(server.directory / "model"))

        def use(spark, stage, threshold):
            want = [(*row[:3], float(row.probability[1] > threshold)) for row in expected]
            for _ in range(3):
                scored = stage.transform(records(spark).drop("label"), {stage.stages[-1].threshold: threshold})
                assert predictions(scored) == want

        def load():
            """PySpark loads into the active session of the thread, which is the first that the thread has created."""
            return SparkSession.builder.remote(server.url).create(), PipelineModel.load(str(server.directory / "model"))

        with ThreadPoolExecutor(4) as pool:
            second, loaded = pool.submit(load).result()
            list(pool.map(use, [first, first, second, second], [model, model, loaded, loaded], [0.2, 0.4, 0.6, 0.8]))
        first.stop()
        use(second, loaded, 0.5)
        second.stop()


CASES = [cluster_and_killed_executors, larger_than_memory, streams, threads_and_sessions]


def run(case):
    try:
        case()
    except Exception:
        traceback.print_exc(limit=4)
        print(f"not ok {case.__name__}", flush=True)
        return False
    print(f"ok {case.__name__}", flush=True)
    return True


def main():
    results = [run(case) for case in CASES if case.__name__ in sys.argv[1:] or not sys.argv[1:]]
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
