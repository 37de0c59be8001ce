/* Moving a buffer's bytes to an arena. */
#ifndef SC_BASE_BUF_ARENA_H
#define SC_BASE_BUF_ARENA_H

#include "base/buf.h"
#include "base/error.h"

/* *ret is NUL-terminated. Frees b, also if it has failed, which is reported as lack of memory. */
static inline struct sc_error *sc_buf_finish(struct sc_buf *b, struct sc_arena *a, struct sc_str *ret) {
    *ret = b->failed ? (struct sc_str){0} : sc_arena_str(a, (struct sc_str){(const char *)b->p, b->n});
    sc_buf_free(b);
    return ret->p ? NULL : sc_error_no_memory();
}

#endif
