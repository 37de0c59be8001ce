/* Java's String.hashCode, for formats that contain it. Any thread. */
#ifndef SC_VALUE_JAVA_HASH_H
#define SC_VALUE_JAVA_HASH_H

#include "base/str.h"

/* `s` is UTF-8; the hash is over units of UTF-16. */
static inline int32_t sc_java_string_hash(struct sc_str s) {
    uint32_t h = 0;
    const unsigned char *p = (const unsigned char *)s.p, *end = p + s.n;
    while (p < end) {
        unsigned more = *p < 0xc0 ? 0 : *p < 0xe0 ? 1 : *p < 0xf0 ? 2 : 3;
        uint32_t c = more ? *p & (0x3fu >> more) : *p;
        for (p++; more && p < end; more--)
            c = c << 6 | (*p++ & 0x3f);
        if (c >= 0x10000) {
            h = 31 * h + (0xd7c0 + (c >> 10));
            c = 0xdc00 | (c & 0x3ff);
        }
        h = 31 * h + c;
    }
    return (int32_t)h;
}

#endif
