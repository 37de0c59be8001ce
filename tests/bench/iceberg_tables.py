"""The Iceberg tables of bench_lakehouse.py, and the time of its MERGE into one."""

import math
import shutil
import tempfile
from pathlib import Path

import iceberg_peer
import pyarrow as pa
import pyarrow.parquet as pq
from delta_merging import MERGE, SUMMARY, prepare
from pyiceberg import manifest
from pyiceberg.catalog import Catalog
from pyiceberg.conversions import to_bytes
from pyiceberg.typedef import Record

FILES_PER_MANIFEST = 1000
VARIANTS = {"copy": "", "deletes": "TBLPROPERTIES ('write.merge.mode' = 'merge-on-read')"}


def create(path, schema):
    return iceberg_peer.create(path, Catalog._convert_schema_if_needed(schema))


def adopt(path, file):
    create(path, pq.read_schema(file)).add_files([str(file)])


def make_many_files(path, columns, bounds, wanted_id):
    """`bounds` has the least and the greatest row of each file. Only the file with wanted_id exists."""
    table = create(path, pa.schema({name: kind for name, kind in columns.items() if name != "day"}))
    table.update_spec().add_identity("due").commit()
    fields = table.schema().fields
    for first in range(0, len(bounds), FILES_PER_MANIFEST):
        with table.transaction() as transaction, transaction.update_snapshot().fast_append() as append:
            for low, high in bounds[first : first + FILES_PER_MANIFEST]:
                file, size = path / f"data/due={low['due']}/part-{low['id']:012}.parquet", 50_000
                if low["id"] == wanted_id:
                    file.parent.mkdir(parents=True)
                    pq.write_table(pa.Table.from_pylist([low, high], table.schema().as_arrow()), file)
                    size = file.stat().st_size
                counts = dict.fromkeys((field.field_id for field in fields), 1000)
                entry = manifest.DataFile.from_args(
                    content=manifest.DataFileContent.DATA,
                    file_path=str(file),
                    file_format=manifest.FileFormat.PARQUET,
                    partition=Record(low["due"].toordinal() - 719163),
                    record_count=2 if low["id"] == wanted_id else 1000,
                    file_size_in_bytes=size,
                    column_sizes=counts,
                    value_counts=counts,
                    null_value_counts=dict.fromkeys(counts, 0),
                    lower_bounds={f.field_id: to_bytes(f.field_type, low[f.name]) for f in fields},
                    upper_bounds={f.field_id: to_bytes(f.field_type, high[f.name]) for f in fields},
                )
                entry.spec_id = table.spec().spec_id
                append.append_data_file(entry)


def merge_times(open_session, engines, lineitem, runs):
    """As in delta_merging.py. Spark finds an Iceberg table only through a catalog, which is the file system's root."""
    with tempfile.TemporaryDirectory() as scratch, open_session("sparkc", "preparing") as judge:
        rows, view, expected = prepare(judge, scratch, lineitem)
        for variant, clauses in VARIANTS.items():
            for engine in engines:
                with open_session("spark_iceberg" if engine == "spark" else engine, variant, [view]) as session:
                    seconds = []
                    for run in runs:
                        path = Path(scratch, f"{variant}_{engine}_{run}")
                        name = f"iceberg.`{path}`"
                        judge.ask(f"CREATE TABLE {name} USING iceberg {clauses} AS TABLE {rows}")
                        target = ".".join(["ice", *(f"`{p}`" for p in path.parts[1:])]) if engine == "spark" else name
                        took = session.seconds("merge", MERGE.format(target), None)
                        seconds.append(took if judge.ask(SUMMARY.format(f"TABLE {name}"))[1] == expected else math.nan)
                        shutil.rmtree(path)
                    yield engine, variant, seconds, session.peak_mb()
