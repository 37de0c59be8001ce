#include "runs.h"

#include <string.h>

#include "bits.h"

void sc_pq_runs_init(struct sc_pq_runs *r, const unsigned char *p, size_t n, unsigned width, sc_pq_unpack_fn *unpack) {
    *r = (struct sc_pq_runs){.p = p, .end = p + n, .width = (uint8_t)width, .unpack = unpack};
}

bool sc_pq_runs_init_packed(struct sc_pq_runs *r, const unsigned char *p, size_t bytes, unsigned width, uint32_t n, sc_pq_unpack_fn *unpack) {
    *r = (struct sc_pq_runs){.p = p + bytes, .end = p + bytes, .width = (uint8_t)width, .unpack = unpack, .bits = p, .left = n};
    return ((uint64_t)n * width + 7) / 8 <= bytes;
}

/* Reads heads until a run has values. */
static bool next_any_run(struct sc_pq_runs *r) {
    while (!r->left) {
        uint64_t head = 0;
        unsigned shift = 0;
        const unsigned char *p = r->p;
        do {
            if (p == r->end || shift > 28) return false;
            head |= (uint64_t)(*p & 0x7f) << shift;
            shift += 7;
        } while (*p++ & 0x80);
        size_t room = (size_t)(r->end - p);
        if (head & 1) {
            uint64_t n = (head >> 1) * 8, bytes = (head >> 1) * r->width;
            if (n > UINT32_MAX) return false;
            if (bytes > room) { /* some writers leave out the unused end of the last group */
                bytes = room;
                n = (uint64_t)room * 8 / r->width;
                if (!n) return false;
            }
            r->bits = p;
            r->at = 0;
            r->left = (uint32_t)n;
            r->p = p + bytes;
        } else {
            size_t bytes = (r->width + 7u) / 8;
            if (bytes > room) return false;
            r->value = 0;
            for (size_t i = 0; i < bytes; i++) r->value |= (uint32_t)p[i] << (8 * i);
            r->bits = NULL;
            r->left = (uint32_t)(head >> 1);
            r->p = p + bytes;
        }
    }
    return true;
}

/* The same, with a fast path for a head of one byte. */
static inline bool next_run(struct sc_pq_runs *r) {
    const unsigned char *p = r->p;
    if (p == r->end || *p < 2 || *p >= 0x80)
        return next_any_run(r);
    uint32_t count = *p >> 1;
    bool is_packed = *p & 1;
    size_t bytes = is_packed ? (size_t)count * r->width : (r->width + 7u) / 8;
    if (bytes >= (size_t)(r->end - p))
        return next_any_run(r);
    r->value = sc_pq_unpack_one(p + 1, 0, (r->width + 7u) / 8 * 8);
    r->bits = is_packed ? p + 1 : NULL;
    r->at = 0;
    r->left = is_packed ? count * 8 : count;
    r->p = p + 1 + bytes;
    return true;
}

/* Writes n copies, and for speed maybe more, but no more than `capacity`. */
static inline void repeat(uint32_t value, uint32_t n, uint32_t capacity, uint32_t *out) {
    uint32_t i = 0;
    for (; i < n && i + 16 <= capacity; i += 16) {
#pragma GCC unroll 16
        for (uint32_t k = 0; k < 16; k++)
            (out + i)[k] = value;
    }
    for (; i < n; i++)
        out[i] = value;
}

static void advance(struct sc_pq_runs *r, uint32_t n) {
    r->left -= n;
    r->at += n;
}

bool sc_pq_runs_read(struct sc_pq_runs *r, uint32_t n, uint32_t *out, uint32_t *most) {
    uint32_t top = *most;
    while (n) {
        if (!r->left && !next_run(r)) return false;
        uint32_t k = SC_MIN(n, r->left);
        if (r->bits) {
            uint32_t m = r->unpack(r->bits, r->at, r->width, k, out);
            top = SC_MAX(top, m);
        } else {
            repeat(r->value, k, n, out);
            top = SC_MAX(top, r->value);
        }
        advance(r, k);
        out += k;
        n -= k;
    }
    *most = top;
    return true;
}

/* Eight values of `width` bits, which begin a word, as its bytes. */
static inline uint64_t spread_to_bytes(uint64_t x, unsigned width) {
    const uint64_t four = (UINT64_C(1) << 4 * width) - 1, two = ((UINT64_C(1) << 2 * width) - 1) * UINT64_C(0x100000001);
    const uint64_t one = ((UINT64_C(1) << width) - 1) * UINT64_C(0x0001000100010001);
    x = (x & four) | (x >> 4 * width & four) << 32;
    x = (x & two) | (x >> 2 * width & two) << 16;
    return (x & one) | (x >> width & one) << 8;
}

bool sc_pq_runs_bytes(struct sc_pq_runs *r, uint32_t n, uint8_t *out) {
    const unsigned width = r->width;
    for (uint32_t k; n; n -= k, out += k) {
        if (!r->left && !next_run(r)) return false;
        const unsigned char *bits = r->bits;
        k = SC_MIN(n, r->left);
        if (!bits) memset(out, (int)r->value, k);
        for (uint32_t i = 0; bits && i < k; i += 8, bits += width) {
            uint64_t word;
            memcpy(&word, bits, sizeof word);
            word = spread_to_bytes(word, width);
            memcpy(out + i, &word, sizeof word);
        }
        advance(r, k);
    }
    return true;
}

bool sc_pq_runs_pick(struct sc_pq_runs *r, uint32_t n, const uint32_t *pick, uint32_t n_pick, uint32_t *out, uint32_t *scratch, uint32_t *most) {
    uint32_t base = 0, i = 0, top = *most;
    while (base < n) {
        if (!r->left && !next_run(r)) return false;
        uint32_t k = SC_MIN(n - base, r->left), from = i;
        if (base + k == n) i = n_pick;
        else while (i < n_pick && pick[i] < base + k) i++;
        if (!r->bits) {
            for (uint32_t j = from; j < i; j++) out[j] = r->value;
            if (i > from) top = SC_MAX(top, r->value);
        } else if ((i - from) * 8 < k || k <= 16) { /* few: one by one */
            for (uint32_t j = from; j < i; j++) {
                out[j] = sc_pq_unpack_one(r->bits, r->at + pick[j] - base, r->width);
                top = SC_MAX(top, out[j]);
            }
        } else {
            uint32_t m = r->unpack(r->bits, r->at, r->width, k, scratch);
            top = SC_MAX(top, m);
            for (uint32_t j = from; j < i; j++) out[j] = scratch[pick[j] - base];
        }
        advance(r, k);
        base += k;
    }
    *most = top;
    return true;
}

bool sc_pq_runs_skip(struct sc_pq_runs *r, uint32_t n) {
    while (n) {
        if (!r->left && !next_run(r)) return false;
        uint32_t k = SC_MIN(n, r->left);
        advance(r, k);
        n -= k;
    }
    return true;
}

/* Scattered nulls make a run of every few rows. Decodes such runs of width 1 without a branch on their kind, for as
 * long as they fit in a word and end before bit `end`; returns where they do. Bits from there to `end` are undefined. */
static uint32_t short_runs_bits(struct sc_pq_runs *r, unsigned char *to, uint32_t at, uint32_t end) {
    const unsigned char *p = r->p;
    uint64_t pending = to[at / 8]; /* its low bits come before `at` */
    while (at + 64 <= end && r->end - p > 8) {
        uint64_t packed = 0 - (uint64_t)(*p & 1);
        uint32_t count = *p >> 1;
        uint32_t n = count << (packed & 3);
        uint64_t bits;
        if (n > 56)
            break;
        __builtin_memcpy(&bits, p + 1, sizeof bits);
        bits = (bits & packed) | ((0 - (bits & 1)) & ~packed);
        pending = (pending & ((1u << at % 8) - 1)) | bits << at % 8;
        __builtin_memcpy(to + at / 8, &pending, sizeof pending);
        pending >>= (at % 8 + n) & ~7u;
        at += n;
        p += 2 + ((count - UINT64_C(1)) & packed);
    }
    r->p = p;
    return at;
}

bool sc_pq_runs_bits(struct sc_pq_runs *r, uint32_t n, uint64_t *to, uint32_t at, uint32_t *ones) {
    uint32_t end = at + n;
    for (uint32_t next = at; next < end;) {
        if (!r->left) next = short_runs_bits(r, (unsigned char *)to, next, end);
        if (!r->left && !next_run(r)) return false;
        uint32_t k = SC_MIN(end - next, r->left);
        if (r->bits)
            sc_bits_copy(to, next, r->bits, r->at, k);
        else
            sc_bits_fill(to, next, k, r->value & 1);
        advance(r, k);
        next += k;
    }
    *ones = sc_bits_count_range(to, at, end);
    return true;
}

bool sc_pq_runs_all(struct sc_pq_runs *r, uint32_t n, uint32_t value) {
    return (r->left || next_run(r)) && !r->bits && r->left >= n && r->value == value;
}
