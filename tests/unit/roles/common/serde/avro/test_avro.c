/* Avro: bytes that others wrote, schemas and bytes that would ask too much. What Spark makes of them is in tests/sql/own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/serde/avro/read.h"
#include "roles/common/serde/avro/write.h"

static struct sc_arena mem;
static const struct sc_avro_options plain = {.prefix = {"member_", 7}};

static const struct sc_avro *schema(const char *json) {
    const struct sc_avro *s = NULL;
    assert_null(sc_avro_parse(&mem, sc_str_c(json), &s));
    return s;
}

static struct sc_str bytes_of(const char *hex) {
    size_t n = strlen(hex) / 2;
    unsigned char *p = sc_arena_alloc(&mem, n + 1);
    for (size_t i = 0; i < n; i++) assert_int_equal(sscanf(hex + 2 * i, "%2hhx", &p[i]), 1);
    return (struct sc_str){(const char *)p, n};
}

/* Reads one value and writes it again by the same schema. Returns the fault, or NULL. */
static const char *round_trip(const char *json, const char *hex, struct sc_buf *out) {
    const struct sc_avro *s = schema(json);
    const struct sc_type *t;
    const struct sc_avro_step *in;
    const struct sc_avro_out *how;
    struct sc_build b;
    struct sc_vec v;
    const char *fault;
    struct sc_str bytes = bytes_of(hex);
    bool nullable;
    assert_null(sc_avro_sql_type(&mem, s, &plain, &t, &nullable));
    assert_null(sc_avro_resolve(&mem, s, s, &plain, t, &in));
    assert_null(sc_build_init(&b, &mem, t));
    assert_null(sc_avro_read(in, &bytes, &b, &fault));
    if (fault) return fault;
    assert_null(sc_build_end(&b, &v));
    assert_null(sc_avro_writer(&mem, s, t, &how));
    out->n = 0;
    assert_null(sc_avro_write(how, out, &v, 0));
    return NULL;
}

/* By fastavro 1.14. */
static void values_of_others_are_read_and_written_alike(void **state) {
    (void)state;
    static const char record[] = "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"i\",\"type\":\"int\"},{\"name\":\"s\",\"type\":[\"null\",\"string\"]},"
                                 "{\"name\":\"u\",\"type\":[\"int\",\"string\",\"null\"]},{\"name\":\"e\",\"type\":{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\",\"B\"]}},"
                                 "{\"name\":\"a\",\"type\":{\"type\":\"array\",\"items\":\"long\"}},{\"name\":\"m\",\"type\":{\"type\":\"map\",\"values\":\"double\"}},"
                                 "{\"name\":\"d\",\"type\":{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":9,\"scale\":2}},"
                                 "{\"name\":\"f\",\"type\":{\"type\":\"fixed\",\"name\":\"F\",\"size\":2}}]}";
    static const char *const cases[][2] = {
        {record, "0202027802326c6f6e6720656e6f75676820746f206265206f75747369646502060204060004026b000000000000f83f026c00000000000000400002836162"},
        {"\"long\"", "ffffffffffffffffff01"},
        {"{\"type\":\"array\",\"items\":{\"type\":\"map\",\"values\":[\"int\",\"null\"]}}", "040202610002000000"},
    };
    struct sc_buf out = {0};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_str want = bytes_of(cases[i][1]);
        assert_null(round_trip(cases[i][0], cases[i][1], &out));
        assert_int_equal(out.n, want.n);
        assert_memory_equal(out.p, want.p, want.n);
    }
    sc_buf_free(&out);
}

static void bytes_that_are_none_are_refused(void **state) {
    (void)state;
    static const char *const cases[][2] = {
        {"\"int\"", ""},
        {"\"int\"", "8080808020"},
        {"\"string\"", "01"},
        {"\"string\"", "fe"},
        {"\"string\"", "feffffffffffffffff01"},
        {"[\"null\",\"int\"]", "04"},
        {"{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\"]}", "02"},
        {"{\"type\":\"array\",\"items\":\"int\"}", "feffffffffffffffff0100"},
        {"{\"type\":\"array\",\"items\":\"null\"}", "feffffffffffffffff0100"},
        {"{\"type\":\"array\",\"items\":{\"type\":\"fixed\",\"name\":\"F\",\"size\":0}}", "ffffffffffffffffff010000"},
        {"{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":2,\"scale\":0}", "0264"},
    };
    struct sc_buf out = {0};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) assert_non_null(round_trip(cases[i][0], cases[i][1], &out));
    sc_buf_free(&out);
}

static void schemas_that_are_none_are_refused(void **state) {
    (void)state;
    static const char *const cases[] = {
        "", "int", "\"nosuch\"", "{}", "{\"type\":\"record\",\"name\":\"R\"}", "{\"type\":\"record\",\"name\":\"a b\",\"fields\":[]}", "[\"int\",\"int\"]", "[[\"int\"]]",
        "{\"type\":\"fixed\",\"name\":\"F\"}", "{\"type\":\"fixed\",\"name\":\"F\",\"size\":-1}", "{\"type\":\"array\"}", "\"int\" 1",
        "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"a\",\"type\":\"int\"},{\"name\":\"a\",\"type\":\"int\"}]}",
    };
    const struct sc_avro *s;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_error *e = sc_avro_parse(&mem, sc_str_c(cases[i]), &s);
        assert_non_null(e);
        assert_int_equal(e->cls, SC_E_AVRO_SCHEMA);
        sc_error_free(e);
    }
}

/* Deep texts, records in themselves, and few names that stand for more types than there is memory. */
static void types_are_bounded(void **state) {
    (void)state;
    const struct sc_avro *s;
    const struct sc_type *t;
    bool nullable;
    struct sc_buf b = {0};
    for (int i = 0; i < 500; i++) sc_put_fmt(&b, "{\"type\":\"array\",\"items\":");
    struct sc_error *e = sc_avro_parse(&mem, (struct sc_str){(char *)b.p, b.n}, &s);
    assert_non_null(e);
    sc_error_free(e);
    b.n = 0;
    sc_put_fmt(&b, "{\"type\":\"record\",\"name\":\"R0\",\"fields\":[{\"name\":\"a\",\"type\":\"int\"");
    for (int i = 1; i < 20; i++) /* each has the one before it twice, once where it is defined */
        sc_put_fmt(&b, "},{\"name\":\"x%d\",\"type\":{\"type\":\"record\",\"name\":\"R%d\",\"fields\":[{\"name\":\"a\",\"type\":\"int\"", i, i);
    for (int i = 1; i < 20; i++) sc_put_fmt(&b, "}]}");
    sc_put_fmt(&b, "},{\"name\":\"again\",\"type\":\"R0\"}]}");
    assert_null(sc_avro_parse(&mem, (struct sc_str){(char *)b.p, b.n}, &s));
    e = sc_avro_sql_type(&mem, s, &plain, &t, &nullable);
    assert_non_null(e); /* R0 is in itself */
    sc_error_free(e);
    b.n = 0;
    sc_put_fmt(&b, "{\"type\":\"record\",\"name\":\"T\",\"fields\":[{\"name\":\"f0\",\"type\":{\"type\":\"record\",\"name\":\"R0\",\"fields\":[]}}");
    for (int i = 1; i < 30; i++)
        sc_put_fmt(&b, ",{\"name\":\"f%d\",\"type\":{\"type\":\"record\",\"name\":\"R%d\",\"fields\":[{\"name\":\"a\",\"type\":\"R%d\"},{\"name\":\"b\",\"type\":\"R%d\"}]}}", i, i, i - 1, i - 1);
    sc_put_fmt(&b, "]}");
    assert_null(sc_avro_parse(&mem, (struct sc_str){(char *)b.p, b.n}, &s));
    e = sc_avro_sql_type(&mem, s, &plain, &t, &nullable);
    assert_non_null(e);
    assert_int_equal(e->cls, SC_E_AVRO_SCHEMA);
    sc_error_free(e);
    sc_buf_free(&b);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_of_others_are_read_and_written_alike),
        cmocka_unit_test(bytes_that_are_none_are_refused),
        cmocka_unit_test(schemas_that_are_none_are_refused),
        cmocka_unit_test(types_are_bounded),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    sc_arena_free(&mem);
    return failed;
}
