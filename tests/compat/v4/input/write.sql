-- Changes to the stored objects, in order and in the form of read.sql. A later line, in a new process, reads the result.
INSERT INTO types SELECT * FROM types WHERE bo
SELECT * FROM types ORDER BY i
INSERT INTO sales.customers (id, name) VALUES (5, 'Di')
ALTER TABLE sales.customers ADD COLUMN note STRING DEFAULT 'none'
SELECT * FROM sales.customers ORDER BY id
INSERT INTO sales.orders VALUES (7, 5, 3.00, 'a/b=c:d%e#f', DATE '2024-01-01'), (8, 5, 4.00, NULL, DATE '2024-01-02'), (9, 5, 5.00, 'west', NULL)
INSERT OVERWRITE sales.orders PARTITION (region = 'north', day = '2024-01-01') VALUES (10, 1, 6.00)
ALTER TABLE sales.orders DROP PARTITION (region = 'north', day = '2024-01-02')
SELECT * FROM sales.orders ORDER BY id
SHOW PARTITIONS sales.orders
SELECT * FROM totals ORDER BY 1
INSERT INTO sales.hive_style PARTITION (year = 2023) VALUES (4, 'added')
ALTER TABLE sales.hive_style ADD COLUMN extra INT
SELECT * FROM sales.evolving ORDER BY 1

-- New rows go to the buckets of the old rows with the same key.
INSERT INTO sales.bucketed SELECT id, name, -score FROM sales.bucketed
SELECT id, score, regexp_extract(input_file_name(), '_([0-9]{5})[.]', 1) FROM sales.bucketed ORDER BY id, score

INSERT INTO in_csv VALUES (4, 'c|d')
SELECT * FROM in_csv ORDER BY id
INSERT OVERWRITE in_json VALUES (3, array('z'), DATE '2025-05-06')
SELECT * FROM in_json ORDER BY id
CREATE TABLE folded.more AS SELECT 'x' AS s
DESCRIBE folded.more
CREATE TABLE elsewhere.more AS SELECT 2 AS id
SELECT * FROM parquet.`/proc/self/cwd/external/elsewhere/more`

-- An entry that is written again keeps its statistics.
ALTER TABLE sales.measured SET TBLPROPERTIES (rewritten = 'yes')
DESCRIBE EXTENDED sales.measured square
SET spark.sql.statistics.histogram.enabled = true; SET spark.sql.statistics.histogram.numBins = 2; ANALYZE TABLE sales.measured COMPUTE STATISTICS FOR COLUMNS id
DESCRIBE EXTENDED sales.measured id

-- A later write neither repeats a completed commit nor publishes a staged one.
INSERT INTO crashed.appended VALUES (100, 3)
SELECT * FROM crashed.appended ORDER BY id
INSERT INTO crashed.overwritten VALUES (100)
SELECT * FROM crashed.overwritten ORDER BY id
INSERT INTO crashed.staged VALUES (100, 1)
SELECT * FROM crashed.staged ORDER BY id
CREATE TABLE crashed.dropped AS SELECT 100 AS id
SELECT * FROM crashed.dropped

-- Entries are found under their old file names: what is replaced or dropped does not come back.
CREATE OR REPLACE FUNCTION sales.lenient_int(s STRING) RETURNS INT RETURN length(s)
SELECT sales.lenient_int('four')
DROP FUNCTION sales.squares
SHOW USER FUNCTIONS IN sales
ALTER VIEW sales.bound AS SELECT 42 AS id
SELECT * FROM sales.bound
ALTER TABLE in_text RENAME TO moved_text
SELECT * FROM moved_text
DROP TABLE outside
SELECT * FROM inferred
DROP VIEW unstored_types
SHOW TABLES IN default
DROP DATABASE folded CASCADE
SHOW DATABASES

-- A Hive-format table keeps the partitions that an overwrite does not write.
INSERT OVERWRITE sales.hive_style VALUES (5, 'five', 6, 2030)
SELECT * FROM sales.hive_style ORDER BY 1
INSERT INTO sales.located VALUES (6, 1), (7, 4)
SELECT * FROM sales.located ORDER BY id

MERGE INTO lake.in_delta t USING range(4, 6) s ON t.id = s.id WHEN MATCHED AND s.id = 4 THEN DELETE WHEN MATCHED THEN UPDATE SET text = 'merged'
SELECT * FROM lake.in_delta ORDER BY id
MERGE INTO lake.in_iceberg t USING range(4, 6) s ON t.id = s.id WHEN MATCHED AND s.id = 4 THEN DELETE WHEN MATCHED THEN UPDATE SET text = 'merged'
SELECT * FROM lake.in_iceberg ORDER BY id
