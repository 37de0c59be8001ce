#include "skew.h"

#include "roles/common/plan/branch.h"

struct search {
    struct sc_arena *a;
    const struct job *j;
    const struct sc_stage *stage;
    const struct sc_plan *top; /* the skew root */
    struct sc_skew_branches *found;
};

static bool join_streams(uint8_t type, uint32_t child) {
    const bool keeps_build = type == SC_JOIN_RIGHT || type == SC_JOIN_RIGHT_SEMI || type == SC_JOIN_RIGHT_ANTI;
    return type == SC_JOIN_INNER || (type != SC_JOIN_FULL && keeps_build == (child == 1));
}

/* Does it not matter which task has which rows of that child? */
static bool streams(const struct sc_plan *n, uint32_t child) {
    switch (n->op) {
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN:
        return join_streams(n->join.type, child);
    case SC_OP_AGGREGATE:
        return n->agg.phase == SC_AGG_PARTIAL;
    case SC_OP_UNION:
        return n->n_children == 1;
    case SC_OP_REPARTITION:
        return n->repartition.cut == SC_CUT_TASK && n->repartition.split_skew;
    case SC_OP_PROJECT:
    case SC_OP_FILTER:
    case SC_OP_EXPAND:
    case SC_OP_GENERATE:
    case SC_OP_TOPN: /* these two are partial unless they read a single partition */
    case SC_OP_LIMIT:
        return true;
    default:
        return false;
    }
}

static uint32_t count_reads(const struct sc_plan *n, uint32_t stage) {
    uint32_t count = n->op == SC_OP_READ && n->read.stage == stage;
    for (uint32_t i = 0; i < n->n_children; i++)
        count += count_reads(n->children[i], stage);
    return count;
}

/* Do its splits alone tell which rows a task has, and may a task be cut between any two? */
static bool is_cut_by_splits(const struct stage *st) {
    for (uint32_t i = 0; i < st->n_inputs; i++)
        if (st->is_partitioned[i])
            return false;
    return st->n_splits && !st->plan->max_tasks;
}

/* A task has the same map outputs wherever it reads a stage. Ranges are an order, except below a rebalancing, or
 * where the planner names the READ itself.
 * Retained rows may be computed again by a job with other map tasks, so their pieces are named by splits. */
static bool may_divide(const struct search *s, const struct sc_plan *root, uint32_t stage) {
    const struct stage *input = &s->j->stages[stage];
    if (s->j->retention.level != SC_RETAIN_NOTHING && s->stage->output == SC_OUT_RESULT && !is_cut_by_splits(input))
        return false;
    const uint8_t output = input->plan->output;
    const bool is_unordered = output == SC_OUT_HASH || output == SC_OUT_BROADCAST;
    return (is_unordered || s->top->op == SC_OP_REPARTITION || s->top->op == SC_OP_READ) &&
           count_reads(root, stage) == 1;
}

static struct sc_error *add_inputs(const struct search *s, const struct sc_plan *root, const struct sc_plan *n,
                                   bool is_streamed, struct sc_skew_branch *to) {
    is_streamed |= n->id == s->top->id;
    if (n->op == SC_OP_READ && n->read.stage < SC_READ_ROUND && !n->read.whole) {
        const struct sc_skew_branch_input input = {n->read.stage, is_streamed && may_divide(s, root, n->read.stage)};
        SC_TRY_ALLOC(sc_vec_push(s->a, &to->inputs, input));
    }
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(add_inputs(s, root, n->children[i], is_streamed && streams(n, i), to));
    return NULL;
}

static struct sc_error *add_branches(const struct search *s, const struct sc_plan *n) {
    const struct sc_plan *source = n;
    while (streams(source, 0))
        source = source->children[0];
    if (source->op == SC_OP_UNION) {
        for (uint32_t i = 0; i < source->n_children; i++)
            SC_TRY(add_branches(s, source->children[i]));
        return NULL;
    }
    struct sc_skew_branch branch = {.node = n == s->top ? 0 : n->id + 1};
    struct sc_plan *root = s->stage->root;
    if (branch.node)
        SC_TRY(sc_plan_keep_branch(s->a, n->id, &root));
    SC_TRY(add_inputs(s, root, root, false, &branch));
    branch.has_scan = sc_plan_count_scans(root) > 0;
    SC_TRY_ALLOC(sc_vec_push(s->a, s->found, branch));
    return NULL;
}

static const struct sc_plan *find_node(const struct sc_plan *n, uint32_t id) {
    const struct sc_plan *found = n->id == id ? n : NULL;
    for (uint32_t i = 0; i < n->n_children && !found; i++)
        found = find_node(n->children[i], id);
    return found;
}

struct sc_error *sc_skew_find_branches(struct sc_arena *a, const struct job *j, const struct stage *st,
                                       struct sc_skew_branches *ret) {
    const struct search s = {a, j, st->plan, find_node(st->plan->root, st->plan->sizing.skew_root - 1), ret};
    if (!s.top)
        return SC_ERR(INTERNAL_ERROR, {"message", "A stage lacks the operator below which skew is divided."});
    return add_branches(&s, s.top);
}
