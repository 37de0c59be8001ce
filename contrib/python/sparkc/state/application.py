"""The running application: one server, its sessions, and the active session and job properties of each thread.

The objects of higher layers that it holds are opaque to it, apart from what `Session` states.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
import itertools
import json
import os
import sys
import threading
import time
import weakref
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Protocol

import pyspark
from pyspark.errors import AnalysisException
from sparkc_shared import versions
from sparkc_shared.python39 import zip

from sparkc.base import files, launch, paths, submit_arguments
from sparkc.base.storage import may_be_remote
from sparkc.connection.server import Server

REDACTED = "*********(redacted)"
QUIET_LEVELS = ("ERROR", "FATAL", "OFF")
JOB_GROUP, JOB_TAGS, CALL_SITE = "spark.jobGroup.id", "spark.job.tags", "callSite.short"
# The local properties that the engine acts on, and their names in tags.
TAGGED_PROPERTIES = {
    JOB_GROUP: "group",
    CALL_SITE: "site",
    "spark.job.description": "description",
    "spark.scheduler.pool": "pool",
}
# They choose between PySpark's clients; the engine has no use for them.
CLIENT_SETTINGS = ("spark.remote", "spark.api.mode")
ENGINE_DEFAULTS = {
    # A plan is sent only once here, so local data may travel inside it, which is faster than as an artifact.
    "spark.sql.session.localRelationCacheThreshold": str(64 << 20),
}
# Their executors are unlikely to have this interpreter, so they use PYSPARK_PYTHON or python3, as in Spark.
FOREIGN_MASTERS = ("k8s://", "yarn", "mesos://")
WAREHOUSE = "spark.sql.warehouse.dir"
# Spark adds these to the settings as it starts.
FACTS = (
    "spark.app.id",
    "spark.app.startTime",
    "spark.driver.host",
    "spark.executor.id",
    "spark.submit.deployMode",
    WAREHOUSE,
)

lock = threading.RLock()
_current: Application | None = None
_reported_facts: set[tuple[str, str]] = set()
system_properties: dict[str, str] = {}  # those that the program has set; as in a JVM, they outlive an application


class Session(Protocol):
    """What the application needs of a session."""

    conf: Any
    client: Any

    def disconnect(self) -> None: ...

    def interruptAll(self) -> Any: ...

    def interruptTag(self, tag: str) -> Any: ...

    def publish(self) -> None: ...


class _ThreadState(threading.local):
    def __init__(self) -> None:
        self.session: Any = None  # the active one
        self.properties: dict[str, str] = {}


def _without_facts(options: Mapping[str, str]) -> dict[str, str]:
    """Programs start an application with the `sc.getConf()` of the one before."""
    return {key: value for key, value in options.items() if key not in FACTS or (key, value) not in _reported_facts}


def spark_properties() -> dict[str, str]:
    """The system properties that are settings."""
    return {key: value for key, value in system_properties.items() if key.startswith("spark.")}


def property_tag(key: str, value: str) -> str:
    """A local property travels as a tag of Spark Connect, which cannot hold a comma."""
    return f"sparkc-{TAGGED_PROPERTIES[key]}-{str(value).encode(errors='replace').hex()}"


@contextlib.contextmanager
def _without_collection() -> Iterator[None]:
    """Importing pandas creates many objects and no garbage; searching for some takes a tenth of the time."""
    enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if enabled:
            if not gc.get_freeze_count():  # moves everything to the oldest generation without visiting it
                gc.freeze()
                gc.unfreeze()
            gc.enable()


# Imports the Connect client, which it does while the server starts, and returns what makes a session.
SessionLoader = Callable[[], Callable[["Application"], Session]]


class Application:
    def __init__(self, options: Mapping[str, str], load_sessions: SessionLoader) -> None:
        self._load_sessions = load_sessions
        options = {**submit_arguments.settings(), **spark_properties(), **_without_facts(options)}
        self.settings = {"spark.app.name": "pyspark-shell", **launch.settings(), **options}
        self.start_time_ms = int(time.time() * 1000)
        paths.engine_starts_here()
        self.rdd_numbers = itertools.count()
        self.persisted_rdds: weakref.WeakSet[Any] = weakref.WeakSet()
        self.thread = _ThreadState()
        self.sessions: weakref.WeakSet[Session] = weakref.WeakSet()
        self.unused_sessions: deque[str] = deque()  # IDs of collected ones, which the server has yet to release
        self.late_settings: dict[str, str] = {}  # of all sessions, but made after the server has started
        self.checkpoint_dir: str | None = None
        self.has_public_session = False
        self.context: Any = None  # the SparkContext
        self.broadcasts: weakref.WeakSet[Any] = weakref.WeakSet()
        # The large functions of DataFrames, by digest; and those that a view or the like may call at any time.
        self.commands: weakref.WeakValueDictionary[bytes, Any] = weakref.WeakValueDictionary()
        self.pinned_commands: set[Any] = set()
        files.add_from_settings(options, self.settings)
        self._start()

    def _start(self) -> None:
        defaults = dict(ENGINE_DEFAULTS)
        if versions.IS_SPARK_3:
            defaults["spark.sparkc.sparkVersion"] = pyspark.__version__
        if not self.settings.get("spark.master", "").startswith(FOREIGN_MASTERS):
            defaults["spark.pyspark.python"] = os.environ.get("PYSPARK_PYTHON") or sys.executable
        self.server = Server(defaults | {k: v for k, v in self.settings.items() if k not in CLIENT_SETTINGS})
        self.server.shows_warnings = self.settings.get("spark.log.level", "").upper() not in QUIET_LEVELS
        try:
            with _without_collection():
                connect = self._load_sessions()
            self.server.wait_ready()
            self.session: Any = connect(self)
        except BaseException:
            self.server.stop()
            raise

    def _stop(self) -> None:
        for session in list(self.sessions):
            session.disconnect()
        self.server.stop()

    def _restart(self, options: Mapping[str, str]) -> None:
        shows_warnings = self.server.shows_warnings
        self._stop()
        self.settings.update(options)
        self._start()
        self.server.shows_warnings = shows_warnings
        for variable in list(self.broadcasts):
            variable._upload()
        if self.checkpoint_dir:
            self.session.conf.set("spark.checkpoint.dir", self.checkpoint_dir)

    def default_session(self, options: Mapping[str, str]) -> Any:
        """As in Spark, static SQL settings act until the first session exists, also after a SparkContext."""
        if self.has_public_session:
            self.apply(self.session, options)
        elif changed := {k: v for k, v in options.items() if self.settings.get(k) != v}:
            static = {k: v for k, v in changed.items() if k.startswith("spark.sql.") and not self._is_modifiable(k)}
            if static:
                self._restart(static)
            self.apply(self.session, changed)
        self.has_public_session = True
        self.activate(self.session)
        self.session.publish()
        return self.session

    def activate(self, session: Session) -> None:
        """In this thread, unless that has an active session."""
        if self.thread.session is None:
            self.thread.session = session

    def _is_modifiable(self, key: str) -> bool:
        return bool(self.session.conf.isModifiable(key))

    def apply(self, session: Session, options: Mapping[str, str]) -> None:
        """Sets those of a builder's options that can still change."""
        options = _without_facts(options)
        refused = [k for k in ("spark.master",) if k in options]
        for key, value in options.items():
            if key not in ("spark.master", "spark.app.name", *CLIENT_SETTINGS):
                try:
                    session.conf.set(key, value)
                except AnalysisException as error:
                    if "CANNOT_MODIFY" not in str(error):
                        raise
                    refused.append(key)
        refused = [key for key in refused if options[key] != {"spark.master": "local[*]", **self.settings}.get(key)]
        if refused and self.server.shows_warnings:
            print(f"WARN: The session already exists, so these are ignored: {', '.join(refused)}.", file=sys.stderr)

    def _engine_value(self, key: str) -> str:
        return str(self.session.client.get_configs(key)[0])

    def processes(self) -> list[dict[str, Any]]:
        """The driver, and the executors that have registered. In local mode the driver has the slots."""
        return list(json.loads(self._engine_value("spark.sparkc.app.executors")))

    def warehouse(self) -> str:
        """A URI. In a LOCATION clause a relative path would mean another directory."""
        path = self._engine_value(WAREHOUSE)
        return (
            path if path.startswith("file:") or may_be_remote(path, self.settings) else f"file:{paths.absolute(path)}"
        )

    def all_settings(self) -> dict[str, str]:
        """With those that were set later, and with secrets."""
        shown = self.session.conf.getAll
        return {**self.settings, **{key: value for key, value in shown.items() if value != REDACTED}}

    def facts(self) -> dict[str, str]:
        """Those of FACTS that the user has not set."""
        values = self._engine_value(FACTS[0]), str(self.start_time_ms), self.processes()[0]["host"], "driver", "client"
        found = {
            key: value
            for key, value in zip(FACTS, (*values, self.warehouse()), strict=True)
            if key not in self.settings
        }
        _reported_facts.update(found.items())
        return found

    def tags(self, call_site: str) -> list[str]:
        """Of the queries that this thread starts."""
        properties = {CALL_SITE: call_site, **self.thread.properties}
        tags = properties[JOB_TAGS].split(",") if properties.get(JOB_TAGS) else []
        if self.thread.properties:
            tags.append("sparkc-all-" + json.dumps(self.thread.properties, default=str).encode().hex())
        return tags + [property_tag(key, properties[key]) for key in TAGGED_PROPERTIES if key in properties]

    def pin_commands(self) -> None:
        self.pinned_commands.update(self.commands.values())

    def stop(self) -> None:
        global _current
        with lock:
            if _current is self:
                _current = None
                self._stop()


def current() -> Application | None:
    """None also when its server has died."""
    application = _current
    return application if application and application.server.is_running else None


def active_session() -> Any:
    """Of this thread, or None. A session ends with its application, and so is never active afterwards."""
    return _current.thread.session if _current else None


def default_session() -> Any:
    return _current.session if _current and _current.has_public_session else None


def get_or_start(options: Mapping[str, str], load_sessions: SessionLoader) -> Application:
    global _current
    with lock:
        if running := current():
            return running
        _stop_current()
        _current = Application(options, load_sessions)
        return _current


@atexit.register
def _stop_current() -> None:
    if _current:
        _current.stop()


def _after_fork() -> None:
    global _current, lock
    lock = threading.RLock()
    if _current:
        _current.server.disown()
        _inherited.append(_current)
        _current = None


_inherited: list[Application] = []  # never finalized in a forked child: their connections are the parent's
os.register_at_fork(after_in_child=_after_fork)
