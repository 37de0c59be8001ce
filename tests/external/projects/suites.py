"""The projects, which of their tests use Spark, and their source packages."""

import re
from dataclasses import dataclass
from pathlib import Path

import servers

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Suite:
    name: str
    paths: tuple
    options: tuple = ()
    plugins: tuple = ()  # of pytest; the projects share an environment, and none expects the others' plugins
    source: str = "."  # where the package is
    delta: bool = False
    ordered: bool = False  # a test may need those before it in its file
    opening: tuple = ()  # files whose fixtures configure the session for later files too

    def archive(self):
        version = re.search(f"^{self.name}==(.*)", (HERE / "requirements.txt").read_text(), re.M)[1]
        pip = ("/usr/bin/python3", "-m", "pip", "download", "-q", "--no-deps", f"--no-binary={self.name}")
        pip += (f"--dest={servers.SERVERS}/projects", f"{self.name}=={version}")
        return servers.installed(f"projects/{self.name}-{version}.tar.gz", *pip)


SUITES = [
    Suite(
        "narwhals",
        ("tests",),
        ("--constructors=pyspark", "--runslow", "-k", "pyspark and not sqlframe and not connect"),
        plugins=("env",),
        source="src",
    ),
    Suite(
        "pandera",
        ("tests/pyspark",),
        ("-k", "not spark_connect", "--hypothesis-profile=ci"),
        opening=("tests/pyspark/test_pyspark_synthesis.py",),
    ),
    Suite(
        "koheesio",
        ("tests/spark",),
        # Its own options start a Spark for each core. The ignored file downloads from the internet.
        ("-o", "addopts=--order-scope=module", "--ignore=tests/spark/transformations/test_download_files.py"),
        plugins=("asyncio", "flaky", "pytest_mock", "pytest_order", "sftpserver", "requests_mock"),
        source="src",
        delta=True,
        ordered=True,
    ),
    Suite("datacompy", ("tests/test_spark.py",), plugins=("spark",)),
]
