"""A Connect server whose files all lie in known directories."""

import contextlib
import tempfile
from pathlib import Path

from pyspark.sql import SparkSession
from server import connect_server

RETENTIONS = ("spark.ui.retainedJobs", "spark.ui.retainedStages", "spark.sql.ui.retainedExecutions")
RETAINED = 1000  # their default


@contextlib.contextmanager
def engine(master, retained, conf=None):
    """Yields the server, with its temporary files in .scratch, its tables in .tables and the Iceberg catalog `lake`.

    Its web UI keeps at most `retained` jobs, so that the first part of a shortened run fills it too.
    """
    with tempfile.TemporaryDirectory(prefix="sc-longevity-") as directory:
        scratch, tables = Path(directory, "scratch"), Path(directory, "tables")
        scratch.mkdir()
        settings = dict.fromkeys(RETENTIONS, min(retained, RETAINED)) | {
            "spark.local.dir": scratch,
            "spark.sql.warehouse.dir": tables / "warehouse",
            "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog",
            "spark.sql.catalog.lake.type": "hadoop",
            "spark.sql.catalog.lake.warehouse": tables / "lake",
            **(conf or {}),
        }
        options = [f"--conf={key}={value}" for key, value in settings.items()]
        with connect_server("--master", master, *options, env={"TMPDIR": str(scratch)}) as server:
            server.scratch, server.tables = scratch, tables
            yield server


def open_session(server):
    return SparkSession.builder.remote(server.url).create()


def expect(frame, *rows):
    found = sorted(map(tuple, frame.collect()))
    assert found == sorted(rows), f"expected {sorted(rows)}, found {found}"
