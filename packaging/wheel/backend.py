#!/usr/bin/env python3
"""The PEP 517 build backend: it runs make and packs the result. It needs nothing from a package index.

The wheel installs bin/sparkc, its libraries in libexec/sparkc, and the package in contrib/python. `pip install
--target` would drop a directory lib. This file runs on Python 3.9.

usage: backend.py PARTS-DIRECTORY OUTPUT-DIRECTORY      (after `make wheel-parts`)
"""

from __future__ import annotations

import ast
import base64
import hashlib
import io
import os
import platform
import re
import runpy
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import bundle

ROOT = Path(__file__).resolve().parents[2]


def read_project(text: str) -> dict[str, Any]:
    """The [project] tables, without Python 3.11's tomllib. Each value is a string or a list of them, on one line."""
    project: dict[str, Any] = {}
    table = None
    for number, line in enumerate(text.splitlines(), 1):
        if header := re.fullmatch(r"\[+(.*?)\]+", line):
            first, *keys = header[1].split(".")
            table = project if first == "project" else None
            for key in keys:
                table = None if table is None else table.setdefault(key, {})
        elif table is not None and line and not line.startswith("#"):
            key, _, value = line.partition(" = ")
            try:
                table[key] = ast.literal_eval(value)
            except (SyntaxError, ValueError):
                raise SystemExit(f"pyproject.toml:{number}: write a string or a list of strings on one line") from None
    return project


PROJECT = read_project((ROOT / "pyproject.toml").read_text())
VERSION = (ROOT / "VERSION").read_text().strip()
NAME = f"{PROJECT['name']}-{VERSION}"
COMMIT_SCRIPT = "packaging/commit.sh"
RELEASES = runpy.run_path(str(ROOT / "contrib/python/sparkc_shared/releases.py"))
# Not a dependency: pyspark and pyspark-client both provide the module pyspark, and must not be installed together.
EXTRAS = {"client": [RELEASES["requirement"]("pyspark-client"), "pandas<3"]}
# The last version of each of GCC's symbol families that manylinux_2_N guarantees, by N.
GCC_VERSIONS = {
    17: {"GLIBCXX": (3, 4, 19), "CXXABI": (1, 3, 7), "GCC": (4, 8, 0)},
    28: {"GLIBCXX": (3, 4, 24), "CXXABI": (1, 3, 11), "GCC": (7, 0, 0)},
    31: {"GLIBCXX": (3, 4, 28), "CXXABI": (1, 3, 12), "GCC": (7, 0, 0)},
    34: {"GLIBCXX": (3, 4, 29), "CXXABI": (1, 3, 13), "GCC": (7, 0, 0)},
    35: {"GLIBCXX": (3, 4, 30), "CXXABI": (1, 3, 13), "GCC": (12, 0, 0)},
    39: {"GLIBCXX": (3, 4, 33), "CXXABI": (1, 3, 15), "GCC": (14, 0, 0)},
}
# PySpark installs scripts of these names into bin. There, each package would overwrite or remove the other's.
SPARK_SCRIPTS = {
    "spark-pipelines": "pipelines",
    "spark-submit": "submit",
    "spark-sql": "sql",
    "pyspark": "shell",
    "spark-shell": "shell --scala",
}
SPARK_SCRIPT = """#!/bin/sh
sparkc=$(dirname "$(readlink -f "$0")")/../../../bin/sparkc
[ "$*" != --version ] || exec "$sparkc" --version
exec "$sparkc" {} "$@"
"""


# ---- build dependencies ----


def make_variable(name: str) -> list[str]:
    text = (ROOT / "packaging/deps.mk").read_text().replace("\\\n", " ")
    match = re.search(rf"^{name} := (.*)", text, re.MULTILINE)
    assert match, name
    return match[1].split()


def missing_dependencies() -> list[str]:
    compiler = shlex.split(os.environ.get("CC") or "gcc")
    missing = [tool for tool in (compiler[0], "make", "protoc-c", "readelf", "strip") if not shutil.which(tool)]
    if compiler[0] in missing:
        return missing
    with tempfile.TemporaryDirectory() as directory:
        link = [*compiler, *shlex.split(os.environ.get("LDFLAGS", "")), "-shared", "-o", f"{directory}/probe.so"]
        for option in sorted({*make_variable("LIBS"), *make_variable("LAZY_LIBS")}):
            if subprocess.run([*link, option], capture_output=True, check=False).returncode:
                missing.append(f"lib{option.removeprefix('-l')}")
    return missing


def check_dependencies() -> None:
    if missing := missing_dependencies():
        raise SystemExit(
            f"sparkc is compiled from C, and these are missing: {', '.join(missing)}.\n"
            f"On Debian or Ubuntu, run:\n\n  sudo apt-get install {' '.join(make_variable('DEPS_BUILD'))}\n\n"
            "Elsewhere, install those tools and the libraries' development packages."
        )


# ---- contents ----


def platform_tag(objects: list[Path]) -> str:
    """That of the oldest systems which have every symbol version that the objects need."""
    command: list[str | Path] = ["readelf", "--version-info", "--wide", *objects]
    listing = subprocess.run(command, capture_output=True, text=True, check=True, env={**os.environ, "LC_ALL": "C"})
    needed = set(re.findall(r"Name: (GLIBC|GLIBCXX|CXXABI|GCC)_(\S+) +Flags", listing.stdout))
    if not any(family == "GLIBC" for family, _ in needed):
        return f"linux_{platform.machine()}"
    return f"manylinux_2_{max(oldest_glibc(*version) for version in needed)}_{platform.machine()}"


def oldest_glibc(family: str, version: str) -> int:
    """As a minor version. For a symbol version that is not known here, only this system's is certain."""
    if re.fullmatch(r"[\d.]+", version):
        numbers = tuple(map(int, version.split(".")))
        if family == "GLIBC":
            return max(numbers[1], min(GCC_VERSIONS))
        for glibc, last in GCC_VERSIONS.items():
            if numbers <= last[family]:
                return glibc
    return int(platform.libc_ver()[1].split(".")[1])


def metadata() -> str:
    lines = [
        "Metadata-Version: 2.4",
        f"Name: {PROJECT['name']}",
        f"Version: {VERSION}",
        f"Summary: {PROJECT['description']}",
        f"License-Expression: {PROJECT['license']}",
        f"Requires-Python: {PROJECT['requires-python']}",
        "Description-Content-Type: text/markdown",
    ]
    for extra, requirements in EXTRAS.items():
        lines += [f"Provides-Extra: {extra}", *(f'Requires-Dist: {r}; extra == "{extra}"' for r in requirements)]
    return "\n".join(lines) + "\n\n" + (ROOT / str(PROJECT["readme"])).read_text()


def entry_points() -> str:
    return "".join(
        f"[{group}]\n" + "".join(f"{name} = {target}\n" for name, target in entries.items())
        for group, entries in PROJECT["entry-points"].items()
    )


def contents(parts: Path, libraries: dict[str, Path], tag: str) -> Iterator[tuple[str, Path | str]]:
    """A name in the wheel, and its file or text."""
    package = ROOT / "contrib/python/sparkc"
    for path in sorted(
        [*package.rglob("*.py"), package / "py.typed", *package.with_name("sparkc_shared").glob("*.py")]
    ):
        yield str(path.relative_to(package.parent)), path
    yield f"{NAME}.data/scripts/sparkc", parts / "sparkc"
    for name, command in SPARK_SCRIPTS.items():
        yield f"{NAME}.data/data/libexec/sparkc/bin/{name}", SPARK_SCRIPT.format(command)
    # lazy.so tells auditwheel what the program loads, and from where.
    for name, path in sorted({**libraries, "lazy.so": parts / "lazy.so"}.items()):
        yield f"{NAME}.data/data/libexec/sparkc/{name}", path
    yield f"{NAME}.dist-info/licenses/LICENSE", ROOT / "LICENSE"
    for name, notice in bundle.notices([*libraries.values(), *bundle.linked_archives(parts)]):
        yield f"{NAME}.dist-info/licenses/{name}", notice
    yield f"{NAME}.dist-info/METADATA", metadata()
    yield f"{NAME}.dist-info/entry_points.txt", entry_points()
    yield f"{NAME}.dist-info/WHEEL", f"Wheel-Version: 1.0\nGenerator: sparkc\nRoot-Is-Purelib: false\nTag: {tag}\n"


def pack(parts: Path, output: Path, compression_level: int = 6) -> Path:
    libraries = bundle.libraries_for(parts / "sparkc", parts / "lazy.so")
    tag = "py3-none-" + platform_tag([parts / "sparkc", *libraries.values()])
    output.mkdir(parents=True, exist_ok=True)
    wheel, record = output / f"{NAME}-{tag}.whl", []
    with zipfile.ZipFile(wheel, "w") as archive:

        def add(name: str, data: bytes) -> None:
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if re.search("/(scripts|bin)/", name) else 0o100644) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED, compression_level)

        for name, source in contents(parts, libraries, tag):
            data = source.encode() if isinstance(source, str) else source.read_bytes()
            digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
            record.append(f"{name},sha256={digest},{len(data)}\n")
            add(name, data)
        add(f"{NAME}.dist-info/RECORD", "".join([*record, f"{NAME}.dist-info/RECORD,,\n"]).encode())
    return wheel


# ---- PEP 517 ----


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: object = None) -> str:
    """Without this, pip would compile everything before it resolves dependencies."""
    directory = Path(metadata_directory, f"{NAME}.dist-info")
    directory.mkdir(exist_ok=True)
    (directory / "METADATA").write_text(metadata())
    (directory / "entry_points.txt").write_text(entry_points())
    return directory.name


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    check_dependencies()
    # Another compiler's new warnings must not fail an installation.
    if subprocess.run(["make", "wheel-parts", "WARN=-Wall", "CACHE="], cwd=ROOT, check=False).returncode:
        raise SystemExit(f"The build failed. On Debian it requires: {' '.join(make_variable('DEPS_BUILD'))}")
    return pack(ROOT / os.environ.get("BUILD", "build") / "wheel", Path(wheel_directory)).name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    """The files that git tracks, with the commit written down."""
    tracked = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    commit = subprocess.run(["bash", COMMIT_SCRIPT], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    written = {"PKG-INFO": metadata(), COMMIT_SCRIPT: f"echo {commit}"}
    path = Path(sdist_directory, f"{NAME}.tar.gz")
    with tarfile.open(path, "w:gz") as archive:
        for name in filter(None, tracked.split("\0")):
            if name not in written:
                archive.add(ROOT / name, f"{NAME}/{name}")
        for name, text in written.items():
            entry = tarfile.TarInfo(f"{NAME}/{name}")
            entry.size = len(text.encode())
            archive.addfile(entry, io.BytesIO(text.encode()))
    return path.name


if __name__ == "__main__":
    print(pack(Path(sys.argv[1]), Path(sys.argv[2]), *map(int, sys.argv[3:])))
