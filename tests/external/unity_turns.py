"""The part of `make interop ONLY=unity` in which sparkc and Spark with Delta take turns on managed tables."""

import json
import subprocess
import sys
from pathlib import Path

import check_delta
import pyspark
import real_spark
import servers
from pyspark.errors import PySparkException
from storage_cases import Store
from unity_server import request

CHANGES = [
    "INSERT INTO {t} SELECT id + {n} * 10, int(id % 2) FROM range(4)",
    "UPDATE {t} SET id = -id WHERE id % 10 = 1",
    "DELETE FROM {t} WHERE id = ({n} - 2) * 10",
    "MERGE INTO {t} t USING (FROM range(2, 4)) s ON t.id = s.id WHEN MATCHED THEN DELETE"
    " WHEN NOT MATCHED THEN INSERT (id, p) VALUES (s.id, 0)",
    "INSERT INTO {t} VALUES ({n} * 100, 1)",
]


def start_spark(conf):
    classes = Path.cwd() / "classes"
    class_path = f"{classes}:{servers.delta_class_path()}"
    source, jars = Path(__file__).with_name("UCSingleCatalog.java"), Path(pyspark.__file__).with_name("jars")
    javac = ["javac", "-proc:none", "-d", classes, "-cp", f"{class_path}:{jars}/*", source]
    subprocess.run(javac, check=True, timeout=servers.WAIT_S)
    settings = {key: value for key, value in check_delta.SETTINGS.items() if "factoryMode" not in key}
    catalog = {key: value or "unused" for key, value in conf.items() if key.startswith("spark.sql.catalog.")}
    return real_spark.start(Path.cwd(), settings | catalog | {"spark.driver.extraClassPath": class_path})


def take_turns(name, creator, other):
    def assert_same(query):
        text = f"SELECT string(struct(*)) FROM ({query}) ORDER BY 1"
        first, second = creator(text), other(text)
        assert first and first == second, (query, first, second)

    creator(f"""CREATE TABLE {name} (id long, p int) USING delta PARTITIONED BY (p)
        TBLPROPERTIES (delta.enableChangeDataFeed = true, delta.enableRowTracking = true,
            delta.checkpointInterval = 3)""")
    creator(CHANGES[0].format(t=name, n=0))
    for n in range(1, 2 * len(CHANGES) + 1):
        (other if n % 2 else creator)(CHANGES[(n - 1) % len(CHANGES)].format(t=name, n=n))
    assert_same(f"SELECT *, _metadata.row_id, _metadata.row_commit_version FROM {name}")
    assert_same(f"SELECT * FROM {name} VERSION AS OF 4")
    assert_same(f"SELECT * FROM table_changes('{name}', 1)")
    print(f"ok turns on the table {name}", flush=True)


def leave_unpublished(store, name):
    """A directory with the commit's name keeps sparkc from publishing it."""
    resource = "delta/v1/catalogs/{}/schemas/{}/tables/{}".format(*name.split("."))
    state = request(store.url, resource)
    root = Path(state["metadata"]["location"].removeprefix("file://"))
    obstacle = root / f"_delta_log/{state['latest-table-version'] + 1:020}.json"
    obstacle.mkdir()
    store.sql(f"INSERT INTO {name} VALUES (5555, 0)")
    obstacle.rmdir()
    return obstacle


def check(session, conf):
    store = Store(conf["spark.sql.catalog.uc.uri"], conf | {"spark.sql.session.timeZone": "UTC"}, None)

    def spark(text):
        return [row[0] for row in session.sql(text).collect()]

    take_turns("uc.turns.ours", store.sql, spark)
    commit = leave_unpublished(store, "uc.turns.ours")
    assert spark("SELECT count(*) FROM uc.turns.ours WHERE id = 5555") == [1] and not commit.exists()
    spark("DELETE FROM uc.turns.ours WHERE id = 5555")
    assert store.sql("SELECT count(*) FROM uc.turns.ours WHERE id = 5555") == ["0"]
    print("ok Spark builds on a commit that sparkc has not published", flush=True)
    for text in ("VACUUM", "OPTIMIZE", "GENERATE symlink_format_manifest FOR TABLE"):
        store.refuses(f"{text} uc.turns.ours", "its catalog manages it")
        try:
            spark(f"{text} uc.turns.ours")
        except PySparkException as refusal:
            assert "DELTA_UNSUPPORTED_CATALOG_MANAGED_TABLE_OPERATION" in str(refusal), refusal
        else:
            raise AssertionError(f"Spark allows {text}")
    spark("ALTER TABLE uc.turns.ours ADD COLUMN z int")
    store.sql("INSERT INTO uc.turns.ours VALUES (1, 1, 7)")
    assert spark("SELECT sum(z) FROM uc.turns.ours") == [7]
    print("ok both refuse maintenance, and sparkc follows a new column", flush=True)
    take_turns("uc.turns.theirs", spark, store.sql)


def main(conf):
    session = start_spark(conf)
    jvm = session.sparkContext._gateway.proc
    try:
        check(session, conf)
    finally:
        jvm.kill()
        jvm.wait(servers.WAIT_S)


if __name__ == "__main__":
    main(json.loads(sys.argv[1]))
