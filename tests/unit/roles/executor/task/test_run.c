/* Running plans: row order, early ends, errors, cancelling, figures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <pthread.h>
#include <time.h>

#include "roles/executor/memory/memory.h"
#include "tests/support/run_plan.h"

static struct sc_plan *range(struct sc_arena *a, int64_t start, int64_t end, int64_t step) {
    struct sc_plan *p = xp_plan_new(a, SC_OP_RANGE, 0, NULL);
    const struct sc_type *t = sc_type_of(SC_T_LONG);
    xp_plan_out(a, p, 1, &t);
    p->range.start = start;
    p->range.end = end;
    p->range.step = step;
    return p;
}

static const struct sc_expr *literal(struct sc_arena *a, int64_t v) { return sc_expr_literal(a, sc_type_of(SC_T_LONG), (struct sc_value){.i = v}); }

static struct sc_plan *limit(struct sc_arena *a, struct sc_plan *in, uint64_t n) {
    struct sc_plan *p = xp_plan_new(a, SC_OP_LIMIT, 1, &in);
    xp_plan_out_of(a, p, in, NULL);
    p->limit.limit = n;
    return p;
}

static void ranges_come_in_order(void **s) {
    (void)s;
    static const struct { int64_t start, end, step; uint64_t n; } all[] = {
        {0, 10, 1, 10}, {0, 10, 3, 4}, {10, 0, -4, 3}, {5, 5, 1, 0}, {0, 10, -1, 0}, {0, 700000, 1, 700000},
        {INT64_MAX - 2, INT64_MAX, 1, 2}, {INT64_MIN + 1, INT64_MAX, INT64_MAX, 2}};
    for (uint32_t i = 0; i < SC_COUNTOF(all); i++)
        for (uint32_t h = 0; h < xp_n_hows; h++) {
            struct sc_arena a = {0};
            if (all[i].n > 1000 && xp_hows[h].batch_rows < 100) continue;
            struct xp_table t = xp_must_run(&a, range(&a, all[i].start, all[i].end, all[i].step), &xp_hows[h]);
            assert_int_equal(t.n, all[i].n);
            for (uint64_t r = 0; r < t.n; r++) assert_int_equal(t.v[r], all[i].start + (int64_t)r * all[i].step);
            sc_arena_free(&a);
        }
}

/* 2^62 rows that nobody could read to the end. */
static void a_limit_ends_the_reading(void **s) {
    (void)s;
    for (uint32_t h = 0; h < xp_n_hows; h++) {
        struct sc_arena a = {0};
        struct sc_plan *kids[] = {range(&a, 0, 5, 1), range(&a, 5, INT64_MAX / 2, 1), range(&a, 0, INT64_MAX / 2, 1)};
        struct sc_plan *u = xp_plan_new(&a, SC_OP_UNION, 3, kids);
        xp_plan_out_of(&a, u, kids[0], NULL);
        struct xp_table t = xp_must_run(&a, limit(&a, u, 3000), &xp_hows[h]);
        assert_int_equal(t.n, 3000);
        for (uint64_t r = 0; r < t.n; r++) assert_int_equal(t.v[r], r);
        t = xp_must_run(&a, limit(&a, u, 0), &xp_hows[h]);
        assert_int_equal(t.n, 0);
        sc_arena_free(&a);
    }
}

static void filters_and_projections(void **s) {
    (void)s;
    for (uint32_t h = 0; h < xp_n_hows; h++) {
        struct sc_arena a = {0};
        struct sc_plan *in = range(&a, 0, 5000, 1), *f = xp_plan_new(&a, SC_OP_FILTER, 1, &in), *p = xp_plan_new(&a, SC_OP_PROJECT, 1, &f);
        const struct sc_type *types[] = {sc_type_of(SC_T_LONG), sc_type_of(SC_T_LONG)};
        const struct sc_expr *id = xp_col(&a, in, 0), *odd = sc_expr_call2(&a, SC_F_MOD, types[0], id, literal(&a, 2));
        const struct sc_expr *preds[] = {sc_expr_call2(&a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), odd, literal(&a, 1)),
                                         sc_expr_call2(&a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), id, literal(&a, 4000))};
        const struct sc_expr *exprs[] = {sc_expr_call2(&a, SC_F_MUL, types[0], id, literal(&a, 3)), id};
        xp_plan_out_of(&a, f, in, NULL);
        xp_plan_out(&a, p, 2, types);
        f->filter.preds = preds;
        f->filter.n_preds = 2;
        p->project.exprs = exprs;
        struct xp_table t = xp_must_run(&a, p, &xp_hows[h]);
        assert_int_equal(t.n, 2000);
        for (uint64_t r = 0; r < t.n; r++) {
            assert_int_equal(t.v[r * 2], (r * 2 + 1) * 3);
            assert_int_equal(t.v[r * 2 + 1], r * 2 + 1);
        }
        sc_arena_free(&a);
    }
}

/* A division by zero far into the input ends every thread, and is the error that comes out. */
static void the_first_error_ends_all(void **s) {
    (void)s;
    for (uint32_t h = 0; h < xp_n_hows; h++) {
        struct sc_arena a = {0};
        struct sc_plan *in = range(&a, -300000, INT64_MAX / 2, 1), *p = xp_plan_new(&a, SC_OP_PROJECT, 1, &in);
        const struct sc_type *t = sc_type_of(SC_T_LONG);
        const struct sc_expr *e = sc_expr_call2(&a, SC_F_IDIV, t, literal(&a, 1), xp_col(&a, in, 0));
        xp_plan_out(&a, p, 1, &t);
        p->project.exprs = &e;
        struct sc_plan *top = xp_plan_new(&a, SC_OP_TOPN, 1, &p);
        struct sc_sort_key key = {xp_col(&a, p, 0), false, false};
        xp_plan_out(&a, top, 1, &t);
        top->sort.keys = &key;
        top->sort.n_keys = 1;
        top->sort.limit = 3;
        struct xp_table got;
        struct sc_error *err = xp_run_plan(&a, top, &xp_hows[h], &got);
        assert_non_null(err);
        assert_int_equal(err->cls, SC_E_DIVIDE_BY_ZERO);
        sc_error_free(err);
        sc_arena_free(&a);
    }
}

static struct sc_error *count_rows(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    (void)o, (void)thread, (void)order, (void)b;
    return NULL;
}

static void *cancel_soon(void *token) {
    nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
    sc_cancel_set(token, SC_CANCEL_USER);
    return NULL;
}

static void a_cancelled_task_ends_at_once(void **s) {
    (void)s;
    for (uint32_t width = 1; width <= 4; width += 3) {
        struct sc_arena a = {0};
        struct sc_cancel cancel = {0};
        struct sc_memory *m;
        struct sc_task_output out = {count_rows};
        /* A loop join that would take for ever, and gives nothing. */
        struct sc_plan *kids[] = {range(&a, 0, 1000000, 1), range(&a, 0, 1000000, 1)}, *p = xp_plan_new(&a, SC_OP_LOOP_JOIN, 2, kids);
        xp_plan_out_of(&a, p, kids[0], kids[1]);
        p->join.condition = sc_expr_call2(&a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), xp_col(&a, kids[0], 0), literal(&a, -1));
        struct sc_stage stage = {.root = p, .gang = true};
        xp_check_ok(sc_memory_new(0, &m));
        struct sc_task_spec t = {.stage = &stage, .width = width, .output = &out, .memory = m, .cancel = &cancel};
        pthread_t id;
        struct timespec from, to;
        assert_int_equal(pthread_create(&id, NULL, cancel_soon, &cancel), 0);
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &from);
        struct sc_error *e = sc_task_run(&t);
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &to);
        pthread_join(id, NULL);
        assert_non_null(e);
        assert_int_equal(e->cls, SC_E_CANCELLED);
        sc_error_free(e);
        assert_true((to.tv_sec - from.tv_sec) * 1000 + (to.tv_nsec - from.tv_nsec) / 1000000 < 5000); /* work done, whatever the load */
        sc_memory_free(m);
        sc_arena_free(&a);
    }
}

static void figures_tell_what_each_operator_did(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct sc_memory *m;
    struct sc_task_output out = {count_rows};
    struct sc_plan *in = range(&a, 0, 600000, 1), *f = xp_plan_new(&a, SC_OP_FILTER, 1, &in);
    const struct sc_expr *pred = sc_expr_call2(&a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), xp_col(&a, in, 0), literal(&a, 1000));
    xp_plan_out_of(&a, f, in, NULL);
    f->filter.preds = &pred;
    f->filter.n_preds = 1;
    in->id = 1;
    struct sc_op_metrics figures[2] = {0};
    struct sc_stage stage = {.root = f, .gang = true};
    xp_check_ok(sc_memory_new(0, &m));
    struct sc_task_spec t = {.stage = &stage, .width = 3, .output = &out, .memory = m, .metrics = figures, .n_metrics = 2};
    xp_check_ok(sc_task_run(&t));
    assert_int_equal(figures[0].rows, 1000);
    assert_int_equal(figures[1].rows, 600000);
    assert_true(figures[0].cpu_ns > 0 && figures[1].cpu_ns > 0);
    sc_memory_free(m);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranges_come_in_order),
        cmocka_unit_test(a_limit_ends_the_reading),
        cmocka_unit_test(filters_and_projections),
        cmocka_unit_test(the_first_error_ends_all),
        cmocka_unit_test(a_cancelled_task_ends_at_once),
        cmocka_unit_test(figures_tell_what_each_operator_did),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
