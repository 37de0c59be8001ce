#include "encodings.h"

#include "bits.h"

#define MAX_EXPANDED ((size_t)1 << 28) /* bytes that a page of shared prefixes may grow to */

static void put_int(unsigned char *to, uint32_t i, uint32_t width, uint64_t v) {
    if (width == 4) __builtin_memcpy(to + (size_t)i * 4, &(uint32_t){(uint32_t)v}, 4);
    else __builtin_memcpy(to + (size_t)i * 8, &v, 8);
}

/* DELTA_BINARY_PACKED:
 *
 *     head   = values a block (multiple of 128), miniblocks a block, values in all: varints; first value: zigzag
 *     block* = least difference: zigzag; a bit width for each miniblock: bytes; miniblocks
 *
 * A miniblock has its differences to the block's least one, bit-packed; those that no value needs are left out. Sums wrap.
 * Leaves r behind the last miniblock. At most `most` integers of `width` bytes go to `to`. */
static bool delta_ints(struct sc_reader *r, uint32_t width, uint32_t most, unsigned char *to, uint32_t *ret_n) {
    uint64_t block = sc_get_varint(r), minis = sc_get_varint(r), total = sc_get_varint(r);
    uint64_t v = (uint64_t)sc_get_svarint(r);
    if (r->failed || !block || block % 128 || !minis || block % minis || block / minis % 32 || block > (1u << 20) || total > most) return false;
    uint32_t per_mini = (uint32_t)(block / minis), n = (uint32_t)total, i = 0;
    *ret_n = n;
    if (n) put_int(to, i++, width, v);
    while (i < n) {
        uint64_t least = (uint64_t)sc_get_svarint(r);
        const unsigned char *widths = sc_get_bytes(r, (size_t)minis);
        if (!widths) return false;
        for (uint64_t m = 0; m < minis && i < n; m++) {
            uint32_t w = widths[m], k = SC_MIN(per_mini, n - i);
            if (w > 64) return false;
            /* a last miniblock may lack the bytes that no value needs */
            size_t bytes = (size_t)per_mini * w / 8, needed = ((size_t)k * w + 7) / 8;
            const unsigned char *p = sc_get_bytes(r, i + k == n ? SC_MAX(needed, SC_MIN(bytes, sc_get_left(r))) : bytes);
            if (!p) return false;
            for (uint32_t j = 0; j < k; j++) {
                v += least + (w ? sc_bits_load(p, (uint64_t)j * w, w) : 0);
                put_int(to, i++, width, v);
            }
        }
    }
    return true;
}

/* Lengths as DELTA_BINARY_PACKED, in memory that the caller frees. */
static int32_t *delta_lengths(struct sc_reader *r, uint32_t most, uint32_t *n, enum sc_pq_rewritten *why) {
    int32_t *v = malloc(((size_t)most + 1) * 4);
    *why = v ? SC_PQ_DAMAGED : SC_PQ_NO_MEMORY;
    bool ok = v && delta_ints(r, 4, most, (unsigned char *)v, n);
    for (uint32_t i = 0; ok && i < *n; i++) ok = v[i] >= 0;
    if (ok) return v;
    free(v);
    return NULL;
}

/* DELTA_LENGTH_BYTE_ARRAY: all lengths, then all bytes. DELTA_BYTE_ARRAY: before those, how many bytes each value shares with
 * the start of the one before. */
static enum sc_pq_rewritten strings(struct sc_reader *r, bool prefixes, uint32_t width, uint32_t most, struct sc_pq_buf *to, size_t *ret_n) {
    enum sc_pq_rewritten why;
    uint32_t n = 0, n_shared = 0;
    int32_t *shared = prefixes ? delta_lengths(r, most, &n_shared, &why) : NULL;
    if (prefixes && !shared) return why;
    int32_t *len = delta_lengths(r, most, &n, &why);
    size_t size = 0, before = 0, own = 0;
    bool ok = len && (!prefixes || n == n_shared);
    for (uint32_t i = 0; ok && i < n; i++) {
        size_t all = (size_t)len[i] + (size_t)(shared ? shared[i] : 0);
        own += (size_t)len[i];
        size += all + (width ? 0 : 4);
        ok = size <= MAX_EXPANDED && all <= INT32_MAX && (!shared || (size_t)shared[i] <= before) && (!width || all == width);
        before = all;
    }
    if (ok && own > sc_get_left(r)) ok = false;
    if (ok && !sc_pq_buf_reserve(to, size)) why = SC_PQ_NO_MEMORY, ok = false;
    unsigned char *out = to->p, *last = to->p;
    for (uint32_t i = 0; ok && i < n; i++) {
        uint32_t k = shared ? (uint32_t)shared[i] : 0, all = k + (uint32_t)len[i];
        if (!width) {
            __builtin_memcpy(out, &all, 4);
            out += 4;
        }
        if (k) __builtin_memmove(out, last, k);
        const unsigned char *from = sc_get_bytes(r, (size_t)len[i]);
        if (len[i]) __builtin_memcpy(out + k, from, (size_t)len[i]);
        last = out;
        out += all;
    }
    free(shared);
    free(len);
    *ret_n = size;
    return ok ? SC_PQ_REWRITTEN : why;
}

/* BYTE_STREAM_SPLIT: the first bytes of all values, then the second ones, and so on. */
static enum sc_pq_rewritten join_streams(const unsigned char *from, size_t n, uint32_t width, struct sc_pq_buf *to, size_t *ret_n) {
    if (!width || n % width) return SC_PQ_DAMAGED;
    if (!sc_pq_buf_reserve(to, n)) return SC_PQ_NO_MEMORY;
    size_t count = n / width;
    for (uint32_t b = 0; b < width; b++)
        for (size_t i = 0; i < count; i++) to->p[i * width + b] = from[b * count + i];
    *ret_n = n;
    return SC_PQ_REWRITTEN;
}

enum sc_pq_rewritten sc_pq_rewrite(enum sc_pq_encoding e, const unsigned char *from, size_t n, uint32_t width, bool ints, uint32_t most,
                                   struct sc_pq_buf *to, size_t *ret_n) {
    struct sc_reader r = sc_reader(from, n);
    uint32_t count = 0;
    switch (e) {
    case SC_PQ_DELTA_BINARY:
        if (!ints) return SC_PQ_NO_SUCH;
        if (!sc_pq_buf_reserve(to, (size_t)most * width)) return SC_PQ_NO_MEMORY;
        if (!delta_ints(&r, width, most, to->p, &count)) return SC_PQ_DAMAGED;
        *ret_n = (size_t)count * width;
        return SC_PQ_REWRITTEN;
    case SC_PQ_DELTA_LENGTH: return width ? SC_PQ_NO_SUCH : strings(&r, false, 0, most, to, ret_n);
    case SC_PQ_DELTA_BYTES: return ints ? SC_PQ_NO_SUCH : strings(&r, true, width, most, to, ret_n);
    case SC_PQ_SPLIT: return join_streams(from, n, width, to, ret_n);
    default: return SC_PQ_NO_SUCH;
    }
}
