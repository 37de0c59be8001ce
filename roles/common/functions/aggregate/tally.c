#include "tally.h"

#include <xxhash.h>

#define FIRST_BYTES 64u /* a cache line */
#define FULL_CELLS 8u   /* a table this small may be full */
#define BITS_MAX 31u

union sc_tally_key sc_tally_key_of(struct sc_str bytes) {
    union sc_tally_key k = {{0}};
    k.small.size = (uint32_t)bytes.n + 1;
    if (sc_tally_is_large(&k)) {
        k.large.hash = (uint32_t)XXH3_64bits(bytes.p, bytes.n);
        k.large.bytes = bytes.p;
    } else if (bytes.n) {
        memcpy(k.small.bytes, bytes.p, bytes.n);
    }
    return k;
}

static union sc_tally_key *key_at(const struct sc_tally *t, size_t stride, uint32_t i) {
    return (void *)sc_tally_at(t, stride, i);
}

static union sc_tally_key *free_cell(const struct sc_tally *t, size_t stride, const union sc_tally_key *k) {
    uint32_t at = sc_tally_home(t, k);
    while (key_at(t, stride, at)->words[0])
        at = (at + 1) & ((1u << t->bits) - 1);
    return key_at(t, stride, at);
}

static void *new_cells(const struct sc_tally *t, size_t stride, struct sc_agg_heap *heap) {
    if (t->bits <= t->segment_bits)
        return sc_agg_room(heap, stride << t->bits);
    const size_t n = (size_t)1 << (t->bits - t->segment_bits);
    char **segments = sc_agg_room(heap, n * sizeof *segments);
    for (size_t i = 0; segments && i < n; i++) {
        segments[i] = sc_agg_room(heap, stride << t->segment_bits);
        if (!segments[i])
            return NULL;
    }
    return segments;
}

bool sc_tally_grow(struct sc_tally *t, size_t stride, struct sc_agg_heap *heap) {
    struct sc_tally to = *t;
    if (t->cells) {
        to.bits++;
    } else {
        to.salt = (uint16_t)((uintptr_t)t * UINT64_C(0x9e3779b97f4a7c15) >> 48);
        to.bits = (uint8_t)__builtin_ctzll(FIRST_BYTES / stride);
        to.segment_bits = (uint8_t)(63 - __builtin_clzll(SC_SIZE(TALLY_SEGMENT_CELLS, 0)));
    }
    to.cells = to.bits <= BITS_MAX ? new_cells(&to, stride, heap) : NULL;
    if (!to.cells)
        return false;
    for (uint32_t i = 0, n = sc_tally_capacity(t); i < n; i++) {
        const union sc_tally_key *k = key_at(t, stride, i);
        if (!k->words[0])
            continue;
        union sc_tally_key *cell = free_cell(&to, stride, k);
        for (size_t part = 0; part < stride / sizeof *k; part++)
            cell[part] = k[part];
    }
    *t = to;
    return true;
}

struct sc_tally_cell *sc_tally_add(struct sc_tally *t, size_t stride, const union sc_tally_key *k,
                                   struct sc_agg_heap *heap) {
    const uint32_t capacity = sc_tally_capacity(t);
    union sc_tally_key own = *k;
    if (t->n >= (capacity <= FULL_CELLS ? capacity : capacity / 4 * 3) && !sc_tally_grow(t, stride, heap))
        return NULL;
    if (sc_tally_is_large(k)) {
        own.large.bytes = heap->keep(heap, k->large.bytes, k->large.size - 1);
        if (!own.large.bytes)
            return NULL;
    }
    union sc_tally_key *cell = free_cell(t, stride, k);
    *cell = own;
    t->n++;
    return (void *)cell;
}

void sc_tally_list(const struct sc_tally *t, size_t stride, const struct sc_tally_cell **to) {
    for (uint32_t i = 0, n = sc_tally_capacity(t); i < n; i++) {
        *to = sc_tally_at(t, stride, i);
        to += key_at(t, stride, i)->words[0] != 0;
    }
}
