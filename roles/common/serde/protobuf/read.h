/* Messages to structs. */
#ifndef SC_PB_READ_H
#define SC_PB_READ_H

#include "roles/common/column/build.h"
#include "type.h"

struct sc_pb_mark { /* what a message has of a field that is a message itself */
    struct sc_str first;
    size_t bytes;   /* of all */
    uint32_t times; /* more than one are merged */
};

struct sc_pb_reader {
    const struct sc_pb_options *options;
    struct sc_pb_mark *marks; /* of the messages in the making, those inside behind those around them */
    size_t n, cap;
};
static inline void sc_pb_reader_free(struct sc_pb_reader *r) {
    free(r->marks);
    r->marks = NULL;
    r->n = r->cap = 0;
}

/* Puts one struct. *fault: what is wrong with the bytes, and then nothing was put; NULL: nothing. Long texts refer to `bytes`; what else is
 * needed lies in the builder's arena. An error is lack of memory only. */
struct sc_error *sc_pb_read(struct sc_pb_reader *r, const struct sc_pb_step *how, struct sc_str bytes, struct sc_build *to, const char **fault);

#endif
