#include "base/names/name.h"

#include <pthread.h>
#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include "base/lazy.h"
#include "sonames.h"

/* ICU's headers rename each function to carry the major version. */
#define TEXT_(x) #x
#define TEXT(x) TEXT_(x)

#define DOTTED_CAPITAL_I 0x130
#define DOT_ABOVE 0x307
#define CAPITAL_SIGMA 0x3a3
#define FINAL_SIGMA 0x3c2
#define BAD_BYTES 0x110000 /* plus the byte: no code point */

static struct {
    __typeof__(u_toupper) *upper;
    __typeof__(u_tolower) *lower;
    __typeof__(u_hasBinaryProperty) *has_property;
} icu;

static void load_icu(void) {
    static const char *const names[] = {TEXT(u_toupper), TEXT(u_tolower), TEXT(u_hasBinaryProperty)};
    sc_error_free(sc_lazy_load(SC_SONAME_ICUUC, names, SC_COUNTOF(names), &icu));
}

/* Whether ICU has to be asked about c, and can be. Names in Chinese, Japanese and Korean do not load it. */
static bool needs_icu(UChar32 c) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    if (c < 0x80 || (c >= 0x3000 && c < 0xa000) || (c >= 0xac00 && c < 0xd800) || c >= BAD_BYTES)
        return false;
    pthread_once(&once, load_icu);
    return icu.has_property != NULL;
}

static UChar32 ascii_lower(UChar32 c) {
    return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c;
}

/* The character at *at < s.n, which moves past it. */
static UChar32 next_char(struct sc_str s, size_t *at) {
    const uint8_t *p = (const uint8_t *)s.p + *at;
    const int32_t left = (int32_t)SC_MIN(s.n - *at, (size_t)U8_MAX_LENGTH);
    int32_t n = 0;
    UChar32 c;
    U8_NEXT(p, n, left, c);
    *at += c < 0 ? 1 : (size_t)n;
    return c < 0 ? BAD_BYTES + *p : c;
}

static UChar32 fold(UChar32 c) {
    return needs_icu(c) ? icu.lower(icu.upper(c)) : ascii_lower(c);
}

bool sc_name_eq_unicode(struct sc_str a, struct sc_str b) {
    size_t i = 0, k = 0;
    while (i < a.n && k < b.n) {
        const UChar32 x = next_char(a, &i), y = next_char(b, &k);
        if (x != y && fold(x) != fold(y))
            return false;
    }
    return i == a.n && k == b.n;
}

/* ---- lower case ---- */

struct lowering {
    struct sc_str name;
    size_t at;
    bool owes_dot; /* İ is the only letter that becomes two */
};

static bool has_property(UChar32 c, UProperty property) {
    return c < BAD_BYTES && icu.has_property(c, property);
}

/* Java looks for other letters in the whole word, of which digits and inner punctuation are part. */
static bool continues_word(UChar32 c) {
    return c == '_' || c == '-' || (c >= '0' && c <= '9') || has_property(c, UCHAR_CASE_IGNORABLE);
}

static bool has_letter_from(struct sc_str s, size_t at) {
    while (at < s.n) {
        const UChar32 c = next_char(s, &at);
        if (has_property(c, UCHAR_CASED) || !continues_word(c))
            return has_property(c, UCHAR_CASED);
    }
    return false;
}

static bool has_letter_before(struct sc_str s, size_t end) {
    while (end--) {
        if (U8_IS_TRAIL(s.p[end]))
            continue;
        const UChar32 c = next_char(s, &(size_t){end});
        if (has_property(c, UCHAR_CASED) || !continues_word(c))
            return has_property(c, UCHAR_CASED);
    }
    return false;
}

/* The next character of the name in lower case, or -1 at its end. */
static UChar32 next_lower(struct lowering *l) {
    if (l->owes_dot) {
        l->owes_dot = false;
        return DOT_ABOVE;
    }
    if (l->at == l->name.n)
        return -1;
    const size_t from = l->at;
    const UChar32 c = next_char(l->name, &l->at);
    if (!needs_icu(c))
        return ascii_lower(c);
    if (c == CAPITAL_SIGMA && has_letter_before(l->name, from) && !has_letter_from(l->name, l->at))
        return FINAL_SIGMA;
    l->owes_dot = c == DOTTED_CAPITAL_I;
    return icu.lower(c);
}

int sc_name_compare(struct sc_str a, struct sc_str b) {
    struct lowering left = {a}, right = {b};
    for (;;) {
        const UChar32 x = next_lower(&left), y = next_lower(&right);
        if (x != y || x < 0)
            return (x > y) - (x < y);
    }
}

uint64_t sc_name_hash_unicode(struct sc_str name) {
    struct lowering l = {name};
    uint64_t h = 0;
    for (UChar32 c; (c = next_lower(&l)) >= 0;)
        h = (h ^ ((uint32_t)c | 0x20u)) * SC_NAME_HASH_PRIME;
    return h;
}

struct sc_str sc_name_lower(struct sc_arena *a, struct sc_str name) {
    uint8_t *p = sc_arena_alloc(a, name.n + name.n / 2 + 1); /* at most, two bytes become three */
    if (!p)
        return (struct sc_str){0};
    struct lowering l = {name};
    size_t n = 0;
    for (UChar32 c; (c = next_lower(&l)) >= 0;) {
        if (c >= BAD_BYTES)
            p[n++] = (uint8_t)(c - BAD_BYTES);
        else
            U8_APPEND_UNSAFE(p, n, c);
    }
    p[n] = 0;
    return (struct sc_str){(const char *)p, n};
}

bool sc_names_yield(struct sc_names names, uint32_t i, struct sc_str name) {
    if (sc_str_ieq(sc_names_at(names, i), name))
        return false;
    for (uint32_t k = 0; k < names.n; k++)
        if (sc_str_ieq(sc_names_at(names, k), name))
            return true;
    return false;
}
