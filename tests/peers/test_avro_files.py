#!/usr/bin/env python3
"""Avro files: calendars, schemas that changed over time, and codecs."""

import json
import lzma
import sys

from script import error, expect, report, rows, view

AVRO = "spark.sql.avro."
SYNC = bytes(range(16))
DAY_US = 86_400_000_000
JULIAN_1200 = -281230  # days since 1970 of 1200-01-01 in the Julian calendar, which is 1200-01-08 in the Gregorian


def long(n):
    n, out = (n << 1) ^ (n >> 63), b""
    while n > 127:
        n, out = n >> 7, out + bytes([n & 127 | 128])
    return out + bytes([n])


def sized(data):
    return long(len(data)) + data


def container(fields, block, metadata):
    """A file of one record."""
    schema = {"type": "record", "name": "r", "fields": [{"name": k, "type": v} for k, v in fields.items()]}
    entries = {"avro.schema": json.dumps(schema), **metadata}
    header = long(len(entries)) + b"".join(sized(k.encode()) + sized(v.encode()) for k, v in entries.items()) + long(0)
    return b"Obj\1" + header + SYNC + long(1) + sized(block) + SYNC


def write(path, query, options=""):
    return f"INSERT OVERWRITE DIRECTORY '{path}' USING avro {options} {query}"


def calendar_comes_from_the_header_or_the_mode(directory):
    fields = {
        "days": {"type": "array", "items": ["null", {"type": "int", "logicalType": "date"}]},
        "ltz": {"type": "long", "logicalType": "timestamp-millis"},
        "ntz": {"type": "long", "logicalType": "local-timestamp-micros"},
    }
    block = long(2) + long(0) + long(1) + long(JULIAN_1200) + long(0)
    block += long(JULIAN_1200 * DAY_US // 1000) + long(JULIAN_1200 * DAY_US)
    query = "SELECT day(days[1]), day(ltz), day(ntz) FROM v"
    rebased, unchanged = ["1\t1\t8"], ["8\t8\t8"]
    version, mode = "org.apache.spark.version", AVRO + "datetimeRebaseModeInRead"
    for metadata, settings, options, wanted in (
        ({version: "2.4.8"}, {}, "", rebased),
        ({version: "3.5.0"}, {mode: "LEGACY"}, "", unchanged),
        ({version: "3.5.0", "org.apache.spark.legacyDateTime": ""}, {mode: "EXCEPTION"}, "", rebased),
        ({}, {mode: "LEGACY"}, "", rebased),
        ({}, {mode: "EXCEPTION"}, ", datetimeRebaseMode 'LEGACY'", rebased),
        ({}, {"spark.sql.parquet.datetimeRebaseModeInRead": "LEGACY"}, "", unchanged),
    ):
        (directory / "t.avro").write_bytes(container(fields, block, metadata))
        expect(rows(directory, view("t.avro", "", options, "avro"), query, settings=settings), wanted)
    assert mode in error(directory, "SELECT * FROM avro.`t.avro`", settings={mode: "EXCEPTION"})


def from_avro_takes_the_rebase_mode(directory):
    schema = json.dumps({"type": "int", "logicalType": "date"})

    def read(mode):
        return f"from_avro(X'{long(JULIAN_1200).hex()}', '{schema}', map('datetimeRebaseMode', '{mode}'))"

    expect(rows(directory, f"SELECT {read('LEGACY')}, {read('CORRECTED')}"), ["1200-01-01\t1200-01-08"])
    assert "READ_ANCIENT_DATETIME" in error(directory, f"SELECT {read('EXCEPTION')}")


def the_functions_take_the_rebase_settings(directory):
    schema = json.dumps({"type": "int", "logicalType": "date"})
    julian = long(JULIAN_1200).hex().upper()
    read, write_mode = AVRO + "datetimeRebaseModeInRead", AVRO + "datetimeRebaseModeInWrite"
    overridden = f"from_avro(X'{julian}', '{schema}', map('datetimeRebaseMode', 'CORRECTED'))"
    query = f"SELECT from_avro(X'{julian}', '{schema}', map()), {overridden}"
    expect(rows(directory, query, settings={read: "LEGACY"}), ["1200-01-01\t1200-01-08"])
    assert "READ_ANCIENT_DATETIME" in error(directory, query, settings={read: "EXCEPTION"})
    query = f"SELECT hex(to_avro(DATE '1200-01-01')), hex(to_avro(DATE '1200-01-01', '{schema}'))"
    expect(rows(directory, query, settings={write_mode: "LEGACY"}), [f"{julian}\t{julian}"])
    assert julian not in rows(directory, query)[0]
    assert "WRITE_ANCIENT_DATETIME" in error(directory, query, settings={write_mode: "EXCEPTION"})


def incompatible_types_need_the_legacy_setting(directory):
    values = "13.1235678901 d, INTERVAL '2 00:00:01' DAY TO SECOND dt, INTERVAL '1-2' YEAR TO MONTH ym"
    rows(directory, write("t", f"SELECT {values}, DATE '1970-01-05' da, TIMESTAMP '1970-01-01 00:00:05' ts"))
    allow = {"spark.sql.legacy.avro.allowIncompatibleSchema": "true"}
    for column, wanted in (
        ("d DECIMAL(5,3)", "13.124"),
        ("d DECIMAL(4,3)", "NULL"),
        ("dt TIMESTAMP", "1975-06-24 00:16:40"),
        ("dt TIMESTAMP_NTZ", "1975-06-24 00:16:40"),
        ("dt DATE", "1975-06-24"),
        ("ym DATE", "1970-01-15"),
        ("da INTERVAL YEAR TO MONTH", "0-4"),
        ("ts INTERVAL DAY TO SECOND", "0 00:00:05.000000000"),
    ):
        statements = view("t", column, "", "avro"), "SELECT * FROM v"
        expect(rows(directory, *statements, settings=allow), [wanted])
        assert "where the query expects" in error(directory, *statements)


def writing_the_old_calendar(directory):
    mode = AVRO + "datetimeRebaseModeInWrite"
    insert = write("t", "SELECT DATE '1200-01-01' d, array(TIMESTAMP '1200-01-01 03:00:00') t")
    read = "SELECT d, t[0] FROM avro.t"
    paris = {"spark.sql.session.timeZone": "Europe/Paris"}
    expect(rows(directory, insert, read, settings=paris | {mode: "LEGACY"}), ["1200-01-01\t1200-01-01 03:00:00"])
    expect(rows(directory, read), ["1200-01-01\t1200-01-01 02:50:39"])  # the header has the writer's zone
    expect(rows(directory, view("t", "d INT", source="avro"), "SELECT * FROM v"), [str(JULIAN_1200)])
    assert mode in error(directory, insert, settings={mode: "EXCEPTION"})
    strict = {AVRO + "datetimeRebaseModeInRead": "EXCEPTION"}
    expect(rows(directory, insert, read, settings=strict), ["1200-01-01\t1200-01-01 03:00:00"])


def nested_fields_come_and_go(directory):
    old = "SELECT array(map('k', named_struct('gone', 'x', 'n', 1, 'd', -1.5, 'f', 0.5F))) a"
    new = "SELECT array(map('k', named_struct('added', array(2), 'N', 2L))) a"
    rows(directory, write("t/p=1", old), write("t/p=2", new))
    declared = "a ARRAY<MAP<STRING, STRUCT<n: BIGINT, added: ARRAY<INT>, d: DECIMAL(25,3), f: DOUBLE>>>, p INT"
    expect(
        rows(directory, view("t", declared, source="avro"), "SELECT a[0].k FROM v ORDER BY p"),
        ['{"n":1,"added":null,"d":-1.500,"f":0.5}', '{"n":2,"added":[2],"d":null,"f":null}'],
    )
    for field in ("n: STRING", "d: DECIMAL(2,2)", "gone: ARRAY<INT>"):
        wrong = view("t/p=1", f"a ARRAY<MAP<STRING, STRUCT<{field}>>>", source="avro")
        assert "where the query expects" in error(directory, wrong, "SELECT * FROM v")


def xz(directory):
    block = lzma.compress(sized(b"ab" * 100_000))
    (directory / "t.avro").write_bytes(container({"s": "string"}, block, {"avro.codec": "xz"}))
    expect(rows(directory, "SELECT s = repeat('ab', 100000) FROM avro.`t.avro`"), ["true"])
    (directory / "t.avro").write_bytes(container({"s": "string"}, block[:-9], {"avro.codec": "xz"}))
    assert "cannot be decompressed" in error(directory, "SELECT * FROM avro.`t.avro`")
    rows(directory, write("own", "SELECT 'hello' s", "OPTIONS (compression 'xz')"))
    (path,) = directory.glob("own/*.xz.avro")
    data = path.read_bytes()
    expect(lzma.decompress(data[data.index(b"\xfd7zXZ") : -len(SYNC)]), sized(b"hello"))


def compression_levels(directory):
    insert = write("t", "SELECT id, concat('row ', id * id % 1009, ' of ', id % 13) s FROM range(20000)")
    for codec, high in (("deflate", 9), ("xz", 9), ("zstandard", 15)):
        sizes = []
        for level in (1, high):
            settings = {AVRO + "compression.codec": codec, f"{AVRO}{codec}.level": level}
            expect(rows(directory, insert, "SELECT sum(id) FROM avro.t", settings=settings), ["199990000"])
            sizes.append(sum(path.stat().st_size for path in directory.glob("t/*.avro")))
        assert sizes[1] < sizes[0], (codec, sizes)
    assert "xz.level" in error(directory, insert, settings={AVRO + "compression.codec": "xz", AVRO + "xz.level": 10})


sys.exit(
    report(
        calendar_comes_from_the_header_or_the_mode,
        from_avro_takes_the_rebase_mode,
        the_functions_take_the_rebase_settings,
        incompatible_types_need_the_legacy_setting,
        writing_the_old_calendar,
        nested_fields_come_and_go,
        xz,
        compression_levels,
    )
)
