#include "unicode.h"

#include "base/utf8.h"

#include <dlfcn.h>
#include <unicode/ucasemap.h>
#include <unicode/uchar.h>
#include <unicode/ustring.h>

#include "sonames.h"

/* ICU's symbols and library carry its major version. */
#define TEXT_(x) #x
#define TEXT(x) TEXT_(x)
#define MAJOR TEXT(U_ICU_VERSION_MAJOR_NUM)

struct mapped { /* what a character becomes */
    char bytes[3];
    uint8_t n; /* 0: not yet known; more than 3: ICU has to see the whole string */
};

struct sc_case_map {
    enum sc_case kind;
    bool needs_context;
    struct mapped *known; /* by code point, for the Basic Multilingual Plane */
    void *lib;
    UCaseMap *map;
    void (*close)(UCaseMap *map);
    UBool (*is[4])(UChar32 c); /* by enum sc_char_kind */
    int8_t (*category)(UChar32 c);
    int32_t (*run)(const UCaseMap *map, char *dest, int32_t cap, const char *src, int32_t n, UErrorCode *status);
};

static void *symbol(const struct sc_case_map *m, const char *name) { return m->lib ? dlsym(m->lib, name) : NULL; }

struct sc_error *sc_case_map_open(enum sc_case kind, const char *locale, struct sc_case_map **ret) {
    struct sc_case_map *m = calloc(1, sizeof *m);
    SC_TRY_ALLOC(m);
    UErrorCode status = U_ZERO_ERROR;
    m->kind = kind;
    m->needs_context = kind >= SC_CASE_TITLE || (locale && *locale);
    m->lib = dlopen(SC_SONAME_ICUUC, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE); /* unloading would leak its caches */
    UCaseMap *(*open)(const char *locale, uint32_t options, UErrorCode *status) =
        (UCaseMap * (*)(const char *, uint32_t, UErrorCode *))(uintptr_t)symbol(m, "ucasemap_open_" MAJOR);
    m->close = (void (*)(UCaseMap *))(uintptr_t)symbol(m, "ucasemap_close_" MAJOR);
    m->run = (int32_t(*)(const UCaseMap *, char *, int32_t, const char *, int32_t, UErrorCode *))(uintptr_t)symbol(
        m, (const char *[]){"ucasemap_utf8ToLower_" MAJOR, "ucasemap_utf8ToUpper_" MAJOR, "ucasemap_utf8ToTitle_" MAJOR}[SC_MIN(kind, SC_CASE_TITLE)]);
    static const char *const kinds[] = {NULL, "u_isupper_" MAJOR, "u_islower_" MAJOR, "u_isdigit_" MAJOR};
    m->category = (int8_t(*)(UChar32))(uintptr_t)symbol(m, "u_charType_" MAJOR);
    bool ok = m->category && open && m->close && m->run;
    for (size_t i = 1; i < SC_COUNTOF(kinds); i++) ok = (m->is[i] = (UBool(*)(UChar32))(uintptr_t)symbol(m, kinds[i])) && ok;
    if (ok) m->map = open(locale ? locale : "", kind == SC_CASE_WORDS ? 0 : U_TITLECASE_WHOLE_STRING | U_TITLECASE_NO_BREAK_ADJUSTMENT, &status);
    if (m->map && U_SUCCESS(status)) {
        *ret = m;
        return NULL;
    }
    sc_case_map_close(m);
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "non-ASCII case mapping without the ICU library (install the package libicu" MAJOR ")"});
}

void sc_case_map_close(struct sc_case_map *m) {
    if (!m) return;
    if (m->map) m->close(m->map);
    if (m->lib) dlclose(m->lib);
    free(m->known);
    free(m);
}

#define BMP_CHARS 0x10000u
#define CAPITAL_SIGMA 0x3a3u  /* its lower case depends on its place in the word */
#define CASELESS_FROM 0x1f000u /* emoji and ideographs */

static void learn(struct sc_case_map *m, uint32_t c, const char *from, size_t n) {
    UErrorCode status = U_ZERO_ERROR;
    char text[16] = {0};
    int32_t length = m->run(m->map, text, sizeof text, from, (int32_t)n, &status);
    memcpy(m->known[c].bytes, text, sizeof m->known[c].bytes);
    m->known[c].n = U_FAILURE(status) || length < 1 || (c == CAPITAL_SIGMA && m->kind == SC_CASE_LOWER) ? UINT8_MAX : (uint8_t)length;
}

/* Character by character, from what ICU has said of each. Returns the result's end, or NULL if ICU has to see s. */
static char *map_by_table(struct sc_case_map *m, struct sc_str s, char *to) {
    if (m->needs_context || (!m->known && !(m->known = calloc(BMP_CHARS, sizeof *m->known))) || !sc_utf8_is_valid(s)) return NULL;
    for (const unsigned char *p = (const unsigned char *)s.p, *end = p + s.n; p < end;) {
        uint32_t c = *p, n = 1;
        if (c < 0x80 && end - p >= 8) { /* all ASCII characters that begin the next word */
            const uint64_t ones = UINT64_C(0x0101010101010101), first = m->kind == SC_CASE_LOWER ? 'A' : 'a';
            uint64_t word;
            memcpy(&word, p, 8);
            n = word & ones << 7 ? (uint32_t)__builtin_ctzll(word & ones << 7) / 8 : 8;
            word ^= ((word + ones * (0x80 - first)) & ~(word + ones * (0x80 - first - 26)) & ones << 7) >> 2;
            memcpy(to, &word, 8);
            to += n;
            p += n;
            continue;
        }
        if (c >= 0xf0) {
            if (((c & 7) << 18 | (p[1] & 63u) << 12) < CASELESS_FROM) return NULL;
            to = mempcpy(to, p, 4);
            p += 4;
            continue;
        }
        if (c >= 0xe0) c = (c & 15) << 12 | (p[1] & 63u) << 6 | (p[2] & 63u), n = 3;
        else if (c >= 0x80) c = (c & 31) << 6 | (p[1] & 63u), n = 2;
        if (SC_UNLIKELY(!m->known[c].n)) learn(m, c, (const char *)p, n);
        const struct mapped *x = &m->known[c];
        if (SC_UNLIKELY(x->n > sizeof x->bytes)) return NULL;
        const uint8_t length = x->n;
        memcpy(to, x, sizeof *x);
        to += length;
        p += n;
    }
    return to;
}

struct sc_error *sc_case_map(struct sc_case_map *m, struct sc_arena *a, struct sc_str s, char **ret, size_t *ret_n) {
    UErrorCode status = U_ZERO_ERROR;
    size_t cap = s.n * 3 + 8; /* no character grows more */
    *ret = s.n < INT32_MAX / 4 ? sc_arena_alloc(a, cap) : NULL;
    SC_TRY_ALLOC(*ret);
    const char *end = map_by_table(m, s, *ret);
    if (end) {
        *ret_n = (size_t)(end - *ret);
        return NULL;
    }
    struct sc_buf valid = {0};
    if (!sc_utf8_is_valid(s)) {
        sc_utf8_make_valid(&valid, s);
        s = (struct sc_str){(const char *)valid.p, valid.n};
    }
    const bool failed = valid.failed;
    int32_t n = m->run(m->map, *ret, (int32_t)cap, s.p, (int32_t)s.n, &status);
    sc_buf_free(&valid);
    if (failed) return sc_error_no_memory();
    if (U_FAILURE(status)) return SC_ERR(INTERNAL_ERROR, {"message", SC_F("ICU could not map the case of a string: status %d.", (int)status)});
    *ret_n = (size_t)n;
    return NULL;
}

enum sc_char_kind sc_char_kind(const struct sc_case_map *m, uint32_t code_point) {
    for (unsigned kind = SC_CHAR_UPPER; kind <= SC_CHAR_DIGIT; kind++)
        if (m->is[kind]((UChar32)code_point)) return (enum sc_char_kind)kind;
    return SC_CHAR_OTHER;
}

uint32_t sc_char_category(const struct sc_case_map *m, uint32_t code_point) { return U_MASK(m->category((UChar32)code_point)); }
