/* Whose a job is, for the listener bus and for FAIR scheduling. One thread: that of the statement. */
#ifndef SC_APP_OWNER_H
#define SC_APP_OWNER_H

#include "base/clock.h"
#include "base/error.h"

struct sc_batch;
struct sc_execution;
struct sc_job_repair;

/* Spark's local properties. Each may be zero; all are borrowed. */
struct sc_job_properties {
    const char *session; /* of Spark Connect */
    const char *description, *group;
    const char *pool; /* takes precedence over the setting spark.scheduler.pool */
    const char *json; /* an object with all that the program has set, for Python functions */
    const char *const *tags;
    uint32_t n_tags;
    struct sc_str user;
};

/* A statement, or a DataFrame action that consists of several. Its jobs are one SQL execution. */
struct sc_job_owner {
    struct sc_job_properties properties;
    struct sc_str text; /* describes it, unless the properties do */
    sc_ms started;
    struct sc_execution *execution; /* set with the first job or statement; end it with sc_execution_end */
};

/* Takes the first rows of a result while its job still runs, on the thread that waits for the job. The job's cursor
 * begins after them. */
struct sc_early_rows {
    /* `b` is borrowed; NULL: no more rows are ready for now. An error ends the job. */
    struct sc_error *(*put)(struct sc_early_rows *self, const struct sc_batch *b);
    bool has_begun; /* set by the runner: the query cannot be run again */
};

struct sc_job_origin {
    struct sc_job_owner *owner;   /* may be NULL */
    const char *description;      /* NULL: the owner's */
    struct sc_early_rows *early;  /* NULL: all rows come from the cursor */
    struct sc_job_repair *repair; /* runner.h; NULL: the loss of a shard that it needs ends the job */
};

/* Frees it; NULL is fine. `why`, NULL after success, stays the caller's. */
void sc_execution_end(struct sc_execution *x, const struct sc_error *why);

#endif
