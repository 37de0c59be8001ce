#include "compression.h"

#include <brotli/decode.h>
#include <errno.h>
#include <lz4.h>

#include "lzo.h"
#include "roles/common/formats/parquet/codec/snappy.h"
#include "roles/common/formats/parquet/codec/zstd_page.h"

#define GZIP_HEADER 10u /* bytes around the raw deflate data that ORC stores */
#define GZIP_TRAILER 8u

static size_t snappy(const unsigned char *from, size_t n, unsigned char *to, size_t capacity) {
    struct sc_reader header = sc_reader(from, n);
    const uint64_t size = sc_get_varint(&header);
    return size <= capacity && sc_snappy_decode(from, n, to, size) ? size : SIZE_MAX;
}

static size_t zstd(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t capacity) {
    if (!c->zstd)
        c->zstd = ZSTD_createDCtx();
    if (!c->zstd)
        return SIZE_MAX;
    const unsigned long long stated = ZSTD_getFrameContentSize(from, n);
    if (stated <= capacity && sc_zstd_page_decode(c->zstd, from, n, to, stated))
        return stated;
    const size_t size = ZSTD_decompressDCtx(c->zstd, to, capacity, from, n);
    return ZSTD_isError(size) ? SIZE_MAX : size;
}

size_t sc_orc_decompress(struct sc_orc_decompressor *d, enum sc_orc_codec codec, const unsigned char *from, size_t n,
                         unsigned char *to, size_t capacity) {
    errno = 0;
    switch (codec) {
    case SC_ORC_ZLIB:
        return sc_pq_inflate(&d->shared, from, n, to, capacity);
    case SC_ORC_SNAPPY:
        return snappy(from, n, to, capacity);
    case SC_ORC_LZO:
        return sc_lzo_decode(from, n, to, capacity);
    case SC_ORC_LZ4: {
        const int size = LZ4_decompress_safe((const char *)from, (char *)to, (int)n, (int)capacity);
        return size < 0 ? SIZE_MAX : (size_t)size;
    }
    case SC_ORC_ZSTD:
        return zstd(&d->shared, from, n, to, capacity);
    case SC_ORC_BROTLI:
        return BrotliDecoderDecompress(n, from, &capacity, to) == BROTLI_DECODER_RESULT_SUCCESS ? capacity : SIZE_MAX;
    default:
        return SIZE_MAX;
    }
}

void sc_orc_decompressor_free(struct sc_orc_decompressor *d) {
    sc_pq_codecs_free(&d->shared);
}

struct sc_error *sc_orc_compressor_choose(struct sc_str name, struct sc_orc_compressor *ret, const char **ret_suffix) {
    static const struct {
        const char *suffix; /* a dot and the name */
        const char *packer;
    } codecs[SC_ORC_CODEC_COUNT] = {
        [SC_ORC_UNCOMPRESSED] = {".none", "none"}, [SC_ORC_ZLIB] = {".zlib", "gzip"},
        [SC_ORC_SNAPPY] = {".snappy", "snappy"},   [SC_ORC_LZO] = {".lzo", "none"},
        [SC_ORC_LZ4] = {".lz4", "lz4_raw"},        [SC_ORC_ZSTD] = {".zstd", "zstd"},
        [SC_ORC_BROTLI] = {".brotli", "brotli"},
    };
    for (enum sc_orc_codec i = 0; i < SC_ORC_CODEC_COUNT; i++) {
        if (!sc_str_ieqc(name, codecs[i].suffix + 1) && (i || !sc_str_ieqc(name, "uncompressed")))
            continue;
        *ret = (struct sc_orc_compressor){.codec = i};
        SC_TRY(sc_pq_packer_choose(sc_str_c(codecs[i].packer), &ret->packer, ret_suffix));
        *ret_suffix = i ? codecs[i].suffix : "";
        return NULL;
    }
    return SC_ERR(CODEC_NOT_AVAILABLE, {"codecName", SC_F(SC_STR_FMT, SC_STR_ARG(name))},
                  {"availableCodecs", "none, uncompressed, snappy, zlib, lzo, zstd, lz4, brotli"});
}

static struct sc_error *put_chunk(struct sc_orc_compressor *c, const unsigned char *from, size_t n, struct sc_buf *to) {
    size_t size;
    if (c->codec == SC_ORC_LZO) {
        if (!sc_pq_buf_reserve(&c->scratch, sc_lzo_bound(n)))
            return sc_error_no_memory();
        size = sc_lzo_encode(from, n, c->scratch.p);
    } else {
        SC_TRY(sc_pq_pack(&c->packer, from, n, &c->scratch, &size));
    }
    const unsigned char *body = c->scratch.p;
    if (c->codec == SC_ORC_ZLIB) {
        body += GZIP_HEADER;
        size -= GZIP_HEADER + GZIP_TRAILER;
    }
    const bool is_kept = size >= n - n / 32; /* so little is not worth decompressing */
    const uint32_t header = (uint32_t)(is_kept ? n : size) << 1 | is_kept;
    for (unsigned i = 0; i < SC_ORC_CHUNK_HEADER; i++)
        sc_put_u8(to, (uint8_t)(header >> 8 * i));
    sc_put_bytes(to, is_kept ? from : body, header >> 1);
    return NULL;
}

struct sc_error *sc_orc_compress(struct sc_orc_compressor *c, const unsigned char *from, size_t n, struct sc_buf *to) {
    if (c->codec == SC_ORC_UNCOMPRESSED)
        sc_put_bytes(to, from, n);
    else
        for (size_t at = 0; at < n; at += c->chunk_bytes)
            SC_TRY(put_chunk(c, from + at, SC_MIN(n - at, (size_t)c->chunk_bytes), to));
    return to->failed ? sc_error_no_memory() : NULL;
}

void sc_orc_compressor_free(struct sc_orc_compressor *c) {
    sc_pq_packer_free(&c->packer);
    sc_pq_buf_free(&c->scratch);
}
