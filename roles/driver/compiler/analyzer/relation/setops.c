/* UNION, INTERSECT and EXCEPT. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

static const char *name_of(const struct sc_ast_rel *r) {
    static const char *const names[] = {[SC_SET_UNION] = "UNION", [SC_SET_INTERSECT] = "INTERSECT", [SC_SET_EXCEPT] = "EXCEPT"};
    return names[r->setop.op];
}

/* ---- common types --------------------------------------------------------------------------------------------------------------------- */

static struct sc_error *common_types(struct sc_an *an, const struct sc_ast_rel *r, const struct sc_source *in, const struct sc_type **types) {
    uint32_t cols = in[0].n;
    for (uint32_t i = 1; i < r->setop.n; i++)
        if (in[i].n != cols)
            return sc_error_at(SC_ERR(NUM_COLUMNS_MISMATCH, {"operator", name_of(r)}, {"firstNumColumns", SC_F("%u", cols)},
                                      {"invalidOrdinalNum", sc_an_ordinal(i)}, {"invalidNumColumns", SC_F("%u", in[i].n)}), r->at);
    for (uint32_t c = 0; c < cols; c++) {
        types[c] = in[0].plan->out[c].type;
        for (uint32_t i = 1; i < r->setop.n; i++) {
            const struct sc_type *t = in[i].plan->out[c].type, *w = sc_co_wider(&an->types, types[c], t);
            if (!w && r->setop.op == SC_SET_UNION) w = sc_co_same_shape(&an->types, types[c], t); /* structs go by place */
            if (!w)
                return sc_error_at(SC_ERR(INCOMPATIBLE_COLUMN_TYPE, {"operator", name_of(r)}, {"columnOrdinalNumber", sc_an_ordinal(c)},
                                          {"tableOrdinalNumber", sc_an_ordinal(i)}, {"dataType1", sc_an_type(an, t)},
                                          {"dataType2", sc_an_type(an, types[c])}), r->at);
            types[c] = w;
        }
    }
    return NULL;
}

struct sc_error *sc_an_cast_columns(struct sc_an *an, const struct sc_around *around, struct sc_source *s, const struct sc_type *const *types,
                                     struct sc_error_place at) {
    struct sc_frame f = {.an = an, .around = *around};
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, s->n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, s->n);
    if (!exprs || !out) return sc_error_no_memory();
    bool changed = false;
    for (uint32_t i = 0; i < s->n; i++) {
        struct sc_typed x = {.e = sc_an_column(an, &s->plan->out[i]), .at = at};
        SC_TRY_ALLOC(x.e);
        out[i] = s->plan->out[i];
        if (!sc_type_eq(out[i].type, types[i])) {
            SC_TRY(sc_an_cast(&f, &x, types[i]));
            bool unnamed = out[i].unnamed;
            out[i] = sc_an_attr(an, out[i].name, types[i], x.e->nullable);
            out[i].unnamed = unnamed;
            out[i].declared = s->plan->out[i].declared;
            changed = true;
        }
        exprs[i] = x.e;
    }
    if (!changed) return NULL;
    SC_TRY(sc_an_project(an, s->plan, exprs, out, s->n, &s->plan));
    return sc_an_source_of(an, s->plan, s);
}

/* ---- the operations ------------------------------------------------------------------------------------------------------------------- */

struct sc_error *sc_an_unite(struct sc_an *an, const struct sc_source *in, uint32_t n, const struct sc_logical **ret) {
    const struct sc_logical **children = SC_NEW_N(an->a, const struct sc_logical *, n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, in[0].n);
    if (!children || !out) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) children[i] = in[i].plan;
    for (uint32_t c = 0; c < in[0].n; c++) {
        bool nullable = false;
        const struct sc_type *t = in[0].plan->out[c].type;
        for (uint32_t i = 0; i < n; i++) {
            nullable |= in[i].plan->out[c].nullable;
            SC_TRY_ALLOC(t = sc_co_tightest(&an->types, t, in[i].plan->out[c].type)); /* equal, but for what may be null inside */
        }
        out[c] = sc_an_attr(an, in[0].plan->out[c].name, t, nullable);
        out[c].unnamed = in[0].plan->out[c].unnamed;
        out[c].declared = in[0].plan->out[c].declared;
    }
    struct sc_logical *l = sc_an_node(an, SC_L_UNION, children, n, out, in[0].n);
    SC_TRY_ALLOC(l);
    *ret = l;
    return NULL;
}

/* Rows of the left that the right has, or has not: null equals null here. */
static struct sc_error *match(struct sc_an *an, uint8_t type, const struct sc_source *l, const struct sc_source *r, const struct sc_logical **ret) {
    const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
    const struct sc_expr **each = SC_NEW_N(an->a, const struct sc_expr *, l->n), *all = NULL;
    SC_TRY_ALLOC(each);
    for (uint32_t i = 0; i < l->n; i++) {
        const struct sc_expr *x = sc_an_column(an, &l->plan->out[i]), *y = sc_an_column(an, &r->plan->out[i]);
        if (!x || !y) return sc_error_no_memory();
        SC_TRY(sc_an_key(an, &x));
        SC_TRY(sc_an_key(an, &y));
        SC_TRY_ALLOC(each[i] = sc_expr_call2(an->a, SC_F_EQ_NULL, boolean, x, y));
    }
    if (l->n) SC_TRY_ALLOC(all = l->n == 1 ? each[0] : sc_expr_call(an->a, SC_F_AND, boolean, each, l->n));
    return sc_an_join_on(an, type, l->plan, r->plan, all, ret);
}

/* Every row is one of the left input, and that of an intersection is one of the right too. The columns get new ids, so that a predicate
 * that moves below does not take along what is known only here. */
static struct sc_error *declare_not_null(struct sc_an *an, bool intersects, const struct sc_source *in, const struct sc_logical **plan) {
    const uint32_t n = (*plan)->n_out;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, n);
    bool changed = false;
    if (!exprs || !out) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        out[i] = (*plan)->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &out[i]));
        if (!out[i].nullable || (in[0].plan->out[i].nullable && (!intersects || in[1].plan->out[i].nullable))) continue;
        out[i].id = an->next_id++;
        out[i].nullable = false;
        changed = true;
    }
    return changed ? sc_an_project(an, *plan, exprs, out, n, plan) : NULL;
}

struct sc_error *sc_an_setop(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    uint32_t n = r->setop.n;
    struct sc_source *in = SC_NEW_N(an->a, struct sc_source, n);
    SC_TRY_ALLOC(in);
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(sc_an_relation(an, around, r->setop.inputs[i], &in[i]));
        SC_TRY(sc_an_exact(an, &in[i]));
    }
    const struct sc_type **types = SC_NEW_N(an->a, const struct sc_type *, in[0].n);
    SC_TRY_ALLOC(types);
    SC_TRY(common_types(an, r, in, types));
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_an_cast_columns(an, around, &in[i], types, r->at));
    const struct sc_logical *plan;
    if (r->setop.op != SC_SET_UNION) SC_TRY(sc_an_check_set(an, in[0].plan));
    if (r->setop.op == SC_SET_UNION)
        SC_TRY(sc_an_unite(an, in, n, &plan));
    else if (r->setop.all)
        SC_TRY(sc_an_multiset(an, r->setop.op == SC_SET_EXCEPT, in, &plan));
    else
        SC_TRY(match(an, r->setop.op == SC_SET_EXCEPT ? SC_JOIN_ANTI : SC_JOIN_SEMI, &in[0], &in[1], &plan));
    if (!r->setop.all) SC_TRY(sc_an_distinct(an, plan, &plan));
    if (r->setop.op != SC_SET_UNION) SC_TRY(declare_not_null(an, r->setop.op == SC_SET_INTERSECT, in, &plan));
    SC_TRY(sc_an_source_of(an, plan, ret));
    for (uint32_t i = 0; i < ret->n; i++) { /* ORDER BY t.a may name the first input's tables */
        memcpy(ret->cols[i].qualifier, in[0].cols[i].qualifier, sizeof in[0].cols[i].qualifier);
        ret->cols[i].n_qualifier = in[0].cols[i].n_qualifier;
    }
    return NULL;
}
