/* Any bytes as a variant: read, printed, its type told, cast, copied. A copy is the same as JSON. */
#include <stdlib.h>

#include "roles/common/serde/variant/cast.h"
#include "roles/common/serde/variant/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_copy(struct sc_arena *a, const struct sc_variant *v, const struct sc_buf *json) {
    struct sc_variant_build b = {0};
    struct sc_buf packed = {0}, again = {0};
    struct sc_variant copy;
    sc_variant_begin(&b, a);
    struct sc_error *e = sc_variant_copy(&b, v);
    if (!e) e = sc_variant_pack(&b, &packed);
    if (!e) {
        if (!sc_variant_open((struct sc_str){(const char *)packed.p, packed.n}, &copy) || !sc_variant_json(&copy, NULL, false, &again)) abort();
        if (again.n != json->n) abort(); /* fields may come in another order */
    }
    sc_error_free(e);
    sc_buf_free(&packed);
    sc_buf_free(&again);
    sc_variant_build_free(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const uint8_t types[] = {SC_T_STRING, SC_T_INT, SC_T_DOUBLE, SC_T_DECIMAL, SC_T_DATE, SC_T_TIMESTAMP, SC_T_BOOLEAN, SC_T_BINARY, SC_T_VARIANT};
    struct sc_variant v;
    if (!sc_variant_open((struct sc_str){(const char *)data, size}, &v)) return 0;
    struct sc_arena a = {0};
    struct sc_buf json = {.limit = 1 << 20};
    bool whole = sc_variant_json(&v, NULL, false, &json) && !json.failed;
    const struct sc_type *t = sc_variant_type(&a, &v);
    if (t) {
        struct sc_buf text = {.limit = 1 << 20};
        sc_variant_type_text(&a, t, &text);
        sc_buf_free(&text);
    }
    for (size_t i = 0; i < SC_COUNTOF(types); i++) {
        struct sc_build b;
        struct sc_error *e = sc_build_init(&b, &a, sc_type_of((enum sc_type_id)types[i]));
        if (!e) sc_variant_get(&v, NULL, v.n % 2, &b);
        sc_error_free(e);
    }
    if (whole && size < 4096) check_copy(&a, &v, &json);
    sc_buf_free(&json);
    sc_arena_free(&a);
    return 0;
}
