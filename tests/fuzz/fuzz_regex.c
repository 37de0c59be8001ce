/* Any bytes as a regular expression and, behind the first tab, a subject: PCRE2 and the backtracking matcher agree. */
#include <stdlib.h>

#include "roles/common/value/string/regex.h"

#define SUBJECT_BYTES_MAX 24u /* keeps most exponential patterns quick */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* PCRE2 and ICU may have different versions of Unicode, which agree on characters of up to two bytes. */
static bool has_stable_properties(struct sc_str s) {
    for (size_t i = 0; i < s.n; i++)
        if ((unsigned char)s.p[i] >= 0xe0)
            return false;
    return true;
}

static struct sc_error *compare(struct sc_regex *const r[2], struct sc_arena *a, struct sc_str subject) {
    bool strict = has_stable_properties(subject);
    SC_TRY(sc_regex_start(r[0], a, &subject));
    SC_TRY(sc_regex_start(r[1], a, &subject));
    for (;;) {
        bool found[2];
        SC_TRY(sc_regex_next(r[0], &found[0]));
        SC_TRY(sc_regex_next(r[1], &found[1]));
        if (strict && found[0] != found[1])
            abort();
        if (!found[0] || !found[1])
            return NULL;
        for (uint32_t k = 0; k <= sc_regex_groups(r[0]); k++) {
            struct sc_str part[2];
            SC_TRY(sc_regex_group(r[0], k, &part[0]));
            SC_TRY(sc_regex_group(r[1], k, &part[1]));
            if (strict && (part[0].p != part[1].p || part[0].n != part[1].n))
                abort();
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_str all = {(const char *)data, size};
    const char *tab = size ? memchr(all.p, '\t', size) : NULL;
    size_t n = tab ? (size_t)(tab - all.p) : size;
    struct sc_arena a = {0};
    struct sc_regex *r[2] = {0};
    struct sc_error *e = sc_regex_open(sc_str_sub(all, 0, n), "`rlike`", &r[0]);
    if (!e)
        e = sc_regex_open(sc_str_sub(all, 0, n), "`rlike`", &r[1]);
    if (!e) {
        sc_regex_avoid_pcre(r[1]);
        e = compare(r, &a, sc_str_sub(all, n + 1, n + 1 + SUBJECT_BYTES_MAX));
    }
    sc_error_free(e);
    sc_regex_close(r[0]);
    sc_regex_close(r[1]);
    sc_arena_free(&a);
    return 0;
}
