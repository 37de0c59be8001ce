#!/usr/bin/env python3
"""Downloads Spark's test jar, and extracts the golden files and TPC-DS queries that spark-files.txt lists.

usage: spark_files.py DIRECTORY

Maven fetches the jar, so the mirrors and proxies of ~/.m2/settings.xml apply. The jar is not kept.
"""

import fnmatch
import hashlib
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

ARTIFACT = "org.apache.spark:spark-sql_2.13:4.2.0:jar:tests"
SHA256 = "810bef6fd568e1626aad7354a1161e9e5ac629fbc55ba0a9a4e3cec8c06376eb"
COPY_GOAL = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy"
MEMBERS = Path(__file__).with_name("spark-files.txt")


def download(scratch):
    """Returns the jar. Maven's local repository is temporary too, so a corrupt download is never reused."""
    if not shutil.which("mvn"):
        sys.exit(f"mvn is needed to download {ARTIFACT}: install Maven")
    options = [f"-Dartifact={ARTIFACT}", f"-DoutputDirectory={scratch}", f"-Dmaven.repo.local={scratch}/repository"]
    if subprocess.run(["mvn", "-q", "-B", COPY_GOAL, *options], cwd=scratch, stdin=subprocess.DEVNULL).returncode:
        sys.exit(f"cannot download {ARTIFACT}: this requires Maven Central, or a mirror in ~/.m2/settings.xml")
    (jar,) = scratch.glob("*.jar")
    return jar


def extract(jar, sha256, members, directory):
    if (actual := hashlib.sha256(jar.read_bytes()).hexdigest()) != sha256:
        sys.exit(f"{jar.name} has the SHA-256 checksum {actual}, expected {sha256}")
    with zipfile.ZipFile(jar) as archive:
        chosen = set()
        for pattern in members:
            if not (matches := set(fnmatch.filter(archive.namelist(), pattern.lstrip("!")))):
                sys.exit(f"{jar.name} has no {pattern}")
            chosen = chosen - matches if pattern.startswith("!") else chosen | matches
        archive.extractall(directory, chosen)


def main(directory):
    members = [line for line in MEMBERS.read_text().splitlines() if line and not line.startswith("#")]
    directory.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        extract(download(Path(scratch)), SHA256, members, directory)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve())
