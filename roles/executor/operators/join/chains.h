/* Follows many chains of a large directory side by side. Private to join/; one thread's.
 *
 * Each row of a chain is a cache miss that waits for the one before. So a group of chains is walked one step of all at
 * a time, and the rows that are met are then sorted by chain, which keeps the order of the probe side. Nothing overlaps
 * with the end of a long chain, so the addresses of its rows are kept for the next time: its key is a frequent one. */
#ifndef SC_EXECUTOR_JOIN_CHAINS_H
#define SC_EXECUTOR_JOIN_CHAINS_H

#include "join.h"

#define SC_CHAINS_ROWS 4096u

/* Zeroed but for `mem`. */
struct sc_chains {
    struct sc_account *mem;
    uint32_t group; /* how many chains fitted the last time; 0: not known */
    uint32_t at, n; /* the pairs that have not been taken */
    uint32_t rows[SC_CHAINS_ROWS];
    unsigned char *ptrs[SC_CHAINS_ROWS];
    unsigned char *const *list;         /* of one chain, in place of ptrs; or NULL */
    unsigned char *met[SC_CHAINS_ROWS]; /* in the order of the walk */
    uint16_t chain_of[SC_CHAINS_ROWS];
    struct sc_long_chains *known; /* NULL: none yet */
};

void sc_chains_forget(struct sc_chains *c); /* before another directory, and at the end; NULL is fine */

/* Replaces the pairs by the next ones of n > 0 chains, which are those of the probe rows `rows`. Adds to *ended how
 * many chains have ended; the head of the one after them may move on. */
struct sc_error *sc_chains_walk(struct sc_chains *c, const uint32_t *rows, unsigned char **heads, uint32_t n,
                                uint32_t *ended);
/* Takes up to `most` pairs, and returns how many. */
uint32_t sc_chains_take(struct sc_chains *c, uint32_t most, uint32_t *rows, unsigned char **ptrs);

#endif
