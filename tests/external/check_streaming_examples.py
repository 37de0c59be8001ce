#!/usr/bin/env python3
"""The examples of Structured Streaming that come with pyspark, unmodified, under sparkc submit.

The arguments name cases; without any, all run.
"""

import contextlib
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import traceback
from datetime import datetime, timedelta
from hashlib import sha256
from pathlib import Path

import kafka_broker
import pyspark
from pyspark.sql.connect.session import SparkSession
from servers import ROOT, WAIT_S, until

sys.path.insert(0, str(ROOT / "tests/python"))
from server import SPARKC, connect_server, environment

EXAMPLES = Path(pyspark.__file__).parent / "examples/src/main/python/sql/streaming"
LINES = ["a b a", "b c a"]
COUNTS = [["a", "3"], ["b", "2"], ["c", "1"]]
CONSOLE_BATCH = re.compile(r"^Batch: \d+\n-+\n((?:[+|].*\n)+)\n", re.MULTILINE)


class Example:
    def __init__(self, process, log):
        self.process, self.log = process, log

    def batches(self):
        """The rows of each batch that has been printed in full."""
        tables = [table.splitlines()[3:-1] for table in CONSOLE_BATCH.findall(self.log.read_text())]
        return [[[cell.strip() for cell in line.split("|")[1:-1]] for line in table] for table in tables]

    def await_batch(self, is_wanted):
        def find():
            assert self.process.poll() is None, self.log.read_text()
            return [rows for rows in self.batches() if is_wanted(rows)]

        return until(lambda: f"another batch after\n{self.log.read_text()}", find, 0.1)[0]

    def finish(self):
        return self.process.wait(2 * WAIT_S), self.log.read_text()


@contextlib.contextmanager
def submitted(name, *arguments):
    with tempfile.TemporaryDirectory() as directory, open(f"{directory}/log", "w") as log:
        env = environment(Path(directory)) | {"PYSPARK_PYTHON": sys.executable, "TMPDIR": directory, "TZ": "UTC"}
        command = [SPARKC, "submit", "--master", "local[2]", EXAMPLES / f"structured_{name}.py", *map(str, arguments)]
        with subprocess.Popen(command, cwd=directory, env=env, stdout=log, stderr=log, process_group=0) as process:
            try:
                yield Example(process, Path(log.name))
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)


@contextlib.contextmanager
def connected(name, *arguments):
    """Yields the example, and a function that sends it a line."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(WAIT_S)
        with submitted(name, *server.getsockname(), *arguments) as example:
            try:
                peer = server.accept()[0]
            except TimeoutError:
                raise AssertionError(example.log.read_text()) from None
            with peer:
                yield example, lambda line: peer.sendall(f"{line}\n".encode())


def check_word_counts(example, send):
    send(LINES[0])
    assert sorted(example.await_batch(bool)) == [["a", "2"], ["b", "1"]]
    send(LINES[1])
    assert sorted(example.await_batch(lambda rows: len(rows) > 2)) == COUNTS


def network_wordcount():
    with connected("network_wordcount") as (example, send):
        check_word_counts(example, send)


def network_wordcount_windowed():
    with connected("network_wordcount_windowed", 10, 5) as (example, send):
        send(" ".join(LINES))
        rows = example.await_batch(bool)
    windows = [[datetime.fromisoformat(time) for time in row[0].strip("{}").split(", ")] for row in rows]
    start = windows[0][0]
    assert start.second % 5 == 0
    assert windows == [[start + timedelta(seconds=s + n) for n in (0, 10)] for s in (0, 5) for _ in COUNTS], rows
    assert sorted(row[1:] for row in rows[:3]) == sorted(row[1:] for row in rows[3:]) == COUNTS, rows


def network_wordcount_session_window():
    with connected("network_wordcount_session_window") as (example, send):
        send(" ".join(LINES))
        example.await_batch(lambda _: sum(map(len, example.batches())) >= len(COUNTS))
        rows = [row for batch in example.batches() for row in batch]
    assert sorted(row[:2] for row in rows) == COUNTS, rows
    assert len({time for row in rows for time in row[2:]}) == 1, rows


def sessionization():
    """It asks for session windows in update mode, which Spark refuses too."""
    with socket.create_server(("127.0.0.1", 0)) as server, submitted("sessionization", *server.getsockname()) as run:
        status, printed = run.finish()
    assert status == 1, printed
    assert re.search(r"STREAMING_OUTPUT_MODE.UNSUPPORTED_OPERATION.*update.*session window", printed), printed


def blockchain_admission_control():
    with submitted("blockchain_admission_control") as example:
        status, printed = example.finish()
        batches = example.batches()
    assert status == 0, printed[-3000:]
    assert "Query stopped" in printed
    assert len(batches) > 1, printed
    for i, rows in enumerate(batches):
        numbers = range(20 * i, 20 * (i + 1))
        blocks = [(n, sha256(b"%d" % n).hexdigest()[:16], 1700000000 + 12 * n, n % 100 + 1) for n in numbers]
        assert rows == [list(map(str, block)) for block in blocks], rows


def kafka_wordcount():
    with kafka_broker.broker() as broker, connect_server("--master", "local[1]") as server:
        address = broker.addresses["PLAINTEXT"]
        spark = SparkSession(server.url)

        def send(line):
            writer = spark.sql(f"SELECT '{line}' AS value").write.format("kafka")
            writer.option("kafka.bootstrap.servers", address).option("topic", "lines").save()

        send("this creates the topic, and is older than the query")
        with submitted("kafka_wordcount", address, "subscribe", "lines") as example:
            assert example.await_batch(lambda _: True) == []
            check_word_counts(example, send)
        spark.stop()


CASES = [network_wordcount, network_wordcount_windowed, network_wordcount_session_window, sessionization]
CASES += [blockchain_admission_control, kafka_wordcount]


def run(case):
    try:
        case()
    except Exception:
        traceback.print_exc(limit=4)
        print(f"not ok {case.__name__}", flush=True)
        return False
    print(f"ok {case.__name__}", flush=True)
    return True


def main():
    assert {path.stem for path in EXAMPLES.glob("*.py")} == {f"structured_{case.__name__}" for case in CASES}
    results = [run(case) for case in CASES if case.__name__ in sys.argv[1:] or not sys.argv[1:]]
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
