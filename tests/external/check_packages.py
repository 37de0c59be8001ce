#!/usr/bin/env python3
"""--packages, from a Maven repository that is built here of packages/. It replaces Ivy's default repositories.

usage: check_packages.py [CASE ...]
"""

import base64
import contextlib
import functools
import http.server
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import urllib.parse
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import jvm_programs
from deployment import WAIT, Cluster
from harness import WAIT_S
from processes import run_tests
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession

SOURCES = Path(__file__).with_name("packages")
STATE = tempfile.TemporaryDirectory(prefix="sc-packages-")
REPOSITORY = Path(STATE.name, "repository")
SCALE, FACTOR, DRIVER = "com.example:scale:1.0", "com.example:factor:1.0", "org.postgresql:postgresql:1.0"
RANGED = "com.example:ranged:1.0"
FROM_FILES = ("--repositories", REPOSITORY.as_uri())
CALL = "CREATE TEMPORARY FUNCTION f AS 'Scale'; SELECT f(14)"
PROGRAM = """
import sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.config("spark.jars.packages", sys.argv[1]).getOrCreate()
spark.udf.registerJavaFunction("f", "Scale", "int")
print(spark.sql("SELECT sum(f(int(id))) FROM range(2, 6, 1, 4)").first()[0])
"""


@functools.cache
def jar(name):
    order = ["Factor", "Scale", "Job"]
    libraries = [jar(other) for other in order[: order.index(name)]]
    return jvm_programs.build(Path(STATE.name, f"{name}.jar"), [SOURCES / f"{name}.java"], libraries)


def publish(coordinate, file, *dependencies):
    def xml(text):
        return "<groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>".format(*text.split(":"))

    group, artifact, version = coordinate.split(":")
    (directory := REPOSITORY.joinpath(*group.split("."), artifact, version)).mkdir(parents=True)
    needs = "".join(f"<dependency>{xml(other)}</dependency>" for other in dependencies)
    pom = f"<project>{xml(coordinate)}<dependencies>{needs}</dependencies></project>"
    (directory / f"{artifact}-{version}.pom").write_text(pom)
    shutil.copy(file, directory / f"{artifact}-{version}.jar")


@contextlib.contextmanager
def served(login=None):
    """Yields the port and the list of requests. The server also answers as a proxy, from the same files."""
    requests = []

    class Handler(http.server.SimpleHTTPRequestHandler):
        def send_head(self):
            requests.append(self.path)
            self.path = urllib.parse.urlsplit(self.path).path
            if not login or self.headers["Authorization"] == f"Basic {base64.b64encode(login).decode()}":
                return super().send_head()
            self.send_response(401)
            self.send_header("WWW-Authenticate", 'Basic realm="packages"')
            self.end_headers()
            return None

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=REPOSITORY)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_port, requests
        finally:
            server.shutdown()


@functools.cache
def java_home():
    """Its java notes each command line."""
    (java := Path(STATE.name, "jdk/bin/java")).parent.mkdir(parents=True)
    java.write_text(f'#!/bin/sh\necho "$*" >>"${{JAVA_COMMANDS:-/dev/null}}"\nexec {shutil.which("java")} "$@"\n')
    java.chmod(0o755)
    return java.parents[1]


def environment(scratch, mirror=None):
    variables = {
        "SPARK_HOME": jvm_programs.SPARK_HOME,
        "PYSPARK_PYTHON": sys.executable,
        "XDG_CACHE_HOME": Path(STATE.name, "cache"),
        "JAVA_HOME": java_home(),
        "JAVA_COMMANDS": scratch.directory / "commands",
        "SPARK_SUBMIT_OPTS": f"-Duser.home={scratch.directory}",
        "DEFAULT_ARTIFACT_REPOSITORY": mirror or (scratch.directory / "empty").as_uri(),
    }
    return {key: str(value) for key, value in variables.items()}


def runs_of_ivy(scratch):
    return (scratch.directory / "commands").read_text().count("sparkc.packages.Main")


def sql(scratch, *options, text=CALL, mirror=None):
    return scratch.run("sql", "-S", *options, "-e", text, env=environment(scratch, mirror))


def submit(scratch, *arguments):
    return scratch.run("submit", *arguments, env=environment(scratch))


def expect(done, output="42\n"):
    assert (done.returncode, done.stdout) == (0, output), done


def expect_error(done, *parts):
    assert done.returncode and not done.stdout and all(part in done.stderr for part in parts), done


def ivy_settings(scratch):
    resolver = f'<ibiblio name="own" m2compatible="true" root="{REPOSITORY.as_uri()}"/>'
    text = f'<ivysettings><settings defaultResolver="own"/><resolvers>{resolver}</resolvers></ivysettings>'
    (scratch.directory / "my ivy.xml").write_text(text)
    return "--conf=spark.jars.ivySettings=my ivy.xml"


def a_second_run_uses_the_cache(scratch):
    with served() as (port, requests):
        options = "--packages", SCALE, "--conf=spark.jars.ivy=ivy"
        run = functools.partial(sql, scratch, *options, mirror=f"http://127.0.0.1:{port}")
        expect(run())
        requests.clear()
        expect(run())
        assert runs_of_ivy(scratch) == 1
        gone, cut = scratch.directory.glob("ivy/jars/*")
        gone.unlink()
        cut.write_bytes(cut.read_bytes()[:100])
        expect(run())
        assert not requests, requests


def a_range_is_resolved_once_in_each_run(scratch):
    for count in 1, 2:
        expect(sql(scratch, "--packages", RANGED, *FROM_FILES, text=f"{CALL}; SELECT f(1)"), "42\n3\n")
        assert runs_of_ivy(scratch) == count


def a_dependency_is_excluded(scratch):
    done = sql(scratch, "--packages", SCALE, "--exclude-packages=com.example:factor", *FROM_FILES)
    expect_error(done, "NoClassDefFoundError: Factor")


def settings_replace_the_repositories(scratch):
    with served() as (port, requests):
        expect(sql(scratch, "--packages", SCALE, ivy_settings(scratch), mirror=f"http://127.0.0.1:{port}"))
        assert not requests, requests


def failures_say_why(scratch):
    done = sql(scratch, "--packages", f"{SCALE},com.example:gone:2", *FROM_FILES)
    expect_error(done, "[PACKAGE_NOT_RESOLVED]", "com.example:gone:2: not found", str(REPOSITORY), "--repositories")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        done = sql(scratch, "--packages=a:b:1", mirror=f"http://127.0.0.1:{closed.getsockname()[1]}")
        expect_error(done, "Connection refused")
    expect_error(sql(scratch, "--packages=scale"), "groupId:artifactId:version")
    expect_error(sql(scratch, "--packages", SCALE, "--conf=spark.jars.ivySettings=no.xml"), "no.xml does not exist")


def built_in_packages_make_no_request(scratch):
    options = f"--packages={DRIVER},io.delta:delta-spark_2.13:4.0.0", f"--jars={jar('Scale')},{jar('Factor')}"
    with served() as (port, requests):
        expect(sql(scratch, *options, mirror=f"http://127.0.0.1:{port}"))
        assert not requests and not runs_of_ivy(scratch), requests


def passwords_go_only_to_the_repository(scratch):
    (scratch.directory / "events").mkdir()
    options = "--packages", SCALE, "--conf=spark.eventLog.enabled=true", "--conf=spark.eventLog.dir=events"
    options += "--conf=spark.eventLog.compress=false", "--repositories"
    with served(b"me:hunter2@") as (port, _):
        done = sql(scratch, *options, f"http://me:hunter2@127.0.0.1:{port}")
        expect_error(done, "login is missing or wrong", f"127.0.0.1:{port}")
        assert "hunter2" not in done.stderr, done
        expect(sql(scratch, *options, f"http://127.0.0.1:{port}/other,http://me:hunter2%40@127.0.0.1:{port}"))
    assert not [path for path in scratch.directory.rglob("*") if path.is_file() and b"hunter2" in path.read_bytes()]


def java_options_name_a_proxy(scratch):
    with served() as (port, direct), served() as (proxy, _):
        options = f"--driver-java-options=-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort={proxy} -Dhttp.nonProxyHosts="
        expect(sql(scratch, "--packages", SCALE, options, mirror=f"http://127.0.0.1:{port}"))
        assert not direct, direct


def the_wait_for_a_silent_repository_ends(scratch):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(WAIT_S)
        mirror = f"http://127.0.0.1:{silent.getsockname()[1]}"
        for number in signal.SIGINT, signal.SIGKILL:
            options = "--packages", SCALE, "--conf=spark.local.dir=."
            process = scratch.start("sql", "-S", *options, "-e", CALL, env=environment(scratch, mirror))
            with silent.accept()[0] as connection:
                connection.settimeout(WAIT_S)
                process.send_signal(number)
                assert process.wait(WAIT_S)
                while connection.recv(4096):  # until Ivy's JVM has ended
                    pass
        done = sql(scratch, "--packages", SCALE, "--conf=spark.sparkc.packages.timeout=1s", mirror=mirror)
        expect_error(done, "within spark.sparkc.packages.timeout")


def processes_share_a_cache(scratch):
    with ThreadPoolExecutor() as pool:
        for done in pool.map(lambda _: sql(scratch, "--packages", SCALE, *FROM_FILES), range(3)):
            expect(done)


def statements_add_packages(scratch):
    uri = f"ivy://{SCALE}?repos={REPOSITORY.as_uri()}"
    expect(sql(scratch, text=CALL.replace(";", f" USING JAR '{uri}';")))
    expect_error(sql(scratch, text=f"ADD JAR '{uri}&transitive=false'; {CALL}"), "NoClassDefFoundError: Factor")


def sessions_of_a_server_share_a_resolution(scratch):
    def call(spark):
        try:
            spark.udf.registerJavaFunction("f", "Scale", "int")
            return spark.sql("SELECT f(14)").first()[0]
        except PySparkException as error:
            return str(error)

    options = "--host=127.0.0.1", "--port=0", "--packages", RANGED, *FROM_FILES
    server = scratch.start("connect", *options, env=environment(scratch), stdout=subprocess.PIPE, text=True)
    builder = SparkSession.builder.remote(server.stdout.readline().strip())
    with builder.create() as one, builder.create() as other, ThreadPoolExecutor() as pool:
        assert list(pool.map(call, [one, other])) == [42, 42] and runs_of_ivy(scratch) == 1
        one.sql("ADD JAR 'ivy://a:b:1'")
        assert "PACKAGE_NOT_RESOLVED" in str(call(one)) and call(one) == 42


def a_jar_has_them_on_its_class_path(scratch):
    options = "--master=local-cluster[1,1,1024]", "--packages", RANGED, *FROM_FILES
    expect(submit(scratch, *options, "--class=Job", jar("Job")))
    assert runs_of_ivy(scratch) == 1
    expect_error(submit(scratch, "--packages=a:b:1", "--class=Job", jar("Job")), "[PACKAGE_NOT_RESOLVED]")


def a_jar_gets_a_jdbc_driver_if_there_is_one(scratch):
    rest = *FROM_FILES, "--class=Job", jar("Job"), "alone"
    expect(submit(scratch, "--packages", DRIVER, *rest), "3\n")
    done = submit(scratch, "--packages", f"{DRIVER}.1,{FACTOR}", *rest)
    expect(done, "3\n")
    assert "starts without the JDBC drivers" in done.stderr, done


def the_scala_shell_has_them(scratch):
    line = b'println("is " + Class.forName("Factor").getMethod("get").invoke(null))\n'
    done = scratch.run("shell", "--scala", "--packages", SCALE, *FROM_FILES, stdin=line, env=environment(scratch))
    assert "is 3" in done.stdout, done


def pysparks_builder_names_them(scratch):
    (scratch.directory / "job.py").write_text(PROGRAM)
    expect(submit(scratch, "--master=local-cluster[2,1,1024]", *FROM_FILES, "job.py", SCALE))


def their_python_modules_can_be_imported(scratch):
    with zipfile.ZipFile(file := scratch.directory / "helper.jar", "w") as archive:
        archive.writestr("helper/__init__.py", "")
        archive.writestr("helper/values.py", "ANSWER = 42")
    publish(helper := "com.example:helper:1.0", file)
    start = "import sys\nfrom pyspark.sql import SparkSession, functions as F\nb = SparkSession.builder\n"
    call = "range(1).select(F.udf(lambda: __import__('helper.values').values.ANSWER)()).first()[0]"
    (scratch.directory / "first.py").write_text("from helper.values import ANSWER\nprint(ANSWER)")
    (scratch.directory / "function.py").write_text(f"{start}print(b.config(*sys.argv[1:]).getOrCreate().{call})")
    (scratch.directory / "neither.py").write_text(f"{start}print(b.getOrCreate().range(42).count())")
    expect(submit(scratch, *FROM_FILES, "--packages", helper, "first.py"))
    expect(
        submit(scratch, "--master=local-cluster[2,1,1024]", *FROM_FILES, "function.py", "spark.jars.packages", helper)
    )
    expect(done := submit(scratch, "--packages", "com.example:absent:1.0", "neither.py"))
    assert done.stderr.count("No Python modules can be imported") == 1, done


def a_driver_in_the_cluster_gets_the_settings(scratch):
    cluster = Cluster(scratch, workers=0)
    cluster.add_worker(env=environment(scratch))
    options = "--packages", SCALE, ivy_settings(scratch), f"--conf=spark.jars.ivy={scratch.directory}/ivy"
    driver = cluster.deploy(*WAIT, *options, "--class=Job", jar("Job"), "alone").stdout.strip()
    assert cluster.output(driver) == "3\n", cluster.output(driver, "stderr")


CASES = [
    a_second_run_uses_the_cache,
    a_range_is_resolved_once_in_each_run,
    a_dependency_is_excluded,
    settings_replace_the_repositories,
    failures_say_why,
    built_in_packages_make_no_request,
    passwords_go_only_to_the_repository,
    java_options_name_a_proxy,
    the_wait_for_a_silent_repository_ends,
    processes_share_a_cache,
    statements_add_packages,
    sessions_of_a_server_share_a_resolution,
    a_jar_has_them_on_its_class_path,
    a_jar_gets_a_jdbc_driver_if_there_is_one,
    the_scala_shell_has_them,
    pysparks_builder_names_them,
    their_python_modules_can_be_imported,
    a_driver_in_the_cluster_gets_the_settings,
]

if __name__ == "__main__":
    publish(FACTOR, jar("Factor"))
    publish(DRIVER, jar("Factor"))
    publish(SCALE, jar("Scale"), FACTOR)
    publish(RANGED, jar("Scale"), "com.example:factor:[1.0,2.0)")
    chosen = [case for case in CASES if case.__name__ in sys.argv or len(sys.argv) == 1]
    sys.exit(run_tests(*chosen) if chosen else f"no case is called {sys.argv[1]}")
