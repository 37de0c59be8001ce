"""What `_jvm` and pyspark.mllib print and refuse. classic/jvm_*.txt and classic/mllib.txt have their answers."""

import re

from stores import Store


def run(directory, text):
    return Store(directory, None, "", {}).program("    sc = spark.sparkContext; jvm = sc._jvm" + text)


def test_messages_have_sparks_layout(tmp_path):
    text = """
    log4j = jvm.org.apache.log4j
    log4j.LogManager.getLogger("my.Job").info("one {}")
    log4j.LogManager.getLogger("my.Job").debug("hidden")
    log4j.LogManager.getLogger("my").setLevel(log4j.Level.ERROR)
    jvm.org.slf4j.LoggerFactory.getLogger("my.Job").warn("hidden")
    jvm.org.slf4j.LoggerFactory.getLogger("my.Job").error("{} {}", 2, None)
    SparkSession.builder.master("local[7]").getOrCreate()
    log4j.LogManager.getLogger("org").setLevel(log4j.Level.ERROR)
    SparkSession.builder.master("local[7]").getOrCreate()
    """
    log = run(tmp_path, text).stderr
    assert re.findall(r"(?m)^\d\d/\d\d/\d\d [\d:]{8} (.*)", log) == ["INFO Job: one {}", "ERROR Job: 2 null"]
    assert log.count("The session already exists") == 1


def test_what_is_missing_names_its_replacement(tmp_path):
    text = """
    from sparkc.jvm.classes import CLASSES
    assert all(getattr(jvm, name) for name in CLASSES)
    fails(lambda: jvm.java.sql.DriverManager.getConnection("x"), "java.sql.DriverManager", "Python driver")
    fails(lambda: jvm.org.apache.hadoop.fs.FileUtil.copyMerge, "FileUtil.copyMerge", "copyBytes")
    fails(lambda: jvm.org.apache.log4j.Logger.getRootLogger().addAppender, "addAppender", "logging")
    assert not hasattr(jvm.com.example, "Job")

    from pyspark.mllib import clustering, random, recommendation, tree
    from pyspark.mllib.linalg.distributed import IndexedRowMatrix, RowMatrix
    rows = sc.parallelize([(1, 2, 3.0)])
    fails(lambda: clustering.KMeans.train(rows, 2), "pyspark.ml.clustering.KMeans")
    fails(lambda: recommendation.ALS.train(rows, 2), "pyspark.ml.recommendation.ALS")
    for use in (
        lambda: RowMatrix(rows),
        lambda: IndexedRowMatrix(rows.map(lambda row: (0, row))),
        lambda: random.RandomRDDs.normalRDD(sc, 1),
        lambda: tree.DecisionTreeModel.load(sc, "x"),
        lambda: clustering.KMeansModel([[1.0]]).save(sc, "x"),
    ):
        fails(use, "does not support", "Use pyspark.ml")
    """
    run(tmp_path, text)
