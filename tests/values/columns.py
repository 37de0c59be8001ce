"""The table `edges`, whose columns hold edge values. The names are those of tests/bench/functions.txt, and more.

A column `x` has the siblings `x_2` and `x_3`, with the same values in other orders, for calls that take several.
"""

import zlib
from dataclasses import dataclass
from functools import cache

ROWS = 120
EQUAL_ROWS = 10  # in which siblings have the same value
SIBLINGS = 3


@dataclass(frozen=True)
class Domain:
    stored_type: str
    literals: list  # the first is an ordinary one
    read: str = "{}"  # for types that Parquet cannot store


def quoted(text):
    if isinstance(text, bytes):
        return f"string(X'{text.hex()}')"
    return "'" + "".join(f"\\u{ord(c):04x}" if c < " " else f"\\{c}" if c in "\\'" else c for c in text) + "'"


def texts(joined, *more, sql_type="STRING", read="{}"):
    return Domain(sql_type, [quoted(text) for text in (*joined.split("|"), *more)], read)


def parsed(sql_type, words):
    return Domain(sql_type, [quoted(word) for word in words.split()])


def made(sql_type, constructor, arguments):
    return Domain(sql_type, [f"{constructor}({each})" for each in arguments.split("|")])


def integers(sql_type, bits, more=""):
    most = 2 ** (bits - 1) - 1
    return parsed(sql_type, f"7 0 1 -1 2 -3 10 25 -35 64 100 {most} {most - 1} {-most} {-most - 1} {more}")


REALS = "0.25 0.0 -0.0 1 -1 0.5 -0.5 1.5 2.5 -2.5 0.1 -0.001 1.005 2.675 100 12345.678 1e7 1e-4 NaN Inf -Inf 2147483648"
WORDS = (
    "Some words, 17||a|A|or| |  two  spaces |a,b,,c|a:1,b:2|o'neil mc-Coy|q\"t. Next? Yes!|\ttab\nline\r\n|back\\slash|"
    "50%_off|a+b%20c|ßtraße|İıIi|ΟΔΟΣ ς|ǆǅ ﬁ|é|e\u0301|Привет|日本語|😀x😀|ｚ|\u00a0nbsp\u2003|a\0b|aaaa|aa|null|<a&b>"
)
NUMERALS = (
    "1234|0|-0|+5|-17| 12 |\t7\n|12\x7f|007|1.|.5|-1.5|2.50|.|-||1e3|1E-2|1e400|1d|2f|3L|0x1F|0x1p3|1,000|1_0|1 2|١٢|"
    "127|128|32768|2147483648|-9223372036854775808|9223372036854775808|NaN|nan|-NaN|inf|-Infinity|+INF|ff|zZ|"
    f"{'9' * 38}|{'9' * 39}|0.{'0' * 40}1|true|F|yes| no|79927398713"
)
MOMENTS = (
    "2021-03-04 05:06:07|2021-03-04|2021-3-4|2021-03|2021|20210304|2021-03-04T05:06:07.123456789|2021-03-04T|"
    " 2021-03-04 |2021-03-04 5:6|2021-03-04 05|2021-03-04 05:06:07Z|2021-03-04 05:06:07+05:30|2021-03-04 05:06:07 -8|"
    "2021-07-04 05:06:07 Europe/Oslo|2021-07-04 05:06:07 PST|2021-03-04 05:06:07 UTC+1|2021-03-04 05:06:07.|"
    "2021-03-04 junk|2024-03-10 02:30:00|2024-11-03 01:30:00|2020-02-30|2021-02-29 00:00:00|2021-03-04 24:00:00|"
    "2016-12-31 23:59:60|1582-10-10 00:00:00|0000-01-01|-0044-03-15|+12345-01-01|9999-12-31 23:59:59|21-03-04|"
    "03/04/2021|2021-03-04\x7f|"
)
# Around changes of the clocks in the zones of calls.py, and of the calendar.
INSTANTS = (
    "2021-03-04T05:06:07.089 1970-01-01T00:00:00 1969-12-31T23:59:59.999999 2024-03-09T17:00:00 2024-03-10T02:30:00 "
    "2024-03-10T06:59:59 2024-03-10T07:00:00 2024-11-03T01:30:00 2024-11-03T05:30:00 2024-11-03T06:30:00 "
    "2018-11-03T03:30:00 2018-11-04T03:00:00 2018-02-18T02:30:00 2020-02-29T23:59:59.5 2021-01-31T12:00:00 "
    "1883-11-18T16:00:00 1900-01-01T00:00:00 1582-10-10T12:00:00 0001-01-01T00:00:00 9999-12-31T23:59:59.999999 "
    "2100-07-01T00:00:00.000001"
)
DATES = (
    "2021-03-04 1970-01-01 1969-12-31 2020-02-29 2021-01-31 2021-02-28 2021-01-03 2024-12-30 2024-03-10 2024-11-03 "
    "2018-11-04 1900-01-01 1582-10-10 0001-01-01 9999-12-31 -0044-03-15 +12345-06-07"
)
JSON = (
    '{"x":1,"y":"text"}|{}|[]|null|1|-0|1.50|"12"|"text"|true|1700000000.25|"2021-03-04"|[1,null,"a",2.5]|[[1],[2,3]]|'
    '{"x":null}|{"x":-0,"y":-0.0}|{"x":"12","y":12}|{"x":1.5,"y":1e3}|{"x":"bad","y":[1,{"a":null}]}|{"X":1}|'
    '{"x":12345678901234567890,"y":true}|{"x":["😀"],"y":"\\u00e9\\n\\""}|{"😀":1,"ｚ":2,"":3}|[{"x":1},{"x":2.5}]|'
    '{"x":{"x":[1,2]},"z":[]}|{"x":[{"y":1},{"y":null},{}]}|{"x":"NaN","y":""}|{"x":"2021-03-04T05:06:07Z"}|1e40'
)
BAD_JSON = """| |{"x":|{'x':1}|{x:1}|{"x":1,}|{"x":01}|{"x":NaN}|{"x":1} junk|{"x":1,"x":2}|{"y":"a\tb"}"""
XML = (
    "<ROW><x>1</x><y>text</y></ROW>|<ROW/>|<ROW><x/><y/></ROW>|<ROW><x> 2 </x><y> a b </y></ROW>||<ROW><x>|"
    "<ROW><x>1</x><x>2</x></ROW>|<ROW><x>-1.5</x><y>&lt;&#233;😀</y></ROW>|<ROW a='1'><x>bad</x><y>b</y></ROW>|"
    "<ROW><x>99999999999</x><y><![CDATA[<c>]]></y></ROW>|<ROW><!-- c --><x>1e3</x><y>a<z>b</z></y></ROW>"
)
URLS = (
    "https://example.org/page?id=7|http://u:p@example.org:80/a/b?x=1&id=&id=2#top|example.org/a||http://[::1]/?id=%C3%A9|"
    "http://a_b.example/?ID=1|http://example.org/a b|mailto:a@example.org|file:///a|//example.org?id|http://é.example/é|"
    "a+b%2Bc|%|%zz|%ff|%E2%82"
)
INTERVALS = (
    "1-2|-1-2|1-12|1 2:3:4.5|-1 02:03:04|1 24:00:00|5|INTERVAL '1-2' YEAR TO MONTH|1 day|2 months -3 hours|x||"
    "INTERVAL -'1 02:03:04' DAY TO SECOND| 1-2 "
)

DOMAINS = {
    "b": parsed("BOOLEAN", "true false"),
    "tiny": integers("TINYINT", 8),
    "small": integers("SMALLINT", 16, "128 256"),
    "i": integers("INT", 32, "256 32768 16777217 1710054000"),
    "l": integers("BIGINT", 64, "256 2147483648 9007199254740993 1710054000 -62135596801"),
    "n": parsed("INT", "2 0 1 -1 -2 3 5 -7 12 31 60"),
    "f": parsed("FLOAT", f"{REALS} 3.4028235e38 1.4e-45"),
    "d": parsed("DOUBLE", f"{REALS} 9223372036854775808 1.7976931348623157e308 4.9e-324 0.49999999999999994 -1e19"),
    "p": parsed("DECIMAL(12, 2)", "12.34 0 1 -1 0.01 -0.1 0.5 -0.5 2.5 1.25 59.99 60 78 9999999999.99 -9999999999.99"),
    "wide": parsed("DECIMAL(38, 0)", f"7 0 -1 15 9223372036854775808 {'9' * 38} -{'9' * 38} 5{'0' * 37} {'1' * 20}"),
    "fine": parsed("DECIMAL(38, 18)", f"1.5 0 -1 1e-18 -5e-7 0.{'3' * 18} {'9' * 20}.{'9' * 18} -{'9' * 20} 2.5"),
    "s": texts(WORDS),
    "broken": texts("a|é|", b"\xff", b"a\xc3", b"\x80a", b"caf\xe9 au lait", b"\xed\xa0\x80", b"\xf0\x9f\x98"),
    "folded": texts(WORDS, read="({} COLLATE UTF8_LCASE)"),
    "icu": texts(WORDS, read="({} COLLATE UNICODE_CI)"),
    "part": texts("a||o|or| |,|aa|A|é|😀|i|ss|ab |."),
    "digits": texts(NUMERALS),
    "moment": texts(MOMENTS),
    "duration": texts(INTERVALS),
    "url": texts(URLS),
    "json": texts(f"{JSON}|{BAD_JSON}"),
    "xml": texts(XML),
    "csv": texts('a,1.5||,|a|a,1,extra|"a,b",2|"a""b",-0| a , 1 |"a\\"b",NaN|"",Inf|a"b,x|"open,1|\\N,1e3|é😀,1d'),
    "coded": texts("aGk=|aGk|aGVsbA|aGVsbA=|aGVsbA==|a||aG k=|aGk=\n|aGk=aGk=|=|-_-_|6869|686|NBUQ====|nbuq|é"),
    "regex": texts("([a-z]+)||.|\\s*|(a)(b)?|^|$|\\b|(?i)É|,|\\p{L}|(|(\\d)"),
    "wildcards": texts("%o%|%|_||a|A%|__|%\\%%|50\\%\\_off|_x_|%\\|\\a|%line__|É|%ς"),
    "path": texts("$.x|$|$.y|$[0]|$[*]|$.x[*]|$.x[0]|$['x']|$.x.x[1]|$.x[*].y|$[*].x|$.*|x||$[1][0]|$.😀"),
    "zone": texts("Europe/Oslo|UTC|America/New_York|Asia/Kolkata|+05:30|-8|GMT+1|PST|EST|Z|utc|Nowhere||+1:00"),
    "abbreviation": texts("UTC|GMT|Z|PST|EDT|CET|CEST|JST|AEST|SGT|BRT|ART|GST|ICT|MSK|GMT+02:00|+01:00|Asia/Tokyo|x"),
    "unit": texts("YEAR|yy|quarter|MM|mon|week|DAY|dd|hour|MINUTE|second|millisecond|MICROSECOND| day|"),
    "weekday": texts("MON|tu|Sunday| Monday |thu|x|"),
    "charset": texts("UTF-8|utf-16|UTF-16BE|UTF-16LE|UTF-32|ISO-8859-1|us-ascii|utf8|x"),
    "o": made("BINARY", "unhex", f"'616263'|''|'00'|'ff'|'80'|'206120'|'3132'|'c3a9'|'feff0061'|'{'e9' * 60}'"),
    "dt": parsed("DATE", DATES),
    "ts": parsed("TIMESTAMP", " ".join(f"{instant}Z" for instant in INSTANTS.split())),
    "ntz": parsed("TIMESTAMP_NTZ", INSTANTS),
    "tm": parsed("TIME", "05:06:07.089 00:00:00 23:59:59.999999 12:00:00 00:00:00.000001 13:30:59.5"),
    "ym": parsed("INTERVAL YEAR TO MONTH", "1-2 0-0 0-1 -0-1 1-0 -100-11 178956970-7 -178956970-8"),
    "span": texts(
        "1 2:3:4.5|0 0:0:0|1 0:0:0|-1 0:0:0|0 1:0:0|0 0:0:0.000001|-0 0:0:0.5|400 23:59:59|106751991 4:0:54.775807",
        sql_type="INTERVAL DAY TO SECOND",
    ),
    "cal": texts("1 month 2 days 3 hours|0 days|1 day|24 hours|-13 months|-1.5 seconds", read="CAST({} AS INTERVAL)"),
    "a": made("ARRAY<INT>", "array", "1, 2, 3||NULL|2|3, NULL, 1, 3, NULL|5, 3, 2, 1, 0|2147483647, 1|0, -1, -1"),
    "ds": made(
        "ARRAY<DOUBLE>", "array", "'1', '0.25'||'-0.0'|'0.0', '-0.0'|'NaN', NULL, 'NaN', 'Inf'|'-0.0', '1', '0'"
    ),
    "floats": made("ARRAY<FLOAT>", "array", "1, 2||0, 0|-0.1, 0.3|1, NULL|'NaN', '1'|3e38, 3e38|1, 2, 3"),
    "ss": made("ARRAY<STRING>", "array", "'a', 'or'||''|NULL|'b', NULL, 'A', 'a', 'b'|'😀', 'ｚ', 'é'|'12', 'x,\"y'"),
    "aa": made(
        "ARRAY<ARRAY<INT>>", "array", "array(2), array(1, 2, 3)||array()|NULL, array(2)|array(NULL), array(NULL)"
    ),
    "sts": made(
        "ARRAY<STRUCT<x: BIGINT, y: STRING>>", "array", "(1, 'a')||NULL|(2, NULL), (1, 'a'), (2, NULL)|(NULL, '')"
    ),
    "m": made("MAP<STRING, BIGINT>", "map", "'a', 1, 'b', 2||'a', NULL|'b', 0, 'A', -1, '', 3|'c', 1, 'é', 2|'1', 1"),
    "md": made("MAP<DOUBLE, STRING>", "map", "1, 'a'||'-0.0', 'z'|'NaN', NULL, '0', '1'"),
    "st": made("STRUCT<x: BIGINT, y: STRING>", "struct", "1, 'a'|NULL, NULL|1, NULL|NULL, ''|-1, ' é,\"<\\n'|2, '12'"),
    "v": texts(JSON, read="parse_json({})"),
}


def stored_names(name):
    return [name, *(f"{name}_{k}" for k in range(2, SIBLINGS + 1))]


COLUMNS = {column: name for name in DOMAINS for column in stored_names(name)}


@cache
def positions(column):
    """For each row, the position of its value among the literals. One beyond them stands for null."""
    name = COLUMNS[column]
    order = sorted(range(ROWS), key=lambda row: zlib.crc32(f"{zlib.crc32(f'{column} {row}'.encode())}".encode()))
    own = [row % (len(DOMAINS[name].literals) + 1) for row in order]
    return own if column == name else positions(name)[:EQUAL_ROWS] + own[EQUAL_ROWS:]


def literal(column, row):
    return [*DOMAINS[COLUMNS[column]].literals, "NULL"][positions(column)[row]]


def edges():
    """The query. It requires ANSI mode."""

    def values(column, domain):
        choices = ", ".join(f"CAST({text} AS {domain.stored_type})" for text in domain.literals)
        letters = "".join(chr(0x100 + position) for position in positions(column))
        return f"get(array({choices}), ascii(substr('{letters}', int(id) + 1, 1)) - 256) AS {column}"

    return (
        f"SELECT id, {', '.join(values(c, DOMAINS[name]) for c, name in COLUMNS.items())} FROM range(0, {ROWS}, 1, 1)"
    )


def without_nulls(columns):
    """A subquery with these columns, of which the analyzer knows that they hold no null at any depth."""

    def value(domain):
        text, sql_type = domain.literals[0], domain.stored_type
        if sql_type.startswith("INTERVAL"):
            return sql_type.replace(" ", f" {text} ", 1)
        if sql_type.startswith(("DATE", "TIME")):
            return f"{sql_type} {text}"
        return NOT_NULL.get(sql_type) or f"CAST({text.strip(chr(39))} AS {sql_type})"

    return f"(SELECT {', '.join(['id', *(f'{value(DOMAINS[COLUMNS[c]])} AS {c}' for c in columns)])} FROM range(1))"


NOT_NULL = {
    "STRING": "'1'",
    "BINARY": "X'31'",
    "ARRAY<INT>": "array(1)",
    "ARRAY<DOUBLE>": "array(1D)",
    "ARRAY<FLOAT>": "array(1F)",
    "ARRAY<STRING>": "array('1')",
    "ARRAY<ARRAY<INT>>": "array(array(1))",
    "ARRAY<STRUCT<x: BIGINT, y: STRING>>": "array(struct(1L x, '1' y))",
    "MAP<STRING, BIGINT>": "map('1', 1L)",
    "MAP<DOUBLE, STRING>": "map(1D, '1')",
    "STRUCT<x: BIGINT, y: STRING>": "struct(1L x, '1' y)",
}
