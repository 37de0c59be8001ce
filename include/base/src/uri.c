#include "base/uri.h"

#define SEPARATOR "://"

static struct sc_str between(const char *from, const char *to) {
    return (struct sc_str){from, (size_t)(to - from)};
}

struct sc_uri sc_uri_split(const char *text) {
    const char *separator = strstr(text, SEPARATOR);
    const char *start = separator ? separator + strlen(SEPARATOR) : text;
    const char *end = start + strcspn(start, "/");
    const char *at = memrchr(start, '@', (size_t)(end - start));
    struct sc_uri uri = {
        .host = between(at ? at + 1 : start, end), .authority = between(start, end), .path = sc_str_c(end)};
    if (separator)
        uri.scheme = between(text, separator);
    if (at)
        uri.user = between(start, at);
    const char *colon = memrchr(uri.host.p, ':', uri.host.n);
    if (colon && end[-1] != ']') {
        uri.host = between(uri.host.p, colon);
        uri.port = between(colon + 1, end);
    }
    return uri;
}

bool sc_uri_has_scheme(const char *text) {
    return strstr(text, SEPARATOR) != NULL;
}

/* ---- percent-encoding ---- */

bool sc_uri_is_unreserved(unsigned char byte) {
    char c = sc_lower((char)byte);
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || c == '-' || c == '.' || c == '_' || c == '~';
}

bool sc_uri_is_unreserved_or_slash(unsigned char byte) {
    return byte == '/' || sc_uri_is_unreserved(byte);
}

static size_t escape(char *to, unsigned char byte) {
    static const char digits[] = "0123456789ABCDEF";
    to[0] = '%';
    to[1] = digits[byte >> 4];
    to[2] = digits[byte & 0xf];
    return 3;
}

size_t sc_uri_encode(char *to, struct sc_str text, sc_uri_keeps *keeps) {
    size_t n = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (keeps((unsigned char)text.p[i]))
            to[n++] = text.p[i];
        else
            n += escape(to + n, (unsigned char)text.p[i]);
    }
    to[n] = 0;
    return n;
}

void sc_uri_put_escape(struct sc_buf *out, unsigned char byte) {
    char text[3];
    sc_put_bytes(out, text, escape(text, byte));
}

void sc_uri_put_encoded(struct sc_buf *out, struct sc_str text, sc_uri_keeps *keeps) {
    for (size_t i = 0; i < text.n; i++) {
        unsigned char byte = (unsigned char)text.p[i];
        if (keeps(byte))
            sc_put_u8(out, byte);
        else
            sc_uri_put_escape(out, byte);
    }
}

static int hex_value(char digit) {
    char c = sc_lower(digit);
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

size_t sc_uri_decode(char *to, struct sc_str text, bool is_form) {
    size_t n = is_form || !text.n || memchr(text.p, '%', text.n) ? 0 : text.n;
    if (n)
        memmove(to, text.p, n);
    for (size_t i = n; i < text.n; i++) {
        const char *p = text.p + i;
        if (*p == '%' && text.n - i > 2 && hex_value(p[1]) >= 0 && hex_value(p[2]) >= 0) {
            to[n++] = (char)(hex_value(p[1]) * 16 + hex_value(p[2]));
            i += 2;
        } else {
            to[n++] = (char)(is_form && *p == '+' ? ' ' : *p);
        }
    }
    to[n] = 0;
    return n;
}

struct sc_str sc_uri_root(struct sc_str path) {
    size_t end = 0;
    while (end < path.n && path.p[end] != ':' && path.p[end] != '/')
        end++;
    if (!end || !sc_str_starts(sc_str_sub(path, end, path.n), SC_STR("://")))
        return SC_STR("");
    for (end += 3; end < path.n && path.p[end] != '/';)
        end++;
    return sc_str_sub(path, 0, end);
}

bool sc_uri_is_http(struct sc_str path) {
    return (path.n > 7 && sc_str_ieqc(sc_str_sub(path, 0, 7), "http://")) ||
           (path.n > 8 && sc_str_ieqc(sc_str_sub(path, 0, 8), "https://"));
}

struct sc_str sc_uri_without_query(struct sc_str path) {
    const char *query = sc_uri_is_http(path) ? memchr(path.p, '?', path.n) : NULL;
    return query ? sc_str_sub(path, 0, (size_t)(query - path.p)) : path;
}
