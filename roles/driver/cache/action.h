/* Actions: the statements that one request runs for a DataFrame, and then for its observed metrics.
 *
 * The input of each observation is computed once into a dataset, which all statements of the action read. In plans the
 * observed point is a filter that is always true, and the topmost filter of the metrics' plan. It is known by the
 * address of its condition, which copies of a plan share: fingerprints would confuse two calls of rand().
 *
 * A statement belongs to the action that has its cancel token. An action is used by one thread. */
#ifndef SC_CACHE_ACTION_H
#define SC_CACHE_ACTION_H

#include "base/vec.h"
#include "dataset.h"

struct sc_observed_input;

struct sc_action { /* private; zeroed, it may be ended */
    struct sc_cache *cache;
    struct sc_action *next; /* under the cache's lock */
    const struct sc_cancel *cancel;
    struct sc_arena mem;
    SC_VEC(const struct sc_expr *) points;
    struct sc_observed_input *inputs;
    bool is_sealed;
};

void sc_action_begin(struct sc_action *action, struct sc_session *s, const struct sc_cancel *cancel);
/* Before df runs; the caller holds df until the action ends. Does nothing outside an action. */
struct sc_error *sc_action_observe(struct sc_session *s, const struct sc_cancel *cancel, const struct sc_dataframe *df);
/* The rows have been returned or written. What is lost of them from now on is computed again only if it is sure to be
 * the same; else statements fail with DATASET_LOST. */
void sc_action_seal(struct sc_action *action);
void sc_action_end(struct sc_action *action); /* frees the datasets; needs no session */

/* ---- for bind.c ---- */

/* The action of the statements with this token, if it observes anything; else NULL. `c` may be NULL. */
struct sc_action *sc_action_find(struct sc_cache *c, const struct sc_cancel *cancel);
/* If n is an observed point, a relation whose first columns are n's; else NULL. */
struct sc_error *sc_action_read(struct sc_action *action, struct sc_run *x, const struct sc_logical *n,
                                enum sc_read_mode mode, const struct sc_relation **ret);

#endif
