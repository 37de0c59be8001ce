/* Avro's xz codec: each block is one .xz stream. liblzma is loaded on first use. Any thread. */
#ifndef SC_AVRO_XZ_H
#define SC_AVRO_XZ_H

#include "base/buf.h"
#include "base/error.h"

/* IO when liblzma is not installed. */
struct sc_error *sc_avro_xz_check(void);

/* Appends the compressed bytes; `level` is 0 to 9. */
struct sc_error *sc_avro_xz_compress(struct sc_str from, int level, struct sc_buf *to);

/* Appends the decompressed bytes. False: they are corrupt or exceed to->limit, or sc_avro_xz_check fails. */
bool sc_avro_xz_decompress(struct sc_str from, struct sc_buf *to);

#endif
