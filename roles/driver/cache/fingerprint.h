/* Fingerprints of analyzed plans: equal for plans that return the same rows in the same columns.
 *
 * Attribute ids, column names, hints, projections that change nothing, the current time and the seeds that a SQL view
 * gets at each use do not count. A reference to a shared subplan counts as its body. Pure. */
#ifndef SC_CACHE_FINGERPRINT_H
#define SC_CACHE_FINGERPRINT_H

#include "roles/driver/compiler/logical.h"

struct sc_digest {
    uint64_t low, high;
};

static inline bool sc_digest_eq(struct sc_digest a, struct sc_digest b) {
    return a.low == b.low && a.high == b.high;
}
struct sc_digest sc_digest_of(const void *p, size_t n);

struct sc_fingerprint {
    struct sc_digest plan; /* its operators, and which tables it reads; of a glob pattern, which files */
    uint64_t files;        /* the files that these tables have */
};

/* Called for every subplan, those of subqueries too, children first; not for a node that counts as its child. */
typedef struct sc_error *(*sc_fingerprint_fn)(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg);

/* `visit` may be NULL. */
struct sc_error *sc_fingerprint(const struct sc_logical *plan, sc_fingerprint_fn visit, void *arg,
                                struct sc_fingerprint *ret);
/* With the time zone that its expressions without one are evaluated in, so that it equals a copy for another session.
 */
struct sc_error *sc_fingerprint_in(const char *time_zone, const struct sc_logical *plan, sc_fingerprint_fn visit,
                                   void *arg, struct sc_fingerprint *ret);
/* For comparing the subplans of one statement: hints and times count too, tables are equal only if they are the same
 * object, and a subplan with a non-deterministic function equals no other. References to shared subplans are visited.
 */
struct sc_error *sc_fingerprint_exact(const struct sc_logical *plan, sc_fingerprint_fn visit, void *arg);

#endif
