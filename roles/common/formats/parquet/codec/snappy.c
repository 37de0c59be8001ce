/*     block   = length of the plain bytes (varint), elements
 *     element = tag, whose low two bits are its kind, and
 *         0  literal: the tag's upper 6 bits are its length - 1; from 60 on, 1 to 4 bytes with that follow; then the bytes
 *         1  copy: length - 4 in 3 bits, 3 high bits of the offset, 1 byte with its low ones
 *         2  copy: length - 1 in 6 bits, offset in 2 bytes
 *         3  copy: length - 1 in 6 bits, offset in 4 bytes
 *
 * Three things bound the speed. The next tag's place hangs on this tag: the way from one to the next is kept to a load and two
 * additions. Lengths and kinds are hard to predict: copies of kinds 1 and 2 go one way, by a table, and everything up to 16 bytes is
 * moved at once. And a load that spans several recent stores waits for them.
 *
 * Columns of 8-byte numbers have a way of their own. There a value is a literal with its 1 to 4 low bytes and a copy of the others from an
 * earlier value, so that it can be put together in a register: one load that meets one store. */
#include "snappy.h"

#include <string.h>

/* Room that the fast loop leaves at both ends: more than an element reads or writes, with what it moves too much.
 * Looking ahead reads up to 52 bytes of the slack behind the input. */
#define IN_MARGIN 128
#define OUT_MARGIN 192
#define AHEAD_MAX 144 /* bytes of sixteen pairs, valid or not */

struct copy {
    uint32_t mask; /* of the offset bytes behind the tag */
    uint16_t high; /* offset bits that the tag has */
    uint8_t len;
};

#define COPY(t)                                                                            \
    {((t) & 3) == 1 ? 0xff : ((t) & 3) == 2 ? 0xffff : 0xffffffff, ((t) & 3) == 1 ? ((t) & 0xe0) << 3 : 0, \
     ((t) & 3) == 1 ? 4 + ((t) >> 2 & 7) : ((t) >> 2) + 1}
#define EACH4(M, t) M(t), M((t) + 1), M((t) + 2), M((t) + 3)
#define EACH16(M, t) EACH4(M, t), EACH4(M, (t) + 4), EACH4(M, (t) + 8), EACH4(M, (t) + 12)
#define EACH64(M, t) EACH16(M, t), EACH16(M, (t) + 16), EACH16(M, (t) + 32), EACH16(M, (t) + 48)
#define EACH_TAG(M) EACH64(M, 0), EACH64(M, 64), EACH64(M, 128), EACH64(M, 192)
static const struct copy copies[256] = {EACH_TAG(COPY)};

struct state {
    const unsigned char *ip, *in_end;
    unsigned char *op, *out, *out_end;
    const unsigned char *sized; /* see find_sizes */
    size_t n_sized;
    unsigned char sizes[2048];
};

typedef void eights_fn(struct state *s, const unsigned char *in_stop, const unsigned char *out_stop);
typedef bool elements_fn(struct state *s, const unsigned char *in_stop, const unsigned char *out_stop);
static elements_fn run_any;

static inline uint64_t load(const unsigned char *p) {
    uint64_t w;
    memcpy(&w, p, 8);
    return w;
}

static inline void move16(unsigned char *to, const unsigned char *from) {
    unsigned char x[16];
    memcpy(x, from, 16);
    memcpy(to, x, 16);
}

/* Up to 64 bytes; moves 16 or 64. */
static inline void move(unsigned char *to, const unsigned char *from, size_t n) {
    move16(to, from);
    if (SC_LIKELY(n <= 16)) return;
    move16(to + 16, from + 16);
    move16(to + 32, from + 32);
    move16(to + 48, from + 48);
}

/* Any element, with every check. */
static bool step(struct state *s) {
    uint64_t w = load(s->ip);
    size_t kind = w & 3, len = ((w & 0xff) >> 2) + 1;
    if (kind == 0) {
        const unsigned char *from = s->ip + 1;
        if (len > 60) {
            size_t bytes = len - 60;
            len = (size_t)(w >> 8 & (((uint64_t)1 << (8 * bytes)) - 1)) + 1;
            from += bytes;
        }
        if (from > s->in_end || len > (size_t)(s->in_end - from) || len > (size_t)(s->out_end - s->op)) return false;
        memcpy(s->op, from, len);
        s->ip = from + len;
        s->op += len;
        return true;
    }
    const struct copy *c = &copies[w & 0xff];
    size_t off = (w >> 8 & c->mask) + c->high;
    len = c->len;
    s->ip += kind + 1 + (kind == 3);
    if (s->ip > s->in_end || !off || off > (size_t)(s->op - s->out) || len > (size_t)(s->out_end - s->op)) return false;
    const unsigned char *from = s->op - off; /* may reach into what it writes: a pattern that repeats */
    if (off >= 8)
        for (size_t i = 0; i < len; i += 8) memcpy(s->op + i, &(uint64_t){load(from + i)}, 8);
    else
        for (size_t i = 0; i < len; i++) s->op[i] = from[i];
    s->op += len;
    return true;
}

/* Puts 8-byte values together as long as such follow, from s->ip on. */
static void eights(struct state *s, const unsigned char *in_stop, const unsigned char *out_stop) {
    const unsigned char *ip = s->ip;
    unsigned char *op = s->op;
    while (ip < in_stop && op < out_stop) {
        uint64_t w = load(ip), t = w >> ((2 * w + 16) & 63); /* t: from the copy's tag on */
        const struct copy *c = &copies[t & 0xff];
        size_t low = w >> 2 & 3, off = (t >> 8 & c->mask) + c->high; /* low: bytes of the literal, less 1 */
        if (SC_UNLIKELY((w & 0xf3) | ((t - 1) & 2) | (low + c->len - 7)) || off < 8 || off > (size_t)(op - s->out)) break;
        uint64_t keep = ~(uint64_t)0xff << (8 * low), v = (load(op - off) & keep) | (w >> 8 & ~keep);
        memcpy(op, &v, 8);
        op += 8;
        ip += 3 + low + (t & 3);
    }
    s->ip = ip;
    s->op = op;
}

#if defined(__x86_64__)
#include <immintrin.h>

#define WIDE __attribute__((target("avx512f,avx512bw,avx512vl,avx512vbmi")))

/* Eight pairs of elements. Value i is (the 8 bytes at from[i] & keep[i]) | low[i], counted from the first value's place. */
struct eight {
    _Alignas(64) int64_t from[8];
    _Alignas(64) uint64_t keep[8], low[8];
    _Alignas(64) uint64_t at[8]; /* with n < 8; the lowest byte: where the pair begins */
    unsigned n;    /* how many of them are such pairs */
    unsigned size; /* bytes of all eight */
};

/* Where a pair begins hangs on the tags of the one before. So this is found for every place in 64 bytes at once, and the eight are reached
 * by permuting what was found: the next one's place, the second's, the fourth's. `have`: bytes before each value. */
WIDE static inline __attribute__((always_inline)) void find_eight(const unsigned char *ip, __m512i have, struct eight *ret) {
    const __m512i places = _mm512_set_epi64(0x3f3e3d3c3b3a3938, 0x3736353433323130, 0x2f2e2d2c2b2a2928, 0x2726252423222120, 0x1f1e1d1c1b1a1918,
                                            0x1716151413121110, 0x0f0e0d0c0b0a0908, 0x0706050403020100);
    const __m512i in_lane = _mm512_set1_epi64(0x0706050403020100), ones = _mm512_set1_epi64(-1), three = _mm512_set1_epi8(3);
    __m512i b = _mm512_loadu_si512(ip);
    __m512i tag = _mm512_add_epi8(_mm512_add_epi8(places, _mm512_set1_epi8(2)), _mm512_and_si512(_mm512_srli_epi16(b, 2), three)); /* the copy's */
    __m512i kind = _mm512_and_si512(_mm512_permutexvar_epi8(tag, b), three);
    __m512i next = _mm512_add_epi8(_mm512_add_epi8(tag, _mm512_set1_epi8(1)), kind), next2 = _mm512_permutexvar_epi8(next, next);
    __m512i next4 = _mm512_permutexvar_epi8(next2, next2), next8 = _mm512_permutexvar_epi8(next4, next4);
    /* A lane for each: its bytes. */
    __m512i at = _mm512_maskz_permutexvar_epi8(0xff00ff00ff00ff00, _mm512_setzero_si512(), next);
    at = _mm512_mask_permutexvar_epi8(at, 0xffff0000ffff0000, at, next2);
    at = _mm512_mask_permutexvar_epi8(at, 0xffffffff00000000, at, next4);
    __m512i w = _mm512_permutexvar_epi8(_mm512_add_epi8(at, in_lane), b);
    __m512i low4 = _mm512_and_si512(w, _mm512_set1_epi64(12)), low8 = _mm512_add_epi64(low4, low4); /* the literal's length - 1, by 4 and by 8 */
    /* The copy must have the rest of the 8 bytes, from 8 or more back. */
    __m512i t = _mm512_srlv_epi64(w, _mm512_add_epi64(low8, _mm512_set1_epi64(16)));
    __mmask8 is1 = _mm512_cmpeq_epi64_mask(_mm512_and_si512(t, _mm512_set1_epi64(0x1f)), _mm512_sub_epi64(_mm512_set1_epi64(13), low4));
    __mmask8 is2 = _mm512_cmpeq_epi64_mask(_mm512_and_si512(t, _mm512_set1_epi64(0xff)), _mm512_sub_epi64(_mm512_set1_epi64(26), low4));
    __m512i off = _mm512_and_si512(_mm512_srli_epi64(t, 8), _mm512_set1_epi64(0xffff));
    __m512i off1 = _mm512_or_si512(_mm512_and_si512(off, _mm512_set1_epi64(0xff)), _mm512_slli_epi64(_mm512_and_si512(t, _mm512_set1_epi64(0xe0)), 3));
    off = _mm512_mask_mov_epi64(off, is1, off1);
    unsigned ok = (unsigned)(is1 | is2) & _mm512_testn_epi64_mask(w, _mm512_set1_epi64(0xf3)) & _mm512_test_epi64_mask(off, _mm512_set1_epi64(-8)) &
                  _mm512_cmplt_epu64_mask(_mm512_add_epi64(off, ones), have);
    __m512i keep = _mm512_sllv_epi64(ones, _mm512_add_epi64(low8, _mm512_set1_epi64(8)));
    _mm512_store_si512(ret->from, _mm512_sub_epi64(_mm512_set_epi64(56, 48, 40, 32, 24, 16, 8, 0), off));
    _mm512_store_si512(ret->keep, keep);
    _mm512_store_si512(ret->low, _mm512_andnot_si512(keep, _mm512_srli_epi64(w, 8)));
    if (SC_UNLIKELY(ok != 0xff)) _mm512_store_si512(ret->at, at);
    ret->n = (unsigned)__builtin_ctz(~ok);
    ret->size = (unsigned)_mm_cvtsi128_si32(_mm512_castsi512_si128(next8)) & 0xff;
}

static inline __attribute__((always_inline)) void put_eight(unsigned char *op, const struct eight *e, unsigned n) {
#pragma GCC unroll 8
    for (unsigned i = 0; i < n; i++) {
        uint64_t v = (load(op + e->from[i]) & e->keep[i]) | e->low[i];
        memcpy(op + (size_t)i * 8, &v, 8);
    }
}

WIDE static void eights_wide(struct state *s, const unsigned char *in_stop, const unsigned char *out_stop) {
    const unsigned char *ip = s->ip;
    unsigned char *op = s->op;
    __m512i have = _mm512_add_epi64(_mm512_set1_epi64(op - s->out), _mm512_set_epi64(56, 48, 40, 32, 24, 16, 8, 0));
    while (ip < in_stop && op < out_stop) {
        struct eight e;
        find_eight(ip, have, &e);
        if (SC_UNLIKELY(e.n < 8)) {
            put_eight(op, &e, e.n);
            ip += e.at[e.n] & 0xff;
            op += (size_t)e.n * 8;
            break;
        }
        put_eight(op, &e, 8);
        ip += e.size;
        op += 64;
        have = _mm512_add_epi64(have, _mm512_set1_epi64(64));
    }
    s->ip = ip;
    s->op = op;
}

#define AVX2 __attribute__((target("avx2")))

AVX2 static inline __m256i load32(const unsigned char *p) { return _mm256_loadu_si256((const __m256i *)(const void *)p); }

/* For each place from `ip` on: the bytes of a pair that begins there. */
AVX2 static void find_sizes(struct state *s, const unsigned char *ip, size_t n) {
    const __m256i three = _mm256_set1_epi8(3);
    for (size_t i = 0; i < n; i += 32) {
        __m256i b = load32(ip + i), odd = _mm256_slli_epi16(b, 5), upper = _mm256_slli_epi16(b, 4);
        __m256i tag = _mm256_blendv_epi8(_mm256_blendv_epi8(load32(ip + i + 2), load32(ip + i + 3), odd),
                                         _mm256_blendv_epi8(load32(ip + i + 4), load32(ip + i + 5), odd), upper);
        __m256i size = _mm256_add_epi8(_mm256_and_si256(_mm256_srli_epi16(b, 2), three), _mm256_and_si256(tag, three));
        _mm256_storeu_si256((__m256i *)(void *)(s->sizes + i), _mm256_add_epi8(size, three));
    }
    s->sized = ip;
    s->n_sized = n;
}

/* The low halves of eight lanes. */
AVX2 static inline __m256i low_halves(__m256i a, __m256i b) {
    return _mm256_permute4x64_epi64(_mm256_castps_si256(_mm256_shuffle_ps(_mm256_castsi256_ps(a), _mm256_castsi256_ps(b), 0x88)), 0xd8);
}

/* Sets keep and low for the four pairs from `first` on, which begin the lanes of w. Returns the lanes from the copies' tags on. */
AVX2 static inline __m256i split_four(__m256i w, unsigned first, struct eight *ret) {
    __m256i low8 = _mm256_slli_epi64(w & _mm256_set1_epi64x(12), 1), keep = _mm256_sllv_epi64(_mm256_set1_epi64x(-256), low8);
    _mm256_store_si256((__m256i *)(void *)(ret->keep + first), keep);
    _mm256_store_si256((__m256i *)(void *)(ret->low + first), _mm256_andnot_si256(keep, _mm256_srli_epi64(w, 8)));
    return _mm256_srlv_epi64(_mm256_srli_epi64(w, 16), low8);
}

/* As find_eight, for the pairs that begin the lanes of w0 and w1. Returns a bit for each that is such a pair. */
AVX2 static inline unsigned check_eight(__m256i w0, __m256i w1, __m256i have, struct eight *ret) {
#define ALL(x) _mm256_set1_epi32(x)
    __m256i t = low_halves(split_four(w0, 0, ret), split_four(w1, 4, ret)), w = low_halves(w0, w1);
    __m256i lit = _mm256_slli_epi32(w & ALL(0xf3), 8) | (w & ALL(12)); /* any other tag makes both sums below too large */
    __m256i is1 = _mm256_cmpeq_epi32(_mm256_add_epi32(t & ALL(0x1f), lit), ALL(13));
    __m256i is2 = _mm256_cmpeq_epi32(_mm256_add_epi32(t & ALL(0xff), lit), ALL(26));
    __m256i off = (_mm256_srli_epi32(t, 8) & (_mm256_srli_epi32(is2, 16) | ALL(0xff))) | (_mm256_slli_epi32(t & ALL(0xe0), 3) & is1);
    __m256i ok = _mm256_andnot_si256(_mm256_cmpgt_epi32(off, have), (is1 | is2) & _mm256_cmpgt_epi32(off, ALL(7)));
    __m256i from = _mm256_sub_epi32(_mm256_set_epi32(56, 48, 40, 32, 24, 16, 8, 0), off);
    _mm256_store_si256((__m256i *)(void *)ret->from, _mm256_cvtepi32_epi64(_mm256_castsi256_si128(from)));
    _mm256_store_si256((__m256i *)(void *)(ret->from + 4), _mm256_cvtepi32_epi64(_mm256_extracti128_si256(from, 1)));
    __asm__("" : "+m"(*ret)); /* loading the lanes is cheaper than extracting them */
    return (unsigned)_mm256_movemask_ps(_mm256_castsi256_ps(ok));
#undef ALL
}

/* The four pairs from *at on, which it passes. */
AVX2 static inline __m256i load_four(const unsigned char *in, const unsigned char *sizes, size_t *at) {
    size_t a = *at, b = a + sizes[a], c = b + sizes[b], d = c + sizes[c];
    *at = d + sizes[d];
    return _mm256_set_epi64x((int64_t)load(in + d), (int64_t)load(in + c), (int64_t)load(in + b), (int64_t)load(in + a));
}

/* With the sizes known, the way from a pair to the next is one load and one addition. */
AVX2 static void eights_avx2(struct state *s, const unsigned char *in_stop, const unsigned char *out_stop) {
    const unsigned char *ip = s->ip;
    unsigned char *op = s->op;
    for (unsigned ok = 0xff; ok == 0xff && ip < in_stop && op < out_stop;) {
        if (!s->sized || (size_t)(ip - s->sized) + AHEAD_MAX >= s->n_sized)
            find_sizes(s, ip, SC_MIN((size_t)(in_stop - ip) + AHEAD_MAX, sizeof s->sizes));
        const unsigned char *in = s->sized, *sizes = s->sizes;
        size_t at = (size_t)(ip - in), stop = s->n_sized - AHEAD_MAX;
        __m256i have = _mm256_add_epi32(_mm256_set1_epi32((int)SC_MIN(op - s->out, (ptrdiff_t)UINT16_MAX)), _mm256_set_epi32(56, 48, 40, 32, 24, 16, 8, 0));
        size_t ahead = at;
        __m256i next0 = load_four(in, sizes, &ahead), next1 = load_four(in, sizes, &ahead);
        while (at < stop && op < out_stop) { /* finds the next eight while it puts these together */
            struct eight e;
            size_t next = ahead;
            __m256i w0 = next0, w1 = next1;
            next0 = load_four(in, sizes, &ahead);
            next1 = load_four(in, sizes, &ahead);
            if (SC_UNLIKELY((ok = check_eight(w0, w1, have, &e)) != 0xff)) {
                unsigned n = (unsigned)__builtin_ctz(~ok);
                put_eight(op, &e, n);
                for (; n; n--, op += 8) at += sizes[at];
                break;
            }
            put_eight(op, &e, 8);
            at = next;
            op += 64;
            have = _mm256_add_epi32(have, _mm256_set1_epi32(64));
        }
        ip = in + at;
    }
    s->ip = ip;
    s->op = op;
}

/* As `copies`, but a literal has no offset, and the rare elements have a length that is too large. */
#define ELEMENT(t)                                                                                    \
    {((t) & 3) == 1 ? 0xff : ((t) & 3) == 2 ? 0xffff : 0, ((t) & 3) == 1 ? ((t) & 0xe0) << 3 : 0,     \
     ((t) & 3) == 1 ? 4 + ((t) >> 2 & 7) : ((t) & 3) == 3 || (((t) & 3) == 0 && (t) >= 240) ? 255 : ((t) >> 2) + 1}
static const struct copy elements[256] = {EACH_TAG(ELEMENT)};

/* As run_any, for strings, where literals and copies come in no pattern. The next tag is loaded for both cases, and conditional moves choose:
 * compilers would make a branch of them. */
AVX2 static bool run_branchless(struct state *s, const unsigned char *in_stop, const unsigned char *out_stop) {
    while (s->ip < in_stop && s->op < out_stop) {
        const unsigned char *ip = s->ip, *out = s->out;
        unsigned char *op = s->op;
        for (size_t tag = *ip; ip < in_stop && op < out_stop;) {
            const struct copy *c = &elements[tag];
            const size_t kind = tag & 3, len = c->len, off = (load(ip + 1) & c->mask) + c->high;
            const unsigned char *next = ip + kind + 1, *behind_literal = ip + (tag >> 2) + 2;
            size_t from = (uintptr_t)op - off, most = off, next_tag = *next;
            __asm__("test %[kind], %[kind]; cmovz %[its_tag], %[tag]; cmovz %[literal], %[from]; cmovz %[behind], %[next]; cmovz %[longest], %[most]"
                    : [tag] "+&r"(next_tag), [from] "+&r"(from), [next] "+&r"(next), [most] "+&r"(most)
                    : [kind] "r"(kind), [its_tag] "r"((size_t)*behind_literal), [literal] "r"(ip + 1), [behind] "r"(behind_literal), [longest] "r"((size_t)64)
                    : "cc");
            if (SC_UNLIKELY(len > most || off > (size_t)(op - out))) break;
            _mm256_storeu_si256((__m256i *)(void *)op, load32((const unsigned char *)from));
            if (SC_UNLIKELY(len > 32)) _mm256_storeu_si256((__m256i *)(void *)(op + 32), load32((const unsigned char *)from + 32));
            op += len;
            ip = next;
            tag = next_tag;
        }
        s->ip = ip;
        s->op = op;
        if (ip < in_stop && op < out_stop && !step(s)) return false;
    }
    return true;
}

static elements_fn *best_elements(void) { return __builtin_cpu_supports("avx2") ? run_branchless : run_any; }

static eights_fn *best_eights(void) {
    return __builtin_cpu_supports("avx512vbmi") ? eights_wide : __builtin_cpu_supports("avx2") ? eights_avx2 : eights;
}
#else
static elements_fn *best_elements(void) { return run_any; }
static eights_fn *best_eights(void) { return eights; }
#endif

/* As long as there is room at both ends. */
static bool run_any(struct state *s, const unsigned char *in_stop, const unsigned char *out_stop) {
    const unsigned char *ip = s->ip;
    unsigned char *op = s->op;
    while (ip < in_stop && op < out_stop) {
        uint64_t w = load(ip);
        if ((w & 3) == 0 && (w & 0xff) < 60 << 2) {
            size_t len = ((w & 0xff) >> 2) + 1;
            const unsigned char *from = ip + 1;
            ip = from + len;
            w = load(ip); /* nearly always a copy: no need to look again */
            move(op, from, len);
            op += len;
        }
        const struct copy *c = &copies[w & 0xff];
        size_t kind = w & 3, len = c->len, off = (w >> 8 & c->mask) + c->high;
        if (SC_LIKELY(kind - 1 <= 1 && off >= len && off <= (size_t)(op - s->out))) {
            ip += kind + 1;
            move(op, op - off, len);
            op += len;
            continue;
        }
        s->ip = ip;
        s->op = op;
        if (!step(s)) return false;
        ip = s->ip;
        op = s->op;
    }
    s->ip = ip;
    s->op = op;
    return true;
}

/* Tries both ways in turn; the general one for longer each time that the other finds nothing. */
static bool run(struct state *s, eights_fn *put_eights, elements_fn *put_strings) {
    const unsigned char *in_stop = s->in_end - IN_MARGIN, *out_stop = s->out_end - OUT_MARGIN;
    for (size_t stretch = 1; s->ip < in_stop && s->op < out_stop;) {
        const unsigned char *begin = s->op;
        put_eights(s, in_stop, out_stop);
        size_t got = (size_t)(s->op - begin);
        stretch = got >= 32 ? 1 : SC_MIN(stretch * 2, (size_t)8192);
        while (s->ip < in_stop && s->op < out_stop) {
            if (!(stretch < 1024 ? run_any : put_strings)(s, in_stop, s->op + SC_MIN(stretch, (size_t)(out_stop - s->op)))) return false;
            if (got < 32 || (s->op - begin) % 8 == 0) break; /* else a value has begun already */
        }
    }
    return true;
}

static bool decode(const unsigned char *from, size_t n, unsigned char *to, size_t plain, eights_fn *put_eights, elements_fn *put_strings) {
    struct state s = {from, from + n, to, to, to + plain};
    uint64_t len = 0;
    for (unsigned shift = 0;; shift += 7) {
        if (s.ip == s.in_end || shift > 28) return false;
        len |= (uint64_t)(*s.ip & 0x7f) << shift;
        if (!(*s.ip++ & 0x80)) break;
    }
    if (len != plain) return false;
    if (n > IN_MARGIN && plain > OUT_MARGIN && !run(&s, put_eights, put_strings)) return false;
    while (s.ip < s.in_end && s.op < s.out_end)
        if (!step(&s)) return false;
    return s.ip == s.in_end && s.op == s.out_end;
}

bool sc_snappy_decode(const unsigned char *from, size_t n, unsigned char *to, size_t plain) { return decode(from, n, to, plain, best_eights(), best_elements()); }
bool sc_snappy_decode_portable(const unsigned char *from, size_t n, unsigned char *to, size_t plain) { return decode(from, n, to, plain, eights, run_any); }
