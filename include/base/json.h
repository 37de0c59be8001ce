/* Texts in JSON (RFC 8259). Structure is written by json_writer.h; reading is jansson's. */
#ifndef SC_BASE_JSON_H
#define SC_BASE_JSON_H

#include "base/buf.h"

/* Bytes of the UTF-8 character that s begins with; 0: it begins with none. */
static inline size_t sc_utf8_char(struct sc_str s) {
    unsigned char c = s.n ? (unsigned char)s.p[0] : 0xff;
    size_t n = c < 0x80 ? 1 : c >= 0xc2 && c < 0xe0 ? 2 : (c & 0xf0) == 0xe0 ? 3 : c >= 0xf0 && c < 0xf5 ? 4 : 0;
    if (n > s.n) return 0;
    for (size_t i = 1; i < n; i++)
        if (((unsigned char)s.p[i] & 0xc0) != 0x80) return 0;
    unsigned char d = n > 2 ? (unsigned char)s.p[1] : 0; /* too long, surrogates, beyond U+10FFFF */
    if ((c == 0xe0 && d < 0xa0) || (c == 0xed && d > 0x9f) || (c == 0xf0 && d < 0x90) || (c == 0xf4 && d > 0x8f)) return 0;
    return n;
}

/* The text in quotes; bytes that are no UTF-8 become U+FFFD. */
static inline void sc_put_json(struct sc_buf *b, struct sc_str s) {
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

/* "name" : "text",  as members of an object that others follow. */
static inline void sc_put_json_field(struct sc_buf *b, const char *name, const char *text) {
    sc_put_fmt(b, "\"%s\" : ", name);
    sc_put_json(b, sc_str_c(text));
    sc_put_fmt(b, ", ");
}

#endif
