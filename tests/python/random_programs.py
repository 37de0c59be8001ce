"""Seeded DataFrame programs whose rows are defined, and smaller programs of a given one.

Every DataFrame has the same columns, so any step can follow any other, and any step can be left out.
"""

import random
import re
import uuid
from typing import NamedTuple

import pyarrow as pa
from pyarrow import csv, parquet
from pyspark.sql import Window
from pyspark.sql import functions as F

COLUMNS = ["id", "k", "v", "s"]
SCHEMA = "id long, k long, v long, s string"
FILES, FILE_ROWS, GROUP_ROWS = 3, 400, 150
COMBINING_STEPS_MAX = 3  # each may double the rows

# In a template, {0} and {1} are inputs, <a|b> is a choice, and $NAME is an entry of PARTS.
PARTS = {
    "N": ["1", "2", "3", "7"],
    "RANDOM": [
        "monotonically_increasing_id()",
        "spark_partition_id()",
        "rand($N) * 1000",
        "hash(uuid($N))",
        "if(k % 2 = 0, randn($N) * 100, v)",
        "shuffle(array(id, k, v), $N)[0]",
        "transform(array(id, k), x -> rand($N) * 50)[1]",
        "aggregate(array(1, 2), 0D, (sum, x) -> sum * 9 + rand($N) * 9)",
        "rand($N) * (SELECT max(id) FROM range(90))",
    ],
    "TEST": [
        "'<id|k|v> % 3 != 1'",
        "'id <BETWEEN 300 AND 700|IN (5, 450, 451, 1100)>'",
        "'<v|s|k> IS <NOT |NOT |>NULL'",
        "'coalesce(v, 5) % 2 = 1'",
        "'k <NOT |>IN (SELECT id * 2 FROM range(9))'",
        "label('s') != '3'",
        "<filled|filled_series|unpredictable>('<v|k>') % 4 != 1",
    ],
    "GUARD": [
        "filter(F.col('s').rlike('^[0-9]+$'))",
        "filter(is_number('s'))",
        "withColumn('ok', is_number('s')).filter('ok').drop('ok')",
        "filter('s IN (SELECT string(id) FROM range(20))')",
        "filter(F.col('s').isin('1', '2', '3', '4', '15'))",
    ],
    "PARSE": ["parse('s')", "F.col('s').cast('long')", "F.to_number('s', F.lit('99')).cast('long')"],
    "KEYED": ["{1}.groupBy('id').agg(F.max('k').alias('k'), F.min('v').alias('v'), F.max('s').alias('s'))"],
    "EITHER": [  # few rows match each, whatever the inputs are
        "a.id = b.id OR a.v = b.id + 50",
        "a.id = b.id OR a.id = b.v OR (a.s = b.s AND a.v = b.v AND a.k != b.k)",
        "a.k = b.k AND (a.id = b.id + 1 OR a.v = b.id)",
        "(a.k != 0 AND a.id div a.k = b.id) OR a.id IN (b.v, b.id * 2) OR (b.id = 7 AND b.k IS NULL)",
    ],
    "NESTED": [
        "r.k",
        "get(transform(rs, x -> x.k), 0)",
        "get(filter(rs, x -> x.k != 3), 0).v",
        "aggregate(rs, 0L, (total, x) -> total + x.v)",
    ],
    "DRAW": ["withColumn('<v|v|k>', F.expr('bigint($RANDOM)'))"],
}
SOURCES = [
    "spark.read.parquet(data + '/<sorted|sorted|scattered>')",
    "spark.read.parquet(data + '/<sorted|scattered>')",
    "spark.read.schema(SCHEMA).parquet(data + '/partitioned').select(COLUMNS)",
    "spark.read.parquet(data + '/nested').selectExpr('id', '$NESTED k', '$NESTED v', '<r.s|get(rs, 0).s> s')",
    "<rejoined(spark.read.parquet(data + '/sorted'))|through_views(spark, data + '/scattered', $N)>",
    "spark.read.format('delta').load(data + '/delta')",
    "spark.read.format('iceberg').load(data + '/iceberg')",
    "spark.read.csv(data + '/text', SCHEMA, header=True)",
    "spark.createDataFrame(table(range(0, <40|900|9000>, 3)), SCHEMA)",
    "spark.range(<900|0, 900, 1, 5|0, 3, 1, 4>)"
    ".selectExpr('id', 'id % 11 k', 'nullif(id % 5, 0) v', 'string(id % 9) s')",
]
PLAIN = [
    "{0}.filter($TEST)",
    "{0}.filter($TEST)",
    "{0}.$GUARD.filter($PARSE != 2)",
    "{0}.$GUARD.withColumn('v', $PARSE)",
    "{0}.withColumn('s', label(<'s'|'s'|F.lit(None)>))",
    "{0}.withColumn('v', <filled|filled_series|unpredictable>('<v|k>'))",
    "{0}.select('*', token().alias('a'), token().alias('b')).filter('assert_true(a != b) IS NULL').drop('a', 'b')",
    "{0}.withColumn('a', token()).filter('a % 2 = 0 OR (a + 1) % 2 = 0').drop('a')",
    "{0}.mapInArrow(lambda batches: batches, SCHEMA)",
    "{0}.groupBy(F.col('k') % 3).applyInArrow(lambda rows: rows, SCHEMA)",
    "{0}.withColumn('v', F.explode(F.array('v', 'k'))).filter('id % 2 = 0')",
    "{0}.distinct()",
    "{0}.<groupBy|rollup>('k', 's').agg(F.max('id').alias('id'), F.<sum|count_distinct>('v').alias('v'))"
    ".select(COLUMNS)",
    "{0}.groupBy('id').agg(F.<count|sum>_distinct('<v|k>').alias('k'), F.sum('v').alias('v'), F.max('s').alias('s'))",
    "{0}.withColumn('v', F.<row_number()|lag('id')>.over(Window.partitionBy(<'k'|>).orderBy(COLUMNS)).cast('long'))",
    "{0}.withColumn('v', F.<rank()|count('v')>.over(Window.partitionBy('s').orderBy('k')).cast('long'))"
    "<|.filter('v = 1')>",
    "{0}.<orderBy|sortWithinPartitions>(<'k'|F.desc('v')|'s', 'id'>)",
    "{0}.orderBy(<F.desc('id')|'v'>, *COLUMNS)<|.offset(3)>.limit(<9|300>)",
    "{0}.<repartition($N)|repartition($N, 'k')|repartition('s')|repartitionByRange($N, 'v')|coalesce($N)>",
    "{0}.cache()",
    "{0}.cache()",
]
POSITIONAL = [
    "{0}.$DRAW",
    "{0}.$DRAW",
    "{0}.$DRAW",
    "{0}.<limit(250)|offset(20)|dropDuplicates(['k', 's'])>.$DRAW",
    "{0}.withColumn('id', F.row_number().over(Window.partitionBy('s').orderBy('k')).cast('long')).$DRAW",
    "{0}.withColumn('v', filled(F.expr('bigint($RANDOM)')))",
    "{0}.selectExpr('id', 'count(v) OVER (PARTITION BY s) k', 'bigint($RANDOM) v', 's')",
    "{0}.sample(<False|False|True>, 0.7, $N)",
    "{0}.randomSplit([0.6, 0.4], $N)[<0|1>]",
    "{0}.filter('<|k != 3 AND >bigint($RANDOM) % 3 != 1<| AND id != 9>')",
    "{0}.orderBy(F.rand($N)).limit(200)",
    "{0}.withColumn('v', F.row_number().over(Window.orderBy(F.monotonically_increasing_id())).cast('long'))",
]
ORDERED = [
    "{0}.dropDuplicates([<'k'|'k', 's'|'id'>])",
    "{0}.groupBy('k').agg(F.<first|last|mode>('id').alias('id'), F.<max|min>_by('v', 's').alias('v'),"
    " F.last('s', True).alias('s')).select(COLUMNS)",
    "{0}.<groupBy|rollup>('s').agg(F.expr('bigint(hash(collect_list(<|DISTINCT >id))) % 999 id'),"
    " F.any_value('k').alias('k'), F.max('v').alias('v')).select(COLUMNS)",
]
UNORDERED = re.compile(r"cache|InArrow|row_number|lag")  # the exceptions of docs/random.md
PYTHON = re.compile(r"label|filled|unpredictable|token|is_number|parse|InArrow")
SELECTIVE = [  # these tempt the engine to remove rows early, so they often follow a positional step
    "{0}.join(F.broadcast(spark.range(<2|300>, 1200, <2|13>)), 'id', '<inner|semi>')",
    "{0}.join(F.broadcast(spark.range(1, 20, 2).toDF('k')), 'k').select(COLUMNS)",
    "{0}.orderBy(F.desc('id'), *COLUMNS).limit(50)",
    "{0}.filter('id BETWEEN 450 AND 900')",
]
COMBINING = [
    "joined({0}, $KEYED.filter('id % 3 = 0'), '<left|full>').filter(<label('s') != '3'|filled('v') != 1>)",
    "joined({0}, $KEYED.filter('id % 3 = 0'), 'left').withColumn('v', filled_series('v')).filter('v != 1')",
    "spark.sql('SELECT * FROM {{a}} a WHERE <NOT |>EXISTS (SELECT 1 FROM {{b}} b WHERE a.id = b.id AND a.k != b.v)',"
    " a={0}, b={1})",
    "spark.sql('SELECT id, k, (SELECT max(v) FROM {{b}} b WHERE a.k = b.k) v, s FROM {{a}} a', a={0}, b={1})",
    "{0}.alias('a').join({1}.alias('b'), F.expr('$EITHER'), '<semi|anti>')",
    "{0}.alias('a').join($KEYED.alias('b'), F.expr('$EITHER'), '<inner|left|right|full>')"
    ".select('a.id', 'a.k', 'b.v', 'b.s')",
    "{0}.<union|union|exceptAll|intersect>({1})",
    "joined({0}, $KEYED, '<inner|left|left|right|full>')<|.filter($TEST)>",
    "joined($KEYED<|.filter('id % 50 = 3')>, {0}, '<inner|inner|left|right>')<|.filter($TEST)>",
    "{0}.join({1}<|.filter('id % 7 = 3')>, '<id|k>', '<semi|anti>').select(COLUMNS)",
    "joined({0}, F.broadcast({1}.orderBy(COLUMNS).limit(6)).withColumn('id', F.col('k')), '<inner|left>')",
    "{0}.$GUARD.join({1}.selectExpr('id AS n').distinct(), $PARSE == F.col('n')).drop('n')",
]
SETTINGS = {
    "spark.sql.adaptive.advisoryPartitionSizeInBytes": ["64m", "6k"],
    "spark.sql.files.maxPartitionBytes": ["128m", "2k", "2k"],
    "spark.sql.autoBroadcastJoinThreshold": ["10m", "-1"],
    "spark.sql.shuffle.partitions": ["5"],
    "spark.sql.optimizer.runtime.bloomFilter.applicationSideScanSizeThreshold": ["0"],
}


# ---- data and functions ----


def table(ids):
    draw = random.Random(ids[0])
    texts = [None, "x", "", *map(str, range(16))]
    rows = [(i, draw.choice([None, *range(20)]), draw.choice([None, i % 50, i]), draw.choice(texts)) for i in ids]
    return pa.table(list(map(list, zip(*rows, strict=True))), names=COLUMNS)


def write_tables(directory):
    for name in ("sorted", "scattered", "text", "nested"):
        (directory / name).mkdir()
    for n in range(FILES):
        ids = range(n * FILE_ROWS, (n + 1) * FILE_ROWS)
        scattered = table([i * 37 % 1000 for i in ids])
        parquet.write_table(table(ids), directory / f"sorted/{n}.parquet", row_group_size=GROUP_ROWS)
        parquet.write_table(scattered, directory / f"scattered/{n}.parquet", row_group_size=GROUP_ROWS)
        records = scattered.drop_columns("id").to_pylist()
        nested = {"id": scattered["id"], "r": records, "rs": [records[i:][: i % 4] for i in range(FILE_ROWS)]}
        parquet.write_table(pa.table(nested), directory / f"nested/{n}.parquet", row_group_size=GROUP_ROWS)
        csv.write_csv(scattered, directory / f"text/{n}.csv")
        (directory / f"partitioned/k={n}").mkdir(parents=True)
        parquet.write_table(table(ids).drop_columns("k"), directory / f"partitioned/k={n}/0.parquet")


def write_table_formats(spark, directory):
    """Several commits, and deleted rows that the files still hold."""
    masks = {"delta": "'delta.enableDeletionVectors' = 'true'", "iceberg": "'write.delete.mode' = 'merge-on-read'"}
    for using, mask in masks.items():
        name, rows = f"{using}.`{directory / using}`", f"SELECT * FROM parquet.`{directory}/sorted`"
        spark.sql(f"CREATE TABLE {name} USING {using} TBLPROPERTIES ({mask}) AS {rows} WHERE id < {FILE_ROWS}")
        spark.sql(f"INSERT INTO {name} {rows} WHERE id >= {FILE_ROWS}")
        spark.sql(f"DELETE FROM {name} WHERE id % 7 = 2")


def joined(left, right, how):
    return left.select("id", "k").join(right.select("id", "v", "s"), "id", how)


def rejoined(df):
    """Just enough self-joins for the plan to be shared. The ids must be unique."""
    for _ in range(5):
        df = joined(df.alias("a"), df.alias("b"), "inner")
    return df


def through_views(spark, path, step):
    """Replaces views that others were defined over."""
    spark.sql(f"CREATE OR REPLACE TEMPORARY VIEW v0 AS SELECT id, k, v + {step} v, s FROM parquet.`{path}`")
    for i in range(3):
        spark.sql(f"CREATE OR REPLACE TEMPORARY VIEW v{i + 1} AS SELECT id, v k, k v, s FROM v{i}")
    return spark.sql("SELECT * FROM v3")


def namespace(spark, data):
    functions = {
        "label": F.udf(lambda s: s or "none"),
        "filled": F.udf(lambda v: 4 if v is None else v, "long", useArrow=False),
        "filled_series": F.pandas_udf(lambda v: v.fillna(4), "long"),
        "unpredictable": F.udf(lambda v: v or 6, "long").asNondeterministic(),
        "token": F.udf(lambda: uuid.uuid4().int >> 70, "long").asNondeterministic(),
        "is_number": F.udf(lambda s: bool(s and s.isdigit()), "boolean"),
        "parse": F.udf(lambda s: int(s), "long"),
    }
    names = {"F": F, "Window": Window, "COLUMNS": COLUMNS, "SCHEMA": SCHEMA, "table": table, "joined": joined}
    names |= {"rejoined": rejoined, "through_views": through_views}
    return {"spark": spark, "data": str(data), **functions, **names}


# ---- programs: dicts of steps by name, of which the last is the result ----


class Step(NamedTuple):
    template: str
    inputs: tuple = ()
    is_positional: bool = False


def expand(draw, template):
    while True:
        template = re.sub(r"<([^<>]*\|[^<>]*)>", lambda m: draw.choice(m[1].split("|")), template)
        template, n = re.subn(r"\$([A-Z]+)", lambda m: draw.choice(PARTS[m[1]]), template)
        if not n:
            return template


def generate(seed):
    """Returns a program and its settings."""
    draw = random.Random(seed)
    program = {f"d{i}": Step(expand(draw, draw.choice(SOURCES))) for i in range(2)}
    has_positions = not any("rejoined" in step.template for step in program.values())  # sharing changes them
    for _ in range(draw.randint(2, 9)):
        may_combine = sum(len(step.inputs) == 2 for step in program.values()) < COMBINING_STEPS_MAX
        names = list(program)
        weights = [5, 4 * has_positions, 8 * program[names[-1]].is_positional, 2 * may_combine]
        weights.append(3 * (has_positions and not UNORDERED.search(source_code(program))))
        kind = draw.choices([PLAIN, POSITIONAL, SELECTIVE, COMBINING, ORDERED], weights)[0]
        inputs = [names[-1], draw.choice(names)] if kind is COMBINING else [names[-1]]
        draw.shuffle(inputs)
        program[f"d{len(names)}"] = Step(expand(draw, draw.choice(kind)), tuple(inputs), kind in (POSITIONAL, ORDERED))
    return ending_at(program, result_of(program)), {key: draw.choice(values) for key, values in SETTINGS.items()}


def result_of(program):
    return next(reversed(program))


def ending_at(program, result):
    needed = {result}
    for name, step in reversed(program.items()):
        needed.update(step.inputs if name in needed else ())
    return {name: step for name, step in program.items() if name in needed}


def source_code(program):
    return "\n".join(f"{name} = {step.template.format(*step.inputs)}" for name, step in program.items())


def sorted_after(program, name):
    """Rows that are created anew lose their positions, so the steps that would notice sort their input first.

    The limit makes one partition, since those of orderBy depend on the size and a sample of its input.
    """
    in_order = r"\g<0>.orderBy(COLUMNS).limit(10**6)"
    return {
        own: step._replace(template=re.sub(r"\{0\}|\)(?=\.withColumn)", in_order, step.template))
        if step.is_positional and own != name and name in ending_at(program, own)
        else step
        for own, step in program.items()
    }


def smaller(program):
    """The programs with one step replaced by one of its inputs."""
    result = result_of(program)
    for name, step in reversed(program.items()):
        for kept in step.inputs:
            rewired = {
                own: other._replace(inputs=tuple(kept if i == name else i for i in other.inputs))
                for own, other in program.items()
            }
            yield ending_at(rewired, kept if name == result else result)
