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
void sc_put_json(struct sc_buf *b, struct sc_str s);

/* "name" : "text",  as members of an object that others follow. */
void sc_put_json_field(struct sc_buf *b, const char *name, const char *text);

#endif
