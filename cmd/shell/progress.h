/* The line that tells how far a long query is, on a terminal: [Stage 3:====>   (12 + 2) / 40] 6 s, 33%, 12 s left.
 * It appears after half a second, is written over five times a second and is gone before anything else is printed. Elsewhere one line tells of a query that has waited
 * long for executors. */
#ifndef SC_CMD_PROGRESS_H
#define SC_CMD_PROGRESS_H

#include "metrics/events/events.h"

struct sc_progress;

/* Listens to the bus, which must outlive it. */
struct sc_error *sc_progress_new(struct sc_bus *bus, FILE *to, struct sc_progress **ret);
void sc_progress_free(struct sc_progress *p); /* after the bus has fallen silent; NULL is fine */
/* Around each statement; NULL is fine. */
void sc_progress_begin(struct sc_progress *p);
void sc_progress_end(struct sc_progress *p);

#endif
