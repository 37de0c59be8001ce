#!/usr/bin/env python3
"""Applications on Hadoop's ResourceManager and two NodeManagers, which have no sparkc. It requires root.

usage: check_yarn.py [CASE...]
"""

import contextlib
import io
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import traceback
from pathlib import Path

import jvm_programs
import pyarrow as pa
import pyarrow.parquet as pq
import servers
import yarn_cluster
from airflow_task import Task
from harness import WAIT_S, environment, until
from yarn_cluster import DATA_NODE, GLIBC, NODES, USER, rest

SPARKC = servers.BUILD / "sparkc"
HOME = f"/user/{USER}"
STAGING = f"{HOME}/.sparkcStaging"
ROWS, FILES = 400_000, 8
CLUSTER = ("--deploy-mode", "cluster")
INTERPRETER = "./environment/bin/python"
PYTHON_ARCHIVE = f"hdfs://{HOME}/python.tar#environment"
ODD = """a "b" 'c' $UNSET `d` $(e) \\ {{UNSET}} <LOG_DIR> ü; #"""
APPLICATION = re.compile(r"application_\d+_\d+")

# Tasks of the first stage wait, at the IDs that end in 999, until a file appears. They leave their executor's ID.
JOB = f"""
import os, sys, time
from pyspark.sql import SparkSession, functions as F

def gated_square(x, gate):
    if x % 1000 == 999:
        open(f"{{gate}}.{{os.environ['SPARK_EXECUTOR_ID']}}", "w").close()
        while not os.path.exists(gate):
            time.sleep(0.05)
    return x * x % 11

def answer(spark, gate):
    square = F.udf(lambda x: gated_square(x, gate), "long")
    rows = spark.read.parquet("{HOME}/numbers").groupBy(square("id").alias("k")).count()
    return sorted(map(tuple, rows.collect()))

spark = SparkSession.builder.config("spark.sql.files.maxPartitionBytes", "256k").getOrCreate()
for gate in sys.argv[1:]:
    while not os.path.exists(gate + ".start"):
        time.sleep(0.05)
    print(answer(spark, gate), flush=True)
"""
ANSWER = str(sorted((k, sum(x * x % 11 == k for x in range(ROWS))) for k in {x * x % 11 for x in range(11)}))
COUNT = "SELECT count(*), sum(n) FROM (SELECT id % 100, count(*) n FROM range(0, 1000000, 1, 8) GROUP BY 1)"
COUNTED = "100\t1000000\n"
ENDLESS = "SELECT sum(id % 7) FROM range(0, 1000000000000000, 1, 2)"
SLEEPER = "import time\nfrom pyspark.sql import SparkSession\nSparkSession.builder.getOrCreate()\ntime.sleep(3600)"


def conf(**settings):
    return [word for key, value in settings.items() for word in ("--conf", f"spark.{key.replace('_', '.')}={value}")]


NO_WAIT = conf(yarn_submit_waitAppCompletion="false")


class Submission:
    """A `sparkc submit` in the background."""

    def __init__(self, case, words, env):
        self.out, self.err = (case.directory / f"{name}-{len(case.submissions)}" for name in ("out", "err"))
        with open(self.out, "w") as out, open(self.err, "w") as err:
            self.process = subprocess.Popen(
                words, cwd=case.directory, env=env, stdin=subprocess.PIPE, stdout=out, stderr=err
            )

    def await_(self, what, check):
        def holds():
            has_ended = self.process.poll() is not None
            result = check()
            assert result or not has_ended, f"it ended before {what}: {self.err.read_text()[-3000:]}"
            return result

        return until(lambda: f"{what}: {self.err.read_text()[-3000:]}", holds, 0.1)

    def finish(self, status=0, *words):
        self.process.communicate(timeout=WAIT_S)
        errors = self.err.read_text()
        assert self.process.returncode == status and all(w in errors for w in words), (self.process.returncode, errors)
        return self.out.read_text()


class Case:
    def __init__(self, cluster, directory):
        self.cluster, self.directory = cluster, Path(directory)
        self.env = environment(directory) | {"HADOOP_CONF_DIR": str(cluster.conf), "HADOOP_USER_NAME": USER}
        self.submissions = []
        self.earlier = {application["id"] for application in all_applications()}

    def file(self, name, text):
        (self.directory / name).write_text(text)
        return name

    def start(self, *words, **env):
        small = [] if {"--status", "--kill"} & set(words) else conf(executor_memory="512m", driver_memory="512m")
        command = [SPARKC, "submit", "--master", "yarn", *small, *words]
        self.submissions.append(Submission(self, command, {k: v for k, v in (self.env | env).items() if v}))
        return self.submissions[-1]

    def python(self, *words):
        if "cluster" in words:
            named = ("--conf", f"spark.yarn.appMasterEnv.PYSPARK_PYTHON={INTERPRETER}")
            return self.start("--archives", PYTHON_ARCHIVE, *named, *words, PYSPARK_PYTHON=sys.executable)
        env = {"PYSPARK_DRIVER_PYTHON": sys.executable, "PYSPARK_PYTHON": INTERPRETER}
        return self.start("--archives", PYTHON_ARCHIVE, *words, **env)

    def sql(self, text, *words, **env):
        return self.start(*words, self.file(f"query-{len(self.submissions)}.sql", text), **env)

    def job(self, *words, queries=1):
        """Runs JOB, whose first query starts at once. Returns it and the gates of its queries."""
        gates = [self.directory / f"gate-{len(self.submissions)}-{i}" for i in range(queries)]
        begin(gates[0])
        return self.python(*words, self.file("job.py", JOB), *gates), gates

    def applications(self):
        return sorted((a for a in all_applications() if a["id"] not in self.earlier), key=lambda a: a["id"])

    def application(self, *states):
        """The newest one, once it is in one of these states."""
        newest = lambda: self.applications()[-1:]  # noqa: E731
        return until(lambda: f"{states}: {newest()}", lambda: [a for a in newest() if a["state"] in states], 0.1)[0]

    def expect_end(self, final_status, *words):
        application = self.application("FINISHED", "FAILED", "KILLED")
        assert application["finalStatus"] == final_status, application
        assert all(word in application["diagnostics"] for word in words), application["diagnostics"]
        return application

    def expect_nothing_left(self):
        def leftovers():
            files = [*self.cluster.root.glob("*/disk?/usercache/*/appcache/*"), *self.cluster.entries(STAGING)]
            running = [a["id"] for a in self.applications() if a["finalStatus"] == "UNDEFINED"]
            return [*processes("").values(), *files, *running, *[1] * rest("metrics")["clusterMetrics"]["allocatedMB"]]

        until(lambda: f"these to go: {leftovers()[:9]}", lambda: not leftovers(), 0.2)

    def clean_up(self):
        for submission in self.submissions:
            submission.process.kill()
            submission.process.communicate()
        for application in self.applications():
            if application["finalStatus"] == "UNDEFINED":
                self.start("--kill", application["id"]).finish()


def all_applications():
    return (rest("apps")["apps"] or {}).get("app", [])


def processes(command):
    """Those in containers whose command line has this text, by process ID."""
    found = {}
    for path in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            line = (path / "cmdline").read_text(errors="replace").replace("\0", " ")
            if command in line and b"CONTAINER_ID=" in (path / "environ").read_bytes():
                found[int(path.name)] = line
    return found


def executors():
    return {int(line.split("/")[-1]): pid for pid, line in processes("sparkc executor ").items()}


def begin(gate):
    Path(f"{gate}.start").touch()


def await_tasks(job, gate, n):
    """Returns the IDs of the executors whose tasks wait at the gate, once there are so many."""

    def waiting():
        return {int(path.suffix[1:]) for path in gate.parent.glob(f"{gate.name}.[0-9]*")} & set(executors())

    job.await_(f"tasks on {n} executors", lambda: len(waiting()) >= n)
    return sorted(waiting())


def answers(text):
    return [line for line in text.splitlines() if line.startswith("[(")]


# ---- the common paths ----


def sql_in_client_mode(c):
    tagged = conf(yarn_tags="nightly, etl", yarn_priority=3, executor_memoryOverhead="128m")
    tagged += conf(memory_offHeap_enabled="true", memory_offHeap_size="128m", executor_pyspark_memory="1g")
    assert c.sql(COUNT, "--name", ODD, "--queue", "spare", *tagged).finish() == COUNTED
    application = c.expect_end("SUCCEEDED")
    shown = {key: application[key] for key in ("name", "user", "queue", "applicationType", "priority")}
    assert shown == {"name": ODD, "user": USER, "queue": "root.spare", "applicationType": "SPARK", "priority": 3}, shown
    assert {"nightly", "etl"} <= set(application["applicationTags"].split(","))
    assert re.search(rf"{application['id'][12:]}_01_000002 of capacity <memory:768,", c.cluster.log("a"))


def airflow_task(c, mode, text, **arguments):
    """Airflow kills with Hadoop's command `yarn`."""
    java = f"java -XX:TieredStopAtLevel=1 -cp '{c.cluster.conf}:{c.cluster.jars}'"
    c.file("yarn", f'#!/bin/sh\nexec {java} org.apache.hadoop.yarn.client.cli.ApplicationCLI "$@"\n')
    (c.directory / "yarn").chmod(0o755)
    env = c.env | {"PATH": f"{c.directory}:{c.env['PATH']}"}
    extra = {"yarn_resourcemanager_webapp_address": "127.0.0.1:8088"}
    arguments |= {"executor_memory": "512m", "driver_memory": "512m", "num_executors": 1, "deploy_mode": mode}
    application = c.file(f"airflow-{len(c.submissions)}.sql", text)
    c.submissions.append(Task(c.directory, env, "yarn", extra, application=application, **arguments))
    return c.submissions[-1]


def airflow_submits_follows_and_kills(c):
    for mode, arguments in ("client", {}), ("cluster", {"durable": False}):
        airflow_task(c, mode, COUNT, **arguments).ends("succeeded")
        airflow_task(c, mode, "SELECT * FROM nowhere", **arguments).ends("failed")
        task = airflow_task(c, mode, ENDLESS, **arguments)
        task.until("an executor", executors)
        task.kill()
        c.expect_nothing_left()
    airflow_task(c, "cluster", COUNT, yarn_track_via_rm_api=True).ends("succeeded")


def python_in_client_mode(c):
    job, (gate,) = c.job("--num-executors", "2")
    await_tasks(job, gate, 2)
    assert c.application("RUNNING")["runningContainers"] == 3
    for pid in executors().values():
        mapped = set(re.findall(r"/\S+\.so\S*", Path(f"/proc/{pid}/maps").read_text()))
        assert not [path for path in mapped if "/filecache/" not in path and not GLIBC.match(Path(path).name)], mapped
        assert any("libcurl" in path for path in mapped), mapped
        assert not re.search(rb"[0-9a-f]{64}", Path(f"/proc/{pid}/environ").read_bytes())
    for script in c.cluster.root.glob("*/disk?/usercache/*/appcache/*/*/launch_container.sh"):
        assert not re.search(r"[0-9a-f]{64}|SPARKC_", script.read_text())
    gate.touch()
    assert answers(job.finish()) == [ANSWER]
    c.expect_end("SUCCEEDED")


def python_in_cluster_mode(c):
    job, (gate,) = c.job(*CLUSTER, *conf(ui_enabled="true"))
    await_tasks(job, gate, 2)
    application = c.application("RUNNING")
    assert c.cluster.entries(STAGING)[application["id"]]["permission"] == "700"
    attempt = lambda: rest(f"apps/{application['id']}/appattempts")["appAttempts"]["appAttempt"][0]  # noqa: E731
    assert attempt()["nodeId"].split(":")[0] in NODES
    proxied = until("the web UI", lambda: servers.responds(f"{application['trackingUrl']}metrics"), 0.5)
    assert "sparkc_" in proxied, proxied[:300]
    gate.touch()
    assert job.finish(0, "RUNNING: on 127.0.0.", "FINISHED with exit status 0") == application["id"] + "\n"
    assert answers(c.cluster.output(application["id"])) == [ANSWER]
    c.expect_end("SUCCEEDED")


def a_jar_in_both_modes(c):
    sources = Path(__file__).with_name("jvm")
    jar = jvm_programs.build(c.directory / "faults.jar", [sources / "Faults.java"])
    # The containers' user may be unable to read this user's files.
    home = c.directory / "spark"
    shutil.copytree(jvm_programs.SPARK_HOME / "jars", home / "jars")
    c.directory.chmod(0o755)
    words = "--num-executors", "1", *conf(home=home, executor_memory="1g"), "--files", c.file("three", "abc") + "#alias"
    words += "--class", "Faults", jar, "sum", "file", "mode", "heap"
    for mode in "client", "cluster":
        output = c.start("--deploy-mode", mode, *words, XDG_CACHE_HOME=str(c.directory)).finish()
        application = c.expect_end("SUCCEEDED")
        output = output if mode == "client" else c.cluster.output(application["id"])
        found = dict(re.findall(r"^(sum|file|mode|heap): (.*)", output, re.M))
        assert 450 < int(found.pop("heap")) <= 512, output  # the engine has the other half
        assert found == {"sum": "4950", "file": "300", "mode": f"{mode} {mode}"}, output


def sql_and_shared_object_in_cluster_mode(c):
    assert c.cluster.output(c.sql(COUNT, *CLUSTER).finish().strip()) == COUNTED
    source = """#include <stdio.h>\n#include "sparkc.h"
        int sparkc_application(sparkc_session *s, int argc, char **argv) {
            printf("%d %s %s\\n", argc, argv[1], s ? sparkc_version() : "");
            return 7;
        }"""
    compiler = ["cc", "-shared", "-fPIC", f"-I{servers.ROOT}/include", "-o", "my app.so", c.file("app.c", source)]
    subprocess.run(compiler, cwd=c.directory, check=True)
    application = c.start(*CLUSTER, "my app.so", ODD).finish(7, "FAILED with exit status 7").strip()
    assert c.cluster.output(application) == f"2 {ODD} {(servers.ROOT / 'VERSION').read_text()}"
    c.expect_end("FAILED", "status 7")


def manual(c):
    sys.path.insert(0, str(servers.ROOT / "tests/docs"))
    os.environ.update(SC_ROOT=str(servers.ROOT), SC_BUILD=str(servers.BUILD))
    from test_manual import Shell, blocks_of, run_block

    with contextlib.closing(Shell(c.directory, "")) as shell:
        shell.run(f"export HADOOP_CONF_DIR={c.cluster.conf} HADOOP_USER_NAME={USER} PATH={sys.prefix}/bin:$PATH")
        shell.run("export AWS_EC2_METADATA_DISABLED=true NO_GCE_CHECK=true; unset PYSPARK_PYTHON")
        shell.run("echo spark.ui.showConsoleProgress false >> spark-defaults.conf")
        for block in blocks_of((servers.ROOT / "docs/yarn.md").read_text()):
            block.marker = "" if block.language == "console" else block.marker
            run_block(shell, block)


def time_to_first_answer(c):
    """Only reports: sparkc and Python are on the nodes by now."""
    python = "from pyspark.sql import SparkSession, functions as F\nspark = SparkSession.builder.getOrCreate()\n"
    python += "print(spark.range(1000).groupBy(F.udf(lambda x: x % 10, 'long')('id')).count().count())"
    kinds = {
        "SQL": (lambda *words: c.sql(COUNT, *words), COUNTED),
        "Python": (lambda *words: c.python(*words, c.file("first.py", python)), "10\n"),
    }
    for kind, (start, expected) in kinds.items():
        for mode in ("client", "cluster"):
            times = []
            for _ in range(3):
                began, job = time.monotonic(), start("--deploy-mode", mode)

                def output(job=job, mode=mode):
                    text = job.out.read_text()
                    return text if mode == "client" or not text else c.cluster.output(text.strip())

                job.await_("the answer", lambda output=output, expected=expected: output() == expected)
                times.append(time.monotonic() - began)
                job.finish()
            print(f"# {kind} in {mode} mode: first answer after {sorted(times)[1]:.1f} s (median of 3)", flush=True)
    for digest in c.cluster.entries(f"{HOME}/.sparkcRuntime"):
        (archive,) = c.cluster.entries(f"{HOME}/.sparkcRuntime/{digest}").values()
        print(f"# sparkc's archive: {archive['length'] / 1e6:.0f} MB", flush=True)


# ---- files and text ----

FILES_JOB = """
import os, sys
from pyspark import SparkFiles
from pyspark.sql import SparkSession, functions as F
import helper

def seen(_):
    paths = ["data/inner.txt", SparkFiles.get("data/inner.txt"), "renamed.txt", SparkFiles.get("plain.txt")]
    variables = [os.environ["TEXT"], str(os.path.isdir(os.environ["HERE"]))]
    return [*(open(path).read() for path in paths), helper.NAME, *variables]

print(SparkSession.builder.getOrCreate().range(1).select(F.udf(seen, "array<string>")("id")).first()[0])
print(sys.argv[1:], os.environ.get("TEXT"))
"""


def files_and_odd_text(c):
    """SPARK-2718 and SPARK-24446: YARN passes commands through bash, which ate quotes in arguments and settings."""
    with tarfile.open(c.directory / "my $data.tar.gz", "w:gz") as archive:
        archive.add(c.directory / c.file("inner.txt", "inner"), "inner.txt")
    words = ["--archives", f"{PYTHON_ARCHIVE},my $data.tar.gz#data", "--py-files", c.file("helper.py", "NAME = 'h'")]
    words += ["--files", c.file("plain.txt", "plain"), *conf(yarn_dist_files=c.file("a`b`.txt", "d") + "#renamed.txt")]
    words += conf(executorEnv_TEXT=ODD, executorEnv_HERE="{{PWD}}/data", yarn_appMasterEnv_TEXT=ODD)
    words += conf(yarn_dist_archives="my $data.tar.gz#data")
    words += [c.file("files.py", FILES_JOB), ODD, ""]
    seen = ["inner", "inner", "d", "plain", "h", ODD, "True"]
    assert c.python(*words).finish() == f"{seen}\n{[ODD, '']} None\n"
    assert c.cluster.output(c.python(*CLUSTER, *words).finish().strip()) == f"{seen}\n{[ODD, '']} {ODD}\n"


def runtime_archive(c):
    """Two first applications of a user upload sparkc at once. A copy of it then serves as spark.yarn.archive."""
    elsewhere = conf(yarn_stagingDir=f"{HOME}/staging-{c.directory.name}")
    for job in [c.sql(COUNT, *elsewhere), c.sql(COUNT, *elsewhere, *CLUSTER)]:
        job.finish()
    cache = f"{HOME}/staging-{c.directory.name}/{USER}/.sparkcRuntime"
    (digest,) = c.cluster.entries(cache)
    uploads = c.cluster.entries(f"{cache}/{digest}")
    assert c.sql(COUNT, *elsewhere).finish() == COUNTED
    assert c.cluster.entries(f"{cache}/{digest}").keys() == uploads.keys()
    archive = f"{cache}/{digest}/{min(uploads)}"
    assert c.sql(COUNT, *conf(yarn_archive=f"hdfs://{archive}")).finish() == COUNTED
    with tarfile.open(fileobj=io.BytesIO(c.cluster.hdfs("GET", archive, "OPEN"))) as content:
        content.extractall(c.directory / "installed", filter="data")
    lazy = re.findall(r'SC_SONAME_(\w+) "(.*)"', (servers.BUILD / "gen/sonames.h").read_text())
    absent = {name for name, soname in lazy if not (c.directory / "installed/lib" / soname).exists()}
    assert absent == {"BPF", "EDIT", "NANOMSG", "SYSTEMD", "ZOOKEEPER_MT"}, absent
    assert c.sql(COUNT, *conf(yarn_archive=f"local:{c.directory}/installed")).finish() == COUNTED
    assert not (c.directory / "installed/lib/libsparkc.so.0").exists()
    (c.directory / "installed/bin/sparkc").unlink()
    c.sql(COUNT, *conf(yarn_archive=f"local:{c.directory}/installed")).finish(1, "exitCode: 127", "bin/sparkc")


def staging_without_hdfs(c):
    """As on a file system that all nodes have mounted. The second application preserves its directory."""
    local = conf(yarn_stagingDir=f"file://{c.directory}/shared")
    assert c.cluster.output(c.sql(COUNT, *CLUSTER, *local).finish().strip()) == COUNTED
    application = c.sql(COUNT, *CLUSTER, *local, *conf(yarn_preserve_staging_files="true")).finish().strip()
    shell = [SPARKC, "sql", "--master", "yarn", *local, "-e", COUNT]
    assert (
        subprocess.run(shell, cwd=c.directory, env=c.env, capture_output=True, text=True, check=True).stdout == COUNTED
    )
    (kept,) = (c.directory / "shared" / USER / ".sparkcStaging").iterdir()
    assert kept.name == f"{application}.preserved" and kept.stat().st_mode & 0o777 == 0o700


def refusals(c):
    unreachable = {"hadoop.yarn.resourcemanager.ha.rm-ids": "b", "network.timeout": "1s"}
    for words, *messages in [
        ((*conf(executor_memory="64g"),), "spark.executor.memory", "maximum of 4096 MiB"),
        (("--executor-cores", "64"), "spark.executor.cores is 64"),
        ((*CLUSTER, *conf(driver_memory="64g")), "spark.driver.memory", "maximum of 4096 MiB"),
        (("--queue", "small", *conf(executor_memory="2g")), "spark.executor.memory", "maximum of 1024 MiB"),
        (("--queue", "nowhere"), "unknown queue: nowhere"),
        (("--queue", "nowhere", *CLUSTER, *NO_WAIT), "unknown queue: nowhere"),
        (("--queue", "stopped"), "STOPPED"),
        (conf(yarn_executor_nodeLabelExpression="gpu"), "label"),
        (conf(hadoop_hadoop_security_authentication="kerberos"), "yarn.resourcemanager.principal"),
        (conf(hadoop_hadoop_rpc_protection="secrecy"), "INVALID_CONF_VALUE", "hadoop.rpc.protection"),
        (conf(yarn_maxAppAttempts="0"), "INVALID_CONF_VALUE", "spark.yarn.maxAppAttempts"),
        (conf(yarn_dist_files=f"{c.file('a.txt', 'a')},missing.txt"), "missing.txt"),
        (conf(yarn_dist_files="a.txt#$(id)"), "INVALID_CONF_VALUE", "#NAME"),
        (conf(yarn_dist_archives=c.file("bad.tar.gz", "not an archive")), "failed 2 times", "bad.tar.gz"),
        (conf(**unreachable), "CONNECTION_FAILED", "127.0.0.12:8032", "yarn-site.xml"),
    ]:
        c.sql(COUNT, *words).finish(1, *messages)
    c.sql(COUNT, HADOOP_CONF_DIR="").finish(1, "set HADOOP_CONF_DIR")
    c.sql(COUNT, HADOOP_USER_NAME="homeless").finish(1, "/user/homeless is not writable", "spark.yarn.stagingDir")
    for option in ("--status", "--kill"):
        c.start(option, "application_1_0001").finish(1, "SUBMISSION_NOT_FOUND")
        c.start(option, "driver-1").finish(1, "SUBMISSION_NOT_FOUND", "look like")


# ---- failures ----


def failing_drivers(c):
    """SPARK-3293: an application whose driver had failed was shown as SUCCEEDED."""
    c.sql("SELECT nothing").finish(1, "UNRESOLVED_COLUMN")
    c.expect_end("FAILED")
    c.python(c.file("raising.py", SLEEPER.replace("time.sleep(3600)", "1 / 0"))).finish(1, "ZeroDivisionError")
    c.expect_end("FAILED")
    failing = c.file("failing.py", "print('ran')\nraise ValueError('the reason')")
    application = c.python(*CLUSTER, failing).finish(1, "ValueError: the reason").strip()
    c.expect_end("FAILED", "ValueError: the reason")
    assert c.cluster.output(application) == "ran\n"
    application = c.python(*CLUSTER, *conf(yarn_maxAppAttempts=2), failing).finish(1, "ValueError: the reason").strip()
    assert c.cluster.output(application) == "ran\nran\n"


def sessions_one_after_another(c):
    program = "from pyspark.sql import SparkSession\nfor memory in ('512m', '768m'):\n"
    program += "    spark = SparkSession.builder.config('spark.executor.memory', memory).getOrCreate()\n"
    program += "    print(spark.range(0, 100, 1, 4).distinct().count())\n    spark.stop()"
    assert c.cluster.output(c.python(*CLUSTER, c.file("twice.py", program)).finish().strip()) == "100\n100\n"
    assert len(c.applications()) == 1


def executor_lost_in_mid_query(c):
    job, (gate,) = c.job()
    victim, _ = await_tasks(job, gate, 2)
    os.kill(executors()[victim], signal.SIGKILL)
    job.await_("a replacement", lambda: 3 in await_tasks(job, gate, 1) and "was lost" in job.err.read_text())
    gate.touch()
    assert answers(job.finish(0, f"Executor {victim} was lost: container_", "killed by signal 9")) == [ANSWER]


def executor_exceeds_its_memory(c):
    program = "import time\nfrom pyspark.sql import SparkSession, functions as F\n"
    program += "hog = F.udf(lambda x: (b'x' * (1 << 30), time.sleep(3600))[1])\n"
    program += "SparkSession.builder.getOrCreate().range(1).select(hog('id')).collect()"
    job = c.python("--num-executors", "1", *conf(executor_maxNumFailures=1), c.file("hog.py", program))
    job.finish(1, "exceeded its memory; raise spark.executor.memoryOverhead", "spark.executor.maxNumFailures")
    program = "import time\nhog = b'x' * (1 << 30)\ntime.sleep(3600)"
    c.python(*CLUSTER, *conf(yarn_maxAppAttempts=1), c.file("driver.py", program)).finish(1, "'PHYSICAL' memory limit")


def master_lost_in_client_mode(c):
    job, (gate,) = c.job()
    await_tasks(job, gate, 2)
    (master,) = processes("yarn-master")
    os.kill(master, signal.SIGKILL)
    job.await_("new executors", lambda: min(await_tasks(job, gate, 2)) > 2)
    gate.touch()
    assert answers(job.finish(0, "its application master has ended")) == [ANSWER]
    c.expect_end("SUCCEEDED")


def master_lost_in_cluster_mode(c):
    job, (gate,) = c.job(*CLUSTER)
    await_tasks(job, gate, 2)
    (master,), (driver,) = processes("yarn-master"), processes("job.py")
    os.kill(master, signal.SIGKILL)
    job.await_("another driver", lambda: processes("job.py").keys() - {driver})
    assert driver not in processes("job.py")
    gate.touch()
    assert answers(c.cluster.output(job.finish().strip())) == [ANSWER]


def driver_killed(c):
    job = c.sql(ENDLESS)
    job.await_("executors", lambda: len(executors()) == 2)
    job.process.kill()
    c.expect_end("FAILED", "it was killed")
    c.expect_nothing_left()
    job, (gate,) = c.job()
    await_tasks(job, gate, 2)
    job.process.kill()
    c.expect_end("FAILED")
    c.expect_nothing_left()
    job = c.sql(ENDLESS, *CLUSTER)
    job.await_("executors", lambda: len(executors()) == 2)
    os.kill(*processes("sparkc driver"), signal.SIGKILL)
    job.finish(137, "signal 9")
    c.expect_end("FAILED", "signal 9")


def killed_from_outside(c):
    """SPARK-7705 and SPARK-17340: killing an application left its staging directory."""
    job = c.sql(ENDLESS, *conf(yarn_dist_files=c.file("a.txt", "a")))
    job.await_("executors", lambda: len(executors()) == 2)
    rest(f"apps/{c.application('RUNNING')['id']}/state", "PUT", {"state": "KILLED"})
    job.finish(1, "CLUSTER_MANAGER_ERROR", "killed by user")
    c.expect_nothing_left()
    application = c.python(*CLUSTER, *NO_WAIT, c.file("sleeper.py", SLEEPER)).finish().strip()
    until("executors", lambda: len(executors()) == 2, 0.1)
    assert " RUNNING: on 127.0.0." in c.start("--status", application).finish()
    rest(f"apps/{application}/state", "PUT", {"state": "KILLED"})
    c.expect_end("KILLED")
    assert c.sql(COUNT).finish() == COUNTED


def waiting_in_a_queue(c):
    """The queue runs one application at a time. Of those that wait, one is interrupted and one killed."""
    queue = ("--queue", "small", "--num-executors", "1", *conf(yarn_dist_files=c.file("a.txt", "a")))
    first = c.python(*queue, c.file("sleeper.py", SLEEPER))
    c.application("RUNNING")
    interrupted, killed, patient = (c.sql(COUNT, *queue) for _ in range(3))
    for job in interrupted, killed, patient:
        job.await_("a warning", lambda job=job: "AM resource limit" in job.err.read_text())
    ids = [APPLICATION.search(job.err.read_text())[0] for job in (interrupted, killed)]
    interrupted.process.terminate()
    killed.process.kill()
    interrupted.process.wait(WAIT_S)
    assert rest(f"apps/{ids[0]}")["app"]["state"] == "KILLED"
    first.process.terminate()
    assert patient.finish() == COUNTED
    until("its end", lambda: "has ended, or the nodes" in rest(f"apps/{ids[1]}")["app"]["diagnostics"], 0.2)


# ---- scheduling ----


def scale_up_and_down(c):
    dynamic = {"enabled": "true", "maxExecutors": 3, "executorIdleTimeout": "1s"}
    job, gates = c.job(*conf(**{f"dynamicAllocation.{key}": value for key, value in dynamic.items()}), queries=2)
    await_tasks(job, gates[0], 3)
    gates[0].touch()
    job.await_("no executors", lambda: not executors() and c.application("RUNNING")["runningContainers"] == 1)
    begin(gates[1])
    assert min(await_tasks(job, gates[1], 1)) > 3
    gates[1].touch()
    assert answers(job.finish()) == [ANSWER, ANSWER]
    number = c.application("FINISHED")["id"].removeprefix("application_")
    assert re.search(rf"assignedContainer .*appattempt_{number}_.* type=NODE_LOCAL", c.cluster.log("a"))


def excluded_node(c):
    job = c.sql(ENDLESS, "--num-executors", "3", *conf(yarn_exclude_nodes=DATA_NODE))
    job.await_("executors", lambda: len(executors()) == 3)
    assert all(f"/{NODES[0]}/" in line for line in processes("sparkc executor ").values())
    job.process.terminate()


def preemption(c):
    """SPARK-8167: preempted executors counted as failures, and so failed the application."""
    strict = conf(executor_memory="1400m", executor_maxNumFailures=1, task_maxFailures=1)
    for decommissions in ("false", "true"):
        job, (gate,) = c.job(
            "--queue", "spare", "--num-executors", "4", *strict, *conf(decommission_enabled=decommissions)
        )
        await_tasks(job, gate, 3)
        assert c.sql(COUNT, *conf(executor_memory="2g")).finish() == COUNTED
        job.await_("the warning", lambda job=job: "was preempted" in job.err.read_text())
        gate.touch()
        assert answers(job.finish()) == [ANSWER]
        c.expect_nothing_left()


def failover_and_new_tokens(c):
    """The second ResourceManager replaces the key of masters' tokens; the third accepts only the new one."""
    job, (gate,) = c.job()
    waiter = c.python(*CLUSTER, "--num-executors", "1", c.file("sleeper.py", SLEEPER))
    job.await_("executors", lambda: len(processes("sparkc executor ")) == 3)
    before = set(processes("sparkc executor "))
    rolling = {
        "yarn.am.liveness-monitor.expiry-interval-ms": 15000,
        "am-rm-tokens.master-key-rolling-interval-secs": 46,
    }
    c.cluster.kill("a")
    c.cluster.start_resource_manager("b", rolling)
    job.await_("a new key", lambda: "Activating next master key" in c.cluster.log("b"))
    c.cluster.kill("b")
    c.cluster.start_resource_manager("a")
    c.cluster.await_nodes()
    assert set(processes("sparkc executor ")) == before
    c.start("--kill", waiter.out.read_text().strip()).finish()
    waiter.finish(1, "KILLED")
    job.await_("its executors alone", lambda: len(processes("sparkc executor ")) == 2)
    os.kill(executors()[1], signal.SIGKILL)
    job.await_("a replacement", lambda: 3 in await_tasks(job, gate, 1))
    gate.touch()
    assert answers(job.finish()) == [ANSWER]
    assert sorted(a["finalStatus"] for a in c.applications()) == ["KILLED", "SUCCEEDED"]


CASES = [
    sql_in_client_mode,
    python_in_client_mode,
    python_in_cluster_mode,
    a_jar_in_both_modes,
    sql_and_shared_object_in_cluster_mode,
    manual,
    time_to_first_answer,
    files_and_odd_text,
    runtime_archive,
    staging_without_hdfs,
    refusals,
    failing_drivers,
    sessions_one_after_another,
    executor_lost_in_mid_query,
    executor_exceeds_its_memory,
    airflow_submits_follows_and_kills,
    master_lost_in_client_mode,
    master_lost_in_cluster_mode,
    driver_killed,
    killed_from_outside,
    waiting_in_a_queue,
    scale_up_and_down,
    excluded_node,
    preemption,
    failover_and_new_tokens,
]


def upload_inputs(cluster):
    for i in range(FILES):
        buffer = io.BytesIO()
        pq.write_table(pa.table({"id": pa.array(range(i * ROWS // FILES, (i + 1) * ROWS // FILES))}), buffer)
        cluster.put(f"{HOME}/numbers/{i}.parquet", buffer.getvalue())
    yarn_cluster.pack_python(cluster.root / "python.tar")
    cluster.put(f"{HOME}/python.tar", (cluster.root / "python.tar").read_bytes())


def run(cluster, names):
    failed = False
    if "python.tar" not in cluster.entries(HOME):
        upload_inputs(cluster)
    for test in (test for test in CASES if not names or test.__name__ in names):
        with tempfile.TemporaryDirectory(dir=cluster.root) as directory:
            case = Case(cluster, directory)
            try:
                test(case)
                case.expect_nothing_left()
                print("ok", test.__name__, flush=True)
            except Exception:
                failed = True
                print("not ok", test.__name__, traceback.format_exc(), flush=True)
            finally:
                case.clean_up()
    return int(failed)


def main():
    yarn_cluster.class_path()  # the namespace has no network to install from
    yarn_cluster.enter_namespaces()
    with tempfile.TemporaryDirectory(prefix="sparkc-yarn-") as root, yarn_cluster.Cluster(root) as cluster:
        return run(cluster, sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
