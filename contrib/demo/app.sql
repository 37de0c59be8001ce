-- The application that `make run` submits: queries on the TPC-H tables in the directory ${DATA}.
CREATE TEMPORARY VIEW customer USING parquet OPTIONS (path '${DATA}/customer.parquet');
CREATE TEMPORARY VIEW lineitem USING parquet OPTIONS (path '${DATA}/lineitem.parquet');
CREATE TEMPORARY VIEW nation   USING parquet OPTIONS (path '${DATA}/nation.parquet');
CREATE TEMPORARY VIEW orders   USING parquet OPTIONS (path '${DATA}/orders.parquet');

-- Quantity and revenue by return flag and line status.
SELECT l_returnflag AS returned, l_linestatus AS status, count(*) AS items, sum(l_quantity) AS pieces,
       CAST(sum(l_extendedprice * (1 - l_discount)) AS DECIMAL(18, 2)) AS revenue
FROM lineitem GROUP BY l_returnflag, l_linestatus ORDER BY returned, status;

-- The nations whose customers spent most in 1995.
SELECT n_name AS nation, count(DISTINCT o_custkey) AS customers, CAST(sum(o_totalprice) AS DECIMAL(18, 2)) AS spent
FROM orders JOIN customer ON o_custkey = c_custkey JOIN nation ON c_nationkey = n_nationkey
WHERE o_orderdate >= DATE '1995-01-01' AND o_orderdate < DATE '1996-01-01'
GROUP BY n_name ORDER BY spent DESC LIMIT 5;

-- The months with the most urgent orders that had an item two months late.
SELECT year(o_orderdate) AS year, month(o_orderdate) AS month, count(*) AS late
FROM orders
WHERE o_orderpriority = '1-URGENT' AND EXISTS (SELECT 1 FROM lineitem WHERE l_orderkey = o_orderkey AND l_receiptdate > l_commitdate + INTERVAL '60' DAY)
GROUP BY ALL ORDER BY late DESC, year, month LIMIT 5;

-- A Delta table of each customer's orders until 1992, into which those of the next year are merged.
CREATE TABLE delta.`${SCRATCH}/totals` USING delta AS
SELECT o_custkey AS customer, count(*) AS orders FROM orders WHERE year(o_orderdate) <= 1992 GROUP BY ALL;
MERGE INTO delta.`${SCRATCH}/totals` AS totals
USING (SELECT o_custkey AS customer, count(*) AS orders FROM orders WHERE year(o_orderdate) = 1993 GROUP BY ALL) AS new
ON totals.customer = new.customer
WHEN MATCHED THEN UPDATE SET orders = totals.orders + new.orders
WHEN NOT MATCHED THEN INSERT *;
