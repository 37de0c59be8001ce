/* PIVOT and UNPIVOT. */
#include "relation.h"
#include "roles/common/expr/eval/lookup.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

/* ---- UNPIVOT: each row once for each group of columns, which become values ------------------------------------------------------- */

struct unpivot {
    struct sc_an *an;
    const struct sc_ast_rel *r;
    struct sc_source in;
    struct sc_typed *cells; /* group by group, a column for each value */
    struct sc_str *names;   /* of the groups */
};

static const struct sc_ast_expr *bare(const struct sc_ast_expr *x) { return x->kind == SC_A_ALIAS ? x->args[0] : x; }

static struct sc_error *resolve_cells(struct unpivot *u, struct sc_frame *f) {
    struct sc_an *an = u->an;
    uint32_t values = u->r->unpivot.n_values, groups = u->r->unpivot.n_groups;
    SC_TRY_ALLOC(u->cells = SC_NEW_N(an->a, struct sc_typed, (size_t)values * groups));
    SC_TRY_ALLOC(u->names = SC_NEW_N(an->a, struct sc_str, groups));
    for (uint32_t g = 0; g < groups; g++) {
        const struct sc_ast_expr *x = u->r->unpivot.groups[g], *cols = bare(x);
        uint32_t n = cols->kind == SC_A_ROW ? cols->n_args : 1;
        if (n != values) return sc_error_at(SC_ERR(UNPIVOT_SIZE, {"names", SC_F("%u", values)}), u->r->at);
        const char *name = "";
        for (uint32_t v = 0; v < n && name; v++) {
            const struct sc_ast_expr *col = cols->kind == SC_A_ROW ? cols->args[v] : cols;
            struct sc_typed *cell = &u->cells[(size_t)g * values + v];
            SC_TRY(sc_an_expr(f, col, cell));
            if (cell->e->kind != SC_X_COLUMN)
                return sc_error_at(SC_ERR(UNPIVOT_ATTRIBUTES, {"given", "value"}, {"empty", "id"}, {"expressions", sc_an_sql(an, cell->label)}), u->r->at);
            name = sc_arena_printf(an->a, "%s%s" SC_STR_FMT, name, v ? "_" : "", SC_STR_ARG(col->name.parts[col->name.n - 1]));
        }
        SC_TRY_ALLOC(name);
        u->names[g] = x->kind == SC_A_ALIAS ? x->name.parts[0] : sc_str_c(name);
    }
    return NULL;
}

static bool is_cell(const struct unpivot *u, uint32_t id, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        if (u->cells[i].e->col == id) return true;
    return false;
}

static struct sc_error *common_types(struct unpivot *u, struct sc_frame *f, struct sc_attr *out) {
    uint32_t values = u->r->unpivot.n_values, groups = u->r->unpivot.n_groups;
    struct sc_typed **xs = SC_NEW_N(u->an->a, struct sc_typed *, groups);
    SC_TRY_ALLOC(xs);
    for (uint32_t v = 0; v < values; v++) {
        const struct sc_type *t;
        const char *types = "";
        bool turns = false;
        for (uint32_t g = 0; g < groups && types; g++) {
            xs[g] = &u->cells[(size_t)g * values + v];
            turns |= g && sc_co_turns_string(xs[0]->e->type, xs[g]->e->type);
            const char *one = sc_an_type(u->an, xs[g]->e->type);
            types = sc_arena_printf(u->an->a, "%s%s%s", types, g ? ", " : "", one ? one : "");
        }
        SC_TRY(sc_an_unify(f, xs, groups, &t));
        if (!t || turns) return sc_error_at(SC_ERR(UNPIVOT_TYPES, {"types", types}), u->r->at);
        out[v] = sc_an_attr(u->an, u->r->unpivot.values[v], t, false);
        for (uint32_t g = 0; g < groups; g++) out[v].nullable |= xs[g]->e->nullable;
    }
    return NULL;
}

static struct sc_error *drop_nulls(struct unpivot *u, const struct sc_attr *values, const struct sc_logical **plan) {
    struct sc_arena *a = u->an->a;
    const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
    uint32_t n = u->r->unpivot.n_values;
    const struct sc_expr **each = SC_NEW_N(a, const struct sc_expr *, n), *any;
    SC_TRY_ALLOC(each);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *col = sc_an_column(u->an, &values[i]);
        SC_TRY_ALLOC(col);
        SC_TRY_ALLOC(each[i] = sc_expr_call(a, SC_F_IS_NOT_NULL, boolean, &col, 1));
    }
    SC_TRY_ALLOC(any = n == 1 ? each[0] : sc_expr_call(a, SC_F_OR, boolean, each, n));
    return sc_an_filter(u->an, *plan, any, plan);
}

struct sc_error *sc_an_unpivot(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    struct unpivot u = {.an = an, .r = r};
    uint32_t values = r->unpivot.n_values, groups = r->unpivot.n_groups, ids = 0;
    SC_TRY(sc_an_relation(an, around, r->unpivot.input, &u.in));
    struct sc_frame f = {.an = an, .around = *around, .from = &u.in, .clause = SC_CL_SELECT};
    SC_TRY(resolve_cells(&u, &f));
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, (size_t)u.in.n + values + 1);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)u.in.n + values + 1);
    SC_TRY_ALLOC(cols);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < u.in.n; i++) {
        if (u.in.cols[i].hidden || is_cell(&u, u.in.cols[i].attr.id, values * groups)) continue;
        cols[ids] = u.in.cols[i];
        out[ids++] = u.in.cols[i].attr;
    }
    out[ids] = sc_an_attr(an, r->unpivot.name, sc_type_of(SC_T_STRING), false);
    SC_TRY(common_types(&u, &f, out + ids + 1));
    uint32_t n = ids + 1 + values;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)n * groups);
    SC_TRY_ALLOC(exprs);
    for (uint32_t g = 0; g < groups; g++) {
        const struct sc_expr **e = exprs + (size_t)g * n;
        for (uint32_t i = 0; i < ids; i++) SC_TRY_ALLOC(e[i] = sc_an_column(an, &out[i]));
        SC_TRY_ALLOC(e[ids] = sc_expr_literal(an->a, out[ids].type, (struct sc_value){.s = u.names[g]}));
        for (uint32_t v = 0; v < values; v++) e[ids + 1 + v] = u.cells[(size_t)g * values + v].e;
    }
    struct sc_logical *l = sc_an_node(an, SC_L_EXPAND, &u.in.plan, 1, out, n);
    SC_TRY_ALLOC(l);
    l->expand.exprs = exprs;
    l->expand.n_sets = groups;
    *ret = (struct sc_source){.plan = l, .n = n, .cols = cols};
    for (uint32_t i = ids; i < n; i++) cols[i] = (struct sc_column){.attr = out[i], .same = out[i].id};
    return r->unpivot.include_nulls ? NULL : drop_nulls(&u, out + ids + 1, &ret->plan);
}

/* ---- PIVOT ----------------------------------------------------------------------------------------------------------------------- */

/* Spark has two ways, and their answers differ for a value that a group has no rows of. Where all results are numbers or booleans, rows are
 * grouped by the pivot's columns too, then each wanted value's result is one column: null without rows. Otherwise each column is the
 * aggregate filtered by its value: count() is 0 and collect_list() empty.
 *
 * The common functions take the second way and give the answers of the first. That saves a hash table, since the operator finds each
 * row's cell by a look-up. */

struct pivot {
    struct sc_an *an;
    const struct sc_ast_rel *r;
    struct sc_source in;
    struct sc_typed *keys, *aggs; /* columns of FOR; aggregates */
    bool filtered;                /* the second way */
    bool empty_is_null;           /* the answers of the first */
    struct sc_grouping inner;     /* of the rows */
    struct sc_grouping outer;     /* of the inner one's groups; when filtered only its columns count, as those of a Project */
};

struct used {
    struct sc_source *in;
    bool *cols;
};

static bool note_column(const struct sc_expr *e, void *ctx) {
    struct used *u = ctx;
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && i < u->in->n; i++) u->cols[i] |= u->in->cols[i].attr.id == e->col;
    return true;
}

static bool is_common_function(const struct sc_expr *e) {
    return e->kind == SC_X_AGG && !e->distinct && !e->filter && e->n_args <= 1 && sc_expr_is_deterministic(e) &&
           (e->fn == SC_F_SUM || e->fn == SC_F_AVG || e->fn == SC_F_MIN || e->fn == SC_F_MAX || e->fn == SC_F_COUNT);
}

static bool has_look_up(const struct sc_expr *key) {
    const struct sc_type *t = key->type;
    return key->kind == SC_X_COLUMN && (sc_type_is_integral(t) || t->id == SC_T_DATE || (t->id == SC_T_STRING && !t->collation));
}

static struct sc_error *resolve_pivot(struct pivot *p, struct sc_frame *f) {
    const struct sc_ast_rel *r = p->r;
    f->in_pivot = !r->pivot.has_groups;
    SC_TRY_ALLOC(p->aggs = SC_NEW_N(p->an->a, struct sc_typed, r->pivot.n_aggs));
    SC_TRY_ALLOC(p->keys = SC_NEW_N(p->an->a, struct sc_typed, r->pivot.n_columns));
    for (uint32_t i = 0; i < r->pivot.n_aggs; i++) {
        SC_TRY(sc_an_expr(f, r->pivot.aggs[i], &p->aggs[i]));
        if (!sc_an_has_aggregate(p->aggs[i].e) && !sc_an_is_constant(p->aggs[i].e))
            return sc_error_at(SC_ERR(PIVOT_AGGREGATE, {"sql", sc_an_sql(p->an, p->aggs[i].label)}), r->pivot.aggs[i]->at);
        p->filtered |= !sc_type_is_numeric(p->aggs[i].e->type) && p->aggs[i].e->type->id != SC_T_BOOLEAN;
    }
    for (uint32_t i = 0; i < r->pivot.n_columns; i++) {
        SC_TRY(sc_an_expr(f, r->pivot.columns[i], &p->keys[i]));
        if (!sc_co_is_comparable(p->keys[i].e->type))
            return sc_error_at(SC_ERR(PIVOT_INCOMPARABLE, {"columnName", sc_an_quote(p->an, r->pivot.columns[i]->name.parts, r->pivot.columns[i]->name.n)}), r->at);
    }
    p->empty_is_null = !p->filtered && r->pivot.n_columns <= SC_LOOKUP_KEYS;
    for (uint32_t i = 0; i < r->pivot.n_aggs; i++) p->empty_is_null &= is_common_function(p->aggs[i].e);
    for (uint32_t i = 0; i < r->pivot.n_columns; i++) p->empty_is_null &= has_look_up(p->keys[i].e);
    p->filtered |= p->empty_is_null;
    return NULL;
}

/* Every column that is neither aggregated nor pivoted by is a group. */
static struct sc_error *group_rest(struct pivot *p, struct sc_frame *f, uint32_t *ret_n) {
    struct used u = {&p->in, SC_NEW_N(p->an->a, bool, p->in.n)};
    struct sc_typed *groups = SC_NEW_N(p->an->a, struct sc_typed, (size_t)p->in.n + p->r->pivot.n_groups + p->r->pivot.n_columns);
    uint32_t n = 0;
    SC_TRY_ALLOC(u.cols);
    SC_TRY_ALLOC(groups);
    for (uint32_t i = 0; i < p->r->pivot.n_aggs; i++) sc_an_walk(p->aggs[i].e, note_column, &u);
    for (size_t i = 0; i < f->outer_refs.n; i++) sc_expr_walk(f->outer_refs.v[i], note_column, &u); /* what their subqueries use */
    for (uint32_t i = 0; i < p->r->pivot.n_columns; i++) sc_expr_walk(p->keys[i].e, note_column, &u);
    for (; n < p->r->pivot.n_groups; n++) SC_TRY(sc_an_expr(f, p->r->pivot.groups[n], &groups[n]));
    for (uint32_t i = 0; i < p->in.n && !p->r->pivot.has_groups; i++) {
        if (u.cols[i] || p->in.cols[i].hidden || p->in.cols[i].measure) continue;
        groups[n].label = sc_label_text(p->an->a, p->in.cols[i].attr.name);
        SC_TRY_ALLOC(groups[n++].e = sc_an_column(p->an, &p->in.cols[i].attr));
    }
    *ret_n = n;
    for (uint32_t i = 0; i < p->r->pivot.n_columns && !p->filtered; i++) groups[n++] = p->keys[i];
    SC_TRY(sc_an_group_by(&p->inner, groups, n));
    for (uint32_t i = 0; i < p->r->pivot.n_groups && i < p->inner.out.n; i++) {
        const struct sc_ast_expr *x = p->r->pivot.groups[i];
        bool named = x->kind == SC_A_ALIAS || x->kind == SC_A_COLUMN;
        p->inner.out.v[i].name = named ? x->name.parts[x->name.n - 1] : sc_label_str(p->an->a, groups[i].label);
        SC_TRY_ALLOC(p->inner.out.v[i].name.p);
    }
    return NULL;
}

/* Is the row's key the value? Also gives the value's text, which names the column. */
static struct sc_error *is_value(struct pivot *p, struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_expr **ret, struct sc_str *ret_name) {
    struct sc_an *an = p->an;
    const struct sc_ast_expr *v = bare(x);
    const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
    uint32_t n = p->r->pivot.n_columns;
    const struct sc_expr **each = SC_NEW_N(an->a, const struct sc_expr *, n);
    const char *name = "";
    SC_TRY_ALLOC(each);
    for (uint32_t i = 0; i < n; i++) {
        struct sc_typed t, text;
        const struct sc_type *wanted = p->keys[i].e->type;
        if (n > 1 && (v->kind != SC_A_ROW || v->n_args != n))
            return sc_error_at(SC_ERR(PIVOT_TYPE, {"value", "(…)"}, {"valueType", "one value"}, {"pivotType", SC_F("%u columns", n)}), v->at);
        SC_TRY(sc_an_expr(f, n > 1 ? v->args[i] : v, &t));
        if (!sc_an_is_constant(t.e)) return sc_error_at(SC_ERR(PIVOT_CONSTANT, {"expression", sc_an_sql(an, t.label)}), t.at);
        if (!sc_type_eq(t.e->type, wanted) && !sc_co_implicit(&an->types, t.e->type, SC_WANT_TYPE, wanted))
            return sc_error_at(SC_ERR(PIVOT_TYPE, {"value", sc_an_sql(an, t.label)}, {"valueType", sc_an_type(an, t.e->type)}, {"pivotType", sc_an_type(an, wanted)}), t.at);
        text = t;
        SC_TRY(sc_an_explicit_cast(f, &text, sc_type_of(SC_T_STRING), SC_LEGACY, t.label));
        SC_TRY(sc_an_fold(an, text.e, &text.e));
        struct sc_str s = text.e->value->null ? SC_STR("null") : text.e->value->s;
        SC_TRY_ALLOC(name = sc_arena_printf(an->a, "%s%s" SC_STR_FMT, name, i ? ", " : "", SC_STR_ARG(s)));
        SC_TRY(sc_an_cast(f, &t, wanted));
        SC_TRY(sc_an_fold(an, t.e, &t.e));
        struct sc_typed key = p->keys[i];
        if (!p->filtered) SC_TRY(sc_an_regroup(&p->inner, &key));
        SC_TRY(sc_an_key(an, &key.e));
        SC_TRY(sc_an_key(an, &t.e));
        SC_TRY_ALLOC(each[i] = sc_expr_call2(an->a, SC_F_EQ_NULL, boolean, key.e, t.e));
    }
    if (n > 1) SC_TRY_ALLOC(name = sc_arena_printf(an->a, "{%s}", name)); /* as a struct is written */
    *ret_name = x->kind == SC_A_ALIAS ? x->name.parts[0] : sc_str_c(name);
    SC_TRY_ALLOC(*ret = n == 1 ? each[0] : sc_expr_call(an->a, SC_F_AND, boolean, each, n));
    return NULL;
}

static const struct sc_expr *and_also(struct sc_arena *a, const struct sc_expr *x, const struct sc_expr *y) {
    return x && y ? sc_expr_call2(a, SC_F_AND, sc_type_of(SC_T_BOOLEAN), x, y) : NULL;
}

struct only { /* the rows that aggregates are to see */
    struct sc_arena *a;
    const struct sc_expr *where;
    bool hidden; /* there is an aggregate that a subquery knows by a column, and that cannot be told so */
};

static const struct sc_expr *only_where(struct sc_arena *a, const struct sc_expr *e, void *ctx);
static const struct sc_expr *all_only_where(const struct sc_expr *e, void *ctx) { return sc_expr_map(((struct only *)ctx)->a, e, only_where, ctx); }

static const struct sc_expr *only_where(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct only *o = ctx;
    if (e->kind == SC_X_SUBQUERY) {
        o->hidden |= e->sub->aggregates;
        return sc_an_map_left(a, e, all_only_where, o);
    }
    if (e->kind != SC_X_AGG) return e;
    struct sc_expr *copy = SC_NEW(a, struct sc_expr);
    const struct sc_expr *filter = o->where;
    if (e->filter) filter = and_also(a, filter, e->filter);
    if (e->fn == SC_F_FIRST || e->fn == SC_F_LAST) filter = and_also(a, filter, sc_expr_call(a, SC_F_IS_NOT_NULL, sc_type_of(SC_T_BOOLEAN), e->args, 1)); /* as in Spark */
    if (!copy || !filter) return NULL;
    *copy = *e;
    copy->filter = filter;
    return copy;
}

/* CASE WHEN count(*) > 0 THEN count END; NULL: out of memory. */
static const struct sc_expr *null_without_rows(struct sc_arena *a, const struct sc_expr *count) {
    const struct sc_expr *rows = count->n_args && count->args[0]->nullable ? sc_expr_call(a, SC_F_COUNT, count->type, NULL, 0) : count;
    const struct sc_expr *zero = sc_expr_literal(a, count->type, (struct sc_value){0});
    const struct sc_expr *args[] = {rows && zero ? sc_expr_call2(a, SC_F_GT, sc_type_of(SC_T_BOOLEAN), rows, zero) : NULL, count};
    return args[0] ? sc_expr_case(a, count->type, args, SC_COUNTOF(args)) : NULL;
}

/* What aggregate `a` is for the rows where `same` holds. */
static struct sc_error *cell(struct pivot *p, uint32_t a, const struct sc_expr *same, const struct sc_expr **ret) {
    struct sc_typed x = p->aggs[a];
    struct only only = {p->an->a, same};
    if (p->empty_is_null && x.e->fn == SC_F_COUNT) SC_TRY_ALLOC(x.e = null_without_rows(p->an->a, x.e));
    if (p->filtered) SC_TRY_ALLOC(x.e = all_only_where(x.e, &only));
    if (only.hidden) return sc_an_unsupported("in this PIVOT, an aggregate passed to a function that contains a subquery (apply the function to the result of PIVOT instead)", x.at);
    SC_TRY(sc_an_regroup(&p->inner, &x));
    *ret = x.e;
    if (p->filtered) return NULL;
    struct sc_expr *some = sc_expr_call(p->an->a, SC_F_ANY_VALUE, x.e->type, &x.e, 1);
    SC_TRY_ALLOC(*ret = some);
    some->filter = same;
    some->order = SC_ORDER_SETTLED; /* one row passes */
    return NULL;
}

static struct sc_error *columns(struct pivot *p, struct sc_frame *f) {
    struct sc_an *an = p->an;
    for (uint32_t v = 0; v < p->r->pivot.n_values; v++) {
        const struct sc_expr *same = NULL;
        struct sc_str name = {0};
        SC_TRY(is_value(p, f, p->r->pivot.values[v], &same, &name));
        for (uint32_t a = 0; a < p->r->pivot.n_aggs; a++) {
            const struct sc_ast_expr *x = p->r->pivot.aggs[a];
            const struct sc_expr *some = NULL;
            SC_TRY(cell(p, a, same, &some));
            struct sc_attr t = sc_an_attr(an, name, some->type, !p->filtered || p->empty_is_null || some->nullable);
            if (p->r->pivot.n_aggs > 1) {
                struct sc_str own = x->kind == SC_A_ALIAS ? x->name.parts[0] : sc_label_str(an->a, p->aggs[a].label);
                const char *both = sc_arena_printf(an->a, SC_STR_FMT "_" SC_STR_FMT, SC_STR_ARG(name), SC_STR_ARG(own));
                SC_TRY_ALLOC(both);
                t.name = sc_str_c(both);
            }
            SC_TRY_ALLOC(sc_vec_push(an->a, &p->outer.exprs, some));
            SC_TRY_ALLOC(sc_vec_push(an->a, &p->outer.out, t));
        }
    }
    return NULL;
}

struct sc_error *sc_an_pivot(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    struct pivot p = {.an = an, .r = r, .inner = {.an = an}, .outer = {.an = an}};
    uint32_t groups;
    const struct sc_logical *plan;
    SC_TRY(sc_an_relation(an, around, r->pivot.input, &p.in));
    struct sc_frame f = {.an = an, .around = *around, .from = &p.in, .clause = SC_CL_SELECT};
    SC_TRY(resolve_pivot(&p, &f));
    SC_TRY(group_rest(&p, &f, &groups));
    for (uint32_t i = 0; i < groups; i++) {
        const struct sc_expr *e = sc_an_column(an, &p.inner.out.v[i]);
        SC_TRY_ALLOC(e);
        SC_TRY_ALLOC(sc_vec_push(an->a, &p.outer.exprs, e));
        SC_TRY_ALLOC(sc_vec_push(an->a, &p.outer.out, p.inner.out.v[i]));
    }
    p.outer.n_groups = groups;
    SC_TRY(columns(&p, &f));
    SC_TRY(sc_an_aggregate(&p.inner, p.in.plan, &plan));
    SC_TRY(p.filtered ? sc_an_project(an, plan, p.outer.exprs.v, p.outer.out.v, (uint32_t)p.outer.out.n, &plan) : sc_an_aggregate(&p.outer, plan, &plan));
    return sc_an_source_of(an, plan, ret);
}
