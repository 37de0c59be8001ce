/* The measures of a confusion matrix, of which only the diagonal and the margins are collected. */
#include "shared.h"

static const char margins_sql[] =
    "SELECT class, sum(IF(is_label, w, 0D)), sum(IF(is_label AND is_hit, w, 0D)), sum(IF(is_label OR is_hit, 0D, w)) "
    "FROM (SELECT IF(is_label, label, prediction) AS class, is_label, label = prediction AS is_hit, w "
    "      FROM (SELECT label, prediction, sum(weight) AS w FROM t0 GROUP BY label, prediction) "
    "      LATERAL VIEW explode(array(true, false)) AS is_label) "
    "GROUP BY class HAVING any(is_label) ORDER BY class LIMIT :a";

struct sc_error *sc_metrics_confusion(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_arena *a,
                                      struct sc_metrics_confusion *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_plan_rows found;
    SC_TRY(sc_plan_collect(
        p, sc_job_query(p, margins_sql, &rows, 1, SC_TREE_ARGS(sc_tree_int(p, SC_ML_CLASSES_MAX + 1))), &found));
    if (found.n > SC_ML_CLASSES_MAX)
        return sc_ml_data_error(c, "there are more than %u distinct labels", SC_ML_CLASSES_MAX);
    struct sc_metrics_confusion m = {found.n, SC_NEW_N(a, struct sc_metrics_class, found.n), 0};
    SC_TRY_ALLOC(m.classes);
    for (size_t i = 0; i < m.n; i++) {
        const struct sc_value *v = found.v[i];
        m.classes[i] = (struct sc_metrics_class){v[0].f, v[1].f, v[2].f, v[3].f};
        m.total += v[1].f;
    }
    if (m.total == 0)
        return sc_metrics_no_rows(c);
    *ret = m;
    return NULL;
}

double sc_metrics_of_class(const struct sc_metrics_confusion *m, size_t i, enum sc_metrics_measure measure,
                           double beta) {
    const struct sc_metrics_class *k = &m->classes[i];
    const double predicted = k->true_positives + k->false_positives;
    const double precision = predicted == 0 ? 0 : k->true_positives / predicted, recall = k->true_positives / k->actual;
    switch (measure) {
    case SC_MEASURE_RECALL:
        return recall;
    case SC_MEASURE_PRECISION:
        return precision;
    case SC_MEASURE_FALSE_POSITIVE_RATE:
        return k->false_positives / (m->total - k->actual);
    default:
        return precision + recall == 0 ? 0
                                       : (1 + beta * beta) * precision * recall / (beta * beta * precision + recall);
    }
}

double sc_metrics_weighted(const struct sc_metrics_confusion *m, enum sc_metrics_measure measure, double beta) {
    double sum = 0;
    for (size_t i = 0; i < m->n; i++) {
        const struct sc_metrics_class *k = &m->classes[i];
        if (k->actual > 0)
            sum +=
                measure == SC_MEASURE_RECALL ? k->true_positives : sc_metrics_of_class(m, i, measure, beta) * k->actual;
    }
    return sum / m->total;
}
