/* What a session asks of the layers above it, which it cannot include. roles/driver/dispatch implements it.
 * The methods run on the statement's thread, and may start further statements of the same session. */
#ifndef SC_SESSION_DISPATCHER_H
#define SC_SESSION_DISPATCHER_H

#include "run.h"

struct sc_open_catalog; /* catalogs.h */

struct sc_dispatcher {
    /* Sets x->cache_clock, x->scope.open and x->env.estimate, before the statement reads the catalog. */
    void (*begin)(struct sc_run *x);
    /* Runs a query or a command as part of x. */
    struct sc_error *(*run)(struct sc_run *x, const struct sc_ast_statement *s);
    /* Appends what an unfinished analysis needs to x->facts. */
    struct sc_error *(*find_facts)(struct sc_run *x, const struct sc_analysis *an);
    /* Completes a catalog that has its name and options. The class may be empty for spark_catalog. */
    struct sc_error *(*open_catalog)(struct sc_run *x, struct sc_str class_name, struct sc_open_catalog *catalog);
    /* Adds the changes of a statement that has ended to the targets of its trial. */
    void (*record_trial)(struct sc_run *x, const struct sc_effects *effects);
};

/* `dispatcher` is static. Free the session with sc_session_free. */
struct sc_error *sc_session_create(const struct sc_session_env *env, const struct sc_dispatcher *dispatcher,
                                   struct sc_session **ret);

#endif
