#!/usr/bin/env python3
"""Tables that are written, and read by the next process: statements and what they answer. ! begins the class of an error; `set` holds for all
that follow."""
import os, subprocess, sys, tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

BUILD = Path(os.environ.get("SC_BUILD", "build")).resolve()
CASES = """
create table t (a int, b string default 'x', c decimal(4, 1))
insert into t values (1, 'y', 1.25), (2, default, null)
insert into t (c, a) values (3, 3)
insert into t by name select 4 a, 'four' b
with n as (select 5 v) insert into t select v, 'five', v from n
select * from t order by a | 1,y,1.3;2,x,NULL;3,x,3.0;4,four,NULL;5,five,5.0
insert into t values (1) | !INSERT_COLUMN_ARITY_MISMATCH.NOT_ENOUGH_DATA_COLUMNS
insert into t values (1, 2, 3, 4) | !INSERT_COLUMN_ARITY_MISMATCH.TOO_MANY_DATA_COLUMNS
insert into t (a, A) values (1, 2) | !COLUMN_ALREADY_EXISTS
insert into t by name select 1 zz | !INCOMPATIBLE_DATA_FOR_TABLE.EXTRA_COLUMNS
insert into t select date'2024-01-01', 'x', 1 | !INCOMPATIBLE_DATA_FOR_TABLE.CANNOT_SAFELY_CAST
insert into t select 3000000000, 'x', 1 | !CAST_OVERFLOW_IN_TABLE_INSERT
select count(*) from t | 5
insert overwrite t select * from t where a > 3 | !UNSUPPORTED_OVERWRITE.TABLE
insert overwrite t values (7, 'seven', 7)
select * from t | 7,seven,7.0
truncate table t
select count(*) from t | 0
drop table t
create table t (a array<array<struct<x int, y bigint>>>, m map<struct<x int, y int>, struct<x int, y int>>)
insert into t by name select array(array(s, null), null) a, map(s, s) m from (select named_struct('y', id + 2, 'x', 1) s from range(1))
insert into t by name select array(array(named_struct('y', 2, 'z', 1))) a | !INCOMPATIBLE_DATA_FOR_TABLE.EXTRA_COLUMNS
select a[0][0].x, a[0][0].y, a[0][1], a[1], map_keys(m)[0].x, map_values(m)[0].y from t | 1,2,NULL,NULL,1,2
drop table t
create table t (l array<struct<a bigint, s struct<x int, y int>>>)
insert into t by name select array(named_struct('a', 1, 's', named_struct('x', 2, 'y', 3))) l
insert into t by name select array(named_struct('a', 1, 's', named_struct('y', 3, 'x', 2))) l
select l[0].a, l[0].s.x, l[0].s.y, count(*) from t group by all | 1,2,3,2
drop table t
create table p (a int, d date, k string) partitioned by (d, k)
insert into p values (1, date'2024-01-01', 'x'), (2, date'2024-01-01', 'y/z'), (3, null, '')
insert into p partition (d = '2024-01-02', k = 'x') select 4
insert into p partition (d = date'2024-01-02', k) select 5, 'w'
select * from p order by a | 1,2024-01-01,x;2,2024-01-01,y/z;3,NULL,NULL;4,2024-01-02,x;5,2024-01-02,w
select a from p where d = '2024-01-01' and k > 'x' | 2
select k, count(*) from p where d > date'2024-01-01' group by k order by k | w,1;x,1
show partitions p | d=2024-01-01/k=x;d=2024-01-01/k=y%2Fz;d=2024-01-02/k=w;d=2024-01-02/k=x;d=__HIVE_DEFAULT_PARTITION__/k=__HIVE_DEFAULT_PARTITION__
set spark.sql.sources.partitionOverwriteMode = dynamic
insert overwrite p values (6, date'2024-01-01', 'x')
select a from p order by a | 2;3;4;5;6
insert overwrite p partition (d = '2024-01-02', k = 'x') values (8)
set spark.sql.sources.partitionOverwriteMode = static
insert overwrite p partition (d = '2024-01-01', k) values (9, 'q')
select a from p order by a | 3;5;8;9
alter table p drop partition (d = '2024-01-02')
alter table p drop partition (k = 'nothere') | !PARTITIONS_NOT_FOUND
alter table p partition (d = '2024-01-01', k = 'q') rename to partition (d = '2025-01-01', k = 'q')
select a, d from p order by a | 3,NULL;9,2025-01-01
insert overwrite p values (1, date'2024-01-01', 'one')
select * from p | 1,2024-01-01,one
drop table p
create table many using parquet partitioned by (k) as select id, id % 300 k from range(600000)
select count(*), sum(id), count_if(id % 300 <> k), count(distinct _metadata.file_path) < 3000 from many | 600000,179999700000,0,true
drop table many
set spark.sql.files.maxRecordsPerFile = 20000
create table sorted using parquet as select id * 7919 % 300000 v from range(300000) order by v
set spark.sql.files.maxRecordsPerFile = 0
select count(*), count_if(v + 1 <> n), max(i) from (select v, _metadata.row_index i, row_number() over (order by _metadata.file_name, _metadata.row_index) n from sorted) | 300000,0,19999
drop table sorted
create schema told; create table told.t (a int, b decimal(4, 1) comment 'why'); create view told.v as select a from told.t; create function told.f(x int) returns int return x + 1
select schema_name from information_schema.schemata where schema_name like 't%' | told
select table_name, table_type = 'VIEW' from information_schema.tables where table_schema = 'told' order by 1 | t,false;v,true
select column_name, numeric_scale, comment from information_schema.columns where table_schema = 'told' and table_name = 't' order by ordinal_position | a,NULL,NULL;b,1,why
select view_definition from information_schema.views where table_schema = 'told' | select a from told.t
select routine_name, parameter_name from information_schema.routines join information_schema.parameters using (specific_schema, specific_name) where routine_schema = 'told' | f,x
select * from information_schema.nothing | !TABLE_OR_VIEW_NOT_FOUND
drop schema told cascade
select counter_diff(col2) over (order by col1) from values (1, 1.5), (2, 4.0), (3, null), (4, 9.9), (5, 2.0), (6, 2.0) | NULL;2.5;NULL;5.9;NULL;0.0
select counter_diff(col1, timestamp(col2)) over (order by col1) from values (1, 0), (3, 0), (4, 7), (9, 7) | NULL;2;NULL;5
select counter_diff(1 - id) over (order by id) from range(3) | !COUNTER_DIFF_NEGATIVE_COUNTER_VALUE
select counter_diff(id, timestamp(-id)) over (order by id) from range(3) | !COUNTER_DIFF_START_TIME_DECREASED
cache table pinned as select id, now() n from range(5); select count(*) from pinned where n < now() | 5
select id, (select hll_sketch_estimate(hll_sketch_agg(b.id)) from range(1) b where b.id = a.id) from range(2) a order by 1 | 0,1;1,0
set spark.sql.parquet.datetimeRebaseModeInWrite = EXCEPTION
create table old using parquet as select date'1001-01-01' d | !INCONSISTENT_BEHAVIOR_CROSS_VERSION.WRITE_ANCIENT_DATETIME
set spark.sql.parquet.datetimeRebaseModeInWrite = LEGACY
create table old using parquet as select date'1001-01-01' d
set spark.sql.parquet.datetimeRebaseModeInWrite = CORRECTED
select d from old where d = date'1001-01-01' | 1001-01-01
drop table old
create table c (a char(3), v varchar(3))
insert into c values ('a', 'abc  '), ('abc', 'ab')
select concat(a, '|', v, '|') from c order by v | abc|ab|;a  |abc|
insert into c values ('abcd', 'a') | !EXCEED_LIMIT_LENGTH
select count(*) from c where a = 'a' | 1
select count(*) from c where a = 'a    ' | 1
select count(*) from c where v = 'abc' | 1
create table c2 as select * from c
show create table c2 | CREATE TABLE spark_catalog.default.c2 (;  a CHAR(3) COLLATE UTF8_BINARY,;  v VARCHAR(3) COLLATE UTF8_BINARY);USING parquet
set spark.sql.files.maxRecordsPerFile = 10
create table n using json as select id, named_struct('x', id, 'y', array(id, null)) s from range(25)
select count(*), sum(s.x), max(s.y[0]) from n | 25,300,24
create table l like n
insert into l select * from n where id < 2
select * from l order by id | 0,{"x":0,"y":[0,null]};1,{"x":1,"y":[1,null]}
analyze table l compute statistics for all columns
insert overwrite directory '{dir}/out' using csv options (header true) select 1 a, 'x' b
select * from csv.`{dir}/out` | a,b;1,x
select * from csv.`{dir}/out` with (header = true, nullValue = 'x') | 1,NULL
select typeof(a) from csv.`{dir}/out` with (header = true, inferSchema = true) | int
insert overwrite directory '{dir}/ragged' using text select * from values ('1,2,3'), ('4,5'), ('6') v(x)
create table r (a int, b int, _corrupt_record string) using csv location '{dir}/ragged'
select * from r order by a | 1,2,1,2,3;4,5,NULL;6,NULL,6
select a, _corrupt_record from r order by a | 1,NULL;4,NULL;6,NULL
select a from parquet.`{dir}/ragged` | !FAILED_TO_CREATE_PLAN_FOR_DIRECT_QUERY
insert overwrite directory '{dir}/none' using parquet select 1 a where false
select typeof(any_value(a)), count(a) from parquet.`{dir}/none` | int,0
insert overwrite directory '{dir}/parts/k=1' using json select 1 v
create table parts using json location '{dir}/parts'; msck repair table parts
insert into parts values (5, 7)
select * from parts order by v | 1,1;5,7
show partitions parts | k=1;k=7
insert overwrite directory '{dir}/names' using text select '{"a":1,"A":2}'
select * from json.`{dir}/names` | !COLUMN_ALREADY_EXISTS
insert overwrite directory '{dir}/books' using text select '<b><t l="en">T</t></b>' union all select '<b><t>U</t></b>'
select * from xml.`{dir}/books` with (rowTag = 'b') order by t._value | {"_VALUE":"T","_l":"en"};{"_VALUE":"U","_l":null}
create schema s
create table s.x as select 1 a
drop schema s | !SCHEMA_NOT_EMPTY
drop schema s cascade
create schema s
create table s.x as select 2 a
select * from s.x | 2
from s.x insert into s.x select a + 1 insert into s.x select a + 2 where a = 2
select sum(a), count(*) from s.x | 9,3
create view v as select a from c
create table c (a int) | !TABLE_OR_VIEW_ALREADY_EXISTS
insert into v values ('a') | !EXPECT_TABLE_NOT_VIEW.NO_ALTERNATIVE
delete from c where a = 'a' | !UNSUPPORTED_FEATURE.TABLE_OPERATION
alter table c rename to cc
select count(*) from cc | 2
select count(*) from c | !TABLE_OR_VIEW_NOT_FOUND
"""


def main():
    wrong, settings = [], {}
    with tempfile.TemporaryDirectory(prefix="sc-tables-") as folder:
        cases = [(line.split(" | ") + [""])[:2] for line in CASES.replace("{dir}", folder).strip().split("\n")]
        for sql, want in cases:
            if sql.startswith("set "):
                key, _, settings[key] = sql[4:].partition(" = ")
                continue
            conf = {"spark.sql.catalogImplementation": "hive", "spark.sql.warehouse.dir": f"{folder}/w", "spark.ui.enabled": "false", **settings}
            p = subprocess.run([BUILD / "sparkc", "sql", "-S", *[w for k, v in conf.items() for w in ("--conf", f"{k}={v}")], "-e", sql],
                               capture_output=True, text=True, cwd=folder, timeout=WAIT_S)
            error = p.stderr[1:p.stderr.find("]")] if p.stderr.startswith("[") else "".join(x for x in p.stderr.splitlines() if not x.startswith("WARN: "))
            answer = f"!{error}" if error else ";".join(p.stdout.rstrip("\n").split("\n")).replace("\t", ",")
            if answer != want:
                wrong.append(f"{sql}\n  want {want}\n  got  {answer}\n  {p.stderr.strip()[:300]}")
    print("\n".join(wrong) if wrong else f"ok {len(cases)} statements that write tables answer as they should")
    if wrong:
        print(f"not ok {len(wrong)} of {len(cases)} statements")
    return bool(wrong)


sys.exit(main())
