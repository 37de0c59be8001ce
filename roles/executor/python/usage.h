/* Charges a Python worker's CPU time, waits and I/O to the task that the calling thread works for, and lets that task
 * sample its stack. */
#ifndef SC_EXECUTOR_PYTHON_USAGE_H
#define SC_EXECUTOR_PYTHON_USAGE_H

#include "metrics/account/account.h"
#include "metrics/account/sampling.h"

struct sc_python_usage {              /* zeroed at first */
    int daemon, worker;               /* process IDs; 0: not known yet */
    struct sc_usage_counters charged; /* the daemon's until the worker has started, then the worker's */
    int64_t charged_s;                /* when sc_python_usage_settle was last due, on the monotonic clock */
    struct sc_sampled sampled;
    struct sc_usage_account *account; /* that samples its job; NULL: none */
};

/* The daemon has been asked for a worker. */
void sc_python_usage_requested(struct sc_python_usage *u);
void sc_python_usage_started(struct sc_python_usage *u, int worker);
void sc_python_usage_begin(struct sc_python_usage *u); /* of a job */
/* During a job, as often as convenient: charges the worker about once a second. */
void sc_python_usage_settle(struct sc_python_usage *u);
/* At the end of a job, before the worker is killed. */
void sc_python_usage_charge(struct sc_python_usage *u);

#endif
