/* Which subplans a statement repeats, and which of these are worth computing once.
 *
 * Repeats are found by fingerprint in the analyzed plan, where the uses of a common table expression, a view or a
 * DataFrame are still equal. Each is tried in turn, the outermost first: the whole statement is optimized with it
 * shared, and it stays so if the estimated cost falls. */
#include <math.h>

#include "reuse.h"
#include "roles/driver/compiler/choices.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/optimizer/reuse/reuse.h"

#define EXAMINED_MAX 64u
#define TRIALS_MAX 16u
#define TRIAL_NODES_MAX 5000u            /* that all trials together may optimize */
#define TRIAL_COST_MIN (4 * SC_COST_JOB) /* half of less is not worth a job and the time of a trial */

struct repeat { /* equal subplans */
    const struct sc_logical *first;
    uint32_t count;
    bool is_costly;  /* it is more than a cheap scan with filters and projections */
    bool is_covered; /* it occurs only as a child of one larger repeat */
    bool is_shared;
    const struct sc_subplan *subplan; /* in the plan that is being built */
};

struct search {
    struct sc_rewriter rewriter;
    struct sc_arena mem; /* of the members below */
    const struct sc_compile_env *env;
    const struct sc_logical *plan;
    struct sc_map by_digest; /* children before their parents */
    struct sc_map by_node;
    uint32_t n_nodes;
    bool has_references;
    uint64_t seed; /* compiler/choices.h */
};

/* ---- finding repeats ---- */

static struct repeat *repeat_of(const struct search *s, const struct sc_logical *n) {
    return sc_map_get(&s->by_node, SC_ADDRESS_KEY(n));
}

/* Fingerprints leave out projections that change nothing. */
static struct repeat *child_repeat(const struct search *s, const struct sc_logical *n, uint32_t child) {
    for (n = n->children[child]; !repeat_of(s, n) && n->n_children;)
        n = n->children[0];
    return repeat_of(s, n);
}

static struct sc_error *find_costly(const struct sc_expr *e, void *is_costly, const struct sc_expr **ret) {
    *(bool *)is_costly |= sc_opt_calls_python(e) || sc_opt_has_subquery(e);
    *ret = e;
    return NULL;
}

static struct sc_error *set_costly(struct search *s, struct repeat *r) {
    struct sc_logical n = *r->first;
    bool is_streaming =
        n.op == SC_L_FILTER || n.op == SC_L_PROJECT || n.op == SC_L_UNION || sc_logical_is(&n, SC_L_ANNOTATES);
    r->is_costly = n.op == SC_L_RELATION ? !sc_opt_is_cheap_scan(n.relation.rel) : n.n_children && !is_streaming;
    for (uint32_t i = 0; i < n.n_children && !r->is_costly; i++) {
        const struct repeat *child = child_repeat(s, &n, i);
        r->is_costly = child && child->is_costly;
    }
    return r->is_costly ? NULL : sc_logical_map_exprs(&s->mem, &n, find_costly, &r->is_costly);
}

static struct sc_error *note_subplan(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg) {
    struct search *s = arg;
    const struct sc_str key = {(const char *)&f->plan, sizeof f->plan};
    struct repeat *r = sc_map_get(&s->by_digest, key);
    s->n_nodes++;
    s->has_references |= sc_subplan_of(n) != NULL;
    if (!r) {
        SC_TRY_ALLOC(r = SC_NEW(&s->mem, struct repeat));
        r->first = n;
        SC_TRY(set_costly(s, r));
        if (!sc_map_put(&s->mem, &s->by_digest, key, r))
            return sc_error_no_memory();
    }
    r->count++;
    return sc_map_put(&s->mem, &s->by_node, SC_ADDRESS_KEY(n), r) ? NULL : sc_error_no_memory();
}

/* A join must find its hint, so it is what lies below a hint that can be shared. */
static bool shows_hint(const struct sc_logical *n) {
    while (n->op == SC_L_PROJECT || n->op == SC_L_FILTER || n->op == SC_L_BARRIER)
        n = n->children[0];
    return n->op == SC_L_HINT;
}

static bool reads_iteration(const struct sc_logical *n) {
    bool reads = n->op == SC_L_ROUND;
    for (uint32_t i = 0; n->op != SC_L_RECURSE && i < n->n_children && !reads; i++)
        reads = reads_iteration(n->children[i]);
    return reads;
}

/* Parents must come first. */
static bool is_candidate(const struct search *s, const struct repeat *r) {
    if (r->count < 2 || !r->is_costly || shows_hint(r->first))
        return false;
    for (uint32_t i = 0; i < r->first->n_children; i++) {
        struct repeat *child = child_repeat(s, r->first, i);
        if (child && child->count == r->count)
            child->is_covered = true;
    }
    return !r->is_covered && !reads_iteration(r->first);
}

/* Is it uncorrelated, and may it cost enough to be worth a trial? The size of a reference is not known yet. */
static struct sc_error *examine(const struct search *s, struct sc_arena *a, const struct repeat *r, bool *ret) {
    struct sc_ids outer = {0};
    struct sc_opt o;
    SC_TRY(sc_opt_init(&o, a, s->env, r->first));
    SC_TRY(sc_opt_plan_outer(&o, r->first, &outer));
    const double cost = sc_cost_of_plan(&o, r->first);
    *ret = sc_ids_empty(&outer) && (s->seed || o.has_references || cost * (r->count - 1) > SC_COST_JOB);
    return sc_opt_take_error(&o);
}

/* ---- trying them ---- */

static struct sc_error *refer(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct repeat *r = repeat_of(SC_CONTAINER_OF(w, struct search, rewriter), n);
    const struct sc_logical *body;
    if (!r || !r->is_shared)
        return NULL;
    if (!r->subplan) {
        SC_TRY(sc_rewrite_below(w, n, &body));
        SC_TRY_ALLOC(r->subplan = sc_subplan_new(w->a, SC_STR(""), body));
    }
    SC_TRY_ALLOC(*ret = sc_subplan_reference(w->a, r->subplan, n->out));
    return NULL;
}

static struct sc_error *build(struct search *s, struct sc_arena *a, const struct sc_logical **ret) {
    for (uint32_t i = 0; i < s->by_digest.n; i++)
        ((struct repeat *)s->by_digest.entries[i].value)->subplan = NULL;
    s->rewriter = (struct sc_rewriter){.a = a, .replace = refer, .enters_subplans = true};
    return sc_rewrite(&s->rewriter, s->plan, ret);
}

static struct sc_error *add_cost(struct sc_parts *parts, struct sc_shared_part *part, double *total) {
    SC_TRY(sc_parts_finish(parts, part));
    *total += (part->subplan ? sc_cost_of_sharing : sc_cost_of_plan)(&part->opt, part->plan);
    return part->subplan ? sc_part_estimate(part, &part->rows) : sc_opt_take_error(&part->opt);
}

static struct sc_error *estimate_in(struct search *s, struct sc_arena *a, double *ret) {
    const struct sc_logical *plan;
    struct sc_parts parts;
    *ret = 0;
    SC_TRY(build(s, a, &plan));
    SC_TRY(sc_parts_prepare(a, plan, s->env, &parts));
    for (size_t i = 0; i < parts.all.n; i++)
        if (parts.all.v[i]->plan)
            SC_TRY(add_cost(&parts, parts.all.v[i], ret));
    return NULL;
}

/* The cost of the statement with the repeats that are shared now. A plan that cannot be optimized is never chosen:
 * if the error is not due to sharing, the statement meets it again. */
static double estimate(struct search *s) {
    struct sc_arena a = {0};
    double cost;
    struct sc_error *e = estimate_in(s, &a, &cost);
    sc_arena_free(&a);
    sc_error_free(e);
    return e ? INFINITY : cost;
}

static struct sc_error *choose(struct search *s, const struct sc_cancel *cancel, bool *ret_any) {
    uint32_t n_trials = SC_MIN(TRIALS_MAX, 1 + TRIAL_NODES_MAX / SC_MAX(s->n_nodes, 1u));
    uint32_t n_examined = 0;
    double best = -1;
    for (uint32_t i = s->by_digest.n; n_trials && n_examined < EXAMINED_MAX && i-- > 0;) {
        struct repeat *r = s->by_digest.entries[i].value;
        struct sc_arena scratch = {0};
        bool tries = false;
        if (!is_candidate(s, r))
            continue;
        n_examined++;
        struct sc_error *e = examine(s, &scratch, r, &tries);
        sc_arena_free(&scratch);
        SC_TRY(e);
        if (!tries)
            continue;
        SC_TRY(sc_cancel_check(cancel));
        if (best < 0)
            best = estimate(s);
        if (best < TRIAL_COST_MIN && !s->seed)
            break;
        n_trials--;
        r->is_shared = true;
        double cost = estimate(s);
        r->is_shared = isfinite(cost) && sc_choose(s->seed, SC_CHOICE_REUSE_SUBPLAN, i, sc_cost_is_gain(best, cost));
        best = r->is_shared ? cost : best;
        *ret_any |= r->is_shared;
    }
    return NULL;
}

struct sc_error *sc_share_repeats(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env,
                                  const struct sc_cancel *cancel, const struct sc_logical **ret,
                                  bool *ret_had_references) {
    struct sc_compile_env quiet = *env;
    struct search s = {.env = &quiet, .plan = plan, .seed = sc_choices_seed(env->conf, plan)};
    bool is_any_shared = false;
    quiet.warner = NULL;
    quiet.fired = NULL;
    *ret = plan;
    struct sc_error *e = sc_fingerprint_exact(plan, note_subplan, &s);
    *ret_had_references = s.has_references;
    if (!e && !sc_excludes(env->conf, SC_OPTIMIZE_REUSE_SUBPLANS))
        e = choose(&s, cancel, &is_any_shared);
    if (!e && is_any_shared)
        e = build(&s, a, ret);
    sc_arena_free(&s.mem);
    return e;
}
