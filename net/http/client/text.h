/* Text in requests and responses: percent-encoding, base64, dates. Any thread.
 *
 * A request is put together from many small strings. They are made in a `sc_text`, which yields "" when memory
 * runs out and remembers that, so one check before the request is sent is enough. */
#ifndef SC_HTTP_CLIENT_TEXT_H
#define SC_HTTP_CLIENT_TEXT_H

#include <stdarg.h>

#include "base/buf.h"
#include "base/error.h"

struct sc_text {
    struct sc_arena mem;
    bool failed;
};

SC_PRINTF(2, 0) const char *sc_text_vprintf(struct sc_text *t, const char *format, va_list args);
SC_PRINTF(2, 3) const char *sc_text_printf(struct sc_text *t, const char *format, ...);
const char *sc_text_copy(struct sc_text *t, struct sc_str s);
/* Takes the buffer's bytes, and frees it. */
struct sc_str sc_text_take(struct sc_text *t, struct sc_buf *b);

/* All but RFC 3986's unreserved characters become %XX; a path keeps its slashes. */
const char *sc_text_encode(struct sc_text *t, struct sc_str s);
const char *sc_text_encode_path(struct sc_text *t, struct sc_str s);
/* `is_form`: a plus sign is a space. */
struct sc_str sc_text_decode(struct sc_text *t, struct sc_str s, bool is_form);

const char *sc_text_hex(struct sc_text *t, const void *bytes, size_t n);
const char *sc_text_base64(struct sc_text *t, const void *bytes, size_t n);
const char *sc_text_base64url(struct sc_text *t, const void *bytes, size_t n); /* without padding */
bool sc_text_from_base64(struct sc_text *t, struct sc_str s, struct sc_str *ret);
/* 32 random hexadecimal digits. */
const char *sc_text_unique(struct sc_text *t);

/* Takes what precedes the first `separator` from *rest, without whitespace around it. False: *rest is empty. */
bool sc_text_next(struct sc_str *rest, char separator, struct sc_str *ret);
bool sc_text_is_one_of(struct sc_str word, const char *list); /* with spaces between its words */
bool sc_text_number(struct sc_str s, uint64_t *ret);          /* only decimal digits */
/* "2024-01-31T12:00:00.000Z" or "Wed, 31 Jan 2024 12:00:00 GMT", as microseconds since 1970; 0: it is neither. */
int64_t sc_text_time_us(struct sc_str s);       /* in whole seconds */
int64_t sc_text_exact_time_us(struct sc_str s); /* with the milliseconds of the first form */

/* A whole local file of at most 16 MiB. 0 or an errno. */
int sc_text_read_file(struct sc_text *t, const char *path, struct sc_str *ret);

#endif
