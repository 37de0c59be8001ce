"""Programs whose plans or arrays would outgrow the driver give the right answers in little memory."""

import pytest
from programs import SESSION, output

STEPS = {  # of df(id, v), and what each does to v
    "aliases": "df.alias('a').join(df.alias('b'), 'id').select('id', (F.col('a.v') + F.col('b.v')).alias('v'))",
    "columns": "df.join(m := df.select(df.id.alias('k'), df.v.alias('w')), df.id == m.k)"
    ".select(df.id, (df.v + m.w).alias('v'))",
    "aggregate": "df.join(df.groupBy('id').agg(F.max('v').alias('w')), 'id', 'left').selectExpr('id', 'v + w v')",
    "union": "df.union(df).groupBy('id').agg(F.sum('v').alias('v'))",
    "sql": "spark.sql('SELECT id, a.v + b.v v FROM {d} a JOIN {d} b USING (id)', d=df)",
}


def chain(step, n, first="spark.range(10).selectExpr('id', 'id v')"):
    return f"df = first = {first}\nfor _ in range({n}):\n    df = {STEPS[step]}\n"


def run(sandbox, *parts):
    return output(sandbox.submit(SESSION + "".join(parts), options=["--driver-memory", "128m"]))


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.nightly(one_in=4)
def test_chain_of_self_joins(sandbox, step):
    ask = "print(df.agg(F.sum('v')).first()[0])\ndf.explain()"
    lines = run(sandbox, chain(step, 40), ask)
    assert lines[0] == str(45 * 2**40)
    assert sum("Join" in line or "Union" in line for line in lines) <= 3 * 40


@pytest.mark.nightly
def test_sharing_of_chains_can_be_turned_off(sandbox):
    off = "spark.conf.set('spark.sql.optimizer.excludedRules', 'ShareSelfJoins,ReuseSubplans')\n"
    ask = "print(df.agg(F.sum('v')).first()[0])\ndf.explain()"
    shared, whole = (run(sandbox, setting, chain("aliases", 6), ask) for setting in ("", off))
    assert shared[0] == whole[0] == str(45 * 2**6)
    assert sum("Join" in line for line in shared) < sum("Join" in line for line in whole) == 2**6 - 1


def test_chain_follows_its_table_and_can_be_cached(sandbox):
    create = 'spark.sql("CREATE TABLE t USING parquet AS SELECT 1L id, 1L v")\n'
    ask = (
        "total = lambda: print(df.agg(F.sum('v')).first()[0])\n"
        'total()\nspark.sql("INSERT INTO t VALUES (2, 2)")\ntotal()\n'
        "spark.conf.set('spark.sql.session.timeZone', 'Asia/Tokyo')\ntotal()\n"
        "df.cache()\ntotal()\nprint(df.filter('id = 2').count())\n"
    )
    assert run(sandbox, create, chain("aliases", 31, "spark.table('t')"), ask) == [
        str(2**31),
        *[str(3 * 2**31)] * 3,
        "1",
    ]


@pytest.mark.nightly
def test_columns_of_earlier_steps_are_found(sandbox):
    program = """
df = first = spark.range(4).selectExpr('id', 'id * 10 kept', 'id + 1 dropped')
for i in range(33):
    df = df.join(df.select(F.col('id').alias('k'), F.lit(i).alias(f'c{i}')), F.expr('id = k')).drop('k')
    middle = df if i == 12 else locals().get('middle')
print(*df.select(first.kept, middle.c12, df.c32).filter(first.dropped == 3).first())
"""
    assert run(sandbox, program) == ["20 12 32"]


@pytest.mark.nightly
def test_linear_models_ignore_unused_features(sandbox):
    """The summary of 2^22 features alone would take 200 MB for each thread."""
    program = """
from pyspark.ml.classification import LinearSVC, LogisticRegression
from pyspark.ml.feature import HashingTF
from pyspark.ml.regression import LinearRegression
words = spark.range(0, 600, 1, 6).selectExpr("array(string(id % 2), concat('w', id % 7)) w", "double(id % 2) label")
rows = HashingTF(inputCol='w', outputCol='features', numFeatures=2**22).transform(words)
for estimator in (LogisticRegression, LinearSVC, LinearRegression):
    print(estimator(maxIter=20).fit(rows).transform(rows).filter('abs(prediction - label) < 0.1').count())
"""
    assert run(sandbox, program) == ["600"] * 3


@pytest.mark.nightly
def test_a_chain_of_unions_still_knows_its_files(sandbox):
    program = """
spark.range(3).coalesce(1).write.parquet('t')
df = spark.read.parquet('t')
for _ in range(7):
    df = df.union(df)
print(df.select(F.input_file_name().alias('f')).filter("f LIKE '%.parquet'").count())
"""
    assert run(sandbox, program) == [str(3 * 2**7)]
