/* Compression of pages for writing, by the names that Spark gives the codecs. */
#ifndef SC_PARQUET_COMPRESS_H
#define SC_PARQUET_COMPRESS_H

#include "base/error.h"
#include "buffer.h"

struct sc_pq_packer { /* one thread's */
    uint8_t codec;      /* number in parquet.thrift */
    int level;          /* GZIP, BROTLI, ZSTD */
    void *state;        /* the library's, kept for the next page */
    void *lib;
};

/* The codec of that name ("snappy", "zstd", …; case ignored) with its usual level; CODEC_NOT_AVAILABLE names the ones there are. *ret_suffix
 * is what file names have before ".parquet": "" or ".snappy". */
struct sc_error *sc_pq_packer_choose(struct sc_str name, struct sc_pq_packer *ret, const char **ret_suffix);
/* Compresses to the start of `to`. A page is below 2 GiB. */
struct sc_error *sc_pq_pack(struct sc_pq_packer *p, const unsigned char *from, size_t n, struct sc_pq_buf *to, size_t *ret_n);
void sc_pq_packer_free(struct sc_pq_packer *p);

#endif
