#include "slots.h"

#include "roles/common/column/bitmap.h"
#include "roles/common/column/loops.h"

#define BLOCK 128u /* slots, whose count fits a byte */

uint8_t sc_pq_greatest_level(const uint8_t *levels, size_t n) {
    uint8_t most = 0;
    for (size_t i = 0; i < n; i++)
        most = levels[i] > most ? levels[i] : most;
    return most;
}

uint32_t sc_pq_count_level(const uint8_t *levels, uint32_t n, uint8_t level) {
    uint32_t sum = 0, at = 0;
    for (; n - at >= BLOCK; at += BLOCK) {
        const uint8_t *block = levels + at;
        uint8_t some = 0;
        for (uint32_t i = 0; i < BLOCK; i++)
            some += block[i] == level;
        sum += some;
    }
    for (; at < n; at++)
        sum += levels[at] == level;
    return sum;
}

uint32_t sc_pq_slots_of_rows(const uint8_t *reps, uint32_t n, uint64_t rows, uint64_t *ret_begun) {
    uint64_t begun = 0;
    uint32_t at = 0;
    for (; n - at >= BLOCK; at += BLOCK) {
        uint32_t more = sc_pq_count_level(reps + at, BLOCK, 0);
        if (begun + more > rows)
            break;
        begun += more;
    }
    for (; at < n && begun + !reps[at] <= rows; at++)
        begun += !reps[at];
    *ret_begun = begun;
    return at;
}

uint32_t sc_pq_slots_count(const struct sc_pq_slot_rows *s, uint8_t def) {
    const uint8_t least = SC_MAX(s->def, def), rep = s->reps ? s->rep : UINT8_MAX;
    uint32_t sum = 0;
    for (uint32_t at = 0, n; at < s->n; at += n) {
        const uint8_t *defs = s->defs + at, *reps = s->reps ? s->reps + at : defs;
        uint8_t some = 0;
        n = SC_MIN(s->n - at, BLOCK);
        for (uint32_t i = 0; i < n; i++)
            some += (reps[i] <= rep) & (defs[i] >= least);
        sum += some;
    }
    return sum;
}

/* A bit for each of up to 64 slots from `at` on: does it repeat at `rep` or above, and is it defined down to `def`? */
static inline uint64_t slot_bits(const struct sc_pq_slot_rows *s, uint32_t at, uint8_t rep, uint8_t def) {
    const uint8_t *defs = s->defs + at, *reps = s->reps ? s->reps + at : defs;
    const uint8_t most = s->reps ? rep : UINT8_MAX;
    const uint32_t n = SC_MIN(s->n - at, 64u);
    uint8_t truth[64];
    for (uint32_t i = 0; n == 64 && i < 64; i++) /* a known length needs no loop */
        truth[i] = (reps[i] <= most) & (defs[i] >= def);
    for (uint32_t i = 0; n < 64 && i < n; i++)
        truth[i] = (reps[i] <= most) & (defs[i] >= def);
    return sc_bitmap_pack(truth, n);
}

/* How many bits of `all` stand below the lowest of `some`. */
static inline uint32_t count_below(uint64_t all, uint64_t some) {
    return (uint32_t)__builtin_popcountll(all & ~some & (some - 1));
}

SC_WIDE static void mark(const struct sc_pq_slot_rows s, uint8_t def, uint64_t *valid) {
    uint32_t rows = 0;
    for (uint32_t at = 0; at < s.n; at += 64) {
        const uint64_t begins = slot_bits(&s, at, s.rep, s.def), present = slot_bits(&s, at, s.rep, def);
        const uint32_t n = (uint32_t)__builtin_popcountll(begins);
        uint64_t word = n == 64 ? present : sc_bitmap_first(n);
        for (uint64_t nulls = n == 64 ? 0 : begins & ~present; nulls; nulls &= nulls - 1)
            word ^= UINT64_C(1) << count_below(begins, nulls);
        valid[rows / 64] |= word << rows % 64;
        valid[rows / 64 + 1] = word >> 1 >> (63 - rows % 64);
        rows += n;
    }
}

void sc_pq_slots_mark(const struct sc_pq_slot_rows *s, uint8_t def, uint64_t *valid) {
    mark(*s, def, valid);
}

SC_WIDE static uint32_t find_lists(const struct sc_pq_slot_rows s, uint8_t item_rep, uint8_t item_def,
                                   struct sc_listv *lists) {
    uint32_t rows = 0, n_items = 0;
    for (uint32_t at = 0; at < s.n; at += 64) {
        const uint64_t items = slot_bits(&s, at, item_rep, item_def);
        for (uint64_t begins = slot_bits(&s, at, s.rep, s.def); begins; begins &= begins - 1)
            lists[rows++].off = n_items + count_below(items, begins);
        n_items += (uint32_t)__builtin_popcountll(items);
    }
    lists[rows].off = n_items;
    for (uint32_t i = 0; i < rows; i++)
        lists[i].n = lists[i + 1].off - lists[i].off;
    return n_items;
}

uint32_t sc_pq_slots_lists(const struct sc_pq_slot_rows *s, uint8_t item_rep, uint8_t item_def,
                           struct sc_listv *lists) {
    return find_lists(*s, item_rep, item_def, lists);
}
