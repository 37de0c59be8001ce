/* A stream of the stripe that is being written, in memory. One thread; a lack of memory shows when it is flushed.
 *
 * Integers, bytes and bits wait until their row group ends, and are then encoded as runs. Anything else is appended to
 * `plain` directly. */
#ifndef SC_ORC_OUT_STREAM_H
#define SC_ORC_OUT_STREAM_H

#include "roles/common/formats/orc/codec/compression.h"

enum sc_orc_content { SC_ORC_RAW, SC_ORC_BITS, SC_ORC_BYTES, SC_ORC_SIGNED, SC_ORC_UNSIGNED };

struct sc_orc_out_stream {
    enum sc_orc_content content;
    struct sc_buf waiting; /* int64_t, bytes, or bits with the first one highest */
    unsigned bit;          /* used of the last byte that waits; 0: all */
    struct sc_buf plain, compressed;
};

void sc_orc_out_init(struct sc_orc_out_stream *s, enum sc_orc_content content);
void sc_orc_out_free(struct sc_orc_out_stream *s);
static inline size_t sc_orc_out_bytes(const struct sc_orc_out_stream *s) {
    return s->waiting.n + s->plain.n + s->compressed.n;
}

/* Room for n integers, which the caller writes; NULL when out of memory. */
int64_t *sc_orc_out_integers(struct sc_orc_out_stream *s, uint32_t n);
/* One for each byte of `flags`; n ones if that is NULL. */
void sc_orc_out_bits(struct sc_orc_out_stream *s, const uint8_t *flags, uint32_t n);

/* Compresses the whole chunks of `plain`. */
struct sc_error *sc_orc_out_compress(struct sc_orc_out_stream *s, struct sc_orc_compressor *c);
/* Ends a row group; with `is_last` the stripe too, after which `compressed` is all of the stream. */
struct sc_error *sc_orc_out_flush(struct sc_orc_out_stream *s, struct sc_orc_compressor *c, bool is_last);

struct sc_orc_position {
    uint64_t offset, within; /* of a chunk in the stream, and in that chunk */
    unsigned bit;
};
/* After a flush: where the next row group begins. */
struct sc_orc_position sc_orc_out_position(const struct sc_orc_out_stream *s);
/* Writes the numbers that the row index has for it in such a stream, and returns their count. */
#define SC_ORC_POSITIONS_MAX 4u
size_t sc_orc_position_numbers(const struct sc_orc_out_stream *s, enum sc_orc_codec codec, struct sc_orc_position p,
                               uint64_t *to);

#endif
