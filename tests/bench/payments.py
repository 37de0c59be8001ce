"""The payments suite: a second sample of the work in clicks.py, on other kinds of data, which DuckDB writes.

Keys are IBANs, e-mail addresses, 16-digit card numbers and sparse 32-bit numbers, with a few very frequent values and
some nulls. Amounts are decimals, nothing is in order, and the files have small row groups and Zstandard.
"""

from pathlib import Path
from typing import Any

from clicks import summary
from etl import Step, statement

TABLES = ("payments", "accounts", "merchants", "cards", "disputes")
# At scale 1.
PAYMENTS, ACCOUNTS, MERCHANTS, CARDS, DISPUTES = 6_000_000, 900_000, 60_000, 3_000_000, 1_200_000


def grouped(keys: str, values: str = "count(*) AS a, sum(amount) AS b") -> str:
    return summary("max(a) AS a, max(b) AS b", f"SELECT {keys}, {values} FROM payments GROUP BY {keys}")


def windowed(function: str, window: str) -> str:
    return summary("max(w) AS most, min(w) AS least", f"SELECT {function} OVER ({window}) AS w FROM payments")


def first_rows(partition: str, order: str, most: int) -> str:
    rank = f"row_number() OVER (PARTITION BY {partition} ORDER BY {order}, payment_id)"
    return f"SELECT {TOTALS} FROM (SELECT amount, {rank} AS r FROM payments) AS t WHERE r <= {most}"


TOTALS = "count(*) AS n, sum(amount) AS total"
IN_TURN = "ORDER BY paid_at, payment_id"
DISPUTED = "SELECT 1 FROM disputes d WHERE d.payment_id = p.payment_id"
STEPS = (
    Step("by-card", "rows", grouped("card")),
    Step("by-iban", "rows", grouped("iban")),
    Step("by-email", "rows", grouped("email", "min(paid_at) AS a, max(amount) AS b")),
    Step("by-merchant", "rows", grouped("merchant_id", "avg(risk) AS a, sum(amount) AS b")),
    Step("by-merchant-day", "rows", grouped("merchant_id, booked_on")),
    Step("by-iban-currency", "rows", grouped("iban, currency")),
    Step("top-cards", "rows", f"SELECT card, {TOTALS} FROM payments GROUP BY card ORDER BY n DESC, card LIMIT 50"),
    Step("distinct-cards", "rows", "SELECT count(DISTINCT card) AS n FROM payments"),
    Step("distinct-emails", "rows", "SELECT count(DISTINCT email) AS n FROM payments"),
    Step("ibans-by-day", "rows", "SELECT booked_on, count(DISTINCT iban) AS n FROM payments GROUP BY booked_on"),
    Step("pairs", "parquet", "SELECT DISTINCT merchant_id, card FROM payments"),
    Step(
        "join-card", "rows", f"SELECT issuer, {TOTALS} FROM payments p JOIN cards c ON p.card = c.card GROUP BY issuer"
    ),
    Step(
        "join-iban", "rows", f"SELECT tier, {TOTALS} FROM payments p JOIN accounts a ON p.iban = a.iban GROUP BY tier"
    ),
    Step(
        "join-merchant",
        "rows",
        f"SELECT trade, {TOTALS} FROM payments p JOIN merchants m ON p.merchant_id = m.merchant_id GROUP BY trade",
    ),
    Step(
        "left-join",
        "rows",
        """SELECT count(*) AS n, count(reason) AS known, sum(refund) AS refunded
        FROM payments p LEFT JOIN disputes d ON p.payment_id = d.payment_id""",
    ),
    Step("semi-join", "rows", f"SELECT {TOTALS} FROM payments p WHERE EXISTS ({DISPUTED})"),
    Step("anti-join", "rows", f"SELECT {TOTALS} FROM payments p WHERE NOT EXISTS ({DISPUTED})"),
    Step("enrich", "parquet", "SELECT payment_id, amount, holder FROM payments p JOIN accounts a ON p.iban = a.iban"),
    Step("sort-amount", "parquet", "SELECT amount, payment_id FROM payments ORDER BY amount DESC, payment_id"),
    Step("sort-iban", "parquet", "SELECT iban, paid_at FROM payments ORDER BY iban, paid_at"),
    Step("sort-time", "parquet", "SELECT paid_at, card, amount FROM payments ORDER BY paid_at"),
    Step("latest-of-card", "rows", first_rows("card", "paid_at DESC", 1)),
    Step("largest-of-merchant", "rows", first_rows("merchant_id", "amount DESC", 5)),
    Step("balance", "rows", windowed("sum(amount)", f"PARTITION BY iban {IN_TURN} ROWS UNBOUNDED PRECEDING")),
    Step("recent-risk", "rows", windowed("avg(risk)", f"PARTITION BY merchant_id {IN_TURN} ROWS 19 PRECEDING")),
    Step("previous", "rows", windowed("lag(amount)", f"PARTITION BY card {IN_TURN}")),
)

BY_DAY = "SELECT date_trunc('day', paid_at) AS d, count(*) AS n FROM payments GROUP BY d"
# The second sample of the work in scans.py.
SCANS = (
    Step("by-day", "rows", summary("max(n) AS most", BY_DAY)),
    Step("by-clock", "rows", f"SELECT EXTRACT(HOUR FROM paid_at) AS h, {TOTALS} FROM payments GROUP BY h"),
    Step("score", "rows", "SELECT avg(1 / (1 + exp(-risk)) + ln(risk + 1) * cos(risk * 3)) AS v FROM payments"),
    Step(
        "bands", "rows", "SELECT sum(CASE WHEN risk > 0.9 OR email IS NULL THEN amount ELSE 0 END) AS v FROM payments"
    ),
    Step("mail-like", "rows", f"SELECT {TOTALS} FROM payments WHERE email LIKE '%ab%c@%'"),
    Step("masked", "rows", "SELECT max(concat(substr(iban, 1, 4), '****', lower(right(iban, 6)))) AS v FROM payments"),
    Step("domains", "rows", "SELECT sum(length(replace(email, '@example', '@'))) AS v FROM payments"),
    Step("card-digits", "rows", "SELECT min(reverse(CAST(card AS VARCHAR(20)))) AS v FROM payments"),
    Step("risky", "rows", "SELECT max(iban) AS i, min(email) AS e, max(card) AS c FROM payments WHERE risk > 0.998"),
    Step("euros", "parquet", "SELECT * FROM payments WHERE currency = 'EUR'"),
    Step("statement", "csv", "SELECT card, iban, booked_on, amount, currency FROM payments WHERE risk < 0.3"),
    Step("feed", "json", "SELECT payment_id, merchant_id, iban, risk FROM payments WHERE risk > 0.7"),
)
STEPS += SCANS


def queries(scratch: Path) -> list[tuple[str, list[str], str, list[str]]]:
    """As suites.queries. All engines get the same text."""
    return [(step.name, [], statement(step, False, scratch), []) for step in STEPS]


def tables(data: Path) -> dict[str, tuple[str, str]]:
    return {name: ("parquet", f"{data}/{name}.parquet") for name in TABLES}


def make(db: Any, out: Path, scale: float) -> None:
    n, accounts, merchants, cards, disputes = (int(k * scale) for k in (PAYMENTS, ACCOUNTS, MERCHANTS, CARDS, DISPUTES))
    macros = {
        "draw(i, salt)": "hash(i || salt) / 2 ** 64",
        "pick(i, salt, n)": "floor(draw(i, salt) * n)::bigint",
        "zipf(i, salt, n)": "floor(n ** draw(i, salt))::bigint - 1",
        "skewed(i, salt, n)": "if(draw(i, salt || '?') < 0.25, zipf(i, salt, n), pick(i, salt, n))",
        "payment_of(i)": "(hash(i || 'payment') >> 1)::bigint",
        "card_of(i)": "4 * 10::bigint ** 15 + pick(i, 'card', 10 ** 15)",
        "iban_of(i)": "['DE', 'FR', 'NL', 'ES'][i % 4 + 1] || lpad(hash(i || 'iban')::varchar, 20, '0')",
        "merchant_of(i)": "(i * 2654435761 % 2147483647)::int",
    }
    for head, body in macros.items():
        db.execute(f"CREATE TEMPORARY MACRO {head} AS {body}")
    selects = {
        "payments": f"""payment_of(i) AS payment_id, card_of(skewed(i, 'c', {cards}))::bigint AS card,
            iban_of(account) AS iban, merchant_of(zipf(i, 'm', {merchants})) AS merchant_id,
            if(account % 9 = 0, NULL, left(md5(account::varchar), 5 + account % 12) || '@example.org') AS email,
            TIMESTAMP '2026-01-01' + to_seconds(pick(i, 't', 180 * 86400)) AS paid_at, paid_at::date AS booked_on,
            (exp(draw(i, 'a') * 9) / 3)::decimal(12, 2) AS amount, draw(i, 'r') AS risk,
            ['EUR', 'USD', 'GBP', 'CHF', 'PLN', 'SEK'][zipf(i, 'y', 7) + 1] AS currency
            FROM (SELECT i, skewed(i, 'i', {accounts}) AS account FROM range({n}) t(i))""",
        "accounts": f"""iban_of(i) AS iban, pick(i, 'tier', 8)::int AS tier, 'Holder ' || md5(i::varchar)[:12] AS holder
            FROM range({accounts}) t(i) WHERE i % 20 <> 7""",
        "merchants": f"""merchant_of(i) AS merchant_id, 'trade ' || zipf(i, 'x', 400) AS trade
            FROM range({merchants}) t(i)""",
        "cards": f"card_of(i)::bigint AS card, 'bank ' || zipf(i, 'b', 150) AS issuer FROM range({cards}) t(i)",
        "disputes": f"""payment_of(pick(i, 'd', {n})) AS payment_id, 'reason ' || zipf(i, 'w', 30) AS reason,
            (draw(i, 'f') * 500)::decimal(12, 2) AS refund FROM range({disputes}) t(i)""",
    }
    for name, select in selects.items():
        db.execute(f"COPY (SELECT {select}) TO '{out}/{name}.parquet' (COMPRESSION zstd)")
