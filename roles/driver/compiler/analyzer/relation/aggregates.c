/* GROUP BY and aggregate functions: what is grouped, and expressions over groups. */
#include "relation.h"
#include "roles/common/expr/expr_index.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/conf/spark3.h"

static bool visit_no_aggregate(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_AGG && (e->kind != SC_X_SUBQUERY || !e->sub->aggregates);
}

bool sc_an_has_aggregate(const struct sc_expr *e) { return !sc_an_walk(e, visit_no_aggregate, NULL); }

static bool visit_no_grouping(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_CALL || (e->fn != SC_F_GROUPING && e->fn != SC_F_GROUPING_ID);
}

bool sc_an_has_grouping(const struct sc_expr *e) { return !sc_an_walk(e, visit_no_grouping, NULL); }

struct sc_error *sc_an_no_grouping(const struct sc_typed *x) { return sc_an_has_grouping(x->e) ? sc_error_at(SC_ERR(UNSUPPORTED_GROUPING), x->at) : NULL; }

struct sc_error *sc_an_no_aggregates(struct sc_an *an, const struct sc_typed *x, enum sc_clause clause) {
    if (!sc_an_has_aggregate(x->e)) return sc_an_no_grouping(x);
    const char *sql = sc_an_sql(an, x->label);
    if (clause == SC_CL_WHERE) return sc_error_at(SC_ERR(AGGREGATE_IN_WHERE, {"condition", sql}, {"expressionList", sql}), x->at);
    if (clause == SC_CL_GROUP) return sc_error_at(SC_ERR(GROUP_BY_AGGREGATE, {"sqlExpr", sql}), x->at);
    return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sql}), x->at);
}

static bool visit_of_row(const struct sc_expr *e, void *found) {
    *(const struct sc_expr **)found = e;
    return e->kind != SC_X_AGG && e->kind != SC_X_WINDOW && visit_no_grouping(e, NULL);
}

struct sc_error *sc_an_of_row(struct sc_an *an, const struct sc_expr *e) {
    const struct sc_expr *found;
    if (sc_an_walk(e, visit_of_row, &found)) return NULL;
    if (found->kind == SC_X_CALL) return sc_error_at(SC_ERR(UNSUPPORTED_GROUPING), found->at);
    const char *sql = sc_expr_sql(an->a, found);
    return sql ? sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", SC_F("\"%s\"", sql)}), found->at) : sc_error_no_memory();
}

/* ---- the groups -------------------------------------------------------------------------------------------------------------------------- */

static bool has_star(const struct sc_ast_select *s) {
    for (uint32_t i = 0; i < s->n_items; i++)
        if (s->items[i]->kind == SC_A_STAR) return true;
    return false;
}

bool sc_an_is_position(const struct sc_an *an, const struct sc_ast_expr *x) {
    return x->kind == SC_A_LITERAL && x->type->id == SC_T_INT && sc_conf_bool(an->env->conf, SC_K_GROUP_BY_ORDINAL);
}

struct sc_error *sc_an_input_position(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < f->from->n; i++) {
        const struct sc_column *c = &f->from->cols[i];
        if (c->hidden || c->time_window || ++n != x->value.i) continue;
        *ret = (struct sc_typed){.e = sc_an_column(f->an, &c->attr), .label = sc_label_text(f->an->a, c->attr.name), .at = x->at};
        return ret->e && ret->label ? NULL : sc_error_no_memory();
    }
    return sc_error_at(SC_ERR(GROUP_BY_POS, {"index", SC_F("%" PRId64, x->value.i)}, {"size", SC_F("%u", n)}), x->at);
}

/* What grouping by a select item groups by. Generators run above the groups. */
static struct sc_error *by_item(const struct sc_item *item, struct sc_typed *ret) {
    *ret = item->x;
    if (item->list) ret->e = item->list;
    return item->lateral && !sc_an_has_aggregate(ret->e) ? sc_error_at(SC_ERR(ALIAS_IN_GROUP_BY), ret->at) : sc_an_no_grouping(ret);
}

static struct sc_error *ordinal(struct sc_frame *f, const struct sc_ast_select *s, const struct sc_ast_expr *x, struct sc_typed *ret) {
    int64_t i = x->value.i;
    if (s->pipe == SC_PIPE_AGGREGATE) return sc_an_input_position(f, x, ret);
    if (has_star(s)) return sc_error_at(SC_ERR(STAR_GROUP_BY_POS, {NULL, NULL}), x->at);
    if (i < 1 || i > f->n_items)
        return sc_error_at(SC_ERR(GROUP_BY_POS, {"index", SC_F("%" PRId64, i)}, {"size", SC_F("%u", f->n_items)}), x->at);
    SC_TRY(by_item(&f->items[i - 1], ret));
    if (sc_an_has_aggregate(ret->e))
        return sc_error_at(SC_ERR(GROUP_BY_POS_AGGREGATE, {"index", SC_F("%" PRId64, i)}, {"aggExpr", sc_an_sql(f->an, ret->label)}), x->at);
    return NULL;
}

/* GROUP BY ALL: every item without an aggregate. */
static struct sc_error *all_items(struct sc_frame *f, struct sc_typed **ret, uint32_t *ret_n) {
    struct sc_typed *v = SC_NEW_N(f->an->a, struct sc_typed, f->n_items);
    SC_TRY_ALLOC(v);
    uint32_t n = 0;
    for (uint32_t i = 0; i < f->n_items; i++) {
        SC_TRY(by_item(&f->items[i], &v[n]));
        n += !sc_an_has_aggregate(v[n].e);
    }
    *ret = v;
    *ret_n = n;
    return NULL;
}

struct sc_error *sc_an_group(struct sc_frame *f, const struct sc_ast_select *s, const struct sc_ast_expr *x, struct sc_typed *ret) {
    if (sc_an_is_position(f->an, x)) return ordinal(f, s, x, ret);
    SC_TRY(sc_an_expr(f, x, ret));
    SC_TRY(sc_an_no_aggregates(f->an, ret, SC_CL_GROUP));
    if (!sc_type_has(ret->e->type, SC_T_MAP) && !sc_co_is_comparable(ret->e->type))
        return sc_error_at(SC_ERR(GROUP_NOT_ORDERABLE, {"sqlExpr", sc_an_sql(f->an, ret->label)}, {"dataType", sc_an_type(f->an, ret->e->type)}), x->at);
    return NULL;
}

struct sc_error *sc_an_groups(struct sc_frame *f, const struct sc_ast_select *s, struct sc_typed **ret, uint32_t *ret_n, struct sc_sets *sets) {
    bool found = false, plain = true;
    struct sc_typed column;
    *sets = (struct sc_sets){0};
    if (s->group_all) {
        if (s->n_groups) SC_TRY(sc_an_in_from(f, s->groups[0].expr, &column, &found));
        const bool sees_aliases = s->n_groups && sc_conf_bool(f->an->env->conf, SC_K_GROUP_BY_ALIASES);
        for (uint32_t i = 0; sees_aliases && i < f->n_items; i++) found |= sc_str_ieqc(f->items[i].name, "all");
        if (!found) return all_items(f, ret, ret_n);
    }
    for (uint32_t i = 0; i < s->n_groups; i++) plain &= s->groups[i].kind == SC_G_EXPR;
    if (!plain) return sc_an_grouping_sets(f, s, ret, ret_n, sets);
    struct sc_typed *v = SC_NEW_N(f->an->a, struct sc_typed, s->n_groups);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < s->n_groups; i++) SC_TRY(sc_an_group(f, s, s->groups[i].expr, &v[i]));
    *ret = v;
    *ret_n = s->n_groups;
    return NULL;
}

struct sc_error *sc_an_group_by(struct sc_grouping *g, const struct sc_typed *groups, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *e = groups[i].e;
        if (sc_expr_find(g->an->a, &g->index, g->exprs.v, g->n_groups, e) < g->n_groups) continue;
        struct sc_str name = e->kind == SC_X_COLUMN ? e->name : sc_label_str(g->an->a, groups[i].label);
        SC_TRY_ALLOC(name.p);
        struct sc_attr a = e->kind == SC_X_COLUMN ? (struct sc_attr){e->col, name, e->type, e->nullable} : sc_an_attr(g->an, name, e->type, e->nullable);
        if (!sc_vec_push(g->an->a, &g->exprs, e) || !sc_vec_push(g->an->a, &g->out, a)) return sc_error_no_memory();
        g->n_groups++;
    }
    /* GROUPING SETS (()) gives one row, also of none; in Spark 3.5 it does not. */
    if (!g->sets || (!n && g->sets->n == 1 && !sc_conf_is_spark3(g->an->env->conf) &&
                     sc_an_setting(g->an, "spark.sql.analyzer.lowerEmptyGroupingSetToGlobalAggregate.enabled", true))) return NULL;
    g->n_sets_groups = g->n_groups++;
    const struct sc_attr set = sc_an_attr(g->an, SC_STR("spark_grouping_id"), sc_type_of(SC_T_LONG), false);
    const struct sc_expr *e = sc_an_column(g->an, &set);
    SC_TRY_ALLOC(e);
    if (!sc_vec_push(g->an->a, &g->exprs, e) || !sc_vec_push(g->an->a, &g->out, set)) return sc_error_no_memory();
    for (uint32_t i = 0; i < g->n_sets_groups; i++) g->out.v[i].nullable = true;
    return NULL;
}

/* ---- expressions over groups ------------------------------------------------------------------------------------------------------------ */

struct regroup {
    struct sc_grouping *g;
    const struct sc_typed *x;
    struct sc_error *error;
};

static const struct sc_expr *regroup(struct regroup *r, const struct sc_expr *e);

static const struct sc_expr *not_grouped(struct regroup *r, const struct sc_expr *e) {
    struct sc_an *an = r->g->an;
    const char *name = sc_expr_sql(an->a, e);
    if (name && r->g->after && e->kind == SC_X_COLUMN) {
        const struct sc_source seen = {.n = (uint32_t)r->g->out.n, .cols = SC_NEW_N(an->a, struct sc_column, r->g->out.n)};
        const struct sc_str part = sc_str_c(name);
        if (!seen.cols) return NULL;
        for (uint32_t i = 0; i < seen.n; i++) seen.cols[i].attr = r->g->out.v[i];
        r->error = sc_an_not_found(an, &seen, &(struct sc_ast_expr){.name = {.n = 1, .parts = &part}, .at = e->at.set ? e->at : r->x->at});
        return NULL;
    }
    if (name && !r->g->n_groups)
        r->error = sc_error_at(SC_ERR(NO_GROUP_BY, {"expression", SC_F("\"%s\"", name)}), r->x->at);
    else if (name)
        r->error = sc_error_at(SC_ERR(MISSING_GROUP_BY, {"expression", SC_F("\"%s\"", name)}, {"expressionAnyValue", SC_F("\"any_value(%s)\"", name)}), r->x->at);
    return NULL;
}

static const struct sc_expr *output(struct regroup *r, size_t i, struct sc_error_place at) {
    const struct sc_attr *a = &r->g->out.v[i];
    struct sc_expr *c = sc_expr_column(r->g->an->a, a->id, a->type, a->nullable, a->name);
    if (c) c->at = at;
    return c;
}

static const struct sc_expr *aggregate(struct regroup *r, const struct sc_expr *e) {
    struct sc_grouping *g = r->g;
    size_t i = sc_expr_find(g->an->a, &g->index, g->exprs.v, g->exprs.n, e); /* no group is an aggregate */
    if (i == g->exprs.n) {
        const char *name = sc_expr_sql(g->an->a, e);
        if (!name || !sc_vec_push(g->an->a, &g->exprs, e)) return NULL;
        if (!sc_vec_push(g->an->a, &g->out, sc_an_attr(g->an, sc_str_c(name), e->type, e->nullable))) return NULL;
    }
    return output(r, i, e->at);
}

/* An aggregate inside a subquery, which knows its column by the id that the reference has. */
static bool of_subquery(struct sc_grouping *g, const struct sc_expr *ref) {
    for (size_t i = 0; i < g->out.n; i++)
        if (g->out.v[i].id == ref->col) return true;
    struct sc_expr *e = SC_NEW(g->an->a, struct sc_expr);
    if (!e) return false;
    *e = *ref;
    e->col = 0;
    e->name = (struct sc_str){0};
    return sc_vec_push(g->an->a, &g->exprs, (const struct sc_expr *)e) &&
           sc_vec_push(g->an->a, &g->out, ((struct sc_attr){ref->col, ref->name, ref->type, ref->nullable}));
}

/* A function's own subqueries are its own affair. */
static bool of_function(const struct sc_an *an, const struct sc_expr *e) {
    for (size_t i = 0; i < an->subs.n; i++)
        if (an->subs.v[i].sub == e->sub) return an->subs.v[i].of_function;
    return false;
}

static const struct sc_expr *regroup_left(const struct sc_expr *e, void *r) { return regroup(r, e); }

/* What a subquery uses of this block must be grouped by; its own left side is an expression like any other. */
static const struct sc_expr *subquery(struct regroup *r, const struct sc_expr *e) {
    struct sc_an *an = r->g->an;
    if (e->sub->kind == SC_SUB_SCALAR && !r->g->after && sc_an_is_correlated(an, e) && !of_function(an, e)) {
        r->error = sc_error_at(SC_ERR(SCALAR_SUBQUERY_UNGROUPED, {"sqlExpr", sc_an_sql(an, r->x->label)}), r->x->at);
        return NULL;
    }
    for (size_t i = 0; i < an->subs.n; i++)
        for (uint32_t j = 0; an->subs.v[i].sub == e->sub && j < an->subs.v[i].n_refs; j++) {
            const struct sc_expr *ref = an->subs.v[i].refs[j];
            uint32_t k = 0;
            if (ref->kind == SC_X_AGG) {
                if (!of_subquery(r->g, ref)) return NULL;
                continue;
            }
            while (k < r->g->n_groups && !sc_expr_eq(r->g->exprs.v[k], ref)) k++;
            if (k == r->g->n_groups) return not_grouped(r, ref);
        }
    return sc_an_map_left(an->a, e, regroup_left, r);
}

/* Top down: a whole expression that is grouped by is a column, whatever stands in it. NULL: an error, or no memory. */
static const struct sc_expr *regroup(struct regroup *r, const struct sc_expr *e) {
    if (e->kind == SC_X_LITERAL && !r->g->sets) return e; /* a set may lack it: then it is null */
    uint32_t at = sc_expr_find(r->g->an->a, &r->g->index, r->g->exprs.v, r->g->n_groups, e);
    if (at < r->g->n_groups) return output(r, at, e->at);
    for (uint32_t i = 0; i < r->g->n_groups && e->kind != SC_X_AGG; i++)
        if (sc_an_alike(r->g->exprs.v[i], e)) return output(r, i, e->at);
    if (e->kind == SC_X_LITERAL) return e;
    if (e->kind == SC_X_CALL && (e->fn == SC_F_GROUPING || e->fn == SC_F_GROUPING_ID)) {
        const struct sc_expr *x = NULL;
        r->error = sc_an_grouping_value(r->g, e, r->x->at, &x);
        return x;
    }
    if (e->kind == SC_X_AGG) return aggregate(r, e);
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && r->g->above && i < r->g->above->n_own; i++)
        if (r->g->above->own[i].id == e->col) return e;
    if (e->kind == SC_X_COLUMN) return not_grouped(r, e);
    if (e->kind == SC_X_SUBQUERY) return subquery(r, e);
    const struct sc_expr **args = SC_NEW_N(r->g->an->a, const struct sc_expr *, e->n_args);
    struct sc_expr *copy = SC_NEW(r->g->an->a, struct sc_expr);
    if (!args || !copy) return NULL;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!(args[i] = regroup(r, e->args[i]))) return NULL;
    *copy = *e;
    copy->args = args;
    if (r->g->sets && !copy->nullable) sc_expr_set_mode(copy, (enum sc_expr_mode)copy->mode); /* keys are nullable now */
    return copy;
}

struct sc_error *sc_an_regroup(struct sc_grouping *g, struct sc_typed *x) {
    struct regroup r = {.g = g, .x = x};
    const struct sc_expr *e = regroup(&r, x->e);
    if (!e) return r.error ? r.error : sc_error_no_memory();
    x->e = e;
    return NULL;
}

struct sc_error *sc_an_aggregate(struct sc_grouping *g, const struct sc_logical *child, const struct sc_logical **ret) {
    if (!g->exprs.n) { /* HAVING alone: one row, which needs a column to carry it */
        const struct sc_type *t = sc_type_of(SC_T_LONG);
        const struct sc_expr *count = sc_expr_call(g->an->a, SC_F_COUNT, t, NULL, 0);
        if (!count || !sc_vec_push(g->an->a, &g->exprs, count) || !sc_vec_push(g->an->a, &g->out, sc_an_attr(g->an, SC_STR("count"), t, false))) return sc_error_no_memory();
    }
    for (size_t i = 0; i < g->exprs.n; i++) {
        const struct sc_expr *e = g->exprs.v[i];
        if (i < g->n_groups) SC_TRY(sc_an_of_row(g->an, e));
        for (uint32_t k = 0; i >= g->n_groups && k < e->n_args; k++) SC_TRY(sc_an_of_row(g->an, e->args[k]));
    }
    if (g->sets && g->n_groups) SC_TRY(sc_an_expand(g, child, &child));
    if (g->sets && g->n_groups) SC_TRY(sc_an_sessions_of_sets(g, &child));
    struct sc_logical *l = sc_an_node(g->an, SC_L_AGGREGATE, &child, 1, g->out.v, (uint32_t)g->out.n);
    SC_TRY_ALLOC(l);
    l->exprs.exprs = SC_NEW_N(g->an->a, const struct sc_expr *, g->exprs.n);
    SC_TRY_ALLOC(l->exprs.exprs);
    if (g->exprs.n) memcpy(l->exprs.exprs, g->exprs.v, g->exprs.n * sizeof *g->exprs.v);
    l->exprs.n_groups = g->n_groups;
    *ret = l;
    return sc_an_key_groups(g->an, ret);
}
