"""Pytest modules are forked from a runner that has imported PySpark, which takes longer than most of their tests."""

import atexit
import gc
import importlib
import multiprocessing
import os
import sys
import tempfile
import traceback

from support.harness import environment

PRELOADED = ("pytest", "pandas", "pyarrow.parquet", "pyspark.sql.connect.session", "pyspark.sql.functions")


def preload(python):
    """Starts this process again with that Python, if it has another."""
    if sys.executable != str(python):
        os.execve(python, [python, *sys.argv], environment(os.devnull))  # libraries read it when they are imported
    gc.disable()
    for name in PRELOADED:
        importlib.import_module(name)
    gc.freeze()  # so that collections leave these pages shared
    gc.enable()


def run_pytest(arguments, env):
    """The rest of a forked process's life."""
    status = 1
    try:
        os.environ.clear()
        os.environ.update(env)
        del sys.modules["support"], sys.modules["support.harness"]  # it has read the runner's environment
        tempfile.tempdir = None
        multiprocessing.current_process().daemon = False  # tests may have children
        sys.stdout.reconfigure(write_through=True)
        status = int(importlib.import_module("pytest").main(arguments))
        atexit._run_exitfuncs()
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        os._exit(status)
