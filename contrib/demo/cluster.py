"""A sparkc cluster on this machine, for the demo and for tests: each role a process, free ports on loopback, files in a temporary folder."""
import json, os, re, shutil, signal, subprocess, tempfile, time, urllib.request
from pathlib import Path

TIMEOUT_S = 300  # only for what hangs: a busy machine can be slow


class Cluster:
    """One master and some workers, each a process of its own with free ports on loopback, files in a temporary folder."""

    def __init__(self, sparkc, workers, cores=1, memory="1g", port=0):
        self.sparkc, self.cores, self.memory = Path(sparkc), cores, memory
        self.folder = Path(tempfile.mkdtemp(prefix="sparkc-demo-"))
        self.env = dict(os.environ, STATE_DIRECTORY=str(self.folder), SPARK_CONF_DIR=str(self.folder))  # the cluster's key is made there at the first start
        (self.folder / "spark-defaults.conf").write_text("spark.ui.port 0\n")
        self.processes, self.pages = {}, {}
        self.url = self.start("master", "--port", str(port), "--webui-port", "0", "--gossip-port", "0")
        for i in range(workers):
            self.start_worker(f"worker-{i + 1}")

    def start_worker(self, name):
        return self.start(name, "--port", "0", "--webui-port", "0", "--gossip-port", "0", "--cores", str(self.cores), "--memory", self.memory,
                          "--work-dir", str(self.folder / name), self.url)

    def start(self, name, *options):
        """Starts a role and waits until it says where it listens; returns that address."""
        log = open(self.folder / f"{name}.log", "w+")
        p = subprocess.Popen([self.sparkc, name.split("-")[0], *options], stdout=log, stderr=log, env=self.env, start_new_session=True)
        self.processes[name] = p
        for _ in range(TIMEOUT_S * 20):
            said = re.search(r"listening at (\S+), status at (\S+)", Path(log.name).read_text())
            if said:
                self.pages[name] = said.group(2)
                return said.group(1)
            if p.poll() is not None:
                break
            time.sleep(0.05)
        raise SystemExit(f"{name} did not start:\n{Path(log.name).read_text()}")

    def wait_for_workers(self, count):
        """Until so many have registered: an application that starts earlier plans for fewer executors."""
        for _ in range(TIMEOUT_S * 20):
            with urllib.request.urlopen(self.pages["master"].rstrip("/") + "/json", timeout=TIMEOUT_S) as page:
                if json.load(page)["aliveworkers"] >= count:
                    return
            time.sleep(0.05)
        raise SystemExit(f"fewer than {count} workers have registered")

    def run(self, *words, **kw):
        return subprocess.run([self.sparkc, *words], env=self.env, timeout=TIMEOUT_S, **kw)

    def stop(self):
        for p in self.processes.values():
            p.send_signal(signal.SIGTERM)
        for p in self.processes.values():
            try:
                p.wait(TIMEOUT_S)
            except subprocess.TimeoutExpired:
                p.kill()
        shutil.rmtree(self.folder, ignore_errors=True)
