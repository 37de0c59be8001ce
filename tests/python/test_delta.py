"""Delta tables whose logs are written action by action."""

import json
import math
import os
import shutil
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, date, datetime
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
import stores
from pyspark.errors import PySparkException
from pyspark.sql import functions as F
from support.delta_log import CHECKPOINTS, DAY_MS, INT, LONG, START_MS, TEXT, VARIANT, Table, field, record

ID = {"id": LONG}
VECTORS = ["deletionVectors"]
FEED = {"delta.enableChangeDataFeed": "true"}
TIMESTAMPS = {"delta.enableInCommitTimestamps": "true"}


def rows(spark, query):
    return [tuple(row) for row in spark.sql(query).collect()]


def ids(spark, table, clauses=""):
    return sorted(spark.sql(f"SELECT id FROM {table} {clauses}").toArrow()["id"].to_pylist())


def refuses(spark, table, *words):
    with pytest.raises(PySparkException) as error:
        ids(spark, table)
    assert all(word in str(error.value) for word in words), str(error.value)


def append(table, *values, **info):
    add = table.write({"id": values})
    table.commit(**info)
    return add


def counting(path, versions=3, **options):
    """Version n appends the id n."""
    table = Table(path, ID, **options)
    for n in range(versions):
        append(table, n)
    return table


def contents(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


# ---- the log ----


def test_files_are_removed_and_added_again(spark, tmp_path):
    t = Table(tmp_path, ID)
    t.commit()
    assert ids(spark, t) == []
    add = append(t, 1, 2)
    t.remove(add)
    t.commit()
    assert rows(spark, f"SELECT count(*), max(id) FROM {t}") == [(0, None)]
    for _ in range(2):
        t.commit({"add": add})
        assert ids(spark, t) == [1, 2]


def test_what_readers_ignore(spark, tmp_path):
    t = Table(tmp_path, ID | {"nothing": pa.null()}, features=["vacuumProtocolCheck", "domainMetadata"])
    t.protocol["writerFeatures"].append("futureWriting")
    t.write({"id": [0]})["future"] = {"path": ['"}', None, 1e9]}
    domain = {"domain": "d", "configuration": "{}", "removed": False}
    t.commit({"future": {"add": 1}}, {"txn": {"appId": "a", "version": 9}}, {"domainMetadata": domain})
    append(t, 1), append(t, 2)
    t.log_file(1, f"{2:020}.compacted.json").write_text(t.log_file(1).read_text() + t.log_file(2).read_text())
    (t.log / f".{3:020}.json.tmp").write_text("{")
    t.write({"id": [3]})  # never committed
    assert ids(spark, t) == [0, 1, 2]
    assert ids(spark, t, "VERSION AS OF 1") == [0, 1]


def test_partition_values_come_from_the_log_and_paths_may_be_absolute(spark, tmp_path):
    source = Table(tmp_path / "a b", ID)
    t = Table(tmp_path / "clone", {"at": pa.timestamp("us", "UTC")} | ID, ["at"])
    for n, value in enumerate(["1970-01-01 00:00:01", "1970-01-01T00:00:02.000003Z", None]):
        add = source.write({"id": [n]}, {"at": "12:00"})
        t.commit({"add": add | {"path": source.file(add).as_uri(), "partitionValues": {"at": value}}})
    assert rows(spark, f"SELECT unix_micros(at) FROM {t} ORDER BY id") == [(1_000_000,), (2_000_003,), (None,)]


def test_a_table_of_the_catalog_follows_the_log(spark, tmp_path):
    t = counting(tmp_path, properties={"team": "blue"})
    spark.sql(f"CREATE TABLE followed USING delta LOCATION '{tmp_path}'")
    assert ("team", "blue") in rows(spark, "SHOW TBLPROPERTIES followed")
    t.alter(ID | {"v": TEXT})
    append(t, 3)
    assert rows(spark, "SELECT * FROM followed WHERE id = 3") == [(3, None)]
    assert ids(spark, "followed VERSION AS OF 1") == [0, 1]
    spark.sql("DROP TABLE followed")
    assert ids(spark, t) == [0, 1, 2, 3]


def test_a_declared_table_must_agree_with_the_log(spark, tmp_path):
    t = with_checkpoint(tmp_path)
    for definition, error in (
        ("(p STRING, id INT) USING delta PARTITIONED BY (p)", "SCHEME_MISMATCH"),
        ("(p STRING, id BIGINT NOT NULL) USING delta PARTITIONED BY (p)", "SCHEME_MISMATCH"),
        ("(p STRING, id BIGINT) USING delta", "DIFFERENT_PARTITIONING"),
        ("USING delta TBLPROPERTIES (a = 'b')", "DIFFERENT_PROPERTY"),
    ):
        with pytest.raises(PySparkException, match=error):
            spark.sql(f"CREATE TABLE declared {definition} LOCATION '{tmp_path}'")
    spark.sql(f"CREATE TABLE declared (id BIGINT, p STRING) USING delta PARTITIONED BY (p) LOCATION '{tmp_path}'")
    for name in ("declared", t):
        assert [r[0] for r in rows(spark, f"DESCRIBE {name}") if r[0][0] != "#"] == ["p", "id", "p"]
        assert rows(spark, f"SHOW PARTITIONS {name}") == [("even",), ("odd: 50%",)]
        assert rows(spark, f"SHOW PARTITIONS {name} PARTITION (p = 'even')") == [("even",)]
    assert spark.catalog.tableExists(str(t)) and not spark.catalog.tableExists(f"delta.`{tmp_path}/no`")


def test_deltas_words_remain_ordinary_names(local):
    local.sql("CREATE SCHEMA delta")
    local.sql("CREATE TABLE delta.t USING parquet AS SELECT 1 AS id")
    local.sql("CREATE TEMP VIEW history AS TABLE delta.t")
    assert rows(local, "DESCRIBE history id")[0] == ("col_name", "id")
    local.sql("CREATE TEMPORARY FUNCTION table_changes(t STRING, v INT) RETURNS TABLE RETURN SELECT v AS id")
    assert ids(local, "table_changes('t', 7)") == [7]
    local.sql("DROP TEMPORARY FUNCTION table_changes")
    refuses(local, "history VERSION AS OF 0", "TIME_TRAVEL")
    refuses(local, "table_changes('delta.t', 0)", "TABLE_OPERATION")


def test_a_partition_directory_is_a_filter(spark, tmp_path):
    t = with_checkpoint(tmp_path / "a=b")
    assert ids(spark, f"delta.`{t.path}/p=odd%3A 50%25`") == [11, 13, 21]
    for path in ("p=none", "id=2", "missing"):
        refuses(spark, f"delta.`{t.path}/{path}`", "PATH_NOT_FOUND")


def test_dataframes_and_caches_follow_the_log(spark, tmp_path):
    t = Table(tmp_path, ID, features=VECTORS, properties=FEED)
    add = append(t, 0, 1, 2)
    options = [{}, {"versionAsOf": 0}, {"readChangeFeed": True, "startingVersion": 0}]
    frames = [spark.read.load(str(tmp_path), "delta", **o) for o in options]
    frames += [df.where("id < 2").cache() for df in frames]
    assert [df.count() for df in frames] == [3, 3, 3, 2, 2, 2]
    t.delete(add, [0])
    t.commit()
    assert [df.count() for df in frames] == [2, 3, 4, 1, 2, 3]
    t.alter({"other": LONG})
    t.commit()
    with pytest.raises(PySparkException, match="DELTA_SCHEMA_CHANGE_SINCE_ANALYSIS"):
        frames[0].collect()


def test_older_files_replace_a_damaged_checkpoint(tmp_path):
    t = counting(tmp_path / "t")
    DAMAGE["truncated"](path := t.checkpoint()[0])
    done = stores.Store(tmp_path, None, "", {}).attempt(f"SELECT sum(id) FROM {t}")
    assert done.stdout.split() == ["3"] and path.name in done.stderr


def with_checkpoint(path, kind="classic"):
    """The ids that are left are LEFT, and p tells their parity. The checkpoint is at version 1 of 2."""
    t = Table(path, {"p": TEXT} | ID, ["p"], VECTORS + ["v2Checkpoint"] * kind.startswith("v2"))
    adds = [t.write({"id": [n, n + 10, n + 20]}, {"p": "odd: 50%" if n % 2 else "even"}) for n in range(5)]
    t.commit()
    t.remove(adds[0]), t.delete(adds[1], [0]), t.delete(adds[2], [1], "i")
    replaced = t.delete(adds[3], [0])
    t.commit()
    t.checkpoint(kind)
    t.expire_commits()
    t.delete(replaced, [0, 2], prefix="ab"), t.remove(adds[4]), t.write({"id": [6]}, {"p": "even"})
    t.commit()
    return t


LEFT = [2, 6, 11, 13, 21, 22]


@pytest.mark.parametrize("kind", CHECKPOINTS)
def test_checkpoints(spark, tmp_path, kind):
    t = with_checkpoint(tmp_path, kind)
    assert ids(spark, t) == LEFT
    assert ids(spark, t, "VERSION AS OF 1 WHERE p = 'even' AND id > 2") == [4, 14, 22, 24]
    refuses(spark, f"{t} VERSION AS OF 0", "DELTA_VERSION_NOT_FOUND")


@pytest.mark.parametrize("pointer", [None, "{", '{"version":0,"size":7}'], ids=["missing", "corrupt", "stale"])
def test_last_checkpoint_is_only_a_hint(spark, tmp_path, pointer):
    t = with_checkpoint(tmp_path)
    (t.log / "_last_checkpoint").unlink()
    if pointer:
        (t.log / "_last_checkpoint").write_text(pointer)
    assert ids(spark, t) == LEFT


def test_an_incomplete_checkpoint_is_passed_over(spark, tmp_path):
    t = with_checkpoint(tmp_path)
    t.checkpoint("multi-part")[2].unlink()
    assert ids(spark, t) == LEFT


def test_the_next_query_reads_only_new_commits(spark, tmp_path):
    t = with_checkpoint(tmp_path)
    old = list(t.log.glob("0*"))
    t.commit()  # may be read again, to tell that this is still the same table
    assert ids(spark, t) == LEFT
    for path in old:  # unreadable, though a listing shows no change
        status = path.stat()
        path.write_bytes(b"?" * status.st_size)
        os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))
    t.write({"id": [30]}, {"p": "even"})
    t.commit()
    assert ids(spark, t) == [*LEFT, 30]


@pytest.mark.parametrize("versions", [2, 3, 4])
def test_a_table_is_recreated_at_the_same_path(spark, tmp_path, versions):
    assert ids(spark, counting(tmp_path / "t")) == [0, 1, 2]
    shutil.rmtree(tmp_path / "t")
    t = Table(tmp_path / "t", ID, seed=1)
    for n in range(versions):
        append(t, 5 + n)
        t.log_file(n).touch()
    assert ids(spark, t) == [5, 6, 7, 8][:versions]


# ---- time travel and the change feed ----


def test_an_old_version_has_its_own_schema_and_files(spark, tmp_path):
    t = Table(tmp_path, ID)
    t.remove(old := append(t, 1, 2))
    t.alter({"p": INT} | ID, ["p"])
    t.write({"id": [2, 3]}, {"p": "7"})
    t.commit()
    assert rows(spark, f"SELECT * FROM {t} VERSION AS OF 0 a JOIN {t} b ON a.id = b.id") == [(2, 7, 2)]
    for suffix, options in (("@v0", {}), ("", {"versionAsOf": 0}), ("", {"timestampAsOf": "2024-01-01 12:00:00"})):
        assert sorted(spark.read.load(f"{tmp_path}{suffix}", "delta", **options).collect()) == [(1,), (2,)]
    refuses(spark, f"{t} VERSION AS OF 2", "DELTA_VERSION_NOT_FOUND")
    t.file(old).unlink()
    refuses(spark, f"{t} VERSION AS OF 0", "FAILED_READ_FILE", old["path"])


@pytest.mark.parametrize("in_commit", [False, True])
def test_travel_by_timestamp(spark, tmp_path, in_commit):
    if in_commit:
        t = Table(tmp_path, ID, features=["inCommitTimestamp"], properties=TIMESTAMPS)
        for n in range(3):
            append(t, n, inCommitTimestamp=START_MS + n * DAY_MS)
            t.log_file(n).touch()
    else:
        t = counting(tmp_path)
    assert ids(spark, t, "TIMESTAMP AS OF '2024-01-01 23:59:59.999'") == [0]
    assert ids(spark, t, "TIMESTAMP AS OF '2024-01-02'") == [0, 1]
    assert ids(spark, t, "TIMESTAMP AS OF '2024-01-03'") == [0, 1, 2]
    assert ids(spark, t, "TIMESTAMP AS OF 1704196800") == [0, 1]
    refuses(spark, f"{t} TIMESTAMP AS OF '2024-01-04'", "DELTA_TIMESTAMP_GREATER_THAN_COMMIT")
    refuses(spark, f"{t} TIMESTAMP AS OF '2023-12-31'", "DELTA_TIMESTAMP_EARLIER_THAN_COMMIT_RETENTION")


def test_changes_are_the_differences_of_vectors(spark, tmp_path):
    t = Table(tmp_path, ID, features=[*VECTORS, "changeDataFeed"], properties=FEED)
    add = append(t, 0, 1, 2, 3)
    for positions in ([0], [0, 2], [2]):
        add = t.delete(add, positions)
        t.commit()
    t.remove(add)
    t.commit()
    query = f"SELECT _commit_version, _change_type, sort_array(collect_list(id)) FROM table_changes('{t}', 1)"
    expected = [(1, "delete", [0]), (2, "delete", [2]), (3, "insert", [0]), (4, "delete", [0, 1, 3])]
    assert rows(spark, f"{query} GROUP BY 1, 2 ORDER BY 1") == expected
    changes = f"table_changes_by_path('{tmp_path}', '2024-01-02 12:00:00', '2024-01-03 12:00:00')"
    assert rows(spark, f"SELECT id, unix_millis(_commit_timestamp) FROM {changes}") == [(2, START_MS + 2 * DAY_MS)]


def test_changes_that_were_not_recorded(spark, tmp_path):
    refuses(spark, f"table_changes('{counting(tmp_path)}', 0)", "DELTA_MISSING_CHANGE_DATA")


# ---- deletion vectors ----

ROWS = 200_000
# Roaring has a container for each 65,536 positions: here a run, a bitmap, an array and a run. The runs cover the first
# and the last row group.
DELETED = {*range(30_000), *range(65_536, 131_072, 3), *range(131_072, 196_608, 999), *range(196_608, ROWS)}
KEPT = [n for n in range(ROWS) if n not in DELETED]


def with_vectors(path, storage="u", copies=1):
    t = Table(path, ID | {"divisor": INT, "text": TEXT}, features=VECTORS)
    divisors = [int(n not in DELETED) for n in range(ROWS)]
    data = pa.table([range(ROWS), divisors, ["x1"[d] for d in divisors]], schema=t.schema)
    adds = [t.write(data, row_group_size=22_000, data_page_size=4096, write_page_index=True) for _ in range(copies)]
    emptied = append(t, -1, ROWS)
    t.delete(emptied, [0, 1], storage)
    for add in adds:
        t.delete(add, DELETED, storage)
    t.commit()
    return t


@pytest.fixture(scope="module")
def sparse(tmp_path_factory):
    return with_vectors(tmp_path_factory.mktemp("sparse"))


@pytest.mark.parametrize("storage", "iup")
def test_where_vectors_are_stored(spark, tmp_path, storage):
    assert ids(spark, with_vectors(tmp_path / "a b", storage)) == KEPT


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("SELECT count(*) FROM @", [len(KEPT)]),
        ("SELECT count(*) FROM @ VERSION AS OF 0", [ROWS + 2]),
        ("SELECT count(*) FROM @ WHERE id >= 0", [len(KEPT)]),
        ("SELECT array(min(id), max(id), count(id)) FROM @", [[KEPT[0], KEPT[-1], len(KEPT)]]),
        ("SELECT DISTINCT text FROM @", ["1"]),
        ("SELECT divisor FROM @ LIMIT 2", [1, 1]),
        ("SELECT sum(divisor) FROM (SELECT * FROM @ LIMIT 100000)", [100_000]),
        ("SELECT id FROM @ ORDER BY id LIMIT 2", KEPT[:2]),
        ("SELECT id FROM @ ORDER BY id DESC LIMIT 2", KEPT[:-3:-1]),
        ("SELECT id FROM @ WHERE id BETWEEN 131070 AND 131073 ORDER BY id", [131_070, 131_073]),
        ("SELECT id FROM @ JOIN range(65535, 65540) USING (id) ORDER BY id", [65_535, 65_537, 65_538]),
        ("SELECT count(*) FROM @ VERSION AS OF 0 a ANTI JOIN @ b USING (id)", [len(DELETED) + 2]),
        ("SELECT count(*) FROM @ WHERE 1 / divisor = 1", [len(KEPT)]),
        ("SELECT count(*) FROM @ WHERE CAST(text AS INT) = 1", [len(KEPT)]),
        ("SELECT count(*) FROM @ WHERE _metadata.row_index = id", [len(KEPT)]),
    ],
)
def test_no_query_sees_deleted_rows(spark, sparse, query, expected):
    assert [value for (value,) in rows(spark, query.replace("@", str(sparse)))] == expected


def test_random_values_do_not_depend_on_the_columns_read(spark, sparse):
    df = spark.table(str(sparse))
    numbered = df.select("*", F.monotonically_increasing_id().alias("n"), F.rand(1).alias("r"))
    assert numbered.select("n", "r").toArrow() == numbered.toArrow().select(["n", "r"])
    assert df.sample(0.1, 1).count() == len(df.sample(0.1, 1).toArrow())


@pytest.mark.parametrize("has_count", [True, False])
def test_large_files_are_split_without_their_footers(spark, tmp_path, has_count):
    t = Table(tmp_path, ID, features=VECTORS)
    add = t.write({"id": range(1000)}, row_group_size=70)
    data = t.file(add).read_bytes()
    with t.file(add).open("r+b") as file:  # a hole, and the footer again
        file.seek(300 << 20)
        add["size"] = (300 << 20) + file.write(data)
    add |= t.delete(add, range(0, 1000, 3)) | ({} if has_count else {"stats": None})
    del t.pending[-2:]
    for n in range(69):
        os.link(t.file(add), tmp_path / f"{n}.parquet")
        t.pending.append({"add": add | {"path": f"{n}.parquet"}})
    t.commit()
    assert ids(spark, t) == sorted([n for n in range(1000) if n % 3] * 70)
    assert rows(spark, f"SELECT count(*) FROM {t}") == [(666 * 70,)]
    assert rows(spark, f"SELECT count(DISTINCT p) > 300 FROM (SELECT spark_partition_id() p FROM {t})") == [(True,)]


def test_positions_beyond_the_rows_are_ignored(spark, tmp_path):
    t = Table(tmp_path, ID, features=VECTORS)
    t.delete(append(t, 0, 1, 2), [1, 3, 2**33], "i")
    t.commit()
    assert ids(spark, t) == [0, 2]


def test_row_ids_are_stored_or_implied(spark, tmp_path):
    properties = {"delta.enableRowTracking": "true", "delta.rowTracking.materializedRowIdColumnName": "kept"}
    t = Table(tmp_path, ID, features=VECTORS, properties=properties)
    add = t.write(pa.table({"id": [0, 1, 2], "kept": [None, 7, None]}))
    t.delete(add | {"baseRowId": 100, "defaultRowCommitVersion": 4}, [0])
    t.commit()
    assert rows(spark, f"SELECT _metadata.row_id, _metadata.row_commit_version FROM {t}") == [(7, 4), (102, 4)]


def test_caches_keep_versions_apart(local, tmp_path):
    t = Table(tmp_path, ID, features=VECTORS)
    add = append(t, 0, 1, 2)
    t.remove(append(t, 3))
    add = t.delete(add, [0])
    t.commit()
    assert sorted(local.read.load(str(tmp_path), "delta").cache().collect()) == [(1,), (2,)]
    assert ids(local, t, "VERSION AS OF 0") == [0, 1, 2]
    local.sql(f"CREATE TABLE cached USING delta LOCATION '{tmp_path}'")
    local.sql("CACHE TABLE cached")
    assert ids(local, "cached") == [1, 2]
    t.delete(add, [1])
    t.commit()
    local.sql("REFRESH TABLE cached")
    local.catalog.refreshByPath(str(tmp_path))
    assert ids(local, "cached") == ids(local, t) == [0, 2]


# ---- columns ----


def mapped(name, kind, number, physical):
    return field(name, kind, {"delta.columnMapping.id": number, "delta.columnMapping.physicalName": physical})


def schema_to_map(column):
    """The logical names a and b are swapped at every level."""

    def pair(number):
        return [column("a", INT, number, "b"), column("b", INT, number + 1, "a")]

    nested = [pa.struct(pair(3)), pa.list_(pa.struct(pair(5))), pa.map_(TEXT, pa.struct(pair(7)))]
    return pair(1) + [column("slm"[n], kind, 9 + n, f"col-{n}") for n, kind in enumerate(nested)]


@pytest.mark.parametrize("mode", ["name", "id"])
def test_column_mapping(spark, tmp_path, mode):
    def stored(_, kind, number, physical):
        return pa.field(physical if mode == "name" else f"f{number}", kind, metadata={"PARQUET:field_id": str(number)})

    columns = [*schema_to_map(mapped), mapped("p q", TEXT, 12, "col-p")]
    properties = FEED | {"delta.columnMapping.mode": mode, "delta.columnMapping.maxColumnId": "13"}
    t = Table(tmp_path, columns, ["p q"], ["columnMapping", "changeDataFeed", *VECTORS], properties)
    values = [1, 2, (3, 4), [(5, 6)], {"k": (7, 8)}]
    add = t.write(pa.table([[None, v] for v in values], schema=pa.schema(schema_to_map(stored))), {"col-p": "x"})
    t.commit()
    t.delete(add, [0])
    t.commit()
    assert rows(spark, f"SELECT * FROM {t}") == [(*values, "x")]
    condition = "a = 1 AND s.a = 3 AND `p q` = 'x'"
    assert rows(spark, f"SELECT b, s.b, l[0].a, m.k.b FROM {t} WHERE {condition}") == [(2, 4, 5, 8)]
    assert rows(spark, f"SELECT a, s.a, `p q` FROM table_changes('{t}', 0) WHERE b = 2") == [(1, 3, "x")]
    t.alter([columns[0].with_name("renamed"), mapped("b", INT, 13, "col-new"), *columns[2:]], ["p q"])
    t.commit()
    assert rows(spark, f"SELECT renamed, b FROM {t} WHERE b IS NULL") == [(1, None)]


@pytest.mark.parametrize(
    ("old", "new", "value", "literal"),
    [
        (pa.int8(), pa.int16(), -7, "-7S"),
        (INT, LONG, -7, "-7L"),
        (INT, pa.float64(), 7, "7D"),
        (pa.float32(), pa.float64(), 0.1, "DOUBLE(0.1F)"),
        (LONG, pa.decimal128(22, 2), 7, "7.00"),
        (pa.decimal128(5, 2), pa.decimal128(25, 4), Decimal("-1.25"), "-1.25"),
        (pa.date32(), pa.timestamp("us"), date(2024, 2, 29), "TIMESTAMP_NTZ '2024-02-29 00:00:00'"),
    ],
    ids=str,
)
def test_type_widening(spark, tmp_path, old, new, value, literal):
    def columns(kind):
        return ID | {"v": kind, "s": record(v=kind), "l": pa.list_(kind), "m": pa.map_(kind, kind)}

    t = Table(tmp_path, columns(old), features=["typeWidening", "timestampNtz"])
    t.write({"id": [0], "v": [value], "s": [(value,)], "l": [[value]], "m": [[(value, value)]]})
    t.commit()
    t.alter(columns(new))
    wide = pa.array([value], old).cast(new)[0].as_py()
    t.write({"id": [1], "v": [wide]})
    t.commit()
    assert spark.sql(f"SELECT v FROM {t}").toArrow()["v"].type == new
    assert rows(spark, f"SELECT * FROM {t} WHERE s.v = {literal}") == [(0, wide, (wide,), [wide], {wide: wide})]
    assert ids(spark, t, f"WHERE v = {literal}") == [0, 1]


@pytest.mark.parametrize("feature", ["variantType", "variantType-preview"])
def test_variants(spark, tmp_path, feature):
    t = Table(tmp_path, {"v": VARIANT, "l": pa.list_(VARIANT)}, features=[feature])
    seven = {"value": b"\x0c\x07", "metadata": b"\1\0\0"}
    t.write({"v": [seven], "l": [[seven]]})
    t.commit()
    assert rows(spark, f"SELECT typeof(v), variant_get(v, '$', 'int'), to_json(l[0]) FROM {t}") == [("variant", 7, "7")]


def test_char_is_padded_at_every_level(spark, tmp_path):
    key = "__CHAR_VARCHAR_TYPE_STRING"
    t = Table(tmp_path, [field("c", TEXT, {key: "char(3)"}), field("s", record(c=TEXT), {key: "struct<c:char(2)>"})])
    t.write({"c": ["a"], "s": [("b",)]})
    t.commit()
    assert rows(spark, f"SELECT c, s.c FROM {t} WHERE c = 'a'") == [("a  ", "b ")]


# ---- skipping ----


def only_one_file_exists(path, checkpoint):
    """Of three, that with the ids 10 and 11."""
    t = Table(path, ID | {"day": pa.date32(), "k": INT, "name": TEXT, "s": record(x=INT), "rare": INT}, ["day", "k"])
    for n, name in enumerate(["apple", "mango", "pear"]):
        data = {"id": [10 * n, 10 * n + 1], "name": [name, name + "s"], "s": [(n,)] * 2, "rare": [n % 2 or None] * 2}
        add = t.write(data, {"day": f"2024-0{n + 1}-15", "k": str(10 * n)})
        if n != 1:
            t.file(add).unlink()
    t.commit()
    if checkpoint:
        t.checkpoint()
    return t


@pytest.mark.parametrize("checkpoint", [False, True])
@pytest.mark.parametrize(
    "condition",
    [
        "day = '2024-02-15'",
        "month(day) + k = 12",
        "id > 1 AND id < 20",
        "id IN (10, 11)",
        "id = 10 OR name = 'mangos'",
        "NOT (id <= 1 OR id >= 20)",
        "k > 0 AND id <= 11",
        "s.x = 1",
        "s.x = 1D",
        "s.x IN (1, NULL, 5000000000)",
        "name LIKE 'man%'",
        "rare IS NOT NULL",
    ],
)
def test_skipped_files_are_not_opened(spark, tmp_path, condition, checkpoint):
    t = only_one_file_exists(tmp_path, checkpoint)
    assert ids(spark, t, f"WHERE {condition}") == [10, 11]
    assert len(spark.table(str(t)).where(condition).inputFiles()) == 1


@pytest.mark.parametrize(("key", "kind", "expected"), [("id", LONG, [10]), ("k", INT, [10, 11])])
def test_a_join_skips_files(spark, tmp_path, key, kind, expected):
    t, small = only_one_file_exists(tmp_path / "t", False), tmp_path / "small.parquet"
    stats = {"numRecords": 10**7, "minValues": {"id": 30}, "maxValues": {"id": 10**8}, "nullCount": {"id": 0}}
    t.add("large.parquet", 10**8, stats, {"day": "2025-01-01", "k": "30"})
    t.commit()
    pq.write_table(pa.table({"key": pa.array([0, 10, 20], kind), "tag": ["a", "b", "c"]}), small)
    assert ids(spark, t, f"JOIN parquet.`{small}` ON {key} = key WHERE tag = 'b'") == expected
    refuses(spark, t, "FAILED_READ_FILE")


@pytest.mark.parametrize("zone", ["America/St_Johns", "Pacific/Kiritimati"])
def test_skipping_by_the_date_of_a_timestamp(local, tmp_path, zone):
    """In St John's, 00:01 of 2005-10-30 was followed by 23:01 of the day before."""
    t = Table(tmp_path, ID | {"ts": pa.timestamp("us", "UTC"), "day": pa.date32()})
    local.conf.set("spark.sql.session.timeZone", zone)
    for day in range(26, 32):
        times = [datetime(2005, 10, day, 2, minute, tzinfo=UTC) for minute in (30, 45)]
        t.write({"id": [day, -day], "ts": times, "day": [times[0].date()] * 2})
    t.commit()
    for day in ("2005-10-27", "2005-10-29", "2005-10-30"):
        for condition in (f"to_date(ts) = '{day}'", f"to_date(ts) >= '{day}'", f"day <= TIMESTAMP '{day}'"):
            df = local.table(str(t))
            truth = sorted(n for n, passes in df.selectExpr("id", condition).collect() if passes)
            assert ids(local, t, f"WHERE {condition}") == truth, condition
            assert len(df.where(condition).inputFiles()) < 6, condition


def test_any_statistic_may_be_absent(spark, tmp_path):
    t = Table(tmp_path, ID | {"v": INT})
    partial = [{}, {"numRecords": 2}, {"minValues": {"v": 5}}, {"maxValues": {"v": None}, "nullCount": {}}]
    for n, stats in enumerate([None, *map(json.dumps, partial)]):
        t.write({"id": [n, n], "v": [5, None]})["stats"] = stats
    t.commit()
    for condition in ("v = 5", "v > 4", "v < 6", "v IS NULL", "v IS NOT NULL"):
        assert ids(spark, t, f"WHERE {condition}") == [0, 1, 2, 3, 4], condition
    assert rows(spark, f"SELECT count(*) FROM {t}") == [(10,)]


@pytest.mark.parametrize(
    ("values", "maximum"),
    [
        ([datetime(2024, 1, 1, 0, 0, 0, n, UTC) for n in (1000, 1999)], "2024-01-01T00:00:00.001Z"),
        ([datetime(2024, 1, 1, 0, 0, 0, n) for n in (1000, 1999)], "2024-01-01T00:00:00.001"),
        (["a", "x" * 40], "x" * 32 + "\x7f"),
        (["a", "x" * 32 + "🐢"], "x" * 32 + "\ufffd"),
        (["a", "x" * 40], "x" * 32),
        ([1.0, math.nan], 1.0),
        ([1.0, math.nan], "NaN"),
    ],
    ids="timestamp ntz tie-breaker old-tie-breaker prefix nan-omitted nan".split(),
)
def test_inexact_maxima_lose_no_rows(spark, tmp_path, values, maximum):
    data = pa.table({"id": [0, 1], "v": values})
    t = Table(tmp_path, data.schema, features=["timestampNtz"])
    add = t.write(data, write_statistics=False)
    add["stats"] = json.dumps(json.loads(add["stats"]) | {"maxValues": {"id": 1, "v": maximum}})
    t.commit()
    low, high = (f"'{value}'" for value in values)
    for condition in (f"v = {high}", f"v >= {high}", f"v > {low}", f"v != {low}"):
        assert ids(spark, t, f"WHERE {condition}") == [1], condition
    assert rows(spark, f"SELECT max(v) = {high} FROM {t}") == [(True,)]


# ---- bad input ----

DAMAGE = {
    "missing": lambda path: path.unlink(),
    "empty": lambda path: path.write_bytes(b""),
    "truncated": lambda path: path.write_bytes(path.read_bytes()[:-20]),
    "garbage": lambda path: path.write_bytes(b"<html>\0\xff\n" * 20),
}


def test_a_missing_commit(spark, tmp_path):
    t = counting(tmp_path)
    t.log_file(1).unlink()
    refuses(spark, t, "DELTA_VERSIONS_NOT_CONTIGUOUS", t.log_file(1).name)


@pytest.mark.parametrize("damage", ["empty", "truncated", "garbage"])
@pytest.mark.parametrize(
    ("kind", "pattern"), [("classic", "*02.json"), ("classic", "*.parquet"), ("v2-json", "*.checkpoint.*")]
)
def test_a_corrupt_commit_or_checkpoint_is_named(spark, tmp_path, kind, pattern, damage):
    t = with_checkpoint(tmp_path, kind)
    (path,) = t.log.glob(pattern)
    intact = path.read_bytes()
    DAMAGE[damage](path)
    refuses(spark, t, path.name)
    path.write_bytes(intact)
    assert ids(spark, t) == LEFT


@pytest.mark.parametrize("damage", DAMAGE)
@pytest.mark.parametrize("pattern", ["_delta_log/_sidecars/*", "ab/deletion_vector_*"])
def test_a_damaged_sidecar_or_vector_file_is_named(spark, tmp_path, pattern, damage):
    t = with_checkpoint(tmp_path, "v2-parquet")
    DAMAGE[damage](path := min(tmp_path.glob(pattern)))
    refuses(spark, t, path.name)


def test_the_checksum_of_a_vector_is_verified(spark, tmp_path):
    t = with_checkpoint(tmp_path)
    path = t.vector_file("ab")
    data = bytearray(path.read_bytes())
    data[-6] = 1  # still a valid bitmap, of other rows
    path.write_bytes(data)
    refuses(spark, t, path.name)


def test_tables_that_are_refused(spark, tmp_path):
    refuses(spark, counting(tmp_path / "a", features=["teleport"]), "DELTA_UNSUPPORTED_FEATURES_FOR_READ", "teleport")
    features = ["catalogManaged", "inCommitTimestamp", "vacuumProtocolCheck"]
    managed = Table(tmp_path / "b", ID, features=features, properties=TIMESTAMPS)
    append(managed, 0, inCommitTimestamp=START_MS)
    refuses(spark, managed, "DELTA_PATH_BASED_ACCESS_TO_CATALOG_MANAGED_TABLE_BLOCKED")
    t = counting(tmp_path / "c")
    assert ids(spark, t) == [0, 1, 2]
    t.commit({"protocol": {"minReaderVersion": 99, "minWriterVersion": 7, "readerFeatures": [], "writerFeatures": []}})
    refuses(spark, t, "DELTA_INVALID_PROTOCOL_VERSION")
    shutil.rmtree(t.log)
    refuses(spark, t, "DELTA_TABLE_NOT_FOUND")


# ---- stores and clusters ----


@pytest.mark.parametrize("make", [stores.s3, stores.azure, stores.gcs, stores.readable_hdfs])
def test_remote_stores(tmp_path, make):
    with_checkpoint(tmp_path / "root/t", "v2-parquet")
    store = make(tmp_path)
    store.mock.objects.update(contents(tmp_path / "root"))
    queries = "SELECT id FROM delta.`@/t` ORDER BY id; SELECT sum(id) FROM delta.`@/t` VERSION AS OF 1 WHERE p > 'f'"
    assert store.sql(queries) == [*map(str, LEFT), "68"]


def test_a_remote_log_is_listed_from_the_cached_version(spark, tmp_path):
    store, t = stores.s3(tmp_path), counting(tmp_path / "root/t")
    requests = getattr(store.mock, "server", store.mock).requests

    def read():
        store.mock.objects.clear(), requests.clear()
        store.mock.objects.update(contents(tmp_path / "root"))
        return sorted(row.id for row in spark.read.load(f"{store.url}/t", "delta", **store.conf).collect())

    assert read() == [0, 1, 2]
    append(t, 3)
    assert read() == [0, 1, 2, 3]
    others = [r.path for r in requests if "_delta_log" in r.path and "start-after" not in r.path]
    assert others == [f"/bucket/t/_delta_log/{3:020}.json"]
    for versions in (2, 5):  # another table, with fewer and then with more versions
        shutil.rmtree(t.path)
        counting(t.path, versions, seed=versions)
        assert read() == list(range(versions))


def test_threads_read_while_another_commits(spark, tmp_path):
    t = counting(tmp_path / "source", 30)
    shutil.copytree(t.path, copy := tmp_path / "copy", ignore=shutil.ignore_patterns("*.json"))

    def read(version):
        newest = ids(spark, f"delta.`{copy}`")
        assert newest == list(range(len(newest))) and len(newest) > version
        assert ids(spark, f"delta.`{copy}@v{version // 2}`") == newest[: version // 2 + 1]

    with ThreadPoolExecutor(4) as pool:
        reads = []
        for version in range(30):
            t.log_file(version).rename(copy / "_delta_log" / t.log_file(version).name)
            reads.append(pool.submit(read, version))
            reads[max(version - 3, 0)].result()
        for pending in reads:
            pending.result()


@pytest.mark.nightly
def test_two_executors(remote, tmp_path):
    small, large = with_checkpoint(tmp_path / "small"), with_vectors(tmp_path / "large", copies=16)
    assert ids(remote, small) == LEFT
    assert rows(remote, f"SELECT count(*), sum(id) FROM {large}") == [(16 * len(KEPT), 16 * sum(KEPT))]
    join = f"SELECT p, count(*) FROM {small} s JOIN {large} l ON l.id = s.id + 65536 GROUP BY p ORDER BY p"
    assert rows(remote, join) == [("even", 32), ("odd: 50%", 32)]
