#include "owned.h"

#include "roles/common/plan/morsels.h"

static void add(struct sc_owned_partitions *owned, uint64_t from, uint64_t to) {
    for (uint64_t id = from; id < SC_MIN(to, (uint64_t)owned->n); id++)
        sc_bit_set(owned->bits, (uint32_t)id);
}

static void add_splits(const struct sc_exec *x, const struct sc_scan *scan, struct sc_owned_partitions *owned) {
    uint32_t n;
    const struct sc_split *splits = sc_scan_splits(x, scan, &n);
    for (uint32_t i = 0; i < n; i++)
        if (splits[i].number)
            add(owned, splits[i].number - 1, splits[i].number);
}

static void add_repartitioned(const struct sc_task_spec *task, const struct sc_repartition *r,
                              struct sc_owned_partitions *owned) {
    if (r->cut != SC_CUT_BY_ID) { /* as in Spark, there are only as many as the rows fill, but at least one */
        const uint32_t first = r->cut == SC_CUT_TASK ? SC_MIN(task->index, r->n - 1) : 0;
        add(owned, first, first + 1);
    } else if (!r->shuffle_partitions) {
        add(owned, 0, r->n);
    } else {
        for (uint32_t i = 0; i < task->n_partitions; i++)
            add(owned, sc_repartition_first_id(r, task->partitions[i]),
                sc_repartition_first_id(r, task->partitions[i] + (uint64_t)1));
    }
}

static bool keeps_partitions(const struct sc_plan *p) {
    return p->op == SC_OP_REPARTITION && p->repartition.cut == SC_CUT_BY_ID &&
           sc_repartition_key_keeps(p->repartition.keys[0].expr);
}

struct sc_error *sc_owned_partitions_find(struct sc_exec *x, const struct sc_plan *p, struct sc_owned_partitions *ret) {
    ret->n = SC_MIN(sc_plan_partition_count(p), SC_REPARTITION_MAX);
    SC_TRY_ALLOC(ret->bits = SC_NEW_N(&x->arena, uint64_t, SC_BITS_WORDS(ret->n)));
    p = sc_plan_morsel_source(p);
    while (keeps_partitions(p))
        p = sc_plan_morsel_source(p->children[0]);
    if (p->op == SC_OP_SCAN)
        add_splits(x, &p->scan, ret);
    else if (p->op == SC_OP_REPARTITION)
        add_repartitioned(x->spec, &p->repartition, ret);
    else if (p->op == SC_OP_RANGE && p->range.step && sc_range_count(p->range.start, p->range.end, p->range.step))
        add(ret, 0, ret->n); /* Spark's empty range has no partitions */
    return NULL;
}
