"""A task of the real Airflow, for the checks of the cluster managers."""

import json
import subprocess
import tempfile
from pathlib import Path

from harness import WAIT_S, until
from servers import BUILD


class Task:
    """`arguments` are those of SparkSubmitOperator; `extra` has the connection's further fields."""

    def __init__(self, directory, env, master, extra=None, **arguments):
        home = Path(tempfile.mkdtemp(prefix="airflow-", dir=directory))
        (home / "spark-submit").symlink_to(BUILD / "sparkc")
        connection = {"conn_type": "spark", "host": master, "extra": extra or {}}
        own = {"AIRFLOW_HOME": str(home), "PATH": f"{home}:{env['PATH']}", "PYTHONUNBUFFERED": "1"}
        own["AIRFLOW__KUBERNETES_EXECUTOR__IN_CLUSTER"] = "False"
        command = [BUILD / "airflow-venv/bin/python", Path(__file__).parent / "airflow/task.py", json.dumps(connection)]
        self.path = home / "log"
        with self.path.open("w") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            env = {k: v for k, v in (env | own).items() if k != "PYTHONPATH"}
            self.process = subprocess.Popen(
                [*command, json.dumps(arguments, default=str)], env=env, cwd=directory, **streams
            )

    def log(self):
        return self.path.read_text(errors="replace")

    def until(self, what, check):
        def holds():
            has_ended = self.process.poll() is not None
            result = check()
            assert result or not has_ended, f"it ended before {what}:\n{self.log()[-3000:]}"
            return result

        return until(lambda: f"{what}:\n{self.log()[-3000:]}", holds, 0.2)

    def says(self, text):
        self.until(repr(text), lambda: text in self.log())

    def ends(self, outcome):
        self.says("\ntask ")
        self.process.wait(WAIT_S)
        assert self.log().endswith(f"task {outcome}\n"), self.log()[-3000:]
        return self.log()

    def kill(self):
        self.process.terminate()
        self.ends("killed")
