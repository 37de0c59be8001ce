/* The lines of the event log in memory, for a program that asks for them now and then. Does no I/O. One thread at a
 * time. Past `bytes_max` the oldest lines go, and the next reader is told how many. */
#ifndef SC_EVENTLOG_FEED_H
#define SC_EVENTLOG_FEED_H

#include "encoder.h"

struct sc_log_feed { /* zeroed but for bytes_max and encoder.hold_ms */
    struct sc_log_encoder encoder;
    size_t bytes_max;
    uint64_t n_dropped;
};

void sc_log_feed_event(void *feed, const struct sc_event *event); /* for sc_bus_subscribe */
/* Moves the lines that are due at `now`, on the events' clock, to *ret, which the caller frees. */
void sc_log_feed_take(struct sc_log_feed *feed, sc_ms now, struct sc_buf *ret);
void sc_log_feed_free(struct sc_log_feed *feed);

#endif
