#include "base/json_writer.h"

#include "base/json.h"
#include "base/utf8.h"

/* Without printf: one answer may hold five million numbers. */
static void begin_value(struct sc_buf *out, const char *name) {
    size_t n = name ? strlen(name) : 0;
    unsigned char *start = sc_buf_reserve(out, n + 4), *p = start;
    if (!p)
        return;
    if (out->n && p[-1] != '{' && p[-1] != '[' && p[-1] != ':' && p[-1] != '\n')
        *p++ = ',';
    if (name) {
        *p++ = '"';
        p = mempcpy(p, name, n);
        *p++ = '"';
        *p++ = ':';
    }
    out->n += (size_t)(p - start);
}

void sc_json_open(struct sc_buf *out, const char *name, char bracket) {
    begin_value(out, name);
    sc_put_u8(out, (uint8_t)bracket);
}

void sc_json_close(struct sc_buf *out, char bracket) {
    sc_put_u8(out, (uint8_t)bracket);
}

void sc_json_literal(struct sc_buf *out, const char *name, const char *json) {
    begin_value(out, name);
    sc_put_bytes(out, json, strlen(json));
}

void sc_json_key(struct sc_buf *out, struct sc_str key) {
    sc_json_str(out, NULL, key);
    sc_put_u8(out, ':');
}

static inline void put_digits(struct sc_buf *out, uint64_t value) {
    char text[20], *p = text + sizeof text;
    do {
        *--p = (char)('0' + value % 10);
        value /= 10;
    } while (value);
    sc_put_bytes(out, p, (size_t)(text + sizeof text - p));
}

void sc_json_int(struct sc_buf *out, const char *name, int64_t value) {
    begin_value(out, name);
    if (value < 0)
        sc_put_u8(out, '-');
    put_digits(out, value < 0 ? -(uint64_t)value : (uint64_t)value);
}

void sc_json_uint(struct sc_buf *out, const char *name, uint64_t value) {
    begin_value(out, name);
    put_digits(out, SC_MIN(value, (uint64_t)INT64_MAX));
}

void sc_json_quoted_uint(struct sc_buf *out, const char *name, uint64_t value) {
    begin_value(out, name);
    sc_put_u8(out, '"');
    put_digits(out, value);
    sc_put_u8(out, '"');
}

void sc_json_double(struct sc_buf *out, const char *name, double value) {
    const char *text = SC_F("%.15g", value);
    sc_json_literal(out, name, text);
    if (!strpbrk(text, ".e"))
        sc_put_bytes(out, ".0", 2);
}

void sc_json_bool(struct sc_buf *out, const char *name, bool value) {
    sc_json_literal(out, name, value ? "true" : "false");
}

void sc_json_str(struct sc_buf *out, const char *name, struct sc_str text) {
    begin_value(out, name);
    sc_put_json(out, text);
}

void sc_json_nullable(struct sc_buf *out, const char *name, struct sc_str text) {
    if (text.p)
        sc_json_str(out, name, text);
    else
        sc_json_literal(out, name, "null");
}

void sc_json_string(struct sc_buf *out, const char *name, const char *text) {
    sc_json_str(out, name, sc_str_c(text));
}

void sc_json_optional(struct sc_buf *out, const char *name, const char *text) {
    if (text)
        sc_json_string(out, name, text);
}

void sc_json_splice(struct sc_buf *out, const struct sc_buf *items) {
    out->failed |= items->failed;
    if (!items->n)
        return;
    begin_value(out, NULL);
    sc_put_bytes(out, items->p, items->n);
}

void sc_put_json(struct sc_buf *b, struct sc_str s) {
    sc_put_u8(b, '"');
    for (size_t n; s.n; s = sc_str_sub(s, SC_MAX(n, (size_t)1), s.n)) {
        unsigned char c = (unsigned char)s.p[0];
        n = sc_utf8_char(s);
        if (n != 1)
            sc_put_bytes(b, n ? s.p : "\xef\xbf\xbd", n ? n : 3);
        else if (c == '"' || c == '\\')
            sc_put_fmt(b, "\\%c", c);
        else if (c < 0x20 || c == 0x7f)
            sc_put_fmt(b, "\\u%04x", c);
        else
            sc_put_u8(b, c);
    }
    sc_put_u8(b, '"');
}

void sc_put_json_field(struct sc_buf *b, const char *name, const char *text) {
    sc_put_fmt(b, "\"%s\" : ", name);
    sc_put_json(b, sc_str_c(text));
    sc_put_fmt(b, ", ");
}
