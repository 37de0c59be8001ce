/* The codecs of ORC, over single chunks. A (de)compressor belongs to one thread, and is ready when zeroed.
 *
 *     stream = chunk*      chunk = header | body      header = 3 bytes, little-endian: size * 2 + is_uncompressed
 *
 * A file without a codec has neither chunks nor headers. */
#ifndef SC_ORC_COMPRESSION_H
#define SC_ORC_COMPRESSION_H

#include "base/buf.h"
#include "roles/common/formats/parquet/codec/codec.h"
#include "roles/common/formats/parquet/codec/compress.h"

/* As numbered in files. */
enum sc_orc_codec {
    SC_ORC_UNCOMPRESSED,
    SC_ORC_ZLIB,
    SC_ORC_SNAPPY,
    SC_ORC_LZO,
    SC_ORC_LZ4,
    SC_ORC_ZSTD,
    SC_ORC_BROTLI,
    SC_ORC_CODEC_COUNT
};

#define SC_ORC_CHUNK_HEADER 3u
#define SC_ORC_CHUNK_MAX ((1u << 23) - 1) /* bytes */

struct sc_orc_decompressor {
    struct sc_pq_codecs shared;
};

/* Returns the decompressed size; SIZE_MAX for invalid input, more than `capacity` bytes, or out of memory, which alone
 * sets errno to ENOMEM. SC_PQ_SLACK bytes must follow both buffers. */
size_t sc_orc_decompress(struct sc_orc_decompressor *d, enum sc_orc_codec codec, const unsigned char *from, size_t n,
                         unsigned char *to, size_t capacity);
void sc_orc_decompressor_free(struct sc_orc_decompressor *d);

struct sc_orc_compressor {
    enum sc_orc_codec codec;
    uint32_t chunk_bytes; /* before compression */
    struct sc_pq_packer packer;
    struct sc_pq_buf scratch;
};

/* By Spark's name, in any case; else CODEC_NOT_AVAILABLE. *ret_suffix is what file names have before ".orc". */
struct sc_error *sc_orc_compressor_choose(struct sc_str name, struct sc_orc_compressor *ret, const char **ret_suffix);
/* Appends n bytes as chunks of at most c->chunk_bytes. */
struct sc_error *sc_orc_compress(struct sc_orc_compressor *c, const unsigned char *from, size_t n, struct sc_buf *to);
void sc_orc_compressor_free(struct sc_orc_compressor *c);

#endif
