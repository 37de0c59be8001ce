/* What functions and casts give, by Spark's documentation and test files; and which rows they run on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/expr/function.h"
#include "roles/common/serde/print.h"
#include "roles/common/expr/eval/program.h"
#include "roles/common/value/datetime/zone.h"

static struct sc_arena arena;
static const struct sc_eval_env env = {.time_zone = "America/Los_Angeles"};

/* "decimal(5,2)" and the like; one word for the rest. */
static const struct sc_type *type_of(struct sc_str s) {
    unsigned p, q;
    char buf[64];
    snprintf(buf, sizeof buf, SC_STR_FMT, SC_STR_ARG(s));
    if (sscanf(buf, "decimal(%u,%u)", &p, &q) == 2) return sc_type_decimal(&arena, p, q);
    static const struct sc_type day = {.id = SC_T_INTERVAL_DT}, month = {.id = SC_T_INTERVAL_YM, .from = 1, .to = 1}, varchar = {.id = SC_T_VARCHAR, .length = 3},
                                chars = {.id = SC_T_CHAR, .length = 3};
    if (strcmp(buf, "day") == 0) return &day;
    if (strcmp(buf, "month") == 0) return &month;
    if (strcmp(buf, "varchar3") == 0) return &varchar;
    if (strcmp(buf, "char3") == 0) return &chars;
    static const char *const names[] = {"ym", "dt", "ntz"};
    static const enum sc_type_id ids[] = {SC_T_INTERVAL_YM, SC_T_INTERVAL_DT, SC_T_TIMESTAMP_NTZ};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (strcmp(buf, names[i]) == 0) return sc_type_of(ids[i]);
    for (int id = 0; id < SC_T_ARRAY; id++)
        if (strcmp(sc_type_name(&arena, sc_type_of((enum sc_type_id)id)), buf) == 0) return sc_type_of((enum sc_type_id)id);
    fail_msg("no type %s", buf);
    return NULL;
}

/* "int 5", "string abc"; "int NULL". */
static const struct sc_expr *literal(struct sc_str s) {
    const char *blank = memchr(s.p, ' ', s.n);
    size_t n = blank ? (size_t)(blank - s.p) : s.n;
    const struct sc_type *t = type_of((struct sc_str){s.p, n});
    struct sc_str text = blank ? sc_str_sub(s, n + 1, s.n) : SC_STR("");
    if (sc_str_eqc(text, "NULL")) return sc_expr_literal(&arena, t, (struct sc_value){.null = true});
    const struct sc_expr *e = sc_expr_literal(&arena, sc_type_of(SC_T_STRING), (struct sc_value){.s = text}), *folded;
    if (t->id == SC_T_STRING) return e;
    struct sc_error *err = sc_expr_fold(&arena, sc_expr_cast(&arena, e, t, SC_ANSI), &env, &folded);
    if (err) fail_msg("%.*s: %s", (int)s.n, s.p, sc_error_name(err));
    return folded;
}

/* The value as text, or the error's class. */
static const char *answer(const struct sc_expr *e) {
    const struct sc_expr *folded;
    struct sc_error *err = sc_expr_fold(&arena, e, &env, &folded);
    if (err) {
        const char *name = sc_error_name(err);
        sc_error_free(err);
        return name;
    }
    struct sc_program *p;
    struct sc_run *r;
    struct sc_vec v;
    struct sc_buf b = {0};
    const struct sc_zone *zone;
    assert_null(sc_zone_load(&arena, sc_str_c(env.time_zone), &zone));
    assert_null(sc_program_compile(&arena, &folded, 1, &env, &p));
    assert_null(sc_run_new(p, &r));
    assert_null(sc_run_eval(r, &(struct sc_batch){.rows = 1}, &v));
    assert_null(sc_value_print(&b, &v, 0, zone, true));
    const char *s = sc_arena_strndup(&arena, (const char *)b.p, b.n);
    sc_run_free(r);
    sc_buf_free(&b);
    return s;
}

/* Arguments apart by '|'. */
static uint32_t arguments(const char *s, const struct sc_expr **ret) {
    uint32_t n = 0;
    while (*s) {
        size_t k = strcspn(s, "|");
        ret[n++] = literal((struct sc_str){s, k});
        s += k + (s[k] != 0);
    }
    return n;
}

static void functions_answer_as_spark_does(void **st) {
    (void)st;
    static const struct {
        const char *fn, *args, *type, *want;
    } cases[] = {
        {"+", "int 2147483647|int 1", "int", "ARITHMETIC_OVERFLOW"},
        {"+", "double 0.1|double 0.2", "double", "0.30000000000000004"},
        {"+", "decimal(10,2) 1.25|decimal(10,3) 1.125", "decimal(12,3)", "2.375"},
        {"+", "decimal(38,10) 9999999999999999999999999999.9999999999|decimal(38,10) 0.0000000001", "decimal(38,9)", "10000000000000000000000000000.000000000"},
        {"-", "decimal(1,0) 1|decimal(15,2) 0.05", "decimal(16,2)", "0.95"},
        {"*", "decimal(15,2) 100.00|decimal(16,2) 0.95", "decimal(32,4)", "95.0000"},
        {"*", "decimal(38,2) 1000000000000000000.00|decimal(38,2) 1000000000000000000000.00", "decimal(38,4)", "NUMERIC_VALUE_OUT_OF_RANGE.WITH_SUGGESTION"},
        {"/", "decimal(10,0) 1|decimal(10,0) 3", "decimal(21,11)", "0.33333333333"},
        {"/", "decimal(10,0) 2|decimal(10,0) 3", "decimal(21,11)", "0.66666666667"},
        {"/", "double 1|double 0", "double", "DIVIDE_BY_ZERO"},
        {"div", "bigint -7|bigint 2", "bigint", "-3"},
        {"div", "bigint -9223372036854775808|bigint -1", "bigint", "ARITHMETIC_OVERFLOW"},
        {"%", "int -7|int 3", "int", "-1"},
        {"%", "int 7|int 0", "int", "REMAINDER_BY_ZERO"},
        {"%", "decimal(3,1) -7.5|decimal(2,0) 2", "decimal(3,1)", "-1.5"},
        {"+", "date 1998-12-01|day -90", "date", "1998-09-02"},
        {"-", "date 1998-12-01|day 90", "date", "1998-09-02"},
        {"+", "date 1995-01-31|month 1", "date", "1995-02-28"},
        {"+", "timestamp 2024-03-09 12:00:00|dt 1 00:00:00", "timestamp", "2024-03-10 12:00:00"}, /* 23 hours later */
        {"+", "timestamp 2024-03-09 12:00:00|dt 0 23:30:00", "timestamp", "2024-03-10 12:30:00"},
        {"-", "timestamp 2024-03-10 12:00:00|timestamp 2024-03-09 12:00:00", "dt", "1 00:00:00.000000000"},
        {"-", "date 2024-03-01|date 2024-02-01", "day", "29 00:00:00.000000000"},
        {"*", "ym 1-2|int 3", "ym", "3-6"},
        {"/", "dt 0 00:00:02|decimal(2,1) 0.5", "dt", "0 00:00:04.000000000"},
        {"/", "dt 1 00:00:00|int 0", "dt", "INTERVAL_DIVIDED_BY_ZERO"},
        {"/", "ym -178956970-8|int -1", "ym", "INTERVAL_ARITHMETIC_OVERFLOW.WITH_SUGGESTION"},
        {"=", "double NaN|double NaN", "boolean", "true"},
        {">", "double NaN|double Infinity", "boolean", "true"},
        {"=", "double 0.0|double -0.0", "boolean", "true"},
        {"=", "decimal(5,2) 1.50|decimal(30,1) 1.5", "boolean", "true"},
        {"<", "string abc|string abcd", "boolean", "true"},
        {"<", "string Z|string a", "boolean", "true"},
        {"<=>", "int NULL|int NULL", "boolean", "true"},
        {"<=>", "int NULL|int 1", "boolean", "false"},
        {"and", "boolean NULL|boolean false", "boolean", "false"},
        {"and", "boolean NULL|boolean true", "boolean", "NULL"},
        {"or", "boolean NULL|boolean true", "boolean", "true"},
        {"or", "boolean false|boolean NULL", "boolean", "NULL"},
        {"not", "boolean NULL", "boolean", "NULL"},
        {"like", "string Spark|string _park", "boolean", "true"},
        {"like", "string forest special packages requests|string %special%requests%", "boolean", "true"},
        {"like", "string requests special|string %special%requests%", "boolean", "false"},
        {"like", "string a%b|string a\\%b", "boolean", "true"},
        {"like", "string axb|string a\\%b", "boolean", "false"},
        {"like", "string a%b|string a/%b|string /", "boolean", "true"},
        {"like", "string ab|string a\\b", "boolean", "INVALID_FORMAT.ESC_IN_THE_MIDDLE"},
        {"like", "string ab|string ab\\", "boolean", "INVALID_FORMAT.ESC_AT_THE_END"},
        {"like", "string \xe6\xbc\xa2\xe5\xad\x97|string __", "boolean", "true"},
        {"like", "string \xe6\xbc\xa2\xe5\xad\x97|string ___", "boolean", "false"},
        {"like", "string |string %", "boolean", "true"},
        {"like", "string |string _%", "boolean", "false"},
        {"like", "string aXbXc|string %X_", "boolean", "true"},
        {"like", "string abab|string ab", "boolean", "false"},
        {"like", "string aab|string %ab", "boolean", "true"},
        {"like", "string aXXa|string a_%_a", "boolean", "true"},
        {"like", "string aXa|string a_%_a", "boolean", "false"},
        {"ilike", "string SPARK|string _Park", "boolean", "true"},
        {"ilike", "string STRASSE \xc3\x84|string strasse \xc3\xa4", "boolean", "true"},
        {"rlike", "string Spark SQL 4|string ^Sp.*\\d$", "boolean", "true"},
        {"rlike", "string abc|string (", "boolean", "INVALID_PARAMETER_VALUE.PATTERN"},
        {"rlike", "string aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!|string (a+)+$", "boolean", "false"},
        {"rlike", "string aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!|string (a+)+\\1$", "boolean", "INVALID_ARGUMENT"},
        {"coalesce", "int NULL|int 2|int 3", "int", "2"},
        {"greatest", "int 10|int 9|int NULL|int 11", "int", "11"},
        {"least", "double NaN|double 1", "double", "1.0"},
        {"abs", "int -2147483648", "int", "ARITHMETIC_OVERFLOW"},
        {"round", "decimal(3,1) 2.5", "decimal(3,0)", "3"},
        {"round", "decimal(3,1) -2.5", "decimal(3,0)", "-3"},
        {"round", "double 1.005|int 2", "double", "1.01"},
        {"round", "double 2.5|int 0", "double", "3.0"},
        {"round", "double 1234.5678|int -2", "double", "1200.0"},
        {"round", "int 25|int -1", "int", "30"},
        {"round", "tinyint 127|int -1", "tinyint", "ARITHMETIC_OVERFLOW"},
        {"ceil", "double -0.1", "bigint", "0"},
        {"ceil", "decimal(6,5) 3.14115|int 3", "decimal(5,3)", "3.142"},
        {"floor", "decimal(6,5) 3.14115|int -3", "decimal(4,0)", "0"},
        {"floor", "decimal(2,1) -9.9", "decimal(2,0)", "-10"},
        {"ln", "double 0", "double", "NULL"},
        {"sqrt", "double -1", "double", "NaN"},
        {"exp", "double 1", "double", "2.7182818284590455"},
        {"exp", "double -0.1", "double", "0.9048374180359595"},
        {"exp", "double 1000", "double", "Infinity"},
        {"power", "double 2|double 10", "double", "1024.0"},
        {"length", "string Spark \xe6\xbc\xa2\xe5\xad\x97 ", "int", "9"},
        {"upper", "string Stra\xc3\x9f""e", "string", "STRASSE"},
        {"lower", "string \xc3\x84 and more of it", "string", "\xc3\xa4 and more of it"},
        {"trim", "string   SparkSQL  ", "string", "SparkSQL"},
        {"trim", "string SSparkSQLS|string SL", "string", "parkSQ"},
        {"ltrim", "string   x ", "string", "x "},
        {"rtrim", "string \xe6\xbc\xa2\xe6\xbc\xa2x\xe6\xbc\xa2|string \xe6\xbc\xa2", "string", "\xe6\xbc\xa2\xe6\xbc\xa2x"},
        {"substring", "string Spark SQL|int 5", "string", "k SQL"},
        {"substring", "string Spark SQL|int -3", "string", "SQL"},
        {"substring", "string Spark SQL|int 5|int 1", "string", "k"},
        {"substring", "string abc|int -5|int 3", "string", "a"},
        {"substring", "string abc|int 0|int 2", "string", "ab"},
        {"substring", "string \xe6\xbc\xa2\xe5\xad\x97x|int 2|int 1", "string", "\xe5\xad\x97"},
        {"substring", "string 13-345-678-9012|int 1|int 2", "string", "13"},
        {"concat", "string Spark|string SQL|string  and more", "string", "SparkSQL and more"},
        {"concat", "string a|string NULL", "string", "NULL"},
        {"replace", "string ABCabc|string abc|string DEF", "string", "ABCDEF"},
        {"replace", "string ABCabcabcabcabc|string abc", "string", "ABC"},
        {"instr", "string SparkSQL|string SQL", "int", "6"},
        {"instr", "string SparkSQL|string sql", "int", "0"},
        {"lpad", "string hi|int 5|string ??", "string", "???hi"},
        {"lpad", "string hi|int 1|string ??", "string", "h"},
        {"rpad", "string hi|int 5", "string", "hi   "},
        {"reverse", "string Spark \xe6\xbc\xa2", "string", "\xe6\xbc\xa2 krapS"},
        {"quarter", "date 2016-08-31", "int", "3"},
        {"dayofweek", "date 2009-07-30", "int", "5"},
        {"dayofyear", "date 2016-04-09", "int", "100"},
        {"weekofyear", "date 2008-02-20", "int", "8"},
        {"weekofyear", "date 2021-01-03", "int", "53"},
        {"+", "time(6) 00:00:00|int 1", "time(6)", "UNSUPPORTED_FEATURE"},
        {"hour", "timestamp 2009-07-30 12:58:59", "int", "12"},
        {"second", "timestamp 2009-07-30 12:58:59.9", "int", "59"},
        {"date_add", "date 2016-07-30|int 1", "date", "2016-07-31"},
        {"add_months", "date 2016-08-31|int 1", "date", "2016-09-30"},
        {"datediff", "date 2009-07-31|date 2009-07-30", "int", "1"},
        {"last_day", "date 2009-01-12", "date", "2009-01-31"},
        {"trunc", "date 2019-08-04|string week", "date", "2019-07-29"},
        {"trunc", "date 2019-08-04|string quarter", "date", "2019-07-01"},
        {"trunc", "date 2015-10-27|string fortnight", "date", "NULL"},
    };
    int wrong = 0;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        const struct sc_expr *args[8];
        enum sc_fn fn;
        uint32_t n = arguments(cases[i].args, args);
        assert_true(sc_fn_find(sc_str_c(cases[i].fn), &fn));
        const struct sc_expr *e = sc_expr_call(&arena, fn, type_of(sc_str_c(cases[i].type)), args, n);
        const char *got = answer(e);
        if (strcmp(got, cases[i].want) != 0) {
            print_error("%s gives %s instead of %s\n", sc_expr_sql(&arena, e), got, cases[i].want);
            wrong++;
        }
        if (i % 16 == 0) sc_arena_reset(&arena);
    }
    assert_int_equal(wrong, 0);
    sc_arena_free(&arena);
}

static void casts_answer_as_spark_does(void **st) {
    (void)st;
    static const struct {
        const char *from, *to, *ansi, *legacy;
    } cases[] = {
        {"string  12 ", "int", "12", "12"},
        {"string 12.9", "int", "CAST_INVALID_INPUT", "12"},
        {"string abc", "int", "CAST_INVALID_INPUT", "NULL"},
        {"string 128", "tinyint", "CAST_INVALID_INPUT", "NULL"},
        {"string 1.23456789E7", "double", "1.23456789E7", "1.23456789E7"},
        {"string 12.345", "decimal(4,2)", "12.35", "12.35"},
        {"string 123.45", "decimal(4,2)", "NUMERIC_VALUE_OUT_OF_RANGE.WITH_SUGGESTION", "NULL"},
        {"string yes", "boolean", "true", "true"},
        {"string maybe", "boolean", "CAST_INVALID_INPUT", "NULL"},
        {"string 2024-02-30", "date", "CAST_INVALID_INPUT", "NULL"},
        {"string 2024-06-01 12:00:00Z", "timestamp", "2024-06-01 05:00:00", "2024-06-01 05:00:00"},
        {"string abcdef", "varchar3", "EXCEED_LIMIT_LENGTH", "abc"},
        {"string abc  ", "varchar3", "abc", "abc"},
        {"string a", "char3", "a  ", "a  "},
        {"int 300", "tinyint", "CAST_OVERFLOW", "44"},
        {"bigint 2147483648", "int", "CAST_OVERFLOW", "-2147483648"},
        {"double 3.99", "int", "3", "3"},
        {"double -3.99", "int", "-3", "-3"},
        {"double NaN", "int", "CAST_OVERFLOW", "0"},
        {"double 1e10", "int", "CAST_OVERFLOW", "2147483647"},
        {"double 9223372036854775807", "bigint", "9223372036854775807", "9223372036854775807"},
        {"double NaN", "decimal(10,0)", "NULL", "NULL"},
        {"bigint 90", "dt", "0 00:01:30.000000000", "0 00:01:30.000000000"},
        {"ym -10-2", "int", "-122", "-122"},
        {"string 01:02:03 PM", "time(6)", "13:02:03", "13:02:03"},
        {"double 300", "tinyint", "CAST_OVERFLOW", "44"},
        {"double 1.15", "decimal(3,1)", "1.2", "1.2"},
        {"float 0.1", "decimal(10,5)", "0.10000", "0.10000"},
        {"float 0.1", "double", "0.10000000149011612", "0.10000000149011612"},
        {"decimal(5,2) -1.99", "int", "-1", "-1"},
        {"decimal(5,2) 999.99", "decimal(4,1)", "NUMERIC_VALUE_OUT_OF_RANGE.WITH_SUGGESTION", "NULL"},
        {"decimal(5,2) 1.25", "decimal(4,1)", "1.3", "1.3"},
        {"decimal(5,2) 1.25", "string", "1.25", "1.25"},
        {"int 5", "decimal(3,2)", "5.00", "5.00"},
        {"int 50", "decimal(3,2)", "NUMERIC_VALUE_OUT_OF_RANGE.WITH_SUGGESTION", "NULL"},
        {"boolean true", "decimal(2,1)", "1.0", "1.0"},
        {"double 1e7", "string", "1.0E7", "1.0E7"},
        {"int 0", "boolean", "false", "false"},
        {"timestamp 1970-01-01 00:00:00", "bigint", "28800", "28800"},
        {"timestamp 1969-12-31 15:59:59.5", "bigint", "-1", "-1"},
        {"timestamp 1970-01-01 00:00:00.5", "double", "28800.5", "28800.5"},
        {"bigint 28800", "timestamp", "1970-01-01 00:00:00", "1970-01-01 00:00:00"},
        {"double 1.5", "timestamp", "1969-12-31 16:00:01.5", "1969-12-31 16:00:01.5"},
        {"timestamp 2024-06-01 23:00:00", "date", "2024-06-01", "2024-06-01"},
        {"date 2024-06-01", "timestamp", "2024-06-01 00:00:00", "2024-06-01 00:00:00"},
        {"timestamp 2024-06-01 23:00:00", "ntz", "2024-06-01 23:00:00", "2024-06-01 23:00:00"},
        {"ym 1-2", "string", "INTERVAL '1-2' YEAR TO MONTH", "INTERVAL '1-2' YEAR TO MONTH"},
        {"int 3", "day", "3 00:00:00.000000000", "3 00:00:00.000000000"},
        {"day 3", "int", "3", "3"},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++)
        for (int mode = SC_ANSI; mode <= SC_TRY; mode++) {
            const struct sc_expr *e = sc_expr_cast(&arena, literal(sc_str_c(cases[i].from)), type_of(sc_str_c(cases[i].to)), (enum sc_expr_mode)mode);
            const char *want = mode == SC_LEGACY ? cases[i].legacy : cases[i].ansi, *got = answer(e);
            if (mode == SC_TRY && strchr(want, '_')) want = "NULL"; /* where ANSI raises an error */
            if (strcmp(got, want) != 0) fail_msg("cast %s to %s in mode %d gives %s instead of %s", cases[i].from, cases[i].to, mode, got, want);
        }
    sc_arena_free(&arena);
}

/* ---- which rows are computed ---- */

static const struct sc_expr *call2(enum sc_fn fn, enum sc_type_id t, const struct sc_expr *l, const struct sc_expr *r) {
    return sc_expr_call2(&arena, fn, sc_type_of(t), l, r);
}

static void errors_arise_only_where_spark_evaluates(void **st) {
    (void)st;
    int32_t xs[] = {0, 1, 2, 0, 5};
    uint64_t valid = 0x17; /* the fourth is null */
    struct sc_vec x = {.type = sc_type_of(SC_T_INT), .phys = SC_P_I32, .data = xs, .valid = &valid}, out;
    struct sc_batch b = {.rows = 5, .n_cols = 1, .cols = &x};
    const struct sc_expr *c = sc_expr_column(&arena, 0, x.type, true, SC_STR("x")), *zero = literal(SC_STR("int 0")), *ten = literal(SC_STR("int 10"));
    const struct sc_expr *quotient = call2(SC_F_IDIV, SC_T_LONG, ten, c), *bad = call2(SC_F_GT, SC_T_BOOLEAN, quotient, literal(SC_STR("bigint 3")));
    const struct sc_expr *is_zero = call2(SC_F_EQ, SC_T_BOOLEAN, c, zero), *not_zero = call2(SC_F_NE, SC_T_BOOLEAN, c, zero);
    const struct sc_expr *guard[] = {is_zero, literal(SC_STR("bigint -1")), quotient}, *either[] = {c, quotient};
    const struct {
        const struct sc_expr *e;
        bool fails;
    } cases[] = {
        {bad, true},
        {call2(SC_F_AND, SC_T_BOOLEAN, not_zero, bad), false},
        {call2(SC_F_AND, SC_T_BOOLEAN, bad, not_zero), true},
        {call2(SC_F_OR, SC_T_BOOLEAN, is_zero, bad), false},
        {sc_expr_case(&arena, sc_type_of(SC_T_LONG), guard, 3), false},
        {sc_expr_call(&arena, SC_F_COALESCE, sc_type_of(SC_T_LONG), (const struct sc_expr *[]){sc_expr_cast(&arena, either[0], sc_type_of(SC_T_LONG), SC_ANSI), quotient}, 2), false},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_program *p;
        struct sc_run *r;
        assert_null(sc_program_compile(&arena, &cases[i].e, 1, &env, &p));
        assert_null(sc_run_new(p, &r));
        struct sc_error *err = sc_run_eval(r, &b, &out);
        if (cases[i].fails) {
            assert_true(err && err->cls == SC_E_DIVIDE_BY_ZERO);
            sc_error_free(err);
            sc_run_free(r);
            continue;
        }
        assert_null(err);
        const uint8_t *o = out.data;
        const int64_t *l = out.data;
        if (i == 1) assert_true(!o[0] && o[1] && o[2] && sc_vec_is_null(&out, 3) && !o[4]);
        if (i == 3) assert_true(o[0] && o[1] && o[2] && sc_vec_is_null(&out, 3) && !o[4]);
        if (i == 4) assert_true(l[0] == -1 && l[1] == 10 && l[2] == 5 && sc_vec_is_null(&out, 3) && l[4] == 2);
        if (i == 5) assert_true(l[0] == 0 && l[1] == 1 && l[2] == 2 && sc_vec_is_null(&out, 3) && l[4] == 5);
        sc_run_free(r);
    }
    sc_arena_free(&arena);
}

static void a_filter_keeps_its_answer_while_its_order_adapts(void **st) {
    (void)st;
    enum { ROWS = 2048 };
    static int32_t xs[ROWS];
    static int64_t ys[ROWS];
    for (int i = 0; i < ROWS; i++) {
        xs[i] = i % 100;
        ys[i] = i % 7;
    }
    struct sc_vec cols[] = {{.type = sc_type_of(SC_T_INT), .phys = SC_P_I32, .data = xs}, {.type = sc_type_of(SC_T_LONG), .phys = SC_P_I64, .data = ys}};
    struct sc_batch b = {.rows = ROWS, .n_cols = 2, .cols = cols};
    const struct sc_expr *x = sc_expr_column(&arena, 0, cols[0].type, true, SC_STR("x")), *y = sc_expr_column(&arena, 1, cols[1].type, true, SC_STR("y"));
    const struct sc_expr *preds[] = {
        call2(SC_F_GE, SC_T_BOOLEAN, x, literal(SC_STR("int 1"))),
        call2(SC_F_AND, SC_T_BOOLEAN, call2(SC_F_LT, SC_T_BOOLEAN, x, literal(SC_STR("int 90"))), call2(SC_F_EQ, SC_T_BOOLEAN, y, literal(SC_STR("bigint 3")))),
        call2(SC_F_GT, SC_T_BOOLEAN, call2(SC_F_IDIV, SC_T_LONG, literal(SC_STR("int 1000")), x), literal(SC_STR("bigint 20"))), /* fails for x = 0 */
    };
    struct sc_program *p;
    struct sc_run *r;
    assert_null(sc_program_compile(&arena, preds, 3, &env, &p));
    assert_null(sc_run_new(p, &r));
    for (int batch = 0; batch < 100; batch++) {
        static uint32_t sel[ROWS];
        uint32_t n = 0, k = 0;
        assert_null(sc_run_filter(r, &b, sel, &n));
        for (uint32_t i = 0; i < ROWS; i++)
            if (xs[i] >= 1 && xs[i] < 90 && ys[i] == 3 && 1000 / xs[i] > 20) assert_true(k < n && sel[k++] == i);
        assert_int_equal(k, n);
    }
    sc_run_free(r);
    sc_arena_free(&arena);
}

static void errors_tell_their_place(void **st) {
    (void)st;
    const struct sc_expr *args[] = {literal(SC_STR("int 2147483647")), literal(SC_STR("int 1"))}, *ret;
    struct sc_expr *e = sc_expr_call(&arena, SC_F_ADD, sc_type_of(SC_T_INT), args, 2);
    e->at = (struct sc_error_place){true, 7, 21, 1, 7};
    struct sc_error *err = sc_expr_fold(&arena, e, &env, &ret);
    char text[300];
    assert_non_null(err);
    assert_true(err->at.set && err->at.start == 7 && err->at.stop == 21);
    sc_error_message(err, text, sizeof text);
    assert_string_equal(text, "integer overflow. Use 'try_add' to get NULL instead. To get NULL or a wrapped value instead, set \"spark.sql.ansi.enabled\" to false.");
    sc_error_free(err);
    sc_arena_free(&arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(functions_answer_as_spark_does),
        cmocka_unit_test(casts_answer_as_spark_does),
        cmocka_unit_test(errors_arise_only_where_spark_evaluates),
        cmocka_unit_test(a_filter_keeps_its_answer_while_its_order_adapts),
        cmocka_unit_test(errors_tell_their_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
