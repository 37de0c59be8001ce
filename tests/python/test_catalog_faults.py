"""Each call to a catalog's server fails in turn, before or after it is applied. What a statement reports must be true.

A fixed sample of the trials runs, and with SC_SWEEP=1 all of them.
"""

import contextlib
import itertools
import os
import random
import socket
import sys

import pytest
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from server import ROOT, connect_server

sys.path.append(str(ROOT / "tests/support"))
import metastore_scenarios
import mock_glue
import mock_iceberg_rest
import mock_metastore as hive
import mock_unity

IS_FULL = bool(os.environ.get("SC_SWEEP"))
QUICK = {"hive.metastore.client.connect.retry.delay": "1ms", "spark.sparkc.storage.maxAttempts": "1"}
CREATE = "CREATE TABLE {t} USING {using} PARTITIONED BY (p) {at} AS SELECT 1 id, 1 p"
STATEMENTS = {
    "create": CREATE,
    "append": "INSERT INTO {t} VALUES (2, 2)",
    "overwrite": "INSERT OVERWRITE {t} VALUES (3, 1)",
    "alter": "ALTER TABLE {t} ADD COLUMN more INT",
    "rename": "ALTER TABLE {t} RENAME TO {t}_new",
    "drop": "DROP TABLE {t}",
    "purge": "DROP TABLE {t} PURGE",
}
# The server, the catalog and namespace, the format, and the statements that it lacks.
TABLES = [
    *[("hive", "default", using, ()) for using in ("parquet", "delta", "iceberg")],
    ("hive", "ice.default", "iceberg", ()),
    *[("glue", "default", using, ("rename",)) for using in ("parquet", "delta")],
    ("glue", "ice.default", "iceberg", ()),
    ("rest", "ice.db", "iceberg", ()),
    ("unity", "uc.db", "delta", ("alter", "rename", "purge")),
]
CHANGES = ("create", "alter", "drop", "add", "Create", "Update", "Delete", "Batch", "POST", "DELETE")


class Server:
    """A mock whose k-th call from now fails, by an answer or by the loss of the connection."""

    def __init__(self, kind, directory):
        self.kind, self.calls, self.fault = kind, [], None
        if kind == "hive":
            self.mock = hive.MockMetastore(directory)
            self.settings = {"hive.metastore.uris": self.mock.uri} | metastore_scenarios.iceberg(kind)
        elif kind == "glue":
            self.mock = mock_glue.MockGlue()
            self.settings = mock_glue.settings(self.mock.url) | metastore_scenarios.iceberg(kind)
            self.settings["spark.sql.catalog.ice.warehouse"] = directory
        elif kind == "rest":
            catalog = mock_iceberg_rest.MockIcebergRest(f"file://{directory}")
            catalog.namespaces["db",], self.mock = {}, catalog.server
            self.settings = {"spark.sql.catalog.ice": "org.apache.iceberg.spark.SparkCatalog"}
            self.settings |= {"spark.sql.catalog.ice.type": "rest", "spark.sql.catalog.ice.uri": catalog.url}
        else:
            catalog = mock_unity.MockUnity()
            catalog.add_schema("db")
            self.mock, self.settings = catalog.server, {"spark.sql.catalog.uc": "io.unitycatalog.spark.UCSingleCatalog"}
            self.settings |= {"spark.sql.catalog.uc.uri": catalog.url, "spark.sql.catalog.uc.token": catalog.token}
        self.mock.interfere = self.interfere

    def interfere(self, *request):
        if self.kind == "hive":
            self.calls.append(request[0])
        else:
            self.calls.append(mock_glue.operation(*request) if self.kind == "glue" else request[0].command)
        if not self.fault:
            return None
        k, is_applied, answer, lasts = self.fault
        if len(self.calls) <= k or (len(self.calls) > k + 1 and not lasts):
            return None
        if is_applied and len(self.calls) == k + 1:
            with contextlib.suppress(hive.Thrown):
                self.mock.answer(*request)
        return self.fail(answer, *request)

    def fail(self, answer, *request):
        if self.kind == "hive":
            if answer == "none":
                return hive.HANG_UP
            raise hive.Thrown(9, "The table has been modified" if answer == "conflict" else "a listener has failed")
        if answer == "none":
            request[0].connection.shutdown(socket.SHUT_RDWR)
            return 200, ""
        if self.kind == "glue":
            return mock_glue.error("ConcurrentModificationException" if answer == "conflict" else "ListenerException")
        return mock_iceberg_rest.refusal(409, "CommitFailed") if answer == "conflict" else (500, "{}")


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with contextlib.ExitStack() as stack:
        opened = {}

        def site(kind):
            if kind not in opened:
                directory = tmp_path_factory.mktemp(kind)
                server = Server(kind, directory)
                settings = server.settings | QUICK | {"spark.sql.warehouse.dir": directory}
                settings |= {"spark.sql.catalogImplementation": "hive"} if kind in ("hive", "glue") else {}
                options = [word for key, value in settings.items() for word in ("--conf", f"{key}={value}")]
                opened[kind] = server, stack.enter_context(connect_server("--master", "local[1]", *options)), directory
            return opened[kind]

        yield site


def state_of(spark, name):
    def rows(table):
        try:
            return sorted(map(tuple, spark.table(table).collect()))
        except PySparkException as e:
            assert e.getCondition() == "TABLE_OR_VIEW_NOT_FOUND", f"the table is unreadable: {e}"
            return None

    return rows(name), rows(f"{name}_new")


def follow_remedy(spark, name, message):
    """Two changes take two calls, so the server's loss can leave one half done. The error must say what mends it."""
    if "run MSCK REPAIR TABLE" in message and spark.catalog.tableExists(name):
        spark.sql(f"MSCK REPAIR TABLE {name} SYNC PARTITIONS")
    elif "drop one without PURGE" in message and None not in state_of(spark, name):
        spark.sql(f"DROP TABLE {name}")


def faults_of(calls, is_commit):
    """Only a commit to an Iceberg table can tell a conflict with its own repetition from one with a rival."""
    for k, call in enumerate(calls):
        is_change = call.startswith(CHANGES)
        answers = ["error", "none", *["conflict"] * (is_change and is_commit)]
        if is_change or IS_FULL:
            yield from itertools.product([k], [False, True][: 1 + is_change], answers, [False, True])


NUMBERS = itertools.count()


@pytest.mark.parametrize(
    ("kind", "namespace", "using", "action"),
    [(*table[:3], action) for table in TABLES for action in STATEMENTS if action not in table[3]],
)
@pytest.mark.nightly(one_in=4)
def test_what_is_reported_is_true(sites, kind, namespace, using, action):
    server, process, directory = sites(kind)
    spark = SparkSession.builder.remote(process.url).create()

    def trial(fault):
        short = f"t{next(NUMBERS)}"
        name = f"{namespace}.{short}"
        words = {"t": name, "using": using, "at": f"LOCATION '{directory / short}'" if kind == "unity" else ""}
        if action != "create":
            spark.sql(CREATE.format(**words))
        server.calls, server.fault, reported, message = [], fault, None, ""
        try:
            spark.sql(STATEMENTS[action].format(**words))
        except PySparkException as e:
            reported, message = e.getCondition(), str(e)
        calls, server.calls, server.fault = server.calls, [], None
        follow_remedy(spark, name, message)
        return reported, state_of(spark, name), calls

    try:
        before = (None if action == "create" else [(1, 1)], None)
        reported, after, calls = trial(None)
        assert reported is None and after != before
        faults = list(faults_of(calls, using == "iceberg" and action in ("append", "overwrite")))
        if not IS_FULL:
            applied = [fault for fault in faults if fault[1] and not fault[3] and fault[2] != "none"][-2:]
            faults = applied + random.Random(f"{kind}{using}{action}").sample(faults, min(len(faults), 1))
        wrong = []
        for fault in faults:
            reported, state, _ = trial(fault)
            k, is_applied, answer, lasts = fault
            is_open = reported in ("COMMIT_STATE_UNKNOWN", "METASTORE_NOT_UPDATED")
            is_true = state in (before, after) if is_open else state == (before if reported else after)
            is_readable = is_applied and not lasts and (kind in ("hive", "glue") or action in ("append", "alter"))
            if not is_true or (is_open and is_readable):
                wrong.append((calls[k], fault, reported, state))
        assert not wrong
    finally:
        spark.stop()
