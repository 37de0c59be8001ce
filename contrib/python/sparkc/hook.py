"""The import hook. Python may run this at every start, so it imports nothing heavy before pyspark."""

from __future__ import annotations

import contextlib
import importlib.util
import os
import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType

OLDEST, NEWEST = (3, 5), (4, 3)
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


def _release(pyspark: ModuleType) -> tuple[int, ...]:
    return tuple(int(part) for part in pyspark.__version__.split(".")[:2])


def _is_installed(module: str) -> bool:
    try:
        return module in sys.modules or importlib.util.find_spec(module) is not None
    except ModuleNotFoundError:  # its parent
        return False


def _check_dependencies() -> None:
    pyspark = sys.modules["pyspark"]
    wanted = CONNECT_DEPENDENCIES | ({"zstandard": "zstandard"} if _release(pyspark) >= (4, 1) else {})
    if _release(pyspark) < (4, 0) and sys.version_info >= (3, 12):
        wanted["distutils"] = "setuptools"
    missing = [package for module, package in wanted.items() if not _is_installed(module)]
    if missing:
        from sparkc_shared.versions import IS_CLIENT_ONLY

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
    if _release(pyspark) < OLDEST:
        raise ImportError(
            f"sparkc requires PySpark 3.5 or later, but {os.path.dirname(pyspark.__file__ or '')} is "
            f"{pyspark.__version__}. Run: {_pip('pyspark[connect]>=3.5')}"
        )
    if _release(pyspark) > NEWEST:
        print(f"WARN: sparkc supports PySpark 3.5 to 4.3; {pyspark.__version__} may not work.", file=sys.stderr)
    _survive_forks()
    from sparkc_shared.versions import IS_SPARK_3

    from .classic import callers, entrances, exceptions, forwarding, members

    if IS_SPARK_3:
        from .pyspark35 import classic

        classic.patch()
    for part in callers, exceptions, forwarding, members, entrances:
        part.patch()


def _bind_ml(module: ModuleType) -> None:
    from sparkc_shared.versions import IS_SPARK_3

    if IS_SPARK_3:
        from .pyspark35 import classic

        classic.refuse_ml()
    else:
        from . import ml

        ml.patch()


def _bind_mllib(module: ModuleType) -> None:
    from sparkc_shared.versions import IS_CLIENT_ONLY

    if not IS_CLIENT_ONLY:  # pyspark-client can import only its vectors
        from .mllib import binding

        binding.patch()


def _bind_graphs(module: ModuleType) -> None:
    from .parity import graphs

    graphs.patch(module.GraphFrameConnect)


def _bind_delta(module: ModuleType) -> None:
    from .parity import delta

    delta.patch(module)


def _bind_delta_exceptions(module: ModuleType) -> None:
    """A program that only uses SQL would not load the part of delta-spark that raises them."""
    with contextlib.suppress(Exception):  # some releases lack it or cannot load it; DeltaTable then says so
        importlib.import_module("delta.connect")


LIBRARIES = {
    "pyspark.ml": _bind_ml,
    "pyspark.mllib": _bind_mllib,
    "graphframes.connect.graphframes_client": _bind_graphs,
    "delta.connect.tables": _bind_delta,
    "delta.tables": _bind_delta_exceptions,
}
_waiting: dict[str, list[Callable[[ModuleType], None]]] = {}


def after_import(name: str, bind: Callable[[ModuleType], None]) -> None:
    """Calls `bind` with the module: now if it is loaded, and whenever it has been imported."""
    if name in sys.modules:
        bind(sys.modules[name])
    _waiting.setdefault(name, []).append(bind)


class _Finder:
    """Leaves the finding to the other finders, and acts when an awaited module has been imported."""

    def __init__(self) -> None:
        self.searching = False

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name == "pyspark.sql.connect":
            _check_dependencies()
        if name not in _waiting or self.searching:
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
            raise ModuleNotFoundError(
                f"No module named 'pyspark'. Run: {_pip('pyspark-client')}, "
                "or set PYSPARK_PYTHON to a Python that has it",
                name=name,
            )
        spec.loader = _Loader(spec)  # type: ignore[assignment]
        return spec


class _Loader:
    """Stands in for a package's loader until the package runs."""

    def __init__(self, spec: ModuleSpec) -> None:
        assert spec.loader
        self.spec, self.loader = spec, spec.loader

    def __getattr__(self, name: str) -> object:
        return getattr(self.loader, name)

    def exec_module(self, module: ModuleType) -> None:
        module.__loader__ = self.spec.loader = self.loader
        self.loader.exec_module(module)
        for bind in _waiting[self.spec.name]:
            bind(module)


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
    after_import("pyspark", _bind)
    sys.meta_path.insert(0, _Finder())
    for name, bind in LIBRARIES.items():
        after_import(name, bind)
