/* The segments of a stage's outputs in the order of their maps, which is the order of rows that the engine promises.
 * A merged output has maps that are not adjacent, so it is held, in memory or in a temporary file, until its last map
 * has had its turn. One thread. */
#ifndef SC_EXECUTOR_INTERLEAVE_H
#define SC_EXECUTOR_INTERLEAVE_H

#include "prefetch.h"

struct sc_interleaver;

/* Both are borrowed, and nobody else takes outputs from the prefetcher. */
struct sc_error *sc_interleaver_new(const struct sc_places *places, struct sc_shuffle_prefetch *prefetch,
                                    struct sc_interleaver **ret);
/* Makes `segment` the next one, unless *ret_has_ended; the one before is void. *ret_at is the index in places->v of the
 * output that it is from, or that has failed. Not to be called after an error. */
struct sc_error *sc_interleaver_next(struct sc_interleaver *il, struct sc_segment *segment, uint32_t *ret_at,
                                     bool *ret_has_ended);
/* After an error: all maps below this one have been given whole, and nothing of any other. */
uint32_t sc_interleaver_failed_at(const struct sc_interleaver *il);
void sc_interleaver_free(struct sc_interleaver *il); /* NULL is fine */

#endif
