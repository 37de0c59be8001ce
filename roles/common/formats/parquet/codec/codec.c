#include "codec.h"

#include <brotli/decode.h>
#include <errno.h>
#include <libdeflate.h>
#include <lz4.h>
#include <zstd.h>

#include "snappy.h"
#include "zstd_page.h"

static bool copy(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    (void)c;
    if (n != plain) return false;
    if (n) memcpy(to, from, n);
    return true;
}

static bool snappy(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    (void)c;
    return sc_snappy_decode(from, n, to, plain);
}

static bool zstd(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    if (!c->zstd) c->zstd = ZSTD_createDCtx();
    if (!c->zstd) return false;
    return sc_zstd_page_decode(c->zstd, from, n, to, plain) || ZSTD_decompressDCtx(c->zstd, to, plain, from, n) == plain;
}

static bool lz4(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    (void)c;
    return n <= INT32_MAX && plain <= INT32_MAX && LZ4_decompress_safe((const char *)from, (char *)to, (int)n, (int)plain) == (int)plain;
}

static size_t big_endian(const unsigned char *p) { return (size_t)p[0] << 24 | (size_t)p[1] << 16 | (size_t)p[2] << 8 | p[3]; }

/* Hadoop's framing: (plain size, (compressed size, bytes)* until that many are there)*, sizes in 4 bytes, big-endian. */
static bool hadoop_lz4(const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    size_t at = 0, done = 0;
    while (done < plain) {
        if (n - at < 4) return false;
        size_t stop = done + big_endian(from + at);
        at += 4;
        if (stop <= done || stop > plain) return false;
        while (done < stop) {
            size_t size = n - at < 4 ? n : big_endian(from + at);
            if (n - at < 4 || size > n - at - 4 || size > INT32_MAX || stop - done > INT32_MAX) return false;
            int got = LZ4_decompress_safe((const char *)from + at + 4, (char *)to + done, (int)size, (int)(stop - done));
            if (got <= 0) return false;
            done += (size_t)got;
            at += 4 + size;
        }
    }
    return at == n;
}

/* The codec that LZ4_RAW replaced: the Java library framed its pages as Hadoop does, others wrote them bare. */
static bool old_lz4(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    return hadoop_lz4(from, n, to, plain) || lz4(c, from, n, to, plain);
}

static bool brotli(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    (void)c;
    size_t got = plain;
    return BrotliDecoderDecompress(n, from, &got, to) == BROTLI_DECODER_RESULT_SUCCESS && got == plain;
}

size_t sc_pq_inflate(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t capacity) {
    if (!c->deflate) c->deflate = libdeflate_alloc_decompressor();
    return c->deflate && libdeflate_deflate_decompress(c->deflate, from, n, to, capacity, &capacity) == LIBDEFLATE_SUCCESS ? capacity : SIZE_MAX;
}

/* RFC 1952; several members may follow each other. Some writers use zlib's format instead. */
static bool gzip(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    size_t at = 0, done = 0, took, gave;
    if (!c->deflate) c->deflate = libdeflate_alloc_decompressor();
    do {
        if (!c->deflate || at == n) return false;
        if ((from[at] == 0x1f ? libdeflate_gzip_decompress_ex : libdeflate_zlib_decompress_ex)(c->deflate, from + at, n - at, to + done, plain - done, &took, &gave))
            return false;
        at += took;
        done += gave;
    } while (done < plain);
    return true;
}

static const struct codec {
    const char *name;
    bool (*run)(struct sc_pq_codecs *c, const unsigned char *from, size_t n, unsigned char *to, size_t plain);
} codecs[] = {
#define SC_PQ_CODEC(id, name, fn) [id] = {name, fn},
#include "codec.def"
#undef SC_PQ_CODEC
};

const char *sc_pq_codec_missing(uint8_t codec, char buf[32]) {
    if (codec < SC_COUNTOF(codecs) && codecs[codec].run) return NULL;
    if (codec < SC_COUNTOF(codecs)) return codecs[codec].name;
    return sc_fmt_into(buf, 32, "number %d", codec);
}

bool sc_pq_codec_plausible(uint8_t codec, size_t n, size_t plain) {
    /* Most that one byte can stand for: snappy copies 64 bytes by 3; deflate 1032:1; LZ4 255 by one; zstd a block of 128 KiB by 4;
     * brotli a copy of 16 MiB by 4. */
    static const size_t most[] = {1, 22, 1033, 0, (size_t)1 << 22, 256, 32768, 256};
    return codec < SC_COUNTOF(most) && plain / (most[codec] ? most[codec] : 1) <= n + 16;
}

bool sc_pq_decompress(struct sc_pq_codecs *c, uint8_t codec, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    errno = 0;
    return codec < SC_COUNTOF(codecs) && codecs[codec].run && codecs[codec].run(c, from, n, to, plain);
}

void sc_pq_codecs_free(struct sc_pq_codecs *c) {
    if (c->zstd) ZSTD_freeDCtx(c->zstd);
    libdeflate_free_decompressor(c->deflate);
    sc_pq_buf_free(&c->input);
    *c = (struct sc_pq_codecs){0};
}
