/* The files that the versions since some time need. In doubt, a file is needed. Private to the directory. */
#ifndef SC_MAINTENANCE_RETAINED_H
#define SC_MAINTENANCE_RETAINED_H

#include "maintenance.h"

struct sc_delta_retained {
    struct sc_delta_visitor visitor;
    struct sc_delta_transaction *t;
    int64_t since_ms;
    int64_t version;       /* the newest that is accounted for */
    struct sc_map expired; /* for LITE: the paths that the log gave up before that time */
    bool is_traceable;     /* the log has all commits, or those since a VACUUM */
    /* Private. */
    struct sc_map paths, names, inodes;
};

/* Of t->snapshot and the versions before it. *ret must stay in place. */
struct sc_error *sc_delta_find_retained(struct sc_delta_transaction *t, int64_t since_ms,
                                        struct sc_delta_retained *ret);
/* Adds all files that newer commits name. */
struct sc_error *sc_delta_update_retained(struct sc_delta_retained *r);
struct sc_error *sc_delta_is_retained(const struct sc_delta_retained *r, struct sc_str path, bool *ret);

#endif
