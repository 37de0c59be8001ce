"""Clients of the Thrift server that come and go. Many leave their results open, and some vanish during a statement."""

import tempfile
from pathlib import Path

import pytest
from hiveserver import CANCELED, ENDLESS, Failed, Refused
from thrift_server import thrift_server, token
from usage import COMPARED, measure

SESSIONS = 3000
VANISHING_EVERY = 4
# What a vanished client of HTTP has held goes only with time.
EXPIRY = {"hive.server2.idle.session.timeout": "20s", "hive.server2.idle.operation.timeout": "-20s"}
RETAINED = dict.fromkeys(("spark.ui.retainedJobs", "spark.ui.retainedStages", "spark.sql.ui.retainedExecutions"), 100)


def visit(server, password, n):
    with pytest.raises(Refused):
        server.session("ada", "wrong")
    session = server.session("ada", password)
    session.sql(f"CREATE TEMP VIEW v{n} AS SELECT id + {n} AS x FROM range(0, 100000, 1, 2)")
    assert session.sql(f"SELECT min(x), current_user() FROM v{n}") == [(n, "ada")]
    assert [row[3] for row in session.metadata("GetColumns", None, None, f"v{n}")] == ["x"]
    with pytest.raises(Failed, match="TABLE_OR_VIEW_NOT_FOUND"):
        session.sql(f"FROM missing{n}")
    assert session.fetch(session.start(f"SELECT x, repeat('x', 30) FROM v{n}", False), 1) == [(n, "x" * 30)]
    endless = session.start(ENDLESS)
    if n % VANISHING_EVERY or server.transport == "http":
        session.call("CancelOperation", endless)
        assert session.wait(endless)[2] == CANCELED
    if n % VANISHING_EVERY:
        session.call("CloseSession", session.handle)
    session.transport.close()


def dashboards(share, parts, transport):
    per_part = max(1, round(SESSIONS * share / parts))
    with tempfile.TemporaryDirectory(prefix="sc-longevity-") as directory:
        users, scratch = Path(directory, "users"), Path(directory, "scratch")
        password = token(users, "ada")
        settings = EXPIRY | RETAINED | {"spark.sparkc.usersFile": users, "spark.local.dir": scratch}
        with thrift_server(transport, settings | {"spark.sql.thriftserver.ui.retainedSessions": 20}) as server:
            for part in range(parts + 1):
                if part in COMPARED:
                    server.await_metric("sessions", 0)
                yield {"server": measure(server.process, part, part * per_part, [scratch])}
                for n in range(part * per_part, min(part + 1, parts) * per_part):
                    visit(server, password, n)
