#include "other_digits.h"

#include "roles/common/value/string/chars.h"

/* Of Unicode's category Nd. Java's parsers read UTF-16 units, so they know none beyond U+FFFF. */
static const uint16_t zeros[] = {0x0660, 0x06f0, 0x07c0, 0x0966, 0x09e6, 0x0a66, 0x0ae6, 0x0b66, 0x0be6,
                                 0x0c66, 0x0ce6, 0x0d66, 0x0de6, 0x0e50, 0x0ed0, 0x0f20, 0x1040, 0x1090,
                                 0x17e0, 0x1810, 0x1946, 0x19d0, 0x1a80, 0x1a90, 0x1b50, 0x1bb0, 0x1c40,
                                 0x1c50, 0xa620, 0xa8d0, 0xa900, 0xa9d0, 0xa9f0, 0xaa50, 0xabf0, 0xff10};

static int value_of(uint32_t code_point) {
    for (size_t i = 0; i < SC_COUNTOF(zeros) && zeros[i] <= code_point; i++)
        if (code_point - zeros[i] <= 9)
            return (int)(code_point - zeros[i]);
    return -1;
}

bool sc_to_ascii_digits(struct sc_str *s, char out[SC_ASCII_NUMBER_MAX]) {
    size_t n = 0;
    for (struct sc_str rest = *s; rest.n; n++) {
        const uint32_t code_point = sc_next_char(&rest);
        const int digit = code_point < 0x80 ? 0 : value_of(code_point);
        if (digit < 0 || n == SC_ASCII_NUMBER_MAX)
            return false;
        out[n] = (char)(code_point < 0x80 ? (int)code_point : '0' + digit);
    }
    if (n == s->n)
        return false;
    *s = (struct sc_str){out, n};
    return true;
}
