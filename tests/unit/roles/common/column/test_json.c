/* Spark's JSON notation of types: metadata, user-defined types and geospatial types. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/column/json.h"

#define UDT "{\"type\":\"udt\",\"pyClass\":\"m.Point\",\"sqlType\":\"double\"}"
#define STRUCT(type, metadata)                                                                                         \
    "{\"type\":\"struct\",\"fields\":[{\"name\":\"a\",\"type\":" type ",\"nullable\":true,\"metadata\":" metadata "}]" \
    "}"

static void types_are_written_as_they_were_read(void **state) {
    static const char *const texts[] = {
        UDT,
        STRUCT(UDT, "{\"k\":[1,-2.5e3,{\"x\":null}],\"comment\":\"a \\\"b\\\"\"}"),
        STRUCT("\"string\"", "{\"comment\":\"c\",\"__COLLATIONS\":{\"a\":\"spark.UTF8_LCASE\"}}"),
        "\"interval\"",
        "\"geometry(SRID:0)\"",
        "\"geometry(EPSG:3857)\"",
        "\"geography(SRID:ANY, SPHERICAL)\"",
        "\"geography(OGC:CRS84, SPHERICAL)\"",
    };
    struct sc_arena a = {0};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) {
        const struct sc_type *t = sc_type_from_json(&a, sc_str_c(texts[i]));
        struct sc_buf again = {0};
        assert_non_null(t);
        sc_type_json(&again, t);
        sc_put_u8(&again, 0);
        assert_string_equal(again.p, texts[i]);
        sc_buf_free(&again);
    }
    assert_string_equal(sc_udt_member(&a, sc_type_from_json(&a, SC_STR(UDT)), "pyClass"), "m.Point");
    assert_null(sc_udt_member(&a, sc_type_from_json(&a, SC_STR(UDT)), "class"));
    sc_arena_free(&a);
}

static void metadata_must_be_a_json_object(void **state) {
    static const char *const invalid[] = {"",           "[]",          "{\"a\":}",     "{\"a\":01}",
                                          "{\"a\":1.}", "{\"a\":tru}", "{\"a\":[1,]}", "{\"a\":{1:2}}",
                                          "{} x",       "{\"a\":1"};
    struct sc_arena a = {0};
    struct sc_field f = {0};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(invalid); i++)
        assert_false(sc_field_set_metadata(&a, sc_str_c(invalid[i]), &f));
    assert_true(sc_field_set_metadata(&a, SC_STR("{ \"comment\": \"\\ud83d\\ude00\", \"a\": [ 1 ] }"), &f));
    assert_true(sc_str_eqc(f.comment, "\xf0\x9f\x98\x80"));
    assert_true(sc_str_eqc(f.metadata, "{\"a\":[1]}"));
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(types_are_written_as_they_were_read),
                                       cmocka_unit_test(metadata_must_be_a_json_object)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
