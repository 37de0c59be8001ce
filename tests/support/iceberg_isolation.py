"""Overwrites with isolation-level and validate-from-snapshot-id, for sparkc and for Spark."""

from pyspark.sql import functions

# A statement after the snapshot, and the levels at which an overwrite of the partition 1 then fails.
CHANGES = {
    "INSERT INTO {} VALUES (9, 0)": [],
    "DELETE FROM {} WHERE p = 0": [],
    "DELETE FROM {} WHERE id % 4 = 0": [],
    "INSERT INTO {} VALUES (9, 1)": ["serializable"],
    "DELETE FROM {} WHERE p = 1": ["serializable", "snapshot"],
    "DELETE FROM {} WHERE id % 4 = 1": ["serializable", "snapshot"],
}


def fails(spark, table, level, start, is_dynamic):
    writer = spark.sql("SELECT 7L AS id, 1L AS p").writeTo(table).option("isolation-level", level)
    writer = writer.option("validate-from-snapshot-id", str(start))
    try:
        writer.overwritePartitions() if is_dynamic else writer.overwrite(functions.expr("p = 1"))
    except Exception as error:
        assert "conflicting" in str(error) or "CONCURRENT_MODIFICATION" in str(error), error
        return True
    return False


def check(spark):
    table = "ice.db.isolated"

    def head():
        return spark.sql(f"SELECT snapshot_id FROM {table}.refs").first()[0]

    def go_to(snapshot):
        spark.sql(f"CALL ice.system.set_current_snapshot('db.isolated', {snapshot})")

    spark.sql(f"""CREATE TABLE {table} PARTITIONED BY (p) TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')
        AS SELECT id, id % 2 AS p FROM range(0, 4, 1, 1)""")
    start = head()
    for change, levels in CHANGES.items():
        spark.sql(change.format(table))
        changed = head()
        for level in "serializable", "snapshot":
            for is_dynamic in False, True:
                failed = fails(spark, table, level, start, is_dynamic)
                assert failed == (level in levels), (change, level, is_dynamic)
                if not failed:
                    go_to(changed)
        assert not fails(spark, table, "serializable", changed, False)
        go_to(start)
