#!/usr/bin/env python3
"""Metrics and status pages of a running cluster: promtool accepts them, a Prometheus server scrapes them, and an executor's figures grow with
its work."""
import html.parser, json, os, re, shutil, signal, subprocess, sys, tempfile, urllib.error, urllib.parse, urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import harness  # noqa: E402
from harness import WAIT_S  # noqa: E402
from ports import reserved_port  # noqa: E402

SPARKC = Path(os.environ["SC_BUILD"]) / "sparkc"
VOID = {"meta", "br", "hr", "img", "input", "link"}


def get(port, path, accept=None):
    q = urllib.request.Request(f"http://127.0.0.1:{port}{path}", headers={"Accept": accept} if accept else {})
    with urllib.request.urlopen(q, timeout=WAIT_S) as r:
        return r.read().decode(), r.headers["Content-Type"]


def until(what, test):
    """The first true answer. Errors of connecting count as not yet."""
    errors = []

    def attempt():
        try:
            return test()
        except OSError as e:
            errors[:] = [e]
            return None
    return harness.until(lambda: f"{what} {errors}", attempt, 0.1)


class Cluster:
    """A master, a worker and an application that works until it is ended."""

    def __init__(self, folder):
        self.folder, self.running = Path(folder), []
        self.env = dict(harness.environment(folder), HOME=folder, TMPDIR=folder)
        self.driver = reserved_port()

    def start(self, name, *args):
        log = open(self.folder / f"{name}.log", "w")
        self.running.append(subprocess.Popen(args, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.env))

    def said(self, name, pattern):
        return until(f"{name} says {pattern}", lambda: re.search(pattern, (self.folder / f"{name}.log").read_text()))

    def begin(self):
        self.start("master", SPARKC, "master", "-p", "0", "--webui-port", "0")
        m = self.said("master", r"listening at (\S+), status at http://127.0.0.1:(\d+)")
        self.url, self.master = m[1], int(m[2])
        self.start("worker", SPARKC, "worker", "-c", "2", "-m", "2g", "-d", str(self.folder / "work"), "--webui-port", "0", self.url)
        self.worker = int(self.said("worker", r"status at http://127.0.0.1:(\d+)")[1])
        (self.folder / "t.csv").write_text("".join(f"{i},{i * 7919 % 1000}\n" for i in range(200000)))
        (self.folder / "queries.sql").write_text("SELECT b, count(*), sum(a) FROM t GROUP BY b ORDER BY 3 DESC LIMIT 3;\n" * 1000)
        text = f"""CREATE TEMPORARY VIEW t (a INT, b INT) USING csv OPTIONS (path '{self.folder}/t.csv');
            """ + f"source {self.folder}/queries.sql;\n" * 1000
        (self.folder / "work.sql").write_text(text)
        self.start("driver", SPARKC, "sql", "-S", "--master", self.url, "--name", "<b>odd", "--conf", f"spark.ui.port={self.driver}", "-f",
                   str(self.folder / "work.sql"))

    def pages(self):
        return {"master": self.master, "worker": self.worker, "driver": self.driver}

    def end(self):
        for p in reversed(self.running):
            p.send_signal(signal.SIGTERM)
            try:
                p.wait(WAIT_S)
            except subprocess.TimeoutExpired:
                p.kill()
                p.wait()


def samples(port, name):
    """{labels: value} of one metric."""
    return {m[1] or "": float(m[2]) for m in re.finditer(rf"^{name}(?:{{(.*)}})? (\S+)$", get(port, "/metrics")[0], re.M)}


def promtool_accepts_every_page(c):
    for role, port in c.pages().items():
        text, kind = get(port, "/metrics")
        assert kind.startswith("text/plain; version=0.0.4"), kind
        r = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True, timeout=WAIT_S)
        assert r.returncode == 0 and not r.stdout and not r.stderr, f"{role}: {r.stdout}{r.stderr}"


def figures_of_an_executor_grow_with_its_work(c):
    cpu = lambda port, name: sum(samples(port, name).values())
    first = until("CPU time of the executor", lambda: cpu(c.worker, "sparkc_executor_cpu_seconds_total"))
    until("more of it", lambda: cpu(c.worker, "sparkc_executor_cpu_seconds_total") > first)
    until("the master has it too", lambda: cpu(c.master, "sparkc_master_executor_cpu_seconds_total") > first)
    assert min(samples(c.worker, "sparkc_executor_resident_memory_bytes").values()) > 1 << 20
    until("eBPF, or the reason why not", lambda: any(samples(c.worker, "sparkc_ebpf_program_up").values())
          or "executor metrics from /proc" in (c.folder / "worker.log").read_text())
    up = samples(c.worker, "sparkc_ebpf_program_up")
    assert len(up) == 11 and set(up.values()) <= {0, 1}, up
    latencies = lambda: samples(c.worker, "sparkc_executor_run_queue_latency_seconds_count")
    if any(up.values()):
        until("a run queue latency", lambda: any(latencies().values()))
    waits = latencies()
    assert bool(waits) == any(up.values()) and all(n > 0 for n in waits.values()), (up, waits)


def the_driver_counts_jobs_and_tasks(c):
    ended = 'outcome="succeeded"'
    before = until("a job", lambda: samples(c.driver, "sparkc_driver_jobs_total").get(ended))
    until("another", lambda: samples(c.driver, "sparkc_driver_jobs_total")[ended] > before)
    assert samples(c.driver, "sparkc_driver_tasks_total")[ended] >= before
    assert samples(c.driver, "sparkc_driver_executors")[""] == 1


def sparks_paths_have_its_names(c):
    for port, path, line in ((c.master, "/metrics/master/prometheus/", 'metrics_master_aliveWorkers_Value{type="gauges"} 1'),
                             (c.worker, "/metrics/prometheus", 'metrics_worker_coresUsed_Value{type="gauges"} 2'),
                             (c.driver, "/metrics/prometheus/", "sparkc_driver_executors 1")):
        assert line in get(port, path)[0].splitlines(), path
    text = get(c.driver, "/metrics/executors/prometheus/")[0]
    assert re.search(r'^metrics_executor_totalCores{application_id="(app-.*)", application_name="\1", executor_id="\d+"} 2$', text, re.M), text


class Balance(html.parser.HTMLParser):
    def __init__(self, text):
        super().__init__()
        self.open, self.text = [], []
        self.feed(text)
        assert not self.open, self.open

    def handle_starttag(self, tag, attrs):
        if tag not in VOID:
            self.open.append(tag)

    def handle_endtag(self, tag):
        assert self.open and self.open.pop() == tag, f"</{tag}>"

    def handle_data(self, data):
        self.text.append(data)


def pages_are_whole_and_escaped(c):
    for role, port in c.pages().items():
        text, kind = get(port, "/")
        page = Balance(text)
        assert kind.startswith("text/html") and "<b>odd" in " ".join(page.text), role
        text = re.sub(r'<script src="\.?/static/kill.js"></script>', "", text)  # from the binary
        assert not re.search(r"<script|src=|url\(|@import", text), f"{role}: it needs other files"
    assert json.loads(get(c.master, "/json")[0])["activeapps"][0]["name"] == "<b>odd"


def a_prometheus_server_scrapes_the_cluster(c):
    port = reserved_port()
    targets = "".join(f"\n  - job_name: {role}\n    static_configs: [{{targets: ['127.0.0.1:{p}']}}]" for role, p in c.pages().items())
    for job, path, p in ("executors", "executors", c.driver), ("spark", "master", c.master):
        targets += f"\n  - job_name: {job}\n    metrics_path: /metrics/{path}/prometheus/\n    static_configs: [{{targets: ['127.0.0.1:{p}']}}]"
    (c.folder / "prometheus.yml").write_text(f"global: {{scrape_interval: 1s, scrape_timeout: 1s}}\nscrape_configs:{targets}\n")
    c.start("prometheus", "prometheus", f"--config.file={c.folder}/prometheus.yml", f"--storage.tsdb.path={c.folder}/tsdb",
            f"--web.listen-address=127.0.0.1:{port}")

    def query(text):
        r = json.loads(get(port, "/api/v1/query?query=" + urllib.parse.quote(text))[0])
        return {x["metric"].get("job"): float(x["value"][1]) for x in r["data"]["result"]}
    until("all targets are up", lambda: query("up") == {"master": 1, "worker": 1, "driver": 1, "executors": 1, "spark": 1})
    until("the master's samples", lambda: query('sparkc_master_workers{state="alive"}') == {"master": 1, "spark": 1})
    until("the worker's samples", lambda: query("sum by (job) (sparkc_executor_cpu_seconds_total)").get("worker", 0) > 0)


def main():
    if not shutil.which("promtool") or not shutil.which("prometheus"):
        print("skip metrics of a cluster: Debian's package prometheus is not installed")
        return 0
    failed = 0
    with tempfile.TemporaryDirectory(prefix="sparkc-metrics-") as folder:
        c = Cluster(folder)
        try:
            c.begin()
            for test in (the_driver_counts_jobs_and_tasks, figures_of_an_executor_grow_with_its_work, promtool_accepts_every_page,
                         pages_are_whole_and_escaped, sparks_paths_have_its_names, a_prometheus_server_scrapes_the_cluster):
                name = test.__name__.replace("_", " ")
                try:
                    test(c)
                    print(f"ok {name}", flush=True)
                except (AssertionError, OSError, KeyError, subprocess.SubprocessError) as e:
                    failed += 1
                    print(f"not ok {name}: {type(e).__name__} {e}", flush=True)
        finally:
            c.end()
            if failed:
                for log in sorted(c.folder.glob("*.log")):
                    print(f"--- {log.name}\n{log.read_text()[-1500:]}")
    return bool(failed)


sys.exit(main())
