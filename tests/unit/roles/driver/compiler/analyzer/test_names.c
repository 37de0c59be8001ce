/* What columns are called and typed, what names mean, and the errors when they mean nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "roles/driver/compiler/logical.h"
#include "tests/support/sql_catalog.h"

static int setup(void **state) {
    static const char *const tables[] = {
        "create table t(a int, b string, d decimal(15,2), dt date, ts timestamp, x double)",
        "create table u(a bigint, c float, flag boolean)",
        "create view v(one, two) as select a, a + 1 from t where b is not null",
    };
    struct sql_catalog *c = calloc(1, sizeof *c);
    if (!c) return -1;
    sql_catalog_init(c);
    for (size_t i = 0; i < SC_COUNTOF(tables); i++) {
        const struct sc_logical *none;
        if (sql_catalog_run(c, tables[i], &none)) return -1;
    }
    *state = c;
    return 0;
}

static int teardown(void **state) {
    sql_catalog_free(*state);
    free(*state);
    return 0;
}

struct expected {
    const char *sql, *want; /* a schema, or an error's class and the text that it points at, parted by " @ " */
};

static void check(struct sql_catalog *c, const struct expected *cases, size_t n) {
    for (size_t i = 0; i < n; i++) {
        const struct sc_logical *plan;
        struct sc_error *e = sql_catalog_run(c, cases[i].sql, &plan);
        char got[1024];
        if (!e)
            snprintf(got, sizeof got, "%s", sql_catalog_schema(c, plan));
        else if (e->at.set)
            snprintf(got, sizeof got, "%s @ %.*s", sc_error_name(e), (int)(e->at.stop - e->at.start), cases[i].sql + e->at.start);
        else
            snprintf(got, sizeof got, "%s", sc_error_name(e));
        sc_error_free(e);
        if (strcmp(got, cases[i].want)) fail_msg("%s\n  got    %s\n  wanted %s", cases[i].sql, got, cases[i].want);
    }
}

static void columns_are_named_as_spark_names_them(void **state) {
    static const struct expected cases[] = {
        {"select a, T.B, a + 1, -a, a * 2 - 1 from t", "struct<a:int,B:string,(a + 1):int,(- a):int,((a * 2) - 1):int>"},
        {"select count(*), count(distinct a, b), sum(x) filter (where a > 1) from t",
         "struct<count(1):bigint,count(DISTINCT a, b):bigint,sum(x) FILTER (WHERE (a > 1)):double>"},
        {"select 'it', 1L, 2.50, 1e3, null, true, X'0aff'", "struct<it:string,1:bigint,2.50:decimal(3,2),1000.0:double,NULL:void,true:boolean,X'0AFF':binary>"},
        {"select cast('1' as int), cast(a as string), try_cast('x' as date), b || 'z' from t",
         "struct<CAST(1 AS INT):int,a:string,TRY_CAST(x AS DATE):date,concat(b, z):string>"},
        {"select a <> 1, not a = 1, a is null, b not like 'x%', a not in (1, 2), a between 1 and 2 from t",
         "struct<(NOT (a = 1)):boolean,(NOT (a = 1)):boolean,(a IS NULL):boolean,(NOT b LIKE x%):boolean,(NOT (a IN (1, 2))):boolean,between(a, 1, 2):boolean>"},
        {"select a > 1 and x > 2 and b = 'c' from t", "struct<(((a > 1) AND (x > 2)) AND (b = c)):boolean>"},
        {"select case a when 1 then 'x' else b end, if(a > 1, 2, 3) from t", "struct<CASE WHEN (a = 1) THEN x ELSE b END:string,(IF((a > 1), 2, 3)):int>"},
        {"select len(b), ucase(b), nvl(b, ''), ceil(x), ceiling(x), mean(x), std(x) from t group by b, x",
         "struct<len(b):int,ucase(b):string,nvl(b, ):string,CEIL(x):bigint,ceiling(x):bigint,mean(x):double,std(x):double>"},
        {"select (select max(c) from u where u.a = t.a), exists (select 1 from u) from t", "struct<scalarsubquery(a):float,exists():boolean>"},
        {"select 1 as `a b`, 2 as a", "struct<a b:int,a:int>"},
    };
    check(*state, cases, SC_COUNTOF(cases));
}

static void types_follow_sparks_coercion(void **state) {
    static const struct expected cases[] = {
        {"select a + d, d * d, d / a, a / 2, a div 2, a % 2L from t",
         "struct<(a + d):decimal(16,2),(d * d):decimal(31,4),(d / a):decimal(26,13),(a / 2):double,(a div 2):bigint,(a % 2):bigint>"},
        {"select d * (1 - d), d + 1, d > 1, x + d from t", "struct<(d * (1 - d)):decimal(32,4),(d + 1):decimal(16,2),(d > 1):boolean,(x + d):double>"},
        {"select sum(a), sum(d), avg(d), avg(a), min(dt), sum(x) from t",
         "struct<sum(a):bigint,sum(d):decimal(25,2),avg(d):decimal(19,6),avg(a):double,min(dt):date,sum(x):double>"},
        {"select dt + 1, dt - dt, dt + interval 2 months, dt + interval 1 hour, ts - ts, ts - interval '1' day from t",
         "struct<date_add(dt, 1):date,(dt - dt):interval day,dt + INTERVAL '2' MONTH:date,dt + INTERVAL '01' HOUR:timestamp,"
         "(ts - ts):interval day to second,ts - INTERVAL '1' DAY:timestamp>"},
        {"select dt = '2020-01-01', a = '1', coalesce(a, 1.5), coalesce(a, '2'), greatest(a, x) from t",
         "struct<(dt = 2020-01-01):boolean,(a = 1):boolean,coalesce(a, 1.5):decimal(11,1),coalesce(a, 2):bigint,greatest(a, x):double>"},
        {"select round(d, 1), round(x), ceil(d), floor(a), round(d, -3) from t",
         "struct<round(d, 1):decimal(15,1),round(x, 0):double,CEIL(d):decimal(14,0),FLOOR(a):bigint,round(d, -3):decimal(14,0)>"},
        {"values (1, 'a', null), (2.5, null, date '2020-01-01')", "struct<col1:decimal(11,1),col2:string,col3:date>"},
        {"select a from t union all select c from u", "struct<a:double>"},
    };
    check(*state, cases, SC_COUNTOF(cases));
}

static void legacy_mode_coerces_by_its_own_rules(void **state) {
    static const struct expected cases[] = {
        {"select '1' + 1, a + c from t join u using (a)", "struct<(1 + 1):double,(a + c):float>"},
        {"select coalesce(a, 'x') from t", "struct<coalesce(a, x):string>"},
    };
    struct sql_catalog *c = *state;
    assert_null(sc_conf_set(&c->conf, SC_STR("spark.sql.ansi.enabled"), SC_STR("false"), "test"));
    check(c, cases, SC_COUNTOF(cases));
    sc_conf_unset(&c->conf, SC_STR("spark.sql.ansi.enabled"));
}

static void names_are_found_where_spark_finds_them(void **state) {
    static const struct expected cases[] = {
        {"select default.t.a, spark_catalog.default.t.b from t", "struct<a:int,b:string>"},
        {"select q.* from (select a as m, x from t) as q(n, o)", "struct<n:int,o:double>"},
        {"select t.*, c from t join u using (a)", "struct<a:int,b:string,d:decimal(15,2),dt:date,ts:timestamp,x:double,c:float>"},
        {"select * from u full join (select a, b from t) s using (a)", "struct<a:bigint,c:float,flag:boolean,b:string>"},
        {"select * from (select a, b from t) natural join u", "struct<a:int,b:string,c:float,flag:boolean>"},
        {"select * except (d, dt, ts) from t", "struct<a:int,b:string,x:double>"},
        {"select * from v", "struct<one:int,two:int>"},
        {"with v as (select 1 as z), w as (select z + 1 as y from v) select * from v, w", "struct<z:int,y:int>"},
        {"with q as (select 1 as z) select (with q as (select 2.5 as z) select z from q) from q", "struct<scalarsubquery():decimal(2,1)>"},
        {"select row_number() over (partition by b order by a), lag(a) over (order by a desc) from t",
         "struct<row_number() OVER (PARTITION BY b ORDER BY a ASC NULLS FIRST ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW):int,lag(a, 1, NULL) OVER (ORDER BY a DESC NULLS LAST ROWS BETWEEN -1 FOLLOWING AND -1 FOLLOWING):int>"},
        {"select b, grouping_id(), sum(a) from t group by cube(b)", "struct<b:string,grouping_id():bigint,sum(a):bigint>"},
        {"from t |> extend a + 1 as p |> drop dt, ts, d |> set x = a |> as q |> where q.p > 1", "struct<a:int,b:string,x:int,p:int>"},
        {"from t |> aggregate max(x) as m group by b", "struct<b:string,m:double>"},
        {"select * from (select a, b from t) pivot (count(*) as n, max(a) for b in ('x', 'y' as z))", "struct<x_n:bigint,x_max(a):int,z_n:bigint,z_max(a):int>"},
        {"select * from (select a, x, b from t) unpivot (v for k in (a, x))", "struct<b:string,k:string,v:double>"},
        {"select a + 1 as p, p * 2 as q from t", "struct<p:int,q:int>"},
        {"select a % 2 as g, count(*) from t group by g having g > 0 order by g", "struct<g:int,count(1):bigint>"},
        {"select b, sum(x) from t group by 1 order by 2 desc", "struct<b:string,sum(x):double>"},
        {"select b, sum(x) from t group by all", "struct<b:string,sum(x):double>"},
        {"select b from t order by upper(b), dt limit 1 + 1", "struct<b:string>"},
        {"select id from range(3)", "struct<id:bigint>"},
        {"select current_date, current_date()", "struct<current_date():date,current_date():date>"},
        {"select current_date from (select 1 as current_date)", "struct<current_date:int>"},
    };
    check(*state, cases, SC_COUNTOF(cases));
}

static void errors_have_sparks_class_and_the_place(void **state) {
    static const struct expected cases[] = {
        {"select aa from t", "UNRESOLVED_COLUMN.WITH_SUGGESTION @ aa"},
        {"select 1 + zz", "UNRESOLVED_COLUMN.WITHOUT_SUGGESTION @ zz"},
        {"select a from t, u", "AMBIGUOUS_REFERENCE @ a"},
        {"select a from nowhere", "TABLE_OR_VIEW_NOT_FOUND @ nowhere"},
        {"select q.* from t", "CANNOT_RESOLVE_STAR_EXPAND @ q.*"},
        {"select * from t join u using (b)", "UNRESOLVED_USING_COLUMN_FOR_JOIN @ t join u using (b)"},
        {"select nope(a) from t", "UNRESOLVED_ROUTINE @ nope(a)"},
        {"select upper(a, b) from t", "WRONG_NUM_ARGS.WITHOUT_SUGGESTION @ upper(a, b)"},
        {"select dt * 2 from t", "DATATYPE_MISMATCH.BINARY_OP_DIFF_TYPES @ dt * 2"},
        {"select flag + flag from u", "DATATYPE_MISMATCH.BINARY_OP_WRONG_TYPE @ flag + flag"},
        {"select sqrt(dt) from t", "DATATYPE_MISMATCH.UNEXPECTED_INPUT_TYPE @ sqrt(dt)"},
        {"select cast(dt as int) from t", "DATATYPE_MISMATCH.CAST_WITH_FUNC_SUGGESTION @ cast(dt as int)"},
        {"select 1 from t where a", "DATATYPE_MISMATCH.FILTER_NOT_BOOLEAN @ a"},
        {"select coalesce(a, dt) from t", "DATATYPE_MISMATCH.DATA_DIFF_TYPES @ coalesce(a, dt)"},
        {"select date '2020-02-30'", "INVALID_TYPED_LITERAL @ date '2020-02-30'"},
        {"select a, sum(x) from t", "MISSING_GROUP_BY @ a"},
        {"select a, sum(x) from t group by b", "MISSING_AGGREGATION @ a"},
        {"select b, sum(x) from t group by b order by a", "UNRESOLVED_COLUMN.WITH_SUGGESTION @ a"},
        {"select a + sum(x) from t group by all", "UNRESOLVED_ALL_IN_GROUP_BY @ a + sum(x)"},
        {"select sum(max(x)) from t", "NESTED_AGGREGATE_FUNCTION @ max(x)"},
        {"select 1 from t where sum(x) > 1", "INVALID_WHERE_CONDITION @ sum(x) > 1"},
        {"select a from t group by sum(a)", "GROUP_BY_AGGREGATE @ sum(a)"},
        {"select a from t group by 2", "GROUP_BY_POS_OUT_OF_RANGE @ 2"},
        {"select a from t order by 0", "ORDER_BY_POS_OUT_OF_RANGE @ 0"},
        {"select a, sum(x) from t group by 2", "GROUP_BY_POS_AGGREGATE @ 2"},
        {"select distinct a from t order by b", "UNRESOLVED_COLUMN.WITH_SUGGESTION @ b"},
        {"select a from t limit -1", "INVALID_LIMIT_LIKE_EXPRESSION.IS_NEGATIVE @ -1"},
        {"select a from t limit 'x'", "INVALID_LIMIT_LIKE_EXPRESSION.DATA_TYPE @ 'x'"},
        {"select (select a, b from t)", "INVALID_SUBQUERY_EXPRESSION.SCALAR_SUBQUERY_RETURN_MORE_THAN_ONE_OUTPUT_COLUMN @ (select a, b from t)"},
        {"select a in (select a, b from t) from u", "DATATYPE_MISMATCH.IN_SUBQUERY_LENGTH_MISMATCH @ a in (select a, b from t)"},
        {"select dt in (select a from t) from t", "DATATYPE_MISMATCH.IN_SUBQUERY_DATA_TYPE_MISMATCH @ dt"},
        {"values (1), (1, 2)", "INVALID_INLINE_TABLE.NUM_COLUMNS_MISMATCH @ (1, 2)"},
        {"values (1), (date '2020-01-01')", "INVALID_INLINE_TABLE.INCOMPATIBLE_TYPES_IN_INLINE_TABLE @ 1"},
        {"with q as (select 1), q as (select 2) select 1", "DUPLICATED_CTE_NAMES @ with q as (select 1), q as (select 2)"},
        {"with q as (select zz) select 1", "UNRESOLVED_COLUMN.WITHOUT_SUGGESTION @ zz"},
        {"select rank() over (partition by a) from t", "WINDOW_FUNCTION_FRAME_NOT_ORDERED @ "},
        {"select sum(a) over w from t", "MISSING_WINDOW_SPECIFICATION @ "},
        {"select sum(a) over (order by a range between 1 following and 1 preceding) from t", "DATATYPE_MISMATCH.SPECIFIED_WINDOW_FRAME_WRONG_COMPARISON @ (order by a range between 1 following and 1 preceding)"},
        {"select rank() from t", "WINDOW_FUNCTION_WITHOUT_OVER_CLAUSE @ rank()"},
        {"select grouping(a) from t group by a", "UNSUPPORTED_GROUPING_EXPRESSION @ grouping(a)"},
        {"select percentile_cont(0.5) from t", "INVALID_WITHIN_GROUP_EXPRESSION.WITHIN_GROUP_MISSING @ percentile_cont(0.5)"},
        {"from t |> select sum(a)", "struct<sum(a):bigint>"},
        {"with recursive r(n) as (select 1 union select n + 1 from r) select * from r", "UNION_NOT_SUPPORTED_IN_RECURSIVE_CTE @ r(n) as (select 1 union select n + 1 from r)"},
    };
    check(*state, cases, SC_COUNTOF(cases));
}

static void unions_of_unlike_queries_are_refused(void **state) {
    static const struct expected cases[] = {
        {"select 1 union select 1, 2", "NUM_COLUMNS_MISMATCH @ select 1 union select 1, 2"},
        {"select 1 except select date '2020-01-01'", "INCOMPATIBLE_COLUMN_TYPE @ select 1 except select date '2020-01-01'"},
    };
    check(*state, cases, SC_COUNTOF(cases));
}

static void errors_name_their_parameters(void **state) {
    const struct sc_logical *plan;
    struct sc_error *e = sql_catalog_run(*state, "select bb from t", &plan);
    assert_non_null(e);
    assert_string_equal(sc_error_param(e, SC_STR("objectName")), "`bb`");
    assert_true(strncmp(sc_error_param(e, SC_STR("proposal")), "`b`, ", 5) == 0);
    assert_string_equal(sc_error_sqlstate(e), "42703");
    assert_string_equal(e->query, "select bb from t");
    sc_error_free(e);
    e = sql_catalog_run(*state, "select 1 * dt from t", &plan);
    assert_non_null(e);
    assert_string_equal(sc_error_param(e, SC_STR("sqlExpr")), "\"(1 * dt)\"");
    assert_string_equal(sc_error_param(e, SC_STR("left")), "\"INT\"");
    sc_error_free(e);
}

static void missing_tables_are_asked_for_all_at_once(void **state) {
    struct sql_catalog *c = *state;
    const struct sc_logical *plan;
    assert_null(sql_catalog_run(c, "with q as (select 1 as a) select * from q where a in (select a from t) and exists (select 1 from u) or a < (select max(one) from v)", &plan));
    assert_int_equal(c->rounds, 2); /* t, u and v; v itself needs only t */
}

static void views_report_errors_in_their_own_text(void **state) {
    struct sql_catalog *c = *state;
    const struct sc_logical *plan;
    assert_null(sql_catalog_run(c, "create table gone(k int)", &plan));
    assert_null(sql_catalog_run(c, "create view stale as select k from gone", &plan));
    assert_null(sql_catalog_run(c, "drop table gone", &plan));
    assert_null(sql_catalog_run(c, "create table gone(other int)", &plan));
    struct sc_error *e = sql_catalog_run(c, "select * from stale", &plan);
    assert_non_null(e);
    assert_string_equal(e->query, "select k from gone");
    assert_int_equal(e->at.start, 7);
    sc_error_free(e);
}

static void views_that_name_themselves_are_refused(void **state) {
    struct sql_catalog *c = *state;
    const struct sc_logical *plan;
    assert_null(sql_catalog_run(c, "create view ring as select 1 as a", &plan));
    assert_null(sql_catalog_run(c, "create view round as select a from ring", &plan));
    assert_null(sql_catalog_run(c, "create or replace view ring as select a from round", &plan));
    struct sc_error *e = sql_catalog_run(c, "select * from ring", &plan);
    assert_non_null(e);
    assert_string_equal(sc_error_name(e), "RECURSIVE_VIEW");
    sc_error_free(e);
}

/* Sixty names of CASE x WHEN, each inside the next: x is resolved once, and the tree is refused before it is walked. */
static void shared_syntax_does_not_explode(void **state) {
    char sql[4096] = "select ", *p = sql + 7;
    for (int i = 0; i < 60; i++) p += snprintf(p, (size_t)(sql + sizeof sql - p), "case ");
    p += snprintf(p, (size_t)(sql + sizeof sql - p), "1");
    for (int i = 0; i < 60; i++) p += snprintf(p, (size_t)(sql + sizeof sql - p), " when 1 then 1 when 2 then 2 end");
    const struct sc_logical *plan;
    struct sc_error *e = sql_catalog_run(*state, sql, &plan);
    assert_non_null(e);
    assert_string_equal(sc_error_name(e), "STATEMENT_TOO_COMPLEX");
    sc_error_free(e);
}

static void metadata_columns_are_there_for_who_names_them(void **state) {
    static const struct expected cases[] = {
        {"select * from ice where _pos > 0 order by _file", "struct<a:int,_deleted:date>"},
        {"select _FILE, ice._pos, i.a from ice, ice i", "AMBIGUOUS_REFERENCE @ _FILE"},
        {"select i._file, ice._pos, i.* from ice join ice i on i._pos = ice._pos", "struct<_file:string,_pos:bigint,a:int,_deleted:date>"},
        {"select _deleted, ice._deleted from ice", "struct<_deleted:date,_deleted:date>"},
        {"select _file, max(_pos) m from ice group by _file", "struct<_file:string,m:bigint>"},
        {"select s._pos, * from (select a from (select * from ice)) s", "struct<_pos:bigint,a:int>"},
        {"with w as (select _pos, _file from ice) select x._pos, y._file from w x, w y", "struct<_pos:bigint,_file:string>"},
        {"select _pos from (select string(_pos) _pos from ice)", "struct<_pos:string>"},
        {"select _pos from ice, ice i, (select true _pos)", "struct<_pos:boolean>"},
        {"select _pos, _metadata.file_size, input_file_name() f from ice", "struct<_pos:bigint,file_size:bigint,f:string>"},
        {"select _pos from (select distinct a from ice)", "UNRESOLVED_COLUMN.WITH_SUGGESTION @ _pos"},
        {"select _row_id from ice", "UNRESOLVED_COLUMN.WITH_SUGGESTION @ _row_id"},
        {"select _pos from t", "UNRESOLVED_COLUMN.WITH_SUGGESTION @ _pos"},
    };
    static struct sc_field own[2], hidden[3];
    static struct sc_relation ice;
    const struct sc_logical *plan;
    own[0] = (struct sc_field){SC_STR("a"), sc_type_of(SC_T_INT), true};
    own[1] = (struct sc_field){SC_STR("_deleted"), sc_type_of(SC_T_DATE), true};
    hidden[0] = (struct sc_field){SC_STR("_file"), sc_type_of(SC_T_STRING), false};
    hidden[1] = (struct sc_field){SC_STR("_pos"), sc_type_of(SC_T_LONG), false};
    hidden[2] = (struct sc_field){SC_STR("_deleted"), sc_type_of(SC_T_BOOLEAN), false};
    ice = (struct sc_relation){SC_STR("ice"), SC_STR("parquet"), .schema = {2, own}, .hidden.metadata = {3, hidden}};
    assert_null(sql_catalog_add(*state, &ice));
    check(*state, cases, SC_COUNTOF(cases));

    assert_null(sql_catalog_run(*state, "select a from ice", &plan));
    assert_ptr_equal(plan->children[0]->relation.rel, &ice);
    assert_null(sql_catalog_run(*state, "select _metadata, _pos from ice", &plan));
    while (plan->n_children) plan = plan->children[0];
    const struct sc_relation *shown = plan->relation.rel;
    assert_int_equal(shown->hidden.first_metadata, 2);
    assert_int_equal(shown->schema.n, 6);
    assert_true(sc_str_eqc(shown->schema.fields[3].name, "_pos") && !shown->in_folders[3]);
    assert_true(sc_str_eqc(shown->schema.fields[5].name, "_metadata") && shown->in_folders[5]);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(columns_are_named_as_spark_names_them),
        cmocka_unit_test(types_follow_sparks_coercion),
        cmocka_unit_test(legacy_mode_coerces_by_its_own_rules),
        cmocka_unit_test(names_are_found_where_spark_finds_them),
        cmocka_unit_test(errors_have_sparks_class_and_the_place),
        cmocka_unit_test(unions_of_unlike_queries_are_refused),
        cmocka_unit_test(errors_name_their_parameters),
        cmocka_unit_test(missing_tables_are_asked_for_all_at_once),
        cmocka_unit_test(views_report_errors_in_their_own_text),
        cmocka_unit_test(views_that_name_themselves_are_refused),
        cmocka_unit_test(shared_syntax_does_not_explode),
        cmocka_unit_test(metadata_columns_are_there_for_who_names_them),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
