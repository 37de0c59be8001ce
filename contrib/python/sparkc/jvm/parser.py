"""`sessionState().sqlParser()`, with which tests check the syntax of SQL without running it."""

from __future__ import annotations

from pyspark.sql.connect import proto

from sparkc.base.java_object import JavaObject
from sparkc.base.refusals import no_jvm

from .wrapper import Wrapper

STATEMENT, EXPRESSION = "sparkc:parse-statement", "sparkc:parse-expression"  # roles/driver/planner/planner.h


class Tree(JavaObject):
    _java_name = "org.apache.spark.sql.catalyst.trees.TreeNode"
    _remedy = "The parser only checks the syntax. To inspect SQL, use a parser in Python, such as sqlglot."

    def toString(self) -> str:
        """Programs search this text for the names of tables."""
        raise no_jvm(f"{self._java_name}.toString", self._remedy)


class Parser(Wrapper):
    _java_name = "org.apache.spark.sql.catalyst.parser.ParserInterface"
    _remedy = "Use parsePlan, parseExpression or pyspark.sql.types.DataType.fromDDL."

    def _parse(self, mark: str, text: str) -> Tree:
        relation = proto.Relation(common=proto.RelationCommon(source_info=mark), sql=proto.SQL(query=text))
        self._python.client.analyze("is_streaming", relation)
        return Tree()

    def parsePlan(self, text: str) -> Tree:
        return self._parse(STATEMENT, text)

    def parseExpression(self, text: str) -> Tree:
        return self._parse(EXPRESSION, text)
