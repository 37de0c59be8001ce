/* How many rows the operators above a node make of each of its rows. A small range that is multiplied is worth tasks.
 */
#include "physical.h"

#include <math.h>

#define ROW_BYTES 8.0 /* what a row that is made counts for against the least size of a task */

/* 0 for the input that will be built, which gains nothing from tasks. */
static double of_join(struct sc_opt *o, const struct sc_logical *join, uint32_t side) {
    const struct sc_logical *input = join->children[side], *other = join->children[!side];
    const double rows = sc_stats_rows(o, input), other_rows = sc_stats_rows(o, other);
    const bool is_smaller = side ? rows <= other_rows : rows < other_rows;
    if (other->op != SC_L_HINT && (is_smaller || input->op == SC_L_HINT))
        return 0;
    /* Without keys it may try every pair. */
    return sc_join_keys_of(o, join).keys[0].n ? SC_MAX(sc_stats_rows(o, join) / rows, 1) : other_rows;
}

struct sc_error *sc_fanout_descend(struct sc_planner *p, const struct sc_logical *n) {
    const struct sc_logical *parent = p->fanout.node;
    double factor = 0;
    uint32_t at = 0;
    while (parent && at < parent->n_children && parent->children[at] != n)
        at++;
    if (p->gang || !parent || at == parent->n_children)
        factor = 0;
    else if (parent->op == SC_L_JOIN)
        factor = of_join(&p->o, parent, at);
    else if (parent->op == SC_L_GENERATE)
        factor = sc_stats_list_length(parent->generate.list, INFINITY); /* the stated partitions are the best guess */
    else if (parent->op == SC_L_EXPAND)
        factor = parent->expand.n_sets;
    else if (parent->op == SC_L_UNION || sc_logical_keeps_layout(parent))
        factor = 1;
    p->fanout = (struct sc_fanout){n, factor > 0 ? p->fanout.factor * factor : 1};
    return NULL;
}

uint64_t sc_fanout_tasks(const struct sc_planner *p, uint64_t rows, uint32_t n_partitions) {
    if (p->fanout.factor <= 1 || !rows)
        return 1;
    const double least = (double)SC_MAX(p->settings.sizing.min_bytes, (uint64_t)1);
    const double worthwhile = (double)rows * p->fanout.factor * ROW_BYTES / least;
    const uint64_t most = SC_MIN(SC_MIN(rows, (uint64_t)n_partitions), sc_physical_slots(p));
    return worthwhile < (double)most ? (uint64_t)SC_MAX(worthwhile, 1) : most;
}
