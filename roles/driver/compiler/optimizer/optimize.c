#include "optimizer.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/subplan.h"

static const struct {
    const char *name;
    sc_opt_rule fn;
    bool required;
} rules[] = {
#define SC_RULE(name, fn, required, doc) {name, fn, required},
#include "rules.def"
#undef SC_RULE
};

bool sc_opt_is_excluded(const struct sc_compile_env *env, const char *name) { return sc_excludes_name(env->conf, name); }

/* Finds the highest id, and refuses plans that the rules could not walk. */
struct survey {
    struct sc_opt *o;
    uint32_t depth;
    struct sc_error *err;
};

static struct sc_error *survey(struct sc_opt *o, const struct sc_logical *n, uint32_t depth);

static bool survey_subquery(const struct sc_expr *e, void *ctx) {
    struct survey *s = ctx;
    if (e->kind != SC_X_SUBQUERY) return true;
    s->err = survey(s->o, e->sub->plan, s->depth + 1);
    for (uint32_t i = 0; i < e->sub->n_left && !s->err; i++) sc_expr_walk(e->sub->left[i], survey_subquery, s);
    return !s->err;
}

static struct sc_error *survey_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct survey s = {o, *(uint32_t *)ctx, NULL};
    *ret = e;
    sc_expr_walk(e, survey_subquery, &s);
    return s.err;
}

static struct sc_error *survey(struct sc_opt *o, const struct sc_logical *n, uint32_t depth) {
    const struct sc_logical *same;
    if (depth > SC_OPT_DEPTH_MAX) return SC_ERR(PARSE_DEPTH, {"limit", SC_F("%u", SC_OPT_DEPTH_MAX)});
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (n->out[i].id >= SC_OPT_IDS_MAX) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("a query with more than %u columns", SC_OPT_IDS_MAX)});
        o->next_id = SC_MAX(o->next_id, n->out[i].id + 1);
    }
    o->has_references |= sc_subplan_of(n) != NULL;
    o->has_watermark |= n->op == SC_L_WATERMARK;
    SC_TRY(sc_opt_map_exprs(o, n, survey_expr, &depth, &same));
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(survey(o, n->children[i], depth + 1));
    return NULL;
}

struct sc_error *sc_opt_init(struct sc_opt *o, struct sc_arena *a, const struct sc_compile_env *env, const struct sc_logical *plan) {
    *o = (struct sc_opt){.a = a, .env = env, .next_id = 1};
    return survey(o, plan, 0);
}

/* The query's own names for its columns: rules heed ids alone. */
struct sc_error *sc_opt_name_output(struct sc_opt *o, const struct sc_logical *like, const struct sc_logical **plan) {
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = **plan;
    SC_TRY_ALLOC(x->out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(x->n_out, 1u)));
    for (uint32_t i = 0; i < x->n_out; i++) {
        x->out[i] = (*plan)->out[i];
        x->out[i].name = like->out[i].name;
    }
    *plan = x;
    return NULL;
}

struct sc_error *sc_opt_run_rules(struct sc_opt *o, enum sc_rule_phase phase, const struct sc_logical **plan) {
    enum sc_rule_phase at = SC_RULES_REWRITE;
    if (phase == SC_RULES_COST && o->env->estimate)
        SC_TRY(o->env->estimate(o->env->estimate_arg, o, plan));
    for (size_t i = 0; i < SC_COUNTOF(rules); i++) {
        if (rules[i].fn == sc_opt_reorder_joins)
            at = SC_RULES_COST;
        if (at == phase && (rules[i].required || !sc_opt_is_excluded(o->env, rules[i].name)))
            SC_TRY(rules[i].fn(o, *plan, plan));
    }
    return NULL;
}

struct sc_error *sc_optimize(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env, const struct sc_logical **ret) {
    struct sc_opt o;
    const struct sc_logical *in = plan;
    SC_TRY(sc_opt_init(&o, a, env, plan));
    if (o.has_references)
        SC_TRY(sc_opt_expand_subplans(&o, &plan));
    SC_TRY(sc_opt_run_rules(&o, SC_RULES_REWRITE, &plan));
    SC_TRY(sc_opt_run_rules(&o, SC_RULES_COST, &plan));
    *ret = plan;
    return sc_opt_name_output(&o, in, ret);
}
