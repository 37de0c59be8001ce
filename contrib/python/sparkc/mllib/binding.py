"""Finds the implementation of what pyspark.mllib asks of the JVM."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any

from pyspark.mllib import common

from sparkc.base.refusals import unsupported

from . import hypotheses, metrics, set_metrics, statistics, vectors

METRICS = (
    metrics.BinaryClassificationMetrics,
    metrics.MulticlassMetrics,
    metrics.RegressionMetrics,
    set_metrics.MultilabelMetrics,
    set_metrics.RankingMetrics,
)
# The methods of Spark's PythonMLLibAPI.
FUNCTIONS: dict[str, Callable[..., Any]] = {
    "chiSqTest": hypotheses.chi_squared,
    "colStats": statistics.Summary,
    "convertMatrixColumnsFromML": vectors.converter("MatrixUDT", to_ml=False),
    "convertMatrixColumnsToML": vectors.converter("MatrixUDT", to_ml=True),
    "convertVectorColumnsFromML": vectors.converter("VectorUDT", to_ml=False),
    "convertVectorColumnsToML": vectors.converter("VectorUDT", to_ml=True),
    "corr": statistics.correlation,
    "estimateKernelDensity": statistics.kernel_density,
    "kolmogorovSmirnovTest": hypotheses.kolmogorov_smirnov,
    "loadLabeledPoints": vectors.load_labeled_points,
    "loadVectors": vectors.load_vectors,
}
# For its other methods, by a part of the name; the first that fits.
REPLACEMENTS = {
    "ALS": "recommendation.ALS",
    "BisectingKMeans": "clustering.BisectingKMeans",
    "ChiSqSelector": "feature.UnivariateFeatureSelector",
    "DecisionTree": "classification.DecisionTreeClassifier or regression.DecisionTreeRegressor",
    "elementwiseProduct": "feature.ElementwiseProduct",
    "FPGrowth": "fpm.FPGrowth",
    "GaussianMixture": "clustering.GaussianMixture",
    "GradientBoosted": "classification.GBTClassifier or regression.GBTRegressor",
    "IDF": "feature.IDF",
    "Isotonic": "regression.IsotonicRegression",
    "KMeans": "clustering.KMeans",
    "Lasso": "regression.LinearRegression with elasticNetParam=1",
    "LDA": "clustering.LDA",
    "LinearRegression": "regression.LinearRegression",
    "Logistic": "classification.LogisticRegression",
    "Matrix": "feature.PCA, stat.Correlation or stat.Summarizer, or joins of DataFrames",
    "NaiveBayes": "classification.NaiveBayes",
    "normalize": "feature.Normalizer",
    "PCA": "feature.PCA",
    "PowerIteration": "clustering.PowerIterationClustering",
    "PrefixSpan": "fpm.PrefixSpan",
    "RandomForest": "classification.RandomForestClassifier or regression.RandomForestRegressor",
    "Ridge": "regression.LinearRegression with regParam",
    "StandardScaler": "feature.StandardScaler",
    "SVM": "classification.LinearSVC",
    "Word2Vec": "feature.Word2Vec",
}


def call_function(name: str, *arguments: Any) -> Any:
    if name in FUNCTIONS:
        return FUNCTIONS[name](*arguments)
    replacement = next((f".{text}" for part, text in REPLACEMENTS.items() if part in name), "")
    raise unsupported(f"this part of pyspark.mllib ({name})", f"Use pyspark.ml{replacement}.")


def constructor(stock: Any, implementation: type) -> Callable[..., None]:
    def __init__(self: Any, *arguments: Any, **keywords: Any) -> None:
        _, rdd = inspect.signature(stock).bind(self, *arguments, **keywords).args
        common.JavaModelWrapper.__init__(self, implementation(rdd))

    return __init__
