"""What may pass is retried for long, and a mistake is not."""

import email.utils
import itertools
import json
import re
import time

import pytest
from stores import MockServer, azure, gcs, overwrite, read, readable_hdfs, s3

from mock_hdfs import exception  # isort: skip
from mock_s3 import element  # isort: skip

BUDGET = "spark.sparkc.storage.retryTimeout"
every_store = pytest.mark.parametrize("make", [s3, azure, gcs, readable_hdfs])
SHORT_PAUSES = {
    "fs.s3a.retry.throttle.interval": "1ms",
    "fs.azure.io.retry.max.backoff.interval": 1,
    "dfs.client.failover.sleep.max.millis": 1,
}


def with_file(make, directory):
    store = make(directory)
    store.mock.objects["x.csv"] = b"7\n"
    return store


def fail(server, answers, when=lambda request: True):
    """Returns an iterator of the answers that have not been given."""
    left = iter(answers)
    server.interfere = lambda request: next(left, None) if when(request) else None
    return left


@pytest.mark.parametrize("make", [s3, azure, readable_hdfs])
def test_attempts_are_not_counted_by_default(tmp_path, make):
    store = with_file(make, tmp_path)
    left = fail(store.mock.server, [(503, "")] * 11)
    assert store.sql(read("x.csv"), SHORT_PAUSES) == ["7"]
    assert not list(left)


@every_store
def test_the_error_says_how_long_it_tried(tmp_path, make):
    store = make(tmp_path)
    fail(store.mock.server, itertools.repeat((503, "")))
    done = store.refuses(read("x.csv"), "503", BUDGET, conf={BUDGET: "300ms"})
    assert re.search(r"after \d+ attempts? in \d+\.\d s", done.stderr)


def test_tasks_do_not_wait_again_for_the_same_outage(tmp_path):
    store = s3(tmp_path)
    seen = store.mock.server.requests
    fail(store.mock.server, itertools.repeat((503, "")), lambda _: any("partNumber" in r.path for r in seen))
    store.refuses(overwrite("out"), "an earlier request was retried for 300 ms", conf={BUDGET: "300ms"})


@pytest.mark.parametrize(
    ("make", "status", "key"),
    [
        (s3, 500, "fs.s3a.retry.limit"),
        (s3, 503, "fs.s3a.retry.throttle.limit"),
        (azure, 503, "fs.azure.io.retry.max.retries"),
        (gcs, 429, "fs.gs.http.max.retry"),
        (readable_hdfs, 503, "dfs.client.failover.max.attempts"),
    ],
)
def test_hadoops_limits_act(tmp_path, make, status, key):
    store = make(tmp_path)
    fail(store.mock.server, itertools.repeat((status, "")))
    assert "WARN" not in store.refuses(read("x.csv"), "after 2 attempts", key, conf={key: 1}).stderr
    store.refuses(read("x.csv"), key, "not a valid number", conf={key: "many"})


@every_store
def test_retry_after_beyond_the_budget(tmp_path, make):
    store = make(tmp_path)
    for value in ("3600", email.utils.formatdate(time.time() + 7200, usegmt=True)):
        fail(store.mock.server, itertools.repeat((429, "", {"Retry-After": value})))
        store.refuses(read("x.csv"), "after 1 attempt ", "asks for a pause", BUDGET)


def test_retry_after_is_waited_for(tmp_path):
    store, times = with_file(s3, tmp_path), []

    def refuse_the_impatient(request):
        times.append(time.monotonic())
        if len(times) == 1:
            return 503, "", {"Retry-After": "1"}
        return (400, "") if times[-1] < times[0] + 1 else None

    store.mock.server.interfere = refuse_the_impatient
    assert store.sql(read("x.csv")) == ["7"]


def test_googles_rate_limit_is_no_refusal(tmp_path):
    store = with_file(gcs, tmp_path)
    fail(store.mock.server, [(403, json.dumps({"error": {"errors": [{"reason": "rateLimitExceeded"}]}}))])
    assert store.sql(read("x.csv")) == ["7"]


@every_store
def test_a_wrong_endpoint_is_not_waited_for(tmp_path, make):
    store, closed = make(tmp_path), MockServer(None, listens=False)
    conf = {k: v.replace(str(store.mock.server.port), str(closed.port)) for k, v in store.conf.items()}
    store.refuses(read("x.csv"), "after 4 attempts", "cannot be reached", conf=conf)
    fail(store.mock.server, itertools.repeat((200, "<html>Welcome")))
    store.refuses(read("directory"), "not one of this kind of storage")


def test_failover_between_namenodes(tmp_path):
    store, lost = with_file(readable_hdfs, tmp_path), MockServer(None, listens=False)
    standby = exception(403, "StandbyException")
    fail(store.mock.server, itertools.repeat(standby))
    store.refuses(read("x.csv"), "after 4 attempts", "dfs.ha.namenodes")
    store.url = "hdfs://service"
    conf = {"dfs.ha.namenodes.service": "a,b", "dfs.namenode.http-address.service.a": f"127.0.0.1:{lost.port}"}
    conf["dfs.namenode.http-address.service.b"] = f"127.0.0.1:{store.mock.server.port}"
    left = fail(store.mock.server, [standby] * 30)
    assert store.sql(read("x.csv"), conf | SHORT_PAUSES) == ["7"]
    assert not list(left)


def test_datanodes(tmp_path):
    store = with_file(readable_hdfs, tmp_path)
    fail(store.mock.server, [exception(403, "RetriableException")] * 30, lambda r: "datanode=" in r.path)
    assert store.sql(read("x.csv"), SHORT_PAUSES) == ["7"]
    fail(store.mock.server, itertools.repeat(exception(403, "IOException")), lambda r: "datanode=" in r.path)
    store.refuses(read("x.csv"), "after 10 attempts", "IOException", conf=SHORT_PAUSES)


@pytest.mark.parametrize("request_has", ["list-type", "uploads=", "uploadId"])
def test_errors_after_a_status_of_200(tmp_path, request_has):
    store = s3(tmp_path)
    bodies = [element("Error", Code="ServiceUnavailable"), '<?xml version="1.0"?>\n<Comple', " "]
    left = fail(store.mock.server, [(200, b) for b in bodies], lambda r: request_has in r.path and r.command != "PUT")
    assert store.sql(f"{overwrite('out')}; {read('out')}") == ["1"]
    assert not list(left)


@pytest.mark.parametrize(("make", "body"), [(azure, "<?xml version"), (gcs, '{"ite'), (readable_hdfs, '{"File')])
def test_documents_that_are_cut_off(tmp_path, make, body):
    store = with_file(make, tmp_path)
    store.mock.objects["d/y.csv"] = b"7\n"
    left = fail(store.mock.server, [(200, body)] * 2, lambda request: request.command == "GET")
    assert store.sql(read("x.csv" if make is readable_hdfs else "d")) == ["7"]
    assert not list(left)


@pytest.mark.parametrize("moment", ["list-type", "partNumber", "/commit"])
@pytest.mark.nightly(one_in=3)
def test_cancelling_ends_the_retries(tmp_path, moment):
    """The program would otherwise outlast the test's wait."""
    store, down = s3(tmp_path), tmp_path / "down"

    def go_down(request):
        if moment in request.path:
            down.touch()
        return (503, "") if down.exists() else None

    store.mock.server.interfere = go_down
    store.program("""
    import os, threading, time

    def interrupt():
        while not os.path.exists("down"):
            time.sleep(0.01)
        spark.interruptAll()

    threading.Thread(target=interrupt, daemon=True).start()
    fails(lambda: spark.range(0, 2, 1, 2).write.csv("@/out"))
    """)


@pytest.mark.nightly
def test_stopping_a_stream_ends_the_retries_for_its_log(tmp_path):
    store, down = s3(tmp_path), tmp_path / "down"

    def go_down(request):
        if request.command == "PUT" and request.path.endswith("_spark_metadata/1"):
            down.touch()
        return (503, "") if down.exists() else None

    store.mock.server.interfere = go_down
    store.program("""
    import os, time
    source = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load()
    query = source.writeStream.start("@/out", checkpointLocation="checkpoint")
    while not os.path.exists("down"):
        assert query.isActive, query.exception()
        time.sleep(0.01)
    query.stop()
    """)


def test_a_bucket_with_object_lock(tmp_path):
    store = s3(tmp_path)
    store.mock.has_object_lock = True
    assert store.sql(f"{overwrite('out')}; {read('out')}") == ["1"]


def test_a_bucket_in_another_region(tmp_path):
    store = with_file(s3, tmp_path)
    moved = 301, element("Error", Code="PermanentRedirect"), {"x-amz-bucket-region": "eu-west-1"}
    fail(store.mock.server, itertools.repeat(moved), lambda r: "/eu-west-1/" not in r.headers["Authorization"])
    conf = {"fs.s3a.endpoint.region": "us-east-2"}
    store.refuses(read("x.csv"), "eu-west-1", "fs.s3a.endpoint.region", conf=conf)
    assert store.sql(read("x.csv"), conf | {"fs.s3a.cross.region.access.enabled": "true"}) == ["7"]


def test_limits_have_errors_of_their_own(tmp_path):
    store = s3(tmp_path)
    store.url = "s3a://fast--use1-az4--x-s3"
    store.refuses(read("x.csv"), "S3 Express")
    store = azure(tmp_path)
    fail(store.mock.server, itertools.repeat((403, "", {"x-ms-error-code": "AuthorizationFailure"})))
    store.refuses(read("x.csv"), "private endpoint for blob")
    store = readable_hdfs(tmp_path)
    message = 'Invalid value for webhdfs parameter "user.name": Invalid value: "1st" does not belong to the domain'
    fail(store.mock.server, itertools.repeat(exception(400, "IllegalArgumentException", message)))
    store.refuses(read("x.csv"), "dfs.webhdfs.user.provider.user.pattern", HADOOP_USER_NAME="1st")
