/* Subqueries in expressions, and what they refer to outside. */
#include "expression.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"
#include "roles/driver/compiler/analyzer/types/types.h"

/* ---- outer references ----------------------------------------------------------------------------------------------------------- */

static const struct sc_expr *to_outer(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct sc_frame *block = ctx;
    if (e->kind != SC_X_COLUMN) return e;
    struct sc_expr *o = SC_NEW(a, struct sc_expr);
    if (!o || !sc_vec_push(a, &block->outer_refs, e)) return NULL;
    *o = *e;
    o->kind = SC_X_OUTER;
    return o;
}

/* An aggregate of the block as a subquery sees it: a column of its groups. The note is the aggregate, with that column's id as its col. */
static const struct sc_expr *aggregate_as_outer(struct sc_frame *block, const struct sc_expr *e) {
    struct sc_an *an = block->an;
    const char *name = sc_expr_sql(an->a, e);
    struct sc_expr *note = SC_NEW(an->a, struct sc_expr), *outer = SC_NEW(an->a, struct sc_expr);
    if (!name || !note || !outer) return NULL;
    *note = *e;
    note->name = sc_str_c(name);
    note->col = sc_an_attr(an, note->name, e->type, e->nullable).id;
    *outer = (struct sc_expr){.kind = SC_X_OUTER, .phys = e->phys, .type = e->type, .nullable = e->nullable, .col = note->col, .name = note->name, .at = e->at};
    block->has_aggregate = true;
    return sc_vec_push(an->a, &block->outer_refs, (const struct sc_expr *)note) ? outer : NULL;
}

/* Top down, for an aggregate goes as a whole. NULL: no memory. */
static const struct sc_expr *from_inside(struct sc_frame *block, const struct sc_expr *e) {
    struct sc_arena *a = block->an->a;
    if (e->kind == SC_X_AGG) return aggregate_as_outer(block, e);
    if (!sc_an_has_aggregate(e)) return sc_expr_map(a, e, to_outer, block);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, e->n_args);
    struct sc_expr *copy = SC_NEW(a, struct sc_expr);
    if (!args || !copy) return NULL;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!(args[i] = from_inside(block, e->args[i]))) return NULL;
    *copy = *e;
    copy->args = args;
    return copy;
}

/* Can a subquery have it in place of a name? Other subqueries only as the argument of a function, which is resolved for each use, and
 * only those that need nothing of the block. */
static bool visit_movable(const struct sc_expr *e, void *ctx) {
    const struct sc_frame *block = ctx;
    if (e->kind == SC_X_SUBQUERY) return block->args && !e->sub->n_left && !sc_an_is_correlated(block->an, e);
    return e->kind != SC_X_WINDOW;
}

struct sc_error *sc_an_outer(struct sc_frame *block, const struct sc_typed *x, struct sc_typed *ret) {
    if (!sc_expr_walk(x->e, visit_movable, block) || sc_an_has_grouping(x->e))
        return sc_an_unsupported("a subquery that refers to an outer window function, grouping() or subquery (compute that in a subquery in the FROM clause first)", x->at);
    *ret = *x;
    SC_TRY_ALLOC(ret->e = from_inside(block, x->e));
    return NULL;
}

static const struct sc_expr *to_column(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    const struct sc_frame *block = ctx;
    if (e->kind != SC_X_OUTER) return e;
    for (size_t i = 0; i < block->outer_refs.n; i++)
        if (block->outer_refs.v[i]->col == e->col) return sc_expr_column(a, e->col, e->type, e->nullable, e->name);
    return e; /* of a block further out */
}

static bool visit_inside(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_OUTER && e->kind != SC_X_SUBQUERY;
}

struct sc_error *sc_an_outer_aggregate(struct sc_call *c, size_t before) {
    struct sc_an *an = c->f->an;
    struct sc_frame *block = c->f->around.outer;
    const char *sql = sc_an_sql(an, c->label);
    if (c->f->clause != SC_CL_WHERE && c->f->clause != SC_CL_HAVING) return sc_error_at(SC_ERR(CORRELATED_REFERENCE, {"sqlExprs", sql}), c->ast->at);
    if (block->clause != SC_CL_HAVING) return sc_error_at(SC_ERR(AGGREGATE_IN_WHERE, {"condition", sql}, {"expressionList", sql}), c->ast->at);
    const struct sc_expr *e = sc_expr_map(an->a, c->e, to_column, block);
    SC_TRY_ALLOC(e);
    if (block->in_aggregate || e->kind != SC_X_AGG || (c->ast->more && c->ast->more->over) || !sc_expr_walk(e, visit_inside, NULL))
        return sc_an_unsupported("this aggregate of an outer query inside a subquery", c->ast->at);
    block->outer_refs.n = before;
    SC_TRY_ALLOC(c->e = aggregate_as_outer(block, e));
    return NULL;
}

/* ---- where there can be none ----------------------------------------------------------------------------------------------------- */

struct visitor {
    bool (*visit)(const struct sc_expr *e, void *ctx);
    void *ctx;
};

static bool visit_with_left(const struct sc_expr *e, void *ctx) {
    const struct visitor *v = ctx;
    for (uint32_t i = 0; e->kind == SC_X_SUBQUERY && i < e->sub->n_left; i++)
        if (!sc_expr_walk(e->sub->left[i], visit_with_left, ctx)) return false;
    return v->visit(e, v->ctx);
}

bool sc_an_walk(const struct sc_expr *e, bool (*visit)(const struct sc_expr *e, void *ctx), void *ctx) {
    return sc_expr_walk(e, visit_with_left, &(struct visitor){visit, ctx});
}

bool sc_an_visit_kind(const struct sc_expr *e, void *ctx) {
    *(uint32_t *)ctx |= 1u << e->kind;
    return true;
}

struct sc_error *sc_an_no_outer(struct sc_an *an, const struct sc_typed *x) {
    uint32_t kinds = 0;
    sc_an_walk(x->e, sc_an_visit_kind, &kinds);
    return kinds & 1u << SC_X_OUTER ? sc_error_at(SC_ERR(CORRELATED_REFERENCE, {"sqlExprs", sc_an_sql(an, x->label)}), x->at) : NULL;
}

bool sc_an_is_correlated(const struct sc_an *an, const struct sc_expr *e) {
    for (size_t i = 0; i < an->subs.n; i++)
        if (an->subs.v[i].sub == e->sub) return an->subs.v[i].n_refs > 0;
    return false;
}

const struct sc_expr *sc_an_map_left(struct sc_arena *a, const struct sc_expr *e, const struct sc_expr *(*map)(const struct sc_expr *e, void *ctx), void *ctx) {
    if (!e->sub->n_left) return e;
    struct sc_expr *copy = SC_NEW(a, struct sc_expr);
    struct sc_subquery *sub = SC_NEW(a, struct sc_subquery);
    const struct sc_expr **left = SC_NEW_N(a, const struct sc_expr *, e->sub->n_left);
    bool same = true;
    if (!copy || !sub || !left) return NULL;
    for (uint32_t i = 0; i < e->sub->n_left; i++) {
        if (!(left[i] = map(e->sub->left[i], ctx))) return NULL;
        same &= left[i] == e->sub->left[i];
    }
    if (same) return e;
    *sub = *e->sub;
    sub->left = left;
    *copy = *e;
    copy->sub = sub;
    for (uint32_t i = 0; i < sub->n_left; i++) copy->nullable |= left[i]->nullable;
    return copy;
}

struct sort_key {
    struct sc_an *an;
    bool value, match;
};

static bool visit_sort_key(const struct sc_expr *e, void *ctx) {
    struct sort_key *k = ctx;
    if (e->kind != SC_X_SUBQUERY) return true;
    k->match |= e->sub->kind != SC_SUB_SCALAR;
    k->value |= e->sub->kind == SC_SUB_SCALAR && sc_an_is_correlated(k->an, e);
    return true;
}

struct sc_error *sc_an_check_sort_key(struct sc_an *an, const struct sc_typed *x) {
    struct sort_key k = {.an = an};
    SC_TRY(sc_an_no_outer(an, x));
    sc_expr_walk(x->e, visit_sort_key, &k);
    const char *sql = sc_an_sql(an, x->label);
    if (k.value) return sc_error_at(SC_ERR(SCALAR_SUBQUERY_PLACE, {"treeNode", sql}), x->at);
    return k.match ? sc_error_at(SC_ERR(IN_SUBQUERY_PLACE, {"treeNode", sql}), x->at) : NULL;
}

/* f(a, b): named after the outer columns that it uses. */
static const struct sc_label *label(struct sc_an *an, const char *function, const struct sc_an_sub *s) {
    struct sc_label_part *parts = SC_NEW_N(an->a, struct sc_label_part, 2 * (size_t)s->n_refs + 3);
    if (!parts) return NULL;
    uint32_t k = 0;
    parts[k++].text = sc_str_c(function);
    parts[k++].text = SC_STR("(");
    for (uint32_t i = 0; i < s->n_refs; i++) {
        if (i) parts[k++].text = SC_STR(", ");
        parts[k++].text = s->refs[i]->name;
    }
    parts[k++].text = SC_STR(")");
    return sc_label_join(an->a, parts, k);
}

/* ---- the three kinds ------------------------------------------------------------------------------------------------------------- */

static struct sc_error *make(struct sc_frame *f, const struct sc_subquery *sub, const struct sc_type *t, bool nullable, struct sc_error_place at,
                             struct sc_typed *ret) {
    struct sc_expr *e = SC_NEW(f->an->a, struct sc_expr);
    SC_TRY_ALLOC(e);
    *e = (struct sc_expr){.kind = SC_X_SUBQUERY, .phys = (uint8_t)sc_phys_of(t), .type = t, .nullable = nullable, .sub = sub, .at = sc_an_place(f, at)};
    ret->e = e;
    return NULL;
}

static struct sc_error *length_mismatch(struct sc_frame *f, uint32_t n, const struct sc_source *s, const struct sc_label *sql, struct sc_error_place at) {
    return sc_error_at(SC_ERR(IN_SUBQUERY_LENGTH, {"sqlExpr", sc_an_sql(f->an, sql)}, {"leftLength", SC_F("%u", n)}, {"rightLength", SC_F("%u", s->n)}), at);
}

/* Without ANSI mode a text and another value meet as texts here, while = makes the text what the other side is. */
static const struct sc_type *legacy_meeting(struct sc_lattice *l, const struct sc_type *x, const struct sc_type *y) {
    const struct sc_type *t = sc_co_wider(l, x, y);
    return t ? t : sc_co_same_shape(l, x, y);
}

/* Brings both sides to common types: the left ones by casts, the query's by a Project. */
static struct sc_error *meet(struct sc_frame *f, struct sc_typed *left, struct sc_source *s, const struct sc_label *sql) {
    struct sc_an *an = f->an;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, s->n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, s->n);
    if (!exprs || !out) return sc_error_no_memory();
    bool cast = false;
    for (uint32_t i = 0; i < s->n; i++) {
        const struct sc_attr *a = &s->plan->out[i];
        struct sc_typed right = {.e = sc_an_column(an, a), .at = left[i].at};
        SC_TRY_ALLOC(right.e);
        const struct sc_type *t = an->types.ansi ? sc_co_comparison(&an->types, left[i].e->type, a->type, true) : legacy_meeting(&an->types, left[i].e->type, a->type);
        if (!t)
            return sc_error_at(SC_ERR(IN_SUBQUERY_TYPES, {"sqlExpr", sc_an_sql(an, sql)}, {"leftType", sc_an_type(an, left[i].e->type)},
                                      {"rightType", sc_an_type(an, a->type)}), left[i].at);
        if (t->id == SC_T_VOID) t = sc_type_of(SC_T_BOOLEAN);
        SC_TRY(sc_an_cast(f, &left[i], t));
        SC_TRY(sc_an_cast(f, &right, t));
        SC_TRY(sc_an_key(an, &left[i].e));
        SC_TRY(sc_an_key(an, &right.e));
        cast |= right.e->kind != SC_X_COLUMN;
        exprs[i] = right.e;
        out[i] = right.e->kind == SC_X_COLUMN ? *a : sc_an_attr(an, a->name, right.e->type, right.e->nullable);
    }
    return cast ? sc_an_project(an, s->plan, exprs, out, s->n, &s->plan) : NULL;
}

/* In a select list Spark's IN (query) is never null: what is not known to be in counts as out, and under NOT as in. Conditions
 * drop such rows either way, and stay as they are for the sake of their joins. */
static struct sc_error *never_null(struct sc_frame *f, bool negated, struct sc_typed *x) {
    const struct sc_expr *args[] = {x->e, sc_expr_bool(f->an->a, negated)};
    bool nullable = x->e->nullable || (f->select && f->select->has_group); /* grouping sets make any key nullable */
    if (f->clause == SC_CL_WHERE || f->clause == SC_CL_HAVING || f->clause == SC_CL_ON || !nullable) return NULL;
    SC_TRY_ALLOC(args[1]);
    SC_TRY_ALLOC(x->e = sc_expr_call(f->an->a, SC_F_COALESCE, x->e->type, args, 2));
    return NULL;
}

/* (a, 1, b + 1): named_struct('a', a, '1', 1, '_2', (b + 1)) */
static const struct sc_label *row_label(struct sc_an *an, const struct sc_ast_expr *row, const struct sc_typed *v) {
    const struct sc_label *l = sc_label_text(an->a, SC_STR("named_struct("));
    for (uint32_t i = 0; i < row->n_args; i++) {
        const struct sc_ast_expr *x = row->args[i];
        bool named = (x->kind == SC_A_COLUMN || x->kind == SC_A_ALIAS) && x->name.n;
        const struct sc_label *name = named ? sc_label_text(an->a, x->name.parts[x->name.n - 1]) : x->kind == SC_A_LITERAL ? v[i].label : sc_label_of(an->a, "$", sc_arena_printf(an->a, "_%u", i));
        l = sc_label_of(an->a, i ? "@, '@', @" : "@'@', @", l, name, v[i].label);
    }
    return sc_label_of(an->a, "@)", l);
}

static struct sc_error *in_query(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_source *s, struct sc_subquery *sub, const struct sc_label *list,
                                 struct sc_typed *ret) {
    struct sc_an *an = f->an;
    const struct sc_ast_expr *l = x->args[0];
    uint32_t n = sc_an_is_row(l) ? l->n_args : 1;
    struct sc_typed *left = SC_NEW_N(an->a, struct sc_typed, n);
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, n);
    struct sc_label_part *parts = SC_NEW_N(an->a, struct sc_label_part, 2 * (size_t)n + 4);
    if (!left || !exprs || !parts) return sc_error_no_memory();
    uint32_t k = 0;
    bool nullable = false;
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_an_expr(f, sc_an_is_row(l) ? l->args[i] : l, &left[i]));
    struct sc_typed row = left[0];
    if (n > 1) SC_TRY_ALLOC(row.label = row_label(an, l, left));
    parts[k++].text = SC_STR("(");
    parts[k++].sub = row.label;
    parts[k++].text = SC_STR(" IN (");
    parts[k++].sub = list;
    parts[k++].text = SC_STR("))");
    ret->label = sc_label_join(an->a, parts, k);
    if (n != s->n) return length_mismatch(f, n, s, ret->label, x->at);
    SC_TRY(meet(f, left, s, ret->label));
    for (uint32_t i = 0; i < n; i++) {
        exprs[i] = left[i].e;
        nullable |= left[i].e->nullable || s->plan->out[i].nullable;
    }
    sub->plan = s->plan;
    sub->n_left = n;
    sub->left = exprs;
    return make(f, sub, sc_type_of(SC_T_BOOLEAN), nullable, x->at, ret);
}

/* Spark's legacy rule, the default without ANSI mode: a constant NULL is unknown to be in even an empty subquery. */
static bool is_legacy_null(struct sc_an *an, const struct sc_subquery *sub) {
    if (sub->n_left != 1 || !sub->left[0]->nullable || !sc_an_is_constant(sub->left[0])) return false;
    if (!sc_an_setting(an, "spark.sql.legacy.nullInEmptyListBehavior", !an->types.ansi)) return false;
    const struct sc_expr *value = NULL;
    struct sc_error *e = sc_an_fold(an, sub->left[0], &value);
    bool null = !e && value->kind == SC_X_LITERAL && value->value->null;
    sc_error_free(e); /* the query raises it, if it comes to evaluate the operand */
    return null;
}

/* (x IN (query)) = NULL: the subquery stays in the plan, where it is checked like any other. */
static struct sc_error *always_null(struct sc_an *an, struct sc_typed *x) {
    const struct sc_expr *null = sc_expr_literal(an->a, x->e->type, (struct sc_value){.null = true});
    SC_TRY_ALLOC(null);
    SC_TRY_ALLOC(x->e = sc_expr_call2(an->a, SC_F_EQ, x->e->type, x->e, null));
    return NULL;
}

/* A subquery that GROUP BY or ORDER BY share with a select item is one, and with GROUP BY so are those of the select list and HAVING. */
static const struct sc_typed *twin(const struct sc_frame *f, const struct sc_an_sub *note) {
    const struct sc_an *an = f->an;
    bool grouped = f->select && f->select->has_group && (f->clause == SC_CL_SELECT || f->clause == SC_CL_HAVING);
    if (note->is_volatile || (f->clause != SC_CL_GROUP && f->clause != SC_CL_ORDER && !grouped)) return NULL;
    for (size_t i = f->first_sub; i < an->subs.n; i++) {
        const struct sc_an_sub *s = &an->subs.v[i];
        bool same = s->print == note->print && s->select == note->select && s->negated == note->negated && s->n_refs == note->n_refs && s->resolved && s->sub != note->sub;
        for (uint32_t k = 0; k < note->n_refs && same; k++) same = s->refs[k]->col == note->refs[k]->col;
        if (same) return s->resolved;
    }
    return NULL;
}

static struct sc_error *resolve(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_an_sub *note, struct sc_typed *ret);

struct sc_error *sc_an_subquery(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an_sub note;
    if (f->vars) return sc_error_at(SC_ERR(SUBQUERY_IN_LAMBDA, {"treeNode", "subquery"}), x->at);
    SC_TRY(resolve(f, x, &note, ret));
    const struct sc_typed *other = twin(f, &note);
    if (other) {
        *ret = *other;
        return NULL;
    }
    for (size_t i = 0; i < f->an->subs.n; i++)
        if (f->an->subs.v[i].sub == note.sub) {
            struct sc_typed *copy = SC_NEW(f->an->a, struct sc_typed);
            SC_TRY_ALLOC(copy);
            *copy = *ret;
            f->an->subs.v[i].resolved = copy;
        }
    return NULL;
}

static struct sc_error *resolve(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_an_sub *ret_note, struct sc_typed *ret) {
    bool negated = f->negated;
    f->negated = false;
    struct sc_an *an = f->an;
    struct sc_around in = f->around;
    struct sc_source s;
    size_t before = f->outer_refs.n;
    uint32_t volatiles = an->n_volatile;
    in.outer = f;
    SC_TRY(sc_an_query(an, &in, x->query, &s));
    SC_TRY(sc_an_exact(an, &s));
    struct sc_subquery *sub = SC_NEW(an->a, struct sc_subquery);
    SC_TRY_ALLOC(sub);
    sub->plan = s.plan;
    struct sc_an_sub note = {.sub = sub, .n_refs = (uint32_t)(f->outer_refs.n - before), .refs = f->outer_refs.n ? f->outer_refs.v + before : NULL,
                             .select = f->select, .print = x->print, .negated = negated, .is_volatile = an->n_volatile > volatiles, .of_function = f->args != NULL};
    for (uint32_t i = 0; i < note.n_refs; i++) sub->aggregates |= note.refs[i]->kind == SC_X_AGG;
    *ret_note = note;
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->subs, note));
    if (x->kind == SC_A_EXISTS) {
        sub->kind = SC_SUB_EXISTS;
        ret->label = label(an, "exists", &note);
        return make(f, sub, sc_type_of(SC_T_BOOLEAN), false, x->at, ret);
    }
    if (x->kind == SC_A_IN_QUERY) {
        sub->kind = SC_SUB_IN;
        SC_TRY(in_query(f, x, &s, sub, label(an, "listquery", &note), ret));
        return is_legacy_null(an, sub) ? always_null(an, ret) : never_null(f, negated, ret);
    }
    if (s.n != 1) return sc_error_at(SC_ERR(SCALAR_SUBQUERY_COLUMNS, {"number", SC_F("%u", s.n)}), x->at);
    sub->kind = SC_SUB_SCALAR;
    ret->label = label(an, "scalarsubquery", &note);
    return make(f, sub, s.plan->out[0].type, true, x->at, ret);
}
