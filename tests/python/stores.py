"""Runs sparkc against the mocks of remote stores."""

import json
import os
import subprocess
import sys
from pathlib import Path

from server import ROOT
from support.harness import WAIT_S, environment
from support.store_programs import program

sys.path.append(str(ROOT / "tests/support"))
from mock_azure import MockAzure
from mock_gcs import MockGcs
from mock_hdfs import MockHdfs
from mock_s3 import MockS3
from mock_server import MockServer

SPARKC = Path(os.environ.get("SC_BUILD", "build")).resolve() / "sparkc"


class Store:
    """`conf` has Hadoop's keys, and None unsets one. In SQL and programs, "@/" stands for the store's URL."""

    def __init__(self, directory, mock, url, conf):
        self.directory, self.mock, self.url, self.conf = directory, mock, url, conf

    def run(self, subcommand, arguments, conf, env):
        settings = {k if k.startswith("spark.") else f"spark.hadoop.{k}": v for k, v in (self.conf | conf).items()}
        flags = [word for k, v in settings.items() if v is not None for word in ("--conf", f"{k}={v}")]
        env = environment(self.directory) | {"PYSPARK_PYTHON": sys.executable} | env
        command = [SPARKC, subcommand, *flags, *arguments]
        return subprocess.run(command, env=env, cwd=self.directory, capture_output=True, text=True, timeout=WAIT_S)

    def attempt(self, text, conf=None, **env):
        return self.run("sql", ["-S", "-e", text.replace("@/", self.url + "/")], conf or {}, env)

    def sql(self, text, conf=None, **env):
        done = self.attempt(text, conf, **env)
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()

    def refuses(self, text, *words, conf=None, **env):
        done = self.attempt(text, conf, **env)
        assert done.returncode == 1 and all(word in done.stderr for word in words), done.stderr
        return done

    def program(self, text, conf=None, **env):
        path = self.directory / "program.py"
        path.write_text(program(text, self.url))
        done = self.run("submit", [path], conf or {}, env)
        assert done.returncode == 0, done.stderr
        return done


def s3(directory):
    mock = MockS3()
    conf = {"fs.s3a.endpoint": mock.url, "fs.s3a.access.key": "id", "fs.s3a.secret.key": "hunter2"}
    return Store(directory, mock, "s3a://bucket", conf)


def azure(directory, **kind):
    mock = MockAzure(**kind)
    conf = {"fs.azure.abfs.endpoint": mock.url, "fs.azure.account.key": "a2V5"}
    return Store(directory, mock, "abfss://data@test.dfs.invalid", conf)


def hierarchical_azure(directory):
    return azure(directory, is_hierarchical=True)


def gcs(directory, **kind):
    mock = MockGcs(**kind)
    conf = {"fs.gs.storage.root.url": mock.url, "fs.gs.auth.type": "UNAUTHENTICATED"}
    return Store(directory, mock, "gs://data", conf)


def hdfs(directory):
    """Its NameNode refuses everything."""
    refusal = json.dumps({"RemoteException": {"exception": "AccessControlException", "message": "no"}})
    mock = MockServer(lambda request: (403, refusal))
    address = f"127.0.0.1:{mock.port}"
    conf = {"dfs.namenode.http-address": address, "dfs.namenode.https-address": address}
    return Store(directory, mock, "hdfs://127.0.0.1:1", conf | {"spark.sparkc.storage.maxAttempts": 1})


def readable_hdfs(directory):
    mock = MockHdfs()
    return Store(directory, mock, "hdfs://127.0.0.1:1", {"dfs.namenode.http-address": f"127.0.0.1:{mock.server.port}"})


def overwrite(path, query="SELECT 1"):
    return f"INSERT OVERWRITE DIRECTORY '@/{path}' USING csv {query}"


def read(path):
    return f"SELECT * FROM csv.`@/{path}` ORDER BY ALL"
