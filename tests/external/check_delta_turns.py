"""sparkc and Spark take turns at random changes of a Delta table."""

import sys
from pathlib import Path

import check_delta
import delta_model
import servers
from check_delta_writes import assert_same_rows, sparkc, start_spark

LAYOUTS = {"plain": delta_model.PLAIN, "vectors": delta_model.VECTORS}


def take_turns(name):
    session = start_spark()
    session.conf.set("spark.sql.sources.parallelPartitionDiscovery.parallelism", 2)  # VACUUM would have 10,000 tasks

    def spark(text):
        return [row[0] for row in session.sql(text).collect()]

    model = delta_model.Model(Path.cwd() / name, name)
    model.play([sparkc, spark], LAYOUTS[name], 1)
    model.check(sparkc)
    model.check(spark)
    if name == "vectors":
        assert_same_rows(session, f"SELECT id, _metadata.row_id, _metadata.row_commit_version FROM {model.name}")
    print(f"ok random turns on the table {name}")


if __name__ == "__main__":
    if sys.argv[1:]:
        take_turns(sys.argv[1])
    else:
        for name in LAYOUTS:
            check_delta.run([sys.executable, __file__, name], PYTHONPATH=str(servers.delta_pyspark()))
