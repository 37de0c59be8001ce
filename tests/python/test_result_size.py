"""spark.driver.maxResultSize bounds what an action returns to the program."""

from programs import SESSION, output

PROGRAM = """
    def attempt(action):
        try:
            print(action())
        except Exception as error:
            print("refused" if "is bigger than spark.driver.maxResultSize (1.0 MiB)" in str(error) else error)

    rdd = spark.sparkContext.parallelize(range(4), 4).map(lambda i: bytes([i]) * 400_000)
    attempt(spark.range(10**15).collect)  # it does not wait for the job's end
    attempt(spark.range(200_000).toPandas)
    attempt(rdd.collect)
    attempt(lambda: sum(1 for _ in rdd.coalesce(1).toLocalIterator()))
    attempt(lambda: sum(1 for _ in rdd.toLocalIterator()))
    attempt(lambda: sum(1 for _ in spark.range(3000).selectExpr("repeat(string(id), 200)").toLocalIterator()))
    attempt(lambda: [len(spark.range(1000).selectExpr("repeat('x', 800)").collect()) for _ in range(2)])
"""


def test_actions_beyond_the_limit_fail_and_iterators_go_on(sandbox):
    result = sandbox.submit(SESSION, PROGRAM, options=["--conf", "spark.driver.maxResultSize=1m"])
    assert output(result) == ["refused"] * 4 + ["4", "3000", "[1000, 1000]"]
