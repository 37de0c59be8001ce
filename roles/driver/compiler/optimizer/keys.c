/* GroupByFewerKeys: a key that is computed from other keys tells no groups apart. GROUP BY x, x + 1 is GROUP BY x, with x + 1 computed for each
 * group: every group has a row, so an error stays one. Likewise a number or a date that is cast to a string is cast for each group. */
#include "optimizer.h"

/* Are values that are equal as keys the same in all that can be computed from them? Not so 0.0 and -0.0, or texts under a collation. */
bool sc_opt_is_plain_key(const struct sc_type *t) {
    return t->n_fields == 0 && !t->collation && t->id != SC_T_FLOAT && t->id != SC_T_DOUBLE && t->id != SC_T_VARIANT;
}

struct keys {
    struct sc_ids plain;            /* columns that are keys themselves */
    struct sc_attr *from;           /* each of them, … */
    const struct sc_expr **to;      /* … and the aggregate's column that has it */
    uint32_t n;
};

static struct sc_error *find_plain(struct sc_opt *o, const struct sc_logical *n, struct keys *k) {
    uint32_t groups = n->exprs.n_groups;
    SC_TRY_ALLOC(k->from = SC_NEW_N(o->a, struct sc_attr, groups));
    SC_TRY_ALLOC(k->to = SC_NEW_N(o->a, const struct sc_expr *, groups));
    for (uint32_t i = 0; i < groups; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (e->kind != SC_X_COLUMN || !sc_opt_is_plain_key(e->type)) continue;
        SC_TRY_ALLOC(sc_ids_add(o->a, &k->plain, e->col) ? n : NULL);
        k->from[k->n] = (struct sc_attr){.id = e->col, .type = e->type, .nullable = e->nullable};
        SC_TRY_ALLOC(k->to[k->n++] = sc_opt_attr(o->a, &n->out[i]));
    }
    return NULL;
}

static struct sc_error *is_computed(struct sc_opt *o, const struct sc_expr *e, const struct keys *k, bool *ret) {
    struct sc_ids refs = {0}, outer = {0};
    *ret = false;
    if (e->kind == SC_X_COLUMN || sc_opt_has_subquery(e) || !sc_expr_is_deterministic(e)) return NULL;
    SC_TRY(sc_opt_refs(o, e, &refs, &outer));
    *ret = sc_ids_within(&refs, &k->plain) && sc_ids_empty(&outer);
    return NULL;
}

/* Do different values give different strings? */
static bool is_printed(const struct sc_expr *e) {
    if (e->kind != SC_X_CAST || e->type->id != SC_T_STRING || e->type->collation) return false;
    const struct sc_type *t = e->args[0]->type;
    return sc_type_is_integral(t) || t->id == SC_T_DECIMAL || t->id == SC_T_DATE;
}

static struct sc_error *print_later(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    bool any = false;
    *ret = n;
    for (uint32_t i = 0; n->op == SC_L_AGGREGATE && i < n->exprs.n_groups; i++) any |= is_printed(n->exprs.exprs[i]);
    if (!any) return NULL;
    const struct sc_expr **below = SC_NEW_N(o->a, const struct sc_expr *, n->n_out), **above = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n->n_out);
    if (!below || !above || !out) return sc_error_no_memory();
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        const bool moves = i < n->exprs.n_groups && is_printed(e);
        below[i] = moves ? e->args[0] : e;
        out[i] = moves ? (struct sc_attr){o->next_id++, n->out[i].name, below[i]->type, below[i]->nullable} : n->out[i];
        SC_TRY_ALLOC(above[i] = sc_opt_attr(o->a, &out[i]));
        if (!moves) continue;
        struct sc_expr *cast = SC_NEW(o->a, struct sc_expr);
        const struct sc_expr **arg = SC_NEW(o->a, const struct sc_expr *);
        if (!cast || !arg) return sc_error_no_memory();
        *cast = *e;
        *arg = above[i];
        cast->args = arg;
        above[i] = cast;
    }
    SC_TRY_ALLOC(*ret = sc_opt_aggregate(o, n->children[0], below, out, n->n_out, n->exprs.n_groups));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, above, n->out, n->n_out));
    return NULL;
}

static struct sc_error *rewrite(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op != SC_L_AGGREGATE || n->exprs.n_groups < 2) return NULL;
    struct keys k = {0};
    struct sc_exprs kept = {0}, last = {0};
    SC_VEC(struct sc_attr) out = {0};
    uint32_t groups = 0;
    SC_TRY(find_plain(o, n, &k));
    if (!k.n) return NULL;
    const struct sc_subst s = {.from = k.from, .to = k.to, .n = k.n};
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i], *after;
        bool computed = false;
        if (i < n->exprs.n_groups) SC_TRY(is_computed(o, e, &k, &computed));
        if (computed) {
            SC_TRY(sc_opt_subst(o, e, &s, &after));
        } else {
            SC_TRY_ALLOC(after = sc_opt_attr(o->a, &n->out[i]));
            SC_TRY_ALLOC(sc_vec_push(o->a, &kept, e));
            SC_TRY_ALLOC(sc_vec_push(o->a, &out, n->out[i]));
            groups += i < n->exprs.n_groups;
        }
        SC_TRY_ALLOC(sc_vec_push(o->a, &last, after));
    }
    if (groups == n->exprs.n_groups) return NULL;
    const struct sc_logical *x = sc_opt_aggregate(o, n->children[0], kept.v, out.v, (uint32_t)kept.n, groups);
    SC_TRY_ALLOC(x);
    SC_TRY_ALLOC(*ret = sc_opt_project(o, x, last.v, n->out, n->n_out));
    return NULL;
}

struct sc_error *sc_opt_group_by_fewer_keys(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    SC_TRY(sc_opt_map_plan(o, in, print_later, NULL, &in));
    return sc_opt_map_plan(o, in, rewrite, NULL, ret);
}
