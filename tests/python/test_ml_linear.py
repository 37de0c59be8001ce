"""Linear models, isotonic regression and naive Bayes against closed forms and optimality conditions."""

import math

import numpy as np
import pytest
from pyspark.errors import PySparkException
from pyspark.ml.classification import LinearSVC, LogisticRegression, NaiveBayes
from pyspark.ml.linalg import Matrices, Vectors
from pyspark.ml.regression import (
    AFTSurvivalRegression,
    GeneralizedLinearRegression,
    IsotonicRegression,
    LinearRegression,
)

RANDOM = np.random.default_rng(3)
X = RANDOM.normal(size=(75, 6)) * [1, 5, 0.2, 1, 1, 1] * (RANDOM.random((75, 6)) < 0.7)
A = np.c_[X, np.ones(len(X))]
Y = X @ [1, -0.1, 2, 0, 0, 0.3] + RANDOM.normal(size=len(X))
W = RANDOM.integers(0, 4, len(X)).astype(float)
BINARY = (Y > 0).astype(float)
CLASSES = np.digitize(Y, [-1, 1])
EXACT = {"maxIter": 300, "tol": 1e-12}


def frame(spark, labels, x=X):
    """Dense and sparse rows are mixed."""
    rows = [
        (
            Vectors.dense(v) if i % 9 else Vectors.sparse(len(v), dict(enumerate(v))),
            float(y),
            float(w),
            float(i % 4 > 0),
        )
        for i, (v, y, w) in enumerate(zip(x, labels, W, strict=False))
    ]
    return spark.createDataFrame(rows, ["features", "label", "w", "censor"])


def parameters(model):
    return np.r_[model.coefficients.toArray(), model.intercept]


def logistic_gradient(model):
    return A.T @ (W * (1 / (1 + np.exp(-A @ parameters(model))) - BINARY)) / W.sum()


def test_elastic_net_meets_the_optimality_conditions(spark):
    estimator = LogisticRegression(weightCol="w", regParam=0.05, elasticNetParam=0.6, standardization=False, **EXACT)
    model = estimator.fit(frame(spark, BINARY))
    beta, gradient = parameters(model)[:-1], logistic_gradient(model)
    smooth = gradient[:-1] + 0.02 * beta
    assert 0 < np.count_nonzero(beta) < len(beta)
    assert np.allclose(smooth[beta != 0], -0.03 * np.sign(beta[beta != 0]), atol=1e-5)
    assert (abs(smooth[beta == 0]) <= 0.03).all()
    assert abs(gradient[-1]) < 1e-5


def test_bounds_hold_where_the_gradient_points_outward(spark):
    bounds = {"lowerBoundsOnCoefficients": Matrices.dense(1, 6, [0] * 6), "upperBoundsOnIntercepts": Vectors.dense(-1)}
    model = LogisticRegression(weightCol="w", **bounds, **EXACT).fit(frame(spark, BINARY))
    beta, gradient = parameters(model), logistic_gradient(model)
    assert (beta[1], beta[-1]) == (0, -1)
    assert gradient[1] > 0 > gradient[-1]
    assert np.allclose(gradient[beta > 0], 0, atol=1e-4)


def test_multinomial_is_stationary_and_centered(spark):
    model = LogisticRegression(**EXACT).fit(frame(spark, CLASSES))
    beta = np.c_[model.coefficientMatrix.toArray(), model.interceptVector.toArray()]
    odds = np.exp(A @ beta.T)
    probabilities = odds / odds.sum(axis=1, keepdims=True)
    assert np.allclose(A.T @ (probabilities - np.eye(3)[CLASSES]), 0, atol=1e-4)
    assert np.allclose(beta.sum(axis=0), 0)
    loss = -np.log(probabilities[range(len(X)), CLASSES]).mean()
    assert model.summary.objectiveHistory[-1] == pytest.approx(loss, rel=1e-13)
    with pytest.raises(PySparkException, match="coefficientMatrix"):
        _ = model.coefficients


def test_nearly_constant_feature_with_a_large_mean(spark):
    """SPARK-34448: without centering, the solver stopped far from the optimum."""
    x = np.c_[X[:, 0], 1000 + X[:, 3] / 100]
    shifted, plain = (LogisticRegression().fit(frame(spark, BINARY, rows)) for rows in (x, X[:, [0, 3]]))
    assert np.allclose(shifted.coefficients.toArray(), plain.coefficients.toArray() * [1, 100], rtol=1e-4)


def test_least_squares_and_its_standard_errors(spark):
    df = frame(spark, Y)
    beta = np.linalg.lstsq(A, Y, rcond=None)[0]
    variance = ((Y - A @ beta) ** 2).sum() / (len(A) - 7)
    model = LinearRegression(predictionCol="").fit(df)
    assert np.allclose(parameters(model), beta)
    assert np.allclose(model.summary.coefficientStandardErrors, np.sqrt(np.diag(np.linalg.inv(A.T @ A)) * variance))
    assert model.summary.r2adj == pytest.approx(1 - variance / Y.var(ddof=1))
    iterative = LinearRegression(solver="l-bfgs", **EXACT).fit(df)
    assert np.allclose(parameters(iterative), beta, atol=1e-6)
    with pytest.raises(PySparkException, match="normal equations"):
        _ = iterative.summary.pValues


def test_collinear_and_constant_features(spark):
    """SPARK-11918: the normal equations failed on a singular matrix."""
    x = np.c_[X, X[:, 0] * 3, np.full(len(X), 0.1)]
    model = LinearRegression().fit(frame(spark, Y, x))
    assert np.allclose(x @ model.coefficients.toArray() + model.intercept, A @ np.linalg.pinv(A) @ Y, atol=1e-5)
    assert model.coefficients[7] == 0


def test_poisson_regression_solves_the_score_equations(spark):
    counts = np.exp(Y / 2).round()
    estimator = GeneralizedLinearRegression(family="poisson", weightCol="w", offsetCol="censor", tol=1e-10)
    model = estimator.fit(frame(spark, counts))
    mean = np.exp(A @ parameters(model) + (np.arange(len(X)) % 4 > 0))
    assert np.allclose(A.T @ (W * (counts - mean)), 0, atol=1e-8)
    likelihood = W @ (counts * np.log(mean) - mean - [math.lgamma(k + 1) for k in counts])
    assert model.summary.aic == pytest.approx(14 - 2 * likelihood)
    assert model.summary.deviance < model.summary.nullDeviance


def test_isotonic_regression_pools_equal_features(spark):
    """SPARK-41008: rows with one feature value must count as their weighted mean."""
    rows = [(1.0, 5.0, 1.0), (1.0, 1.0, 3.0), (2.0, 0.0, 4.0), (4.0, 3.0, 1.0), (5.0, -9.0, 0.0)]
    model = IsotonicRegression(weightCol="w").fit(spark.createDataFrame(rows, ["features", "label", "w"]))
    assert (list(model.boundaries), list(model.predictions)) == ([1, 2, 4], [1, 1, 3])
    assert [model.predict(x) for x in (0.0, 3.0, 9.0)] == [1, 2, 3]


def test_isotonic_regression_pools_across_partitions(spark):
    df = spark.range(140000).selectExpr("id AS features", "IF(id < 10, id - 1e6, -id) AS label")
    model = IsotonicRegression().fit(df)
    assert list(model.boundaries) == [*range(11), 139999]
    assert model.predictions[11] == -(10 + 139999) / 2


def test_naive_bayes(spark):
    counts = abs(X).round()
    model = NaiveBayes(smoothing=2.0).fit(frame(spark, CLASSES, counts))
    sums = np.eye(3)[CLASSES].T @ counts + 2
    assert np.allclose(np.exp(model.theta.toArray()), sums / sums.sum(axis=1, keepdims=True))
    gaussian = NaiveBayes(modelType="gaussian").fit(frame(spark, CLASSES))
    assert np.allclose(gaussian.sigma.toArray(), [X[k == CLASSES].var(axis=0) for k in range(3)], atol=1e-7)


@pytest.mark.parametrize(
    ("estimator", "params", "labels"),
    [
        (LogisticRegression, {"regParam": 0.1, "elasticNetParam": 1.0}, CLASSES),
        (LinearSVC, {}, BINARY),
        (LinearRegression, {"loss": "huber"}, Y),
        (GeneralizedLinearRegression, {"family": "gamma", "link": "log"}, np.exp(Y)),
        (AFTSurvivalRegression, {"quantilesCol": "q"}, np.exp(Y)),
        (IsotonicRegression, {}, Y),
        (NaiveBayes, {"modelType": "gaussian"}, CLASSES),
    ],
)
def test_saved_models_predict_the_same(spark, tmp_path, estimator, params, labels):
    df = frame(spark, labels[:20])
    model = estimator(**params).fit(df)
    model.save(str(tmp_path / "model"))
    assert type(model).load(str(tmp_path / "model")).transform(df).collect() == model.transform(df).collect()


@pytest.mark.parametrize(
    ("estimator", "params", "labels", "message"),
    [
        (LogisticRegression, {"family": "binomial"}, [0, 1, 2], "1 or 2 classes"),
        (LogisticRegression, {"upperBoundsOnIntercepts": Vectors.dense(1, 2)}, [0, 1], "size must be 1"),
        (LinearSVC, {}, [0, 1, 2], "binary"),
        (LinearRegression, {"loss": "huber", "solver": "normal"}, [0, 1], "l-bfgs"),
        (LinearRegression, {}, [1e200, -1e200], "not finite"),
        (GeneralizedLinearRegression, {"family": "gamma"}, [0, 1], "must be positive"),
        (GeneralizedLinearRegression, {"link": "logit"}, [0, 1], "supports the links"),
        (AFTSurvivalRegression, {}, [0, 1], "must be positive"),
        (AFTSurvivalRegression, {"censorCol": "label"}, [1, 2], "0 or 1"),
        (IsotonicRegression, {"featureIndex": 6}, [0, 1], "has size 6"),
        (IsotonicRegression, {}, [0, math.nan], "NaN"),
        (NaiveBayes, {}, [0, 1], "nonnegative"),
    ],
)
def test_bad_input(spark, estimator, params, labels, message):
    with pytest.raises(PySparkException, match=message):
        estimator(**params).fit(frame(spark, labels))


def spread_out(spark, labels, size):
    """The features of X among many that are always zero."""
    places = [3, 31, 32, 1000, size - 2, size - 1]
    rows = [(Vectors.sparse(size, places, v), float(y), float(w)) for v, y, w in zip(X, labels, W, strict=True)]
    return spark.createDataFrame(rows, ["features", "label", "w"]).repartition(3), places


@pytest.mark.parametrize(
    ("estimator", "labels"),
    [
        (lambda: LogisticRegression(regParam=0.05, elasticNetParam=0.5), BINARY),
        (lambda: LogisticRegression(regParam=0.05, standardization=False), CLASSES),
        (lambda: LinearSVC(regParam=0.05), BINARY),
        (lambda: LinearRegression(regParam=0.05, solver="l-bfgs"), Y),
    ],
)
def test_features_that_are_always_zero_change_nothing(spark, estimator, labels):
    def coefficients(model):
        return np.atleast_2d((model.coefficientMatrix if labels is CLASSES else model.coefficients).toArray())

    data, places = spread_out(spark, labels, 2**20)
    wide, narrow = (estimator().setWeightCol("w").setMaxIter(6).fit(rows) for rows in (data, frame(spark, labels)))
    assert wide.numFeatures == 2**20
    assert coefficients(wide)[:, places] == pytest.approx(coefficients(narrow), abs=1e-9)
    assert np.count_nonzero(coefficients(wide)) == np.count_nonzero(coefficients(narrow))
    history = [(m.summary() if callable(m.summary) else m.summary).objectiveHistory for m in (wide, narrow)]
    assert history[0] == pytest.approx(history[1])


def test_narrowing_can_be_turned_off(spark):
    data, _ = spread_out(spark, BINARY, 2**15)
    estimator = LogisticRegression(regParam=0.05, maxIter=6)
    narrowed = estimator.fit(data)
    spark.conf.set("spark.sql.optimizer.excludedRules", "NarrowFeatures")
    try:
        whole = estimator.fit(data)
    finally:
        spark.conf.unset("spark.sql.optimizer.excludedRules")
    assert narrowed.coefficients.toArray() == pytest.approx(whole.coefficients.toArray(), abs=1e-9)
    assert narrowed.intercept == pytest.approx(whole.intercept)


def test_wide_vectors_are_still_validated(spark):
    good = (Vectors.sparse(2**20, [5], [1.0]), 1.0)
    for bad, reason in (
        (Vectors.sparse(2**20, [9], [math.nan]), "NaN"),
        (Vectors.dense([1.0]), "mismatch"),
        (None, "Null"),
    ):
        with pytest.raises(PySparkException, match=reason):
            LogisticRegression().fit(spark.createDataFrame([good, (bad, 0.0)], ["features", "label"]))
