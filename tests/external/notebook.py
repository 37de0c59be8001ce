"""Runs cells in a Jupyter kernel, and fails if the traceback of a mistake or an interrupt is long."""

import time

from jupyter_client.manager import start_new_kernel

WAIT_S = 120
LINES_MAX = 16

manager, client = start_new_kernel(startup_timeout=WAIT_S)


def traceback_of(code, interrupts=False):
    client.execute(code, stop_on_error=False)
    if interrupts:
        while client.get_iopub_msg(timeout=WAIT_S)["content"].get("text") != "running\n":
            pass
        time.sleep(1)
        manager.interrupt_kernel()
    return "\n".join(client.get_shell_msg(timeout=WAIT_S)["content"].get("traceback", ()))


try:
    start = "import sparkc; sparkc.install(); import pyspark; spark = pyspark.sql.SparkSession.builder.getOrCreate()"
    assert not (text := traceback_of(start)), text
    endless = "df = spark.range(10**15).selectExpr('max(hash(id))'); print('running', flush=True)\ndf.collect()"
    for word, text in (
        ("UNRESOLVED_COLUMN", traceback_of("spark.range(1).select('nope')")),
        ("KeyboardInterrupt", traceback_of(endless, interrupts=True)),
    ):
        print(f"{word}: {len(text.splitlines())} lines")
        assert word in text and len(text.splitlines()) <= LINES_MAX, text
    assert not (text := traceback_of("assert spark.range(3).count() == 3")), text
finally:
    manager.shutdown_kernel()
