/* Which share of a task is done. A pipeline counts by its morsels, and weighs as much as the rows that it is expected
 * to read. */
#include "pipeline.h"

#define UNKNOWN_ROWS 10000.0 /* of a leaf that has no estimate */
#define REDUCTION 0.02       /* the rows that an aggregate, a limit or a write is assumed to leave */
#define PYTHON_COST 20.0     /* of a row, compared to one without Python */

static bool is_leaf(const struct sc_node *n) {
    return n->plan && !n->plan->n_children;
}

static bool keeps_rows(const struct sc_node *n) {
    return n->plan && (n->plan->op == SC_OP_SORT || n->plan->op == SC_OP_WINDOW || n->plan->op == SC_OP_REPARTITION);
}

uint32_t sc_pipe_find_python(const struct sc_pipe *p) {
    uint32_t i = 0;
    while (i < p->n_ops && !(p->ops[i]->plan && p->ops[i]->plan->op == SC_OP_PYTHON))
        i++;
    return i;
}

void sc_pipes_weigh(struct sc_pipes *pipes) {
    for (struct sc_pipe *p = pipes->first; p; p = p->next) {
        const struct sc_node *source = p->source;
        double rows = source->run.fed_rows * (keeps_rows(source) ? 1 : REDUCTION);
        if (is_leaf(source))
            rows = source->input_rows ? (double)source->input_rows : UNKNOWN_ROWS;
        p->sink->run.fed_rows += rows;
        p->weight = rows * (sc_pipe_find_python(p) < p->n_ops ? PYTHON_COST : 1);
        pipes->weight += p->weight;
    }
}

void sc_pipes_count_end(struct sc_pipes *pipes, const struct sc_pipe *p) {
    pipes->ended_weight += p->weight;
    pipes->ended_splits += is_leaf(p->source) ? p->morsels : 0;
}

/* A sort may have a single morsel, but it knows its rows. */
static double share_by_rows(const struct sc_node *source, const struct sc_op_metrics *ops, uint32_t n_ops) {
    if (!keeps_rows(source) || source->plan->id >= n_ops || source->plan->children[0]->id >= n_ops)
        return 0;
    const uint64_t all = ops[source->plan->children[0]->id].rows;
    return all ? SC_MIN((double)ops[source->plan->id].rows / (double)all, 1.0) : 0;
}

void sc_pipes_position(const struct sc_pipes *pipes, const struct sc_op_metrics *ops, uint32_t n_ops,
                       struct sc_task_position *ret) {
    double done = pipes->ended_weight;
    ret->splits = ret->splits_done = pipes->ended_splits;
    for (const struct sc_pipe *p = pipes->first; p; p = p->next) {
        if (p->state != SC_PIPE_RUNNING || !p->morsels)
            continue;
        const double by_morsels = ((double)p->done_morsels + p->partial_morsels) / (double)p->morsels;
        const bool is_direct = sc_pipe_find_python(p) == p->n_ops; /* else rows may still wait for Python */
        done += p->weight * SC_MAX(by_morsels, is_direct ? share_by_rows(p->source, ops, n_ops) : 0);
        ret->splits += is_leaf(p->source) ? p->morsels : 0;
        ret->splits_done += is_leaf(p->source) ? p->done_morsels : 0;
    }
    ret->share = pipes->weight > 0 ? SC_MIN(done / pipes->weight, 1.0) : 0;
}
