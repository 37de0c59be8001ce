/* The summaries of classifiers. See summary.h. */
#include "summary.h"

#include "shared.h"

#define CURVE_BINS 1000

struct summary {
    struct sc_dataframe *predictions;
    const char *score, *prediction, *label, *weight; /* columns */
    struct sc_metrics_confusion confusion;           /* .n 0: not computed yet */
    struct sc_dataframe *curve;                      /* NULL: likewise */
};

/* The columns score or prediction, label and weight. */
static struct sc_error *select_rows(struct sc_ml_call *c, const struct summary *s, bool with_score,
                                    const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    struct sc_plan_input in;
    sc_tree_expr x, label, weight = sc_tree_double(p, 1);
    SC_TRY(sc_plan_use(p, s->predictions, &in));
    SC_TRY(sc_metrics_column(c, &in, s->label, SC_ML_NUMBER, &label));
    if (sc_plan_find_field(p, in.schema->fields, in.schema->n, sc_str_c(s->weight)) < in.schema->n)
        SC_TRY(sc_metrics_column(c, &in, s->weight, SC_ML_NUMBER, &weight));
    x = sc_tree_named(p, sc_str_c(with_score ? s->score : s->prediction));
    *ret = with_score ? SC_METRICS_SELECT(p, in.rel, "score label weight",
                                          sc_metrics_element(p, x, sc_tree_double(p, 1)), label, weight)
                      : SC_METRICS_SELECT(p, in.rel, "prediction label weight", x, label, weight);
    return sc_tree_error(p);
}

static struct sc_error *predictions(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                    uint32_t n_args, struct sc_ml_result *ret) {
    (void)args, (void)n_args;
    const struct summary *s = self->state;
    struct sc_plan_input in;
    SC_TRY(sc_plan_use(c->p, s->predictions, &in));
    ret->frame = in.rel;
    return NULL;
}

enum form { LABELS, BY_LABEL, WEIGHTED };

static struct sc_error *measure(struct sc_ml_call *c, struct sc_ml_object *self, enum form form,
                                enum sc_metrics_measure which, double beta, struct sc_ml_result *ret) {
    struct summary *s = self->state;
    const struct sc_metrics_confusion *m = &s->confusion;
    if (!m->n) {
        const struct sc_ast_rel *rows;
        SC_TRY(select_rows(c, s, false, &rows));
        SC_TRY(sc_metrics_confusion(c, rows, &self->shared.mem, &s->confusion));
    }
    if (form == WEIGHTED) {
        ret->value = sc_ml_double_value(sc_metrics_weighted(m, which, beta));
        return NULL;
    }
    double *values = SC_NEW_N(c->p->a, double, m->n);
    SC_TRY_ALLOC(values);
    for (size_t i = 0; i < m->n; i++)
        values[i] = form == LABELS ? m->classes[i].label : sc_metrics_of_class(m, i, which, beta);
    ret->value = sc_ml_doubles_value(c->p->a, values, m->n);
    return NULL;
}

/* `sql` NULL: the area under the ROC curve. */
static struct sc_error *query_curve(struct sc_ml_call *c, struct sc_ml_object *self, const char *sql,
                                    struct sc_ml_result *ret) {
    struct summary *s = self->state;
    struct sc_plan_input curve;
    if (!s->curve) {
        const struct sc_ast_rel *rows;
        SC_TRY(select_rows(c, s, true, &rows));
        SC_TRY(sc_metrics_curve(c, rows, CURVE_BINS, &rows));
        if (!rows)
            return sc_metrics_no_rows(c);
        /* The points are few. As a table of the driver's, they do not keep the distinct scores cached. */
        struct sc_plan_rows points;
        SC_TRY(sc_plan_collect(c->p, rows, &points));
        SC_TRY(sc_plan_analyze(c->p, sc_tree_rows(c->p, &points), &curve));
        SC_TRY(sc_ml_keep(self, curve.df));
        s->curve = curve.df;
    }
    SC_TRY(sc_plan_use(c->p, s->curve, &curve));
    if (sql) {
        ret->frame = SC_QUERY(c->p, sql, curve.rel);
        return sc_tree_error(c->p);
    }
    double area = 0;
    SC_TRY(sc_metrics_area(c, curve.rel, true, &area));
    ret->value = sc_ml_double_value(area);
    return NULL;
}

#define METHOD(name, result)      \
    static SC_ML_CALLBACK(name) { \
        return result;            \
    }
#define MEASURE(name, form, which) METHOD(name, measure(c, self, form, which, n_args ? args[0].value.v.f : 1, ret))
#define CURVE(name, sql) METHOD(name, query_curve(c, self, sql, ret))

MEASURE(labels, LABELS, SC_MEASURE_RECALL)
MEASURE(recalls, BY_LABEL, SC_MEASURE_RECALL)
MEASURE(precisions, BY_LABEL, SC_MEASURE_PRECISION)
MEASURE(false_positive_rates, BY_LABEL, SC_MEASURE_FALSE_POSITIVE_RATE)
MEASURE(f_measures, BY_LABEL, SC_MEASURE_F)
MEASURE(weighted_recall, WEIGHTED, SC_MEASURE_RECALL)
MEASURE(weighted_precision, WEIGHTED, SC_MEASURE_PRECISION)
MEASURE(weighted_false_positive_rate, WEIGHTED, SC_MEASURE_FALSE_POSITIVE_RATE)
MEASURE(weighted_f_measure, WEIGHTED, SC_MEASURE_F)
CURVE(area_under_roc, NULL)
CURVE(roc, "SELECT fpr AS FPR, recall AS TPR FROM (SELECT position, fpr, recall FROM t0 UNION ALL "
           "VALUES (0L, 0D, 0D), (9223372036854775807L, 1D, 1D)) ORDER BY position")
CURVE(pr, "SELECT recall, precision FROM (SELECT position, recall, precision FROM t0 UNION ALL "
          "SELECT 0L, 0D, coalesce(min_by(precision, position), 1D) FROM t0) ORDER BY position")
CURVE(f_measure_curve, "SELECT threshold, coalesce(try_divide(2 * precision * recall, precision + recall), 0D) "
                       "AS `F-Measure` FROM t0 ORDER BY position")
CURVE(precision_curve, "SELECT threshold, precision FROM t0 ORDER BY position")
CURVE(recall_curve, "SELECT threshold, recall FROM t0 ORDER BY position")

static const struct sc_ml_method multiclass_methods[] = {
    {"predictions", "", predictions},
    {"labels", "", labels},
    {"truePositiveRateByLabel", "", recalls},
    {"recallByLabel", "", recalls},
    {"precisionByLabel", "", precisions},
    {"falsePositiveRateByLabel", "", false_positive_rates},
    {"fMeasureByLabel", "|d", f_measures},
    {"accuracy", "", weighted_recall},
    {"weightedTruePositiveRate", "", weighted_recall},
    {"weightedRecall", "", weighted_recall},
    {"weightedPrecision", "", weighted_precision},
    {"weightedFalsePositiveRate", "", weighted_false_positive_rate},
    {"weightedFMeasure", "|d", weighted_f_measure},
    {NULL},
};

static const struct sc_ml_method binary_methods[] = {
    {"areaUnderROC", "", area_under_roc},
    {"roc", "", roc},
    {"pr", "", pr},
    {"fMeasureByThreshold", "", f_measure_curve},
    {"precisionByThreshold", "", precision_curve},
    {"recallByThreshold", "", recall_curve},
    {NULL},
};

static const struct sc_ml_class multiclass_summary = {"classification.ClassificationSummary",
                                                      .methods = multiclass_methods};
static const struct sc_ml_class binary_summary = {"classification.BinaryClassificationSummary",
                                                  .methods = binary_methods, .base = &multiclass_summary};

/* Makes an attribute of a string, and points *s to that copy. */
static struct sc_error *set_string(struct sc_ml_object *o, const char *name, const char **s) {
    SC_TRY_ALLOC(*s = sc_arena_strdup(&o->shared.mem, *s));
    return sc_ml_set(o, name, sc_ml_string_value(&o->shared.mem, sc_str_c(*s)));
}

/* A summary requires columns that the model may have been told to leave out. */
static struct sc_error *require_name(struct sc_ml_call *c, const char *prefix, const char **name) {
    if (!**name)
        SC_TRY_ALLOC(*name = sc_arena_printf(c->p->a, "%s_%s", prefix, c->params->uid));
    return NULL;
}

static struct sc_error *summarize(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *data,
                                  struct sc_ml_object **ret) {
    const bool has_probability = sc_ml_has(c, "probabilityCol");
    struct sc_metrics_outputs names = sc_metrics_outputs(c);
    const char **score = has_probability ? &names.probability : &names.raw;
    SC_TRY(require_name(c, has_probability ? "probability" : "rawPrediction", score));
    SC_TRY(require_name(c, "prediction", &names.prediction));
    const struct sc_ast_rel *rel;
    struct sc_plan_input predicted;
    uint32_t n_classes;
    SC_TRY(sc_metrics_predict(c, model, data, names, &rel, &n_classes));
    SC_TRY(sc_plan_analyze(c->p, rel, &predicted));

    SC_TRY(sc_ml_object_new(c, n_classes <= 2 ? &binary_summary : &multiclass_summary, ret));
    struct sc_ml_object *o = *ret;
    struct summary *s = SC_NEW(&o->shared.mem, struct summary);
    SC_TRY_ALLOC(o->state = s);
    const char *weight = "";
    if (sc_ml_has(c, "weightCol"))
        weight = sc_ml_is_defined(c, "weightCol") ? sc_ml_string(c, "weightCol") : "weightCol"; /* as in Spark */
    *s = (struct summary){predicted.df, *score, names.prediction, sc_ml_string(c, "labelCol"), weight};
    const char *features = sc_ml_string(c, "featuresCol"), *text = sc_ml_class_name(o->cls);
    SC_TRY(sc_ml_keep(o, predicted.df));
    SC_TRY(set_string(o, "scoreCol", &s->score));
    if (has_probability)
        SC_TRY(set_string(o, "probabilityCol", &s->score));
    SC_TRY(set_string(o, "predictionCol", &s->prediction));
    SC_TRY(set_string(o, "labelCol", &s->label));
    SC_TRY(set_string(o, "weightCol", &s->weight));
    SC_TRY(set_string(o, "featuresCol", &features));
    return set_string(o, "toString", &text);
}

struct sc_error *sc_ml_summarize_classifier(struct sc_ml_call *c, struct sc_ml_object *model,
                                            const struct sc_plan_input *data, const double *history, size_t n) {
    struct sc_ml_call of_model = {.p = c->p, .cls = model->cls, .params = &model->params};
    struct sc_ml_object *o = NULL;
    SC_TRY(summarize(&of_model, model, data, &o));
    SC_TRY(sc_ml_set(o, "objectiveHistory", sc_ml_doubles_value(&o->shared.mem, history, n)));
    SC_TRY(sc_ml_set(o, "totalIterations", sc_ml_int_value(n ? (int32_t)n - 1 : 0)));
    SC_TRY(sc_ml_keep(model, o));
    model->summary = o;
    return NULL;
}

struct sc_error *sc_ml_evaluate_classifier(struct sc_ml_call *c, struct sc_ml_object *model,
                                           const struct sc_ml_result *args, uint32_t n_args, struct sc_ml_result *ret) {
    (void)n_args;
    struct sc_plan_input data;
    SC_TRY(sc_plan_analyze(c->p, args[0].frame, &data));
    SC_TRY_ALLOC(ret->objects = SC_NEW(c->p->a, struct sc_ml_object *));
    ret->n_objects = 1;
    return summarize(c, model, &data, ret->objects);
}
