#!/usr/bin/env python3
"""The Kubernetes client against a mock API server, for what a real one does not do on demand. No pod runs here;
tests/external/check_kubernetes.py has the real cluster."""

import json
import os
import queue
import ssl
import subprocess
import sys
import tempfile
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

ROOT, BUILD = Path(os.environ["SC_ROOT"]), Path(os.environ["SC_BUILD"])
sys.path.insert(0, str(ROOT / "tests/support"))
from harness import WAIT_S, environment, until

K = "spark.kubernetes."
SHARED = tempfile.TemporaryDirectory()
CERTIFICATE, KEY = f"{SHARED.name}/tls.crt", f"{SHARED.name}/tls.key"


class Handler(BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def respond(self):
        url = urlsplit(self.path)
        self.query, self.target = dict(parse_qsl(url.query)), url.path.split("/", 5)[5]
        self.body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        self.token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        self.kind = "WATCH" if "watch" in self.query else self.command
        self.stream = queue.Queue()
        if (self.kind, self.target) == ("POST", "pods"):
            self.server.pods.append(self.body)
        self.server.requests.append(self)
        listing = {"metadata": {"resourceVersion": "1"}, "items": list(self.server.pods)}
        status, body = self.server.answer(self) or (200, self.body or listing)
        self.send_response(status)
        self.end_headers()
        is_stream = self.kind == "WATCH" and status == 200
        for piece in iter(self.stream.get, None) if is_stream else [json.dumps(body)]:
            self.wfile.write(piece.encode())

    do_GET = do_POST = do_DELETE = do_PATCH = respond

    def log_message(self, *_):
        pass


class Api(ThreadingHTTPServer):
    """answer(request) may return (status, body). A watch sends what is put into its request's stream, until None."""

    def __init__(self, directory):
        super().__init__(("127.0.0.1", 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(CERTIFICATE, KEY)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.directory, self.requests, self.processes = Path(directory), [], []
        self.answer, self.pods = lambda request: None, []
        self.url = f"https://127.0.0.1:{self.server_address[1]}"
        self.env = environment(directory) | {"KUBECONFIG": f"{directory}/config", "no_proxy": "*"}
        self.env.pop("KUBERNETES_SERVICE_HOST", None)
        self.configure("token: first")
        self.conf = {K + "container.image": "image", "spark.master": "k8s://", "spark.executor.instances": 1}
        self.conf[K + "executor.podTemplateFile"] = self.write("host.yaml", "spec: {hostNetwork: true}")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # clients that hang up

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return self.directory / name

    def configure(self, user, cluster=f"certificate-authority: {CERTIFICATE}"):
        lines = ["current-context: c", "contexts: [{name: c, context: {cluster: k, user: u, namespace: team}}]"]
        lines += [f"clusters: [{{name: k, cluster: {{server: '{self.url}', {cluster}}}}}]"]
        self.write("config", "\n".join([*lines, f"users: [{{name: u, user: {{{user}}}}}]"]))

    def start(self, *arguments, conf=None):
        options = [word for k, v in (self.conf | (conf or {})).items() for word in ("--conf", f"{k}={v}")]
        self.log = self.directory / f"log{len(self.processes)}"
        with self.log.open("w") as log:
            command = [BUILD / "sparkc", arguments[0], *options, *arguments[1:]]
            self.processes.append(subprocess.Popen(command, env=self.env, cwd=self.directory, stdout=log, stderr=log))
        return self.processes[-1]

    def driver(self, conf=None):
        return self.start("sql", "-e", "SELECT count(*) FROM range(1000)", conf=conf)

    def ends(self, process, status, *words):
        assert process.wait(WAIT_S) == status and all(w in self.log.read_text() for w in words), self.log.read_text()

    def status(self, conf=None):
        return self.start("submit", "--status", "team:pod", conf=conf)

    def seen(self, kind, target="pods"):
        return [r for r in self.requests if (r.kind, r.target) == (kind, target)]

    def nth(self, n, kind, target="pods"):
        until(lambda: f"{kind} {target} {n}:\n{self.log.read_text()}", lambda: len(self.seen(kind, target)) >= n)
        return self.seen(kind, target)[n - 1]

    def says(self, text):
        until(lambda: f"{text}:\n{self.log.read_text()}", lambda: text in self.log.read_text())


def event(kind, pod, version, **status):
    metadata = pod["metadata"] | {"resourceVersion": version, "uid": "u"}
    return json.dumps({"type": kind, "object": pod | {"metadata": metadata, "status": status}}) + "\n"


def container(**state):
    return {"containerStatuses": [{"name": "spark-kubernetes-executor", "state": state}]}


def the_watch_resumes_and_lists_again_after_410(api):
    """Deletions are refused, which kept Spark from replacing executors: apache-spark-on-k8s, issue 468."""
    api.answer = lambda request: (403, {"message": "no"}) if request.kind == "DELETE" else None
    driver = api.driver()
    pod, watch = api.nth(1, "POST").body, api.nth(1, "WATCH")
    running = event("MODIFIED", pod, "7", **container(running={}))
    for piece in running[:50], running[50:], '{"type": "MODIFIED", "obj', None:
        watch.stream.put(piece)
    watch = api.nth(2, "WATCH")
    assert watch.query["resourceVersion"] == "7" and len(api.seen("GET")) == 1
    api.pods.clear()
    watch.stream.put(json.dumps({"type": "ERROR", "object": {"code": 410}}) + "\n")
    api.says("Executor 1 failed to start: the pod was deleted")  # the second list lacks it
    pod, watch = api.nth(2, "POST").body, api.nth(3, "WATCH")
    watch.stream.put(event("MODIFIED", pod, "9", **container(terminated={"exitCode": 137, "reason": "OOMKilled"})))
    api.says("OOMKilled")
    api.nth(1, "DELETE", "pods/" + pod["metadata"]["name"])
    api.nth(3, "POST")
    driver.terminate()
    api.nth(1, "DELETE", "secrets/" + api.nth(1, "POST", "secrets").body["metadata"]["name"])


def a_pod_whose_response_was_lost_is_not_created_twice(api):
    def answer(request):
        if request.target == "pods" and request.kind == "POST":
            return (504, {"message": "timeout"}) if len(api.seen("POST")) == 1 else (409, {"reason": "AlreadyExists"})
        if (request.kind, request.target) == ("GET", "pods"):  # a list with the pod would make the retry needless
            return 200, {"metadata": {"resourceVersion": "1"}, "items": []}
        return (200, api.seen("POST")[0].body) if request.target.startswith("pods/") else None

    api.answer = answer
    driver = api.driver()
    pod = api.nth(1, "POST").body
    api.nth(1, "GET", "pods/" + pod["metadata"]["name"])
    api.nth(1, "WATCH").stream.put(event("ADDED", pod, "2", phase="Failed", reason="Evicted", message="no space"))
    api.says("Executor 1 failed to start: Evicted: no space")
    driver.terminate()


def another_applications_pod_is_not_deleted(api):
    exists = (409, {"reason": "AlreadyExists", "message": 'pods "p-exec-1" already exists'})
    answers = {("POST", "pods"): exists, ("GET", "pods"): (200, {"metadata": {"resourceVersion": "1"}})}
    api.answer = lambda request: answers.get((request.kind, request.target))
    api.ends(api.driver({K + "executor.podNamePrefix": "p"}), 1, "already exists")
    assert not api.seen("DELETE", "pods/p-exec-1")


def pending_pods_are_limited(api):
    driver = api.driver({"spark.executor.instances": 5, K + "allocation.maxPendingPods": 2})
    api.nth(1, "WATCH").stream.put(event("MODIFIED", api.nth(2, "POST").body, "2", **container(running={})))
    api.nth(3, "POST")
    driver.terminate()
    driver.wait(WAIT_S)
    assert len(api.seen("POST")) == 3


def the_watchdog_cleans_up_with_a_rotated_token(api):
    api.configure("tokenFile: token")
    api.write("token", "first\n")
    driver = api.driver()
    instance = api.nth(1, "POST").body["metadata"]["labels"]["sparkc-instance"]
    api.write("token", "second\n")
    driver.kill()
    request = api.nth(1, "DELETE")
    assert request.token == "second" and f"sparkc-instance={instance}" in request.query["labelSelector"]
    api.nth(2, "DELETE", f"secrets/sparkc-{instance}-executor")


def a_plugin_runs_again_when_its_token_is_rejected(api):
    script = '#!/bin/sh\necho x >>runs\nprintf \'{"status": {"token": "%s-%s-%s"}}\' "$1" "$WORD" "$(wc -l <runs)"\n'
    api.write("plugin", script).chmod(0o700)
    api.configure("exec: {command: ./plugin, args: ['a b'], env: [{name: WORD, value: w}]}")
    api.answer = lambda request: (401, {}) if request.token == "a b-w-1" else None
    api.ends(api.status(), 1, "SUBMISSION_NOT_FOUND")
    assert [request.token for request in api.requests] == ["a b-w-1", "a b-w-2"]
    api.configure("exec: {command: 'false'}")
    api.ends(api.status(), 1, "credential plugin false", "exited with status 1")
    api.configure("exec: {command: ./absent, installHint: ask for it}")
    api.ends(api.status(), 1, "cannot be started", "ask for it")


def credentials_go_only_to_their_own_cluster(api):
    url, api.url = api.url, "https://127.0.0.1:1"
    api.configure("token: first")
    api.ends(api.status({"spark.master": f"k8s://{url}"}), 1, "SUBMISSION_NOT_FOUND")
    api.ends(api.status({"spark.master": f"k8s://{url}", K + "trust.certificates": "true"}), 1, "SUBMISSION_NOT_FOUND")
    api.configure("token: other", "insecure-skip-tls-verify: true")
    api.ends(api.status({"spark.master": f"k8s://{url}"}), 1, "is not trusted")
    assert [request.token for request in api.requests] == ["first", ""]


def mistakes_are_named_before_anything_is_created(api):
    volume = K + "executor.volumes."
    aliases = "a: &a [x, x]\n" + "".join(
        f"{b}: &{b} [{f'*{a}, ' * 20}]\n" for a, b in zip("abcdef", "bcdefg", strict=True)
    )
    template = K + "executor.podTemplateFile"
    mistakes = [
        ("spark.master", "k8s://ftp://host", "expected k8s://https://HOST:PORT"),
        (K + "container.image", "", "image is not set"),
        (K + "context", "absent", "no such context"),
        (K + "allocation.batch.size", "0", "expected a positive integer"),
        (K + "executor.request.cores", "lots", "number of cores"),
        (K + "executor.label.spark-role", "x", "sparkc sets this label"),
        (K + "executor.podNamePrefix", "Upper", "lower-case"),
        (K + "executor.secretKeyRef.A", "plain", "expected SECRET:KEY"),
        (volume + "gitRepo.a.mount.path", "/a", "volume type"),
        (volume + "nfs.a.mount.path", "/a", "the volume requires this setting"),
        (template, "", "set spark.driver.host"),
        (template, "absent.yaml", "No such file"),
        (template, api.write("syntax.yaml", "spec:\n  a: [\n"), "line 3"),
        (template, api.write("type.yaml", "spec: {hostNetwork: on, containers: 1}"), "expected a list"),
        (template, api.write("cycle.yaml", "a: &a [*a]"), "too deeply nested"),
        (template, api.write("aliases.yaml", aliases), "too large"),
    ]
    for key, value, words in mistakes:
        api.ends(api.driver({key: value}), 1, words)
    api.configure("auth-provider: {name: gcp}")
    api.ends(api.driver(), 1, "auth-provider, which is not supported")
    assert not api.requests


def forbidden(resource):
    return 403, {"message": f'{resource} is forbidden: User "u" cannot create resource "{resource}" in API group ""'}


def submit(api, conf=None):
    conf = {K + "submission.waitAppCompletion": "false"} | (conf or {})
    return api.start("submit", "--deploy-mode", "cluster", api.write("a.py", ""), conf=conf)


def a_role_without_secrets_gets_config_maps(api):
    api.answer = lambda request: forbidden("secrets") if request.target.startswith("secrets") else None
    api.ends(submit(api), 0, "RBAC forbids Secrets in the namespace team", "pod name: a-py-")
    stored = api.seen("POST", "configmaps")[-1]
    assert "dryRun" not in stored.query and list(stored.body["binaryData"]) == ["executor-template.json", "bundle"]
    assert {"name": stored.body["metadata"]["name"]} in [v.get("configMap") for v in api.pods[0]["spec"]["volumes"]]
    api.ends(submit(api, {K + "authenticate.driver.oauthToken": "t"}), 1, "credentials require a Secret")
    api.ends(submit(api, {"spark.sparkc.kubernetes.configMapFallback": "false"}), 1, "rbac.yaml")
    api.requests.clear()
    driver = api.driver()
    instance = api.nth(1, "POST").body["metadata"]["labels"]["sparkc-instance"]
    driver.kill()
    api.nth(2, "DELETE", f"configmaps/sparkc-{instance}-executor")


def a_templates_owners_are_kept(api):
    owner = {"apiVersion": "v", "kind": "SparkApplication", "name": "a", "uid": "1", "controller": True}
    template = {"metadata": {"ownerReferences": [owner]}, "spec": {"hostNetwork": True}}
    path = api.write("owned.json", json.dumps(template))
    api.ends(submit(api, {K + "driver.podTemplateFile": path}), 0)
    api.driver({K + "executor.podTemplateFile": path})
    driver, executor = (api.nth(n, "POST").body["metadata"]["ownerReferences"] for n in (1, 2))
    assert driver == [owner] and [(o["kind"], o["controller"]) for o in executor[1:]] == [("Secret", False)]
    template["metadata"]["uid"] = "of a running pod"
    api.ends(submit(api, {K + "driver.podTemplateFile": api.write("copy.json", json.dumps(template))}), 0)
    assert "ownerReferences" not in api.pods[-1]["metadata"]


def a_busy_server_is_asked_again(api):
    failures = [(429, {}), (503, {}), (409, {"reason": "Conflict"}), (503, {})]
    api.answer = lambda request: failures.pop() if failures and request.target == "pods" else None
    api.ends(submit(api), 0)
    assert len(api.seen("POST")) == 5


def containers_have_sparks_sizes(api):
    conf = {"spark.executor.pyspark.memory": "1g", "spark.memory.offHeap.size": "100m"}
    conf |= {"spark.executor.memoryOverhead": "10m", "spark.memory.offHeap.enabled": "true"}
    api.driver(conf)
    assert api.nth(1, "POST").body["spec"]["containers"][0]["resources"]["limits"]["memory"] == "1134Mi"
    api.start("connect", "--port", "0", conf=conf)
    assert api.nth(2, "POST").body["spec"]["containers"][0]["resources"]["limits"]["memory"] == "2158Mi"
    assert "WARN" not in api.log.read_text()


def only_the_default_seccomp_profile_yields_to_openshift(api):
    refusal = 403, {"message": f"unable to validate: [{'provider x: Forbidden, ' * 99} seccomp may not be set]"}
    api.answer = lambda request: refusal if "seccompProfile" in json.dumps(request.body) else None
    api.ends(submit(api), 0)
    assert [len(pod["spec"]["containers"]) for pod in api.pods] == [2, 2]
    chosen = api.write("chosen.yaml", "spec: {securityContext: {seccompProfile: {type: RuntimeDefault}}}")
    api.ends(submit(api, {K + "driver.podTemplateFile": chosen}), 1, "unable to validate")
    api.requests.clear()
    api.driver({"spark.executor.instances": 2})
    assert ["seccomp" in json.dumps(api.nth(n, "POST").body) for n in (1, 2, 3)] == [True, False, False]


def run(case):
    with tempfile.TemporaryDirectory() as directory:
        api = Api(directory)
        try:
            case(api)
            return f"ok {case.__name__}"
        except Exception:
            return f"not ok {case.__name__}: {traceback.format_exc()}"
        finally:
            for process in api.processes:
                process.terminate()
                process.wait(WAIT_S)


def main():
    subject = ("-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1")
    key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", KEY)
    subprocess.run(["openssl", "req", "-x509", *key, *subject, "-out", CERTIFICATE], check=True, capture_output=True)
    cases = (
        the_watch_resumes_and_lists_again_after_410,
        a_pod_whose_response_was_lost_is_not_created_twice,
        another_applications_pod_is_not_deleted,
        pending_pods_are_limited,
        the_watchdog_cleans_up_with_a_rotated_token,
        a_plugin_runs_again_when_its_token_is_rejected,
        credentials_go_only_to_their_own_cluster,
        mistakes_are_named_before_anything_is_created,
        a_role_without_secrets_gets_config_maps,
        a_templates_owners_are_kept,
        a_busy_server_is_asked_again,
        containers_have_sparks_sizes,
        only_the_default_seccomp_profile_yields_to_openshift,
    )
    with ThreadPoolExecutor(len(cases)) as pool:
        results = list(pool.map(run, cases))
    print("\n".join(results))
    return int(any(line.startswith("not ok") for line in results))


if __name__ == "__main__":
    sys.exit(main())
