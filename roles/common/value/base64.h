/* Bytes as digits of base 64 and 32, and back (RFC 4648, sections 4 and 6). */
#ifndef SC_EXPR_BASE64_H
#define SC_EXPR_BASE64_H

#include "base/buf.h"
#include "base/str.h"

/* Appends s; padded: filled up with = to whole groups of digits. */
void sc_put_base64(struct sc_buf *b, struct sc_str s, bool padded);
void sc_put_base32(struct sc_buf *b, struct sc_str s); /* padded */

/* What a digit stands for; -1 for any other byte. */
int sc_base64_digit(char x);

/* Appends the bytes of the leading groups of four digits, and returns how many digits those are. */
size_t sc_base64_read_groups(struct sc_str s, struct sc_buf *b);

/* Nothing but digits, without padding. `to` has room for s.n bytes, *ret_n tells how many were written. False: s is something else. */
bool sc_base64_read(struct sc_str s, char *to, size_t *ret_n);

#endif
