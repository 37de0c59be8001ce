/* Plans by their shape: rules.txt holds queries over TPC-H's tables and the plans that they must come to, without attribute
 * ids. With SC_GOLDEN=write the file is written anew: read the difference before keeping it. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "base/rand.h"
#include "base/vec.h"
#include "roles/common/plan/adaptive.h"
#include "roles/common/plan/code.h"
#include "roles/driver/compiler/shuffle.h"
#include "tests/support/sql_catalog.h"
#include "tests/support/tpch.h"

#define GOLDEN "tests/unit/roles/driver/compiler/optimizer/rules.txt"

static struct sql_catalog c;

static const char *path_of(const char *name) {
    const char *root = getenv("SC_ROOT");
    return sc_arena_printf(&c.a, "%s/%s", root ? root : ".", name);
}

static struct sc_str read_file(const char *name) {
    FILE *f = fopen(path_of(name), "r");
    if (!f) fail_msg("%s cannot be read", name);
    char *p = sc_arena_alloc(&c.a, 1 << 20);
    size_t n = fread(p, 1, (1 << 20) - 1, f);
    fclose(f);
    p[n] = 0;
    return (struct sc_str){p, n};
}

/* Takes #12 away. */
static char *without_ids(const char *s) {
    char *out = sc_arena_strdup(&c.a, s), *to = out;
    for (; *s; s++) {
        if (*s == '#' && s[1] >= '0' && s[1] <= '9') {
            while (s[1] >= '0' && s[1] <= '9') s++;
            continue;
        }
        *to++ = *s;
    }
    *to = 0;
    return out;
}

static const char *message(struct sc_error *e) {
    char text[512];
    sc_error_message(e, text, sizeof text);
    const char *s = sc_arena_printf(&c.a, "[%s] %s\n", sc_error_name(e), text);
    sc_error_free(e);
    return s;
}

/* The optimised plan, or the error. */
static const char *shape(const char *sql) {
    const struct sc_logical *plan;
    struct sc_error *e = sql_catalog_run(&c, sql, &plan);
    if (!e) e = sc_optimize(&c.a, plan, &c.env, &plan);
    return e ? message(e) : without_ids(sc_logical_explain(&c.a, plan));
}

/* Cases: "### name", the query, "---", the plan, an empty line. */
static void plans_have_their_shape(void **state) {
    (void)state;
    struct sc_buf anew = {0};
    uint32_t cases = 0, wrong = 0;
    const char *golden = read_file(GOLDEN).p, *at = strstr(golden, "### ");
    sc_put_bytes(&anew, golden, (size_t)(at - golden));
    while (at) {
        const char *end = strstr(at + 1, "\n### "), *line = strchr(at, '\n') + 1, *mid = strstr(line, "\n---\n");
        size_t n = end ? (size_t)(end + 1 - at) : strlen(at);
        assert_non_null(mid);
        const char *sql = sc_arena_strndup(&c.a, line, (size_t)(mid - line)), *got = shape(sql);
        struct sc_str wanted = sc_str_trim((struct sc_str){mid + 5, (size_t)(at + n - (mid + 5))});
        cases++;
        if (!sc_str_eq(sc_str_trim(sc_str_c(got)), wanted)) {
            wrong++;
            printf("%.*s\n%s\n-- gives\n%s-- instead of\n" SC_STR_FMT "\n", (int)(line - at - 1), at, sql, got, SC_STR_ARG(wanted));
        }
        sc_put_bytes(&anew, at, (size_t)(mid + 5 - at));
        sc_put_fmt(&anew, "%s\n", got);
        at = end ? end + 1 : NULL;
    }
    const char *mode = getenv("SC_GOLDEN");
    if (mode && strcmp(mode, "write") == 0) {
        FILE *f = fopen(path_of(GOLDEN), "w");
        assert_non_null(f);
        fwrite(anew.p, 1, anew.n - 1, f);
        fclose(f);
        wrong = 0;
    }
    sc_buf_free(&anew);
    assert_true(cases > 30);
    assert_int_equal(wrong, 0);
}

/* ---- TPC-H ---- */

struct survey {
    uint32_t cross, subqueries, distinct;
};

static bool look(const struct sc_expr *e, void *ctx) {
    struct survey *s = ctx;
    s->subqueries += e->kind == SC_X_SUBQUERY || e->kind == SC_X_OUTER;
    s->distinct += e->distinct;
    return true;
}

static void survey(const struct sc_plan *n, struct survey *s) {
    for (uint32_t i = 0; n->op == SC_OP_PROJECT && i < n->out.n; i++) sc_expr_walk(n->project.exprs[i], look, s);
    for (uint32_t i = 0; n->op == SC_OP_FILTER && i < n->filter.n_preds; i++) sc_expr_walk(n->filter.preds[i], look, s);
    for (uint32_t i = 0; n->op == SC_OP_AGGREGATE && i < n->agg.n_aggs; i++) sc_expr_walk(n->agg.aggs[i], look, s);
    s->cross += n->op == SC_OP_LOOP_JOIN && n->join.type != SC_JOIN_SINGLE;
    for (uint32_t i = 0; i < n->n_children; i++) survey(n->children[i], s);
}

static void tpch(uint32_t executors) {
    for (unsigned q = 1; q <= 22; q++) {
        const struct sc_logical *plan;
        const struct sc_topology topology = {executors, 2};
        struct sc_query got = {0};
        struct survey s = {0};
        struct sc_error *e = sql_catalog_run(&c, read_file(SC_F("tests/sql/tpch/q%02u.sql", q)).p, &plan);
        uint32_t columns = e ? 0 : plan->n_out;
        const char *last = e ? NULL : sc_arena_strndup(&c.a, plan->out[columns - 1].name.p, plan->out[columns - 1].name.n);
        if (!e) e = sc_optimize(&c.a, plan, &c.env, &plan);
        if (!e) e = sc_plan_physical(&c.a, plan, &c.env, &topology, &got);
        if (e) fail_msg("q%u: %s", q, message(e));
        assert_int_equal(got.out.n, columns);
        assert_true(sc_str_eqc(got.out.fields[columns - 1].name, last));
        assert_true(executors == 1 ? got.n_stages == 1 : got.n_stages > 1);
        for (uint32_t i = 0; i < got.n_stages; i++) {
            survey(got.stages[i].root, &s);
            if (sc_stage_check(&got.stages[i])) fail_msg("q%u, stage %u: %s", q, i, sc_stage_check(&got.stages[i]));
        }
        if (s.cross || s.subqueries || s.distinct) fail_msg("q%u has %u cross joins, %u subqueries, %u distinct aggregates", q, s.cross, s.subqueries, s.distinct);
    }
}

/* Finishes the stages in any order and with any sizes. */
static void run_adaptively(const struct sc_logical *plan, struct sc_topology topology, unsigned seed, const char *what) {
    struct sc_arena mem = {0};
    struct sc_query q;
    struct sc_rand random;
    sc_rand_seed(&random, seed);
    assert_null(sc_plan_physical(&mem, plan, &c.env, &topology, &q));
    struct sc_adaptive *a = q.adaptive;
    assert_non_null(a);
    struct sc_stage_output *outputs = SC_NEW_N(&mem, struct sc_stage_output, a->max_stages);
    for (uint32_t n_complete = 0;; n_complete++) {
        struct sc_error *e = a->advance(a, &c.conf, outputs);
        if (e) fail_msg("%s: %s", what, message(e));
        if (a->submitted.stages[a->submitted.n_stages - 1].output == SC_OUT_RESULT) break;
        if (a->submitted.n_stages == n_complete) fail_msg("%s: nothing runs, and the plan is not final", what);
        uint32_t i = (uint32_t)sc_rand_below(&random, a->submitted.n_stages);
        while (outputs[i].is_complete) i = (i + 1) % a->submitted.n_stages;
        uint64_t rows = sc_rand_below(&random, (uint64_t)1 << sc_rand_below(&random, 34));
        outputs[i] = (struct sc_stage_output){true, rows, rows * (1 + sc_rand_below(&random, 100))};
    }
    for (const struct sc_stage *s = a->submitted.stages; s < a->submitted.stages + a->submitted.n_stages; s++)
        if (sc_stage_check(s)) fail_msg("%s, stage %u: %s", what, s->id, sc_stage_check(s));
    const struct sc_schema *out = &a->submitted.stages[a->submitted.n_stages - 1].root->out;
    assert_int_equal(out->n, q.out.n);
    for (uint32_t i = 0; i < out->n; i++) assert_int_equal(out->fields[i].nullable, q.out.fields[i].nullable);
    sc_arena_free(&mem);
}

static void tpch_is_planned_again_whatever_its_stages_return(void **state) {
    (void)state;
    for (unsigned n = 1; n <= 22; n++) {
        const struct sc_logical *plan;
        assert_null(sql_catalog_run(&c, read_file(SC_F("tests/sql/tpch/q%02u.sql", n)).p, &plan));
        assert_null(sc_optimize(&c.a, plan, &c.env, &plan));
        for (unsigned seed = 0; seed < 40; seed++)
            run_adaptively(plan, (struct sc_topology){2 + seed % 4 * 30, 2}, seed, SC_F("q%u, seed %u", n, seed));
    }
}

static void joins_without_keys_are_planned_again_whatever_their_stages_return(void **state) {
    (void)state;
    static const char *const kinds[] = {"LEFT", "RIGHT", "FULL", "SEMI", "ANTI"};
    static const char *const smaller[] = {"range(9)", "range(9000000)", "(SELECT id % 99 id FROM range(9000000) GROUP BY 1)"};
    for (unsigned n = 0; n < SC_COUNTOF(kinds) * SC_COUNTOF(smaller); n++) {
        const char *sql = SC_F("SELECT * FROM %s a %s JOIN (SELECT id %% 99000000 k FROM range(990000000) GROUP BY 1) ON id < k",
                               smaller[n / SC_COUNTOF(kinds)], kinds[n % SC_COUNTOF(kinds)]);
        const struct sc_logical *plan;
        assert_null(sql_catalog_run(&c, sql, &plan));
        assert_null(sc_optimize(&c.a, plan, &c.env, &plan));
        for (unsigned seed = 0; seed < 40; seed++)
            run_adaptively(plan, (struct sc_topology){4, 2}, seed, SC_F("%s, seed %u", sql, seed));
    }
}

static uint32_t first_shuffle_partitions(const char *sql, uint32_t executors) {
    const struct sc_logical *plan;
    struct sc_query q;
    assert_null(sql_catalog_run(&c, sql, &plan));
    assert_null(sc_optimize(&c.a, plan, &c.env, &plan));
    assert_null(sc_plan_physical(&c.a, plan, &c.env, &(struct sc_topology){executors, 8}, &q));
    return q.stages[0].n_partitions;
}

static void shuffle_partitions_follow_slots(void **state) {
    (void)state;
    const char *large = "SELECT id, count(*) FROM (SELECT explode(array(id)) id FROM range(5000000)) GROUP BY id";
    assert_in_range(first_shuffle_partitions(large, 2), 64, 127);
    assert_true(first_shuffle_partitions(large, 8) >= 128);
    assert_in_range(first_shuffle_partitions("SELECT id % 9 FROM range(5000000) WHERE id < 9 GROUP BY 1", 100), 32, 64);
}

static void shuffle_partitions_follow_bytes(void **state) {
    (void)state;
    assert_int_equal(sc_plan_shuffle_partitions(&c.conf, 1e3), 32);
    assert_int_equal(sc_plan_shuffle_partitions(&c.conf, 1e10), 2048);
    assert_int_equal(sc_plan_shuffle_partitions(&c.conf, 1e12), SC_PLAN_PARTS_MAX);
}

static void tpch_runs_in_one_stage_on_one_executor(void **state) {
    (void)state;
    tpch(1);
}

static void tpch_is_cut_into_stages_for_several(void **state) {
    (void)state;
    tpch(4);
}

/* ---- what EXPLAIN does not show ---- */

static void products_of_small_decimals_take_64_bits(void **state) {
    (void)state;
    const struct sc_logical *plan;
    assert_null(sql_catalog_run(&c, "SELECT sum(l_extendedprice * (1 - l_discount)), sum(l_extendedprice * l_extendedprice * l_extendedprice * l_extendedprice) FROM lineitem", &plan));
    assert_null(sc_optimize(&c.a, plan, &c.env, &plan));
    while (plan->op != SC_L_AGGREGATE) plan = plan->children[0];
    assert_int_equal(sc_phys_of(plan->exprs.exprs[0]->args[0]->type), SC_P_I128);
    assert_int_equal(plan->exprs.exprs[0]->args[0]->phys, SC_P_I64);
    assert_int_equal(plan->exprs.exprs[1]->args[0]->phys, SC_P_I128);
}

/* The type with which the last query's relation is read. */
static const char *read_type(const char *sql) {
    const struct sc_logical *plan;
    struct sc_error *e = sql_catalog_run(&c, sql, &plan);
    if (!e) e = sc_optimize(&c.a, plan, &c.env, &plan);
    if (e) fail_msg("%s: %s", sql, message(e));
    while (plan->op != SC_L_RELATION) plan = plan->children[0];
    return sc_type_name(&c.a, plan->out[0].type);
}

static void only_fields_that_are_asked_for_are_read(void **state) {
    static const struct { const char *query, *type; } cases[] = {
        {"SELECT s.a.b FROM nested", "struct<a:struct<b:int>>"},
        {"SELECT s.a.b, s.c FROM nested", "struct<a:struct<b:int>,c:string>"},
        {"SELECT s.a FROM nested WHERE s.c > 'x'", "struct<a:struct<b:int,d:string>,c:string>"},
        {"SELECT s.l.x FROM nested", "struct<l:array<struct<x:string>>>"},
        {"SELECT s.l[1].x, s.m['k'].z FROM nested", "struct<l:array<struct<x:string>>,m:map<string,struct<z:string>>>"},
        {"SELECT e.y FROM nested LATERAL VIEW explode(s.l) t AS e", "struct<l:array<struct<y:int>>>"},
        {"SELECT size(s.l) FROM nested", "struct<l:array<struct<y:int>>>"},
        {"SELECT t.a.d FROM (SELECT s AS t, 1 AS i FROM nested) ORDER BY t.a.b", "struct<a:struct<b:int,d:string>>"},
        {"SELECT count(*) FROM nested WHERE s IS NULL", "struct<a:struct<b:int>>"},
        {"SELECT s, s.a.b FROM nested", "struct<a:struct<b:int,d:string>,c:string,l:array<struct<x:string,y:int>>,m:map<string,struct<z:string,w:int>>>"},
        {"SELECT max(s.a).b FROM nested", "struct<a:struct<b:int,d:string>>"},
    };
    const struct sc_logical *none;
    (void)state;
    assert_null(sql_catalog_run(&c, "CREATE TABLE nested (s STRUCT<a: STRUCT<b: INT, d: STRING>, c: STRING, l: ARRAY<STRUCT<x: STRING, y: INT>>, "
                                    "m: MAP<STRING, STRUCT<z: STRING, w: INT>>>) USING parquet", &none));
    for (size_t i = 0; i < SC_COUNTOF(cases); i++)
        if (strcmp(read_type(cases[i].query), cases[i].type)) fail_msg("%s reads %s", cases[i].query, read_type(cases[i].query));
}

static void rules_can_be_switched_off(void **state) {
    (void)state;
    struct sc_conf conf = {0};
    struct sc_compile_env other = c.env;
    const struct sc_logical *plan;
    other.conf = &conf;
    assert_null(sc_conf_set(&conf, SC_STR("spark.sql.optimizer.excludedRules"), SC_STR("x, org.apache.spark.sql.catalyst.optimizer.PruneColumns,DecorrelateSubqueries"), "test"));
    assert_null(sql_catalog_run(&c, "SELECT r_name FROM region WHERE r_regionkey IN (SELECT n_regionkey FROM nation)", &plan));
    assert_null(sc_optimize(&c.a, plan, &other, &plan));
    const char *text = without_ids(sc_logical_explain(&c.a, plan));
    assert_non_null(strstr(text, "r_comment")); /* not pruned */
    assert_non_null(strstr(text, "LeftSemi"));  /* a rule that is needed runs all the same */
    sc_conf_free(&conf);
}

static int start(void **state) {
    static const char *const tables[] = {"region", "nation", "supplier", "customer", "part", "partsupp", "orders", "lineitem"};
    (void)state;
    sql_catalog_init(&c);
    for (size_t i = 0; i < SC_COUNTOF(tables); i++) assert_null(sql_catalog_add(&c, sc_test_tpch(&c.a, tables[i])));
    return 0;
}

static int stop(void **state) {
    (void)state;
    sql_catalog_free(&c);
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plans_have_their_shape),
        cmocka_unit_test(tpch_runs_in_one_stage_on_one_executor),
        cmocka_unit_test(tpch_is_cut_into_stages_for_several),
        cmocka_unit_test(tpch_is_planned_again_whatever_its_stages_return),
        cmocka_unit_test(joins_without_keys_are_planned_again_whatever_their_stages_return),
        cmocka_unit_test(shuffle_partitions_follow_slots),
        cmocka_unit_test(shuffle_partitions_follow_bytes),
        cmocka_unit_test(products_of_small_decimals_take_64_bits),
        cmocka_unit_test(only_fields_that_are_asked_for_are_read),
        cmocka_unit_test(rules_can_be_switched_off),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
