/* What forced distribution (compiler/choices.h) needs beyond single choices: inputs that lie in several tasks, and
 * counts of partitions and tasks. */
#include "physical.h"

#define PARTITIONS_MAX 5u
#define TASKS_MAX 7u
#define RANGE_ROWS_MAX 4096u /* that are written down as values */

enum placement { IN_EVERY_TASK, IN_ONE_TASK, SPREAD, PLACEMENTS = SPREAD + 2 };

uint32_t sc_forced_parts(const struct sc_planner *p) {
    return 1 + sc_choose_below(p->seed, SC_CHOICE_PARTITIONS, p->key.node, PARTITIONS_MAX);
}

/* The rows of a leaf, each followed by the number of its partition. */
static struct sc_error *number_rows(struct sc_planner *p, const struct sc_logical *n, uint64_t n_rows, uint32_t n_parts,
                                    const struct sc_value ***ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(p->o.a, const struct sc_value *, n_rows));
    for (uint64_t r = 0; r < n_rows; r++) {
        struct sc_value *row = SC_NEW_N(p->o.a, struct sc_value, n->n_out + 1);
        SC_TRY_ALLOC((*ret)[r] = row);
        for (uint32_t i = 0; i < n->n_out; i++)
            row[i] = n->op == SC_L_VALUES
                         ? n->values.rows[r][i]
                         : (struct sc_value){.i = (int64_t)(n->range.start + (sc_i128)n->range.step * r)};
        row[n->n_out].i = (int64_t)(r * n_parts / n_rows);
    }
    return NULL;
}

static struct sc_error *spread_in_order(struct sc_planner *p, const struct sc_logical *n, uint64_t n_rows,
                                        struct sc_frag *f) {
    const uint32_t n_parts = 1 + sc_forced_parts(p);
    struct sc_attr *out = SC_NEW_N(p->o.a, struct sc_attr, n->n_out + 1);
    struct sc_sort_key *key = SC_NEW(p->o.a, struct sc_sort_key);
    if (!out || !key)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n->n_out; i++)
        out[i] = n->out[i];
    out[n->n_out] = (struct sc_attr){p->o.next_id++, SC_STR("partition_id"), sc_type_of(SC_T_INT), false};
    SC_TRY(sc_physical_node(p, SC_OP_VALUES, out, n->n_out + 1, NULL, 0, f->rows, f));
    f->root->values.n_rows = n_rows;
    SC_TRY(number_rows(p, n, n_rows, n_parts, &f->root->values.rows));
    SC_TRY_ALLOC(key->expr = sc_expr_column(p->o.a, n->n_out, out[n->n_out].type, false, out[n->n_out].name));
    SC_TRY(sc_exchange_range(p, f, key, 1, -0.5, n_parts - 0.5, n_parts));
    return sc_physical_arrange(p, n->out, n->n_out, f);
}

struct sc_error *sc_forced_leaf(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    if (!p->seed || p->is_pinned || sc_plan_partition_count(f->root))
        return NULL;
    const uint32_t placement = sc_choose_below(p->seed, SC_CHOICE_LEAF, p->key.node, PLACEMENTS);
    const uint64_t n_rows =
        n->op == SC_L_VALUES ? n->values.n_rows : sc_range_count(n->range.start, n->range.end, n->range.step);
    if (placement == IN_EVERY_TASK)
        return NULL;
    if (placement == IN_ONE_TASK || (n->op == SC_L_RANGE && n_rows > RANGE_ROWS_MAX))
        return sc_exchange_single(p, f);
    return spread_in_order(p, n, n_rows, f);
}

struct sc_error *sc_forced_positions(struct sc_planner *p, struct sc_frag *f) {
    const bool deals = sc_frag_is_one(f) && sc_physical_choose(p, SC_CHOICE_LEAF, false);
    return deals ? sc_exchange_even(p, f, sc_forced_parts(p)) : NULL;
}

void sc_forced_sizing(const struct sc_planner *p, const struct sc_draft *d, struct sc_task_sizing *sizing) {
    const uint64_t site = (uint64_t)d->key.node << 32 | d->key.exchange;
    if (!p->seed)
        return;
    sizing->forced_tasks = 1 + sc_choose_below(p->seed, SC_CHOICE_TASKS, site, TASKS_MAX);
    sizing->no_coalescing |= !sc_choose_below(p->seed, SC_CHOICE_COALESCING, site, 4);
    sizing->forces_merges = sc_choose(p->seed, SC_CHOICE_MERGED_OUTPUTS, site, false);
    if (sizing->skew_bytes != UINT64_MAX && sc_choose(p->seed, SC_CHOICE_SKEW, site, false)) {
        sizing->skew_bytes = 1;
        sizing->skew_factor = sizing->skew_factor > 0 && sc_choose(p->seed, SC_CHOICE_SKEW, ~site, false);
    }
}
