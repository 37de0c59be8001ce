/* Expressions of the syntax tree, resolved and typed. */
#include "expression.h"
#include "roles/common/column/collation.h"
#include "roles/common/expr/nullability.h"
#include "roles/common/column/json.h"
#include "roles/common/expr/parameters.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

#include "roles/common/expr/cast.h"
#include "roles/common/expr/eval/program.h"

/* ---- constants ------------------------------------------------------------------------------------------------------- */

static bool visit_constant(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_COLUMN && e->kind != SC_X_OUTER && e->kind != SC_X_SUBQUERY && e->kind != SC_X_AGG && e->kind != SC_X_WINDOW;
}

bool sc_an_is_constant(const struct sc_expr *e) { return sc_expr_walk(e, visit_constant, NULL) && !sc_expr_has_free_parameter(e, UINT32_MAX) && sc_expr_is_deterministic(e); }

struct sc_error *sc_an_fold(struct sc_an *an, const struct sc_expr *e, const struct sc_expr **ret) {
    if (e->kind == SC_X_LITERAL) {
        *ret = e;
        return NULL;
    }
    return sc_expr_fold(an->a, e, &(struct sc_eval_env){.time_zone = an->env->time_zone}, ret);
}

/* ---- casts --------------------------------------------------------------------------------------------------------------- */

/* Can an integer be a literal of another numeric type, exactly? */
static bool is_exact_as(int64_t v, const struct sc_type *t) {
    static const int64_t max[] = {INT8_MAX, INT16_MAX, INT32_MAX, INT64_MAX};
    if (sc_type_is_integral(t)) {
        int64_t m = max[t->id - SC_T_BYTE];
        return v <= m && v >= -m - 1;
    }
    if (t->id == SC_T_DOUBLE) return v < INT64_C(1) << 53 && v > -(INT64_C(1) << 53);
    if (t->id != SC_T_DECIMAL || t->scale || sc_phys_of(t) != SC_P_I64) return false;
    for (int64_t rest = v, digits = 0; rest; rest /= 10)
        if (++digits > t->precision) return false;
    return true;
}

struct sc_error *sc_an_cast(struct sc_frame *f, struct sc_typed *x, const struct sc_type *t) {
    struct sc_an *an = f->an;
    const struct sc_expr *e = x->e;
    if (sc_type_eq(e->type, t)) return NULL;
    if (e->kind == SC_X_CALL && e->fn == SC_F_RAISE_ERROR) { /* it never gives a value: any type will do, but it must run */
        struct sc_expr *raise = sc_expr_call(an->a, SC_F_RAISE_ERROR, t, e->args, e->n_args);
        SC_TRY_ALLOC(raise);
        raise->at = e->at;
        raise->legacy = e->legacy;
        x->e = raise;
        return NULL;
    }
    if (e->type->id == SC_T_VOID && e->kind != SC_X_COLUMN && (e->kind != SC_X_CASE || sc_expr_is_safe(e))) { /* assert_true must run too, also below a column */
        x->e = sc_expr_literal(an->a, t, (struct sc_value){.null = true});
        SC_TRY_ALLOC(x->e);
        return NULL;
    }
    const struct sc_expr *exact = NULL;
    if (e->kind == SC_X_LITERAL && sc_type_is_integral(e->type) && !e->value->null && is_exact_as(e->value->i, t))
        SC_TRY_ALLOC(exact = sc_expr_literal(an->a, t, t->id == SC_T_DOUBLE ? (struct sc_value){.f = (double)e->value->i} : (struct sc_value){.i = e->value->i}));
    SC_TRY(sc_an_special_time(an, e, t, &exact));
    if (!exact) {
        struct sc_expr *c = sc_expr_cast(an->a, e, t, an->trying ? SC_TRY : an->types.ansi ? SC_ANSI : SC_LEGACY);
        SC_TRY_ALLOC(c);
        c->at = sc_an_place(f, x->at);
        sc_an_bind_settings(an, c);
        exact = c;
    }
    x->e = exact;
    return sc_an_declare(an, exact->type, exact->nullable || sc_cast_is_declared_nullable(e->type, t, SC_ANSI), &x->e);
}

/* The functions that do what the cast, which only says "some number", leaves open. */
static const char *instead_of_cast(const struct sc_type *from, const struct sc_type *to) {
    if (from->id == SC_T_DATE && sc_type_is_numeric(to)) return "`UNIX_DATE`";
    if (to->id == SC_T_DATE && sc_type_is_numeric(from)) return "`DATE_FROM_UNIX_DATE`";
    return NULL;
}

static struct sc_error *cast_refused(struct sc_frame *f, const struct sc_typed *x, const struct sc_type *to, enum sc_expr_mode mode,
                                     const struct sc_label *label) {
    struct sc_an *an = f->an;
    const struct sc_type *from = x->e->type;
    const char *sql = sc_an_sql(an, label), *src = sc_an_type(an, from), *target = sc_an_type(an, to);
    const char *instead = mode == SC_LEGACY ? NULL : instead_of_cast(from, to);
    if (instead)
        return sc_error_at(SC_ERR(CAST_BY_FUNCTION, {"sqlExpr", sql}, {"srcType", src}, {"targetType", target}, {"functionNames", instead}), x->at);
    if (mode == SC_ANSI && sc_cast_exists(from, to, SC_LEGACY))
        return sc_error_at(SC_ERR(CAST_NOT_ANSI, {"sqlExpr", sql}, {"srcType", src}, {"targetType", target},
                                  {"config", "\"spark.sql.ansi.enabled\""}, {"configVal", "'false'"}), x->at);
    return sc_error_at(SC_ERR(CAST_NOT_ALLOWED, {"sqlExpr", sql}, {"srcType", src}, {"targetType", target}), x->at);
}

static bool is_same_udt(struct sc_arena *a, const struct sc_type *x, const struct sc_type *y) {
    return sc_str_eq(sc_str_c(sc_udt_member(a, x, "pyClass")), sc_str_c(sc_udt_member(a, y, "pyClass")));
}

struct sc_error *sc_an_explicit_cast(struct sc_frame *f, struct sc_typed *x, const struct sc_type *to, enum sc_expr_mode mode,
                                     const struct sc_label *label) {
    if (x->e->type->udt.n && to->udt.n && !is_same_udt(f->an->a, x->e->type, to))
        return sc_error_at(SC_ERR(CAST_NOT_ALLOWED, {"sqlExpr", sc_an_sql(f->an, label)},
                                  {"srcType", "A user-defined type"}, {"targetType", "another"}), x->at);
    if (sc_type_eq(x->e->type, to))
        return to->n_fields && !x->e->type->udt.n ? sc_an_declare(f->an, sc_co_tightest(&f->an->types, to, x->e->type), x->e->nullable, &x->e) : NULL;
    if (x->e->type->id == SC_T_VOID) return sc_an_cast(f, x, to);
    if (!sc_cast_exists(x->e->type, to, mode)) return cast_refused(f, x, to, mode, label);
    const struct sc_expr *special = NULL;
    SC_TRY(sc_an_special_time(f->an, x->e, to, &special));
    if (special) {
        x->e = special;
        return NULL;
    }
    struct sc_expr *c = sc_expr_cast(f->an->a, x->e, to, mode);
    SC_TRY_ALLOC(c);
    c->at = sc_an_place(f, x->at);
    c->name = SC_STR("cast");
    c->nullable |= sc_cast_is_declared_nullable(x->e->type, to, mode);
    sc_an_bind_settings(f->an, c);
    x->e = c;
    return NULL;
}

static struct sc_error *cast(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    const struct sc_var *before = an->variable;
    an->variable = NULL;
    SC_TRY(sc_an_expr(f, x->args[0], ret));
    bool variable = an->variable && x->args[0]->kind == SC_A_COLUMN;
    if (!an->variable) an->variable = before;
    const struct sc_type *to = x->type;
    bool sized = to->id == SC_T_CHAR || to->id == SC_T_VARCHAR; /* these are for columns, mostly */
    if (!sc_conf_bool(an->env->conf, SC_K_PRESERVE_CHAR)) SC_TRY_ALLOC(to = sc_an_unsized(an->a, to));
    const char *name = sc_type_sql(an->a, to);
    SC_TRY_ALLOC(name);
    SC_TRY_ALLOC(to = sc_an_default_string(an, to));
    const struct sc_label *label = sc_label_of(an->a, x->try_cast ? "TRY_CAST(@ AS $)" : "CAST(@ AS $)", ret->label, name);
    bool nested = to->id >= SC_T_ARRAY && to->id <= SC_T_STRUCT; /* such casts do not show */
    if (!nested) ret->label = label;
    if (variable) ret->shown = ret->label; /* it is no column, which would give the cast its name */
    ret->at = x->at;
    if (ret->e->kind == SC_X_LITERAL && sc_type_is_integral(to) && sc_type_eq(ret->e->type, to)) /* next to decimals a literal counts by its digits, a cast by its type */
        return (ret->e = sc_expr_cast(an->a, ret->e, to, SC_ANSI)) ? NULL : sc_error_no_memory();
    enum sc_expr_mode mode = x->try_cast ? SC_TRY : an->types.ansi ? SC_ANSI : SC_LEGACY;
    bool collated = to->id == SC_T_STRING && to->collation;
    if ((sized || collated) && !sc_type_is_string(ret->e->type)) SC_TRY(sc_an_explicit_cast(f, ret, sc_type_of(SC_T_STRING), mode, label));
    if (collated) return (ret->e = sc_expr_call(an->a, SC_F_COLLATE, to, &ret->e, 1)) ? NULL : sc_error_no_memory();
    return sc_an_explicit_cast(f, ret, to, mode, label);
}

/* ---- CASE ------------------------------------------------------------------------------------------------------------------ */

const struct sc_ast_expr *sc_an_case_operand(const struct sc_ast_expr *x) {
    const struct sc_ast_expr *first = x->args[0], *second = x->n_args > 3 ? x->args[2] : NULL;
    bool both = second && first->kind == SC_A_CALL && second->kind == SC_A_CALL && first->n_args && second->n_args;
    return both && first->args[0] == second->args[0] ? first->args[0] : NULL;
}

static const struct sc_label *case_label(struct sc_an *an, const struct sc_typed *v, uint32_t n) {
    struct sc_label_part *parts = SC_NEW_N(an->a, struct sc_label_part, 2 * (size_t)n + 2);
    if (!parts) return NULL;
    uint32_t k = 0;
    for (uint32_t i = 0; i < n; i++) {
        bool otherwise = i == n - 1 && !(i & 1);
        parts[k++].text = i & 1 ? SC_STR(" THEN ") : otherwise ? SC_STR(" ELSE ") : i ? SC_STR(" WHEN ") : SC_STR("CASE WHEN ");
        if (!(parts[k++].sub = v[i].label)) return NULL;
    }
    parts[k++].text = SC_STR(" END");
    return sc_label_join(an->a, parts, k);
}

static struct sc_error *when(struct sc_frame *f, struct sc_typed *x) {
    if (x->e->type->id == SC_T_BOOLEAN) return NULL; /* nothing is cast here, not even NULL */
    const char *sql = sc_an_sql(f->an, x->label);
    return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sql}, {"paramIndex", "first"}, {"requiredType", "\"BOOLEAN\""}, {"inputSql", sql}, {"inputType", sc_an_type(f->an, x->e->type)}), x->at);
}

static struct sc_error *case_args(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *v) {
    const struct sc_ast_expr *operand = sc_an_case_operand(x), *before = f->shared;
    struct sc_typed typed_before = f->shared_typed;
    if (operand) {
        struct sc_typed t;
        SC_TRY(sc_an_expr(f, operand, &t));
        f->shared = operand;
        f->shared_typed = t;
    }
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < x->n_args && !e; i++) {
        bool condition = !(i & 1) && i + 1 < x->n_args;
        e = sc_an_expr(f, x->args[i], &v[i]);
        if (!e && condition) e = when(f, &v[i]);
    }
    f->shared = before;
    f->shared_typed = typed_before;
    return e;
}

static struct sc_error *case_when(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    struct sc_typed *v = SC_NEW_N(an->a, struct sc_typed, x->n_args), **values = SC_NEW_N(an->a, struct sc_typed *, x->n_args);
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, x->n_args);
    if (!v || !values || !args) return sc_error_no_memory();
    SC_TRY(case_args(f, x, v));
    uint32_t n = 0;
    uint16_t collation;
    for (uint32_t i = 0; i < x->n_args; i++)
        if ((i & 1) || i == x->n_args - 1) values[n++] = &v[i];
    SC_TRY(sc_an_collate(an, values, n, x->at, &collation));
    ret->label = case_label(an, v, x->n_args);
    const struct sc_type *t;
    SC_TRY(sc_an_unify(f, values, n, &t));
    if (!t) return sc_an_diff_types(f, values, n, "casewhen", ret->label, x->at);
    for (uint32_t i = 0; i < x->n_args; i++) args[i] = v[i].e;
    struct sc_expr *e = sc_expr_case(an->a, t, args, x->n_args);
    SC_TRY_ALLOC(e);
    e->at = sc_an_place(f, x->at);
    ret->e = e;
    return NULL;
}

/* ---- IN ---------------------------------------------------------------------------------------------------------------------- */

static const struct sc_label *in_label(struct sc_an *an, const struct sc_typed *v, uint32_t n) {
    struct sc_label_part *parts = SC_NEW_N(an->a, struct sc_label_part, 2 * (size_t)n + 2);
    if (!parts) return NULL;
    uint32_t k = 0;
    for (uint32_t i = 0; i < n; i++) {
        parts[k++].text = i == 0 ? SC_STR("(") : i == 1 ? SC_STR(" IN (") : SC_STR(", ");
        if (!(parts[k++].sub = v[i].label)) return NULL;
    }
    parts[k++].text = SC_STR("))");
    return sc_label_join(an->a, parts, k);
}

/* x = a OR x = b …, for lists that are not constant. */
static struct sc_error *in_as_or(struct sc_an *an, const struct sc_expr *const *args, uint32_t n, const struct sc_expr **ret) {
    const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
    const struct sc_expr **each = SC_NEW_N(an->a, const struct sc_expr *, n);
    SC_TRY_ALLOC(each);
    for (uint32_t i = 1; i < n; i++) SC_TRY_ALLOC(each[i - 1] = sc_expr_call2(an->a, SC_F_EQ, boolean, args[0], args[i]));
    *ret = n == 2 ? each[0] : sc_expr_call(an->a, SC_F_OR, boolean, each, n - 1);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

/* x IN (a, *): with the star's columns in its place. */
static struct sc_error *with_columns(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_ast_expr *ret) {
    SC_VEC(const struct sc_ast_expr *) args = {0};
    *ret = *x;
    for (uint32_t i = 0; i < x->n_args; i++) {
        const struct sc_column **cols;
        uint32_t n = 0;
        if (x->args[i]->kind != SC_A_STAR || !i) {
            SC_TRY_ALLOC(sc_vec_push(f->an->a, &args, x->args[i]));
            continue;
        }
        SC_TRY(sc_an_star(f, x->args[i], &n, &cols));
        for (uint32_t k = 0; k < n; k++) {
            struct sc_ast_expr *c = SC_NEW(f->an->a, struct sc_ast_expr);
            SC_TRY_ALLOC(c);
            *c = (struct sc_ast_expr){.kind = SC_A_COLUMN, .depth = 1, .at = x->args[i]->at, .name = {.n = 1, .parts = &cols[k]->attr.name, .at = x->args[i]->at}};
            SC_TRY_ALLOC(sc_vec_push(f->an->a, &args, (const struct sc_ast_expr *)c));
        }
    }
    ret->args = args.v;
    ret->n_args = (uint32_t)args.n;
    return NULL;
}

struct sc_error *sc_an_in(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    struct sc_ast_expr expanded;
    for (uint32_t i = 1; i < x->n_args; i++) {
        if (x->args[i]->kind != SC_A_STAR) continue;
        SC_TRY(with_columns(f, x, &expanded));
        return sc_an_in(f, &expanded, ret);
    }
    struct sc_typed *v = SC_NEW_N(an->a, struct sc_typed, x->n_args), **all = SC_NEW_N(an->a, struct sc_typed *, x->n_args);
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, x->n_args);
    if (!v || !all || !args) return sc_error_no_memory();
    for (uint32_t i = 0; i < x->n_args; i++) {
        SC_TRY(sc_an_expr(f, x->args[i], &v[i]));
        all[i] = &v[i];
    }
    uint16_t collation;
    SC_TRY(sc_an_collate(an, all, x->n_args, x->at, &collation));
    ret->label = in_label(an, v, x->n_args);
    const struct sc_type *t;
    SC_TRY(sc_an_unify(f, all, x->n_args, &t));
    if (!t) { /* structs of other names */
        t = v[0].e->type;
        for (uint32_t i = 1; i < x->n_args && t; i++) t = sc_co_same_shape(&an->types, t, v[i].e->type);
        for (uint32_t i = 0; i < x->n_args && t; i++) SC_TRY(sc_an_cast(f, &v[i], t));
    }
    if (!t) return sc_an_diff_types(f, all, x->n_args, "in", ret->label, x->at);
    if (t->id == SC_T_VOID) { /* NULL IN (NULL) */
        ret->e = sc_expr_literal(an->a, sc_type_of(SC_T_BOOLEAN), (struct sc_value){.null = true});
        SC_TRY_ALLOC(ret->e);
        return NULL;
    }
    if (!sc_co_is_comparable(t))
        return sc_error_at(SC_ERR(INVALID_ORDERING, {"sqlExpr", sc_an_sql(an, ret->label)}, {"functionName", "`in`"}, {"dataType", sc_an_type(an, t)}), x->at);
    bool constant = true, nullable = false;
    if (sc_type_is_string(t)) SC_TRY(sc_an_char_list(an, v, x->n_args));
    for (uint32_t i = 0; i < x->n_args; i++) {
        args[i] = v[i].e;
        nullable |= args[i]->nullable;
        SC_TRY(sc_an_key(an, &args[i]));
        if (!i || !(constant &= sc_an_is_constant(args[i]))) continue;
        const struct sc_expr *folded;
        struct sc_error *e = sc_an_fold(an, args[i], &folded);
        if (e && t->id < SC_T_ARRAY && !sc_an_is_constant(args[0])) return e;
        if (!e) args[i] = folded;
        constant = !e; /* a constant that matches an earlier element never meets the error */
        sc_error_free(e);
    }
    if (!constant) return in_as_or(an, args, x->n_args, &ret->e);
    SC_TRY_ALLOC(ret->e = sc_expr_in(an->a, args, x->n_args));
    return sc_an_declare(an, ret->e->type, ret->e->nullable || nullable, &ret->e);
}

/* ---- dispatch ------------------------------------------------------------------------------------------------------------------ */

static struct sc_error *literal(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    const struct sc_type *t = sc_an_default_string(f->an, x->type);
    ret->e = t ? sc_expr_literal(f->an->a, t, x->value) : NULL;
    SC_TRY_ALLOC(ret->e);
    ret->label = sc_an_literal_label(f->an, ret->e);
    if (t == x->type || x->value.null) return NULL;
    const char *collation = sc_collation_name(f->an->a, t->collation);
    SC_TRY_ALLOC(collation);
    SC_TRY_ALLOC(ret->shown = sc_label_of(f->an->a, "'@' collate $", ret->label, collation));
    return NULL;
}

/* IDENTIFIER('a.b') in place of a column's or function's name. */
static struct sc_error *named(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_ast_expr *copy = SC_NEW(f->an->a, struct sc_ast_expr);
    SC_TRY_ALLOC(copy);
    *copy = *x;
    SC_TRY(sc_an_identifier(f->an, &f->around, &x->name, &copy->name));
    return sc_an_expr(f, copy, ret);
}

static struct sc_error *dispatch(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    if (x->name.identifier) return named(f, x, ret);
    switch (x->kind) {
    case SC_A_COLUMN: return sc_an_name(f, x, ret);
    case SC_A_LITERAL: return literal(f, x, ret);
    case SC_A_TYPED_TEXT: return sc_an_typed_text(f, x, ret);
    case SC_A_CALL: return sc_an_call(f, x, ret);
    case SC_A_CAST: return cast(f, x, ret);
    case SC_A_CASE: return case_when(f, x, ret);
    case SC_A_IN: return sc_an_in(f, x, ret);
    case SC_A_SUBQUERY:
    case SC_A_EXISTS:
    case SC_A_IN_QUERY: return sc_an_subquery(f, x, ret);
    case SC_A_ALIAS: return sc_an_expr(f, x->args[0], ret);
    case SC_A_PARAM: return sc_an_param(f, x, ret);
    case SC_A_STAR: return sc_error_at(SC_ERR(INVALID_STAR, {"elem", "'*'"}, {"prettyName", "expression"}), x->at);
    case SC_A_ROW: return sc_an_row(f, x, ret);
    case SC_A_FIELD: return sc_an_field_of(f, x, ret);
    case SC_A_SUBSCRIPT: return sc_an_subscript(f, x, ret);
    case SC_A_LAMBDA: return sc_error_at(SC_ERR(LAMBDA_NOT_HERE, {"class", "expression"}), x->at);
    default: return sc_an_unsupported("this kind of expression", x->at);
    }
}

static bool spend_node(const struct sc_expr *e, void *left) {
    (void)e;
    return --*(uint32_t *)left > 0;
}

/* Aliases, parameters and what BETWEEN or nullif test are written out where they are used, so a chain of them doubles at each link. */
static bool is_too_large(const struct sc_typed *x) {
    uint32_t left = SC_AN_EXPR_NODES_MAX;
    return x->label->nodes > left || (x->e && !sc_expr_walk(x->e, spend_node, &left));
}

struct sc_error *sc_an_expr(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    if (x == f->shared) {
        *ret = f->shared_typed;
        return NULL;
    }
    *ret = (struct sc_typed){0};
    SC_TRY(dispatch(f, x, ret));
    if (f->an->types.no_memory || !ret->label) return sc_error_no_memory();
    ret->at = x->at;
    if (is_too_large(ret)) return sc_error_at(SC_ERR(PLAN_TOO_BIG, {"limit", SC_F("%u", SC_AN_EXPR_NODES_MAX)}), x->at);
    return NULL;
}

struct sc_error *sc_an_condition(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    SC_TRY(sc_an_expr(f, x, ret));
    const struct sc_type *t = ret->e->type;
    if (f->clause == SC_CL_ON && t->id != SC_T_BOOLEAN)
        return sc_error_at(SC_ERR(JOIN_NOT_BOOLEAN, {"joinCondition", sc_an_sql(f->an, ret->label)}, {"conditionType", sc_an_type(f->an, t)}), x->at);
    if (t->id == SC_T_BOOLEAN) return NULL;
    const char *sql = sc_an_sql(f->an, ret->label);
    return sc_error_at(SC_ERR(FILTER_NOT_BOOLEAN, {"sqlExpr", sql}, {"filter", sql}, {"type", sc_an_type(f->an, t)}), x->at);
}
