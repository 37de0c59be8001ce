#!/usr/bin/env python3
"""Kubernetes with a real kubelet, and MinIO. Arguments name the cases to run. See kubernetes/README.md."""

import base64
import datetime
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE / "kubernetes"))
import jvm_programs
import servers

# isort: split
import node
import spark_operator
from airflow_task import Task
from harness import WAIT_S, until
from servers import BUILD, ROOT
from space import IMAGE, JAVA_IMAGE, PYTHON_IMAGE, K, Space

N = 4000
ANSWER = f"query {[(k, sum(i * i for i in range(k, N, 3))) for k in range(3)]}"
SQUARES = sum(i * i for i in range(N))
ONE = {"spark.executor.instances": 1}
SMALL = {K + "container.image": IMAGE}
LOCAL = {"spark.master": "local"}
CASES = []


def case(function):
    CASES.append(function)
    return function


def in_both_modes(function):
    for mode in "client", "cluster":
        CASES.append(lambda s, mode=mode: function(s, mode))
        CASES[-1].__name__ = f"{function.__name__}_{mode}"


def wait_for_functions(s, run, n):
    run.until(f"the function on {n} executors", lambda: len(s.gate.callers("udf")) >= n)


def pause_with_executors(s, mode, n=2, conf=None, then=()):
    run = s.job(mode, "count", "pause", *then, conf=conf)
    run.until("the pause", lambda: s.gate.callers("pause"))
    run.until(f"{n} executors", lambda: len(s.executors()) == n)
    return run


def script(s, text="SELECT count(*) FROM range(1000);"):
    return s.write("script.sql", text)


# ---- applications ----


@in_both_modes
def pyspark_on_two_executors(s, mode):
    helper = s.write("helper.py", "VALUE = 'from the module'")
    run = s.job(mode, "query", "module", conf={"spark.submit.pyFiles": helper})
    wait_for_functions(s, run, 2)
    listed = s.kubectl("get", "pods", "-o", "json")
    keys = [base64.b64decode(x["data"]["key"]).decode() for x in s.objects("secrets", "spark-role=executor")]
    assert len(keys) == 1 and keys[0] not in listed and servers.S3_SECRET not in listed and s.token not in listed
    for pod in s.executors().values():
        assert pod["metadata"]["ownerReferences"][0]["kind"] == ("Pod" if mode == "cluster" else "Secret")
        assert pod["spec"]["serviceAccountName"] == "spark" and not pod["spec"]["automountServiceAccountToken"]
    s.gate.open("udf")
    output = s.output(run.ends())
    assert ANSWER in output and "from the module" in output, output
    assert "WARN" not in run.err + output, run.err + output
    if mode == "cluster":
        until("the pod to succeed", lambda: s.pod(run.pod_name())["status"]["phase"] == "Succeeded", 0.3)


@in_both_modes
def sql_and_shared_object(s, mode):
    text = "SELECT count(DISTINCT id % 7) + sum(id) FROM parquet.`s3a://data/numbers`;"
    sql = s.submit(script(s, text), conf=SMALL, mode=mode)  # both at once
    node.run(
        "cc", "-shared", "-fPIC", f"-I{ROOT}/include", "-o", s.directory / "a.so", HERE / "kubernetes/application.c"
    )
    shared = s.submit(s.directory / "a.so", "3", conf=SMALL, mode=mode)
    assert str(7 + sum(range(N))) in s.output(sql.ends()).split()
    assert "sum 499500" in s.output(shared.ends(3))


@case
def jar_with_rdds(s):
    jar = jvm_programs.build(s.directory / "squares.jar", [HERE / "kubernetes/Squares.java"])
    conf = {K + "container.image": JAVA_IMAGE, "spark.executor.memory": "1g"}
    run = s.submit("--class", "Squares", jar, "s3a://data/squares", conf=conf)
    output = s.output(run.ends())
    assert f"squares [[0, 1, 2], {SQUARES}, {N}]" in output and "WARN" not in output, output


@in_both_modes
def executor_lost_in_a_query(s, mode):
    run = s.job(mode, "query")
    wait_for_functions(s, run, 2)
    s.cluster.kill_container(run.until("its status", lambda: s.executors().get("1")), "spark-kubernetes-executor")
    wait_for_functions(s, run, 3)
    s.gate.open("udf")
    output = s.output(run.ends()) + run.err
    assert ANSWER in output and "Executor 1 was lost: the container exited with status 137" in output, output


@in_both_modes
def scale_up_and_down(s, mode):
    dynamic = {"enabled": "true", "maxExecutors": 3, "executorIdleTimeout": "2s", "schedulerBacklogTimeout": "1s"}
    run = s.job(mode, "query", "pause", "count", conf={f"spark.dynamicAllocation.{k}": v for k, v in dynamic.items()})
    wait_for_functions(s, run, 3)
    s.gate.open("udf")
    run.until("the pause", lambda: s.gate.callers("pause"))
    run.until("no executor pods", lambda: not s.objects("pods", "spark-role=executor"))
    s.gate.open("pause")
    output = s.output(run.ends())
    assert ANSWER in output and "count 1000" in output, output


@case
def deleted_pod_hands_over_its_blocks(s):
    """A local checkpoint cannot be recomputed, so the sum is right only if its blocks have moved."""
    conf = {"spark.decommission.enabled": "true", "spark.executor.decommission.forceKillTimeout": "200s"}
    run = s.job("client", "cache", "pause", "cached", conf=conf)
    wait_for_functions(s, run, 2)
    s.gate.open("udf")
    run.until("the pause", lambda: s.gate.callers("pause"))
    for executor in "1", "2":
        pod = run.until("its status", lambda e=executor: s.executors().get(e))
        assert pod["spec"]["terminationGracePeriodSeconds"] == 210
        s.kubectl("delete", "pod", pod["metadata"]["name"])
        run.until("a replacement", lambda: len(s.executors()) == 2)
    s.gate.open("pause")
    run.ends(0, f"cached {SQUARES}")


@case
def second_session_with_the_same_pod_names(s):
    """In Spark this failed with "object is being deleted": apache-spark-on-k8s, issue 548."""
    run = s.job("cluster", "count", "restart", "count", conf={K + "executor.podNamePrefix": "fixed"})
    assert s.output(run.ends()).count("count 1000") == 2


# ---- ends ----


@case
def client_is_killed(s):
    run = pause_with_executors(s, "client")
    os.killpg(run.process.pid, signal.SIGKILL)


@case
def client_is_killed_while_its_pods_wait(s):
    run = s.sql(conf={K + "node.selector.disk": "none"}).says("Unschedulable")
    run.process.kill()


@case
def driver_container_is_killed_while_nobody_waits(s):
    run = s.job("cluster", "count", "pause", conf={K + "submission.waitAppCompletion": "false"}).ends()
    until("the pause", lambda: s.gate.callers("pause") and len(s.executors()) == 2, 0.3)
    s.sparkc("submit", "--status", run.submission()).ends(0, "RUNNING")
    s.cluster.kill_container(s.pod(run.pod_name()), "spark-kubernetes-driver")
    s.expect_nothing_left()
    s.sparkc("submit", "--status", run.submission()).ends(0, "FAILED with exit status 137")


@case
def without_the_watchdog_the_submitter_cleans_up(s):
    run = pause_with_executors(s, "cluster", conf={"spark.sparkc.kubernetes.driver.watchdog": "false"})
    pod = s.pod(run.pod_name())
    assert len(pod["spec"]["containers"]) == 1
    s.cluster.kill_container(pod, "spark-kubernetes-driver")
    run.ends(137)


@case
def kill_and_status(s):
    run = pause_with_executors(s, "cluster", conf={K + "driver.pod.name": "nightly.1"})
    executor = s.executors()["1"]["metadata"]["name"]
    s.sparkc("submit", "--kill", f"{s.name}:{executor}").ends(1, "SUBMISSION_NOT_FOUND")
    s.sparkc("submit", "--kill", f"{s.name}:../secrets").ends(1, "expected NAMESPACE:POD")
    s.submit(script(s), conf={K + "driver.pod.name": "nightly.1"}).ends(1, "already exists")
    assert len(s.executors()) == 2
    s.sparkc("submit", "--kill", f"{s.name}:night*").ends()
    run.ends(1, "KILLED")
    until("the driver pod to go", lambda: not s.objects("pods", "spark-role"), 0.3)
    s.sparkc("submit", "--status", run.submission()).ends(1, "SUBMISSION_NOT_FOUND")


@case
def failing_program_gives_its_status(s):
    """SPARK-26365: spark-submit exits with 0."""
    s.job("cluster", "count", "fail", conf=ONE).ends(7, "FAILED with exit status 7", "the program gives up")


@case
def executor_pods_can_be_kept(s):
    s.sql(conf=ONE | {K + "executor.deleteOnTermination": "false"}).ends(0, "1000")
    phases = ("get", "pods", "-o", "jsonpath={.items[*].status.phase}")
    until("the executor to end", lambda: s.kubectl(*phases) == "Succeeded", 0.3)
    assert not s.objects("secrets", "sparkc-instance")
    s.kubectl("delete", "pods", "--all")


# ---- causes that reach the user ----


@case
def executor_is_out_of_memory(s):
    """The executor believes that it has 512 MiB; a volume in memory takes them."""
    conf = ONE | {K + "local.dirs.tmpfs": "true", "spark.executor.memoryOverhead": "1m"}
    text = "SELECT count(DISTINCT sha2(string(id), 512)) FROM range(0, 100000000, 1, 4)"
    s.sql(text, conf).says("OOMKilled", "spark.executor.memoryOverhead").process.terminate()


@case
def driver_is_out_of_memory(s):
    conf = {"spark.driver.memory": "256m", "spark.driver.memoryOverhead": "256m"}
    s.job("cluster", "hog", conf=ONE | conf).ends(137, "OOMKilled", "spark.driver.memoryOverhead")


@in_both_modes
def image_cannot_be_pulled(s, mode):
    missing = {K + "container.image": "localhost:1/missing:1"}
    waiting = s.submit(script(s), conf=missing, mode=mode)
    never = s.submit(script(s), conf=missing | {K + "container.image.pullPolicy": "Never"}, mode=mode)
    late = s.submit(script(s), conf=missing | {K + "allocation.executor.timeout": "10s"}, mode=mode)
    never.ends(1, "ErrImageNeverPull")
    late.ends(1, "missing:1")
    waiting.says("ImagePullBackOff").process.terminate()
    if mode == "cluster":
        s.sparkc("submit", "--status", never.submission()).ends(0, "FAILED", "ErrImageNeverPull")
        s.sparkc("submit", "--kill", waiting.submission()).ends()


@in_both_modes
def unschedulable_until_a_node_fits(s, mode):
    run = s.submit(script(s), conf=SMALL | {K + f"node.selector.{mode}": "yes"}, mode=mode)
    run.says("Unschedulable", "node affinity/selector")
    node.kubectl("label", "node", "node1", f"{mode}=yes")
    assert "1000" in s.output(run.ends())


@case
def quota(s):
    s.apply("ResourceQuota", "few", spec={"hard": {"pods": "0"}})
    until("the quota", lambda: s.kubectl("get", "quota", "few", "-o", "jsonpath={.status.used}"), 0.3)
    s.submit(script(s)).ends(1, "CLUSTER_MANAGER_ACCESS_DENIED", "exceeded quota: few")
    run = s.sql().says("exceeded quota: few")
    s.apply("ResourceQuota", "few", spec={"hard": {"pods": "1"}})  # one of two executors is enough
    run.ends(0, "1000")


def airflow_task(s, mode, text, **arguments):
    conf = {k: v for k, v in (s.conf | SMALL).items() if k != "spark.master"}
    application = s.write(f"airflow{len(s.runs)}.sql", text)
    arguments |= {"application": application, "deploy_mode": mode, "conf": conf}
    s.runs.append(Task(s.directory, s.env, s.conf["spark.master"], {"namespace": s.name}, **arguments))
    return s.runs[-1]


@in_both_modes
def airflow_submits_follows_and_kills(s, mode):
    good, bad = (airflow_task(s, mode, text) for text in ("SELECT count(*) FROM range(9);", "SELECT * FROM nowhere;"))
    good.ends("succeeded")
    bad.ends("failed")
    s.kubectl("delete", "pods", "--all")
    task = airflow_task(s, mode, "SELECT sum(id % 7) FROM range(0, 1000000000000000, 1, 1);", num_executors=1)
    task.until("an executor", s.executors)
    task.kill()
    until("all pods to go", lambda: not s.objects("pods", "spark-role"), 0.3)


@case
def airflow_follows_the_driver_pod(s):
    task = airflow_task(s, "cluster", "SELECT count(*) FROM range(9);", track_driver_via_k8s_api=True)
    assert "phase: Succeeded" in task.ends("succeeded")


@case
def the_spark_operator_runs_and_owns_applications(s):
    manual = (ROOT / "docs/submitting.md").read_text()
    manifest = re.search(r"```yaml\n(apiVersion: sparkoperator.*?)```", manual, re.S)[1]
    manifest = manifest.replace("registry.example.com/sparkc-python:1", PYTHON_IMAGE).replace(
        "spark-operator-spark", "job"
    )

    def apply(name, program, *arguments):
        text = manifest.replace("name: nightly", f"name: {name}").replace("local:///opt/jobs/nightly.py", str(program))
        s.kubectl("apply", "-f", "-", input=text + f"  arguments: {json.dumps(arguments)}\n")

    with spark_operator.running(s) as operator:
        apply("good", HERE / "kubernetes/job.py", s.gate.url, "count")
        spark_operator.await_state(s, operator, "good", "COMPLETED")
        output = s.kubectl("logs", "good-driver")
        assert "count 1000" in output and output.count("WARN") == 1 and "in a ConfigMap" in output, output
        apply("bad", s.write("bad.py", "raise SystemExit(3)"))
        spark_operator.await_state(s, operator, "bad", "FAILED")
        apply("long", HERE / "kubernetes/job.py", s.gate.url, "count", "pause")
        spark_operator.await_state(s, operator, "long", "RUNNING")
        operator.until("the pause", lambda: s.gate.callers("pause") and s.executors())
        assert s.pod("long-driver")["metadata"]["ownerReferences"][0]["kind"] == "SparkApplication"
    s.kubectl("delete", "sparkapplications", "--all")  # the operator is gone, so only the owners delete anything
    until("all objects to go", lambda: not s.objects("pods,configmaps", "sparkc-instance"), 0.3)


@case
def rbac_refusal(s):
    run = s.submit(script(s), conf=SMALL | {K + "authenticate.driver.serviceAccountName": None})
    run.ends(1, "CLUSTER_MANAGER_ACCESS_DENIED", "RBAC", f"system:serviceaccount:{s.name}:default")
    s.sql(conf={K + "namespace": "default"}).ends(1, "CLUSTER_MANAGER_ACCESS_DENIED", "RBAC", "rbac.yaml")
    rules = [{"op": "replace", "path": "/rules/0/verbs", "value": ["list", "watch", "delete", "deletecollection"]}]
    s.kubectl("patch", "role", "sparkc", "--type=json", "-p", json.dumps(rules))
    s.sql().ends(1, "RBAC", 'cannot create resource "pods"')
    s.submit(script(s)).ends(1, "RBAC", 'cannot create resource "pods"')


@case
def role_without_deletecollection(s):
    """Spark leaves objects behind then: spark-k8s-operator of Stackable, issue 316."""
    verbs = ["create", "get", "list", "watch", "delete"]
    rules = [{"apiGroups": [""], "resources": ["pods", "secrets"], "verbs": verbs}]
    s.kubectl("patch", "role", "sparkc", "--type=merge", "-p", json.dumps({"rules": rules}))
    s.submit(script(s), conf=SMALL).ends()


@in_both_modes
def missing_secret_is_named(s, mode):
    role = "driver" if mode == "cluster" else "executor"
    run = s.submit(script(s), conf=SMALL | {f"{K}{role}.secrets.absent": "/absent"}, mode=mode)
    run.says("FailedMount", 'secret "absent" not found')
    s.apply("Secret", "absent")
    run.ends()


@case
def rejected_pods_and_large_files(s):
    host = {f"{K}executor.volumes.hostPath.data.{key}": "/data" for key in ("mount.path", "options.path")}
    s.sql(conf=host).ends(1, "violates PodSecurity")
    template = s.write("template.yaml", "spec:\n  tolerationz: []\n")
    s.sql(conf={K + "executor.podTemplateFile": template}).ends(1, 'unknown field "spec.tolerationz"')
    s.submit(script(s), conf={K + "driver.label.team": "x" * 64}).ends(1, "metadata.labels", "63")
    s.submit("--files", s.write("large", "x" * (1 << 20)), script(s)).ends(1, "APPLICATION_TOO_LARGE", "upload.path")
    assert not s.objects("pods", "spark-role=driver")
    s.submit("--files", s.write("large", "x" * 1040000), script(s), conf=SMALL).ends()


@case
def large_files_are_uploaded(s):
    module = s.write("helper.py", f"VALUE = 'large'  # {'x' * (3 << 20)}")
    conf = ONE | {"spark.submit.pyFiles": module, K + "file.upload.path": "s3a://data/uploads/"}
    run = s.job("cluster", "module", "pause", conf=conf)
    listing = "SELECT count(*) FROM binaryFile.`s3a://data/uploads/*/*/*.py`"
    run.until("the pause", lambda: s.gate.callers("pause"))
    assert s.sql(listing, LOCAL).ends().out.split()[-1] == "2"
    s.gate.open("pause")
    assert "module large" in s.output(run.ends())
    s.sql(listing, LOCAL).ends(1, "PATH_NOT_FOUND")
    s.job("cluster", conf=conf | {K + "file.upload.path": "/tmp"}).ends(1, "expected a directory on remote storage")


# ---- settings ----

TEMPLATE = """
apiVersion: v1
kind: Pod
metadata:
  name: ignored
  labels: {from-template: "yes"}
spec:
  securityContext: {runAsUser: 4242}
  tolerations:
    - {key: spot, operator: Exists}
  containers:
    - name: sidecar
      image: localhost/pause:1
      securityContext: &restricted
        runAsNonRoot: yes
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
    - name: main
      securityContext:
        <<: *restricted
      volumeMounts: [{name: mounted, mountPath: /mounted}]
  volumes:
    - name: mounted
      secret: {secretName: a.secret, defaultMode: 0444}
"""

INSPECT = """
import os
from pyspark.sql import SparkSession, functions as F
def look(_):
    files = [open(path).read() for path in ("/mounted/word", "/etc/words/word", "/host/word")]
    scratch = os.environ["SPARK_LOCAL_DIRS"][:8]
    return " ".join([*files, os.environ["WORD"], os.environ["ODD"], scratch, str(os.getuid())])
spark = SparkSession.builder.getOrCreate()
print("driver", look(0))
print("executor", spark.range(1).select(F.udf(look)("id")).first()[0])
"""


@case
def settings_and_templates(s):
    """The sidecars never end, which must keep neither the submitter waiting nor an executor pod."""
    s.enforce("privileged")
    s.apply("Secret", "a.secret", stringData={"word": "hello"})
    s.write("host/word", "host")
    odd = '$(WORD) $$ "é"'
    conf = ONE | {K + "driverEnv.ODD": odd, "spark.executorEnv.ODD": odd, K + "container.image.pullSecrets": "a, b"}
    shared = {
        "podTemplateFile": s.write("template.yaml", TEMPLATE),
        "podTemplateContainerName": "main",
        "label.example.com/team": "data",
        "annotation.note": "{{APP_ID}}",
        "limit.cores": "1",
        "node.selector.kubernetes.io/hostname": "node1",
        "secrets.a.secret": "/etc/words",
        "secretKeyRef.WORD": "a.secret:word",
        "volumes.hostPath.host.mount.path": "/host",
        "volumes.hostPath.host.mount.readOnly": "true",
        "volumes.hostPath.host.options.path": s.directory / "host",
        "volumes.emptyDir.spark-local-dir-a.mount.path": "/scratch",
        "volumes.emptyDir.spark-local-dir-a.mount.subPathExpr": "$(SPARK_LOCAL_IP)",
        "volumes.emptyDir.spark-local-dir-a.options.sizeLimit": "1Gi",
    }
    conf |= {f"{K}{role}.{key}": value for role in ("driver", "executor") for key, value in shared.items()}
    run = s.submit(s.write("look.py", INSPECT), conf=conf).ends()
    seen = f"hello hello host hello {odd} /scratch 4242"
    assert f"driver {seen}\nexecutor {seen}" in s.output(run), s.output(run)
    pod = s.pod(run.pod_name())
    labels, spec = pod["metadata"]["labels"], pod["spec"]
    assert (labels["from-template"], labels["example.com/team"]) == ("yes", "data")
    states = ("get", "pod", run.pod_name(), "-o", "jsonpath={..state.terminated.exitCode}")
    until("the watchdog to end too", lambda: s.kubectl(*states) == "0 0", 0.3)
    assert pod["metadata"]["annotations"]["note"] == labels["spark-app-selector"]
    assert spec["containers"][1]["resources"]["limits"] == {"cpu": "1", "memory": "1433Mi"}
    assert spec["imagePullSecrets"] == [{"name": "a"}, {"name": "b"}] and spec["tolerations"][0]["key"] == "spot"


@case
def claim_on_demand(s):
    s.write("volume/.keep", "").parent.chmod(0o777)
    storage = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "fast"}
    s.apply("PersistentVolume", "one", spec=storage | {"hostPath": {"path": str(s.directory / "volume")}})
    options = {"claimName": "OnDemand", "storageClass": "fast", "sizeLimit": "1Gi"}
    settings = {"mount.path": "/scratch"} | {f"options.{k}": v for k, v in options.items()}
    conf = {f"{K}executor.volumes.persistentVolumeClaim.spark-local-dir-1.{k}": v for k, v in settings.items()}
    s.sql(conf=ONE | conf).ends(0, "1000")
    assert s.kubectl("get", "pv", "one", "-o", "jsonpath={.spec.claimRef.namespace}") == s.name
    until("the claim to go", lambda: not s.kubectl("get", "pvc", "-o", "name"), 0.3)


@case
def any_application_name(s):
    """Long and odd names broke Spark's pod names and labels: SPARK-36321, and spark-operator's issue 459."""
    names = ("a" * 300, "日本語", "-1_My App (x)." + "b" * 18 + " c")
    for run in [s.submit("--name", name, script(s), conf=SMALL | ONE) for name in names]:
        assert "1000" in s.output(run.ends()) and len(run.pod_name()) <= 63


# ---- credentials and the watch ----


@case
def kinds_of_credentials(s):
    signed = ("-CA", "tls.crt", "-CAkey", "tls.key", "-addext", "basicConstraints=CA:FALSE")
    certificate, key = s.cluster.make_certificate("user", f"/CN=system:serviceaccount:{s.name}:spark", *signed)
    data = {"client-certificate-data": certificate, "client-key-data": key}
    user = {field: base64.b64encode(path.read_bytes()).decode() for field, path in data.items()}
    authority = {"certificate-authority-data": base64.b64encode(s.cluster.authority.read_bytes()).decode()}
    s.sql(conf=ONE | {"spark.master": "k8s://"}, env={"KUBECONFIG": s.kubeconfig(user, **authority)}).ends(0, "1000")

    status = {"clientCertificateData": certificate.read_text(), "clientKeyData": key.read_text()}
    plugin = {"command": "cat", "args": [str(s.write("credential", {"status": status}))]}
    s.sql(conf=ONE, env={"KUBECONFIG": s.kubeconfig({"exec": plugin})}).ends(0, "1000")

    s.env["KUBECONFIG"] = os.devnull
    s.conf[K + "namespace"] = s.name
    s.sql().ends(1, "is not trusted", "caCertFile")
    s.conf[K + "authenticate.caCertFile"] = s.cluster.authority
    run = s.sql(conf={K + "authenticate.oauthToken": "wrong-token"}).ends(1, "not valid or have expired")
    assert "wrong-token" not in run.err
    files = {"clientCertFile": certificate, "clientKeyFile": key}
    conf = {f"{K}authenticate.submission.{k}": v for k, v in (files | {"caCertFile": s.cluster.authority}).items()}
    conf |= {K + "authenticate.driver.serviceAccountName": None, K + "authenticate.driver.oauthToken": s.token}
    run = s.submit(script(s), conf=conf | SMALL | ONE).ends()
    assert s.token not in json.dumps(s.pod(run.pod_name()))


@case
def token_is_rotated(s):
    """Deleting a service account revokes its tokens."""
    token = s.write("token", s.token)
    run = pause_with_executors(s, "client", conf={K + "authenticate.oauthTokenFile": token}, then=["count"])
    s.kubectl("delete", "serviceaccount", "spark")
    s.kubectl("create", "serviceaccount", "spark")
    s.write("next", s.kubectl("create", "token", "spark")).rename(token)
    old = ("kubectl", "--kubeconfig", s.env["KUBECONFIG"], "get", "pods")
    until("the old token to be refused", lambda: not node.succeeds(*old), 1)
    s.kubectl("delete", "pod", s.executors()["1"]["metadata"]["name"])
    run.until("a replacement", lambda: "3" in s.executors())
    s.gate.open("pause")
    run.ends()


@case
def api_server_restarts(s):
    """The new server no longer has the watch's version, and a pod goes while the driver cannot watch."""
    run = pause_with_executors(s, "client", then=["count"])
    pod = s.executors()["1"]["metadata"]["name"]
    s.cluster.api_server.kill()
    s.cluster.api_server.wait()
    run.says("cannot be reached")
    os.killpg(run.process.pid, signal.SIGSTOP)
    node.run("etcdctl", "del", f"/registry/pods/{s.name}/{pod}")
    s.cluster.start_api_server()
    os.killpg(run.process.pid, signal.SIGCONT)
    run.says("Executor 1 was lost: the pod was deleted")
    run.until("a replacement", lambda: "3" in s.executors())
    s.gate.open("pause")
    assert run.ends().out.count("count 1000") == 2


# ---- the manual and the manifests ----


@case
def manual(s):
    """The cluster has no DNS, so a service's name is given to its pod through hostAliases, when the manual waits."""
    os.environ["SC_ROOT"] = str(ROOT)
    sys.path.insert(0, str(ROOT / "tests/docs"))
    import test_manual

    shell = test_manual.Shell(s.directory, "")
    shell.run(f"export KUBECONFIG={s.write('admin', s.cluster.kubeconfig.read_text())}")
    shell.run(f"export PYSPARK_DRIVER_PYTHON={sys.executable}; unset PYSPARK_PYTHON")
    s.name = "spark"
    try:
        for block in test_manual.blocks_of((ROOT / "docs/kubernetes.md").read_text()):
            if block.marker.startswith("test: file "):
                test_manual.run_block(shell, block)
            elif block.language == "console":
                for command, expected in test_manual.commands_of(block.text):
                    if "rollout status deployment/sparkc-worker" in command:
                        resolve_master(s)
                    command = command.replace("registry.example.com/sparkc-python:1", PYTHON_IMAGE)
                    shell.check(f"$ {command}\n{expected}")
    finally:
        shell.close()
    query_connect_server(s)
    restart_connect_server(s)
    s.kubectl("delete", "deployment", "sparkc-connect")


CLIENT = """
from pyspark.sql import SparkSession, functions as F
print(SparkSession.builder.getOrCreate().range(1000).select(F.udf(str)("id")).distinct().count())
"""


def query_connect_server(s):
    address = s.objects("pods", "app.kubernetes.io/name=sparkc-connect")[0]["status"]["podIP"]
    options = f"use_ssl=true;token={(s.directory / 'token').read_text()}"
    env = {"SPARK_REMOTE": f"sc://sparkc-connect:15002/;{options}", "GRPC_DNS_RESOLVER": "native"}
    env["GRPC_DEFAULT_SSL_ROOTS_FILE_PATH"] = str(s.directory / "tls.crt")
    hosts = s.write("hosts", f"127.0.0.1 localhost\n{address} sparkc-connect\n")
    with_hosts = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hosts)
    assert not s.executors()
    s.start(*with_hosts, sys.executable, "-c", CLIENT, env=env).ends(0, "1000")
    assert s.executors()["1"]["metadata"]["ownerReferences"][0]["name"].startswith("sparkc-connect")


def restart_connect_server(s):
    """SPARK-37856: the pod outlives its container, and so would the objects that it owns."""
    earlier = set(s.leftovers())
    assert len(earlier) >= 2
    s.cluster.kill_container(s.objects("pods", "app.kubernetes.io/name=sparkc-connect")[0], "connect")
    until("only the new server's Secret", lambda: (now := set(s.leftovers())) and not now & earlier, 0.5)


def resolve_master(s):
    address = s.objects("pods", "app.kubernetes.io/name=sparkc-master")[0]["status"]["podIP"]
    patch = {"spec": {"template": {"spec": {"hostAliases": [{"ip": address, "hostnames": ["sparkc-master"]}]}}}}
    s.kubectl("patch", "deployment", "sparkc-worker", "-p", json.dumps(patch))


# ---- time ----


def time_in_log(s, pod):
    lines = s.kubectl("logs", "--timestamps", pod)
    return datetime.datetime.fromisoformat(re.search(r"^(\S+) .*\b1000$", lines, re.M)[1]).timestamp()


def time_of_answer(s, run, mode):
    if mode == "cluster":
        return time_in_log(s, run.ends().pod_name())
    until("the answer", lambda: "1000" in run.out or run.process.poll() is not None)
    answered = time.time()
    run.ends(0, "1000")
    return answered


def time_of_plain_pod(s):
    """What Kubernetes itself takes, with kubectl: each deploy mode waits for that once or twice."""
    name = f"plain-{time.time_ns()}"
    container = {"name": "c", "image": IMAGE, "args": ["sql", "-e", "SELECT 1000"]}
    manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}}
    manifest["spec"] = {"restartPolicy": "Never", "containers": [container]}
    s.kubectl("create", "--validate=false", "-f", "-", input=json.dumps(manifest))
    s.kubectl("wait", "--for=jsonpath={.status.phase}=Succeeded", f"--timeout={WAIT_S}s", "pod", name)
    return time_in_log(s, name)


@case
def time_to_first_answer(s):
    """Reports, and asserts no time. The requests are higher here, as they are also shares of a busy CPU."""
    s.enforce("privileged")
    s.conf |= {K + "driver.request.cores": "500m", K + "executor.request.cores": "500m"}
    measures = {
        "a plain pod": lambda: time_of_plain_pod(s),
        "SQL, client mode": lambda: time_of_answer(s, s.submit(script(s), conf=SMALL, mode="client"), "client"),
        "SQL, cluster mode": lambda: time_of_answer(s, s.submit(script(s), conf=SMALL), "cluster"),
        "PySpark, local mode": lambda: time_of_answer(s, s.job("client", "count", conf=LOCAL), "client"),
        "PySpark, client mode": lambda: time_of_answer(s, s.job("client", "count"), "client"),
        "PySpark, cluster mode": lambda: time_of_answer(s, s.job("cluster", "count"), "cluster"),
    }
    for name, measure in measures.items():
        seconds = []
        for _ in range(5):
            submitted = time.time()
            seconds.append(measure() - submitted)
            s.expect_nothing_left()
        spread = f"{min(seconds):.1f} to {max(seconds):.1f}; load average {os.getloadavg()[0]:.1f}"
        print(f"# {name}: median {statistics.median(seconds):.1f} s ({spread})", flush=True)


# ---- running ----


def put_numbers(port):
    import pyarrow as pa
    import pyarrow.parquet as pq
    from pyarrow import fs

    address = f"{node.NODE_ADDRESS}:{port}"
    until("MinIO", lambda: servers.responds(f"http://{address}/minio/health/cluster"), 0.2)
    keys = {"access_key": servers.S3_KEY, "secret_key": servers.S3_SECRET}
    s3 = fs.S3FileSystem(
        endpoint_override=address, scheme="http", region="us-east-1", allow_bucket_creation=True, **keys
    )
    s3.create_dir("data")
    for i in range(4):
        pq.write_table(pa.table({"id": range(i, N, 4)}), f"data/numbers/{i}.parquet", filesystem=s3)
    conf = {"endpoint": f"http://{address}", "path.style.access": "true"}
    conf |= {"access.key": servers.S3_KEY, "secret.key": servers.S3_SECRET}
    return {f"spark.hadoop.fs.s3a.{k}": v for k, v in conf.items()}


def run_case(cluster, conf, function, suffix=""):
    """Every case ends with the check that nothing is left."""
    s = Space(cluster, function.__name__.replace("_", "-") + suffix, conf)
    try:
        function(s)
        s.expect_nothing_left()
        print("ok", function.__name__, flush=True)
        return True
    except Exception:
        print("not ok", function.__name__, traceback.format_exc(), s.kubectl("get", "pods"), flush=True)
        return False
    finally:
        s.close()


def run_inside(directory, names):
    cluster = node.Cluster(directory)
    for archive in "sparkc.tar", "sparkc-python.tar", "sparkc-java.tar":
        cluster.import_image(BUILD / "image" / archive)
    with servers.minio(host=node.NODE_ADDRESS) as port:
        conf = put_numbers(port)
        passed = [run_case(cluster, conf, c) for c in CASES if not names or c.__name__ in names]
    return int(not all(passed))


def main():
    os.environ.update(AWS_EC2_METADATA_DISABLED="true", NO_GCE_CHECK="true", SC_BUILD=str(BUILD))
    if node.JAIL_MARKER.exists():
        return run_inside(sys.argv[1], sys.argv[2:])
    if unknown := set(sys.argv[1:]) - {c.__name__ for c in CASES}:
        sys.exit(f"unknown cases: {', '.join(unknown)}")
    node.install()
    env = {k: v for k, v in os.environ.items() if not k.lower().endswith("_proxy") and not k.startswith("KUBE")}
    with tempfile.TemporaryDirectory(prefix="sparkc-kubernetes-") as directory:
        command = [HERE / "kubernetes/jail.sh", sys.executable, __file__, directory, *sys.argv[1:]]
        return subprocess.run(command, env=env).returncode


if __name__ == "__main__":
    sys.exit(main())
