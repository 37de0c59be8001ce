#!/usr/bin/env python3
"""TPC-H from MinIO, directly and through a proxy that delays and counts requests; then a table of many partitions.

usage: bench_s3.py SPARKC DATA RUNS ENGINES [QUERIES]
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "external"))
import servers
from fault_proxy import FaultProxy
from harness import environment, until
from pyarrow import fs

DELAY_S = 0.03
PARTITIONS = 10000


def settings(state, url):
    keys = {"AWS_ACCESS_KEY_ID": servers.S3_KEY, "AWS_SECRET_ACCESS_KEY": servers.S3_SECRET}
    return environment(state) | keys | {"AWS_ENDPOINT_URL": url, "AWS_REGION": "us-east-1", "AWS_ALLOW_HTTP": "true"}


def tpch(title, url, proxy, state):
    binary, _, runs, engines, *queries = sys.argv[1:]
    times, requests = {}, {}
    for engine in engines.split(","):
        proxy.reset()
        command = [sys.executable, HERE / "engines.py", engine, binary, "tpch", "s3://data/tpch", state, runs]
        done = subprocess.run(
            [*command, *" ".join(queries).replace(",", " ").split()],
            env=settings(state, url),
            capture_output=True,
            text=True,
            check=True,
        )
        times[engine] = json.loads(done.stdout.splitlines()[-1])["times"]
        requests[engine] = len(proxy.requests) // int(runs)
    rows = {q: [t[q] for t in times.values()] for q in next(iter(times.values()))}
    rows = {q: row for q, row in rows.items() if all(row)}
    print(f"\n{title}, best of {runs}, seconds, the {len(rows)} queries that all engines answer")
    rows["total"] = [sum(column) for column in zip(*rows.values(), strict=True)]
    if url == proxy.url:
        rows["requests"] = list(requests.values())
    print(f"{'':<9}" + "".join(f"{engine:>10}" for engine in times) + "   ratio to the best other")
    for name, row in rows.items():
        ratio = f"{row[0] / min(row[1:]):8.2f}" if row[1:] else ""
        print(f"{name:<9}" + "".join(f"{value:10.4g}" for value in row) + ratio)


def partitions(store, proxy, state):
    def put(i):
        with store.open_output_stream(f"data/wide/day={i // 100}/shop={i % 100}/part.json") as out:
            out.write(b'{"id": %d}' % i)

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(put, range(PARTITIONS)))
    view = "CREATE TEMPORARY VIEW t (id INT, day INT, shop INT) USING json OPTIONS (path 's3://data/wide')"
    print(f"\none of {PARTITIONS} partitions, {DELAY_S * 1000:.0f} ms added")
    proxy.reset()
    begun = time.perf_counter()
    command = [sys.argv[1], "sql", "-S", "-e", f"{view}; SELECT id FROM t WHERE day = 42 AND shop = 7"]
    assert subprocess.check_output(command, env=settings(state, proxy.url), text=True) == "4207\n"
    print(f"{time.perf_counter() - begun:.2f} s, {len(proxy.requests)} requests")


def main():
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    with servers.minio() as port, tempfile.TemporaryDirectory() as state:
        url = f"http://127.0.0.1:{port}"
        until("MinIO", lambda: servers.responds(f"{url}/minio/health/cluster"))
        keys = {"access_key": servers.S3_KEY, "secret_key": servers.S3_SECRET, "region": "us-east-1"}
        store = fs.S3FileSystem(endpoint_override=url, allow_bucket_creation=True, **keys)
        store.create_dir("data")
        for path in Path(sys.argv[2]).glob("*.parquet"):
            fs.copy_files(str(path.resolve()), f"data/tpch/{path.name}", destination_filesystem=store)
        proxy = FaultProxy(port, DELAY_S)
        tpch("direct", url, proxy, state)
        tpch(f"{DELAY_S * 1000:.0f} ms added to each request", proxy.url, proxy, state)
        if not "".join(sys.argv[5:]):
            partitions(store, proxy, state)


if __name__ == "__main__":
    main()
