"""Listeners that run in the program's process. The stock client sends them to the server."""

from __future__ import annotations

import functools
import json
from typing import Any

from pyspark.sql.connect.session import SparkSession
from pyspark.sql.connect.streaming import query
from pyspark.sql.connect.streaming.readwriter import DataStreamWriter
from pyspark.sql.streaming import listener as events
from sparkc_shared.patching import replace

# By StreamingQueryEventType.
EVENTS = {1: events.QueryProgressEvent, 2: events.QueryTerminatedEvent, 3: events.QueryIdleEvent}


class StreamingQueryListenerBus:
    @staticmethod
    def deserialize(event: Any) -> Any:
        return EVENTS[event.event_type].fromJson(json.loads(event.event_json))


def _patch_manager() -> None:
    """sparkc/streaming.py gives `_sqlb` to the managers of its own sessions."""
    manager = query.StreamingQueryManager
    add, remove = manager.addListener, manager.removeListener

    @functools.wraps(add)
    def addListener(self: Any, listener: Any) -> None:
        if "_sqlb" not in vars(self):
            add(self, listener)
            return
        listener._set_spark_session(self._session)
        self._sqlb.append(listener)

    @functools.wraps(remove)
    def removeListener(self: Any, listener: Any) -> None:
        if "_sqlb" in vars(self):
            self._sqlb.remove(listener)
        else:
            remove(self, listener)

    def streams(session: Any) -> Any:
        return vars(session).get("_sqm") or vars(session).setdefault("_sqm", manager(session))

    replace(manager, "addListener", addListener)
    replace(manager, "removeListener", removeListener)
    replace(SparkSession, "streams", property(streams))


def _patch_start() -> None:
    start = DataStreamWriter._start_internal

    @functools.wraps(start)
    def _start_internal(self: Any, *args: Any, **kwargs: Any) -> Any:
        started = start(self, *args, **kwargs)
        if event := vars(self._session.client.thread_local).pop("started_event", None):
            self._session.streams._sqlb.post_to_all(events.QueryStartedEvent.fromJson(json.loads(event)))
        return started

    replace(DataStreamWriter, "_start_internal", _start_internal)


def _exception(self: Any) -> Any:
    """The stock method puts the class of the error in front of its message, and drops it."""
    command = query.pb2.StreamingQueryCommand(exception=True)
    found = self._execute_streaming_query_cmd(command).exception
    if not found.HasField("exception_message"):
        return None
    return query.CapturedStreamingQueryException(found.exception_message.partition(": ")[2], found.error_class or None)


def patch() -> None:
    _patch_manager()
    _patch_start()
    replace(query.StreamingQuery, "exception", _exception)
    replace(query, "StreamingQueryListenerBus", StreamingQueryListenerBus, or_add=True)
