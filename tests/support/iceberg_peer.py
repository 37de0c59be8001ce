"""`pyiceberg` on the tables of a `hadoop` catalog, which it lacks: numbered metadata files, committed by a link.

As a program, it appends single rows to a table: iceberg_peer.py DIRECTORY FIRST_ID COUNT
"""

import os
import sys
import uuid
from pathlib import Path

import pyarrow as pa
from pyiceberg.catalog.noop import NoopCatalog
from pyiceberg.exceptions import CommitFailedException
from pyiceberg.io.pyarrow import PyArrowFileIO
from pyiceberg.partitioning import UNPARTITIONED_PARTITION_SPEC
from pyiceberg.table import CommitTableResponse, Table
from pyiceberg.table.metadata import TableMetadataUtil, new_table_metadata
from pyiceberg.table.sorting import UNSORTED_SORT_ORDER
from pyiceberg.table.update import update_table_metadata


def version_of(file):
    return int(Path(file).name.split(".")[0][1:])


class Directory(NoopCatalog):
    def __init__(self, path):
        super().__init__("hadoop")
        self.metadata = Path(path, "metadata")

    def load_table(self, identifier=("db", "t")):
        file = max(self.metadata.glob("v*.metadata.json"), key=version_of)
        return Table(identifier, TableMetadataUtil.parse_raw(file.read_text()), str(file), PyArrowFileIO(), self)

    def publish(self, version, metadata):
        staged, file = self.metadata / f"{uuid.uuid4()}.tmp", self.metadata / f"v{version}.metadata.json"
        staged.write_text(metadata.model_dump_json())
        try:
            os.link(staged, file)
        except FileExistsError as error:
            raise CommitFailedException("another writer was first") from error
        finally:
            staged.unlink()
        return CommitTableResponse(metadata=metadata, metadata_location=str(file))

    def commit_table(self, table, requirements, updates):
        base = self.load_table()
        for requirement in requirements:
            requirement.validate(base.metadata)
        metadata = update_table_metadata(base.metadata, updates, metadata_location=base.metadata_location)
        return self.publish(version_of(base.metadata_location) + 1, metadata)


def load(path):
    return Directory(path).load_table()


def create(path, schema, spec=UNPARTITIONED_PARTITION_SPEC, properties=None):
    catalog = Directory(path)
    catalog.metadata.mkdir(parents=True)
    catalog.publish(1, new_table_metadata(schema, spec, UNSORTED_SORT_ORDER, str(path), dict(properties or {})))
    return catalog.load_table()


def append_rows(path, first, count):
    input("ready\n")
    for n in range(first, first + count):
        for _ in range(1000):
            try:
                load(path).append(pa.table({"id": [n]}))
                break
            except CommitFailedException:
                continue
        else:
            sys.exit(f"the row {n} was not committed")


if __name__ == "__main__":
    append_rows(sys.argv[1], *map(int, sys.argv[2:]))
