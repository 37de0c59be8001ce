/* DataFrame.observe. The rows pass through unchanged; the metrics are an aggregation of the same input, which the
 * service runs after each action. Both read the rows that the action holds (cache/action.h). */
#include "roles/driver/compiler/logical.h"
#include "step.h"

struct check {
    const struct sc_expr *offender;
    enum sc_error_class condition;
};

static bool is_allowed(const struct sc_expr *e, void *arg) {
    struct check *c = arg;
    if (e->kind == SC_X_WINDOW)
        *c = (struct check){e, SC_E_METRICS_WINDOW};
    else if (e->kind == SC_X_AGG && e->distinct)
        *c = (struct check){e, SC_E_METRICS_DISTINCT};
    return !c->offender;
}

static struct sc_error *check_expr(const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    *ret = e;
    if (e)
        sc_expr_walk(e, is_allowed, arg);
    return NULL;
}

/* Spark computes the metrics while the rows pass, which rules these out. The plan is the metrics' own down to their
 * aggregation. */
static struct sc_error *check_metrics(struct sc_df_planner *p, const struct sc_logical *n) {
    struct check c = {0};
    for (; n->n_children == 1; n = n->children[0]) {
        struct sc_logical copy = *n;
        SC_TRY(sc_logical_map_exprs(&p->scratch, &copy, check_expr, &c));
        if (c.offender || n->op == SC_L_AGGREGATE)
            break;
    }
    if (!c.offender)
        return NULL;
    const char *sql = sc_expr_sql(&p->scratch, c.offender);
    SC_TRY_ALLOC(sql);
    return sc_error_new(c.condition, &(struct sc_param){"expr", SC_F("\"%s\"", sql)}, 1);
}

struct sc_error *sc_plan_collect_metrics(struct sc_df_planner *p, const Connect__CollectMetrics *m,
                                         const struct sc_ast_rel **ret) {
    struct sc_str name = sc_str_c(m->name);
    struct sc_plan_input in, metrics;
    sc_tree_expr *items;
    if (!name.n || !m->n_metrics)
        return sc_plan_invalid("an observation lacks its name or its metrics");
    SC_TRY(sc_plan_input(p, m->input, &in));
    for (uint32_t i = 0; i < in.df->n_observations; i++)
        if (sc_str_eq(in.df->observations[i].name, name))
            return SC_ERR(METRICS_NAME_TWICE, {"metricName", m->name});
    SC_TRY(sc_plan_analyze(p, sc_tree_filter(p, in.rel, sc_tree_bool(p, true)), &in));
    SC_TRY(sc_plan_exprs(p, m->metrics, m->n_metrics, &items));
    SC_TRY(sc_plan_analyze(p, sc_tree_group(p, in.rel, NULL, 0, items, m->n_metrics), &metrics));
    SC_TRY(check_metrics(p, metrics.df->plan));
    *ret = in.rel;
    return sc_plan_observe(p, name, metrics.df);
}
