"""Seeded random changes of a Delta table by engines in turn, beside a plain model of each version.

An engine is a function that runs SQL and returns the first column as text, or PEER for `deltalake`.
"""

import random
from collections import Counter

import pyarrow as pa
from deltalake import DeltaTable, write_deltalake

PEER = "deltalake"
SCHEMA = pa.schema({"id": pa.int64(), "v": pa.int64(), "p": pa.string()})
ROW = "concat_ws(',', id, nvl(string(v), 'None'), nvl(p, 'None'))"
OPERATIONS = "append delete update merge merge merge optimize zorder restore vacuum".split()
PLAIN = "PARTITIONED BY (p) TBLPROPERTIES ("
VECTORS = f"{PLAIN}delta.enableDeletionVectors = true, delta.columnMapping.mode = 'id', delta.enableRowTracking = true,"
# $ stands for a qualifier.
CONDITIONS = {
    "$v > 1": lambda n, v, p: v is not None and v > 1,
    "$v IS NULL": lambda n, v, p: v is None,
    "$p = 'a b'": lambda n, v, p: p == "a b",
    "$p IS NULL": lambda n, v, p: p is None,
    "$id % 5 = 2": lambda n, v, p: n % 5 == 2,
    "($id % 2 = 0 AND $p <> 'c')": lambda n, v, p: n % 2 == 0 and p not in (None, "c"),
}


def values(rows):
    text = str(rows)[1:-1].replace("None", "NULL")
    return f"(SELECT bigint(id) id, bigint(v) v, string(p) p FROM VALUES {text} AS r(id, v, p))"


def arrow(rows):
    return pa.table(list(map(list, zip(*rows, strict=True))), schema=SCHEMA)


class Model:
    """Each operation changes `rows`, and returns its statement and its call of `deltalake`."""

    def __init__(self, path, seed):
        self.path, self.name, self.random = path, f"delta.`{path}`", random.Random(seed)
        self.rows, self.versions, self.next_id = {}, {}, 0

    def batch(self, *old_ids):
        self.next_id += 12
        ids = [*old_ids, *range(self.next_id - 12, self.next_id)]
        return [(n, self.random.choice([None, 0, 1, 2]), self.random.choice([None, "a b", "c"])) for n in ids]

    def condition(self, qualifier=""):
        text = self.random.choice(list(CONDITIONS))
        return text.replace("$", qualifier), CONDITIONS[text]

    def append(self):
        rows = self.batch()
        self.rows |= {row[0]: row for row in rows}
        return f"INSERT INTO $ {values(rows)}", lambda t: write_deltalake(t, arrow(rows), mode="append")

    def delete(self):
        text, holds = self.condition()
        self.rows = {n: row for n, row in self.rows.items() if not holds(*row)}
        return f"DELETE FROM $ WHERE {text}", lambda t: t.delete(text)

    def update(self):
        text, holds = self.condition()
        self.rows |= {n: (n, n % 3, "c") for n, row in self.rows.items() if holds(*row)}
        return f"UPDATE $ SET v = id % 3, p = 'c' WHERE {text}", lambda t: t.update(
            {"v": "id % 3", "p": "'c'"}, predicate=text
        )

    def merge(self):
        source = {row[0]: row for row in self.batch(*self.random.sample(sorted(self.rows), len(self.rows) // 2))}
        texts, (deletes, updates, skips, expires) = zip(*map(self.condition, ["t.", "s.", "s.", "t."]), strict=True)
        is_new, is_full = f"NOT coalesce({texts[2]}, false)", self.random.random() < 0.5
        for n in source | self.rows:
            if n in self.rows and (deletes(*self.rows[n]) if n in source else is_full and expires(*self.rows[n])):
                del self.rows[n]
            elif n in source and (updates(*source[n]) if n in self.rows else not skips(*source[n])):
                self.rows[n] = source[n]

        def call(table):
            merge = table.merge(arrow(source.values()), "t.id = s.id", "s", "t").when_matched_delete(texts[0])
            merge = merge.when_matched_update_all(texts[1]).when_not_matched_insert_all(is_new)
            (merge.when_not_matched_by_source_delete(texts[3]) if is_full else merge).execute()

        statement = f"""MERGE INTO $ t USING {values(list(source.values()))} s ON t.id = s.id
            WHEN MATCHED AND {texts[0]} THEN DELETE WHEN MATCHED AND {texts[1]} THEN UPDATE SET *
            WHEN NOT MATCHED AND {is_new} THEN INSERT *"""
        return statement + f" WHEN NOT MATCHED BY SOURCE AND {texts[3]} THEN DELETE" * is_full, call

    def optimize(self):
        return "OPTIMIZE $", lambda t: t.optimize.compact()

    def zorder(self):
        return "OPTIMIZE $ ZORDER BY (v, id)", lambda t: t.optimize.z_order(["v", "id"])

    def restore(self):
        version = self.random.choice(list(self.versions)[-4:-1])
        self.rows = dict(self.versions[version])
        return f"RESTORE $ VERSION AS OF {version}", lambda t: t.restore(version)

    def vacuum(self):
        return "VACUUM $", lambda t: t.vacuum(dry_run=False)

    def play(self, engines, layout, rounds):
        """The first engine creates the table. In each round, each engine performs each operation."""
        engines[0](f"""CREATE TABLE {self.name} (id BIGINT, v BIGINT, p STRING) USING delta
            {layout} delta.enableChangeDataFeed = true, delta.checkpointInterval = 4)""")
        turns = [(engine, name) for engine in engines for name in OPERATIONS] * rounds
        for engine, name in [(engines[0], "append")] * 2 + self.random.sample(turns, len(turns)):
            statement, call = getattr(self, name)()
            if engine is PEER:
                call(DeltaTable(self.path))
            else:
                engine(statement.replace("$", self.name))
            latest = int(max(self.path.glob(f"_delta_log/{'?' * 20}.json")).stem)
            for version in range(len(self.versions) + 1, latest + 1):
                self.versions[version] = dict(self.rows)
            assert self.versions[latest] == self.rows, statement

    def check(self, engine):
        """Every version, and the change feed up to it."""
        sign = "if(_change_type IN ('insert', 'update_postimage'), 1, -1)"
        feed = engine(f"SELECT concat_ws(';', _commit_version, {sign}, {ROW}) FROM table_changes('{self.name}', 0)")
        replayed = Counter()
        for version, rows in self.versions.items():
            expected = Counter(",".join(map(str, row)) for row in rows.values())
            assert Counter(engine(f"SELECT {ROW} FROM {self.name} VERSION AS OF {version}")) == expected, version
            for changed_in, count, row in (line.split(";") for line in feed):
                replayed[row] += int(count) * (int(changed_in) == version)
            assert replayed == expected, version
