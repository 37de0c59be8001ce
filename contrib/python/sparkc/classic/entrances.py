"""Points the entrances of classic PySpark at sparkc: the builder, SparkContext, SQLContext and SparkFiles.

This runs right after `import pyspark`, and does not import the Connect client: the server starts while that loads.
"""

from __future__ import annotations

import functools
import os
import sys
import types
from collections.abc import Callable, Mapping
from typing import Any

import pyspark
import pyspark.find_spark_home
import pyspark.sql.utils
import pyspark.util
from pyspark.sql import HiveContext, SparkSession, SQLContext
from sparkc_shared.patching import replace

from .. import application as applications
from .. import broadcast, launch
from ..context import PublicContext, SparkContext, SparkFiles, StockContext, active
from ..errors import error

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
    from pyspark.sql.connect.session import SparkSession as ConnectSession

    os.environ["SPARK_CONNECT_MODE_ENABLED"] = "1"  # as PySpark's builder does
    return ConnectSession.builder.config(map={**launch.settings(), **options})


def _default_session(options: Mapping[str, str]) -> Any:
    with applications.lock:
        application = applications.get_or_start(options)
        SparkContext.of(application)
        own = SparkSession.getActiveSession()
        if own is not application.session and own in application.sessions:
            application.apply(own, options)
            return own
        return application.default_session(options)


def _get_or_create(builder: Any) -> Any:
    options = _options(builder)
    remote = _remote_builder(options)
    return remote.getOrCreate() if remote else _default_session(options)


def _create(builder: Any) -> Any:
    options = _options(builder)
    if remote := _remote_builder(options):
        return remote.create()
    with applications.lock:
        application = applications.get_or_start(options)
        if not application.has_public_session:
            return application.default_session(options)
        session = application.session.newSession()
        application.apply(session, options)
        return session


def _new_session(cls: type, sparkContext: Any, jsparkSession: Any = None, options: Any = None) -> Any:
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


def _add_module(name: str, cls: type) -> None:
    module = sys.modules[f"pyspark.{name}"] = types.ModuleType(f"pyspark.{name}")
    setattr(module, cls.__name__, cls)
    replace(pyspark, name, module, or_add=True)
    replace(pyspark, cls.__name__, cls, or_add=True)


def _keep_documentation(stock: Any, member: Any) -> None:
    """For help() and PySpark's doctests."""
    stock, member = (getattr(each, "__func__", each) for each in (stock, member))
    if all(isinstance(each, (types.FunctionType, property)) for each in (stock, member)):
        member.__doc__ = stock.__doc__
        if isinstance(member, types.FunctionType):
            member.__module__ = StockContext.__module__


def _patch_context() -> None:
    for pickled in SparkFiles, SparkFiles.get, SparkFiles.getRootDirectory:
        pickled.__module__ = "pyspark.files"  # where workers find theirs
    if StockContext is object:
        _add_module("context", SparkContext)
        _add_module("files", SparkFiles)
        _add_module("broadcast", broadcast.Broadcast)
        replace(pyspark, "SQLContext", SQLContext, or_add=True)
        replace(pyspark, "HiveContext", HiveContext, or_add=True)
        return
    # The classes keep their identity, since the program may have imported them already.
    for name, member in vars(SparkContext).items():
        if callable(member) or not name.startswith("__"):
            _keep_documentation(vars(StockContext).get(name), member)
            replace(StockContext, name, member, or_add=True, listed_as="*")
    replace(pyspark.SparkFiles, "getRootDirectory", staticmethod(SparkFiles.getRootDirectory))


def _patch_sql_context() -> None:
    """Replaces the methods that call the JVM; the others delegate to the session already."""

    def __init__(self: Any, sparkContext: Any, sparkSession: Any = None, jsqlContext: None = None) -> None:
        self._sc = getattr(sparkContext, "sparkContext", sparkContext)  # many programs pass a session
        options = HIVE if isinstance(self, HiveContext) else {}
        self.sparkSession = sparkSession or SparkSession(self._sc, options=options)
        self._jsc, self._jvm = self._sc._java_context, self._sc._java_gateway.jvm

    def getOrCreate(cls: Any, sc: Any = None) -> Any:
        if not (isinstance(cls._instantiatedContext, cls) and cls._instantiatedContext._sc is active()):
            cls._instantiatedContext = cls(sc or SparkContext.getOrCreate())
        return cls._instantiatedContext

    def tables(self: Any, dbName: str | None = None) -> Any:
        return self.sparkSession.sql("SHOW TABLES" + (f" IN `{dbName.replace('`', '``')}`" if dbName else ""))

    def from_catalog(name: str) -> Callable[..., Any]:
        return lambda self, *args, **kwargs: getattr(self.sparkSession.catalog, name)(*args, **kwargs)

    replace(SQLContext, "__init__", __init__)
    replace(HiveContext, "__init__", __init__)
    replace(SQLContext, "getOrCreate", classmethod(getOrCreate))
    replace(SQLContext, "readStream", property(lambda self: self.sparkSession.readStream))
    replace(SQLContext, "streams", property(lambda self: self.sparkSession.streams))
    replace(SQLContext, "tables", tables)
    replace(
        SQLContext, "tableNames", lambda self, dbName=None: [row.tableName for row in tables(self, dbName).collect()]
    )
    for name in ("cacheTable", "uncacheTable", "clearCache"):
        replace(SQLContext, name, from_catalog(name))
    replace(HiveContext, "refreshTable", from_catalog("refreshTable"))


def _patch_conf() -> None:
    """Spark's JVM has the settings that it was launched with as system properties, and a new SparkConf loads those."""
    initialize = pyspark.SparkConf.__init__

    @functools.wraps(initialize)
    def __init__(self: Any, loadDefaults: bool = True, _jvm: Any = None, _jconf: Any = None) -> None:
        initialize(self)
        if _jconf is not None:
            self.setAll(_jconf._python.getAll())
        elif loadDefaults:
            if context := active():
                self.setAll((launch.settings() or context._application.settings).items())
                self.setIfMissing("spark.master", context.master)
            self.setAll(applications.spark_properties().items())

    replace(pyspark.SparkConf, "__init__", __init__)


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


def _patch_threads() -> None:
    """Over Connect these require a session, and do not know of local properties."""
    decorator, initialize = pyspark.inheritable_thread_target, pyspark.InheritableThread.__init__

    @functools.wraps(decorator)
    def inheritable_thread_target(f: Any) -> Any:
        if callable(f):
            return _inheriting(f)
        with_tags = decorator(f)
        return lambda target: _inheriting(with_tags(target))

    def __init__(self: Any, target: Callable[..., Any], *args: Any, session: Any = None, **kwargs: Any) -> None:
        session = session or SparkSession.builder.getOrCreate()
        initialize(self, _inheriting(target), *args, session=session, **kwargs)

    replace(pyspark, "inheritable_thread_target", inheritable_thread_target)
    replace(pyspark.util, "inheritable_thread_target", inheritable_thread_target)
    replace(pyspark.InheritableThread, "__init__", __init__)


def _patch_spark_home() -> None:
    """pyspark-client has no such directory, and assertDataFrameEqual ends the process for lack of it."""
    if StockContext is object:
        for module in pyspark.find_spark_home, pyspark.sql.utils:
            replace(module, "_find_spark_home", lambda: os.environ.get("SPARK_HOME", pyspark.__path__[0]))


def patch() -> None:
    replace(SparkSession.Builder, "getOrCreate", _get_or_create)
    replace(SparkSession.Builder, "create", _create)
    replace(SparkSession, "__new__", staticmethod(_new_session))
    _patch_context()
    broadcast.patch()
    _patch_sql_context()
    _patch_conf()
    _patch_threads()
    _patch_spark_home()
