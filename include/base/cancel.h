/* Cancellation and deadlines, checked at every batch and before every wait. A token is shared by all that work for one
 * statement; setting it is safe from any thread and from a signal handler. */
#ifndef SC_BASE_CANCEL_H
#define SC_BASE_CANCEL_H

#include <stdatomic.h>

#include "base/clock.h"
#include "base/error.h"

enum sc_cancel_why { SC_CANCEL_NONE, SC_CANCEL_USER, SC_CANCEL_DEADLINE, SC_CANCEL_FAILED_ELSEWHERE, SC_CANCEL_SHUTDOWN };

struct sc_cancel {
    atomic_int why; /* enum sc_cancel_why; the first reason stays */
    const struct sc_cancel *parent; /* cancelled when that one is; set before sharing; NULL: none */
};

static inline void sc_cancel_set(struct sc_cancel *c, enum sc_cancel_why why) {
    int none = SC_CANCEL_NONE;
    atomic_compare_exchange_strong(&c->why, &none, (int)why);
}

static inline enum sc_cancel_why sc_cancel_reason(const struct sc_cancel *c) {
    int why = SC_CANCEL_NONE;
    for (; c && why == SC_CANCEL_NONE; c = c->parent)
        why = atomic_load_explicit(&((struct sc_cancel *)(uintptr_t)c)->why, memory_order_relaxed);
    return (enum sc_cancel_why)why;
}

static inline bool sc_cancelled(const struct sc_cancel *c) { return sc_cancel_reason(c) != SC_CANCEL_NONE; }

/* NULL while work may go on. */
static inline SC_NODISCARD struct sc_error *sc_cancel_check(const struct sc_cancel *c) {
    enum sc_cancel_why reason = sc_cancel_reason(c);
    if (SC_LIKELY(reason == SC_CANCEL_NONE)) return NULL;
    static const char *const why[] = {"", "requested by the user", "its deadline was exceeded", "another part of it failed",
                                      "the process is shutting down"};
    return SC_ERR(CANCELLED, {"reason", why[reason]});
}

#endif
