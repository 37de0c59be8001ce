/* Ways round the hash table. Keys with few possible values (dictionary codes, booleans, integers that lie close together) number the groups themselves: a row's
 * group is found by its codes once one row with them has been looked up. Where equal keys follow each other, one look-up
 * serves the whole run. And where they rise, as in tables stored by their key, every run is a new group without a look. */
#ifndef SC_EXECUTOR_CODES_H
#define SC_EXECUTOR_CODES_H

#include "roles/common/column/vector.h"

#define SC_CODES_KEYS 8u
#define SC_CODES_MAX 16384u /* combinations */

struct sc_codes {
    uint64_t ids[SC_CODES_KEYS];   /* of the dictionaries that `groups` is for, or the least values of integers */
    uint32_t sizes[SC_CODES_KEYS]; /* possible values, null the last */
    bool by_value[SC_CODES_KEYS];
    unsigned char **groups;        /* by combination; NULL: none looked up yet */
    uint32_t n;                    /* combinations; 0: groups are not valid */
    uint32_t pause; /* batches for which it is not worth while to look at integers */
};

/* at[i] = the combination of row sel[i] (NULL: i). False when the keys are not of that kind. */
bool sc_codes_of(struct sc_codes *c, const struct sc_vec *keys, uint32_t n_keys, const uint32_t *sel, uint32_t n, uint32_t *at);

/* Runs of equal keys: heads[0 …) = the rows with which they begin, run[i] = the run of row sel[i]. Returns their number; n when the
 * keys have nulls, or are of a kind that is not compared here. */
uint32_t sc_key_runs(const struct sc_vec *keys, uint32_t n_keys, const uint32_t *sel, uint32_t n, uint32_t *heads, uint32_t *run);

/* Does an integer key rise from each of these rows to the next, and from *last to the first? Then *last is its last value. */
bool sc_key_rises(const struct sc_vec *key, const uint32_t *rows, uint32_t n, int64_t *last);

#endif
