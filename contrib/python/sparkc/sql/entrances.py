"""The entrances of classic PySpark: the builder, SparkSession(sc), SQLContext, SparkConf and inheriting threads.

This does not import the Connect client: the server starts while that loads.
"""

from __future__ import annotations

import functools
import os
from collections.abc import Callable, Mapping
from typing import Any

from pyspark.sql import HiveContext, SparkSession

from sparkc.base import launch, trial
from sparkc.base.callers import connect_caller
from sparkc.base.errors import error
from sparkc.base.refusals import unsupported
from sparkc.state import application as applications

from .context import PublicContext, SparkContext, active, get_or_start
from .spelling import quoted

Method = Callable[..., Any]

HIVE = {"spark.sql.catalogImplementation": "hive"}


def _options(builder: Any) -> dict[str, str]:
    options = {key: value for key, value in builder._options.items() if value is not None}
    if options.get("spark.remote", "").startswith("local"):
        options["spark.master"] = options.pop("spark.remote")
    return options


def _remote_builder(options: Mapping[str, str]) -> Any:
    """The stock Connect builder if the program asks for a server by its address, or else None."""
    url = options.get("spark.remote") or launch.settings().get("spark.remote", "")
    if not url.startswith("sc://"):
        return None
    if trial.IS_ON:
        raise unsupported("a remote server in a trial", "It would make its changes for real; remove builder.remote().")
    from pyspark.sql.connect.session import SparkSession as ConnectSession

    os.environ["SPARK_CONNECT_MODE_ENABLED"] = "1"  # as PySpark's builder does
    return ConnectSession.builder.config(map={**launch.settings(), **options})


def _default_session(options: Mapping[str, str]) -> Any:
    with applications.lock:
        application = get_or_start(options)
        own = application.thread.session
        if own is not application.session and own in application.sessions:
            application.apply(own, options)
            return own
        return application.default_session(options)


def get_or_create(builder: Any) -> Any:
    options = _options(builder)
    remote = _remote_builder(options)
    return remote.getOrCreate() if remote else _default_session(options)


def create(builder: Any) -> Any:
    options = _options(builder)
    if remote := _remote_builder(options):
        return remote.create()
    with applications.lock:
        application = get_or_start(options)
        if not application.has_public_session:
            return application.default_session(options)
        session = application.session.newSession()
        application.apply(session, options)
        return session


def new_session(cls: type, sparkContext: Any, jsparkSession: Any = None, options: Any = None) -> Any:
    if not isinstance(sparkContext, PublicContext) or sparkContext._application is not applications.current():
        raise error("PySparkRuntimeError", "SESSION_OR_CONTEXT_NOT_EXISTS", "The SparkContext is not running.")
    if jsparkSession is None:
        session = _default_session(options or {})
    else:
        session = jsparkSession._python
        session.client.application.apply(session, options or {})
    if isinstance(session, cls):
        return session
    own: Any = object.__new__(cls)
    vars(own).update(vars(session), _original=session)
    return own


# ---- the active session: PySpark's Connect client keeps only those of remote servers ----


def with_own_active(stock: Method) -> Method:
    """Models and `toDDL` ask for the session of their thread, and one that the program has started has none."""

    def getActiveSession(cls: Any) -> Any:
        falls_back = connect_caller().startswith(("pyspark.ml.", "pyspark.sql.types"))
        return applications.active_session() or stock(cls) or (cls._get_default_session() if falls_back else None)

    return getActiveSession


def with_own_default(stock: Method) -> Method:
    return lambda cls: applications.default_session() or stock(cls)


def with_default_by_method(active: Method) -> Method:
    """That of 3.5 reads the variable."""
    return lambda cls: cls.getActiveSession() or cls._get_default_session() or active(cls)


def with_own_activation(stock: Method) -> Method:
    def activate(cls: Any, session: Any) -> None:
        application = vars(session).get("_application")
        application.activate(session) if application else stock(cls, session)

    return activate


# ---- SQLContext ----


def _from_catalog(name: str) -> Method:
    return lambda self, *args, **kwargs: getattr(self.sparkSession.catalog, name)(*args, **kwargs)


class SQLContext:
    """The members that call the JVM in PySpark's class; the others delegate to the session already."""

    _instantiatedContext: Any

    def __init__(self, sparkContext: Any, sparkSession: Any = None, jsqlContext: None = None) -> None:
        self._sc = getattr(sparkContext, "sparkContext", sparkContext)  # many programs pass a session
        options = HIVE if isinstance(self, HiveContext) else {}
        self.sparkSession = sparkSession or SparkSession(self._sc, options=options)
        self._jsc, self._jvm = self._sc._java_context, self._sc._java_gateway.jvm

    @classmethod
    def getOrCreate(cls, sc: Any = None) -> Any:
        if not (isinstance(cls._instantiatedContext, cls) and cls._instantiatedContext._sc is active()):
            cls._instantiatedContext = cls(sc or SparkContext.getOrCreate())
        return cls._instantiatedContext

    def tables(self, dbName: str | None = None) -> Any:
        return self.sparkSession.sql("SHOW TABLES" + (f" IN {quoted(dbName)}" if dbName else ""))

    def tableNames(self, dbName: str | None = None) -> list[str]:
        return [row.tableName for row in SQLContext.tables(self, dbName).collect()]

    readStream = property(lambda self: self.sparkSession.readStream)
    streams = property(lambda self: self.sparkSession.streams)
    cacheTable, uncacheTable, clearCache = map(_from_catalog, ("cacheTable", "uncacheTable", "clearCache"))


refresh_table = _from_catalog("refreshTable")


# ---- SparkConf ----


def with_launch_settings(initialize: Method) -> Method:
    """Spark's JVM has the settings that it was launched with as system properties, and a new SparkConf loads those."""

    def __init__(self: Any, loadDefaults: bool = True, _jvm: Any = None, _jconf: Any = None) -> None:
        initialize(self)
        if _jconf is not None:
            self.setAll(_jconf._python.getAll())
        elif loadDefaults:
            if context := active():
                self.setAll((launch.settings() or context._application.settings).items())
                self.setIfMissing("spark.master", context.master)
            self.setAll(applications.spark_properties().items())

    return __init__


# ---- threads: over Connect they require a session, and do not know of local properties ----


def _inheriting(target: Callable[..., Any]) -> Callable[..., Any]:
    """`target` with this thread's job group and other local properties."""
    application = applications.current()
    if application is None:
        return target
    properties = dict(application.thread.properties)

    @functools.wraps(target)
    def run(*args: Any, **kwargs: Any) -> Any:
        application.thread.properties = dict(properties)
        return target(*args, **kwargs)

    return run


def inheriting_targets(decorator: Method) -> Method:
    def inheritable_thread_target(f: Any) -> Any:
        if callable(f):
            return _inheriting(f)
        with_tags = decorator(f)
        return lambda target: _inheriting(with_tags(target))

    return inheritable_thread_target


def inheriting_thread(initialize: Method) -> Method:
    def __init__(self: Any, target: Method, *args: Any, session: Any = None, **kwargs: Any) -> None:
        session = session or SparkSession.builder.getOrCreate()
        initialize(self, _inheriting(target), *args, session=session, **kwargs)

    return __init__
