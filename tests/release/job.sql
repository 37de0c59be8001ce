-- ICU, PCRE2, libxml2, OpenSSL and the time zones
SELECT upper('ß') RLIKE '(?=S)S+', 'é' COLLATE UNICODE_CI = 'É', xpath_string('<a>b</a>', 'a'), left(sha2('a', 256), 4),
    from_utc_timestamp('2024-07-01 12:00:00', 'America/Sao_Paulo');
-- Parquet and CRoaring
CREATE TABLE numbers USING delta TBLPROPERTIES (delta.enableDeletionVectors = true) AS SELECT id FROM range(100);
DELETE FROM numbers WHERE id >= 10;
SELECT sum(id) FROM numbers;
