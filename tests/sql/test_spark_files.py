#!/usr/bin/env python3
"""Only the listed members of a jar with the pinned checksum are extracted, and a failed download says what it needs."""

import hashlib
import subprocess
import sys
import zipfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import spark_files
from harness import WAIT_S
from processes import run_tests


def extract(scratch, members, sha256=None):
    """Returns the names of the extracted files, and the error or None."""
    jar, target, error = scratch.directory / "tests.jar", scratch.directory / "target", None
    with zipfile.ZipFile(jar, "w") as archive:
        archive.writestr("inputs/listed.sql", "SELECT 1")
        archive.writestr("inputs/other.sql", "SELECT 2")
    try:
        spark_files.extract(jar, sha256 or hashlib.sha256(jar.read_bytes()).hexdigest(), members, target)
    except SystemExit as failure:
        error = str(failure)
    return [str(path.relative_to(target)) for path in target.rglob("*.sql")], error


def only_listed_members_are_extracted(scratch):
    assert extract(scratch, ["inputs/listed.sql"]) == (["inputs/listed.sql"], None)
    assert extract(scratch, ["inputs/*", "!*/other.sql"]) == (["inputs/listed.sql"], None)


def a_missing_member_is_an_error(scratch):
    assert extract(scratch, ["inputs/absent.sql"]) == ([], "tests.jar has no inputs/absent.sql")


def another_checksum_is_refused(scratch):
    files, error = extract(scratch, ["inputs/listed.sql"], spark_files.SHA256)
    assert not files and f"expected {spark_files.SHA256}" in error, (files, error)


def a_failed_download_names_its_remedy(scratch):
    def message():
        command, env = [sys.executable, spark_files.__file__, scratch.directory / "target"], {"PATH": scratch.directory}
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=WAIT_S)
        assert done.returncode and not any((scratch.directory / "target").iterdir())
        return done.stderr

    assert "install Maven" in message()
    (scratch.directory / "mvn").symlink_to("/bin/false")
    assert "requires Maven Central" in message()


sys.exit(
    run_tests(
        only_listed_members_are_extracted,
        a_missing_member_is_an_error,
        another_checksum_is_refused,
        a_failed_download_names_its_remedy,
    )
)
