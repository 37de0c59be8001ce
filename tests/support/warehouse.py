"""A temporary warehouse, and applications on it: as commands, or inside the test's process through the C API."""

import ctypes
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import WAIT_S, usual_master

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
try:
    import pyarrow
except ImportError:
    if sys.executable == str(BUILD / "venv/bin/python"):
        raise
    os.execv(BUILD / "venv/bin/python", [BUILD / "venv/bin/python", *sys.argv])


class Warehouse:
    def __init__(self, root=None):
        self.temporary = None if root else tempfile.TemporaryDirectory(prefix="sc-warehouse-")
        self.root = Path(root or self.temporary.name)
        self.catalog = "hive"
        self.processes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()
        self.temporary.cleanup()

    def settings(self):
        return {
            "spark.master": usual_master(2),
            "spark.ui.enabled": "false",
            "spark.local.dir": str(self.root),
            "spark.sql.catalogImplementation": self.catalog,
            "spark.sql.warehouse.dir": f"{self.root}/warehouse",
        }

    def start(self, sql, wrapper=()):
        options = [f"--conf={key}={value}" for key, value in self.settings().items()]
        command = [*wrapper, BUILD / "sparkc", "sql", "-S", *options, "-e", sql]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        self.processes.append(subprocess.Popen(command, cwd=self.root, text=True, **pipes))
        return self.processes[-1]

    @staticmethod
    def outcome(process):
        """The error class, or the rows as "1,a;2,b"."""
        out, err = process.communicate(timeout=WAIT_S)
        if process.returncode:
            return next(iter(re.findall(r"^\[([\w.]+)\]", err, re.M)), err)
        return ";".join(out.splitlines()).replace("\t", ",")

    def run(self, sql):
        process = self.start(sql)
        outcome = self.outcome(process)
        assert process.returncode == 0, f"{sql}: {outcome}"
        return outcome

    def staging(self):
        return sorted(self.root.rglob("_temporary-*"))


class Application:
    def __init__(self, warehouse):
        self.lib = ctypes.CDLL(str(BUILD / "libsparkc.so"))
        self.lib.sparkc_open.restype = ctypes.c_void_p
        self.lib.sparkc_sql.restype = ctypes.c_bool
        self.lib.sparkc_error_class.restype = self.lib.sparkc_next_warning.restype = ctypes.c_char_p
        words = [word.encode() for pair in warehouse.settings().items() for word in pair]
        self.session = ctypes.c_void_p(self.lib.sparkc_open((ctypes.c_char_p * (len(words) + 1))(*words), None))
        assert self.session.value, "the session does not open"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.lib.sparkc_close(self.session)

    def sql(self, statement):
        """The error class, or the rows as tuples."""
        stream, error = (ctypes.c_void_p * 5)(), ctypes.c_void_p()
        if not self.lib.sparkc_sql(self.session, statement.encode(), stream, ctypes.byref(error)):
            name = self.lib.sparkc_error_class(error).decode()
            self.lib.sparkc_error_free(error)
            return name
        with pyarrow.RecordBatchReader._import_from_c(ctypes.addressof(stream)) as reader:
            return [tuple(row.values()) for row in reader.read_all().to_pylist()]

    def warnings(self):
        return [text.decode() for text in iter(lambda: self.lib.sparkc_next_warning(self.session), None)]
