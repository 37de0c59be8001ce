"""Listeners that run in the program's process. The stock client sends them to the server."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from pyspark.sql.connect.streaming import query
from pyspark.sql.streaming import listener as events

# By StreamingQueryEventType.
EVENTS = {1: events.QueryProgressEvent, 2: events.QueryTerminatedEvent, 3: events.QueryIdleEvent}


class StreamingQueryListenerBus:
    @staticmethod
    def deserialize(event: Any) -> Any:
        return EVENTS[event.event_type].fromJson(json.loads(event.event_json))


def add_listener(stock: Callable[..., None], manager: Any, listener: Any) -> None:
    """sql/streaming.py gives `_sqlb` to the managers of sparkc's own sessions."""
    if "_sqlb" not in vars(manager):
        stock(manager, listener)
        return
    listener._set_spark_session(manager._session)
    manager._sqlb.append(listener)


def remove_listener(stock: Callable[..., None], manager: Any, listener: Any) -> None:
    if "_sqlb" in vars(manager):
        manager._sqlb.remove(listener)
    else:
        stock(manager, listener)


def streams(session: Any) -> Any:
    return vars(session).get("_sqm") or vars(session).setdefault("_sqm", query.StreamingQueryManager(session))


def start(stock: Callable[..., Any], writer: Any, /, *args: Any, **kwargs: Any) -> Any:
    started = stock(writer, *args, **kwargs)
    if event := vars(writer._session.client.thread_local).pop("started_event", None):
        writer._session.streams._sqlb.post_to_all(events.QueryStartedEvent.fromJson(json.loads(event)))
    return started


def exception(self: Any) -> Any:
    """The stock method puts the class of the error in front of its message, and drops it."""
    command = query.pb2.StreamingQueryCommand(exception=True)
    found = self._execute_streaming_query_cmd(command).exception
    if not found.HasField("exception_message"):
        return None
    return query.CapturedStreamingQueryException(found.exception_message.partition(": ")[2], found.error_class or None)
