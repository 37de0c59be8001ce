"""Added files, modules and archives. They are copied to one directory on the driver; uploads.py sends them."""

from __future__ import annotations

import atexit
import importlib
import os
import sys
from collections.abc import Mapping

from . import packages, paths

FILES, MODULES, ARCHIVES = "files", "pyfiles", "archives"  # kinds of artifacts

_directory: str | None = None
added: dict[str, str] = {}  # name in the directory: where it came from
artifacts: list[tuple[str, str, str]] = []  # kind, name and the copy's path, in the order of adding


def use_directory(path: str) -> None:
    global _directory
    _directory = path


def _remove(path: str, owner: int) -> None:
    import shutil

    if os.getpid() == owner:
        shutil.rmtree(path, ignore_errors=True)


def directory() -> str:
    global _directory
    if _directory is None:
        import tempfile

        _directory = tempfile.mkdtemp(prefix="sparkc-files-")
        atexit.register(_remove, _directory, os.getpid())
    os.makedirs(_directory, exist_ok=True)
    return _directory


def private_directory() -> str:
    path = os.path.join(directory(), ".sparkc")
    os.makedirs(path, exist_ok=True)
    return path


def _shown(source: str) -> str:
    """Without a URL's query, which may be a signature."""
    return f"file:{source}" if os.path.isabs(source) else source.partition("?")[0]


def sources(*kinds: str) -> list[str]:
    return list(dict.fromkeys(_shown(added[name]) for kind, name, _ in artifacts if kind in kinds))


def _locate(uri: str) -> tuple[str, str]:
    """The local path or the URI, and the name under which the file is known: `path#name` renames it."""
    from urllib.parse import unquote, urlsplit

    parts = urlsplit(uri)
    if os.path.exists(paths.absolute(uri)):
        path, name = uri, ""
    elif parts.scheme in ("", "file", "local"):
        path, name = unquote(parts.path), parts.fragment
    else:
        return uri.partition("#")[0], os.path.basename(parts.fragment or parts.path.rstrip("/"))
    path = paths.absolute(path)
    return path, os.path.basename(name or path)


def add(
    uri: str, settings: Mapping[str, str], recursive: bool = False, inherited: bool = False, kind: str = FILES
) -> str:
    """Returns the copy's path. `settings` reach remote storage. `inherited`: a parent may have made the copy."""
    import shutil

    source, name = _locate(uri)
    copy = os.path.join(private_directory() if kind == ARCHIVES else directory(), name)
    kinds = {other for other, taken, _ in artifacts if taken == name}
    if added.get(name, source) != source or (kinds and (ARCHIVES in kinds) != (kind == ARCHIVES)):
        raise ValueError(f"Cannot add {source}: its name is already used by {added[name]}.")
    if name in added or (inherited and os.path.exists(copy)):
        pass
    elif not os.path.isabs(source):
        from .storage import download

        download(source, copy, recursive, settings)
    elif not os.path.exists(source):
        raise FileNotFoundError(f"[PATH_NOT_FOUND] Path does not exist: {source}.")
    elif not os.path.isdir(source):
        shutil.copy(source, copy)
    elif recursive:
        shutil.copytree(source, copy)
    else:
        raise IsADirectoryError(f"Cannot add the directory {source}: use addFile(path, recursive=True).")
    if kind == ARCHIVES:
        from sparkc_shared import archives

        try:
            archives.unpack(copy, os.path.join(directory(), name))
        except ValueError:
            os.unlink(copy)
            raise
    added[name] = source
    if kind not in kinds:
        artifacts.append((kind, name, copy))
    return copy


def add_python(uri: str, settings: Mapping[str, str], inherited: bool = False) -> None:
    copy = add(uri, settings, recursive=True, inherited=inherited, kind=MODULES)
    entry = directory() if copy.endswith(".py") else copy
    if entry not in sys.path:
        sys.path.insert(1, entry)
    importlib.invalidate_caches()


def _is_environment_on_yarn(archive: str, settings: Mapping[str, str]) -> bool:
    """YARN unpacks the archive that has the executors' interpreter, which is large and of no use to the driver."""
    interpreter = settings.get("spark.pyspark.python") or os.environ.get("PYSPARK_PYTHON", "")
    return settings.get("spark.master") == "yarn" and os.path.normpath(interpreter).startswith(
        _locate(archive)[1] + "/"
    )


def add_from_settings(settings: Mapping[str, str], all_settings: Mapping[str, str] | None = None) -> None:
    """`all_settings` are for reaching remote storage, if there are more."""
    storage = all_settings or settings
    for uri in filter(None, settings.get("spark.files", "").split(",")):
        add(uri.strip(), storage, inherited=True)
    for uri in filter(None, settings.get("spark.submit.pyFiles", "").split(",")):
        add_python(uri.strip(), storage, inherited=True)
    if settings.get("spark.jars.packages"):
        for jar in packages.with_modules(storage, private_directory()):
            add_python(jar, storage, inherited=True)
    for uri in filter(None, settings.get("spark.archives", "").split(",")):
        if not _is_environment_on_yarn(uri.strip(), storage):
            add(uri.strip(), storage, inherited=True, kind=ARCHIVES)
