/* A sequence copies some literals, and then a match from `offset` bytes back. The stream is read from its end: the bits
 * of the offset, of the match's length and of the literals' length, and then those of the three next states. */
#include "zstd_sequences.h"

/* Short sequences between two checks of the room that is left. */
#define STRETCH 512u
/* Offset codes up to this name a recent offset. */
#define RECENT 3u

struct stream {
    const unsigned char *p;
    size_t bits; /* unread */
    uint32_t states[SC_FSE_FIELDS];
};

static inline bool take(struct stream *s, size_t n, uint32_t base, uint32_t *ret) {
    if (n > s->bits)
        return false;
    s->bits -= n;
    *ret = base + sc_fse_bits(s->p, s->bits, n);
    return true;
}

/* The recent offsets are the three before `next`; afterwards, the three up to it. */
static inline uint32_t next_offset(uint32_t *next, uint32_t code, size_t literals) {
    if (SC_LIKELY(code > RECENT))
        return *next = code - RECENT;
    const uint32_t which = code + !literals, a = next[-1], b = next[-2], c = next[-3];
    next[-2] = which <= 2 ? c : b;
    next[-1] = which == 1 ? b : a;
    return *next = which == 1 ? a : which == 2 ? b : which == 3 ? c : a - 1;
}

/* A match that may reach into itself. */
static void repeat(unsigned char *to, size_t offset, size_t n) {
    const unsigned char *from = to - offset;
    for (; n > offset; to += offset, n -= offset, offset *= 2)
        memcpy(to, from, offset);
    memcpy(to, from, n);
}

/* Any sequence, with every check. */
static inline __attribute__((always_inline)) bool run_one(struct sc_zstd_frame *f, struct stream *s, bool last) {
    const struct sc_fse_table *tl = &f->tables[SC_FSE_LITERALS], *to = &f->tables[SC_FSE_OFFSET],
                              *tm = &f->tables[SC_FSE_MATCH];
    const uint32_t l = s->states[SC_FSE_LITERALS], o = s->states[SC_FSE_OFFSET], m = s->states[SC_FSE_MATCH];
    uint32_t code, match, literals, offsets[RECENT + 1];
    if (!take(s, to->value_bits[o], to->value[o], &code) || !take(s, tm->value_bits[m], tm->value[m], &match) ||
        !take(s, tl->value_bits[l], tl->value[l], &literals))
        return false;
    memcpy(offsets, f->recent, sizeof f->recent);
    const size_t offset = next_offset(offsets + RECENT, code, literals);
    memcpy(f->recent, offsets + 1, sizeof f->recent);
    if (literals > (size_t)(f->literals_end - f->literal) || match > (size_t)(f->literal - f->at) ||
        offset - 1 >= (size_t)(f->at - f->begin) + literals)
        return false;
    memmove(f->at, f->literal, literals);
    repeat(f->at + literals, offset, match);
    f->literal += literals;
    f->at += literals + match;
    return last || (take(s, tl->next_bits[l], tl->next[l], &s->states[SC_FSE_LITERALS]) &&
                    take(s, tm->next_bits[m], tm->next[m], &s->states[SC_FSE_MATCH]) &&
                    take(s, to->next_bits[o], to->next[o], &s->states[SC_FSE_OFFSET]));
}

static inline void move_short(unsigned char *to, const unsigned char *from) {
    unsigned char x[SC_FSE_SHORT_BYTES];
    memcpy(x, from, sizeof x);
    memcpy(to, x, sizeof x);
}

#ifdef __x86_64__
#include <immintrin.h>
#define WITH_BMI2 __attribute__((target("bmi2")))
#define LOW_BITS(w, n) _bzhi_u32((uint32_t)(w), (n))
#else
#define WITH_BMI2
#define LOW_BITS(w, n) ((uint32_t)(w) & ((1u << (n)) - 1))
#endif

/* Up to n sequences, as long as they are short: one load has all their bits, and each copy is one move. The caller has
 * made sure of the bits and the room for n. Returns how many ran, or -1 if one is invalid. */
WITH_BMI2 __attribute__((noinline)) static int run_short(struct sc_zstd_frame *f, struct stream *s, size_t n) {
    const struct sc_fse_table *tl = &f->tables[SC_FSE_LITERALS], *to = &f->tables[SC_FSE_OFFSET],
                              *tm = &f->tables[SC_FSE_MATCH];
    uint32_t offsets[RECENT + STRETCH], *next = offsets + RECENT, *end = next + n;
    uint32_t l = s->states[SC_FSE_LITERALS], o = s->states[SC_FSE_OFFSET], m = s->states[SC_FSE_MATCH];
    const unsigned char *literal = f->literal, *before = s->p - 7;
    unsigned char *at = f->at;
    size_t bits = s->bits;
    memcpy(offsets, f->recent, sizeof f->recent);
    for (; next != end; next++) {
        const uint32_t total = tl->short_bits[l] + to->short_bits[o] + tm->short_bits[m];
        if (SC_UNLIKELY(total > SC_FSE_SHORT_BITS))
            break;
        uint64_t w;
        memcpy(&w, before + bits / 8, sizeof w);
        w >>= ((bits | SC_FSE_SHORT_BITS) - total) % 64;
        bits -= total;
        const uint32_t value_bits = to->value_bits[o];
        uint32_t k = to->next_bits[o];
        o = to->next[o] + LOW_BITS(w, k);
        w >>= k;
        const size_t match = tm->value[m];
        k = tm->next_bits[m];
        m = tm->next[m] + LOW_BITS(w, k);
        w >>= k;
        const size_t literals = tl->value[l];
        k = tl->next_bits[l];
        l = tl->next[l] + LOW_BITS(w, k);
        w >>= k;
        const size_t offset = next_offset(next, LOW_BITS(w, value_bits) | 1u << value_bits, literals);
        move_short(at, literal);
        at += literals;
        literal += literals;
        if (SC_UNLIKELY(offset > (size_t)(at - f->begin) || literal > f->literals_end))
            return -1;
        if (SC_LIKELY(offset >= match)) {
            move_short(at, at - offset);
        } else {
            if (!offset)
                return -1;
            for (size_t i = 0; i < match; i++)
                at[i] = (at - offset)[i];
        }
        at += match;
    }
    memcpy(f->recent, next - RECENT, sizeof f->recent);
    f->at = at;
    f->literal = literal;
    *s = (struct stream){s->p, bits, {[SC_FSE_LITERALS] = l, [SC_FSE_OFFSET] = o, [SC_FSE_MATCH] = m}};
    return (int)(next - offsets - RECENT);
}

static bool run_sequences(struct sc_zstd_frame *f, uint32_t n, const unsigned char *p, const unsigned char *end) {
    if (!(p = sc_fse_read_tables(f->tables, !f->has_tables, p, end)) || !end[-1])
        return false;
    f->has_tables = true;
    /* The highest bit that is set marks the end. */
    struct stream s = {.p = p, .bits = (size_t)(end - p - 1) * 8 + (size_t)(31 - __builtin_clz(end[-1]))};
    for (uint32_t i = 0; i < SC_FSE_FIELDS; i++)
        if (!take(&s, f->tables[i].log, 0, &s.states[i]))
            return false;
    while (n) {
        /* Each match brings the output nearer to the unread literals, which the moves must not reach. */
        const size_t room = (size_t)(f->literal - f->at) / SC_FSE_SHORT_BYTES;
        const size_t most = SC_MIN(SC_MIN(n - 1, STRETCH), SC_MIN(s.bits / SC_FSE_SHORT_BITS, room));
        const int ran = run_short(f, &s, most);
        if (ran < 0)
            return false;
        n -= (uint32_t)ran + 1;
        if (!run_one(f, &s, !n))
            return false;
    }
    return !s.bits;
}

void sc_zstd_frame_init(struct sc_zstd_frame *f, unsigned char *output, const unsigned char *literals) {
    f->has_tables = false;
    memcpy(f->recent, (const uint32_t[]){8, 4, 1}, sizeof f->recent);
    f->begin = f->at = output;
    f->literal = f->literals_end = literals;
}

bool sc_zstd_frame_block(struct sc_zstd_frame *f, size_t n_literals, uint32_t n, const unsigned char *p,
                         const unsigned char *end) {
    f->literals_end += n_literals;
    if (n && !run_sequences(f, n, p, end))
        return false;
    const size_t rest = (size_t)(f->literals_end - f->literal);
    memmove(f->at, f->literal, rest);
    f->at += rest;
    f->literal += rest;
    return true;
}
