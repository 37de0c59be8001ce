"""A pytest plugin that fails a test at once if its server has ended, or if it leaves a session open.

PySpark retries a dead server for ten minutes: in a call, and again for each open session when the interpreter exits.
"""

import functools
import time

import pytest
import server

servers = {}  # the latest process of `sparkc connect` at each port
clients = []  # those that the running test has made, but not its fixtures


@functools.cache
def patch_client():
    """Not before a server starts, since the import takes a second."""
    from pyspark.sql.connect.client.core import SparkConnectClient

    initialize, make_retrying = SparkConnectClient.__init__, SparkConnectClient._retrying

    def __init__(client, *args, **kwargs):
        initialize(client, *args, **kwargs)
        clients.append(client)

    def sleep_unless_dead(client, seconds):
        process = servers.get(client._builder.endpoint.rpartition(":")[2])
        if process and process.poll() is not None:
            raise AssertionError(f"the server has ended with status {process.returncode}")
        time.sleep(seconds)

    def _retrying(client):
        retrying = make_retrying(client)
        retrying._sleep = functools.partial(sleep_unless_dead, client)
        return retrying

    SparkConnectClient.__init__, SparkConnectClient._retrying = __init__, _retrying


@server.start_listeners.append
def watch(process):
    patch_client()
    servers[process.url.rpartition(":")[2]] = process


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(fixturedef):
    """The session of a module's fixture outlives the test that first asks for it."""
    before = len(clients)
    try:
        return (yield)
    finally:
        if fixturedef.scope != "function":
            del clients[before:]


@pytest.fixture(autouse=True)
def no_session_stays_open():
    yield
    left_open = [client for client in clients if not client.is_closed]
    clients.clear()
    for client in left_open:
        client.close()
    assert not left_open, f"the test left {len(left_open)} session(s) open: call stop(), or use a with statement"
