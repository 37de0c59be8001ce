/* One range of partitions of every output of a stage, in the order of the places. Threads of its own fetch remote and
 * merged outputs ahead of the reader, those of one worker in batches; other files on this host are opened when their
 * turn comes. */
#ifndef SC_EXECUTOR_PREFETCH_H
#define SC_EXECUTOR_PREFETCH_H

#include "shuffle.h"

#define SC_PREFETCH_THREADS 4u

struct sc_shuffle_prefetch;

struct sc_prefetch_spec { /* what it points to is borrowed until sc_prefetch_free */
    const struct sc_shuffle_env *env;
    const struct sc_places *places;
    uint32_t first, count; /* partitions, which the stage must have; count > 0 */
    struct sc_fetch_limits limits;
    const struct sc_cancel *cancel;
};

struct sc_error *sc_prefetch_new(const struct sc_prefetch_spec *spec, struct sc_shuffle_prefetch **ret);
/* Makes `segment` the next output's; the one before is void, unless it is merged. To be called by one thread, once for
 * each place at most, and not after an error. *ret_at is that output's index in places->v, or after an error that of
 * the one which failed, which may be a later one. */
struct sc_error *sc_prefetch_next(struct sc_shuffle_prefetch *p, struct sc_segment *segment, uint32_t *ret_at);
void sc_prefetch_release(struct sc_shuffle_prefetch *p, uint32_t at); /* a merged output that was given */
bool sc_prefetch_is_remote(const struct sc_shuffle_prefetch *p, uint32_t at);
struct sc_shuffle_id sc_prefetch_id(const struct sc_shuffle_prefetch *p, uint32_t at);
void sc_prefetch_free(struct sc_shuffle_prefetch *p); /* cancels its fetches and waits for its threads; NULL is fine */

#endif
