"""The import hook. Python may run this at every start, so it imports nothing heavy before pyspark."""

from __future__ import annotations

import importlib.util
import os
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType

from . import patches
from .base import imports

OLDEST_PYTHON = (3, 9)
# What PySpark's Connect client imports: module, package.
CONNECT_DEPENDENCIES = {
    "pandas": "pandas",
    "pyarrow": "pyarrow",
    "grpc": "grpcio",
    "grpc_status": "grpcio-status",
    "google.rpc": "googleapis-common-protos",
}


def _pip(requirement: str) -> str:
    """PySpark does not support pandas 3, but does not keep pip from choosing it."""
    return f"{sys.executable} -m pip install '{requirement}' 'pandas<3'"


def _is_installed(module: str) -> bool:
    try:
        return module in sys.modules or importlib.util.find_spec(module) is not None
    except ModuleNotFoundError:  # its parent
        return False


def _check_dependencies() -> None:
    from sparkc_shared.versions import IS_CLIENT_ONLY, IS_SPARK_3, RELEASE

    pyspark = sys.modules["pyspark"]
    wanted = CONNECT_DEPENDENCIES | ({"zstandard": "zstandard"} if RELEASE >= (4, 1) else {})
    if IS_SPARK_3 and sys.version_info >= (3, 12):
        wanted["distutils"] = "setuptools"
    missing = [package for module, package in wanted.items() if not _is_installed(module)]
    if missing:
        package = "pyspark-client" if IS_CLIENT_ONLY else "pyspark[connect]"
        extra = " setuptools" if "setuptools" in missing else ""  # it is no dependency of the package
        raise ImportError(
            f"sparkc uses PySpark's Connect client, which requires {', '.join(missing)}. "
            f"Run: {_pip(f'{package}=={pyspark.__version__}')}{extra}"
        )


def _survive_forks() -> None:
    """Python 3.9 starts a subprocess with fork(), in which gRPC's default poller at times aborts the child."""
    if sys.version_info < (3, 10):
        os.environ.setdefault("GRPC_POLL_STRATEGY", "poll")
        os.environ.setdefault("GRPC_VERBOSITY", "ERROR")  # this poller logs each fork


def _bind(pyspark: ModuleType) -> None:
    from sparkc_shared.releases import NEWEST, OLDEST, release_of, requirement, text_of

    if release_of(pyspark.__version__) < OLDEST:
        raise ImportError(
            f"sparkc requires PySpark {text_of(OLDEST)} or later, but {os.path.dirname(pyspark.__file__ or '')} is "
            f"{pyspark.__version__}. Run: {_pip(requirement('pyspark[connect]'))}"
        )
    if release_of(pyspark.__version__) > NEWEST:
        print(
            f"WARN: sparkc knows PySpark {text_of(OLDEST)} to {text_of(NEWEST)}, not {pyspark.__version__}. "
            "A further warning names each feature that does not fit it.",
            file=sys.stderr,
        )
    _survive_forks()
    patches.install()


class _Finder:
    """Leaves the finding to the other finders, and acts when an awaited module has been imported."""

    def __init__(self) -> None:
        self.searching = False
        self.pyspark: ModuleType | None = None

    def bind(self, pyspark: ModuleType) -> None:
        """Once: the patches and the running application belong to these modules, so a later import gets them again."""
        if self.pyspark is None:
            _bind(pyspark)
            self.pyspark = pyspark

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        is_removed = name.partition(".")[0] == "pyspark" and name not in sys.modules
        if is_removed and self.pyspark and (revived := imports.Revival.find(name, self.pyspark)):
            return revived
        if name == "pyspark.sql.connect":
            _check_dependencies()
        if not imports.is_awaited(name) or self.searching:
            return None
        self.searching = True  # Python holds the import lock while it asks a finder
        try:
            spec = importlib.util.find_spec(name)
        finally:
            self.searching = False
        if spec is None or spec.origin is None:
            if name != "pyspark":
                return None
            if sys.version_info < OLDEST_PYTHON:
                raise ModuleNotFoundError(
                    f"No module named 'pyspark', and Python {sys.version.split()[0]} is too old for it. "
                    "Set PYSPARK_PYTHON to Python 3.9 or later",
                    name=name,
                )
            from sparkc_shared.releases import requirement

            raise ModuleNotFoundError(
                f"No module named 'pyspark'. Run: {_pip(requirement('pyspark[connect]'))}, "
                "or set PYSPARK_PYTHON to a Python that has it",
                name=name,
            )
        spec.loader = imports.Loader(spec)  # type: ignore[assignment]
        return spec


def install() -> None:
    """Makes PySpark run on sparkc in this process. Call it before the first session is created.

    The first `getOrCreate()` then starts a private sparkc server, which ends with the session or the process.
    Calling it again has no effect.
    """
    if any(isinstance(finder, _Finder) for finder in sys.meta_path):
        return
    pyspark = sys.modules.get("pyspark")
    if getattr(getattr(pyspark, "SparkContext", None), "_active_spark_context", None):
        raise RuntimeError("sparkc.install() was called while Spark is running: call it earlier, or stop Spark first")
    if os.environ.pop("SPARK_REMOTE", None):
        print("WARN: SPARK_REMOTE is ignored; use --remote or builder.remote() to reach a server.", file=sys.stderr)
    finder = _Finder()
    imports.after_import("pyspark", finder.bind)
    sys.meta_path.insert(0, finder)
    patches.await_libraries()
