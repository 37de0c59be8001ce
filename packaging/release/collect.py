#!/usr/bin/env python3
"""Gathers the files of a release from the build directory, and adds the list of bundled libraries and the checksums.

usage: collect.py BUILD-DIRECTORY RELEASE-DIRECTORY
"""

import gzip
import hashlib
import json
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO

ROOT = Path(__file__).resolve().parents[2]
VERSION = (ROOT / "VERSION").read_text().strip()
LIST_NAME = "bundled-libraries.txt"
IMAGES = ("sparkc", "sparkc-python", "sparkc-java")
# By pattern below the build directory, the target that makes the files.
PACKAGES = {
    f"portable/dist/sparkc-{VERSION}-linux-*.tar.gz": "portable",
    f"portable/dist/sparkc-{VERSION}-*.whl": "portable",
    f"portable/dist/sparkc-*{VERSION}-*.rpm": "rpm",
    f"deb/*sparkc*_{VERSION}_*.deb": "deb",
}


def built(build: Path, pattern: str, target: str) -> list[Path]:
    files = sorted(build.glob(pattern))
    if not files:
        raise SystemExit(f"{build / pattern} is missing: run `make {target}`, or `make release` for everything")
    return files


def member(archive: tarfile.TarFile, name: str | tarfile.TarInfo) -> IO[bytes]:
    file = archive.extractfile(name)
    assert file, name
    return file


def image_packages(image: Path) -> Iterator[str]:
    """Debian's source packages and Python's distributions, with their versions."""
    with tarfile.open(image) as archive:
        for name in json.load(member(archive, "manifest.json"))[0]["Layers"]:
            with tarfile.open(fileobj=member(archive, name)) as layer:
                for entry in layer:
                    if entry.isfile() and "var/lib/dpkg/status.d/" in entry.name:
                        fields = dict(re.findall(r"^(\w+): (.*)", member(layer, entry).read().decode(), re.MULTILINE))
                        source, _, version = fields.get("Source", fields["Package"]).partition(" ")
                        yield f"{source} {version.strip('()') or fields['Version']}"
                    elif found := re.search(r"dist-packages/([^/]+)-([^/]+)\.dist-info/METADATA$", entry.name):
                        yield f"pypi:{found[1]} {found[2]}"


def bundled_libraries(build: Path, release: Path) -> Iterator[tuple[str, str]]:
    """The names of files, and what they bundle."""
    (wheel,) = release.glob("*.whl")
    with zipfile.ZipFile(wheel) as archive:
        yield wheel.name, archive.read(f"sparkc-{VERSION}.dist-info/licenses/{LIST_NAME}").decode()
    (program,) = release.glob("*-linux-*.tar.gz")
    with tarfile.open(program) as tar:
        name = f"{program.name.removesuffix('.tar.gz')}/share/licenses/sparkc/{LIST_NAME}"
        yield f"{program.name} and the rpm", member(tar, name).read().decode()
    yield "the deb", "nothing: it depends on the libraries of Debian\n"
    for image in IMAGES:
        packages = sorted(set(image_packages(build / f"image/{image}.tar")))
        yield image_name(image), "".join(f"{package}\n" for package in packages)


def image_name(image: str) -> str:
    return f"{image}-{VERSION}-image-{platform.machine()}.tar.gz"


def collect(build: Path, release: Path) -> None:
    for pattern, target in PACKAGES.items():
        for file in built(build, pattern, target):
            shutil.copy(file, release)
    for image in IMAGES:
        (file,) = built(build, f"image/{image}.tar", "java-image")
        with file.open("rb") as source, gzip.GzipFile(release / image_name(image), "wb", 6, mtime=0) as compressed:
            shutil.copyfileobj(source, compressed)
    if (ROOT / ".git").exists():
        source_archive = release.resolve() / f"sparkc-{VERSION}.tar.gz"
        command = ["git", "archive", f"--prefix=sparkc-{VERSION}/", f"--output={source_archive}", "HEAD"]
        subprocess.run(command, cwd=ROOT, check=True)
    sections = [f"# {name}\n{text}" for name, text in bundled_libraries(build, release)]
    (release / LIST_NAME).write_text("\n".join(sections))
    sums = []
    for file in sorted(release.iterdir()):
        with file.open("rb") as content:
            sums.append(f"{hashlib.file_digest(content, 'sha256').hexdigest()}  {file.name}\n")
        print(f"{file.stat().st_size / 1e6:7.1f} MB  {file.name}")
    (release / "SHA256SUMS").write_text("".join(sums))


def main() -> None:
    build, release = map(Path, sys.argv[1:])
    shutil.rmtree(release, ignore_errors=True)
    release.mkdir()
    collect(build, release)


if __name__ == "__main__":
    main()
