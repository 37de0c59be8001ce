"""Makes the tables of bench_lakehouse.py, and DuckDB's answers to TPC-H over them.

usage: lakehouse.py OUT TPCH_DATA
"""

import datetime
import decimal
import os
import pickle
import random
import sys
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("peers", "support")]
import iceberg_tables
import tpch
from delta_log import LONG, TEXT, Table, statistics, write_actions

FILES, FILES_PER_COMMIT, IDS_PER_FILE = 100_000, 100, 1000
WANTED_ID = 54_321 * IDS_PER_FILE
COLUMNS = {"id": LONG, "customer": LONG, "quantity": pa.int32(), "price": pa.decimal128(12, 2), "score": pa.float64()}
COLUMNS |= {"name": TEXT, "due": pa.date32(), "seen": pa.timestamp("us", "UTC"), "day": pa.date32()}


def make_tpch(out, source):
    """All variants have the same data files."""
    db = tpch.duckdb_connection(source)
    answers = dict.fromkeys(("parquet", "delta", "iceberg"), [tpch.duckdb_rows(db, n) for n in tpch.QUERIES])
    for name in tpch.TABLES:
        file = source / f"{name}.parquet"
        data = pq.read_table(file)
        stats, deleted = statistics(data), random.Random(name).sample(range(len(data)), len(data) // 100)
        for variant, features in (("delta", []), ("vectors", ["deletionVectors"])):
            table = Table(out / variant / name, data.schema, features=features)
            add = table.add(file.name, file.stat().st_size, stats)
            table.commit()
            if features and deleted:
                table.delete(add, deleted)
                table.commit(operation="DELETE")
        (out / "parquet" / name).mkdir(parents=True)
        for variant in ("parquet", "delta", "vectors"):
            os.link(file, out / variant / name / file.name)
        iceberg_tables.adopt(out / "iceberg" / name, out / "parquet" / name / file.name)
        db.register(f"deleted_{name}", pa.table({"file_row_number": pa.array(deleted, LONG)}))
        db.execute(f"""CREATE OR REPLACE VIEW {name} AS SELECT * EXCLUDE (file_row_number)
            FROM read_parquet('{file}', file_row_number = true) ANTI JOIN deleted_{name} USING (file_row_number)""")
    answers["vectors"] = [tpch.duckdb_rows(db, n) for n in tpch.QUERIES]
    (out / "answers.pickle").write_bytes(pickle.dumps(answers))


def row(key, rng, is_high):
    """Each value of a high row is above that of a low row of the same file."""
    seen = datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC) + datetime.timedelta(seconds=key * 0.864)
    a, b, c, d = (rng.randrange(10**6) + is_high * 10**6 for _ in range(4))
    values = key, a, 7 + is_high, decimal.Decimal(b).scaleb(-2), c / 7, f"customer-{d:09}", seen.date(), seen
    return dict(zip(COLUMNS, values, strict=False))


def make_many_files(path, checkpoint_version):
    """Only the files with WANTED_ID exist: one in the log, and one in the commit that waits beside it."""
    table = Table(path, COLUMNS, ["day"])
    for n in range(FILES):
        low, high = row(n * IDS_PER_FILE, table.random, False), row((n + 1) * IDS_PER_FILE - 1, table.random, True)
        partition = {"day": str(low["due"])}
        if low["id"] == WANTED_ID:
            wanted = {name: [low[name], high[name]] for name in low}, partition
            table.write(*wanted)
        else:
            stats = {"numRecords": 1000, "minValues": low, "maxValues": high, "nullCount": dict.fromkeys(low, 0)}
            table.add(f"day={partition['day']}/part-{n:05}-{table.uuid()}.snappy.parquet", 50_000 + n, stats, partition)
        if (n + 1) % FILES_PER_COMMIT == 0:
            table.commit()
            if table.version == checkpoint_version:
                table.checkpoint()
                table.expire_commits()
    write_actions(path / table.log_file(table.version + 1).name, [{"add": table.write(*wanted)}])


if __name__ == "__main__":
    out, source = (Path(name).resolve() for name in sys.argv[1:])
    make_tpch(out, source)
    make_many_files(out / "checkpoint", FILES // FILES_PER_COMMIT - 6)
    make_many_files(out / "commits", None)
    rng = random.Random(0)
    bounds = [(row(n * IDS_PER_FILE, rng, False), row((n + 1) * IDS_PER_FILE - 1, rng, True)) for n in range(FILES)]
    iceberg_tables.make_many_files(out / "manifests", COLUMNS, bounds, WANTED_ID)
