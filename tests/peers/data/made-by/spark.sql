-- Writes the folders spark-types-*, one file each, and what they hold; the second column of the variants' is shredded.
SET TIME ZONE 'UTC';
CREATE TEMPORARY VIEW sample AS
SELECT CAST(id % 5 AS TINYINT) AS i8, CAST(id * 700 - 20000 AS SMALLINT) AS i16, CAST(id * id * 99991 - 150000000 AS INT) AS i32,
  IF(id % 7 = 3, NULL, id * 1234567890123 - 40) AS i64, CAST(id / 3 AS FLOAT) AS f32,
  CASE id WHEN 9 THEN double('NaN') WHEN 10 THEN double('-Infinity') WHEN 11 THEN -0.0D ELSE id / 7 END AS f64, id % 3 = 0 AS bool,
  CAST(id * 1.25 AS DECIMAL(7,2)) AS d7, CAST(id * -99999999.125 AS DECIMAL(16,3)) AS d16, CAST(id * id - 500 AS DECIMAL(38,5)) * 1000000000000 AS d38,
  CASE WHEN id % 11 = 2 THEN NULL WHEN id % 2 = 0 THEN concat('a shared beginning, ', id) ELSE repeat('é', CAST(id % 4 AS INT)) END AS str,
  CAST(concat('b', id % 4) AS BINARY) AS bin, DATE'1999-12-01' + CAST(id * 11 AS INT) AS day,
  TIMESTAMP'2001-02-03 04:05:06.789012Z' + make_dt_interval(CAST(id AS INT)) AS ts,
  TIMESTAMP_NTZ'1960-02-03 04:05:06.789' + make_dt_interval(0, CAST(id AS INT)) AS ntz, make_dt_interval(0, 0, 0, id * 1.5) AS dt,
  make_ym_interval(0, CAST(id AS INT)) AS ym, TIME'01:02:03.000004' AS tod,
  CASE WHEN id % 5 = 1 THEN NULL WHEN id % 5 = 2 THEN ARRAY() ELSE ARRAY(id, NULL, id + 1) END AS list, ARRAY(ARRAY(CAST(id AS STRING)), NULL, ARRAY()) AS lists,
  IF(id % 6 = 0, NULL, MAP(concat('k', id), id % 3, 'x', NULL)) AS map,
  IF(id % 8 = 0, NULL, NAMED_STRUCT('a', CAST(id AS INT), 'b', ARRAY(NAMED_STRUCT('c', concat('z', id), 'd', MAP(id, ARRAY(id % 2 = 0)))))) AS struct
FROM range(0, 60, 1, 1);
INSERT OVERWRITE DIRECTORY 'spark-types-v2-gzip' USING parquet
OPTIONS('parquet.writer.version'='v2', 'compression'='gzip', 'parquet.page.row.count.limit'='20') SELECT * FROM sample;
INSERT OVERWRITE DIRECTORY 'spark-types-v2-plain-zstd' USING parquet
OPTIONS('parquet.writer.version'='v2', 'compression'='zstd', 'parquet.enable.dictionary'='false') SELECT * FROM sample;
INSERT OVERWRITE DIRECTORY 'spark-types-v1-plain' USING parquet
OPTIONS('compression'='none', 'parquet.enable.dictionary'='false', 'parquet.page.row.count.limit'='25', 'parquet.page.write-checksum.enabled'='true') SELECT * FROM sample;
INSERT OVERWRITE DIRECTORY 'spark-types-split-lz4' USING parquet
OPTIONS('compression'='lz4', 'parquet.enable.dictionary'='false', 'parquet.enable.bytestreamsplit'='true', 'parquet.writer.version'='v2') SELECT * FROM sample;
INSERT OVERWRITE DIRECTORY 'spark-types-bloom-lz4raw' USING parquet
OPTIONS('compression'='lz4_raw', 'parquet.bloom.filter.enabled'='true', 'parquet.bloom.filter.max.bytes'='64', 'parquet.block.size'='4000', 'parquet.page.size'='500') SELECT * FROM sample;
SET spark.sql.parquet.outputTimestampType=INT96;
SET spark.sql.parquet.writeLegacyFormat=true;
INSERT OVERWRITE DIRECTORY 'spark-types-legacy-int96' USING parquet OPTIONS('parquet.writer.version'='v2', 'compression'='none') SELECT * FROM sample;
SELECT CAST(struct(*) AS STRING) FROM parquet.`spark-types-v1-plain`;
SET spark.sql.variant.forceShreddingSchemaForTest=a int, b string, c struct<d array<int>, e boolean>, t decimal(9,2);
INSERT OVERWRITE DIRECTORY 'spark-variant' USING parquet SELECT id, IF(id % 9 = 8, NULL, parse_json(CASE WHEN id % 10 = 3 THEN '[1,"x"]' WHEN id % 10 = 5 THEN '7'
ELSE concat('{"a":', id, ',"b":"t', id, '","c":{"d":[', id, ',2],"e":', id % 3 = 0, '},"t":1.5', IF(id % 4 = 0, ',"f":null', ''), '}') END)) AS v FROM range(0, 60, 1, 1);
