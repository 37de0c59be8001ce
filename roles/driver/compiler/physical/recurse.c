/* WITH RECURSIVE: one task runs all rounds, each a plan for one executor. Large ones run as jobs (cache/recursion.h). */
#include "physical.h"

static struct sc_error *part(struct sc_planner *p, const struct sc_logical *n, struct sc_plan **ret) {
    struct sc_planner own = *p; /* nothing is shared with the plan around it */
    struct sc_frag f;
    own.cluster = p->gang ? p->cluster : p;
    own.gang = true;
    own.seed = 0;
    own.topology.executors = 1;
    memset(&own.drafts, 0, sizeof own.drafts);
    SC_TRY(sc_physical_lower(&own, n, &f));
    SC_TRY(sc_physical_arrange(&own, n->out, n->n_out, &f));
    p->o = own.o;
    p->next_id = own.next_id;
    p->claimed_hints = own.claimed_hints;
    *ret = f.root;
    return NULL;
}

struct sc_error *sc_physical_recurse(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret) {
    struct sc_plan *children[2];
    for (int i = 0; i < 2; i++) SC_TRY(part(p, n->children[i], &children[i]));
    SC_TRY(sc_physical_node(p, SC_OP_RECURSE, n->out, n->n_out, children, 2, rows, ret));
    ret->root->recurse.levels = n->recurse.levels;
    ret->root->recurse.rows = n->recurse.rows;
    ret->root->recurse.number = n->recurse.number;
    ret->spread = SC_SPREAD_ONE;
    return NULL;
}

/* Its partitions lie on several executors, so a stage of its own brings them to the recursion's task. */
struct sc_error *sc_physical_broadcast_dataset(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret) {
    struct sc_planner *cluster = p->cluster;
    cluster->o = p->o;
    cluster->next_id = p->next_id;
    SC_TRY(sc_physical_lower(cluster, n, ret));
    SC_TRY(sc_exchange_broadcast(cluster, ret));
    p->o = cluster->o;
    p->next_id = cluster->next_id;
    return NULL;
}

struct sc_error *sc_physical_round(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret) {
    SC_TRY(sc_physical_node(p, SC_OP_READ, n->out, n->n_out, NULL, 0, rows, ret));
    ret->root->read.stage = SC_READ_ROUND + n->round.number;
    ret->root->read.whole = true;
    ret->spread = SC_SPREAD_FIXED;
    return NULL;
}
