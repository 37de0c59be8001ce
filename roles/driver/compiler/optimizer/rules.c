/* Runs the rules of rules.def, and records which of them fire. */
#include "make.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/explain.h"
#include "roles/driver/compiler/subplan.h"
#include "validate.h"

enum { SC_L_ANY = -1, SC_L_ROOT = -2 }; /* every node; the top one alone */

static const struct rule {
    const char *name;
    enum sc_rule_phase phase;
    enum { OPTIONAL, REQUIRED } need;
    int op;
    sc_opt_rule rewrite;
} rules[] = {
#define SC_RULE(name, phase, need, op, fn, doc) {name, SC_RULES_##phase, need, SC_L_##op, fn},
#include "rules.def"
};

_Static_assert(SC_COUNTOF(rules) <= 64, "sc_compile_env.fired has a bit for each rule");

bool sc_opt_is_excluded(const struct sc_compile_env *env, const char *name) {
    return sc_excludes_name(env->conf, name);
}

const char *sc_opt_fired_rules(struct sc_arena *a, uint64_t fired) {
    const char *text = "";
    for (size_t i = 0; text && i < SC_COUNTOF(rules); i++)
        if (fired >> i & 1)
            text = sc_arena_printf(a, "%s%s%s", text, *text ? ", " : "", rules[i].name);
    return text;
}

/* ---- starting ---- */

struct survey {
    struct sc_opt *o;
    uint32_t depth;
};

static struct sc_error *survey(struct sc_opt *o, const struct sc_logical *n, uint32_t depth);

static bool survey_subquery(const struct sc_expr *e, void *arg) {
    struct survey *s = arg;
    for (uint32_t i = 0; e->kind == SC_X_SUBQUERY && i < e->sub->n_left; i++)
        sc_expr_walk(e->sub->left[i], survey_subquery, s);
    return e->kind != SC_X_SUBQUERY || sc_opt_note(s->o, survey(s->o, e->sub->plan, s->depth + 1));
}

static struct sc_error *survey_expr(const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    sc_expr_walk(*ret = e, survey_subquery, arg);
    return sc_opt_take_error(((struct survey *)arg)->o);
}

/* Finds the highest id, and refuses plans that the rules could not walk. */
static struct sc_error *survey(struct sc_opt *o, const struct sc_logical *n, uint32_t depth) {
    if (depth > SC_OPT_DEPTH_MAX)
        return SC_ERR(PARSE_DEPTH, {"limit", SC_F("%u", SC_OPT_DEPTH_MAX)});
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (n->out[i].id >= SC_OPT_IDS_MAX)
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("a query with more than %u columns", SC_OPT_IDS_MAX)});
        o->next_id = SC_MAX(o->next_id, n->out[i].id + 1);
    }
    o->has_references |= sc_subplan_of(n) != NULL;
    o->has_watermark |= n->op == SC_L_WATERMARK;
    o->has_window |= n->op == SC_L_WINDOW;
    struct sc_logical copy = *n;
    SC_TRY(sc_logical_map_exprs(o->a, &copy, survey_expr, &(struct survey){o, depth}));
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(survey(o, n->children[i], depth + 1));
    return NULL;
}

struct sc_error *sc_opt_init(struct sc_opt *o, struct sc_arena *a, const struct sc_compile_env *env,
                             const struct sc_logical *plan) {
    *o = (struct sc_opt){.a = a, .env = env, .next_id = 1};
    return survey(o, plan, 0);
}

/* ---- running ---- */

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *rule, const struct sc_logical **ret) {
    const struct rule *r = *(const struct rule **)rule;
    *ret = r->op < 0 || r->op == n->op ? r->rewrite(o, n) : n;
    return sc_opt_take_error(o);
}

/* A rule that has not fired leaves no trace, so excluding it changes nothing. */
static struct sc_error *run(struct sc_opt *o, const struct rule *r, const struct sc_logical **plan) {
    const struct sc_opt before = *o;
    const struct sc_logical *rewritten;
    SC_TRY(r->op == SC_L_ROOT ? visit(o, *plan, &r, &rewritten) : sc_opt_map_plan(o, *plan, visit, &r, &rewritten));
    if (rewritten == *plan) {
        o->next_id = before.next_id;
        o->n_copied = before.n_copied;
        return NULL;
    }
    if (SC_CHECKED)
        SC_TRY(sc_opt_validate(o, r->name, *plan, rewritten));
    if (o->env->fired && !sc_opt_same_plan(o, *plan, rewritten))
        *o->env->fired |= (uint64_t)1 << (r - rules);
    *plan = rewritten;
    return sc_opt_take_error(o);
}

struct sc_error *sc_opt_run_rules(struct sc_opt *o, enum sc_rule_phase phase, const struct sc_logical **plan) {
    if (phase == SC_RULES_COST && o->env->estimate)
        SC_TRY(o->env->estimate(o->env->estimate_arg, o, plan));
    for (const struct rule *r = rules; r < rules + SC_COUNTOF(rules); r++)
        if (r->phase == phase && (r->need == REQUIRED || !sc_opt_is_excluded(o->env, r->name)))
            SC_TRY(run(o, r, plan));
    return NULL;
}

/* The query's own names for its columns: rules heed ids alone. */
struct sc_error *sc_opt_name_output(struct sc_opt *o, const struct sc_logical *like, const struct sc_logical **plan) {
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = **plan;
    SC_TRY_ALLOC(x->out = SC_NEW_N(o->a, struct sc_attr, x->n_out));
    for (uint32_t i = 0; i < x->n_out; i++) {
        x->out[i] = (*plan)->out[i];
        x->out[i].name = like->out[i].name;
    }
    *plan = x;
    return NULL;
}

struct sc_error *sc_optimize(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env,
                             const struct sc_logical **ret) {
    struct sc_opt o;
    *ret = plan;
    SC_TRY(sc_opt_init(&o, a, env, plan));
    if (o.has_references)
        SC_TRY(sc_opt_expand_subplans(&o, ret));
    SC_TRY(sc_opt_run_rules(&o, SC_RULES_REWRITE, ret));
    SC_TRY(sc_opt_run_rules(&o, SC_RULES_COST, ret));
    return sc_opt_name_output(&o, plan, ret);
}
