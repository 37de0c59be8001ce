/* The DataFrame that a column like df.a was taken from. In classic PySpark such a column also works in other
 * DataFrames that have it from the same source, so the analyzer may need the lineage of one that is not an input. */
#include "roles/driver/compiler/analyzer/analyzer.h"
#include "step.h"

/* Keeps a DataFrame alive without making it an input, whose tables would count as read. */
struct owner {
    struct sc_shared shared;
    struct sc_dataframe *df;
};

static void release(struct sc_shared *s) {
    sc_shared_unref(((struct owner *)s)->df);
}

static struct sc_error *keep_alive(struct sc_df_planner *p, struct sc_dataframe *df) {
    const struct sc_hold *hold = &p->step->df->hold;
    for (uint32_t i = 0; i < hold->n; i++) {
        const struct sc_shared *s = hold->v[i];
        if (s == &df->shared || (s->release == release && ((const struct owner *)s)->df == df))
            return NULL;
    }
    struct owner *o = sc_shared_new(sizeof *o, release);
    SC_TRY_ALLOC(o);
    o->df = sc_shared_ref(df);
    return sc_plan_hold(p, o);
}

struct sc_error *sc_plan_column_owner(struct sc_df_planner *p, int64_t plan_id, struct sc_ast_expr *column) {
    char id[sizeof SC_PLAN_KEPT_PREFIX + 20];
    (void)snprintf(id, sizeof id, SC_PLAN_KEPT_PREFIX "%" PRId64, plan_id);
    struct sc_dataframe *df;
    SC_TRY(sc_plan_id(plan_id, &column->plan_id));
    SC_TRY(sc_plan_find_kept(p, sc_str_c(id), &df));
    if (!df || p->correlated) /* in a subquery, it may mean the outer query's column */
        return NULL;
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    SC_TRY_ALLOC(more);
    more->owner = &df->resolved->lineage;
    column->more = more;
    return p->step ? keep_alive(p, df) : NULL;
}
