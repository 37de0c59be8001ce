"""Seeded random changes of an Iceberg table by engines in turn, beside a plain model of each snapshot.

An engine is a function that runs SQL and returns the first column as text, or PEER for `pyiceberg`.
"""

import json
from collections import Counter

import delta_model
import iceberg_peer
from delta_model import CONDITIONS, ROW, arrow, values

PEER = "pyiceberg"
OPERATIONS = "append append delete update merge merge overwrite respec compact rollback rename".split()
PEER_OPERATIONS = "append append delete_simply upsert rollback rename".split()
MODES = ", ".join(f"'write.{command}.mode' = 'merge-on-read'" for command in ("delete", "update", "merge"))
LAYOUTS = {
    "version1": "'format-version' = '1'",
    "copies": "'commit.manifest.min-count-to-merge' = '4'",
    "positions": MODES,
    "vectors": f"'format-version' = '3', {MODES}",
}
FIELDS = ["bucket(3, id)", "truncate(2, v)"]


class Model(delta_model.Model):
    """The table is ice.db.NAME. Its column `spare` is always null, and changes its name."""

    def __init__(self, warehouse, name, seed):
        super().__init__(warehouse / "db" / name, seed)
        self.name, self.fields, self.spare = f"ice.db.{name}", set(), "spare"

    def metadata(self):
        return json.loads(max(self.path.glob("metadata/v*.json"), key=iceberg_peer.version_of).read_text())

    def batch_values(self, rows):
        return f"(SELECT *, int(NULL) {self.spare} FROM {values(rows)})"

    def append(self):
        rows = self.batch()
        self.rows |= {row[0]: row for row in rows}
        return f"INSERT INTO $ {self.batch_values(rows)}", lambda t: t.append(arrow(rows))

    def overwrite(self):
        self.rows = {row[0]: row for row in self.batch(*list(self.rows)[::2])}
        return f"INSERT OVERWRITE $ {self.batch_values(list(self.rows.values()))}", None

    def merge(self):
        statement, _ = super().merge()
        return statement.replace("string(p) p FROM", f"string(p) p, int(NULL) {self.spare} FROM"), None

    def delete_simply(self):
        text = self.random.choice([text for text in CONDITIONS if "%" not in text])
        self.rows = {n: row for n, row in self.rows.items() if not CONDITIONS[text](*row)}
        return None, lambda t: t.delete(text.replace("$", ""))

    def upsert(self):
        rows = self.batch(*list(self.rows)[::4])
        self.rows |= {row[0]: row for row in rows}
        return None, lambda t: t.overwrite(arrow(rows), f"id IN {tuple(row[0] for row in rows)}")

    def respec(self):
        field = self.random.choice(FIELDS)
        self.fields ^= {field}
        return f"ALTER TABLE $ {'ADD' if field in self.fields else 'DROP'} PARTITION FIELD {field}", None

    def rename(self):
        old, self.spare = self.spare, self.spare + "r"
        return (
            f"ALTER TABLE $ RENAME COLUMN {old} TO {self.spare}",
            lambda t: t.update_schema().rename_column(old, self.spare).commit(),
        )

    def compact(self):
        return "CALL ice.system.rewrite_data_files('$', options => map('rewrite-all', 'true'))", None

    def rollback(self):
        snapshot = self.random.choice(list(self.versions)[-3:])
        self.rows = dict(self.versions[snapshot])
        return (
            f"CALL ice.system.set_current_snapshot('$', {snapshot})",
            lambda t: t.manage_snapshots().set_current_snapshot(snapshot).commit(),
        )

    def play(self, engines, layout, rounds):
        """The first engine creates the table. In each round, each engine performs each of its operations."""
        engines[0](f"""CREATE TABLE {self.name} (id BIGINT, v BIGINT, p STRING, spare INT) USING iceberg
            PARTITIONED BY (p) TBLPROPERTIES ({LAYOUTS[layout]})""")
        turns = [(e, name) for e in engines for name in (PEER_OPERATIONS if e is PEER else OPERATIONS)] * rounds
        for engine, name in [(engines[0], "append")] * 2 + self.random.sample(turns, len(turns)):
            statement, call = getattr(self, name)()
            if engine is PEER:
                call(iceberg_peer.load(self.path))
            else:
                engine(statement.replace("$", self.name))
            current = self.metadata()["current-snapshot-id"]
            assert self.versions.setdefault(current, dict(self.rows)) == self.rows, statement

    def check(self, engine):
        """Every snapshot, and the current one under each condition, which files and manifests are skipped by."""

        def lines(rows):
            return Counter(",".join(map(str, row)) for row in rows)

        for snapshot, rows in self.versions.items():
            if engine is PEER:
                found = iceberg_peer.load(self.path).scan(snapshot_id=snapshot, selected_fields=("id", "v", "p"))
                assert lines(row.values() for row in found.to_arrow().to_pylist()) == lines(rows.values()), snapshot
            else:
                found = engine(f"SELECT {ROW} FROM {self.name} VERSION AS OF {snapshot}")
                assert Counter(found) == lines(rows.values()), snapshot
        last = max(self.rows, default=0)
        for text, holds in (CONDITIONS | {f"$id = {last}": lambda n, v, p: n == last}).items():
            expected, text = lines(row for row in self.rows.values() if holds(*row)), text.replace("$", "")
            if engine is not PEER:
                assert Counter(engine(f"SELECT {ROW} FROM {self.name} WHERE {text}")) == expected, text
            elif "%" not in text:
                found = iceberg_peer.load(self.path).scan(text, ("id", "v", "p")).to_arrow()
                assert lines(row.values() for row in found.to_pylist()) == expected, text
