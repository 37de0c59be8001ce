"""foreachBatch in a program's own process: its session, its errors and lost executors."""

import pytest
from engines import executors, kill
from programs import SESSION, output
from support.harness import until

PRELUDE = """
    import os, threading
    from pyspark.errors import PySparkException, StreamingQueryException

    def lines(directory, *files):
        os.makedirs(directory)
        for i, text in enumerate(files):
            with open(f"{directory}/{i}.csv", "w") as file:
                file.write(text.replace(" ", "\\n"))
            os.utime(f"{directory}/{i}.csv", (1700000000 + i,) * 2)
        return spark.readStream.schema("text string").option("maxFilesPerTrigger", 1).csv(directory)

    def start(df, function, mode="append"):
        return df.writeStream.outputMode(mode).foreachBatch(function).trigger(availableNow=True).start()

    def values(df):
        return sorted(row[0] for row in df.collect())

    def condition(action):
        try:
            return action()
        except PySparkException as error:
            return error.getCondition()
"""


def run(sandbox, program, **how):
    return output(sandbox.submit(SESSION, PRELUDE, program, TMPDIR=str(sandbox.scratch), **how))


def test_the_function_has_the_views_and_settings_of_the_start(sandbox):
    program = """
        spark.conf.set("colour", "red")
        spark.range(1).createOrReplaceTempView("own")
        spark.udf.register("twice", lambda text: text * 2)
        started, kept = threading.Event(), []

        def load(batch, _):
            started.wait()
            session = batch.sparkSession
            print(session.conf.get("colour"), values(session.table("own")), values(batch.selectExpr("twice(text)")))
            batch.createOrReplaceTempView("own")
            session.conf.set("colour", "green")
            kept.append(batch)

        query = start(lines("in", "a", "b"), load)
        spark.conf.set("colour", "blue")
        spark.range(2).createOrReplaceTempView("own")
        started.set()
        query.awaitTermination()
        print(spark.conf.get("colour"), values(spark.table("own")), values(kept[0].union(kept[1])))

        spark.conf.set("spark.sql.connect.streaming.foreachBatch.useClonedSession", False)
        start(lines("more", "a"), lambda batch, _: print(batch.sparkSession is spark)).awaitTermination()
    """
    assert run(sandbox, program) == ["red [0] ['aa']", "green ['a'] ['bb']", "blue [0, 1] ['a', 'b']", "True"]


def test_the_views_of_a_function_are_its_own(sandbox):
    program = """
        both_ready, seen = threading.Barrier(2), {"north": [], "south": []}

        def loader(shop):
            def load(batch, _):
                batch.createOrReplaceTempView("changes")
                both_ready.wait()
                seen[shop] += [*values(batch.sparkSession.table("changes")), spark.catalog.tableExists("changes")]
            return load

        for query in [start(lines(shop, f"{shop}0", f"{shop}1"), loader(shop)) for shop in seen]:
            query.awaitTermination()
        print(*seen["north"], *seen["south"])
        print(condition(lambda: spark.table("changes").count()))
    """
    assert run(sandbox, program) == ["north0 False north1 False south0 False south1 False", "TABLE_OR_VIEW_NOT_FOUND"]


@pytest.mark.nightly
def test_a_restart_replaces_the_active_run_and_sessions_are_released(sandbox):
    program = """
        import gc, time
        source, sessions = lines("in", "a"), []
        for _ in range(2):
            writer = source.writeStream.foreachBatch(lambda batch, _: sessions.append(batch.sparkSession.session_id))
            query = writer.option("checkpointLocation", "checkpoint").start()
            query.processAllAvailable()
        query.stop()
        while len(spark.client.application.sessions) > 1:
            gc.collect()
            time.sleep(0.01)
        start(source, lambda batch, _: print(values(batch))).awaitTermination()
        print(condition(lambda: spark.connect(spark.client.application, sessions[0]).range(1).count()))
    """
    assert run(sandbox, program) == ["['a']", "INVALID_HANDLE.SESSION_CLOSED"]


@pytest.mark.nightly
def test_the_function_gets_the_error_of_its_batch(sandbox):
    program = """
        numbers = lines("in", "1", "oops", "3").select(F.col("text").cast("int").alias("n"))
        start(numbers, lambda batch, _: print(condition(lambda: values(batch)))).awaitTermination()
        start(numbers, lambda batch, number: number == 1 or print(values(batch))).awaitTermination()

        @F.udf
        def flaky(text):
            if not os.path.exists(marker):
                raise ConnectionError("try later")
            return text

        def insist(batch, _):
            try:
                batch.count()
            except PySparkException as error:
                open(marker, "w").close()
                print("try later" in str(error), values(batch))

        marker = os.path.abspath("marker")
        start(lines("other", "a").select(flaky("text")), insist).awaitTermination()

        def deep(depth):
            return (lambda: deep(depth - 1))() if depth else spark.range(1).selectExpr("1 / id").collect()

        swallow = lambda batch, _: condition(batch.count)
        for query, words in [
            (start(numbers, lambda *_: deep(100)), ["DIVIDE_BY_ZERO", "Traceback (most recent call last)"]),
            (start(numbers, lambda batch, _: batch.count()), ["CAST_INVALID_INPUT", '"cast" was called from']),
            (start(numbers.groupBy("n").count(), swallow, "update"), ["CAST_INVALID_INPUT"]),
        ]:
            try:
                query.awaitTermination()
            except StreamingQueryException as error:
                print([word in str(error) and word in str(query.exception()) for word in words])
    """
    result = sandbox.submit(SESSION, PRELUDE, program, TMPDIR=str(sandbox.scratch))
    assert output(result) == [
        *["[1]", "CAST_INVALID_INPUT", "[3]", "[1]", "[3]", "True ['a']"],
        *["[True, True]", "[True, True]", "[True]"],
    ]
    assert "has not read batch 1, which had failed: [CAST_INVALID_INPUT]" in result.stderr


@pytest.mark.nightly
def test_a_batch_knows_its_files_and_its_id(sandbox):
    program = """
        from pyspark import TaskContext
        batch_id = F.udf(lambda _: TaskContext.get().getLocalProperty("streaming.sql.batchId"))
        name = F.regexp_extract(F.input_file_name(), "^file:///.*?(/[^/]*/[^/]*)?$", 1)
        spark.createDataFrame([("a", 1), ("b", 2), ("c", 3)], "text string, n int").write.parquet("static")

        def load(batch, _):
            rows = batch.where("text > ''").select("text", name, "in_stream", batch_id("text")).collect()
            number = spark.sparkContext.getLocalProperty("streaming.sql.batchId")
            print(batch.columns, number, *sorted(map(tuple, rows)))

        both = lines("x", "a", "b").union(lines("y", "c")).withColumn("in_stream", batch_id("text"))
        both = both.withColumn("at", F.current_timestamp()).withWatermark("at", "1 day").drop("at")
        start(both.join(spark.read.parquet("static"), "text"), load).awaitTermination()

        def by_sql(batch, _):
            batch.createOrReplaceTempView("v")
            row = batch.sparkSession.sql("SELECT *, input_file_name() AS f, input_file_block_length() FROM v").first()
            print(len(row), os.path.basename(row.f), row[-1])

        start(lines("z", "abc").select("*", "_metadata"), by_sql).awaitTermination()
        start(lines("w", "abc").dropDuplicates(), by_sql).awaitTermination()
    """
    assert run(sandbox, program) == [
        "['text', 'in_stream', 'n'] 0 ('a', '/x/0.csv', '0', '0') ('c', '/y/0.csv', '0', '0')",
        "['text', 'in_stream', 'n'] 1 ('b', '/x/1.csv', '1', '1')",
        "4 0.csv 3",
        "3  -1",
    ]


@pytest.mark.nightly
def test_a_batch_is_computed_again_when_its_executors_are_lost(sandbox, cluster):
    program = """
        def load(batch, number):
            before = values(batch)
            print("ready", flush=True)
            input()
            print(number, before == values(batch), len(before), sum(before), flush=True)

        source = lines("in", " ".join(map(str, range(5000))), " ".join(map(str, range(2500, 7500))))
        numbers = source.select(F.col("text").cast("int").alias("n"))
        print("started", flush=True)
        start(numbers, load).awaitTermination()
        start(numbers.dropDuplicates(), load).awaitTermination()
    """
    workers = [name for name in cluster.processes if name.startswith("worker")]
    sandbox.env |= {"STATE_DIRECTORY": cluster.env["STATE_DIRECTORY"], "TMPDIR": str(sandbox.scratch)}
    options = ["--master", cluster.url, "--executor-memory", "512m"]
    seen = []
    with sandbox.started(SESSION, PRELUDE, program, options=options) as process:
        while process.stdout.readline() == "ready\n":
            kill(until("an executor", lambda: executors(cluster, *workers)))
            print(file=process.stdin, flush=True)
            seen.append(process.stdout.readline().strip())
        assert process.wait() == 0, process.stderr.read()
    batches = [(0, range(5000)), (1, range(2500, 7500)), (0, range(5000)), (1, range(5000, 7500))]
    assert seen == [f"{number} True {len(rows)} {sum(rows)}" for number, rows in batches]
