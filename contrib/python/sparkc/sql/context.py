"""SparkContext, with what DataFrame programs use of it. jvm/members.py and rdd/members.py have the rest."""

from __future__ import annotations

import collections
import functools
import getpass
import os
import re
import sys
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import pyspark

from sparkc.base import accumulators, call_site, files, paths
from sparkc.base.refusals import unsupported
from sparkc.base.storage import may_be_remote
from sparkc.connection import uploads
from sparkc.state import application as applications
from sparkc.state.application import JOB_GROUP, JOB_TAGS, Application, property_tag
from sparkc.state.broadcast import Broadcast

EXECUTOR_ENV = "spark.executorEnv."

# pyspark-client has no such class.
StockContext: Any = getattr(pyspark, "SparkContext", object)


def _load_sessions() -> Callable[[Application], Any]:
    from .session import SparkSession

    return SparkSession.connect


def get_or_start(options: Mapping[str, str]) -> Application:
    with applications.lock:
        application = applications.get_or_start(options, _load_sessions)
        SparkContext.of(application)
        return application


def active() -> SparkContext | None:
    application = applications.current()
    return SparkContext.of(application) if application else None


class _Environment(collections.UserDict[str, str]):
    """Of the Python workers, which cannot change any more. Test classes set TZ here."""

    def __init__(self, variables: Mapping[str, str]) -> None:
        self.data = dict(variables)

    def __setitem__(self, name: str, value: str) -> None:
        if value != self.data.get(name, os.environ.get(name)):
            call_site.warn(f"Workers do not see a change of sc.environment. Set {EXECUTOR_ENV}{name} at the start.")
        self.data[name] = value


class _ActiveContext:
    def __get__(self, instance: object, owner: type) -> SparkContext | None:
        return active()


class SparkContext:
    """A view of the running application. If PySpark has a class of this name, that gets these members."""

    _active_spark_context = _ActiveContext()
    pythonVer = "{}.{}".format(*sys.version_info)
    profiler_collector = None

    _application: Application
    _serialization: tuple[int, object] = (0, None)  # of RDDs: the batch size and the serializer

    def __init__(
        self,
        master: str | None = None,
        appName: str | None = None,
        sparkHome: str | None = None,
        pyFiles: Iterable[str] | None = None,
        environment: dict[str, str] | None = None,
        batchSize: int = 0,
        serializer: object = None,
        conf: Any = None,
        **others: object,
    ) -> None:
        """`batchSize` and `serializer` apply to RDDs only."""
        if given := [name for name, value in others.items() if value is not None]:
            raise unsupported(f"SparkContext({given[0]}=...)", "Remove the argument.")
        self._serialization = batchSize, serializer
        options = dict(conf.getAll()) if conf else {}
        named = {"spark.master": master, "spark.app.name": appName, "spark.home": sparkHome}
        options.update({key: value for key, value in named.items() if value})
        options.update({EXECUTOR_ENV + name: value for name, value in (environment or {}).items()})
        with applications.lock:
            if running := applications.current():
                raise ValueError(f"Cannot run multiple SparkContexts at once; existing {self.of(running)!r}")
            self._attach(applications.get_or_start(options, _load_sessions))
        for path in pyFiles or []:
            self.addPyFile(path)

    def _attach(self, application: Application) -> None:
        self._application = application
        application.context = self
        for name, member in RESET_BY_FIXTURES.items():
            if vars(PublicContext)[name] is None:
                setattr(PublicContext, name, member)

    @staticmethod
    def of(application: Application) -> SparkContext:
        if application.context is None:
            object.__new__(PublicContext)._attach(application)
        context: SparkContext = application.context
        return context

    @classmethod
    def getOrCreate(cls, conf: Any = None) -> SparkContext:
        return cls.of(get_or_start(dict(conf.getAll()) if conf else {}))

    def stop(self) -> None:
        self._application.stop()

    def __enter__(self) -> SparkContext:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<SparkContext master={self.master} appName={self.appName}>"

    def _repr_html_(self) -> str:
        return str(self._application.session._repr_html_())

    @classmethod
    def _ensure_initialized(cls, instance: Any = None, gateway: Any = None, conf: Any = None) -> None:
        """PySpark's would launch the JVM. The engine starts with the first context."""

    # ---- facts ----

    def _setting(self, key: str) -> str | None:
        value: str | None = self._application.session.conf.get(key, None)
        return value

    @functools.cached_property
    def appName(self) -> str:
        return self._application.settings["spark.app.name"]

    @functools.cached_property
    def master(self) -> str:
        return self._application.settings.get("spark.master") or self._setting("spark.master") or "local[*]"

    @functools.cached_property
    def sparkHome(self) -> str | None:
        return self._application.settings.get("spark.home")

    @property
    def pythonExec(self) -> str:
        return self._setting("spark.pyspark.python") or os.environ.get("PYSPARK_PYTHON", "python3")

    @functools.cached_property
    def environment(self) -> _Environment:
        settings = self._application.settings.items()
        named = {key.removeprefix(EXECUTOR_ENV): value for key, value in settings if key.startswith(EXECUTOR_ENV)}
        return _Environment({"PYTHONHASHSEED": "0", **named})

    @property
    def version(self) -> str:
        return str(self._application.session.version)

    @property
    def applicationId(self) -> str:
        return str(self._application.session.conf.get("spark.app.id"))

    @property
    def startTime(self) -> int:
        return self._application.start_time_ms

    @property
    def uiWebUrl(self) -> str | None:
        return self._application.session.conf.get("spark.sparkc.app.uiUrl") or None

    @property
    def resources(self) -> dict[str, Any]:
        return dict(self._application.session.client._resources())

    @property
    def defaultParallelism(self) -> int:
        """spark.default.parallelism, or else the local slots, or else the cores of the executors."""
        if configured := self._setting("spark.default.parallelism"):
            return int(configured)
        if local := re.match(r"local(?!-)(?:\[(\d+|\*))?", self.master):
            return len(os.sched_getaffinity(0)) if local[1] == "*" else int(local[1] or 1)
        return max(2, int(self._application.session.conf.get("spark.sparkc.app.cores")))

    @property
    def defaultMinPartitions(self) -> int:
        return min(self.defaultParallelism, 2)

    def sparkUser(self) -> str:
        return os.environ.get("SPARK_USER") or getpass.getuser()

    def _all_settings(self) -> dict[str, str]:
        application = self._application
        return {
            **application.facts(),
            **application.session.conf.getAll,
            **application.settings,
            "spark.master": self.master,
        }

    def getConf(self) -> Any:
        changed = set(self._conf.getAll()) - self._first_settings.items()
        return pyspark.SparkConf(False).setAll([*self._all_settings().items(), *changed])

    @functools.cached_property
    def _conf(self) -> Any:
        """As in Spark, a change to it reaches only `getConf` and the Python code of RDDs."""
        return pyspark.SparkConf(False).setAll(list(self._first_settings.items()))

    @functools.cached_property
    def _first_settings(self) -> dict[str, str]:
        return self._all_settings()

    # ---- files ----

    def setCheckpointDir(self, dirName: str) -> None:
        directory = (
            os.fspath(dirName)
            if ":" in os.fspath(dirName) or may_be_remote(os.fspath(dirName), self._application.settings)
            else paths.absolute(dirName)
        )
        for session in list(self._application.sessions):
            session.conf.set("spark.checkpoint.dir", directory)
        self._application.checkpoint_dir = directory

    def getCheckpointDir(self) -> str | None:
        return self._setting("spark.checkpoint.dir")

    def addFile(self, path: str, recursive: bool = False) -> None:
        files.add(os.fspath(path), self._application.all_settings(), recursive)
        self._upload_files()

    def addPyFile(self, path: str) -> None:
        files.add_python(os.fspath(path), self._application.all_settings())
        self._upload_files()

    def addArchive(self, path: str) -> None:
        files.add(os.fspath(path), self._application.all_settings(), kind=files.ARCHIVES)
        self._upload_files()

    def _upload_files(self) -> None:
        with applications.lock:
            sessions = list(self._application.sessions)  # one that is collected meanwhile would close its client
            uploads.upload_new_files([session.client for session in sessions])

    @property
    def listFiles(self) -> list[str]:
        return files.sources(files.FILES, files.MODULES)

    @property
    def listArchives(self) -> list[str]:
        return files.sources(files.ARCHIVES)

    # ---- shared variables ----

    def broadcast(self, value: Any) -> Broadcast:
        return Broadcast(self._application, value)

    def accumulator(self, value: Any, accum_param: Any = None) -> Any:
        return accumulators.create(value, accum_param)

    # ---- job groups and tags: of the calling thread ----

    def setLocalProperty(self, key: str, value: str | None) -> None:
        if value is None:
            self._application.thread.properties.pop(key, None)
        else:
            self._application.thread.properties[key] = value

    def getLocalProperty(self, key: str) -> str | None:
        return self._application.thread.properties.get(key)

    def setJobDescription(self, value: str | None) -> None:
        self.setLocalProperty("spark.job.description", value)

    def setInterruptOnCancel(self, interruptOnCancel: bool) -> None:
        """Tasks are interrupted in either case."""
        self.setLocalProperty("spark.job.interruptOnCancel", str(interruptOnCancel).lower())

    def setJobGroup(self, groupId: str | None, description: str | None, interruptOnCancel: bool = False) -> None:
        self.setLocalProperty(JOB_GROUP, groupId)
        self.setJobDescription(description)
        self.setInterruptOnCancel(interruptOnCancel)

    def getJobTags(self) -> set[str]:
        return set(filter(None, (self.getLocalProperty(JOB_TAGS) or "").split(",")))

    def addJobTag(self, tag: str) -> None:
        self._application.session.client._throw_if_invalid_tag(tag)
        self.setLocalProperty(JOB_TAGS, ",".join(self.getJobTags() | {tag}))

    def removeJobTag(self, tag: str) -> None:
        self.setLocalProperty(JOB_TAGS, ",".join(self.getJobTags() - {tag}))

    def clearJobTags(self) -> None:
        self.setLocalProperty(JOB_TAGS, None)

    def cancelJobsWithTag(self, tag: str) -> None:
        for session in list(self._application.sessions):
            session.interruptTag(tag)

    def cancelJobGroup(self, groupId: str) -> None:
        self.cancelJobsWithTag(property_tag(JOB_GROUP, groupId))

    def cancelAllJobs(self) -> None:
        for session in list(self._application.sessions):
            session.interruptAll()

    # ---- profilers ----

    def dump_profiles(self, *args: object, **kwargs: object) -> None:
        raise unsupported("SparkContext.dump_profiles", "Use cProfile in the function.")

    def show_profiles(self, *args: object, **kwargs: object) -> None:
        raise unsupported("SparkContext.show_profiles", "Use cProfile in the function.")


PublicContext: Any = SparkContext if StockContext is object else StockContext
# Members of the class that fixtures set to None, and that the next context restores.
RESET_BY_FIXTURES: dict[str, Any] = {}


class SparkFiles:
    """Finds the files that were added with --files or addFile."""

    @staticmethod
    def getRootDirectory() -> str:
        return files.directory()

    @staticmethod
    def get(filename: str) -> str:
        return os.path.join(files.directory(), filename)
