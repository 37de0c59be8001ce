"""Kubeflow's Spark operator, as a process beside the cluster with the permissions that its Helm chart grants."""

import contextlib
import json

import servers
from harness import until
from servers import BUILD

MODULE = "github.com/kubeflow/spark-operator/v2@v2.6.1"
HOME = servers.SERVERS / "spark-operator"
GROUP = "sparkoperator.k8s.io"
READ = ["get", "list", "watch"]
JOB_RULES = [
    ("", ["pods", "configmaps", "persistentvolumeclaims", "services"], ["*"]),
]
CONTROLLER_RULES = [
    ("", ["pods"], [*READ, "create", "update", "delete"]),
    ("", ["configmaps"], [*READ, "create", "update", "patch"]),
    ("", ["services"], ["*"]),
    ("", ["events"], ["create", "update", "patch"]),
    ("events.k8s.io", ["events"], ["create", "update", "patch"]),
    ("policy", ["poddisruptionbudgets"], [*READ, "create", "delete"]),
    (GROUP, ["*"], ["*"]),
]


def install():
    """Its go.mod has replacements, which `go install` refuses. Without optimization it builds in half the time."""
    script = (
        f'mkdir -p {HOME} && cd {HOME} && go mod download {MODULE} && cd "$(go env GOMODCACHE)"/{MODULE} && '
        f"install -m 644 charts/spark-operator-chart/crds/*.yaml {HOME} && "
        f"go build -gcflags=all='-N -l' -ldflags='-s -w' -o {HOME}/operator ./cmd/operator"
    )
    return servers.installed("spark-operator/operator", "sh", "-c", script, GOTOOLCHAIN="local", CGO_ENABLED="0")


def add_account(s, name, rules):
    rules = [{"apiGroups": [group], "resources": resources, "verbs": verbs} for group, resources, verbs in rules]
    s.kubectl("create", "serviceaccount", name)
    s.apply("Role", name, apiVersion="rbac.authorization.k8s.io/v1", rules=rules)
    s.kubectl("create", "rolebinding", name, f"--role={name}", f"--serviceaccount={s.name}:{name}")


@contextlib.contextmanager
def running(s):
    """Applications name the service account `job`."""
    s.kubectl("apply", "--server-side", "-f", HOME)
    until("the new kind", lambda: "sparkapplications" in s.kubectl("api-resources", f"--api-group={GROUP}"), 0.3)
    add_account(s, "job", JOB_RULES)
    add_account(s, "controller", CONTROLLER_RULES)
    (s.directory / "bin").mkdir()
    (s.directory / "bin/spark-submit").symlink_to(BUILD / "sparkc")
    env = {"SPARK_HOME": str(s.directory), "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "443"}
    env["KUBECONFIG"] = s.kubeconfig({"token": s.kubectl("create", "token", "controller").strip()})
    options = (f"--namespaces={s.name}", "--health-probe-bind-address=0")
    operator = s.start(install(), "controller", "start", *options, env=env)
    try:
        yield operator
    finally:
        operator.process.kill()


def state(s, name):
    application = json.loads(s.kubectl("get", "sparkapplication", name, "-o", "json"))
    return application.get("status", {}).get("applicationState", {})


def await_state(s, operator, name, wanted):
    def has_ended():
        return state(s, name).get("state") in (wanted, "COMPLETED", "FAILED", "SUBMISSION_FAILED")

    until(lambda: f"{wanted}: {state(s, name)}\n{operator.out[-2000:]}{operator.err[-2000:]}", has_ended, 0.3)
    assert state(s, name)["state"] == wanted, state(s, name)
