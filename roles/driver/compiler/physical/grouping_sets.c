/* Grouping sets from one pre-aggregation. An Aggregate over an Expand reads each row once for each set. Here rows are
 * first grouped by the keys of all sets together, and the Expand repeats those groups with their aggregation states.
 * Merging states is what a final aggregate does after any shuffle, so types, FILTER and overflow stay as they were. */
#include "physical.h"
#include "roles/common/plan/optimizations.h"
#include "roles/driver/compiler/optimizer/grouping/sets.h"

static const struct sc_expr *column_of(struct sc_arena *a, const struct sc_schema *in, uint32_t i) {
    return sc_expr_column(a, i, in->fields[i].type, in->fields[i].nullable, in->fields[i].name);
}

/* Repeats the groups of f, which has s->keys and then states, for each set. */
static struct sc_error *expand_states(struct sc_planner *p, const struct sc_grouping_sets *s, struct sc_frag *f) {
    struct sc_arena *a = p->o.a;
    const struct sc_schema *in = &f->root->out;
    uint32_t n_groups = s->aggregate->exprs.n_groups, n_sets = s->expand->expand.n_sets;
    uint32_t n_keys = (uint32_t)s->keys.n, n = n_groups + in->n - n_keys;
    const struct sc_expr **exprs = SC_NEW_N(a, const struct sc_expr *, (size_t)n *n_sets);
    struct sc_attr *out = SC_NEW_N(a, struct sc_attr, n);
    SC_TRY_ALLOC(exprs);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < n; i++) {
        struct sc_str name = i < n_groups ? s->aggregate->out[i].name : in->fields[n_keys + i - n_groups].name;
        bool nullable = false;
        for (uint32_t set = 0; set < n_sets; set++) {
            uint32_t from = sc_grouping_sets_column(s, set, i);
            const struct sc_expr *e =
                from == UINT32_MAX ? s->by_set[(size_t)set * n_groups + i] : column_of(a, in, from);
            SC_TRY_ALLOC(e);
            exprs[(size_t)set * n + i] = e;
            nullable |= e->nullable;
        }
        out[i] = (struct sc_attr){p->o.next_id++, name, exprs[i]->type, nullable};
    }
    SC_TRY(sc_physical_node(p, SC_OP_EXPAND, out, n, &f->root, 1, f->rows * n_sets, f));
    f->root->expand.exprs = exprs;
    f->root->expand.n_sets = n_sets;
    f->n_keys = 0; /* a set's keys are not those that the rows were partitioned by */
    return NULL;
}

/* It is one more grouping, which leaves groups to repeat for each set instead of rows. */
static bool pays_to_group_first(struct sc_opt *o, const struct sc_grouping_sets *s) {
    const double rows = sc_stats_rows(o, s->finest->children[0]), groups = sc_stats_rows(o, s->finest);
    const struct sc_volume finest = {groups, sc_stats_bytes(o, s->finest) / groups};
    const struct sc_volume spared = {(rows - groups) * s->expand->expand.n_sets, finest.row_bytes};
    return sc_cost_of_grouping(o, s->finest, rows, finest) <=
           sc_cost_of_copying(spared) + sc_cost_of_grouping(o, s->aggregate, spared.rows, finest) -
               sc_cost_of_grouping(o, s->aggregate, 0, finest);
}

struct sc_error *sc_physical_grouping_sets(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f,
                                           const struct sc_expr ***ret_calls) {
    const struct sc_grouping_sets s = sc_grouping_sets_of(&p->o, n);
    *ret_calls = NULL;
    if (!s.finest || !sc_optimizes(p->excluded, SC_OPTIMIZE_GROUPING_SETS))
        return NULL;
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++)
        if (!sc_node_ignores_order(n->exprs.exprs[i], NULL))
            return NULL;
    const double groups = sc_stats_rows(&p->o, s.finest);
    if (!s.has_finest && !pays_to_group_first(&p->o, &s))
        return NULL;
    SC_TRY(sc_physical_partial(p, s.finest, groups, f));
    *ret_calls = f->root->agg.aggs;
    return expand_states(p, &s, f);
}
