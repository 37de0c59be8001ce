#include "printable.h"

unsigned sc_put_printable(struct sc_buf *out, struct sc_str text, unsigned width) {
    unsigned n = 0;
    for (size_t i = 0; i < text.n; i++) {
        const unsigned char c = (unsigned char)text.p[i];
        const bool is_c1 = c == 0xc2 && i + 1 < text.n && ((unsigned char)text.p[i + 1] & 0xe0) == 0x80;
        if (n >= width && !sc_continues_character(text.p[i])) {
            sc_put_fmt(out, "...");
            return n + 3;
        }
        if (c < ' ' || c == 0x7f || is_c1) {
            i += is_c1;
            sc_put_fmt(out, "\\x%02x", (unsigned char)text.p[i]);
            n += 4;
        } else {
            sc_put_u8(out, c);
            n += !sc_continues_character(text.p[i]);
        }
    }
    return n;
}
