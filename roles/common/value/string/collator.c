#include "collator.h"

#include <dlfcn.h>
#include <unicode/ucol.h>
#include <unicode/usearch.h>
#include <unicode/ustring.h>

#include "base/utf8.h"
#include "base/vec.h"
#include "chars.h"
#include "sonames.h"

#define TEXT_(x) #x
#define TEXT(x) TEXT_(x)
#define MAJOR TEXT(U_ICU_VERSION_MAJOR_NUM)

const char *sc_collator_version(void) { return TEXT(U_ICU_VERSION_MAJOR_NUM) "." TEXT(U_ICU_VERSION_MINOR_NUM) "." TEXT(U_ICU_VERSION_PATCHLEVEL_NUM) ".0"; }

struct icu { /* the functions needed, by ICU's names */
    void *uc, *i18n;
    UChar32 (*tolower)(UChar32);
    UChar *(*from_utf8)(UChar *, int32_t, int32_t *, const char *, int32_t, UChar32, int32_t *, UErrorCode *);
    UCollator *(*open)(const char *, UErrorCode *);
    void (*close)(UCollator *);
    void (*set)(UCollator *, UColAttribute, UColAttributeValue, UErrorCode *);
    int32_t (*key)(const UCollator *, const UChar *, int32_t, uint8_t *, int32_t);
    UStringSearch *(*search)(const UChar *, int32_t, const UChar *, int32_t, const UCollator *, UBreakIterator *, UErrorCode *);
    int32_t (*following)(UStringSearch *, int32_t, UErrorCode *);
    int32_t (*length)(const UStringSearch *);
    void (*end)(UStringSearch *);
};

struct sc_collator {
    uint16_t id;
    struct icu icu;
    UCollator *col; /* NULL: UTF8_LCASE and UTF8_BINARY_RTRIM */
    struct sc_arena mem; /* of one call */
};

static bool load(struct icu *x, bool collating) {
    x->uc = dlopen(SC_SONAME_ICUUC, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE); /* unloading would leak its caches */
    if (!x->uc) return false;
    *(void **)&x->tolower = dlsym(x->uc, "u_tolower_" MAJOR);
    *(void **)&x->from_utf8 = dlsym(x->uc, "u_strFromUTF8WithSub_" MAJOR);
    if (!collating) return x->tolower != NULL;
    const struct {
        void **to;
        const char *name;
    } all[] = {{(void **)&x->open, "ucol_open_" MAJOR}, {(void **)&x->close, "ucol_close_" MAJOR}, {(void **)&x->set, "ucol_setAttribute_" MAJOR},
               {(void **)&x->key, "ucol_getSortKey_" MAJOR}, {(void **)&x->search, "usearch_openFromCollator_" MAJOR},
               {(void **)&x->following, "usearch_following_" MAJOR}, {(void **)&x->length, "usearch_getMatchedLength_" MAJOR}, {(void **)&x->end, "usearch_close_" MAJOR}};
    x->i18n = dlopen(SC_SONAME_ICUI18N, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (!x->i18n || !(*all[i].to = dlsym(x->i18n, all[i].name))) return false;
    return x->from_utf8 != NULL;
}

/* Without case: accents are the second level. Without accents: only the first, with a level for case where that counts. */
static bool set_up(struct sc_collator *c, const char *locale) {
    UErrorCode status = U_ZERO_ERROR;
    c->col = c->icu.open(locale, &status);
    if (U_FAILURE(status)) return false;
    bool ci = c->id & SC_COLL_CI, ai = c->id & SC_COLL_AI;
    c->icu.set(c->col, UCOL_STRENGTH, ai ? UCOL_PRIMARY : ci ? UCOL_SECONDARY : UCOL_TERTIARY, &status);
    if (ai && !ci) c->icu.set(c->col, UCOL_CASE_LEVEL, UCOL_ON, &status);
    return U_SUCCESS(status);
}

struct sc_error *sc_collator_open(uint16_t id, struct sc_collator **ret) {
    struct sc_collator *c = calloc(1, sizeof *c);
    const char *locale = sc_collation_locale(id);
    SC_TRY_ALLOC(c);
    c->id = id;
    if (load(&c->icu, locale != NULL) && (!locale || set_up(c, locale))) {
        *ret = c;
        return NULL;
    }
    sc_collator_close(c);
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "collations without the ICU library (install the package libicu" MAJOR ")"});
}

void sc_collator_close(struct sc_collator *c) {
    if (!c) return;
    if (c->col) c->icu.close(c->col);
    if (c->icu.i18n) dlclose(c->icu.i18n);
    if (c->icu.uc) dlclose(c->icu.uc);
    sc_arena_free(&c->mem);
    free(c);
}

/* ---- small letters ---- */

static size_t read_char(struct sc_str s, size_t at, uint32_t *cp) {
    struct sc_str rest = sc_str_sub(s, at, s.n);
    *cp = sc_next_char(&rest);
    return s.n - at - rest.n;
}

/* One character's small form: at most two code points. */
static uint32_t small(const struct sc_collator *c, uint32_t cp, uint32_t out[2]) {
    out[0] = cp;
    if (cp < 128) {
        out[0] = (uint32_t)(unsigned char)sc_lower((char)cp);
    } else if (cp == 0x130) { /* İ: i with a dot above */
        out[0] = 'i';
        out[1] = 0x307;
        return 2;
    } else {
        out[0] = cp == 0x3C2 ? 0x3C3 : (uint32_t)c->icu.tolower((UChar32)cp); /* a sigma at the end is one as well */
    }
    return 1;
}

static void put_small(const struct sc_collator *c, struct sc_str s, struct sc_buf *b) {
    if (sc_is_ascii(s)) {
        unsigned char *to = sc_buf_reserve(b, s.n);
        for (size_t i = 0; to && i < s.n; i++) to[i] = (unsigned char)(s.p[i] | ((unsigned char)(s.p[i] - 'A') < 26) << 5);
        b->n += to ? s.n : 0;
        return;
    }
    for (size_t i = 0; i < s.n;) {
        uint32_t cp, out[2];
        char utf8[4];
        i += read_char(s, i, &cp);
        uint32_t n = small(c, cp, out);
        for (uint32_t k = 0; k < n; k++) sc_put_bytes(b, utf8, sc_utf8_encode(utf8, out[k]));
    }
}

/* Bytes of in[at …] whose small letters are those of `what`; SIZE_MAX: they are others. */
static size_t match_small(const struct sc_collator *c, struct sc_str in, size_t at, struct sc_str what) {
    size_t i = at, k = 0;
    uint32_t mine[2], theirs[2], n = 0, m = 0, x = 0, y = 0;
    while (k < what.n || y < m) {
        uint32_t cp;
        if (y == m) {
            k += read_char(what, k, &cp);
            m = small(c, cp, theirs);
            y = 0;
        }
        if (x == n) {
            if (i == in.n) return SIZE_MAX;
            i += read_char(in, i, &cp);
            n = small(c, cp, mine);
            x = 0;
        }
        if (mine[x++] != theirs[y++]) return SIZE_MAX;
    }
    return x == n ? i - at : SIZE_MAX; /* not in the middle of a character */
}

/* ---- ICU ---- */

static struct sc_error *utf16(struct sc_collator *c, struct sc_str s, const UChar **ret, int32_t *ret_n) {
    UErrorCode status = U_ZERO_ERROR;
    UChar *u = s.n < INT32_MAX / 4 ? sc_arena_alloc(&c->mem, (s.n + 1) * sizeof *u) : NULL;
    SC_TRY_ALLOC(u);
    c->icu.from_utf8(u, (int32_t)s.n + 1, ret_n, s.p, (int32_t)s.n, 0xFFFD, NULL, &status); /* damaged bytes count as Java reads them */
    *ret = u;
    return U_SUCCESS(status) ? NULL : SC_ERR(INVALID_UTF8_STRING, {"str", "malformed bytes in a collated string"});
}

static struct sc_str without_blanks(const struct sc_collator *c, struct sc_str s) {
    while (c->id & SC_COLL_RTRIM && s.n && s.p[s.n - 1] == ' ') s.n--;
    return s;
}

struct sc_error *sc_collator_key(struct sc_collator *c, struct sc_str s, struct sc_buf *b) {
    const UChar *u;
    int32_t n;
    s = without_blanks(c, s);
    if (!c->col) {
        if ((c->id & SC_COLL_BASE) == SC_COLL_LCASE) put_small(c, s, b);
        else sc_put_bytes(b, s.p, s.n);
        return b->failed ? sc_error_no_memory() : NULL;
    }
    sc_arena_reset(&c->mem);
    SC_TRY(utf16(c, s, &u, &n));
    uint8_t usual[512], *key = usual;
    const int32_t need = c->icu.key(c->col, u, n, key, sizeof usual);
    if (need > (int32_t)sizeof usual) {
        SC_TRY_ALLOC(key = sc_arena_alloc(&c->mem, (size_t)need + 1));
        c->icu.key(c->col, u, n, key, need);
    }
    sc_put_bytes(b, key, (size_t)need - 1); /* it ends with a zero */
    return b->failed ? sc_error_no_memory() : NULL;
}

/* Bytes of the first n units of UTF-16. */
static size_t utf8_bytes(struct sc_str s, size_t from, int32_t units) {
    size_t i = from;
    while (units > 0 && i < s.n) {
        uint32_t cp;
        i += read_char(s, i, &cp);
        units -= 1 + (cp > 0xFFFF);
    }
    return i - from;
}

static struct sc_error *find_icu(struct sc_collator *c, struct sc_str in, struct sc_str what, size_t from, bool *found, size_t *ret_at, size_t *ret_n) {
    const UChar *u, *w;
    int32_t n, m;
    UErrorCode status = U_ZERO_ERROR;
    sc_arena_reset(&c->mem);
    SC_TRY(utf16(c, sc_str_sub(in, from, in.n), &u, &n));
    SC_TRY(utf16(c, what, &w, &m));
    *found = false;
    if (!n) return NULL;
    UStringSearch *s = c->icu.search(w, m, u, n, c->col, NULL, &status);
    int32_t at = U_SUCCESS(status) ? c->icu.following(s, 0, &status) : USEARCH_DONE;
    if (at != USEARCH_DONE && U_SUCCESS(status)) {
        *found = true;
        *ret_at = from + utf8_bytes(in, from, at);
        *ret_n = utf8_bytes(in, *ret_at, c->icu.length(s));
    }
    if (s) c->icu.end(s);
    return NULL;
}

struct sc_error *sc_collator_find(struct sc_collator *c, struct sc_str in, struct sc_str what, size_t from, bool *found, size_t *ret_at, size_t *ret_n) {
    *found = !what.n;
    *ret_at = from;
    *ret_n = 0;
    if (!what.n) return NULL;
    if (c->col) return find_icu(c, in, what, from, found, ret_at, ret_n);
    bool bytes = (c->id & SC_COLL_BASE) == SC_COLL_BINARY;
    for (size_t i = from; i < in.n && !*found; i += sc_char_bytes(in.p + i, in.p + in.n)) {
        size_t n = !bytes ? match_small(c, in, i, what) : sc_str_starts(sc_str_sub(in, i, in.n), what) ? what.n : SIZE_MAX;
        if (n == SIZE_MAX) continue;
        *found = true;
        *ret_at = i;
        *ret_n = n;
    }
    return NULL;
}
