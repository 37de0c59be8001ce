/* The decompressed bytes of a range of an ORC file, read a chunk at a time. One thread.
 *
 * A decoder asks for as many contiguous bytes as it may need, and moves `p` past those it has used. They stay in place
 * until the next call that loads more, or until sc_orc_stream_release if the decoder sets `is_lent`. */
#ifndef SC_ORC_STREAM_H
#define SC_ORC_STREAM_H

#include "compression.h"
#include "roles/common/formats/orc/meta/proto.h"
#include "roles/common/formats/scan/files.h"

/* What the streams of one file share. */
struct sc_orc_source {
    const struct sc_reader_env *env;
    const struct sc_table_file *file;
    enum sc_orc_codec codec;
    uint32_t chunk_bytes; /* at most, after decompression */
    struct sc_orc_decompressor decompressor;
};

struct sc_orc_range {
    uint64_t at, length; /* bytes of the file */
};

/* Zeroed before its first `open`, and for one file only. */
struct sc_orc_stream {
    const unsigned char *p, *end; /* SC_PQ_SLACK readable bytes follow */
    bool is_lent;                 /* a batch refers to `plain` */
    struct sc_orc_source *source;
    uint64_t start, next, stop; /* offsets in the file: of the stream, its next chunk and its end */
    uint64_t chunk_at;          /* of the chunk that was loaded last … */
    const unsigned char *chunk; /* … and its first byte; NULL: none */
    struct sc_pq_buf plain, raw;
    struct sc_orc_range raw_range;
    struct sc_pq_buf *pool; /* earlier `plain` buffers: the first n_held are lent, the others are spare */
    uint32_t n_pool, n_held;
};

/* The range must lie within the file. */
void sc_orc_stream_open(struct sc_orc_stream *s, struct sc_orc_source *source, struct sc_orc_range range);
void sc_orc_stream_release(struct sc_orc_stream *s);
void sc_orc_stream_free(struct sc_orc_stream *s);

struct sc_error *sc_orc_stream_load_(struct sc_orc_stream *s, size_t n);
/* Makes n bytes available, or all that the stream has left. */
static inline struct sc_error *sc_orc_stream_want(struct sc_orc_stream *s, size_t n) {
    return SC_LIKELY((size_t)(s->end - s->p) >= n) || s->next == s->stop ? NULL : sc_orc_stream_load_(s, n);
}
/* Consumes exactly n bytes; FILE_CORRUPT if there are fewer. */
struct sc_error *sc_orc_stream_take(struct sc_orc_stream *s, size_t n, const unsigned char **ret);
struct sc_error *sc_orc_stream_skip(struct sc_orc_stream *s, uint64_t n);
/* Opens the range and unpacks all of it to `a`. *ret is a pointer to that type, or NULL if it is malformed. Its size
 * is limited, packed and unpacked. */
struct sc_error *sc_orc_stream_unpack(struct sc_orc_stream *s, struct sc_orc_source *source, struct sc_orc_range range,
                                      struct sc_arena *a, const ProtobufCMessageDescriptor *type, void *ret);
/* Bytes of an open stream as they are in the file. Later chunks within them cost no read. */
struct sc_error *sc_orc_stream_raw(struct sc_orc_stream *s, struct sc_orc_range range, const unsigned char **ret);

/* How many numbers of a row index give a position in a stream. */
static inline uint32_t sc_orc_position_count(enum sc_orc_codec codec) {
    return codec == SC_ORC_UNCOMPRESSED ? 1 : 2;
}
/* Moves *positions past those that it has used. */
struct sc_error *sc_orc_stream_seek(struct sc_orc_stream *s, const uint64_t **positions);

/* FILE_CORRUPT, at the chunk that is being decoded. */
struct sc_error *sc_orc_stream_corrupt(const struct sc_orc_stream *s, const char *reason);

#endif
