"""The users of a server do not wait for each other's queries."""

import sys

import pytest
from server import ROOT

sys.path.insert(0, str(ROOT / "tests/support"))
from harness import until
from hiveserver import ENDLESS
from thrift_server import thrift_server

ROWS = 3_000_000  # too many for a small job
SHORT = f"SELECT count(*), sum(n) FROM (SELECT id % 1000, count(*) n FROM range({ROWS}) GROUP BY 1)"
# It is estimated to be as large as ENDLESS.
ALIKE = "SELECT count(*) FROM (SELECT id FROM range(1000000000000) WHERE crc32(string(id)) % 1000 = 7 LIMIT 1)"


def running_tasks(server):
    lines = server.page("/metrics").splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith("sparkc_driver_running_tasks"))


@pytest.mark.parametrize("master", ["local[2]", "local-cluster[2,1,512]"])
def test_short_queries_and_other_users_overtake(master):
    with (
        thrift_server("binary", {"spark.master": master}) as server,
        server.session("ada") as ada,
        server.session("bo") as bo,
        server.session("cy") as cy,
    ):
        for _ in range(4):
            ada.start(ENDLESS)
        until("the long queries", lambda: running_tasks(server))
        assert ada.sql(SHORT) == bo.sql(SHORT) == [(1000, ROWS)]
        if master == "local[2]":
            assert bo.sql(ALIKE) == [(1,)]
        before = running_tasks(server)
        bo.start(ENDLESS)
        until("the other user's long query", lambda: running_tasks(server) > before)
        assert cy.sql(SHORT) == [(1000, ROWS)]
        until("only the long queries", lambda: "sparkc_driver_active_jobs 5" in server.page("/metrics"))


def test_a_configured_mode_acts():
    with (
        thrift_server("binary", {"spark.scheduler.mode": "FIFO"}) as server,
        server.session("ada") as ada,
        server.session("bo") as bo,
    ):
        long = ada.start(ENDLESS)
        until("the long query", lambda: running_tasks(server))
        short = bo.start(SHORT)
        until("both jobs", lambda: "sparkc_driver_active_jobs 2" in server.page("/metrics"))
        assert running_tasks(server) == 1
        ada.call("CancelOperation", long)
        bo.wait(short)
        assert bo.drain(short) == [(1000, ROWS)]
