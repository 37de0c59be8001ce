"""SparkContext, with what DataFrame programs use of it."""

from __future__ import annotations

import functools
import getpass
import os
import re
import sys
import types
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import pyspark

from . import accumulators, files, paths, uploads
from . import application as applications
from .application import JOB_GROUP, JOB_TAGS, QUIET_LEVELS, Application, property_tag
from .broadcast import Broadcast
from .classic.callers import JvmMember
from .errors import HADOOP_REMEDY, error, no_rdds, unsupported
from .jvm import log4j
from .jvm.system import System
from .jvm.view import Gateway
from .remote import may_be_remote

EXECUTOR_ENV = "spark.executorEnv."
LOG_LEVELS = ("ALL", "TRACE", "DEBUG", "INFO", "WARN", *QUIET_LEVELS)
RDD_METHODS = """
    binaryFiles binaryRecords emptyRDD parallelize pickleFile range runJob statusTracker textFile union wholeTextFiles
""".split()
HADOOP_METHODS = "hadoopFile hadoopRDD newAPIHadoopFile newAPIHadoopRDD sequenceFile".split()
PROFILER_METHODS = ("dump_profiles", "show_profiles")
PROFILER_REMEDY = "Use cProfile in the function."

# pyspark-client has no such class.
StockContext: Any = getattr(pyspark, "SparkContext", object)
STOCK_RDD_METHODS: dict[str, Any] = {name: getattr(StockContext, name, None) for name in RDD_METHODS}


def active() -> SparkContext | None:
    application = applications.current()
    return SparkContext.of(application) if application else None


class _ActiveContext:
    def __get__(self, instance: object, owner: type) -> SparkContext | None:
        return active()


class SparkContext:
    """A view of the running application. If PySpark has a class of this name, that gets these members."""

    _active_spark_context = _ActiveContext()
    _gateway = JvmMember(lambda self: self._java_gateway, active)
    _jvm = JvmMember(lambda self: self._java_gateway.jvm, active)
    _jsc = JvmMember(lambda self: self._java_context if self._application.server.is_running else None)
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
            self._attach(applications.get_or_start(options))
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
        assert application.context
        return application.context

    @classmethod
    def getOrCreate(cls, conf: Any = None) -> SparkContext:
        return cls.of(applications.get_or_start(dict(conf.getAll()) if conf else {}))

    def stop(self) -> None:
        self._application.stop()

    def __enter__(self) -> SparkContext:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<SparkContext master={self.master} appName={self.appName}>"

    def _repr_html_(self) -> str:
        return self._application.session._repr_html_()

    # ---- the JVM ----

    @functools.cached_property
    def _java_gateway(self) -> Gateway:
        return Gateway(self._application)

    @functools.cached_property
    def _java_context(self) -> Any:
        from .jvm.spark_context import JavaSparkContext

        return JavaSparkContext(self)

    @classmethod
    def setSystemProperty(cls, key: str, value: str) -> None:
        System.setProperty(key, value)

    @classmethod
    def getSystemProperty(cls, key: str) -> str | None:
        return System.getProperty(key)

    @classmethod
    def _ensure_initialized(cls, instance: Any = None, gateway: Any = None, conf: Any = None) -> None:
        """PySpark's would launch the JVM. The engine starts with the first context."""

    # ---- RDDs ----

    @functools.cached_property
    def _rdds(self) -> Any:
        """It has the RDD_METHODS."""
        from .rdd.context import RddContext

        return RddContext(self, *self._serialization)

    @property
    def serializer(self) -> Any:
        return self._rdds.serializer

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

    @property
    def environment(self) -> Mapping[str, str]:
        """Of the Python workers, which cannot change any more."""
        settings = self._application.settings.items()
        named = {key.removeprefix(EXECUTOR_ENV): value for key, value in settings if key.startswith(EXECUTOR_ENV)}
        return types.MappingProxyType({"PYTHONHASHSEED": "0", **named})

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

    def setLogLevel(self, logLevel: str) -> None:
        """The engine logs only warnings and errors; ERROR, FATAL and OFF silence the warnings."""
        if logLevel.upper() not in LOG_LEVELS:
            message = f"The log level '{logLevel}' is not one of {', '.join(LOG_LEVELS)}."
            raise error("IllegalArgumentException", "INVALID_LOG_LEVEL", message)
        log4j.set_root_level(self._application, logLevel.upper())

    # ---- files ----

    def setCheckpointDir(self, dirName: str) -> None:
        directory = (
            os.fspath(dirName)
            if ":" in os.fspath(dirName) or may_be_remote(os.fspath(dirName))
            else paths.absolute(dirName)
        )
        for session in list(self._application.sessions):
            session.conf.set("spark.checkpoint.dir", directory)
        self._application.checkpoint_dir = directory

    def getCheckpointDir(self) -> str | None:
        return self._setting("spark.checkpoint.dir")

    def addFile(self, path: str, recursive: bool = False) -> None:
        files.add(os.fspath(path), recursive)
        self._upload_files()

    def addPyFile(self, path: str) -> None:
        files.add_python(os.fspath(path))
        self._upload_files()

    def addArchive(self, path: str) -> None:
        files.add(os.fspath(path), kind=files.ARCHIVES)
        self._upload_files()

    def _upload_files(self) -> None:
        with applications.lock:
            uploads.upload_new_files([session.client for session in self._application.sessions])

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


PublicContext: Any = SparkContext if StockContext is object else StockContext
RESET_BY_FIXTURES = {name: vars(SparkContext)[name] for name in ("_active_spark_context", "_gateway", "_jvm")}


class SparkFiles:
    """Finds the files that were added with --files or addFile."""

    @staticmethod
    def getRootDirectory() -> str:
        return files.directory()

    @staticmethod
    def get(filename: str) -> str:
        return os.path.join(files.directory(), filename)


def _refusal(make_error: Callable[[str], Exception], name: str) -> Callable[..., None]:
    def refuse(*args: object, **kwargs: object) -> None:
        raise make_error(f"SparkContext.{name}")

    return refuse


def _rdd_method(name: str) -> Callable[..., Any]:
    @functools.wraps(STOCK_RDD_METHODS[name])
    def method(self: SparkContext, *args: Any, **kwargs: Any) -> Any:
        return getattr(self._rdds, name)(*args, **kwargs)

    return method


for _name in RDD_METHODS:
    setattr(SparkContext, _name, _refusal(no_rdds, _name) if StockContext is object else _rdd_method(_name))
for _name in HADOOP_METHODS:
    setattr(SparkContext, _name, _refusal(lambda name: unsupported(f"Hadoop formats ({name})", HADOOP_REMEDY), _name))
for _name in PROFILER_METHODS:
    setattr(SparkContext, _name, _refusal(lambda name: unsupported(name, PROFILER_REMEDY), _name))
