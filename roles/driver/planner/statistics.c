/* DataFrame.stat, describe() and summary(). */
#include <math.h>

#include "roles/common/value/text.h"
#include "step.h"

static struct sc_error *invalid(const char *operation, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid argument of %s", operation)}, {"reason", reason});
}

static struct sc_error *numeric_columns(struct sc_df_planner *p, const char *operation, const Connect__Relation *input,
                                        const char *const *names, size_t n, struct sc_plan_input *ret) {
    struct sc_plan_input in;
    SC_TRY(sc_plan_input(p, input, &in));
    SC_TRY(sc_plan_columns(p, &in, names, n, ret));
    if (n && ret->schema->n != n)
        return invalid(operation, "each name must mean one column");
    for (size_t i = 0; i < n; i++)
        if (!sc_type_is_numeric(ret->schema->fields[i].type))
            return invalid(operation, SC_F("the column %s is not numeric", names[i]));
    return NULL;
}

/* ---- summaries ---- */

static bool parse_share(const char *name, double *ret) {
    const struct sc_str text = sc_str_c(name);
    double percent;
    if (!sc_str_ends(text, SC_STR("%")) || !sc_parse_f64(sc_str_sub(text, 0, text.n - 1), &percent))
        return false;
    *ret = percent / 100;
    return percent >= 0 && percent <= 100;
}

/* All percentiles of a column are one call, since each call keeps a sketch of megabytes on every thread. */
static sc_tree_expr percentile(struct sc_df_planner *p, const char *const *names, size_t n, size_t k, sc_tree_expr x) {
    struct sc_tree_list shares = {0};
    int64_t position = 0;
    for (size_t i = 0; i < n; i++) {
        double share;
        if (!parse_share(names[i], &share))
            continue;
        position += i < k;
        sc_tree_add(p, &shares, sc_tree_double(p, share));
    }
    return SC_TEMPLATE(p, "approx_percentile(:a, :b, 10000)[int(:c)]", x, sc_tree_call(p, "array", shares.v, shares.n),
                       sc_tree_long(p, position));
}

/* Statistic k of the n that are asked for. */
static sc_tree_expr statistic(struct sc_df_planner *p, const char *const *names, size_t n, size_t k, sc_tree_expr x,
                              bool is_string) {
    static const struct {
        const char *name, *sql;
    } known[] = {
        {"count", "count(:a)"},   {"count_distinct", "count(DISTINCT :a)"},
        {"mean", "avg(:b)"},      {"approx_count_distinct", "approx_count_distinct(:a)"},
        {"stddev", "stddev(:b)"}, {"min", "min(:a)"},
        {"max", "max(:a)"},
    };
    sc_tree_expr number = is_string ? SC_TEMPLATE(p, "try_cast(:a AS DOUBLE)", x) : x;
    const char *name = names[k];
    double share;
    for (size_t i = 0; i < SC_COUNTOF(known); i++)
        if (sc_str_ieqc(sc_str_c(name), known[i].name))
            return SC_TEMPLATE(p, known[i].sql, x, number);
    if (parse_share(name, &share))
        return percentile(p, names, n, k, number);
    return sc_tree_fail(p, invalid("summary()", SC_F("%s is neither a statistic nor a percentile such as 75%%", name)));
}

/* One aggregation makes an array with a struct for each statistic, and those become the rows. */
static const struct sc_ast_rel *summary(struct sc_df_planner *p, const struct sc_plan_input *in,
                                        const char *const *statistics, size_t n) {
    struct sc_tree_list rows = {0};
    for (size_t k = 0; k < n; k++) {
        struct sc_tree_list fields = {0};
        sc_tree_add(p, &fields, sc_tree_string(p, SC_STR("summary")));
        sc_tree_add(p, &fields,
                    SC_CALL(p, "nullif", sc_tree_string(p, sc_str_c(statistics[k])), sc_tree_string(p, SC_STR(""))));
        for (uint32_t i = 0; i < in->schema->n; i++) {
            const struct sc_field *column = &in->schema->fields[i];
            if (!sc_type_is_numeric(column->type) && !sc_type_is_string(column->type))
                continue;
            sc_tree_expr x = statistic(p, statistics, n, k, sc_tree_column(p, in, i), sc_type_is_string(column->type));
            sc_tree_add(p, &fields, sc_tree_string(p, column->name));
            sc_tree_add(p, &fields, sc_tree_cast(p, x, sc_type_of(SC_T_STRING)));
        }
        sc_tree_add(p, &rows, sc_tree_call(p, "named_struct", fields.v, fields.n));
    }
    sc_tree_expr all = sc_tree_alias(p, sc_tree_call(p, "array", rows.v, rows.n), SC_STR("rows"));
    const struct sc_ast_rel *one_row = sc_tree_group(p, in->rel, NULL, 0, &all, 1);
    return sc_tree_project(p, one_row, SC_TREE_ARGS(SC_CALL(p, "inline", sc_tree_named(p, SC_STR("rows")))));
}

struct sc_error *sc_plan_describe(struct sc_df_planner *p, const Connect__StatDescribe *m,
                                  const struct sc_ast_rel **ret) {
    static const char *const statistics[] = {"count", "mean", "stddev", "min", "max"};
    struct sc_plan_input in;
    struct sc_plan_input chosen;
    SC_TRY(sc_plan_input(p, m->input, &in));
    SC_TRY(sc_plan_columns(p, &in, (const char *const *)m->cols, m->n_cols, &chosen));
    *ret = summary(p, &chosen, statistics, SC_COUNTOF(statistics));
    return NULL;
}

struct sc_error *sc_plan_summary(struct sc_df_planner *p, const Connect__StatSummary *m,
                                 const struct sc_ast_rel **ret) {
    static const char *const usual[] = {"count", "mean", "stddev", "min", "25%", "50%", "75%", "max"};
    struct sc_plan_input in;
    SC_TRY(sc_plan_input(p, m->input, &in));
    *ret = m->n_statistics ? summary(p, &in, (const char *const *)m->statistics, m->n_statistics)
                           : summary(p, &in, usual, SC_COUNTOF(usual));
    return NULL;
}

/* ---- pairs of columns. As in Spark, null counts as zero. ---- */

static struct sc_error *of_pair(struct sc_df_planner *p, const char *name, const char *sql,
                                const Connect__Relation *input, const char *const names[2],
                                const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    sc_tree_expr values[2];
    SC_TRY(numeric_columns(p, name, input, names, 2, &in));
    for (uint32_t i = 0; i < 2; i++)
        values[i] = SC_TEMPLATE(p, "coalesce(CAST(:a AS DOUBLE), 0D)", sc_tree_column(p, &in, i));
    *ret = sc_tree_project(p, in.rel,
                           SC_TREE_ARGS(sc_tree_alias(p, SC_TEMPLATE(p, sql, values[0], values[1]), sc_str_c(name))));
    return NULL;
}

struct sc_error *sc_plan_cov(struct sc_df_planner *p, const Connect__StatCov *m, const struct sc_ast_rel **ret) {
    return of_pair(p, "cov", "coalesce(covar_samp(:a, :b), 0D)", m->input, (const char *[]){m->col1, m->col2}, ret);
}

struct sc_error *sc_plan_corr(struct sc_df_planner *p, const Connect__StatCorr *m, const struct sc_ast_rel **ret) {
    if (m->method && strcmp(m->method, "pearson") != 0)
        return invalid("corr", "the only method is pearson");
    return of_pair(p, "corr", "coalesce(corr(:a, :b), CAST('NaN' AS DOUBLE))", m->input,
                   (const char *[]){m->col1, m->col2}, ret);
}

struct sc_error *sc_plan_crosstab(struct sc_df_planner *p, const Connect__StatCrosstab *m,
                                  const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_plan_input pair;
    struct sc_plan_input counts;
    struct sc_tree_list values = {0};
    struct sc_tree_list items = {0};
    SC_TRY(sc_plan_input(p, m->input, &in));
    SC_TRY(sc_plan_columns(p, &in, (const char *[]){m->col1, m->col2}, 2, &pair));
    sc_tree_expr *parts = SC_NEW_N(p->a, sc_tree_expr, 3);
    const char *name = sc_arena_printf(p->a, "%s_%s", m->col1 ? m->col1 : "", m->col2 ? m->col2 : "");
    if (!parts || !name)
        return sc_error_no_memory();
    if (pair.schema->n != 2)
        return invalid("crosstab", "each name must mean one column");
    parts[0] = SC_TEMPLATE(p, "if(:a IS NULL, 'null', CAST(:a AS STRING))", sc_tree_column(p, &pair, 0));
    parts[0] = sc_tree_alias(p, parts[0], sc_str_c(name));
    parts[1] = SC_TEMPLATE(p, "replace(coalesce(CAST(:a AS STRING), 'null'), '`', '')", sc_tree_column(p, &pair, 1));
    parts[2] = SC_CALL(p, "count", sc_tree_int(p, 1));
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_plan_pivot_values(p, pair.rel, parts[1], &values));
    const struct sc_ast_rel pivot = {.kind = SC_R_PIVOT,
                                     .pivot = {pair.rel, 1, 1, (uint32_t)values.n, &parts[2], &parts[1], values.v,
                                               .has_groups = true, .n_groups = 1, .groups = &parts[0]}};
    SC_TRY(sc_plan_analyze(p, sc_tree_rel(p, pivot), &counts));
    for (uint32_t i = 0; i < counts.schema->n; i++) {
        sc_tree_expr x = sc_tree_column(p, &counts, i);
        sc_tree_add(p, &items,
                    i ? sc_tree_alias(p, SC_TEMPLATE(p, "coalesce(:a, 0L)", x), counts.schema->fields[i].name) : x);
    }
    *ret = sc_tree_project(p, counts.rel, items.v, items.n);
    return NULL;
}

/* ---- distributions ---- */

struct sc_error *sc_plan_quantiles(struct sc_df_planner *p, const Connect__StatApproxQuantile *m,
                                   const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_tree_list shares = {0};
    struct sc_tree_list columns = {0};
    if (!(m->relative_error >= 0))
        return invalid("approxQuantile", "the relative error must not be negative");
    SC_TRY(numeric_columns(p, "approxQuantile", m->input, (const char *const *)m->cols, m->n_cols, &in));
    for (size_t i = 0; i < m->n_probabilities; i++)
        sc_tree_add(p, &shares, sc_tree_double(p, m->probabilities[i]));
    double accuracy = m->relative_error > 0 ? SC_MAX(ceil(1 / m->relative_error), 1.0) : INT32_MAX;
    for (uint32_t i = 0; i < m->n_cols; i++)
        sc_tree_add(p, &columns,
                    SC_TEMPLATE(p, "coalesce(approx_percentile(nanvl(CAST(:a AS DOUBLE), NULL), :b, :c), array())",
                                sc_tree_column(p, &in, i), sc_tree_call(p, "array", shares.v, shares.n),
                                sc_tree_int(p, (int32_t)SC_MIN(accuracy, (double)INT32_MAX))));
    sc_tree_expr all = sc_tree_alias(p, sc_tree_call(p, "array", columns.v, columns.n), SC_STR("approx_quantile"));
    *ret = sc_tree_group(p, in.rel, NULL, 0, &all, 1);
    return NULL;
}

/* Exactly the values with at least this share of the rows; Spark may add false positives. */
static const struct sc_ast_rel *frequent(struct sc_df_planner *p, const struct sc_plan_input *in, uint32_t i,
                                         double support, const char *name) {
    sc_tree_expr column = sc_tree_column(p, in, i);
    sc_tree_expr is_frequent =
        SC_TEMPLATE(p, "count(1) >= sum(count(1)) OVER () * :a AS frequent", sc_tree_double(p, support));
    const struct sc_ast_rel *counted =
        sc_tree_group(p, in->rel, &column, 1, SC_TREE_ARGS(sc_tree_alias(p, column, SC_STR("item")), is_frequent));
    sc_tree_expr items = SC_TEMPLATE(p, "flatten(collect_list(array(:a)))", sc_tree_named(p, SC_STR("item")));
    const char *title = sc_arena_printf(p->a, "%s_freqItems", name);
    if (!title)
        return sc_tree_fail(p, sc_error_no_memory());
    return sc_tree_project(p, sc_tree_filter(p, counted, sc_tree_named(p, SC_STR("frequent"))),
                           SC_TREE_ARGS(sc_tree_alias(p, items, sc_str_c(title))));
}

struct sc_error *sc_plan_frequent_items(struct sc_df_planner *p, const Connect__StatFreqItems *m,
                                        const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_plan_input chosen;
    double support = m->has_support ? m->support : 0.01;
    if (!(support >= 1e-4 && support <= 1) || !m->n_cols)
        return invalid("freqItems", "it requires columns, and a support between 0.0001 and 1");
    SC_TRY(sc_plan_input(p, m->input, &in));
    SC_TRY(sc_plan_columns(p, &in, (const char *const *)m->cols, m->n_cols, &chosen));
    if (chosen.schema->n != m->n_cols)
        return invalid("freqItems", "each name must mean one column");
    for (uint32_t i = 0; i < m->n_cols; i++) {
        const struct sc_ast_rel *one = frequent(p, &chosen, i, support, m->cols[i]);
        *ret = i ? sc_tree_rel(
                       p, (struct sc_ast_rel){.kind = SC_R_JOIN, .join = {.cross = true, .left = *ret, .right = one}})
                 : one;
    }
    return NULL;
}

struct sc_error *sc_plan_sample_by(struct sc_df_planner *p, const Connect__StatSampleBy *m,
                                   const struct sc_ast_rel **ret) {
    const struct sc_ast_rel *from;
    struct sc_tree_list branches = {0};
    sc_tree_expr column;
    SC_TRY(sc_plan_tree(p, m->input, &from));
    SC_TRY(sc_plan_expr(p, m->col, &column));
    for (size_t i = 0; i < m->n_fractions; i++) {
        sc_tree_expr stratum;
        if (!(m->fractions[i]->fraction >= 0 && m->fractions[i]->fraction <= 1))
            return invalid("sampleBy", "each fraction must be between 0 and 1");
        SC_TRY(sc_plan_literal(p, m->fractions[i]->stratum, &stratum));
        sc_tree_add(p, &branches, SC_CALL(p, "<=>", column, stratum));
        sc_tree_add(p, &branches, sc_tree_double(p, m->fractions[i]->fraction));
    }
    sc_tree_add(p, &branches, sc_tree_double(p, 0));
    sc_tree_expr fraction = m->n_fractions ? sc_tree_node(p, SC_A_CASE, branches.v, branches.n) : sc_tree_double(p, 0);
    sc_tree_expr draw = m->has_seed ? SC_CALL(p, "rand", sc_tree_long(p, m->seed)) : sc_tree_call(p, "rand", NULL, 0);
    *ret = sc_tree_filter(p, from, SC_CALL(p, "<", draw, fraction));
    return NULL;
}
