/* Pearson's chi-squared test, one-way analysis of variance, and the F test of a correlation. See hypothesis.h. */
#include "hypothesis.h"

#include <math.h>

#include "roles/common/linalg/distributions.h"
#include "shared.h"

#define CATEGORIES_MAX 10000u
#define FEATURES_MAX (1u << 24)

/* The contingency table of one feature after another. Cells arrive ordered by feature and value, the totals of the
 * labels first. The row of the value 0 is what the other rows leave of those totals. */
struct table {
    struct sc_ml_call *c;
    struct sc_ml_test_results *results;
    int32_t feature; /* -1: none yet */
    double value, n_rows;
    uint32_t n_labels, n_values;
    double labels[CATEGORIES_MAX], totals[CATEGORIES_MAX], row[CATEGORIES_MAX], zeros[CATEGORIES_MAX];
};

static struct sc_error *add_row(struct table *t, const double *row) {
    double sum = 0;
    for (uint32_t k = 0; k < t->n_labels; k++)
        sum += row[k];
    if (sum == 0)
        return NULL;
    if (++t->n_values > CATEGORIES_MAX)
        return sc_ml_data_error(t->c,
                                "the chi-squared test requires categories, but feature %d has more than %u values",
                                t->feature, CATEGORIES_MAX);
    for (uint32_t k = 0; k < t->n_labels; k++) {
        double expected = sum * t->totals[k] / t->n_rows;
        t->results->statistics[t->feature] += (row[k] - expected) * (row[k] - expected) / expected;
    }
    return NULL;
}

/* Completes the current row, and the current table unless the next row is of the same feature. */
static struct sc_error *next_row(struct table *t, int32_t feature, double value) {
    const size_t bytes = t->n_labels * sizeof(double);
    if (t->feature >= 0) {
        SC_TRY(add_row(t, t->row));
        memset(t->row, 0, bytes);
    }
    if (t->feature >= 0 && feature != t->feature) {
        SC_TRY(add_row(t, t->zeros));
        t->results->degrees[t->feature] = (int64_t)(t->n_values - 1) * (t->n_labels - 1);
    }
    if (feature != t->feature) {
        memcpy(t->zeros, t->totals, bytes);
        t->n_values = 0;
    }
    t->feature = feature;
    t->value = value;
    return NULL;
}

static struct sc_error *add_cells(void *arg, const struct sc_native_batch *rows) {
    struct table *t = arg;
    for (uint32_t i = 0; i < rows->n; i++) {
        const int32_t feature = SC_COLUMN(rows, int32_t, 0)[i];
        const double value = SC_COLUMN(rows, double, 1)[i], label = SC_COLUMN(rows, double, 2)[i];
        const double count = (double)SC_COLUMN(rows, int64_t, 3)[i];
        if (feature < 0) {
            if (t->n_labels == CATEGORIES_MAX)
                return sc_ml_data_error(t->c,
                                        "the chi-squared test requires categories, but there are more than %u labels",
                                        CATEGORIES_MAX);
            t->labels[t->n_labels] = label;
            t->totals[t->n_labels++] = count;
            t->n_rows += count;
            continue;
        }
        if (feature != t->feature || !(value == t->value || (isnan(value) && isnan(t->value))))
            SC_TRY(next_row(t, feature, value));
        const size_t k = sc_numbers_find(t->labels, t->n_labels, label);
        if (k == t->n_labels)
            return sc_ml_data_error(t->c, "the input has changed while it was read");
        t->row[k] = count;
        t->zeros[k] -= count;
    }
    return NULL;
}

static struct sc_error *chi_squared(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_ml_test_results *r) {
    struct sc_df_planner *p = c->p;
    struct table *t = SC_NEW(p->a, struct table);
    SC_TRY_ALLOC(t);
    t->c = c;
    t->results = r;
    t->feature = -1;
    const struct sc_ast_rel *cells =
        sc_job_map(p, &sc_native_cells, SC_METRICS_PAIR(r->size, true), rows, "j INT, x DOUBLE, label DOUBLE");
    SC_TRY(sc_job_scan(p, SC_QUERY(p, "SELECT j, x, label, count(1) FROM t0 GROUP BY 1, 2, 3 ORDER BY 1, 2, 3", cells),
                       add_cells, t));
    SC_TRY(next_row(t, -1, 0));
    for (uint32_t j = 0; j < r->size; j++)
        r->p_values[j] = r->degrees[j] ? 1 - sc_chi_squared_cdf(r->statistics[j], (double)r->degrees[j]) : 1;
    return NULL;
}

/* Of a feature whose sum of squares is `total`, of which a model with `degrees` explains `explained`. */
static void f_test(struct sc_ml_test_results *r, uint32_t j, double explained, double total, double degrees,
                   double residual_degrees) {
    r->statistics[j] = total > 0 ? explained / degrees / (fmax(total - explained, 0) / residual_degrees) : NAN;
    r->p_values[j] = 1 - sc_fisher_cdf(r->statistics[j], degrees, residual_degrees);
}

static struct sc_error *anova(struct sc_ml_call *c, const struct sc_ast_rel *rows, const struct sc_ml_statistics *s,
                              struct sc_ml_test_results *r) {
    struct sc_metrics_groups g = {{.size = r->size}};
    SC_TRY(sc_metrics_groups(c, SC_QUERY(c->p, "SELECT v, label AS key, 1D FROM t0", rows), &g));
    const double n = (double)s->count, n_classes = (double)g.n;
    if (n_classes < 2 || n <= n_classes)
        return sc_ml_data_error(c,
                                "the analysis of variance requires at least two classes, and more rows than classes");
    for (uint32_t j = 0; j < r->size; j++) {
        double between = 0;
        for (const double *sums = g.sums; sums < g.sums + g.n * g.stride; sums += g.stride) {
            double shift = sums[SC_GROUP_VECTOR + j] / sums[SC_GROUP_WEIGHT] - s->mean[j];
            between += sums[SC_GROUP_WEIGHT] * shift * shift;
        }
        f_test(r, j, between, s->variance[j] * (n - 1), n_classes - 1, n - n_classes);
        r->degrees[j] = (int64_t)s->count - 1;
    }
    return NULL;
}

static struct sc_error *f_value(struct sc_ml_call *c, const struct sc_ast_rel *rows, const struct sc_ml_statistics *s,
                                struct sc_ml_test_results *r) {
    struct sc_df_planner *p = c->p;
    const double n = (double)s->count;
    if (n < 3)
        return sc_ml_data_error(c, "the F test requires at least three rows");
    double label[2] = {0};
    SC_TRY(sc_metrics_read(c, SC_QUERY(p, "SELECT avg(label), var_pop(label) FROM t0", rows), label, 2));
    /* With the centered label as their weight, the sum of the vectors is their covariance with it. */
    struct sc_metrics_groups g = {{.size = r->size}};
    SC_TRY(sc_metrics_groups(
        c,
        sc_job_query(p, "SELECT v, 0D AS key, label - :a FROM t0", &rows, 1, SC_TREE_ARGS(sc_tree_double(p, label[0]))),
        &g));
    for (uint32_t j = 0; j < r->size && g.n; j++) {
        double products = g.sums[SC_GROUP_VECTOR + j] - g.sums[SC_GROUP_WEIGHT] * s->mean[j];
        f_test(r, j, products * products / (label[1] * n), s->variance[j] * (n - 1), 1, n - 2);
        r->degrees[j] = (int64_t)s->count - 2;
    }
    return NULL;
}

struct sc_error *sc_ml_test_features(struct sc_ml_call *c, enum sc_ml_test test, const struct sc_ast_rel *rows,
                                     struct sc_ml_test_results *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_plan_input in;
    SC_TRY(sc_plan_analyze(p, rows, &in));
    rows = SC_METRICS_SELECT(p, in.rel, "v label", sc_tree_column(p, &in, 0),
                             sc_metrics_not_null(c, sc_tree_column(p, &in, 1), "a label"));
    if (test != SC_ML_CHI_SQUARED) {
        SC_TRY(sc_job_cache(p, rows, &in));
        rows = in.rel;
    }
    SC_TRY(sc_ml_first_size(c, rows, &ret->size));
    if (ret->size > FEATURES_MAX)
        return sc_ml_data_error(c, "the vectors have the size %u, but tests are limited to %u", ret->size,
                                FEATURES_MAX);
    SC_TRY_ALLOC(ret->p_values = SC_NEW_N(p->a, double, ret->size));
    SC_TRY_ALLOC(ret->statistics = SC_NEW_N(p->a, double, ret->size));
    SC_TRY_ALLOC(ret->degrees = SC_NEW_N(p->a, int64_t, ret->size));
    if (test == SC_ML_CHI_SQUARED)
        return chi_squared(c, rows, ret);
    struct sc_ml_statistics s;
    SC_TRY(sc_ml_summarize(c, SC_QUERY(p, "SELECT v, 1D FROM t0", rows), &s));
    return (test == SC_ML_ANOVA ? anova : f_value)(c, rows, &s, ret);
}
