"""An Iceberg table that sparkc itself writes, in a Hadoop catalog of its own."""

import json

import pytest
from pyspark.errors import PySparkException


def rows(df):
    return sorted(map(tuple, df.collect()), key=repr)


def fails(text):
    return pytest.raises(PySparkException, match=text)


class Table:
    def __init__(self, spark, tmp_path, name="t"):
        self.spark, self.name, self.path = spark, f"ice.db.{name}", tmp_path / "db" / name
        catalog = "spark.sql.catalog.ice"
        spark.conf.set(catalog, "org.apache.iceberg.spark.SparkCatalog")
        spark.conf.set(f"{catalog}.type", "hadoop")
        spark.conf.set(f"{catalog}.warehouse", str(tmp_path))

    def sql(self, *texts):
        """Runs statements in which $ is the table, and returns the rows of the last."""
        return [rows(self.spark.sql(text.replace("$", self.name))) for text in texts][-1]

    def create(self, columns="id INT, p STRING", partitions="p", properties="'a' = 'b'"):
        clause = f"PARTITIONED BY ({partitions})" if partitions else ""
        self.sql(f"CREATE TABLE $ ({columns}) USING iceberg {clause} TBLPROPERTIES ({properties})")

    def read(self, suffix="", **options):
        return self.spark.read.options(**{k.replace("_", "-"): v for k, v in options.items()}).table(self.name + suffix)

    def metadata(self):
        files = (self.path / "metadata").glob("v*.metadata.json")
        return json.loads(max(files, key=lambda f: int(f.name[1:].split(".")[0])).read_text())

    def snapshots(self, key="snapshot-id"):
        return [s[key] for s in self.metadata()["snapshots"]]

    def commit(self, **members):
        """Another writer's version of the metadata, with these members."""
        number = len(list((self.path / "metadata").glob("v*.metadata.json"))) + 1
        changed = self.metadata() | {k.replace("_", "-"): v for k, v in members.items()}
        (self.path / f"metadata/v{number}.metadata.json").write_text(json.dumps(changed))

    def expire(self, n):
        self.commit(snapshots=self.metadata()["snapshots"][n:])

    def roll_back(self, snapshot_id):
        self.commit(current_snapshot_id=snapshot_id, refs={"main": {"snapshot-id": snapshot_id, "type": "branch"}})
