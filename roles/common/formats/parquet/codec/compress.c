#include "compress.h"

#include <brotli/encode.h>
#include <dlfcn.h>
#include <libdeflate.h>
#include <lz4.h>
#include <zstd.h>

#include "snappy.h"
#include "sonames.h"

#define BROTLI_WINDOW 22
#define HADOOP_BLOCK 261100u /* bytes that the old LZ4 framing holds in one piece: its readers' buffers have 256 KiB */

enum { NONE = 0, SNAPPY = 1, GZIP = 2, BROTLI = 4, LZ4 = 5, ZSTD = 6, LZ4_RAW = 7 };

static const struct {
    const char *name, *suffix;
    uint8_t codec;
    int level;
} codecs[] = {{"none", "", NONE, 0}, {"uncompressed", "", NONE, 0}, {"snappy", ".snappy", SNAPPY, 0}, {"gzip", ".gz", GZIP, 6}, {"lz4", ".lz4hadoop", LZ4, 0},
              {"lz4_raw", ".lz4raw", LZ4_RAW, 0}, {"brotli", ".br", BROTLI, 1}, {"zstd", ".zstd", ZSTD, 3}};

struct sc_error *sc_pq_packer_choose(struct sc_str name, struct sc_pq_packer *ret, const char **ret_suffix) {
    if (sc_str_ieqc(name, "lz4raw")) name = SC_STR("lz4_raw"); /* Spark 3.5's name */
    for (size_t i = 0; i < SC_COUNTOF(codecs); i++) {
        if (!sc_str_ieqc(name, codecs[i].name)) continue;
        *ret = (struct sc_pq_packer){.codec = codecs[i].codec, .level = codecs[i].level};
        *ret_suffix = codecs[i].suffix;
        return NULL;
    }
    return SC_ERR(CODEC_NOT_AVAILABLE, {"codecName", SC_F(SC_STR_FMT, SC_STR_ARG(name))},
                  {"availableCodecs", "brotli, uncompressed, lz4, gzip, none, snappy, zstd, lz4_raw"});
}

/* Each returns the compressed size, 0 when memory is exhausted; `cap` is the codec's bound for n. */

static size_t gzip(struct sc_pq_packer *p, const unsigned char *from, size_t n, unsigned char *to, size_t cap) {
    const int level = p->level < 0 ? 6 : p->level; /* zlib's; from 6 on, it takes the next of libdeflate for files that are no larger */
    if (!p->state) p->state = libdeflate_alloc_compressor(level + (level >= 6));
    return p->state ? libdeflate_gzip_compress(p->state, from, n, to, cap) : 0;
}

static size_t zstd(struct sc_pq_packer *p, const unsigned char *from, size_t n, unsigned char *to, size_t cap) {
    if (!p->state) p->state = ZSTD_createCCtx();
    size_t size = p->state ? ZSTD_compressCCtx(p->state, to, cap, from, n, p->level) : 0;
    return ZSTD_isError(size) ? 0 : size;
}

static void big_endian(unsigned char *to, size_t v) {
    for (int i = 3; i >= 0; i--, v >>= 8) to[i] = (unsigned char)v;
}

/* Hadoop's framing: the plain size, then pieces, each led by its compressed size. */
static size_t hadoop_lz4(const unsigned char *from, size_t n, unsigned char *to, size_t cap) {
    size_t at = 4;
    big_endian(to, n);
    for (size_t done = 0; done < n;) {
        size_t k = SC_MIN(n - done, (size_t)HADOOP_BLOCK);
        int size = LZ4_compress_default((const char *)from + done, (char *)to + at + 4, (int)k, (int)(cap - at - 4));
        if (size <= 0) return 0;
        big_endian(to + at, (size_t)size);
        at += 4 + (size_t)size;
        done += k;
    }
    return at;
}

/* Few files are written with it, and the library is large: it is loaded when asked for. */
static struct sc_error *load_brotli(struct sc_pq_packer *p) {
    if (!p->lib) p->lib = dlopen(SC_SONAME_BROTLIENC, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
    if (!p->state && p->lib) p->state = dlsym(p->lib, "BrotliEncoderCompress");
    return p->state ? NULL : SC_ERR(UNSUPPORTED_FEATURE, {"feature", "brotli compression without its library (install the package libbrotli1)"});
}

static size_t brotli(struct sc_pq_packer *p, const unsigned char *from, size_t n, unsigned char *to, size_t cap) {
    __typeof__(&BrotliEncoderCompress) run = (__typeof__(&BrotliEncoderCompress))(uintptr_t)p->state;
    size_t size = cap;
    return run(p->level, BROTLI_WINDOW, BROTLI_MODE_GENERIC, n, from, &size, to) ? size : 0;
}

static size_t bound(uint8_t codec, size_t n) {
    switch (codec) {
    case SNAPPY: return sc_snappy_bound(n);
    case GZIP: return libdeflate_gzip_compress_bound(NULL, n);
    case ZSTD: return ZSTD_compressBound(n);
    case BROTLI: return n + (n >> 14) * 4 + 1024;
    default: return n + n / 255 + 64 + (n / HADOOP_BLOCK + 2) * 24;
    }
}

struct sc_error *sc_pq_pack(struct sc_pq_packer *p, const unsigned char *from, size_t n, struct sc_pq_buf *to, size_t *ret_n) {
    size_t cap = bound(p->codec, n);
    if (n > INT32_MAX / 2 || !sc_pq_buf_reserve(to, cap)) return sc_error_no_memory();
    if (p->codec == BROTLI) SC_TRY(load_brotli(p));
    switch (p->codec) {
    case SNAPPY: *ret_n = sc_snappy_encode(from, n, to->p); break;
    case GZIP: *ret_n = gzip(p, from, n, to->p, cap); break;
    case ZSTD: *ret_n = zstd(p, from, n, to->p, cap); break;
    case BROTLI: *ret_n = brotli(p, from, n, to->p, cap); break;
    case LZ4: *ret_n = hadoop_lz4(from, n, to->p, cap); break;
    default: *ret_n = (size_t)LZ4_compress_default((const char *)from, (char *)to->p, (int)n, (int)cap);
    }
    return *ret_n ? NULL : sc_error_no_memory();
}

void sc_pq_packer_free(struct sc_pq_packer *p) {
    if (p->codec == ZSTD) ZSTD_freeCCtx(p->state);
    if (p->codec == GZIP) libdeflate_free_compressor(p->state);
    if (p->lib) dlclose(p->lib);
    p->state = p->lib = NULL;
}
