"""Runs a suite on sparkc or on Spark, in a fresh copy of its source package."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import check_versions
import kafka_broker
import servers
from harness import WAIT_S, environment

HERE = Path(__file__).resolve().parent
LOGS = servers.BUILD / "projects"
KAFKA_PORT = 9092
DEADLINE_S = int(os.environ.get("SC_TEST_DEADLINE", 1200))


def settings_of_spark(suite, directory):
    settings = {
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        "spark.driver.memory": "2g",
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:ReservedCodeCacheSize=256m",
    }
    if suite.delta:
        # The suite names Delta Lake in spark.jars.packages, which Ivy has to find without a network.
        class_path = check_versions.delta_jars() if suite.is_spark_3 else servers.delta_class_path()
        jar = next(jar for jar in class_path.split(":") if Path(jar).name.startswith("delta-spark"))
        (directory / "ivy.xml").write_text(
            '<ivysettings><settings defaultResolver="r"/><resolvers>'
            f'<filesystem name="r"><artifact pattern="{jar}"/></filesystem></resolvers></ivysettings>'
        )
        settings["spark.jars.ivySettings"] = directory / "ivy.xml"
        settings["spark.driver.extraClassPath"] = class_path
        settings["spark.databricks.delta.snapshotPartitions"] = 1
    if suite.kafka:
        settings["spark.driver.extraClassPath"] += ":" + kafka_broker.spark_connector(
            servers.DELTA_PYSPARK.split("==")[1]
        )
    return settings


def with_private(directories, command):
    mounts = "".join(f"mkdir -p {path} && mount -t tmpfs none {path} && " for path in directories)
    return ["unshare", "--mount", "sh", "-c", f'{mounts}exec "$@"', "sh", *command] if directories else command


def run(suite, engine, paths=(), wanted=()):
    """Returns each test's outcome. `paths` replace the suite's; `wanted` narrows them to these tests and files."""
    if len(socket.if_nameindex()) > 1:
        sys.exit("the suites name hosts of the internet: run them with tests/run.py --no-network")
    LOGS.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="sc-") as name, (LOGS / f"{suite.name}-{engine}.log").open("w") as log:
        directory = Path(name)
        subprocess.run(["tar", "-xf", suite.archive(), "-C", directory], check=True, timeout=WAIT_S)
        (root,) = directory.iterdir()
        (directory / "wanted.json").write_text(json.dumps(list(wanted)))
        python = servers.BUILD / f"projects{35 if suite.is_spark_3 else ''}-venv/bin/python"
        settings = dict(suite.settings)
        env = (
            environment(directory)
            | dict(suite.variables)
            | {"SC_OUTCOMES": name, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        )
        env |= {"PYSPARK_PYTHON": str(python), "SPARK_LOCAL_IP": "127.0.0.1", "TZ": "UTC", "PYTHONHASHSEED": "0"}
        imports = [root / suite.source, HERE / "plugin"]
        command = [python, "-m", "pytest", "-q", "-ra", "--tb=short", "--durations=10", f"--timeout={WAIT_S}"]
        command += [f"-p{plugin}" for plugin in ("sc_outcomes", "timeout", "hypothesispytest", *suite.plugins)]
        command += ["--hypothesis-seed=0", *suite.options, *(paths or suite.paths)]
        if engine == "sparkc":
            imports.append(servers.ROOT / "contrib/python")
            command += ["-psparkc.pytest_plugin", "--sparkc"]
            env["SPARKC_BINARY"] = str(servers.BUILD / "sparkc")
        else:
            settings |= settings_of_spark(suite, directory)
        if settings:
            (directory / "spark-defaults.conf").write_text(
                "".join(f"{key} {value}\n" for key, value in settings.items())
            )
            env["SPARK_CONF_DIR"] = name
        env["PYTHONPATH"] = os.pathsep.join(map(str, imports))
        with kafka_broker.broker(plain_port=KAFKA_PORT) if suite.kafka else contextlib.nullcontext():
            command = with_private(suite.private, command)
            status = subprocess.run(command, cwd=root, env=env, stdout=log, stderr=log, timeout=DEADLINE_S).returncode
        if status not in (0, 1) or not (directory / "outcomes.jsonl").exists():
            sys.exit(f"not ok {suite.name}: pytest ended with status {status}; see {log.name}")
        return dict(map(json.loads, (directory / "outcomes.jsonl").read_text().splitlines()))
