/* Scripts and settings files as editors save them: UTF-8, or UTF-16 or UTF-32 with a byte-order mark. Converts them to
 * UTF-8 without the mark, from input that may arrive in pieces of any size. */
#ifndef SC_CMD_DECODER_H
#define SC_CMD_DECODER_H

#include "base/buf.h"
#include "base/error.h"

/* Zeroed at the start, but for the name. */
struct sc_decoder {
    const char *name;                   /* of the input, for errors */
    const struct sc_encoding *encoding; /* NULL until the first bytes have decided it */
    unsigned char pending[4];           /* an incomplete mark or character */
    size_t n_pending;
    uint64_t offset; /* of `pending` in the input */
};

/* Appends the characters that are complete to `out`; the caller checks out->failed. `last`: the input ends here.
 * IO: it is not valid in the encoding that its mark specifies. UTF-8 is passed through unchecked. */
struct sc_error *sc_decoder_feed(struct sc_decoder *d, struct sc_str input, bool last, struct sc_buf *out);

#endif
