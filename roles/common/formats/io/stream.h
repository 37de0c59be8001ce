/* A file as a stream of plain UTF-8: decompressed by its suffix (pack.h), and from another encoding when one is given. For text
 * formats. Owns its file; one thread. */
#ifndef SC_FORMATS_STREAM_H
#define SC_FORMATS_STREAM_H

#include "roles/common/formats/scan/files.h"
#include "unpacker.h"

struct sc_recode; /* recode.h */

struct sc_stream {
    const struct sc_reader_env *env;
    struct sc_table_file *file;
    uint64_t off; /* in the file: next byte to read */
    struct sc_unpacker *unpacker; /* NULL: the file is not compressed */
    struct sc_recode *recode;
};

/* `encoding`: empty for UTF-8. `off` must be 0 for a compressed or recoded file. */
struct sc_error *sc_stream_open(const struct sc_reader_env *env, struct sc_file_info file, struct sc_str encoding, uint64_t off,
                                struct sc_stream *ret);
/* Fills buf as far as the stream has bytes: *got < n only at its end. */
struct sc_error *sc_stream_read(struct sc_stream *s, void *buf, size_t n, size_t *got);
void sc_stream_close(struct sc_stream *s); /* zeroed is fine */

#endif
