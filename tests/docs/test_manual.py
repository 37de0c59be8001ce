#!/usr/bin/env python3
"""Runs the examples of README.md and docs/, and checks the links and source paths in the documentation.

A fenced block is treated by its language, and by a comment on the line before it:

    ```console                   Run. "$ " starts a command, which continues until the shell finds it complete. The
                                 lines after it are its output and errors, where "..." matches any text within a line.
    <!-- test: retry -->         The console block observes daemons, so it is repeated until it matches.
    <!-- test: file NAME -->     The block is saved as NAME for later commands.
    <!-- not run: REASON -->     The block is an example that cannot run here.
    <!-- test: on HOST… -->      The block belongs to a recipe for several machines, which test_hosts.py runs.
    <!-- test: with Spark -->    The block needs Spark itself, so tests/external/check_migration.py runs it.
    ```text                      Not an example.

Any other block fails. The blocks of a page share one shell and one scratch directory with its own cluster key. Default
ports are replaced by free ones, and the addresses 192.0.2.N by 127.0.0.N.

Arguments select pages: `SC_ROOT=$PWD SC_BUILD=$PWD/build tests/docs/test_manual.py docs/delta.md`.
"""

import contextlib
import os
import re
import select
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(os.environ["SC_ROOT"])
BUILD = Path(os.environ["SC_BUILD"])
sys.path.insert(0, str(ROOT / "tests/support"))
from harness import sample
from ports import reserved_port

MANUAL = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md"))]
DOCUMENTS = [*MANUAL, ROOT / "ARCHITECTURE.md", ROOT / "CONTRIBUTING.md", ROOT / "CHANGELOG.md", ROOT / "SECURITY.md"]
INDEX = ROOT / "docs/index.md"
GENERATED_EXAMPLES = ROOT / "docs/functions.md"  # its examples are run with the table that it is generated from
SOURCE_DIRECTORIES = ("cmd", "contrib", "docs", "include", "metrics", "net", "packaging", "roles", "tests")
FENCE = re.compile(r"^(?:<!-- ([^\n]*) -->\n)?```(\w*)\n(.*?)^```$", re.M | re.S)
SOURCE_FILE = re.compile(r"[a-z][\w/]*\.(c|h|def|inc|mk|proto)")
DEFAULT_PORTS = ("7077", "8080", "8081", "4040", "18080", "6066", "10000")
WITH_SPARK = "test: with Spark"
GIVE_UP_S = 120  # only ends a hang


class Failure(Exception):
    pass


# ---- examples ----


@dataclass
class Block:
    line: int
    marker: str
    language: str
    text: str


def blocks_of(text):
    return [Block(text.count("\n", 0, m.start(2)) + 1, m[1] or "", m[2], m[3]) for m in FENCE.finditer(text)]


def is_complete(command):
    parsed = subprocess.run(["bash", "-n"], input=command, text=True, capture_output=True, check=False)
    return parsed.returncode == 0 and not command.endswith("\\")


def commands_of(text):
    """The [command, expected output] pairs of a console block."""
    pairs = []
    for line in text.splitlines():
        if pairs and not pairs[-1][1] and not is_complete(pairs[-1][0]):
            pairs[-1][0] += "\n" + line
        elif line.startswith("$ "):
            pairs.append([line[2:], ""])
        elif pairs:
            pairs[-1][1] += line + "\n"
        else:
            raise Failure("a console block must start with '$ '")
    if not pairs or not is_complete(pairs[-1][0]):
        raise Failure("the block has no complete command")
    return pairs


def matches(expected, actual):
    def normalize(text):
        return "\n".join(line.rstrip() for line in text.rstrip().splitlines())

    pattern = ".*".join(re.escape(part) for part in normalize(expected).split("..."))
    return re.fullmatch(pattern, normalize(actual)) is not None


class Shell:
    """A bash in a scratch directory that looks like a built source tree, cut off from the user's settings and key."""

    def __init__(self, directory, examples):
        self.directory = directory
        self.ports = {port: str(reserved_port()) for port in DEFAULT_PORTS if port in examples}
        clients = f"{BUILD}/connect-venv/bin:" if "$ python " in examples else ""
        (directory / "build").symlink_to(BUILD)
        for name in SOURCE_DIRECTORIES:
            (directory / name).symlink_to(ROOT / name)
        (directory / "spark-defaults.conf").write_text(
            f"spark.master.ui.port {self.ports.get('8080', 0)}\n"
            f"spark.history.ui.port {self.ports.get('18080', 0)}\n"
            f"spark.master.rest.port {self.ports.get('6066', 0)}\n"
            f"spark.worker.ui.port {self.ports.get('8081', 0)}\n"
            f"spark.ui.port {self.ports.get('4040', 0)}\n"
            "spark.sparkc.gossip.port 0\n"
        )
        env = {
            "PATH": f"{BUILD}:{clients}{os.environ['PATH']}",
            "TMPDIR": tempfile.gettempdir(),
            "HOME": str(directory),
            "STATE_DIRECTORY": str(directory / "state"),  # HOME alone does not move root's key
            "SPARK_CONF_DIR": str(directory),
            "SPARK_MASTER_PORT": self.ports.get("7077", "0"),
            "HIVE_SERVER2_THRIFT_PORT": self.ports.get("10000", "0"),
            "SPARK_WORKER_MEMORY": "2g",  # room for an executor, however small the machine is
            "PYSPARK_PYTHON": str(BUILD / "demo-venv/bin/python"),
            "LC_ALL": "C.UTF-8",
        }
        self.process = subprocess.Popen(
            ["bash"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            bufsize=0,
            cwd=directory,
            env=env,
            start_new_session=True,
        )

    def localize(self, text):
        text = re.sub(r"(?<=[:-])\d{4,5}\b", lambda m: self.ports.get(m[0], m[0]), text)
        return text.replace("192.0.2.", "127.0.0.")

    def run(self, command):
        """Returns the exit status and the output."""
        self.process.stdin.write(f"{{ {command}\n}} </dev/null\nprintf '\\0%d\\0' $?\n".encode())
        output = b""
        while not (end := re.search(rb"\0(\d+)\0", output)):
            if not select.select([self.process.stdout], [], [], GIVE_UP_S)[0]:
                raise Failure(f"$ {command}\ndid not end; its output so far:\n{output.decode(errors='replace')}")
            chunk = self.process.stdout.read(65536)
            if not chunk:
                raise Failure(f"$ {command}\nended the shell:\n{output.decode(errors='replace')}")
            output += chunk
        return int(end[1]), output[: end.start()].decode(errors="replace")

    def check(self, text):
        for command, expected in commands_of(self.localize(text)):
            status, actual = self.run(command)
            shows_error = re.match(r"\[[A-Z_.]+\] ", expected) is not None
            if not matches(expected, actual) or (status != 0) != shows_error:
                raise Failure(f"$ {command}\nexpected:\n{expected}got, with exit status {status}:\n{actual}")

    def close(self):
        try:
            with contextlib.suppress(OSError, subprocess.TimeoutExpired):
                self.process.communicate(b"kill $(jobs -p); wait\n", timeout=GIVE_UP_S)
        finally:
            if self.process.returncode is None:
                os.killpg(self.process.pid, signal.SIGKILL)
                self.process.wait()


def run_block(shell, block):
    if block.marker.startswith("test: file "):
        path = shell.directory / block.marker.removeprefix("test: file ")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(block.text)
        return
    if block.language != "console" or block.marker not in ("", "test: retry"):
        raise Failure("an example must be a console block or be marked '<!-- not run: REASON -->'")
    give_up = time.monotonic() + GIVE_UP_S
    while True:
        try:
            shell.check(block.text)
            return
        except Failure:
            if not block.marker or time.monotonic() > give_up:
                raise
        time.sleep(0.1)


def run_examples(text):
    """Yields (line, failure or None) for each example. Later ones depend on earlier ones, so a failure is the last."""
    elsewhere = ("not run: ", "test: on ", WITH_SPARK)
    blocks = [b for b in blocks_of(text) if b.language != "text" and not b.marker.startswith(elsewhere)]
    with (
        tempfile.TemporaryDirectory(prefix="sparkc-manual-") as directory,
        contextlib.closing(Shell(Path(directory), "".join(b.text for b in blocks))) as shell,
    ):
        for block in blocks:
            try:
                run_block(shell, block)
            except Failure as failure:
                logs = "".join(f"\n{p.name}:\n{p.read_text()[-1000:]}" for p in Path(directory).glob("*.log"))
                yield block.line, f"{failure}{logs}"
                return
            if block.language == "console":
                yield block.line, None


# ---- links and paths ----


def anchors_of(text):
    """The anchors that GitHub gives a page's headings."""
    anchors = set()
    for heading in re.findall(r"^#+ +(.*)$", FENCE.sub("", text), re.M):
        anchor = name = re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
        repeats = 0
        while anchor in anchors:
            repeats += 1
            anchor = f"{name}-{repeats}"
        anchors.add(anchor)
    return anchors


def broken_links(page, text):
    prose = re.sub(r"(`+).+?\1", "", FENCE.sub("", text))
    anchors = {page: anchors_of(text)}
    for link in re.findall(r"\]\(([^)\s]+)\)", prose):
        if re.match(r"[a-z]+:", link):
            continue
        path, _, anchor = link.partition("#")
        target = (page.parent / path).resolve() if path else page
        if anchor and target.is_file() and target not in anchors:
            anchors[target] = anchors_of(target.read_text())
        if not target.exists() or (anchor and anchor not in anchors.get(target, ())):
            yield link


def missing_paths(text):
    """Paths in code spans: from the root if they start with a source directory, else source files by their ending."""
    examples = {b.marker.removeprefix("test: file ") for b in blocks_of(text)}
    files = [f"/{p.relative_to(ROOT)}" for name in SOURCE_DIRECTORIES for p in (ROOT / name).rglob("*")]
    for _, span in re.findall(r"(`+)(.+?)\1", FENCE.sub("", text)):
        for word in span.split():
            if not re.fullmatch(r"\w[\w.*@/-]*", word) or word in examples:
                continue
            if "/" in word and word.split("/")[0] in SOURCE_DIRECTORIES:
                pattern = re.sub(r"(?<=/)[A-Z]+(?=/|$)", "*", word.rstrip("/"))  # roles/X stands for any role
                if not any(ROOT.glob(pattern)):
                    yield word
            elif SOURCE_FILE.fullmatch(span) and not any(name.endswith(f"/{word}") for name in files):
                yield word


# ---- the tests ----


def undetected_faults():
    """Plants one fault of each kind, so that a check which accepts everything is noticed."""
    pages = {
        "wrong output": "```console\n$ echo 1\n2\n```\n",
        "extra output": "```console\n$ printf '1\\n2\\n'\n...\n```\n",
        "failing command": "```console\n$ false\n```\n",
        "unmarked example": "```sh\ntrue\n```\n",
    }
    found = {name: any(failure for _, failure in list(run_examples(text))) for name, text in pages.items()}
    for link in ("nowhere.md", "#nowhere", "docs/limits.md#nowhere"):
        found[link] = any(broken_links(ROOT / "README.md", f"[a]({link})"))
    for path in ("net/nowhere", "nowhere.def"):
        found[path] = any(missing_paths(f"`{path}`"))
    return [name for name, detected in found.items() if not detected]


def results():
    yield "planted faults are detected", ", ".join(undetected_faults())
    index = INDEX.read_text()
    unlisted = [page.name for page in MANUAL[1:] if page != INDEX and f"]({page.name})" not in index]
    yield "docs/index.md lists every page", ", ".join(unlisted)
    others = [page for name in SOURCE_DIRECTORIES if name != "docs" for page in (ROOT / name).rglob("*.md")]
    broken = [f"{page.relative_to(ROOT)}: {link}" for page in others for link in broken_links(page, page.read_text())]
    yield "links of the pages beside the code", ", ".join(broken)
    for page in [Path(name).resolve() for name in sys.argv[1:]] or DOCUMENTS:
        name, text = page.relative_to(ROOT), page.read_text()
        yield f"{name} links", ", ".join(broken_links(page, text))
        yield f"{name} paths", ", ".join(missing_paths(text))
        if page in sample(MANUAL, 4) and page != GENERATED_EXAMPLES:
            for line, failure in run_examples(text):
                yield f"{name} example at line {line}", failure


def main():
    failed = False
    for name, failure in results():
        print(f"not ok {name}: {failure}" if failure else f"ok {name}", flush=True)
        failed |= bool(failure)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
