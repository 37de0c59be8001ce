/* Functions written in SQL: their bodies take the place of the call.
 *
 * The body is resolved in a frame of its own, in which the parameters' names stand for the arguments as the caller's frame typed them.
 * It sees no columns of the caller, but what its subqueries refer to outside is, by way of the arguments, the caller's. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"

#define BODY_DEPTH_MAX 100u /* functions that call functions */

static const struct sc_fact *find_fact(const struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *name) {
    struct sc_fact_request want;
    if (name->n > 3 || !name->n) return NULL;
    sc_an_routine_request(around, name, &want);
    return sc_an_fact(an, &want);
}

const struct sc_routine *sc_an_find_routine(const struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *name) {
    const struct sc_fact *f = find_fact(an, around, name);
    return f && f->kind == SC_FACT_ROUTINE ? f->routine : NULL;
}

void sc_an_routine_request(const struct sc_around *around, const struct sc_ast_name *name, struct sc_fact_request *ret) {
    *ret = (struct sc_fact_request){.n_parts = name->n, .schema = around->schema, .is_routine = true, .lasting = around->lasting, .definer = around->definer};
    memcpy(ret->parts + 3 - name->n, name->parts, name->n * sizeof *name->parts);
}

/* ---- bodies, parsed once ---- */

struct sc_error *sc_an_routine_body(struct sc_an *an, const struct sc_routine *r, const struct sc_ast_statement **ret) {
    struct sc_ast_statement *s;
    size_t end;
    for (size_t i = 0; i < an->routines.n; i++)
        if (an->routines.v[i].routine == r) {
            *ret = an->routines.v[i].statement;
            return NULL;
        }
    const char *text = sc_arena_printf(an->a, r->is_table ? SC_STR_FMT : r->body_is_query ? "SELECT (" SC_STR_FMT ")" : "SELECT " SC_STR_FMT, SC_STR_ARG(r->body));
    struct sc_an_mode was;
    SC_TRY_ALLOC(text);
    struct sc_error *e = sc_an_enter_settings(an, r->settings, &was);
    if (!e) e = sc_parse(an->a, an->env->conf, sc_str_c(text), 0, &s, &end);
    sc_an_leave_settings(an, &was);
    SC_TRY(e);
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->routines, ((struct sc_an_routine){r, s})));
    *ret = s;
    return NULL;
}

/* ---- arguments ---- */

/* SELECT default, of a parameter that has one */
struct sc_error *sc_an_routine_default(struct sc_an *an, const struct sc_routine *r, uint32_t i, const struct sc_ast_statement **ret) {
    struct sc_ast_statement *s;
    size_t end;
    const char *text = sc_arena_printf(an->a, "SELECT " SC_STR_FMT, SC_STR_ARG(r->params[i].default_sql));
    SC_TRY_ALLOC(text);
    SC_TRY(sc_parse(an->a, an->env->conf, sc_str_c(text), 0, &s, &end));
    *ret = s;
    return NULL;
}

static struct sc_error *default_of(struct sc_frame *f, const struct sc_routine *r, uint32_t i, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    const struct sc_routine_column *p = &r->params[i];
    const struct sc_ast_statement *s;
    if (!p->default_sql.n)
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", sc_an_quote(an, x->name.parts, x->name.n)}, {"expectedNum", SC_F("%u", r->n_params)},
                                  {"actualNum", SC_F("%u", x->n_args)}), x->at);
    SC_TRY(sc_an_routine_default(an, r, i, &s));
    struct sc_frame own = {.an = an, .around = sc_an_inside(find_fact(an, &f->around, &x->name), f->around.view_depth + 1)};
    return sc_an_expr(&own, s->query->body->select->items[0], ret);
}

static struct sc_error *named(struct sc_frame *f, const struct sc_routine *r, const struct sc_ast_expr *x, uint32_t i, uint32_t *ret) {
    struct sc_str name = x->args[i]->name.parts[0];
    uint32_t k = 0;
    while (k < r->n_params && !sc_names_match(SC_NAMES(r->params, r->n_params, name), k, name)) k++;
    *ret = k;
    return k < r->n_params ? NULL
                           : sc_error_at(SC_ERR(UNKNOWN_PARAMETER, {"routineName", sc_an_quote(f->an, x->name.parts, x->name.n)},
                                                {"argumentName", sc_an_quote(f->an, &name, 1)}, {"proposal", ""}), x->args[i]->at);
}

static struct sc_error *as_parameter(struct sc_frame *f, const struct sc_routine *r, uint32_t i, struct sc_typed *x) {
    return sc_an_explicit_cast(f, x, r->params[i].type, f->an->types.ansi ? SC_ANSI : SC_LEGACY, x->label);
}

/* The arguments in the order of the parameters, cast to their types. */
static struct sc_error *bind(struct sc_frame *f, const struct sc_routine *r, const struct sc_ast_expr *x, struct sc_an_args *ret) {
    struct sc_an *an = f->an;
    struct sc_typed *v = SC_NEW_N(an->a, struct sc_typed, (size_t)r->n_params + 1);
    const char *name = sc_an_quote(an, x->name.parts, x->name.n);
    struct sc_an_fresh *fresh = SC_NEW_N(an->a, struct sc_an_fresh, (size_t)r->n_params + 1);
    if (!v || !fresh) return sc_error_no_memory();
    if (x->n_args > r->n_params)
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", name}, {"expectedNum", SC_F("%u", r->n_params)}, {"actualNum", SC_F("%u", x->n_args)}), x->at);
    bool by_name = false;
    for (uint32_t i = 0; i < x->n_args; i++) {
        bool is_named = x->args[i]->kind == SC_A_NAMED_ARG;
        uint32_t k = i;
        if (by_name && !is_named) return sc_error_at(SC_ERR(POSITIONAL_AFTER_NAMED, {"routineName", name}, {"parameterName", sc_an_quote(an, &r->params[i].name, 1)}), x->args[i]->at);
        by_name |= is_named;
        if (is_named) SC_TRY(named(f, r, x, i, &k));
        const struct sc_param twice[] = {{"routineName", name}, {"parameterName", sc_an_quote(an, &r->params[k].name, 1)}};
        if (v[k].e) return sc_error_at(sc_error_new(x->args[k]->kind == SC_A_NAMED_ARG ? SC_E_PARAMETER_TWICE : SC_E_PARAMETER_BOTH_WAYS, twice, 2), x->args[i]->at);
        const struct sc_ast_expr *arg = is_named ? x->args[i]->args[0] : x->args[i];
        size_t subs = an->subs.n;
        uint32_t volatiles = an->n_volatile;
        if (arg->kind == SC_A_TABLE_ARG) return sc_error_at(SC_ERR(FUNCTION_TABLE_ARGUMENT, {"action", "call"}, {"functionName", name}), arg->at);
        SC_TRY(sc_an_expr(f, arg, &v[k]));
        if (an->subs.n > subs && an->n_volatile > volatiles) return sc_an_unsupported("a non-deterministic argument that contains a subquery (compute it in a subquery in the FROM clause first)", arg->at);
        if (an->subs.n > subs) fresh[k].x = arg;
    }
    for (uint32_t i = 0; i < r->n_params; i++) {
        if (!v[i].e) SC_TRY(default_of(f, r, i, x, &v[i]));
        SC_TRY(as_parameter(f, r, i, &v[i]));
    }
    *ret = (struct sc_an_args){r, v, f, fresh, an->env, an->types};
    return NULL;
}

static struct sc_error *resolve_anew(const struct sc_an_args *args, uint32_t i, struct sc_typed *ret) {
    struct sc_an *an = args->caller->an;
    struct sc_an_mode body = {an->env, an->types, an->zone, an->has_zone, an->n_seeds};
    an->env = args->env;
    an->types = args->types;
    an->has_zone = false;
    struct sc_error *e = sc_an_expr(args->caller, args->fresh[i].x, ret);
    if (!e) e = as_parameter(args->caller, args->routine, i, ret);
    sc_an_leave_settings(an, &body);
    return e;
}

struct sc_error *sc_an_arg(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    const struct sc_an_args *args = f->args;
    *found = false;
    if (!args) return NULL;
    uint32_t skip = x->name.n > 1 && sc_name_eq(x->name.parts[0], args->routine->name);
    for (uint32_t i = 0; i < args->routine->n_params; i++) {
        if (!sc_an_name_means(f->an, SC_NAMES(args->routine->params, args->routine->n_params, name), i, x->name.parts[skip])) continue;
        *found = true;
        *ret = args->v[i];
        if (args->fresh[i].x && args->fresh[i].used) SC_TRY(resolve_anew(args, i, ret));
        args->fresh[i].used = true;
        ret->label = sc_label_text(f->an->a, x->name.parts[skip]);
        return skip + 1 < x->name.n ? sc_an_fields(f, x, skip + 1, ret) : NULL;
    }
    return NULL;
}

struct sc_error *sc_an_shadowing_arg(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    *found = false;
    if (!f->args || !sc_an_setting(f->an, "spark.sql.legacy.allowUdfParameterToShadowParameterlessFunction", false))
        return NULL;
    return sc_an_arg(f, x, ret, found);
}

/* ---- calls ---- */

static struct sc_error *enter(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_frame *ret, const struct sc_an_args *args) {
    const struct sc_fact *fact = find_fact(f->an, &f->around, &x->name);
    const struct sc_routine *r = fact->routine;
    *ret = (struct sc_frame){.an = f->an, .around = sc_an_inside(fact, f->around.view_depth + 1), .clause = f->clause, .args = args};
    SC_TRY(sc_an_permit(f->an, fact->permit));
    if (ret->around.view_depth <= BODY_DEPTH_MAX) return NULL;
    return SC_ERR(VIEW_TOO_DEEP, {"viewName", sc_an_quote(f->an, &r->name, 1)}, {"maxNestedDepth", SC_F("%u", BODY_DEPTH_MAX)});
}

static struct sc_error *leave(struct sc_frame *f, const struct sc_frame *body) {
    for (size_t i = 0; i < body->outer_refs.n; i++) SC_TRY_ALLOC(sc_vec_push(f->an->a, &f->outer_refs, body->outer_refs.v[i]));
    return NULL;
}

/* spark_catalog.s.f(a, b) */
static const struct sc_label *label(struct sc_an *an, const struct sc_routine *r, const struct sc_ast_expr *x, const struct sc_an_args *args) {
    const char *prefix = r->schema.n ? sc_arena_printf(an->a, "spark_catalog." SC_STR_FMT ".", SC_STR_ARG(r->schema)) : "";
    const struct sc_label *l = sc_label_of(an->a, "$$(", prefix, sc_arena_printf(an->a, SC_STR_FMT, SC_STR_ARG(r->name)));
    for (uint32_t i = 0; i < x->n_args; i++) l = sc_label_of(an->a, i ? "@, @" : "@@", l, args->v[i].label);
    return sc_label_of(an->a, "@)", l);
}

static bool is_other(const struct sc_expr *e, void *arg) { return e != ((struct sc_typed *)arg)->e; }
static bool is_no_lambda_with(const struct sc_expr *e, void *arg) { return e->kind != SC_X_LAMBDA || sc_expr_walk(e, is_other, arg); }

/* Arguments are written out in the body, whose lambdas would take the caller's variables for their own, and draw rand() for each element. */
static struct sc_error *check_lambdas(const struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_an_args *args, const struct sc_expr *body) {
    for (uint32_t i = 0; i < args->routine->n_params; i++) {
        struct sc_typed arg = args->v[i];
        uint32_t kinds = 0;
        if (f->vars) sc_expr_walk(arg.e, sc_an_visit_kind, &kinds);
        if (kinds & 1u << SC_X_VAR) return sc_error_at(SC_ERR(ROUTINE_IN_LAMBDA, {"funcName", sc_an_sql(f->an, label(f->an, args->routine, x, args))}), x->at);
        if (!sc_expr_is_deterministic(arg.e) && !sc_expr_walk(body, is_no_lambda_with, &arg))
            return sc_an_unsupported("a non-deterministic argument used by a lambda in the function's body (compute it in a subquery first)", arg.at);
    }
    return NULL;
}

/* (SELECT (SELECT x)) is x. Only a subquery of the first level sees the parameters. */
static const struct sc_ast_expr *innermost(const struct sc_ast_expr *x) {
    while (x->kind == SC_A_SUBQUERY && x->query->body->kind == SC_R_SELECT) {
        const struct sc_ast_query *q = x->query;
        const struct sc_ast_select *s = q->body->select;
        const bool has_clauses = q->n_ctes || q->n_order || q->n_distribute || q->limit || q->offset || s->from || s->where ||
                                 s->has_group || s->having || s->qualify;
        if (has_clauses || s->n_items != 1 || (s->items[0]->kind != SC_A_SUBQUERY && s->items[0]->kind != SC_A_COLUMN)) break;
        x = s->items[0];
    }
    return x;
}

struct sc_error *sc_an_no_routine(const char *routine, const char *place, struct sc_error_place at) {
    return routine ? sc_error_at(SC_ERR(ROUTINE_PLACE, {"functionName", routine}, {"nodeName", place}), at) : NULL;
}

struct sc_error *sc_an_routine_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    struct sc_an *an = f->an;
    const struct sc_routine *r = sc_an_find_routine(an, &f->around, &x->name);
    const struct sc_ast_statement *s;
    struct sc_an_args args;
    struct sc_frame in;
    *found = r != NULL;
    if (!r) return NULL;
    if (sc_routine_is_java(r)) return sc_an_java_routine(f, x, find_fact(an, &f->around, &x->name), ret);
    const char *name = sc_an_quote(an, x->name.parts, x->name.n);
    if (r->is_table) return sc_error_at(SC_ERR(NOT_A_SCALAR_FUNCTION, {"functionName", name}), x->at);
    f->routine = name;
    if (f->clause == SC_CL_ORDER) return sc_an_no_routine(name, "a sort or partitioning key", x->at);
    SC_TRY(sc_an_check_clauses(an, x, 0));
    SC_TRY(bind(f, r, x, &args));
    SC_TRY(enter(f, x, &in, &args));
    SC_TRY(sc_an_routine_body(an, r, &s));
    const struct sc_ast_expr *written = s->query->body->select->items[0], *body = innermost(written);
    const bool is_nested = body != written && body != written->query->body->select->items[0];
    if (f->clause == SC_CL_ON && is_nested && body->kind == SC_A_COLUMN && r->n_params) /* a correlated subquery, as written */
        return sc_error_at(SC_ERR(SCALAR_SUBQUERY_PLACE, {"treeNode", name}), x->at);
    struct sc_an_mode was;
    struct sc_error *e = sc_an_enter_settings(an, r->settings, &was);
    if (!e) e = sc_an_expr(&in, body, ret);
    if (!e && r->returns) e = sc_an_explicit_cast(&in, ret, r->returns, an->types.ansi ? SC_ANSI : SC_LEGACY, ret->label);
    sc_an_leave_settings(an, &was);
    if (e && !e->fixed && !e->query) e->query = sc_arena_strndup(&e->mem, s->text.p, s->text.n);
    if (e) return e;
    SC_TRY(check_lambdas(f, x, &args, ret->e));
    f->has_aggregate |= in.has_aggregate;
    ret->label = label(an, r, x, &args);
    ret->shown = NULL;
    return leave(f, &in);
}

/* The query's columns under the names and types that the function declares. */
static struct sc_error *declared_columns(struct sc_frame *f, const struct sc_routine *r, struct sc_source *s) {
    struct sc_an *an = f->an;
    if (!r->n_columns) return NULL;
    if (r->n_columns != s->n)
        return SC_ERR(FUNCTION_COLUMNS, {"name", sc_an_quote(an, &r->name, 1)}, {"outputSize", SC_F("%u", s->n)}, {"returnParamSize", SC_F("%u", r->n_columns)});
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, s->n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, s->n);
    if (!exprs || !out) return sc_error_no_memory();
    for (uint32_t i = 0; i < s->n; i++) {
        struct sc_typed t = {.e = sc_an_column(an, &s->cols[i].attr), .label = sc_label_text(an->a, s->cols[i].attr.name)};
        SC_TRY_ALLOC(t.e);
        SC_TRY(sc_an_explicit_cast(f, &t, r->columns[i].type, an->types.ansi ? SC_ANSI : SC_LEGACY, t.label));
        exprs[i] = t.e;
        out[i] = sc_an_attr(an, r->columns[i].name, t.e->type, t.e->nullable);
    }
    const struct sc_logical *plan;
    SC_TRY(sc_an_project(an, s->plan, exprs, out, s->n, &plan));
    return sc_an_source_of(an, plan, s);
}

struct sc_error *sc_an_routine_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x, struct sc_source *ret, bool *found) {
    const struct sc_routine *r = sc_an_find_routine(an, around, &x->name);
    const struct sc_ast_statement *s;
    struct sc_frame f = {.an = an, .around = *around}, in;
    struct sc_an_args args;
    *found = r != NULL;
    if (!r) return NULL;
    if (!r->is_table) return sc_error_at(SC_ERR(NOT_A_TABLE_FUNCTION, {"functionName", sc_an_quote(an, x->name.parts, x->name.n)}), x->at);
    SC_TRY(bind(&f, r, x, &args));
    for (uint32_t i = 0; i < r->n_params; i++) SC_TRY(sc_an_no_aggregates(an, &args.v[i], SC_CL_NONE));
    SC_TRY(enter(&f, x, &in, &args));
    SC_TRY(sc_an_routine_body(an, r, &s));
    struct sc_around body = in.around;
    body.outer = &in;
    struct sc_an_mode was;
    struct sc_error *e = sc_an_enter_settings(an, r->settings, &was);
    if (!e) e = sc_an_query(an, &body, s->query, ret);
    if (!e) e = sc_an_exact(an, ret);
    if (!e) e = declared_columns(&in, r, ret);
    if (!e) e = sc_an_put_barrier(an, &body, &ret->plan);
    sc_an_leave_settings(an, &was);
    if (e && !e->fixed && !e->query) e->query = sc_arena_strndup(&e->mem, s->text.p, s->text.n);
    if (e) return e;
    for (uint32_t i = 0; i < ret->n; i++) {
        ret->cols[i].qualifier[2] = r->name;
        ret->cols[i].n_qualifier = 1;
    }
    return around->outer ? leave(around->outer, &in) : NULL;
}
