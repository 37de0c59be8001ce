"""The messages of roles/common/proto/connect/delta.proto, and the ways to send them."""

from __future__ import annotations

from typing import Any

from pyspark.sql.connect import proto
from pyspark.sql.connect.dataframe import DataFrame
from pyspark.sql.connect.plan import LogicalPlan

from sparkc.connection.messages import declare
from sparkc.sql.dataframe import ACTION_PLANS

TYPE_URL = "type.googleapis.com/delta.connect."
_classes = declare(
    "sparkc.delta",
    {
        "Path": "string path 1, map string hadoop_conf 2",
        "Table": "Path path 1, string table_or_view_name 2",
        "DeltaRelation": """
            Read scan 1, Read describe_history 2, Read describe_detail 3, Convert convert_to_delta 4,
            Restore restore_table 5, Path is_delta_table 6, Update delete_from_table 7, Update update_table 8,
            Merge merge_into_table 9, Optimize optimize_table 10
        """,
        "Read": "Table table 1",
        "Convert": """
            string identifier 1, string partition_schema_string 2, spark.connect.DataType partition_schema_struct 3
        """,
        "Restore": "Table table 1, int64 version 2, string timestamp 3",
        "Assignment": "spark.connect.Expression key 1, spark.connect.Expression value 2",
        "Update": """
            spark.connect.Relation target 1, spark.connect.Expression condition 2, repeated Assignment assignments 3
        """,
        "Body": "repeated Assignment assignments 1",
        "Action": """
            spark.connect.Expression condition 1, Body delete 2, Body update 3, Body update_star 4, Body insert 5,
            Body insert_star 6
        """,
        "Merge": """
            spark.connect.Relation target 1, spark.connect.Relation source 2, spark.connect.Expression condition 3,
            repeated Action matched 4, repeated Action not_matched 5, repeated Action not_matched_by_source 6,
            bool with_schema_evolution 7
        """,
        "Optimize": "Table table 1, repeated string partition_filters 2, repeated string zorder_columns 3",
        "DeltaCommand": """
            Vacuum vacuum_table 2, Upgrade upgrade_table_protocol 3, Generate generate 4, Create create_delta_table 5,
            Feature add_feature_support 6, Feature drop_feature_support 7
        """,
        "Vacuum": "Table table 1, double retention_hours 2",
        "Upgrade": "Table table 1, int32 reader_version 2, int32 writer_version 3",
        "Generate": "Table table 1, string mode 2",
        "Feature": "Table table 1, string feature_name 2, bool truncate_history 3",
        "Identity": "int64 start 1, int64 step 2, bool allow_explicit_insert 3",
        "Column": """
            string name 1, spark.connect.DataType data_type 2, bool nullable 3, string generated_always_as 4,
            string comment 5, Identity identity_info 6
        """,
        "Create": """
            int32 mode 1, string table_name 2, string location 3, string comment 4, repeated Column columns 5,
            repeated string partitioning_columns 6, map string properties 7, repeated string clustering_columns 8
        """,
    },
)


def _pack(extension: Any, kind: str, fields: dict[str, Any]) -> None:
    extension.type_url, extension.value = TYPE_URL + kind, _classes[kind](**fields).SerializeToString()


class _Relation(LogicalPlan):  # type: ignore[misc]
    def __init__(self, fields: dict[str, Any]) -> None:
        super().__init__(None)
        self._fields = fields

    def plan(self, session: Any) -> Any:
        relation = self._create_proto_relation()
        _pack(relation.extension, "DeltaRelation", self._fields)
        return relation


class _Action(_Relation):
    """It acts each time that it is collected."""


ACTION_PLANS.add(_Action)


def read(session: Any, **fields: Any) -> Any:
    """The DataFrame of a DeltaRelation."""
    return DataFrame(_Relation(fields), session)


def act(session: Any, **fields: Any) -> tuple[Any, Any]:
    """Runs a DeltaRelation, and returns its Arrow table and schema."""
    table, schema = DataFrame(_Action(fields), session)._to_table()
    return table, schema


def command(session: Any, **fields: Any) -> None:
    message = proto.Command()
    _pack(message.extension, "DeltaCommand", fields)
    session.client.execute_command(message)
