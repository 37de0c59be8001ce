"""Runs `dbt build` with the number of the build, and writes what the models and snapshots then hold to rows.json."""

import json
import sys
from pathlib import Path

from dbt.cli.main import dbtRunner
from pyspark.sql import SparkSession

COLUMNS = dict.fromkeys(("orders", "totals", "open_orders", "appended", "merged", "daily", "by_time"), "*")
COLUMNS["by_value"] = "id, state, dbt_valid_to IS NULL"  # its times are those of the builds

result = dbtRunner().invoke(["build", "--no-version-check", "--vars", f"build: {sys.argv[1]}"])
spark = SparkSession.builder.getOrCreate()
rows = {
    name: sorted(map(str, spark.sql(f"SELECT {items} FROM shop.{name}").collect()))
    for name, items in COLUMNS.items()
    if result.success
}
Path("rows.json").write_text(json.dumps(rows, indent=1))
sys.exit(not result.success)
