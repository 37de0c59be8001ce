/* A hash table of groups. A row is the hash (8 bytes), the key columns and, behind them, what the owner keeps for a group;
 * slots hold the row's address and, in the 16 bits an address leaves free, the top of the hash: few rows are looked at in vain.
 * Open addressing, linear probing, at most half full. Works on a batch at a time: find or claim slots for all, write the new
 * rows' keys column by column, compare the old ones column by column, and go on with those that met another key. */
#ifndef SC_EXECUTOR_GROUPS_H
#define SC_EXECUTOR_GROUPS_H

#include "base/cancel.h"
#include "roles/executor/memory/rows.h"

#define SC_GROUP_PARTS 256u /* by eight bits of the hash, below the tags of slots */
static inline uint32_t sc_group_part(uint64_t hash) { return (uint32_t)(hash >> 40) & (SC_GROUP_PARTS - 1); }

struct sc_groups {
    struct sc_rows rows; /* kept in memory */
    uint32_t n_keys;     /* first columns of the layout */
    const void *fresh;   /* what a new group's tail begins as */
    uint32_t fresh_bytes;
    uint64_t *slots, cap; /* a power of two; 0: none yet */
    uint64_t n;
    bool listed;          /* groups came by sc_groups_append: slots are made when one must be found */
    bool loose;           /* several rows may have the same key: who reads them merges those */
    bool must_grow;       /* emptying it would not help, so memory is never just tight: it grows or fails */
    int64_t last;         /* owner's: the greatest first key appended … */
    unsigned char *last_row; /* … and its group */
    size_t compact_bytes; /* owner's: of the rows, when their heap had no garbage; 0: not known */
    uint32_t parts[SC_GROUP_PARTS]; /* rows made here, by part: for those who sort them */
    const struct sc_cancel *cancel; /* making slots for a large table takes seconds; NULL: none */
};

/* One thread's scratch, for any number of tables. */
struct sc_groups_work {
    uint32_t cap;
    uint32_t *ident; /* 0, 1, … */
    uint32_t *open, *same, *miss, *fresh;
    unsigned char **fresh_rows;
    uint64_t *at;
};

struct sc_error *sc_groups_work_init(struct sc_groups_work *w, struct sc_arena *mem, uint32_t cap_rows);

struct sc_error *sc_groups_init(struct sc_groups *g, const struct sc_layout *l, uint32_t n_keys, const void *fresh,
                                uint32_t fresh_bytes, struct sc_account *mem);
void sc_groups_free(struct sc_groups *g); /* zeroed is fine */

/* Makes room for n groups in all; a table that adopts rows does so once, while it is empty. *ret = false when the memory limit does not allow it. */
struct sc_error *sc_groups_reserve(struct sc_groups *g, uint64_t n, bool *ret);

/* ret_rows[i] = the group of row sel[i], made when new. hash[i] belongs to sel[i]; keys are fitted (sc_vec_fit). *ret_done < n when
 * memory is tight: the rest is for after the table was emptied. */
struct sc_error *sc_groups_find(struct sc_groups *g, struct sc_groups_work *w, const struct sc_vec *keys, const uint64_t *hash,
                                const uint32_t *sel, uint32_t n, unsigned char **ret_rows, uint32_t *ret_done);

/* As sc_groups_find for keys that are known to be new and different, until the first sc_groups_find; or in a loose table. */
struct sc_error *sc_groups_append(struct sc_groups *g, struct sc_groups_work *w, const struct sc_vec *keys, const uint64_t *hash,
                                  const uint32_t *sel, uint32_t n, unsigned char **ret_rows, uint32_t *ret_done);

/* From now on equal keys may be appended. sc_groups_find still finds one of the groups that have a key: the last. */
void sc_groups_loosen(struct sc_groups *g);

/* As sc_groups_find for rows of other tables with the same layout: from[i] becomes the group itself when its key is new. There
 * must be room (sc_groups_reserve). */
void sc_groups_adopt(struct sc_groups *g, struct sc_groups_work *w, unsigned char *const *from, uint32_t n, unsigned char **ret_rows);

static inline uint64_t sc_group_hash(const unsigned char *row) { return *(const uint64_t *)(const void *)row; }

#endif
