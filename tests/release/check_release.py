#!/usr/bin/env python3
"""Installs each file of `make release` in a clean system, and runs jobs there. Requires root.

usage: check_release.py [CASE...]
"""

import datetime
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import traceback
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(ROOT / "tests/support"), str(ROOT / "tests/external")]
import images
from harness import WAIT_S

BUILD = Path(os.environ["SC_BUILD"]).resolve()
RELEASE = BUILD / "release"
VERSION = (ROOT / "VERSION").read_text().strip()
ROOT_SH = ["bash", ROOT / "packaging/portable/root.sh"]
OLDEST, CURRENT = "bullseye", platform.freedesktop_os_release()["VERSION_CODENAME"]
SQL_ROWS = ["true\ttrue\tb\tca97\t2024-07-01 09:00:00", "90", "45"]
CLUSTER_ROWS = ["7", "ok"]
MODEL = ["3.0 1.0"]
# From OpenSSL's release strategy. A series that is not here counts as unsupported.
OPENSSL_SUPPORTED_UNTIL = {"3.5": datetime.date(2030, 4, 8)}


def run(*command, **options):
    options.setdefault("stdin", None if "input" in options else subprocess.DEVNULL)
    done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_S, check=False, **options)
    assert not done.returncode, f"{command[-1]}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout.splitlines()


def expect(actual, expected):
    assert actual == expected, f"{actual} instead of {expected}"


def the_file(pattern):
    (path,) = RELEASE.glob(pattern)
    return path


def version_line():
    """All files are of the commit that the source archive records."""
    with tarfile.open(the_file(f"sparkc-{VERSION}.tar.gz")) as source:
        script = source.extractfile(f"sparkc-{VERSION}/packaging/commit.sh").read().decode()
    return f"sparkc {VERSION} (commit {run('bash', '-c', script)[0]})"


class System:
    """A copy of a minimal Debian, which sees the release at /release and PySpark at /pyspark."""

    def __init__(self, directory, suite):
        base = BUILD / "release-roots" / suite
        run(*ROOT_SH, "create", base, suite, "tzdata")
        self.root, self.work = directory / "root", directory / "work"
        run("cp", "-a", base, self.root)
        shutil.copytree(HERE, self.work)
        request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=ui -addext subjectAltName=IP:127.0.0.1"
        run("openssl", *request.split(), "-keyout", "ui.key", "-out", "ui.crt", cwd=self.work)

    def command(self, script):
        (pyspark,) = BUILD.glob("demo-venv/lib/python*/site-packages")
        mounts = [f"{RELEASE}:/release", f"{pyspark}:/pyspark", f"{self.work}:/work"]
        return [*ROOT_SH, "run", self.root, *mounts, "--", "bash", "-ec", f"cd /work; {script}"]

    def install(self, packages):
        proxy = f"http_proxy={os.environ['http_proxy']}" if "http_proxy" in os.environ else ""
        run(
            *self.command(
                f"{proxy} DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends install {packages}"
            )
        )

    def run(self, script):
        """Without a network. The script's processes end with it."""
        namespaces = "unshare --net --pid --fork --kill-child --mount-proc".split()
        return run(*namespaces, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *self.command(script))

    def check_sql(self, directory="/usr/bin"):
        expect(self.run(f"PATH={directory}:$PATH bash job.sh"), [version_line(), *SQL_ROWS, *CLUSTER_ROWS])

    def check_python(self, program="sparkc"):
        expect(self.run(f"SPARK_LOCAL_IP=127.0.0.1 PYTHONPATH=/pyspark {program} submit job.py"), MODEL)

    def check_c(self, flags):
        self.install("gcc libc6-dev pkg-config")
        shutil.copy(ROOT / "tests/compat/v4/input/client.c", self.work)
        assert self.run(f"gcc -o client client.c {flags} && SPARK_LOCAL_IP=127.0.0.1 ./client")


def checksums(_):
    checked = run("sha256sum", "--check", "SHA256SUMS", cwd=RELEASE)
    expect(sorted(checked), sorted(f"{path.name}: OK" for path in RELEASE.iterdir() if path.name != "SHA256SUMS"))


def openssl_is_supported(_):
    with zipfile.ZipFile(the_file("*.whl")) as wheel, tarfile.open(the_file("*-linux-*.tar.gz")) as archive:
        in_wheel = [wheel.read(name) for name in wheel.namelist() if "/libcrypto.so" in name]
        in_archive = [archive.extractfile(entry).read() for entry in archive if "/libcrypto.so" in entry.name]
    for libraries in in_wheel, in_archive:
        expect(len(libraries), 1)
        series = re.search(rb"OpenSSL (\d+\.\d+)\.\d+\w* +\d+ \w+ \d{4}", libraries[0])[1].decode()
        assert datetime.date.today() < OPENSSL_SUPPORTED_UNTIL.get(series, datetime.date.min), series
        assert f"\nopenssl {series}." in (RELEASE / "bundled-libraries.txt").read_text()


def archive_on_the_oldest_system(directory):
    system = System(directory, OLDEST)
    system.run("mkdir /opt/sparkc && tar -xf /release/*-linux-*.tar.gz -C /opt/sparkc --strip-components=1")
    system.check_sql("/opt/sparkc/bin")
    system.check_c("-I/opt/sparkc/include -L/opt/sparkc/lib -Wl,-rpath,/opt/sparkc/lib -lsparkc")


def wheel(directory):
    system = System(directory, CURRENT)
    system.install("python3-venv")
    system.run("python3 -m venv /opt/venv && /opt/venv/bin/pip install -q --no-index /release/*.whl")
    system.check_sql("/opt/venv/bin")
    system.check_python("/opt/venv/bin/sparkc")


def deb(directory):
    system = System(directory, CURRENT)
    system.install("/release/sparkc_*.deb")
    system.check_sql()
    system.install("python3 /release/libsparkc-dev_*.deb")
    system.check_python()
    system.check_c("$(pkg-config --cflags --libs sparkc)")


def rpm(directory):
    """Debian's rpm does not know what dpkg has installed, so the requirements are compared instead of resolved."""
    package = the_file(f"sparkc-{VERSION}-*.rpm")
    everywhere = r"rpmlib\(|config\(sparkc\)|rtld\(|ld-linux|lib(c|m|dl|rt|pthread|stdc\+\+|gcc_s|systemd)\.so"
    others = {line.split()[0] for line in run("rpm", "-qp", "--requires", package) if not re.match(everywhere, line)}
    expect(others, {"glibc", "systemd", "tzdata", "/bin/sh", "/usr/bin/kill"})
    system = System(directory, CURRENT)
    system.install("rpm systemd procps")
    system.run("rpm --force-debian --install --nodeps /release/*.rpm")
    expect(system.run("stat -c '%U:%G %a' /var/lib/sparkc/work"), ["sparkc:sparkc-exec 2770"])
    system.check_sql()
    system.install("python3")
    system.check_python()
    system.check_c("-L/usr/lib64 -Wl,-rpath,/usr/lib64 -lsparkc")
    system.run("rpm --force-debian --erase --nodeps sparkc sparkc-devel")
    expect(system.run("find /usr -iname '*sparkc*'"), [])


def in_image(directory, name):
    """Checks the SQL job, and returns the command that starts sparkc there."""
    root = directory / "root"
    config, _ = images.unpack(the_file(f"{name}-{VERSION}-image-*.tar.gz"), root)
    shutil.copytree(HERE, root / "jobs")
    sparkc = images.command(root, config)
    expect(run(*sparkc, "--version") + run(*sparkc, "sql", "-S", "-f", "/jobs/job.sql"), [version_line(), *SQL_ROWS])
    return sparkc


def small_image(directory):
    in_image(directory, "sparkc")


def python_image(directory):
    expect(run(*in_image(directory, "sparkc-python"), "submit", "/jobs/job.py"), MODEL)


def java_image(directory):
    program = 'println("sum " + spark.range(10).map(_ * 2).reduce(_ + _))\n'
    output = run(*in_image(directory, "sparkc-java"), "shell", "--scala", input=program)
    assert any(line.endswith("sum 90") for line in output), output


CASES = [checksums, openssl_is_supported, archive_on_the_oldest_system, wheel, deb, rpm]
CASES += [small_image, python_image, java_image]


def main():
    if os.getuid():
        sys.exit("check_release.py uses chroots and requires root")
    cases = {case.__name__: case for case in CASES}
    if unknown := set(sys.argv[1:]) - set(cases):
        sys.exit(f"no such case: {', '.join(unknown)}; the cases are {', '.join(cases)}")
    failed = False
    for name in sys.argv[1:] or cases:
        with tempfile.TemporaryDirectory() as directory:
            try:
                cases[name](Path(directory))
                print(f"ok {name}", flush=True)
            except (AssertionError, ValueError, subprocess.TimeoutExpired):
                traceback.print_exc()
                print(f"not ok {name}", flush=True)
                failed = True
    return failed


if __name__ == "__main__":
    sys.exit(main())
