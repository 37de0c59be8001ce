/* Correlation, ChiSquareTest and KolmogorovSmirnovTest of pyspark.ml.stat. */
#include <math.h>

#include "covariance.h"
#include "hypothesis.h"
#include "roles/common/ml/basics.h"
#include "shared.h"

#define VARIANCE_MIN 1e-12 /* below it, Spark takes a column to be constant */

/* Starts a function whose arguments are a DataFrame and two strings. Errors will name `cls`. */
struct request {
    struct sc_ml_call call;
    struct sc_plan_input data;
    const char *strings[2];
};

static struct sc_error *begin(const struct sc_ml_call *c, const struct sc_ml_class *cls,
                              const struct sc_ml_result *args, struct request *ret) {
    ret->call = *c;
    ret->call.cls = cls;
    for (size_t i = 0; i < 2; i++)
        SC_TRY_ALLOC(ret->strings[i] = sc_arena_str(c->p->a, args[i + 1].value.v.s).p);
    return sc_plan_analyze(c->p, args[0].frame, &ret->data);
}

/* One row without nulls. */
static struct sc_error *one_row(struct sc_df_planner *p, const char *const *names, const struct sc_ml_value *values,
                                uint32_t n, struct sc_ml_result *ret) {
    struct sc_field *fields = SC_NEW_N(p->a, struct sc_field, n);
    struct sc_value *row = SC_NEW_N(p->a, struct sc_value, n);
    struct sc_plan_rows rows = {{n, fields}, 1, SC_NEW(p->a, const struct sc_value *)};
    if (!fields || !row || !rows.v)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY_ALLOC(values[i].type);
        fields[i] = (struct sc_field){.name = sc_str_c(names[i]), .type = values[i].type};
        row[i] = values[i].v;
    }
    rows.v[0] = row;
    ret->frame = sc_tree_rows(p, &rows);
    return sc_tree_error(p);
}

/* ---- Correlation ---- */

/* Equal values share the mean of their ranks. */
static const char ranks_sql[] = "SELECT transform(sort_array(collect_list(struct(j, r))), cell -> cell.r) AS ranks "
                                "FROM (SELECT id, j, double(rank() OVER w + count(1) OVER w) / 2 AS r FROM t0 WINDOW w "
                                "AS (PARTITION BY j ORDER BY x)) "
                                "GROUP BY id";

static struct sc_error *rank_columns(struct sc_ml_call *c, const struct sc_ast_rel **rows) {
    struct sc_df_planner *p = c->p;
    uint32_t size;
    struct sc_plan_input in;
    SC_TRY(sc_ml_first_size(c, *rows, &size));
    if (!size || size > SC_ML_COVARIANCE_SIZE_MAX)
        return NULL; /* sc_ml_covariance deals with these */
    SC_TRY(sc_job_cache(p, SC_QUERY(p, "SELECT v, double(monotonically_increasing_id()) AS id FROM t0", *rows), &in));
    const struct sc_ast_rel *cells =
        sc_job_map(p, &sc_native_cells, SC_METRICS_PAIR(size, false), in.rel, "j INT, x DOUBLE, id DOUBLE");
    sc_tree_expr ranks = sc_job_scalar(p, &sc_native_array_to_vector, NULL, sc_vector_type(),
                                       SC_TREE_ARGS(sc_tree_named(p, SC_STR("ranks"))));
    SC_TRY(sc_job_cache(p, SC_METRICS_SELECT(p, SC_QUERY(p, ranks_sql, cells), "v", ranks), &in));
    *rows = in.rel;
    return NULL;
}

static void standardize(double *m, size_t n) {
    for (size_t i = 0; i < n; i++)
        m[i * n + i] = m[i * n + i] > VARIANCE_MIN ? sqrt(m[i * n + i]) : NAN;
    for (size_t i = 0; i < n; i++) {
        for (size_t j = i + 1; j < n; j++) {
            m[i * n + j] /= m[i * n + i] * m[j * n + j];
            m[j * n + i] = m[i * n + j];
        }
        m[i * n + i] = 1;
    }
}

static struct sc_error *correlation(struct sc_ml_call *caller, struct sc_ml_object *self,
                                    const struct sc_ml_result *args, uint32_t n_args, struct sc_ml_result *ret) {
    (void)self, (void)n_args;
    static const struct sc_ml_class cls = {"stat.Correlation"};
    struct request r;
    SC_TRY(begin(caller, &cls, args, &r));
    struct sc_ml_call *c = &r.call;
    const char *column = r.strings[0], *method = r.strings[1];
    const bool is_spearman = !strcmp(method, "spearman");
    if (!is_spearman && strcmp(method, "pearson") != 0)
        return sc_ml_input_error(c, "the method %s is not known. Use pearson or spearman", method);
    sc_tree_expr vector;
    SC_TRY(sc_metrics_column(c, &r.data, column, SC_ML_VECTOR, &vector));
    const struct sc_ast_rel *rows = SC_METRICS_SELECT(c->p, r.data.rel, "v", vector);
    if (is_spearman)
        SC_TRY(rank_columns(c, &rows));
    struct sc_ml_covariance m;
    SC_TRY(sc_ml_covariance(c, rows, &m));
    standardize(m.values, m.size);
    const char *name = sc_arena_printf(c->p->a, "%s(%s)", method, column);
    SC_TRY_ALLOC(name);
    const struct sc_ml_value matrix = sc_ml_matrix_value(c->p->a, (struct sc_matrix){m.size, m.size, m.values}, false);
    return one_row(c->p, &name, &matrix, 1, ret);
}

/* ---- ChiSquareTest ---- */

static struct sc_error *fill_tests(void *arg, uint64_t from, uint32_t n, struct sc_build *columns) {
    const struct sc_ml_test_results *t = arg;
    for (uint64_t j = from; j < from + n; j++) {
        SC_BUILD_PUT(&columns[0], int32_t, (int32_t)j);
        SC_BUILD_PUT(&columns[1], double, t->p_values[j]);
        SC_BUILD_PUT(&columns[2], int32_t, (int32_t)t->degrees[j]);
        SC_BUILD_PUT(&columns[3], double, t->statistics[j]);
    }
    return NULL;
}

static struct sc_error *chi_square_test(struct sc_ml_call *caller, struct sc_ml_object *self,
                                        const struct sc_ml_result *args, uint32_t n_args, struct sc_ml_result *ret) {
    (void)self;
    static const struct sc_ml_class cls = {"stat.ChiSquareTest"};
    struct sc_df_planner *p = caller->p;
    struct request r;
    SC_TRY(begin(caller, &cls, args, &r));
    sc_tree_expr features, label;
    struct sc_ml_test_results t;
    SC_TRY(sc_metrics_column(&r.call, &r.data, r.strings[0], SC_ML_VECTOR, &features));
    SC_TRY(sc_metrics_column(&r.call, &r.data, r.strings[1], SC_ML_NUMBER, &label));
    SC_TRY(sc_ml_test_features(&r.call, SC_ML_CHI_SQUARED, SC_METRICS_SELECT(p, r.data.rel, "v label", features, label),
                               &t));
    if (n_args > 3 && args[3].value.v.i) {
        struct sc_plan_input flat;
        SC_TRY(sc_job_table(p,
                            "featureIndex INT NOT NULL, pValue DOUBLE NOT NULL, degreesOfFreedom INT NOT NULL, "
                            "statistic DOUBLE NOT NULL",
                            t.size, fill_tests, &t, &flat));
        ret->frame = flat.rel;
        return NULL;
    }
    int32_t *degrees = SC_NEW_N(p->a, int32_t, t.size);
    SC_TRY_ALLOC(degrees);
    for (uint32_t j = 0; j < t.size; j++)
        degrees[j] = (int32_t)t.degrees[j];
    const struct sc_ml_value values[] = {sc_ml_vector_value(p->a, sc_vector_dense(t.p_values, t.size)),
                                         sc_ml_ints_value(p->a, degrees, t.size),
                                         sc_ml_vector_value(p->a, sc_vector_dense(t.statistics, t.size))};
    return one_row(p, (const char *[]){"pValues", "degreesOfFreedom", "statistics"}, values, 3, ret);
}

/* ---- KolmogorovSmirnovTest ---- */

#define EXACT_ROWS_MAX 140u
#define STATES_MAX (2 * EXACT_ROWS_MAX + 1)

/* P(D < d) for n rows, by Durbin's matrix as Marsaglia, Tsang and Wang state it (2003). */
static double exact_kolmogorov(double d, uint32_t n) {
    const uint32_t k = (uint32_t)ceil(n * d), m = 2 * k - 1;
    const double h = k - n * d;
    double inner[STATES_MAX + 1] = {1}, edge[STATES_MAX + 1] = {0}, v[STATES_MAX] = {0}, next[STATES_MAX] = {0};
    for (uint32_t i = 1; i <= m; i++) {
        inner[i] = inner[i - 1] / i;
        edge[i] = inner[i] * (1 - pow(h, i));
    }
    const double corner = inner[m] * (1 - 2 * pow(h, m) + pow(fmax(2 * h - 1, 0), m));
    v[k - 1] = 1;
    for (uint32_t step = 1; step <= n; step++) {
        for (uint32_t i = 0; i < m; i++) {
            const double *row = i + 1 == m ? edge : inner;
            next[i] = (i + 1 == m ? corner : edge[i + 1]) * v[0];
            for (uint32_t j = 1; j < SC_MIN(i + 2, m); j++)
                next[i] += row[i + 1 - j] * v[j];
        }
        for (uint32_t i = 0; i < m; i++)
            v[i] = next[i] * step / n;
    }
    return v[k - 1];
}

/* The same by the asymptotic series of Pelz and Good (1976). */
static double asymptotic_kolmogorov(double d, double n) {
    const double z = d * sqrt(n), z2 = z * z, z4 = z2 * z2, z6 = z4 * z2;
    if (z > 5)
        return 1;
    double k0 = 0, k1 = 0, k2 = 0, k3 = 0;
    for (int i = 1; i <= 40; i++) {
        const double a = pow(M_PI * (i - 0.5), 2), b = pow(M_PI * i, 2), p = exp(-a / (2 * z2)), q = exp(-b / (2 * z2));
        k0 += p;
        k1 += p * (a - z2);
        k2 += p * (6 * z6 + 2 * z4 + a * (2 * z4 - 5 * z2 + a * (1 - 2 * z2))) - 2 * z4 * b * q;
        k3 += p * (-30 * z6 - 90 * z4 * z4 + a * (135 * z4 - 96 * z6 + a * (212 * z4 - 60 * z2 + a * (5 - 30 * z2)))) +
              30 * z4 * (3 * z2 - b) * b * q;
    }
    const double r = 1 / (z2 * z * sqrt(n));
    return sqrt(2 * M_PI) / z * (k0 + r * (k1 / 6 + r * (k2 / 72 + r * k3 / 6480)));
}

static double kolmogorov_p_value(double d, double n) {
    if (isnan(d))
        return NAN;
    if (d <= 0.5 / n)
        return 1;
    if (d >= 1)
        return 0;
    return fmax(1 - (n <= EXACT_ROWS_MAX ? exact_kolmogorov(d, (uint32_t)n) : asymptotic_kolmogorov(d, n)), 0);
}

static const char distance_sql[] = "SELECT max(greatest(i / :a - cdf, cdf - (i - 1) / :a)) "
                                   "FROM (SELECT cdf, row_number() OVER (ORDER BY cdf) AS i FROM t0)";

static struct sc_error *kolmogorov_smirnov_test(struct sc_ml_call *caller, struct sc_ml_object *self,
                                                const struct sc_ml_result *args, uint32_t n_args,
                                                struct sc_ml_result *ret) {
    (void)self;
    static const struct sc_ml_class cls = {"stat.KolmogorovSmirnovTest"};
    struct sc_df_planner *p = caller->p;
    struct request r;
    SC_TRY(begin(caller, &cls, args, &r));
    struct sc_ml_call *c = &r.call;
    if (strcmp(r.strings[1], "norm") != 0)
        return sc_ml_input_error(c, "the distribution %s is not supported. Use norm", r.strings[1]);
    const uint32_t n_params = n_args > 3 ? args[3].value.v.n_items : 0;
    const double *params = n_params ? sc_ml_doubles_of(p->a, &args[3].value.v) : (const double[]){0, 1};
    SC_TRY_ALLOC(params);
    if ((n_params && n_params != 2) || !(params[1] > 0))
        return sc_ml_input_error(c, "the normal distribution requires a mean and a positive standard deviation");
    sc_tree_expr x;
    SC_TRY(sc_metrics_column(c, &r.data, r.strings[0], SC_ML_NUMBER, &x));
    x = sc_job_scalar(p, &sc_native_normal_cdf, SC_METRICS_PAIR(params[0], params[1]), SC_METRICS_DOUBLE, &x, 1);
    struct sc_plan_input sample;
    double n = 0, distance = 0;
    SC_TRY(sc_job_cache(p, SC_METRICS_SELECT(p, r.data.rel, "cdf", x), &sample));
    SC_TRY(sc_metrics_read(c, SC_QUERY(p, "SELECT sum(1D) FROM t0", sample.rel), &n, 1));
    SC_TRY(sc_metrics_read(c, sc_job_query(p, distance_sql, &sample.rel, 1, SC_TREE_ARGS(sc_tree_double(p, n))),
                           &distance, 1));
    const struct sc_ml_value values[] = {sc_ml_double_value(kolmogorov_p_value(distance, n)),
                                         sc_ml_double_value(distance)};
    return one_row(p, (const char *[]){"pValue", "statistic"}, values, 2, ret);
}

const struct sc_ml_method sc_ml_correlation = {"correlation", "tss", correlation};
const struct sc_ml_method sc_ml_chi_square_test = {"chiSquareTest", "tss|z", chi_square_test};
const struct sc_ml_method sc_ml_kolmogorov_smirnov_test = {"kolmogorovSmirnovTest", "tss|D", kolmogorov_smirnov_test};
