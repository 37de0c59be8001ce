/* Names and values from users and files, on a terminal. */
#ifndef SC_CMD_PRINTABLE_H
#define SC_CMD_PRINTABLE_H

#include <limits.h>

#include "base/buf.h"

#define SC_ANY_WIDTH UINT_MAX

static inline bool sc_continues_character(char c) {
    return ((unsigned char)c & 0xc0) == 0x80;
}

/* Appends the text with its control characters as \x1b, cut after `width` characters. Returns the number appended. */
unsigned sc_put_printable(struct sc_buf *out, struct sc_str text, unsigned width);

#endif
