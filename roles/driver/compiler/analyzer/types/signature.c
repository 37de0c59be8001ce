/* The typing rule of functions whose row in functions.def says what they take (roles/common/expr/signature.h). */
#include "types.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"

#include "roles/common/column/collation.h"
#include "roles/common/expr/signature.h"
#include "roles/common/value/text.h"
#include "roles/common/sketch/tuple.h"

static const struct sc_type *of_string(void) { return sc_type_of(SC_T_STRING); }

static struct sc_error *arguments(struct sc_call *c, const struct sc_expr ***ret) {
    *ret = SC_NEW_N(c->f->an->a, const struct sc_expr *, c->n);
    SC_TRY_ALLOC(*ret);
    for (uint32_t i = 0; i < c->n; i++) (*ret)[i] = c->args[i].e;
    return NULL;
}

static struct sc_error *signature(struct sc_call *c, const char **ret) {
    const struct sc_expr **args;
    SC_TRY(arguments(c, &args));
    *ret = sc_sig_choose(sc_fn_info(c->fn)->sig, args, c->n);
    return NULL;
}

static struct sc_error *default_value(struct sc_an *an, const struct sc_sig_arg *arg, struct sc_typed *ret) {
    struct sc_value v = {.null = sc_str_eqc(arg->value, "NULL")};
    char letter, element, *text = sc_arena_strndup(an->a, arg->value.p, arg->value.n);
    struct sc_str types = arg->types;
    SC_TRY_ALLOC(text);
    (void)sc_sig_next(&types, &letter, &element);
    if (letter == 'b') {
        v.i = sc_str_eqc(arg->value, "true");
    } else if (letter == 's' || letter == 'o') {
        for (char *p = text; *p; p++)
            if (*p == '_') *p = ' ';
        v.s = (struct sc_str){text, arg->value.n};
    } else if (letter == 'f' || letter == 'd') {
        (void)sc_parse_f64(arg->value, &v.f);
    } else if (sc_sig_type(letter)->id == SC_T_DECIMAL) {
        bool overflow;
        sc_i128 d;
        if (!sc_parse_decimal(arg->value, sc_sig_type(letter)->precision, 6, &d, &overflow)) d = 0;
        v.i = (int64_t)d;
    } else if (!v.null && !sc_parse_i64(arg->value, false, &v.i)) {
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("The default '%s' in a function signature is not a number.", text)});
    }
    ret->e = sc_expr_literal(an->a, sc_sig_type(letter), v);
    ret->label = sc_label_text(an->a, (struct sc_str){text, arg->value.n});
    SC_TRY_ALLOC(ret->e);
    return NULL;
}

struct sc_error *sc_an_default(struct sc_call *c, uint32_t i, struct sc_typed *ret) {
    struct sc_sig_arg arg;
    if (!sc_fn_info(c->fn)->sig || !sc_sig_arg(sc_fn_info(c->fn)->sig, i, &arg) || !arg.has_default)
        return SC_ERR(INTERNAL_ERROR, {"message", "An optional argument has no default."});
    ret->at = c->ast->at;
    return default_value(c->f->an, &arg, ret);
}

struct sc_error *sc_an_fill_defaults(struct sc_call *c) {
    const char *sig;
    for (uint32_t i = 1; c->fn == SC_F_ELT && i < c->n && sc_an_setting(c->f->an, "spark.sql.function.eltOutputAsString", false); i++)
        SC_TRY(sc_an_want(c, i, SC_WANT_STRING, NULL));
    SC_TRY(signature(c, &sig));
    struct sc_sig_arg arg;
    uint32_t n = c->n;
    while (sc_sig_arg(sig, n, &arg) && arg.has_default) n++;
    if (n == c->n) return NULL;
    struct sc_typed *args = SC_NEW_N(c->f->an->a, struct sc_typed, n);
    SC_TRY_ALLOC(args);
    if (c->n) memcpy(args, c->args, c->n * sizeof *args);
    c->args = args;
    while (c->n < n) {
        (void)sc_sig_arg(sig, c->n, &arg);
        SC_TRY(default_value(c->f->an, &arg, &args[c->n]));
        args[c->n++].at = c->ast->at;
    }
    return NULL;
}

/* ---- types ------------------------------------------------------------------------------------------------------------------- */

static const char *type_text(struct sc_an *an, char letter, char element) {
    static const struct {
        char letter;
        const char *text;
    } classes[] = {{'n', "\"NUMERIC\""}, {'I', "\"INTEGRAL\""}, {'s', "\"STRING\""}, {'P', "\"DECIMAL\""}, {'A', "\"ARRAY\""}, {'M', "\"MAP\""},
                   {'X', "\"STRUCT\""}, {'Y', "\"INTERVAL YEAR TO MONTH\""}, {'S', "\"INTERVAL DAY TO SECOND\""}};
    if (element) {
        const char *of = type_text(an, element, 0);
        return of ? sc_arena_printf(an->a, "\"ARRAY<%.*s>\"", (int)strlen(of) - 2, of + 1) : NULL;
    }
    for (size_t i = 0; i < SC_COUNTOF(classes); i++)
        if (classes[i].letter == letter) return classes[i].text;
    return sc_an_type(an, sc_sig_type(letter));
}

static const char *types_text(struct sc_an *an, struct sc_str types) {
    const char *all = NULL;
    char letter, element;
    uint32_t n = 0;
    for (; sc_sig_next(&types, &letter, &element); n++) {
        const char *one = type_text(an, letter, element);
        all = !one ? NULL : n ? sc_arena_printf(an->a, "%s or %s", all ? all : "", one) : one;
    }
    return n > 1 && all ? sc_arena_printf(an->a, "(%s)", all) : all;
}

/* What the argument is cast to for a type that it has not; NULL when it cannot be. */
static const struct sc_type *cast_to(struct sc_lattice *l, const struct sc_type *from, char letter, char element) {
    if (element) {
        const struct sc_type *t = sc_co_array(l, sc_sig_type(element), true);
        return t ? sc_co_implicit(l, from, SC_WANT_TYPE, t) : NULL;
    }
    switch (letter) {
    case 'n': return sc_co_implicit(l, from, SC_WANT_NUMERIC, NULL);
    case 'I': return sc_co_implicit(l, from, SC_WANT_INTEGRAL, NULL);
    case 's': return sc_co_implicit(l, from, SC_WANT_STRING, NULL);
    case 'p':
    case 'q':
    case 'r':
    case 'u':
        if (sc_type_is_numeric(from)) return sc_sig_type(letter); /* in every mode */
        return sc_co_implicit(l, from, SC_WANT_TYPE, sc_sig_type(letter));
    case 'P': return sc_type_is_integral(from) ? sc_co_decimal_of(l, from) : sc_co_implicit(l, from, SC_WANT_TYPE, sc_sig_type(letter));
    default: return sc_sig_type(letter) ? sc_co_implicit(l, from, SC_WANT_TYPE, sc_sig_type(letter)) : NULL;
    }
}

/* What a signature's letters allow, but Spark's function does not. */
static bool is_excluded(enum sc_fn fn, const struct sc_type *t) {
    switch (fn) {
    case SC_F_BITMAP_COUNT:
    case SC_F_BITMAP_AND_AGG:
    case SC_F_BITMAP_OR_AGG: return t->id == SC_T_VOID;
    case SC_F_COUNT_MIN_SKETCH: return sc_type_is_string(t) && !sc_collation_is_binary(t->collation);
    default: return false;
    }
}

static struct sc_error *want(struct sc_call *c, uint32_t i, const struct sc_sig_arg *arg) {
    struct sc_an *an = c->f->an;
    const struct sc_type *from = c->args[i].e->type, *to = NULL;
    struct sc_str types = is_excluded(c->fn, from) ? SC_STR("") : arg->types;
    if (sc_sig_takes(types, from)) return NULL;
    char letter, element;
    while (!to && (!arg->exact || (from->id == SC_T_VOID && arg->types.p[0] != '[')) && sc_sig_next(&types, &letter, &element)) to = cast_to(&an->types, from, letter, element);
    if (an->types.no_memory) return sc_error_no_memory();
    if (to) return sc_an_cast(c->f, &c->args[i], to);
    return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(i)}, {"requiredType", types_text(an, arg->types)},
                              {"inputSql", sc_an_sql(an, c->args[i].label)}, {"inputType", sc_an_type(an, from)}), c->ast->at);
}

static struct sc_error *not_constant(struct sc_call *c, uint32_t i) {
    struct sc_an *an = c->f->an;
    const char *name = SC_F("`%s`", sc_fn_info(c->fn)->name);
    if (c->fn == SC_F_HLL_SKETCH_AGG) return sc_error_at(SC_ERR(HLL_LG_CONSTANT, {"function", name}), c->ast->at);
    if (c->fn == SC_F_THETA_SKETCH_AGG || c->fn == SC_F_THETA_UNION_AGG) return sc_error_at(SC_ERR(THETA_LG_CONSTANT, {"function", name}), c->ast->at);
    return sc_error_at(SC_ERR(NON_FOLDABLE_INPUT, {"sqlExpr", sc_an_sql(an, c->label)}, {"inputName", sc_an_ordinal(i)}, {"inputType", sc_an_type(an, c->args[i].e->type)},
                              {"inputExpr", sc_an_sql(an, c->args[i].label)}), c->ast->at);
}

struct sc_error *sc_an_seed(struct sc_call *c, struct sc_typed *ret) {
    struct sc_an *an = c->f->an;
    struct sc_value v = {.i = (int64_t)(sc_mix64(an->env->seed + an->n_seeds++) >> 1)}; /* far apart: each partition adds its number */
    struct sc_expr *seed = sc_expr_literal(an->a, sc_type_of(SC_T_LONG), v);
    SC_TRY_ALLOC(seed);
    if (an->n_open_views) seed->fn = SC_F_RAND; /* marks it: a cached view matches whatever it is */
    *ret = (struct sc_typed){.e = seed, .label = c->label};
    return NULL;
}

static struct sc_error *setting(struct sc_call *c, struct sc_str name, struct sc_typed *ret) {
    struct sc_an *an = c->f->an;
    const char *key = sc_arena_strndup(an->a, name.p, name.n), *value = key && an->env->conf ? sc_conf_get(an->env->conf, key) : NULL;
    *ret = (struct sc_typed){.e = sc_expr_literal(an->a, of_string(), (struct sc_value){.s = sc_str_c(value ? value : "")}), .label = c->label};
    SC_TRY_ALLOC(ret->e);
    return NULL;
}

/* Settings that change the answer travel with the call: whoever runs it knows no session. */
static struct sc_error *add_settings(struct sc_call *c, const char *sig) {
    struct sc_sig_arg arg;
    while (sc_sig_arg(sig, c->n, &arg) && arg.is_setting) {
        struct sc_an *an = c->f->an;
        struct sc_typed *args = SC_NEW_N(an->a, struct sc_typed, c->n + 1);
        SC_TRY_ALLOC(args);
        if (c->n) memcpy(args, c->args, c->n * sizeof *args);
        if (sc_str_eqc(arg.value, "seed"))
            SC_TRY(sc_an_seed(c, &args[c->n]));
        else
            SC_TRY(setting(c, arg.value, &args[c->n]));
        c->args = args;
        c->n++;
    }
    return NULL;
}

/* What tuple sketches are told besides their values: a size and a mode, checked while they are constant. */
static struct sc_error *check_tuple(struct sc_call *c, uint32_t i, const struct sc_sig_arg *arg) {
    struct sc_an *an = c->f->an;
    bool size = sc_str_eqc(arg->value, "12"), mode = sc_str_eqc(arg->value, "sum");
    enum sc_tuple_mode unused;
    if (!arg->has_default || (!size && !mode) || !sc_an_is_constant(c->args[i].e)) return NULL;
    SC_TRY(sc_an_fold(an, c->args[i].e, &c->args[i].e));
    const struct sc_value *v = c->args[i].e->value;
    if (v->null) return sc_error_at(SC_ERR(UNEXPECTED_NULL, {"sqlExpr", sc_an_sql(an, c->label)}, {"exprName", size ? "lgNomEntries" : "mode"}), c->ast->at);
    if (size ? v->i >= 4 && v->i <= 26 : sc_tuple_mode(v->s, &unused)) return NULL;
    return sc_error_at(SC_ERR(TYPE_CHECK_HINT, {"sqlExpr", sc_an_sql(an, c->label)},
                              {"msg", size ? "lgNomEntries must be from 4 to 26" : "mode must be sum, min, max or alwaysone"}, {"hint", ""}), c->ast->at);
}

/* A share like 0.5 is a decimal: it must not hide which signature the first argument fits. */
static struct sc_error *share_as_double(struct sc_call *c) {
    const struct sc_type *t = c->args[1].e->type, *d = sc_type_of(SC_T_DOUBLE);
    if (t->id == SC_T_ARRAY && sc_type_is_numeric(t->fields[0].type)) SC_TRY_ALLOC(d = sc_co_array(&c->f->an->types, d, t->fields[0].nullable));
    else if (!sc_type_is_numeric(t)) return NULL;
    return sc_an_cast(c->f, &c->args[1], d);
}

/* regr_avgx and regr_avgy are the avg of one argument where the other is not null. */
static struct sc_error *average_of_pairs(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    const uint32_t own = c->fn == SC_F_REGR_AVGX;
    struct sc_typed is_paired;
    for (uint32_t i = 0; i < 2; i++) SC_TRY(sc_an_want(c, i, SC_WANT_NUMERIC, NULL));
    SC_TRY(sc_an_apply(c, SC_F_IS_NOT_NULL, &c->args[!own], 1, &is_paired));
    const struct sc_expr *args[] = {is_paired.e, c->args[own].e};
    struct sc_expr *paired = sc_expr_case(an->a, args[1]->type, args, 2);
    SC_TRY_ALLOC(c->args[0].e = paired);
    paired->name = sc_str_c(sc_fn_info(c->fn)->name); /* for streaming/stateful/regression.c */
    c->fn = SC_F_AVG;
    c->n = 1;
    return sc_an_typing(c);
}

/* DISTINCT is of pairs. */
static bool is_average_of_pairs(const struct sc_call *c) {
    if ((c->fn != SC_F_REGR_AVGX && c->fn != SC_F_REGR_AVGY) || c->ast->distinct) return false;
    for (uint32_t i = 0; i < 2; i++)
        if (!sc_co_implicit(&c->f->an->types, c->args[i].e->type, SC_WANT_NUMERIC, NULL)) return false;
    return true;
}

struct sc_error *sc_an_by_signature(struct sc_call *c) {
    const char *sig;
    if (is_average_of_pairs(c)) return average_of_pairs(c);
    if (c->fn == SC_F_PERCENTILE && c->n > 1) SC_TRY(share_as_double(c));
    if (c->fn == SC_F_TIME_BUCKET && c->n == 3 && c->args[1].e->type->id == SC_T_VOID && c->args[2].e->type->id == SC_T_TIMESTAMP_NTZ)
        SC_TRY(sc_an_cast(c->f, &c->args[1], c->args[2].e->type));
    if (c->fn == SC_F_OVERLAY && (c->args[0].e->type->id == SC_T_BINARY) != (c->args[1].e->type->id == SC_T_BINARY))
        return sc_an_diff_types(c->f, (struct sc_typed *[]){&c->args[0], &c->args[1]}, 2, "overlay", c->label, c->ast->at);
    SC_TRY(signature(c, &sig));
    struct sc_sig_arg arg;
    if (!sc_sig_counts(sig, c->n)) {
        struct sc_str name = sc_str_c(sc_fn_info(c->fn)->name);
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", sc_an_quote(c->f->an, &name, 1)}, {"expectedNum", "a different number"}, {"actualNum", SC_F("%u", c->n)}), c->ast->at);
    }
    SC_TRY(add_settings(c, sig));
    for (uint32_t i = 0; i < c->n && sc_sig_arg(sig, i, &arg); i++) {
        SC_TRY(want(c, i, &arg));
        if (sc_str_starts(sc_str_c(sc_fn_info(c->fn)->name), SC_STR("tuple_"))) SC_TRY(check_tuple(c, i, &arg));
        if (!arg.constant) continue;
        if (!sc_an_is_constant(c->args[i].e)) return not_constant(c, i);
        SC_TRY(sc_an_fold(c->f->an, c->args[i].e, &c->args[i].e));
    }
    if (c->fn == SC_F_PERCENTILE || c->fn == SC_F_APPROX_PERCENTILE) SC_TRY(sc_an_check_shares(c));
    const struct sc_expr **args;
    SC_TRY(arguments(c, &args));
    const struct sc_type *t = sc_sig_result(c->f->an->a, sig, args, c->n);
    SC_TRY_ALLOC(t);
    if (c->fn == SC_F_TIME_BUCKET && c->n == 2) /* the origin that counts shows */
        SC_TRY_ALLOC(c->label = sc_label_of(c->f->an->a, "time_bucket(@, @, $ '1970-01-01 00:00:00')", c->args[0].label, c->args[1].label,
                                             t->id == SC_T_TIMESTAMP ? "TIMESTAMP" : "TIMESTAMP_NTZ"));
    SC_TRY(c->fn == SC_F_PERCENTILE ? sc_an_counted_percentile(c, t) : sc_an_build(c, t));
    return c->fn == SC_F_HASH || c->fn == SC_F_XXHASH64 ? sc_error_at(sc_sig_check_hashable(c->f->an->a, c->e), c->ast->at) : NULL;
}
