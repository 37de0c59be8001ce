"""Spark and sparkc append single rows to the same Delta tables at once, and no row may be lost or repeated.

A part is a storage, with `-delayed` if Spark pauses for 300 ms between its last test of a version and overwriting it.
On S3 that adds to the 3 s for which the AWS SDK awaits a `100 Continue` that the delaying proxy does not send.
"""

import contextlib
import itertools
import os
import random
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import check_delta
import check_s3
import real_spark
import servers
import storage_cases as cases
from fault_proxy import FaultProxy

PARTS = ["local", "local-delayed", "s3", "s3-delayed"]
COMMITS = int(os.environ.get("SC_COMMITS", 1000))
DELAY_S = 0.3
SLOW_RENAME = f"""
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
int rename(const char *from, const char *to) {{
    if (strstr(to, "_delta_log/0") && !strcmp(strrchr(to, '.'), ".json"))
        usleep({int(DELAY_S * 1e6)});
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}}
"""


def delay_commit(request, _):
    if request.startswith("PUT") and "_delta_log/0" in request and request.endswith(".json"):
        time.sleep(DELAY_S)


def start_spark(store, is_delayed):
    settings = {key: value for key, value in check_delta.SETTINGS.items() if "factoryMode" not in key}
    settings["spark.driver.extraClassPath"] = f"{servers.delta_class_path()}:{servers.s3a_class_path()}"
    env = {}
    if store.proxy:
        proxy = FaultProxy(store.proxy.upstream)
        proxy.reset(delay_commit)
        endpoint = proxy.url if is_delayed else f"http://127.0.0.1:{proxy.upstream}"
        own = {"endpoint": endpoint, "endpoint.region": "us-east-1", "input.stream.type": "classic"}
        settings |= store.conf | {check_s3.S3A + key: value for key, value in own.items()}
    elif is_delayed:
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-oslow.so"], input=SLOW_RENAME, text=True, check=True)
        env["LD_PRELOAD"] = str(Path.cwd() / "slow.so")
    os.environ.update(env)
    spark = real_spark.start(Path.cwd(), settings)
    for name in env:
        del os.environ[name]
    return spark


def play(store, is_delayed):
    """A commit of sparkc takes seconds on S3, so there are more tables."""
    spark = start_spark(store, is_delayed)
    tables = [f"delta.`{store.url}/t{n}`" for n in range(8 if store.proxy else 2)]
    ids, written, failed = itertools.count(), [], threading.Event()

    def append(engine, run, table):
        pauses = random.Random(f"{engine} {table} {len(written)}")
        try:
            while not failed.is_set() and (n := next(ids)) < COMMITS:
                run(f"INSERT INTO {table} VALUES ({n})")
                written.append((table, n, engine))
                if engine != "Spark":
                    time.sleep(pauses.uniform(0, 4))  # or sparkc would win every race
        except BaseException:
            failed.set()
            raise

    for table in tables:
        spark.sql(f"CREATE TABLE {table} (id INT) USING delta")
    engines = [("Spark", spark.sql), ("sparkc", store.sql), ("another sparkc", store.sql)]
    with ThreadPoolExecutor(len(tables) * len(engines)) as pool:
        for writer in [pool.submit(append, *engine, table) for table in tables for engine in engines]:
            writer.result()
    spark._jvm.org.apache.spark.sql.delta.DeltaLog.clearCache()
    for table in tables:
        expected = sorted(n for name, n, _ in written if name == table)
        assert sorted(row.id for row in spark.table(table).collect()) == expected
        assert sorted(map(int, store.sql(f"TABLE {table}"))) == expected
    spark.stop()
    by_spark = sum(engine == "Spark" for *_, engine in written)
    assert len(written) == COMMITS and COMMITS / 20 < by_spark < COMMITS * 19 / 20, by_spark
    return f"{by_spark} of {COMMITS} commits by Spark"


def main(*arguments):
    if arguments[:1] != ("--in",):
        for part in arguments or PARTS:
            check_delta.run([sys.executable, __file__, "--in", part], PYTHONPATH=str(servers.delta_pyspark()))
        return
    part = arguments[1]
    local = contextlib.nullcontext(cases.Store(str(Path.cwd()), {}, None))
    with check_s3.minio_store() if part.startswith("s3") else local as store:
        print(f"ok no row is lost: {part}, {play(store, part.endswith('delayed'))}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
