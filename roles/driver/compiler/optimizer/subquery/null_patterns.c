/* (a, b) IN (SELECT x, y …) is unknown where each column is equal or null on some side. As one condition that leaves a
 * join no key. But for each choice of the columns that are equal, such as a = x AND (b IS NULL OR y IS NULL), these are
 * keys, and the subquery has few distinct rows for each. */
#include "unnest.h"

static const struct sc_expr *test(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr *y) {
    const struct sc_expr *args[] = {x, y};
    const uint32_t n = fn == SC_F_IS_NULL ? 1 : 2;
    return x && args[n - 1] ? sc_expr_call(a, fn, sc_type_of(SC_T_BOOLEAN), args, n) : NULL;
}

/* Is a side of the equality null? For the subquery's side that becomes a column. */
static struct sc_error *either_is_null(struct sc_opt *o, const struct sc_expr *equality, const struct sc_logical **plan,
                                       const struct sc_expr **ret) {
    const struct sc_expr *is_null = test(o->a, SC_F_IS_NULL, equality->args[1], NULL);
    SC_TRY_ALLOC(is_null);
    const struct sc_attr column = {o->next_id++, SC_STR("is_null"), is_null->type, false};
    SC_TRY(sc_opt_extend(o, *plan, &is_null, &column, 1, plan));
    const struct sc_expr *left = test(o->a, SC_F_IS_NULL, equality->args[0], NULL), *right = sc_opt_attr(o->a, &column);
    SC_TRY_ALLOC(*ret = equality->args[1]->nullable ? test(o->a, SC_F_OR, left, right) : left);
    return NULL;
}

/* DISTINCT over the columns that the condition reads. */
static struct sc_error *keep_distinct(struct sc_opt *o, const struct sc_expr *on, const struct sc_logical **plan) {
    struct sc_ids read = {0};
    struct sc_exprs keys = {0};
    SC_VEC(struct sc_attr) out = {0};
    SC_TRY(sc_opt_refs(o, on, &read, NULL));
    for (const struct sc_attr *t = (*plan)->out; t < (*plan)->out + (*plan)->n_out; t++) {
        if (!sc_ids_has(&read, t->id))
            continue;
        if (!sc_opt_is_plain_key(t->type))
            return NULL;
        const struct sc_expr *column = sc_opt_attr(o->a, t);
        SC_TRY_ALLOC(column ? sc_vec_push(o->a, &keys, column) : NULL);
        SC_TRY_ALLOC(sc_vec_push(o->a, &out, *t));
    }
    SC_TRY_ALLOC(*plan = out.n ? sc_opt_aggregate(o, *plan, keys.v, out.v, (uint32_t)out.n, (uint32_t)out.n)
                               : sc_opt_limit(o, *plan, 1, 0));
    return NULL;
}

struct sc_error *sc_null_pattern(struct sc_opt *o, const struct sc_exprs *equalities, uint32_t nulls,
                                 const struct sc_logical **plan, const struct sc_expr **on) {
    struct sc_exprs all = {0};
    if (*on && !sc_opt_split(o->a, *on, &all))
        return sc_error_no_memory();
    for (size_t i = 0; i < equalities->n; i++) {
        const struct sc_expr *e = equalities->v[i];
        if (i >= SC_NULL_PATTERN_COLUMNS)
            SC_TRY_ALLOC(e = test(o->a, SC_F_COALESCE, e, sc_expr_bool(o->a, true)));
        else if (nulls >> i & 1)
            SC_TRY(either_is_null(o, e, plan, &e));
        SC_TRY_ALLOC(sc_vec_push(o->a, &all, e));
    }
    SC_TRY_ALLOC(*on = sc_opt_join_bool(o->a, SC_F_AND, all.v, all.n));
    return nulls ? keep_distinct(o, *on, plan) : NULL;
}
