"""The clicks suite: grouping, joining, sorting, windows and the steps of scans.py, over a log that pyarrow writes.

Keys are skewed, in no order and of high cardinality: random 64-bit numbers, UUIDs, and URLs of about 60 bytes. Only the
time rises, as in any log. Most steps end in a summary of their rows, so that they time the operator and not the client.
"""

from pathlib import Path

import scans
from etl import Step, statement

TABLES = ("clicks", "users", "sessions", "pages", "products")
# At scale 1.
CLICKS, USERS, SESSIONS, PAGES, PRODUCTS = 8_000_000, 2_000_000, 2_500_000, 1_500_000, 200_000


def summary(columns: str, query: str) -> str:
    return f"SELECT count(*) AS n_rows, {columns} FROM ({query}) AS t"


def grouped(keys: str, values: str, columns: str) -> str:
    return summary(columns, f"SELECT {keys}, {values} FROM clicks GROUP BY {keys}")


def windowed(function: str, columns: str = "max(w) AS most, avg(w) AS mean") -> str:
    return summary(columns, f"SELECT {function} AS w FROM clicks")


def ranked(partition: str, order: str, most: int, columns: str) -> str:
    rank = f"row_number() OVER (PARTITION BY {partition} ORDER BY {order})"
    return f"SELECT {columns} FROM (SELECT *, {rank} AS r FROM clicks) AS t WHERE r <= {most}"


def top(keys: str, value: str) -> str:
    return f"SELECT {keys}, {value} AS v FROM clicks GROUP BY {keys} ORDER BY v DESC, {keys} LIMIT 20"


def distinct_by(key: str, value: str) -> str:
    return f"SELECT {key}, count(DISTINCT {value}) AS n FROM clicks GROUP BY {key}"


COUNT_SUM = "count(*) AS n, sum(amount) AS total"
MOST = "max(n) AS most, max(total) AS largest"
MANY = f"{COUNT_SUM}, min(seconds) AS shortest, max(seconds) AS longest, avg(amount) AS mean, max(ts) AS latest"
MANY_MOST = f"{MOST}, sum(shortest) AS a, sum(longest) AS b, max(mean) AS c, count(latest) AS d"
BY_USER = "clicks c JOIN users u ON c.user_id = u.user_id"
BY_SESSION = "clicks c JOIN sessions s ON c.session_id = s.session_id"
BY_PAGE = "clicks c JOIN pages p ON c.url = p.url"
OLD_USER = "SELECT 1 FROM users u WHERE u.user_id = c.user_id AND u.age > 30"
LAST_100 = "ROWS BETWEEN 99 PRECEDING AND CURRENT ROW"
SO_FAR = "ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW"

GROUPING = (
    Step("by-user", "rows", grouped("user_id", COUNT_SUM, MOST)),
    Step("by-user-many", "rows", grouped("user_id", MANY, MANY_MOST)),
    Step("by-session", "rows", grouped("session_id", COUNT_SUM, MOST)),
    Step("by-url", "rows", grouped("url", COUNT_SUM, MOST)),
    Step("by-product", "rows", grouped("product_id", MANY, MANY_MOST)),
    Step("by-country-device", "rows", f"SELECT country, device, {COUNT_SUM} FROM clicks GROUP BY country, device"),
    Step("by-user-product", "rows", grouped("user_id, product_id", COUNT_SUM, MOST)),
    Step("by-url-country", "rows", grouped("url, country", COUNT_SUM, MOST)),
    Step("by-referrer", "rows", grouped("referrer, device", COUNT_SUM, MOST)),
    Step("by-click", "rows", grouped("click_id", COUNT_SUM, MOST)),
    Step("least-url", "rows", grouped("user_id", "min(url) AS u", "max(u) AS most")),
    Step("median", "rows", grouped("product_id", "median(amount) AS m", "avg(m) AS mean")),
    Step("top-urls", "rows", top("url", "count(*)")),
    Step("top-users", "rows", top("user_id", "sum(seconds)")),
    Step("session-totals", "parquet", f"SELECT session_id, {COUNT_SUM} FROM clicks GROUP BY session_id"),
)
DISTINCT = (
    Step("distinct-users", "rows", "SELECT count(DISTINCT user_id) AS n FROM clicks"),
    Step("distinct-urls", "rows", "SELECT count(DISTINCT url) AS n FROM clicks"),
    Step("distinct-sessions", "rows", "SELECT count(DISTINCT session_id) AS n FROM clicks"),
    Step("users-by-country", "rows", distinct_by("country", "user_id")),
    Step("urls-by-device", "rows", distinct_by("device", "url")),
    Step("users-by-product", "rows", summary("max(n) AS most", distinct_by("product_id", "user_id"))),
    Step("distinct-rows", "parquet", "SELECT DISTINCT user_id, country, device FROM clicks"),
)
JOINS = (
    Step("join-user", "rows", f"SELECT segment, {COUNT_SUM} FROM {BY_USER} GROUP BY segment"),
    Step("join-user-value", "rows", f"SELECT count(*) AS n, sum(amount * age) AS total FROM {BY_USER}"),
    Step("join-session", "rows", f"SELECT campaign, {COUNT_SUM} FROM {BY_SESSION} GROUP BY campaign"),
    Step("join-url", "rows", f"SELECT topic, {COUNT_SUM} FROM {BY_PAGE} GROUP BY topic"),
    Step(
        "join-product",
        "rows",
        """SELECT brand, sum(amount * weight) AS total
        FROM clicks c JOIN products p ON c.product_id = p.product_id GROUP BY brand""",
    ),
    Step(
        "join-three",
        "rows",
        f"""SELECT segment, brand, {COUNT_SUM}
        FROM {BY_USER} JOIN products p ON c.product_id = p.product_id GROUP BY segment, brand""",
    ),
    Step(
        "join-two-keys",
        "rows",
        f"SELECT count(*) AS n, sum(amount * age) AS total FROM {BY_USER} AND c.country = u.country",
    ),
    Step(
        "join-many",
        "rows",
        """SELECT count(*) AS n, sum(amount * score) AS total
        FROM clicks c JOIN sessions s ON c.user_id = s.user_id WHERE s.campaign < 200 AND c.seconds < 20""",
    ),
    Step(
        "left-join",
        "rows",
        """SELECT count(email) AS known, max(email) AS last, sum(amount) AS total
        FROM clicks c LEFT JOIN users u ON c.user_id = u.user_id""",
    ),
    Step("semi-join", "rows", f"SELECT {COUNT_SUM} FROM clicks c WHERE EXISTS ({OLD_USER})"),
    Step("anti-join", "rows", f"SELECT {COUNT_SUM} FROM clicks c WHERE NOT EXISTS ({OLD_USER})"),
    Step("enrich", "parquet", f"SELECT click_id, amount, age, segment FROM {BY_USER}"),
)
SORTS = (
    Step("sort-amount", "parquet", "SELECT amount, click_id FROM clicks ORDER BY amount"),
    Step("sort-user-time", "parquet", "SELECT user_id, ts, seconds FROM clicks ORDER BY user_id, ts"),
    Step("sort-url", "parquet", "SELECT url, seconds FROM clicks ORDER BY url"),
    Step("sort-session", "parquet", "SELECT session_id, amount FROM clicks ORDER BY session_id"),
    Step("sort-time", "parquet", "SELECT ts, user_id, amount FROM clicks ORDER BY ts"),
    Step("largest", "rows", "SELECT click_id, url, amount FROM clicks ORDER BY amount DESC, click_id LIMIT 1000"),
)
WINDOWS = (
    Step(
        "top-of-session",
        "rows",
        ranked("session_id", "amount DESC, click_id", 2, "count(*) AS n, sum(amount) AS total, sum(seconds) AS spent"),
    ),
    Step("latest-of-user", "parquet", ranked("user_id", "ts DESC", 1, "user_id, ts, product_id, amount")),
    Step("moving-average", "rows", windowed(f"avg(amount) OVER (PARTITION BY country ORDER BY ts {LAST_100})")),
    Step("running-total", "rows", windowed(f"sum(amount) OVER (PARTITION BY user_id ORDER BY ts {SO_FAR})")),
    Step("previous", "rows", windowed("seconds - lag(seconds) OVER (PARTITION BY session_id ORDER BY ts)")),
    Step("rank", "rows", windowed("rank() OVER (PARTITION BY product_id ORDER BY amount DESC)")),
    Step("share-of-url", "rows", windowed("amount / sum(amount) OVER (PARTITION BY url)")),
)
STEPS = GROUPING + DISTINCT + JOINS + SORTS + WINDOWS + scans.STEPS


def queries(scratch: Path) -> list[tuple[str, list[str], str, list[str]]]:
    """As suites.queries. All engines get the same text."""
    return [(step.name, [], statement(step, False, scratch), []) for step in STEPS]


def tables(data: Path) -> dict[str, tuple[str, str]]:
    files = {name: ("parquet", f"{name}.parquet") for name in TABLES} | scans.FILES
    return {name: (kind, f"{data}/{file}") for name, (kind, file) in files.items()}


def make(out: Path, scale: float) -> None:
    import uuid

    import numpy
    import pyarrow
    from pyarrow import parquet

    random = numpy.random.default_rng(104)
    n, n_users, n_sessions, n_pages, n_products = (int(k * scale) for k in (CLICKS, USERS, SESSIONS, PAGES, PRODUCTS))

    def skewed(count: int, values: int, power: float) -> numpy.ndarray:
        return (random.random(count) ** power * values).astype(numpy.int64)

    def keys(count: int) -> numpy.ndarray:
        return random.integers(-(2**63), 2**63 - 1, count)

    def names(prefix: str, count: int, picks: numpy.ndarray) -> pyarrow.Array:
        return pyarrow.array([f"{prefix}{i}" for i in range(count)]).take(picks)

    def write(name: str, columns: dict[str, object], share: float = 1) -> None:
        """A share below 1 leaves out rows, so that some clicks find none."""
        table = pyarrow.table(columns)
        if name != "clicks":
            table = table.take(random.permutation(len(table))[: int(len(table) * share)])
        parquet.write_table(table, out / f"{name}.parquet")

    user_ids, user_countries = keys(n_users), skewed(n_users, 60, 2)
    session_ids = pyarrow.array([str(uuid.UUID(bytes=random.bytes(16), version=4)) for _ in range(n_sessions)])
    session_users = skewed(n_sessions, n_users, 1.5)
    sections = ("products", "search", "articles", "account", "help", "offers")
    urls = pyarrow.array(
        f"https://www.shop{site}.example.com/{sections[i % 6]}/{page:012x}?ref={i % 977}"
        for i, (site, page) in enumerate(zip(skewed(n_pages, 40, 3), random.integers(0, 2**48, n_pages), strict=True))
    )
    product_ids = random.choice(2**31 - 1, n_products, replace=False).astype(numpy.int32)
    session = skewed(n, n_sessions, 1.5)
    user = numpy.where(random.random(n) < 0.1, skewed(n, 1000, 3), session_users[session])
    country = numpy.where(random.random(n) < 0.8, user_countries[user], skewed(n, 60, 2))
    referrer = pyarrow.array(skewed(n, 50_000, 4), mask=random.random(n) < 0.3)
    start = numpy.datetime64("2026-05-01", "us")
    clicks = {
        "click_id": keys(n),
        "ts": start + random.integers(1, 600_000, n).cumsum(),
        "user_id": user_ids[user],
        "session_id": session_ids.take(session),
        "url": urls.take(skewed(n, n_pages, 3)),
        "referrer": names("https://partner.example.org/", 50_000, referrer),
        "product_id": product_ids[skewed(n, n_products, 2.5)],
        "country": names("C", 60, country),
        "device": pyarrow.array(["phone", "desktop", "tablet", "tv", "watch"]).take(skewed(n, 5, 2)),
        "amount": random.lognormal(3, 1.2, n),
        "seconds": random.geometric(0.02, n).astype(numpy.int32),
    }
    write("clicks", clicks)
    scans.make(out, pyarrow.table(clicks), scale)
    users = {
        "user_id": user_ids,
        "email": [f"user.{key % 10**9}@mail{key % 50}.example.net" for key in user_ids.tolist()],
        "country": names("C", 60, user_countries),
        "age": random.integers(16, 80, n_users, numpy.int32),
        "segment": names("segment-", 12, skewed(n_users, 12, 1.5)),
    }
    write("users", users, 0.95)
    sessions = {
        "session_id": session_ids,
        "user_id": user_ids[session_users],
        "campaign": skewed(n_sessions, 1000, 2).astype(numpy.int32),
        "score": random.random(n_sessions),
    }
    write("sessions", sessions, 0.9)
    write("pages", {"url": urls, "topic": names("topic-", 300, skewed(n_pages, 300, 2))}, 0.9)
    brands = names("brand-", 500, skewed(n_products, 500, 2))
    write("products", {"product_id": product_ids, "brand": brands, "weight": random.random(n_products)})
