#include "reuse.h"

#include "private.h"
#include "recursion.h"
#include "roles/common/plan/explain.h"
#include "roles/driver/compiler/optimizer/reuse/reuse.h"

/* The statement holds the dataset. */
static struct sc_error *compute(struct sc_run *x, struct sc_shared_part *part, uint32_t number,
                                enum sc_read_mode mode) {
    const struct sc_relation *estimate;
    struct sc_dataset *d;
    struct sc_str cte = part->subplan->leaf.name;
    const char *name = sc_arena_printf(x->a, "subplan %" PRIu32 "%s" SC_STR_FMT "%s", number, cte.n ? " (" : "",
                                       SC_STR_ARG(cte), cte.n ? ")" : "");
    SC_TRY_ALLOC(name);
    SC_TRY(sc_part_estimate(part, &estimate));
    SC_TRY(sc_run_recursions(x, mode, &part->plan));
    SC_TRY(sc_dataset_new(x->s->env.runner->cache, sc_str_c(name), &estimate->schema, &d));
    d->lineage = SC_LINEAGE_SUBPLAN;
    d->retention.level = SC_RETAIN_SCRATCH;
    struct sc_error *e = sc_dataset_read(x, d, part->plan, mode, &part->rows);
    sc_shared_unref(d);
    return e;
}

static struct sc_error *compute_parts(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                      struct sc_parts *ret) {
    uint32_t number = 0;
    SC_TRY(sc_parts_prepare(x->a, plan, &x->env, ret));
    for (size_t i = 0; i < ret->all.n; i++) {
        struct sc_shared_part *part = ret->all.v[i];
        if (!part->plan)
            continue;
        SC_TRY(sc_cancel_check(x->r->cancel));
        SC_TRY(sc_parts_finish(ret, part));
        if (part->subplan)
            SC_TRY(compute(x, part, ++number, mode));
    }
    return NULL;
}

/* A shared subplan computes each reader's columns for the rows of all, so it may fail on a row where no reader would:
 * one divides by x where x <> 0, and the other reads every row. It also needs space that separate readers do not. */
static bool may_succeed_unshared(const struct sc_error *e) {
    return e->cls != SC_E_CANCELLED && e->cls != SC_E_DATASET_LOST;
}

struct sc_error *sc_reuse_optimize(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                   const struct sc_logical **ret, const struct sc_parts **ret_parts) {
    struct sc_parts *parts = SC_NEW(x->a, struct sc_parts);
    const struct sc_logical *shared = plan;
    SC_TRY_ALLOC(parts);
    if (ret_parts)
        *ret_parts = parts;
    if (!x->s->env.runner->cache)
        return sc_optimize(x->a, plan, &x->env, ret);
    bool has_references;
    SC_TRY(sc_share_repeats(x->a, plan, &x->env, x->r->cancel, &shared, &has_references));
    if (!has_references && shared == plan) {
        SC_TRY(sc_optimize(x->a, plan, &x->env, ret));
        return sc_run_recursions(x, mode, ret);
    }
    struct sc_error *e = compute_parts(x, shared, mode, parts);
    if (e && shared != plan && may_succeed_unshared(e)) {
        sc_error_free(e);
        e = compute_parts(x, plan, mode, parts);
    }
    SC_TRY(e);
    *ret = parts->all.v[parts->all.n - 1]->plan;
    return sc_run_recursions(x, mode, ret);
}

/* ---- EXPLAIN ---- */

static struct sc_error *explain_part(struct sc_run *x, const struct sc_shared_part *part, struct sc_buf *to) {
    struct sc_query query;
    SC_TRY(sc_dataset_plan_as_is(x, part->plan, &query));
    const char *text = sc_query_explain(x->a, &query);
    SC_TRY_ALLOC(text);
    sc_put_fmt(to, "\n== Shared " SC_STR_FMT ": %" PRIu32 " reader%s ==", SC_STR_ARG(part->rows->name), part->n_readers,
               part->n_readers == 1 ? "" : "s");
    sc_put_c(to, strchr(text, '\n')); /* without its own heading */
    return NULL;
}

struct sc_error *sc_reuse_explain(struct sc_run *x, const struct sc_parts *parts, const char **ret) {
    struct sc_buf text = {0};
    struct sc_error *e = NULL;
    for (size_t i = 0; i < parts->all.n && !e; i++)
        if (parts->all.v[i]->rows)
            e = explain_part(x, parts->all.v[i], &text);
    *ret = sc_buf_detach(&text, x->a).p;
    return e || *ret ? e : sc_error_no_memory();
}
