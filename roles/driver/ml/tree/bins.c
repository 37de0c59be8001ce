/* Chooses the bins of each feature, and caches the rows as blocks of bin numbers. */
#include <float.h>

#include "roles/driver/ml/core/attributes.h"
#include "trainer.h"

#define SAMPLE_ROWS_MIN 10000.0
#define SAMPLE_ROWS_MAX 1000000.0

struct weighted_value {
    double value, weight;
};

/* Reads the sample, which is sorted by feature and value. */
struct sample_reader {
    struct sc_dtree_trainer *t;
    const uint32_t *n_categories; /* by feature; 0: continuous */
    int32_t feature;
    SC_VEC(struct weighted_value) values; /* its distinct ones */
    double count, weight;                 /* of them */
    double sample_count, sample_weight;
};

static struct sc_error *too_many_bins(const struct sc_dtree_trainer *t) {
    return sc_ml_param_error(t->c, "maxBins", "a feature can have at most %u bins", SC_DTREE_BINS_MAX);
}

static struct sc_error *add_column(struct sc_dtree_trainer *t, struct sc_dtree_column column) {
    if (column.n_bins > SC_DTREE_BINS_MAX)
        return too_many_bins(t);
    t->pass.is_wide |= column.n_bins > 256;
    SC_TRY_ALLOC(sc_vec_push(t->c->p->a, &t->columns, column));
    return NULL;
}

/* The sample leaves zeros out. */
static struct sc_error *insert_zero(struct sample_reader *r) {
    const struct weighted_value zero = {0, r->sample_weight - r->weight};
    if (r->count == r->sample_count || zero.weight <= DBL_EPSILON * r->count * 100 * SC_MIN(r->sample_weight, 1))
        return NULL;
    SC_TRY_ALLOC(sc_vec_push(r->t->c->p->a, &r->values, zero));
    size_t i = r->values.n - 1;
    for (; i && r->values.v[i - 1].value > 0; i--)
        r->values.v[i] = r->values.v[i - 1];
    r->values.v[i] = zero;
    return NULL;
}

/* Rounding and overflow must not put both values on one side. */
static double midpoint(double low, double high) {
    const double middle = isinf(low + high) ? low / 2 + high / 2 : (low + high) / 2;
    return middle < high ? middle : low;
}

/* Between all distinct values if there are few, or else at those nearest to quantiles of equal weight. */
static struct sc_error *choose_thresholds(struct sample_reader *r) {
    struct sc_dtree_trainer *t = r->t;
    struct sc_arena *a = t->c->p->a;
    SC_TRY(insert_zero(r));
    const struct weighted_value *v = r->values.v;
    const size_t first = t->thresholds.n;
    const double stride = r->sample_weight / t->max_bins;
    double below = v[0].weight, target = stride;
    for (size_t i = 1; i < r->values.n && t->thresholds.n - first + 1 < t->max_bins; below += v[i++].weight) {
        if (r->values.n > t->max_bins && !(fabs(below - target) < fabs(below + v[i].weight - target)))
            continue;
        SC_TRY_ALLOC(sc_vec_push(a, &t->thresholds, midpoint(v[i - 1].value, v[i].value)));
        target += stride;
    }
    const size_t n = t->thresholds.n - first;
    if (!n)
        return NULL;
    for (size_t padded = n; padded == n || padded & (padded - 1); padded++)
        SC_TRY_ALLOC(sc_vec_push(a, &t->thresholds, INFINITY));
    if (t->thresholds.n >= SC_DTREE_NONE)
        return sc_error_no_memory();
    return add_column(t, (struct sc_dtree_column){(uint32_t)r->feature, (uint32_t)n + 1, (uint32_t)first});
}

/* Finishes the current feature and those before `next`, which are zero throughout the sample. */
static struct sc_error *advance(struct sample_reader *r, int32_t next) {
    if (r->feature < 0) {
        r->sample_count = r->count;
        r->sample_weight = r->weight;
    } else if (!r->n_categories[r->feature]) {
        SC_TRY(choose_thresholds(r));
    }
    for (uint32_t f = (uint32_t)SC_MAX(r->feature, 0); f < (uint32_t)next; f++)
        if (r->n_categories[f])
            SC_TRY(add_column(r->t, (struct sc_dtree_column){f, r->n_categories[f], SC_DTREE_NONE}));
    r->feature = next;
    r->values.n = 0;
    r->count = r->weight = 0;
    return NULL;
}

static struct sc_error *read_sample(void *arg, const struct sc_native_batch *in) {
    struct sample_reader *r = arg;
    for (uint32_t row = 0; row < in->n; row++) {
        const int32_t feature = SC_COLUMN(in, int32_t, 0)[row];
        const struct weighted_value x = {SC_COLUMN(in, double, 1)[row], SC_COLUMN(in, double, 2)[row]};
        if (feature != r->feature)
            SC_TRY(advance(r, feature));
        if (r->values.n && r->values.v[r->values.n - 1].value == x.value)
            r->values.v[r->values.n - 1].weight += x.weight;
        else
            SC_TRY_ALLOC(sc_vec_push(r->t->c->p->a, &r->values, x));
        r->count++;
        r->weight += x.weight;
    }
    return NULL;
}

static struct sc_error *read_categories(struct sc_dtree_trainer *t, const struct sc_field *features, uint32_t *ret) {
    struct sc_ml_attributes group;
    SC_TRY(sc_ml_attributes_of(t->c->p, features, &group));
    if (group.v && group.size != t->n_features)
        return sc_ml_input_error(t->c, "the metadata describes %lld features, but the vectors have %u",
                                 (long long)group.size, t->n_features);
    for (uint32_t f = 0; group.v && f < t->n_features; f++) {
        if (group.v[f].kind != SC_ML_NOMINAL && group.v[f].kind != SC_ML_BINARY)
            continue;
        ret[f] = group.v[f].n_values;
        if (!ret[f])
            return sc_ml_input_error(
                t->c, "feature %u is nominal, but its metadata does not specify the number of values", f);
        if (ret[f] > t->max_bins)
            return sc_ml_param_error(
                t->c, "maxBins",
                "categorical feature %u has %u values, and both maxBins and the number of rows must "
                "be at least that; increase them or remove the feature",
                f, ret[f]);
    }
    return NULL;
}

static struct sc_error *count_rows(struct sc_dtree_trainer *t, const struct sc_ast_rel *rows) {
    struct sc_plan_rows totals;
    const char *sql = "SELECT count(*), sum(weight) FROM t0 WHERE NOT held_out";
    SC_TRY(sc_plan_collect(t->c->p, SC_QUERY(t->c->p, sql, rows), &totals));
    if (totals.v[0][1].null || totals.v[0][1].f == 0)
        return sc_ml_data_error(t->c, "validationIndicatorCol leaves no rows of positive weight for training");
    t->n_rows = (uint64_t)totals.v[0][0].i;
    t->weight_sum = totals.v[0][1].f;
    return NULL;
}

static struct sc_error *choose_bins(struct sc_dtree_trainer *t, const struct sc_ast_rel *rows,
                                    const struct sc_field *features) {
    struct sc_df_planner *p = t->c->p;
    uint32_t *n_categories = SC_NEW_N(p->a, uint32_t, t->n_features);
    SC_TRY_ALLOC(n_categories);
    SC_TRY(read_categories(t, features, n_categories));
    const double wanted = fmin(fmax((double)t->max_bins * t->max_bins, SAMPLE_ROWS_MIN), SAMPLE_ROWS_MAX);
    const struct sc_dtree_sampling sampling = {sc_mix64(t->pass.seed), t->n_features, wanted / (double)t->n_rows};
    struct sc_buf model = {0};
    sc_put_array(&model, &sampling, 1, sizeof sampling);
    const struct sc_ast_rel *sample =
        sc_job_map(p, &sc_dtree_sample, &model, rows, "feature INT, value DOUBLE, weight DOUBLE");
    struct sample_reader r = {.t = t, .n_categories = n_categories, .feature = -1};
    const char *sql = t->pass.is_weighted ? "SELECT * FROM t0 ORDER BY 1, 2, 3" : "SELECT * FROM t0 ORDER BY 1, 2";
    SC_TRY(sc_job_scan(p, SC_QUERY(p, sql, sample), read_sample, &r));
    return advance(&r, (int32_t)t->n_features);
}

struct sc_error *sc_dtree_make_blocks(struct sc_dtree_trainer *t, const struct sc_ast_rel *rows,
                                      const struct sc_field *features) {
    struct sc_df_planner *p = t->c->p;
    SC_TRY(count_rows(t, rows));
    t->max_bins = (uint32_t)SC_MIN((uint64_t)sc_ml_int(t->c, "maxBins"), t->n_rows);
    /* Spark's rule: it keeps two bins for each of the 2^(n-1) - 1 splits. */
    if (t->pass.n_classes > 2)
        t->max_unordered = 32 - (uint32_t)__builtin_clz(SC_MIN(t->max_bins, SC_DTREE_BINS_MAX) / 2 + 1);
    SC_TRY(choose_bins(t, rows, features));
    SC_TRY_ALLOC(t->column_of = SC_NEW_N(p->a, uint32_t, t->n_features));
    memset(t->column_of, 0xff, t->n_features * sizeof *t->column_of);
    for (uint32_t j = 0; j < t->columns.n; j++)
        t->column_of[t->columns.v[j].feature] = j;

    const struct sc_dtree_binning head = {t->n_features, t->pass.is_wide};
    struct sc_buf model = {0};
    sc_put_array(&model, &head, 1, sizeof head);
    sc_put_array(&model, t->columns.v, t->columns.n, sizeof *t->columns.v);
    sc_put_array(&model, t->thresholds.v, t->thresholds.n, sizeof(double));
    return sc_job_cache(p, sc_job_map(p, &sc_dtree_bin, &model, rows, "block BINARY"), &t->blocks);
}
