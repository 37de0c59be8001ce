"""Runs files of small PySpark programs, and compares what they give with the answers of classic Spark (README.md).

usage: sparkc submit answers.py FILE...
"""

import ast
import dataclasses
import faulthandler
import sys
import tempfile
import warnings
from pathlib import Path

import pyspark
from pyspark.sql import DataFrame, SparkSession, types

PROMPT, CONTINUATION = ">>> ", "... "
# The prefixes of the answers that differ from Spark 4's.
OURS, SPARK_3, OURS_3 = PREFIXES = "sparkc: ", "3.5: ", "sparkc 3.5: "
IS_SPARK_3 = pyspark.__version__.startswith("3.")
OF_SPARK_3 = ("delta", "spark3")  # the files whose only answers are those of 3.5
NOTHING, VARIES = "(nothing)", "(varies)"
CASE_DEADLINE_S = 60
IMPORTS = """
import gc, glob, os, pathlib, shutil
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
import numpy as np, pandas as pd, pyarrow as pa
from pyspark.sql import Observation, Row, Window, functions as F, types as T
from pyspark.sql.functions import col, lit
sc, sql, create = spark.sparkContext, spark.sql, spark.createDataFrame
"""


@dataclasses.dataclass
class Case:
    comments: list
    code: list
    answer: str = ""
    others: dict = dataclasses.field(default_factory=dict)  # by prefix

    def lines(self):
        code = [(CONTINUATION if i else PROMPT) + line for i, line in enumerate(self.code)]
        others = [prefix + self.others[prefix] for prefix in PREFIXES if prefix in self.others]
        return [*self.comments, *code, *filter(None, [self.answer]), *others]

    def expected(self):
        """Where only Spark 3.5 refuses a program, sparkc may run it as Spark 4 does."""
        ours = self.others if "sparkc" in sys.modules else {}
        in_4 = ours.get(OURS, self.answer)
        in_3 = ours.get(OURS_3, self.others.get(SPARK_3, in_4)).replace(NOTHING, "").replace(VARIES, in_4)
        return [in_4] if not IS_SPARK_3 else [in_3, in_4] if ours and in_3 == "raises" else [in_3]

    def record(self, answer, is_first):
        if is_first:
            self.answer = answer
        elif answer != self.answer:
            self.others[SPARK_3] = answer or NOTHING
        else:
            self.others.pop(SPARK_3, None)


def parse(path):
    cases, comments = [], []
    for line in path.read_text().splitlines():
        if line.startswith(PROMPT):
            cases.append(Case(comments, [line.removeprefix(PROMPT)]))
            comments = []
        elif line.startswith(CONTINUATION):
            cases[-1].code.append(line.removeprefix(CONTINUATION))
        elif prefix := next(filter(line.startswith, PREFIXES), None):
            cases[-1].others[prefix] = line.removeprefix(prefix)
        elif not line or line.startswith("#"):
            comments.append(line)
        else:
            cases[-1].answer = line
    return cases


def type_text(t, nullable=True):
    if isinstance(t, types.StructType):
        metadata = [dict(sorted(item for item in f.metadata.items() if not item[0].startswith("__"))) for f in t]
        fields = (f"{f.name}:{type_text(f.dataType, f.nullable)}{metadata[i] or ''}" for i, f in enumerate(t))
        text = f"<{', '.join(fields)}>"
    elif isinstance(t, types.ArrayType):
        text = f"[{type_text(t.elementType, t.containsNull)}]"
    elif isinstance(t, types.MapType):
        text = f"{{{type_text(t.keyType)}: {type_text(t.valueType, t.valueContainsNull)}}}"
    else:
        text = t.simpleString()
    return text + ("" if nullable else "!")


def text_of(value):
    if isinstance(value, DataFrame):
        return " ".join([type_text(value.schema), *sorted(text_of(tuple(row)) for row in value.collect())])
    if isinstance(value, types.DataType):
        return type_text(value)
    if type(value).__name__ == "DataFrame":  # of pandas
        return " ".join(f"{name}:{column.dtype}{column.tolist()}" for name, column in value.items())
    if type(value) is tuple:
        return f"({', '.join(map(text_of, value))})"
    return repr(value)


def run(case, scope):
    """The answer, and the exception if there was one."""
    spark, before = scope["spark"], {}

    def conf(key, value):
        before.setdefault(f"spark.sql.{key}", spark.conf.get(f"spark.sql.{key}", None))
        spark.conf.set(f"spark.sql.{key}", value)

    tree = ast.parse("\n".join(case.code))
    last = tree.body.pop().value if isinstance(tree.body[-1], ast.Expr) else None
    with tempfile.TemporaryDirectory(dir=Path.cwd()) as directory:
        scope.update(conf=conf, P=f"{directory}/p")
        try:
            exec(compile(tree, "case", "exec"), scope)
            return text_of(eval(compile(ast.Expression(last), "case", "eval"), scope)) if last else "", None
        except Exception as error:
            return "raises", error
        finally:
            for key, value in before.items():
                spark.conf.unset(key) if value is None else spark.conf.set(key, value)


def check(spark, path, records=False):
    """Descriptions of the cases that have another answer than the file's."""
    scope = {"spark": spark, "__name__": "__main__"}
    exec(IMPORTS, scope)
    cases, wrong = parse(path), []
    for case in cases:
        if IS_SPARK_3 and "sparkc" not in sys.modules and case.others.get(SPARK_3) == VARIES:
            continue
        faulthandler.dump_traceback_later(CASE_DEADLINE_S, exit=True)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            answer, error = run(case, scope)
        faulthandler.cancel_dump_traceback_later()
        if answer not in case.expected():
            reason = f" {type(error).__name__} {str(error)[:200]!r}" if error else ""
            wrong.append("\n".join([*case.lines()[len(case.comments) :], f"{answer}{reason}"]))
        case.record(answer, not IS_SPARK_3 or path.stem in OF_SPARK_3)
    if records:
        path.write_text("".join(f"{line}\n" for case in cases for line in case.lines()))
    return wrong


if __name__ == "__main__":
    session = SparkSession.builder.getOrCreate()
    failures = [text for name in sys.argv[1:] for text in check(session, Path(name))]
    print(*failures, sep="\n")
    sys.exit(bool(failures))
