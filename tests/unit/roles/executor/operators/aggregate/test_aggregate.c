/* Grouping against a naive one, in one piece and by partial and final halves, whatever the width, batch size and memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "roles/common/functions/aggregate/aggregate.h"
#include "tests/support/run_plan.h"

/* count(*), count(x), sum(x), min(s), max(x) over the last two columns: a bigint x and a string s. */
enum { AGGS = 5 };

static const struct sc_expr *agg(struct sc_arena *a, enum sc_fn fn, enum sc_type_id t, const struct sc_expr *arg) {
    struct sc_expr *e = SC_NEW(a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, 1);
    args[0] = arg;
    *e = (struct sc_expr){.kind = SC_X_AGG, .fn = (uint16_t)fn, .type = sc_type_of(t), .phys = (uint8_t)sc_phys_of(sc_type_of(t)), .nullable = true,
                          .args = args, .n_args = arg != NULL};
    return e;
}

static const struct sc_expr **calls(struct sc_arena *a, const struct sc_plan *in, uint32_t x, uint32_t s) {
    const struct sc_expr **v = SC_NEW_N(a, const struct sc_expr *, AGGS);
    v[0] = agg(a, SC_F_COUNT, SC_T_LONG, NULL);
    v[1] = agg(a, SC_F_COUNT, SC_T_LONG, xp_col(a, in, x));
    v[2] = agg(a, SC_F_SUM, SC_T_LONG, xp_col(a, in, x));
    v[3] = agg(a, SC_F_MIN, SC_T_STRING, xp_col(a, in, s));
    v[4] = agg(a, SC_F_MAX, SC_T_LONG, xp_col(a, in, x));
    return v;
}

static struct xp_table naive(struct sc_arena *a, const struct xp_table *t, uint32_t groups) {
    struct xp_table out = {.n_cols = groups + AGGS, .v = SC_NEW_N(a, int64_t, (t->n + 1) * (groups + AGGS))};
    for (uint64_t r = 0; r < t->n || (!groups && !r); r++) {
        uint64_t g = 0;
        for (; g < out.n; g++)
            if (!groups || memcmp(xp_cell(&out, g, 0), xp_cell(t, r, 0), groups * sizeof(int64_t)) == 0) break;
        int64_t *to = xp_cell(&out, g, groups);
        if (g == out.n) {
            for (uint32_t c = 0; c < groups; c++) *xp_cell(&out, g, c) = *xp_cell(t, r, c);
            to[2] = to[3] = to[4] = NIL;
            out.n++;
        }
        if (r == t->n) break; /* no rows and no groups */
        int64_t x = *xp_cell(t, r, t->n_cols - 2), s = *xp_cell(t, r, t->n_cols - 1);
        to[0]++;
        if (s != NIL && (to[3] == NIL || s < to[3])) to[3] = s;
        if (x == NIL) continue;
        to[1]++;
        to[2] = to[2] == NIL ? x : to[2] + x;
        to[4] = SC_MAX(to[4], x);
    }
    return out;
}

/* Without aggs: the different keys. */
static struct sc_plan *plan_agg(struct sc_arena *a, struct sc_plan *in, enum sc_agg_phase phase, uint32_t groups, const struct sc_expr **aggs) {
    struct sc_plan *p = xp_plan_new(a, SC_OP_AGGREGATE, 1, &in);
    const struct sc_type *types[64];
    uint32_t n = 0, n_aggs = aggs ? AGGS : 0;
    p->agg.phase = (uint8_t)phase;
    p->agg.n_groups = groups;
    p->agg.n_aggs = n_aggs;
    p->agg.aggs = aggs;
    p->agg.groups = SC_NEW_N(a, const struct sc_expr *, groups);
    for (; n < groups; n++) {
        p->agg.groups[n] = xp_col(a, in, n);
        types[n] = in->out.fields[n].type;
    }
    for (uint32_t i = 0; i < n_aggs; i++) {
        struct sc_agg_fn f;
        xp_check_ok(sc_agg_fn_get(aggs[i], &f));
        bool states = phase == SC_AGG_PARTIAL || phase == SC_AGG_MERGE;
        if (!states) types[n++] = aggs[i]->type;
        for (uint32_t c = 0; states && c < f.n_cols; c++) types[n++] = f.cols[c];
    }
    xp_plan_out(a, p, n, types);
    return p;
}

static void check(const struct xp_table *t, uint32_t groups, uint32_t parts, const char *data) {
    struct sc_arena a = {0};
    struct xp_table want = naive(&a, t, groups);
    for (uint32_t h = 0; h < xp_n_hows; h++)
        for (uint32_t halves = 0; halves < 3; halves++) {
            struct sc_plan *in = xp_plan_table(&a, t, parts), *p = in;
            const struct sc_expr **aggs = calls(&a, in, t->n_cols - 2, t->n_cols - 1);
            if (halves) p = plan_agg(&a, p, SC_AGG_PARTIAL, groups, aggs);
            if (halves > 1) p = plan_agg(&a, p, SC_AGG_MERGE, groups, aggs);
            p = plan_agg(&a, p, halves ? SC_AGG_FINAL : SC_AGG_COMPLETE, groups, aggs);
            struct xp_table got = xp_must_run(&a, p, &xp_hows[h]);
            char what[200];
            snprintf(what, sizeof what, "%s, %u groups, %u halves, width %u, batches of %u, %zu bytes", data, groups, halves, xp_hows[h].width,
                     xp_hows[h].batch_rows, xp_hows[h].memory);
            xp_check_tables(&got, &want, false, what);
        }
    sc_arena_free(&a);
}

static void groups_equal_the_naive_ones(void **s) {
    (void)s;
    static const enum sc_type_id keys[] = {SC_T_INT, SC_T_LONG, SC_T_STRING, SC_T_DOUBLE, SC_T_DATE};
    struct sc_rand rand;
    sc_rand_seed(&rand, 1);
    for (uint32_t k = 0; k < SC_COUNTOF(keys); k++) {
        struct sc_arena a = {0};
        const enum sc_type_id types[] = {keys[k], keys[(k + 1) % 5], SC_T_LONG, SC_T_STRING};
        struct xp_table t = xp_table_random(&a, &rand, 4, types, 700, 5 + k * 20, k % 2 ? 0 : 9), none = xp_table_new(&a, 4, types, 0);
        for (uint32_t groups = 0; groups <= 2; groups++) {
            check(&t, groups, 1, "random");
            check(&t, groups, 6, "random, in parts");
            check(&none, groups, 1, "no rows");
        }
        sc_arena_free(&a);
    }
}

/* More groups than memory holds: saved, and grouped again partition by partition, several levels deep. */
static void more_groups_than_memory(void **s) {
    (void)s;
    static const enum sc_type_id types[] = {SC_T_LONG, SC_T_STRING, SC_T_LONG, SC_T_STRING};
    static const struct xp_how how[] = {{1, 2048, 0, NULL}, {3, 2048, 0, NULL}, {1, 2048, 1 << 20, NULL}, {3, 500, 2 << 20, NULL}};
    struct sc_arena a = {0};
    struct sc_rand rand;
    sc_rand_seed(&rand, 2);
    struct xp_table t = xp_table_random(&a, &rand, 4, types, 200000, 400, 100), want = {0};
    for (uint64_t r = 50000; r < 100000; r++) *xp_cell(&t, r, 0) = (int64_t)r; /* these rise */
    struct sc_plan *in = xp_plan_table(&a, &t, 4), *p = plan_agg(&a, in, SC_AGG_COMPLETE, 2, calls(&a, in, 2, 3));
    for (uint32_t h = 0; h < SC_COUNTOF(how); h++) {
        struct xp_table got = xp_must_run(&a, p, &how[h]);
        if (h)
            xp_check_tables(&got, &want, false, "little memory");
        else
            want = got;
    }
    assert_true(want.n > 90000);
    sc_arena_free(&a);
}

/* Nearly every row has a group of its own, until groups come back, one of them again and again: whether rows are looked up or wait
 * (buffer.h) does not show. */
static void groups_that_come_back(void **s) {
    (void)s;
    enum { KEYS = 120000, ROWS = 2 * KEYS, STEP = 48271, FREQUENT = 7 };
    static const enum sc_type_id types[] = {SC_T_LONG, SC_T_INT, SC_T_LONG, SC_T_STRING};
    static const struct xp_how how[] = {{1, 2048, 0, NULL}, {3, 2048, 0, NULL}, {1, 8192, 0, NULL}, {2, 500, 4 << 20, NULL}};
    struct sc_arena a = {0};
    struct xp_table t = xp_table_new(&a, 4, types, ROWS), want = {.n_cols = 2 + AGGS, .n = KEYS};
    want.v = SC_NEW_N(&a, int64_t, want.n * want.n_cols);
    for (int64_t r = 0; r < ROWS; r++) {
        int64_t place = r < KEYS ? r : ROWS - 1 - r, key = r >= KEYS && r % 4 == 0 ? FREQUENT : place * STEP % KEYS;
        int64_t row[] = {key, key % 10, r, r % 1000}, *to = xp_cell(&want, (uint64_t)key, 0);
        memcpy(xp_cell(&t, (uint64_t)r, 0), row, sizeof row);
        to[0] = key;
        to[1] = key % 10;
        to[5] = to[2] ? SC_MIN(to[5], r % 1000) : r % 1000;
        to[2]++;
        to[3]++;
        to[4] += r;
        to[6] = r;
    }
    for (uint32_t h = 0; h < SC_COUNTOF(how); h++) {
        struct sc_plan *in = xp_plan_table(&a, &t, 4), *p = plan_agg(&a, in, SC_AGG_COMPLETE, 2, calls(&a, in, 2, 3));
        struct xp_table got = xp_must_run(&a, p, &how[h]);
        xp_check_tables(&got, &want, false, "groups that come back");
    }
    sc_arena_free(&a);
}

/* SELECT DISTINCT of one number or two, of which the first has few values or as many. */
static void different_values(void **s) {
    (void)s;
    enum { KEYS = 30011, ROWS = 5 * KEYS, FAR = 1000003 };
    static const enum sc_type_id types[] = {SC_T_LONG, SC_T_LONG};
    static const struct xp_how how[] = {{1, 2048, 0, NULL}, {3, 2048, 0, NULL}, {2, 1, 0, NULL}, {1, 2048, 1 << 20, NULL}, {3, 500, 2 << 20, NULL}};
    for (uint32_t round = 0; round < 3; round++) {
        struct sc_arena a = {0};
        uint32_t keys = round ? 2 : 1;
        struct xp_table t = xp_table_new(&a, 2, types, ROWS), want = {.n_cols = keys, .n = KEYS};
        want.v = SC_NEW_N(&a, int64_t, want.n * keys);
        for (int64_t r = 0; r < ROWS; r++) {
            int64_t i = r * 7919 % KEYS, value = i ? i * FAR : NIL, row[] = {value, value};
            if (keys > 1) row[0] = round == 1 ? i % 11 : i;
            memcpy(xp_cell(&t, (uint64_t)r, 0), row, sizeof row);
            memcpy(xp_cell(&want, (uint64_t)i, 0), row, keys * sizeof *row);
        }
        for (uint32_t h = 0; h < SC_COUNTOF(how); h++) {
            struct sc_plan *in = xp_plan_table(&a, &t, 4), *p = plan_agg(&a, in, SC_AGG_COMPLETE, keys, NULL);
            struct xp_table got = xp_must_run(&a, p, &how[h]);
            xp_check_tables(&got, &want, false, "different values");
        }
        sc_arena_free(&a);
    }
}

/* Keys that come in runs and rise, as in a table stored by its key, until one does not. */
static void sorted_keys(void **s) {
    (void)s;
    static const enum sc_type_id types[] = {SC_T_LONG, SC_T_INT, SC_T_LONG, SC_T_STRING};
    struct sc_rand rand;
    sc_rand_seed(&rand, 3);
    for (uint32_t round = 0; round < 12; round++) {
        struct sc_arena a = {0};
        struct xp_table t = xp_table_random(&a, &rand, 4, types, 3000, 50, 0);
        int64_t key = -200;
        for (uint64_t r = 0; r < t.n; r++) {
            *xp_cell(&t, r, 0) = key += !sc_rand_below(&rand, 3);
            if (round % 2) *xp_cell(&t, r, 1) = 1;
        }
        for (uint32_t i = 0; i < round / 3; i++) *xp_cell(&t, sc_rand_below(&rand, t.n), 0) = sc_rand_below(&rand, 2) ? 5 : NIL;
        check(&t, 1 + round % 2, 1 + round % 3, "sorted");
        sc_arena_free(&a);
    }
}

/* Zeros of either sign are one group, and so are all NaN; the sums say that nothing was lost. */
static void floating_point_keys_group_by_value(void **s) {
    (void)s;
    struct sc_arena a = {0};
    static const double values[] = {0.0, -0.0, 1.5, -1.5, 0.0};
    struct sc_plan *in = xp_plan_new(&a, SC_OP_VALUES, 0, NULL);
    const struct sc_type *types[] = {sc_type_of(SC_T_DOUBLE), sc_type_of(SC_T_LONG), sc_type_of(SC_T_STRING)};
    xp_plan_out(&a, in, 3, types);
    in->values.n_rows = 8;
    in->values.rows = SC_NEW_N(&a, const struct sc_value *, 8);
    for (uint32_t i = 0; i < 8; i++) {
        struct sc_value *row = SC_NEW_N(&a, struct sc_value, 3);
        double nan = i % 2 ? __builtin_nan("") : -__builtin_nan("1");
        row[0].f = i < 5 ? values[i] : nan;
        row[1].i = 1;
        row[2].s = SC_STR("000000001");
        in->values.rows[i] = row;
    }
    struct xp_table got = xp_must_run(&a, plan_agg(&a, in, SC_AGG_COMPLETE, 1, calls(&a, in, 1, 2)), &xp_hows[0]);
    assert_int_equal(got.n, 4);
    for (uint64_t i = 0; i < 4; i++) {
        int64_t key = *xp_cell(&got, i, 0);
        assert_int_equal(*xp_cell(&got, i, 1), key == 0 || (key != 3 && key != -3) ? 3 : 1);
    }
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(groups_equal_the_naive_ones),
        cmocka_unit_test(sorted_keys),
        cmocka_unit_test(more_groups_than_memory),
        cmocka_unit_test(groups_that_come_back),
        cmocka_unit_test(different_values),
        cmocka_unit_test(floating_point_keys_group_by_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
