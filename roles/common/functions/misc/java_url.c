/* java.net.URLDecoder and URLEncoder, in any character set that iconv has. */
#include "base/uri.h"
#include "java_methods.h"
#include "roles/common/functions/string/converters.h"

static struct sc_charset *charset_of(const struct sc_java_call *c, enum sc_charset_direction direction) {
    return sc_call_charset(c->kernel, c->n_args > 1 ? c->args[1].s : SC_STR("UTF-8"), direction);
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
    struct sc_charset *charset = charset_of(c, SC_CHARSET_DECODE);
    struct sc_buf bytes = {0};
    bool ok = true;
    if (!charset)
        return false;
    for (struct sc_str s = c->args[0].s; ok && s.n;) {
        if (s.p[0] != '%') {
            sc_put_u8(c->out, s.p[0] == '+' ? ' ' : (uint8_t)s.p[0]);
            s = sc_str_sub(s, 1, s.n);
            continue;
        }
        ok = take_escapes(&s, &bytes);
        if (ok && !bytes.failed)
            sc_charset_convert(charset, &(struct sc_str){(const char *)bytes.p, bytes.n}, 0, c->out);
    }
    c->out->failed |= bytes.failed;
    sc_buf_free(&bytes);
    return ok;
}

static bool needs_escape(char c) {
    bool alphanumeric = (c >= '0' && c <= '9') || (sc_lower(c) >= 'a' && sc_lower(c) <= 'z');
    return !alphanumeric && !(c && strchr(".-*_ ", c));
}

bool sc_java_url_encode(const struct sc_java_call *c) {
    struct sc_charset *charset = charset_of(c, SC_CHARSET_ENCODE);
    struct sc_buf bytes = {0};
    struct sc_str s = c->args[0].s;
    if (!charset)
        return false;
    for (size_t at = 0; at < s.n;) {
        size_t from = at;
        while (at < s.n && needs_escape(s.p[at]))
            at++;
        bytes.n = 0;
        if (at > from)
            sc_charset_convert(charset, &(struct sc_str){s.p + from, at - from}, 0, &bytes);
        for (size_t k = 0; k < bytes.n; k++)
            sc_uri_put_escape(c->out, bytes.p[k]);
        for (; at < s.n && !needs_escape(s.p[at]); at++)
            sc_put_u8(c->out, s.p[at] == ' ' ? '+' : (uint8_t)s.p[at]);
    }
    c->out->failed |= bytes.failed;
    sc_buf_free(&bytes);
    return true;
}
