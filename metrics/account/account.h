/* What the threads and Python workers of one task have used. Reference-counted, because a background read may outlive
 * its task. Any thread. A NULL account is valid everywhere and counts nothing. */
#ifndef SC_ACCOUNT_ACCOUNT_H
#define SC_ACCOUNT_ACCOUNT_H

#include <stdbool.h>

#include "shared.h"

struct sc_usage_account;
struct sc_sampling;
struct sc_task_metrics;

enum sc_account_role {
    SC_ROLE_COMPUTE,       /* runs the task's operators; only its waits are the task's */
    SC_ROLE_IO,            /* fetches or uploads in the background */
    SC_ROLE_PYTHON,        /* a Python worker */
    SC_ROLE_PYTHON_DAEMON, /* serves many tasks at once: explains a wait for Python, and is charged to none */
    SC_ROLE_COUNT
};

/* `shared` may be NULL, and outlives every thread that works for the account. NULL: out of memory. */
struct sc_usage_account *sc_account_new(const struct sc_shared_counters *shared);
struct sc_usage_account *sc_account_ref(struct sc_usage_account *a);
void sc_account_unref(struct sc_usage_account *a);
bool sc_account_has_other_users(const struct sc_usage_account *a);   /* than the caller, who has one reference */
struct sc_sampling *sc_account_sampling(struct sc_usage_account *a); /* `a` is not NULL */
const struct sc_shared_counters *sc_account_shared(const struct sc_usage_account *a);

/* Adds `after` minus `before`. */
void sc_account_charge(struct sc_usage_account *a, enum sc_account_role role, const struct sc_usage_counters *before,
                       const struct sc_usage_counters *after);

enum sc_language { SC_LANGUAGE_PYTHON = 1, SC_LANGUAGE_JVM = 2 };
/* Its workers, which are charged as SC_ROLE_PYTHON, run functions of that language. `a` may be NULL. */
void sc_account_note_language(struct sc_usage_account *a, enum sc_language language);

/* Sets the time and kernel rows of task_metrics.def, and leaves the others alone. */
void sc_account_read(const struct sc_usage_account *a, struct sc_task_metrics *metrics);

#endif
