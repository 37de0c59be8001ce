/* Decompression of pages, by the codecs of codec.def. State that a library wants is kept for the next page. */
#ifndef SC_PARQUET_CODEC_H
#define SC_PARQUET_CODEC_H

#include "base/error.h"
#include "buffer.h"

struct sc_pq_codecs { /* one thread's; zeroed is ready */
    void *zstd, *deflate;
    struct sc_pq_buf input; /* for the caller: a large page while it is decompressed */
};

/* NULL when the codec is read here, else its name or number for a message, written to buf. */
const char *sc_pq_codec_missing(uint8_t codec, char buf[32]);
/* Could `n` compressed bytes hold `plain` bytes? Keeps a damaged length from sizing memory. */
bool sc_pq_codec_plausible(uint8_t codec, size_t n, size_t plain);
/* False unless `from` decompresses to exactly `plain` bytes. errno is then ENOMEM if memory was lacking. SC_PQ_SLACK bytes
 * must follow both: readable behind `from`, writable behind `to`. */
bool sc_pq_decompress(struct sc_pq_codecs *c, uint8_t codec, const unsigned char *from, size_t n, unsigned char *to, size_t plain);
/* Raw deflate data, as in ORC. Returns its size, or SIZE_MAX if it is corrupt or larger. */
size_t sc_pq_inflate(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t capacity);
void sc_pq_codecs_free(struct sc_pq_codecs *c);

#endif
