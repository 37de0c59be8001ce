"""The plugin clients.py, on a module of faulty tests."""

import sys
from pathlib import Path

FAULTY = """
from pyspark.sql import SparkSession
from server import connect_server

def test_leak(server):
    global kept
    kept = SparkSession.builder.remote(server.url).create()

def test_death():
    with connect_server() as server, SparkSession.builder.remote(server.url).create() as spark:
        server.kill()
        spark.range(1).collect()

def test_sound(spark):
    assert spark.range(3).count() == 3
"""


def test_a_dead_server_and_an_open_session_fail_their_tests(sandbox):
    command = [sys.executable, "-m", "pytest", "-q", "-p", "conftest", sandbox.write("test_faulty.py", FAULTY)]
    output = sandbox.run(*command, PYTHONPATH=str(Path(__file__).parent), COLUMNS="200").stdout
    assert "test_leak - AssertionError: the test left 1 session(s) open" in output
    assert "test_death - AssertionError: the server has ended with status -9" in output
    assert "1 failed, 2 passed" in output and "1 error" in output
