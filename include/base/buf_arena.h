/* Moving a buffer's bytes to an arena. */
#ifndef SC_BASE_BUF_ARENA_H
#define SC_BASE_BUF_ARENA_H

#include "base/buf.h"
#include "base/error.h"

/* *ret is NUL-terminated. Frees b, also if it has failed, which is reported as lack of memory. */
struct sc_error *sc_buf_finish(struct sc_buf *b, struct sc_arena *a, struct sc_str *ret);

#endif
