#include "block_view.h"

#include <lz4.h>
#include <xxhash.h>
#include <zstd.h>

#include "loops.h"
#include "short_string.h"

#define CHECKSUM_AT 24u
#define ZSTD_LEVEL 1
#define AHEAD 16u /* strings that are prefetched, since those of a partition lie far apart */
#define COMPRESSED_BYTES_MIN 512u /* fewer hardly shrink, and a codec takes longer to start than to read them */

enum { ONE = 1, VALID = 2, DICT = 4, NULLS = 8 };

static const char magic[4] = {'S', 'C', 'B', '1'};

uint64_t sc_block_checksum(const void *p, size_t n) {
    const unsigned char *b = p;
    return XXH3_64bits_withSeed(b + SC_BLOCK_HEADER, n - SC_BLOCK_HEADER, XXH3_64bits(b, CHECKSUM_AT));
}

/* ---- writing ---- */

static bool is_int(unsigned phys) { return phys >= SC_P_BOOL && phys <= SC_P_I128; }

/* Rows of a vector as the writer sees them: n of them, the i-th at row `sel ? sel[i] : i`. */
struct rows {
    const uint32_t *sel;
    uint32_t n;
};

static uint32_t at(const struct rows *r, uint32_t i) { return r->sel ? r->sel[i] : i; }

/* x[0, n) cut to w bytes each; the low ones come first. */
#define CUT(T, S)                                                   \
    do {                                                            \
        typedef S unaligned __attribute__((aligned(1)));            \
        unaligned *o = (unaligned *)(void *)to;                     \
        for (uint32_t i = 0; i < n; i++) o[i] = (S)x[i];            \
    } while (0)
#define PACK(T)                                                                                                     \
    static void pack_##T(struct sc_buf *b, const T *x, uint32_t n) {                                                \
        T bits = 0; /* that differ from a value's sign */                                                           \
        for (uint32_t i = 0; i < n; i++) bits = (T)(bits | (x[i] ^ x[i] >> (8 * sizeof(T) - 1)));                   \
        const sc_i128 most = bits;                                                                                  \
        const unsigned w = most >> 63 ? 16 : most >> 31 ? 8 : most >> 15 ? 4 : most >> 7 ? 2 : 1;                   \
        sc_put_u8(b, (uint8_t)w);                                                                                   \
        unsigned char *to = sc_buf_reserve(b, (size_t)n * w);                                                       \
        if (!to) return;                                                                                            \
        if (w == sizeof(T)) memcpy(to, x, (size_t)n * w);                                                           \
        else if (w == 1) CUT(T, int8_t);                                                                            \
        else if (w == 2) CUT(T, int16_t);                                                                           \
        else if (w == 4) CUT(T, int32_t);                                                                           \
        else CUT(T, int64_t);                                                                                       \
        b->n += (size_t)n * w;                                                                                      \
    }
PACK(int8_t)
PACK(int16_t)
PACK(int32_t)
PACK(int64_t)
PACK(sc_i128)
#undef PACK
#undef CUT

/* Integers cut to the fewest bytes that hold all of them; null rows count as 0. */
static void put_ints(struct sc_buf *b, const struct sc_vec *v, const struct rows *r) {
    uint32_t size = sc_phys_size((enum sc_phys)v->phys);
    void *dense = NULL;
    const void *x = v->data;
    if (v->form != SC_FLAT || r->sel || v->valid) {
        x = dense = malloc(SC_MAX((size_t)r->n, 1) * size);
        if (!dense) {
            b->failed = true;
            return;
        }
        sc_vec_gather(v, r->sel, r->n, dense, true);
        for (uint32_t i = 0; v->valid && i < r->n; i++)
            if (sc_vec_is_null(v, at(r, i))) memset((char *)dense + (size_t)i * size, 0, size);
    }
    switch (v->phys) {
    case SC_P_BOOL: /* 0 and 1 are signed bytes as well */
    case SC_P_I8: pack_int8_t(b, x, r->n); break;
    case SC_P_I16: pack_int16_t(b, x, r->n); break;
    case SC_P_I32: pack_int32_t(b, x, r->n); break;
    case SC_P_I64: pack_int64_t(b, x, r->n); break;
    default: pack_sc_i128(b, x, r->n); break;
    }
    free(dense);
}

static void put_lengths(struct sc_buf *b, const uint32_t *lengths, uint32_t n) {
    struct sc_vec v = {.phys = SC_P_I32, .data = (void *)(uintptr_t)lengths};
    put_ints(b, &v, &(struct rows){NULL, n});
}

static void put_fixed(struct sc_buf *b, const struct sc_vec *v, const struct rows *r) {
    size_t size = sc_phys_size((enum sc_phys)v->phys);
    const char *x = sc_vec_values(v);
    unsigned char *o = sc_buf_reserve(b, r->n * size);
    if (!o) return;
    bool dense = v->form == SC_FLAT && !r->sel && !v->valid && r->n;
    if (dense) memcpy(o, x, r->n * size);
    for (uint32_t i = 0; !dense && i < r->n; i++) {
        uint32_t row = at(r, i);
        if (sc_vec_is_null(v, row))
            memset(o + i * size, 0, size);
        else
            memcpy(o + i * size, x + sc_vec_index(v, row) * size, size);
    }
    b->n += r->n * size;
}

static void put_strings(struct sc_buf *b, const struct sc_vec *v, const struct rows *r) {
    uint32_t *lengths = malloc(SC_MAX((size_t)r->n, 1) * sizeof *lengths);
    if (!lengths) {
        b->failed = true;
        return;
    }
    const struct sc_strv *x = sc_vec_values(v);
    for (uint32_t i = 0; i < r->n; i++) lengths[i] = sc_vec_is_null(v, at(r, i)) ? 0 : x[sc_vec_index(v, at(r, i))].n;
    put_lengths(b, lengths, r->n);
    size_t total = 0;
    for (uint32_t i = 0; i < r->n; i++) total += lengths[i];
    unsigned char *o = sc_buf_reserve(b, total + SC_STRV_INLINE); /* short strings are copied with their padding */
    for (uint32_t i = 0; o && i < r->n; o += lengths[i++]) {
        if (v->form == SC_FLAT && !r->sel && i + AHEAD < r->n && lengths[i + AHEAD] > SC_STRV_INLINE) {
            __builtin_prefetch(x[i + AHEAD].ptr);
            __builtin_prefetch(x[i + AHEAD].ptr + lengths[i + AHEAD] - 1);
        }
        if (!lengths[i]) continue;
        const struct sc_strv *s = &x[sc_vec_index(v, at(r, i))];
        if (lengths[i] <= SC_STRV_INLINE) memcpy(o, (const char *)s + offsetof(struct sc_strv, prefix), SC_STRV_INLINE);
        else memcpy(o, s->ptr, lengths[i]);
    }
    if (o) b->n += total;
    free(lengths);
}

static void put_vec(struct sc_buf *b, const struct sc_vec *v, const struct rows *r);

/* Are the children written as one value each, whichever rows are asked for? A few bytes may stand for millions of such elements. */
static bool has_uniform_children(const struct sc_vec *v) {
    for (const struct sc_vec *c = v->child; v->n_child && c < v->child + v->n_child; c++)
        if (c->phys != SC_P_NONE && c->form != SC_CONST && (c->phys != SC_P_STRUCT || c->valid || !has_uniform_children(c))) return false;
    return true;
}

static void put_lists(struct sc_buf *b, const struct sc_vec *v, const struct rows *r) {
    const struct sc_listv *x = v->data;
    uint64_t total = 0;
    uint32_t *lengths = malloc(SC_MAX((size_t)r->n, 1) * sizeof *lengths), *sel = NULL, k = 0;
    for (uint32_t i = 0; lengths && i < r->n; i++) {
        lengths[i] = sc_vec_is_null(v, at(r, i)) ? 0 : x[sc_vec_index(v, at(r, i))].n;
        total += lengths[i];
    }
    bool uniform = has_uniform_children(v);
    if (lengths && total < SC_BLOCK_MAX) sel = malloc((uniform ? 1 : SC_MAX((size_t)total, 1)) * sizeof *sel);
    if (sel) {
        put_lengths(b, lengths, r->n);
        for (uint32_t i = 0; i < r->n && !uniform; i++)
            for (uint32_t j = 0; j < lengths[i]; j++) sel[k++] = x[sc_vec_index(v, at(r, i))].off + j;
        for (uint32_t i = 0; i < v->n_child; i++) put_vec(b, &v->child[i], &(struct rows){sel, k});
    } else {
        b->failed = true;
        b->is_full |= total >= SC_BLOCK_MAX;
    }
    free(lengths);
    free(sel);
}

static void put_values(struct sc_buf *b, const struct sc_vec *v, const struct rows *r) {
    if (is_int(v->phys))
        put_ints(b, v, r);
    else if (v->phys == SC_P_STR)
        put_strings(b, v, r);
    else if (v->phys == SC_P_LIST)
        put_lists(b, v, r);
    else if (v->phys == SC_P_STRUCT)
        for (uint32_t i = 0; i < v->n_child; i++) put_vec(b, &v->child[i], r);
    else
        put_fixed(b, v, r);
}

static void put_valid(struct sc_buf *b, const struct sc_vec *v, const struct rows *r) {
    unsigned char *o = sc_buf_reserve(b, ((size_t)r->n + 7) / 8);
    if (!o) return;
    memset(o, 0, ((size_t)r->n + 7) / 8);
    for (uint32_t i = 0; i < r->n; i++) o[i / 8] |= (unsigned char)(!sc_vec_is_null(v, at(r, i)) << i % 8);
    b->n += ((size_t)r->n + 7) / 8;
}

static void put_vec(struct sc_buf *b, const struct sc_vec *v, const struct rows *r) {
    static const uint32_t first[1];
    struct rows one = {first, 1};
    bool nulls = v->phys == SC_P_NONE || (v->form == SC_CONST && sc_vec_is_null(v, 0));
    /* A dictionary goes along when it is smaller than the rows; it must have entries for codes to mean anything. */
    bool dict = !nulls && v->form == SC_DICT && v->dict->n && v->dict->n < r->n / 2;
    bool valid = !nulls && v->valid && v->form != SC_CONST;
    if (v->form == SC_CONST) r = &one;
    sc_put_u8(b, (uint8_t)(nulls ? NULLS : (v->form == SC_CONST ? ONE : 0) | (valid ? VALID : 0) | (dict ? DICT : 0)));
    sc_put_u8(b, v->phys);
    if (nulls) return;
    if (valid) put_valid(b, v, r);
    if (!dict) {
        put_values(b, v, r);
        return;
    }
    struct sc_vec entries = {.phys = v->phys, .data = v->dict->data}, codes = {.phys = SC_P_I32, .data = (void *)(uintptr_t)v->codes};
    sc_put_u32(b, v->dict->n);
    put_values(b, &entries, &(struct rows){NULL, v->dict->n});
    put_ints(b, &codes, r);
}

static struct sc_error *too_large(void) {
    return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot serialize a batch"}, {"reason", "it is larger than 256 MiB; make its values smaller, or reduce spark.sparkc.batchSize"});
}

/* Compresses raw into out; *ret_codec is NONE when that did not pay. */
static struct sc_error *put_body(struct sc_buf *out, const struct sc_buf *raw, enum sc_block_codec codec, enum sc_block_codec *ret_codec) {
    size_t bound = codec == SC_CODEC_LZ4 ? (size_t)LZ4_compressBound((int)raw->n) : codec == SC_CODEC_ZSTD ? ZSTD_compressBound(raw->n) : 0, n = 0;
    if (bound) {
        unsigned char *to = sc_buf_reserve(out, bound);
        SC_TRY_ALLOC(to);
        if (codec == SC_CODEC_LZ4) {
            n = (size_t)LZ4_compress_default((const char *)raw->p, (char *)to, (int)raw->n, (int)bound);
        } else {
            n = ZSTD_compress(to, bound, raw->p, raw->n, ZSTD_LEVEL);
            if (ZSTD_isError(n)) return sc_error_no_memory(); /* with room for the bound nothing else can fail */
        }
    }
    *ret_codec = n && n < raw->n ? codec : SC_CODEC_NONE;
    if (*ret_codec != SC_CODEC_NONE)
        out->n += n;
    else
        sc_put_bytes(out, raw->p, raw->n);
    return out->failed ? sc_error_no_memory() : NULL;
}

static void le(unsigned char *p, uint64_t v, int n) {
    for (; n--; v >>= 8) *p++ = (unsigned char)v;
}

static struct sc_error *write_block(struct sc_buf *out, const struct sc_batch *b, enum sc_block_codec codec, struct sc_buf *raw) {
    struct rows r = {b->sel, sc_batch_count(b)};
    size_t start = out->n;
    for (uint32_t i = 0; i < b->n_cols; i++) put_vec(raw, &b->cols[i], &r);
    if (raw->failed) return raw->is_full ? too_large() : sc_error_no_memory();
    unsigned char h[SC_BLOCK_HEADER] = {0};
    sc_put_bytes(out, h, sizeof h);
    SC_TRY(put_body(out, raw, raw->n < COMPRESSED_BYTES_MIN ? SC_CODEC_NONE : codec, &codec));
    memcpy(h, magic, 4);
    le(h + 4, out->n - start - SC_BLOCK_HEADER, 4);
    le(h + 8, raw->n, 4);
    h[12] = (unsigned char)codec;
    le(h + 14, b->n_cols, 2);
    le(h + 16, r.n, 4);
    memcpy(out->p + start, h, sizeof h);
    le(out->p + start + CHECKSUM_AT, sc_block_checksum(out->p + start, out->n - start), 8);
    return NULL;
}

struct sc_error *sc_block_write_using(struct sc_buf *scratch, struct sc_buf *out, const struct sc_batch *b, enum sc_block_codec codec) {
    size_t start = out->n;
    scratch->n = 0;
    scratch->limit = SC_BLOCK_MAX;
    struct sc_error *e = write_block(out, b, codec, scratch);
    if (e) out->n = start;
    return e;
}

struct sc_error *sc_block_write(struct sc_buf *out, const struct sc_batch *b, enum sc_block_codec codec) {
    struct sc_buf scratch = {0};
    struct sc_error *e = sc_block_write_using(&scratch, out, b, codec);
    sc_buf_free(&scratch);
    return e;
}

/* ---- reading ---- */

size_t sc_block_size(const void *p, size_t n) {
    if (n < SC_BLOCK_HEADER || memcmp(p, magic, 4) != 0) return 0;
    struct sc_reader r = sc_reader((const char *)p + 4, 4);
    uint32_t body = sc_get_u32(&r);
    return body > SC_BLOCK_MAX ? 0 : (size_t)body + SC_BLOCK_HEADER;
}

static uint32_t header_u32(const void *p, size_t offset) {
    struct sc_reader r = sc_reader((const char *)p + offset, 4);
    return sc_get_u32(&r);
}

uint32_t sc_block_rows(const void *p) { return header_u32(p, 16); }
uint32_t sc_block_raw_size(const void *p) { return header_u32(p, 8); }

/* Each get_ function gives false when the bytes are damaged or memory is exhausted; the caller tells them apart by `memory`. */
struct load {
    struct sc_arena *a;
    struct sc_reader r;
    bool memory; /* an allocation failed */
    bool borrows;
};

static void *alloc(struct load *l, size_t count, size_t each) {
    size_t n;
    void *p = sc_size_mul(count, each, &n) ? sc_arena_alloc(l->a, n) : NULL;
    l->memory |= !p;
    return p;
}

static bool get_ints(struct load *l, enum sc_phys phys, uint32_t n, void *ret) {
    unsigned w = sc_get_u8(&l->r), size = sc_phys_size(phys);
    const unsigned char *x = w && w <= size && !(w & (w - 1)) ? sc_get_bytes(&l->r, (size_t)n * w) : NULL;
    if (!x) return false;
#define WIDEN(T, S)                                                  \
    do {                                                             \
        T *o = ret;                                                  \
        for (uint32_t i = 0; i < n; i++) {                           \
            S v;                                                     \
            memcpy(&v, x + (size_t)i * sizeof v, sizeof v);          \
            o[i] = (T)v;                                             \
        }                                                            \
    } while (0)
#define FROM(T)                                \
    do {                                       \
        if (w == 1) WIDEN(T, int8_t);          \
        else if (w == 2) WIDEN(T, int16_t);    \
        else if (w == 4) WIDEN(T, int32_t);    \
        else WIDEN(T, int64_t);                \
    } while (0)
    if (w == size)
        memcpy(ret, x, (size_t)n * w);
    else if (size == 2)
        WIDEN(int16_t, int8_t);
    else if (size == 4)
        FROM(int32_t);
    else if (size == 8)
        FROM(int64_t);
    else
        FROM(sc_i128);
#undef FROM
#undef WIDEN
    return true;
}

/* Lengths and their sum, which is bounded by what a block may hold. */
static uint32_t *get_lengths(struct load *l, uint32_t n, uint64_t *ret_total) {
    uint32_t *lengths = alloc(l, n, sizeof *lengths);
    *ret_total = 0;
    if (!lengths || !get_ints(l, SC_P_I32, n, lengths)) return NULL;
    for (uint32_t i = 0; i < n; i++) *ret_total += lengths[i];
    return *ret_total <= SC_BLOCK_MAX ? lengths : NULL;
}

static bool get_strings(struct load *l, uint32_t n, struct sc_strv *ret) {
    uint64_t total;
    const uint32_t *lengths = get_lengths(l, n, &total);
    const unsigned char *bytes = lengths ? sc_get_bytes(&l->r, (size_t)total) : NULL;
    char *copy = bytes && !l->borrows ? alloc(l, (size_t)total, 1) : NULL;
    const char *heap = l->borrows ? (const char *)bytes : copy;
    if (!heap) return false;
    if (copy) memcpy(copy, bytes, (size_t)total);
    const char *end = heap + total;
    for (uint32_t i = 0; i < n; heap += lengths[i++]) sc_strv_store(&ret[i], heap, lengths[i], end);
    return true;
}

static bool get_vec(struct load *l, const struct sc_type *t, uint32_t n, struct sc_vec *v);

static bool get_children(struct load *l, struct sc_vec *v, uint32_t n) {
    v->n_child = v->type->n_fields;
    v->child = alloc(l, v->n_child, sizeof *v->child);
    if (!v->child) return false;
    for (uint32_t i = 0; i < v->n_child; i++)
        if (!get_vec(l, v->type->fields[i].type, n, &v->child[i])) return false;
    return true;
}

static bool get_lists(struct load *l, struct sc_vec *v, uint32_t n) {
    uint64_t total;
    const uint32_t *lengths = get_lengths(l, n, &total);
    struct sc_listv *x = v->data;
    if (!lengths) return false;
    for (uint32_t i = 0, off = 0; i < n; off += lengths[i++]) x[i] = (struct sc_listv){off, lengths[i]};
    v->child_rows = (uint32_t)total;
    return get_children(l, v, v->child_rows);
}

static bool get_values(struct load *l, struct sc_vec *v, uint32_t n) {
    size_t size = sc_phys_size((enum sc_phys)v->phys);
    if (v->phys == SC_P_STRUCT) return get_children(l, v, n);
    if (n > sc_get_left(&l->r)) return false; /* every value takes a byte at least: what follows may size memory */
    if (l->borrows && (v->phys == SC_P_F64 || v->phys == SC_P_F32) && (uintptr_t)l->r.p % size == 0) {
        v->data = (void *)(uintptr_t)sc_get_bytes(&l->r, n * size);
        return v->data != NULL;
    }
    v->data = alloc(l, n, size);
    if (!v->data) return false;
    if (is_int(v->phys)) return get_ints(l, (enum sc_phys)v->phys, n, v->data);
    if (v->phys == SC_P_STR) return get_strings(l, n, v->data);
    if (v->phys == SC_P_LIST) return get_lists(l, v, n);
    const unsigned char *x = sc_get_bytes(&l->r, n * size);
    if (x) memcpy(v->data, x, n * size);
    return x != NULL;
}

/* The entries as the column's values: a dictionary of its own would have to outlive the arena. */
static bool get_dict(struct load *l, struct sc_vec *v, uint32_t n) {
    uint32_t entries = sc_get_u32(&l->r);
    size_t size = sc_phys_size((enum sc_phys)v->phys);
    if (!size || v->phys == SC_P_LIST || !get_values(l, v, entries) || n > sc_get_left(&l->r)) return false;
    const char *from = v->data;
    uint32_t *codes = alloc(l, n, sizeof *codes);
    char *to = v->data = alloc(l, n, size);
    if (!codes || !to || !get_ints(l, SC_P_I32, n, codes)) return false;
    for (uint32_t i = 0; i < n; i++) {
        if (codes[i] >= entries) return false;
        if (size == sizeof(struct sc_strv)) /* a constant size saves a call for each row */
            memcpy(to + i * size, from + codes[i] * size, sizeof(struct sc_strv));
        else
            memcpy(to + i * size, from + codes[i] * size, size);
    }
    return true;
}

static bool phys_ok(const struct sc_type *t, unsigned phys) {
    unsigned usual = sc_phys_of(t);
    return phys == usual || (phys > SC_P_BOOL && is_int(phys) && usual > SC_P_BOOL && is_int(usual));
}

static bool bools_ok(const struct sc_vec *v, uint32_t n) {
    const uint8_t *x = v->data;
    uint8_t all = 0;
    for (uint32_t i = 0; i < n; i++) all |= x[i];
    return all <= 1;
}

static bool get_vec(struct load *l, const struct sc_type *t, uint32_t n, struct sc_vec *v) {
    unsigned shape = sc_get_u8(&l->r), phys = sc_get_u8(&l->r);
    *v = (struct sc_vec){.type = t, .phys = (uint8_t)phys, .form = shape & ONE ? SC_CONST : SC_FLAT};
    if (l->r.failed || shape > NULLS) return false;
    if (shape & NULLS) {
        v->phys = SC_P_NONE;
        return true;
    }
    if (!phys_ok(t, phys)) return false;
    if (shape & ONE) n = 1;
    if (shape & VALID) {
        const unsigned char *bits = sc_get_bytes(&l->r, ((size_t)n + 7) / 8);
        v->valid = bits ? alloc(l, SC_BITS_WORDS(n), 8) : NULL;
        if (!v->valid) return false;
        memset(v->valid, 0, SC_BITS_WORDS(n) * 8);
        memcpy(v->valid, bits, ((size_t)n + 7) / 8);
    }
    if (!(shape & DICT ? get_dict(l, v, n) : get_values(l, v, n))) return false;
    return phys != SC_P_BOOL || bools_ok(v, n);
}

static const char *get_batch(struct sc_arena *a, const struct sc_schema *schema, const void *body, size_t n, uint32_t rows, struct sc_batch *ret,
                             bool *ret_memory, bool borrows) {
    struct load l = {.a = a, .r = sc_reader(body, n), .borrows = borrows};
    *ret = (struct sc_batch){.rows = rows, .n_cols = schema->n, .cols = alloc(&l, schema->n, sizeof(struct sc_vec))};
    for (uint32_t i = 0; !l.memory && i < schema->n; i++)
        if (!get_vec(&l, schema->fields[i].type, rows, &ret->cols[i])) {
            *ret_memory = l.memory;
            return "the layout of a column does not match its type";
        }
    *ret_memory = l.memory;
    return sc_get_left(&l.r) ? "there are trailing bytes after the last column" : NULL;
}

/* Why the block cannot be read, or NULL. `raw` is freed by the caller. */
static const char *read_block(struct sc_arena *a, const struct sc_schema *schema, const void *p, size_t n, struct sc_batch *ret, bool *ret_memory,
                              char **raw, bool is_view) {
    if (sc_block_size(p, n) != n) return "the block is incomplete";
    struct sc_reader r = sc_reader((const char *)p + 8, SC_BLOCK_HEADER - 8);
    uint32_t raw_n = sc_get_u32(&r), codec = sc_get_u8(&r);
    sc_get_u8(&r);
    uint32_t cols = sc_get_u8(&r);
    cols |= (uint32_t)sc_get_u8(&r) << 8;
    uint32_t rows = sc_get_u32(&r);
    sc_get_u32(&r);
    if (!is_view && sc_get_u64(&r) != sc_block_checksum(p, n)) return "the checksum does not match";
    if (cols != schema->n || rows > SC_BATCH_ROWS_MAX || raw_n > SC_BLOCK_MAX) return "the block header does not match the plan";
    const char *body = (const char *)p + SC_BLOCK_HEADER;
    size_t body_n = n - SC_BLOCK_HEADER;
    if (codec == SC_CODEC_NONE) return raw_n == body_n ? get_batch(a, schema, body, body_n, rows, ret, ret_memory, is_view) : "the lengths in the block header are inconsistent";
    *raw = malloc(SC_MAX((size_t)raw_n, 1));
    if (!*raw) {
        *ret_memory = true;
        return "";
    }
    bool ok = codec == SC_CODEC_LZ4    ? LZ4_decompress_safe(body, *raw, (int)body_n, (int)raw_n) == (int)raw_n
              : codec == SC_CODEC_ZSTD ? ZSTD_decompress(*raw, raw_n, body, body_n) == raw_n
                                       : false;
    return ok ? get_batch(a, schema, *raw, raw_n, rows, ret, ret_memory, false) : "it cannot be decompressed";
}

static struct sc_error *load_block(struct sc_arena *a, const struct sc_schema *schema, const void *p, size_t n,
                                   const char *where, bool is_view, struct sc_batch *ret) {
    bool memory = false;
    char *raw = NULL;
    const char *why = read_block(a, schema, p, n, ret, &memory, &raw, is_view);
    free(raw);
    if (memory) return sc_error_no_memory();
    return why ? SC_ERR(FILE_CORRUPT, {"path", where}, {"offset", "0"}, {"reason", why}) : NULL;
}

struct sc_error *sc_block_read(struct sc_arena *a, const struct sc_schema *schema, const void *p, size_t n,
                               const char *where, struct sc_batch *ret) {
    return load_block(a, schema, p, n, where, false, ret);
}

struct sc_error *sc_block_view(struct sc_arena *a, const struct sc_schema *schema, const void *p, size_t n,
                               const char *where, struct sc_batch *ret) {
    return load_block(a, schema, p, n, where, true, ret);
}
