/* The hash tables of a stage's broadcast joins, on one executor: the first task that needs one builds it, the others
 * wait for it, and all probe it. A builder that fails publishes nothing, and the next task builds again. A table that
 * does not fit in memory is not shared: each task then spills its own.
 *
 * Thread-safe. Tables refer to the stage's plan, which must outlive them. */
#ifndef SC_EXECUTOR_BROADCAST_H
#define SC_EXECUTOR_BROADCAST_H

#include "base/error.h"

struct sc_broadcasts;

struct sc_error *sc_broadcasts_new(struct sc_broadcasts **ret);
/* Frees the tables that no task is using. */
void sc_broadcasts_trim(struct sc_broadcasts *b);
void sc_broadcasts_free(struct sc_broadcasts *b); /* no task uses it; NULL is fine */

#endif
