"""What a PySpark program on a cluster reports of itself, as the REST API shows it."""

import json

from programs import SESSION, output
from support.ports import reserved_port

PROGRAM = """
    import json, sys, time
    from urllib.request import urlopen

    def get(path):
        with urlopen(f"http://127.0.0.1:{sys.argv[1]}/api/v1/applications/{sc.applicationId}/{path}") as response:
            return json.load(response)

    sc = spark.sparkContext
    spark.range(3000000).groupBy(F.col("id") % 3).count().collect()
    sc.setJobGroup("a, group", "d\\u00e9j\\u00e0 vu")
    sc.addJobTag("nightly")
    spark.range(1000).write.option("password", "hunter2").parquet("t")
    sc.setJobGroup(None, None)
    sc.clearJobTags()
    cached = spark.read.parquet("t").cache()
    cached.count()
    stream = spark.readStream.schema("id long").parquet("t").writeStream.format("noop").queryName("copy")
    query = stream.trigger(availableNow=True).start()
    query.awaitTermination()
    spark.range(3).toPandas()
    while any(execution["status"] == "RUNNING" for execution in get("sql")):
        time.sleep(0.01)
    pages = {path: get(path) for path in ("jobs", "stages", "sql", "executors", "storage/rdd", "environment")}
    print(json.dumps(pages | {"id": sc.applicationId, "run": str(query.runId)}))
"""


def test_a_program_describes_its_jobs(sandbox, cluster):
    port = str(reserved_port())
    options = ["--master", cluster.url, "--conf", f"spark.ui.port={port}", "--conf", "spark.my.token=hunter2"]
    result = sandbox.submit(SESSION, PROGRAM, options=options, arguments=[port], STATE_DIRECTORY=str(cluster.folder))
    (text,) = output(result)
    assert "hunter2" not in text
    got = json.loads(text)

    executions = sorted(got["sql"], key=lambda execution: execution["id"])
    descriptions = ["collect at app.py:12", "déjà vu", "count at app.py:19", "Batch 0 of copy", "toPandas at app.py:23"]
    assert [execution["description"] for execution in executions] == descriptions
    assert [len(execution["successJobIds"]) for execution in executions] == [1, 1, 2, 1, 1]

    jobs = sorted(got["jobs"], key=lambda job: job["jobId"])
    assert (jobs[1]["jobGroup"], jobs[1]["jobTags"]) == ("a, group", ["nightly"])
    assert jobs[-2]["jobGroup"] == got["run"]

    scan, final = sorted(got["stages"], key=lambda stage: stage["stageId"])[:2]
    assert scan["inputRecords"] == 3000000
    assert scan["shuffleWriteRecords"] == final["shuffleReadRecords"] == 3 * scan["numTasks"]
    assert scan["shuffleWriteBytes"] == final["shuffleReadBytes"] > 0

    (dataset,) = got["storage/rdd"]
    assert dataset["memoryUsed"] > 1000
    executor = next(executor for executor in got["executors"] if executor["id"] != "driver")
    log = f"/logPage/?appId={got['id']}&executorId={executor['id']}&logType=stderr"
    assert executor["executorLogs"]["stderr"].endswith(log)


def test_the_rows_of_a_group_count_as_rows(sandbox, cluster):
    program = """
        import json, time, urllib.request
        sc = spark.sparkContext
        spark.range(3000000).groupBy(F.col("id") % 2).applyInPandas(lambda group: group[:1], "id long").collect()
        url = f"http://127.0.0.1:{sc.getConf().get('spark.ui.port')}/api/v1/applications/{sc.applicationId}/stages"
        while (stages := json.load(urllib.request.urlopen(url))) and any(s["status"] != "COMPLETE" for s in stages):
            time.sleep(0.01)
        print(sum(stage["shuffleReadRecords"] for stage in stages))
        """
    options = ["--master", cluster.url, "--conf", f"spark.ui.port={reserved_port()}"]
    assert output(sandbox.submit(SESSION, program, options=options, STATE_DIRECTORY=str(cluster.folder))) == ["3000000"]
