#!/usr/bin/python3
"""Builds BUILD/image/sparkc.tar and, on request, sparkc-python.tar and sparkc-java.tar. `make image` runs it."""

import argparse
import fcntl
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path

import contents
import oci

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
SETTINGS: dict[str, object] = {
    "Entrypoint": ["/usr/bin/sparkc"],
    "User": f"{contents.USER_ID}:{contents.USER_ID}",
    "WorkingDir": contents.WORK_DIRECTORY,
    # HOME and USER serve user IDs that /etc/passwd does not have.
    "Env": ["PATH=/usr/local/bin:/usr/bin", "LANG=C.UTF-8", f"HOME={contents.WORK_DIRECTORY}", "USER=spark"],
    "Labels": {
        "org.opencontainers.image.title": "sparkc",
        "org.opencontainers.image.version": (ROOT / "VERSION").read_text().strip(),
    },
}


def layer(cache: Path, name: str, inputs: Iterable[Path | str], fill: Callable[[Path], None]) -> oci.Blob:
    code = [(HERE / file).read_text() for file in ("contents.py", "oci.py")]
    return oci.cached_layer(cache, name, [*code, *inputs], fill)


def python_layers(cache: Path, system: list[Path], requirements: list[Path]) -> list[oci.Blob]:
    files = sorted(set(contents.python_files()) - set(system))
    pins = [contents.PYTHON, *(file.read_text() for file in requirements)]
    return [
        layer(cache, "python", files, lambda root: contents.fill_python(root, files)),
        layer(cache, "packages", pins, lambda root: contents.fill_packages(root, requirements)),
    ]


def java_layers(cache: Path, system: list[Path]) -> list[oci.Blob]:
    home, pins = contents.java_home(), HERE / "requirements.txt"
    files = sorted(set(contents.java_files(home)) - set(system))
    return [
        layer(cache, "java", [*files, *system], lambda root: contents.fill_java(root, home, files)),
        layer(cache, "jars", [contents.PYTHON, pins.read_text()], lambda root: contents.fill_jars(root, pins)),
    ]


def write(path: Path, name: str, layers: list[oci.Blob]) -> None:
    oci.write_archive(path, name, SETTINGS, layers)
    print(f"{path}: {name}, {path.stat().st_size / 1e6:.0f} MB")


def build_images(
    build: Path, name: str, python_name: str | None, java_name: str | None, requirements: list[Path]
) -> None:
    cache = build / "image/layers"
    for abandoned in cache.glob("partial-*"):
        shutil.rmtree(abandoned)
    parts = (build / "sparkc", build / "libsparkc.so", ROOT / "LICENSE")
    files = contents.system_files(build / "libsparkc.so", build / "lazy.so")
    system = layer(cache, "system", files, lambda root: contents.fill_system(root, files))
    # On top in both images, so that a node which has an earlier build unpacks only this one.
    sparkc = layer(cache, "sparkc", parts, lambda root: contents.fill_sparkc(root, *parts))
    write(build / "image/sparkc.tar", name, [system, sparkc])
    if python_name:
        layers = [system, *python_layers(cache, files, requirements)]
        write(build / "image/sparkc-python.tar", python_name, [*layers, sparkc])
        if java_name:
            write(build / "image/sparkc-java.tar", java_name, [*layers, *java_layers(cache, files), sparkc])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the directory with sparkc, libsparkc.so and lazy.so")
    parser.add_argument("name", type=oci.full_name, help="of the small image")
    parser.add_argument("--python", type=oci.full_name, metavar="NAME", help="of the image with Python")
    parser.add_argument("--java", type=oci.full_name, metavar="NAME", help="of the image with Python and Java")
    parser.add_argument("--requirements", type=Path, action="append", default=[], help="more packages, for pip")
    options = parser.parse_args()
    if options.java and not options.python:
        parser.error("--java requires --python")
    if not shutil.which("dpkg-query"):
        raise SystemExit("the images are made of Debian's packages, so they can only be built on Debian")
    for file in options.requirements:
        if not file.is_file():
            raise SystemExit(f"IMAGE_REQUIREMENTS names {file}, which is not a file")
    (options.build / "image/layers").mkdir(parents=True, exist_ok=True)
    with (options.build / "image/layers/lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        requirements = [HERE / "requirements.txt", *options.requirements]
        build_images(options.build, options.name, options.python, options.java, requirements)


if __name__ == "__main__":
    main()
