"""Running scenarios half for real and half under --trial, and proving that the second half has changed nothing."""

import contextlib
import copy
import re
import sys

from pyspark.sql import SparkSession
from server import ROOT, connect_server, options

sys.path.append(str(ROOT / "tests/support"))
import mock_glue
from mock_metastore import MockMetastore

OF_SESSION = re.compile(
    r"(SET|RESET|USE|CACHE|UNCACHE|DECLARE|CREATE (OR REPLACE )?TEMP|CALL \S+\.create_changelog_view)"
)
CONTENTS = ("objects", "directories", "uploads", "databases", "schemas", "namespaces", "tables", "views", "partitions")


def files_below(directory):
    """A directory's time shows a file that has come and gone."""
    paths = [directory, *directory.rglob("*")]
    return {path: (path.lstat().st_mtime_ns, path.is_file() and path.read_bytes()) for path in paths}


def requests_of(mock):
    return mock.calls if hasattr(mock, "calls") else getattr(mock, "server", mock).requests


def is_read(mock, request):
    if hasattr(mock, "calls"):
        return request[0].startswith(("get", "set_ugi"))
    if isinstance(mock, mock_glue.MockGlue):
        return mock_glue.operation(request).startswith(("Get", "BatchGet"))
    if "-credentials" in request.path:
        return b"WRITE" not in request.body and b"CREATE" not in request.body
    return request.command in ("GET", "HEAD")


@contextlib.contextmanager
def unchanged(directory, *mocks):
    def state():
        contents = [{name: copy.deepcopy(getattr(mock, name, None)) for name in CONTENTS} for mock in mocks]
        return files_below(directory), contents

    before = state()
    for mock in mocks:
        requests_of(mock).clear()
    yield
    assert state() == before
    for mock in mocks:
        assert [getattr(r, "requestline", r) for r in requests_of(mock) if not is_read(mock, r)] == []


@contextlib.contextmanager
def metastore(kind, real):
    """Yields the mock and the settings that name it."""
    with MockMetastore(real / "wh") if kind == "hive" else mock_glue.MockGlue() as mock:
        yield mock, {"hive.metastore.uris": mock.uri} if kind == "hive" else mock_glue.settings(mock.url)


class Turning:
    """A session whose first `n_real` statements are real, and whose others run in a trial."""

    def __init__(self, real, trial, n_real, at_turn):
        self.real, self.trial, self.n_real, self.at_turn = real, trial, n_real, at_turn

    def sql(self, text):
        self.n_real -= 1
        if self.n_real == -1:
            self.at_turn()
        if self.n_real < 0:
            return self.trial.sql(text)
        result = self.real.sql(text)
        if OF_SESSION.match(text):
            self.trial.sql(text)
        return result


@contextlib.contextmanager
def session(*words, settings):
    settings = {"spark.sql.session.timeZone": "UTC", "spark.sql.catalogImplementation": "hive"} | settings
    with (
        connect_server("--master", "local[2]", *words, *options(settings)) as server,
        SparkSession.builder.remote(server.url).create() as spark,
    ):
        yield spark


@contextlib.contextmanager
def turning(originals, trial, n_real, settings, *mocks):
    """Yields a `Turning` session. Nothing below `originals` or in the mocks may change after its turn."""
    originals.mkdir(exist_ok=True)
    settings = {"spark.sql.warehouse.dir": originals / "wh"} | settings
    with (
        contextlib.ExitStack() as watch,
        session(settings=settings) as real,
        session("--trial", str(trial), settings=settings) as in_trial,
    ):
        spark = Turning(real, in_trial, n_real, lambda: watch.enter_context(unchanged(originals, *mocks)))
        yield spark
        assert spark.n_real < 0, "the scenario has ended before the trial"
