/* Arguments by name: put where their parameters stand. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

static const struct parameters {
    enum sc_fn fn;
    uint8_t required;
    const char *names;
} known[] = {
#define SC_PARAMETERS(fn, required, names) {SC_F_##fn, required, names},
#include "parameters.def"
#undef SC_PARAMETERS
};

static const struct parameters *parameters_of(enum sc_fn fn) {
    for (size_t i = 0; i < SC_COUNTOF(known); i++)
        if (known[i].fn == fn) return &known[i];
    return NULL;
}

/* Parameter i; an empty string behind the last one. */
static struct sc_str name_at(const struct parameters *p, uint32_t i) {
    const char *s = p->names;
    for (; i && *s; i--) {
        s += strcspn(s, " ");
        s += *s == ' ';
    }
    return (struct sc_str){s, strcspn(s, " ")};
}

static struct sc_error *missing(struct sc_call *c, const struct parameters *p, uint32_t i) {
    struct sc_str name = name_at(p, i);
    return sc_error_at(SC_ERR(PARAMETER_MISSING, {"routineName", SC_F("`%s`", sc_fn_info(c->fn)->name)}, {"parameterName", sc_an_quote(c->f->an, &name, 1)},
                              {"index", SC_F("%u", i)}), c->ast->at);
}

struct sc_error *sc_an_check_parameters(struct sc_call *c) {
    const struct parameters *p = parameters_of(c->fn);
    return p && c->n < p->required ? missing(c, p, c->n) : NULL;
}

static struct sc_error *place_of(struct sc_call *c, const struct parameters *p, struct sc_str name, uint32_t *ret) {
    struct sc_str at;
    for (*ret = 0; (at = name_at(p, *ret)).n; ++*ret)
        if (sc_str_ieq(at, name)) return NULL;
    return sc_error_at(SC_ERR(UNKNOWN_PARAMETER, {"routineName", SC_F("`%s`", sc_fn_info(c->fn)->name)}, {"argumentName", sc_an_quote(c->f->an, &name, 1)},
                              {"proposal", ""}), c->ast->at);
}

struct sc_error *sc_an_has_names(const struct sc_call *c) {
    const struct sc_conf *conf = c->f->an->env->conf;
    const char *on = conf ? sc_conf_get(conf, "spark.sql.allowNamedFunctionArguments") : NULL;
    if (on && sc_str_ieqc(sc_str_c(on), "false"))
        return sc_error_at(SC_ERR(NAMED_ARGUMENTS_OFF, {"functionName", SC_F("`%s`", sc_fn_info(c->fn)->name)}, {"argument", "an argument"}), c->ast->at);
    return parameters_of(c->fn) ? NULL : sc_error_at(SC_ERR(NO_NAMED_PARAMETERS, {"functionName", SC_F("`%s`", sc_fn_info(c->fn)->name)}), c->ast->at);
}

struct sc_error *sc_an_place_named(struct sc_call *c, const struct sc_str *names, uint32_t first) {
    struct sc_an *an = c->f->an;
    const struct parameters *p = parameters_of(c->fn);
    const char *routine = SC_F("`%s`", sc_fn_info(c->fn)->name);
    uint32_t n = 0, last = first, k;
    while (name_at(p, n).n) n++;
    struct sc_typed *args = SC_NEW_N(an->a, struct sc_typed, (size_t)n + first);
    SC_TRY_ALLOC(args);
    if (first) memcpy(args, c->args, first * sizeof *args);
    for (uint32_t i = first; i < c->n; i++) {
        const struct sc_str *name = &names[i - first];
        SC_TRY(place_of(c, p, *name, &k));
        const struct sc_param at[] = {{"routineName", routine}, {"parameterName", sc_an_quote(an, name, 1)}};
        if (args[k].e) return sc_error_at(sc_error_new(k < first ? SC_E_PARAMETER_BOTH_WAYS : SC_E_PARAMETER_TWICE, at, 2), c->ast->at);
        args[k] = c->args[i];
        last = SC_MAX(last, k + 1);
    }
    for (k = 0; k < last; k++) {
        if (args[k].e) continue;
        if (k < p->required) return missing(c, p, k);
        SC_TRY(sc_an_default(c, k, &args[k]));
    }
    c->args = args;
    c->n = last;
    return NULL;
}
