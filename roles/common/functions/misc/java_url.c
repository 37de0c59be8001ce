/* java.net.URLDecoder and URLEncoder, in any character set that iconv has. */
#include <errno.h>
#include <iconv.h>

#include "base/uri.h"
#include "base/utf8.h"
#include "java_methods.h"
#include "roles/common/value/string/chars.h"

#define REPLACEMENT_CHARACTER "\xef\xbf\xbd"

struct converter {
    bool is_utf8; /* then `handle` is not open */
    bool encodes;
    iconv_t handle;
};

static bool converter_open(const struct sc_java_call *c, bool encodes, struct converter *ret) {
    struct sc_str charset = c->n_args > 1 ? c->args[1].s : SC_STR("UTF-8");
    char name[64];
    *ret = (struct converter){.encodes = encodes};
    ret->is_utf8 = sc_str_ieqc(charset, "UTF-8") || sc_str_ieqc(charset, "UTF8");
    if (ret->is_utf8)
        return true;
    /* iconv interprets what follows a slash, and its default byte order is not Java's. */
    if (!charset.n || charset.n >= sizeof name || memchr(charset.p, '/', charset.n) || sc_str_ieqc(charset, "UTF-16") ||
        sc_str_ieqc(charset, "UTF-32"))
        return false;
    memcpy(name, charset.p, charset.n);
    name[charset.n] = 0;
    ret->handle = encodes ? iconv_open(name, "UTF-8") : iconv_open("UTF-8", name);
    return (intptr_t)ret->handle != -1;
}

static void converter_close(const struct converter *v) {
    if (!v->is_utf8)
        iconv_close(v->handle);
}

/* What cannot be converted is replaced, as in Java. */
static void convert(const struct converter *v, struct sc_str s, struct sc_buf *out) {
    if (v->is_utf8) {
        sc_utf8_repair(out, s);
        return;
    }
    while (s.n) {
        char chunk[256];
        char *to = chunk;
        char *from = (char *)(uintptr_t)s.p;
        size_t capacity = sizeof chunk;
        bool failed = iconv(v->handle, &from, &s.n, &to, &capacity) == (size_t)-1 && errno != E2BIG;
        s.p = from;
        sc_put_bytes(out, chunk, sizeof chunk - capacity);
        if (failed && v->encodes) {
            sc_next_char(&s);
            sc_put_u8(out, '?');
        } else if (failed) {
            s = sc_str_sub(s, 1, s.n);
            sc_put_bytes(out, REPLACEMENT_CHARACTER, strlen(REPLACEMENT_CHARACTER));
        }
    }
}

static int hex_digit(char c) {
    c = sc_lower(c);
    if (c >= '0' && c <= '9')
        return c - '0';
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Consumes a run of %XX, which may spell characters of several bytes. */
static bool take_escapes(struct sc_str *s, struct sc_buf *bytes) {
    for (bytes->n = 0; s->n && s->p[0] == '%'; *s = sc_str_sub(*s, 3, s->n)) {
        if (s->n < 3 || hex_digit(s->p[1]) < 0 || hex_digit(s->p[2]) < 0)
            return false;
        sc_put_u8(bytes, (uint8_t)(hex_digit(s->p[1]) * 16 + hex_digit(s->p[2])));
    }
    return true;
}

bool sc_java_url_decode(const struct sc_java_call *c) {
    struct converter v;
    struct sc_buf bytes = {0};
    bool ok = true;
    if (!converter_open(c, false, &v))
        return false;
    for (struct sc_str s = c->args[0].s; ok && s.n;) {
        if (s.p[0] != '%') {
            sc_put_u8(c->out, s.p[0] == '+' ? ' ' : (uint8_t)s.p[0]);
            s = sc_str_sub(s, 1, s.n);
            continue;
        }
        ok = take_escapes(&s, &bytes);
        if (ok && !bytes.failed)
            convert(&v, (struct sc_str){(const char *)bytes.p, bytes.n}, c->out);
    }
    c->out->failed |= bytes.failed;
    sc_buf_free(&bytes);
    converter_close(&v);
    return ok;
}

static bool needs_escape(char c) {
    bool alphanumeric = (c >= '0' && c <= '9') || (sc_lower(c) >= 'a' && sc_lower(c) <= 'z');
    return !alphanumeric && !(c && strchr(".-*_ ", c));
}

bool sc_java_url_encode(const struct sc_java_call *c) {
    struct converter v;
    struct sc_buf bytes = {0};
    struct sc_str s = c->args[0].s;
    if (!converter_open(c, true, &v))
        return false;
    for (size_t at = 0; at < s.n;) {
        size_t from = at;
        while (at < s.n && needs_escape(s.p[at]))
            at++;
        bytes.n = 0;
        if (at > from)
            convert(&v, sc_str_sub(s, from, at), &bytes);
        for (size_t k = 0; k < bytes.n; k++)
            sc_uri_put_escape(c->out, bytes.p[k]);
        for (; at < s.n && !needs_escape(s.p[at]); at++)
            sc_put_u8(c->out, s.p[at] == ' ' ? '+' : (uint8_t)s.p[at]);
    }
    c->out->failed |= bytes.failed;
    sc_buf_free(&bytes);
    converter_close(&v);
    return true;
}
