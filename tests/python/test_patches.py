"""What sparkc changes in PySpark, and how it meets a release that it does not know. SC_RECORD=1 rewrites the list."""

import os
import re
import shutil
import subprocess
import sys

import pyspark
import pytest
from programs import SESSION, output
from pyspark_changes import KNOWN, definitions, patch_list, releases
from server import ROOT, WAIT_S

LIST = ROOT / "contrib/python/sparkc_shared/patch_list.py"
IMITATED = {target for imitation in releases.IMITATIONS for target in imitation.targets} | {*releases.RELIED_ON}


def line_of(target):
    found = definitions.find(KNOWN, target) if target.startswith("pyspark.") else None
    assert found or target not in IMITATED
    return " ".join([target, *(found.digests() if found else ())])


def test_the_list_is_complete(sandbox):
    program = """
        import delta.tables, graphframes.connect.graphframes_client, pyspark.ml, pyspark.mllib
        def patches(ignored):
            from sparkc_shared.patching import applied
            return list(applied)
        from pyspark.sql import functions, types, udtf
        @functions.udtf(useArrow=True)
        class Patches:
            @staticmethod
            def analyze():
                return udtf.AnalyzeResult(types.StructType().add(" ".join(patches(0)), "string"))
            def eval(self):
                return zip(patches(0))
        table = Patches()
        in_workers = spark.sparkContext.range(1).flatMap(patches).collect()
        in_workers += table.columns[0].split() + [row[0] for row in table.collect()]
        print(*sorted({*patches(0), *in_workers}), sep="\\n")
    """
    result = sandbox.submit(SESSION, program)
    lines = list(map(line_of, sorted({*output(result), *IMITATED})))
    assert releases.release_of(pyspark.__version__) == releases.NEWEST and "WARN" not in result.stderr
    if "SC_RECORD" in os.environ:
        text = "".join(f"{line}\n" for line in lines)
        LIST.write_text(re.sub(r'(?s)(LINES = """\\\n).*?(""")', lambda m: m[1] + text + m[2], LIST.read_text()))
    else:
        assert lines == patch_list.LINES.splitlines()


def test_the_manual_installs_the_known_releases():
    texts = [path.read_text() for path in (ROOT / "README.md", *ROOT.glob("docs/*.md"))]
    lines = [line for text in texts for line in text.splitlines() if line.startswith("pip install")]
    found = {word for line in lines for word in re.findall(r" '?(pyspark[^' ]*)", line) if "==" not in word}
    assert found == {releases.requirement("pyspark[connect]")}


@pytest.mark.nightly
def test_a_missing_target_costs_its_feature(sandbox):
    program = """
        from pyspark.sql.connect.column import Column
        del Column.outer, Column.__base__.outer
    """
    result = sandbox.submit(program, SESSION, "print(spark.range(3).count())")
    (warning,) = result.stderr.splitlines()
    assert output(result) == ["3"]
    assert "goes without Column.outer: sparkc replaces pyspark.sql.connect.column.Column.outer" in warning


@pytest.mark.nightly
def test_a_missing_target_that_all_programs_need_is_named(sandbox):
    program = """
        from pyspark.sql.connect import session
        del session.SparkSession.getActiveSession
        import sparkc.patches.classic as classic
        classic._active_session(session)
    """
    result = sandbox.submit(program)
    assert (
        result.returncode == 1 and "replaces pyspark.sql.connect.session.SparkSession.getActiveSession" in result.stderr
    )


@pytest.fixture(scope="module")
def next_release(tmp_path_factory):
    """A copy of PySpark under a higher number, with one change of each kind."""
    site = tmp_path_factory.mktemp("site")
    unneeded = shutil.ignore_patterns("jars", "data", "examples", "python", "tests")
    shutil.copytree(KNOWN / "pyspark", site / "pyspark", ignore=unneeded)

    def change(file, old, new):
        path = site / "pyspark" / file
        assert old in path.read_text()
        path.write_text(path.read_text().replace(old, new))

    change("version.py", pyspark.__version__, f"{releases.NEWEST[0]}.{releases.NEWEST[1] + 1}.0")
    change("sql/connect/dataframe.py", "def summary(self, *statistics: str", "def summary(self, *statistics: str, n=0")
    change("sql/connect/streaming/readwriter.py", "_start_internal", "_start")
    change("core/rdd.py", "return map(fail_on_stopiteration(f), iterator)", "return (f(x) + 100 for x in iterator)")
    change("core/rdd.py", "Return a new RDD containing only the elements", "Keeps the elements")
    change("worker.py", "def verify_pandas_result(", "def verify_pandas_result(  \n")
    return site


@pytest.mark.nightly
def test_an_unknown_release_loses_only_what_it_has_changed(sandbox, next_release):
    program = """
        import sys
        from pyspark.sql.connect.streaming.readwriter import DataStreamWriter
        print(spark.range(3).summary("max", n=1).first().id, spark.range(3).dropna(subset=[]).count())
        print(spark.sparkContext.range(2).map(lambda x: x).collect())
        print(spark.range(1).select(F.udf(lambda: sys.modules["sparkc_worker.stock"].HAS_SHORTCUTS)()).first()[0])
        print(hasattr(DataStreamWriter.foreachBatch, "__wrapped__"))
    """
    result = sandbox.submit(SESSION, program, PYTHONPATH=str(next_release))
    assert output(result) == ["2 3", "[100, 101]", "true", "False"]
    assert "sparkc knows PySpark 3.5 to" in result.stderr
    assert re.findall("goes without (.*?):", result.stderr) == [
        "the classic behaviour of DataFrame.summary",
        "foreachBatch functions and listeners in the program's own process",
        "the quick loops of RDDs",
        "skipping the empty partitions of RDDs",
    ]


@pytest.mark.nightly
def test_the_changes_of_a_release_are_listed(next_release):
    command = [sys.executable, ROOT / "tests/python/pyspark_changes.py", next_release]
    result = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_S)
    assert result.returncode == 1 and [line.partition(";")[0] for line in result.stdout.splitlines()[:-1]] == [
        "pyspark.core.rdd.RDD.map has other code",
        "pyspark.sql.connect.dataframe.DataFrame.summary takes (self, *statistics, n), not (self, *statistics)",
        "pyspark.sql.connect.streaming.readwriter.DataStreamWriter._start_internal is missing",
    ]
