/* A table of distinct values, with how often and where first each came: the state of collect_set and mode.
 *
 * Values are bytes (column/pack.h). Cells lie in one array with open addressing, so a row costs one cache miss, which
 * sc_tally_prefetch hides. All memory is in the aggregate's heap. One thread at a time. Private to agg_tally.c. */
#ifndef SC_FUNCTIONS_TALLY_H
#define SC_FUNCTIONS_TALLY_H

#include "roles/common/column/sizes.h"
#include "roles/common/column/vector.h"
#include "roles/common/sketch/heap.h"

#define SC_TALLY_INLINE 12u

union sc_tally_key {
    uint64_t words[2];
    struct {
        uint32_t size;               /* the length plus one; 0: a free cell */
        char bytes[SC_TALLY_INLINE]; /* filled up with zeros */
    } small;
    struct {
        uint32_t size, hash;
        const char *bytes;
    } large;
};

/* A table has the first `stride` bytes of each: one of the three sizes below. */
struct sc_tally_cell {
    union sc_tally_key key;
    uint64_t times, ordinal;
    struct sc_str prefix, shown; /* of the first position; the value that a collation's key stands for */
};
#define SC_TALLY_KEYS offsetof(struct sc_tally_cell, times)
#define SC_TALLY_COUNTS offsetof(struct sc_tally_cell, prefix)
#define SC_TALLY_WHOLE sizeof(struct sc_tally_cell)

/* Zeroed is empty. */
struct sc_tally {
    void *cells; /* past a segment, which an allocation must hold, an array of segments */
    uint32_t n;
    uint16_t salt; /* of the hash: merging the cells of another table in their order would make long runs */
    uint8_t bits, segment_bits;
};

/* Borrows long bytes. */
union sc_tally_key sc_tally_key_of(struct sc_str bytes);

/* A small key in place of the 16 bytes of a wide decimal. False, and nothing is written, if it needs over 96 bits. */
static inline bool sc_tally_shorten(sc_i128 value, union sc_tally_key *ret) {
    if (value >> 95 != 0 && value >> 95 != -1)
        return false;
    ret->words[0] = (SC_TALLY_INLINE + 1) | (uint64_t)value << 32;
    ret->words[1] = (uint64_t)(value >> 32);
    return true;
}

static inline sc_i128 sc_tally_shortened(const union sc_tally_key *k) {
    return (sc_i128)(int64_t)k->words[1] * ((int64_t)1 << 32) + (k->words[0] >> 32);
}

static inline bool sc_tally_is_large(const union sc_tally_key *k) {
    return k->small.size > SC_TALLY_INLINE + 1;
}

static inline struct sc_str sc_tally_bytes(const union sc_tally_key *k) {
    return (struct sc_str){sc_tally_is_large(k) ? k->large.bytes : k->small.bytes, k->small.size - 1};
}

static inline uint32_t sc_tally_capacity(const struct sc_tally *t) {
    return t->cells ? 1u << t->bits : 0;
}

static inline struct sc_tally_cell *sc_tally_at(const struct sc_tally *t, size_t stride, uint32_t i) {
    char *cells = t->cells;
    if (t->bits > t->segment_bits) {
        cells = ((char **)t->cells)[i >> t->segment_bits];
        i &= (1u << t->segment_bits) - 1;
    }
    return (struct sc_tally_cell *)(void *)(cells + i * stride);
}

/* Where the search for a key begins. */
static inline uint32_t sc_tally_home(const struct sc_tally *t, const union sc_tally_key *k) {
    const uint64_t tail = sc_tally_is_large(k) ? 0 : k->words[1];
    const uint64_t mixed = (k->words[0] ^ tail * UINT64_C(0xff51afd7ed558ccd)) * UINT64_C(0xd6e8feb86659fd93);
    return (uint32_t)((mixed ^ mixed >> 32) * (UINT64_C(0x9e3779b97f4a7c15) + ((uint64_t)t->salt << 24)) >> 32) &
           ((1u << t->bits) - 1);
}

static inline void sc_tally_prefetch(const struct sc_tally *t, size_t stride, const union sc_tally_key *k) {
    if (!t->cells)
        return;
    const char *cell = (const char *)sc_tally_at(t, stride, sc_tally_home(t, k));
    __builtin_prefetch(cell);
    __builtin_prefetch(cell + 2 * stride - 1);
}

/* After the above: the bytes of a large key that is likely to be compared. */
static inline void sc_tally_prefetch_bytes(const struct sc_tally *t, size_t stride, const union sc_tally_key *k) {
    if (!t->cells || !sc_tally_is_large(k))
        return;
    const uint32_t mask = sc_tally_capacity(t) - 1, home = sc_tally_home(t, k);
    const union sc_tally_key *first = (void *)sc_tally_at(t, stride, home);
    const union sc_tally_key *second = (void *)sc_tally_at(t, stride, (home + 1) & mask);
    __builtin_prefetch((first->words[0] == k->words[0] ? first : second)->large.bytes);
}

/* NULL: the key is new. */
static inline struct sc_tally_cell *sc_tally_find(const struct sc_tally *t, size_t stride,
                                                  const union sc_tally_key *k) {
    const uint32_t capacity = sc_tally_capacity(t);
    for (uint32_t at = sc_tally_home(t, k), left = capacity; left; left--, at = (at + 1) & (capacity - 1)) {
        struct sc_tally_cell *c = sc_tally_at(t, stride, at);
        const union sc_tally_key *own = (const void *)c;
        if (own->words[0] == k->words[0] &&
            (sc_tally_is_large(k) ? !memcmp(own->large.bytes, k->large.bytes, k->large.size - 1)
                                  : own->words[1] == k->words[1]))
            return c;
        if (!own->words[0])
            break;
    }
    return NULL;
}

/* A cell with a copy of a new key, and zeros behind it. Other cells may move. NULL if out of memory. */
struct sc_tally_cell *sc_tally_add(struct sc_tally *t, size_t stride, const union sc_tally_key *k,
                                   struct sc_agg_heap *heap);

/* Doubles the cells, which moves them. False if out of memory. */
bool sc_tally_grow(struct sc_tally *t, size_t stride, struct sc_agg_heap *heap);

/* Writes the addresses of the t->n cells, in no order; `to` has room for one more. */
void sc_tally_list(const struct sc_tally *t, size_t stride, const struct sc_tally_cell **to);

#endif
