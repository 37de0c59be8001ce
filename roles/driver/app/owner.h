/* Whose a job is, for the listener bus and for FAIR scheduling. One thread: that of the statement. */
#ifndef SC_APP_OWNER_H
#define SC_APP_OWNER_H

#include "base/clock.h"
#include "base/error.h"

struct sc_execution;

/* Spark's local properties. Each may be zero; all are borrowed. */
struct sc_job_properties {
    const char *session; /* of Spark Connect */
    const char *description, *group;
    const char *pool; /* takes precedence over the setting spark.scheduler.pool */
    const char *const *tags;
    uint32_t n_tags;
};

/* A statement, or a DataFrame action that consists of several. Its jobs are one SQL execution. */
struct sc_job_owner {
    struct sc_job_properties properties;
    struct sc_str text; /* describes it, unless the properties do */
    sc_ms started;
    struct sc_execution *execution; /* set by the runner with the first job; end it with sc_execution_end */
};

struct sc_job_origin {
    struct sc_job_owner *owner; /* may be NULL */
    const char *description;    /* NULL: the owner's */
};

/* Frees it; NULL is fine. `why`, NULL after success, stays the caller's. */
void sc_execution_end(struct sc_execution *x, const struct sc_error *why);

#endif
