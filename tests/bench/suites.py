"""What the benchmarks ask: for each suite its tables (made here where no generator exists), and its queries.

A query is (name, statements before it, the query, statements after it). Tables: name -> (format, path).
"""
import re, sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "peers"))
import analyst  # noqa: E402
import clicks  # noqa: E402
import etl  # noqa: E402
import events  # noqa: E402
import payments  # noqa: E402
import scans  # noqa: E402
import tpch  # noqa: E402
import tpcds  # noqa: E402

SUITES = ("tpch", "shuffled", "tpcds", "h2o", "clickbench", "sort", "csv", "json", "parquet")
GROUPS = {"scans": [step.name for step in scans.STEPS + payments.SCANS]}  # what stands for several names of queries


def split(text):
    return [s.strip() for s in text.split(";") if re.sub(r"--[^\n]*", "", s).strip()]


def tpch_query(n):
    """Q15 makes a view."""
    parts = split(tpch.text(n))
    at = next(i for i, s in enumerate(parts) if not re.match(r"(\s|--[^\n]*\n)*(create|drop)", s, re.I))
    return f"q{n}", parts[:at], parts[at], parts[at + 1:]


def queries(suite, scratch):
    if suite == "tpcds":
        return tpcds.queries()
    if suite == "clicks":
        return clicks.queries(scratch)
    if suite == "payments":
        return payments.queries(scratch)
    if suite in ("tpch", "shuffled"):
        return [tpch_query(n) for n in tpch.QUERIES]
    if suite in ("h2o", "clickbench"):
        return [(f"q{i}", [], q, []) for i, q in enumerate(split((HERE / f"{suite}.sql").read_text()), 1)]
    if suite == "sort":  # written, since nobody looks at that many rows; every engine writes Parquet
        return [(name, [], f"WRITE parquet {scratch}/{name}: SELECT * FROM rows ORDER BY {keys}", []) for name, keys in
                (("number", "k"), ("text", "s"), ("several", "s DESC, d, k"))]
    return [("count", [], "SELECT count(*) FROM lineitem", []),
            ("three", [], "SELECT sum(l_quantity), max(l_shipdate), min(l_shipmode) FROM lineitem", []),
            ("all", [], "SELECT " + ", ".join(f"max({c})" for c in LINEITEM) + " FROM lineitem WHERE l_linenumber % 9 > 0", [])]  # every row, but no footer tells


def tolerance(suite, name, query):
    """For answers.difference. ClickBench's LIMITs cut through ties, so any of several rows is right."""
    if suite == "clickbench" and "LIMIT" in query:
        return None
    return {"events": events.TOLERANCES, "analyst": analyst.TOLERANCES}.get(suite, {}).get(name, 1e-9)


LINEITEM = ("l_orderkey l_partkey l_suppkey l_linenumber l_quantity l_extendedprice l_discount l_tax l_returnflag l_linestatus l_shipdate "
            "l_commitdate l_receiptdate l_shipinstruct l_shipmode l_comment").split()


def tables(suite, data):
    if suite == "tpcds":
        return tpcds.tables(data)
    if suite == "events":
        return events.tables(data)
    if suite == "clicks":
        return clicks.tables(data)
    if suite == "payments":
        return payments.tables(data)
    if suite in ("tpch", "shuffled", "analyst"):
        return {t: ("parquet", f"{data}/{t}.parquet") for t in tpch.TABLES}
    if suite == "etl":
        return etl.tables(data)
    if suite == "h2o":
        return {t: ("parquet", f"{data}/{t}.parquet") for t in ("x", "j", "small", "medium", "big")}
    if suite in ("csv", "json", "parquet"):
        return {"lineitem": (suite, f"{data}/lineitem.{suite}")}
    return {{"clickbench": "hits", "sort": "rows"}[suite]: ("parquet", f"{data}/{suite}.parquet")}


# ---- data ----

def h2o(db, out, scale):
    """After the benchmark's own generator: n rows, k = 100 groups; j and big have keys of which nine tenths match."""
    n = int(1e7 * scale)
    db.execute(f"""COPY (SELECT printf('id%03d', 1 + (random() * 100)::INT % 100) AS id1, printf('id%03d', 1 + (random() * 100)::INT % 100) AS id2,
        printf('id%010d', 1 + (random() * {n // 100})::INT % {n // 100}) AS id3, 1 + (random() * 100)::INT % 100 AS id4, 1 + (random() * 100)::INT % 100 AS id5,
        1 + (random() * {n // 100})::INT % {n // 100} AS id6, 1 + (random() * 5)::INT % 5 AS v1, 1 + (random() * 15)::INT % 15 AS v2,
        round(random() * 100, 6) AS v3 FROM range({n})) TO '{out}/x.parquet'""")
    keys = lambda m: f"(random() * {m * 10 // 9})::INT"
    db.execute(f"""COPY (SELECT {keys(max(n // 1000000, 9))} AS id1, {keys(n // 1000)} AS id2, {keys(n)} AS id3, printf('id%d', {keys(n // 1000)}) AS id5,
        round(random() * 100, 6) AS v1 FROM range({n})) TO '{out}/j.parquet'""")
    for name, m, id in (("small", max(n // 1000000, 9), "id1"), ("medium", n // 1000, "id2"), ("big", n, "id3")):
        text = ", printf('id%d', range) AS id5" if name == "medium" else ""
        db.execute(f"COPY (SELECT range::INT AS {id}{text}, round(random() * 100, 6) AS v2 FROM range({m}) ORDER BY random()) TO '{out}/{name}.parquet'")


NUMBERS = """WatchID:b JavaEnable GoodEvent CounterID:c ClientIP:i RegionID:c UserID:u CounterClass OS UserAgent IsRefresh:f RefererCategoryID:c RefererRegionID:c
URLCategoryID:c URLRegionID:c ResolutionWidth:w ResolutionHeight:w ResolutionDepth FlashMajor FlashMinor NetMajor NetMinor UserAgentMajor CookieEnable:f
JavascriptEnable:f IsMobile:f MobilePhone IPNetworkID:c TraficSourceID:t SearchEngineID:e AdvEngineID:a IsArtifical:f WindowClientWidth:w WindowClientHeight:w
ClientTimeZone SilverlightVersion1 SilverlightVersion2 SilverlightVersion3:i SilverlightVersion4 CodeVersion:c IsLink:f IsDownload:f IsNotBounce:f FUniqID:b HID:i
IsOldCounter:f IsEvent:f IsParameter:f DontCountHits:f WithHash:f Age Sex:f Income Interests:c Robotness RemoteIP:i WindowName:i OpenerName:i HistoryLength
HTTPError SendTiming:i DNSTiming:i ConnectTiming:i ResponseStartTiming:i ResponseEndTiming:i FetchTiming:i SocialSourceNetworkID ParamPrice:b ParamCurrencyID
HasGCLID:f RefererHash:b URLHash:h CLID:i""".split()
TEXTS = """FlashMinor2 UserAgentMinor Params PageCharset OriginalURL HitColor BrowserLanguage BrowserCountry SocialNetwork SocialAction SocialSourcePage ParamOrderID
ParamCurrency OpenstatServiceName OpenstatCampaignID OpenstatAdID OpenstatSourceID UTMSource UTMMedium UTMCampaign UTMContent UTMTerm FromTag""".split()


def clickbench(db, out, scale):
    """The 105 columns of the table with values of like kinds and frequencies, five million rows at scale 1."""
    n = int(5e6 * scale)
    skew = lambda m: f"floor(pow(random(), 4) * {m})"  # few values are frequent, most are rare
    kinds = {"b": "(hash(range) >> 2)::BIGINT", "c": skew(9000) + "::INT", "i": "(hash(range + 1) % 2000000000)::INT", "u": f"(hash({skew(n // 5)}) >> 2)::BIGINT",
             "f": "(random() < 0.1)::SMALLINT", "w": f"(320 + 16 * {skew(120)})::SMALLINT", "t": "(floor(random() * 9) - 1)::SMALLINT",
             "e": "(CASE WHEN random() < 0.8 THEN 0 ELSE floor(random() * 90) END)::SMALLINT", "a": "(CASE WHEN random() < 0.99 THEN 0 ELSE floor(random() * 60) END)::SMALLINT",
             "h": f"(hash({skew(n // 10)}) >> 2)::BIGINT", "": skew(60) + "::SMALLINT"}
    columns = [f"{kinds[k]} AS {name}" for name, _, k in (c.partition(":") for c in NUMBERS)]
    columns += [f"CASE WHEN random() < 0.95 THEN '' ELSE 'v' || {skew(500)}::INT END AS {c}" for c in TEXTS]
    host = f"(['yandex', 'google', 'mail', 'avito', 'auto', 'example'])[1 + {skew(6)}::INT]"
    url = f"'http://' || {host} || '.ru/' || hash({skew(n // 8)}) || '/page?id=' || {skew(90000)}::INT"
    moment = "TIMESTAMP '2013-07-01 00:00:00' + to_seconds((random() * 2678400)::INT)"
    columns += [f"{url} AS URL", f"CASE WHEN random() < 0.2 THEN '' ELSE {url} END AS Referer", f"'Title of ' || {host} || ' Google ' || {skew(n // 9)}::INT AS Title",
                f"CASE WHEN random() < 0.85 THEN '' ELSE 'phrase ' || {skew(n // 12)}::INT END AS SearchPhrase",
                f"CASE WHEN random() < 0.93 THEN '' ELSE 'phone ' || {skew(150)}::INT END AS MobilePhoneModel",
                "moment AS EventTime", "moment::DATE AS EventDate", "moment AS ClientEventTime", "moment AS LocalEventTime"]
    db.execute(f"COPY (SELECT {', '.join(columns)} FROM (SELECT range, {moment} AS moment FROM range({n}))) TO '{out}/clickbench.parquet'")


def sort(db, out, scale):
    db.execute(f"""COPY (SELECT (hash(range) >> 1)::BIGINT AS k, 'row ' || hash(range % 1000000) AS s, DATE '2000-01-01' + (range % 10000)::INT AS d,
        repeat('x', (range % 60)::INT) AS filler FROM range({int(2e7 * scale)})) TO '{out}/sort.parquet'""")


def lineitem(db, out, suite, source):
    how = {"csv": "FORMAT csv, HEADER false", "json": "FORMAT json", "parquet": "FORMAT parquet"}[suite]
    db.execute(f"COPY (SELECT * FROM read_parquet('{source}/lineitem.parquet')) TO '{out}/lineitem.{suite}' ({how})")


def shuffled(db, out, source):
    """TPC-H's tables in no order and with zstd."""
    for t in tpch.TABLES:
        db.execute(f"COPY (SELECT t.* FROM '{source}/{t}.parquet' t ORDER BY hash(t)) TO '{out}/{t}.parquet' (COMPRESSION zstd)")


def make(suite, out, scale, source):
    """Tables in the folder `out`; source: TPC-H's at that scale."""
    import duckdb
    db = duckdb.connect(config={"threads": 2, "memory_limit": "8GB"})
    db.execute("SELECT setseed(0.5)")
    out.mkdir(parents=True, exist_ok=True)
    if suite in ("csv", "json", "parquet"):
        lineitem(db, out, suite, source)
    elif suite == "etl":
        etl.make(db, out, source)
    elif suite == "events":
        events.make(db, out, float(scale))
    elif suite == "clicks":
        clicks.make(out, float(scale))
    elif suite == "payments":
        payments.make(db, out, float(scale))
    elif suite == "shuffled":
        shuffled(db, out, source)
    else:
        globals()[suite](db, out, float(scale))


if __name__ == "__main__":
    make(sys.argv[1], Path(sys.argv[2]), sys.argv[3], sys.argv[4])
