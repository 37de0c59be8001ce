"""The time of a MERGE of 1 % into lineitem, for bench_lakehouse.py. Polars merges through `deltalake`.

Nine of ten source rows update a row, scattered over all files; the others are new.
"""

import math
import os
import shutil
import tempfile

SOURCE = """SELECT if(pmod(hash(l_partkey), 10) = 0, -l_orderkey, l_orderkey) l_orderkey,
    * EXCEPT (l_orderkey, l_comment), 'merged' l_comment FROM {} WHERE pmod(hash(l_orderkey, l_linenumber), 100) = 0"""
MERGE = """MERGE INTO {} t USING changes s ON t.l_orderkey = s.l_orderkey AND t.l_linenumber = s.l_linenumber
    WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"""
SUMMARY = "SELECT count(*), sum(hash(*)) FROM ({})"
VARIANTS = {"copy": "", "vectors": "TBLPROPERTIES (delta.enableDeletionVectors = true)"}


def prepare(judge, scratch, lineitem):
    """The target's rows, the statement that defines the source, and the summary of the right result."""
    rows, changes = f"parquet.`{lineitem}`", f"parquet.`{scratch}/changes`"
    judge.start()
    judge.ask(f"INSERT OVERWRITE DIRECTORY '{scratch}/changes' USING parquet {SOURCE.format(rows)}")
    kept = f"SELECT t.* FROM {rows} t ANTI JOIN {changes} s ON t.l_orderkey = s.l_orderkey"
    _, expected = judge.ask(SUMMARY.format(f"{kept} AND t.l_linenumber = s.l_linenumber UNION ALL TABLE {changes}"))
    view = f"CREATE TEMPORARY VIEW changes USING parquet OPTIONS (path '{scratch}/changes')"
    return rows, view, expected


def merge_times(open_session, engines, lineitem, runs):
    """For each engine and variant, the seconds of each run and the peak memory. A wrong table has no time."""
    with tempfile.TemporaryDirectory() as scratch, open_session("sparkc", "preparing") as judge:
        rows, view, expected = prepare(judge, scratch, lineitem)
        for variant, clauses in VARIANTS.items():
            judge.ask(f"CREATE TABLE delta.`{scratch}/{variant}` USING delta {clauses} AS TABLE {rows}")
            for engine in engines:
                with open_session(engine, variant, [view]) as session:
                    seconds = []
                    for run in runs:
                        table = shutil.copytree(
                            f"{scratch}/{variant}", f"{scratch}/{variant}-{engine}-{run}", copy_function=os.link
                        )
                        took = session.seconds("merge", MERGE.format(f"delta.`{table}`"), None)
                        seconds.append(
                            took if judge.ask(SUMMARY.format(f"TABLE delta.`{table}`"))[1] == expected else math.nan
                        )
                        shutil.rmtree(table)
                    yield engine, variant, seconds, session.peak_mb()
            shutil.rmtree(f"{scratch}/{variant}")
