#include "pack.h"

#define MIN_RUN 8u       /* a packed group: fewer equal values are packed with their neighbours */
#define BLOCK 128u       /* values of a block of differences */
#define MINI 32u

/* n (a multiple of 8 but for the last group, which is filled up with zeros) values, least significant bit first. */
static void put_packed(struct sc_buf *b, const uint32_t *v, uint32_t n, unsigned width) {
    uint32_t groups = (n + 7) / 8;
    sc_put_varint(b, (uint64_t)groups << 1 | 1);
    size_t bytes = (size_t)groups * width;
    unsigned char *to = sc_buf_reserve(b, bytes + 8); /* whole words are stored */
    if (!to) return;
    uint64_t word = 0;
    unsigned have = 0;
    size_t at = 0;
    for (uint32_t i = 0; i < groups * 8; i++) {
        uint64_t x = i < n ? v[i] : 0;
        word |= x << have;
        have += width;
        if (have >= 32) {
            uint32_t low = (uint32_t)word;
            memcpy(to + at, &low, 4);
            at += 4;
            word >>= 32;
            have -= 32;
        }
    }
    memcpy(to + at, &word, 8);
    b->n += bytes;
}

static void put_run(struct sc_buf *b, uint32_t value, uint32_t n, unsigned width) {
    sc_put_varint(b, (uint64_t)n << 1);
    unsigned char x[4] = {(unsigned char)value, (unsigned char)(value >> 8), (unsigned char)(value >> 16), (unsigned char)(value >> 24)};
    sc_put_bytes(b, x, (width + 7) / 8);
}

void sc_pq_put_runs(struct sc_buf *b, const uint32_t *v, uint32_t n, unsigned width) {
    uint32_t from = 0, i = 0; /* [from, i) waits to be packed */
    while (n - i >= MIN_RUN) { /* packed groups are whole, so a run begins only where a group would */
        uint32_t stop = i + MIN_RUN, differ = 0;
        for (size_t k = 0; k < MIN_RUN; k++) differ |= v[i + k] ^ v[i];
        if (differ) {
            i = stop;
            continue;
        }
        while (stop < n && v[stop] == v[i]) stop++;
        if (i > from) put_packed(b, v + from, i - from, width);
        put_run(b, v[i], stop - i, width);
        from = i = stop;
    }
    if (n > from) put_packed(b, v + from, n - from, width);
}

void sc_pq_put_levels(struct sc_buf *b, const uint8_t *v, uint32_t n, unsigned width) {
    if (!n || memcmp(v, v + 1, n - 1) == 0) { /* the usual page: nothing is null */
        if (n) put_run(b, v[0], n, width);
        return;
    }
    uint32_t *wide = malloc((size_t)n * sizeof *wide);
    b->failed |= !wide;
    for (uint32_t i = 0; wide && i < n; i++) wide[i] = v[i];
    if (wide) sc_pq_put_runs(b, wide, n, width);
    free(wide);
}

static uint64_t int_at(const unsigned char *p, uint32_t i, uint32_t width) {
    int32_t x;
    uint64_t y;
    if (width == 4) {
        memcpy(&x, p + (size_t)i * 4, 4);
        return (uint64_t)(int64_t)x;
    }
    memcpy(&y, p + (size_t)i * 8, 8);
    return y;
}

/* One miniblock: differences to the block's least one, the missing ones zero. */
static void put_mini(struct sc_buf *b, const uint64_t *d, uint32_t n, unsigned width) {
    unsigned char *to = sc_buf_reserve(b, MINI / 8 * width);
    if (!to) return;
    unsigned __int128 word = 0;
    unsigned have = 0;
    size_t at = 0;
    for (uint32_t i = 0; i < MINI; i++) {
        word |= (unsigned __int128)(i < n ? d[i] : 0) << have;
        for (have += width; have >= 8; have -= 8, word >>= 8) to[at++] = (unsigned char)word;
    }
    b->n += MINI / 8 * width;
}

void sc_pq_put_delta_ints(struct sc_buf *b, const void *plain, uint32_t n, uint32_t width) {
    const unsigned char *p = plain;
    uint64_t mask = width == 4 ? UINT32_MAX : UINT64_MAX; /* sums wrap in the type's width */
    sc_put_varint(b, BLOCK);
    sc_put_varint(b, BLOCK / MINI);
    sc_put_varint(b, n);
    sc_put_svarint(b, n ? (int64_t)int_at(p, 0, width) : 0);
    for (uint32_t i = 1; i < n; i += BLOCK) {
        uint32_t k = SC_MIN(n - i, BLOCK);
        uint64_t d[BLOCK];
        int64_t least = INT64_MAX;
        uint8_t widths[BLOCK / MINI] = {0};
        for (uint32_t j = 0; j < k; j++) {
            d[j] = int_at(p, i + j, width) - int_at(p, i + j - 1, width);
            if (width == 4) d[j] = (uint64_t)(int64_t)(int32_t)d[j];
            if ((int64_t)d[j] < least) least = (int64_t)d[j];
        }
        for (uint32_t j = 0; j < k; j++) {
            d[j] = (d[j] - (uint64_t)least) & mask;
            unsigned bits = d[j] ? 64u - (unsigned)__builtin_clzll(d[j]) : 0;
            widths[j / MINI] = (uint8_t)SC_MAX(widths[j / MINI], bits);
        }
        sc_put_svarint(b, least);
        sc_put_bytes(b, widths, sizeof widths);
        for (uint32_t m = 0; m < BLOCK / MINI && m * MINI < k; m++) put_mini(b, d + m * MINI, SC_MIN(k - m * MINI, MINI), widths[m]);
    }
}

void sc_pq_put_delta_bytes(struct sc_buf *b, const unsigned char *plain, uint32_t n, uint32_t width) {
    uint32_t *shared = malloc(((size_t)n + 1) * 8), *own = shared ? shared + n : NULL, before_n = 0;
    const unsigned char *p = plain, *before = plain;
    struct sc_buf rest = {0};
    for (uint32_t i = 0; shared && i < n; i++) {
        uint32_t len = width, k = 0;
        if (!width) {
            memcpy(&len, p, 4);
            p += 4;
        }
        while (k < len && k < before_n && p[k] == before[k]) k++;
        shared[i] = k;
        own[i] = len - k;
        sc_put_bytes(&rest, p + k, len - k);
        before = p;
        before_n = len;
        p += len;
    }
    if (shared) {
        sc_pq_put_delta_ints(b, shared, n, 4);
        sc_pq_put_delta_ints(b, own, n, 4);
        sc_put_bytes(b, rest.p, rest.n);
    }
    b->failed |= !shared || rest.failed;
    sc_buf_free(&rest);
    free(shared);
}
