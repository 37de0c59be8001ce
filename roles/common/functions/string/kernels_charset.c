/* Texts in other character sets: encode and decode. */
#include <errno.h>
#include <iconv.h>

#include "base/buf.h"
#include "base/utf8.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/expr/eval/kernel.h"

enum charset { ASCII, LATIN1, UTF8, UTF16BE, UTF16LE, UTF16, UTF32, CHARSETS };
static const char *const charsets[CHARSETS] = {"US-ASCII", "ISO-8859-1", "UTF-8", "UTF-16BE", "UTF-16LE", "UTF-16", "UTF-32"};

/* CHARSETS for one that is not among those that every Spark has. */
static enum charset charset_of(struct sc_str name) {
    unsigned i = 0;
    while (i < CHARSETS && !sc_str_ieqc(name, charsets[i])) i++;
    return (enum charset)i;
}

static struct sc_error *unknown(const struct sc_call *c, struct sc_str name) {
    return sc_error_at(SC_ERR(INVALID_CHARSET, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}, {"parameter", "`charset`"},
                              {"charset", SC_F(SC_STR_FMT, SC_STR_ARG(name))}, {"charsets", "iso-8859-1, us-ascii, utf-16, utf-16be, utf-16le, utf-32, utf-8"}), c->e->at);
}

static struct sc_error *malformed(const struct sc_call *c, struct sc_str name) {
    return sc_error_at(SC_ERR(MALFORMED_CHARACTER_CODING, {"function", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)},
                              {"charset", SC_F(SC_STR_FMT, SC_STR_ARG(name))}), c->e->at);
}

/* The settings behind the arguments: spark.sql.legacy.javaCharsets allows all character sets, spark.sql.legacy.codingErrorAction
 * replaces what a set cannot express. */
static bool is_on(const struct sc_call *c, uint32_t arg, uint32_t i) { return arg < c->e->n_args && sc_str_ieqc(sc_arg_str(c, arg, i), "true"); }

static void put_replacement(struct sc_buf *b, bool from_utf8) {
    if (from_utf8)
        sc_put_u8(b, '?');
    else
        sc_put_bytes(b, "\xef\xbf\xbd", 3);
}

/* Between UTF-8 and a set that the C library knows. */
static struct sc_error *by_iconv(const struct sc_call *c, struct sc_str name, struct sc_str s, bool from_utf8, bool replace, struct sc_buf *b) {
    char text[64], *from = (char *)(uintptr_t)s.p;
    if (!name.n || name.n >= sizeof text || memchr(name.p, '/', name.n)) return unknown(c, name); /* what follows a / is iconv's own */
    memcpy(text, name.p, name.n);
    text[name.n] = 0;
    iconv_t v = from_utf8 ? iconv_open(text, "UTF-8") : iconv_open("UTF-8", text);
    if (v == (iconv_t)-1) return errno == ENOMEM ? sc_error_no_memory() : unknown(c, name);
    bool ok = true;
    for (size_t left = s.n; ok && left;) {
        char out[256], *to = out;
        size_t room = sizeof out, done = iconv(v, &from, &left, &to, &room);
        sc_put_bytes(b, out, sizeof out - room);
        if (done != (size_t)-1 || errno == E2BIG) continue;
        if (!(ok = replace)) break;
        struct sc_str rest = {from, left};
        if (from_utf8)
            sc_next_char(&rest);
        else
            rest = errno == EINVAL ? (struct sc_str){0} : sc_str_sub(rest, 1, left);
        put_replacement(b, from_utf8);
        from += left - rest.n;
        left = rest.n;
    }
    iconv_close(v);
    return ok ? NULL : malformed(c, name);
}

static void put_unit(struct sc_buf *b, uint32_t unit, bool little) {
    sc_put_u8(b, (uint8_t)(little ? unit : unit >> 8));
    sc_put_u8(b, (uint8_t)(little ? unit >> 8 : unit));
}

static struct sc_error *encode(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i), name = sc_arg_str(c, 1, i);
    enum charset set = charset_of(name);
    SC_TRY(sc_utf8_repair_string(c->heap, &s));
    if (set == CHARSETS) return is_on(c, 2, i) ? by_iconv(c, name, s, true, is_on(c, 3, i), b) : unknown(c, name);
    if (set == UTF8) return sc_put_bytes(b, s.p, s.n), NULL;
    if (set == UTF16 && s.n) put_unit(b, 0xfeff, false);
    while (s.n) {
        uint32_t x = sc_next_char(&s);
        if (set <= LATIN1) {
            bool fits = x < (set == ASCII ? 0x80u : 0x100u);
            if (!fits && !is_on(c, 3, i)) return malformed(c, name);
            sc_put_u8(b, (uint8_t)(fits ? x : '?'));
        } else if (set == UTF32) {
            put_unit(b, x >> 16, false);
            put_unit(b, x & 0xffff, false);
        } else if (x < 0x10000) {
            put_unit(b, x, set == UTF16LE);
        } else {
            put_unit(b, 0xd800 + ((x - 0x10000) >> 10), set == UTF16LE);
            put_unit(b, 0xdc00 + ((x - 0x10000) & 0x3ff), set == UTF16LE);
        }
    }
    return NULL;
}
SC_TEXTS(k_encode, encode)

static uint32_t unit_at(struct sc_str s, size_t at, bool little) {
    const unsigned char *p = (const unsigned char *)s.p + at;
    return little ? (uint32_t)p[1] << 8 | p[0] : (uint32_t)p[0] << 8 | p[1];
}

/* The character at the start of s, which is cut off; UINT32_MAX for what is none. */
static uint32_t next_wide(struct sc_str *s, enum charset set, bool little) {
    size_t unit = set == UTF32 ? 4 : 2;
    if (s->n < unit) {
        s->n = 0;
        return UINT32_MAX;
    }
    uint32_t x = unit_at(*s, 0, little);
    if (set == UTF32) x = x << 16 | unit_at(*s, 2, false);
    *s = sc_str_sub(*s, unit, s->n);
    if (set != UTF32 && x >= 0xd800 && x < 0xdc00) {
        uint32_t y = s->n >= 2 ? unit_at(*s, 0, little) : 0;
        *s = sc_str_sub(*s, SC_MIN(s->n, 2), s->n);
        return y < 0xdc00 || y > 0xdfff ? UINT32_MAX : 0x10000 + ((x - 0xd800) << 10) + (y - 0xdc00);
    }
    return x > 0x10ffff || (x >= 0xd800 && x < 0xe000) ? UINT32_MAX : x;
}

static bool put_wide(struct sc_buf *b, struct sc_str s, enum charset set, bool replace) {
    bool little = set == UTF16LE;
    if (set == UTF16 && s.n >= 2 && (unit_at(s, 0, false) == 0xfeff || unit_at(s, 0, true) == 0xfeff)) {
        little = unit_at(s, 0, true) == 0xfeff;
        s = sc_str_sub(s, 2, s.n);
    }
    while (s.n) {
        char text[4];
        uint32_t x = next_wide(&s, set, little);
        if (x != UINT32_MAX)
            sc_put_bytes(b, text, sc_utf8_encode(text, x));
        else if (replace)
            put_replacement(b, false);
        else
            return false;
    }
    return true;
}

static bool put_narrow(struct sc_buf *b, struct sc_str s, enum charset set, bool replace) {
    for (const char *p = s.p, *end = s.p + s.n; p < end;) {
        const int step = set == UTF8 ? sc_utf8_step(p, end) : 1;
        const size_t n = (size_t)abs(step);
        char text[4];
        if (step < 0 || (set == ASCII && *p & 0x80)) {
            if (!replace) return false;
            put_replacement(b, false);
            p += n;
            continue;
        }
        if (set == LATIN1)
            sc_put_bytes(b, text, sc_utf8_encode(text, (unsigned char)*p));
        else
            sc_put_bytes(b, p, n);
        p += n;
    }
    return true;
}

static struct sc_error *decode(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i), name = sc_arg_str(c, 1, i);
    enum charset set = charset_of(name);
    bool replace = is_on(c, 3, i);
    if (set == CHARSETS) return is_on(c, 2, i) ? by_iconv(c, name, s, false, replace, b) : unknown(c, name);
    return (set >= UTF16BE ? put_wide(b, s, set, replace) : put_narrow(b, s, set, replace)) ? NULL : malformed(c, name);
}
SC_TEXTS(k_decode, decode)

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
static const struct sc_kernel sc_kernels_charset_table[] = {F(ENCODE, .run = k_encode), F(DECODE, .run = k_decode)};
SC_KERNELS(sc_kernels_charset);
