/* The data metrics of a task, from the figures of its operators and from what they have counted. */
#include "private.h"

/* A shared operator stands in several places, so rows are taken away once they are counted. */
static void add_input_rows(const struct sc_plan *p, struct sc_op_metrics *ops, struct sc_task_metrics *to) {
    const bool is_input = p->op == SC_OP_SCAN || p->op == SC_OP_RANGE || p->op == SC_OP_VALUES;
    if (is_input || (p->op == SC_OP_READ && p->read.stage < SC_READ_ROUND))
        to->v[is_input ? SC_TM_INPUT_ROWS : SC_TM_SHUFFLE_READ_ROWS] += ops[p->id].rows;
    ops[p->id].rows = 0;
    for (uint32_t i = 0; i < p->n_children; i++)
        add_input_rows(p->children[i], ops, to);
}

void sc_executor_add_data_metrics(const struct task_view *view, struct sc_op_metrics *ops, struct sc_task_metrics *to) {
    const struct sc_task_spec *spec = view->spec;
    sc_shuffle_source_add_metrics(view->source, to);
    add_input_rows(spec->stage->root, ops, to);
    for (uint32_t i = 0; i < spec->n_metrics; i++) {
        to->v[SC_TM_SPILL_BYTES] += ops[i].spilled_bytes;
        to->v[SC_TM_PEAK_MEMORY] += ops[i].peak_bytes;
    }
    for (enum sc_task_metric i = 0; i < SC_TM_COUNT; i++)
        to->v[i] += spec->counters->v[i];
}

struct sc_error *sc_executor_list_figures(struct sc_arena *a, const struct sc_op_metrics *ops, uint32_t n,
                                          Sc__OpFigures ***ret, size_t *ret_n) {
    Sc__OpFigures *v = SC_NEW_N(a, Sc__OpFigures, n);
    *ret = SC_NEW_N(a, Sc__OpFigures *, n);
    *ret_n = 0;
    if (!v || !*ret)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        if (!ops[i].batches && !ops[i].cpu_ns)
            continue;
        sc__op_figures__init(&v[i]);
        v[i].op = i;
        v[i].rows = ops[i].rows;
        v[i].batches = ops[i].batches;
        v[i].cpu_ns = ops[i].cpu_ns;
        v[i].spilled = ops[i].spilled_bytes;
        v[i].peak = ops[i].peak_bytes;
        v[i].algorithms = ops[i].algorithms;
        v[i].is_cut_short = ops[i].is_cut_short;
        (*ret)[(*ret_n)++] = &v[i];
    }
    return NULL;
}
