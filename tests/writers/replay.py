"""Compares sparkc with the recorded answers of Spark."""

import iceberg_scenarios
import recording
from player import Player


def compare(spark, directory, format, chosen):
    """Returns the differences that differences.txt lacks, and its patterns that matched none.

    `spark` is a new session of a server that runs in `directory`. Writes without a recorded answer are left out.
    """
    warehouse = directory / "spark-warehouse"
    for key, value in iceberg_scenarios.settings(warehouse).items():
        if key.startswith("spark.sql.catalog."):
            spark.conf.set(key, value)
    theirs, player, known = recording.load(format), Player(spark, warehouse), recording.differences(format)
    unknown, used = [], set()
    for write in (write for write in chosen if str(write) in theirs):
        answer, refusal = player.play(write)
        if answer == theirs[str(write)]:
            continue
        difference = f"{write}: Spark {theirs[str(write)]}, sparkc {answer}"
        if pattern := next((pattern for pattern in known if pattern.fullmatch(difference)), None):
            used.add(pattern)
        else:
            unknown.append(f"{difference} ({refusal!s:.150})" if refusal else difference)
    return unknown, [pattern.pattern for pattern in known if pattern not in used]
