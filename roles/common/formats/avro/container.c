#include "container.h"

#include <libdeflate.h>
#include <zlib.h>
#include <zstd.h>

#include "roles/common/formats/io/pack.h"
#include "roles/common/formats/parquet/codec/codec.h"
#include "roles/common/formats/parquet/codec/snappy.h"
#include "xz.h"

#define HEADER_MAX ((uint64_t)16 << 20)
#define SLACK 128u /* bytes that snappy wants behind what it reads and writes */

static const char *const names[SC_AVRO_CODECS] = {"null", "deflate", "snappy", "zstandard", "bzip2", "xz"};

const char *sc_avro_codec_name(unsigned codec) { return names[codec]; }

/* ---- header ---- */

static struct sc_error *corrupt(const struct sc_table_file *f, const char *reason) {
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(f->path))}, {"offset", "0"}, {"reason", reason});
}

static struct sc_error *take_meta(const struct sc_table_file *f, struct sc_avro_header *h, struct sc_str key, struct sc_str value) {
    struct sc_str *kept = sc_str_eqc(key, "avro.schema")         ? &h->schema
                          : sc_str_eqc(key, SC_AVRO_KEY_VERSION) ? &h->origin.spark_version
                          : sc_str_eqc(key, SC_AVRO_KEY_ZONE)    ? &h->origin.zone
                                                                 : NULL;
    if (kept) {
        *kept = sc_arena_str(&h->mem, value);
        return kept->p ? NULL : sc_error_no_memory();
    }
    h->origin.is_hybrid |= sc_str_eqc(key, SC_AVRO_KEY_HYBRID);
    if (!sc_str_eqc(key, "avro.codec")) return NULL;
    for (h->codec = 0; h->codec < SC_AVRO_CODECS; h->codec++)
        if (sc_str_eqc(value, names[h->codec])) return h->codec == SC_AVRO_XZ ? sc_avro_xz_check() : NULL;
    return SC_ERR(FORMAT_UNSUPPORTED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(f->path))}, {"feature", SC_F("the codec %.*s", (int)SC_MIN(value.n, (size_t)40), value.p)});
}

static struct sc_str get_text(struct sc_reader *r) {
    int64_t n = sc_get_svarint(r);
    const unsigned char *p = n < 0 || (uint64_t)n > sc_get_left(r) ? NULL : sc_get_bytes(r, (size_t)n);
    r->failed |= !p;
    return (struct sc_str){(const char *)p, p ? (size_t)n : 0};
}

/* *ok false: the header is longer than these bytes, or none. */
static struct sc_error *parse(const struct sc_table_file *f, const unsigned char *p, size_t n, struct sc_avro_header *h, bool *ok) {
    struct sc_reader r = sc_reader(p + strlen(SC_AVRO_MAGIC), n - strlen(SC_AVRO_MAGIC));
    for (int64_t items; (items = sc_get_svarint(&r)) != 0 && !r.failed;) {
        if (items < 0) {
            sc_get_svarint(&r); /* how many bytes it takes */
            items = items == INT64_MIN ? 0 : -items;
        }
        for (; items > 0 && !r.failed; items--) {
            struct sc_str key = get_text(&r), value = get_text(&r);
            if (!r.failed) SC_TRY(take_meta(f, h, key, value));
        }
    }
    const unsigned char *sync = sc_get_bytes(&r, SC_AVRO_SYNC);
    *ok = sync != NULL;
    if (sync) memcpy(h->sync, sync, SC_AVRO_SYNC);
    h->data_at = n - sc_get_left(&r);
    return NULL;
}

static void free_header(void *meta) {
    struct sc_avro_header *h = meta;
    sc_arena_free(&h->mem);
    free(h);
}

static struct sc_error *read_header(struct sc_table_file *f, const struct sc_cancel *cancel, struct sc_avro_header *h) {
    bool ok = false;
    for (uint64_t n = 16 << 10; !ok; n *= 32) {
        size_t take = (size_t)SC_MIN(SC_MIN(n, HEADER_MAX), f->size);
        unsigned char *p = malloc(take + 1);
        SC_TRY_ALLOC(p);
        struct sc_error *e = take ? f->storage->read(f->storage->self, f->file, 0, p, take, cancel) : NULL;
        if (!e && (take < strlen(SC_AVRO_MAGIC) || memcmp(p, SC_AVRO_MAGIC, strlen(SC_AVRO_MAGIC)) != 0)) e = corrupt(f, "it is not an Avro file");
        if (!e) e = parse(f, p, take, h, &ok);
        free(p);
        SC_TRY(e);
        if (!ok && (take == f->size || take == HEADER_MAX)) return corrupt(f, "its header is truncated");
    }
    return h->schema.p ? NULL : corrupt(f, "it has no schema");
}

struct sc_error *sc_avro_load(struct sc_table_file *f, const struct sc_cancel *cancel) {
    struct sc_avro_header *h = calloc(1, sizeof *h);
    SC_TRY_ALLOC(h);
    struct sc_error *e = read_header(f, cancel, h);
    if (e) {
        free_header(h);
        return e;
    }
    f->meta = h;
    f->free_meta = free_header;
    return NULL;
}

/* ---- codecs ---- */

/* zlib's format without its header and sum. Its size is not stored, so the room doubles until it is enough. */
static bool inflate_block(struct sc_str from, struct sc_buf *to) {
    struct libdeflate_decompressor *d = libdeflate_alloc_decompressor();
    enum libdeflate_result r = LIBDEFLATE_INSUFFICIENT_SPACE;
    to->failed = !d;
    for (size_t room = SC_MIN(SC_MAX(to->cap, 4 * from.n + 1), SC_AVRO_BLOCK_MAX); r == LIBDEFLATE_INSUFFICIENT_SPACE && sc_buf_reserve(to, room);) {
        r = libdeflate_deflate_decompress(d, from.p, from.n, to->p, room, &to->n);
        room = room < SC_AVRO_BLOCK_MAX ? SC_MIN(2 * room, SC_AVRO_BLOCK_MAX) : 2 * room;
    }
    libdeflate_free_decompressor(d);
    return r == LIBDEFLATE_SUCCESS;
}

/* Snappy's raw format and the sum of what it stands for. */
static bool unsnap_block(struct sc_str from, struct sc_buf *to) {
    if (from.n < 5) return false;
    struct sc_reader r = sc_reader(from.p, from.n - 4);
    const unsigned char *sum = (const unsigned char *)from.p + from.n - 4;
    uint64_t n = sc_get_varint(&r);
    if (r.failed || n > SC_AVRO_BLOCK_MAX || !sc_pq_codec_plausible(1, from.n, (size_t)n)) return false;
    unsigned char *out = sc_buf_reserve(to, (size_t)n + SLACK);
    if (!out || !sc_snappy_decode((const unsigned char *)from.p, from.n - 4, out, (size_t)n)) return false;
    to->n = (size_t)n;
    return libdeflate_crc32(0, out, (size_t)n) == ((uint32_t)sum[0] << 24 | (uint32_t)sum[1] << 16 | (uint32_t)sum[2] << 8 | sum[3]);
}

static bool unpack_stream(enum sc_pack how, struct sc_str from, struct sc_buf *to) {
    struct sc_unpack u = {0};
    struct sc_error *e = sc_unpack_open(how, &u);
    const unsigned char *in = (const unsigned char *)from.p;
    bool ok = !e;
    sc_error_free(e);
    for (size_t left = from.n, n_in, n_out; ok && (left || u.is_open);) {
        unsigned char *out = sc_buf_reserve(to, 64 << 10);
        n_in = left;
        n_out = 64 << 10;
        ok = out && sc_unpack_step(&u, in, &n_in, out, &n_out) && (n_in || n_out);
        if (!ok) break;
        in += n_in;
        left -= n_in;
        to->n += n_out;
    }
    sc_unpack_close(&u);
    return ok;
}

bool sc_avro_unpack(uint8_t codec, struct sc_str from, struct sc_buf *to, struct sc_str *ret) {
    *ret = from;
    to->n = 0;
    to->limit = SC_AVRO_BLOCK_MAX + SLACK;
    to->failed = false;
    if (codec == SC_AVRO_RAW) return true;
    bool ok = codec == SC_AVRO_DEFLATE ? inflate_block(from, to) : codec == SC_AVRO_SNAPPY ? unsnap_block(from, to)
              : codec == SC_AVRO_XZ ? sc_avro_xz_decompress(from, to)
              : unpack_stream(codec == SC_AVRO_ZSTD ? SC_PACK_ZSTD : SC_PACK_BZIP2, from, to);
    *ret = (struct sc_str){(const char *)to->p, to->n};
    return ok;
}

/* libdeflate is faster, but its blocks of rows are larger. */
static struct sc_error *deflate_block(struct sc_str from, int level, struct sc_buf *to) {
    z_stream z = {.next_in = (Bytef *)(uintptr_t)from.p, .avail_in = (uInt)from.n};
    if (deflateInit2(&z, level, Z_DEFLATED, -MAX_WBITS, 8, Z_DEFAULT_STRATEGY) != Z_OK) return sc_error_no_memory();
    size_t most = deflateBound(&z, (uLong)from.n);
    unsigned char *out = sc_buf_reserve(to, most);
    z.next_out = out;
    z.avail_out = (uInt)most;
    bool ok = out && deflate(&z, Z_FINISH) == Z_STREAM_END;
    if (ok) to->n += most - z.avail_out;
    deflateEnd(&z);
    return ok ? NULL : sc_error_no_memory();
}

static struct sc_error *snap_block(struct sc_str from, struct sc_buf *to) {
    unsigned char *out = sc_buf_reserve(to, sc_snappy_bound(from.n) + SLACK);
    SC_TRY_ALLOC(out);
    to->n += sc_snappy_encode((const unsigned char *)from.p, from.n, out);
    uint32_t sum = libdeflate_crc32(0, from.p, from.n);
    const unsigned char big[4] = {(unsigned char)(sum >> 24), (unsigned char)(sum >> 16), (unsigned char)(sum >> 8), (unsigned char)sum};
    sc_put_bytes(to, big, 4);
    return NULL;
}

static struct sc_error *zstd_block(struct sc_str from, int level, struct sc_buf *to) {
    size_t capacity = ZSTD_compressBound(from.n);
    unsigned char *out = sc_buf_reserve(to, capacity);
    SC_TRY_ALLOC(out);
    size_t written = ZSTD_compress(out, capacity, from.p, from.n, level);
    if (ZSTD_isError(written))
        return sc_error_no_memory();
    to->n += written;
    return NULL;
}

struct sc_error *sc_avro_pack(uint8_t codec, int level, struct sc_str from, struct sc_buf *to) {
    if (codec == SC_AVRO_DEFLATE) return deflate_block(from, level, to);
    if (codec == SC_AVRO_ZSTD) return zstd_block(from, level, to);
    if (codec == SC_AVRO_XZ) return sc_avro_xz_compress(from, level, to);
    if (codec == SC_AVRO_SNAPPY) return snap_block(from, to);
    if (codec == SC_AVRO_RAW) {
        sc_put_bytes(to, from.p, from.n);
        return NULL;
    }
    struct sc_packer p = {0};
    SC_TRY(sc_packer_open(SC_PACK_BZIP2, &p));
    struct sc_error *e = sc_packer_put(&p, from.p, from.n, true, to);
    sc_packer_close(&p);
    return e;
}
