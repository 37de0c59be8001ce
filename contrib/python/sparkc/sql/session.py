"""What the members of pyspark.sql.SparkSession forward to. Importing this module imports PySpark's Connect client."""

from __future__ import annotations

import contextlib
import functools
import html
from typing import Any

from pyspark.sql import SparkSession as ClassicSession
from pyspark.sql import SQLContext
from pyspark.sql.connect.session import SparkSession as ConnectSession

from sparkc.base.refusals import no_jvm
from sparkc.connection import uploads
from sparkc.connection.client import Client
from sparkc.state.application import Application

from .parity.local_data import infer_schema


class SparkSession(ConnectSession):  # type: ignore[misc]
    _client: Client
    _application: Application

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        """Python calls this after `SparkSession(sc)` has returned an existing session."""

    @classmethod
    def connect(cls, application: Application, session_id: str | None = None) -> SparkSession:
        self: SparkSession = object.__new__(ClassicSession)
        self._application = application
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

    def publish(self) -> None:
        """Libraries read these two members. PySpark's own questions go to the application."""
        ClassicSession._instantiatedSession = ClassicSession._activeSession = self

    def disconnect(self) -> None:
        ClassicSession._instantiatedSession = ClassicSession._activeSession = None
        SQLContext._instantiatedContext = None
        self._client.close()

    def __del__(self) -> None:
        if "_original" not in vars(self):  # an instance of the program's subclass shares that one's client
            ConnectSession.__del__(self)

    def stop(self) -> None:
        """Stops the application, with all of its sessions."""
        self._application.stop()

    def newSession(self) -> SparkSession:
        """A session with its own settings and temporary views, and the same tables."""
        application = self._application
        session = self.connect(application)
        if application.checkpoint_dir:
            session.conf.set("spark.checkpoint.dir", application.checkpoint_dir)
        return session

    if hasattr(ConnectSession, "cloneSession"):

        def cloneSession(self, new_session_id: str | None = None) -> SparkSession:
            with contextlib.closing(self._client.clone(new_session_id)) as clone:
                return self.connect(self._application, clone._session_id)

    @functools.cached_property
    def sparkContext(self) -> Any:
        return self._application.context

    @property
    def _sc(self) -> Any:
        return self.sparkContext

    def __getattr__(self, name: str) -> Any:
        if name in ("_jsc", "_jvm", "_jsparkSession"):
            raise no_jvm(name)
        return object.__getattribute__(self, name)

    def _inferSchemaFromList(self, data: Any, names: Any = None, configs: Any = None) -> Any:
        return infer_schema(self, data, names or ())

    def _parse_ddl(self, ddl: str) -> Any:
        """Protobuf refuses a proxy of a string."""
        return super()._parse_ddl(ddl.encode().decode())

    def _repr_html_(self) -> str:
        context = self.sparkContext
        link = f' · <a href="{html.escape(url)}">Spark UI</a>' if (url := context.uiWebUrl) else ""
        return f"<b>SparkSession</b> on sparkc: {html.escape(f'{context.appName}, {context.master}')}{link}"
