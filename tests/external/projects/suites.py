"""The projects, which of their tests use Spark, and their source packages."""

import re
from dataclasses import dataclass
from pathlib import Path

import servers

HERE = Path(__file__).resolve().parent
# As on Databricks, whose sessions have Delta Lake.
DATABRICKS = (
    ("spark.sql.extensions", "io.delta.sql.DeltaSparkSessionExtension"),
    ("spark.sql.catalog.spark_catalog", "org.apache.spark.sql.delta.catalog.DeltaCatalog"),
    ("spark.sql.sources.default", "delta"),
    ("spark.sql.legacy.createHiveTableByDefault", "false"),
)


@dataclass(frozen=True)
class Suite:
    name: str
    paths: tuple
    options: tuple = ()
    plugins: tuple = ()  # of pytest; the projects share an environment, and none expects the others' plugins
    version: str = ""  # if no environment has the package
    source: str = "."  # where the package is
    is_spark_3: bool = False  # it runs with PySpark 3.5, in an environment of its own
    delta: bool = False
    settings: tuple = ()  # pairs that its platform has in spark-defaults.conf
    variables: tuple = ()  # pairs for the environment
    kafka: bool = False  # it expects a broker at localhost:9092
    private: tuple = ()  # fixed directories that it uses and empties; it gets its own
    ordered: bool = False  # a test may need those before it in its file
    opening: tuple = ()  # files whose fixtures configure the session for later files too

    def archive(self):
        pins = "".join(path.read_text() for path in sorted(HERE.rglob("requirements*.txt")))
        version = self.version or re.search(f"^{self.name}=+(.*)", pins, re.M)[1]
        pip = (
            "/usr/bin/python3",
            "-m",
            "pip",
            "download",
            "-q",
            "--no-deps",
            "--ignore-requires-python",
            f"--no-binary={self.name}",
        )
        pip += (f"--dest={servers.SERVERS}/projects", f"{self.name}=={version}")
        return servers.installed(f"projects/{self.name.replace('-', '_')}-{version}.tar.gz", *pip)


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
    Suite(
        "spark-expectations",
        ("tests",),
        ("--ignore=tests/integration/core/test_expectations.py",),  # it imports what the source package lacks
        version="2.10.1",  # koheesio would use it, and an installed one requires PySpark 4.0 or older
        plugins=("pytest_mock",),
        delta=True,
        ordered=True,
        variables=(("UNIT_TESTING_ENV", "spark_expectations_unit_testing_on_github_actions"),),  # or it starts Docker
        kafka=True,
        private=("/tmp/hive", "/tmp/streaming_test_checkpoint"),
    ),
    Suite(
        "sparkleframe",
        ("sparkleframe",),
        ("-k", "not PYTHON"),  # the variants for its own unfinished engine, most of which it expects to fail
        version="1.5.0",
        variables=(("TIMEZONE", "UTC"),),
    ),
    Suite("sparkdq", ("tests",), plugins=("pytest_mock",), is_spark_3=True),
    Suite(
        "emm", ("tests/unit", "tests/integration"), ("--ignore=tests/integration/test_pandas_em.py",), is_spark_3=True
    ),
    Suite("flypipe", ("flypipe",), plugins=("pytest_mock",), is_spark_3=True),
    Suite(
        "spetlr",
        ("tests/local", "tests/sql", "tests/cluster/delta", "tests/cluster/etl", "tests/cluster/transformations"),
        ("--continue-on-collection-errors",),  # its source package lacks the SQL files of some tests
        version="16.4.9",  # it declares Python 3.12, and runs on 3.11
        source="src",
        is_spark_3=True,
        delta=True,
        ordered=True,
        settings=DATABRICKS,
    ),
]
