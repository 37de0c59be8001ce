#include "pack.h"

#include "base/lazy.h"
#include "base/remote.h"

#include <bzlib.h>
#include <dlfcn.h>
#include <isa-l/igzip_lib.h>
#include <lz4.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include "sonames.h"

#define BLOCK_MAX ((size_t)64 << 20) /* bytes of a chunk in Hadoop's blocks */
#define HADOOP_CODECS "org.apache.hadoop.io.compress."
#define BLOCK_OUT ((size_t)256 << 10)

static const struct {
    const char *name, *suffix, *hadoop; /* Hadoop's class, without its package and "Codec" */
} packs[] = {{"none", ""}, {"gzip", ".gz", "Gzip"}, {"deflate", ".deflate", "Deflate"}, {"zstd", ".zst", "ZStandard"}, {"bzip2", ".bz2", "BZip2"},
             {"snappy", ".snappy", "Snappy"}, {"lz4", ".lz4", "Lz4"}};
_Static_assert(SC_COUNTOF(packs) == SC_PACK_COUNT, "one row a codec");

enum sc_pack sc_pack_of(struct sc_str path) {
    path = sc_uri_without_query(path);
    const char *dot = path.n ? memrchr(path.p, '.', path.n) : NULL;
    struct sc_str suffix = sc_str_sub(path, dot ? (size_t)(dot - path.p) : path.n, path.n);
    for (unsigned i = 1; i < SC_PACK_COUNT; i++)
        if (sc_str_ieqc(suffix, packs[i].suffix))
            return (enum sc_pack)i;
    return sc_str_ieqc(suffix, ".gzip") ? SC_PACK_GZIP : sc_str_ieqc(suffix, ".zstd") ? SC_PACK_ZSTD : SC_PACK_NONE;
}

bool sc_pack_named(struct sc_str name, enum sc_pack *ret) {
    *ret = SC_PACK_NONE;
    if (sc_str_eqc(name, HADOOP_CODECS "DefaultCodec")) name = SC_STR("deflate");
    for (unsigned i = 0; i < SC_PACK_COUNT; i++)
        if (sc_str_ieqc(name, packs[i].name) || (i && sc_str_eqc(name, SC_F(HADOOP_CODECS "%sCodec", packs[i].hadoop)))) {
            *ret = (enum sc_pack)i;
            return true;
        }
    return sc_str_ieqc(name, "uncompressed");
}

const char *sc_pack_suffix(enum sc_pack p) { return packs[p].suffix; }

/* ---- bzip2: loaded when first needed ---- */

struct bzip2 {
    void *lib;
    bz_stream s;
    bool running;
    __typeof__(&BZ2_bzDecompressInit) read_open;
    __typeof__(&BZ2_bzDecompress) read;
    __typeof__(&BZ2_bzDecompressEnd) read_close;
    __typeof__(&BZ2_bzCompressInit) write_open;
    __typeof__(&BZ2_bzCompress) write;
    __typeof__(&BZ2_bzCompressEnd) write_close;
};

static struct sc_error *bzip2_load(struct bzip2 **ret) {
    struct bzip2 *b = calloc(1, sizeof *b);
    SC_TRY_ALLOC(b);
    b->lib = dlopen(SC_SONAME_BZ2, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
#define LOAD(member, symbol) (b->member = (__typeof__(b->member))(uintptr_t)dlsym(b->lib, #symbol))
    if (b->lib && LOAD(read_open, BZ2_bzDecompressInit) && LOAD(read, BZ2_bzDecompress) && LOAD(read_close, BZ2_bzDecompressEnd) &&
        LOAD(write_open, BZ2_bzCompressInit) && LOAD(write, BZ2_bzCompress) && LOAD(write_close, BZ2_bzCompressEnd)) {
        *ret = b;
        return NULL;
    }
#undef LOAD
    if (b->lib) dlclose(b->lib);
    free(b);
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "bzip2 without its library (install the package libbz2-1.0)"});
}

static void bzip2_free(struct bzip2 *b, bool writing) {
    if (b->running) (writing ? b->write_close : b->read_close)(&b->s);
    dlclose(b->lib);
    free(b);
}

static bool bzip2_step(struct sc_unpack *u, const unsigned char *in, size_t *n_in, unsigned char *out, size_t *n_out) {
    struct bzip2 *b = u->state;
    u->lacks_memory = !b->running && b->read_open(&b->s, 0, 0) != BZ_OK;
    if (u->lacks_memory) return false;
    b->running = true;
    b->s.next_in = (char *)(uintptr_t)in;
    b->s.avail_in = (unsigned)*n_in;
    b->s.next_out = (char *)out;
    b->s.avail_out = (unsigned)*n_out;
    int rc = b->read(&b->s);
    *n_in -= b->s.avail_in;
    *n_out -= b->s.avail_out;
    u->is_open = rc != BZ_STREAM_END;
    u->lacks_memory = rc == BZ_MEM_ERROR;
    if (rc == BZ_STREAM_END) { /* another stream may follow */
        b->read_close(&b->s);
        b->running = false;
    }
    return rc == BZ_OK || rc == BZ_STREAM_END;
}

/* ---- Hadoop's blocks ---- */

struct blocks {
    unsigned char head[4];
    uint32_t have;     /* bytes of head, or of packed */
    uint32_t left;     /* plain bytes of the block that are still to come */
    uint32_t want;     /* compressed bytes of the chunk; 0: its length comes next */
    unsigned char *packed, *plain;
    size_t packed_cap, plain_cap, plain_at, plain_n;
};

static bool room(unsigned char **p, size_t *cap, size_t n) {
    if (n <= *cap) return true;
    unsigned char *more = n <= BLOCK_MAX ? realloc(*p, n) : NULL;
    if (!more) return false;
    *p = more;
    *cap = n;
    return true;
}

static uint32_t take_head(struct blocks *b) {
    b->have = 0;
    return (uint32_t)b->head[0] << 24 | (uint32_t)b->head[1] << 16 | (uint32_t)b->head[2] << 8 | b->head[3];
}

static bool decode_chunk(struct blocks *b, bool snappy) {
    size_t n = b->left;
    if (snappy && (snappy_uncompressed_length((const char *)b->packed, b->want, &n) != SNAPPY_OK || n > b->left)) return false;
    if (!room(&b->plain, &b->plain_cap, n + 1)) return false;
    if (snappy) {
        if (snappy_uncompress((const char *)b->packed, b->want, (char *)b->plain, &n) != SNAPPY_OK) return false;
    } else {
        int got = LZ4_decompress_safe((const char *)b->packed, (char *)b->plain, (int)b->want, (int)n);
        if (got < 0) return false;
        n = (size_t)got;
    }
    b->left -= (uint32_t)n;
    b->want = b->have = 0;
    b->plain_at = 0;
    b->plain_n = n;
    return true;
}

static bool blocks_step(struct sc_unpack *u, const unsigned char *in, size_t *n_in, unsigned char *out, size_t *n_out) {
    struct blocks *b = u->state;
    size_t used = 0, k = SC_MIN(b->plain_n - b->plain_at, *n_out);
    if (!k) { /* gathers a length, or a chunk, and goes on with the next call */
        size_t need = (b->want ? b->want : 4) - b->have;
        used = SC_MIN(need, *n_in);
        memcpy((b->want ? b->packed : b->head) + b->have, in, used);
        b->have += (uint32_t)used;
        if (used == need && b->want) {
            if (!decode_chunk(b, u->how == SC_PACK_SNAPPY)) return false;
        } else if (used == need) {
            uint32_t n = take_head(b);
            if (!b->left) b->left = n;
            else if (!n || !room(&b->packed, &b->packed_cap, n)) return false;
            else b->want = n;
            if (b->left > BLOCK_MAX) return false;
        }
    } else {
        memcpy(out, b->plain + b->plain_at, k);
        b->plain_at += k;
    }
    *n_in = used;
    *n_out = k;
    u->is_open = b->have || b->left || b->plain_at < b->plain_n;
    return true;
}

static void put_u32(struct sc_buf *out, size_t v) {
    unsigned char b[] = {(unsigned char)(v >> 24), (unsigned char)(v >> 16), (unsigned char)(v >> 8), (unsigned char)v};
    sc_put_bytes(out, b, 4);
}

/* A block of one chunk. */
static bool put_block(bool snappy, const char *in, size_t n, struct sc_buf *out) {
    size_t most = snappy ? snappy_max_compressed_length(n) : (size_t)LZ4_compressBound((int)n);
    put_u32(out, n);
    put_u32(out, 0);
    unsigned char *to = sc_buf_reserve(out, most);
    if (!to) return false;
    if (snappy) {
        if (snappy_compress(in, n, (char *)to, &most) != SNAPPY_OK) return false;
    } else {
        most = (size_t)LZ4_compress_default(in, (char *)to, (int)n, (int)most);
        if (!most) return false;
    }
    for (int i = 0; i < 4; i++) to[i - 4] = (unsigned char)(most >> (24 - 8 * i));
    out->n += most;
    return true;
}

/* ---- gzip and zlib streams ---- */

/* ISA-L inflates the members of a gzip file, in a third of zlib's time. zlib reads their headers, which ISA-L 2.30 cannot take in pieces, and
 * streams in zlib's own format, beyond whose end ISA-L would read. */
struct inflater {
    z_stream z;
    struct {
        __typeof__(&isal_inflate_init) init;
        __typeof__(&isal_inflate) run;
    } isal;
    bool is_gzip, is_in_body;
    struct inflate_state body;
};

static struct sc_error *inflater_open(struct sc_unpack *u) {
    static const char *const names[] = {"isal_inflate_init", "isal_inflate"};
    struct inflater *x = calloc(1, sizeof *x);
    SC_TRY_ALLOC(u->state = x);
    if (inflateInit2(&x->z, MAX_WBITS + 32) != Z_OK) return sc_error_no_memory(); /* gzip and zlib by their heads */
    struct sc_error *e = u->how == SC_PACK_GZIP ? sc_lazy_load(SC_SONAME_ISAL, names, SC_COUNTOF(names), &x->isal) : NULL;
    return e ? sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "reading gzip files without ISA-L (install the package libisal2)"}), e) : NULL;
}

static bool inflate_body(struct sc_unpack *u, const unsigned char *in, size_t *n_in, unsigned char *out, size_t *n_out) {
    struct inflater *x = u->state;
    x->body.next_in = (unsigned char *)(uintptr_t)in;
    x->body.avail_in = (uint32_t)*n_in;
    x->body.next_out = out;
    x->body.avail_out = (uint32_t)*n_out;
    const int rc = x->isal.run(&x->body);
    *n_in -= x->body.avail_in;
    *n_out -= x->body.avail_out;
    u->is_open = x->is_in_body = x->body.block_state != ISAL_BLOCK_FINISH;
    return rc == ISAL_DECOMP_OK;
}

static bool inflate_step(struct sc_unpack *u, const unsigned char *in, size_t *n_in, unsigned char *out, size_t *n_out) {
    struct inflater *x = u->state;
    z_stream *z = &x->z;
    if (x->is_in_body) return inflate_body(u, in, n_in, out, n_out);
    if (!u->is_open && inflateReset(z) != Z_OK) return false;
    if (!u->is_open) x->is_gzip = x->isal.run && *n_in && in[0] == 0x1f;
    z->next_in = (unsigned char *)(uintptr_t)in;
    z->avail_in = (uInt)*n_in;
    z->next_out = out;
    z->avail_out = (uInt)*n_out;
    int rc = inflate(z, x->is_gzip ? Z_BLOCK : Z_NO_FLUSH); /* Z_BLOCK stops behind the header */
    *n_in -= z->avail_in;
    *n_out -= z->avail_out;
    u->is_open = rc != Z_STREAM_END; /* another member may follow */
    x->is_in_body = x->is_gzip && rc == Z_OK && z->data_type & 128;
    if (x->is_in_body) {
        x->isal.init(&x->body);
        x->body.crc_flag = ISAL_GZIP_NO_HDR_VER;
    }
    return rc == Z_OK || rc == Z_STREAM_END || rc == Z_BUF_ERROR;
}

/* ---- reading ---- */

struct sc_error *sc_unpack_open(enum sc_pack how, struct sc_unpack *ret) {
    *ret = (struct sc_unpack){.how = how};
    if (how == SC_PACK_BZIP2) {
        struct bzip2 *b = NULL;
        SC_TRY(bzip2_load(&b));
        ret->state = b;
    } else if (how == SC_PACK_ZSTD) {
        ret->state = ZSTD_createDStream();
    } else if (how >= SC_PACK_SNAPPY) {
        ret->state = calloc(1, sizeof(struct blocks));
    } else {
        struct sc_error *e = inflater_open(ret);
        if (e) sc_unpack_close(ret);
        return e;
    }
    return ret->state ? NULL : sc_error_no_memory();
}

bool sc_unpack_step(struct sc_unpack *u, const unsigned char *in, size_t *n_in, unsigned char *out, size_t *n_out) {
    *n_in = SC_MIN(*n_in, (size_t)1 << 30);
    *n_out = SC_MIN(*n_out, (size_t)1 << 30);
    if (u->how == SC_PACK_BZIP2) return bzip2_step(u, in, n_in, out, n_out);
    if (u->how >= SC_PACK_SNAPPY) return blocks_step(u, in, n_in, out, n_out);
    if (u->how != SC_PACK_ZSTD) return inflate_step(u, in, n_in, out, n_out);
    ZSTD_inBuffer from = {in, *n_in, 0};
    ZSTD_outBuffer to = {out, *n_out, 0};
    size_t rc = ZSTD_decompressStream(u->state, &to, &from);
    *n_in = from.pos;
    *n_out = to.pos;
    u->is_open = rc != 0;
    return !ZSTD_isError(rc);
}

void sc_unpack_close(struct sc_unpack *u) {
    if (!u->state) return;
    if (u->how == SC_PACK_BZIP2) {
        bzip2_free(u->state, false);
    } else if (u->how == SC_PACK_ZSTD) {
        ZSTD_freeDStream(u->state);
    } else {
        if (u->how >= SC_PACK_SNAPPY) {
            free(((struct blocks *)u->state)->packed);
            free(((struct blocks *)u->state)->plain);
        } else {
            inflateEnd(&((struct inflater *)u->state)->z);
        }
        free(u->state);
    }
    *u = (struct sc_unpack){0};
}

/* ---- writing ---- */

struct sc_error *sc_packer_open(enum sc_pack how, struct sc_packer *ret) {
    *ret = (struct sc_packer){.how = how};
    if (how == SC_PACK_NONE || how >= SC_PACK_SNAPPY) return NULL;
    if (how == SC_PACK_ZSTD) {
        ret->state = ZSTD_createCStream();
        return ret->state ? NULL : sc_error_no_memory();
    }
    if (how == SC_PACK_BZIP2) {
        struct bzip2 *b = NULL;
        SC_TRY(bzip2_load(&b));
        b->running = b->write_open(&b->s, 9, 0, 0) == BZ_OK;
        ret->state = b;
        if (b->running) return NULL;
        sc_packer_close(ret);
        return sc_error_no_memory();
    }
    z_stream *z = calloc(1, sizeof *z);
    SC_TRY_ALLOC(z);
    if (deflateInit2(z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, how == SC_PACK_GZIP ? MAX_WBITS + 16 : MAX_WBITS, 8, Z_DEFAULT_STRATEGY) != Z_OK) {
        free(z);
        return sc_error_no_memory();
    }
    ret->state = z;
    return NULL;
}

/* One call of the library with room for some output; *done: all is taken, and written when it was the last. */
static bool pack_step(struct sc_packer *p, const unsigned char **in, size_t *n, bool last, unsigned char *out, size_t *n_out, bool *done) {
    if (p->how == SC_PACK_ZSTD) {
        ZSTD_inBuffer from = {*in, *n, 0};
        ZSTD_outBuffer to = {out, *n_out, 0};
        size_t rc = ZSTD_compressStream2(p->state, &to, &from, last ? ZSTD_e_end : ZSTD_e_continue);
        *in += from.pos;
        *n -= from.pos;
        *n_out = to.pos;
        *done = last ? rc == 0 : *n == 0;
        return !ZSTD_isError(rc);
    }
    if (p->how == SC_PACK_BZIP2) {
        struct bzip2 *b = p->state;
        b->s.next_in = (char *)(uintptr_t)*in;
        b->s.avail_in = (unsigned)*n;
        b->s.next_out = (char *)out;
        b->s.avail_out = (unsigned)*n_out;
        int rc = *n || last ? b->write(&b->s, last ? BZ_FINISH : BZ_RUN) : BZ_RUN_OK;
        *in += *n - b->s.avail_in;
        *n = b->s.avail_in;
        *n_out -= b->s.avail_out;
        *done = last ? rc == BZ_STREAM_END : *n == 0;
        return rc >= 0;
    }
    z_stream *z = p->state;
    z->next_in = (unsigned char *)(uintptr_t)*in;
    z->avail_in = (uInt)*n;
    z->next_out = out;
    z->avail_out = (uInt)*n_out;
    int rc = deflate(z, last ? Z_FINISH : Z_NO_FLUSH);
    *in += *n - z->avail_in;
    *n = z->avail_in;
    *n_out -= z->avail_out;
    *done = last ? rc == Z_STREAM_END : *n == 0 && z->avail_out;
    return rc == Z_OK || rc == Z_STREAM_END || rc == Z_BUF_ERROR;
}

struct sc_error *sc_packer_put(struct sc_packer *p, const void *in, size_t n, bool last, struct sc_buf *out) {
    const unsigned char *from = in;
    if (p->how == SC_PACK_NONE) {
        sc_put_bytes(out, in, n);
    } else if (p->how >= SC_PACK_SNAPPY) {
        for (size_t i = 0; i < n; i += BLOCK_OUT)
            if (!put_block(p->how == SC_PACK_SNAPPY, (const char *)from + i, SC_MIN(BLOCK_OUT, n - i), out)) return sc_error_no_memory();
    } else {
        for (bool done = false; !done;) {
            size_t got = BLOCK_OUT;
            unsigned char *to = sc_buf_reserve(out, got);
            SC_TRY_ALLOC(to);
            if (!pack_step(p, &from, &n, last, to, &got, &done)) return SC_ERR(INTERNAL_ERROR, {"message", "A compression library failed."});
            out->n += got;
        }
    }
    return out->failed ? sc_error_no_memory() : NULL;
}

void sc_packer_close(struct sc_packer *p) {
    if (!p->state) return;
    if (p->how == SC_PACK_ZSTD) {
        ZSTD_freeCStream(p->state);
    } else if (p->how == SC_PACK_BZIP2) {
        bzip2_free(p->state, true);
    } else {
        deflateEnd(p->state);
        free(p->state);
    }
    p->state = NULL;
}
