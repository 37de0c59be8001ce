/* The release of a peer, as the `release` members of control.proto give it: the content of the file VERSION.
 *
 * Masters and workers of adjacent releases work together, but a driver and its executors share the format of plans and
 * the meaning of every function, so their releases must be equal. */
#ifndef SC_PROTO_RELEASE_H
#define SC_PROTO_RELEASE_H

#include "base/error.h"

#define SC_RELEASE_CHARS 32

/* NULL if the releases are equal. `executor` says which one it is. */
static inline struct sc_error *sc_release_check(const char *of_driver, const char *of_executor, const char *executor) {
    if (!strcmp(of_driver, of_executor))
        return NULL;
    char reason[512];
    snprintf(reason, sizeof reason,
             "the driver is of release %.31s, but %s is of release %.31s; install the same release on both, and "
             "restart a worker after you replace its files",
             of_driver, executor, of_executor);
    return SC_ERR(JOB_ABORTED, {"reason", reason});
}

#endif
