/* Calls: which function a name means, its arguments and their number, aggregates. */
#include "functions.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/conf/spark3.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "native.h"
#include "roles/common/conf/security/uses.h"

struct sc_error *sc_an_niladic(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    static const struct {
        const char *name, *label;
        enum sc_fn fn;
    } names[] = {{"current_date", "current_date()", SC_F_CURRENT_DATE},
                 {"current_timestamp", "current_timestamp()", SC_F_CURRENT_TIMESTAMP},
                 {"current_path", "current_path()", SC_F_CURRENT_PATH},
                 {"current_user", "current_user()", SC_F_CURRENT_USER},
                 {"session_user", "current_user()", SC_F_CURRENT_USER},
                 {"user", "current_user()", SC_F_CURRENT_USER},
                 {"current_time", "current_time(6)", SC_F_CURRENT_TIME}};
    *found = false;
    if (x->name.n != 1 || (x->name.quoted & 1)) return NULL;
    for (size_t i = 0; i < SC_COUNTOF(names) && !*found; i++) {
        if (!sc_str_ieqc(x->name.parts[0], names[i].name)) continue;
        *found = true;
        SC_TRY(sc_an_stable(f, names[i].fn, &ret->e));
        ret->label = sc_label_text(f->an->a, sc_str_c(names[i].label));
    }
    return NULL;
}

struct sc_error *sc_an_check_clauses(struct sc_an *an, const struct sc_ast_expr *x, unsigned takes) {
    static const char *const names[] = {"DISTINCT", "FILTER CLAUSE", "WITHIN GROUP (ORDER BY ...)", "IGNORE NULLS", "OVER CLAUSE"};
    const struct sc_ast_more *m = x->more ? x->more : &(const struct sc_ast_more){0};
    const bool has[] = {x->distinct, m->filter != NULL, m->n_within > 0, m->nulls == SC_NULLS_IGNORE, m->over != NULL};
    for (unsigned i = 0; i < SC_COUNTOF(has); i++)
        if (has[i] && !(takes >> i & 1))
            return sc_error_at(SC_ERR(FUNCTION_SYNTAX, {"prettyName", sc_an_quote(an, x->name.parts, x->name.n)}, {"syntax", names[i]}), x->at);
    return NULL;
}

/* ---- arguments ----------------------------------------------------------------------------------------------------------- */

/* count(t.*) counts rows without nulls, which who writes it seldom means. */
static struct sc_error *no_table_star(const struct sc_call *c, const struct sc_ast_expr *star) {
    struct sc_an *an = c->f->an;
    if (c->fn != SC_F_COUNT || c->ast->n_args != 1 || !star->name.n || sc_conf_bool(an->env->conf, SC_K_COUNT_TABLE_STAR)) return NULL;
    return sc_error_at(SC_ERR(COUNT_TABLE_STAR, {"tableName", sc_an_quote(an, star->name.parts, star->name.n)}), c->ast->at);
}

/* The columns of a * among the arguments. */
static struct sc_error *star_args(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_arena *a, struct sc_call *c, size_t *cap) {
    const struct sc_column **cols = NULL;
    struct sc_typed *fields = NULL;
    uint32_t n;
    bool is_struct;
    SC_TRY(sc_an_struct_star(f, x, &n, &fields, &is_struct));
    if (!is_struct) SC_TRY(no_table_star(c, x));
    if (!is_struct) SC_TRY(sc_an_star(f, x, &n, &cols));
    struct sc_typed *more = SC_NEW_N(a, struct sc_typed, *cap + n); /* others follow the star */
    SC_TRY_ALLOC(more);
    if (c->n) memcpy(more, c->args, c->n * sizeof *more);
    c->args = more;
    *cap += n;
    for (uint32_t i = 0; is_struct && i < n; i++) c->args[c->n++] = fields[i];
    for (uint32_t i = 0; !is_struct && i < n; i++) {
        const struct sc_expr *e = sc_an_column(f->an, &cols[i]->attr);
        SC_TRY_ALLOC(e);
        SC_TRY(sc_an_except_fields(f, x, cols[i], &e));
        c->args[c->n++] = (struct sc_typed){e, sc_label_text(a, cols[i]->attr.name), x->at};
    }
    return NULL;
}

static struct sc_error *resolve_args(struct sc_call *c) {
    const struct sc_ast_expr *x = c->ast;
    size_t cap = (size_t)x->n_args;
    struct sc_str *names = SC_NEW_N(c->f->an->a, struct sc_str, cap);
    uint32_t n_names = 0;
    SC_VEC(uint32_t) written = {0};
    c->args = SC_NEW_N(c->f->an->a, struct sc_typed, cap);
    if (!c->args || !names) return sc_error_no_memory();
    for (uint32_t i = 0; i < x->n_args; i++) {
        const struct sc_ast_expr *arg = x->args[i];
        if (arg->kind == SC_A_NAMED_ARG) {
            SC_TRY(sc_an_has_names(c));
            names[n_names++] = arg->name.parts[0];
            arg = arg->args[0];
        } else if (n_names) {
            return sc_error_at(SC_ERR(POSITIONAL_AFTER_NAMED, {"routineName", sc_an_quote(c->f->an, x->name.parts, x->name.n)}, {"parameterName", "an argument"}), arg->at);
        }
        if (arg->kind == SC_A_LAMBDA) { /* resolved once the other arguments' types are known */
            if (!c->takes_lambda) return sc_error_at(SC_ERR(LAMBDA_NOT_HERE, {"class", SC_F(SC_STR_FMT, SC_STR_ARG(x->name.parts[x->name.n - 1]))}), arg->at);
            c->args[c->n++] = (struct sc_typed){.label = sc_label_text(c->f->an->a, SC_STR("lambdafunction()")), .at = arg->at};
        } else if (arg->kind == SC_A_STAR && x->form == SC_FORM_OPERATOR) {
            return sc_error_at(SC_ERR(INVALID_STAR, {"elem", "'*'"}, {"prettyName", "expression"}), arg->at);
        } else if (arg->kind == SC_A_STAR) {
            SC_TRY(star_args(c->f, arg, c->f->an->a, c, &cap));
        } else {
            SC_TRY(sc_an_expr(c->f, arg, &c->args[c->n]));
            c->n++;
        }
        while (c->fn == SC_F_STRUCT && written.n < c->n) SC_TRY_ALLOC(sc_vec_push(c->f->an->a, &written, i));
    }
    c->written = written.v;
    return n_names ? sc_an_place_named(c, names, c->n - n_names) : sc_an_check_parameters(c);
}

static struct sc_error *check_count(const struct sc_call *c, struct sc_str name) {
    const struct sc_fn_info *info = sc_fn_info(c->fn);
    if (c->n >= info->args_min && (info->args_max == 255 || c->n <= info->args_max)) return NULL;
    const char *expected = info->args_max == 255              ? SC_F(">= %u", info->args_min)
                         : info->args_min == info->args_max ? SC_F("%u", info->args_min)
                                                              : SC_F("[%u, %u]", info->args_min, info->args_max);
    return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", sc_an_quote(c->f->an, &name, 1)}, {"expectedNum", expected},
                              {"actualNum", SC_F("%u", c->n)}), c->ast->at);
}

/* ---- aggregates ------------------------------------------------------------------------------------------------------------ */

/* count(*) is count without arguments, and so is count(x) where x is never null. */
static struct sc_error *count_star(struct sc_call *c, bool *done) {
    const struct sc_ast_expr *x = c->ast;
    *done = c->fn == SC_F_COUNT && x->n_args == 1 && !x->distinct && x->args[0]->kind == SC_A_STAR && !x->args[0]->name.n && !(x->args[0]->more && x->args[0]->more->pattern.p);
    if (*done) c->label = sc_label_text(c->f->an->a, SC_STR("count(1)"));
    return NULL;
}

/* count() is an error, or 0 as it was long ago. */
static struct sc_error *count_nothing(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    if (!sc_conf_bool(an->env->conf, SC_K_COUNT_NOTHING))
        return sc_error_at(SC_ERR(COUNT_NOTHING, {"functionName", "`count`"}, {"expectedNum", "> 0"}, {"actualNum", "0"}, {"legacyNum", "0"},
                                  {"legacyConfKey", "\"spark.sql.legacy.allowParameterlessCount\""}, {"legacyConfValue", "'true'"}), c->ast->at);
    c->args = SC_NEW(an->a, struct sc_typed);
    SC_TRY_ALLOC(c->args);
    *c->args = (struct sc_typed){.e = sc_expr_literal(an->a, sc_type_of(SC_T_VOID), (struct sc_value){.null = true}), .label = c->label};
    SC_TRY_ALLOC(c->args->e);
    c->n = 1;
    return NULL;
}

static const struct sc_label *filtered(struct sc_an *an, const struct sc_label *call, const struct sc_label *filter) {
    return sc_label_of(an->a, "@ FILTER (WHERE @)", call, filter);
}

/* max(outer.x) in a subquery is an aggregate of the query outside. */
static bool is_outer(const struct sc_call *c) {
    uint32_t kinds = 0;
    for (uint32_t i = 0; i < c->n; i++) sc_an_walk(c->args[i].e, sc_an_visit_kind, &kinds);
    return (kinds & 1u << SC_X_OUTER) && !(kinds & 1u << SC_X_COLUMN);
}

/* FILTER (WHERE …): a condition on the rows that go in. */
static struct sc_error *filter(struct sc_call *c, struct sc_typed *ret) {
    struct sc_frame *f = c->f;
    const struct sc_ast_expr *x = c->ast->more->filter;
    f->in_filter = true;
    struct sc_error *e = sc_an_expr(f, x, ret);
    f->in_filter = false;
    if (e) return e;
    const char *sql = sc_an_sql(f->an, ret->label);
    enum sc_type_id t = (enum sc_type_id)ret->e->type->id;
    if (t != SC_T_BOOLEAN) return sc_error_at(SC_ERR(AGG_FILTER_TYPE, {"filterExpr", sql}), x->at);
    return sc_expr_is_deterministic(ret->e) ? sc_an_no_grouping(ret) : sc_error_at(SC_ERR(AGG_FILTER_RANDOM, {"filterExpr", sql}), x->at);
}

/* raise_error is volatile only so that the optimizer leaves it in its place. */
static bool visit_repeatable(const struct sc_expr *e, void *ctx SC_UNUSED) {
    return sc_node_is_deterministic(e) || (e->kind == SC_X_CALL && e->fn == SC_F_RAISE_ERROR);
}

/* What an aggregate of groups reads must be a matter of the row alone. */
static struct sc_error *check_inputs(const struct sc_call *c) {
    for (uint32_t i = 0; i < c->n + c->n_within; i++) {
        const struct sc_typed *x = i < c->n ? &c->args[i] : &c->within[i - c->n];
        if (sc_an_has_grouping(x->e)) return sc_an_unsupported("grouping() inside an aggregate function", x->at);
        if (!sc_expr_walk(x->e, visit_repeatable, NULL)) return sc_error_at(SC_ERR(AGG_RANDOM, {"sqlExpr", sc_an_sql(c->f->an, x->label)}), x->at);
    }
    uint32_t kinds = 0;
    sc_an_walk(c->e, sc_an_visit_kind, &kinds);
    if (kinds & 1u << SC_X_OUTER && kinds & 1u << SC_X_COLUMN) return sc_error_at(SC_ERR(MIXED_AGGREGATE, {"function", sc_an_sql(c->f->an, c->label)}), c->ast->at);
    return sc_an_no_vars(c);
}

static struct sc_error *aggregate(struct sc_call *c, struct sc_str name) {
    struct sc_frame *f = c->f;
    const struct sc_ast_expr *x = c->ast;
    bool over = x->more && x->more->over, within = x->more && x->more->n_within, ordered = sc_fn_info(c->fn)->typing == SC_TY_ORDERED || (c->fn == SC_F_MODE && (within || !x->n_args || x->distinct));
    if (f->in_filter && !over) return sc_error_at(SC_ERR(AGG_FILTER_AGGREGATE, {"filterExpr", SC_F(SC_STR_FMT, SC_STR_ARG(name))}), x->at);
    if (f->in_aggregate && over) return sc_error_at(SC_ERR(WINDOW_UNDER_AGGREGATE, {NULL, NULL}), x->at);
    if (f->in_aggregate) return sc_error_at(SC_ERR(NESTED_AGGREGATE, {NULL, NULL}), x->at);
    const bool takes_nulls = sc_fn_info(c->fn)->typing == SC_TY_FIRST || sc_fn_info(c->fn)->typing == SC_TY_COLLECT;
    SC_TRY(sc_an_check_clauses(f->an, x, SC_TAKES_DISTINCT | SC_TAKES_FILTER | SC_TAKES_OVER | (ordered ? SC_TAKES_WITHIN_GROUP : 0) | (takes_nulls ? SC_TAKES_IGNORE_NULLS : 0)));
    c->is_wrapped = (c->fn == SC_F_COLLECT_LIST || c->fn == SC_F_COLLECT_SET) && x->more && x->more->nulls == SC_NULLS_RESPECT;
    bool star;
    struct sc_typed condition;
    size_t before = f->around.outer ? f->around.outer->outer_refs.n : 0;
    f->in_aggregate = !over; /* what a window function takes may be an aggregate */
    struct sc_error *e = count_star(c, &star);
    if (!e && !star) e = resolve_args(c);
    if (!e && within) e = sc_an_within_group(c);
    if (!e && x->more && x->more->filter) e = filter(c, &condition);
    f->in_aggregate = false;
    if (e) return e;
    bool outer = is_outer(c);
    f->has_aggregate |= !over && !outer;
    if (!star) {
        bool nothing = c->fn == SC_F_COUNT && !c->n;
        if (nothing) c->label = sc_label_call(c);
        if (nothing) SC_TRY(count_nothing(c));
        if (c->fn != SC_F_MODE || !ordered) SC_TRY(check_count(c, name));
        if (sc_fn_info(c->fn)->sig && !ordered) SC_TRY(sc_an_fill_defaults(c));
        if (!nothing) c->label = sc_label_call(c);
    }
    if (x->more && x->more->filter) c->filter = condition.e;
    SC_TRY(ordered ? sc_an_ordered(c) : c->fn == SC_F_MODE ? sc_an_plain_mode(c) : sc_an_typing(c));
    if (!over) SC_TRY(check_inputs(c));
    if (c->filter) c->label = filtered(f->an, c->label, condition.label);
    return outer ? sc_an_outer_aggregate(c, before) : NULL;
}

/* ---- which function ---------------------------------------------------------------------------------------------------------- */

static bool find_function(struct sc_str name, struct sc_call *c) {
    static const struct {
        const char *name;
        enum sc_fn fn;
    } tries[] = {{"try_add", SC_F_ADD}, {"try_subtract", SC_F_SUB}, {"try_multiply", SC_F_MUL}, {"try_divide", SC_F_DIV},
                 {"get", SC_F_ITEM}, {"try_element_at", SC_F_ELEMENT_AT}, {"try_mod", SC_F_MOD}, {"try_sum", SC_F_SUM}, {"try_avg", SC_F_AVG},
                 {"try_make_interval", SC_F_MAKE_INTERVAL}, {"try_make_timestamp", SC_F_MAKE_TIMESTAMP_LTZ}, {"try_make_timestamp_ltz", SC_F_MAKE_TIMESTAMP_LTZ},
                 {"try_make_timestamp_ntz", SC_F_MAKE_TIMESTAMP_NTZ}, {"try_to_date", SC_F_TO_DATE}, {"try_to_number", SC_F_TO_NUMBER}, {"try_to_time", SC_F_TO_TIME},
                 {"try_to_timestamp", SC_F_TO_TIMESTAMP_LTZ}};
    for (size_t i = 0; i < SC_COUNTOF(tries); i++)
        if (sc_str_ieqc(name, tries[i].name)) {
            c->fn = tries[i].fn;
            c->mode = SC_TRY;
            return true;
        }
    if (sc_str_ieqc(name, "btrim")) {
        c->fn = SC_F_TRIM;
        return true;
    }
    return sc_fn_find(name, &c->fn);
}

bool sc_an_is_builtin(struct sc_str name) {
    struct sc_call c = {0};
    return find_function(name, &c);
}

static struct sc_error *no_function(struct sc_an *an, const struct sc_ast_expr *x) {
    if (x->name.n == 1 && sc_an_gives_table(x->name.parts[0])) return sc_error_at(SC_ERR(NOT_A_SCALAR_FUNCTION, {"functionName", sc_an_quote(an, x->name.parts, 1)}), x->at);
    if (x->name.n > 1 && sc_conf_is_of_catalog_plugin(an->env->conf, sc_str_c(SC_F(SC_CATALOG_PREFIX SC_STR_FMT, SC_STR_ARG(x->name.parts[0])))))
        return sc_an_unsupported("the functions of a connector's catalog", x->at);
    if (x->name.n > 3)
        return sc_error_at(SC_ERR(SINGLE_NAMESPACE, {"sessionCatalog", "spark_catalog"}, {"namespace", sc_an_quote(an, x->name.parts, x->name.n - 1)}), x->at);
    return sc_error_at(SC_ERR(ROUTINE_NOT_FOUND, {"routineName", sc_an_quote(an, x->name.parts, x->name.n)},
                              {"searchPath", "[`system`.`builtin`, `system`.`session`]"}), x->at);
}

static struct sc_error *place_function(struct sc_call *c, struct sc_str name) {
    const struct sc_ast_more *m = c->ast->more;
    bool takes_nulls = c->fn == SC_F_LAG || c->fn == SC_F_LEAD || c->fn == SC_F_NTH_VALUE;
    if (!m || !m->over) return sc_error_at(SC_ERR(WINDOW_WITHOUT_OVER, {"funcName", SC_F("\"%s\"", sc_fn_info(c->fn)->name)}), c->ast->at);
    SC_TRY(sc_an_check_clauses(c->f->an, c->ast, SC_TAKES_OVER | (takes_nulls ? SC_TAKES_IGNORE_NULLS : 0)));
    SC_TRY(resolve_args(c));
    bool rank = c->fn == SC_F_RANK || c->fn == SC_F_DENSE_RANK || c->fn == SC_F_PERCENT_RANK; /* take whatever they are given, and use nothing of it */
    if (!rank) SC_TRY(check_count(c, name));
    return sc_an_typing(c);
}

struct sc_error *sc_an_call_args(struct sc_call *c) {
    SC_TRY(resolve_args(c));
    SC_TRY(check_count(c, c->ast->name.parts[c->ast->name.n - 1]));
    c->label = sc_label_call(c);
    return c->label ? NULL : sc_error_no_memory();
}

/* A generator that stands where there can be none. */
static struct sc_error *misplaced(const struct sc_call *c) {
    const char *sql = sc_an_sql(c->f->an, c->label);
    if (c->f->clause == SC_CL_SELECT) return sc_error_at(SC_ERR(GENERATOR_NESTED, {"expression", sql}), c->ast->at);
    return sc_error_at(SC_ERR(GENERATOR_OUTSIDE, {"plan", sql}), c->ast->at);
}

/* Made of other functions, whose arguments change unseen. */
static bool is_replaced(struct sc_str name) {
    static const char *const all[] = {"between", "btrim", "decode", "encode", "equal_null", "ifnull", "like", "nullif", "nvl", "nvl2", "to_binary"};
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (sc_str_ieqc(name, all[i])) return true;
    return false;
}

static struct sc_error *scalar(struct sc_call *c, struct sc_str name, bool known) {
    if (!known && !sc_an_is_rewritten(name)) return no_function(c->f->an, c->ast); /* before what is wrong with its arguments */
    c->f->negated = known && c->fn == SC_F_NOT && c->ast->n_args == 1 && c->ast->args[0]->kind == SC_A_IN_QUERY;
    c->takes_lambda = known && sc_fn_info(c->fn)->typing == SC_TY_LAMBDA;
    SC_TRY(resolve_args(c));
    SC_TRY(sc_an_check_clauses(c->f->an, c->ast, SC_TAKES_OVER)); /* which has an error of its own */
    if (known && (sc_fn_info(c->fn)->sig || c->fn == SC_F_ASSERT_TRUE || c->fn == SC_F_LPAD || c->fn == SC_F_RPAD)) {
        SC_TRY(check_count(c, name));
        SC_TRY(sc_an_session_args(c, name));
        if (sc_fn_info(c->fn)->sig) SC_TRY(sc_an_fill_defaults(c));
    }
    const struct sc_label *given = sc_label_call(c);
    SC_TRY(sc_an_collate_call(c, known));
    c->label = is_replaced(name) ? given : sc_label_call(c);
    bool done = false;
    SC_TRY(sc_an_rewrite_name(c, name, &done));
    if (done) return NULL;
    if (!known) return no_function(c->f->an, c->ast);
    SC_TRY(check_count(c, name));
    switch (sc_fn_info(c->fn)->cls) {
    case SC_FC_STABLE: return c->n ? sc_an_current_time(c) : sc_an_stable(c->f, c->fn, &c->e);
    case SC_FC_REWRITE: return sc_an_rewrite(c);
    case SC_FC_GENERATOR: return misplaced(c);
    default: break;
    }
    const struct sc_label *label = c->label;
    bool tries = c->mode == SC_TRY && sc_fn_info(c->fn)->typing == SC_TY_ARITH;
    c->f->an->trying = tries; /* try_add('x', 1) is null: what the arguments are cast to belongs to it */
    struct sc_error *e = sc_an_typing(c);
    c->f->an->trying = false;
    if (tries) c->label = label; /* try_add(date, 1) is not named after what does it */
    return e;
}

/* A value of a user-defined type as the type that stores it. */
static struct sc_error *unwrap_udt(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    struct sc_typed arg;
    SC_TRY(sc_an_expr(f, x->args[0], &arg));
    struct sc_expr *e = SC_NEW(an->a, struct sc_expr);
    struct sc_type *stored = SC_NEW(an->a, struct sc_type);
    *ret = (struct sc_typed){e, sc_label_of(an->a, "unwrap_udt(@)", arg.label), x->at};
    if (!e || !stored || !ret->label)
        return sc_error_no_memory();
    if (!arg.e->type->udt.n)
        return SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, ret->label)}, {"paramIndex", "first"},
                      {"requiredType", "\"USERDEFINEDTYPE\""}, {"inputSql", sc_an_sql(an, arg.label)},
                      {"inputType", sc_an_type(an, arg.e->type)});
    *stored = *arg.e->type;
    stored->udt = (struct sc_str){0};
    *e = *arg.e;
    e->type = stored;
    return NULL;
}

static struct sc_error *resolve_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    if (!x->name.n) return sc_an_unsupported("IDENTIFIER() for functions", x->at);
    if (sc_an_is_update_fields(x)) return sc_an_update_fields(f, x, ret);
    if (sc_an_is_iceberg_function(f->an, &x->name)) return sc_an_iceberg_call(f, x, ret);
    if (x->n_args == 1 && sc_str_eqc(x->name.parts[0], "internal unwrap_udt")) return unwrap_udt(f, x, ret);
    if (x->form == SC_FORM_KEYWORD && !x->n_args) { /* CURRENT_DATE may be a column */
        bool found;
        SC_TRY(sc_an_in_from(f, x, ret, &found));
        if (!found) SC_TRY(sc_an_shadowing_arg(f, x, ret, &found));
        if (!found && sc_str_ends(x->name.parts[0], SC_STR("user"))) SC_TRY(sc_an_niladic(f, x, ret, &found));
        if (found) return NULL;
    }
    struct sc_call c = {.f = f, .ast = x, .mode = f->an->types.ansi ? SC_ANSI : SC_LEGACY};
    struct sc_str name = x->name.parts[x->name.n - 1];
    bool builtin = x->name.n == 1 || sc_str_ieqc(x->name.parts[x->name.n - 2], "builtin"), known = builtin && find_function(name, &c);
    if (known && c.fn == SC_F_MEASURE) return sc_an_measure(f, x, ret);
    if (x->more && x->more->native) return sc_an_native_call(f, x, ret);
    /* In Spark 3.5, a registered function hides a built-in one from SQL text, but not from the DataFrame API. */
    const bool may_be_hidden = x->name.at.set && x->form == SC_FORM_CALL && sc_conf_is_spark3(f->an->env->conf);
    const struct sc_python_function *python = !known || may_be_hidden || (x->more && x->more->python) ? sc_an_find_python(f, x, false) : NULL;
    if (python) return sc_error_at(sc_an_python_call(f, x, python, ret), x->at);
    known &= c.fn != SC_F_PYTHON && c.fn != SC_F_NATIVE;
    if (!known) {
        bool found;
        SC_TRY(sc_an_time_window_call(f, x, ret, &found));
        if (found) return NULL;
        SC_TRY(sc_an_routine_call(f, x, ret, &found));
        if (found) return NULL;
    }
    if (!builtin || (!known && x->n_args && x->args[x->n_args - 1]->kind == SC_A_NAMED_ARG)) return no_function(f->an, x);
    enum sc_fn_class cls = known ? (enum sc_fn_class)sc_fn_info(c.fn)->cls : SC_FC_SCALAR;
    bool over = x->more && x->more->over, was_in = f->in_window;
    f->in_window |= over;
    SC_TRY(cls == SC_FC_AGG ? aggregate(&c, name) : cls == SC_FC_WINDOW ? place_function(&c, name) : scalar(&c, name, known));
    if (over) {
        if (cls != SC_FC_AGG && cls != SC_FC_WINDOW) return sc_error_at(SC_ERR(NO_WINDOW_FUNCTION, {"sqlExpr", sc_an_sql(f->an, c.label)}), x->at);
        SC_TRY(sc_an_over(&c));
    }
    f->in_window = was_in;
    SC_TRY(sc_an_unwrap_collected(&c));
    if (known) SC_TRY(sc_an_declare_call(&c));
    ret->e = c.e;
    ret->label = c.label;
    return NULL;
}

struct sc_error *sc_an_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    const struct sc_use use = {SC_USE_CALLS, f->an->env->conf};
    SC_TRY(resolve_call(f, x, ret));
    if (!sc_use_is_in_doubt(&use))
        return NULL;
    const bool is_python = ret->e->kind == SC_X_CALL && ret->e->fn == SC_F_PYTHON;
    const struct sc_str name = is_python ? SC_STR("python") : x->name.parts[x->name.n - 1];
    const char *result = sc_type_has(ret->e->type, SC_T_VARIANT) ? "variant" : "";
    return sc_error_at(sc_use_check(&use, sc_str_c(SC_F("%s " SC_STR_FMT, result, SC_STR_ARG(name)))), x->at);
}
