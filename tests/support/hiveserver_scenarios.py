"""What a Thrift server answers, as lines of text. hiveserver_scenarios.txt has those of Spark 4.3, on both transports:
`make interop ONLY=thriftserver PART=scenarios RECORD=1` records them."""

import difflib
import re
import warnings
from pathlib import Path

import sqlalchemy
from hiveserver import FIRST, LAST, NEXT, PRIOR, TRANSPORTS, V5, V6, Failed, Refused, Session
from pyhive import hive
from thrift_binary import I64

RECORDED = Path(__file__).with_suffix(".txt")
TYPES = """SELECT true a, -1Y b, -2S c, -3 d, -9223372036854775808L e, 1.1F f, 1.1D g, -1.50 h,
    CAST(1e-8 AS DECIMAL(20, 10)) tiny, 'é\\u0000😀' i, CAST('c' AS CHAR(3)) j, x'ff00' k, DATE'1500-01-02' l,
    TIMESTAMP'2020-01-02 03:04:05.120' m, TIMESTAMP_NTZ'2020-01-02 03:04:05' n, array('a"b', NULL) o,
    map(2, x'41', 1, NULL) p, named_struct('x y', DATE'2020-01-01', 'b', 1.0) q, INTERVAL '-1-2' YEAR TO MONTH r,
    INTERVAL '1 02:03:04.5' DAY TO SECOND s, INTERVAL 1 DAY t, make_interval(1, 2, 3) u, NULL v"""
TABLES = [
    "CREATE DATABASE shop",
    "CREATE TABLE shop.orders (id INT COMMENT 'the id', code CHAR(3), note VARCHAR(5), price DECIMAL(7, 2), "
    "tags ARRAY<STRING>, at TIMESTAMP, day DATE) USING parquet PARTITIONED BY (day) COMMENT 'all orders'",
    "INSERT INTO shop.orders VALUES (1, 'a', 'b', 9.5, array('x'), TIMESTAMP'2024-01-01 10:00:00.5', DATE'2024-01-01'),"
    "(2, NULL, NULL, NULL, NULL, NULL, DATE'2024-01-02')",
    "CREATE TABLE shop.order_lines (Amount BIGINT) STORED AS PARQUET",
    "CREATE VIEW shop.recent COMMENT 'a view' AS SELECT id, code FROM shop.orders",
    "CREATE FUNCTION shop.twice(x INT) RETURNS INT RETURN 2 * x",
    "CREATE GLOBAL TEMPORARY VIEW shared AS SELECT 1 one",
    f"CREATE TEMPORARY VIEW types AS {TYPES}",
]
STATEMENTS = [
    "SELECT * FROM types",
    "SELECT t.* FROM range(1) LEFT JOIN types t ON false",
    "SELECT float('nan'), float('-inf'), float('-0.0'), 3.4028235e38D::FLOAT, 1e-45F, double('inf'), string(x'41ff')",
    "SELECT array(x'ff'), array(array(1.0F), NULL), map('k', struct('v')), array(TIMESTAMP'2020-01-01'), "
    "array(1e-7BD) d",
    "SELECT * FROM shop.orders ORDER BY id",
    "SELECT code, note AS renamed, upper(note) FROM shop.orders WHERE id < 0",
    "SELECT * FROM shop.recent ORDER BY id",
    "SELECT 1 a, 2 a; -- the end",
    "SELECT current_user(), session_user(), current_schema()",
    "SHOW TABLES IN shop",
    "SHOW PARTITIONS shop.orders",
    "DESCRIBE shop.recent",
    "SET a=b",
    "SET spark.sql.hive.version",
    "SET TIME ZONE 'Asia/Tokyo'",
    "SET spark.sql.binaryOutputStyle=HEX",
    "SELECT timestamp_seconds(0), x'41', array(x'41'), '${a}'",
    "BEGIN DECLARE n INT DEFAULT 2; SELECT n * 3 AS six; END",
    "EXECUTE IMMEDIATE 'SELECT ? AS p' USING 5",
    "CACHE TABLE shop.recent",
    "UNCACHE TABLE shop.recent",
    "SELECT * EXCEPT (id) FROM range(2)",
]
ERRORS = ["", "SELEC", "SELECT 1; SELECT 2", "SELECT nope", "SELECT * FROM nope", "SELECT nope()", "SELECT 1 / 0"]
ERRORS += ["SELECT int('x')", "SELECT 2147483647 + 1", "USE nope", "SHOW TABLES IN nope", "CREATE DATABASE shop"]
ERRORS += ["SELECT raise_error('no') FROM range(9)", "SET spark.sql.warehouse.dir=x"]
METADATA = [
    *((method,) for method in ("GetTypeInfo", "GetCatalogs", "GetTableTypes", "GetSchemas", "GetTables", "GetColumns")),
    *(("GetSchemas", "any", pattern) for pattern in ("", "sh_p", "SHOP", "glob%", "shop|default", ".*", "sh\\_p")),
    *(("GetTables", None, "shop", pattern) for pattern in ("%", "", "OR%", "order_", "order\\_%", "%e%s", "*")),
    ("GetTables", None, "nope", "%"),
    *(("GetTables", None, "%", "%", types) for types in (["TABLE"], ["VIEW", "OTHER"], ["table"])),
    *(("GetColumns", None, "shop", "ORDERS", pattern) for pattern in ("i_", "I%", "%e", "")),
    ("GetPrimaryKeys", None, "shop", "orders"),
    ("GetCrossReference", None, "shop", "orders", None, "shop", "recent"),
]


def columns_of(session, operation, has_comments=False):
    for column in session.call("GetResultSetMetadata", operation)[2][1]:
        entry = column[2][1][0][1]
        qualifiers = [value[1] for _, value in sorted(entry.get(2, {1: {}})[1].items())]
        yield column[3], column[1], entry[1], *qualifiers, *([column[4]] if has_comments else [])


def failure_of(action, *arguments):
    """The wording of an error is each server's own."""
    try:
        return action(*arguments)
    except Failed as e:
        return "failed", e.sqlstate, re.findall(r"^Error running query: \[[\w.]+\]", str(e))


def statements(session):
    for sql in TABLES + STATEMENTS:
        operation = session.start(sql)
        yield sql[:40], session.wait(operation), operation[2], operation[3]
        yield list(columns_of(session, operation, sql.startswith("SELECT")))
        yield from session.drain(operation)
    for sql in ERRORS:
        status = session.wait(session.start(sql))
        yield sql, failure_of(session.sql, sql), status[2], status[3], status[5].split("]")[0]


def metadata(session):
    for method, *arguments in METADATA:
        operation = session.call(method, session.handle, *arguments)[2]
        yield method, *arguments, operation[2], session.status(operation)
        if not arguments or "Key" in method or "Reference" in method:
            yield list(columns_of(session, operation))
        yield from sorted(session.drain(operation), key=lambda row: str(row[1:3]))
    for schema, name in (None, "ab_"), ("shop", "tw%"):
        yield [(*row[:3], row[4]) for row in session.metadata("GetFunctions", None, schema, name)]
    yield [session.call("GetInfo", session.handle, kind)[2] for kind in (13, 17, 18)]
    yield {"SELECT", "ANTI"} <= set(session.call("GetInfo", session.handle, 10006)[2][1].split(","))
    session.sql("SET spark.sql.thriftServer.catalogMetadata.enabled=true")
    session.sql("SET spark.sql.legacy.hive.thriftServer.useZeroBasedColumnOrdinalPosition=true")
    yield session.metadata("GetCatalogs"), session.metadata("GetSchemas", "any")
    yield session.metadata("GetTables", None, None, "recent"), session.metadata("GetColumns", None, None, "recent")


def pages(session):
    operation = session.start("SELECT nullif(id, 1), nullif(string(id), '9'), NULL FROM range(12)", False)
    steps = (NEXT, 3), (NEXT, 3), (PRIOR, 2), (NEXT, 1), (FIRST, 2), (PRIOR, 10), (NEXT, 99), (NEXT, 1), (PRIOR, 2)
    for orientation, n in *steps, (LAST, 1), (FIRST, 0), (NEXT, -1):
        yield orientation, n, failure_of(session.call, "FetchResults", operation, orientation, I64(n))
    yield session.call("CancelOperation", operation), session.status(operation), session.fetch(operation, 1)
    yield session.call("CloseOperation", operation), failure_of(session.status, operation)[0]
    yield session.call("FetchResults", session.start("USE default", False), NEXT, I64(5))
    yield session.call("SetClientInfo", session.handle, {"ApplicationName": "a"})
    yield failure_of(session.call, "GetDelegationToken", session.handle, "a", "b")[0]
    try:
        session.call("Nope")
    except Refused as e:
        yield str(e)


def sessions(connect):
    for version in V5, V6:
        with Session(connect(), version=version) as session:
            yield session.opened[2], session.call("FetchResults", session.start(TYPES, False), NEXT, I64(1))
    settings = {"use:database": "shop", "set:hivevar:v": "1", "set:hiveconf:w": "2", "bare": "3"}
    with Session(connect(), settings | {"set:hiveconf:spark.sql.ansi.enabled": "false"}) as session:
        sql = "SELECT current_schema(), '${v} ${hiveconf:w} ${bare} ${overlaid}', 1 / 0"
        yield session.drain(session.start(sql, False, overlay={"overlaid": "4"}))
        yield failure_of(session.sql, "SELECT * FROM types"), session.sql("SELECT * FROM global_temp.shared")
    for settings in {"use:database": "nope"}, {"set:hiveconf:spark.sql.ansi.enabled": "x"}:
        yield failure_of(Session, connect(), settings)[0]


def pyhive(port, transport):
    with hive.connect("127.0.0.1", port, transport, "ada", "shop") as connection, connection.cursor() as cursor:
        cursor.execute(TYPES)
        yield [column[:2] for column in cursor.description], cursor.fetchall()
        cursor.execute("SELECT id, %(text)s FROM range(2500)", {"text": "it's \\"})
        yield cursor.fetchone(), len(cursor.fetchmany(1500)), cursor.fetchall()[-1]


def reflection(port, transport):
    engine = sqlalchemy.create_engine(f"hive{'+http' * (transport == 'http')}://ada@127.0.0.1:{port}/?database=shop")
    inspector = sqlalchemy.inspect(engine)
    yield inspector.get_schema_names(), inspector.get_table_names(), inspector.has_table("orders")
    yield inspector.get_columns("orders"), inspector.get_indexes("orders"), inspector.get_columns("recent", "shop")
    orders = sqlalchemy.Table("orders", sqlalchemy.MetaData(), autoload_with=engine)
    with engine.connect() as connection:
        yield connection.execute(orders.select().where(orders.c.id < 5).order_by(orders.c.id).limit(9)).all()
    engine.dispose()


def transcript(port, transport):
    def connect():
        return TRANSPORTS[transport](port, "ada")

    with Session(connect()) as session, warnings.catch_warnings(action="ignore"):
        parts = [statements(session), metadata(session), pages(session), sessions(connect)]
        lines = [
            ascii(line) for part in (*parts, pyhive(port, transport), reflection(port, transport)) for line in part
        ]
        session.sql("DROP DATABASE shop CASCADE")
        session.sql("DROP VIEW global_temp.shared")
    return lines


def differences(lines, expected=None):
    return "\n".join(difflib.unified_diff(expected or RECORDED.read_text().splitlines(), lines, n=0, lineterm=""))
