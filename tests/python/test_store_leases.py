"""Writers that lack a right, or are cut off from the store for longer than their lease."""

import json
import threading
import time

import pytest
from stores import Store, azure, gcs, overwrite, read, s3

from mock_s3 import element  # isort: skip

LEASE_S = 1
SHORT_LEASE = {"spark.sparkc.storage.leaseDuration": f"{LEASE_S}s"}
REFUSALS = {
    s3: (403, element("Error", Code="AccessDenied")),
    azure: (403, "", {"x-ms-error-code": "AuthorizationPermissionMismatch"}),
    gcs: (403, json.dumps({"error": {"message": "Forbidden"}})),
}
RIGHTS = {
    s3: ("s3:GetObject", "s3:ListBucket", "s3:PutObject", "s3:DeleteObject"),
    azure: ("permission to read", "permission to list", "permission to write", "permission to delete"),
    gcs: ("storage.objects.get", "storage.objects.list", "storage.objects.create", "storage.objects.delete"),
}
APPEND = "CREATE TABLE t (id INT) USING csv LOCATION '@/t'; INSERT INTO t VALUES (1)"


def right_of(request):
    """An index into RIGHTS."""
    if request.command == "DELETE" or request.path.endswith("?delete="):
        return 3
    return 2 if request.command in ("PUT", "POST") else 1 if "prefix=" in request.path else 0


def leases(store):
    return [name for name in store.mock.objects if ".sparkc-lease-" in name]


@pytest.mark.parametrize("make", RIGHTS)
@pytest.mark.parametrize("right", range(4))
def test_a_missing_right_is_named(tmp_path, make, right):
    store = make(tmp_path)
    store.mock.objects.update(before := {"t/old.csv": b"5\n"})
    store.mock.server.interfere = lambda request: REFUSALS[make] if right_of(request) == right else None
    store.refuses(APPEND if right else read("t"), "STORAGE_ACCESS_DENIED", RIGHTS[make][right])
    assert store.mock.objects == before


def test_an_append_deletes_no_data(tmp_path):
    store = s3(tmp_path)
    store.mock.refuse = lambda request: right_of(request) == 3 and "/part-" in request.path + request.body.decode()
    assert store.sql(f"{APPEND}; INSERT INTO t SELECT * FROM range(2, 4, 1, 2); {read('t')}") == ["1", "2", "3"]
    assert not [name for name in store.mock.objects if "_temporary" in name] + leases(store)


def test_the_rights_for_kms_are_named(tmp_path):
    store = s3(tmp_path)
    store.mock.refuse = lambda request: "partNumber" in request.path
    store.refuses(overwrite("out"), "kms:Decrypt", conf={"fs.s3a.encryption.algorithm": "SSE-KMS"})


def test_leases_that_a_retention_policy_keeps(tmp_path):
    store = gcs(tmp_path)
    retained = 403, json.dumps({"error": {"message": "Object is subject to bucket's retention policy"}})
    store.mock.server.interfere = lambda r: retained if r.command == "DELETE" and not r.path.endswith(".0") else None
    store.refuses(overwrite("out"), "retention policy")
    assert len(leases(store)) <= 3


def cut_off(store, when, meanwhile=lambda: time.sleep(2 * LEASE_S), answer=None):
    """From the first request for which `when` holds, those of the store's user wait until `meanwhile` has returned.

    Then they get `answer`, or are served late. Returns the event of that return.
    """
    has_begun, has_ended = threading.Lock(), threading.Event()

    def interfere(request):
        if has_ended.is_set():
            return None
        if when(request) and has_begun.acquire(blocking=False):
            try:
                meanwhile()
            finally:
                has_ended.set()
        if not has_begun.locked():
            return None
        has_ended.wait()
        return answer

    store.mock.server.interfere = interfere
    return has_ended


def rival_of(store):
    """Another user of the same objects, whom nothing cuts off."""
    server = type(store.mock.server)(store.mock.answer)
    conf = {key: value.replace(store.mock.url, server.url) for key, value in store.conf.items()}
    (directory := store.directory / "rival").mkdir()
    return Store(directory, server, store.url, conf)


STREAM = """
    source = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load().select("value")
    query = source.writeStream.format("csv").start("@/out", checkpointLocation="@/checkpoint")
    while query.isActive and (query.lastProgress or {"batchId": 0})["batchId"] < 4:
        query.awaitTermination(0.05)
    assert query.isActive, query.exception()
    query.stop()
    values = [value for value, in rows(spark.read.schema("value long").csv("@/out"))]
    assert values == list(range(len(values))) and len(values) > 4, values
"""


def is_second_batch(request):
    return request.path.replace("%2F", "/").partition("?fields")[0].endswith("offsets/2")


@pytest.mark.parametrize("make", RIGHTS)
@pytest.mark.nightly(one_in=3)
def test_a_stream_outlasts_a_pause(tmp_path, make):
    store = make(tmp_path)
    has_ended = cut_off(store, is_second_batch)
    store.program(STREAM, SHORT_LEASE)
    assert has_ended.is_set()


@pytest.mark.parametrize("may_delete", [True, False])
@pytest.mark.parametrize("moment", ["HEAD", "PUT"])
@pytest.mark.nightly
def test_a_stream_whose_lease_was_taken_ends(tmp_path, moment, may_delete):
    """The rival has come and gone, and renewals that were on their way arrive after that."""
    store = s3(tmp_path)
    rival = rival_of(store)
    rival.mock.clock_ahead_s = 60  # spares it the wait for the lease to expire

    def take_the_lease():
        theirs = leases(store)
        if not may_delete:
            rival.mock.interfere = lambda r: REFUSALS[s3] if r.command == "DELETE" and r.path[8:] in theirs else None
        time.sleep(LEASE_S)
        rival.program("""
    source = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load().select("value")
    query = source.writeStream.format("noop").trigger(once=True).start(checkpointLocation="@/checkpoint")
    query.awaitTermination()
    """)
        store.mock.objects.pop("checkpoint/offsets/2")
        taken.append(True)

    taken = []
    answer = (503, "") if moment == "PUT" else None
    cut_off(store, lambda request: request.command == moment and is_second_batch(request), take_the_lease, answer)
    word = "another writer may have taken it" if moment == "PUT" else "its lock was not renewed"
    start = STREAM.partition("    while")[0]
    store.program(f"{start}    fails(query.awaitTermination, {word!r})", SHORT_LEASE)
    assert taken and "checkpoint/offsets/2" not in store.mock.objects


def test_a_write_outlasts_an_outage(tmp_path):
    store = s3(tmp_path)
    has_ended = cut_off(store, lambda request: request.path.endswith("/commit"), answer=(503, ""))
    assert store.sql(f"{overwrite('out', 'SELECT * FROM range(0, 2, 1, 2)')}; {read('out')}", SHORT_LEASE) == ["0", "1"]
    assert has_ended.is_set()
