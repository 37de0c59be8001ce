/* Reads an event log, ours or that of Spark 3 or 4, as events whose `at` is in milliseconds since 1970. Memory is
 * bounded whatever the log holds. Unknown events are skipped. Any thread; blocks. */
#ifndef SC_EVENTLOG_REPLAY_H
#define SC_EVENTLOG_REPLAY_H

#include "layout.h"
#include "metrics/events/events.h"

#define SC_LOG_LINE_BYTES_MAX ((size_t)64 << 20)

struct sc_replay {
    const struct sc_storage *storage;
    const struct sc_logged_app *log;
    const struct sc_cancel *cancel; /* may be NULL */
    void (*on_event)(void *arg, const struct sc_event *event);
    void *arg;
    /* Only APP_START and APP_END, from the first and the last file. This parses a few lines. */
    bool is_summary;
};

struct sc_replay_report {
    char attempt[32];      /* of the application, where its cluster manager numbers them; else empty */
    char problem[512];     /* why events are missing, a sentence; empty if none is */
    bool may_be_transient; /* the storage failed, so reading again may give more */
};

/* A log that is truncated, corrupt or partly unreadable gives the events that it has and a problem. The end of a log
 * in progress is not a problem. Fails only with CANCELLED or OUT_OF_MEMORY. */
struct sc_error *sc_log_replay(const struct sc_replay *replay, struct sc_replay_report *ret);

#endif
