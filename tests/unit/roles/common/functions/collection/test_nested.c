/* Functions over arrays, maps and structs give the same for a batch, whatever is selected and null, as for each row alone, and for
 * columns that are constant. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/buf.h"
#include "roles/common/expr/function.h"
#include "roles/common/serde/print.h"
#include "roles/common/expr/eval/program.h"
#include "tests/support/nested.h"

#define ROWS 70u

static const struct sc_type *const INT = &(struct sc_type){.id = SC_T_INT}, *const STR = &(struct sc_type){.id = SC_T_STRING},
                            *const BOOL = &(struct sc_type){.id = SC_T_BOOLEAN};
static const struct sc_field element = {{"element", 7}, &(struct sc_type){.id = SC_T_INT}, true}, text = {{"element", 7}, &(struct sc_type){.id = SC_T_STRING}, true};
static const struct sc_type ints = {.id = SC_T_ARRAY, .n_fields = 1, .fields = &element}, texts = {.id = SC_T_ARRAY, .n_fields = 1, .fields = &text};
static const struct sc_field entry[] = {{{"key", 3}, &(struct sc_type){.id = SC_T_INT}, false}, {{"value", 5}, &(struct sc_type){.id = SC_T_STRING}, true}};
static const struct sc_type map = {.id = SC_T_MAP, .n_fields = 2, .fields = entry};
static const struct sc_field parts[] = {{{"a", 1}, &(struct sc_type){.id = SC_T_INT}, true}, {{"b", 1}, &texts, true}};
static const struct sc_type record = {.id = SC_T_STRUCT, .n_fields = 2, .fields = parts};
static const struct sc_field item = {{"element", 7}, &record, true};
static const struct sc_type records = {.id = SC_T_ARRAY, .n_fields = 1, .fields = &item};

enum { A, B, M, I, S, R, RS, COLUMNS };
static const struct sc_type *const types[COLUMNS] = {&ints, &ints, &map, &(struct sc_type){.id = SC_T_INT}, &(struct sc_type){.id = SC_T_STRING}, &record, &records};

/* ---- expressions ---- */

static struct sc_arena *arena;
typedef const struct sc_expr *expr;

static expr col(uint32_t i) { return sc_expr_column(arena, i, types[i], true, (struct sc_str){"c", 1}); }
static expr var(uint32_t i, const struct sc_type *t) { return sc_expr_var(arena, i, t, true, (struct sc_str){"x", 1}); }
static expr num(int64_t v) { return sc_expr_literal(arena, INT, (struct sc_value){.i = v}); }
static expr call(enum sc_fn fn, const struct sc_type *t, expr a, expr b, expr c, expr d) {
    struct sc_expr *e = sc_expr_call(arena, fn, t, (expr[]){a, b, c, d}, !a ? 0u : !b ? 1u : !c ? 2u : !d ? 3u : 4u);
    sc_expr_set_mode(e, SC_TRY);
    return e;
}
static expr lambda(expr body, expr x, expr y, expr z) { return sc_expr_lambda(arena, body, (expr[]){x, y, z}, !y ? 1u : !z ? 2u : 3u); }
static expr add(expr a, expr b) { return call(SC_F_ADD, INT, a, b, NULL, NULL); }
static expr less(expr a, expr b) { return call(SC_F_LT, BOOL, a, b, NULL, NULL); }
static expr cast(expr e, const struct sc_type *t) { return sc_expr_cast(arena, e, t, SC_TRY); }

static uint32_t make(expr *out, uint8_t *used) {
    expr x = var(0, INT), y = var(1, INT), s = var(1, STR), s2 = var(2, STR), inner = var(2, INT);
    const expr all[] = {
        call(SC_F_ARRAY, &ints, col(I), num(7), col(I), NULL),
        call(SC_F_ARRAY, &ints, NULL, NULL, NULL, NULL),
        call(SC_F_MAP, &map, num(1), col(S), num(2), cast(col(I), STR)),
        call(SC_F_NAMED_STRUCT, &record, col(I), cast(col(A), &texts), NULL, NULL),
        call(SC_F_ITEM, INT, col(A), col(I), NULL, NULL),
        call(SC_F_ITEM, &record, col(RS), col(I), NULL, NULL),
        call(SC_F_ITEM, STR, col(M), col(I), NULL, NULL),
        call(SC_F_ELEMENT_AT, INT, col(A), num(-2), NULL, NULL),
        call(SC_F_ELEMENT_AT, STR, col(M), num(3), NULL, NULL),
        call(SC_F_SIZE, INT, col(A), NULL, NULL, NULL),
        call(SC_F_SIZE, INT, col(M), NULL, NULL, NULL),
        sc_expr_field(arena, col(R), 0),
        sc_expr_field(arena, col(R), 1),
        sc_expr_field(arena, col(RS), 1),
        sc_expr_field(arena, call(SC_F_ITEM, &record, col(RS), num(0), NULL, NULL), 1),
        call(SC_F_TRANSFORM, &ints, col(A), lambda(add(add(x, y), col(I)), x, y, NULL), NULL, NULL),
        call(SC_F_TRANSFORM, &ints, col(A), lambda(call(SC_F_SIZE, INT, call(SC_F_FILTER, &ints, col(B), lambda(less(x, inner), inner, NULL, NULL), NULL, NULL), NULL, NULL, NULL), x, NULL, NULL), NULL, NULL),
        call(SC_F_FILTER, &ints, col(A), lambda(less(x, col(I)), x, NULL, NULL), NULL, NULL),
        call(SC_F_EXISTS, BOOL, col(A), lambda(less(x, col(I)), x, NULL, NULL), NULL, NULL),
        call(SC_F_FORALL, BOOL, col(A), lambda(less(x, col(I)), x, NULL, NULL), NULL, NULL),
        call(SC_F_AGGREGATE, INT, col(A), col(I), lambda(add(x, y), x, y, NULL), NULL),
        call(SC_F_AGGREGATE, STR, col(A), col(I), lambda(add(x, y), x, y, NULL), lambda(cast(x, STR), x, NULL, NULL)),
        call(SC_F_ZIP_WITH, &ints, col(A), col(B), lambda(call(SC_F_COALESCE, INT, x, y, col(I), NULL), x, y, NULL), NULL),
        call(SC_F_ARRAY_SORT, &ints, col(A), NULL, NULL, NULL),
        call(SC_F_ARRAY_SORT, &records, col(RS), NULL, NULL, NULL),
        call(SC_F_ARRAY_SORT, &ints, col(A), lambda(call(SC_F_COALESCE, INT, call(SC_F_SUB, INT, y, x, NULL, NULL), num(0), NULL, NULL), x, y, NULL), NULL, NULL),
        call(SC_F_MAP_FILTER, &map, col(M), lambda(less(x, col(I)), x, s, NULL), NULL, NULL),
        call(SC_F_TRANSFORM_KEYS, &map, col(M), lambda(add(x, num(5)), x, s, NULL), NULL, NULL),
        call(SC_F_TRANSFORM_VALUES, &map, col(M), lambda(call(SC_F_CONCAT, STR, s, col(S), NULL, NULL), x, s, NULL), NULL, NULL),
        call(SC_F_MAP_ZIP_WITH, &map, col(M), col(M), lambda(call(SC_F_COALESCE, STR, s, s2, NULL, NULL), x, s, s2), NULL),
        call(SC_F_GREATEST, &ints, col(A), col(B), NULL, NULL),
        call(SC_F_COALESCE, &ints, col(A), col(B), NULL, NULL),
        sc_expr_case(arena, &record, (expr[]){less(col(I), num(2)), col(R), less(num(2), col(I)), call(SC_F_ITEM, &record, col(RS), num(0), NULL, NULL)}, 4),
        cast(col(R), STR), cast(col(RS), STR), cast(col(M), STR), cast(col(A), &texts),
        less(col(A), col(B)), call(SC_F_EQ_NULL, BOOL, col(R), call(SC_F_ITEM, &record, col(RS), num(0), NULL, NULL), NULL, NULL),
    };
    for (size_t i = 0; i < SC_COUNTOF(all); i++) {
        assert_non_null(all[i]);
        if (all[i]->kind == SC_X_CALL) used[all[i]->fn] = 1;
        out[i] = all[i];
    }
    return SC_COUNTOF(all);
}

static const char *value(const struct sc_vec *v, uint32_t row) {
    struct sc_buf b = {0};
    assert_null(sc_value_print(&b, v, row, NULL, true));
    const char *s = sc_arena_strndup(arena, (const char *)b.p, b.n);
    sc_buf_free(&b);
    return s;
}

static void eval(expr e, const struct sc_batch *b, const char **out) {
    struct sc_program *p;
    struct sc_run *r;
    struct sc_vec v;
    struct sc_error *err = sc_program_compile(arena, &e, 1, &(struct sc_eval_env){.batch_rows = ROWS}, &p);
    if (err) fail_msg("%s: %s", sc_expr_sql(arena, e), sc_error_name(err));
    assert_null(sc_run_new(p, &r));
    for (int twice = 0; twice < 2; twice++) {
        err = sc_run_eval(r, b, &v);
        if (err) fail_msg("%s: %s", sc_expr_sql(arena, e), sc_error_name(err));
        for (uint32_t k = 0; k < sc_batch_count(b); k++) out[k] = value(&v, sc_batch_row(b, k));
    }
    sc_run_free(r);
}

static void a_batch_gives_what_each_row_gives(void **state) {
    (void)state;
    uint8_t used[SC_FN_TOTAL] = {0};
    struct sc_rand r;
    sc_rand_seed(&r, 4);
    for (int round = 0; round < 6; round++) {
        struct sc_arena a = {0};
        arena = &a;
        struct sc_vec cols[COLUMNS];
        for (uint32_t c = 0; c < COLUMNS; c++) cols[c] = sc_test_nested(&a, &r, types[c], ROWS, round & 1 ? 25 : 0);
        uint32_t sel[ROWS], n = 0;
        for (uint32_t i = 0; i < ROWS; i++)
            if (sc_rand_below(&r, 3)) sel[n++] = i;
        struct sc_batch all = {.rows = ROWS, .n_cols = COLUMNS, .cols = cols, .sel = round & 2 ? sel : NULL, .n_sel = n};
        expr e[64];
        uint32_t n_exprs = make(e, used);
        for (uint32_t x = 0; x < n_exprs; x++) {
            const char *together[ROWS], *alone;
            eval(e[x], &all, together);
            for (uint32_t k = 0; k < sc_batch_count(&all); k += 3) {
                uint32_t row = sc_batch_row(&all, k);
                struct sc_batch one;
                assert_null(sc_batch_copy(&a, &(struct sc_batch){.rows = ROWS, .n_cols = COLUMNS, .cols = cols, .sel = &row, .n_sel = 1}, &one));
                for (uint32_t c = 0; k & 1 && c < COLUMNS; c++) one.cols[c].form = SC_CONST;
                eval(e[x], &one, &alone);
                if (strcmp(alone, together[k]) != 0)
                    fail_msg("%s, row %u: %s among others, %s alone", sc_expr_sql(&a, e[x]), row, together[k], alone);
            }
            struct sc_buf bytes = {0};
            sc_expr_encode(&bytes, e[x]);
            struct sc_reader reader = {.p = bytes.p, .end = bytes.p + bytes.n};
            const struct sc_expr *back = sc_expr_decode(&a, &reader);
            assert_true(back && sc_expr_eq(back, e[x]));
            sc_buf_free(&bytes);
        }
        sc_arena_free(&a);
    }
    for (unsigned fn = 0; fn < SC_FN_TOTAL; fn++) {
        const struct sc_fn_info *info = sc_fn_info((enum sc_fn)fn);
        if (info->cls == SC_FC_SCALAR && info->typing >= SC_TY_FIELD && info->typing <= SC_TY_LAMBDA && !used[fn]) fail_msg("%s is not tested", info->name);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_batch_gives_what_each_row_gives)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
