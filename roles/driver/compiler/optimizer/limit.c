/* PushDownLimits: a limit moves below what gives a row for a row, and next to the sort that it belongs to (a top-N); it is
 * repeated in the branches of a union and on the kept side of an outer join. EliminateSorts: an order that nobody sees. */
#include "properties/properties.h"

static struct sc_error *limited(struct sc_opt *o, const struct sc_logical *n, uint64_t limit, uint64_t offset, const struct sc_logical **ret);

/* The first `rows` rows are enough from each child that `which` names. */
static struct sc_error *enough(struct sc_opt *o, const struct sc_logical *n, uint32_t from, uint32_t to, uint64_t rows, const struct sc_logical **ret) {
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children);
    SC_TRY_ALLOC(children);
    memcpy(children, n->children, n->n_children * sizeof *children);
    for (uint32_t i = from; i < to; i++)
        if (!sc_is_one_row(children[i])) SC_TRY(limited(o, children[i], rows, 0, &children[i]));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    return NULL;
}

static struct sc_error *limited(struct sc_opt *o, const struct sc_logical *n, uint64_t limit, uint64_t offset, const struct sc_logical **ret) {
    uint64_t rows = limit > UINT64_MAX - offset ? UINT64_MAX : limit + offset;
    const struct sc_logical *child;
    if (n->op == SC_L_PROJECT && sc_logical_is_deterministic(n)) {
        SC_TRY(limited(o, n->children[0], limit, offset, &child));
        SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, &child));
        return NULL;
    }
    if (n->op == SC_L_LIMIT) { /* of the rows that it lets through, our window */
        uint64_t left = n->limit.limit > offset ? n->limit.limit - offset : 0, skip = n->limit.offset + offset;
        if (skip >= offset) return limited(o, n->children[0], SC_MIN(left, limit), skip, ret);
    }
    if (rows != UINT64_MAX && n->op == SC_L_UNION) SC_TRY(enough(o, n, 0, n->n_children, rows, &n));
    if (rows != UINT64_MAX && n->op == SC_L_JOIN && (n->join.type == SC_JOIN_LEFT || n->join.type == SC_JOIN_SINGLE || n->join.type == SC_JOIN_MARK))
        SC_TRY(enough(o, n, 0, 1, rows, &n));
    SC_TRY_ALLOC(*ret = sc_opt_limit(o, n, limit, offset));
    return NULL;
}

/* A top-N by physical row ID, as tail() is. */
struct last_rows {
    const struct sc_logical *limit, *sort;
    const struct sc_expr *call; /* that makes the ID */
    struct sc_attr id;
};

/* The top-N of n, with its columns and the ID. Projections are computed for the chosen rows only. */
static struct sc_error *last_rows_of(struct sc_opt *o, const struct last_rows *t, const struct sc_logical *n, const struct sc_logical **ret) {
    if (n->op != SC_L_PROJECT || !sc_logical_is_deterministic(n)) {
        SC_TRY(sc_opt_extend(o, n, &t->call, &t->id, 1, ret));
        SC_TRY_ALLOC(*ret = sc_opt_with_children(o, t->sort, ret));
        SC_TRY_ALLOC(*ret = sc_opt_with_children(o, t->limit, ret));
        return NULL;
    }
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, n->n_out + 1);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n->n_out + 1);
    if (!exprs || !out) return sc_error_no_memory();
    for (uint32_t i = 0; i < n->n_out; i++) exprs[i] = n->exprs.exprs[i], out[i] = n->out[i];
    out[n->n_out] = t->id;
    SC_TRY_ALLOC(exprs[n->n_out] = sc_opt_attr(o->a, &t->id));
    SC_TRY(last_rows_of(o, t, n->children[0], ret));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, exprs, out, n->n_out + 1));
    return NULL;
}

/* Leaves *limit as it is unless it is such a top-N, by the last column of a projection. */
static struct sc_error *push_last_rows(struct sc_opt *o, const struct sc_logical **limit) {
    const struct sc_logical *sort = (*limit)->op == SC_L_LIMIT ? (*limit)->children[0] : NULL;
    if (!sort || sort->op != SC_L_SORT || sort->sort.local || sort->sort.n_keys != 1) return NULL;
    struct sc_logical others = *sort->children[0];
    if (others.op != SC_L_PROJECT || !others.n_out) return NULL;
    others.n_out--;
    const struct last_rows t = {*limit, sort, others.exprs.exprs[others.n_out], others.out[others.n_out]};
    const struct sc_expr *key = sort->sort.keys->expr;
    const bool is_by_id = t.call->kind == SC_X_CALL && t.call->fn == SC_F_PHYSICAL_ROW_ID && key->kind == SC_X_COLUMN && key->col == t.id.id;
    return is_by_id && sc_logical_is_deterministic(&others) ? last_rows_of(o, &t, &others, limit) : NULL;
}

static struct sc_error *push_limit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    SC_TRY(push_last_rows(o, ret));
    return *ret == n && n->op == SC_L_LIMIT ? limited(o, n->children[0], n->limit.limit, n->limit.offset, ret) : NULL;
}

struct sc_error *sc_opt_push_down_limits(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, push_limit, NULL, ret);
}

/* ---- sorts ---- */

enum visibility { UNSEEN, SEEN_IN_TIES, SEEN };

/* Who sees the order of the rows that n reads, given who sees that of its own. */
static enum visibility seen_below(const struct sc_logical *n, enum visibility seen) {
    if (!sc_logical_is_deterministic(n))
        return SEEN;
    if (n->op == SC_L_AGGREGATE) /* collect_list(a) FROM (… ORDER BY a) */
        return sc_logical_ignores_order(n) ? UNSEEN : SEEN;
    if (n->op == SC_L_SORT)
        return SEEN_IN_TIES;
    /* Spark keeps a sort below these, so programs come to rely on it for the ties of a later one. */
    if (seen == SEEN_IN_TIES && (n->op == SC_L_EXPAND || n->op == SC_L_GENERATE || n->op == SC_L_UNION))
        return SEEN;
    enum sc_logical_order order = sc_logical_info(n)->order;
    if (order == SC_L_ORDER_PASSES)
        return seen;
    return order == SC_L_ORDER_NEEDS ? SEEN : UNSEEN;
}

static struct sc_error *unsorted(struct sc_opt *o, const struct sc_logical *n, enum visibility seen,
                                 const struct sc_logical **ret) {
    if (n->op == SC_L_SORT && seen != SEEN)
        return unsorted(o, n->children[0], seen, ret);
    seen = seen_below(n, seen);
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, SC_MAX(n->n_children, 1u));
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(unsorted(o, n->children[i], seen, &children[i]));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    return NULL;
}

struct sc_error *sc_opt_eliminate_sorts(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return unsorted(o, in, SEEN, ret);
}
