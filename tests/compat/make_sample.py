#!/usr/bin/env python3
"""Writes a sample with a released binary, from the files in SAMPLE/input. It needs strace, eBPF, and the PySpark
that `make test` installs.

usage: tests/compat/make_sample.py BINARY CHECKOUT SAMPLE

CHECKOUT is the git checkout that BINARY was built from. It supplies the header, and the names that the binary cannot
list: hidden subcommands, settings outside spark.sql, paths of routes, and those of declared.txt.
"""

import json
import os
import re
import shutil
import signal
import sys
from functools import partial
from pathlib import Path

from application import Application, run_stored
from sample import Cluster, Workspace, declared_names, digest, find_in_source, lines, table, until

MASTER_STARTS = 3  # an epoch that a master without the directory would not arrive at
HISTORY = {"statement": "SELECT 6 * 7007;", "result": "42042"}


def write_list(path, columns, rows):
    path.write_text("".join(f"{line}\n" for line in [f"# {columns}", *map("\t".join, sorted(rows))]), encoding="utf-8")


def interrupt(workspace, script):
    """Kills each statement at its system call."""
    hidden = []
    for line in lines(script):
        call, ordinal, path, statement = line.split(" ", 3)
        strace = ["strace", "-f", "-o", os.devnull, f"--trace={call}", f"--inject={call}:signal=KILL:when={ordinal}"]
        strace += [] if path == "-" else ["-P", path]
        result = workspace.execute(*strace, *workspace.sql_command(), "--execute", statement)
        assert result.returncode == -signal.SIGKILL, f"{statement} was not killed: {result.stderr}"
        # The next process would complete the commit when it opens the catalog.
        for journal in workspace.journals():
            directory = journal.parents[1]
            hidden.append((directory.rename(workspace.scratch / f"hidden-{len(hidden)}"), directory))
    for aside, directory in hidden:
        aside.rename(directory)


def write_state(binary, sample):
    """Returns what a later build must find in the daemons' state."""
    with Workspace(binary) as workspace:
        workspace.output(*workspace.sql_command(), "--file", sample / "input/create.sql")
        run_stored(workspace, sample, "write")
        interrupt(workspace, sample / "input/interrupted.txt")
        workspace.output(binary, "token", "--users-file", "users", "--user", "ada")
        workspace.output(binary, "keygen")
        workspace.output(binary, "keygen", "--add")
        workspace.type_in_shell(HISTORY["statement"] + "\n", HISTORY["result"])
        for _ in range(MASTER_STARTS):
            cluster = Cluster(workspace)
            cluster.start_master()
            cluster.start_worker()
            epoch = int(cluster.value("master", "sparkc_master_epoch"))
            storage_id = cluster.storage_id()
            workspace.stop()
        paths = {str(path.relative_to(workspace.state)): path for path in workspace.state.rglob("*")}
        rows = [f"{path.stat().st_mode & 0o777:o}\t{digest(path)}\t{name}\n" for name, path in sorted(paths.items())]
        (sample / "manifest.txt").write_text("".join(["# mode, SHA-256, path below state/\n", *rows]))
        shutil.copytree(workspace.state, sample / "state")
        return {
            "journals": len(workspace.journals()),
            "keys": lines(workspace.state / "cluster.key"),
            "epoch": epoch,
            "storage_id": storage_id,
            "history": HISTORY,
        }


def record_answers(workspace, script):
    answers = []
    for line in lines(script):
        statement = line.removesuffix(" -- fails")
        answer = workspace.answer(statement)
        assert ("error" in answer) == (statement != line), f"{line}: {answer}"
        answers.append({"sql": statement, **answer})
    return answers


def list_options(workspace, checkout):
    rows = set()
    for subcommand in find_in_source(checkout, "commands.def", r'^SC_COMMAND\("(\w+)"'):
        if subcommand != "version" and workspace.execute(workspace.binary, subcommand, "--help").returncode:
            continue  # it has no options, and only sparkc itself starts it
        rows.add((subcommand, "-", "-"))
        text = workspace.execute(workspace.binary, subcommand, "--help").stdout
        for short, long, value in re.findall(r"^ +(?:(-\w), )?(--[a-z-]+)( [A-Z=]+ )?", text, re.M):
            for option in filter(None, (short, long)):
                assert workspace.takes_option(subcommand, option, bool(value)), (subcommand, option)
                rows.add((subcommand, option, "value" if value else "flag"))
    return rows


def list_settings(checkout):
    pattern = r'^SC_(?:CONF\(\w+, |SPARKS\()"([^"]+)", \w+, (?:NULL|"([^"]*)")'
    return {(key, default or "-") for key, default in find_in_source(checkout, "*.def", pattern)}


def write_lists(binary, checkout, sample):
    with Workspace(binary, sample) as workspace:
        write_list(sample / "options.txt", "subcommand, option, flag or value", list_options(workspace, checkout))
        write_list(sample / "settings.txt", "key, default", list_settings(checkout))
        write_list(sample / "symbols.txt", "symbol, version node", workspace.symbols())
        cluster = Cluster(workspace)
        cluster.start_master()
        cluster.start_worker()
        cluster.start_driver()
        paths = set(find_in_source(checkout, "*.c", r'\{"GET", "(/[^"*]*)"'))
        write_list(sample / "routes.txt", "role, path of a GET request, media type, JSON key", cluster.routes(paths))
        assert cluster.has_ebpf(), "some metrics require eBPF: run this as root"
        write_list(sample / "metrics.txt", "role, name, type, labels", cluster.metrics())
    write_list(sample / "declared.txt", "kind, name, label or option", declared_names(checkout))
    with Workspace(binary, sample) as workspace:
        application = Application(workspace, sample)
        write_list(sample / "python.txt", "name, position of a parameter, its name", application.python_names)
        answers = [until(row, partial(application.ask, *row)) for row in table(sample / "input/requests.txt")]
        keys = {}
        for *request, key in sorted(set().union(*answers)):
            keys.setdefault(tuple(request), []).append(key)
        rows = [(*request, *found) for request, found in keys.items()]
        write_list(sample / "responses.txt", "role, method, path, media type, -, each JSON key", rows)


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    binary, checkout, sample = (Path(arg).resolve() for arg in sys.argv[1:])
    if (sample / "state").exists():
        sys.exit(f"{sample} is written already; a new format version gets a new directory")
    os.umask(0o022)
    daemons = write_state(binary, sample)
    write_lists(binary, checkout, sample)
    # Not named .h, so that no formatter or linter changes the released text.
    header = shutil.copyfile(checkout / "include/sparkc.h", sample / "sparkc.h.txt")
    with Workspace(binary, sample) as workspace:
        expected = {
            "written_by": workspace.output(binary, "version").strip(),
            "commit": workspace.output("git", "-C", checkout, "rev-parse", "HEAD").strip(),
            **daemons,
            "client": workspace.client_output(sample / "input/client.c", header),
            "stored": run_stored(workspace, sample),
            "read": record_answers(workspace, sample / "input/read.sql"),
            "write": record_answers(workspace, sample / "input/write.sql"),
        }
    (sample / "expected.json").write_text(json.dumps(expected, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
