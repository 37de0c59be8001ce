"""pyspark.sql.connect.proto, with the parts of roles/common/proto/connect that 3.5 lacks and sparkc uses."""

from __future__ import annotations

from typing import Any

from pyspark.sql.connect import proto

from .messages import declare

ML_MESSAGES = {
    "Literal": """
        Nothing null 1, bool boolean 3, int32 byte 4, int32 integer 6, int64 long 7, float float 10, double double 11,
        string string 13, Elements array 22, Elements struct 24, Packed specialized_array 25
    """,
    "Nothing": "",
    "Elements": "repeated Literal elements 2",
    "Packed": "Ints ints 2, Doubles doubles 5",
    "Ints": "repeated int32 values 1",
    "Doubles": "repeated double values 1",
    "Params": "map Literal params 1",
    "Operator": "string name 1, string uid 2, int32 type 3",
    "ObjectRef": "string id 1",
    "Argument": "Literal param 1, spark.connect.Relation input 2",
    "Method": "string method 1, repeated Argument args 2",
    "Fetch": "ObjectRef obj_ref 1, repeated Method methods 2",
    "Transform": "ObjectRef obj_ref 1, Operator transformer 2, spark.connect.Relation input 3, Params params 4",
    "MlRelation": "Transform transform 1, Fetch fetch 2",
    "Fit": "Operator estimator 1, Params params 2, spark.connect.Relation dataset 3",
    "Evaluate": "Operator evaluator 1, Params params 2, spark.connect.Relation dataset 3",
    "Delete": "repeated ObjectRef obj_refs 1",
    "Write": """
        Operator operator 1, ObjectRef obj_ref 2, Params params 3, string path 4, bool should_overwrite 5,
        map string options 6
    """,
    "Read": "Operator operator 1, string path 2",
    "MlCommand": "Fit fit 1, Fetch fetch 2, Delete delete 3, Write write 4, Read read 5, Evaluate evaluate 6",
    "OperatorInfo": "ObjectRef obj_ref 1, string uid 3, Params params 4",
    "MlResult": "Literal param 1, string summary 2, OperatorInfo operator_info 3",
}
_classes = declare(
    "sparkc.later",
    {
        "Command": """
            oneof ListenerBusCommand streaming_query_listener_bus_command 11,
            oneof ProfileCommand create_resource_profile_command 13,
            oneof CheckpointCommand checkpoint_command 14,
            oneof KeptRelation remove_cached_remote_relation_command 15,
            oneof MlCommand ml_command 17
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
            oneof KeptRelation checkpoint_command_result 19,
            oneof MlResult ml_command_result 20
        """,
        "ObservedMetrics": "repeated string keys 3, int64 plan_id 4, repeated Error errors 6",
        "Error": "string message 2",
        "ErrorRequest": "string session_id 1, spark.connect.UserContext user_context 2, string error_id 3",
        "ErrorDetails": "repeated Error errors 2",
        "StartResult": "string query_started_event_json 3",
        "ListenerEvents": "repeated ListenerEvent events 1",
        "ListenerEvent": "string event_json 1, int32 event_type 2",
        "ProfileResult": "int32 profile_id 1",
        "ReleaseSessionRequest": "string session_id 1, spark.connect.UserContext user_context 2",
        **ML_MESSAGES,
        # Only the new fields of these. A stock message keeps them as unknown ones.
        "LaterMapPartitions": "int32 profile_id 4",
        "LaterRelation": "MlRelation ml_relation 300",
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
