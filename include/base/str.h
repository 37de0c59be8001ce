/* sc_str: a borrowed run of bytes, not NUL-terminated. Whoever holds one must know who owns the bytes. */
#ifndef SC_BASE_STR_H
#define SC_BASE_STR_H

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/attr.h"

struct sc_str {
    const char *p; /* may be NULL only when n is 0 */
    size_t n;      /* bytes */
};

#define SC_STR(lit) ((struct sc_str){"" lit, sizeof(lit) - 1})
#define SC_STR_FMT "%.*s"
#define SC_STR_ARG(s) (int)(s).n, (s).p

static inline struct sc_str sc_str_c(const char *c) { return (struct sc_str){c, c ? strlen(c) : 0}; }
static inline bool sc_str_eq(struct sc_str a, struct sc_str b) {
    return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}
static inline bool sc_str_eqc(struct sc_str a, const char *c) { return sc_str_eq(a, sc_str_c(c)); }

/* ASCII case only: identifiers of SQL and HTTP header names; user text goes through ICU. */
static inline char sc_lower(char c) { return c >= 'A' && c <= 'Z' ? (char)(c + 32) : c; }
static inline char sc_upper(char c) { return c >= 'a' && c <= 'z' ? (char)(c - 32) : c; }
static inline bool sc_str_ieq(struct sc_str a, struct sc_str b) {
    if (a.n != b.n) return false;
    for (size_t i = 0; i < a.n; i++)
        if (sc_lower(a.p[i]) != sc_lower(b.p[i])) return false;
    return true;
}
static inline bool sc_str_ieqc(struct sc_str a, const char *c) { /* tables of names are searched with it, and most rows differ at once */
    return (!a.n || sc_lower(a.p[0]) == sc_lower(c ? c[0] : 0)) && sc_str_ieq(a, sc_str_c(c));
}

static inline int sc_str_cmp(struct sc_str a, struct sc_str b) {
    size_t n = SC_MIN(a.n, b.n);
    int c = n ? memcmp(a.p, b.p, n) : 0;
    return c ? c : (a.n > b.n) - (a.n < b.n);
}
static inline bool sc_str_starts(struct sc_str a, struct sc_str pre) {
    return a.n >= pre.n && (pre.n == 0 || memcmp(a.p, pre.p, pre.n) == 0);
}
static inline bool sc_str_ends(struct sc_str a, struct sc_str suf) {
    return a.n >= suf.n && (suf.n == 0 || memcmp(a.p + a.n - suf.n, suf.p, suf.n) == 0);
}
static inline struct sc_str sc_str_sub(struct sc_str a, size_t from, size_t to) {
    if (to > a.n) to = a.n;
    if (from > to) from = to;
    return (struct sc_str){from ? a.p + from : a.p, to - from}; /* an empty one may have no address */
}
static inline struct sc_str sc_str_trim(struct sc_str a) {
    while (a.n && (unsigned char)a.p[0] <= ' ') a.p++, a.n--;
    while (a.n && (unsigned char)a.p[a.n - 1] <= ' ') a.n--;
    return a;
}

/* For qsort and bsearch: of sc_str, or of structures whose first member is one. */
int sc_str_order(const void *a, const void *b);

/* These consume the start of *s. Without a separator, sc_str_take_until takes all; it drops the separator. */
struct sc_str sc_str_take_until(struct sc_str *s, char separator);
bool sc_str_take_prefix(struct sc_str *s, const char *prefix);
static inline bool sc_str_take_char(struct sc_str *s, char c) {
    if (!s->n || s->p[0] != c) return false;
    s->p++, s->n--;
    return true;
}

/* Formats into `buf` and returns it: for short values inside one expression, see SC_F. */
SC_PRINTF(3, 4) const char *sc_fmt_into(char *buf, size_t cap, const char *fmt, ...);

/* A short formatted string that lives until the end of the enclosing block; longer text is cut at 255 bytes. */
#define SC_F(...) sc_fmt_into((char[256]){0}, 256, __VA_ARGS__)

#endif
