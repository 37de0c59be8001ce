/* IPC streams: vectors of every form come back equal, and damaged streams are errors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/arrow/ipc.h"
#include "roles/common/column/json.h"
#include "tests/support/nested.h"

#define ARRAY(element) "{\"type\":\"array\",\"containsNull\":true,\"elementType\":" element "}"
#define MAP(value) "{\"type\":\"map\",\"keyType\":\"integer\",\"valueType\":" value "}"
#define FIELD(name, type) "{\"name\":\"" name "\",\"type\":" type "}"
#define PAIR(a, b) "{\"type\":\"struct\",\"fields\":[" FIELD("a", a) "," FIELD("b", b) "]}"
#define NESTED PAIR(MAP(ARRAY("\"string\"")), ARRAY(PAIR("\"double\"", "\"decimal(38,2)\"")))

static const struct sc_type *parse(struct sc_arena *a, const char *json) {
    struct sc_schema row;
    struct sc_str text = sc_str_c(sc_arena_printf(a, PAIR("%s", "\"long\""), json));
    assert_true(sc_schema_from_json(a, text, &row));
    return row.fields[0].type;
}

/* The selected rows of one column, added `copies` times to one record batch. */
static struct sc_buf write_stream(const struct sc_batch *b, unsigned copies, bool large) {
    const struct sc_schema schema = {1, &(struct sc_field){SC_STR("c"), b->cols[0].type, true}};
    struct sc_ipc_writer *w;
    struct sc_buf out = {0};
    assert_null(sc_ipc_writer_new(&schema, &(struct sc_ipc_options){.large_types = large}, &w));
    assert_null(sc_ipc_writer_add(w, b));
    assert_null(sc_ipc_writer_flush(w, &out)); /* nothing of an earlier batch may stay */
    out.n = 0;
    for (unsigned i = 0; i < copies; i++)
        assert_null(sc_ipc_writer_add(w, b));
    assert_int_equal(sc_ipc_writer_rows(w), (uint64_t)copies * sc_batch_count(b));
    assert_null(sc_ipc_writer_flush(w, &out));
    sc_ipc_writer_free(w);
    return out;
}

static void assert_round_trip(const struct sc_batch *b, unsigned copies, bool large) {
    struct sc_buf stream = write_stream(b, copies, large);
    struct sc_ipc_reader *r;
    const struct sc_batch *got;
    uint32_t n = 0;
    assert_null(sc_ipc_reader_new((struct sc_str){(char *)stream.p, stream.n}, &r));
    assert_true(sc_type_eq(sc_ipc_reader_schema(r)->fields[0].type, b->cols[0].type));
    while (assert_null(sc_ipc_reader_next(r, &got)), got) {
        assert_true(got->rows <= SC_BATCH_ROWS);
        for (uint32_t i = 0; i < got->rows; i++, n++) {
            uint32_t row = sc_batch_row(b, n % sc_batch_count(b));
            assert_int_equal(sc_vec_is_null(got->cols, i), sc_vec_is_null(b->cols, row));
            assert_true(sc_vec_is_null(b->cols, row) || !sc_vec_compare(got->cols, i, b->cols, row));
        }
    }
    assert_int_equal(n, copies * sc_batch_count(b));
    sc_ipc_reader_free(r);
    sc_buf_free(&stream);
}

static void flat_selected_and_constant_vectors_come_back(void **state) {
    static const char *const types[] = {"\"long\"", "\"integer\"", "\"string\"", ARRAY("\"integer\""), NESTED};
    static const uint32_t sel[] = {1, 2, 3, 17, 64, 65, 700};
    (void)state;
    for (unsigned round = 0; round < 4 * SC_COUNTOF(types); round++) {
        struct sc_arena a = {0};
        struct sc_rand random;
        sc_rand_seed(&random, round);
        struct sc_vec v = sc_test_nested(&a, &random, parse(&a, types[round / 4]), 701, round % 2 * 30);
        assert_round_trip(&(struct sc_batch){701, 1, &v}, 7, round & 2);
        assert_round_trip(&(struct sc_batch){701, 1, &v}, 0, false);
        assert_round_trip(&(struct sc_batch){701, 1, &v, sel, SC_COUNTOF(sel)}, 3, false);
        v.form = SC_CONST;
        assert_round_trip(&(struct sc_batch){701, 1, &v, sel, SC_COUNTOF(sel)}, 2, false);
        sc_arena_free(&a);
    }
}

static void dictionaries_of_narrow_decimals_are_widened(void **state) {
    static const struct sc_type decimal = {.id = SC_T_DECIMAL, .precision = 20, .scale = 2};
    int32_t entries[] = {-5, INT32_MAX};
    uint64_t valid = 0xb;
    struct sc_dict dict = {.n = 2, .phys = SC_P_I32, .data = entries};
    struct sc_vec v = {&decimal, SC_P_I32, SC_DICT, NULL, &valid, (const uint32_t[]){1, 0, 0, 1}, &dict};
    (void)state;
    assert_round_trip(&(struct sc_batch){4, 1, &v}, 3, false);
    v.type = sc_type_of(SC_T_INT);
    assert_round_trip(&(struct sc_batch){4, 1, &v}, 3, false);
}

/* From a copy of exactly n bytes, so that a sanitizer sees any read beyond them. */
static bool is_readable(const unsigned char *bytes, size_t n) {
    char *copy = memcpy(malloc(n), bytes, n);
    struct sc_ipc_reader *r = NULL;
    const struct sc_batch *b = NULL;
    struct sc_error *e = sc_ipc_reader_new((struct sc_str){copy, n}, &r);
    while (!e && !(e = sc_ipc_reader_next(r, &b)) && b)
        continue;
    assert_true(!e || e->cls == SC_E_INVALID_ARROW || e->cls == SC_E_UNSUPPORTED_ARROW_TYPE ||
                e->cls == SC_E_UNSUPPORTED_FEATURE);
    sc_error_free(e);
    sc_ipc_reader_free(r);
    free(copy);
    return !e;
}

static void damaged_streams_are_errors(void **state) {
    struct sc_arena a = {0};
    struct sc_rand random;
    sc_rand_seed(&random, 1);
    struct sc_vec v = sc_test_nested(&a, &random, parse(&a, NESTED), 9, 10);
    struct sc_buf stream = write_stream(&(struct sc_batch){9, 1, &v}, 1, false);
    unsigned complete_prefixes = 0;
    unsigned refused = 0;
    (void)state;
    for (size_t i = 1; i < stream.n; i++) {
        complete_prefixes += is_readable(stream.p, i);
        stream.p[i] ^= 0x90;
        refused += !is_readable(stream.p, stream.n);
        stream.p[i] ^= 0x90;
    }
    assert_int_equal(complete_prefixes, 2); /* after the schema, and before the end marker */
    assert_true(refused > 100);
    sc_buf_free(&stream);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(flat_selected_and_constant_vectors_come_back),
                                       cmocka_unit_test(dictionaries_of_narrow_decimals_are_widened),
                                       cmocka_unit_test(damaged_streams_are_errors)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
