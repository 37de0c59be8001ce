/* Has whoever serves shuffle files remove those that no job needs.
 *
 * That happens a little later, for all jobs of a second at once, since cancelled tasks may still write. Every message
 * also names the stage below which all files can go, which makes up for messages that were lost. */
#ifndef SC_CLUSTER_CLEANUP_H
#define SC_CLUSTER_CLEANUP_H

#include "roster.h"

struct sc_shuffle_cleanup { /* zeroed at first */
    struct sc_obsolete_stages {
        uint32_t first, n;
        sc_ms at;
    } * log; /* oldest first */
    size_t n, capacity, n_due;
    uint32_t files_end;         /* no stage from here on has left files */
    uint32_t below, below_next; /* nobody needs files of lower stages; what that will be at the next tick */
};

void sc_cleanup_add(struct sc_shuffle_cleanup *c, sc_ms now, uint32_t first_stage, uint32_t n);
/* Every second: one call of the first, then one of the second for each server. *told_below is that server's own. */
void sc_cleanup_advance(struct sc_shuffle_cleanup *c, const struct sc_roster *r);
void sc_cleanup_send(const struct sc_shuffle_cleanup *c, struct sc_roster *r, uint64_t peer, uint32_t *told_below);
void sc_cleanup_free(struct sc_shuffle_cleanup *c);

#endif
