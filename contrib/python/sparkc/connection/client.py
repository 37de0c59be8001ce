"""PySpark's Connect client, fitted to a private server on the same machine.

The connection cannot break while the server lives, so there are no retries and no reattachable executions. Nobody
else can change the session's settings, so they are read once.
"""

from __future__ import annotations

import atexit
import contextlib
import re
import uuid
from collections import deque
from collections.abc import Iterator
from typing import Any, NoReturn, Protocol

import grpc
from pyspark.errors import PySparkException
from sparkc_shared import versions

from sparkc.base import accumulators, call_site
from sparkc.base.errors import as_classic
from sparkc.base.refusals import driver_only

from .server import Server

proto, stock = map(versions.module, ("pyspark.sql.connect.proto", "pyspark.sql.connect.client"))

# Kept plans are released when their weights reach this.
RELEASE_WEIGHT = 128
CACHED_READS_MAX = 1024
CHANGING = b"spark.sparkc.app."  # facts of the running application
READS = ("get", "get_with_default", "get_option", "is_modifiable")
# These may wait for as long as the program runs, and no cancellation of jobs is meant for them.
STREAMING = ("write_stream_operation_start", "streaming_query_command", "streaming_query_manager_command")
CLASSIC_TAG = "sparkc:classic"  # interruptAll() does not stop a query that was started with it
ITERATED = "sparkc:iterated"  # spark.driver.maxResultSize does not apply to a relation with this mark
# Statements that begin with WITH or FROM may be inserts.
QUERY = re.compile(r"[\s(]*(select|values|table)\b", re.IGNORECASE)


class Owner(Protocol):
    """What a client needs of the application."""

    server: Server

    def tags(self, call_site: str) -> list[str]: ...

    def pin_commands(self) -> None: ...


class _Channel(stock.DefaultChannelBuilder):  # type: ignore[misc, name-defined]
    """Sends the token as plain metadata: gRPC's call credentials would start a thread for every call."""

    def __init__(self, port: int, token: str, session_id: str | None) -> None:
        options = [("grpc.enable_http_proxy", 0), ("grpc.enable_retries", 0), ("SingleThreadedUnaryStream", 1)]
        super().__init__(f"sc://127.0.0.1:{port}", channelOptions=options)
        self._metadata = [("authorization", f"Bearer {token}")]
        if session_id:
            self.set(self.PARAM_SESSION_ID, session_id)

    def metadata(self) -> list[tuple[str, str]]:
        return self._metadata

    def toChannel(self) -> Any:
        return self._insecure_channel(self.endpoint)


def _is_query(command: Any) -> bool:
    if not command.HasField("sql_command"):
        return False
    if versions.IS_SPARK_3:
        return QUERY.match(command.sql_command.sql) is not None
    relation = command.sql_command.input
    if relation.HasField("with_relations"):
        relation = relation.with_relations.root
    return QUERY.match(relation.sql.query) is not None


def _outlives_its_input(command: Any) -> bool:
    """May the server run the command's plan or function after the program has dropped that?"""
    kind = command.WhichOneof("command_type")
    if kind == "checkpoint_command":
        return not command.checkpoint_command.eager
    if kind == "sql_command":
        return not versions.IS_SPARK_3 and command.sql_command.input.HasField("with_relations")
    keeping = ("create_dataframe_view", "register_function", "register_table_function", "pipeline_command")
    return kind in (*keeping, STREAMING[0])


class Client(stock.SparkConnectClient):  # type: ignore[misc, name-defined]
    def __init__(self, application: Owner, session_id: str | None = None) -> None:
        server = application.server
        super().__init__(_Channel(server.port, server.token, session_id), use_reattachable_execute=False)
        self.application = application
        self.server = server
        self.is_closing = False
        self.set_retry_policies([])
        self._plan_compression_threshold, self._plan_compression_algorithm = -1, "NONE"
        self.uploaded: set[tuple[str, str]] = set()  # of files.artifacts
        self._reads: dict[bytes, Any] = {}
        self._collected: deque[tuple[str, int]] = deque()
        self._unreleased: deque[str] = deque()
        self._unreleased_weight = 0
        self._collected_models: deque[str] = deque()
        for name in ("_on_exit", "_cleanup_ml_cache", "_cleanup_ml"):  # the server ends with the process
            if handler := getattr(self, name, None):
                atexit.unregister(handler)

    def __reduce__(self) -> NoReturn:
        raise driver_only()

    @property
    def defines_pipeline(self) -> bool:
        """Its DataFrames cannot be analyzed yet, because they read tables that the run will create."""
        extensions = getattr(self.thread_local, "user_context_extensions", ())
        return any(extension.type_url.endswith(".PipelineAnalysisContext") for _, extension in extensions)

    # ---- settings ----

    def config(self, operation: Any) -> Any:
        if operation.WhichOneof("op_type") not in READS:
            try:
                return super().config(operation)
            finally:
                self._reads = {}
        # A read that overlaps a change goes to the dictionary that the change discards.
        reads, key = self._reads, operation.SerializeToString()
        result = None if self.is_closed else reads.get(key)
        if result is None:
            result = super().config(operation)
            if len(reads) < CACHED_READS_MAX and CHANGING not in key:
                reads[key] = result
        return result

    def execute_command(self, command: Any, observations: Any = None) -> Any:
        if _is_query(command):  # the server would only send it back; its DataFrame is analyzed next
            return versions.command_result({})
        self._pin_functions(command)
        if (kind := command.WhichOneof("command_type")) in STREAMING:
            return versions.command_result({f"{kind}_result": self._streaming_result(command, kind)})
        if kind == "ml_command":
            self._delete_collected_models()
        try:
            return super().execute_command(command, observations)
        finally:
            if command.HasField("sql_command"):
                self._reads = {}

    def _execute(self, request: Any) -> None:
        self._pin_functions(request.plan.command)
        super()._execute(request)

    def _pin_functions(self, command: Any) -> None:
        if _outlives_its_input(command):
            self.application.pin_commands()

    def _streaming_result(self, command: Any, kind: str) -> Any:
        field = f"{kind}_result"
        try:
            (result,) = [getattr(r, field) for r in self.responses(command) if r.HasField(field)]
        except Exception:
            wait = getattr(command, kind).WhichOneof("command") if kind != STREAMING[0] else ""
            if not (self.is_closing and wait.startswith("await_")):
                raise
            result = getattr(proto.ExecutePlanResponse(), field)  # spark.stop() in another thread ends all queries
            getattr(result, wait).terminated = True
        return result

    def close(self) -> None:
        self.is_closing = True
        super().close()

    def release_other_session(self, session_id: str) -> None:
        request = proto.ReleaseSessionRequest(session_id=session_id, user_context={"user_id": self._user_id})
        with contextlib.suppress(grpc.RpcError):  # the next request reports a broken connection
            self._stub.ReleaseSession(request, metadata=self._builder.metadata())

    # ---- requests ----

    def _execute_plan_request_with_metadata(self, *args: Any, **kwargs: Any) -> Any:
        request = super()._execute_plan_request_with_metadata(*args, **kwargs)
        request.tags.extend(self.application.tags(call_site.describe()))
        if not request.operation_id:  # Ctrl-C interrupts by it
            request.operation_id = str(uuid.uuid4())
        return request

    def to_table_as_iterator(self, plan: Any, *args: Any, **kwargs: Any) -> Any:
        """toLocalIterator() holds one batch at a time, however large the result is."""
        plan.root.common.source_info = ITERATED
        return super().to_table_as_iterator(plan, *args, **kwargs)

    def _verify_response_integrity(self, response: Any) -> None:
        """PySpark shows every response to this method first."""
        super()._verify_response_integrity(response)
        if hasattr(response, "observed_metrics"):
            accumulators.take_updates(response)

    def _handle_error(self, error: Exception, *args: Any, **kwargs: Any) -> None:
        broken = isinstance(error, grpc.RpcError) and error.code() == grpc.StatusCode.UNAVAILABLE
        if broken and (failure := self.server.failure()):
            self._closed = True
            raise failure from None
        try:
            super()._handle_error(error, *args, **kwargs)
        except PySparkException as converted:
            as_classic(converted)
            raise

    def responses(self, command: Any) -> Iterator[Any]:
        """The raw answers of ExecutePlan. PySpark's own loop switches the garbage collector off while it waits."""
        request = super()._execute_plan_request_with_metadata()
        request.tags[:] = [CLASSIC_TAG]
        request.plan.command.MergeFromString(command.SerializeToString())
        call = self._stub.ExecutePlan(request, metadata=self._builder.metadata())
        try:
            for response in call:
                accumulators.take_updates(response)
                yield response
        except grpc.RpcError as error:
            self._handle_error(error)
        except KeyboardInterrupt:
            call.cancel()
            raise

    def analyze(self, method: str, relation: Any) -> Any:
        """The raw answer of AnalyzePlan."""
        request = self._analyze_plan_request_with_metadata()
        getattr(request, method).plan.root.CopyFrom(relation)
        try:
            return getattr(self._stub.AnalyzePlan(request, metadata=self._builder.metadata()), method)
        except grpc.RpcError as error:
            self._handle_error(error)

    # ---- models ----

    def _delete_ml_cache(self, cache_ids: list[str], evict_only: bool = False) -> list[str]:
        """The garbage collector calls this, so the request is left to the next ML command."""
        if not evict_only:
            self._collected_models.extend(cache_ids)
        return cache_ids

    def _delete_collected_models(self) -> None:
        command = proto.Command()
        with contextlib.suppress(IndexError):
            while True:
                command.ml_command.delete.obj_refs.add(id=self._collected_models.popleft())
        if command.ml_command.delete.obj_refs:
            super().execute_command(command)

    # ---- kept plans ----

    def share_releases(self, other: Client) -> None:
        """Any session can release a plan or a model, so `other` does so for those that outlast this client."""
        self._collected, self._unreleased = other._collected, other._unreleased
        self._collected_models = other._collected_models

    def release_later(self, relation_id: str, weight: int) -> None:
        """Safe inside the garbage collector: it takes no lock and makes no call."""
        self._collected.append((relation_id, weight))

    def release_collected(self) -> None:
        """Threads may race here: the weight is then approximate, and each ID is still released once."""
        with contextlib.suppress(IndexError):
            while self._collected:
                relation_id, weight = self._collected.popleft()
                self._unreleased.append(relation_id)
                self._unreleased_weight += weight
        if self._unreleased_weight < RELEASE_WEIGHT:
            return
        self._unreleased_weight = 0
        ids = []
        with contextlib.suppress(IndexError):
            while True:
                ids.append(self._unreleased.popleft())
        self.release(",".join(ids))

    def release(self, ids: str) -> None:
        request = super()._execute_plan_request_with_metadata()
        request.ClearField("tags")
        command = proto.Command(remove_cached_remote_relation_command={"relation": {"relation_id": ids}})
        request.plan.command.MergeFromString(command.SerializeToString())
        with contextlib.suppress(grpc.RpcError):  # the next request reports a broken connection
            list(self._stub.ExecutePlan(request, metadata=self._builder.metadata()))
