"""pyspark.sql.connect.proto, with the parts of roles/common/proto/connect that 3.5 lacks and sparkc uses."""

from __future__ import annotations

from typing import Any

from pyspark.sql.connect import proto

from .messages import declare

_classes = declare(
    "sparkc.later",
    {
        "Command": """
            oneof ListenerBusCommand streaming_query_listener_bus_command 11,
            oneof ProfileCommand create_resource_profile_command 13,
            oneof CheckpointCommand checkpoint_command 14,
            oneof KeptRelation remove_cached_remote_relation_command 15
        """,
        "ListenerBusCommand": "bool add_listener_bus_listener 1",
        "ProfileCommand": "ResourceProfile profile 1",
        "ResourceProfile": "map ExecutorRequest executor_resources 1, map TaskRequest task_resources 2",
        "ExecutorRequest": "string resource_name 1, int64 amount 2",
        "TaskRequest": "string resource_name 1, double amount 2",
        "CheckpointCommand": "spark.connect.Relation relation 1, bool local 2, bool eager 3",
        "KeptRelation": "spark.connect.CachedRemoteRelation relation 1",
        "ExecutePlanResponse": """
            oneof ListenerEvents streaming_query_listener_events_result 16,
            oneof ProfileResult create_resource_profile_command_result 17,
            oneof KeptRelation checkpoint_command_result 19
        """,
        "ObservedMetrics": "repeated string keys 3, int64 plan_id 4, repeated Error errors 6",
        "Error": "string message 2",
        "StartResult": "string query_started_event_json 3",
        "ListenerEvents": "repeated ListenerEvent events 1",
        "ListenerEvent": "string event_json 1, int32 event_type 2",
        "ProfileResult": "int32 profile_id 1",
        "ReleaseSessionRequest": "string session_id 1, spark.connect.UserContext user_context 2",
        # Only the new fields of these. A stock message keeps them as unknown ones.
        "LaterMapPartitions": "int32 profile_id 4",
        "LaterStar": "int64 plan_id 2",
        "LaterSQL": "map spark.connect.Expression named_arguments 4, repeated spark.connect.Expression pos_arguments 5",
    },
    extended={
        "Command": proto.Command,
        "ExecutePlanResponse": proto.ExecutePlanResponse,
        "ObservedMetrics": proto.ExecutePlanResponse.ObservedMetrics,
        "StartResult": proto.WriteStreamOperationStartResult,
    },
)


def add_fields(message: Any, later_class: str, **fields: Any) -> None:
    message.MergeFromString(_classes[later_class](**fields).SerializeToString())


def __getattr__(name: str) -> Any:
    return _classes.get(name) or getattr(proto, name)
