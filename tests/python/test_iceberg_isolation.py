"""Overwrites that validate the table's history. check_iceberg.py runs the same cases in Spark."""

import pytest
from pyspark.errors import PySparkException
from test_iceberg import ice  # noqa: F401
from test_iceberg_procedures import IDS, T, append_each
from test_iceberg_procedures import call as call

import iceberg_isolation  # isort: skip (test_iceberg finds tests/support)


@pytest.mark.usefixtures("call")
def test_changes_since_the_snapshot_are_conflicts(spark):
    iceberg_isolation.check(spark)


def test_the_options_are_checked(call):
    append_each(call.sql, 1)
    for options, message in {
        "'isolation-level' = 'none'": "serializable or snapshot",
        "'isolation-level' = 'serializable'": "CONCURRENT_MODIFICATION",
        "'isolation-level' = 'snapshot', 'validate-from-snapshot-id' = 'x'": "must be an integer",
        "'isolation-level' = 'snapshot', 'validate-from-snapshot-id' = '1'": "does not reach back",
    }.items():
        with pytest.raises(PySparkException, match=message):
            call.sql(f"INSERT OVERWRITE {T} WITH ({options}) VALUES (2)")
    assert call.sql(IDS) == [1]
