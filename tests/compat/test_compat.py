#!/usr/bin/env python3
"""This build opens what each release stored, and still offers what the newest one offered: see README.md."""

import contextlib
import json
import os
import re
import sys
from pathlib import Path

from application import Application, run_stored
from sample import APP_NAME, Cluster, Workspace, declared_names, digest, table, until

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
SPARKC = Path(os.environ.get("SC_BUILD", ROOT / "build")).resolve() / "sparkc"
# They have no default and take any string, so only their effect shows them: Cluster.start_driver depends on both.
SETTINGS_KNOWN_BY_EFFECT = {"spark.app.name", "spark.sparkc.keyFile"}
# The same holds for these, on which the HTTPS recipe in tests/docs/test_hosts.py depends.
SETTINGS_KNOWN_BY_EFFECT |= {"spark.sparkc.ui.tls.certificateFile", "spark.sparkc.ui.tls.keyFile"}
# And for these, which declared_names_stay covers.
SETTINGS_KNOWN_BY_EFFECT |= {"spark.sparkc.connect.tls.certificateFile", "spark.sparkc.connect.tls.keyFile"}
SETTINGS_KNOWN_BY_EFFECT |= {"spark.sparkc.thriftServer.tls.certificateFile", "spark.sparkc.thriftServer.tls.keyFile"}
SETTINGS_KNOWN_BY_EFFECT |= {"spark.sparkc.packages.resolved", "spark.sparkc.usersFile"}
SETTINGS_KNOWN_BY_EFFECT |= {"spark.scheduler.pool", "spark.sparkc.storage.caFile"}
SETTINGS_KNOWN_BY_EFFECT |= {"spark.home", "spark.sparkc.driverId", "spark.sparkc.mainClass"}
SETTINGS_KNOWN_BY_EFFECT |= {"spark.driver.extraLibraryPath"} | {
    f"spark.{role}.{name}"
    for role in ("driver", "executor")
    for name in ("defaultJavaOptions", "extraClassPath", "extraJavaOptions")
}


class Skip(Exception):
    pass


def expected(sample):
    return json.loads((sample / "expected.json").read_text(encoding="utf-8"))


def listed(sample, name):
    rows = {tuple(row) for row in table(sample / name)}
    assert rows, f"{name} is empty"
    return rows


def assert_none(what, found):
    assert not found, f"{what}: " + "".join(f"\n  {item}" for item in sorted(found))


# ---- comparisons ----


def contains(new, old):
    """Whether the JSON value `new` is `old`, apart from added keys."""
    if isinstance(old, dict) and isinstance(new, dict):
        return all(key in new and contains(new[key], value) for key, value in old.items())
    if isinstance(old, list) and isinstance(new, list):
        return len(new) == len(old) and all(map(contains, new, old))
    return new == old


def agrees(recorded, answer):
    """Rows must be equal. A description may gain keys or rows, and names the version of the binary that prints it."""
    if "error" in recorded or "error" in answer:
        return recorded.get("error") == answer.get("error")
    if not recorded["sql"].startswith("DESCRIBE"):
        return recorded["rows"] == answer["rows"]
    if recorded["sql"].endswith("AS JSON"):
        old = json.loads(recorded["rows"][0])
        old.pop("created_by", None)
        return contains(json.loads(answer["rows"][0]), old)
    remaining = iter(answer["rows"])
    return all(row in remaining for row in recorded["rows"] if not row.startswith("Created By"))


def differences(workspace, recorded_answers):
    """Runs each statement in a new process, and yields those that answer differently."""
    for recorded in recorded_answers:
        answer = workspace.answer(recorded["sql"])
        if not agrees(recorded, answer):
            yield f"{recorded['sql']}\n    was {recorded.get('rows', recorded.get('error'))}\n    is  {answer}"


def missing_options(workspace, rows):
    def offered(subcommand, option, kind):
        if option != "-":
            return workspace.takes_option(subcommand, option, kind == "value")
        return workspace.execute(SPARKC, subcommand, *([] if subcommand == "version" else ["--help"])).returncode == 0

    return {row for row in rows if not offered(*row)}


def missing_symbols(workspace, rows):
    """A program that was linked to a symbol without a version node also finds it in any node."""
    exported = workspace.symbols()
    return rows - exported - {(name, "-") for name, _ in exported}


def start_cluster(workspace):
    cluster = Cluster(workspace)
    cluster.start_master()
    cluster.start_worker()
    cluster.start_driver()
    return cluster


# ---- stored data ----


def the_sample_is_as_it_was_written(sample, workspace):
    manifest = {(name, checksum) for _, checksum, name in table(sample / "manifest.txt") if checksum != "directory"}
    state = sample / "state"
    files = {(str(path.relative_to(state)), digest(path)) for path in state.rglob("*") if path.is_file()}
    assert_none("files that differ from the manifest", manifest ^ files)
    commit = expected(sample)["commit"][:7]
    assert commit in (ROOT / "docs/compatibility.md").read_text(encoding="utf-8"), f"the manual does not name {commit}"


def the_warehouse_answers_as_it_did(sample, workspace):
    assert_none("answers that differ", list(differences(workspace, expected(sample)["read"])))


def unfinished_commits_are_completed_once(sample, workspace):
    queries = [answer for answer in expected(sample)["read"] if " FROM crashed." in answer["sql"]]
    assert queries and len(workspace.journals()) == expected(sample)["journals"] > 0
    journals = {path: path.read_bytes() for path in workspace.journals()}
    assert_none("after the first recovery", list(differences(workspace, queries)))
    assert_none("journals that are left", workspace.journals())
    # What a crash leaves when recovery has done everything but remove the journal.
    for path, content in journals.items():
        path.parent.mkdir()
        path.write_bytes(content)
    assert_none("after the second recovery", list(differences(workspace, queries)))
    assert_none("journals that are left", workspace.journals())


def the_stored_tables_can_be_changed(sample, workspace):
    assert_none("answers that differ", list(differences(workspace, expected(sample)["write"])))


def the_model_predicts_and_the_stream_continues(sample, workspace):
    output = run_stored(workspace, sample)
    assert output == expected(sample)["stored"], output


def the_stored_user_is_known_until_revoked(sample, workspace):
    revoke = [SPARKC, "token", "--users-file", "users", "--revoke", "ada"]
    assert workspace.execute(*revoke).returncode == 0
    assert workspace.execute(*revoke).returncode != 0


def each_stored_key_authenticates_and_no_other(sample, workspace):
    cluster = Cluster(workspace)
    cluster.start_master()

    def admitted(key):
        path = workspace.scratch / "client.key"
        path.write_text(key + "\n")
        path.chmod(0o600)
        return workspace.execute(SPARKC, "members", "--master", cluster.url, "--key-file", path).returncode == 0

    assert expected(sample)["keys"]
    for number, key in enumerate(expected(sample)["keys"], 1):
        assert not admitted(key[:-1] + f"{int(key[-1], 16) ^ 1:x}"), f"key {number} is admitted with one bit changed"
        assert admitted(key), f"key {number} is refused"


def the_master_continues_from_the_stored_epoch(sample, workspace):
    for starts in (1, 2):
        cluster = Cluster(workspace)
        cluster.start_master()
        epoch = until("the election", lambda cluster=cluster: cluster.value("master", "sparkc_master_epoch"))
        assert epoch == expected(sample)["epoch"] + starts, f"epoch {epoch} at start {starts}"
        workspace.stop()


def the_worker_keeps_its_storage_id(sample, workspace):
    cluster = Cluster(workspace)
    cluster.start_master()
    cluster.start_worker()
    assert cluster.storage_id() == expected(sample)["storage_id"], cluster.storage_id()


def the_shell_recalls_the_stored_history(sample, workspace):
    previous_entry = "\x10"  # Ctrl-P
    workspace.type_in_shell(previous_entry + "\n", expected(sample)["history"]["result"])


# ---- interfaces ----


def subcommands_and_options_stay(sample, workspace):
    assert_none("missing", missing_options(workspace, listed(sample, "options.txt")))


def settings_stay(sample, workspace):
    defaults = dict(listed(sample, "settings.txt"))
    assert_none("unknown", workspace.unknown_settings(defaults.keys() - SETTINGS_KNOWN_BY_EFFECT))
    properties = workspace.scratch / "defaults.conf"
    properties.write_text("".join(f"{key}={value}\n" for key, value in defaults.items() if value != "-"))
    assert workspace.output(*workspace.local("sql"), "--properties-file", properties, "-S", "-e", "SELECT 1") == "1\n"


def routes_and_metrics_stay(sample, workspace):
    cluster = start_cluster(workspace)
    routes = listed(sample, "routes.txt")
    assert_none("missing routes", routes - cluster.routes({path for _, path, _, _ in routes}))
    assert json.loads(cluster.get("master", "/json")[1])["activeapps"][0]["name"] == APP_NAME
    assert_none("missing metrics", listed(sample, "metrics.txt") - ebpf_metrics(sample) - cluster.metrics())


def ebpf_metrics(sample):
    pattern = r"_(run_queue|disk_request)_latency_seconds|cause=other"
    return {row for row in listed(sample, "metrics.txt") if re.search(pattern, " ".join(row))}


def metrics_that_need_ebpf_stay(sample, workspace):
    cluster = start_cluster(workspace)
    if not cluster.has_ebpf():
        raise Skip("the worker cannot load eBPF programs here")
    until(str(ebpf_metrics(sample)), lambda: ebpf_metrics(sample) <= cluster.metrics())


def declared_names_stay(sample, workspace):
    assert_none("missing", listed(sample, "declared.txt") - declared_names(ROOT))


def python_names_pages_and_rest_apis_stay(sample, workspace):
    application = Application(workspace, sample)
    assert_none("missing Python names", listed(sample, "python.txt") - application.python_names)
    missing = {(*row[:4], key) for row in listed(sample, "responses.txt") for key in row[4:]}

    def all_are_seen():
        for request in table(sample / "input/requests.txt"):
            missing.difference_update(application.ask(*request))
        return not missing

    with contextlib.suppress(AssertionError):
        until("the history server to catch up", all_are_seen)
    assert_none("missing in responses", missing)
    assert not any(application.ask(role, "GET", "/v1/absent") for role in application.cluster.web)


def exported_symbols_stay(sample, workspace):
    assert_none("missing", missing_symbols(workspace, listed(sample, "symbols.txt")))


def a_client_built_with_the_released_header_runs(sample, workspace):
    output = workspace.client_output(sample / "input/client.c", sample / "sparkc.h.txt")
    assert output == expected(sample)["client"], output


def the_same_client_builds_with_the_current_header(sample, workspace):
    output = workspace.client_output(sample / "input/client.c", ROOT / "include/sparkc.h")
    assert output == expected(sample)["client"], output


# ---- planted faults: the checks above can fail ----


def a_corrupt_or_missing_file_is_noticed(sample, workspace):
    def flip_a_bit(path):
        content = path.read_bytes()
        path.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))

    faults = [
        (flip_a_bit, "warehouse/_catalog/*"),
        (Path.unlink, "warehouse/_catalog/*"),
        (Path.unlink, "warehouse/**/_temporary-*/commit"),
        (Path.unlink, "warehouse/**/*.parquet"),
    ]
    for plant, pattern in faults:
        with Workspace(SPARKC, sample) as copy:
            victim = min(copy.state.glob(pattern))
            plant(victim)
            noticed = any(
                not agrees(recorded, copy.answer(recorded["sql"]))
                and agrees(recorded, workspace.answer(recorded["sql"]))  # the fault is the reason
                for recorded in expected(sample)["read"]
            )
            assert noticed, f"{plant.__name__} of {victim} went unnoticed"


def a_missing_name_is_noticed(sample, workspace):
    options = {("absent", "-", "-"), ("sql", "--absent", "flag"), ("sql", "--absent", "value")}
    options |= {("sql", "--silent", "value"), ("sql", "--execute", "flag"), ("sql", "-h", "value")}
    assert missing_options(workspace, options) == options
    symbols = {("sparkc_absent", "-"), ("sparkc_open", "ABSENT_1"), ("libabsent.so.0", "soname")}
    assert missing_symbols(workspace, symbols) == symbols
    settings = ["spark.absent", "spark.sql.absent", "spark.sparkc.absent"]
    assert workspace.unknown_settings(settings) == settings


TESTS = [
    the_sample_is_as_it_was_written,
    the_warehouse_answers_as_it_did,
    unfinished_commits_are_completed_once,
    the_stored_tables_can_be_changed,
    each_stored_key_authenticates_and_no_other,
    the_master_continues_from_the_stored_epoch,
    the_worker_keeps_its_storage_id,
    the_shell_recalls_the_stored_history,
]
# For the samples that have this file.
PROGRAM_TESTS = {
    "state/users": [the_stored_user_is_known_until_revoked],
    "input/stored.py": [the_model_predicts_and_the_stream_continues],
}
# For the newest sample, which alone has lists of interfaces.
INTERFACE_TESTS = [
    subcommands_and_options_stay,
    settings_stay,
    routes_and_metrics_stay,
    metrics_that_need_ebpf_stay,
    exported_symbols_stay,
    a_client_built_with_the_released_header_runs,
    the_same_client_builds_with_the_current_header,
    declared_names_stay,
    python_names_pages_and_rest_apis_stay,
]
PLANTED_FAULTS = [a_corrupt_or_missing_file_is_noticed, a_missing_name_is_noticed]  # one sample shows that


def main():
    samples = sorted(path for path in HERE.iterdir() if re.fullmatch(r"v[\d.]+", path.name))
    assert samples, f"no sample in {HERE}"
    failed = False
    for sample in samples:
        more = [test for name, tests in PROGRAM_TESTS.items() if (sample / name).exists() for test in tests]
        for test in TESTS + more + (INTERFACE_TESTS + PLANTED_FAULTS if sample == samples[-1] else []):
            name = f"{sample.name}: {test.__name__.replace('_', ' ')}"
            try:
                with Workspace(SPARKC, sample) as workspace:
                    test(sample, workspace)
                print(f"ok {name}", flush=True)
            except Skip as reason:
                print(f"skip {name}: {reason}", flush=True)
            except Exception as error:
                failed = True
                print(f"not ok {name}: {type(error).__name__}: {error}", flush=True)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
