"""Writes Delta logs action by action, so that a table can have what `deltalake` does not write, or be wrong."""

import datetime
import decimal
import json
import os
import random
import re
import struct
import uuid
import zlib
from pathlib import Path
from urllib.parse import quote, unquote

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
from pyroaring import BitMap64

START_MS = 1_704_067_200_000  # version n is committed n days after 2024-01-01 UTC
DAY_MS = 86_400_000
CHECKPOINTS = ("classic", "multi-part", "v2-json", "v2-parquet", "v2-classic-name", "v2-no-sidecars")
WRITER_FEATURES = ("changeDataFeed", "inCommitTimestamp", "domainMetadata")
VECTOR_MAGIC = 1681511377
Z85 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"
TYPE_NAMES = {"bool": "boolean", "int8": "byte", "int16": "short", "int32": "integer", "int64": "long"}
TYPE_NAMES |= {"date32[day]": "date", "string_view": "string", "null": "void"}
VARIANT = pa.struct([pa.field(name, pa.binary(), False) for name in ("value", "metadata")])


def record(**fields):
    return pa.struct(fields)


TEXT, INT, LONG = pa.string(), pa.int32(), pa.int64()
TEXTS, MAP = pa.list_(TEXT), pa.map_(TEXT, TEXT)
VECTOR = record(storageType=TEXT, pathOrInlineDv=TEXT, offset=INT, sizeInBytes=INT, cardinality=LONG)
FILE = {"path": TEXT, "partitionValues": MAP, "size": LONG, "dataChange": pa.bool_(), "deletionVector": VECTOR}
FILE_ACTIONS = {
    "add": record(**FILE, modificationTime=LONG, stats=TEXT),
    "remove": record(**FILE, deletionTimestamp=LONG, extendedFileMetadata=pa.bool_()),
}
ACTIONS = FILE_ACTIONS | {
    "protocol": record(minReaderVersion=INT, minWriterVersion=INT, readerFeatures=TEXTS, writerFeatures=TEXTS),
    "metaData": record(
        id=TEXT, format=record(provider=TEXT, options=MAP), schemaString=TEXT, partitionColumns=TEXTS, configuration=MAP
    ),
}
V2_ACTIONS = ACTIONS | {
    "checkpointMetadata": record(version=LONG),
    "sidecar": record(path=TEXT, sizeInBytes=LONG, modificationTime=LONG),
}


def field(name, kind, metadata):
    """A field of a table's schema with Delta's metadata, whose values are JSON."""
    return pa.field(name, kind, metadata={"delta": json.dumps(metadata)})


def delta_field(f):
    metadata = json.loads((f.metadata or {}).get(b"delta", "{}"))
    return {"name": f.name, "type": delta_type(f.type), "nullable": True, "metadata": metadata}


def delta_type(kind):
    if kind == VARIANT:
        return "variant"
    if pa.types.is_struct(kind):
        return {"type": "struct", "fields": [delta_field(f) for f in kind]}
    if pa.types.is_map(kind):
        key, value = delta_type(kind.key_type), delta_type(kind.item_type)
        return {"type": "map", "keyType": key, "valueType": value, "valueContainsNull": True}
    if pa.types.is_list(kind):
        return {"type": "array", "elementType": delta_type(kind.value_type), "containsNull": True}
    if pa.types.is_decimal(kind):
        return f"decimal({kind.precision},{kind.scale})"
    if pa.types.is_timestamp(kind):
        return "timestamp" if kind.tz else "timestamp_ntz"
    return TYPE_NAMES.get(str(kind), str(kind))


def stats_json(stats):
    """As in Delta, decimals are numbers with all their digits, and timestamps are cut to milliseconds."""

    def text(value):
        if isinstance(value, datetime.datetime):
            return value.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        return f"decimal:{value:f}" if isinstance(value, decimal.Decimal) else str(value)

    return re.sub(r'"decimal:([-.\d]+)"', r"\1", json.dumps(stats, default=text, separators=(",", ":")))


def bounds(columns):
    """Of (field, values) pairs. Like those of Parquet's footers, they leave out NaN."""
    lows, highs, nulls = {}, {}, {}
    for f, values in columns:
        if pa.types.is_struct(f.type) and f.type != VARIANT:
            lows[f.name], highs[f.name], nulls[f.name] = bounds(zip(f.type, values.flatten(), strict=True))
            continue
        nulls[f.name] = values.null_count
        if not pa.types.is_nested(f.type) and f.type not in ("bool", "binary") and values.null_count < len(values):
            values = values.cast(TEXT) if f.type == pa.string_view() else values
            lows[f.name], highs[f.name] = pc.min_max(values).as_py().values()
    return lows, highs, nulls


def statistics(data):
    lows, highs, nulls = bounds(zip(data.schema, data.columns, strict=True))
    return {"numRecords": len(data), "minValues": lows, "maxValues": highs, "nullCount": nulls}


def z85(data):
    words = struct.iter_unpack(">I", data + bytes(-len(data) % 4))
    return "".join(Z85[word // 85**power % 85] for (word,) in words for power in range(4, -1, -1))


def write_actions(path, actions, columns=None):
    path.parent.mkdir(parents=True, exist_ok=True)
    if path.suffix == ".json":
        path.write_text("".join(json.dumps(action, separators=(",", ":")) + "\n" for action in actions))
    else:
        pq.write_table(pa.Table.from_pylist(actions, pa.schema(columns)), path, store_schema=False)
    return path


class Table:
    """Actions collect in `pending`, and may be edited until commit(). A data file is known by its add action."""

    def __init__(self, path, schema, partition_by=(), features=(), properties=None, seed=0):
        self.path, self.log = Path(path), Path(path, "_delta_log")
        self.log.mkdir(parents=True)
        self.random = random.Random(f"{self.path.name} {seed}")
        self.id, self.version, self.file_actions = self.uuid(), -1, {}
        self.protocol = {"minReaderVersion": 1, "minWriterVersion": 2}
        if features:
            self.protocol |= {"minWriterVersion": 7, "writerFeatures": list(features)}
        if for_readers := [name for name in features if name not in WRITER_FEATURES]:
            self.protocol |= {"minReaderVersion": 3, "readerFeatures": for_readers}
        self.pending = [{"protocol": self.protocol}]
        # Delta refuses time travel beyond the retention, and START_MS is long ago.
        self.properties = {"delta.deletedFileRetentionDuration": "interval 36500 days"} | (properties or {})
        self.alter(schema, partition_by)

    def __str__(self):
        return f"delta.`{self.path}`"

    def uuid(self):
        return uuid.UUID(int=self.random.getrandbits(128), version=4)

    def file(self, add):
        return self.path / unquote(add["path"])

    def log_file(self, version, suffix="json"):
        return self.log / f"{version:020}.{suffix}"

    def alter(self, schema, partition_by=()):
        self.schema = pa.schema(schema)
        self.metadata = {
            "id": str(self.id),
            "format": {"provider": "parquet", "options": {}},
            "schemaString": json.dumps(delta_type(pa.struct(self.schema))),
            "partitionColumns": list(partition_by),
            "configuration": dict(self.properties),
        }
        self.pending.append({"metaData": self.metadata})

    def add(self, name, size, stats, partition=None):
        """The file need not exist. `partition` maps columns to strings or None."""
        add = {"path": quote(name, "/="), "partitionValues": partition or {}, "size": size}
        add |= {"modificationTime": START_MS, "dataChange": True, "stats": stats_json(stats)}
        self.pending.append({"add": add})
        return add

    def write(self, data, partition=None, **parquet_options):
        """Adds a new file. `data` is a pyarrow table, or maps columns of the schema to values."""
        if isinstance(data, dict):
            data = pa.table({name: pa.array(values, self.schema.field(name).type) for name, values in data.items()})
        directories = (f"{k}={quote(v or '__HIVE_DEFAULT_PARTITION__', ' ')}/" for k, v in (partition or {}).items())
        name = f"{''.join(directories)}part-{self.uuid()}.parquet"
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        pq.write_table(data, self.path / name, store_schema=False, **parquet_options)
        return self.add(name, (self.path / name).stat().st_size, statistics(data), partition)

    def remove(self, add):
        remove = {key: add[key] for key in FILE if key in add}
        self.pending.append({"remove": remove | {"deletionTimestamp": START_MS, "extendedFileMetadata": True}})

    def vector_file(self, prefix=""):
        return self.path / prefix / f"deletion_vector_{self.id}.bin"

    def delete(self, add, positions, storage="u", prefix=""):
        """Replaces the vector of a committed file, and returns its new add action.

        `storage` is i (inline), u (by UUID) or p (by absolute path). Vectors with the same prefix share a file.
        """
        bitmap = BitMap64(positions)
        bitmap.run_optimize()
        data = struct.pack("<I", VECTOR_MAGIC) + bitmap.serialize()
        vector = {"storageType": storage, "sizeInBytes": len(data), "cardinality": len(bitmap)}
        if storage == "i":
            vector["pathOrInlineDv"] = z85(data)
        else:
            path = self.vector_file(prefix)
            path.parent.mkdir(exist_ok=True)
            before = path.read_bytes() if path.exists() else b"\1"
            path.write_bytes(before + struct.pack(">I", len(data)) + data + struct.pack(">I", zlib.crc32(data)))
            name = prefix + z85(self.id.bytes) if storage == "u" else path.resolve().as_uri()
            vector |= {"pathOrInlineDv": name, "offset": len(before)}
        stats = json.loads(add["stats"], parse_float=decimal.Decimal) | {"tightBounds": False}
        self.remove(add)
        self.pending.append({"add": add | {"deletionVector": vector, "stats": stats_json(stats)}})
        return self.pending[-1]["add"]

    def commit(self, *actions, **info):
        self.version += 1
        time_ms = START_MS + self.version * DAY_MS
        actions = [{"commitInfo": {"timestamp": time_ms, "operation": "WRITE"} | info}, *self.pending, *actions]
        self.pending = []
        for action in actions:
            if file := action.get("add") or action.get("remove"):
                self.file_actions[file["path"], str(file.get("deletionVector"))] = action
        os.utime(write_actions(self.log_file(self.version), actions), (time_ms / 1000, time_ms / 1000))

    def sidecar(self, actions):
        path = write_actions(self.log / f"_sidecars/{self.uuid()}.parquet", actions, FILE_ACTIONS)
        return {"sidecar": {"path": path.name, "sizeInBytes": path.stat().st_size, "modificationTime": START_MS}}

    def checkpoint(self, kind="classic"):
        """Returns its files, without sidecars. `kind` is in CHECKPOINTS; those of V2 need the feature v2Checkpoint."""
        files = [{k: v | {"dataChange": False}} for action in self.file_actions.values() for k, v in action.items()]
        actions, columns = [{"protocol": self.protocol}, {"metaData": self.metadata}], ACTIONS
        pointer = {"version": self.version, "size": len(files) + len(actions)}
        names = ["parquet"]
        if kind == "multi-part":
            pointer["parts"] = 3
            names = [f"{part:010}.{3:010}.parquet" for part in (1, 2, 3)]
        elif kind != "classic":
            actions, columns = [{"checkpointMetadata": {"version": self.version}}, *actions], V2_ACTIONS
            if kind != "v2-no-sidecars":
                files = [self.sidecar(files[0::2]), self.sidecar(files[1::2])]
            if kind != "v2-classic-name":
                names = [f"{self.uuid()}.{'json' if kind == 'v2-json' else 'parquet'}"]
        (self.log / "_last_checkpoint").write_text(json.dumps(pointer))
        paths = [self.log_file(self.version, f"checkpoint.{name}") for name in names]
        return [write_actions(path, (actions + files)[i :: len(paths)], columns) for i, path in enumerate(paths)]

    def expire_commits(self):
        """Deletes all but the last, as log cleanup may after a checkpoint."""
        for version in range(self.version):
            self.log_file(version).unlink(missing_ok=True)
