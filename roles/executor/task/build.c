/* From plan to pipelines. Each node is built knowing what comes after it up to the next sink (`struct tail`), so a union
 * simply builds every child with the same tail, and a join's late rows start one more pipeline with it. */
#include "pipeline.h"
#include "roles/common/plan/optimizations.h"
#include "roles/executor/operators/state/node.h"

#define FILTERED_INPUTS_MAX 8u /* of a union: each gets a runtime filter of its own */

struct tail {
    struct sc_node *node;
    const struct tail *next; /* NULL: `node` is the sink */
    struct sc_confluence *confluence;
};

enum wiring {
    LEAF,      /* a source */
    TRANSFORM, /* passes batches on */
    BREAKER,   /* the sink of its child (or, where it chooses, a transform for it), then a source */
    JOIN,      /* the sink of children[1], a transform for children[0], then a source of what is left */
    MERGE,     /* no operator: children feed the same tail */
};

static const struct {
    enum wiring wiring;
    sc_node_new *make;
} wirings[] = {
#define WIRE_SCAN LEAF, sc_scan_new
#define WIRE_VALUES LEAF, sc_values_new
#define WIRE_RANGE LEAF, sc_range_new
#define WIRE_READ LEAF, sc_read_new
#define WIRE_FILTER TRANSFORM, sc_filter_new
#define WIRE_RECURSE LEAF, sc_recurse_new
#define WIRE_EXPAND TRANSFORM, sc_expand_new
#define WIRE_PROJECT TRANSFORM, sc_project_new
#define WIRE_JOIN JOIN, sc_hash_join_new
#define WIRE_LOOP_JOIN JOIN, sc_loop_join_new
#define WIRE_AGGREGATE BREAKER, sc_aggregate_new
#define WIRE_SORT BREAKER, sc_sort_new
#define WIRE_TOPN BREAKER, sc_sort_new
#define WIRE_LIMIT BREAKER, sc_limit_new
#define WIRE_WINDOW BREAKER, sc_window_new
#define WIRE_UNION MERGE, NULL
#define WIRE_GENERATE TRANSFORM, sc_generate_new
#define WIRE_SCRIPT BREAKER, sc_script_new
#define WIRE_REPARTITION BREAKER, sc_repartition_new
#define WIRE_PYTHON TRANSFORM, sc_python_new
#define WIRE_STATEFUL TRANSFORM, sc_stateful_node_new
#define WIRE_NATIVE BREAKER, sc_native_new
#define WIRE_WRITE BREAKER, sc_write_new
#define SC_OP(id, name, children) {WIRE_##id},
#include "roles/common/plan/ops.def"
#undef SC_OP
};

/* A filter on its way to the scan that it is for, which is built later. */
struct handed {
    struct handed *next;
    const struct sc_plan *scan;
    struct sc_key_filter *filter;      /* a join's, or */
    const struct sc_row_filter *bound; /* a TOPN's */
};

struct builder {
    struct sc_exec *x;
    struct sc_pipes *pipes;
    struct handed *handed;
    uint32_t depth;
    bool numbers_partitions; /* something in the stage asks for them */
};

static bool use_column(const struct sc_expr *e, void *used) {
    if (e->kind == SC_X_COLUMN) ((bool *)used)[e->col] = true;
    return true;
}

void sc_use_columns(const struct sc_expr *e, bool *used) {
    if (e) sc_expr_walk(e, use_column, used);
}

/* Not so for constants and broadcasts, which must give the same rows in every task. */
static bool differs_by_task(const struct sc_plan *p) {
    bool differs = p->op == SC_OP_SCAN || (p->op == SC_OP_READ && !p->read.whole);
    for (uint32_t i = 0; i < p->n_children && !differs; i++)
        differs = differs_by_task(p->children[i]);
    return differs;
}

/* Is it a projection that needs partition numbers for nothing but physical row IDs? */
static bool numbers_physical_rows(const struct sc_plan *p) {
    bool does = false;
    for (uint32_t i = 0; p && p->op == SC_OP_PROJECT && i < p->out.n; i++) {
        const struct sc_expr *e = p->project.exprs[i];
        if (e->kind == SC_X_CALL && e->fn == SC_F_PHYSICAL_ROW_ID) does = true;
        else if (!sc_expr_is_deterministic(e)) return false;
    }
    return does;
}

static struct sc_error *add_inflows(struct builder *b, struct sc_pipe *p, const struct tail *to) {
    const struct sc_stage *stage = b->x->spec->stage;
    if (!b->numbers_partitions)
        return NULL;
    bool is_share = !stage->gang && differs_by_task(p->source->plan);
    uint32_t stated = sc_plan_partition_count(p->source->plan), last_union = 0;
    SC_TRY_ALLOC(p->inflows = SC_NEW_N(&b->x->arena, struct sc_inflow, p->n_ops + 1));
    for (uint32_t i = 0; to; i++, to = to->next) {
        p->inflows[i] = (struct sc_inflow){.confluence = to->confluence, .rank = to->confluence->pipes++};
        p->inflows[i].follows_task = is_share && b->x->width == 1 && numbers_physical_rows(to->node->plan);
        to->confluence->interleaved |= is_share;
        p->inflows[i].first_stated = to->confluence->stated;
        to->confluence->stated += stated;
        to->confluence->has_unstated |= !stated;
        last_union = to->confluence->is_union ? i : last_union;
    }
    for (uint32_t i = 0; i <= p->n_ops; i++) p->inflows[i].last_union = SC_MAX(i, last_union);
    return NULL;
}

/* Each split is the same partition in whichever task reads it. */
static struct sc_error *number_splits(struct builder *b, struct sc_node *scan) {
    uint32_t n;
    const struct sc_split *splits = sc_scan_splits(b->x, &scan->plan->scan, &n);
    uint32_t *numbers = SC_NEW_N(&b->x->arena, uint32_t, n);
    SC_TRY_ALLOC(scan->partitions = numbers);
    for (uint32_t i = 0; i < n; i++) numbers[i] = splits[i].number - 1;
    return NULL;
}

static struct sc_error *pipe_add(struct builder *b, struct sc_node *source, const struct tail *to) {
    struct sc_arena *a = &b->x->arena;
    struct sc_pipe *p = SC_NEW(a, struct sc_pipe);
    SC_TRY_ALLOC(p);
    for (const struct tail *t = to; t->next; t = t->next) p->n_ops++;
    p->ops = SC_NEW_N(a, struct sc_node *, p->n_ops);
    SC_TRY_ALLOC(p->ops);
    p->source = source;
    if (source->plan->op == SC_OP_SCAN && !source->partitions && (source->plan->is_pinned || sc_plan_partition_count(source->plan)))
        SC_TRY(number_splits(b, source));
    SC_TRY(add_inflows(b, p, to));
    for (uint32_t i = 0; i < p->n_ops; i++, to = to->next) {
        p->ops[i] = to->node;
        source->many_morsels |= to->node->plan->op == SC_OP_PYTHON;
        to->node->run.passes++;
        to->node->run.users++;
    }
    p->sink = to->node;
    p->by_task = !b->x->spec->stage->gang && b->x->width == 1 && source->plan->op != SC_OP_REPARTITION &&
                 !source->plan->is_pinned && differs_by_task(source->plan);
    source->few_morsels = p->sink->plan && p->sink->plan->op == SC_OP_WRITE;
    source->run.users++;
    p->sink->run.users++;
    p->rank = p->sink->run.feeds++;
    *(b->pipes->last ? &b->pipes->last->next : &b->pipes->first) = p;
    b->pipes->last = p;
    b->pipes->n++;
    return NULL;
}

static struct sc_error *build(struct builder *b, const struct sc_plan *p, const bool *used, const struct tail *to);

static struct sc_error *hand(struct builder *b, struct handed h) {
    struct handed *x = SC_NEW(&b->x->arena, struct handed);
    SC_TRY_ALLOC(x);
    *x = h;
    x->next = b->handed;
    b->handed = x;
    return NULL;
}

/* Hands key k of the join to the scans that column col of p comes from. */
static struct sc_error *hand_key(struct builder *b, const struct sc_plan *p, uint32_t col, struct sc_node *join, uint32_t k) {
    while (p && p->op != SC_OP_SCAN && p->op != SC_OP_UNION) p = sc_plan_origin(p, &col);
    for (uint32_t i = 0; p && i < p->n_children && p->n_children <= FILTERED_INPUTS_MAX; i++)
        SC_TRY(hand_key(b, p->children[i], col, join, k));
    if (!p || p->op != SC_OP_SCAN) return NULL;
    struct handed h = {.scan = p};
    SC_TRY(sc_join_key_filter(join, k, &h.filter));
    if (!h.filter) return NULL;
    h.filter->base.col = col;
    return hand(b, h);
}

/* Hands the join's keys down to the scans they come from. */
static struct sc_error *hand_down(struct builder *b, const struct sc_plan *p, struct sc_node *join) {
    for (uint32_t k = 0; k < p->join.n_keys && p->op == SC_OP_JOIN; k++) {
        const struct sc_expr *e = p->join.left_keys[k];
        if (e->kind == SC_X_COLUMN) SC_TRY(hand_key(b, p->children[0], e->col, join, k));
    }
    return NULL;
}

static bool all_safe(const struct sc_expr *const *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        if (!sc_expr_is_safe(v[i])) return false;
    return true;
}

/* Hands the bound of a TOPN down to the scans or the aggregate that column col of p comes from, through what neither keeps rows nor could raise an
 * error on one that is left out. `all`: so far nothing drops rows. */
static struct sc_error *hand_bound(struct builder *b, const struct sc_plan *p, uint32_t col, bool all, struct sc_node *topn) {
    const struct sc_row_filter *bound;
    for (;; p = p->children[0]) {
        switch (p->op) {
        case SC_OP_SCAN:
        case SC_OP_AGGREGATE:
            if (p->op == SC_OP_AGGREGATE && (p->agg.phase == SC_AGG_PARTIAL || p->agg.phase == SC_AGG_MERGE)) return NULL;
            SC_TRY(sc_sort_bound_new(topn, col, p->op == SC_OP_SCAN && all && !p->scan.n_filters, p->op == SC_OP_AGGREGATE, &bound));
            return bound ? hand(b, (struct handed){.scan = p, .bound = bound}) : NULL;
        case SC_OP_FILTER:
            if (!all_safe(p->filter.preds, p->filter.n_preds)) return NULL;
            all = false;
            break;
        case SC_OP_PROJECT:
            if (p->project.exprs[col]->kind != SC_X_COLUMN || !all_safe(p->project.exprs, p->out.n)) return NULL;
            col = p->project.exprs[col]->col;
            break;
        case SC_OP_JOIN:
            if (col >= p->children[0]->out.n || (p->join.type != SC_JOIN_INNER && p->join.type != SC_JOIN_LEFT && p->join.type != SC_JOIN_SEMI && p->join.type != SC_JOIN_ANTI)) return NULL;
            if (!all_safe(p->join.left_keys, p->join.n_keys) || (p->join.condition && !sc_expr_is_safe(p->join.condition))) return NULL;
            all = false;
            break;
        case SC_OP_UNION:
            for (uint32_t i = 0; i < p->n_children; i++) SC_TRY(hand_bound(b, p->children[i], col, all, topn));
            return NULL;
        default: return NULL;
        }
    }
}

static struct sc_error *build_children(struct builder *b, const struct sc_plan *p, struct sc_node *node, const bool *used,
                                       bool *const *child_used, const struct tail *to) {
    bool is_shared;
    struct tail *with = SC_NEW(&b->x->arena, struct tail), *sink = SC_NEW(&b->x->arena, struct tail);
    SC_TRY_ALLOC(with);
    SC_TRY_ALLOC(sink);
    struct sc_confluence *confluences = SC_NEW_N(&b->x->arena, struct sc_confluence, 2);
    SC_TRY_ALLOC(confluences);
    *with = (struct tail){node, to, &confluences[0]};
    *sink = (struct tail){node, NULL, &confluences[1]};
    switch (wirings[p->op].wiring) {
    case TRANSFORM:
        return build(b, p->children[0], child_used[0], with);
    case BREAKER:
        if (p->op == SC_OP_TOPN && p->sort.keys[0].expr->kind == SC_X_COLUMN && sc_optimizes(b->x->spec->stage->excluded, SC_OPTIMIZE_TOP_N_BOUNDS))
            SC_TRY(hand_bound(b, p->children[0], p->sort.keys[0].expr->col, true, node));
        SC_TRY(build(b, p->children[0], child_used[0], node->sink ? sink : with));
        return node->source ? pipe_add(b, node, to) : NULL;
    case JOIN:
        if (sc_optimizes(b->x->spec->stage->excluded, SC_OPTIMIZE_RUNTIME_FILTERS)) SC_TRY(hand_down(b, p, node));
        SC_TRY(sc_join_share_broadcast(node, used, &is_shared));
        if (!is_shared)
            SC_TRY(build(b, p->children[1], child_used[1], sink));
        SC_TRY(build(b, p->children[0], child_used[0], with));
        return node->source ? pipe_add(b, node, to) : NULL;
    case LEAF:
    case MERGE:
        break;
    }
    return pipe_add(b, node, to);
}

static struct sc_error *build(struct builder *b, const struct sc_plan *p, const bool *used, const struct tail *to) {
    struct sc_arena *a = &b->x->arena;
    if (p->op >= SC_OP_COUNT || ++b->depth > SC_PLAN_DEPTH_MAX)
        return SC_ERR(INTERNAL_ERROR, {"message", "The plan cannot be run."});
    if (wirings[p->op].wiring == MERGE) {
        to->confluence->is_union = true;
        for (uint32_t i = 0; i < p->n_children; i++) SC_TRY(build(b, p->children[i], used, to));
        b->depth--;
        return NULL;
    }
    bool **child_used = SC_NEW_N(a, bool *, p->n_children);
    SC_TRY_ALLOC(child_used);
    for (uint32_t i = 0; i < p->n_children; i++) {
        child_used[i] = SC_NEW_N(a, bool, p->children[i]->out.n);
        SC_TRY_ALLOC(child_used[i]);
    }
    struct sc_node *node = NULL;
    struct sc_error *e = wirings[p->op].make(b->x, p, used, child_used, &node);
    if (node) {
        node->plan = p;
        node->used = used;
        node->exec = b->x;
        node->mem.pool = b->x->pool;
        node->next = b->pipes->nodes;
        b->pipes->nodes = node;
        for (const struct handed *h = b->handed; h; h = h->next) {
            if (h->scan != p) continue;
            if (h->bound) node->bound = h->bound;
            if (!h->filter) continue;
            h->filter->next = node->filters;
            node->filters = h->filter;
        }
    }
    if (!e) e = build_children(b, p, node, used, child_used, to);
    b->depth--;
    return e;
}

static bool has_operator(const struct sc_plan *p, enum sc_op op) {
    bool has = p->op == op;
    for (uint32_t i = 0; i < p->n_children && !has; i++) has = has_operator(p->children[i], op);
    return has;
}

/* In a determinate stage, only filters and projections can have functions of a row's position. */
static bool uses_positions(const struct sc_plan *p) {
    bool uses = false;
    for (uint32_t i = 0; p->op == SC_OP_PROJECT && i < p->out.n; i++) uses |= !sc_expr_is_deterministic(p->project.exprs[i]);
    for (uint32_t i = 0; p->op == SC_OP_FILTER && i < p->filter.n_preds; i++) uses |= !sc_expr_is_deterministic(p->filter.preds[i]);
    for (uint32_t i = 0; i < p->n_children && !uses; i++) uses = uses_positions(p->children[i]);
    return uses;
}

struct sc_error *sc_pipes_build(struct sc_exec *x, struct sc_pipes *ret) {
    struct builder b = {.x = x, .pipes = ret};
    const struct sc_plan *root = x->spec->stage->root;
    struct tail out = {0};
    b.numbers_partitions = !x->spec->stage->determinate || uses_positions(root) || (has_operator(root, SC_OP_UNION) && has_operator(root, SC_OP_PYTHON));
    SC_TRY_ALLOC(out.confluence = SC_NEW(&x->arena, struct sc_confluence));
    SC_TRY(sc_output_new(x, &out.node));
    out.node->exec = x;
    out.node->mem.pool = x->pool;
    ret->nodes = out.node;
    bool *used = SC_NEW_N(&x->arena, bool, root->out.n);
    SC_TRY_ALLOC(used);
    memset(used, true, root->out.n);
    return build(&b, root, used, &out);
}
