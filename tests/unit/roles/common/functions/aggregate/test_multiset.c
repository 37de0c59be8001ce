/* The states of exact percentiles: their ranks against sorting, their size, and the forms of earlier releases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "roles/common/functions/aggregate/agg.h"
#include "roles/common/functions/aggregate/multiset/multiset.h"
#include "roles/common/sketch/order.h"
#include "roles/executor/operators/aggregate/store.h"
#include "tests/support/run_plan.h"
#include "tests/support/sql_catalog.h"

#define MANY 600000u /* more than are copied at once */

struct heap {
    struct sc_agg_arena arena;
    size_t bytes;
};

static const char *keep(struct sc_agg_heap *h, const char *p, uint32_t n) {
    ((struct heap *)h)->bytes += n;
    return sc_agg_arena_keep(h, p, n);
}

enum shape { DISTINCT, FEW, RUNS, ONE_FREQUENT, SHAPES };

static double value_at(enum shape shape, uint32_t i) {
    static const double odd[] = {NAN, -INFINITY, INFINITY, -0.0, 0.0};
    const double scattered = (double)(int32_t)sc_mix64(i);
    if (i % 1001 == 0)
        return odd[i % SC_COUNTOF(odd)];
    switch (shape) {
    case FEW:
        return i % 100;
    case RUNS:
        return i < MANY / 2 ? i >> 3 : i >> 1;
    case ONE_FREQUENT:
        return i % 16 ? 7 : scattered;
    default:
        return scattered;
    }
}

static void check_ranks(const struct sc_agg_fn *f, const struct sc_multiset *set, const int64_t *sorted, uint32_t n) {
    const uint32_t wanted[] = {n / 2, n / 2 + 1, 0, 1, n / 100, n / 3, n - n / 50, n - 2, n - 1};
    struct sc_ranks ranks = {.f = f};
    assert_int_equal(sc_multiset_size(set), n);
    sc_ranks_begin(&ranks, set);
    for (size_t i = 0; i < SC_COUNTOF(wanted); i++) {
        double value;
        xp_check_ok(sc_ranks_value(&ranks, wanted[i], &value));
        assert_int_equal(sc_agg_real_key(value), sorted[wanted[i]]);
    }
    sc_ranks_free(&ranks);
}

/* Also after saving and merging. Returns the bytes of heap that the values took. */
static size_t check_shape(enum shape shape, uint32_t n, struct sc_agg_store *store) {
    struct heap heap = {.arena.base.keep = keep};
    const struct sc_agg_fn f = {.store = store, .heap = &heap.arena.mem};
    struct sc_multiset set = {0}, merged = {0};
    int64_t *sorted = SC_NEW_N(f.heap, int64_t, n);
    for (uint32_t i = 0; i < n; i++) {
        sorted[i] = sc_agg_real_key(value_at(shape, i));
        xp_check_ok(sc_multiset_add(&set, value_at(shape, i), &heap.arena.base, store));
    }
    const size_t bytes = heap.bytes;
    sc_keys_sort(sorted, n);
    check_ranks(&f, &set, sorted, n);
    xp_check_ok(sc_multiset_merge(&f, &merged, sc_multiset_save(&f, &set, true), &heap.arena.base));
    check_ranks(&f, &merged, sorted, n);
    sc_arena_free(f.heap);
    return bytes;
}

static void equal_values_are_counted(void **state) {
    (void)state;
    for (enum shape shape = 0; shape < SHAPES; shape++)
        for (uint32_t n = 251; n < 100000; n = n * 4 + 13)
            check_shape(shape, n, NULL);
    assert_in_range(check_shape(FEW, 100000, NULL), 1, 20000);
}

static void what_stays_in_memory_is_bounded(void **state) {
    struct sc_memory *memory;
    struct sc_account account = {0};
    struct sc_page_store store;
    (void)state;
    xp_check_ok(sc_memory_new((size_t)64 << 20, &memory));
    xp_check_ok(sc_pool_new(memory, NULL, NULL, &account.pool));
    sc_page_store_init(&store, &account);
    for (enum shape shape = 0; shape < SHAPES; shape++) {
        assert_in_range(check_shape(shape, MANY, &store.base), 1, 6 * SC_AGG_BLOCK_BYTES);
        assert_int_equal(store.n == 0, shape == FEW);
        sc_page_store_free(&store);
    }
    sc_pool_free(account.pool);
    sc_memory_free(memory);
}

static const struct sc_expr *call_in(struct sql_catalog *c, const char *call) {
    const struct sc_logical *plan;
    struct sc_query q = {0};
    const char *sql = sc_arena_printf(&c->a,
                                      "SELECT %s FROM (SELECT id, make_ym_interval(0, int(id)) months, "
                                      "make_dt_interval(int(id)) days FROM range(9))",
                                      call);
    xp_check_ok(sql_catalog_run(c, sql, &plan));
    xp_check_ok(sc_optimize(&c->a, plan, &c->env, &plan));
    xp_check_ok(sc_plan_physical(&c->a, plan, &c->env, &(struct sc_topology){1, 1}, &q));
    const struct sc_plan *p = q.stages[0].root;
    while (p->op != SC_OP_AGGREGATE)
        p = p->children[0];
    return p->agg.aggs[0];
}

/* The result of a saved state of so many columns. The second one is the number of rows, 3. */
static struct sc_error *result_of(const char *call, uint32_t n_cols, struct sc_str saved, double *ret) {
    struct sql_catalog c;
    struct sc_agg_fn f;
    struct sc_value value = {0};
    struct sc_strv bytes = sc_strv_make(saved.p, (uint32_t)saved.n);
    const struct sc_vec cols[] = {{.phys = SC_P_STR, .data = &bytes}, {.phys = SC_P_I64, .data = &(int64_t){3}}};
    void *set = &(struct sc_multiset){0};
    sql_catalog_init(&c);
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, &c.a};
    xp_check_ok(sc_agg_fn_get(call_in(&c, call), &f));
    assert_int_equal(f.n_cols, n_cols);
    struct sc_error *e = f.merge(&f, &set, cols, NULL, 1, &heap.base);
    if (!e)
        e = sc_agg_value_of(&c.a, &f, set, &value);
    *ret = f.agg->type->id == SC_T_DOUBLE ? value.f : (double)value.i;
    sql_catalog_free(&c);
    return e;
}

static void check_earlier(const char *call, uint32_t n_cols, const void *three, size_t size, double expected) {
    char saved[3 * (1 + sizeof(double))] = {0};
    const size_t flag = n_cols - 1;
    double result;
    for (size_t i = 0; i < 3; i++)
        memcpy(saved + i * (flag + size) + flag, (const char *)three + i * size, size);
    xp_check_ok(result_of(call, n_cols, (struct sc_str){saved, 3 * (flag + size)}, &result));
    assert_true(result == expected);
}

static void states_of_earlier_releases_are_read(void **state) {
    static const double reals[] = {30, -10, 20};
    static const int64_t wide[] = {30, -10, 20};
    static const int32_t narrow[] = {30, -10, 20};
    (void)state;
    check_earlier("median(id)", 1, reals, sizeof *reals, 20);
    check_earlier("median(days)", 1, wide, sizeof *wide, 20);
    check_earlier("percentile(months, 0.25)", 1, narrow, sizeof *narrow, 5);
    check_earlier("percentile_cont(0.25) WITHIN GROUP (ORDER BY id)", 1, reals, sizeof *reals, 5);
    check_earlier("percentile_cont(0.25) WITHIN GROUP (ORDER BY id DESC)", 2, reals, sizeof *reals, 25);
    check_earlier("percentile_cont(0.25) WITHIN GROUP (ORDER BY days)", 2, wide, sizeof *wide, 5);
    check_earlier("percentile_disc(0.25) WITHIN GROUP (ORDER BY id)", 2, reals, sizeof *reals, -10);
    check_earlier("percentile_disc(0.25) WITHIN GROUP (ORDER BY months DESC)", 2, narrow, sizeof *narrow, 30);
}

static void malformed_states_are_refused(void **state) {
    const struct sc_str cases[] = {
        SC_STR("\2"),
        SC_STR("\0\0\0\0\0\0\0\0\3"),                                 /* an unknown mark */
        SC_STR("\xff\xff\xff\xff\0\0\0\0\2"),                         /* counts that are missing */
        SC_STR("\1\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\2"), /* a count of 0 */
        SC_STR("\0\0\0\0\1\0\0\0\1\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\2"), /* a block without a store */
    };
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        double result;
        struct sc_error *e = result_of("median(id)", 1, cases[i], &result);
        assert_true(e && e->cls == SC_E_INTERNAL_ERROR);
        sc_error_free(e);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_values_are_counted),
        cmocka_unit_test(what_stays_in_memory_is_bounded),
        cmocka_unit_test(states_of_earlier_releases_are_read),
        cmocka_unit_test(malformed_states_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
