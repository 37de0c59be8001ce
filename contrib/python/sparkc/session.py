"""The session that programs get: a Connect session that is also a pyspark.sql.SparkSession.

Importing this module imports PySpark's Connect client, and patches it.
"""

from __future__ import annotations

import contextlib
import functools
import html
import importlib
import sys
from typing import Any

import pyspark
import pyspark.errors.utils
from pyspark.sql import SparkSession as ClassicSession
from pyspark.sql.connect.catalog import Catalog
from pyspark.sql.connect.session import SparkSession as ConnectSession
from sparkc_shared.patching import replace

from . import call_site, dataframe, parity, streaming, uploads  # noqa: F401
from .application import Application
from .client import Client
from .context import SparkContext, StockContext
from .errors import no_jvm

# Module below pyspark.sql and pyspark.sql.connect, and the class's name in each. DataFrame, Column and WindowSpec
# need no entry: their Connect classes are subclasses already.
CLASSIC_CLASSES = [
    ("catalog", "Catalog", "Catalog"),
    ("conf", "RuntimeConfig", "RuntimeConf"),
    ("group", "GroupedData", "GroupedData"),
    ("observation", "Observation", "Observation"),
    ("readwriter", "DataFrameReader", "DataFrameReader"),
    ("readwriter", "DataFrameWriter", "DataFrameWriter"),
    ("readwriter", "DataFrameWriterV2", "DataFrameWriterV2"),
    ("streaming.query", "StreamingQuery", "StreamingQuery"),
    ("streaming.query", "StreamingQueryManager", "StreamingQueryManager"),
    ("streaming.readwriter", "DataStreamReader", "DataStreamReader"),
    ("streaming.readwriter", "DataStreamWriter", "DataStreamWriter"),
    ("udf", "UDFRegistration", "UDFRegistration"),
]


class SparkSession(ConnectSession, ClassicSession):  # type: ignore[misc]
    Builder = ClassicSession.Builder
    builder = vars(ClassicSession)["builder"]
    _client: Client

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        """Python calls this after `SparkSession(sc)` has returned an existing session."""

    @classmethod
    def connect(cls, application: Application, session_id: str | None = None) -> SparkSession:
        self = object.__new__(cls)
        self._client = Client(application, session_id)
        self._session_id = self._client._session_id
        application.sessions.add(self)
        # The server reads its settings from a properties file, which loses whitespace around values.
        padded = {key: value for key, value in application.settings.items() if value != value.strip()}
        if unknown_to_server := padded | application.late_settings:
            self.conf._set_all(unknown_to_server, silent=True)
        if session_id:  # a clone has its parent's
            self._client.uploaded.update(application.session.client.uploaded)
        uploads.upload_files(self._client)
        return self

    def activate(self) -> None:
        if ConnectSession._get_default_session() is None:
            ConnectSession._default_session = self
        if ConnectSession.getActiveSession() is None:
            ConnectSession._active_session.session = self

    def disconnect(self) -> None:
        self._client.close()

    def stop(self) -> None:
        """Stops the application, with all of its sessions."""
        self._client.application.stop()

    def newSession(self) -> SparkSession:
        """A session with its own settings and temporary views, and the same tables."""
        application = self._client.application
        session = self.connect(application)
        if application.checkpoint_dir:
            session.conf.set("spark.checkpoint.dir", application.checkpoint_dir)
        return session

    if hasattr(ConnectSession, "cloneSession"):

        def cloneSession(self, new_session_id: str | None = None) -> SparkSession:
            with contextlib.closing(self._client.clone(new_session_id)) as clone:
                return self.connect(self._client.application, clone._session_id)

    @functools.cached_property
    def sparkContext(self) -> SparkContext:
        return SparkContext.of(self._client.application)

    @property
    def _sc(self) -> SparkContext:
        return self.sparkContext

    def __getattr__(self, name: str) -> Any:
        if name == "_jsc" and not sys._getframe(1).f_globals.get("__name__", "").startswith("pyspark."):
            return self.sparkContext._jsc
        if name in ("_jsc", "_jconf", "_jvm", "_jsparkSession"):
            raise no_jvm(name)
        return object.__getattribute__(self, name)

    def _repr_html_(self) -> str:
        context = self.sparkContext
        return f"<b>SparkSession</b> on sparkc: {html.escape(f'{context.appName}, {context.master}')}"


def _inherit_from_classic(module: str, classic_name: str, connect_name: str) -> None:
    """Makes the Connect class construct instances of a class that derives from both."""
    classic = getattr(importlib.import_module(f"pyspark.sql.{module}"), classic_name)
    connect = getattr(importlib.import_module(f"pyspark.sql.connect.{module}"), connect_name)
    both = type(connect_name, (connect, classic), {"__module__": connect.__module__, "__doc__": connect.__doc__})
    replace(
        connect, "__new__", staticmethod(lambda cls, *args, **kwargs: object.__new__(both if cls is connect else cls))
    )


def _patch_create_table() -> None:
    """PySpark returns the command as a DataFrame, whose every use would run it again."""
    create = Catalog.createTable

    @functools.wraps(create)
    def createTable(self: Any, tableName: str, *args: Any, **kwargs: Any) -> Any:
        create(self, tableName, *args, **kwargs)
        return self._sparkSession.table(tableName)

    replace(Catalog, "createTable", createTable)


def _patch_call_sites() -> None:
    """Every Column operation records its caller, and PySpark tries to import IPython each time."""
    capture = pyspark.errors.utils._capture_call_site

    def capture_call_site(*args: Any) -> str:
        if "ipykernel" in sys.modules:
            return str(capture(*args))
        _, frame = call_site.find()
        return f"{frame.f_code.co_filename}:{frame.f_lineno}" if frame else ""

    replace(pyspark.errors.utils, "_capture_call_site", capture_call_site)


for names in CLASSIC_CLASSES:
    _inherit_from_classic(*names)
_patch_create_table()
_patch_call_sites()
dataframe.patch()
streaming.patch()
if StockContext is object:  # pyspark-client
    dataframe.refuse_rdds()
else:
    from .rdd import context as rdd_context
    from .rdd import dataframes as rdd_dataframes

    rdd_context.patch()
    rdd_dataframes.patch()
