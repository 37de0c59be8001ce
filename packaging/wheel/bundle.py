#!/usr/bin/env python3
"""Finds the libraries that a program must bring along, and their licenses and versions. This file runs on Python 3.9.

usage: bundle.py BUILD-DIRECTORY PREFIX...      adds them to trees that `make install` has filled
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

# Every system that a manylinux wheel installs on has these.
SYSTEM_LIBRARY = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|anl|resolv|util|gcc_s|stdc\+\+))\.so")
SASL_PLUGIN, SASL_CIPHERS = "sasl2/libdigestmd5.so", "ossl-modules/legacy.so"
LIST_NAME = "bundled-libraries.txt"


def needed_libraries(*objects: Path) -> dict[str, Path]:
    """By soname, with everything that they need in turn."""
    listing = subprocess.run(["ldd", *objects], capture_output=True, text=True, check=True).stdout
    if absent := re.findall(r"(\S+) => not found", listing):
        raise SystemExit(f"cannot bundle {', '.join(absent)}: not found")
    found = re.findall(r"^\s(\S+) => (/.*) \(0x", listing, re.MULTILINE)
    return {name: Path(path) for name, path in found if not SYSTEM_LIBRARY.match(os.path.basename(name))}


def sasl_modules(libraries: dict[str, Path]) -> dict[str, Path]:
    """With what they need. net/sasl loads them from these places beside Cyrus SASL."""
    library = next(path for name, path in libraries.items() if name.startswith("libsasl2."))
    plugin = library.parent / SASL_PLUGIN
    if not plugin.exists():
        raise SystemExit(f"cannot bundle {plugin}: install libsasl2-modules or cyrus-sasl-md5")
    modules = {name: library.parent / name for name in (SASL_PLUGIN, SASL_CIPHERS) if (library.parent / name).exists()}
    return modules | needed_libraries(*modules.values())


def libraries_for(*objects: Path) -> dict[str, Path]:
    """By their path below libexec/sparkc."""
    libraries = needed_libraries(*objects)
    return libraries | sasl_modules(libraries)


def linked_archives(parts: Path) -> list[Path]:
    return [Path(name) for name in (parts / "archives.txt").read_text().split()]


def dpkg_query(*arguments: str) -> str:
    return subprocess.run(["dpkg-query", *arguments], capture_output=True, text=True, check=False).stdout


def notices(libraries: list[Path]) -> Iterator[tuple[str, Path | str]]:
    """Where dpkg knows the libraries: their list, their copyright files, and the license texts that those cite."""
    if not shutil.which("dpkg-query"):
        return
    # By pattern, because dpkg knows some files by their path before usrmerge.
    patterns = [f"*{str(library.resolve()).removeprefix('/usr')}" for library in libraries]
    owners = sorted({line.split(": ")[0] for line in dpkg_query("-S", *patterns).splitlines()})
    sources = dpkg_query("-W", "-f", "${source:Package} ${source:Version}\n", *owners) if owners else ""
    yield LIST_NAME, "".join(sorted(set(sources.splitlines(keepends=True))))
    for package in (owner.split(":")[0] for owner in owners):
        if (path := Path("/usr/share/doc", package, "copyright")).exists():
            yield package, path
    for path in sorted(Path("/usr/share/common-licenses").glob("*")):
        if not path.is_symlink():
            yield f"common-licenses/{path.name}", path


def add_to_tree(build: Path, prefix: Path) -> None:
    libraries = libraries_for(build / "sparkc", build / "libsparkc.so", build / "lazy.so")
    files: dict[str, Path | str] = {f"libexec/sparkc/{name}": path for name, path in libraries.items()}
    for name, notice in notices([*libraries.values(), *linked_archives(build / "wheel")]):
        files[f"share/licenses/sparkc/{name}"] = notice
    files["share/licenses/sparkc/LICENSE"] = Path(__file__).resolve().parents[2] / "LICENSE"
    for name, source in files.items():
        (prefix / name).parent.mkdir(parents=True, exist_ok=True)
        (prefix / name).write_bytes(source.encode() if isinstance(source, str) else source.read_bytes())


if __name__ == "__main__":
    for tree in sys.argv[2:]:
        add_to_tree(Path(sys.argv[1]), Path(tree))
