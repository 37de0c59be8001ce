#!/usr/bin/env python3
"""Every type that the C API exports, in every form of vector, passes pyarrow's full validation and keeps its values."""

import contextlib
import ctypes
import sys

from peers import BUILD, need
from script import expect, report

pa, pc = need("Arrow export", "pyarrow", "pyarrow.compute")

VALUES = {
    "BOOLEAN": "true",
    **dict.fromkeys(["TINYINT", "SMALLINT", "INT", "BIGINT", "FLOAT", "DOUBLE"], "-7"),
    **dict.fromkeys(["DECIMAL(5,2)", "DECIMAL(18,0)", "DECIMAL(38,10)"], "-7"),
    **dict.fromkeys(["STRING", "STRING COLLATE UTF8_LCASE", "BINARY"], "'more than twelve bytes'"),
    "VARCHAR(9)": "'short'",
    **dict.fromkeys(["DATE", "TIMESTAMP", "TIMESTAMP_NTZ"], "'1960-02-29 01:02:03.456'"),
    "TIME": "'01:02:03.456'",
    "INTERVAL DAY TO SECOND": "INTERVAL -3 HOURS",
    "VOID": "NULL",
    "ARRAY<STRING>": "array('a', NULL)",
    "ARRAY<ARRAY<BINARY>>": "array(NULL, array(), array(NULL))",
    "MAP<STRING, STRING>": "map('k', NULL)",
    "STRUCT<s: STRING, l: ARRAY<STRING>, m: MAP<INT, BINARY>>": "struct(NULL, NULL, NULL)",
}


@contextlib.contextmanager
def session(directory):
    """Yields a function from SQL to a validated table."""
    lib = ctypes.CDLL(str(BUILD / "libsparkc.so"))
    lib.sparkc_open.restype = ctypes.c_void_p
    lib.sparkc_sql.restype = ctypes.c_bool
    lib.sparkc_error_message.restype = ctypes.c_char_p
    settings = [b"spark.master", b"local[1]", b"spark.sql.warehouse.dir", bytes(directory)]
    settings += [b"spark.sql.timeType.enabled", b"true", None]
    failure = ctypes.c_void_p()
    handle = ctypes.c_void_p(lib.sparkc_open((ctypes.c_char_p * len(settings))(*settings), ctypes.byref(failure)))
    assert handle, lib.sparkc_error_message(failure)

    def sql(text):
        stream = (ctypes.c_void_p * 5)()
        assert lib.sparkc_sql(handle, text.encode(), stream, ctypes.byref(failure)), lib.sparkc_error_message(failure)
        try:
            with pa.RecordBatchReader._import_from_c(ctypes.addressof(stream)) as reader:
                table = reader.read_all()
            table.validate(full=True)
        except pa.ArrowException as e:
            raise AssertionError(f"{text}: {e}") from e
        return table

    try:
        yield sql
    finally:
        lib.sparkc_close(handle)


def every_type_in_every_form(directory):
    with session(directory) as sql:

        def column(query):
            return sql(query).column(0).to_pylist()

        for sql_type, source in VALUES.items():
            value, null = f"CAST({source} AS {sql_type})", f"CAST(NULL AS {sql_type})"
            (x,) = column(f"SELECT {value}")
            assert x is not None or sql_type == "VOID"
            flat = f"SELECT IF(id % 3 = 0, {null}, {value}) c, id FROM range(99)"
            mixed = [None, x, x] * 33
            expect(column(f"SELECT {value} FROM range(70)"), [x] * 70)
            expect(column(f"SELECT {null} FROM range(70)"), [None] * 70)
            expect(column(flat), mixed)
            expect(column(f"{flat} WHERE id % 2 = 1"), mixed[1::2])
            expect(column(f"{flat} WHERE id < 0"), [])
            expect(column(f"SELECT c FROM range(3) a LEFT JOIN ({flat}) b ON a.id = b.id + 100"), [None] * 3)
            expect(column(f"SELECT array({null}, {value}) FROM range(2)"), [[None, x]] * 2)
            expect(column(f"SELECT named_struct('a', {null}, 'b', id) FROM range(1)"), [{"a": None, "b": 0}])
            expect(column(f"SELECT map(id, {null}) FROM range(2)"), [[(0, None)], [(1, None)]])
            # Read from Parquet, strings are dictionary codes, and a column that the file lacks is a constant.
            sql(f"INSERT OVERWRITE DIRECTORY '{directory}/t' USING parquet {flat}")
            if sql_type != "VOID":
                declared = f"c {sql_type}, missing {sql_type}".replace("VARCHAR(9)", "STRING")
                sql(f"CREATE OR REPLACE TEMP VIEW v ({declared}) USING parquet OPTIONS (path '{directory}/t')")
                expect(sql("SELECT * FROM v").to_pydict(), {"c": mixed, "missing": [None] * 99})


def other_types(directory):
    with session(directory) as sql:
        months = sql("SELECT INTERVAL 2 YEARS a, CAST(NULL AS INTERVAL MONTH) b, struct() c, map() d FROM range(3)")
        expect((months.num_rows, [str(t) for t in months.schema.types[:2]]), (3, ["month_interval"] * 2))


def invalid_utf8_is_replaced_in_strings_only(directory):
    with session(directory) as sql:
        table = sql("SELECT string(b) s, b FROM VALUES (X'61FF'), (X'FFFFFFFFFFC3A9'), (X'C3A9') t(b)")
        expect(table["s"].to_pylist(), ["a\ufffd", "\ufffd" * 5 + "é", "é"])
        expect(table["b"][0].as_py(), b"a\xff")


def time_zones_have_names_that_arrow_knows(directory):
    zones = {"GMT+8": "+08:00", "UTC-3": "-03:00", "+5": "+05:00", "-0330": "-03:30", "Z": "UTC", "EST": "-05:00"}
    zones |= {"PST": "America/Los_Angeles", "Etc/GMT+8": "Etc/GMT+8", "Asia/Kolkata": "Asia/Kolkata"}
    with session(directory) as sql:
        for zone, name in zones.items():
            sql(f"SET TIME ZONE '{zone}'")
            table = sql("SELECT t, array(t) l FROM (SELECT TIMESTAMP '2024-06-01 09:00:00' t)")
            expect((table["t"].type.tz, table["l"].type.value_type.tz), (name, name))
            expect(pc.hour(table["t"]).to_pylist(), [9])
        sql("SET TIME ZONE '+01:02:03'")
        expect(str(sql("SELECT TIMESTAMP '2024-06-01 09:02:03'")[0][0].as_py()), "2024-06-01 08:00:00+00:00")


sys.exit(
    report(
        every_type_in_every_form,
        other_types,
        invalid_utf8_is_replaced_in_strings_only,
        time_zones_have_names_that_arrow_knows,
    )
)
