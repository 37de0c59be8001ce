set spark.sql.parquet.datetimeRebaseModeInWrite=LEGACY;
set spark.sql.parquet.int96RebaseModeInWrite=LEGACY;
insert overwrite directory '/tmp/julian-int96' using parquet select /*+ coalesce(1) */ s, date(s) d, timestamp(s) t, array(date(s)) a from values ('0001-01-01 00:00:00'), ('1001-01-01 01:02:03.123456'), ('1582-10-04 23:59:59'), ('1582-10-15 00:00:00'), ('1883-01-01 12:00:00'), ('1899-12-31 12:00:00'), ('2020-01-01 00:00:00') v(s);
set spark.sql.parquet.outputTimestampType=TIMESTAMP_MICROS;
insert overwrite directory '/tmp/julian-micros' using parquet select * from parquet.`/tmp/julian-int96`;
