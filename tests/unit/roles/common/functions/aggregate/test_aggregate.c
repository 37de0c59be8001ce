/* Aggregates: against a slow reference, and the same when rows are divided, saved and merged. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/common/value/decimal.h"
#include "tests/support/vectors.h"

#define ROWS 1100u /* more than two chunks */
#define GROUPS 5u

struct heap {
    struct sc_agg_heap base;
    struct sc_arena mem;
};
static const char *keep(struct sc_agg_heap *h, const char *p, uint32_t n) { return sc_arena_strndup(&((struct heap *)h)->mem, p, n); }

static const struct sc_expr *agg(struct sc_arena *a, enum sc_fn fn, const struct sc_type *from, const struct sc_type *to) {
    const struct sc_expr *col = sc_expr_column(a, 0, from, true, SC_STR("c"));
    return sc_expr_call(a, fn, to, &col, 1);
}

static struct sc_vec flat(struct sc_arena *a, const struct sc_type *t, unsigned phys, uint32_t n) {
    struct sc_vec v = {.type = t, .phys = (uint8_t)phys, .data = sc_arena_zalloc(a, n + 1, 16), .valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(n) + 1)};
    memset(v.valid, 0xff, (SC_BITS_WORDS(n) + 1) * 8);
    return v;
}

/* New states, one for each group. */
static void **states_of(struct sc_arena *a, const struct sc_agg_fn *f, uint32_t n) {
    void **s = SC_NEW_N(a, void *, n);
    for (uint32_t i = 0; i < n; i++) {
        char *p = sc_arena_alloc(a, f->state_size + 24u);
        s[i] = p + (i & 1) * 8; /* aligned to 8, not more */
        f->init(s[i]);
    }
    return s;
}

static void check_same(const struct sc_vec *a, const struct sc_vec *b, uint32_t n, const char *what) {
    for (uint32_t i = 0; i < n; i++) {
        if (sc_test_same(a, i, b, i)) continue;
        if (a->phys == SC_P_F64 && !sc_vec_is_null(a, i) && !sc_vec_is_null(b, i)) {
            double x = ((const double *)a->data)[i], y = ((const double *)b->data)[i];
            if (fabs(x - y) <= 1e-9 * (fabs(x) + fabs(y)) + 1e-9 || (!isfinite(x) && !isfinite(y))) continue;
        }
        fail_msg("%s: group %u differs", what, i);
    }
}

/* The aggregate over v by groups i % groups: whole into `ret`; then in three parts, saved and merged, must give the same. */
static struct sc_error *aggregate(struct sc_arena *a, const struct sc_expr *e, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint32_t groups,
                                  struct heap *heap, struct sc_vec *ret) {
    struct sc_agg_fn f;
    assert_null(sc_agg_fn_get(e, &f));
    void **whole = states_of(a, &f, groups), **merged = states_of(a, &f, groups), **row = SC_NEW_N(a, void *, n + 1);
    for (uint32_t i = 0; i < n; i++) row[i] = whole[(sel ? sel[i] : i) % groups];
    SC_TRY(f.update(&f, row, v, 1, sel, n, &heap->base));
    *ret = flat(a, e->type, e->phys, groups);
    SC_TRY(f.finish(&f, whole, groups, ret));
    uint32_t *all = SC_NEW_N(a, uint32_t, n + 1);
    for (uint32_t i = 0; i < n; i++) all[i] = sel ? sel[i] : i;
    for (uint32_t part = 0, from = 0; part < 3; part++) {
        uint32_t to = part == 2 ? n : n * (part + 1) / 5;
        void **s = states_of(a, &f, groups);
        struct sc_vec cols[SC_AGG_STATE_COLS];
        for (uint32_t i = from; i < to; i++) row[i] = s[all[i] % groups];
        SC_TRY(f.update(&f, row + from, v, 1, all + from, to - from, &heap->base));
        for (uint32_t c = 0; c < f.n_cols; c++) {
            assert_int_equal(f.col_phys[c], sc_phys_of(f.cols[c]));
            cols[c] = flat(a, f.cols[c], f.col_phys[c], groups);
        }
        f.save(&f, s, groups, cols);
        SC_TRY(f.merge(&f, merged, cols, NULL, groups, &heap->base));
        from = to;
    }
    struct sc_vec again = flat(a, e->type, e->phys, groups);
    SC_TRY(f.finish(&f, merged, groups, &again));
    check_same(ret, &again, groups, sc_expr_sql(a, e));
    return NULL;
}

static double as_double(const struct sc_vec *v, uint32_t row) {
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    switch (v->phys) {
    case SC_P_I8: return ((const int8_t *)p)[i];
    case SC_P_I16: return ((const int16_t *)p)[i];
    case SC_P_I32: return ((const int32_t *)p)[i];
    case SC_P_I64: return (double)((const int64_t *)p)[i];
    case SC_P_I128: return (double)((const sc_i128 *)p)[i];
    case SC_P_F32: return (double)((const float *)p)[i];
    case SC_P_F64: return ((const double *)p)[i];
    default: return 0;
    }
}

/* What the group's result has to be, from doubles; min and max by comparing. */
static void check_group(const struct sc_expr *e, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint32_t groups, uint32_t g, const struct sc_vec *got) {
    double sum = 0, count = 0, squares = 0, mean;
    const uint32_t none = UINT32_MAX;
    uint32_t best = none, first = none;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (row % groups != g) continue;
        if (first == none) first = row;
        if (sc_vec_is_null(v, row)) continue;
        int order = best == none ? 0 : sc_vec_compare(v, row, v, best);
        if (best == none || (e->fn == SC_F_MAX ? order > 0 : order < 0)) best = row;
        sum += as_double(v, row);
        count++;
    }
    mean = sum / count;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (row % groups == g && !sc_vec_is_null(v, row)) squares += (as_double(v, row) - mean) * (as_double(v, row) - mean);
    }
    bool null = sc_vec_is_null(got, g);
    double x = null ? 0 : as_double(got, g) / (double)(e->type->id == SC_T_DECIMAL ? sc_pow10[e->type->scale] : 1), want, scale = (double)sc_pow10[v->type->scale];
    switch (e->fn) {
    case SC_F_COUNT: assert_true(x == count); return;
    case SC_F_MIN:
    case SC_F_MAX: assert_true(best == none ? null : !null && sc_vec_compare(got, g, v, best) == 0); return;
    case SC_F_FIRST: assert_true(first == none ? null : sc_test_same(got, g, v, first)); return;
    case SC_F_SUM: want = sum / scale; break;
    case SC_F_AVG: want = mean / scale; break;
    case SC_F_VAR_POP: want = squares / count; break;
    default: want = squares / (count - 1); break;
    }
    if (count < (e->fn == SC_F_VAR_SAMP ? 2 : 1)) {
        assert_true(null);
        return;
    }
    assert_false(null);
    if (!isfinite(want) || !isfinite(x)) return; /* sums of infinities and NaN: either way no number */
    double off = e->type->id == SC_T_DECIMAL ? 1 / (double)sc_pow10[e->type->scale] : 0;
    if (fabs(x - want) > 1e-6 * fabs(want) + 1e-6 + off) fail_msg("%s of type %u: %g instead of %g", sc_type_name(&(struct sc_arena){0}, e->type), v->type->id, x, want);
}

static void aggregates_equal_the_reference_and_survive_merging(void **s) {
    (void)s;
    struct sc_arena t = {0};
    const struct sc_type *d9 = sc_type_decimal(&t, 9, 2), *d19 = sc_type_decimal(&t, 19, 2), *d13 = sc_type_decimal(&t, 13, 6), *d25 = sc_type_decimal(&t, 25, 3),
                         *d35 = sc_type_decimal(&t, 35, 3), *d29 = sc_type_decimal(&t, 29, 7);
    const struct {
        enum sc_fn fn;
        const struct sc_type *from, *to;
    } cases[] = {
#define T(id) sc_type_of(SC_T_##id)
        {SC_F_COUNT, T(INT), T(LONG)}, {SC_F_COUNT, T(STRING), T(LONG)}, {SC_F_SUM, T(BYTE), T(LONG)}, {SC_F_SUM, T(SHORT), T(LONG)},
        {SC_F_SUM, T(INT), T(LONG)}, {SC_F_SUM, T(DOUBLE), T(DOUBLE)}, {SC_F_SUM, T(FLOAT), T(DOUBLE)}, {SC_F_SUM, d9, d19}, {SC_F_SUM, d25, d35},
        {SC_F_AVG, T(INT), T(DOUBLE)}, {SC_F_AVG, T(LONG), T(DOUBLE)}, {SC_F_AVG, T(DOUBLE), T(DOUBLE)}, {SC_F_AVG, d9, d13}, {SC_F_AVG, d25, d29},
        {SC_F_MIN, T(BOOLEAN), T(BOOLEAN)}, {SC_F_MIN, T(INT), T(INT)}, {SC_F_MAX, T(LONG), T(LONG)}, {SC_F_MAX, T(DOUBLE), T(DOUBLE)}, {SC_F_MIN, T(FLOAT), T(FLOAT)},
        {SC_F_MAX, T(STRING), T(STRING)}, {SC_F_MIN, T(STRING), T(STRING)}, {SC_F_MIN, T(DATE), T(DATE)}, {SC_F_MAX, d25, d25}, {SC_F_MIN, T(SHORT), T(SHORT)},
        {SC_F_MAX, T(BYTE), T(BYTE)}, {SC_F_FIRST, T(STRING), T(STRING)}, {SC_F_FIRST, T(INT), T(INT)}, {SC_F_FIRST, T(INTERVAL), T(INTERVAL)},
        {SC_F_VAR_SAMP, T(DOUBLE), T(DOUBLE)}, {SC_F_VAR_POP, T(DOUBLE), T(DOUBLE)},
#undef T
    };
    struct sc_rand r;
    sc_rand_seed(&r, 11);
    for (size_t c = 0; c < SC_COUNTOF(cases); c++)
        for (int round = 0; round < 12; round++) {
            struct sc_arena a = {0};
            struct heap heap = {.base = {keep}};
            uint32_t groups = round & 1 ? 1 : GROUPS, n = round == 11 ? 3 : ROWS;
            bool variance = cases[c].fn == SC_F_VAR_POP || cases[c].fn == SC_F_VAR_SAMP;
            struct sc_vec v = sc_test_vec(&a, &r, cases[c].from, ROWS, variance ? SC_FLAT : (enum sc_form)(round % 3), round & 2 ? 30 : 0), got;
            uint32_t *sel = round & 4 ? sc_test_sel(&a, &r, ROWS, 40, &n) : NULL;
            const struct sc_expr *e = agg(&a, cases[c].fn, cases[c].from, cases[c].to);
            for (uint32_t i = 0; variance && i < ROWS; i++) ((double *)v.data)[i] = (double)(i * 37 % 101); /* 1e308 squared is no number */
            assert_null(aggregate(&a, e, &v, sel, n, groups, &heap, &got));
            for (uint32_t g = 0; g < groups; g++) check_group(e, &v, sel, n, groups, g, &got);
            if (v.dict) free(atomic_load(&v.dict->hashes));
            sc_arena_free(&heap.mem);
            sc_arena_free(&a);
        }
    sc_arena_free(&t);
}

static void sums_that_do_not_fit_fail_or_are_null(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct heap heap = {.base = {keep}};
    int64_t big[] = {INT64_MAX, 1, -5};
    sc_i128 wide[ROWS];
    for (uint32_t i = 0; i < ROWS; i++) wide[i] = sc_pow10[38] - 1;
    const struct sc_type *l = sc_type_of(SC_T_LONG), *d = sc_type_decimal(&a, 38, 0);
    struct sc_vec v = {.type = l, .phys = SC_P_I64, .data = big}, w = {.type = d, .phys = SC_P_I128, .data = wide}, out;
    struct sc_expr *e = (struct sc_expr *)(uintptr_t)agg(&a, SC_F_SUM, l, l), *f = (struct sc_expr *)(uintptr_t)agg(&a, SC_F_SUM, d, d);
    struct sc_error *err = aggregate(&a, e, &v, NULL, 2, 1, &heap, &out);
    assert_true(err && err->cls == SC_E_ARITHMETIC_OVERFLOW);
    sc_error_free(err);
    assert_null(aggregate(&a, e, &v, NULL, 3, 1, &heap, &out)); /* in between it was too large: only the sum counts */
    assert_int_equal(((int64_t *)out.data)[0], INT64_MAX - 4);
    sc_expr_set_mode(e, SC_TRY);
    assert_null(aggregate(&a, e, &v, NULL, 2, 1, &heap, &out));
    assert_true(sc_vec_is_null(&out, 0));
    sc_expr_set_mode(e, SC_LEGACY);
    assert_null(aggregate(&a, e, &v, NULL, 2, 1, &heap, &out));
    assert_int_equal(((int64_t *)out.data)[0], INT64_MIN);
    err = aggregate(&a, f, &w, NULL, ROWS, 1, &heap, &out);
    assert_true(err && err->cls == SC_E_ARITHMETIC_OVERFLOW);
    sc_error_free(err);
    sc_expr_set_mode(f, SC_LEGACY);
    assert_null(aggregate(&a, f, &w, NULL, ROWS, 1, &heap, &out));
    assert_true(sc_vec_is_null(&out, 0));
    sc_arena_free(&heap.mem);
    sc_arena_free(&a);
}

static void averages_of_decimals_round_half_up(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct heap heap = {.base = {keep}};
    int64_t x[] = {100, 100, 101}; /* 1.00 1.00 1.01 */
    const struct sc_type *d = sc_type_decimal(&a, 15, 2), *t = sc_type_decimal(&a, 19, 6);
    struct sc_vec v = {.type = d, .phys = SC_P_I64, .data = x}, out;
    assert_null(aggregate(&a, agg(&a, SC_F_AVG, d, t), &v, NULL, 3, 1, &heap, &out));
    assert_true(((sc_i128 *)out.data)[0] == 1003333);
    x[0] = 101;
    assert_null(aggregate(&a, agg(&a, SC_F_AVG, d, t), &v, NULL, 3, 1, &heap, &out));
    assert_true(((sc_i128 *)out.data)[0] == 1006667);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(aggregates_equal_the_reference_and_survive_merging),
        cmocka_unit_test(sums_that_do_not_fit_fail_or_are_null),
        cmocka_unit_test(averages_of_decimals_round_half_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
