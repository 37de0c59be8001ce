#include "base/json_writer.h"

#include <time.h>

#include "base/json.h"

/* Without printf: one answer may hold five million numbers. */
static void begin_value(struct sc_buf *out, const char *name) {
    size_t n = name ? strlen(name) : 0;
    unsigned char *start = sc_buf_reserve(out, n + 4), *p = start;
    if (!p)
        return;
    if (out->n && p[-1] != '{' && p[-1] != '[')
        *p++ = ',';
    if (name) {
        *p++ = '"';
        p = mempcpy(p, name, n);
        *p++ = '"';
        *p++ = ':';
    }
    out->n += (size_t)(p - start);
}

void sc_rest_open(struct sc_buf *out, const char *name, char bracket) {
    begin_value(out, name);
    sc_put_u8(out, (uint8_t)bracket);
}

void sc_rest_close(struct sc_buf *out, char bracket) {
    sc_put_u8(out, (uint8_t)bracket);
}

void sc_rest_literal(struct sc_buf *out, const char *name, const char *json) {
    begin_value(out, name);
    sc_put_bytes(out, json, strlen(json));
}

void sc_rest_integer(struct sc_buf *out, const char *name, uint64_t value) {
    char text[24], *p = text + sizeof text;
    value = SC_MIN(value, (uint64_t)INT64_MAX);
    do {
        *--p = (char)('0' + value % 10);
        value /= 10;
    } while (value);
    begin_value(out, name);
    sc_put_bytes(out, p, (size_t)(text + sizeof text - p));
}

void sc_rest_double(struct sc_buf *out, const char *name, double value) {
    const char *text = SC_F("%.15g", value);
    sc_rest_literal(out, name, text);
    if (!strpbrk(text, ".e"))
        sc_put_bytes(out, ".0", 2);
}

void sc_rest_bool(struct sc_buf *out, const char *name, bool value) {
    sc_rest_literal(out, name, value ? "true" : "false");
}

void sc_rest_string(struct sc_buf *out, const char *name, const char *text) {
    begin_value(out, name);
    sc_put_json(out, sc_str_c(text));
}

void sc_rest_optional(struct sc_buf *out, const char *name, const char *text) {
    if (text)
        sc_rest_string(out, name, text);
}

void sc_rest_date(struct sc_buf *out, const char *name, int64_t unix_ms) {
    int ms = (int)((unix_ms % 1000 + 1000) % 1000);
    time_t seconds = (time_t)(unix_ms / 1000 - (unix_ms % 1000 < 0));
    struct tm utc = {0};
    gmtime_r(&seconds, &utc);
    sc_rest_literal(out, name,
                    SC_F("\"%04d-%02d-%02dT%02d:%02d:%02d.%03dGMT\"", utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday,
                         utc.tm_hour, utc.tm_min, utc.tm_sec, ms));
}
