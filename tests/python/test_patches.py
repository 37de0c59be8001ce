"""contrib/python/patches.txt lists what is changed in PySpark and its libraries. SC_RECORD=1 rewrites it."""

import os

from programs import SESSION, output
from server import ROOT

LIST = ROOT / "contrib/python/patches.txt"
HEADER = """\
# What sparkc_shared.patching.replace changes with PySpark 4.3; * is all members.
# tests/python/test_patches.py checks and rewrites this list."""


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
    lines = [*HEADER.splitlines(), *output(sandbox.submit(SESSION, program))]
    if "SC_RECORD" in os.environ:
        LIST.write_text("".join(f"{line}\n" for line in lines))
    assert lines == LIST.read_text().splitlines()


def test_a_missing_target_is_named(sandbox):
    program = """
        from pyspark.sql.connect.column import Column
        del Column.outer, Column.__base__.outer
    """
    result = sandbox.submit(program, SESSION)
    assert result.returncode == 1 and "sparkc replaces pyspark.sql.connect.column.Column.outer" in result.stderr
