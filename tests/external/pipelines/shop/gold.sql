-- Reports. They stand before what they read.
CREATE MATERIALIZED VIEW top_customers COMMENT 'The ten best' AS
SELECT customer, total, rank() OVER (ORDER BY total DESC, customer) AS place FROM customer_totals ORDER BY 3 LIMIT 10;

CREATE TEMPORARY VIEW customer_totals AS SELECT customer, sum(amount) AS total FROM enriched GROUP BY customer;

CREATE MATERIALIZED VIEW category_sales AS
SELECT category, count(*) AS n, sum(amount) AS total FROM enriched WHERE category IS NOT NULL GROUP BY category;

CREATE MATERIALIZED VIEW daily_sales PARTITIONED BY (day) AS
WITH days AS (SELECT day, sum(amount) AS total FROM default.unique_orders GROUP BY day)
SELECT total, total - lag(total) OVER (ORDER BY day) AS growth, day FROM days;

CREATE MATERIALIZED VIEW best_days AS SELECT * FROM daily_sales WHERE total >= (SELECT avg(total) FROM daily_sales);

CREATE STREAMING TABLE enriched AS
SELECT o.id, o.customer, o.amount, i.category FROM STREAM unique_orders o LEFT JOIN items i ON o.item = i.item;

CREATE STREAMING TABLE refunds (id BIGINT, amount DECIMAL(9, 2), note STRING);
CREATE FLOW negative_orders AS INSERT INTO refunds BY NAME SELECT id, amount FROM STREAM(orders) WHERE amount < 0;

SET spark.sql.session.timeZone = America/Lima;
CREATE MATERIALIZED VIEW item_numbers AS
SELECT item, try_cast(item AS INT) AS number, (SELECT string(max(at)) FROM orders) AS latest FROM items;
