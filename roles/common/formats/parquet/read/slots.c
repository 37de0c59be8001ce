#include "slots.h"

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

void sc_pq_slots_mark(const struct sc_pq_slot_rows *s, uint8_t def, uint64_t *valid) {
    const uint8_t *defs = s->defs, *reps = s->reps ? s->reps : defs;
    const uint8_t row_rep = s->reps ? s->rep : UINT8_MAX, row_def = s->def;
    uint64_t word = 0;
    uint32_t bits = 0;
    for (uint32_t i = 0, n = s->n; i < n; i++) {
        uint64_t begins = (reps[i] <= row_rep) & (defs[i] >= row_def);
        word |= (begins & (defs[i] >= def)) << bits;
        bits += (uint32_t)begins;
        if (SC_UNLIKELY(bits == 64)) {
            *valid++ = word;
            word = bits = 0;
        }
    }
    *valid = word;
}

#define LONG_LIST 12u /* slots on average, from which it pays to jump to the next row */

/* Where every slot is an item, as in embeddings, a list begins at each repetition level 0. */
static uint32_t find_full_lists(const struct sc_pq_slot_rows *s, struct sc_listv *lists) {
    uint32_t rows = 0;
    for (const uint8_t *p = s->reps, *end = p + s->n; (p = memchr(p, 0, (size_t)(end - p))); p++)
        lists[rows++].off = (uint32_t)(p - s->reps);
    return rows;
}

uint32_t sc_pq_slots_lists(const struct sc_pq_slot_rows *s, uint8_t item_rep, uint8_t item_def,
                           struct sc_listv *lists) {
    const uint8_t *defs = s->defs, *reps = s->reps, rep = s->rep, def = s->def;
    uint32_t rows = 0, items = 0;
    const struct sc_pq_slot_rows of_items = {reps, defs, s->n, item_rep, item_def};
    if (s->n && !rep && sc_pq_count_level(reps, s->n, 0) <= s->n / LONG_LIST &&
        sc_pq_slots_count(&of_items, 0) == s->n) {
        rows = find_full_lists(s, lists);
        items = s->n;
    }
    for (uint32_t i = items, n = s->n; i < n; i++) {
        const uint8_t r = reps[i], d = defs[i];
        lists[rows].off = items;
        rows += (r <= rep) & (d >= def);
        items += (r <= item_rep) & (d >= item_def);
    }
    lists[rows].off = items;
    for (uint32_t i = 0; i < rows; i++)
        lists[i].n = lists[i + 1].off - lists[i].off;
    return items;
}
