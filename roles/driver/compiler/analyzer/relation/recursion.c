/* WITH RECURSIVE: a union whose later parts read what the part before them gave, round after round. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

/* ---- does it refer to itself? ------------------------------------------------------------------------------------------------- */

/* In a subquery of the expression. */
static bool in_expr(const struct sc_an *an, const struct sc_ast_expr *x, struct sc_str name) {
    if (!x) return false;
    if (x->kind == SC_A_SUBQUERY || x->kind == SC_A_EXISTS || x->kind == SC_A_IN_QUERY || x->kind == SC_A_TABLE_ARG)
        if (sc_an_mentions(an, x->query, name)) return true;
    const struct sc_ast_expr *operand = x->kind == SC_A_CASE ? sc_an_case_operand(x) : NULL; /* shared by all conditions */
    if (in_expr(an, operand, name)) return true;
    for (uint32_t i = 0; i < x->n_args; i++) {
        bool condition = operand && !(i & 1) && i + 1 < x->n_args;
        if (in_expr(an, condition ? x->args[i]->args[1] : x->args[i], name)) return true;
    }
    return x->more && in_expr(an, x->more->filter, name);
}

static bool in_rel(const struct sc_an *an, const struct sc_ast_rel *r, struct sc_str name);

static bool in_select(const struct sc_an *an, const struct sc_ast_select *s, struct sc_str name) {
    if (in_rel(an, s->from, name) || in_expr(an, s->where, name) || in_expr(an, s->having, name)) return true;
    for (uint32_t i = 0; i < s->n_items; i++)
        if (in_expr(an, s->items[i], name)) return true;
    return false;
}

static bool in_rel(const struct sc_an *an, const struct sc_ast_rel *r, struct sc_str name) {
    if (!r) return false;
    switch (r->kind) {
    case SC_R_TABLE: return r->table.name.n == 1 && sc_an_name_eq(an, r->table.name.parts[0], name);
    case SC_R_QUERY: return sc_an_mentions(an, r->query, name);
    case SC_R_JOIN: return in_rel(an, r->join.left, name) || in_rel(an, r->join.right, name) || in_expr(an, r->join.on, name);
    case SC_R_SELECT: return in_select(an, r->select, name);
    case SC_R_SETOP:
        for (uint32_t i = 0; i < r->setop.n; i++)
            if (in_rel(an, r->setop.inputs[i], name)) return true;
        return false;
    case SC_R_LATERAL_VIEW: return in_rel(an, r->lateral_view.input, name);
    case SC_R_PIVOT: return in_rel(an, r->pivot.input, name);
    case SC_R_UNPIVOT: return in_rel(an, r->unpivot.input, name);
    case SC_R_TRANSFORM: return in_rel(an, r->transform.input, name);
    default: return false;
    }
}

bool sc_an_mentions(const struct sc_an *an, const struct sc_ast_query *q, struct sc_str name) {
    for (uint32_t i = 0; i < q->n_ctes; i++) {
        if (sc_an_name_eq(an, q->ctes[i].alias.name, name)) return false; /* another one of that name hides it */
        if (sc_an_mentions(an, q->ctes[i].query, name)) return true;
    }
    return in_rel(an, q->body, name);
}

/* ---- its plan --------------------------------------------------------------------------------------------------------------------- */

/* The rows of the last round. */
static struct sc_error *last_round(struct sc_an *an, const struct sc_an_round *round, struct sc_source *ret) {
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, round->n);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < round->n; i++) out[i] = sc_an_attr(an, round->rows[i].name, round->rows[i].type, true);
    struct sc_logical *l = sc_an_node(an, SC_L_ROUND, NULL, 0, out, round->n);
    SC_TRY_ALLOC(l);
    l->round.number = round->number;
    return sc_an_source_of(an, l, ret);
}

bool sc_an_has_round(const struct sc_logical *l) {
    if (l->op == SC_L_ROUND) return true;
    for (uint32_t i = 0; l->op != SC_L_RECURSE && i < l->n_children; i++)
        if (sc_an_has_round(l->children[i])) return true;
    return false;
}

struct sc_error *sc_an_no_rounds(const struct sc_an *an, const struct sc_logical *plan, struct sc_error_place at) {
    return an->n_rounds && sc_an_has_round(plan) ? sc_error_at(SC_ERR(RECURSIVE_REFERENCE, {NULL, NULL}), at) : NULL;
}

/* The last input of the union goes on from the others. */
static bool is_well_formed(const struct sc_an *an, const struct sc_cte_scope *c) {
    const struct sc_ast_rel *body = c->cte->query->body;
    for (uint32_t i = 0; i < body->setop.n; i++)
        if (in_rel(an, body->setop.inputs[i], c->cte->alias.name) != (i == body->setop.n - 1)) return false;
    return true;
}

/* The inputs of the union that refer to c, or the others, as one. */
static struct sc_error *some_inputs(struct sc_an *an, const struct sc_cte_scope *c, const struct sc_around *in, bool recursive, struct sc_source *ret) {
    const struct sc_ast_rel *body = c->cte->query->body;
    const struct sc_ast_rel **inputs = SC_NEW_N(an->a, const struct sc_ast_rel *, body->setop.n);
    struct sc_ast_rel some = *body;
    SC_TRY_ALLOC(inputs);
    some.setop.n = 0;
    some.setop.inputs = inputs;
    for (uint32_t i = 0; i < body->setop.n; i++)
        if (in_rel(an, body->setop.inputs[i], c->cte->alias.name) == recursive) inputs[some.setop.n++] = body->setop.inputs[i];
    if (!some.setop.n) return sc_error_at(SC_ERR(RECURSIVE_CTE, {NULL, NULL}), c->cte->at);
    SC_TRY(some.setop.n == 1 ? sc_an_relation(an, in, inputs[0], ret) : sc_an_setop(an, in, &some, ret));
    return sc_an_exact(an, ret);
}

static struct sc_error *limits(struct sc_an *an, const struct sc_cte_scope *c, struct sc_logical *l) {
    l->recurse.levels = c->cte->max_recursion >= 0 ? c->cte->max_recursion : sc_conf_int(an->env->conf, SC_K_CTE_LEVELS);
    l->recurse.rows = sc_conf_int(an->env->conf, SC_K_CTE_ROWS);
    l->recurse.number = c->round->number;
    return NULL;
}

struct sc_error *sc_an_lift_row_limit(struct sc_an *an, bool is_all, const struct sc_logical **plan) {
    const struct sc_logical *l = *plan;
    const bool passes = l->op == SC_L_PROJECT || l->op == SC_L_UNION || (is_all && (l->op == SC_L_FILTER || l->op == SC_L_JOIN));
    if (!passes && l->op != SC_L_RECURSE) return NULL;
    struct sc_logical *copy = SC_NEW(an->a, struct sc_logical);
    const struct sc_logical **children = SC_NEW_N(an->a, const struct sc_logical *, l->n_children);
    if (!copy || !children) return sc_error_no_memory();
    *copy = *l;
    if (!passes) {
        copy->recurse.rows = -1;
        *plan = copy;
        return NULL;
    }
    copy->children = children;
    for (uint32_t i = 0; i < l->n_children; i++) {
        children[i] = l->children[i];
        SC_TRY(sc_an_lift_row_limit(an, is_all, &children[i]));
        if (children[i] != l->children[i]) *plan = copy;
    }
    return NULL;
}

struct sc_error *sc_an_recursive(struct sc_an *an, const struct sc_cte_scope *c, struct sc_error_place at, struct sc_source *ret) {
    const struct sc_ast_query *q = c->cte->query;
    struct sc_an_round *round = c->round;
    struct sc_around in;
    struct sc_source parts[2];
    if (round->rows) return last_round(an, round, ret);
    if (round->number) return sc_error_at(SC_ERR(RECURSIVE_REFERENCE, {NULL, NULL}), at); /* in the part that is to begin it */
    if (q->body->kind != SC_R_SETOP || q->body->setop.op != SC_SET_UNION || q->n_order || q->n_distribute || q->limit || q->offset)
        return sc_error_at(SC_ERR(RECURSIVE_CTE, {NULL, NULL}), c->cte->at);
    for (uint32_t i = 0; !q->body->setop.all && i < q->n_ctes; i++)
        if (sc_an_mentions(an, q->ctes[i].query, c->cte->alias.name)) return sc_error_at(SC_ERR(RECURSIVE_CTE, {NULL, NULL}), c->cte->at);
    if (!q->body->setop.all) return sc_error_at(SC_ERR(RECURSIVE_UNION, {NULL, NULL}), c->cte->at);
    if (!is_well_formed(an, c)) return sc_error_at(SC_ERR(RECURSIVE_CTE, {NULL, NULL}), c->cte->at);
    round->number = ++an->n_rounds;
    SC_TRY(sc_an_with(an, &c->around, q, &in));
    SC_TRY(some_inputs(an, c, &in, false, &parts[0]));
    uint32_t n = parts[0].n;
    if (c->cte->alias.n_columns && c->cte->alias.n_columns != n)
        return sc_error_at(SC_ERR(ALIAS_COUNT, {"numTarget", SC_F("%u", c->cte->alias.n_columns)}, {"numExpr", SC_F("%u", n)}), c->cte->at);
    struct sc_attr *rows = SC_NEW_N(an->a, struct sc_attr, n), *out = SC_NEW_N(an->a, struct sc_attr, n);
    const struct sc_type **types = SC_NEW_N(an->a, const struct sc_type *, n);
    SC_TRY_ALLOC(rows);
    SC_TRY_ALLOC(out);
    SC_TRY_ALLOC(types);
    for (uint32_t i = 0; i < n; i++) {
        rows[i] = parts[0].plan->out[i];
        SC_TRY_ALLOC(types[i] = rows[i].type = sc_co_with_nulls(an->a, rows[i].type));
        out[i] = sc_an_attr(an, rows[i].name, types[i], true);
    }
    round->rows = rows;
    round->n = n;
    struct sc_error *e = some_inputs(an, c, &in, true, &parts[1]);
    round->rows = NULL;
    if (e) return e;
    if (parts[1].n != n)
        return sc_error_at(SC_ERR(NUM_COLUMNS_MISMATCH, {"operator", "UNION"}, {"firstNumColumns", SC_F("%u", n)}, {"invalidOrdinalNum", "second"},
                                  {"invalidNumColumns", SC_F("%u", parts[1].n)}), c->cte->at);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_type *t = parts[1].plan->out[i].type;
        const bool parses = an->types.ansi && sc_type_is_string(t) != sc_type_is_string(types[i]); /* a UNION gives a string the other's type */
        const struct sc_type *both = parses ? sc_co_wider(&an->types, types[i], t) : NULL;
        const bool fits = parses ? both && both->id == types[i]->id : sc_co_same_shape(&an->types, types[i], t) || sc_up_casts(t, types[i]);
        if (!fits) return sc_error_at(SC_ERR(RECURSIVE_TYPE, {"left", sc_an_type(an, types[i])}, {"right", sc_an_type(an, t)}), c->cte->at);
    }
    SC_TRY(sc_an_cast_columns(an, &in, &parts[1], types, c->cte->at));
    struct sc_logical *l = sc_an_node(an, SC_L_RECURSE, (const struct sc_logical *const[]){parts[0].plan, parts[1].plan}, 2, out, n);
    SC_TRY_ALLOC(l);
    SC_TRY(limits(an, c, l));
    round->number = 0; /* named again it runs again */
    return sc_an_source_of(an, l, ret);
}
