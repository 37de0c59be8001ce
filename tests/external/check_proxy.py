#!/usr/bin/env python3
"""Spark Connect behind nginx, with the manual's configuration; and beeline over JDBC."""

import re
import socket
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
import pyspark
from harness import WAIT_S, environment, until
from ports import reserved_port
from processes import run_tests
from pyspark.sql.connect.session import SparkSession

MANUAL = (ROOT / "docs/connect.md").read_text()


def start_server(scratch, *options):
    env = {"PYSPARK_PYTHON": sys.executable}
    server = scratch.start("connect", "--port", "0", *options, env=env, stdout=subprocess.PIPE, text=True)
    return int(server.stdout.readline().rsplit(":", 1)[1])


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start_nginx(scratch, port, upstream, idle_s):
    location = re.search(r"^ *location / \{.*?\}", MANUAL, re.S | re.M)[0].replace("15002", str(upstream))
    temporary = " ".join(f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (scratch.directory / "nginx.conf").write_text(
        f"daemon off; master_process off; pid nginx.pid; error_log errors.log; events {{}} http {{ {temporary} "
        f"access_log off; server {{ listen 127.0.0.1:{port} http2; grpc_read_timeout {idle_s}s; {location} }} }}"
    )
    scratch.start("-p", scratch.directory, "-e", "errors.log", "-c", "nginx.conf", program="/usr/sbin/nginx")
    until("nginx", lambda: is_listening(port))


def long_wait(scratch, *options):
    """Returns how often nginx has timed out."""
    port = reserved_port()
    start_nginx(scratch, port, start_server(scratch, *options), idle_s=2)
    spark = SparkSession.builder.remote(f"sc://127.0.0.1:{port}").create()
    assert len(spark.createDataFrame([("x" * 1000, i) for i in range(5000)]).collect()) == 5000
    query = spark.readStream.format("rate").load().writeStream.format("noop").start()
    assert query.awaitTermination(15) is False and query.isActive
    query.stop()
    assert spark.range(2).mapInArrow(lambda batches: (time.sleep(4) or b for b in batches), "id long").count() == 2
    spark.stop()
    return (scratch.directory / "errors.log").read_text().count("upstream timed out")


def the_server_ends_silent_streams_before_the_proxy_does(scratch):
    assert long_wait(scratch, "--conf", "spark.sparkc.connect.maxStreamSilence=500ms") == 0


def the_server_adapts_to_a_proxy_with_a_short_timeout(scratch):
    assert 1 <= long_wait(scratch) <= 4


def beeline_runs_queries(scratch):
    command = re.search(r"```sh\n(JARS=.*?)```", MANUAL, re.S)[1].replace("15002", str(start_server(scratch)))
    env = environment(scratch.directory) | {"SPARK_HOME": str(Path(pyspark.__file__).parent)}
    options = {"capture_output": True, "text": True, "timeout": WAIT_S, "stdin": subprocess.DEVNULL}
    done = subprocess.run(["bash", "-c", command], env=env, cwd=scratch.directory, **options)
    assert done.returncode == 0 and re.search(r"\| 1000 +\| 2024-02-29 +\| 20", done.stdout), done


if __name__ == "__main__":
    CASES = (
        the_server_ends_silent_streams_before_the_proxy_does,
        the_server_adapts_to_a_proxy_with_a_short_timeout,
        beeline_runs_queries,
    )
    sys.exit(run_tests(*(case for case in CASES if case.__name__ in sys.argv or len(sys.argv) == 1)))
