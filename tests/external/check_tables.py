#!/usr/bin/env python3
"""Random DDL and DML on partitioned tables, in sparkc and in Spark with a Hive metastore.

After each statement both must agree on whether it failed, on the rows and partitions, and on which directories hold
data files. SC_SEED and SC_STATEMENTS choose the program.
"""

import os
import random
import sys
from pathlib import Path

import real_spark
from pyspark.errors import PySparkException

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from warehouse import Application, Warehouse

TABLES = {
    "managed": "(v INT, a INT, b INT) USING parquet PARTITIONED BY (a, b)",
    "outside": "(v INT, a INT, b INT) USING parquet PARTITIONED BY (a, b) LOCATION '@/outside'",
    "hive": "(v INT) PARTITIONED BY (a INT, b INT) STORED AS PARQUET",
}
STATEMENTS = [
    "INSERT INTO {t} VALUES ({n}, {a}, {b}), ({n}, {b}, 0)",
    "INSERT INTO {t} VALUES ({n}, {a}, {b}), ({n}, 1, 1)",
    "INSERT INTO {t} PARTITION (a = {a}, b = {b}) SELECT 1 WHERE false",
    "INSERT OVERWRITE {t} VALUES ({n}, {a}, {b})",
    "INSERT OVERWRITE {t} PARTITION (a = {a}, b) VALUES ({n}, {b})",
    "INSERT OVERWRITE {t} PARTITION (a = {a}, b = {b}) VALUES ({n})",
    "ALTER TABLE {t} ADD PARTITION (a = {a}, b = {b})",
    "ALTER TABLE {t} ADD PARTITION (a = {n}, b = {b}) LOCATION '@/far{n}'",
    "ALTER TABLE {t} DROP PARTITION (a = {a}, b = {b})",
    "ALTER TABLE {t} DROP IF EXISTS PARTITION (b = {b})",
    "ALTER TABLE managed PARTITION (a = {a}, b = {b}) RENAME TO PARTITION (a = {b}, b = 1)",
    "TRUNCATE TABLE {t} PARTITION (a = {a})",
    "MSCK REPAIR TABLE {t}",
]


def directories_with_data(*roots):
    files = ((root, path) for root in roots for path in root.rglob("part-*"))
    return sorted({str(path.parent.relative_to(root)).removeprefix("warehouse/") for root, path in files})


def main():
    rng = random.Random(int(os.environ.get("SC_SEED", "1")))
    with Warehouse() as ours, Warehouse() as theirs, Application(ours) as application:
        data = theirs.root / "data"
        settings = {"spark.sql.warehouse.dir": f"{data}/warehouse", "hive.exec.dynamic.partition.mode": "nonstrict"}
        spark = real_spark.start(theirs.root, settings, hive=True)

        def both(statement):
            mine = application.sql(statement.replace("@", str(ours.root)))
            try:
                other = [tuple(row) for row in spark.sql(statement.replace("@", str(data))).collect()]
            except PySparkException:
                other = "failed"
            return "failed" if isinstance(mine, str) else mine, other

        history = [f"CREATE TABLE {name} {definition}" for name, definition in TABLES.items()]
        assert all(both(statement) == ([], []) for statement in history)
        for n in range(10, 10 + int(os.environ.get("SC_STATEMENTS", "80"))):
            t = rng.choice(list(TABLES))
            history.append(rng.choice(STATEMENTS).format(t=t, n=n, a=rng.randrange(2), b=rng.randrange(2)))
            pairs = [both(q) for q in (history[-1], f"SELECT * FROM {t} ORDER BY v, a, b", f"SHOW PARTITIONS {t}")]
            pairs.append((directories_with_data(ours.root), directories_with_data(data)))
            if differences := [pair for pair in pairs if pair[0] != pair[1]]:
                print("not ok sparkc and Spark differ:", *differences, "after", *history, sep="\n  ")
                break
        spark.stop()
    if not differences:
        print(f"ok {len(history)} statements leave the same rows, partitions and directories as in Spark")
    return bool(differences)


sys.exit(main())
