"""Streaming queries as in classic PySpark: `foreachBatch` functions and listeners run in this process.

The server's side is roles/driver/connect/service/streaming. All threads here are daemons, and end with the connection.
"""

from __future__ import annotations

import contextlib
import functools
import json
import threading
import traceback
import uuid
import warnings
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.plan import CachedRemoteRelation
from pyspark.sql.connect.streaming.query import StreamingQueryListenerBus
from sparkc_shared import versions

from sparkc.base.errors import as_classic
from sparkc.connection.client import Client

proto = versions.module("pyspark.sql.connect.proto")

NEXT_BATCH = "sparkc/next-batch"
IN_CLIENT = "sparkc:client"
USE_CLONE = "spark.sql.connect.streaming.foreachBatch.useClonedSession"
FAILURE_BYTES_MAX = 60 << 10  # the server cuts the end off a longer message
FAILURE_PREFIX = "An exception was raised by the Python Proxy. Return Message: "  # handlers look for py4j's words
CALLBACKS = {
    "QueryStartedEvent": "onQueryStarted",
    "QueryProgressEvent": "onQueryProgress",
    "QueryIdleEvent": "onQueryIdle",
    "QueryTerminatedEvent": "onQueryTerminated",
}

BatchFunction = Callable[[Any, int], None]
Method = Callable[..., Any]


def _is_ours(session: Any) -> bool:
    return isinstance(getattr(session, "_client", None), Client)


def _start_thread(name: str, session: Any, target: Callable[[], None]) -> None:
    properties = dict(session.client.application.thread.properties)

    def run() -> None:
        session.client.application.activate(session)
        session.client.application.thread.properties = properties
        try:
            target()
        except Exception:
            if not session.client.is_closing:
                raise

    threading.Thread(target=run, name=name, daemon=True).start()


# ---- foreachBatch ----


def _call(function: BatchFunction, session: Any, batch: dict[str, Any]) -> dict[str, Any]:
    """Returns what the server is to know of the outcome."""
    session.client.application.thread.properties["streaming.sql.batchId"] = str(batch["batchId"])
    try:
        function(DataFrame(CachedRemoteRelation(batch["relationId"], session), session), batch["batchId"])
    except BaseException:  # also sys.exit(), which would leave the query waiting
        text = traceback.format_exc().replace("\0", "\\0").encode(errors="backslashreplace")
        return {"done": batch["batchId"], "failure": FAILURE_PREFIX + text[-FAILURE_BYTES_MAX:].decode(errors="ignore")}
    return {"done": batch["batchId"]}


def _process_batches(function: BatchFunction, session: Any, query: Any) -> None:
    session.client.application.thread.properties["sql.streaming.queryId"] = query.id
    outcome: dict[str, Any] = {}
    while True:
        command = proto.Command()
        command.extension.type_url = NEXT_BATCH
        command.extension.value = json.dumps({"id": query.id, "runId": query.runId, **outcome}).encode()
        answers = [r.extension.value for r in query._session.client.responses(command) if r.HasField("extension")]
        if not answers:
            return
        outcome = _call(function, session, json.loads(answers[0]))
        session.client.release_collected()


def _batch_session(session: Any, session_id: str) -> Any:
    """The copy that the server has made of `session`. It lasts as long as the program has a DataFrame of it."""
    if session.conf.get(USE_CLONE, "true").lower() == "false":
        return session
    application = session.client.application
    copy = session.connect(application, session_id)
    copy.client.share_releases(session.client)
    weakref.finalize(copy, application.unused_sessions.append, session_id)
    return copy


def _release_unused_sessions(session: Any) -> None:
    """Not in the garbage collector, which may interrupt another request."""
    with contextlib.suppress(IndexError):
        while True:
            session.client.release_other_session(session._application.unused_sessions.popleft())


# ---- listeners ----


class _ListenerBus:
    """In the place of PySpark's, whose thread keeps the program from exiting and can deadlock with a removal."""

    def __init__(self, session: Any) -> None:
        self.delivering = threading.RLock()  # a start holds it too, so that a query's first event is its start
        self._session = session
        self._listeners: list[Any] = []
        self._subscribing = threading.Lock()
        self._is_subscribed = False

    def append(self, listener: Any) -> None:
        with self._subscribing:
            if not self._is_subscribed:
                command = proto.Command()
                command.streaming_query_listener_bus_command.add_listener_bus_listener = True
                responses = self._session.client.responses(command)
                next(responses)  # the acknowledgement
                _start_thread("streaming listeners", self._session, lambda: self._deliver(responses))
                self._is_subscribed = True
        self._listeners.append(listener)

    def remove(self, listener: Any) -> None:
        with contextlib.suppress(ValueError):
            self._listeners.remove(listener)

    def close(self) -> None:
        self._listeners.clear()

    def _deliver(self, responses: Iterator[Any]) -> None:
        for response in responses:
            for event in response.streaming_query_listener_events_result.events:
                if self._listeners:
                    self.post_to_all(StreamingQueryListenerBus.deserialize(event))

    def post_to_all(self, event: Any) -> None:
        with self.delivering:
            for listener in list(self._listeners):
                try:
                    getattr(listener, CALLBACKS[type(event).__name__])(event)
                except Exception as error:
                    warnings.warn(f"The listener {listener} has raised an exception: {error!r}", stacklevel=1)


# ---- the methods of managers, writers and queries ----


def with_own_bus(initialize: Method) -> Method:
    def __init__(self: Any, session: Any) -> None:
        initialize(self, session)
        if _is_ours(session):
            self._sqlb = _ListenerBus(session)

    return __init__


def keeping_function(pickle_function: Method) -> Method:
    def foreachBatch(self: Any, func: BatchFunction) -> Any:
        if not _is_ours(self._session):
            return pickle_function(self, func)
        self._batch_function = func
        self._write_proto.foreach_batch.python_function.python_ver = IN_CLIENT
        return self

    return foreachBatch


def calling_function(start: Method) -> Method:
    def _start_internal(self: Any, *args: Any, **kwargs: Any) -> Any:
        session = self._session
        if not _is_ours(session):
            return start(self, *args, **kwargs)
        has_function, session_id = self._write_proto.HasField("foreach_batch"), str(uuid.uuid4())
        if has_function:
            _release_unused_sessions(session)
            self._write_proto.foreach_batch.python_function.command = session_id.encode()
        with session.streams._sqlb.delivering:
            query = start(self, *args, **kwargs)
        if has_function:
            own = _batch_session(session, session_id)
            work = functools.partial(_process_batches, self._batch_function, own, query)
            _start_thread(f"foreachBatch of {query.name or query.id}", own, work)
        return query

    return _start_internal


def with_classic_exception(exception: Method) -> Method:
    return lambda self: (error := exception(self)) and as_classic(error)
