"""Tables with equality deletes, as Flink writes them. `pyiceberg` only lends its manifest writers."""

import uuid

import iceberg_peer
import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg import manifest as m
from pyiceberg import types as t
from pyiceberg.partitioning import PartitionField, PartitionSpec
from pyiceberg.schema import Schema
from pyiceberg.table.refs import SnapshotRefType
from pyiceberg.table.snapshots import Operation, Snapshot, Summary
from pyiceberg.table.update import AddSnapshotUpdate, SetSnapshotRefUpdate
from pyiceberg.transforms import IdentityTransform
from pyiceberg.typedef import Record

COLUMNS = {"id": t.LongType(), "p": t.LongType(), "k": t.LongType(), "s": t.StringType(), "gone": t.LongType()}
SCHEMA = Schema(*(t.NestedField(n, name, kind) for n, (name, kind) in enumerate(COLUMNS.items(), 1)))


class DeleteManifestWriter(m.ManifestWriterV2):
    def _with_partition(self, format_version):
        """pyiceberg gives the equality IDs the type long, which Iceberg's library cannot read."""
        return Schema.model_validate_json(
            super()
            ._with_partition(format_version)
            .model_dump_json()
            .replace('"element-id":136,"element":"long"', '"element-id":136,"element":"int"')
        )

    def content(self):
        return m.ManifestContent.DELETES

    @property
    def _meta(self):
        return super()._meta | {"content": "deletes"}


def delete_equal(path, spec_id, partition, columns):
    """Commits one delete file with these columns of values."""
    table, name = iceberg_peer.load(path), uuid.uuid4()
    snapshot_id, sequence = table.metadata.new_snapshot_id(), table.metadata.next_sequence_number()
    schema, file = table.schema().select(*columns), path / f"data/{name}.parquet"
    pq.write_table(pa.table({key: columns[key] for key in schema.column_names}, schema.as_arrow()), file)
    deletes = m.DataFile.from_args(
        content=m.DataFileContent.EQUALITY_DELETES,
        file_path=str(file),
        file_format=m.FileFormat.PARQUET,
        partition=Record(*partition),
        record_count=pq.read_metadata(file).num_rows,
        file_size_in_bytes=file.stat().st_size,
        equality_ids=[field.field_id for field in schema.fields],
    )
    manifest, listed = (table.io.new_output(f"{path}/metadata/{name}-{kind}.avro") for kind in ("m0", "list"))
    with DeleteManifestWriter(table.specs()[spec_id], table.schema(), manifest, snapshot_id, "deflate") as writer:
        writer.add(m.ManifestEntry.from_args(status=m.ManifestEntryStatus.ADDED, data_file=deletes))
    parent = table.current_snapshot()
    with m.write_manifest_list(2, listed, snapshot_id, parent.snapshot_id, sequence, "deflate") as manifests:
        manifests.add_manifests([writer.to_manifest_file(), *parent.manifests(table.io)])
    snapshot = Snapshot(
        snapshot_id=snapshot_id,
        parent_snapshot_id=parent.snapshot_id,
        sequence_number=sequence,
        manifest_list=listed.location,
        summary=Summary(Operation.DELETE, **parent.summary.additional_properties),
        schema_id=table.schema().schema_id,
    )
    head = SetSnapshotRefUpdate(ref_name="main", type=SnapshotRefType.BRANCH, snapshot_id=snapshot_id)
    table.catalog.commit_table(table, (), (AddSnapshotUpdate(snapshot=snapshot), head))


def make_table(path):
    """Returns the IDs of the rows that are left. Spec 0 is by p, and spec 1 is unpartitioned."""
    iceberg_peer.create(path, SCHEMA, PartitionSpec(PartitionField(2, 1000, IdentityTransform(), "p")))
    rows = []

    def append(first):
        ids = range(first, first + 5000)
        new = [dict(zip(COLUMNS, (n, n % 3, n % 7 or None, f"s{n % 5}", n % 11), strict=True)) for n in ids]
        iceberg_peer.load(path).append(pa.Table.from_pylist(new, SCHEMA.as_arrow()))
        rows.extend(new)

    def delete(partition, **columns):
        delete_equal(path, 0 if partition else 1, partition, columns)
        keys = set(zip(*columns.values(), strict=True))
        in_scope = {r["id"] for r in rows if not partition or (r["p"] == partition[0] and r["id"] < 10000)}
        rows[:] = [r for r in rows if r["id"] not in in_scope or tuple(map(r.get, columns)) not in keys]

    append(0)
    delete([1], k=[None, 2])
    delete([2], k=[1, None], s=["s1", "s2"])
    append(5000)
    iceberg_peer.load(path).update_spec().remove_field("p").commit()
    append(10000)
    delete([0], k=[3])
    delete([], id=list(range(0, 20000, 13)))
    delete([], gone=[4])
    append(15000)
    iceberg_peer.load(path).update_schema().delete_column("gone").commit()
    return sorted(row["id"] for row in rows)
