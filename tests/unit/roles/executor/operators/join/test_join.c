/* Joins of every type against a naive one, whatever the width, batch size and memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "metrics/events/algorithms.h"
#include "roles/common/formats/format.h"
#include "roles/common/storage/storage.h"
#include "tests/support/run_plan.h"

struct join {
    const char *name;
    enum sc_join_type type;
    uint32_t n_keys;
    bool null_safe, null_aware, condition; /* left's last column < right's last */
    bool loop;
};

enum truth { NO, YES, UNKNOWN };

static enum truth matches(const struct join *j, const struct xp_table *l, uint64_t a, const struct xp_table *r, uint64_t b) {
    enum truth t = YES;
    for (uint32_t k = 0; k < j->n_keys; k++) {
        int64_t x = *xp_cell(l, a, k), y = *xp_cell(r, b, k);
        if (j->null_safe ? x != y : x != NIL && y != NIL && x != y) return NO;
        if (!j->null_safe && (x == NIL || y == NIL)) t = UNKNOWN;
    }
    int64_t x = *xp_cell(l, a, l->n_cols - 1), y = *xp_cell(r, b, r->n_cols - 1);
    if (!j->condition) return t;
    return x == NIL || y == NIL ? UNKNOWN : x < y ? t : NO;
}

static void add(struct sc_arena *a, struct xp_table *to, const struct xp_table *l, int64_t i, const struct xp_table *r, int64_t k, bool left, bool right) {
    if (!(to->n & (to->n + 1))) { /* room for the next power of two */
        int64_t *v = SC_NEW_N(a, int64_t, (to->n + 1) * 2 * to->n_cols);
        memcpy(v, to->v, to->n * to->n_cols * sizeof *v);
        to->v = v;
    }
    int64_t *row = &to->v[to->n++ * to->n_cols];
    for (uint32_t c = 0; left && c < l->n_cols; c++) *row++ = i < 0 ? NIL : *xp_cell(l, (uint64_t)i, c);
    for (uint32_t c = 0; right && c < r->n_cols; c++) *row++ = k < 0 ? NIL : *xp_cell(r, (uint64_t)k, c);
}

static struct xp_table naive(struct sc_arena *a, const struct join *j, const struct xp_table *l, const struct xp_table *r) {
    enum sc_join_type t = j->type;
    bool only_right = t == SC_JOIN_RIGHT_SEMI || t == SC_JOIN_RIGHT_ANTI;
    bool only_left = t == SC_JOIN_SEMI || t == SC_JOIN_ANTI || t == SC_JOIN_ANTI_NULL || t == SC_JOIN_MARK;
    struct xp_table out = {.n_cols = (only_right ? 0 : l->n_cols) + (only_left ? 0 : r->n_cols) + (t == SC_JOIN_MARK), .v = SC_NEW_N(a, int64_t, 1)};
    bool *met = SC_NEW_N(a, bool, r->n);
    for (uint64_t i = 0; i < l->n; i++) {
        bool yes = false, unknown = false;
        for (uint64_t k = 0; k < r->n; k++) {
            enum truth m = matches(j, l, i, r, k);
            unknown |= m == UNKNOWN;
            if (m != YES) continue;
            yes = met[k] = true;
            if (!only_left && !only_right) add(a, &out, l, (int64_t)i, r, (int64_t)k, true, true);
        }
        if (!yes && (t == SC_JOIN_LEFT || t == SC_JOIN_FULL || t == SC_JOIN_SINGLE)) add(a, &out, l, (int64_t)i, r, -1, true, true);
        if (t == SC_JOIN_SEMI ? yes : t == SC_JOIN_ANTI ? !yes : t == SC_JOIN_ANTI_NULL ? !yes && !unknown : t == SC_JOIN_MARK)
            add(a, &out, l, (int64_t)i, r, -1, true, false);
        if (t == SC_JOIN_MARK) out.v[out.n * out.n_cols - 1] = yes ? 1 : j->null_aware && unknown ? NIL : 0;
    }
    for (uint64_t k = 0; k < r->n; k++)
        if (met[k] ? t == SC_JOIN_RIGHT_SEMI : t == SC_JOIN_RIGHT || t == SC_JOIN_FULL || t == SC_JOIN_RIGHT_ANTI)
            add(a, &out, l, -1, r, (int64_t)k, !only_right, true);
    return out;
}

static struct sc_plan *plan_join(struct sc_arena *a, const struct join *j, const struct xp_table *l, const struct xp_table *r, uint32_t parts) {
    struct sc_plan *kids[] = {xp_plan_table(a, l, parts), xp_plan_table(a, r, parts)};
    struct sc_plan *p = xp_plan_new(a, j->loop ? SC_OP_LOOP_JOIN : SC_OP_JOIN, 2, kids);
    enum sc_join_type t = j->type;
    if (t == SC_JOIN_RIGHT_SEMI || t == SC_JOIN_RIGHT_ANTI)
        xp_plan_out_of(a, p, kids[1], NULL);
    else if (t == SC_JOIN_SEMI || t == SC_JOIN_ANTI || t == SC_JOIN_ANTI_NULL)
        xp_plan_out_of(a, p, kids[0], NULL);
    else if (t == SC_JOIN_MARK) {
        struct sc_plan mark = {0};
        const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
        xp_plan_out(a, &mark, 1, &boolean);
        xp_plan_out_of(a, p, kids[0], &mark);
    } else
        xp_plan_out_of(a, p, kids[0], kids[1]);
    p->join.type = (uint8_t)t;
    p->join.null_aware = j->null_aware;
    p->join.n_keys = j->n_keys;
    p->join.left_keys = SC_NEW_N(a, const struct sc_expr *, j->n_keys);
    p->join.right_keys = SC_NEW_N(a, const struct sc_expr *, j->n_keys);
    p->join.null_safe = j->null_safe ? SC_NEW_N(a, bool, j->n_keys) : NULL;
    for (uint32_t k = 0; k < j->n_keys; k++) {
        p->join.left_keys[k] = xp_col(a, kids[0], k);
        p->join.right_keys[k] = xp_col(a, kids[1], k);
        if (j->null_safe) p->join.null_safe[k] = true;
    }
    if (j->condition) {
        uint32_t c = r->n_cols - 1;
        const struct sc_expr *y = sc_expr_column(a, l->n_cols + c, kids[1]->out.fields[c].type, true, (struct sc_str){0});
        p->join.condition = sc_expr_call2(a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), xp_col(a, kids[0], l->n_cols - 1), y);
        p->join.searches = SC_ALGORITHM_BIT(RANGE_SEARCH);
    }
    return p;
}

static const struct join joins[] = {
    {"inner", SC_JOIN_INNER, 1, 0, 0, 0, 0},
    {"inner, condition", SC_JOIN_INNER, 1, 0, 0, 1, 0},
    {"inner, null-safe", SC_JOIN_INNER, 2, 1, 0, 0, 0},
    {"inner, two keys", SC_JOIN_INNER, 2, 0, 0, 0, 0},
    {"left", SC_JOIN_LEFT, 1, 0, 0, 0, 0},
    {"left, condition", SC_JOIN_LEFT, 1, 0, 0, 1, 0},
    {"right", SC_JOIN_RIGHT, 1, 0, 0, 0, 0},
    {"right, condition", SC_JOIN_RIGHT, 2, 0, 0, 1, 0},
    {"full", SC_JOIN_FULL, 1, 0, 0, 0, 0},
    {"full, condition", SC_JOIN_FULL, 1, 0, 0, 1, 0},
    {"semi", SC_JOIN_SEMI, 1, 0, 0, 0, 0},
    {"semi, condition", SC_JOIN_SEMI, 1, 0, 0, 1, 0},
    {"anti", SC_JOIN_ANTI, 1, 0, 0, 0, 0},
    {"anti, condition", SC_JOIN_ANTI, 1, 0, 0, 1, 0},
    {"not in", SC_JOIN_ANTI_NULL, 1, 0, 0, 0, 0},
    {"mark", SC_JOIN_MARK, 1, 0, 0, 0, 0},
    {"mark, condition", SC_JOIN_MARK, 1, 0, 0, 1, 0},
    {"mark, null-aware", SC_JOIN_MARK, 1, 0, 1, 0, 0},
    {"right semi", SC_JOIN_RIGHT_SEMI, 1, 0, 0, 0, 0},
    {"right semi, condition", SC_JOIN_RIGHT_SEMI, 1, 0, 0, 1, 0},
    {"right anti", SC_JOIN_RIGHT_ANTI, 1, 0, 0, 0, 0},
    {"loop inner", SC_JOIN_INNER, 0, 0, 0, 1, 1},
    {"loop left", SC_JOIN_LEFT, 0, 0, 0, 1, 1},
    {"loop right", SC_JOIN_RIGHT, 0, 0, 0, 1, 1},
    {"loop full", SC_JOIN_FULL, 0, 0, 0, 1, 1},
    {"loop semi", SC_JOIN_SEMI, 0, 0, 0, 1, 1},
    {"loop anti", SC_JOIN_ANTI, 0, 0, 0, 1, 1},
    {"loop mark", SC_JOIN_MARK, 0, 0, 0, 1, 1},
    {"cross", SC_JOIN_INNER, 0, 0, 0, 0, 1},
};

static void check(const struct join *j, const struct xp_table *l, const struct xp_table *r, uint32_t parts, const struct xp_how *how, const char *data) {
    struct sc_arena a = {0};
    struct xp_table want = naive(&a, j, l, r), got = xp_must_run(&a, plan_join(&a, j, l, r, parts), how);
    char what[200];
    snprintf(what, sizeof what, "%s, %s, width %u, batches of %u, %zu bytes", j->name, data, how->width, how->batch_rows, how->memory);
    xp_check_tables(&got, &want, false, what);
    sc_arena_free(&a);
}

static void every_type_equals_the_naive_join(void **s) {
    (void)s;
    static const enum sc_type_id keys[] = {SC_T_INT, SC_T_LONG, SC_T_STRING, SC_T_DOUBLE};
    struct sc_rand rand;
    sc_rand_seed(&rand, 1);
    for (uint32_t k = 0; k < SC_COUNTOF(keys); k++)
        for (uint32_t i = 0; i < SC_COUNTOF(joins); i++) {
            struct sc_arena a = {0};
            const enum sc_type_id types[] = {keys[k], keys[(k + 1) % 4], SC_T_STRING, SC_T_LONG};
            uint64_t range = 10 + sc_rand_below(&rand, 200);
            struct xp_table l = xp_table_random(&a, &rand, 4, types, 150, range, 12), r = xp_table_random(&a, &rand, 4, types, 90, range, i % 2 ? 0 : 12);
            for (uint32_t h = 0; h < xp_n_hows; h++) check(&joins[i], &l, &r, 5, &xp_hows[h], "random keys");
            sc_arena_free(&a);
        }
}

static void empty_sides_and_heavy_keys(void **s) {
    (void)s;
    static const enum sc_type_id types[] = {SC_T_INT, SC_T_INT, SC_T_LONG};
    struct sc_arena a = {0};
    struct sc_rand rand;
    sc_rand_seed(&rand, 2);
    struct xp_table none = xp_table_new(&a, 3, types, 0), some = xp_table_random(&a, &rand, 3, types, 70, 20, 9), one = xp_table_random(&a, &rand, 3, types, 1, 20, 0);
    struct xp_table heavy = xp_table_random(&a, &rand, 3, types, 130, 2, 0), nulls = xp_table_new(&a, 3, types, 3);
    for (uint32_t i = 0; i < 9; i++) nulls.v[i] = NIL;
    for (uint32_t i = 0; i < SC_COUNTOF(joins); i++)
        for (uint32_t h = 0; h < xp_n_hows; h++) {
            check(&joins[i], &none, &some, 2, &xp_hows[h], "nothing to probe");
            check(&joins[i], &some, &none, 2, &xp_hows[h], "nothing built");
            check(&joins[i], &some, &one, 1, &xp_hows[h], "one row built");
            check(&joins[i], &some, &nulls, 1, &xp_hows[h], "only nulls built");
            check(&joins[i], &nulls, &some, 1, &xp_hows[h], "only nulls probe");
            check(&joins[i], &heavy, &heavy, 3, &xp_hows[h], "few keys");
        }
    sc_arena_free(&a);
}

static void a_scalar_subquery_may_match_once(void **s) {
    (void)s;
    static const enum sc_type_id types[] = {SC_T_INT, SC_T_LONG};
    static const struct join single = {"single", SC_JOIN_SINGLE, 1, 0, 0, 0, 0}, scalar = {"scalar", SC_JOIN_SINGLE, 0, 0, 0, 0, 1};
    struct sc_arena a = {0};
    struct sc_rand rand;
    sc_rand_seed(&rand, 3);
    struct xp_table l = xp_table_random(&a, &rand, 2, types, 500, 150, 10), r = xp_table_new(&a, 2, types, 100), got;
    for (int64_t i = 0; i < 100; i++) *xp_cell(&r, (uint64_t)i, 0) = *xp_cell(&r, (uint64_t)i, 1) = i;
    struct xp_table first = r;
    first.n = 1;
    for (uint32_t h = 0; h < xp_n_hows; h++) {
        check(&single, &l, &r, 3, &xp_hows[h], "unique keys");
        check(&scalar, &l, &first, 1, &xp_hows[h], "one row");
    }
    *xp_cell(&r, 99, 0) = 0;
    *xp_cell(&l, 300, 0) = 0;
    for (uint32_t h = 0; h < xp_n_hows; h++) {
        struct sc_error *e = xp_run_plan(&a, plan_join(&a, &single, &l, &r, 1), &xp_hows[h], &got);
        assert_non_null(e);
        assert_int_equal(e->cls, SC_E_SCALAR_SUBQUERY_ROWS);
        sc_error_free(e);
    }
    sc_arena_free(&a);
}

/* The build side is many times the memory allowed: partitions on disk, and with few keys partitions in pieces. */
static void a_build_side_larger_than_memory(void **s) {
    (void)s;
    static const enum sc_type_id types[] = {SC_T_LONG, SC_T_STRING, SC_T_LONG};
    static const enum sc_join_type kinds[] = {SC_JOIN_INNER, SC_JOIN_LEFT, SC_JOIN_FULL, SC_JOIN_SEMI, SC_JOIN_ANTI, SC_JOIN_MARK, SC_JOIN_RIGHT_ANTI, SC_JOIN_RIGHT_SEMI};
    static const struct xp_how plenty = {2, 2048, 0, NULL}, little = {2, 2048, 2 << 20, NULL};
    struct sc_arena a = {0};
    struct sc_rand rand;
    sc_rand_seed(&rand, 4);
    for (uint32_t i = 0; i < SC_COUNTOF(kinds); i++) {
        char name[32];
        snprintf(name, sizeof name, "large, type %d", (int)kinds[i]);
        struct join j = {name, kinds[i], 1, 0, kinds[i] == SC_JOIN_MARK, 0, 0};
        struct xp_table l = xp_table_random(&a, &rand, 3, types, 40000, 200000, 50), r = xp_table_random(&a, &rand, 3, types, 90000, 200000, 50);
        for (uint64_t k = 0; k < 60000 && i % 2; k++) *xp_cell(&r, k, 0) = 17; /* one key that no partition holds */
        for (uint64_t k = 0; k < 3; k++) *xp_cell(&l, k * 1000, 0) = i % 2 ? 17 : NIL;
        struct sc_plan *p = plan_join(&a, &j, &l, &r, 4);
        struct xp_table want = xp_must_run(&a, p, &plenty), got = xp_must_run(&a, p, &little);
        xp_check_tables(&got, &want, false, j.name);
        assert_true(got.n > 0);
        sc_arena_free(&a);
    }
}

/* 20,000 rows (i, i % 1000) in a file, grouped by the second column and joined with a few of its values: the scan is told which, and
 * gives no others. */
static void scans_leave_out_what_no_join_looks_for(void **s) {
    (void)s;
    enum { ROWS = 20000, KEYS = 1000 };
    static const enum sc_type_id types[] = {SC_T_LONG, SC_T_LONG, SC_T_LONG};
    char path[] = "/tmp/sparkc-test-XXXXXX";
    struct sc_arena a = {0};
    FILE *f = fdopen(mkstemp(path), "w");
    assert_non_null(f);
    struct xp_table all = xp_table_new(&a, 2, types, ROWS), some = xp_table_new(&a, 2, types, 3);
    for (int64_t i = 0; i < ROWS; i++) {
        *xp_cell(&all, (uint64_t)i, 0) = i;
        *xp_cell(&all, (uint64_t)i, 1) = i % KEYS;
        fprintf(f, "%" PRId64 ",%" PRId64 "\n", i, i % KEYS);
    }
    fclose(f);
    for (uint64_t i = 0; i < 3; i++) some.v[i * 2] = some.v[i * 2 + 1] = (int64_t)i * 333;

    const struct sc_storage *st = sc_storage_local();
    struct sc_file_info *file;
    size_t n_files;
    struct sc_file_facts facts;
    xp_check_ok(st->list(st->self, &a, sc_str_c(path), &file, &n_files));
    const struct sc_format *csv = sc_format_find(SC_STR("csv"));
    struct sc_reader_env env = {.storage = st, .time_zone = "UTC"};
    xp_check_ok(csv->inspect(&a, &env, file, NULL, 0, &facts));
    struct sc_plan *scan = xp_plan_new(&a, SC_OP_SCAN, 0, NULL);
    const struct sc_type *longs[] = {sc_type_of(SC_T_LONG), sc_type_of(SC_T_LONG)};
    xp_plan_out(&a, scan, 2, longs);
    scan->id = 1;
    scan->scan = (struct sc_scan){.format = SC_STR("csv"), .table = scan->out, .splits = facts.splits, .n_splits = facts.n_splits};
    static uint32_t ordinals[] = {0, 1};
    scan->scan.columns = ordinals;
    for (uint32_t c = 0; c < 2; c++) scan->out.fields[c].name = facts.schema.fields[c].name;

    struct sc_plan *agg = xp_plan_new(&a, SC_OP_AGGREGATE, 1, &scan);
    xp_plan_out(&a, agg, 1, longs);
    const struct sc_expr *key = xp_col(&a, scan, 1);
    agg->agg.groups = &key;
    agg->agg.n_groups = 1;
    struct sc_plan *kids[] = {agg, xp_plan_table(&a, &some, 1)}, *join = xp_plan_new(&a, SC_OP_JOIN, 2, kids);
    xp_plan_out_of(&a, join, agg, kids[1]);
    const struct sc_expr *left = xp_col(&a, agg, 0), *right = xp_col(&a, kids[1], 0);
    join->join.n_keys = 1;
    join->join.left_keys = &left;
    join->join.right_keys = &right;
    for (uint32_t width = 1; width < 4; width += 2) {
        struct sc_op_metrics figures[XP_FIGURES] = {0};
        struct xp_table got = xp_must_run(&a, join, &(struct xp_how){width, 2048, 0, figures}), want = xp_table_new(&a, 3, types, 3);
        for (uint64_t i = 0; i < 9; i++) want.v[i] = (int64_t)(i / 3) * 333;
        xp_check_tables(&got, &want, false, "grouped and joined");
        assert_int_equal(figures[1].rows, 3 * ROWS / KEYS);
        join->join.type = SC_JOIN_LEFT; /* needs every row */
        memset(figures, 0, sizeof figures);
        got = xp_must_run(&a, join, &(struct xp_how){width, 2048, 0, figures});
        assert_int_equal(got.n, KEYS);
        assert_int_equal(figures[1].rows, ROWS);
        join->join.type = SC_JOIN_INNER;
    }
    assert_int_equal(remove(path), 0);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_type_equals_the_naive_join),
        cmocka_unit_test(empty_sides_and_heavy_keys),
        cmocka_unit_test(a_scalar_subquery_may_match_once),
        cmocka_unit_test(a_build_side_larger_than_memory),
        cmocka_unit_test(scans_leave_out_what_no_join_looks_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
