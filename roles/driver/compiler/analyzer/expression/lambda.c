/* Functions that take functions: x -> …, resolved once the types of the other arguments are known. */
#include "expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

struct sc_an_vars {
    const struct sc_an_vars *up;
    uint32_t first, n; /* numbers */
    const struct sc_str *names;
    const struct sc_expr *vars[3];
};

uint32_t sc_an_next_var(const struct sc_frame *f) { return f->vars ? f->vars->first + f->vars->n : 0; }

static bool visit_bound(const struct sc_expr *e, void *first) { return e->kind != SC_X_VAR || e->col >= *(uint32_t *)first; }

struct sc_error *sc_an_no_vars(const struct sc_call *c) {
    uint32_t first = sc_an_next_var(c->f);
    if (!first || sc_expr_walk(c->e, visit_bound, &first)) return NULL;
    return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sc_an_sql(c->f->an, c->label)}), c->ast->at);
}

struct sc_error *sc_an_var(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    *found = false;
    for (const struct sc_an_vars *v = f->vars; v; v = v->up)
        for (uint32_t i = 0; i < v->n; i++) {
            if (!sc_an_name_eq(f->an, v->names[i], x->name.parts[0])) continue;
            *found = true;
            *ret = (struct sc_typed){v->vars[i], sc_label_text(f->an->a, SC_STR("namedlambdavariable()")), x->at};
            return x->name.n > 1 ? sc_an_fields(f, x, 1, ret) : NULL;
        }
    return NULL;
}

static const char *shown_names(struct sc_an *an, const struct sc_ast_name *n) {
    const char *s = "";
    for (uint32_t i = 0; i < n->n && s; i++) s = sc_arena_printf(an->a, "%s%s%s", s, i ? ", " : "", sc_an_quote(an, &n->parts[i], 1));
    return s;
}

/* Resolves argument i with these types of its parameters. What is no lambda is a function that looks at none. */
static struct sc_error *resolve(struct sc_call *c, uint32_t i, const struct sc_field *params, uint32_t n_params) {
    struct sc_frame *f = c->f;
    struct sc_an *an = f->an;
    const struct sc_ast_expr *x = c->ast->args[i];
    bool lambda = x->kind == SC_A_LAMBDA;
    struct sc_an_vars v = {.up = f->vars, .first = sc_an_next_var(f), .n = lambda ? x->name.n : 0, .names = x->name.parts};
    bool index = c->fn == SC_F_TRANSFORM || c->fn == SC_F_FILTER; /* which may be left out */
    if (v.n > n_params || (lambda && !index && v.n < n_params))
        return sc_error_at(SC_ERR(LAMBDA_NUM_ARGS, {"expectedNumArgs", SC_F("%u", v.n)}, {"actualNumArgs", SC_F("%u", n_params)}), x->at);
    for (uint32_t k = 0; k < v.n; k++) {
        for (uint32_t j = 0; j < k; j++)
            if (sc_an_name_eq(an, v.names[j], v.names[k]))
                return sc_error_at(SC_ERR(LAMBDA_DUPLICATE_ARGS, {"args", shown_names(an, &x->name)}, {"caseSensitiveConfig", "\"spark.sql.caseSensitive\""}), x->at);
        SC_TRY_ALLOC(v.vars[k] = sc_expr_var(an->a, v.first + k, params[k].type, params[k].nullable, v.names[k]));
    }
    struct sc_typed body;
    const struct sc_an_vars *before = f->vars;
    if (lambda) f->vars = &v;
    struct sc_error *e = sc_an_expr(f, lambda ? x->args[0] : x, &body);
    f->vars = before;
    if (e) return e;
    c->args[i] = (struct sc_typed){sc_expr_lambda(an->a, body.e, v.vars, v.n), sc_label_of(an->a, "lambdafunction(@", body.label), x->at};
    for (uint32_t k = 0; k < v.n; k++) c->args[i].label = sc_label_of(an->a, "@$", c->args[i].label, ", namedlambdavariable()");
    c->args[i].label = sc_label_of(an->a, "@$", c->args[i].label, ")");
    return c->args[i].e && c->args[i].label ? NULL : sc_error_no_memory();
}

/* Equal but for the names of fields and what may be null. */
static bool same_shape(const struct sc_type *x, const struct sc_type *y) {
    if (!x->n_fields || x->id != y->id || x->n_fields != y->n_fields) return sc_type_eq(x, y);
    for (uint32_t i = 0; i < x->n_fields; i++)
        if (!same_shape(x->fields[i].type, y->fields[i].type)) return false;
    return true;
}

/* The lambda's body cast to a type. */
static struct sc_error *want_body(struct sc_call *c, uint32_t i, const struct sc_type *t) {
    struct sc_an *an = c->f->an;
    const struct sc_expr *l = c->args[i].e;
    struct sc_typed body = {l->args[0], c->args[i].label, c->args[i].at};
    if (!same_shape(body.e->type, t) && body.e->type->id != SC_T_VOID)
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(i)}, {"requiredType", sc_an_type(an, t)},
                                  {"inputSql", sc_an_sql(an, c->args[i].label)}, {"inputType", sc_an_type(an, body.e->type)}), c->ast->at);
    SC_TRY(sc_an_cast(c->f, &body, t));
    SC_TRY_ALLOC(c->args[i].e = sc_expr_lambda(an->a, body.e, l->args + 1, l->n_args - 1));
    return NULL;
}

/* An argument that has to be an array or a map. */
static struct sc_error *want_nested(struct sc_call *c, uint32_t i, enum sc_type_id id) {
    struct sc_an *an = c->f->an;
    const struct sc_type *t = c->args[i].e->type;
    if (t->id == id) return NULL;
    return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(i)},
                              {"requiredType", id == SC_T_MAP ? "\"MAP\"" : "\"ARRAY\""}, {"inputSql", sc_an_sql(an, c->args[i].label)}, {"inputType", sc_an_type(an, t)}),
                       c->ast->at);
}

static struct sc_field some(const struct sc_type *t, bool nullable) { return (struct sc_field){{0}, t, nullable}; }
static const struct sc_field *fields_of(const struct sc_call *c, uint32_t i) { return c->args[i].e->type->fields; }
static const struct sc_type *body_type(const struct sc_call *c, uint32_t i) { return c->args[i].e->type; }

static struct sc_error *array_of(struct sc_call *c, uint32_t lambda) {
    const struct sc_type *t = sc_co_array(&c->f->an->types, body_type(c, lambda), c->args[lambda].e->nullable);
    SC_TRY_ALLOC(t);
    return sc_an_build(c, t);
}

/* ---- each function: its parameters' types and its result ---------------------------------------------------------------------------- */

static struct sc_error *transform(struct sc_call *c) {
    SC_TRY(want_nested(c, 0, SC_T_ARRAY));
    SC_TRY(resolve(c, 1, (const struct sc_field[]){fields_of(c, 0)[0], some(sc_type_of(SC_T_INT), false)}, 2));
    return array_of(c, 1);
}

static struct sc_error *test(struct sc_call *c) {
    bool filter = c->fn == SC_F_FILTER;
    SC_TRY(want_nested(c, 0, SC_T_ARRAY));
    SC_TRY(resolve(c, 1, (const struct sc_field[]){fields_of(c, 0)[0], some(sc_type_of(SC_T_INT), false)}, filter ? 2 : 1));
    SC_TRY(want_body(c, 1, sc_type_of(SC_T_BOOLEAN)));
    return sc_an_build(c, filter ? c->args[0].e->type : sc_type_of(SC_T_BOOLEAN));
}

static struct sc_error *aggregate(struct sc_call *c) {
    SC_TRY(want_nested(c, 0, SC_T_ARRAY));
    const struct sc_type *t = sc_co_with_nulls(c->f->an->a, c->args[1].e->type);
    SC_TRY_ALLOC(t);
    SC_TRY(resolve(c, 2, (const struct sc_field[]){some(t, true), fields_of(c, 0)[0]}, 2));
    if (t->id == SC_T_VOID) { /* NULL takes the type of what is merged into it */
        SC_TRY(sc_an_cast(c->f, &c->args[1], t = body_type(c, 2)));
        SC_TRY(resolve(c, 2, (const struct sc_field[]){some(t, true), fields_of(c, 0)[0]}, 2));
    }
    SC_TRY(want_body(c, 2, t));
    if (c->n > 3) SC_TRY(resolve(c, 3, (const struct sc_field[]){some(t, true)}, 1));
    return sc_an_build(c, c->n > 3 ? body_type(c, 3) : t);
}

static struct sc_error *zip_with(struct sc_call *c) {
    for (uint32_t i = 0; i < 2; i++) SC_TRY(want_nested(c, i, SC_T_ARRAY));
    SC_TRY(resolve(c, 2, (const struct sc_field[]){some(fields_of(c, 0)[0].type, true), some(fields_of(c, 1)[0].type, true)}, 2));
    return array_of(c, 2);
}

static struct sc_error *sort(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    SC_TRY(want_nested(c, 0, SC_T_ARRAY));
    const struct sc_field *e = fields_of(c, 0);
    if (c->n == 1) {
        if (!sc_co_is_orderable(e->type))
            return sc_error_at(SC_ERR(INVALID_ORDERING, {"sqlExpr", sc_an_sql(an, c->label)}, {"functionName", "`array_sort`"}, {"dataType", sc_an_type(an, c->args[0].e->type)}),
                               c->ast->at);
        struct sc_typed all[2] = {c->args[0], {.e = sc_expr_bool(an->a, true), .at = c->ast->at}};
        struct sc_call keyed = *c;
        SC_TRY_ALLOC(all[1].e);
        keyed.args = all;
        keyed.n = 2;
        SC_TRY(sc_an_keys_behind(&keyed));
        if (keyed.n == 2) return sc_an_build(c, c->args[0].e->type);
        SC_TRY(sc_an_build(&keyed, c->args[0].e->type));
        c->e = keyed.e;
        return NULL;
    }
    SC_TRY(resolve(c, 1, (const struct sc_field[]){*e, *e}, 2));
    if (body_type(c, 1)->id != SC_T_INT)
        return sc_error_at(SC_ERR(UNEXPECTED_RETURN_TYPE, {"sqlExpr", sc_an_sql(an, c->label)}, {"functionName", "`lambdafunction`"}, {"expectedType", "\"INT\""},
                                  {"actualType", sc_an_type(an, body_type(c, 1))}), c->ast->at);
    return sc_an_build(c, c->args[0].e->type);
}

static struct sc_error *of_map(struct sc_call *c) {
    SC_TRY(want_nested(c, 0, SC_T_MAP));
    const struct sc_type *map = c->args[0].e->type;
    const struct sc_field *f = map->fields;
    SC_TRY(resolve(c, 1, f, 2));
    const struct sc_expr *body = c->args[1].e;
    if (c->fn == SC_F_MAP_FILTER) {
        SC_TRY(want_body(c, 1, sc_type_of(SC_T_BOOLEAN)));
    } else {
        bool keys = c->fn == SC_F_TRANSFORM_KEYS;
        if (keys) SC_TRY(sc_an_check_map_key(c, body->type));
        SC_TRY_ALLOC(map = keys ? sc_an_map_type(c->f->an, body->type, f[1].type, f[1].nullable) : sc_an_map_type(c->f->an, f[0].type, body->type, body->nullable));
    }
    return sc_an_build(c, map);
}

static struct sc_error *map_zip_with(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    for (uint32_t i = 0; i < 2; i++) SC_TRY(want_nested(c, i, SC_T_MAP));
    const struct sc_field *x = fields_of(c, 0), *y = fields_of(c, 1);
    bool texts = sc_type_is_string(x[0].type) || sc_type_is_string(y[0].type), mixed = texts && an->types.ansi && sc_type_is_string(x[0].type) != sc_type_is_string(y[0].type);
    const struct sc_type *key = mixed && x[0].type->id != SC_T_VOID && y[0].type->id != SC_T_VOID ? NULL : sc_co_wider(&an->types, x[0].type, y[0].type);
    if (!key)
        return sc_error_at(SC_ERR(MAP_ZIP_WITH_KEYS, {"sqlExpr", sc_an_sql(an, c->label)}, {"functionName", "`map_zip_with`"}, {"leftType", sc_an_type(an, x[0].type)},
                                  {"rightType", sc_an_type(an, y[0].type)}), c->ast->at);
    for (uint32_t i = 0; i < 2; i++) {
        const struct sc_field *f = fields_of(c, i);
        const struct sc_type *t = sc_an_map_type(an, key, f[1].type, f[1].nullable);
        SC_TRY_ALLOC(t);
        SC_TRY(sc_an_cast(c->f, &c->args[i], t));
    }
    SC_TRY(resolve(c, 2, (const struct sc_field[]){some(key, false), some(x[1].type, true), some(y[1].type, true)}, 3));
    const struct sc_type *t = sc_an_map_type(an, key, body_type(c, 2), c->args[2].e->nullable);
    SC_TRY_ALLOC(t);
    return sc_an_build(c, t);
}

/* A lambda where a value is wanted has no type. */
static struct sc_error *check_values(const struct sc_call *c) {
    uint32_t n = c->fn == SC_F_AGGREGATE || c->fn == SC_F_ZIP_WITH || c->fn == SC_F_MAP_ZIP_WITH ? 2 : 1;
    for (uint32_t i = 0; i < SC_MIN(n, c->n); i++)
        if (!c->args[i].e) return sc_error_at(SC_ERR(LAMBDA_FOR_VALUE, {"functionName", sc_fn_info(c->fn)->name}, {"index", SC_F("%u", i + 1)}), c->args[i].at);
    return NULL;
}

struct sc_error *sc_an_type_lambda(struct sc_call *c) {
    SC_TRY(check_values(c));
    struct sc_error *e = NULL;
    switch (c->fn) {
    case SC_F_TRANSFORM: e = transform(c); break;
    case SC_F_AGGREGATE: e = aggregate(c); break;
    case SC_F_ZIP_WITH: e = zip_with(c); break;
    case SC_F_ARRAY_SORT: e = sort(c); break;
    case SC_F_TRANSFORM_KEYS:
    case SC_F_TRANSFORM_VALUES:
    case SC_F_MAP_FILTER: e = of_map(c); break;
    case SC_F_MAP_ZIP_WITH: e = map_zip_with(c); break;
    default: e = test(c); break;
    }
    if (e) return e;
    if (c->fn == SC_F_AGGREGATE && c->n == 3) { /* Spark fills in x -> x, and shows it */
        struct sc_typed all[4] = {c->args[0], c->args[1], c->args[2], {.label = sc_label_text(c->f->an->a, SC_STR("lambdafunction(namedlambdavariable(), namedlambdavariable())"))}};
        struct sc_call four = *c;
        four.args = all;
        four.n = 4;
        c->label = sc_label_call(&four);
    } else {
        c->label = sc_label_call(c); /* with the lambdas */
    }
    return NULL;
}
