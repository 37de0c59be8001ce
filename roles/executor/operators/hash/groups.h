/* Groups: rows with different keys, and a table (table.h) that finds them. A row is the hash (8 bytes), the key columns
 * and, behind them, what the owner keeps for a group. Keys are looked up a block at a time: all slots are found, the
 * keys of their rows are compared column by column, and those that have met no row or another key claim slots.
 *
 * Whenever the table has to grow, its mode is chosen anew: an array if the values of some integer key lie close
 * together and no two groups share one, else buckets. One thread at a time. */
#ifndef SC_EXECUTOR_GROUPS_H
#define SC_EXECUTOR_GROUPS_H

#include "base/cancel.h"
#include "table.h"

#define SC_GROUP_PARTS 256u
static inline uint32_t sc_group_part(uint64_t hash) {
    return (uint32_t)(hash >> 40) & (SC_GROUP_PARTS - 1);
}

struct sc_groups {
    struct sc_rows rows;  /* kept in memory */
    uint32_t n_keys;      /* first columns of the layout */
    const void *fresh;    /* what a new group's tail begins as */
    uint32_t fresh_bytes; /* a multiple of 8 */
    struct sc_hash_table table;
    uint32_t array_key;   /* of an array */
    uint32_t shared_keys; /* the first so many are known to have a value in several groups */
    bool finds_few;       /* the last block made many groups, so that the next had better claim slots at once */
    uint64_t n;
    bool listed;                    /* groups came by sc_groups_append: slots are made when one must be found */
    bool must_grow;                 /* emptying it would not help, so memory is never just tight: it grows or fails */
    int64_t last;                   /* owner's: the greatest first key appended … */
    unsigned char *last_row;        /* … and its group */
    size_t compact_bytes;           /* owner's: of the rows, when their heap had no garbage; 0: not known */
    uint32_t parts[SC_GROUP_PARTS]; /* rows made here, by part: for those who sort them */
    const struct sc_cancel *cancel; /* making slots for a large table takes seconds; NULL: none */
};

struct sc_error *sc_groups_init(struct sc_groups *g, const struct sc_layout *l, uint32_t n_keys, const void *fresh,
                                uint32_t fresh_bytes, struct sc_account *mem);
void sc_groups_free(struct sc_groups *g); /* zeroed is fine */

/* out[i] = the group of row sel[i] (NULL: i), made when new. Keys are fitted (sc_vec_fit). hash[i] belongs to
 * sel[i]; with NULL, keys are hashed as far as need be. *ret_done < n when memory is tight: the rest is for after the
 * table was emptied. */
struct sc_error *sc_groups_find(struct sc_groups *g, const struct sc_vec *keys, const uint64_t *hash,
                                const uint32_t *sel, uint32_t n, unsigned char **out, uint32_t *ret_done);

/* As sc_groups_find for keys that are known to be new and different, until the first sc_groups_find.
 * `sel` is not NULL. */
struct sc_error *sc_groups_append(struct sc_groups *g, const struct sc_vec *keys, const uint32_t *sel, uint32_t n,
                                  unsigned char **out, uint32_t *ret_done);

/* Gives an empty table buckets for about n groups. */
struct sc_error *sc_groups_expect(struct sc_groups *g, uint64_t n);

/* Makes an empty table one that adopts at most n rows. */
struct sc_error *sc_groups_begin_adopting(struct sc_groups *g, uint64_t n);
/* As sc_groups_find for rows of other tables with the same layout: from[i] becomes the group itself when its key is
 * new. */
void sc_groups_adopt(struct sc_groups *g, unsigned char *const *from, uint32_t n, unsigned char **out);
/* The g->n rows that have become groups. */
static inline unsigned char *const *sc_groups_adopted(const struct sc_groups *g) {
    return g->table.pages + 1;
}

static inline uint64_t sc_group_hash(const unsigned char *row) {
    return *(const uint64_t *)(const void *)row;
}

#endif
