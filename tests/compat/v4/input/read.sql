-- Each line runs in a process of its own. A line that must fail ends in "-- fails"; its error class is compared.

-- Databases
SHOW DATABASES
DESCRIBE DATABASE EXTENDED default
SHOW TABLES IN default
DESCRIBE DATABASE EXTENDED sales
SHOW TABLES IN sales
DESCRIBE DATABASE EXTENDED elsewhere
SHOW TABLES IN elsewhere
DESCRIBE DATABASE EXTENDED folded
SHOW TABLES IN folded
DESCRIBE DATABASE EXTENDED crashed
SHOW TABLES IN crashed
SHOW VIEWS IN sales

-- Tables and views
DESCRIBE EXTENDED types AS JSON
SELECT * FROM types ORDER BY i
DESCRIBE EXTENDED sales.customers AS JSON
SELECT * FROM sales.customers ORDER BY 1
DESCRIBE EXTENDED sales.orders AS JSON
SELECT * FROM sales.orders ORDER BY 1
DESCRIBE EXTENDED sales.hive_style AS JSON
SELECT * FROM sales.hive_style ORDER BY 1
DESCRIBE EXTENDED sales.selected AS JSON
SELECT * FROM sales.selected ORDER BY 1
DESCRIBE EXTENDED sales.bucketed AS JSON
SELECT * FROM sales.bucketed ORDER BY 1
DESCRIBE EXTENDED sales.clustered AS JSON
SELECT * FROM sales.clustered ORDER BY 1
DESCRIBE EXTENDED sales.measured AS JSON
SELECT count(*), sum(id), sum(square), sum(length(word)), max(day), count_if(even), sum(not_analyzed) FROM sales.measured
DESCRIBE EXTENDED in_csv AS JSON
SELECT * FROM in_csv ORDER BY 1
DESCRIBE EXTENDED in_json AS JSON
SELECT * FROM in_json ORDER BY 1
DESCRIBE EXTENDED in_xml AS JSON
SELECT * FROM in_xml ORDER BY 1
DESCRIBE EXTENDED in_avro AS JSON
SELECT * FROM in_avro ORDER BY 1
DESCRIBE EXTENDED in_text AS JSON
SELECT * FROM in_text ORDER BY 1
DESCRIBE EXTENDED outside AS JSON
SELECT * FROM outside ORDER BY 1
DESCRIBE EXTENDED inferred AS JSON
SELECT * FROM inferred ORDER BY 1
DESCRIBE EXTENDED elsewhere.renamed AS JSON
SELECT * FROM elsewhere.renamed ORDER BY 1
DESCRIBE EXTENDED no_rows AS JSON
SELECT * FROM no_rows ORDER BY 1
DESCRIBE EXTENDED folded.words AS JSON
SELECT * FROM folded.words ORDER BY length(padded)
DESCRIBE EXTENDED own_collation AS JSON
SELECT * FROM own_collation ORDER BY ascii(s)
DESCRIBE EXTENDED unstored_types AS JSON
SELECT nothing, span, clock, st_srid(plane), hex(st_asbinary(globe)), no_null_elements, no_null_fields FROM unstored_types
DESCRIBE EXTENDED totals AS JSON
SELECT * FROM totals ORDER BY 1
DESCRIBE EXTENDED sales.top_total AS JSON
SELECT * FROM sales.top_total ORDER BY 1
DESCRIBE EXTENDED sales.bound AS JSON
SELECT * FROM sales.bound ORDER BY 1
DESCRIBE EXTENDED sales.retyped AS JSON
SELECT * FROM sales.retyped ORDER BY 1
DESCRIBE EXTENDED sales.evolving AS JSON
SELECT * FROM sales.evolving ORDER BY 1
DESCRIBE EXTENDED sales.folding AS JSON
SELECT * FROM sales.folding ORDER BY 1
DESCRIBE EXTENDED sales.lenient AS JSON
SELECT * FROM sales.lenient ORDER BY 1
DESCRIBE collations
DESCRIBE EXTENDED sales.figures AS JSON
SELECT region, measure(revenue), measure(buyers) FROM sales.figures GROUP BY region ORDER BY region
SELECT count(DISTINCT inherited), count(DISTINCT accents), count(DISTINCT padded) FROM folded.words
SELECT count(DISTINCT s) FROM own_collation

-- Partitions and buckets
SHOW PARTITIONS sales.orders
SHOW PARTITIONS sales.hive_style
SELECT id FROM sales.orders WHERE region = 'a/b=c:d%e#f'
SELECT id FROM sales.orders WHERE region IS NULL OR day IS NULL ORDER BY id
DESCRIBE EXTENDED sales.selected PARTITION (parity = 1) AS JSON
SELECT score FROM sales.bucketed WHERE id = 7 AND name = 'n1'
SELECT id, regexp_extract(input_file_name(), '_([0-9]{5})[.]', 1) FROM sales.bucketed ORDER BY id

-- Statistics
DESCRIBE EXTENDED sales.measured
DESCRIBE EXTENDED sales.orders PARTITION (region = 'north', day = '2024-01-01') AS JSON
DESCRIBE EXTENDED sales.orders PARTITION (region = 'north', day = '2024-01-02') AS JSON
DESCRIBE EXTENDED sales.measured id
DESCRIBE EXTENDED sales.measured square
DESCRIBE EXTENDED sales.measured word
DESCRIBE EXTENDED sales.measured day
DESCRIBE EXTENDED sales.measured even
DESCRIBE EXTENDED sales.measured not_analyzed

-- Functions
SHOW USER FUNCTIONS IN sales
DESCRIBE FUNCTION EXTENDED sales.with_tax
DESCRIBE FUNCTION EXTENDED order_count
DESCRIBE FUNCTION EXTENDED sales.orders_over
DESCRIBE FUNCTION EXTENDED sales.squares
DESCRIBE FUNCTION EXTENDED sales.lenient_int
SELECT sales.with_tax(8), sales.with_tax(8, rate => 0.5), order_count(1), sales.lenient_int('x')
SELECT order_id, total FROM sales.orders_over(10) ORDER BY 1
SELECT id, square FROM sales.squares(3) ORDER BY 1

-- Interrupted statements
SELECT * FROM crashed.appended ORDER BY id
SELECT * FROM crashed.overwritten ORDER BY id
SELECT * FROM crashed.staged ORDER BY id
SELECT * FROM crashed.dropped -- fails

-- Settings that the registry does not list, so that only their effect shows them. write.sql sets the fourth.
SET spark.sql.view.maxNestedViewDepth = 1; SELECT * FROM sales.top_total -- fails
SET spark.sql.lateralColumnAlias.enableImplicitResolution = false; SELECT 1 AS a, a + 1 -- fails
SET spark.sql.defaultColumn.useNullsForMissingDefaultValues = false; INSERT INTO in_csv (id) VALUES (9) -- fails

SELECT * FROM sales.located ORDER BY id
SHOW PARTITIONS sales.located

SELECT * FROM lake.in_delta ORDER BY id
SELECT * FROM lake.in_delta VERSION AS OF 0 ORDER BY id
SELECT id, text, _change_type FROM table_changes('lake.in_delta', 3) ORDER BY 3
SELECT * FROM lake.in_iceberg ORDER BY id
SELECT * FROM lake.in_iceberg VERSION AS OF 'original' ORDER BY id
SELECT * FROM lake.in_orc ORDER BY id
SELECT count(*), count_if(kll_sketch_get_n_bigint(sketch) = n) FROM lake.sketches
