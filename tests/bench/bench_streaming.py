"""Streaming queries on a Kafka broker, in sparkc and Spark. streaming_jobs.py is the program that they run.

usage: bench_streaming.py SPARKC SCALE RUNS ENGINE,… [PART,…]
ENGINE: sparkc spark. PART: throughput latency idle recovery; and, only when named and only in sparkc, endurance.
"""

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import Any

import pyspark
from streaming_jobs import CORES, PARTITIONS

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "external"))
import kafka_broker

BIN = Path(sys.executable).parent
ENGINES = ("sparkc", "spark")
PARTS = ("throughput", "latency", "idle", "recovery")
PROGRAM_DEADLINE_S = 3600
BROKER = {"num.partitions": PARTITIONS, "log.message.timestamp.type": "LogAppendTime"}
SPARK = {
    "spark.ui.enabled": "false",
    "spark.driver.bindAddress": "127.0.0.1",
    "spark.log.level": "ERROR",
    # The default manager starts several processes for each local file.
    "spark.sql.streaming.checkpointFileManagerClass": (
        "org.apache.spark.sql.execution.streaming.checkpointing.FileSystemBasedCheckpointFileManager"
    ),
}

Figures = dict[str, float]


def submit_command(engine: str, binary: str) -> list[str]:
    options = ["--master", f"local[{CORES}]", "--driver-memory", "8g"]
    if engine == "sparkc":
        return [binary, "submit", *options]
    options += ["--driver-class-path", kafka_broker.spark_connector(pyspark.__version__)]
    return [str(BIN / "spark-submit"), *options, *(word for k, v in SPARK.items() for word in ("--conf", f"{k}={v}"))]


def kill(program: subprocess.Popen[str]) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(program.pid, signal.SIGKILL)


def run_program(command: list[str], directory: Path) -> Figures:
    """The program finds the engine's processes from the leader of its session."""
    env = os.environ | {"PYSPARK_PYTHON": sys.executable, "SPARK_LOCAL_IP": "127.0.0.1"}
    env["PATH"] = f"{BIN}:{env['PATH']}"
    figures = {}
    directory.mkdir(exist_ok=True)
    with tempfile.TemporaryFile("w+") as log:
        options: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": log, "text": True, "start_new_session": True}
        with subprocess.Popen(command, cwd=directory, env=env, **options) as program:
            deadline = threading.Timer(PROGRAM_DEADLINE_S, kill, [program])
            deadline.start()
            try:
                for line in program.stdout or ():
                    if line.startswith('{"figure"'):
                        figure = json.loads(line)
                        figures[figure["figure"]] = figure["value"]
                        print(f"{directory.name}, {figure['figure']}: {figure['value']:.1f}", file=sys.stderr)
                    else:
                        print(line, end="", flush=True)
                program.wait()
            finally:
                deadline.cancel()
                kill(program)
        if program.returncode:
            log.seek(0)
            sys.exit(f"{directory.name} failed:\n{log.read()[-3000:]}")
    return figures


def processes_of(engine: str, parts: list[str]) -> list[list[str]]:
    """The steps of each process. A recovery starts in a new one, which has nothing in memory."""
    first = [part for part in parts if part not in ("recovery", "endurance")]
    later = [["endurance"]] if "endurance" in parts and engine == "sparkc" else []
    steps = [[*first, "keys"], ["recovery"]] if "recovery" in parts else [first]
    return [each for each in steps + later if each]


def print_table(results: dict[str, Figures]) -> None:
    print(f"{'':46}" + "".join(f"{engine:>10}" for engine in results) + f"{'ratio':>8}" * (len(results) > 1))
    for name in next(iter(results.values())):
        values = [figures[name] for figures in results.values()]
        line = f"{name:46}" + "".join(f"{value:10.1f}" for value in values)
        if len(values) > 1 and all(values):
            line += f"{values[0] / values[1] if name.endswith('/s') else values[1] / values[0]:8.1f}"
        print(line)


def main(binary: str, scale: str, runs: str, engine_names: str, part_names: str = "") -> None:
    binary = os.path.abspath(binary)
    engines = [engine for engine in ENGINES if engine in engine_names.split(",")]
    parts = part_names.split(",") if part_names else list(PARTS)
    if not engines or not set(parts) <= {*PARTS, "endurance"}:
        sys.exit(__doc__)
    results: dict[str, Figures] = {engine: {} for engine in engines}
    # Beside the binary, since /tmp may not be a disk.
    with tempfile.TemporaryDirectory(dir=Path(binary).parent) as scratch, contextlib.ExitStack() as stack:
        address = "unused"
        if parts != ["endurance"]:
            address = stack.enter_context(kafka_broker.broker(BROKER)).addresses["PLAINTEXT"]

        def run(engine: str, steps: list[str]) -> Figures:
            directory = Path(scratch, engine)
            arguments = [str(HERE / "streaming_jobs.py"), address, str(directory), scale, runs, *steps]
            return run_program(submit_command(engine, binary) + arguments, directory)

        if "throughput" in parts:
            run("sparkc", ["events"])
            os.sync()  # or the first checkpoints would wait for the broker's log
        for engine in engines:
            for steps in processes_of(engine, parts):
                results[engine] |= run(engine, steps)
    if any(results.values()):
        print_table(results)


if __name__ == "__main__":
    main(*sys.argv[1:])
