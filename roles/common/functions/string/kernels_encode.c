/* Bytes as text and back: hexadecimal, base 64 and 32, URLs, numbers in other bases. */
#include "base/buf.h"
#include "base/uri.h"
#include "base/utf8.h"
#include "converters.h"
#include "roles/common/value/base64.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/expr/eval/kernel.h"

static const char hex_digits[] = "0123456789ABCDEF";

static int digit_of(char x) { return x >= '0' && x <= '9' ? x - '0' : sc_upper(x) >= 'A' && sc_upper(x) <= 'Z' ? sc_upper(x) - 'A' + 10 : 99; }

static struct sc_error *bad_input(struct sc_str s, const char *type, const char *format) {
    return SC_ERR(CONVERSION_INVALID_INPUT, {"str", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))}, {"fmt", SC_F("'%s'", format)}, {"targetType", type},
                  {"suggestion", "`try_to_binary`"});
}

/* ---- hexadecimal ---- */

static void put_hex(struct sc_buf *b, struct sc_str s) {
    char *to = (char *)sc_buf_reserve(b, 2 * s.n);
    for (size_t k = 0; to && k < s.n; k++) {
        to[2 * k] = hex_digits[(unsigned char)s.p[k] >> 4];
        to[2 * k + 1] = hex_digits[s.p[k] & 15];
    }
    b->n += to ? 2 * s.n : 0;
}

/* In base 2^bits, without leading zeros. */
static inline void put_digits(struct sc_buf *b, uint64_t v, unsigned bits) {
    const size_t n = (unsigned)(63 - __builtin_clzll(v | 1)) / bits + 1;
    char *to = (char *)sc_buf_reserve(b, n);
    for (size_t k = n; to && k-- > 0; v >>= bits) to[k] = hex_digits[v & ((1u << bits) - 1)];
    b->n += to ? n : 0;
}

static struct sc_error *hex(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    if (c->args[0].phys == SC_P_STR)
        put_hex(b, sc_arg_str(c, 0, i));
    else
        put_digits(b, (uint64_t)SC_ARG(c, int64_t, 0, i), 4);
    return NULL;
}
SC_TEXTS(k_hex, hex)

/* An odd number of digits begins with a half byte. */
static bool read_hex(struct sc_str s, struct sc_buf *b) {
    unsigned half = 0;
    for (size_t k = 0; k < s.n; k++) {
        int d = digit_of(s.p[k]);
        if (d > 15) return false;
        half = half << 4 | (unsigned)d;
        if ((s.n - k) & 1) sc_put_u8(b, (uint8_t)half);
    }
    return true;
}

static struct sc_error *unhex(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    if (!read_hex(sc_arg_str(c, 0, i), b)) sc_call_null(c, i);
    return NULL;
}
SC_TEXTS(k_unhex, unhex)

/* ---- base 64 and 32 (RFC 4648) ---- */

static struct sc_error *base64(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    const size_t line_bytes = 57; /* MIME: lines of 76 characters */
    struct sc_str s = sc_arg_str(c, 0, i);
    for (; !c->e->legacy && s.n > line_bytes; s = sc_str_sub(s, line_bytes, s.n)) {
        sc_put_base64(b, sc_str_sub(s, 0, line_bytes), true);
        sc_put_bytes(b, "\r\n", 2);
    }
    sc_put_base64(b, s, true);
    return NULL;
}
SC_TEXTS(k_base64, base64)
static struct sc_error *base32(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    sc_put_base32(b, sc_arg_str(c, 0, i));
    return NULL;
}
SC_TEXTS(k_base32, base32)

/* strict: nothing but digits, blanks and either no = or the right number. Otherwise invalid characters are skipped, as in MIME. */
static bool read_base64(struct sc_str s, bool strict, struct sc_buf *b) {
    uint32_t have = 0, n = 0, pads = 0;
    if (strict) s = sc_str_trim(s);
    for (size_t k = sc_base64_read_groups(s, b); k < s.n; k++) {
        int v = sc_base64_digit(s.p[k]);
        if (s.p[k] == '=') {
            pads++;
        } else if (v < 0) {
            if (strict && (pads || !strchr(" \t\r\n", s.p[k]))) return false;
        } else if (pads) {
            return false;
        } else {
            have = have << 6 | (uint32_t)v;
            if (++n % 4) continue;
            const unsigned char three[] = {(unsigned char)(have >> 16), (unsigned char)(have >> 8), (unsigned char)have};
            sc_put_bytes(b, three, 3);
            have = 0;
        }
    }
    n %= 4;
    if (n == 1 || (pads && pads != 4 - n)) return false;
    if (n >= 2) sc_put_u8(b, (uint8_t)(n == 2 ? have >> 4 : have >> 10));
    if (n == 3) sc_put_u8(b, (uint8_t)(have >> 2));
    return true;
}

static struct sc_error *unbase64(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    return read_base64(s, false, b) ? NULL : SC_CALL_FAIL(c, i, bad_input(s, "\"BINARY\"", "BASE64"));
}
SC_TEXTS(k_unbase64, unbase64)

/* As Apache Commons Codec: it ends at the first =, and skips invalid characters. */
static struct sc_error *unbase32(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    uint32_t have = 0, n = 0;
    for (size_t k = 0; k < s.n && s.p[k] != '='; k++) {
        char x = sc_upper(s.p[k]);
        bool letter = x >= 'A' && x <= 'Z';
        if (!letter && (x < '2' || x > '7')) continue;
        have = have << 5 | (uint32_t)(letter ? x - 'A' : x - '2' + 26);
        n += 5;
        if (n < 8) continue;
        n -= 8;
        sc_put_u8(b, (uint8_t)(have >> n));
    }
    if (n == 5) sc_put_u8(b, (uint8_t)(have >> 2)); /* a group of one digit */
    return NULL;
}
SC_TEXTS(k_unbase32, unbase32)

/* Whitespace after the padding, or a whole group of padding. */
static bool has_excess_tail(struct sc_str s) {
    const char *pad = s.n ? memchr(s.p, '=', s.n) : NULL;
    return pad && (s.p + s.n - pad > 2 || s.p[s.n - 1] != '=');
}

/* to_binary: text in one of these forms. */
static struct sc_error *to_binary(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i), format = c->n_args > 1 ? sc_arg_str(c, 1, i) : SC_STR("hex");
    bool hexadecimal = sc_str_ieqc(format, "hex"), ok = true;
    if (hexadecimal)
        ok = read_hex(s, b);
    else if (sc_str_ieqc(format, "base64"))
        ok = read_base64(s, true, b) && !has_excess_tail(s);
    else if ((ok = sc_str_ieqc(format, "utf-8") || sc_str_ieqc(format, "utf8")))
        sc_utf8_repair(b, s);
    if (ok) return NULL;
    if (c->e->fn == SC_F_TO_BINARY) return sc_error_at(bad_input(s, "\"BINARY\"", hexadecimal ? "HEX" : "BASE64"), c->e->at);
    sc_call_null(c, i);
    return NULL;
}

static struct sc_error *k_to_binary(struct sc_call *c) {
    const bool is_utf8 = c->n_args > 1 && !c->mask[1] && (sc_str_ieqc(sc_arg_str(c, 1, 0), "utf-8") || sc_str_ieqc(sc_arg_str(c, 1, 0), "utf8"));
    return is_utf8 && sc_call_pass_utf8(c) ? NULL : sc_call_texts(c, to_binary);
}

static struct sc_error *prepare_to_binary(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    static const char *const formats[] = {"hex", "utf-8", "utf8", "base64"};
    (void)env;
    *ret = NULL;
    const struct sc_value *v = e->n_args > 1 && e->fn == SC_F_TO_BINARY && e->args[1]->kind == SC_X_LITERAL ? e->args[1]->value : NULL;
    bool known = !v || v->null;
    for (size_t i = 0; i < SC_COUNTOF(formats) && !known; i++) known = sc_str_ieqc(v->s, formats[i]);
    if (known) return NULL;
    return SC_ERR(INVALID_ARG_VALUE, {"sqlExpr", sc_expr_sql(a, e)}, {"inputName", "fmt"}, {"requireType", "case-insensitive \"STRING\""},
                  {"validValues", "'hex', 'utf-8', 'utf8', or 'base64'"}, {"inputValue", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(v->s))});
}

/* ---- URLs ---- */

static bool is_alnum(char x) { return digit_of(x) < 36; }

/* Letters, digits, space and . - * _, as bits. */
static bool is_url_safe(char x) { return x >= 0 && (x < 64 ? UINT64_C(0x03ff640100000000) : UINT64_C(0x07fffffe87fffffe)) >> (x & 63) & 1; }

static struct sc_error *url_encode(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    SC_TRY(sc_utf8_repair_string(c->heap, &s));
    size_t n = s.n;
    for (size_t k = 0; s.n > 1024 && k < s.n; k++) n += is_url_safe(s.p[k]) ? 0 : 2;
    char *first = (char *)sc_buf_reserve(b, s.n > 1024 ? n : 3 * s.n), *to = first;
    for (size_t k = 0; to && k < s.n; k++) {
        const char x = s.p[k];
        if (is_url_safe(x)) {
            *to++ = x == ' ' ? '+' : x;
            continue;
        }
        *to++ = '%';
        *to++ = hex_digits[(unsigned char)x >> 4];
        *to++ = hex_digits[x & 15];
    }
    b->n += first ? (size_t)(to - first) : 0;
    return NULL;
}
SC_TEXTS(k_url_encode, url_encode)

static struct sc_error *url_decode(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    char *to = (char *)sc_buf_reserve(b, s.n);
    size_t n = 0;
    for (size_t k = 0; to && k < s.n; k++) {
        if (s.p[k] != '%') {
            to[n++] = s.p[k] == '+' ? ' ' : s.p[k];
            continue;
        }
        if (s.n - k < 3 || digit_of(s.p[k + 1]) > 15 || digit_of(s.p[k + 2]) > 15) {
            if (c->e->fn != SC_F_TRY_URL_DECODE) return sc_error_at(SC_ERR(CANNOT_DECODE_URL, {"url", SC_F(SC_STR_FMT, SC_STR_ARG(s))}), c->e->at);
            sc_call_null(c, i);
            return NULL;
        }
        to[n++] = (char)(digit_of(s.p[k + 1]) << 4 | digit_of(s.p[k + 2]));
        k += 2;
    }
    b->n += n;
    sc_utf8_repair_buffer(b);
    return NULL;
}
SC_TEXTS(k_url_decode, url_decode)

/* The parts of a URI (RFC 2396, as java.net.URI takes it); .p is NULL where there is none. */
struct uri {
    struct sc_str scheme, authority, user, host, path, query, fragment;
};

static struct sc_str cut(struct sc_str *s, const char *at_any) { /* up to the first of these characters */
    size_t n = 0;
    while (n < s->n && !(s->p[n] && strchr(at_any, s->p[n]))) n++;
    struct sc_str part = {s->p, n};
    *s = sc_str_sub(*s, n, s->n);
    return part;
}

/* Beyond ASCII. Java refuses them in a URI. */
static bool has_separator_or_control(struct sc_str s) {
    for (size_t k = 0; k < s.n; k++) {
        struct sc_str rest = sc_str_sub(s, k, s.n);
        if ((unsigned char)s.p[k] < 0xc2) continue;
        const uint32_t x = sc_next_char(&rest);
        if (x <= 0xa0 || x == 0x1680 || (x >= 0x2000 && x <= 0x200a) || x == 0x2028 || x == 0x2029 || x == 0x202f || x == 0x205f || x == 0x3000) return true;
    }
    return false;
}

static bool is_uri_text(struct sc_str s) {
    for (size_t k = 0; k < s.n; k++) {
        unsigned char x = (unsigned char)s.p[k];
        if (x <= ' ' || x == 0x7f || strchr("\"<>\\^`{|}", x)) return false;
        if (x == '%' && (s.n - k < 3 || digit_of(s.p[k + 1]) > 15 || digit_of(s.p[k + 2]) > 15)) return false;
    }
    return true;
}

static void read_authority(struct uri *u) {
    struct sc_str s = u->authority;
    const char *at = memchr(s.p, '@', s.n);
    if (at) {
        u->user = (struct sc_str){s.p, (size_t)(at - s.p)};
        s = sc_str_sub(s, u->user.n + 1, s.n);
    }
    const char *bracket = s.n && s.p[0] == '[' ? memchr(s.p, ']', s.n) : NULL;
    size_t n = bracket ? (size_t)(bracket - s.p) + 1 : 0;
    if (!bracket)
        while (n < s.n && s.p[n] != ':') n++;
    bool ok = n > 0;
    for (size_t k = 0; k < n && !bracket; k++) ok &= is_alnum(s.p[k]) || s.p[k] == '-' || s.p[k] == '.';
    for (size_t k = n + 1; k < s.n; k++) ok &= s.p[k] >= '0' && s.p[k] <= '9';
    if (ok) u->host = (struct sc_str){s.p, n};
    if (!ok) u->user = (struct sc_str){0}; /* a registry's name */
}

static bool read_uri(struct sc_str s, struct uri *u) {
    *u = (struct uri){0};
    if (!is_uri_text(s)) return false;
    struct sc_str rest = s, scheme = cut(&rest, ":/?#");
    if (rest.n && rest.p[0] == ':') {
        if (!scheme.n || digit_of(scheme.p[0]) < 10) return false;
        for (size_t k = 0; k < scheme.n; k++)
            if (!is_alnum(scheme.p[k]) && !strchr("+-.", scheme.p[k])) return false;
        u->scheme = scheme;
        s = sc_str_sub(rest, 1, rest.n);
        if (!s.n || s.p[0] == '#') return false;
        if (s.p[0] != '/') { /* opaque, like mailto: */
            (void)cut(&s, "#");
            if (s.n) u->fragment = sc_str_sub(s, 1, s.n);
            return true;
        }
    }
    if (sc_str_starts(s, SC_STR("//"))) {
        s = sc_str_sub(s, 2, s.n);
        u->authority = cut(&s, "/?#");
        if (u->authority.n)
            read_authority(u);
        else if (!s.n)
            return false;
        else
            u->authority.p = NULL;
    }
    u->path = cut(&s, "?#");
    if (s.n && s.p[0] == '?') {
        s = sc_str_sub(s, 1, s.n);
        u->query = cut(&s, "#");
    }
    if (s.n) u->fragment = sc_str_sub(s, 1, s.n);
    return true;
}

/* The value of key=… in a query. */
static struct sc_str parameter(struct sc_str query, struct sc_str key) {
    while (query.n) {
        struct sc_str pair = cut(&query, "&");
        if (pair.n > key.n && pair.p[key.n] == '=' && sc_str_starts(pair, key)) return sc_str_sub(pair, key.n + 1, pair.n);
        query = sc_str_sub(query, 1, query.n);
    }
    return (struct sc_str){0};
}

static struct sc_error *parse_url(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i), part = sc_arg_str(c, 1, i), r = {0};
    struct uri u;
    const bool has_stray_key = c->n_args > 2 && !sc_str_eqc(part, "QUERY"), raises = c->raises && c->e->fn == SC_F_PARSE_URL;
    if (has_stray_key || !read_uri(s, &u) || has_separator_or_control(s)) {
        if (raises && !has_stray_key) return SC_CALL_FAIL(c, i, SC_ERR(INVALID_URL, {"url", SC_F(SC_STR_FMT, SC_STR_ARG(s))}));
        sc_call_null(c, i);
        return NULL;
    }
    const struct {
        const char *name;
        struct sc_str value;
    } parts[] = {{"HOST", u.host}, {"PATH", u.path}, {"QUERY", u.query}, {"REF", u.fragment}, {"PROTOCOL", u.scheme}, {"FILE", u.path},
                 {"AUTHORITY", u.authority}, {"USERINFO", u.user}};
    for (size_t k = 0; k < SC_COUNTOF(parts); k++)
        if (sc_str_eqc(part, parts[k].name)) r = parts[k].value;
    if (c->n_args > 2) r = u.query.p ? parameter(u.query, sc_arg_str(c, 2, i)) : (struct sc_str){0};
    if (!r.p) {
        sc_call_null(c, i);
        return NULL;
    }
    sc_put_bytes(b, r.p, r.n);
    if (c->n_args == 2 && sc_str_eqc(part, "FILE") && u.query.p) {
        sc_put_u8(b, '?');
        sc_put_bytes(b, u.query.p, u.query.n);
    }
    return NULL;
}
SC_TEXTS(k_parse_url, parse_url)

/* ---- numbers in other bases ---- */

static struct sc_error *bin(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    put_digits(b, (uint64_t)SC_ARG(c, int64_t, 0, i), 1);
    return NULL;
}
SC_TEXTS(k_bin, bin)

/* conv(number, from, to): unsigned 64 bits, signed when `to` is negative. */
static struct sc_error *conv(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    while (s.n && s.p[0] == ' ') s.p++, s.n--;
    int64_t from = SC_ARG(c, int32_t, 1, i), to = SC_ARG(c, int32_t, 2, i), base = to < 0 ? -to : to;
    if (from < 2 || from > 36 || base < 2 || base > 36 || !s.n) {
        sc_call_null(c, i);
        return NULL;
    }
    bool negative = s.p[0] == '-', fits = true;
    uint64_t v = 0;
    for (size_t k = negative; k < s.n && digit_of(s.p[k]) < from && fits; k++)
        fits = !__builtin_mul_overflow(v, (uint64_t)from, &v) && !__builtin_add_overflow(v, (uint64_t)digit_of(s.p[k]), &v);
    if (!fits) {
        if (c->raises) return SC_CALL_FAIL(c, i, sc_call_overflow(c, "Overflow in function conv()", NULL));
        v = UINT64_MAX;
    }
    if (negative && to > 0) v = (int64_t)v < 0 ? UINT64_MAX : 0 - v;
    if (to < 0 && (int64_t)v < 0) {
        v = 0 - v;
        negative = true;
    }
    char text[65], *p = text + sizeof text;
    do *--p = v % (uint64_t)base < 10 ? (char)('0' + v % (uint64_t)base) : (char)('A' + v % (uint64_t)base - 10);
    while (v /= (uint64_t)base);
    if (negative && to < 0) *--p = '-';
    sc_put_bytes(b, p, (size_t)(text + sizeof text - p));
    return NULL;
}
SC_TEXTS(k_conv, conv)

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
static const struct sc_kernel sc_kernels_encode_table[] = {
    F(HEX, .run = k_hex), F(UNHEX, .run = k_unhex), F(BASE64, .run = k_base64), F(TO_BASE32, .run = k_base32), F(UNBASE64, .run = k_unbase64),
    F(FROM_BASE32, .run = k_unbase32), F(TO_BINARY, .run = k_to_binary, .prepare = prepare_to_binary),
    F(TRY_TO_BINARY, .run = k_to_binary, .prepare = prepare_to_binary),
    F(URL_ENCODE, .run = k_url_encode), F(URL_DECODE, .run = k_url_decode), F(TRY_URL_DECODE, .run = k_url_decode), F(PARSE_URL, .run = k_parse_url),
    F(TRY_PARSE_URL, .run = k_parse_url), F(BIN, .run = k_bin), F(CONV, .run = k_conv),
};
SC_KERNELS(sc_kernels_encode);
