"""Our .proto files against the descriptors of the installed client: names, numbers, labels and wire types."""

import subprocess

import pytest
from delta.connect import proto as delta_proto
from google.protobuf import any_pb2, descriptor_pb2, timestamp_pb2
from graphframes.connect.proto import graphframes_pb2
from pyspark.sql.connect import proto
from server import ROOT

Field = descriptor_pb2.FieldDescriptorProto
LENGTH_DELIMITED = {Field.TYPE_STRING, Field.TYPE_BYTES, Field.TYPE_MESSAGE}
OWN_FIELDS_FROM = 1000  # other clients skip them


def declarations(files, package):
    """Messages and enums by their names within the package."""
    messages, enums = {}, {}

    def add(prefix, nested_messages, nested_enums):
        enums.update({prefix + e.name: e for e in nested_enums})
        for message in nested_messages:
            messages[prefix + message.name] = message
            add(f"{prefix}{message.name}.", message.nested_type, message.enum_type)

    for file in files:
        if file.package == package:
            add("", file.message_type, file.enum_type)
    return messages, enums


@pytest.fixture(scope="module")
def ours(tmp_path_factory):
    output = tmp_path_factory.mktemp("protocol") / "descriptors"
    sources = sorted(p.relative_to(ROOT) for p in (ROOT / "roles/common/proto/connect").glob("*.proto"))
    subprocess.run(["protoc-c", f"--descriptor_set_out={output}", *sources], cwd=ROOT, check=True)
    return declarations(descriptor_pb2.FileDescriptorSet.FromString(output.read_bytes()).file, "connect")


@pytest.fixture(scope="module")
def theirs():
    files, pending = {}, [proto.ExecutePlanRequest.DESCRIPTOR.file]
    while pending:
        file = pending.pop()
        files[file.name] = descriptor_pb2.FileDescriptorProto.FromString(file.serialized_pb)
        pending += file.dependencies
    messages, enums = declarations(files.values(), "spark.connect")
    for module in any_pb2, timestamp_pb2:
        message = descriptor_pb2.FileDescriptorProto.FromString(module.DESCRIPTOR.serialized_pb).message_type[0]
        messages[message.name] = message
    return messages, enums


def type_name(field):
    return field.type_name.removeprefix(".spark").removeprefix(".connect.").removeprefix(".google.protobuf.")


def oneof(message, field):
    in_oneof = field.HasField("oneof_index") and not field.proto3_optional
    return message.oneof_decl[field.oneof_index].name if in_oneof else None


def test_messages_have_the_clients_fields(ours, theirs):
    assert len(ours[0]) > 200
    for name, message in ours[0].items():
        if name.split(".")[0] == "Graph" or name.startswith("Delta"):  # of extensions
            continue
        original = theirs[0][name]
        fields = [f for f in message.field if not (f.name.startswith("sparkc_") and f.number >= OWN_FIELDS_FROM)]
        assert {f.name: f.number for f in fields} == {f.name: f.number for f in original.field}, name
        assert all(f.number < OWN_FIELDS_FROM for f in original.field) or len(fields) == len(message.field), name
        originals = {f.name: f for f in original.field}
        for field in fields:
            other, where = originals[field.name], f"{name}.{field.name}"
            assert (field.label, oneof(message, field)) == (other.label, oneof(original, other)), where
            if field.type == Field.TYPE_BYTES:
                assert other.type in LENGTH_DELIMITED, where
            else:
                assert (field.type, type_name(field)) == (other.type, type_name(other)), where
            if field.label == Field.LABEL_REPEATED and field.type not in LENGTH_DELIMITED:
                assert field.options.packed, where


def test_graph_messages_have_fields_of_graphframes(ours):
    """They omit some fields, and spell out the names of two methods for error messages."""
    spelled_out = {"mis": "maximal_independent_set", "rw_embeddings": "random_walk_embeddings"}
    pending, seen = [("Graph", graphframes_pb2.GraphFramesAPI.DESCRIPTOR)], set()
    while pending:
        name, original = pending.pop()
        seen.add(name)
        message = descriptor_pb2.DescriptorProto()
        original.CopyToProto(message)
        originals = {f.number: f for f in message.field}
        for field in ours[0][name].field:
            other, where = originals[field.number], f"{name}.{field.name}"
            assert (field.name, field.label) == (spelled_out.get(other.name, other.name), other.label), where
            assert field.type == other.type or {field.type, other.type} <= LENGTH_DELIMITED, where
            if field.type == other.type == Field.TYPE_MESSAGE:
                pending.append((type_name(field), original.fields_by_number[field.number].message_type))
    assert {name for name in ours[0] if name.startswith("Graph.")} - seen == {"Graph.Input"}


def test_delta_messages_have_fields_of_delta_spark(ours):
    """Some stand for several of the package's, and so have more fields."""
    pending, seen = (
        [(m.name, m) for m in (delta_proto.DeltaRelation.DESCRIPTOR, delta_proto.DeltaCommand.DESCRIPTOR)],
        set(),
    )
    while pending:
        name, original = pending.pop()
        for field in ours[0][name].field:
            if other := original.fields_by_number.get(field.number):
                seen.add((name, field.name))
                assert (field.name, field.type) == (other.name, other.type), name
                if field.type == Field.TYPE_MESSAGE and type_name(field).startswith("Delta"):
                    pending.append((type_name(field), other.message_type))
    assert seen == {(name, f.name) for name, m in ours[0].items() if name.startswith("Delta") for f in m.field}
    modes = {f"MODE_{v.name}": v.number for v in ours[1]["DeltaCommand.Create.Mode"].value}
    assert modes == dict(delta_proto.CreateDeltaTable.Mode.items())


def test_enums_have_the_clients_values(ours, theirs):
    assert len(ours[1]) > 10
    for name, enum in ours[1].items():
        if name.startswith("Delta"):
            continue
        assert {v.name: v.number for v in enum.value} == {v.name: v.number for v in theirs[1][name].value}, name
        assert enum.value[0].number == 0, f"{name}: proto2 takes the first value as the default"


def test_every_method_is_served():
    source = (ROOT / "roles/driver/connect/service/server.c").read_text()
    methods = proto.ExecutePlanRequest.DESCRIPTOR.file.services_by_name["SparkConnectService"].methods
    assert len(methods) == 12
    assert [m.name for m in methods if f"X({m.name}," not in source] == []
