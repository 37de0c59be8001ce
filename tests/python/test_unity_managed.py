"""Delta tables whose commits go through Unity Catalog, against its mock."""

import json
import subprocess
from pathlib import Path

import pytest
import test_unity
from server import SPARKC
from support.harness import WAIT_S, environment
from test_unity import T, fails, ids, raises, rows, settings, values

mock, uc = test_unity.mock, test_unity.uc
FAILURE = 504, "the gateway gave up"


class Managed:
    """The table T, on local files, with the rows 0 and 1."""

    def __init__(self, spark, unity, directory):
        self.spark, self.unity, self.directory = spark, unity, directory
        unity.managed_root = f"file://{directory}"
        spark.sql(f"CREATE TABLE {T} USING delta TBLPROPERTIES (delta.enableChangeDataFeed = true) AS FROM range(2)")
        self.root = Path(directory, unity.tables[T]["table_id"])
        self.log, self.state = self.root / "_delta_log", unity.logs[self.root.name]

    def insert(self, *numbers):
        for number in numbers:
            self.spark.sql(f"INSERT INTO {T} VALUES ({number})")

    def published(self):
        return sorted(int(path.stem) for path in self.log.glob("*.json"))

    def files(self):
        return {path for path in self.root.rglob("*") if path.is_file()}

    def die_before_publishing(self, *numbers):
        """Leaves the table as writers do that end right after the catalog's reply."""
        first = len(self.unity.server.requests)
        self.insert(*numbers)
        for request in filter(is_proposal, self.unity.server.requests[first:]):
            commit = json.loads(request.body)["updates"][0]["commit"]
            self.state["commits"].insert(0, commit)
            (self.log / f"{commit['version']:020}.json").unlink()

    def rival(self, statement):
        options = [f"--conf={key}={value}" for key, value in settings(self.unity).items()]
        command, env = [SPARKC, "sql", *options, "-e", statement], environment(self.directory)
        subprocess.run(command, cwd=self.directory, env=env, timeout=WAIT_S, check=True, capture_output=True)

    def at_next_proposal(self, act):
        def interfere(request):
            if not is_proposal(request):
                return None
            self.unity.server.interfere = lambda request: None
            return act(request)

        self.unity.server.interfere = interfere


def is_proposal(request):
    return b"add-commit" in request.body


@pytest.fixture
def t(spark, uc, tmp_path):
    return Managed(spark, uc, tmp_path)


def test_a_life_on_s3_with_vended_keys(spark, uc):
    spark.sql(f"""CREATE TABLE {T} (id long, p int, m map<string, array<int>>) USING delta PARTITIONED BY (p)
        COMMENT 'mine' TBLPROPERTIES (delta.enableRowTracking = true, delta.checkpointInterval = 3)""")
    (state,) = uc.logs.values()
    assert state["metadata"]["columns"]["fields"][2]["type"]["value-type"]["element-type"] == "integer"
    assert (state["metadata"]["comment"], state["metadata"]["partition-columns"]) == ("mine", ["p"])
    spark.sql(f"INSERT INTO {T} SELECT id, id % 2, NULL FROM range(4)")
    assert state["metadata"]["domain-metadata"] == {"delta.rowTracking": {"rowIdHighWaterMark": 3}}
    spark.sql(f"DELETE FROM {T} WHERE id = 0")
    spark.sql(f"MERGE INTO {T} t USING range(1, 2) s ON t.id = s.id WHEN MATCHED THEN UPDATE SET id = 9")
    assert ids(spark) == [2, 3, 9] and any(key.endswith("3.checkpoint.parquet") for key in uc.s3.objects)
    spark.table(T).where("id = 9").write.mode("overwrite").saveAsTable(T)
    assert ids(spark) == [9]
    spark.sql(f"RESTORE {T} VERSION AS OF 1")
    assert ids(spark) == [0, 1, 2, 3] and (state["latest-table-version"], state["commits"]) == (5, [])
    assert not any(b"hunter2" in data or b"fs.sparkc" in data for data in uc.s3.objects.values())
    spark.sql(f"DROP TABLE {T}")
    spark.range(1).write.format("delta").saveAsTable(T)
    assert ids(spark) == [0]


def test_readers_see_what_a_dead_writer_has_not_published(spark, t):
    frame = spark.table(T)
    assert frame.count() == 2
    t.die_before_publishing(2, 3)
    assert t.published() == [0] and frame.count() == 4 and ids(spark, f"{T} VERSION AS OF 1") == [0, 1, 2]
    history = sorted(spark.sql(f"DESCRIBE HISTORY {T}").selectExpr("version", "string(timestamp)").collect())
    assert [row[0] for row in history] == [0, 1, 2]
    assert ids(spark, f"{T} TIMESTAMP AS OF '{history[1][1]}'") == [0, 1, 2]
    assert rows(spark, f"SELECT id, _commit_version FROM table_changes('{T}', 1)") == [(2, 1), (3, 2)]
    assert t.published() == [0]
    t.insert(4)
    assert t.published() == [0, 1, 2, 3] and not t.state["commits"] and ids(spark) == [0, 1, 2, 3, 4]


def test_a_full_backlog_is_published_before_the_next_proposal(spark, t):
    t.die_before_publishing(2, 3, 4)
    t.insert(5)
    assert t.published() == [0, 1, 2, 3, 4] and ids(spark) == [0, 1, 2, 3, 4, 5]


def test_streams(spark, t, tmp_path):
    def copy():
        writer = spark.readStream.table(T).writeStream.format("delta").trigger(availableNow=True)
        assert writer.toTable("uc.s.copy", checkpointLocation=f"{tmp_path}/c").awaitTermination(WAIT_S)
        return ids(spark, "uc.s.copy")

    t.die_before_publishing(2)
    assert copy() == [0, 1, 2]
    t.die_before_publishing(3)
    assert copy() == [0, 1, 2, 3] == copy()
    assert t.unity.logs[t.unity.tables["uc.s.copy"]["table_id"]]["latest-table-version"] == 2


def test_a_file_that_the_catalog_has_not_ratified_never_counts(spark, t):
    t.insert(2)
    stray = t.log / f"{2:020}.json"
    stray.write_text((t.log / f"{1:020}.json").read_text().replace('"add"', '"remove"'))
    assert ids(spark) == [0, 1, 2] and values(spark, f"DESCRIBE HISTORY {T}") == [1, 0]
    fails(spark, f"SELECT * FROM {T} VERSION AS OF 2", "DELTA_VERSION_NOT_FOUND")
    t.insert(3)
    assert ids(spark) == [0, 1, 2, 3] and len(t.state["commits"]) == 1
    stray.unlink()
    t.insert(4)
    assert ids(spark) == [0, 1, 2, 3, 4] and not t.state["commits"]


def test_a_path_is_refused_even_with_a_cached_snapshot(spark, t):
    assert ids(spark) == [0, 1]
    for statement in ("SELECT * FROM {}", "INSERT INTO {} VALUES (1)", "VACUUM {}"):
        fails(spark, statement.format(f"delta.`{t.root}`"), "DELTA_PATH_BASED_ACCESS_TO_CATALOG_MANAGED_TABLE_BLOCKED")
    spark.sql(f"CREATE TABLE uc.s.like LIKE {T} USING delta LOCATION '{t.directory}/like'")
    assert ids(spark, f"delta.`{t.directory}/like`") == []


def test_a_lost_race_is_retried_unless_it_conflicts(spark, t):
    t.at_next_proposal(lambda _: t.rival(f"INSERT INTO {T} VALUES (2)"))
    t.insert(3)
    assert ids(spark, f"{T} VERSION AS OF 1") == [0, 1, 2] and ids(spark) == [0, 1, 2, 3]
    assert len(list(t.log.glob("_staged_commits/*"))) == 2
    stamps = [json.loads(path.read_text().split("\n")[0])["commitInfo"] for path in sorted(t.log.glob("*.json"))]
    assert stamps[0]["inCommitTimestamp"] < stamps[1]["inCommitTimestamp"] < stamps[2]["inCommitTimestamp"]
    t.at_next_proposal(lambda _: t.rival(f"DELETE FROM {T} WHERE id = 3"))
    fails(spark, f"UPDATE {T} SET id = 9 WHERE id = 3", "DELTA_CONCURRENT")
    assert ids(spark) == [0, 1, 2] and t.published() == [0, 1, 2, 3]


def test_a_lost_reply_or_request_commits_once(spark, t):
    t.at_next_proposal(lambda request: t.unity.answer(request) and FAILURE)
    t.insert(2)
    t.at_next_proposal(lambda _: FAILURE)
    t.insert(3)
    t.at_next_proposal(lambda request: t.unity.answer(request) and None)  # a proxy repeats it
    t.insert(4)
    t.at_next_proposal(lambda request: t.unity.answer(request) and t.rival(f"INSERT INTO {T} VALUES (6)") or FAILURE)
    t.insert(5)
    t.at_next_proposal(lambda _: t.rival(f"INSERT INTO {T} VALUES (7)") or FAILURE)
    t.insert(8)
    assert ids(spark) == list(range(9)) and t.published() == list(range(8)) and not t.state["commits"]


def test_without_a_reply_the_outcome_is_unknown_and_the_files_stay(spark, t):
    t.unity.server.interfere = lambda request: FAILURE if is_proposal(request) else None
    fails(spark, f"INSERT INTO {T} VALUES (2)", "COMMIT_STATE_UNKNOWN")
    assert ids(spark) == [0, 1]
    t.unity.answer(next(filter(is_proposal, t.unity.server.requests)))  # it arrives late
    assert ids(spark) == [0, 1, 2]


def test_a_lost_reply_and_a_lost_race_in_create(spark, t):
    def at_creation(act):
        def interfere(request):
            if b"last-commit-timestamp-ms" not in request.body:
                return None
            t.unity.server.interfere = lambda request: None
            return act(request)

        t.unity.server.interfere = interfere

    at_creation(lambda request: t.unity.answer(request) and FAILURE)
    spark.sql("CREATE TABLE uc.s.a USING delta AS SELECT 1 id")
    at_creation(lambda _: t.rival("CREATE TABLE uc.s.b USING delta AS SELECT 2 id"))
    fails(spark, "CREATE TABLE uc.s.b USING delta AS SELECT 3 id", "ALREADY_EXISTS")
    assert (ids(spark, "uc.s.a"), ids(spark, "uc.s.b")) == ([1], [2])
    (abandoned,) = t.unity.staged
    assert not Path(t.directory, abandoned).exists()


def test_refusals_change_nothing(spark, t):
    before = t.files()
    for statement, remedy in {
        f"VACUUM {T}": "to the catalog",
        f"OPTIMIZE {T}": "INSERT OVERWRITE",
        f"REORG TABLE {T} APPLY (PURGE)": "INSERT OVERWRITE",
        f"GENERATE symlink_format_manifest FOR TABLE {T}": "by its name",
        f"ALTER TABLE {T} SET TBLPROPERTIES (delta.enableRowTracking = true)": "AS SELECT",
        f"ALTER TABLE {T} DROP FEATURE deletionVectors": "AS SELECT",
        f"DROP TABLE {T} PURGE": "without that",
        "CREATE TABLE uc.s.u (i int) USING delta TBLPROPERTIES (delta.checkpointPolicy = 'classic')": "LOCATION",
    }.items():
        fails(spark, statement, remedy)
    with raises("AS SELECT"):
        spark.sql("SELECT 1L id, 2 more").write.mode("append").option("mergeSchema", True).saveAsTable(T)
    t.at_next_proposal(lambda _: (403, json.dumps({"error": {"type": "PermissionDeniedException"}})))
    fails(spark, f"INSERT INTO {T} VALUES (2)", "PermissionDenied")
    t.at_next_proposal(lambda _: (400, json.dumps({"error": {"type": "BadRequestException"}})))
    fails(spark, f"INSERT INTO {T} VALUES (2)", "BadRequest")
    assert t.files() == before and t.state["latest-table-version"] == 0 and list(t.unity.tables) == [T]


def test_bad_answers_of_the_catalog(spark, t):
    t.die_before_publishing(2)
    good = t.state["commits"][0]
    for change, words in (
        ({"commits": [good | {"file-name": f"{1:020}./../../x.json"}]}, "no valid file name"),
        ({"commits": [good | {"file-size": 0}]}, "no valid file name"),
        ({"commits": [good, good], "latest-table-version": 2}, "do not lead up"),
        ({"latest-table-version": None}, "latest-table-version"),
        ({"commits": []}, "DELTA_VERSIONS_NOT_CONTIGUOUS"),
        ({"metadata": {"table-uuid": "another"}}, "dropped or replaced"),
    ):
        t.unity.logs[t.root.name] = t.state | change
        fails(spark, f"SELECT * FROM {T} VERSION AS OF 1", words)
    t.unity.server.interfere = lambda request: (404, "no such page") if "/delta/" in request.path else None
    fails(spark, f"SELECT * FROM {T}", "/delta/v1")
