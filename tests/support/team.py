"""A Thrift server and a Connect server with the same users, warehouse and grants."""

import contextlib

import pytest
from harness import usual_master
from hiveserver import Failed
from pyspark.errors import PySparkException
from pyspark.sql.connect.session import SparkSession
from server import connect_server, options
from thrift_server import thrift_server, token

GROUPS = {"boss": "sparkc-admins", "olga": "", "rita": "readers,staff", "nina": ""}


class User:
    """One session. `spark` is None over Thrift."""

    def __init__(self, name, spark=None, session=None):
        self.name, self.spark, self.session = name, spark, session

    def sql(self, text):
        rows = self.spark.sql(text).collect() if self.spark else self.session.sql(text)
        return [tuple(row) for row in rows]

    def run(self, script):
        for statement in script.split(";"):
            self.sql(statement)

    def column(self, text, i=0):
        return sorted(row[i] for row in self.sql(text))

    def is_denied(self, text, lacks):
        with denial(lacks):
            self.sql(text)


@contextlib.contextmanager
def denial(lacks):
    with pytest.raises((Failed, PySparkException)) as caught:
        yield
    assert "PERMISSION_DENIED" in str(caught.value) and f"lacks {lacks}" in str(caught.value), str(caught.value)


class Team:
    def __init__(self, directory, tokens, thrift, connect):
        self.directory, self.tokens, self.thrift, self.connect = directory, tokens, thrift, connect

    @contextlib.contextmanager
    def user(self, name, protocol="connect"):
        if protocol == "thrift":
            with self.thrift.session(name, self.tokens[name]) as session:
                yield User(name, session=session)
            return
        spark = SparkSession.builder.remote(f"{self.connect.url}/;token={self.tokens[name]}").create()
        try:
            SparkSession._set_default_and_active_session(spark)
            yield User(name, spark)
        finally:
            spark.stop()

    def files(self):
        paths = (p for p in self.directory.rglob("*") if p.is_file() and not p.name.endswith("lock"))
        return {p: p.read_bytes() for p in paths}


def settings_in(directory):
    return {
        "spark.sparkc.usersFile": directory / "users",
        "spark.sql.warehouse.dir": directory / "warehouse",
        "spark.sql.catalogImplementation": "hive",
        "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog",
        "spark.sql.catalog.lake.type": "hadoop",
        "spark.sql.catalog.lake.warehouse": directory / "lake",
        "spark.hadoop.fs.s3a.secret.key": "hunter2",
    }


@contextlib.contextmanager
def team_in(directory, more=None):
    tokens = {name: token(directory / "users", name, groups=groups) for name, groups in GROUPS.items()}
    settings = settings_in(directory) | {"spark.master": usual_master()} | (more or {})
    with thrift_server("binary", settings) as thrift, connect_server(*options(settings)) as connect:
        yield Team(directory, tokens, thrift, connect)
