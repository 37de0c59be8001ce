/* What a batch's values may take is bounded: too much for one row is an error, too much for many means fewer rows at a time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/expr/function.h"
#include "roles/common/expr/eval/program.h"

#define ROWS 64u
#define VALUE_BYTES ((size_t)8 << 20)

struct counter { /* gives all that it is asked for */
    struct sc_arena_bank base;
    size_t now, peak;
};
static bool take(struct sc_arena_bank *b, size_t bytes) {
    struct counter *c = (struct counter *)b;
    c->now += bytes;
    c->peak = SC_MAX(c->peak, c->now);
    return true;
}
static void give(struct sc_arena_bank *b, size_t bytes) { ((struct counter *)b)->now -= bytes; }

struct bench {
    struct sc_arena a;
    struct counter bank;
    struct sc_batch in; /* one column: lengths */
    int32_t v[ROWS];
    uint64_t valid;
    struct sc_vec col;
};

static void begin(struct bench *b, int32_t first, int32_t step) {
    *b = (struct bench){.bank.base = {.take = take, .give = give}, .valid = UINT64_MAX};
    for (uint32_t i = 0; i < ROWS; i++) b->v[i] = first + (int32_t)i * step;
    b->col = (struct sc_vec){.type = sc_type_of(SC_T_INT), .phys = SC_P_I32, .form = SC_FLAT, .data = b->v, .valid = &b->valid};
    b->in = (struct sc_batch){.rows = ROWS, .n_cols = 1, .cols = &b->col};
}

static const struct sc_expr *repeated(struct bench *b) {
    const struct sc_expr *x = sc_expr_literal(&b->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = sc_str_c("x")});
    return sc_expr_call2(&b->a, SC_F_REPEAT, sc_type_of(SC_T_STRING), x, sc_expr_column(&b->a, 0, sc_type_of(SC_T_INT), true, sc_str_c("n")));
}

static const struct sc_expr *random_number(struct bench *b) {
    const struct sc_expr *seed = sc_expr_literal(&b->a, sc_type_of(SC_T_LONG), (struct sc_value){.i = 7});
    return sc_expr_call(&b->a, SC_F_RAND, sc_type_of(SC_T_DOUBLE), &seed, 1);
}

static struct sc_run *run_of(struct bench *b, const struct sc_expr *const *exprs, uint32_t n) {
    struct sc_program *p;
    struct sc_run *r;
    struct sc_eval_env env = {.value_bytes = VALUE_BYTES, .bank = &b->bank.base};
    assert_null(sc_program_compile(&b->a, exprs, n, &env, &p));
    assert_null(sc_run_new(p, &r));
    return r;
}

static void end(struct bench *b, struct sc_run *r) {
    sc_run_free(r);
    assert_int_equal(b->bank.now, 0);
    sc_arena_free(&b->a);
}

static void expect(struct sc_error *e, enum sc_error_class cls) {
    assert_non_null(e);
    assert_int_equal(e->cls, cls);
    sc_error_free(e);
}

static void one_value_that_is_too_large_is_an_error(void **s) {
    (void)s;
    struct bench b;
    begin(&b, (int32_t)VALUE_BYTES, 0);
    const struct sc_expr *x = repeated(&b);
    struct sc_run *r = run_of(&b, &x, 1);
    struct sc_vec out;
    b.in.rows = 1;
    expect(sc_run_eval(r, &b.in, &out), SC_E_VALUE_MEMORY);
    b.v[0] = (int32_t)VALUE_BYTES / 4;
    assert_null(sc_run_eval(r, &b.in, &out));
    assert_int_equal(((const struct sc_strv *)out.data)[0].n, b.v[0]);
    end(&b, r);
}

/* Numbers drawn for the batch that was given up are drawn again for its parts. */
static void many_rows_come_in_parts_with_the_same_numbers(void **s) {
    (void)s;
    struct bench b;
    begin(&b, 1, 0);
    const struct sc_expr *x[] = {random_number(&b), repeated(&b)};
    struct sc_run *r = run_of(&b, x, 2), *all = run_of(&b, x, 1);
    struct sc_vec out[2], want;
    double numbers[2][ROWS];
    for (uint32_t batch = 0; batch < 2; batch++) {
        assert_null(sc_run_eval(all, &b.in, &want));
        memcpy(numbers[batch], want.data, sizeof numbers[0]);
    }
    sc_run_free(all);
    assert_null(sc_run_eval(r, &b.in, out));
    for (uint32_t i = 0; i < ROWS; i++) b.v[i] = 200000;
    expect(sc_run_eval(r, &b.in, out), SC_E_BATCH_MEMORY);
    uint32_t rows[ROWS];
    for (uint32_t i = 0; i < ROWS; i++) rows[i] = i;
    for (uint32_t at = 0; at < ROWS; at += 8) {
        b.in.sel = rows + at;
        b.in.n_sel = 8;
        assert_null(sc_run_eval(r, &b.in, out));
        for (uint32_t i = at; i < at + 8; i++) {
            assert_true(((const double *)out[0].data)[i] == numbers[1][i]);
            assert_int_equal(((const struct sc_strv *)out[1].data)[i].n, 200000);
        }
    }
    assert_true(b.bank.peak <= 2 * SC_RUN_BYTES);
    end(&b, r);
}

static void a_filter_takes_fewer_rows_by_itself(void **s) {
    (void)s;
    struct bench b;
    begin(&b, 100000, 10001);
    const struct sc_expr *x = repeated(&b), *len = sc_expr_call(&b.a, SC_F_LENGTH, sc_type_of(SC_T_INT), &x, 1);
    const struct sc_expr *most = sc_expr_literal(&b.a, sc_type_of(SC_T_INT), (struct sc_value){.i = 400000});
    const struct sc_expr *less = sc_expr_call2(&b.a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), len, most);
    struct sc_run *r = run_of(&b, &less, 1);
    uint32_t sel[ROWS], n;
    assert_null(sc_run_filter(r, &b.in, sel, &n));
    assert_int_equal(n, 30);
    for (uint32_t i = 0; i < n; i++) assert_int_equal(sel[i], i);
    assert_true(b.bank.peak <= 2 * SC_RUN_BYTES);
    end(&b, r);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_value_that_is_too_large_is_an_error),
        cmocka_unit_test(many_rows_come_in_parts_with_the_same_numbers),
        cmocka_unit_test(a_filter_takes_fewer_rows_by_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
