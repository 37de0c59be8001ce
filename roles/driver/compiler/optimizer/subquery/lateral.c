/* Lateral joins: each row of the left side is joined with what the right side makes of it. */
#include "unnest.h"

/* Outer columns of `left` as columns. */
static struct sc_error *bind(struct sc_opt *o, const struct sc_logical *left, const struct sc_expr *e, const struct sc_expr **ret) {
    const struct sc_expr **to = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(left->n_out, 1u));
    SC_TRY_ALLOC(to);
    for (uint32_t i = 0; i < left->n_out; i++) SC_TRY_ALLOC(to[i] = sc_opt_attr(o->a, &left->out[i]));
    return sc_opt_subst(o, e, &(struct sc_subst){left->out, to, left->n_out, true}, ret);
}

/* ---- a right side that begins with one row: it can begin with the left side's rows instead ---- */

static bool is_one_row(const struct sc_logical *n) { return n->op == SC_L_VALUES && n->values.n_rows == 1 && n->n_out == 0; }

static bool can_graft(const struct sc_logical *n, bool outer) {
    bool generated = false;
    for (; !is_one_row(n); n = n->children[0]) {
        if (n->op == SC_L_GENERATE) {
            if (outer && generated) return false;
            generated = true;
        } else if (n->op == SC_L_PROJECT) {
            for (uint32_t i = 0; outer && i < n->n_out; i++) { /* of nulls they have to make nulls */
                const struct sc_expr *e = n->exprs.exprs[i];
                while (e->kind == SC_X_CALL && e->fn == SC_F_FIELD) e = e->args[0];
                if (e->kind != SC_X_COLUMN) return false;
            }
        } else if (n->op != SC_L_FILTER || outer) {
            return false;
        }
    }
    return !outer || generated;
}

/* A column or one of its fields, for a row in which the generator had no element. NULL: out of memory. */
static const struct sc_expr *nullable_path(struct sc_arena *a, const struct sc_expr *e) {
    if (e->kind == SC_X_COLUMN) return sc_expr_column(a, e->col, e->type, true, e->name);
    const struct sc_expr *whole = nullable_path(a, e->args[0]);
    return whole ? sc_expr_field(a, whole, e->col) : NULL;
}

static struct sc_error *graft(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *left, bool outer, const struct sc_logical **ret) {
    const struct sc_logical *child;
    if (is_one_row(n)) {
        *ret = left;
        return NULL;
    }
    SC_TRY(graft(o, n->children[0], left, outer, &child));
    if (n->op == SC_L_PROJECT) {
        struct sc_exprs exprs = {0};
        for (uint32_t i = 0; i < n->n_out; i++) {
            const struct sc_expr *e;
            SC_TRY(bind(o, left, n->exprs.exprs[i], &e));
            if (outer) SC_TRY_ALLOC(e = nullable_path(o->a, e));
            SC_TRY_ALLOC(sc_vec_push(o->a, &exprs, e));
        }
        /* What it passes on is there already. */
        struct sc_exprs more = {0};
        SC_VEC(struct sc_attr) out = {0};
        for (uint32_t i = 0; i < n->n_out; i++) {
            if (exprs.v[i]->kind == SC_X_COLUMN && exprs.v[i]->col == n->out[i].id) continue;
            SC_TRY_ALLOC(sc_vec_push(o->a, &more, exprs.v[i]));
            SC_TRY_ALLOC(sc_vec_push(o->a, &out, n->out[i]));
            out.v[out.n - 1].nullable |= outer;
        }
        return sc_opt_extend(o, child, more.v, out.v, more.n, ret);
    }
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    if (n->op == SC_L_FILTER) {
        SC_TRY_ALLOC(x->filter.preds = SC_NEW_N(o->a, const struct sc_expr *, n->filter.n_preds));
        for (uint32_t i = 0; i < n->filter.n_preds; i++) SC_TRY(bind(o, left, n->filter.preds[i], &x->filter.preds[i]));
    } else {
        SC_TRY(bind(o, left, n->generate.list, &x->generate.list));
        x->generate.outer |= outer;
        SC_TRY_ALLOC(x->out = SC_NEW_N(o->a, struct sc_attr, n->n_out));
        for (uint32_t i = 0; i < n->n_out; i++) {
            x->out[i] = n->out[i];
            x->out[i].nullable |= outer;
        }
    }
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, x, &child));
    return NULL;
}

/* ---- any right side ---- */

static struct sc_error *join(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_logical *left = n->children[0];
    struct sc_unnest u;
    struct sc_unnested r;
    const struct sc_expr *on = NULL;
    SC_TRY(sc_unnest_init(&u, o, left));
    SC_TRY(sc_unnest(&u, n->children[1], false, &r));
    if (n->join.condition) SC_TRY_ALLOC(sc_vec_push(o->a, &r.preds, n->join.condition));
    if (r.preds.n) {
        SC_TRY_ALLOC(on = sc_opt_join_bool(o->a, SC_F_AND, r.preds.v, r.preds.n));
        SC_TRY(bind(o, left, on, &on));
    }
    SC_TRY_ALLOC(*ret = sc_opt_join(o, n->join.type, left, r.plan, on));
    return NULL;
}

struct sc_error *sc_lateral_join(struct sc_opt *o, const struct sc_logical *n, bool *done, const struct sc_logical **ret) {
    struct sc_ids outer = {0}, left = {0};
    const struct sc_logical *x;
    *ret = n;
    SC_TRY(sc_opt_plan_outer(o, n->children[1], &outer));
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &left, n->children[0]) ? n : NULL);
    *done = sc_ids_meet(&outer, &left);
    if (!*done) return NULL;
    bool keeps = n->join.type == SC_JOIN_LEFT;
    if (can_graft(n->children[1], keeps) && (!keeps || !n->join.condition)) {
        SC_TRY(graft(o, n->children[1], n->children[0], keeps, &x));
        if (n->join.condition) SC_TRY_ALLOC(x = sc_opt_filter(o, x, &n->join.condition, 1));
    } else {
        SC_TRY(join(o, n, &x));
    }
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, x, n));
    return NULL;
}
