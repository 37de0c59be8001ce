/* Validation and repair of whole buffers of UTF-8. chars.h has the functions for single characters. */
#ifndef SC_VALUE_UTF8_H
#define SC_VALUE_UTF8_H

#include "base/buf.h"

#define SC_UTF8_REPLACEMENT "\xef\xbf\xbd"

bool sc_utf8_is_valid(struct sc_str s);
/* Length of the character at p < end, or minus the number of bytes that Java's decoder replaces by one U+FFFD. */
int sc_utf8_step(const char *p, const char *end);
/* How many bytes at the end of s, at most 3, begin a character that is not complete. */
size_t sc_utf8_incomplete_tail(struct sc_str s);
/* Appends s with U+FFFD for each invalid sequence. */
void sc_utf8_repair(struct sc_buf *out, struct sc_str s);

#endif
