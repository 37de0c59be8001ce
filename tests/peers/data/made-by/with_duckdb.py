"""Writes the samples duckdb-*.parquet into the folder named."""
import sys
import duckdb

TYPES = """SELECT i::TINYINT AS i8, (i*300)::SMALLINT AS i16, (i*i*99991-150000000)::INT AS i32, CASE WHEN i%7<>3 THEN i*1234567890123 END AS i64,
 (200+i%50)::UTINYINT AS u8, (65000+i)::USMALLINT AS u16, (4294967000+i)::UINTEGER AS u32, (18446744073709551000+i)::UBIGINT AS u64, (i/3)::FLOAT AS f32, i/7 AS f64,
 i%3=0 AS bool, (i*1.25)::DECIMAL(4,1) AS d4, (i*1.25)::DECIMAL(9,2) AS d9, (i*-99999.125)::DECIMAL(18,3) AS d18, (i*i-500)::DECIMAL(38,5) AS d38,
 CASE WHEN i%11<>2 THEN 'a shared beginning, '||i END AS str, (['one','two','a word of more than twelve bytes'])[1+i%3]::ENUM('one','two','a word of more than twelve bytes') AS enum,
 ('b'||i%4)::BLOB AS bin, DATE '1999-12-01'+i::INT*11 AS day, TIMESTAMP '2001-02-03 04:05:06.789012'+INTERVAL 1 DAY*i AS ntz,
 TIMESTAMPTZ '2001-02-03 04:05:06.789012+00'+INTERVAL 1 DAY*i AS ts, TIMESTAMP_MS '2001-02-03 04:05:06.789'+INTERVAL 1 HOUR*i AS ms,
 TIMESTAMP_NS '2001-02-03 04:05:06.789012' AS ns, TIME '01:02:03.000004'+INTERVAL 1 MINUTE*i AS tod, CASE WHEN i%5=1 THEN NULL WHEN i%5=2 THEN [] ELSE [i,NULL,i+1] END AS list,
 [['x'||i],NULL,[]] AS lists, CASE WHEN i%6<>0 THEN MAP {'k'||i: i%3, 'x': NULL} END AS map, {'a': i::INT, 'b': [{'c': 'z'||i, 'd': MAP {i: [i%2=0]}}]} AS struct, [i,i+1,i+2]::INT[3] AS arr
 FROM range(100) t(i)"""
VARIANT = """SELECT i, CASE WHEN i%3=0 THEN {'a':i,'b':'x'||i}::VARIANT WHEN i%3=1 THEN [i,NULL,2]::VARIANT ELSE (i/4)::VARIANT END v FROM range(40) t(i)"""

c = duckdb.connect()
c.execute("SET TimeZone='UTC'; SET threads=1")
for name, rows, options in [("types-v1", TYPES, "COMPRESSION snappy"), ("types-v2", TYPES, "COMPRESSION zstd, PARQUET_VERSION V2"),
                            ("types-v2-brotli", TYPES, "COMPRESSION brotli, PARQUET_VERSION V2, DICTIONARY_SIZE_LIMIT 1"), ("variant", VARIANT, "COMPRESSION snappy")]:
    c.execute(f"COPY ({rows}) TO '{sys.argv[1]}/duckdb-{name}.parquet' (FORMAT parquet, {options})")
