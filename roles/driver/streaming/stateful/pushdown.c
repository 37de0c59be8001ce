/* Spark's optimizer moves filters through aggregations and joins, and from there below the watermark, which then does
 * not see the rows that they remove. Ours cannot look into a stateful operator, so copies of such filters are put below
 * each one beforehand. The originals stay: a checkpoint may have state that they have never been applied to. */
#include "build.h"

static struct sc_error *push(struct sc_opt *o, struct sc_exprs above, const struct sc_logical **plan);

/* An equality of two columns would become a key of a join below, and so change the layout of its state. */
static struct sc_error *carry(struct sc_opt *o, struct sc_exprs *to, const struct sc_expr *e) {
    if (!sc_expr_is_deterministic(e) || sc_opt_has_subquery(e) || sc_opt_may_be_key(e) || sc_opt_contains(to, e))
        return NULL;
    return sc_vec_push(o->a, to, e) ? NULL : sc_error_no_memory();
}

/* Those of `from` that use only these attributes, with to[i] in the place of attrs[i] unless `to` is NULL. */
static struct sc_error *carry_within(struct sc_opt *o, const struct sc_exprs *from, struct sc_subst columns,
                                     struct sc_exprs *ret) {
    struct sc_ids ids = {0};
    for (uint32_t i = 0; from->n && i < columns.n; i++)
        if (!sc_ids_add(o->a, &ids, columns.from[i].id))
            return sc_error_no_memory();
    for (size_t i = 0; i < from->n; i++) {
        const struct sc_expr *e = from->v[i];
        struct sc_ids used = {0};
        SC_TRY(sc_opt_refs(o, e, &used, NULL));
        if (sc_ids_empty(&used) || !sc_ids_within(&used, &ids))
            continue;
        if (columns.to)
            SC_TRY(sc_opt_subst(o, e, &columns, &e));
        if (!sc_opt_outgrows(from->v[i], e))
            SC_TRY(carry(o, ret, e));
    }
    return NULL;
}

static struct sc_error *carry_into(struct sc_opt *o, const struct sc_exprs *from, const struct sc_logical *n,
                                   struct sc_exprs *ret) {
    return carry_within(o, from, (struct sc_subst){.from = n->out, .n = n->n_out}, ret);
}

static struct sc_error *carry_movable(struct sc_opt *o, const struct sc_exprs *from, struct sc_exprs *ret) {
    for (size_t i = 0; i < from->n; i++)
        if (sc_opt_is_movable(from->v[i]))
            SC_TRY(carry(o, ret, from->v[i]));
    return NULL;
}

static struct sc_error *conjuncts_of(struct sc_opt *o, const struct sc_logical *filter, struct sc_exprs *ret) {
    for (uint32_t i = 0; i < filter->filter.n_preds; i++)
        if (!sc_opt_split(o->a, filter->filter.preds[i], ret))
            return sc_error_no_memory();
    return NULL;
}

static struct sc_error *push_and_apply(struct sc_opt *o, struct sc_exprs predicates, const struct sc_logical **plan) {
    SC_TRY(push(o, predicates, plan));
    if (predicates.n)
        SC_TRY_ALLOC(*plan = sc_opt_filter(o, *plan, predicates.v, predicates.n));
    return NULL;
}

/* ---- joins ---- */

static struct sc_error *rename_column(struct sc_opt *o, const struct sc_exprs *from, const struct sc_expr *was,
                                      const struct sc_expr *now, struct sc_exprs *ret) {
    if (was->kind != SC_X_COLUMN || now->kind != SC_X_COLUMN || !sc_type_eq(was->type, now->type) ||
        !sc_opt_is_plain_key(was->type))
        return NULL;
    return carry_within(o, from, (struct sc_subst){&(struct sc_attr){.id = was->col}, &now, 1}, ret);
}

/* What the filters below n have made true of its columns. */
static struct sc_error *constraints(struct sc_opt *o, const struct sc_logical *n, struct sc_exprs *ret) {
    struct sc_exprs below = {0};
    if (n->op != SC_L_PROJECT && n->op != SC_L_FILTER && !sc_logical_is(n, SC_L_ROW_BY_ROW))
        return NULL;
    SC_TRY(constraints(o, n->children[0], &below));
    if (n->op == SC_L_FILTER)
        SC_TRY(conjuncts_of(o, n, &below));
    if (n->op != SC_L_PROJECT)
        return carry_movable(o, &below, ret);
    for (uint32_t i = 0; below.n && i < n->n_out; i++) {
        const struct sc_expr *column = sc_opt_attr(o->a, &n->out[i]);
        SC_TRY_ALLOC(column);
        SC_TRY(rename_column(o, &below, n->exprs.exprs[i], column, ret));
    }
    return NULL;
}

static bool is_null_extended(enum sc_join_type type, uint32_t side) {
    return type == SC_JOIN_FULL || type == (side ? SC_JOIN_LEFT : SC_JOIN_RIGHT);
}

static bool returns_unmatched(enum sc_join_type type, uint32_t side) {
    return is_null_extended(type, !side) || (type == SC_JOIN_ANTI && !side);
}

/* Adds what a row of this side must satisfy to have a match, given `of_other` and the equalities in `own`. */
static struct sc_error *infer(struct sc_opt *o, const struct sc_exprs *own, const struct sc_exprs *of_other,
                              const struct sc_logical *side, struct sc_exprs *ret) {
    struct sc_exprs all = {0};
    SC_TRY(carry_movable(o, own, &all));
    for (size_t i = 0; i < own->n; i++) {
        const struct sc_expr *e = own->v[i];
        for (uint32_t k = 0; k < 2 && sc_opt_may_be_key(e); k++)
            SC_TRY(rename_column(o, of_other, e->args[k], e->args[!k], &all));
    }
    for (uint32_t c = 0; c < side->n_out; c++) {
        bool is_required = false;
        for (size_t i = 0; i < own->n && side->out[c].nullable; i++)
            is_required |= sc_opt_rejects_null(own->v[i], side->out[c].id);
        if (!is_required)
            continue;
        const struct sc_expr *e = sc_st_is_not_null(o->a, sc_opt_attr(o->a, &side->out[c]));
        SC_TRY_ALLOC(e);
        SC_TRY(carry(o, &all, e));
    }
    return carry_into(o, &all, side, ret);
}

static struct sc_error *push_join(struct sc_opt *o, const struct sc_exprs *above, struct sc_logical *n) {
    const enum sc_join_type type = (enum sc_join_type)n->join.type;
    struct sc_exprs own = {0}, movable = {0}, conditions = {0};
    struct sc_exprs known[2] = {{0}}, pushed[2] = {{0}};
    if (n->join.condition && !sc_opt_split(o->a, n->join.condition, &own))
        return sc_error_no_memory();
    SC_TRY(carry_movable(o, above, &movable));
    SC_TRY(carry_movable(o, &own, &conditions));
    for (uint32_t i = 0; i < 2; i++) {
        if (!is_null_extended(type, i))
            SC_TRY(carry_into(o, &movable, n->children[i], &pushed[i]));
        SC_TRY(carry_movable(o, &pushed[i], &known[i]));
        SC_TRY(carry_into(o, &conditions, n->children[i], &known[i]));
        SC_TRY(constraints(o, n->children[i], &known[i]));
    }
    for (uint32_t i = 0; i < 2; i++) {
        if (!returns_unmatched(type, i))
            SC_TRY(infer(o, &own, &known[!i], n->children[i], &pushed[i]));
        if (sc_stateful_reads_stream(n->children[i]))
            SC_TRY(push_and_apply(o, pushed[i], &n->children[i]));
    }
    return NULL;
}

/* ---- other operators ---- */

/* Are the values of one group the same to every condition? */
static bool is_exact_key(const struct sc_type *t) {
    return sc_st_compares_as_bytes(t) && !sc_type_has(t, SC_T_FLOAT) && !sc_type_has(t, SC_T_DOUBLE);
}

/* The bounds of a session are not those of its rows. */
static struct sc_error *push_aggregate(struct sc_opt *o, const struct sc_exprs *above, struct sc_logical *n) {
    SC_VEC(struct sc_attr) keys = {0};
    struct sc_exprs values = {0}, below = {0};
    for (uint32_t i = 0; i < n->exprs.n_groups; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (!is_exact_key(e->type) || (e->type->id == SC_T_STRUCT && sc_stateful_has_sessions(n->children[0])))
            continue;
        if (!sc_vec_push(o->a, &keys, n->out[i]) || !sc_vec_push(o->a, &values, e))
            return sc_error_no_memory();
    }
    SC_TRY(carry_within(o, above, (struct sc_subst){keys.v, values.v, (uint32_t)keys.n}, &below));
    return push_and_apply(o, below, &n->children[0]);
}

/* Only the first condition sees all rows, so only it may fail. */
static struct sc_error *below_filter(struct sc_opt *o, const struct sc_exprs *above, const struct sc_logical *n,
                                     struct sc_exprs *ret) {
    struct sc_exprs own = {0};
    if (sc_stateful_is_observed(n))
        return NULL;
    SC_TRY(conjuncts_of(o, n, &own));
    if (own.n)
        SC_TRY(carry(o, ret, own.v[0]));
    SC_TRY(carry_movable(o, &own, ret));
    return carry_movable(o, above, ret);
}

static struct sc_error *below_union(struct sc_opt *o, const struct sc_exprs *above, const struct sc_logical *n,
                                    const struct sc_logical *child, struct sc_exprs *ret) {
    const struct sc_expr **columns = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < n->n_out; i++)
        SC_TRY_ALLOC(columns[i] = sc_opt_attr(o->a, &child->out[i]));
    return carry_within(o, above, (struct sc_subst){n->out, columns, n->n_out}, ret);
}

static struct sc_error *below_other(struct sc_opt *o, const struct sc_exprs *above, const struct sc_logical *n,
                                    const struct sc_logical *child, struct sc_exprs *ret) {
    struct sc_exprs movable = {0};
    if (n->op == SC_L_FILTER)
        return below_filter(o, above, n, ret);
    if (n->op == SC_L_UNION)
        return below_union(o, above, n, child, ret);
    if (n->op == SC_L_PROJECT)
        return carry_within(o, above, (struct sc_subst){n->out, n->exprs.exprs, n->n_out}, ret);
    if (!sc_logical_is(n, SC_L_ROW_BY_ROW))
        return NULL;
    SC_TRY(carry_movable(o, above, &movable));
    return carry_into(o, &movable, child, ret);
}

static bool makes_windows(const struct sc_logical *n) {
    return n->op == SC_L_GENERATE && n->generate.list->kind == SC_X_CALL && n->generate.list->fn == SC_F_TIME_WINDOWS;
}

/* The optimizer keeps a condition that can fail from the rows that have no window, but Spark does not. */
static struct sc_error *push_windows(struct sc_opt *o, const struct sc_exprs *above, struct sc_logical *n) {
    struct sc_exprs below = {0};
    SC_TRY(carry_into(o, above, n->children[0], &below));
    return push_and_apply(o, below, &n->children[0]);
}

/* `above` is applied to the plan's rows later on, in this order. */
static struct sc_error *push(struct sc_opt *o, struct sc_exprs above, const struct sc_logical **plan) {
    const struct sc_logical *n = *plan;
    if (!n->n_children || !sc_stateful_reads_stream(n))
        return NULL;
    struct sc_logical *copy = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(*plan = copy);
    *copy = *n;
    SC_TRY_ALLOC(copy->children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children));
    for (uint32_t i = 0; i < n->n_children; i++)
        copy->children[i] = n->children[i];
    if (n->op == SC_L_JOIN)
        return push_join(o, &above, copy);
    if (n->op == SC_L_AGGREGATE)
        return push_aggregate(o, &above, copy);
    if (makes_windows(n))
        return push_windows(o, &above, copy);
    for (uint32_t i = 0; i < n->n_children; i++) {
        struct sc_exprs below = {0};
        SC_TRY(below_other(o, &above, n, n->children[i], &below));
        SC_TRY(push(o, below, &copy->children[i]));
    }
    return NULL;
}

struct sc_error *sc_st_push_filters(struct sc_opt *o, const struct sc_logical **plan) {
    return push(o, (struct sc_exprs){0}, plan);
}
