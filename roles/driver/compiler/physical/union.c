/* UNION ALL. On a cluster its branches share a stage, whose tasks each read some splits or shuffle partitions of some
 * of them. Only a branch that cannot run in just any number of tasks gets a stage of its own. */
#include "physical.h"

static bool repartitions(const struct sc_plan *n) {
    for (uint32_t i = 0; i < n->n_children; i++)
        if (repartitions(n->children[i]))
            return true;
    return n->op == SC_OP_REPARTITION;
}

static bool is_divisible(const struct sc_frag *f) {
    return !sc_frag_is_one(f) && !repartitions(f->root);
}

/* The scheduler cuts datasets by where they lie and files by their size, so a stage has splits of one kind. */
static struct sc_error *share_stage(struct sc_planner *p, struct sc_frag *f, uint32_t n, struct sc_frag *ret) {
    bool reads_files = false, is_ordered = false;
    for (uint32_t i = 0; i < n; i++) {
        reads_files |= f[i].spread == SC_SPREAD_SPLITS && is_divisible(&f[i]) && !sc_plan_reads_dataset(f[i].root);
        is_ordered |= sc_plan_is_sorted(f[i].root);
    }
    ret->spread = SC_SPREAD_PARTS;
    for (uint32_t i = 0; i < n; i++) {
        p->key.exchange = i;
        const struct sc_submitted *was = sc_physical_find_submitted(p); /* the other branches may have changed since */
        const struct sc_stage *st = was ? &p->submissions->stages.v[was->stage] : NULL;
        const bool keeps_order =
            is_ordered && sc_frag_is_one(&f[i]) && f[i].bytes <= (double)p->settings.sizing.max_bytes;
        if (st ? st->output == SC_OUT_SINGLE : keeps_order)
            SC_TRY(sc_exchange_single(p, &f[i]));
        else if (st)
            SC_TRY(sc_exchange_even(p, &f[i], st->n_partitions));
        else if (!is_divisible(&f[i]) || (reads_files && sc_plan_reads_dataset(f[i].root)))
            SC_TRY(sc_exchange_even(p, &f[i], sc_exchange_parts(p, f[i].bytes)));
        if (f[i].spread == SC_SPREAD_SPLITS)
            ret->spread = SC_SPREAD_SPLITS;
    }
    return NULL;
}

struct sc_error *sc_physical_concatenate(struct sc_planner *p, const struct sc_logical *n, const struct sc_frag *f,
                                         uint32_t count, double rows, struct sc_frag *ret) {
    struct sc_plan **roots = SC_NEW_N(p->o.a, struct sc_plan *, count);
    SC_TRY_ALLOC(roots);
    for (uint32_t i = 0; i < count; i++)
        roots[i] = f[i].root;
    SC_TRY(sc_physical_node(p, SC_OP_UNION, n->out, n->n_out, roots, count, rows, ret));
    for (uint32_t i = 0; i < n->n_out; i++) {
        bool *nullable = &ret->root->out.fields[i].nullable;
        *nullable = false;
        for (uint32_t c = 0; c < count; c++)
            *nullable |= roots[c]->out.fields[i].nullable;
    }
    return NULL;
}

struct sc_error *sc_physical_union(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret) {
    struct sc_frag *f = SC_NEW_N(p->o.a, struct sc_frag, n->n_children);
    bool is_one = true;
    SC_TRY_ALLOC(f);
    for (uint32_t i = 0; i < n->n_children; i++) {
        SC_TRY(sc_physical_lower(p, n->children[i], &f[i]));
        SC_TRY(sc_physical_arrange(p, n->children[i]->out, n->children[i]->n_out, &f[i]));
        is_one &= sc_frag_is_one(&f[i]);
    }
    *ret = (struct sc_frag){.spread = SC_SPREAD_ONE};
    if (!is_one)
        SC_TRY(share_stage(p, f, n->n_children, ret));
    for (uint32_t i = 0; i < n->n_children; i++) {
        ret->correction += p->gang ? 0 : f[i].rows / rows;
        ret->is_filtered |= f[i].is_filtered;
    }
    return sc_physical_concatenate(p, n, f, n->n_children, rows, ret);
}
