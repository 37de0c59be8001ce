/* Stages as bytes: every operator goes out and comes back the same; nothing that is wrong comes in. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <xxhash.h>

#include "metrics/events/algorithms.h"
#include "roles/common/graph/graph.h"
#include "roles/common/native/bound.h"
#include "roles/common/plan/code.h"
#include "roles/common/plan/adaptive.h"
#include "roles/common/plan/explain.h"
#include "roles/common/plan/state/stateful.h"
#include "roles/common/serde/csv/style.h"
#include "roles/driver/compiler/logical.h"
#include "tests/support/plans.h"
#include "tests/support/sql_catalog.h"

#define C sc_tp_col

static struct sc_tp t;

static int start(void **state) {
    (void)state;
    t = (struct sc_tp){.next_id = 1};
    return 0;
}

static int stop(void **state) {
    (void)state;
    sc_arena_free(&t.a);
    return 0;
}

/* A query with every operator, for so many executors. */
static struct sc_query query(uint32_t executors) {
    sc_tp_plan o = sc_tp_table(&t, "orders"), l = sc_tp_table(&t, "lineitem"), c = sc_tp_table(&t, "customer"), n = sc_tp_table(&t, "nation");
    sc_tp_expr late = sc_tp_fn(&t, SC_F_LT, C(&t, l, "l_commitdate"), C(&t, l, "l_receiptdate"));
    sc_tp_plan x = sc_tp_join(&t, SC_JOIN_LEFT, o, sc_tp_filter(&t, l, late), sc_tp_fn(&t, SC_F_EQ, C(&t, o, "o_orderkey"), C(&t, l, "l_orderkey")));
    x = sc_tp_join(&t, SC_JOIN_INNER, x, n, sc_tp_fn(&t, SC_F_LT, C(&t, n, "n_nationkey"), C(&t, o, "o_custkey")));
    x = sc_tp_group(&t, x, 1, C(&t, o, "o_custkey"), sc_tp_agg(&t, SC_F_COUNT, sc_type_of(SC_T_LONG), C(&t, l, "l_orderkey"), false), NULL);
    sc_tp_plan y = sc_tp_limit(&t, c, 7);
    x = sc_tp_union(&t, x, sc_tp_project(&t, y, C(&t, y, "c_custkey"), C(&t, y, "c_nationkey"), NULL));
    struct sc_logical *v = SC_NEW(&t.a, struct sc_logical), *r = SC_NEW(&t.a, struct sc_logical);
    static const struct sc_value row[2] = {{.i = 1}, {.null = true}}, *const rows[1] = {row};
    struct sc_attr long_attr = {0, SC_STR("id"), sc_type_of(SC_T_LONG), true};
    *v = (struct sc_logical){.op = SC_L_VALUES, .n_out = 2, .out = SC_NEW_N(&t.a, struct sc_attr, 2), .values = {(const struct sc_value **)rows, 1}};
    *r = (struct sc_logical){.op = SC_L_RANGE, .n_out = 1, .out = SC_NEW(&t.a, struct sc_attr), .range = {0, 10, 3}};
    v->out[0] = v->out[1] = r->out[0] = long_attr;
    v->out[0].id = t.next_id++, v->out[1].id = t.next_id++, r->out[0].id = t.next_id++;
    r->out[0].nullable = false;
    x = sc_tp_union(&t, x, sc_tp_join(&t, SC_JOIN_INNER, v, sc_tp_project(&t, r, NULL), NULL));
    x = sc_tp_filter(&t, x, sc_tp_fn(&t, SC_F_GT, C(&t, x, "o_custkey"), sc_tp_int(&t, 1)));
    x = sc_tp_limit(&t, sc_tp_sort(&t, x, C(&t, x, "o_custkey"), true), 10);
    x = sc_tp_sort(&t, sc_tp_join(&t, SC_JOIN_INNER, x, n, sc_tp_fn(&t, SC_F_NE, C(&t, x, "o_custkey"), C(&t, n, "n_nationkey"))), C(&t, n, "n_name"), false);
    const struct sc_conf conf = {0};
    const struct sc_compile_env env = {.conf = &conf, .time_zone = "UTC"};
    const struct sc_topology topology = {executors, 4};
    struct sc_query q = {0};
    assert_null(sc_plan_physical(&t.a, x, &env, &topology, &q));
    static struct sc_option option = {SC_STR("compression"), SC_STR("zstd")};
    const struct sc_write w = {.folder = SC_STR("/t/_temporary-1"), .format = SC_STR("parquet"), .options = &option, .n_options = 1, .n_partition = 2, .max_rows = 9};
    assert_null(sc_plan_write(&t.a, &w, NULL, &q));
    return q;
}

/* The operators that only SQL makes. */
static struct sc_query query_of(struct sql_catalog *c, const char *sql, uint32_t executors) {
    const struct sc_logical *plan, *optimized;
    struct sc_query q = {0};
    assert_null(sql_catalog_run(c, sql, &plan));
    assert_null(sc_optimize(&c->a, plan, &c->env, &optimized));
    assert_null(sc_plan_physical(&c->a, optimized, &c->env, &(struct sc_topology){executors, 4}, &q));
    return q;
}

static void mark(const struct sc_plan *n, bool *seen) {
    seen[n->op] = true;
    for (uint32_t i = 0; i < n->n_children; i++) mark(n->children[i], seen);
}

/* Bytes do not tell "no key is null-safe", by which joins choose how to look rows up, from a list that says so of each. */
static void check_null_safe(const struct sc_plan *n, const struct sc_plan *was) {
    if (n->op == SC_OP_JOIN) assert_int_equal(n->join.null_safe != NULL, was->join.null_safe != NULL);
    for (uint32_t i = 0; i < n->n_children; i++) check_null_safe(n->children[i], was->children[i]);
}

/* The first stage with each operator is a seed of tests/fuzz/fuzz_plan.c. One that the decoder refuses would lead that nowhere. */
static void check_seed(const struct sc_buf *stage, int op) {
    const char *root = getenv("SC_ROOT"), *mode = getenv("SC_GOLDEN");
    const bool writes = mode && strcmp(mode, "write") == 0;
    FILE *f = fopen(SC_F("%s/tests/fuzz/corpus/plan/operator-%d", root ? root : ".", op), writes ? "w+" : "r");
    unsigned char body[1 << 14];
    struct sc_buf b = {0};
    struct sc_stage *s;
    if (f && writes) fwrite(stage->p + SC_PLAN_HEAD, 1, stage->n - SC_PLAN_HEAD, f), rewind(f);
    const size_t n = f ? fread(body, 1, sizeof body, f) : 0;
    if (f) fclose(f);
    sc_put_bytes(&b, stage->p, 8); /* magic and version */
    sc_put_u32(&b, (uint32_t)n);
    sc_put_u64(&b, XXH3_64bits(body, n));
    sc_put_bytes(&b, body, n);
    if (sc_stage_decode(&t.a, b.p, b.n, &s)) fail_msg("the seed of operator %d is out of date: run this test with SC_GOLDEN=write", op);
    sc_buf_free(&b);
}

static void round_trip(const struct sc_query *q, bool *seen) {
    for (uint32_t i = 0; i < q->n_stages; i++) {
        struct sc_buf b = {0}, again = {0};
        struct sc_stage *s = NULL;
        assert_null(sc_stage_encode(&b, &q->stages[i]));
        assert_null(sc_stage_decode(&t.a, b.p, b.n, &s));
        assert_int_equal(s->id, q->stages[i].id);
        assert_int_equal(s->n_partitions, q->stages[i].n_partitions);
        assert_int_equal(s->determinate, q->stages[i].determinate);
        assert_null(sc_stage_encode(&again, s));
        assert_int_equal(b.n, again.n);
        assert_memory_equal(b.p, again.p, b.n);
        bool was_seen[SC_OP_COUNT];
        memcpy(was_seen, seen, sizeof was_seen);
        mark(s->root, seen);
        int op = 0;
        while (op < SC_OP_COUNT && seen[op] == was_seen[op]) op++;
        if (op < SC_OP_COUNT) check_seed(&b, op);
        check_null_safe(s->root, q->stages[i].root);
        sc_buf_free(&b);
        sc_buf_free(&again);
    }
}

/* SQL alone cannot define a Python function, so the operator is put on top of a query's last stage. */
static struct sc_query python_query(struct sql_catalog *c, uint32_t executors) {
    struct sc_query q = query_of(c, "SELECT id FROM range(3)", executors);
    struct sc_stage *last = &q.stages[q.n_stages - 1];
    struct sc_plan *python = SC_NEW(&t.a, struct sc_plan);
    struct sc_plan **children = SC_NEW(&t.a, struct sc_plan *);
    children[0] = last->root;
    *python = (struct sc_plan){.op = SC_OP_PYTHON, .id = 99, .out = last->root->out};
    python->children = children;
    python->n_children = 1;
    python->python = (struct sc_python_job){.name = SC_STR("f"),
                                            .record = SC_STR("record"),
                                            .interpreter = SC_STR("python3"),
                                            .session = SC_STR("session"),
                                            .n_passed = 1,
                                            .batch_rows = 10,
                                            .batch_bytes = 1000,
                                            .row_by_row = true,
                                            .is_deterministic = true};
    last->root = python;
    return q;
}

/* Nor can it define a stream. */
static struct sc_query stateful_query(struct sql_catalog *c, uint32_t executors) {
    static const struct sc_state_op op = {
        .kind = SC_STATE_EVENT_TIME, .run_id = {"run", 3}, .batch = 7, .n_partitions = 1, .versions_kept = 2};
    struct sc_query q = query_of(c, "SELECT timestamp_seconds(id) FROM range(3)", executors);
    struct sc_stage *last = &q.stages[q.n_stages - 1];
    struct sc_plan *node = SC_NEW(&t.a, struct sc_plan);
    *node = (struct sc_plan){.op = SC_OP_STATEFUL, .id = 99, .out = last->root->out, .n_children = 1, .stateful = &op};
    node->children = SC_NEW(&t.a, struct sc_plan *);
    node->children[0] = last->root;
    last->root = node;
    return q;
}

/* Nor a native function. */
static struct sc_query native_query(struct sql_catalog *c, uint32_t executors) {
    struct sc_query q = query_of(c, "SELECT array(id) FROM range(3)", executors);
    struct sc_stage *last = &q.stages[q.n_stages - 1];
    struct sc_plan *node = SC_NEW(&t.a, struct sc_plan);
    *node = (struct sc_plan){.op = SC_OP_NATIVE, .id = 99, .out = last->root->out, .n_children = 1};
    node->native = sc_native_bind(&t.a, &sc_graph_spanning_forest, SC_STR("model"));
    node->children = SC_NEW(&t.a, struct sc_plan *);
    node->children[0] = last->root;
    last->root = node;
    return q;
}

static void every_operator_comes_back_the_same(void **state) {
    static const char *const sql[] = {
        "SELECT col1, sum(col2), grouping(col1) FROM VALUES (1, 2), (3, 4) GROUP BY ROLLUP (col1)",
        "SELECT col1, rank() OVER (ORDER BY col2), sum(col2) OVER (PARTITION BY col1 ORDER BY col2 ROWS 1 PRECEDING) FROM VALUES (1, 2), (3, 4)",
        "SELECT id, explode(array(id, 2)) FROM range(3)",
        "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 5) SELECT * FROM r",
        "SELECT TRANSFORM(id, 'a') USING 'sh -c cat' AS (x) FROM range(3)",
        "SELECT /*+ REPARTITION(3, id) */ id FROM range(9) SORT BY id DESC",
        "SELECT /*+ COALESCE(2), REBALANCE(id) */ id FROM range(9)",
    };
    (void)state;
    bool seen[SC_OP_COUNT] = {0};
    struct sql_catalog c;
    sql_catalog_init(&c);
    for (uint32_t executors = 1; executors <= 4; executors += 3) {
        struct sc_query q = query(executors);
        round_trip(&q, seen);
        q = stateful_query(&c, executors);
        round_trip(&q, seen);
        q = python_query(&c, executors);
        round_trip(&q, seen);
        q = native_query(&c, executors);
        round_trip(&q, seen);
        for (size_t i = 0; i < SC_COUNTOF(sql); i++) {
            q = query_of(&c, sql[i], executors);
            round_trip(&q, seen);
        }
    }
    sql_catalog_free(&c);
    for (int op = 0; op < SC_OP_COUNT; op++)
        if (!seen[op]) fail_msg("operator %d was not tried", op);
}

/* FORMATTED numbers operators from the leaves up and then tells of each; figures stand beside the operators that have them. */
static void explained_with_numbers_and_figures(void **state) {
    (void)state;
    sc_tp_plan n = sc_tp_table(&t, "nation");
    const struct sc_conf conf = {0};
    const struct sc_compile_env env = {.conf = &conf, .time_zone = "UTC"};
    struct sc_query q = {0};
    sc_tp_plan few = sc_tp_filter(&t, n, sc_tp_fn(&t, SC_F_IS_NOT_NULL, C(&t, n, "n_name"), NULL));
    assert_null(sc_plan_physical(&t.a, sc_tp_sort(&t, sc_tp_limit(&t, few, 3), C(&t, n, "n_name"), false), &env, &(struct sc_topology){4, 2}, &q));
    const char *text = sc_query_explain_as(&t.a, &q, &(struct sc_explain){.formatted = true});
    assert_non_null(strstr(text, "Sort ("));
    const char *scan = strstr(text, "\n(1) Scan parquet ");
    assert_non_null(scan);
    assert_non_null(strstr(scan, "\n(2) Limit\nInput ["));
    assert_non_null(strstr(text, "Exchange ("));
    struct sc_op_figures *f = SC_NEW_N(&t.a, struct sc_op_figures, sc_query_ids(&q));
    f[q.stages[q.n_stages - 1].root->id] = (struct sc_op_figures){.rows = 3, .batches = 1, .cpu_ns = 2500000, .peak = 3 << 20};
    text = sc_query_explain_as(&t.a, &q, &(struct sc_explain){.figures = f, .n_figures = sc_query_ids(&q)});
    assert_non_null(strstr(text, "(rows: 3, batches: 1, time: 2.5 ms, memory: 3.0 MiB)"));
}

static void splits_travel_with_gangs_only(void **state) {
    (void)state;
    struct sc_query gang = query(1), cluster = query(4);
    struct sc_buf a = {0}, b = {0};
    assert_int_equal(gang.n_stages, 1);
    assert_true(gang.stages[0].gang);
    assert_null(sc_stage_encode(&a, &gang.stages[0]));
    assert_non_null(memmem(a.p, a.n, "/t.parquet", 10));
    for (uint32_t i = 0; i < cluster.n_stages; i++) assert_null(sc_stage_encode(&b, &cluster.stages[i]));
    assert_null(memmem(b.p, b.n, "/t.parquet", 10));
    sc_buf_free(&a);
    sc_buf_free(&b);
}

static void refuse(const void *p, size_t n, const char *reason) {
    struct sc_stage *s;
    char text[256];
    struct sc_error *e = sc_stage_decode(&t.a, p, n, &s);
    assert_non_null(e);
    assert_int_equal(e->cls, SC_E_PROTOCOL);
    sc_error_message(e, text, sizeof text);
    if (!strstr(text, reason)) fail_msg("%s", text);
    sc_error_free(e);
}

static void damage_is_found(void **state) {
    (void)state;
    struct sc_query q = query(1);
    struct sc_buf b = {0};
    assert_null(sc_stage_encode(&b, &q.stages[0]));
    for (size_t n = 0; n < b.n; n += 1 + n / 8) refuse(b.p, n, n < SC_PLAN_HEAD ? "not a serialized plan" : "truncated");
    for (size_t i = SC_PLAN_HEAD; i < b.n; i += 13) {
        b.p[i] ^= 0x40;
        refuse(b.p, b.n, "checksum");
        b.p[i] ^= 0x40;
    }
    b.p[4]++;
    refuse(b.p, b.n, "version");
    sc_buf_free(&b);
}

/* Bytes that are wrong but have the right checksum: refused, or a plan that is sound in itself. */
static void lies_are_refused_or_harmless(void **state) {
    (void)state;
    struct sc_query q = query(4);
    uint32_t refused = 0, accepted = 0;
    for (uint32_t s = 0; s < q.n_stages; s++) {
        struct sc_buf b = {0};
        assert_null(sc_stage_encode(&b, &q.stages[s]));
        for (size_t i = SC_PLAN_HEAD; i < b.n; i++) {
            for (unsigned bit = 0; bit < 8; bit += 3) {
                struct sc_arena a = {0};
                struct sc_stage *got;
                b.p[i] ^= (unsigned char)(1u << bit);
                uint64_t sum = XXH3_64bits(b.p + SC_PLAN_HEAD, b.n - SC_PLAN_HEAD);
                memcpy(b.p + 12, &sum, 8);
                struct sc_error *e = sc_stage_decode(&a, b.p, b.n, &got);
                if (!e) assert_null(sc_stage_check(got));
                accepted += !e;
                refused += e != NULL;
                sc_error_free(e);
                sc_arena_free(&a);
                b.p[i] ^= (unsigned char)(1u << bit);
            }
        }
        sc_buf_free(&b);
    }
    assert_true(refused > 1000 && accepted > 0); /* a letter of a name may be any */
}

static void inconsistent_plans_are_named(void **state) {
    (void)state;
    struct sc_query q = query(1);
    struct sc_stage s = q.stages[0];
    struct sc_plan *sort = s.root;
    while (sort->op != SC_OP_SORT) sort = sort->children[0];
    struct sc_sort_key key = sort->sort.keys[0], *keys = sort->sort.keys;
    key.expr = sc_expr_column(&t.a, 99, sc_type_of(SC_T_LONG), true, (struct sc_str){0});
    sort->sort.keys = &key;
    assert_string_equal(sc_stage_check(&s), "a sort does not match its input");
    sort->sort.keys = keys;
    assert_null(sc_stage_check(&s));
    s.output = SC_OUT_HASH;
    assert_string_equal(sc_stage_check(&s), "a stage has partition keys without hash partitioning, or hash partitioning without keys");
}

static void algorithms_that_do_not_apply_are_refused(void **state) {
    (void)state;
    struct sql_catalog c;
    sql_catalog_init(&c);
    struct sc_query q = query_of(&c, "SELECT min(a.id) OVER (ORDER BY b.id ROWS 1 PRECEDING) FROM range(9) a JOIN range(9) b ON a.id < b.id", 1);
    struct sc_plan *window = q.stages->root, *join;
    while (window->op != SC_OP_WINDOW) window = window->children[0];
    for (join = window; join->op != SC_OP_LOOP_JOIN;) join = join->children[0];
    assert_null(sc_stage_check(q.stages));
    const uint8_t wrong[] = {SC_ALGORITHM_NONE, SC_ALGORITHM_SLIDING_MULTISET, SC_ALGORITHM_REMOVABLE_AGGREGATE, UINT8_MAX};
    for (size_t i = 0; i < SC_COUNTOF(wrong); i++) {
        window->window.fns->algorithm = wrong[i];
        assert_string_equal(sc_stage_check(q.stages), "a window function's algorithm does not apply to it");
    }
    window->window.fns->algorithm = SC_ALGORITHM_SEGMENT_TREE;
    assert_null(sc_stage_check(q.stages));
    join->join.searches |= SC_ALGORITHM_BIT(SUBSTRING_SEARCH);
    assert_string_equal(sc_stage_check(q.stages), "a join's algorithm does not apply to it");
    sql_catalog_free(&c);
}

static struct sc_plan *first_scan(struct sc_plan *n) {
    while (n->op != SC_OP_SCAN) n = n->children[0];
    return n;
}

static void refuse_stage(const struct sc_stage *s) {
    struct sc_buf b = {0};
    assert_null(sc_stage_encode(&b, s));
    refuse(b.p, b.n, "");
    sc_buf_free(&b);
}

static void hints_travel_and_tell_scans_apart(void **state) {
    (void)state;
    struct sc_query q = query(1);
    struct sc_plan *scan = first_scan(q.stages->root);
    const struct sc_str text = SC_STR("a\n");
    const struct sc_scan_hints hints[] = {
        {.defaults = &(struct sc_option){text, text}, .n_defaults = 1},
        {.ids = (int64_t[]){SC_NO_ID, -1}, .n_ids = 2},
        {.lengths = (uint32_t[]){0, 5}, .n_lengths = 2},
        {.width = 3}, {.has_width = true}, {.has_namesakes = true}, {.is_snapshot = true}, {.is_external = true},
        {.mapping = text}, {.system_zone = text}, {.inferred_format = text},
        {.external_filters = text}, {.external_query = text},
        {.detected.flags = SC_DETECTED_ALL}, {.detected.skip_lines = text},
        {.detected = {.styles = &(struct sc_detected_style){text, SC_STYLE_LAST}, .n_styles = 1}},
    };
    for (size_t i = 0; i < SC_COUNTOF(hints); i++) {
        struct sc_buf b = {0};
        struct sc_stage *got;
        scan->scan.hints = hints[i];
        assert_null(sc_stage_encode(&b, q.stages));
        assert_null(sc_stage_decode(&t.a, b.p, b.n, &got));
        sc_buf_free(&b);
        for (size_t k = 0; k < SC_COUNTOF(hints); k++) {
            unsigned char digests[2][SC_STAGE_DIGEST_BYTES];
            scan->scan.hints = hints[k];
            assert_null(sc_stage_digest(q.stages, digests[0]));
            assert_null(sc_stage_digest(got, digests[1]));
            assert_int_equal(!memcmp(digests[0], digests[1], sizeof *digests), i == k);
        }
    }
    const struct sc_scan_hints wrong[] = {
        {.width = UINT32_MAX},
        {.lengths = (uint32_t[]){UINT32_MAX}, .n_lengths = 1},
        {.detected.flags = SC_DETECTED_ALL + 1},
        {.detected.skip_lines = SC_STR("a")},
        {.detected = {.styles = &(struct sc_detected_style){text, SC_STYLE_LAST + 1}, .n_styles = 1}},
    };
    for (size_t i = 0; i < SC_COUNTOF(wrong); i++) {
        scan->scan.hints = wrong[i];
        refuse_stage(q.stages);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_operator_comes_back_the_same, start, stop),
        cmocka_unit_test_setup_teardown(explained_with_numbers_and_figures, start, stop),
        cmocka_unit_test_setup_teardown(splits_travel_with_gangs_only, start, stop),
        cmocka_unit_test_setup_teardown(damage_is_found, start, stop),
        cmocka_unit_test_setup_teardown(lies_are_refused_or_harmless, start, stop),
        cmocka_unit_test_setup_teardown(inconsistent_plans_are_named, start, stop),
        cmocka_unit_test_setup_teardown(algorithms_that_do_not_apply_are_refused, start, stop),
        cmocka_unit_test_setup_teardown(hints_travel_and_tell_scans_apart, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
