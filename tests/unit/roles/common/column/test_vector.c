/* Vectors: flatten, copy, hash, compare over every type and form; blocks there and back, and damaged ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/column/block.h"
#include "tests/support/vectors.h"

#define ROWS 300u

static struct sc_field list_field[] = {{{"e", 1}, NULL, true}}, map_fields[] = {{{"k", 1}, NULL, false}, {{"v", 1}, NULL, true}},
                       struct_fields[] = {{{"x", 1}, NULL, true}, {{"y", 1}, NULL, true}};
static struct sc_type list = {.id = SC_T_ARRAY, .n_fields = 1, .fields = list_field}, map = {.id = SC_T_MAP, .n_fields = 2, .fields = map_fields},
                      record = {.id = SC_T_STRUCT, .n_fields = 2, .fields = struct_fields},
                      wide = {.id = SC_T_DECIMAL, .precision = 38, .scale = 4};

/* Every type; nested ones hold each other. */
static const struct sc_type *type_at(unsigned i) {
    list_field[0].type = sc_type_of(SC_T_STRING);
    map_fields[0].type = sc_type_of(SC_T_INT);
    map_fields[1].type = &list;
    struct_fields[0].type = &map;
    struct_fields[1].type = sc_type_of(SC_T_DOUBLE);
    return i < SC_T_ARRAY ? sc_type_of((enum sc_type_id)i) : i == SC_T_ARRAY ? &list : i == SC_T_MAP ? &map : i == SC_T_STRUCT ? &record : &wide;
}

/* Calls f for every type, form, with and without nulls, with and without a selection. */
static void each(void (*f)(struct sc_arena *a, struct sc_rand *r, struct sc_vec *v, const uint32_t *sel, uint32_t n)) {
    struct sc_rand r;
    sc_rand_seed(&r, 7);
    for (unsigned t = 0; t <= SC_T_VARIANT; t++)
        for (int form = SC_FLAT; form <= SC_DICT; form++)
            for (int k = 0; k < 4; k++) {
                struct sc_arena a = {0};
                const struct sc_type *type = type_at(t);
                if (form == SC_DICT && (type->n_fields || t == SC_T_VOID)) continue;
                uint32_t n = ROWS;
                struct sc_vec v = sc_test_vec(&a, &r, type, ROWS, (enum sc_form)form, k & 1 ? 30 : 0);
                const uint32_t *sel = k & 2 ? sc_test_sel(&a, &r, ROWS, 40, &n) : NULL;
                f(&a, &r, &v, sel, n);
                if (form == SC_DICT) free(atomic_load(&v.dict->hashes));
                sc_arena_free(&a);
            }
}

static void check_flatten(struct sc_arena *a, struct sc_rand *r, struct sc_vec *v, const uint32_t *sel, uint32_t n) {
    (void)r;
    struct sc_vec flat;
    assert_null(sc_vec_flatten(a, v, ROWS, sel, n, &flat));
    assert_int_equal(flat.form, SC_FLAT);
    for (uint32_t i = 0; i < n; i++) assert_true(sc_test_same(v, sel ? sel[i] : i, &flat, sel ? sel[i] : i));
}
static void flatten_keeps_every_value(void **s) {
    (void)s;
    each(check_flatten);
}

static void check_copy(struct sc_arena *a, struct sc_rand *r, struct sc_vec *v, const uint32_t *sel, uint32_t n) {
    (void)r;
    struct sc_arena other = {0};
    struct sc_batch b = {.rows = ROWS, .n_cols = 1, .cols = v, .sel = sel, .n_sel = n}, copy;
    assert_null(sc_batch_copy(&other, &b, &copy));
    assert_int_equal(copy.rows, n);
    assert_null(copy.sel);
    for (uint32_t i = 0; i < n; i++) assert_true(sc_test_same(v, sel ? sel[i] : i, &copy.cols[0], i));
    (void)a;
    sc_arena_free(&other);
}
static void a_copy_is_dense_and_equal(void **s) {
    (void)s;
    each(check_copy);
}

static void check_hash(struct sc_arena *a, struct sc_rand *r, struct sc_vec *v, const uint32_t *sel, uint32_t n) {
    (void)r;
    uint64_t *h = SC_NEW_N(a, uint64_t, n + 1), *g = SC_NEW_N(a, uint64_t, n + 1);
    struct sc_batch b = {.rows = ROWS, .n_cols = 1, .cols = v, .sel = sel, .n_sel = n}, copy;
    assert_null(sc_batch_copy(a, &b, &copy));
    sc_vec_hash(v, sel, n, false, h);
    sc_vec_hash(&copy.cols[0], NULL, n, false, g);
    assert_memory_equal(h, g, n * sizeof *h); /* whatever the form */
    for (uint32_t i = 0; i < n; i += 7)
        for (uint32_t k = 0; k < n; k++) /* equal exactly where values are: 64 bits do not collide in a test */
            if (h[i] != h[k] || !sc_stresses(SC_STRESS_HASHES)) assert_int_equal(h[i] == h[k], sc_test_same(&copy.cols[0], i, &copy.cols[0], k));
    sc_vec_hash(v, sel, n, true, h);
    sc_vec_hash(&copy.cols[0], NULL, n, true, g);
    assert_memory_equal(h, g, n * sizeof *h);
}
static void equal_values_hash_equal_in_every_form(void **s) {
    (void)s;
    each(check_hash);
}

static void numbers_hash_equal_in_every_width(void **s) {
    (void)s;
    int16_t a[] = {0, -1, 300};
    int32_t b[] = {0, -1, 300};
    int64_t c[] = {0, -1, 300};
    sc_i128 d[] = {0, -1, 300};
    struct sc_vec v[] = {{.phys = SC_P_I16, .data = a}, {.phys = SC_P_I32, .data = b}, {.phys = SC_P_I64, .data = c}, {.phys = SC_P_I128, .data = d}};
    uint64_t h[4][3];
    for (int i = 0; i < 4; i++) {
        sc_vec_hash(&v[i], NULL, 3, false, h[i]);
        assert_memory_equal(h[i], h[0], sizeof h[0]);
        assert_int_equal(sc_vec_compare(&v[i], 1, &v[0], 2), -1);
    }
}

static void order_is_that_of_sql(void **s) {
    (void)s;
    double f[] = {-__builtin_inf(), -1, -0.0, 0.0, 1, __builtin_inf(), __builtin_nan("")};
    struct sc_vec v = {.phys = SC_P_F64, .data = f};
    for (uint32_t i = 0; i < 7; i++)
        for (uint32_t k = 0; k < 7; k++) {
            int want = (i == 2 && k == 3) || (i == 3 && k == 2) ? 0 : (i > k) - (i < k);
            assert_int_equal(sc_vec_compare(&v, i, &v, k), want);
        }
    struct sc_strv t[] = {sc_strv_make("", 0), sc_strv_make("a", 1), sc_strv_make("a\0", 2), sc_strv_make("ab and much more", 16), sc_strv_make("b", 1), sc_strv_make("\xc3\xa9", 2)};
    v = (struct sc_vec){.phys = SC_P_STR, .data = t};
    for (uint32_t i = 0; i < 6; i++)
        for (uint32_t k = 0; k < 6; k++) assert_int_equal((sc_vec_compare(&v, i, &v, k) > 0) - (sc_vec_compare(&v, i, &v, k) < 0), (i > k) - (i < k));
}

/* ---- blocks ---- */

static void check_block(struct sc_arena *a, struct sc_rand *r, struct sc_vec *v, const uint32_t *sel, uint32_t n) {
    struct sc_field f = {SC_STR("c"), v->type, true};
    struct sc_schema schema = {1, &f};
    struct sc_batch b = {.rows = ROWS, .n_cols = 1, .cols = v, .sel = sel, .n_sel = n}, back;
    struct sc_buf out = {0};
    sc_put_u8(&out, 77); /* a block may begin anywhere */
    assert_null(sc_block_write(&out, &b, (enum sc_block_codec)sc_rand_below(r, 3)));
    assert_int_equal(sc_block_size(out.p + 1, out.n - 1), out.n - 1);
    assert_null(sc_block_read(a, &schema, out.p + 1, out.n - 1, "test", &back));
    sc_buf_free(&out);
    assert_int_equal(back.rows, n);
    for (uint32_t i = 0; i < n; i++) assert_true(sc_test_same(v, sel ? sel[i] : i, &back.cols[0], i));
}
static void blocks_give_back_what_was_written(void **s) {
    (void)s;
    each(check_block);
}

static struct sc_error *read_again(const struct sc_schema *schema, struct sc_buf *b) {
    struct sc_arena a = {0};
    struct sc_batch back;
    struct sc_error *e = sc_block_read(&a, schema, b->p, b->n, "test", &back);
    sc_arena_free(&a);
    return e;
}

static void damaged_blocks_are_refused(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct sc_rand r;
    sc_rand_seed(&r, 3);
    struct sc_field f[SC_T_COUNT + 1];
    struct sc_vec cols[SC_T_COUNT + 1];
    struct sc_schema schema = {SC_T_COUNT + 1, f};
    for (unsigned i = 0; i <= SC_T_COUNT; i++) {
        const struct sc_type *t = type_at(i);
        f[i] = (struct sc_field){SC_STR("c"), t, true};
        cols[i] = sc_test_vec(&a, &r, t, 9, i % 3 == 1 && !t->n_fields ? SC_DICT : SC_FLAT, 20);
    }
    struct sc_batch b = {.rows = 9, .n_cols = schema.n, .cols = cols};
    struct sc_buf out = {0};
    assert_null(sc_block_write(&out, &b, SC_CODEC_NONE));
    for (size_t i = 0; i < out.n; i++) { /* one bit anywhere */
        out.p[i] ^= 4;
        struct sc_error *e = read_again(&schema, &out);
        assert_non_null(e);
        assert_int_equal(e->cls, SC_E_FILE_CORRUPT);
        sc_error_free(e);
        out.p[i] ^= 4;
    }
    unsigned refused = 0;
    for (size_t i = 0; i < 60000; i++) { /* damage that the checksum does not tell */
        size_t at = SC_BLOCK_HEADER + sc_rand_below(&r, out.n - SC_BLOCK_HEADER);
        unsigned char old = out.p[at];
        out.p[at] = (unsigned char)sc_rand_u64(&r);
        uint64_t sum = sc_block_checksum(out.p, out.n);
        memcpy(out.p + 24, &sum, 8);
        struct sc_error *e = read_again(&schema, &out);
        refused += e != NULL;
        sc_error_free(e);
        out.p[at] = old;
    }
    assert_true(refused > 100);
    sc_buf_free(&out);
    for (unsigned i = 0; i <= SC_T_COUNT; i++)
        if (cols[i].dict) free(atomic_load(&cols[i].dict->hashes));
    sc_arena_free(&a);
}

static void a_value_beyond_the_limit_of_a_block_is_no_lack_of_memory(void **s) {
    (void)s;
    char *bytes = calloc(SC_BLOCK_MAX, 1);
    assert_non_null(bytes);
    struct sc_strv value = sc_strv_make(bytes, SC_BLOCK_MAX);
    struct sc_vec column = {sc_type_of(SC_T_STRING), SC_P_STR, SC_FLAT, &value};
    struct sc_buf out = {0};
    struct sc_error *e = sc_block_write(&out, &(struct sc_batch){.rows = 1, .n_cols = 1, .cols = &column}, SC_CODEC_NONE);
    assert_non_null(e);
    assert_int_equal(e->cls, SC_E_INVALID_ARGUMENT);
    sc_error_free(e);
    sc_buf_free(&out);
    free(bytes);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(flatten_keeps_every_value),
        cmocka_unit_test(a_copy_is_dense_and_equal),
        cmocka_unit_test(equal_values_hash_equal_in_every_form),
        cmocka_unit_test(numbers_hash_equal_in_every_width),
        cmocka_unit_test(order_is_that_of_sql),
        cmocka_unit_test(blocks_give_back_what_was_written),
        cmocka_unit_test(damaged_blocks_are_refused),
        cmocka_unit_test(a_value_beyond_the_limit_of_a_block_is_no_lack_of_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
