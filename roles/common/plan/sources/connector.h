/* The context of a connector from a JAR: a record (record.h) that goes with each of its calls and jobs. Pure.
 *
 *   "name"        of the data source, for errors
 *   "timeout ms"  without progress; 0: none
 *   "secret"      any number of texts that no message may show
 *   "writes"      1: a partition that has ended may have committed rows
 *   "application", "session"   records of settings; the session's take precedence */
#ifndef SC_PLAN_CONNECTOR_H
#define SC_PLAN_CONNECTOR_H

#include "roles/common/plan/record.h"

#define SC_CONNECTOR_CONTEXT "connector" /* its field in a function's record, and in a job's */
/* Of a job that writes: its number of partitions; 0: each task has one. */
#define SC_CONNECTOR_PARTITIONS "written partitions"

/* A failed job has no rows, so a partition that commits also reports its message among the accumulator updates: after
 * this mark and the ID of its write. */
#define SC_COMMIT_REPORT_MARK "sparkc commit "

/* .p NULL: the record is not a connector's. */
static inline struct sc_str sc_connector_context(struct sc_str record) {
    struct sc_str context;
    return sc_record_find(&record, SC_CONNECTOR_CONTEXT, &context) ? context : (struct sc_str){0};
}

static inline bool sc_connector_writes(struct sc_str record) {
    return sc_record_number(sc_connector_context(record), "writes") != 0;
}

/* Adds a field "secret" for each part of a value that `shown`, its redacted form, hides. */
void sc_connector_put_secrets(struct sc_buf *context, struct sc_str value, struct sc_str shown);
/* A copy in `a` of a connector's text, without its secrets and what looks like one. NULL: out of memory. */
char *sc_connector_redact(struct sc_arena *a, struct sc_str context, struct sc_str text);

#endif
