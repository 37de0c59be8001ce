/* How many rows the operators above a node make of each of its rows. A small range that is multiplied is worth tasks.
 */
#include "physical.h"

#include <math.h>

#define ROW_BYTES 8.0 /* what a row that is made counts for against the least size of a task */

/* *ret is 0 for the input that will be built, which gains nothing from tasks. */
static struct sc_error *of_join(struct sc_planner *p, const struct sc_logical *join, int side, double *ret) {
    const struct sc_logical *input = join->children[side], *other = join->children[1 - side];
    struct sc_ids ids[2] = {{0}, {0}};
    struct sc_exprs conjuncts = {0};
    double rows, other_rows, joined_rows;
    SC_TRY(sc_stats_rows(&p->o, input, &rows));
    SC_TRY(sc_stats_rows(&p->o, other, &other_rows));
    SC_TRY(sc_stats_rows(&p->o, join, &joined_rows));
    const bool is_smaller = side ? rows <= other_rows : rows < other_rows;
    *ret = 0;
    if (other->op != SC_L_HINT && (is_smaller || input->op == SC_L_HINT))
        return NULL;
    if (!sc_ids_add_out(p->o.a, &ids[0], input) || !sc_ids_add_out(p->o.a, &ids[1], other) ||
        (join->join.condition && !sc_opt_split(p->o.a, join->join.condition, &conjuncts)))
        return sc_error_no_memory();
    struct sc_equi key = {0};
    for (size_t i = 0; i < conjuncts.n && !key.left; i++)
        SC_TRY(sc_opt_equi(&p->o, conjuncts.v[i], &ids[0], &ids[1], &key));
    *ret = key.left ? SC_MAX(joined_rows / rows, 1) : other_rows; /* without keys it may try every pair */
    return NULL;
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
        SC_TRY(of_join(p, parent, (int)at, &factor));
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
