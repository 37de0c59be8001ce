"""What a case works with: a namespace of its own, and sparkc with only the rights of packaging/kubernetes/rbac.yaml."""

import http.server
import json
import subprocess
import sys
import threading
from pathlib import Path

import node
from harness import WAIT_S, environment, until
from servers import BUILD, ROOT

VERSION = (ROOT / "VERSION").read_text().strip()
IMAGE, PYTHON_IMAGE = f"localhost/sparkc:{VERSION}", f"localhost/sparkc-python:{VERSION}"
JAVA_IMAGE = f"localhost/sparkc-java:{VERSION}"
K = "spark.kubernetes."
LEVEL = "pod-security.kubernetes.io/enforce"


class Gate(http.server.ThreadingHTTPServer):
    """GET /NAME/CALLER waits while NAME is closed. All names are closed at first."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            _, name, caller = self.path.split("/")
            self.server.calls.append((name, caller))
            self.server.event(name).wait(WAIT_S)
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__((node.NODE_ADDRESS, 0), self.Handler)
        self.calls, self.events = [], {}
        self.url = f"http://{node.NODE_ADDRESS}:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def event(self, name):
        return self.events.setdefault(name, threading.Event())

    def open(self, name):
        self.event(name).set()

    def callers(self, name):
        return {caller for called, caller in self.calls if called == name}

    def handle_error(self, *_):
        pass  # callers that were killed


class Run:
    """A process whose output can be read while it runs."""

    def __init__(self, command, env, stem):
        self.files = [Path(f"{stem}.out"), Path(f"{stem}.err")]
        with self.files[0].open("w") as out, self.files[1].open("w") as err:
            options = {"stdin": subprocess.DEVNULL, "stdout": out, "stderr": err, "start_new_session": True}
            self.process = subprocess.Popen(command, env=env, cwd=stem.parent, **options)

    @property
    def out(self):
        return self.files[0].read_text()

    @property
    def err(self):
        return self.files[1].read_text()

    def until(self, what, check):
        """Fails at once if the process ends first."""

        def checked():
            has_ended = self.process.poll() is not None
            result = check()
            assert result or not has_ended, f"it ended before {what}:\n{self.out}{self.err}"
            return result

        return until(lambda: f"{what}:\n{self.out}{self.err}", checked, 0.2)

    def says(self, *words):
        self.until(f"the words {words}", lambda: all(word in self.out + self.err for word in words))
        return self

    def ends(self, status=0, *words):
        until(lambda: f"the end:\n{self.out}{self.err}", lambda: self.process.poll() is not None)
        assert self.process.returncode == status, (self.process.returncode, self.out, self.err)
        return self.says(*words)

    def submission(self):
        return self.until("the submission's ID", lambda: self.out).split()[0]

    def pod_name(self):
        return self.submission().split(":")[1]


class Space:
    def __init__(self, cluster, name, conf):
        self.cluster, self.name = cluster, name
        self.directory = cluster.directory / "cases" / name
        self.directory.mkdir(parents=True)
        self.runs, self.gate = [], Gate()
        node.kubectl("create", "namespace", name)
        self.enforce("restricted")
        self.kubectl("apply", "-f", ROOT / "packaging/kubernetes/rbac.yaml")
        self.token = self.kubectl("create", "token", "spark").strip()
        self.env = environment(self.directory) | {"PYSPARK_DRIVER_PYTHON": sys.executable}
        self.env.pop("PYSPARK_PYTHON", None)
        self.env["KUBECONFIG"] = self.kubeconfig({"token": self.token})
        self.conf = conf | {
            "spark.master": f"k8s://{node.URL}",
            "spark.executor.memory": "512m",
            K + "container.image": PYTHON_IMAGE,
            K + "authenticate.driver.serviceAccountName": "spark",
            K + "driver.request.cores": "50m",
            K + "executor.request.cores": "50m",
        }

    def enforce(self, level):
        node.kubectl("label", "--overwrite", "namespace", self.name, f"{LEVEL}={level}")

    def write(self, name, content):
        return self.cluster.write(self.directory / name, content)

    def kubeconfig(self, user, **cluster):
        cluster = cluster or {"certificate-authority": str(self.cluster.authority)}
        return str(self.write(f"kubeconfig{len(self.runs)}", node.kubeconfig(user, cluster, namespace=self.name)))

    def kubectl(self, *arguments, **options):
        return node.kubectl("-n", self.name, *arguments, **options)

    def apply(self, kind, name, **members):
        manifest = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **members}
        self.kubectl("apply", "-f", "-", input=json.dumps(manifest))

    def objects(self, kinds, selector):
        return json.loads(self.kubectl("get", kinds, "-l", selector, "-o", "json"))["items"]

    def pod(self, name):
        return json.loads(self.kubectl("get", "pod", name, "-o", "json"))

    def executors(self):
        """The running ones, by their IDs."""
        pods = self.objects("pods", "spark-role=executor")
        running = [p for p in pods if p["status"]["phase"] == "Running" and "deletionTimestamp" not in p["metadata"]]
        return {p["metadata"]["labels"]["spark-exec-id"]: p for p in running}

    def leftovers(self):
        found = self.objects("pods,secrets,configmaps", "sparkc-instance")
        kept = [o for o in found if o["kind"] != "Pod" or o["metadata"]["labels"]["spark-role"] == "executor"]
        return [o["metadata"]["name"] for o in kept]

    def expect_nothing_left(self):
        until(lambda: f"these to go: {self.leftovers()}", lambda: not self.leftovers(), 0.3)
        until("the watchdogs to end", lambda: not watchdogs(), 0.1)

    def start(self, *command, env=None):
        self.runs.append(Run(command, self.env | (env or {}), self.directory / f"run{len(self.runs)}"))
        return self.runs[-1]

    def sparkc(self, subcommand, *arguments, conf=None, env=None):
        settings = [f"{k}={v}" for k, v in (self.conf | (conf or {})).items() if v is not None]
        options = [word for setting in settings for word in ("--conf", setting)]
        return self.start(BUILD / "sparkc", subcommand, *options, *arguments, env=env)

    def sql(self, text="SELECT count(*) FROM range(1000)", conf=None, env=None):
        return self.sparkc("sql", "-e", text, conf={K + "container.image": IMAGE} | (conf or {}), env=env)

    def submit(self, *arguments, conf=None, mode="cluster"):
        return self.sparkc("submit", "--deploy-mode", mode, *arguments, conf=conf)

    def job(self, mode, *steps, conf=None):
        return self.submit(Path(__file__).with_name("job.py"), self.gate.url, *steps, conf=conf, mode=mode)

    def output(self, run):
        """The application's, in either deploy mode."""
        return self.kubectl("logs", run.pod_name()) if run.out.startswith(f"{self.name}:") else run.out

    def close(self):
        for run in self.runs:
            run.process.kill()
            run.process.wait(WAIT_S)
        self.gate.shutdown()
        self.kubectl("delete", "deployments,pods", "--all", "--grace-period=1")


def watchdogs():
    found = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            if path.read_bytes().split(b"\0")[1:2] == [b"kubernetes-watchdog"]:
                found.append(int(path.parent.name))
        except OSError:
            continue
    return found
