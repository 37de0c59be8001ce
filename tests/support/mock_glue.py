"""AWS Glue's Data Catalog in memory, on loopback. Its pages are small, and some are empty."""

import json
import threading
import time

from mock_metastore import passes
from mock_server import MockServer

FACTORY = "com.amazonaws.glue.catalog.metastore.AWSGlueDataCatalogHiveClientFactory"
MISSING, EXISTS = "EntityNotFoundException", "AlreadyExistsException"
# Glue refuses what it has added to a table itself.
TABLE_INPUT = {"Name", "Description", "Owner", "Retention", "StorageDescriptor", "PartitionKeys", "TableType"}
TABLE_INPUT |= {"ViewOriginalText", "ViewExpandedText", "Parameters", "LastAccessTime", "LastAnalyzedTime"}


class Refusal(Exception):
    pass


def settings(url):
    own = {"hive.metastore.client.factory.class": FACTORY, "aws.glue.endpoint": url, "aws.region": "eu-west-1"}
    own |= {"fs.s3a.access.key": "KEY", "fs.s3a.secret.key": "secret"}
    return {f"spark.hadoop.{key}": value for key, value in own.items()}


def error(kind, status=400):
    return status, json.dumps({"__type": kind, "Message": "said the mock"})


def operation(request):
    return request.headers["X-Amz-Target"].removeprefix("AWSGlue.")


def failures(kind, values):
    return {"Errors": [{"PartitionValues": v, "ErrorDetail": {"ErrorCode": kind}} for v in values]}


class MockGlue(MockServer):
    page_size = 2

    def __init__(self):
        self.databases, self.tables, self.partitions = {"default": {"Name": "default"}}, {}, {}
        self.mutex = threading.RLock()
        super().__init__(self.dispatch)

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def dispatch(self, request):
        if "/eu-west-1/glue/aws4_request" not in request.headers.get("Authorization", ""):
            return error("InvalidSignatureException", 403)
        arguments = json.loads(request.body)
        arguments.pop("CatalogId", None)
        try:
            with self.mutex:
                return 200, json.dumps(getattr(self, operation(request))(**arguments) or {})
        except Refusal as refusal:
            return error(*refusal.args)
        except KeyError:
            return error(MISSING)

    def page(self, member, items, token):
        """The first is empty."""
        start = int(token or -self.page_size)
        end = start + self.page_size
        return {member: list(items)[max(start, 0) : end]} | ({"NextToken": str(end)} if end < len(items) else {})

    def GetDatabases(self, NextToken=None):
        return self.page("DatabaseList", self.databases.values(), NextToken)

    def GetDatabase(self, Name):
        return {"Database": self.databases[Name]}

    def CreateDatabase(self, DatabaseInput):
        if self.databases.setdefault(DatabaseInput["Name"], DatabaseInput) is not DatabaseInput:
            raise Refusal(EXISTS)

    def UpdateDatabase(self, Name, DatabaseInput):
        self.databases[self.databases[Name]["Name"]] = DatabaseInput

    def DeleteDatabase(self, Name):
        del self.databases[Name]
        self.tables = {key: table for key, table in self.tables.items() if key[0] != Name}

    def GetTables(self, DatabaseName, NextToken=None):
        self.GetDatabase(DatabaseName)
        return self.page("TableList", [t for key, t in self.tables.items() if key[0] == DatabaseName], NextToken)

    def GetTable(self, DatabaseName, Name):
        return {"Table": self.tables[DatabaseName, Name]}

    def put_table(self, database, table, created, version):
        if table.keys() - TABLE_INPUT:
            raise Refusal("ValidationException")
        added = {"DatabaseName": database, "CreateTime": created, "UpdateTime": time.time(), "CatalogId": "1"}
        self.tables[database, table["Name"]] = table | added | {"VersionId": str(version)}

    def CreateTable(self, DatabaseName, TableInput):
        self.GetDatabase(DatabaseName)
        if (DatabaseName, TableInput["Name"]) in self.tables:
            raise Refusal(EXISTS)
        self.put_table(DatabaseName, TableInput, time.time(), 0)
        self.partitions[DatabaseName, TableInput["Name"]] = {}

    def UpdateTable(self, DatabaseName, TableInput, VersionId=None, **_):
        old = self.tables[DatabaseName, TableInput["Name"]]
        if VersionId not in (None, old["VersionId"]):
            raise Refusal("ConcurrentModificationException")
        self.put_table(DatabaseName, TableInput, old["CreateTime"], int(old["VersionId"]) + 1)

    def DeleteTable(self, DatabaseName, Name):
        del self.tables[DatabaseName, Name]

    def GetPartitions(self, DatabaseName, TableName, Expression=None, NextToken=None, **_):
        keys = [(key["Name"], key["Type"]) for key in self.tables[DatabaseName, TableName]["PartitionKeys"]]
        known = self.partitions[DatabaseName, TableName].values()
        found = [p for p in known if not Expression or passes(Expression, keys, p["Values"])]
        return self.page("Partitions", found, NextToken)

    def BatchCreatePartition(self, DatabaseName, TableName, PartitionInputList):
        assert len(PartitionInputList) <= 100
        known = self.partitions[DatabaseName, TableName]
        return failures(
            EXISTS, [p["Values"] for p in PartitionInputList if known.setdefault(tuple(p["Values"]), p) is not p]
        )

    def BatchUpdatePartition(self, DatabaseName, TableName, Entries):
        assert len(Entries) <= 100
        for entry in Entries:
            self.partitions[DatabaseName, TableName][tuple(entry["PartitionValueList"])] = entry["PartitionInput"]

    def BatchDeletePartition(self, DatabaseName, TableName, PartitionsToDelete):
        assert len(PartitionsToDelete) <= 25
        known = self.partitions[DatabaseName, TableName]
        return failures(MISSING, [p["Values"] for p in PartitionsToDelete if not known.pop(tuple(p["Values"]), None)])
