"""Finds a project's files, decodes them, and passes each to its reader."""

from __future__ import annotations

import codecs
import fnmatch
import io
import os
import re
import stat
import tokenize
from collections.abc import Callable, Iterator, Sequence

from . import java, notebooks, scripts, versions
from .project import Place, Project, Use
from .python import Module

Reader = Callable[[Project, str, str], None]
BYTES_MAX = 2 << 20
NOTEBOOK_BYTES_MAX = 64 << 20  # most of it is output
NOT_THE_PROJECTS = ("__pycache__", "node_modules", "site-packages", "dist-packages", "dbt_packages")
ENVIRONMENT_MARKS = ("pyvenv.cfg", "conda-meta")
MARKS = (
    (codecs.BOM_UTF32_LE, "utf-32"),  # before UTF-16, whose mark it begins with
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
REQUIREMENTS = re.compile(
    r".*(requirements|constraints).*\.(txt|in)"
    r"|pyproject\.toml|setup\.cfg|Pipfile|environment\.ya?ml|profiles\.yml"
)


def _read_python(project: Project, text: str, path: str) -> None:
    if os.path.basename(path) == "setup.py":
        versions.read_requirements(project, text, path)
    Module(project, path, bool(re.search(r"(?i)spark|sqlContext", text))).read(text, Place(path, 0, 1))


def _read_sql(project: Project, text: str, path: str) -> None:
    project.uses.append(Use("sql_file", Place(path, 0, 1), (text,), is_certain=path in project.named_files))


def _read_shell(project: Project, text: str, path: str) -> None:
    if "spark" in text:
        scripts.read_shell(project, text, Place(path, 0, 1))


READERS: dict[str, Reader] = {
    ".py": _read_python,
    ".ipynb": notebooks.read_jupyter,
    **dict.fromkeys((".sql", ".hql"), _read_sql),
    **dict.fromkeys((".sh", ".bash", ".ksh", ".zsh"), _read_shell),
    **dict.fromkeys((".conf", ".properties"), scripts.read_properties),
    **dict.fromkeys((".scala", ".java", ".kt"), java.read_source),
    **dict.fromkeys((".sbt", ".gradle", ".kts"), java.read_build),
}


def _reader(path: str) -> Reader | None:
    directory, name = os.path.split(path)
    if REQUIREMENTS.fullmatch(name) or (os.path.basename(directory) == "requirements" and name.endswith(".txt")):
        return versions.read_requirements
    if name == "pom.xml":
        return java.read_build
    suffix = os.path.splitext(name)[1].lower()
    if suffix:
        return READERS.get(suffix)
    with open(path, "rb") as file:
        first = file.readline(200)
    if re.match(rb"#!.*\b(ba|k|z|da)?sh\b", first):
        return _read_shell
    return _read_python if re.match(rb"#!.*python", first) else None


def _decode(data: bytes, is_python: bool) -> str:
    encoding = next((name for mark, name in MARKS if data.startswith(mark)), "")
    try:
        if is_python and not encoding:
            encoding = tokenize.detect_encoding(io.BytesIO(data).readline)[0]
        text = data.decode(encoding or "utf-8-sig", "replace")
    except (SyntaxError, LookupError, ValueError):  # the encoding that it declares is none
        text = data.decode("utf-8-sig", "replace")
    return text.replace("\r\n", "\n").replace("\r", "\n")


def _read(project: Project, path: str) -> None:
    is_regular = stat.S_ISREG(os.stat(path).st_mode)  # opening a pipe would wait
    if is_regular and path.endswith(".jar"):
        project.jars.add(os.path.basename(path))
        project.use("jar_file", Place(path), path)
        return
    reader = _reader(path) if is_regular else None
    if not reader:
        if path in project.named_files:
            project.add(Place(path), "unchecked", "file", "This kind of file is not read.", "See docs/migrating.md.")
        return
    limit = NOTEBOOK_BYTES_MAX if reader is notebooks.read_jupyter else BYTES_MAX
    with open(path, "rb") as file:
        data = file.read(limit + 1)
    if len(data) > limit:
        project.add(Place(path), "unchecked", "file", f"The file is larger than {limit >> 20} MiB.")
        return
    text = _decode(data, reader is _read_python)
    project.files_read += 1
    (notebooks.read_databricks if notebooks.DATABRICKS.match(text) else reader)(project, text, path)


def _unreadable(project: Project, path: str, error: OSError) -> None:
    project.add(Place(path), "unchecked", "file", f"It cannot be read: {error.strerror}.")


def _is_skipped(entry: os.DirEntry[str], excluded: Sequence[str]) -> bool:
    texts = entry.name, os.path.normpath(entry.path)
    if any(fnmatch.fnmatch(text, os.path.normpath(pattern)) for pattern in excluded for text in texts):
        return True
    if not os.path.isdir(entry.path):
        return False
    is_environment = any(os.path.exists(os.path.join(entry.path, mark)) for mark in ENVIRONMENT_MARKS)
    return entry.name.startswith(".") or entry.name in NOT_THE_PROJECTS or is_environment


def _below(project: Project, top: str, excluded: Sequence[str]) -> Iterator[str]:
    """Links to directories are not followed: they may loop, or lead anywhere."""
    pending = [top]
    inside = os.path.join(os.path.realpath(top), "")
    while pending:
        directory = pending.pop()
        try:
            with os.scandir(directory) as listing:
                entries = sorted((e for e in listing if not _is_skipped(e, excluded)), key=lambda e: e.name)
        except OSError as e:
            _unreadable(project, directory, e)
            continue
        for entry in entries:
            path = entry.path.removeprefix("./")
            if not os.path.isdir(path):
                yield path
            elif not entry.is_symlink():
                pending.append(path)
            elif not os.path.join(os.path.realpath(path), "").startswith(inside):
                message = "This link to a directory is not followed."
                project.add(Place(path), "unchecked", "file", message, "Name it on the command line.")


def read_all(project: Project, paths: Sequence[str], excluded: Sequence[str]) -> None:
    named = [path for path in paths if not os.path.isdir(path)]
    project.named_files = set(named)
    found = [path for top in paths if os.path.isdir(top) for path in _below(project, top, excluded)]
    seen = set()
    for path in [*named, *sorted(found, key=os.path.islink)]:
        try:
            if (real := os.path.realpath(path)) not in seen:
                seen.add(real)
                _read(project, path)
        except OSError as e:
            if path in project.named_files or os.path.splitext(path)[1] in READERS:
                _unreadable(project, path, e)
