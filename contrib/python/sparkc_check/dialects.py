"""Whether a .sql file is written for Spark. Projects also have those of their databases."""

from __future__ import annotations

import os
import re

from .project import Project

SPARK_WORDS = re.compile(
    r"""(?ix)
    \busing \s+ (parquet|delta|orc|csv|json|avro|jdbc|iceberg|hudi|org\.apache\.spark)\b
    | \bstored \s+ as \s+ \w | \blateral \s+ view \b | \bset \s+ spark\. | \badd \s+ jar \b | \btblproperties \b
    | \binsert \s+ overwrite \s+ (table|directory) \b | \b(parquet|delta|orc|csv|json)\.` | \bcache \s+ table \b
    | \bcreate \s+ (streaming \s+ table|flow) \b
    | \b(distribute|zorder) \s+ by \b | \$\{hive(var|conf):
    | \bcreate \s+ temporary \s+ function \s+ \w+ \s+ as \s+ ['"]
    """
)


def is_for_spark(project: Project, path: str, text: str) -> bool:
    name = os.path.basename(path)
    if name in project.spark_sql_files or name.endswith(".hql") or SPARK_WORDS.search(text):
        return True
    return project.uses_dbt_spark and "models" in path.split(os.sep)
