"""Eight processes append to one Delta table at once: four of sparkc and four of `deltalake`."""

import json
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pyarrow as pa
from deltalake import CommitProperties, DeltaTable, QueryBuilder, write_deltalake

WRITERS, COMMITS = 8, 15
TIMEOUT_S = 300


def peer_query(uri, text, options=None):
    reader = QueryBuilder().register("t", DeltaTable(uri, storage_options=options)).execute(text)
    return [tuple(row.values()) for row in pa.table(reader.read_all()).to_pylist()]


def ids_of(writer):
    return range(writer * COMMITS, (writer + 1) * COMMITS)


def check_no_commit_is_lost(sql, uri, options=None):
    """sql(text) runs sparkc and returns its lines. `options` are those of deltalake's storage."""
    table, total = f"delta.`{uri}`", WRITERS * COMMITS
    sql(f"CREATE TABLE {table} (id BIGINT) USING delta")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    command = [sys.executable, __file__, uri, json.dumps(options)]
    peers = [subprocess.Popen([*command, str(writer)], **pipes) for writer in range(WRITERS // 2)]

    def write(writer):
        if writer >= len(peers):
            sql("; ".join(f"INSERT INTO {table} VALUES ({n})" for n in ids_of(writer)))
            return
        peers[writer].communicate(b"start\n", TIMEOUT_S)
        assert peers[writer].returncode == 0

    try:
        assert all(peer.stdout.readline() for peer in peers)
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(write, range(WRITERS)))
    finally:
        for peer in peers:
            peer.kill()
    assert sql(f"SELECT id FROM {table} ORDER BY id") == list(map(str, range(total)))
    assert peer_query(uri, "SELECT id FROM t ORDER BY id", options) == [(n,) for n in range(total)]
    assert DeltaTable(uri, storage_options=options).version() == total


def append_as_peer(uri, options, writer):
    table = DeltaTable(uri, storage_options=json.loads(options))
    batches = [pa.table({"id": [n]}) for n in ids_of(int(writer))]
    input("ready\n")
    for rows in batches:
        write_deltalake(table, rows, mode="append", commit_properties=CommitProperties(max_commit_retries=1000))


if __name__ == "__main__":
    append_as_peer(*sys.argv[1:])
