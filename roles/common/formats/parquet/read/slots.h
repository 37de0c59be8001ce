/* Loops over the levels of a nested column, a byte a slot (levels.h). They take many slots at a time, since the
 * lengths of lists and the places of nulls cannot be predicted. Pure. */
#ifndef SC_PARQUET_SLOTS_H
#define SC_PARQUET_SLOTS_H

#include "roles/common/column/vector.h"

/* The slots that begin a row of some vector: a repetition level of at most `rep`, a definition level of at least
 * `def`. */
struct sc_pq_slot_rows {
    const uint8_t *reps, *defs; /* reps NULL: all are 0 */
    uint32_t n;
    uint8_t rep, def;
};

uint8_t sc_pq_greatest_level(const uint8_t *levels, size_t n);
uint32_t sc_pq_count_level(const uint8_t *levels, uint32_t n, uint8_t level);

/* How many of n slots belong to the first `rows` rows that begin among them; *ret_begun: how many do begin. */
uint32_t sc_pq_slots_of_rows(const uint8_t *reps, uint32_t n, uint64_t rows, uint64_t *ret_begun);

/* The rows whose definition level is also at least `def`. */
uint32_t sc_pq_slots_count(const struct sc_pq_slot_rows *s, uint8_t def);

/* Sets the bits of those rows. `valid` is zero, with two words to spare. */
void sc_pq_slots_mark(const struct sc_pq_slot_rows *s, uint8_t def, uint64_t *valid);

/* A list for each row, of the slots that begin an item. `lists` has a place to spare, and s->reps is not NULL. Returns
 * the number of items, which includes any before the first row. */
uint32_t sc_pq_slots_lists(const struct sc_pq_slot_rows *s, uint8_t item_rep, uint8_t item_def, struct sc_listv *lists);

#endif
