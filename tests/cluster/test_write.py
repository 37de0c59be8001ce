#!/usr/bin/env python3
"""Tables written by several executors, one of which is killed on the way: every row is there once, and nothing else is."""
import glob, os, signal, sys, tempfile, threading, time
from pathlib import Path

ROOT, BUILD = Path(os.environ["SC_ROOT"]), Path(os.environ["SC_BUILD"])
sys.path.insert(0, str(ROOT / "contrib/demo"))
from cluster import Cluster  # noqa: E402

ROWS = 2_000_000


def executors():
    found = []
    for p in Path("/proc").glob("[0-9]*"):
        try:
            if b"executor" in (p / "cmdline").read_bytes().split(b"\0")[:2]:
                found.append((int((p / "stat").read_text().rsplit(")", 1)[1].split()[1]), int(p.name)))
        except (OSError, ValueError, IndexError):
            pass
    return found


def main():
    cluster, failed = Cluster(BUILD / "sparkc", workers=2), 0
    warehouse = tempfile.TemporaryDirectory(prefix="sc-write-")
    ours = {p.pid for p in cluster.processes.values()}
    killed, over = [], threading.Event()

    def kill_one():
        """The first executor of ours that has begun to write."""
        while not killed and not over.is_set():
            if glob.glob(f"{warehouse.name}/t/_temporary-*/.*"):
                for parent, pid in executors():
                    if parent in ours and not killed:
                        os.kill(pid, signal.SIGKILL)
                        killed.append(pid)
            time.sleep(0.002)

    def ask(sql):
        return cluster.run("sql", "-S", "--master", cluster.url, "--conf", f"spark.sql.warehouse.dir={warehouse.name}", "--conf", "spark.sql.catalogImplementation=hive",
                           "--conf", "spark.sql.files.maxPartitionBytes=256k", "--executor-memory", "512m", "-e", sql, capture_output=True, text=True)

    try:
        print(ask(f"CREATE TABLE s AS SELECT id, id % 4 k FROM range({ROWS})").stderr, end="")
        thread = threading.Thread(target=kill_one, daemon=True)
        thread.start()
        for _ in range(20):  # again if it was written before the thread had a CPU
            r = ask("DROP TABLE IF EXISTS t; CREATE TABLE t PARTITIONED BY (k) AS SELECT id, concat('row ', id) text, k FROM s")
            if killed:
                break
        over.set()
        thread.join()
        got = ask("SELECT count(*), count(DISTINCT id), sum(id), count(DISTINCT k) FROM t").stdout.strip()
        want = f"{ROWS}\t{ROWS}\t{ROWS * (ROWS - 1) // 2}\t4"
        left = [str(p) for p in Path(warehouse.name).glob("*/_temporary-*")]
        failed = got != want or bool(left) or r.returncode != 0 or not killed
        print(f"{'not ok' if failed else 'ok'} a table written by executors of which {len(killed)} was killed: {got!r}, left behind: {left}{r.stderr}")
    finally:
        cluster.stop()
        warehouse.cleanup()
    return int(failed)


sys.exit(main())
