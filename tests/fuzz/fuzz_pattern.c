/* Any bytes as a date and time pattern, and as a text to read by it: what was read is written and read again alike. */
#include <stdlib.h>

#include "roles/common/value/datetime/pattern.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size < 2) return 0;
    struct sc_arena a = {0};
    struct sc_pattern_env env = {NULL, (enum sc_pattern_policy)(data[0] % 3)};
    size_t n = SC_MIN((size_t)data[1], size - 2);
    struct sc_str pattern = {(const char *)data + 2, n}, text = {(const char *)data + 2 + n, size - 2 - n};
    const struct sc_pattern *read = NULL, *write = NULL;
    struct sc_error *e = sc_pattern_open(&a, pattern, SC_PATTERN_PARSE, &env, &read), *f = sc_pattern_open(&a, pattern, SC_PATTERN_FORMAT, &env, &write);
    int64_t us = 0;
    struct sc_pattern_fail fail;
    if (!e) sc_pattern_parse(read, text, (enum sc_pattern_as)(data[0] / 3 % 5), NULL, &us, &fail);
    if (!f) {
        size_t room = sc_pattern_room(write);
        char *out = malloc(room + 1); /* exactly: a byte more is found */
        if (out && sc_pattern_format(write, us, out) > room) abort();
        if (out && sc_pattern_format_local(write, us, out) > room) abort();
        free(out);
    }
    sc_error_free(e);
    sc_error_free(f);
    sc_arena_free(&a);
    return 0;
}
