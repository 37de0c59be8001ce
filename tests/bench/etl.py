"""The etl suite: everyday pipeline steps over the TPC-H tables and files derived from them.

Most steps write their rows, as a pipeline would; reports return theirs. Each has a text in Spark SQL and, where that
does not do, one in DuckDB's dialect.
"""

from pathlib import Path
from typing import NamedTuple

TPCH = ("customer", "lineitem", "nation", "orders", "region")
DERIVED = ("changes", "clicks", "documents", "staging")

ORDERS = {
    "o_orderkey": "bigint",
    "o_custkey": "bigint",
    "o_orderstatus": "string",
    "o_totalprice": "decimal(15,2)",
    "o_orderdate": "date",
    "o_orderpriority": "string",
    "o_clerk": "string",
    "o_shippriority": "int",
    "o_comment": "string",
}
EVENTS = {
    "id": ("bigint", "bigint"),
    "day": ("date", "date"),
    "buyer": ("struct<id: bigint, segment: string>", "struct(id bigint, segment string)"),
    "amount": ("double", "double"),
    "tags": ("array<string>", "string[]"),
    "note": ("string", "string"),
}


class Step(NamedTuple):
    name: str
    output: str  # parquet, csv, json, or rows for the client
    spark: str
    duckdb: str = ""  # empty: the same text


STEPS = (
    Step("csv", "parquet", "SELECT * FROM orders_csv WHERE o_orderstatus <> 'P'"),
    Step(
        "json",
        "parquet",
        """SELECT id, day, buyer.id AS buyer, buyer.segment AS segment, amount, size(tags) AS tags, note
        FROM events_json WHERE amount > 1000""",
        """SELECT id, day, buyer.id AS buyer, buyer.segment AS segment, amount, len(tags) AS tags, note
        FROM events_json WHERE amount > 1000""",
    ),
    Step(
        "clean",
        "parquet",
        """SELECT id, lower(trim(email)) AS email, regexp_replace(phone, '[^0-9]', '') AS phone,
            coalesce(nullif(upper(trim(country)), ''), 'UNKNOWN') AS country,
            try_cast(replace(amount, ',', '') AS decimal(12,2)) AS amount
        FROM staging WHERE email LIKE '%@%'""",
        """SELECT id, lower(trim(email)) AS email, regexp_replace(phone, '[^0-9]', '', 'g') AS phone,
            coalesce(nullif(upper(trim(country)), ''), 'UNKNOWN') AS country,
            try_cast(replace(amount, ',', '') AS decimal(12,2)) AS amount
        FROM staging WHERE email LIKE '%@%'""",
    ),
    Step(
        "dates",
        "rows",
        """SELECT date_format(to_date(ordered, 'dd/MM/yyyy'), 'yyyy-MM') AS month,
            date_format(to_timestamp(seen, 'yyyy-MM-dd HH:mm:ss'), 'EEEE') AS weekday, count(*) AS n
        FROM staging GROUP BY 1, 2""",
        """SELECT strftime(strptime(ordered, '%d/%m/%Y')::date, '%Y-%m') AS month,
            strftime(strptime(seen, '%Y-%m-%d %H:%M:%S'), '%A') AS weekday, count(*) AS n
        FROM staging GROUP BY 1, 2""",
    ),
    Step(
        "extract",
        "parquet",
        """SELECT id, get_json_object(body, '$.status') AS status,
            cast(get_json_object(body, '$.buyer.id') AS bigint) AS buyer,
            get_json_object(body, '$.buyer.segment') AS segment, get_json_object(body, '$.tags[0]') AS tag,
            cast(get_json_object(body, '$.amount') AS double) AS amount
        FROM documents""",
        """SELECT id, body ->> '$.status' AS status, cast(body ->> '$.buyer.id' AS bigint) AS buyer,
            body ->> '$.buyer.segment' AS segment, body ->> '$.tags[0]' AS tag,
            cast(body ->> '$.amount' AS double) AS amount
        FROM documents""",
    ),
    Step("unique", "parquet", "SELECT DISTINCT o_orderkey, o_custkey, o_orderstatus, o_clerk FROM changes"),
    Step(
        "latest",
        "parquet",
        """SELECT o_orderkey, o_custkey, o_orderstatus, o_totalprice, o_clerk, changed
        FROM (SELECT *, row_number() OVER (PARTITION BY o_orderkey ORDER BY changed DESC) AS n FROM changes)
        WHERE n = 1""",
    ),
    Step(
        "hash",
        "parquet",
        """SELECT o_orderkey, md5(concat_ws('|', o_orderkey, o_custkey)) AS hash_key,
            sha2(concat_ws('|', o_orderstatus, o_totalprice, o_orderdate, o_clerk, o_comment), 256) AS hash_diff
        FROM orders""",
        """SELECT o_orderkey, md5(concat_ws('|', o_orderkey, o_custkey)) AS hash_key,
            sha256(concat_ws('|', o_orderstatus, o_totalprice, o_orderdate, o_clerk, o_comment)) AS hash_diff
        FROM orders""",
    ),
    Step(
        "enrich",
        "parquet",
        """SELECT o_orderkey, o_orderdate, o_totalprice, c_name, c_mktsegment, n_name, r_name
        FROM orders LEFT JOIN customer ON o_custkey = c_custkey LEFT JOIN nation ON c_nationkey = n_nationkey
            LEFT JOIN region ON n_regionkey = r_regionkey""",
    ),
    Step(
        "merge",
        "parquet",
        """SELECT coalesce(c.o_orderkey, o.o_orderkey) AS o_orderkey, coalesce(c.o_custkey, o.o_custkey) AS o_custkey,
            coalesce(c.o_orderstatus, o.o_orderstatus) AS o_orderstatus,
            coalesce(c.o_totalprice, o.o_totalprice) AS o_totalprice,
            CASE WHEN o.o_orderkey IS NULL THEN 'insert' WHEN c.o_orderkey IS NULL THEN 'keep' ELSE 'update' END AS op
        FROM (SELECT * FROM orders WHERE o_orderdate < DATE '1998-01-01') o
            FULL JOIN (SELECT * FROM changes WHERE version = 2) c ON o.o_orderkey = c.o_orderkey""",
    ),
    Step(
        "top",
        "parquet",
        """SELECT * FROM (SELECT l_suppkey, l_orderkey, l_partkey, l_extendedprice,
            rank() OVER (PARTITION BY l_suppkey ORDER BY l_extendedprice DESC) AS position FROM lineitem)
        WHERE position <= 3""",
    ),
    Step(
        "visits",
        "parquet",
        """SELECT visitor, seen, page, cast(sum(is_new) OVER (PARTITION BY visitor ORDER BY seen, id) AS int) AS visit,
            count(*) OVER (PARTITION BY visitor) AS clicks
        FROM (SELECT *, CASE WHEN seen <= lag(seen) OVER (PARTITION BY visitor ORDER BY seen, id) + INTERVAL 30 MINUTE
            THEN 0 ELSE 1 END AS is_new FROM clicks)""",
    ),
    Step(
        "cube",
        "rows",
        """SELECT l_returnflag, l_linestatus, l_shipmode, l_shipinstruct, count(*) AS n, sum(l_quantity) AS quantity,
            round(avg(l_extendedprice)) AS price
        FROM lineitem GROUP BY CUBE (l_returnflag, l_linestatus, l_shipmode, l_shipinstruct)""",
    ),
    Step(
        "pivot",
        "parquet",
        """SELECT * FROM (SELECT l_partkey, l_shipmode, l_quantity FROM lineitem)
        PIVOT (sum(l_quantity) FOR l_shipmode IN ('AIR', 'FOB', 'MAIL', 'RAIL', 'REG AIR' AS REG, 'SHIP', 'TRUCK'))""",
    ),
    Step(
        "lists",
        "parquet",
        """SELECT o_custkey, sort_array(collect_list(o_orderkey)) AS orders,
            sort_array(collect_set(o_orderpriority)) AS priorities FROM orders GROUP BY o_custkey""",
        """SELECT o_custkey, list_sort(list(o_orderkey)) AS orders,
            list_sort(list(DISTINCT o_orderpriority)) AS priorities FROM orders GROUP BY o_custkey""",
    ),
    Step(
        "counts",
        "rows",
        """SELECT l_shipmode, count(DISTINCT l_orderkey) AS orders, count(DISTINCT l_partkey) AS parts,
            count(DISTINCT l_suppkey) AS suppliers, count(*) AS n FROM lineitem GROUP BY l_shipmode""",
    ),
    Step(
        "words",
        "rows",
        "SELECT word, count(*) AS n FROM (SELECT explode(split(o_comment, ' ')) AS word FROM orders) GROUP BY word",
        "SELECT word, count(*) AS n FROM (SELECT unnest(split(o_comment, ' ')) AS word FROM orders) GROUP BY word",
    ),
    Step("export", "csv", "SELECT * FROM orders ORDER BY o_orderdate, o_orderkey"),
)


def text_views(data, is_duckdb):
    """Statements that name the CSV and JSON files, with their schemas."""
    if is_duckdb:
        events = {name: types[1] for name, types in EVENTS.items()}
        return [
            f"CREATE OR REPLACE VIEW orders_csv AS FROM read_csv('{data}/orders.csv', header=true, columns={ORDERS})",
            f"CREATE OR REPLACE VIEW events_json AS FROM read_json('{data}/events.json', columns={events})",
        ]
    orders = ", ".join(f"{name} {kind}" for name, kind in ORDERS.items())
    events = ", ".join(f"{name} {types[0]}" for name, types in EVENTS.items())
    create = "CREATE OR REPLACE TEMPORARY VIEW"
    return [
        f"{create} orders_csv ({orders}) USING csv OPTIONS (path '{data}/orders.csv', header true)",
        f"{create} events_json ({events}) USING json OPTIONS (path '{data}/events.json')",
    ]


def statement(step, is_duckdb, scratch):
    query = step.duckdb if is_duckdb and step.duckdb else step.spark
    return query if step.output == "rows" else f"WRITE {step.output} {scratch}/{step.name}: {query}"


def queries(engine, data, scratch):
    """As suites.queries, in the engine's dialect."""
    is_duckdb = engine == "duckdb"
    views = text_views(data, is_duckdb)
    return [(s.name, views if s.name in ("csv", "json") else [], statement(s, is_duckdb, scratch), []) for s in STEPS]


def tables(data):
    return {name: ("parquet", f"{data}/{name}.parquet") for name in TPCH + DERIVED}


# ---- data ----

BUYERS = "orders JOIN customer ON o_custkey = c_custkey"
EVENT = """o_orderkey AS id, o_orderdate AS day, {'id': o_custkey, 'segment': c_mktsegment} AS buyer,
    o_totalprice::double AS amount, string_split(o_orderpriority, '-') AS tags, o_comment AS note"""

SOURCES = {
    "orders.csv": "FROM orders",
    "events.json": f"SELECT {EVENT} FROM {BUYERS} ORDER BY id",
    "documents.parquet": f"""SELECT id, to_json(e)::string AS body
        FROM (SELECT o_orderstatus AS status, {EVENT} FROM {BUYERS}) e ORDER BY id""",
    # Up to three versions of each order, in the order in which they arrived.
    "changes.parquet": """SELECT o_orderkey, o_custkey, if(version = 3, 'F', o_orderstatus) AS o_orderstatus,
            (o_totalprice + version)::decimal(15,2) AS o_totalprice, o_clerk, version::int AS version,
            o_orderdate + to_days(version::int * 3) + to_seconds(hash(o_orderkey, version) % 86400) AS changed
        FROM orders, range(1, 4) v(version) WHERE version <= 1 + hash(o_orderkey) % 3 ORDER BY changed, o_orderkey""",
    "clicks.parquet": """SELECT l_orderkey * 8 + l_linenumber AS id, o_custkey AS visitor,
            o_orderdate + to_seconds(hash(l_orderkey, l_linenumber) % 14400) AS seen,
            '/part/' || l_partkey % 500 AS page
        FROM lineitem JOIN orders ON l_orderkey = o_orderkey WHERE l_linenumber <= 2 ORDER BY seen, id""",
    # Strings as people type them.
    "staging.parquet": f"""SELECT o_orderkey AS id,
            CASE hash(o_orderkey) % 20 WHEN 0 THEN NULL WHEN 1 THEN 'none'
                ELSE ' ' || replace(c_name, '#', '.') || '@Example.COM' || repeat(' ', o_orderkey % 3) END AS email,
            '+' || c_phone AS phone,
            CASE hash(o_orderkey, 1) % 10 WHEN 0 THEN '' WHEN 1 THEN lower(n_name) || ' ' ELSE n_name END AS country,
            if(hash(o_orderkey, 2) % 50 = 0, 'n/a', format('{{:,.2f}}', o_totalprice::double)) AS amount,
            strftime(o_orderdate, '%d/%m/%Y') AS ordered,
            strftime(o_orderdate + to_seconds(hash(o_orderkey, 3) % 864000), '%Y-%m-%d %H:%M:%S') AS seen
        FROM {BUYERS} JOIN nation ON c_nationkey = n_nationkey ORDER BY id""",
}


def make(db, out, source):
    """The suite's files in the directory `out`, from the TPC-H tables in `source`; db is a DuckDB connection."""
    for name in TPCH:
        (out / f"{name}.parquet").symlink_to(Path(source, f"{name}.parquet").resolve())
        db.execute(f"CREATE VIEW {name} AS FROM '{out}/{name}.parquet'")
    for name, query in SOURCES.items():
        db.execute(f"COPY ({query}) TO '{out}/{name}'")
