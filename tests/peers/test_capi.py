#!/usr/bin/env python3
"""The C API from another program: libsparkc.so by ctypes, its Arrow streams read by pyarrow; and an application in C, built and submitted."""
import ctypes, datetime, decimal, os, subprocess, sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

BUILD = Path(os.environ["SC_BUILD"])
ROOT = Path(os.environ["SC_ROOT"])
PYTHON = BUILD / "venv/bin/python"


class Session:
    def __init__(self, **settings):
        self.lib = ctypes.CDLL(str(BUILD / "libsparkc.so"))
        for name in ("class", "sqlstate", "message"):
            f = getattr(self.lib, f"sparkc_error_{name}")
            f.restype, f.argtypes = ctypes.c_char_p, [ctypes.c_void_p]
        self.lib.sparkc_error_free.argtypes = [ctypes.c_void_p]
        self.lib.sparkc_open.restype = ctypes.c_void_p
        self.lib.sparkc_sql.restype = ctypes.c_bool
        self.lib.sparkc_sql.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_void_p, ctypes.c_void_p]
        self.lib.sparkc_close.argtypes = [ctypes.c_void_p]
        words = [w.encode() for kv in {"spark_ui_port": "0", **settings}.items() for w in (kv[0].replace("_", "."), kv[1])]
        self.error = ctypes.c_void_p()
        self.s = self.lib.sparkc_open((ctypes.c_char_p * (len(words) + 1))(*words, None), ctypes.byref(self.error))
        assert self.s, self.taken()

    def taken(self):
        """The error as (class, SQLSTATE, message)."""
        e = tuple(getattr(self.lib, f"sparkc_error_{n}")(self.error).decode() for n in ("class", "sqlstate", "message"))
        self.lib.sparkc_error_free(self.error)
        return e

    def sql(self, text):
        import pyarrow
        stream = (ctypes.c_byte * 64)()
        if not self.lib.sparkc_sql(self.s, text.encode(), stream, ctypes.byref(self.error)):
            return self.taken()
        reader = pyarrow.RecordBatchReader._import_from_c(ctypes.addressof(stream))
        table = reader.read_all()
        reader.close()
        return table


def types_and_nulls(s):
    t = s.sql("""SELECT * FROM VALUES
        (true, 1Y, 2S, 3, 4L, CAST(1.5 AS FLOAT), 2.5D, 12345.678, 'short', 'a string of more than twelve bytes', X'00ff', DATE '2024-02-29', TIMESTAMP '2024-01-02 03:04:05.678901'),
        (null, null, null, null, null, null, null, null, null, null, null, null, null) AS t(a,b,c,d,e,f,g,h,i,j,k,l,m)""")
    zone = datetime.timezone.utc
    wanted = (True, 1, 2, 3, 4, 1.5, 2.5, decimal.Decimal("12345.678"), "short", "a string of more than twelve bytes", b"\x00\xff",
              datetime.date(2024, 2, 29), datetime.datetime(2024, 1, 2, 3, 4, 5, 678901, zone))
    rows = [tuple(r.values()) for r in t.to_pylist()]
    assert rows == [wanted, (None,) * 13], rows
    t.validate(full=True)


def many_rows_in_order(s):
    t = s.sql("SELECT id, CAST(id AS STRING) AS s FROM range(300000)")
    assert t.column("id").to_pylist() == list(range(300000))
    assert t.column("s")[299999].as_py() == "299999"
    t.validate(full=True)


def errors_have_class_and_state(s):
    assert s.sql("SELECT * FROM nowhere")[:2] == ("TABLE_OR_VIEW_NOT_FOUND", "42P01")
    assert s.sql("SELECT 1; SELECT 2")[0] == "INVALID_ARGUMENT"
    assert s.sql("CREATE TEMP VIEW early AS SELECT 1; SELECT 2")[0] == "INVALID_ARGUMENT"
    assert s.sql("TABLE early")[0] == "TABLE_OR_VIEW_NOT_FOUND"
    assert s.sql("SELECT 1 AS one").to_pylist() == [{"one": 1}]


def an_application_is_built_and_submitted(s):
    app = BUILD / "examples/top_customers.so"
    app.parent.mkdir(exist_ok=True)
    subprocess.run(["gcc", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", f"-I{ROOT}/include", "-o", app, ROOT / "contrib/examples/top_customers.c"], check=True)
    r = subprocess.run([BUILD / "sparkc", "submit", "--master", "local[2]", app, BUILD / "tpch-0.1", "3"], capture_output=True, text=True, timeout=WAIT_S)
    assert r.returncode == 0 and len(r.stdout.splitlines()) == 3 and "orders" in r.stdout, r


def main():
    if not (BUILD / "venv/ready").exists():
        print("skip C API with pyarrow: no virtual environment (make test makes it)")
        return 0
    if Path(sys.prefix).resolve() != (BUILD / "venv").resolve():
        os.execv(PYTHON, [str(PYTHON), __file__])
    s, failed = Session(spark_master="local[2]", spark_sql_session_timeZone="UTC"), 0
    for test in (types_and_nulls, many_rows_in_order, errors_have_class_and_state, an_application_is_built_and_submitted):
        try:
            test(s)
            print(f"ok {test.__name__}")
        except AssertionError as e:
            failed += 1
            print(f"not ok {test.__name__}: {str(e)[:600]}")
    s.lib.sparkc_close(s.s)
    return bool(failed)


sys.exit(main())
