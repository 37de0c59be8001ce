"""What the members of pyspark.sql.SparkSession forward to.

Importing this module imports PySpark's Connect client, and patches it.
"""

from __future__ import annotations

import contextlib
import functools
import html
import sys
from types import FrameType
from typing import Any

import pyspark
import pyspark.errors.utils
from pyspark.sql import SparkSession as ClassicSession
from pyspark.sql.connect.catalog import Catalog
from pyspark.sql.connect.session import SparkSession as ConnectSession
from sparkc_shared import versions
from sparkc_shared.patching import replace

from . import call_site, dataframe, parity, resources, streaming, uploads
from .application import Application
from .classic.callers import JvmMember
from .client import Client
from .context import SparkContext, StockContext
from .errors import no_jvm
from .jvm import spark_session


class SparkSession(ConnectSession):  # type: ignore[misc]
    _client: Client

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        """Python calls this after `SparkSession(sc)` has returned an existing session."""

    @classmethod
    def connect(cls, application: Application, session_id: str | None = None) -> SparkSession:
        self: SparkSession = object.__new__(ClassicSession)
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
        ClassicSession._instantiatedSession = ClassicSession._activeSession = self
        if ConnectSession._get_default_session() is None:
            ConnectSession._default_session = self
        if ConnectSession.getActiveSession() is None:
            ConnectSession._active_session.session = self

    def disconnect(self) -> None:
        ClassicSession._instantiatedSession = ClassicSession._activeSession = None
        self._client.close()

    def __del__(self) -> None:
        if "_original" not in vars(self):  # an instance of the program's subclass shares that one's client
            ConnectSession.__del__(self)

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

    _jsc = JvmMember(lambda self: self.sparkContext._java_context)
    _jvm = JvmMember(lambda self: self.sparkContext._java_gateway.jvm)
    _jsparkSession = JvmMember(spark_session.SparkSession)

    @property
    def _jconf(self) -> spark_session.SQLConf:
        return spark_session.SQLConf(self.conf)

    def __getattr__(self, name: str) -> Any:
        if name in ("_jsc", "_jvm", "_jsparkSession"):
            raise no_jvm(name)
        return object.__getattribute__(self, name)

    def _inferSchemaFromList(self, data: Any, names: Any = None, configs: Any = None) -> Any:
        return parity.local_data.infer_schema(self, data, names or ())

    def _inferSchema(self, rdd: Any, samplingRatio: float | None = None, names: Any = None) -> Any:
        return rdd_dataframes.infer_schema(self, rdd, names or (), samplingRatio)

    def _parse_ddl(self, ddl: str) -> Any:
        """Protobuf refuses a proxy of a string."""
        return super()._parse_ddl(ddl.encode().decode())

    def _repr_html_(self) -> str:
        context = self.sparkContext
        link = f' · <a href="{html.escape(url)}">Spark UI</a>' if (url := context.uiWebUrl) else ""
        return f"<b>SparkSession</b> on sparkc: {html.escape(f'{context.appName}, {context.master}')}{link}"


def _patch_create_table() -> None:
    """PySpark returns the command as a DataFrame, whose every use would run it again."""
    create = Catalog.createTable

    @functools.wraps(create)
    def createTable(self: Any, tableName: str, *args: Any, **kwargs: Any) -> Any:
        create(self, tableName, *args, **kwargs)
        return self._sparkSession.table(tableName)

    replace(Catalog, "createTable", createTable)


def _describe_line(frame: FrameType) -> str:
    """PySpark takes the notebook's counter for the cell, but that belongs to the next one."""
    shell = sys.modules["IPython"].get_ipython() if "ipykernel" in sys.modules and "IPython" in sys.modules else None
    name_cell = getattr(getattr(shell, "compile", None), "format_code_name", None)
    cell = name_cell(frame.f_code.co_filename) if name_cell else None  # ("Cell", "In[6]")
    if cell:
        return f"line {frame.f_lineno} in cell {cell[1].removeprefix('In').strip()}"
    return f"{frame.f_code.co_filename}:{frame.f_lineno}"


def _patch_call_sites() -> None:
    """Every Column operation records its caller, and PySpark tries to import IPython each time."""

    def capture_call_site(*args: Any) -> str:
        _, frame = call_site.find()
        return _describe_line(frame) if frame else ""

    replace(pyspark.errors.utils, "_capture_call_site", capture_call_site)


_patch_create_table()
if not versions.IS_SPARK_3:
    _patch_call_sites()
dataframe.patch()
resources.patch()
streaming.patch()
if StockContext is object:  # pyspark-client
    dataframe.refuse_rdds()
else:
    from .rdd import context as rdd_context
    from .rdd import dataframes as rdd_dataframes
    from .rdd import stages as rdd_stages

    rdd_context.patch()
    rdd_dataframes.patch()
    rdd_stages.patch()
