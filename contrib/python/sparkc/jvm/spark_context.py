"""`sc._jsc` and `sc._jsc.sc()`."""

from __future__ import annotations

import json
from typing import Any

from sparkc.base.java_object import JavaObject
from sparkc.base.refusals import no_jvm
from sparkc.state.application import JOB_GROUP, Application

from .containers import HashMap
from .hadoop.configuration import HadoopConfiguration
from .scala import Map, Option, Seq
from .wrapper import Wrapper, names

REST_API = "Use the REST API at sc.uiWebUrl."


class SparkConf(Wrapper):
    _java_name = "org.apache.spark.SparkConf"
    _remedy = "Use sc.getConf()."
    _same = names("contains get toDebugString")


class ExecutorInfo(Wrapper):
    _java_name = "org.apache.spark.SparkExecutorInfo"
    _remedy = REST_API

    def host(self) -> str:
        return str(self._python["host"])


class MemoryStatus(JavaObject):
    """The engine has no fixed region for cached blocks, which is what Spark's two figures describe."""

    _java_name = "scala.Tuple2"

    def __getattr__(self, name: str) -> Any:
        raise no_jvm(f"getExecutorMemoryStatus().apply(key).{name}", REST_API)


def _processes(context: Any) -> list[dict[str, Any]]:
    context._application.session.conf.get("spark.sparkc.app.cores")  # which waits for the first executor
    return list(context._application.processes())


class CachedPlan(JavaObject):
    """Spark keeps the rows of a cached DataFrame or table in an RDD."""

    _java_name = "org.apache.spark.api.java.JavaRDD"
    _remedy = REST_API

    def __init__(self, application: Application, entry: dict[str, str]) -> None:
        self._application, self._entry, self._number = application, entry, next(application.rdd_numbers)

    def id(self) -> int:
        return self._number

    def name(self) -> str:
        return f"In-memory table {self._entry['name'].replace('`', '')}" if self._entry["name"] else "DataFrame"

    def unpersist(self, blocking: bool = False) -> CachedPlan:
        self._application.session.client.release(f"cached:{self._entry['id']}")
        return self


class RDDInfo(Wrapper):
    _java_name = "org.apache.spark.storage.RDDInfo"
    _remedy = REST_API
    _same = names("id name")


class StatusTracker(Wrapper):
    _java_name = "org.apache.spark.SparkStatusTracker"
    _remedy = "Use sc.statusTracker()."

    def getExecutorInfos(self) -> list[ExecutorInfo]:
        return list(map(ExecutorInfo, _processes(self._python)))


class ResourceProfile(Wrapper):
    _java_name = "org.apache.spark.resource.ResourceProfile"
    _remedy = "Use pyspark.resource."

    def getTaskCpus(self) -> Option:
        return Option(int(self._python._setting("spark.task.cpus") or 1))


class ResourceProfileManager(Wrapper):
    _java_name = "org.apache.spark.resource.ResourceProfileManager"
    _remedy = ResourceProfile._remedy

    def defaultResourceProfile(self) -> ResourceProfile:
        return ResourceProfile(self._python)

    def resourceProfileFromId(self, number: int) -> ResourceProfile:
        if number != 0:
            raise no_jvm(f"resourceProfileFromId({number})", self._remedy)
        return self.defaultResourceProfile()


class _Context(Wrapper):
    _remedy = "Use the methods of the Python SparkContext."
    _same = names("""
        addFile addJobTag appName applicationId cancelAllJobs cancelJobGroup cancelJobsWithTag clearJobTags
        defaultMinPartitions defaultParallelism getLocalProperty master removeJobTag setCheckpointDir setJobDescription
        setJobGroup setLocalProperty setLogLevel sparkUser startTime stop version
    """)

    def hadoopConfiguration(self) -> HadoopConfiguration:
        return HadoopConfiguration(self._python._application)

    def getConf(self) -> SparkConf:
        return SparkConf(self._python.getConf())

    conf = getConf

    def isLocal(self) -> bool:
        return bool(self._python.master.partition("[")[0] == "local")

    def clearJobGroup(self) -> None:
        for key in JOB_GROUP, "spark.job.description", "spark.job.interruptOnCancel":
            self._python.setLocalProperty(key, None)

    def statusTracker(self) -> StatusTracker:
        return StatusTracker(self._python)


class SparkContext(_Context):
    _java_name = "org.apache.spark.SparkContext"

    def isStopped(self) -> bool:
        return not self._python._application.server.is_running

    def deployMode(self) -> str:
        return str(self._python._setting("spark.submit.deployMode"))

    def getCheckpointDir(self) -> Option:
        return Option(self._python.getCheckpointDir())

    def uiWebUrl(self) -> Option:
        return Option(self._python.uiWebUrl)

    def listFiles(self) -> Seq:
        return Seq(self._python.listFiles)

    def listJars(self) -> Seq:
        """None is ever loaded."""
        return Seq([])

    def getPersistentRDDs(self) -> Map:
        return Map(self._python._java_context.getPersistentRDDs())

    def getRDDStorageInfo(self) -> list[RDDInfo]:
        return [RDDInfo(rdd) for rdd in self._python._java_context.getPersistentRDDs().values()]

    def getExecutorIds(self) -> Seq:
        return Seq(process["id"] for process in _processes(self._python)[1:])

    def getExecutorMemoryStatus(self) -> Map:
        """Executors of one host may share a port, so a key has the ID in its place."""
        return Map({f"{process['host']}:{process['id']}": MemoryStatus() for process in _processes(self._python)})

    def resourceProfileManager(self) -> ResourceProfileManager:
        return ResourceProfileManager(self._python)

    def maxNumConcurrentTasks(self, profile: ResourceProfile) -> int:
        cores = profile.getTaskCpus().get()
        return sum(process["slots"] // cores for process in _processes(self._python))


class JavaSparkContext(_Context):
    _java_name = "org.apache.spark.api.java.JavaSparkContext"

    def __init__(self, context: Any) -> None:
        super().__init__(context)
        self._cached: dict[str, CachedPlan] = {}  # so that they keep their numbers

    def getPersistentRDDs(self) -> HashMap:
        application = self._python._application
        entries = [e for e in json.loads(application.session.conf.get("spark.sparkc.app.cached")) if e["is_used"]]
        self._cached = {e["id"]: self._cached.get(e["id"]) or CachedPlan(application, e) for e in entries}
        rdds = [node for node in application.persisted_rdds if node.level]
        return HashMap({rdd.id(): rdd for rdd in [*rdds, *self._cached.values()]})

    def sc(self) -> SparkContext:
        return SparkContext(self._python)
