"""Tables of catalog format version 3 stay readable (docs/compatibility.md).

The sample is what PROGRAM left when it was followed by CREATE. None of the three may change; a new format gets its own.
"""

import shutil

from programs import SESSION, output
from server import ROOT

OPTIONS = ["--conf", "spark.sql.catalogImplementation=hive"]
OPTIONS += ["--conf", "spark.sql.warehouse.dir=/proc/self/cwd/warehouse"]
PROGRAM = """
    from pyspark.ml.linalg import Vectors
    rows = [(1, Vectors.dense(1, 2), [Vectors.sparse(2, [1], [3])], "a")]
    rich = spark.createDataFrame(rows, ["id", "v", "vs", "p"]).withMetadata("id", {"k": ["é"], "comment": "c"})
    rich = rich.select(F.struct("id").alias("r"), "*").withMetadata("p", {"deep": {"n": 1.5}})
    """
CREATE = """
    rich.write.partitionBy("p").saveAsTable("rich")
    spark.sql("CREATE VIEW part AS SELECT id, v FROM rich")
    spark.range(1).write.saveAsTable("plain")
    """
CHECK = """
    for name, expected in ("rich", rich), ("part", rich.select("id", "v")):
        assert spark.table(name).collect() == expected.collect()
        assert spark.table(name).schema == expected.schema.toNullable(), spark.table(name).schema
    print(spark.table("plain").count(), *spark.sql("SHOW PARTITIONS rich").first())
    spark.sql("ALTER TABLE rich SET TBLPROPERTIES (k = 'v')")
    """


def test_the_sample_opens_and_keeps_its_schemas_when_changed(sandbox):
    shutil.copytree(ROOT / "tests/compat/catalog-3", sandbox.directory / "warehouse")
    marks = {path.read_bytes()[:4] for path in sandbox.directory.glob("warehouse/_catalog/*.table")}
    assert marks == {b"SCT2", b"SCT3"}
    for _ in range(2):
        assert output(sandbox.submit(SESSION, PROGRAM, CHECK, options=OPTIONS)) == ["1 p=a"]
