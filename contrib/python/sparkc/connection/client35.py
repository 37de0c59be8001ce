"""The channel and the client of 3.5, with the private interface that client.py builds on."""

from __future__ import annotations

import contextlib
import json
import logging
import sys
import weakref
from collections.abc import Iterator
from typing import Any

import grpc
from pyspark.errors import PySparkException, PySparkRuntimeError, PythonException
from pyspark.sql.connect import client
from pyspark.sql.connect.client import core
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.plan import CachedRemoteRelation

from . import protocol35 as protocol

SERVICE = "/spark.connect.SparkConnectService/"
DETAILS_TIMEOUT_S = 30


# Observations by the ID of their plans, until they have their metrics.
observations: weakref.WeakValueDictionary[int, Any] = weakref.WeakValueDictionary()


def _take_metrics(response: Any) -> None:
    """An Observation keeps those of the first action."""
    for metrics in response.observed_metrics:
        if metrics.HasField("plan_id") and (observation := observations.pop(metrics.plan_id, None)):
            observation._metrics = metrics


class DefaultChannelBuilder(client.ChannelBuilder):  # type: ignore[misc]
    def set(self, key: str, value: str) -> None:
        self.params[key] = value

    def _insecure_channel(self, target: str) -> Any:
        return grpc.insecure_channel(target, options=self._channel_options)


class _Responses:
    """Those of one call. The client sees each first."""

    def __init__(self, call: Any, owner: Any) -> None:
        self._call, self._owner, self.cancel = call, owner, call.cancel

    def __iter__(self) -> Iterator[Any]:
        try:
            for response in self._call:
                self._owner._verify_response_integrity(response)
                _take_metrics(response)
                if event := response.write_stream_operation_start_result.query_started_event_json:
                    self._owner.thread_local.started_event = event  # for streaming.py
                yield response
        finally:
            self._call.cancel()  # after Ctrl-C, or when an iterator of rows is dropped


def _serialize(message: Any) -> bytes:
    return bytes(message.SerializeToString())


class SparkConnectClient(client.SparkConnectClient):  # type: ignore[misc]
    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        execute = self._channel.unary_stream(
            f"{SERVICE}ExecutePlan", _serialize, protocol.ExecutePlanResponse.FromString
        )
        owner = weakref.proxy(self)
        self._stub.ExecutePlan = lambda request, metadata: _Responses(execute(request, metadata=metadata), owner)
        self._stub.ReleaseSession = self._channel.unary_unary(f"{SERVICE}ReleaseSession", _serialize)

    def set_retry_policies(self, policies: list[Any]) -> None:
        """Only to none."""
        self._retrying = lambda: [contextlib.nullcontext()]

    def _verify_response_integrity(self, response: Any) -> None:
        """For the subclass."""

    def _proto_to_string(self, message: Any) -> str:
        """The stock client formats every plan for a log that is off."""
        return str(super()._proto_to_string(message)) if core.logger.isEnabledFor(logging.INFO) else ""

    def _handle_error(self, error: Exception) -> None:
        if isinstance(error, grpc.RpcError) and self.is_closed:
            raise PySparkRuntimeError(error_class="NO_ACTIVE_SESSION", message_parameters={}) from None
        try:
            super()._handle_error(error)
        except PySparkException as converted:
            self._complete_message(converted)
            raise

    def _complete_message(self, error: Any) -> None:
        """A status has room for only the beginning, and a Python traceback has its cause at the end."""
        shortened, error_id = vars(error).pop("_shortened", ("", None))
        if not error_id:
            return
        request = protocol.ErrorRequest(
            session_id=self._session_id, user_context={"user_id": self._user_id}, error_id=error_id
        )
        fetch = self._channel.unary_unary(f"{SERVICE}FetchErrorDetails", _serialize, protocol.ErrorDetails.FromString)
        with contextlib.suppress(grpc.RpcError):  # the beginning is better than another error
            for details in fetch(request, metadata=self._builder.metadata(), timeout=DETAILS_TIMEOUT_S).errors[:1]:
                error.message = error.message.replace(shortened, details.message)

    def _answer(self, command: Any, field: str) -> Any:
        request = self._execute_plan_request_with_metadata()
        request.plan.command.MergeFromString(command.SerializeToString())
        try:
            responses = list(self._stub.ExecutePlan(request, metadata=self._builder.metadata()))
        except grpc.RpcError as error:
            self._handle_error(error)
        return next(getattr(response, field) for response in responses if response.HasField(field))

    def execute_command(self, command: Any, observations: Any = None) -> Any:
        kind = command.WhichOneof("command_type")
        if kind == "ml_command":
            return None, {"ml_command_result": self._answer(command, "ml_command_result")}
        if kind != "checkpoint_command":
            return super().execute_command(command)
        relation_id = self._answer(command, "checkpoint_command_result").relation.relation_id
        return None, {
            "checkpoint_command_result": DataFrame(CachedRemoteRelation(relation_id), None)
        }  # without a session

    def _create_profile(self, profile: Any) -> int:
        command = protocol.Command(create_resource_profile_command={"profile": profile})
        return int(self._answer(command, "create_resource_profile_command_result").profile_id)


def convert_exception(stock: Any, info: Any, message: str) -> Any:
    """The stock client keeps only the text of an error."""
    facts = dict(info.metadata)
    error = _delta_error(json.loads(facts.get("classes", "[]")), message) or stock(info, message)
    if not isinstance(error, PythonException):
        error.message = message
    error.error_class, error._sql_state = facts.get("errorClass") or None, facts.get("sqlState") or None
    error.message_parameters = json.loads(facts.get("messageParameters", "{}"))
    if message.endswith("..."):
        error._shortened = message, facts.get("errorId")
    return error


def _delta_error(java_classes: list[str], message: str) -> Any:
    """A conflict, as the class of delta-spark that retry loops catch."""
    names = (name.removeprefix("io.delta.exceptions.") for name in java_classes)
    classes = (getattr(sys.modules.get("delta.exceptions"), name, None) for name in names)
    return next((cls(message) for cls in classes if cls), None)
