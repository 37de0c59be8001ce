/* Variants: the bytes are those of the specification, and damaged ones are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/serde/variant/build.h"
#include "roles/common/serde/variant/text.h"

static struct sc_arena mem;

static struct sc_str packed(const char *json) {
    static struct sc_buf out;
    struct sc_json_index x;
    const struct sc_json_syntax syntax = {0};
    struct sc_variant_build b = {0};
    char text[256] = "";
    const char *p = text;
    bool ok;
    strcpy(text, json);
    sc_json_index_init(&x);
    assert_null(sc_json_index_make(&x, &syntax, &p, strlen(json), &ok));
    assert_true(ok);
    struct json j = json_start(&x, p, strlen(json), &syntax);
    struct json_token t = json_next(&j);
    sc_variant_begin(&b, &mem);
    assert_null(sc_variant_from_json(&b, &j, &t));
    out.n = 0;
    assert_null(sc_variant_pack(&b, &out));
    struct sc_str s = sc_arena_str(&mem, (struct sc_str){(const char *)out.p, out.n});
    sc_variant_build_free(&b);
    sc_json_index_free(&x);
    sc_buf_free(&out);
    return s;
}

/* By hand after VariantEncoding.md of apache/parquet-format. */
static void values_have_the_bytes_of_the_specification(void **s) {
    (void)s;
    static const struct {
        const char *json;
        uint8_t n, bytes[24]; /* value, dictionary */
    } cases[] = {
        {"null", 4, {0x00, 0x01, 0, 0}},
        {"true", 4, {0x04, 0x01, 0, 0}},
        {"-2", 5, {0x0c, 0xfe, 0x01, 0, 0}},
        {"300", 6, {0x10, 0x2c, 0x01, 0x01, 0, 0}},
        {"1.5", 9, {0x20, 1, 15, 0, 0, 0, 0x01, 0, 0}},
        {"\"ab\"", 6, {0x09, 'a', 'b', 0x01, 0, 0}},
        {"[1,\"x\"]", 12, {0x03, 2, 0, 2, 4, 0x0c, 1, 0x05, 'x', 0x01, 0, 0}},
        {"{\"b\":1,\"a\":null}", 17, {0x02, 2, 1, 0, 2, 0, 3, 0x0c, 1, 0x00, 0x01, 2, 0, 1, 2, 'b', 'a'}},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_str p = packed(cases[i].json);
        assert_int_equal(p.n, 4u + cases[i].n);
        assert_memory_equal(p.p + 4, cases[i].bytes, cases[i].n);
    }
}

static void cut_values_are_refused(void **s) {
    (void)s;
    struct sc_str whole = packed("{\"a\":[1.25,\"some text\",{\"b\":true}],\"c\":1e10}");
    for (size_t n = 0; n < whole.n; n++) { /* whatever is cut off: an answer or a refusal, never a read beyond */
        char *cut = malloc(n + 1);
        struct sc_variant v;
        struct sc_buf out = {0};
        if (n) memcpy(cut, whole.p, n);
        if (sc_variant_open((struct sc_str){cut, n}, &v)) sc_variant_json(&v, NULL, false, &out);
        sc_buf_free(&out);
        free(cut);
    }
}

static void paths_lead_into_values(void **s) {
    (void)s;
    struct sc_variant v, part;
    bool found;
    assert_true(sc_variant_open(packed("{\"a b\":[10,{\"c\":20}]}"), &v));
    assert_true(sc_variant_path(&v, SC_STR("$['a b'][1].c"), &part, &found) && found);
    assert_int_equal(sc_variant_read(&part).i, 20);
    assert_true(sc_variant_path(&v, SC_STR("$.x[0]"), &part, &found) && !found);
    assert_false(sc_variant_path(&v, SC_STR("a"), &part, &found));
    assert_false(sc_variant_path(&v, SC_STR("$[x]"), &part, &found));
}

/* 0.3.0 and other writers sort by UTF-8, and Spark by UTF-16. */
static void fields_are_found_in_both_orders(void **s) {
    (void)s;
    const struct sc_str low = SC_STR("\xee\x80\x80"), high = SC_STR("\xf0\x9f\x98\x80");
    for (int is_utf8 = 0; is_utf8 < 2; is_utf8++) {
        const struct sc_str bytes = packed(is_utf8 ? "{\"aaa\":1,\"bbbb\":2}" : "{\"aaaa\":2,\"bbb\":1}");
        char copy[64], *names = copy + bytes.n - low.n - high.n;
        struct sc_variant v, part;
        memcpy(copy, bytes.p, bytes.n);
        memcpy(names + (is_utf8 ? 0 : high.n), low.p, low.n);
        memcpy(names + (is_utf8 ? low.n : 0), high.p, high.n);
        assert_true(sc_variant_open((struct sc_str){copy, bytes.n}, &v));
        const struct sc_variant_value object = sc_variant_read(&v);
        assert_true(sc_variant_field(&v, &object, low, &part));
        assert_int_equal(sc_variant_read(&part).i, 1);
        assert_true(sc_variant_field(&v, &object, high, &part));
        assert_int_equal(sc_variant_read(&part).i, 2);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_have_the_bytes_of_the_specification),
        cmocka_unit_test(cut_values_are_refused),
        cmocka_unit_test(paths_lead_into_values),
        cmocka_unit_test(fields_are_found_in_both_orders),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    sc_arena_free(&mem);
    return failed;
}
