/* The state partition of a Python job (roles/common/plan/state/python_state.h), which its worker uses through frames of
 * the kind SC_PYTHON_STATE. One thread at a time.
 *
 * Such a frame is a sequence of items: a byte that says what to do, u32 lengths of a key and a value, an i64 time, the
 * key and the value. One with SC_STORE_GET or SC_STORE_TAKE_EXPIRED is answered by one with the entries. An answer
 * ends early when it is large, and the worker then asks again for the rest. */
#ifndef SC_EXECUTOR_OPERATORS_PYTHON_STORE_H
#define SC_EXECUTOR_OPERATORS_PYTHON_STORE_H

#include "roles/common/plan/state/stateful.h"
#include "roles/executor/operators/operator.h"
#include "roles/executor/python/worker.h"

enum sc_store_item {
    SC_STORE_PUT,           /* the time is its expiry */
    SC_STORE_REMOVE,        /* in an answer: the key is absent */
    SC_STORE_GET,           /* the answer omits the key */
    SC_STORE_TAKE_EXPIRED,  /* the answer is empty if no entry expires up to the time */
    SC_STORE_REMOVE_PREFIX, /* reads the whole partition */
    SC_STORE_NEXT_BATCH,    /* the worker has begun a batch of its input */
    SC_STORE_FIGURES,       /* u64s: entries that are not rows; rows updated, removed and late; the counters */
};

struct sc_python_store { /* zero: none is open */
    const struct sc_exec *exec;
    struct sc_state_store *store;
    struct sc_state_op op;
    struct sc_state_report report;
    char *directory;
    uint64_t hidden_rows;
    sc_ms opened_at, removals_at; /* the latter is 0 until the worker asks for expired entries */
    uint32_t unread_batches;      /* the caller counts those that it sends */
};

/* Opens the partition that the first row of `in` belongs to, unless the job stores no state. `record` is borrowed. */
struct sc_error *sc_python_store_open(struct sc_python_store *s, const struct sc_exec *x, struct sc_str record,
                                      const struct sc_batch *in);
struct sc_error *sc_python_store_serve(struct sc_python_store *s, struct sc_str frame, struct sc_python_worker *w);
struct sc_error *sc_python_store_commit(struct sc_python_store *s); /* and reports it; without a store, nothing */
void sc_python_store_close(struct sc_python_store *s);

/* A worker that awaits an answer has to read all input that was sent before it, so only a little may be under way. */
static inline bool sc_python_store_holds_input(const struct sc_python_store *s) {
    return s->store && s->unread_batches > 2;
}

#endif
