"""The events suite: steps over data as applications log it.

Rows are in no order and compressed with zstd. They have keys of 32 characters, structs, arrays, a map, a JSON
payload, an embedding, and text in several scripts.
"""

from etl import Step, statement

TABLES = ("events", "users", "documents")
# Relative error allowed in a step's numbers: the engines' sketches differ.
TOLERANCES = {"sketch": 0.1}

WIDE = ", ".join(
    f"sum(CASE WHEN slot = {i} THEN latency END) AS s{i}, count(CASE WHEN slot = {i} THEN 1 END) AS n{i}, "
    f"max(bytes + {i}) AS m{i}"
    for i in range(100)
)
LATEST = """SELECT user_id, event_id, ts, device, items, props
    FROM (SELECT *, row_number() OVER (PARTITION BY user_id ORDER BY ts DESC, event_id) AS n FROM events) WHERE n = 1"""

STEPS = (
    Step(
        "field",
        "rows",
        """SELECT device.os, geo.country, count(*) AS n, max(device.screen.width) AS width
        FROM events WHERE device.screen.height > 700 GROUP BY 1, 2""",
    ),
    Step(
        "explode",
        "rows",
        """SELECT item.sku, sum(item.quantity) AS sold, sum(item.quantity * item.price) AS revenue
        FROM (SELECT explode(items) AS item FROM events) GROUP BY 1""",
        """SELECT item.sku, sum(item.quantity) AS sold, sum(item.quantity * item.price) AS revenue
        FROM (SELECT unnest(items) AS item FROM events) GROUP BY 1""",
    ),
    Step(
        "basket",
        "rows",
        """SELECT kind, sum(aggregate(transform(filter(items, i -> i.quantity > 1), i -> i.quantity * i.price),
            0D, (total, x) -> total + x)) AS revenue FROM events GROUP BY kind""",
        """SELECT kind, sum(coalesce(list_sum(list_transform(list_filter(items, lambda i: i.quantity > 1),
            lambda i: i.quantity * i.price)), 0)) AS revenue FROM events GROUP BY kind""",
    ),
    Step(
        "dot",
        "rows",
        """SELECT topic, sum(aggregate(zip_with(embedding, centroid, (x, y) -> x * y), 0D, (s, x) -> s + x)) AS score
        FROM documents GROUP BY topic""",
        "SELECT topic, sum(list_dot_product(embedding, centroid)) AS score FROM documents GROUP BY topic",
    ),
    Step(
        "tags",
        "rows",
        """SELECT kind, count(*) AS n, sum(size(array_distinct(tags))) AS tags FROM events
        WHERE array_contains(tags, 'tag3') OR exists(items, i -> i.price > 190) GROUP BY kind""",
        """SELECT kind, count(*) AS n, sum(len(list_distinct(tags))) AS tags FROM events
        WHERE list_contains(tags, 'tag3') OR len(list_filter(items, lambda i: i.price > 190)) > 0 GROUP BY kind""",
    ),
    Step(
        "map",
        "rows",
        "SELECT props['source'] AS source, props['plan'] AS plan, count(*) AS n FROM events GROUP BY 1, 2",
    ),
    Step(
        "variant",
        "rows",
        """SELECT variant_get(v, '$.page.section', 'string') AS section,
            sum(variant_get(v, '$.timing.load', 'bigint')) AS load, max(variant_get(v, '$.scores[1]', 'double')) AS best
        FROM (SELECT parse_json(payload) AS v FROM events) GROUP BY 1""",
        """SELECT v[1] AS section, sum(v[2]::bigint) AS load, max(v[3]::double) AS best FROM (SELECT
            json_extract_string(payload, ['$.page.section', '$.timing.load', '$.scores[1]']) AS v FROM events)
        GROUP BY 1""",
    ),
    Step(
        "path",
        "rows",
        """SELECT get_json_object(payload, '$.experiment') AS experiment, count(*) AS n FROM events GROUP BY 1""",
        """SELECT payload ->> '$.experiment' AS experiment, count(*) AS n FROM events GROUP BY 1""",
    ),
    Step(
        "parse",
        "rows",
        """SELECT p.page.section, sum(p.timing.load) AS load, sum(size(p.scores)) AS scores FROM (SELECT from_json(
            payload, 'page struct<section: string>, timing struct<load: bigint>, scores array<double>') AS p
            FROM events) GROUP BY 1""",
        """SELECT p.page.section, sum(p.timing.load) AS load, sum(len(p.scores)) AS scores FROM (SELECT from_json(
            payload, '{"page": {"section": "varchar"}, "timing": {"load": "bigint"}, "scores": ["double"]}') AS p
            FROM events) GROUP BY 1""",
    ),
    Step("csv", "csv", "SELECT event_id, user_id, ts, kind, geo.city, latency, bytes, message FROM events"),
    Step("json", "json", "SELECT event_id, kind, device, items, tags, latency, message FROM events"),
    Step("copy", "parquet", "SELECT event_id, ts, device, geo, items, tags, props FROM events WHERE kind <> 'view'"),
    Step(
        "either",
        "rows",
        """SELECT segment, count(*) AS n
        FROM events e JOIN users u ON e.user_id = u.user_id OR e.device_id = u.device_id
        WHERE kind = 'purchase' AND slot < 10 AND u.age < 21 GROUP BY segment""",
    ),
    Step("latest", "parquet", LATEST),
    Step(
        "last",
        "parquet",
        "SELECT user_id, max_by(geo, event_id) AS geo, max_by(items, event_id) AS items FROM events GROUP BY user_id",
    ),
    Step(
        "median",
        "rows",
        """SELECT geo.city, kind, median(latency) AS p50, percentile(latency, 0.99) AS p99 FROM events GROUP BY 1, 2""",
        """SELECT geo.city, kind, median(latency) AS p50, quantile_cont(latency, 0.99) AS p99
        FROM events GROUP BY 1, 2""",
    ),
    Step(
        "medians",
        "parquet",
        "SELECT user_id, percentile(latency, 0.9) AS p90 FROM events GROUP BY user_id",
        "SELECT user_id, quantile_cont(latency, 0.9) AS p90 FROM events GROUP BY user_id",
    ),
    Step(
        "sketch",
        "rows",
        """SELECT geo.country, kind, percentile_approx(latency, 0.5) AS p50, percentile_approx(latency, 0.9) AS p90
        FROM events GROUP BY 1, 2""",
        """SELECT geo.country, kind, approx_quantile(latency, 0.5) AS p50, approx_quantile(latency, 0.9) AS p90
        FROM events GROUP BY 1, 2""",
    ),
    Step(
        "join",
        "rows",
        """SELECT segment, kind, count(*) AS n, sum(bytes) AS bytes FROM events JOIN users USING (user_id)
        GROUP BY segment, kind""",
    ),
    Step(
        "group",
        "parquet",
        """SELECT session_id, count(*) AS n, min(ts) AS started, max(ts) AS ended, sum(bytes) AS bytes
        FROM events GROUP BY session_id""",
    ),
    Step(
        "uniques",
        "rows",
        """SELECT kind, count(DISTINCT user_id) AS users, count(DISTINCT session_id) AS sessions
        FROM events GROUP BY kind""",
    ),
    Step(
        "text",
        "rows",
        """SELECT substring(lower(message), 1, 4) AS start, sum(length(message)) AS characters,
            count_if(upper(message) LIKE '%ÉTÉ%') AS summers FROM events GROUP BY 1""",
    ),
    Step(
        "words",
        "rows",
        "SELECT word, count(*) AS n FROM (SELECT explode(split(message, ' ')) AS word FROM events) GROUP BY word",
        "SELECT word, count(*) AS n FROM (SELECT unnest(split(message, ' ')) AS word FROM events) GROUP BY word",
    ),
    Step("wide", "rows", f"SELECT geo.city, {WIDE} FROM events GROUP BY 1"),
    Step(
        "gaps",
        "rows",
        """SELECT kind, count(*) AS n, count_if(ts > previous + INTERVAL 30 MINUTE) AS returning_users
        FROM (SELECT kind, ts, lag(ts) OVER (PARTITION BY user_id ORDER BY ts, event_id) AS previous FROM events)
        GROUP BY kind""",
    ),
    Step(
        "journey",
        "parquet",
        """SELECT session_id, transform(array_sort(collect_list(struct(ts, kind))), e -> e.kind) AS kinds
        FROM events GROUP BY session_id""",
        "SELECT session_id, list(kind ORDER BY ts, kind) AS kinds FROM events GROUP BY session_id",
    ),
)


def queries(engine, scratch):
    """As suites.queries, in the engine's dialect."""
    return [(step.name, [], statement(step, engine == "duckdb", scratch), []) for step in STEPS]


def tables(data):
    return {name: ("parquet", f"{data}/{name}") for name in TABLES}


# ---- data ----

WORDS = """order Payment failed retry cart été Déjà größe Übung żółć Привет заказ Оплата ошибка καλημέρα
注文 支払い 完了 주문 مرحبا coupon Shipping niño ação""".split()
CITIES = "Zürich München Kraków Москва 東京 Paris Lagos Montréal Αθήνα Austin".split()
MACROS = f"""
CREATE MACRO draw(i, salt, n) AS (hash(i * 1009 + salt) % n)::INT;
CREATE MACRO fraction(i, salt) AS draw(i, salt, 1000000) / 1e6;
CREATE MACRO skewed(i, salt, n) AS floor(pow(fraction(i, salt), 2) * n)::INT;
CREATE MACRO one_of(i, salt, choices) AS choices[1 + skewed(i, salt, len(choices))];
CREATE MACRO word(i) AS one_of(i, 0, {WORDS}) || if(draw(i, 1, 3) = 0, draw(i, 2, 200)::VARCHAR, '');
CREATE MACRO vector(i) AS list_transform(range(32), lambda k: (draw(i, k, 2001) - 1000) / 1e3)"""

EVENTS = f"""SELECT md5('e' || i) AS event_id, md5('u' || u) AS user_id, md5('s' || u || '/' || visit) AS session_id,
    md5('d' || if(draw(i, 1, 10) = 0, draw(i, 2, $users), u)) AS device_id,
    TIMESTAMP '2026-03-01' + to_days(visit * 7) + to_milliseconds(draw(i, 3, 7200000)) AS ts,
    one_of(i, 4, ['view', 'click', 'search', 'cart', 'purchase', 'refund']) AS kind, draw(i, 5, 100) AS slot,
    round(exp(2 + 4 * fraction(i, 6)), 3) AS latency, draw(i, 7, 100000)::BIGINT AS bytes,
    if(draw(i, 8, 50) = 0, NULL, {{'os': one_of(u, 9, ['android', 'ios', 'windows', 'macos', 'linux']),
        'version': draw(u, 10, 15) || '.' || draw(u, 11, 8),
        'screen': {{'width': 320 + 40 * draw(u, 12, 50), 'height': 480 + 40 * draw(u, 13, 30)}}}}) AS device,
    {{'country': 'C' || skewed(u, 14, 40), 'city': one_of(u, 15, {CITIES}) || ' ' || draw(u, 16, 30)}} AS geo,
    list_transform(range(draw(i, 17, 6)), lambda k: {{'sku': 'SKU-' || (100000 + skewed(i, 20 + k, 20000)),
        'quantity': 1 + draw(i, 30 + k, 4), 'price': draw(i, 40 + k, 20000) / 100}}) AS items,
    list_transform(range(draw(i, 18, 5)), lambda k: 'tag' || skewed(i, 50 + k, 60)) AS tags,
    map(['source', 'plan', 'campaign'], [one_of(i, 60, ['web', 'mail', 'ads', 'partner']),
        one_of(u, 61, ['free', 'plus', 'team']), 'c' || draw(i, 62, 500)]) AS props,
    to_json({{'request': md5('r' || i), 'page': {{'section': 's' || skewed(i, 63, 25), 'title': word(i)}},
        'timing': {{'dns': draw(i, 64, 80), 'load': draw(i, 65, 5000)}}, 'cached': draw(i, 66, 2) = 0,
        'scores': [draw(i, 67, 1000) / 10, draw(i, 68, 1000) / 10, draw(i, 69, 1000) / 10],
        'experiment': 'x' || draw(i, 70, 12)}})::VARCHAR AS payload,
    array_to_string(list_transform(range(3 + draw(i, 71, 6)), lambda k: word(i * 16 + k)), ' ') AS message
    FROM (SELECT range AS i, skewed(range, 0, $users) AS u, draw(range, 19, 4) AS visit FROM range($first, $last))"""
USERS = """SELECT md5('u' || range) AS user_id, md5('d' || range) AS device_id,
    'segment' || draw(range, 1, 12) AS segment, 18 + draw(range, 2, 60) AS age FROM range($first, $last)"""
DOCUMENTS = """SELECT md5('t' || range) AS id, draw(range, 99, 20) AS topic, vector(range) AS embedding,
    vector(-1 - draw(range, 99, 20)) AS centroid FROM range($first, $last)"""
FILES = 4


def make(db, out, scale):
    """Two million events of 200,000 users and 500,000 documents at scale 1; db is a DuckDB connection."""
    db.execute(MACROS)
    users = int(2e5 * scale)
    for name, query, rows in (
        ("events", EVENTS, 10 * users),
        ("users", USERS, users),
        ("documents", DOCUMENTS, 2.5 * users),
    ):
        (out / name).mkdir()
        for part in range(FILES):
            values = {"$users": users, "$first": int(rows) * part // FILES, "$last": int(rows) * (part + 1) // FILES}
            text = query
            for variable, value in values.items():
                text = text.replace(variable, str(value))
            db.execute(f"COPY ({text}) TO '{out}/{name}/part-{part}.parquet' (COMPRESSION zstd)")
