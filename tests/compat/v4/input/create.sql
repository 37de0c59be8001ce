-- Fills the warehouse, in one session. Every member of a stored schema, table, view and function is set at least once.

-- Databases
ALTER DATABASE default SET DBPROPERTIES (altered = 'yes');
CREATE DATABASE sales COMMENT 'Orders and customers' WITH DBPROPERTIES (team = 'finance', tier = '1');
CREATE DATABASE elsewhere LOCATION '/proc/self/cwd/external/elsewhere';
CREATE DATABASE folded DEFAULT COLLATION UTF8_LCASE;
CREATE DATABASE crashed COMMENT 'Tables whose writer was killed';

-- Types, which the catalog stores by number. Those that no file holds are in the view `unstored_types`.
CREATE TABLE types (
    bo BOOLEAN, ti TINYINT, sm SMALLINT, i INT, bi BIGINT, f FLOAT, d DOUBLE, small DECIMAL(9, 2), large DECIMAL(38, 10),
    s STRING, c CHAR(4), vc VARCHAR(200), bin BINARY, day DATE, ts TIMESTAMP, ntz TIMESTAMP_NTZ,
    ym INTERVAL YEAR TO MONTH, m INTERVAL MONTH, ds INTERVAL DAY TO SECOND, hm INTERVAL HOUR TO MINUTE,
    a ARRAY<INT>, mp MAP<STRING, ARRAY<DOUBLE>>,
    st STRUCT<id: INT COMMENT 'a nested comment', `odd name`: ARRAY<STRUCT<x: STRING COLLATE UTF8_LCASE>>>,
    v VARIANT);
INSERT INTO types SELECT
    true, -128, 32767, -2147483648, 9223372036854775807, 1.5, -2.25E300, 1234567.89, 1234567890123456789012345678.0123456789,
    'grüße, 世界', 'ab', 'variable', X'414243', DATE '1500-02-28', TIMESTAMP '2024-02-29 23:59:59.999999',
    TIMESTAMP_NTZ '1969-12-31 00:00:00.000001', INTERVAL '1-2' YEAR TO MONTH, INTERVAL '-5' MONTH,
    INTERVAL '3 04:05:06.789' DAY TO SECOND, INTERVAL '7:08' HOUR TO MINUTE, array(1, NULL, 3), map('k', array(0.5D)),
    named_struct('id', 7, 'odd name', array(named_struct('x', 'Deep'))), parse_json('{"a": [1, "two", null]}');
INSERT INTO types (i) VALUES (0);
CREATE VIEW unstored_types AS SELECT
    NULL AS nothing, make_interval(1, 2, 3, 4) AS span, CAST(TIME '12:34:56.789' AS TIME(3)) AS clock,
    st_geomfromwkb(X'0101000000000000000000F03F0000000000000040', 3857) AS plane,
    st_geogfromwkb(X'0101000000000000000000F03F0000000000000040') AS globe,
    array(1) AS no_null_elements, named_struct('x', 1) AS no_null_fields;

-- Comments, properties, defaults, and a column that the older file lacks
CREATE TABLE sales.customers (
    id INT COMMENT 'the key', name STRING COMMENT 'it''s "quoted"', country STRING DEFAULT 'NZ', credit DECIMAL(7, 2) DEFAULT 10 * 5)
    COMMENT 'Who buys' TBLPROPERTIES ('owner.team' = 'finance', empty = '', 'ünïcode' = '✓');
INSERT INTO sales.customers VALUES (1, 'Ada', 'GB', 12.5), (2, 'Bo', DEFAULT, DEFAULT), (3, NULL, NULL, NULL);
ALTER TABLE sales.customers ADD COLUMN level INT DEFAULT 7;
ALTER TABLE sales.customers ALTER COLUMN level SET DEFAULT 1;
INSERT INTO sales.customers (id, name) VALUES (4, 'Cy');

-- Partitions: null, escaped and typed values, one without files, and statistics of two
CREATE TABLE sales.orders (id INT, customer INT, amount DECIMAL(9, 2)) PARTITIONED BY (region STRING, day DATE);
INSERT INTO sales.orders VALUES
    (1, 1, 10.50, 'north', DATE '2024-01-01'), (2, 2, 20.25, 'north', DATE '2024-01-01'), (3, 1, 5.00, 'north', DATE '2024-01-02'),
    (4, 3, 7.75, 'a/b=c:d%e#f', DATE '2024-01-01'), (5, 4, 1.00, NULL, DATE '2024-01-02'), (6, 2, 99.99, 'south', NULL);
ALTER TABLE sales.orders ADD PARTITION (region = 'empty', day = '2024-01-03');
ANALYZE TABLE sales.orders PARTITION (region = 'north', day = '2024-01-01') COMPUTE STATISTICS;
ANALYZE TABLE sales.orders PARTITION (region = 'north', day = '2024-01-02') COMPUTE STATISTICS NOSCAN;
CREATE TABLE sales.hive_style (id INT, note STRING) PARTITIONED BY (year INT) STORED AS PARQUET;
INSERT INTO sales.hive_style PARTITION (year = 2023) VALUES (1, 'old');
INSERT INTO sales.hive_style PARTITION (year) VALUES (2, 'new', 2024), (3, 'undated', NULL);
CREATE TABLE sales.selected PARTITIONED BY (parity) AS SELECT id, id % 2 AS parity FROM range(6);

-- Buckets and clustering
CREATE TABLE sales.bucketed (id INT, name STRING, score INT) CLUSTERED BY (id, name) SORTED BY (score) INTO 4 BUCKETS;
INSERT INTO sales.bucketed SELECT id, concat('n', id % 3), 100 - id FROM range(12);
CREATE TABLE sales.clustered (id INT, place STRUCT<x: INT, y: INT>) CLUSTER BY (id, place.x);
INSERT INTO sales.clustered VALUES (1, named_struct('x', 2, 'y', 3));

-- Statistics of a table and its columns, with histograms
CREATE TABLE sales.measured AS SELECT
    CAST(id AS INT) AS id, IF(id % 10 = 0, NULL, id * id / 4) AS square, repeat('x', CAST(id % 7 AS INT)) AS word,
    date_add(DATE '2024-01-01', CAST(id % 30 AS INT)) AS day, id % 2 = 0 AS even, id AS not_analyzed FROM range(200);
SET spark.sql.statistics.histogram.enabled = true;
SET spark.sql.statistics.histogram.numBins = 4;
ANALYZE TABLE sales.measured COMPUTE STATISTICS FOR COLUMNS id, square, word, day, even;
RESET spark.sql.statistics.histogram.enabled;
RESET spark.sql.statistics.histogram.numBins;

-- Other formats and their options, external tables, a renamed table, an empty one
CREATE TABLE in_csv (id INT, text STRING) USING csv OPTIONS (sep '|', header 'true', nullValue 'none');
INSERT INTO in_csv VALUES (1, 'a|b'), (2, NULL), (3, 'say "hi"');
CREATE TABLE in_json (id INT, tags ARRAY<STRING>, day DATE) USING json OPTIONS (dateFormat 'dd.MM.yyyy', compression 'gzip');
INSERT INTO in_json VALUES (1, array('x', 'y'), DATE '2024-03-04'), (2, NULL, NULL);
CREATE TABLE in_xml (id INT, text STRING) USING xml OPTIONS (rowTag 'item');
INSERT INTO in_xml VALUES (1, 'a < b');
CREATE TABLE in_avro (id INT, text STRING) USING avro;
INSERT INTO in_avro VALUES (1, 'avro');
CREATE TABLE in_text (value STRING) STORED AS TEXTFILE;
INSERT INTO in_text VALUES ('a line');
CREATE TABLE outside (id INT, text STRING) USING parquet OPTIONS (compression 'zstd') LOCATION '/proc/self/cwd/external/outside';
INSERT INTO outside VALUES (1, 'external');
CREATE TABLE inferred USING parquet LOCATION '/proc/self/cwd/external/outside';
CREATE TABLE elsewhere.first_name AS SELECT 1 AS id;
ALTER TABLE elsewhere.first_name RENAME TO elsewhere.renamed;
CREATE TABLE no_rows (id INT);

-- Collations, which the catalog stores by number. The table `collations` has a column for every base collation.
CREATE TABLE folded.words (inherited STRING, accents STRING COLLATE de_CI_AI, padded STRING COLLATE UTF8_BINARY_RTRIM);
INSERT INTO folded.words VALUES ('Word', 'Äpfel', 'x  '), ('WORD', 'apfel', 'x');
CREATE TABLE own_collation (s STRING) DEFAULT COLLATION UNICODE_CI;
INSERT INTO own_collation VALUES ('a'), ('A');
CREATE TABLE collations (
    c0 STRING COLLATE UTF8_BINARY, c1 STRING COLLATE UTF8_LCASE, c2 STRING COLLATE UNICODE, c3 STRING COLLATE af,
    c4 STRING COLLATE am, c5 STRING COLLATE ar, c6 STRING COLLATE ar_SAU, c7 STRING COLLATE as, c8 STRING COLLATE az,
    c9 STRING COLLATE be, c10 STRING COLLATE bg, c11 STRING COLLATE bn, c12 STRING COLLATE bo, c13 STRING COLLATE br,
    c14 STRING COLLATE bs, c15 STRING COLLATE bs_Cyrl, c16 STRING COLLATE ca, c17 STRING COLLATE ceb,
    c18 STRING COLLATE chr, c19 STRING COLLATE cs, c20 STRING COLLATE cy, c21 STRING COLLATE da, c22 STRING COLLATE de,
    c23 STRING COLLATE de_AUT, c24 STRING COLLATE dsb, c25 STRING COLLATE dz, c26 STRING COLLATE ee,
    c27 STRING COLLATE el, c28 STRING COLLATE en, c29 STRING COLLATE en_USA, c30 STRING COLLATE eo,
    c31 STRING COLLATE es, c32 STRING COLLATE et, c33 STRING COLLATE fa, c34 STRING COLLATE fa_AFG,
    c35 STRING COLLATE ff, c36 STRING COLLATE ff_Adlm, c37 STRING COLLATE fi, c38 STRING COLLATE fil,
    c39 STRING COLLATE fo, c40 STRING COLLATE fr, c41 STRING COLLATE fr_CAN, c42 STRING COLLATE fy,
    c43 STRING COLLATE ga, c44 STRING COLLATE gl, c45 STRING COLLATE gu, c46 STRING COLLATE ha, c47 STRING COLLATE haw,
    c48 STRING COLLATE he, c49 STRING COLLATE he_ISR, c50 STRING COLLATE hi, c51 STRING COLLATE hr,
    c52 STRING COLLATE hsb, c53 STRING COLLATE hu, c54 STRING COLLATE hy, c55 STRING COLLATE id,
    c56 STRING COLLATE id_IDN, c57 STRING COLLATE ig, c58 STRING COLLATE is, c59 STRING COLLATE it,
    c60 STRING COLLATE ja, c61 STRING COLLATE ka, c62 STRING COLLATE kk, c63 STRING COLLATE kl, c64 STRING COLLATE km,
    c65 STRING COLLATE kn, c66 STRING COLLATE ko, c67 STRING COLLATE kok, c68 STRING COLLATE ku, c69 STRING COLLATE ky,
    c70 STRING COLLATE lb, c71 STRING COLLATE lkt, c72 STRING COLLATE ln, c73 STRING COLLATE lo, c74 STRING COLLATE lt,
    c75 STRING COLLATE lv, c76 STRING COLLATE mk, c77 STRING COLLATE ml, c78 STRING COLLATE mn, c79 STRING COLLATE mr,
    c80 STRING COLLATE ms, c81 STRING COLLATE mt, c82 STRING COLLATE my, c83 STRING COLLATE nb,
    c84 STRING COLLATE nb_NOR, c85 STRING COLLATE ne, c86 STRING COLLATE nl, c87 STRING COLLATE nn,
    c88 STRING COLLATE no, c89 STRING COLLATE om, c90 STRING COLLATE or, c91 STRING COLLATE pa,
    c92 STRING COLLATE pa_Guru, c93 STRING COLLATE pa_Guru_IND, c94 STRING COLLATE pl, c95 STRING COLLATE ps,
    c96 STRING COLLATE pt, c97 STRING COLLATE ro, c98 STRING COLLATE ru, c99 STRING COLLATE sa, c100 STRING COLLATE se,
    c101 STRING COLLATE si, c102 STRING COLLATE sk, c103 STRING COLLATE sl, c104 STRING COLLATE smn,
    c105 STRING COLLATE sq, c106 STRING COLLATE sr, c107 STRING COLLATE sr_Cyrl, c108 STRING COLLATE sr_Cyrl_BIH,
    c109 STRING COLLATE sr_Cyrl_MNE, c110 STRING COLLATE sr_Cyrl_SRB, c111 STRING COLLATE sr_Latn,
    c112 STRING COLLATE sr_Latn_BIH, c113 STRING COLLATE sr_Latn_SRB, c114 STRING COLLATE sv, c115 STRING COLLATE sw,
    c116 STRING COLLATE ta, c117 STRING COLLATE te, c118 STRING COLLATE th, c119 STRING COLLATE tk,
    c120 STRING COLLATE to, c121 STRING COLLATE tr, c122 STRING COLLATE ug, c123 STRING COLLATE uk,
    c124 STRING COLLATE ur, c125 STRING COLLATE uz, c126 STRING COLLATE vi, c127 STRING COLLATE wae,
    c128 STRING COLLATE wo, c129 STRING COLLATE xh, c130 STRING COLLATE yi, c131 STRING COLLATE yo,
    c132 STRING COLLATE zh, c133 STRING COLLATE zh_Hans, c134 STRING COLLATE zh_Hans_CHN,
    c135 STRING COLLATE zh_Hans_SGP, c136 STRING COLLATE zh_Hant, c137 STRING COLLATE zh_Hant_HKG,
    c138 STRING COLLATE zh_Hant_MAC, c139 STRING COLLATE zh_Hant_TWN, c140 STRING COLLATE zu);

-- Functions and views resolve names in the database, and run with the settings, of the session that created them.
USE sales;
CREATE FUNCTION with_tax(amount DECIMAL(9, 2) COMMENT 'before tax', rate DOUBLE DEFAULT 0.25 COMMENT 'a fraction')
    RETURNS DOUBLE COMMENT 'Adds tax' RETURN amount * (1 + rate);
CREATE FUNCTION default.order_count(who INT) RETURNS BIGINT RETURN SELECT count(*) FROM orders WHERE customer = who;
CREATE FUNCTION orders_over(least DECIMAL(9, 2)) RETURNS TABLE (order_id INT COMMENT 'the order', total DECIMAL(9, 2))
    COMMENT 'Large orders' RETURN SELECT id, amount FROM orders WHERE amount > least;
CREATE FUNCTION squares(n INT) RETURNS TABLE RETURN SELECT id, id * id AS square FROM range(10) WHERE id < n;
CREATE VIEW default.totals (who COMMENT 'the customer', spent) COMMENT 'Sums by customer' TBLPROPERTIES (audited = 'yes') AS
    SELECT c.name, sum(with_tax(o.amount)) AS s FROM customers c JOIN orders o ON o.customer = c.id GROUP BY c.name;
CREATE VIEW top_total AS SELECT max(spent) AS most FROM default.totals;
CREATE VIEW bound WITH SCHEMA BINDING AS SELECT id FROM hive_style;
CREATE VIEW retyped WITH SCHEMA TYPE EVOLUTION AS SELECT id FROM hive_style;
CREATE VIEW evolving WITH SCHEMA EVOLUTION AS SELECT * FROM hive_style;
CREATE VIEW folding DEFAULT COLLATION UTF8_LCASE AS SELECT 'a' = 'A' AS same;
CREATE VIEW figures (region COMMENT 'where', revenue, buyers) COMMENT 'A metric view' WITH METRICS LANGUAGE YAML AS $$
version: "0.1"
source: orders
filter: amount > 2
dimensions:
  - {name: region, expr: region}
measures:
  - {name: revenue, expr: sum(amount)}
  - {name: buyers, expr: count(DISTINCT customer)}
$$;
SET spark.sql.ansi.enabled = false;
CREATE VIEW lenient AS SELECT CAST('x' AS INT) AS number;
CREATE FUNCTION lenient_int(s STRING) RETURNS INT RETURN CAST(s AS INT);

-- The tables of interrupted.txt
CREATE TABLE crashed.appended (id BIGINT) PARTITIONED BY (p BIGINT);
INSERT INTO crashed.appended VALUES (-1, 0);
ALTER TABLE crashed.appended ADD PARTITION (p = 1) PARTITION (p = 2) PARTITION (p = 3);
CREATE TABLE crashed.overwritten (id BIGINT) CLUSTERED BY (id) INTO 3 BUCKETS;
INSERT INTO crashed.overwritten VALUES (-1);
CREATE TABLE crashed.staged (id BIGINT) PARTITIONED BY (p BIGINT);
INSERT INTO crashed.staged VALUES (-1, 0);
ALTER TABLE crashed.staged ADD PARTITION (p = 1);
CREATE TABLE crashed.dropped AS SELECT -1 AS id;

-- Version 2: partition lists with locations.
CREATE TABLE sales.located (id INT, p INT) USING parquet PARTITIONED BY (p) LOCATION '/proc/self/cwd/external/located';
ALTER TABLE sales.located ADD PARTITION (p = 1) LOCATION '/proc/self/cwd/external/far' PARTITION (p = 5);
INSERT INTO sales.located VALUES (1, 1), (2, 2), (3, 3);
ALTER TABLE sales.located PARTITION (p = 2) RENAME TO PARTITION (p = 4);
ALTER TABLE sales.located DROP PARTITION (p = 3);

-- Version 3: Delta and Iceberg tables with a history, deleted rows and a changed schema.
CREATE DATABASE lake;
CREATE TABLE lake.in_delta USING delta PARTITIONED BY (p)
TBLPROPERTIES ('delta.enableDeletionVectors' = 'true', 'delta.enableChangeDataFeed' = 'true',
               'delta.columnMapping.mode' = 'name', 'delta.checkpointInterval' = '2')
AS SELECT id, 'a long text of row ' || id AS s, array(struct(id AS x)) AS a, id % 2 AS p FROM range(8);
DELETE FROM lake.in_delta WHERE id = 2;
ALTER TABLE lake.in_delta RENAME COLUMN s TO text;
UPDATE lake.in_delta SET text = 'changed' WHERE id = 3;
CREATE TABLE lake.in_iceberg USING iceberg PARTITIONED BY (bucket(2, id))
TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')
AS SELECT id, 'a long text of row ' || id AS s, array(struct(id AS x)) AS a FROM range(8);
ALTER TABLE lake.in_iceberg CREATE TAG original;
DELETE FROM lake.in_iceberg WHERE id = 2;
ALTER TABLE lake.in_iceberg RENAME COLUMN s TO text;
UPDATE lake.in_iceberg SET text = 'changed' WHERE id = 3;
CREATE TABLE lake.in_orc USING orc AS SELECT * FROM lake.in_iceberg;
-- Some of these sketches have more items than their capacity.
CREATE TABLE lake.sketches USING parquet
AS SELECT n.id AS n, kll_sketch_agg_bigint(v.id, 8) AS sketch FROM range(1, 120) n JOIN range(120) v ON v.id < n.id GROUP BY 1;
