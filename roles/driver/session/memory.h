/* The memory of a statement on the driver: its syntax tree, its plans and a command's rows count against
 * spark.driver.memory. A meter belongs to the thread that owns its arena. */
#ifndef SC_SESSION_MEMORY_H
#define SC_SESSION_MEMORY_H

#include "base/error.h"

struct sc_statement_memory {
    struct sc_arena_bank bank;
    struct sc_arena_bank *driver;
    size_t held;  /* bytes */
    bool refused; /* once, and so from then on */
};

/* Charges the large blocks that `a` gets from now on to `driver`, which is thread-safe; NULL: to nobody. `m` must not
 * move until sc_statement_memory_end. */
void sc_statement_memory_begin(struct sc_statement_memory *m, struct sc_arena_bank *driver, struct sc_arena *a);
/* Gives everything back. The arena lives on, unbounded. */
void sc_statement_memory_end(struct sc_statement_memory *m, struct sc_arena *a);
/* What to report of a step that ended with e (may be NULL), which it takes: DRIVER_MEMORY if `a` was refused memory,
 * whatever the step made of that. */
struct sc_error *sc_statement_memory_check(const struct sc_arena *a, struct sc_error *e);

#endif
