#!/usr/bin/env python3
"""A setting that has no effect warns once, however it is set; harmless ones stay quiet."""

import ctypes
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S, environment

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()

IGNORED = {
    "spark.authenticate": "true",
    "spark.delta.logStore.class": "org.example.LogStore",
    "spark.sql.catalog.spark_catalog": "org.example.Catalog",
    "spark.storage.decommission.fallbackStorage.path": "/fallback/",
    "spark.eventLog.logBlockUpdates.enabled": "TRUE",
    "spark.executor.heartbeatInterval": "3s",
    "spark.hadoop.fs.oss.accessKeySecret": "hunter2",
    "spark.sql.cbo.joinReorder.enabled": "true",
    "spark.sparkc.noSuchSetting": "1",
    "spark.sql.catalog.lake": "org.example.Catalog",
    "spark.sql.extensions": "org.example.Extensions",
    "spark.sql.legacy.replaceDatabricksSparkAvro.enabled": "false",
    "spark.sql.legacy.somethingOld": "true",
    "spark.ssl.ui.enabled": "true",
}
QUIET = {
    "x": "1",
    "spark.myapp.input": "/data",
    "spark.databricks.delta.autoCompact.enabled": "true",
    "spark.databricks.delta.streaming.allowSourceColumnDrop.ckpt_1": "always",
    "spark.databricks.delta.streaming.schemaTracking.enabled": "false",
    "spark.serializer": "org.apache.spark.serializer.KryoSerializer",
    "spark.sql.codegen.wholeStage": "false",
    "spark.sql.cbo.enabled": "true",
    "spark.sql.legacy.statisticalAggregate": "true",
    "spark.sql.legacy.doLooseUpcast": "false",
    "spark.sql.legacy.execution.pandas.groupedMap.assignColumnsByName": "true",
    "spark.executor.heartbeatInterval": "10000ms",
    "spark.sql.cbo.joinReorder.enabled": "FALSE",
    "spark.ssl.enabled": "false",
}
MISSPELLED = {
    "spark.sql.ansi.enable": "spark.sql.ansi.enabled",
    "spark.sql.ansi": "spark.sql.ansi.enabled",
    "spark.sql.casesensitive": "spark.sql.caseSensitive",
    "spark.sql.legacy.sizeOfNul": "spark.sql.legacy.sizeOfNull",
    "spark.sql.timeZone": "spark.sql.session.timeZone",
    "sprak.sql.shuffle.partitions": "spark.sql.shuffle.partitions",
}


def warnings(directory, *arguments, script="SELECT 1"):
    command = [BUILD / "sparkc", "sql", "-S", "--master", "local[1]", *arguments, "-e", script]
    done = subprocess.run(
        command, capture_output=True, text=True, timeout=WAIT_S, cwd=directory, env=environment(directory), check=True
    )
    return [line for line in done.stderr.splitlines() if line.startswith("WARN")]


def keys_of(lines):
    return sorted(re.search(r"The setting (\S+) ", line)[1] for line in lines)


def as_options(settings):
    return [word for key, value in settings.items() for word in ("--conf", f"{key}={value}")]


def options_warn_without_showing_values(directory):
    lines = warnings(directory, *as_options(IGNORED))
    assert keys_of(lines) == sorted(IGNORED), lines
    assert "hunter2" not in "".join(lines)
    assert all("is not implemented" in line for line in lines), lines


def a_properties_file_warns_unless_an_option_restores_the_default(directory):
    path = Path(directory) / "job.conf"
    path.write_text("spark.history.kerberos.enabled true\nspark.sql.cbo.joinReorder.enabled true\n")
    lines = warnings(directory, "--properties-file", path, "--conf", "spark.sql.cbo.joinReorder.enabled=false")
    assert keys_of(lines) == ["spark.history.kerberos.enabled"], lines


def set_warns_once(directory):
    key = "spark.sql.streaming.continuous.epochBacklogQueueSize"
    script = f"SET {key}=5; SET {key}=6; SET spark.sql.legacy.somethingOld=true"
    lines = warnings(directory, script=script)
    assert keys_of(lines) == ["spark.sql.legacy.somethingOld", key], lines


def defaults_and_harmless_keys_stay_quiet(directory):
    assert warnings(directory, *as_options(QUIET), script="SET y=2; SET hivevar:day=monday") == []


def a_misspelling_names_the_intended_key(directory):
    lines = warnings(directory, script=";".join(f"SET {key}=false" for key in MISSPELLED))
    assert dict(re.search(r"setting (\S+) .* mean (\S+)\?", line).groups() for line in lines) == MISSPELLED, lines


def a_warning_names_what_to_do_instead(directory):
    settings = {"spark.ssl.enabled": "true", "spark.hadoop.hive.metastore.filter.hook": "a.B"}
    text = "".join(warnings(directory, *as_options(settings)))
    assert "spark.sparkc.ui.tls.certificateFile" in text and "docs/metastore.md" in text, text


def the_c_api_returns_the_warning(directory):
    library = ctypes.CDLL(str(BUILD / "libsparkc.so"))
    library.sparkc_open.restype = ctypes.c_void_p
    library.sparkc_next_warning.restype = ctypes.c_char_p
    settings = {"spark.ui.enabled": "false", "spark.local.dir": directory, "spark.sql.cbo.joinReorder.enabled": "true"}
    words = [word.encode() for pair in settings.items() for word in pair]
    error = ctypes.c_void_p()
    session = ctypes.c_void_p(library.sparkc_open((ctypes.c_char_p * (len(words) + 1))(*words), ctypes.byref(error)))
    assert session
    lines = [line.decode() for line in iter(lambda: library.sparkc_next_warning(session), None)]
    library.sparkc_close(session)
    assert keys_of(lines) == ["spark.sql.cbo.joinReorder.enabled"], lines


def main():
    failed = False
    for test in (
        options_warn_without_showing_values,
        a_properties_file_warns_unless_an_option_restores_the_default,
        set_warns_once,
        defaults_and_harmless_keys_stay_quiet,
        a_misspelling_names_the_intended_key,
        a_warning_names_what_to_do_instead,
        the_c_api_returns_the_warning,
    ):
        with tempfile.TemporaryDirectory() as directory:
            try:
                test(directory)
                print(f"ok {test.__name__}")
            except (AssertionError, subprocess.CalledProcessError) as error:
                print(f"not ok {test.__name__}: {error}")
                failed = True
    return failed


if __name__ == "__main__":
    sys.exit(main())
