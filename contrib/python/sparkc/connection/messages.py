"""Declares protobuf messages at run time. Generated code would be bound to one version of protobuf."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool
from google.protobuf.internal import builder
from pyspark.sql.connect import proto

Field = descriptor_pb2.FieldDescriptorProto


def _add_field(message: Any, declaration: str, package: str) -> None:
    *label, kind, name, number = declaration.split()
    if label == ["map"]:
        entry = message.nested_type.add(name=f"{name.title().replace('_', '')}Entry", options={"map_entry": True})
        _add_field(entry, "string key 1", package)
        _add_field(entry, f"{kind} value 2", package)
        label, kind = ["repeated"], f"{package}.{message.name}.{entry.name}"
    field = message.field.add(name=name, number=int(number), label=Field.LABEL_OPTIONAL)
    if kind.islower():
        field.type = Field.Type.Value(f"TYPE_{kind.upper()}")
    else:
        field.type, field.type_name = Field.TYPE_MESSAGE, f".{kind}" if "." in kind else f".{package}.{kind}"
    if label == ["repeated"]:
        field.label = Field.LABEL_REPEATED
    elif label == ["oneof"]:
        field.oneof_index = 0


def _copy(stock: Any, message: Any, renamed: Mapping[str, str]) -> None:
    """Nested types stay the stock ones."""
    original = descriptor_pb2.DescriptorProto()
    stock.DESCRIPTOR.CopyToProto(original)
    real_oneofs = sorted({f.oneof_index for f in original.field if f.HasField("oneof_index") and not f.proto3_optional})
    message.oneof_decl.extend(original.oneof_decl[i] for i in real_oneofs)
    for field in original.field:
        if field.proto3_optional:
            field.ClearField("proto3_optional")
            field.ClearField("oneof_index")
        if field.type_name in renamed:
            field.type_name = renamed[field.type_name]
        message.field.append(field)


def declare(package: str, fields: Mapping[str, str], extended: Mapping[str, Any] | None = None) -> dict[str, Any]:
    """The classes by name.

    `fields` has the fields of each, separated by commas: `[repeated|oneof|map] TYPE NAME NUMBER`. `oneof` is the
    message's first, and the keys of a map are strings. A message that `extended` maps to a class of PySpark has
    the fields of that class too.
    """
    extended = extended or {}
    stock_files = [proto.Command.DESCRIPTOR.file, proto.Plan.DESCRIPTOR.file]
    imports = sorted({each.name for file in stock_files for each in (file, *file.dependencies)})
    file = descriptor_pb2.FileDescriptorProto(name=f"{package}.proto", package=package, dependency=imports)
    renamed = {f".{stock.DESCRIPTOR.full_name}": f".{package}.{name}" for name, stock in extended.items()}
    for name, declarations in fields.items():
        message = file.message_type.add(name=name)
        if name in extended:
            _copy(extended[name], message, renamed)
        for declaration in filter(str.strip, declarations.split(",")):
            _add_field(message, declaration, package)
        # Protobuf requires the members of a oneof to be adjacent.
        members = sorted(message.field, key=lambda field: not field.HasField("oneof_index"))
        ordered = descriptor_pb2.DescriptorProto(field=members)
        message.ClearField("field")
        message.MergeFrom(ordered)
    classes: dict[str, Any] = {}
    descriptor = descriptor_pool.Default().AddSerializedFile(file.SerializeToString())
    builder.BuildTopDescriptorsAndMessages(descriptor, __name__, classes)
    return classes
