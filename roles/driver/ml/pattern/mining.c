/* Counts the items, replaces the frequent ones by their ranks, shuffles the rows by group, and mines each group in its
 * partition (roles/common/ml/pattern/pattern.h). PrefixSpan requires no other step. */
#include "mining.h"

#include <math.h>

#define GROUPS_PER_CORE 2u /* evens out their sizes; but each group may get a copy of each row */

static struct sc_error *items_column(struct sc_ml_call *c, const struct sc_plan_input *data,
                                     const struct sc_ml_mining_request *request, struct sc_ml_column *ret) {
    SC_TRY(sc_ml_column(c, data, request->column, SC_ML_ANY, ret));
    const struct sc_type *t = ret->field->type;
    if (t->id != SC_T_ARRAY || (request->of_sequences && t->fields[0].type->id != SC_T_ARRAY))
        return sc_ml_input_error(c, "The input column %s must be an array%s, but got %s", request->column,
                                 request->of_sequences ? " of arrays" : "", sc_type_name(c->p->a, t));
    return NULL;
}

static sc_tree_expr convert(struct sc_df_planner *p, const struct sc_native *f, bool of_sequences,
                            struct sc_ml_words keys, const struct sc_type *returns, const char *column) {
    struct sc_buf lookup = sc_ml_lookup_model(of_sequences, 0, keys.v, keys.n);
    return sc_job_scalar(p, f, &lookup, returns, SC_TREE_ARGS(sc_tree_named(p, sc_str_c(column))));
}

static struct sc_error *frequent_keys(struct sc_df_planner *p, const struct sc_plan_input *rows, bool of_sequences,
                                      int64_t count_min, struct sc_ml_words *ret) {
    sc_tree_expr keys =
        convert(p, &sc_ml_item_keys, of_sequences, (struct sc_ml_words){0}, sc_job_type(p, "ARRAY<BINARY>"), "v");
    const char *sql = "SELECT k, count(*) AS n FROM (SELECT explode(v) AS k FROM t0) GROUP BY k HAVING n >= :a "
                      "ORDER BY n DESC, k";
    const struct sc_ast_rel *ranked =
        sc_job_query(p, sql, SC_TABLES(sc_ml_select_values(p, rows, keys)), SC_TREE_ARGS(sc_tree_long(p, count_min)));
    return sc_ml_collect_words(p, ranked, &p->scratch, ret);
}

static const struct sc_ast_rel *map(struct sc_df_planner *p, const struct sc_native *f,
                                    const struct sc_ml_mining *options, const struct sc_ast_rel *input,
                                    const char *columns_ddl) {
    struct sc_buf model = {0};
    sc_put_array(&model, options, 1, sizeof *options);
    return sc_job_map(p, f, &model, input, columns_ddl);
}

struct sc_error *sc_ml_mine(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_mining_request request,
                            struct sc_ml_patterns *ret) {
    struct sc_df_planner *p = c->p;
    const bool of_sequences = request.of_sequences;
    struct sc_ml_column column;
    struct sc_plan_input rows, mined;
    struct sc_plan_rows count;
    struct sc_ml_words keys;
    uint32_t n_cores;
    SC_TRY(items_column(c, data, &request, &column));
    SC_TRY(sc_job_cache(p, SC_QUERY(p, "SELECT v FROM t0 WHERE v IS NOT NULL", sc_ml_select_values(p, data, column.x)),
                        &rows));
    SC_TRY(sc_plan_collect(p, SC_QUERY(p, "SELECT count(*) FROM t0", rows.rel), &count));
    ret->n_rows = count.v[0][0].i;
    struct sc_ml_mining options = {.count_min = (int64_t)ceil(fmin(request.support_min, 2) * (double)ret->n_rows),
                                   .length_max = request.length_max};
    SC_TRY(frequent_keys(p, &rows, of_sequences, options.count_min, &keys));
    SC_TRY(sc_job_parallelism(p, &n_cores));
    options.n_items = keys.n;
    options.n_groups = request.n_partitions ? request.n_partitions : GROUPS_PER_CORE * n_cores;
    options.n_groups = SC_MIN(SC_MIN(options.n_groups, SC_ML_GROUPS_MAX), SC_MAX(keys.n, 1u));

    sc_tree_expr ranks = convert(p, &sc_ml_item_ranks, of_sequences, keys, sc_job_type(p, "ARRAY<INT>"), "v");
    const struct sc_ast_rel *parts = map(p, of_sequences ? &sc_ml_split_sequences : &sc_ml_split_transactions, &options,
                                         sc_ml_select_values(p, &rows, ranks), "part INT, ranks ARRAY<INT>");
    const struct sc_ast_rel *patterns =
        map(p, of_sequences ? &sc_ml_prefix_span_mine : &sc_ml_fp_growth_mine, &options,
            sc_ml_partition(p, parts, options.n_groups, "part"), "ranks ARRAY<INT>, freq BIGINT");
    SC_TRY(sc_job_cache(p, patterns, &mined));
    const struct sc_type *type = sc_type_copy(p->a, column.field->type);
    SC_TRY_ALLOC(type);
    sc_tree_expr items = convert(p, &sc_ml_ranked_items, of_sequences, keys, type, "ranks");
    ret->rel =
        SC_QUERY(p,
                 of_sequences ? "SELECT nvl(v, array()) AS sequence, nvl(freq, 0) AS freq FROM t0"
                              : "SELECT nvl(v, array()) AS items, nvl(freq, 0) AS freq FROM t0",
                 sc_tree_project(p, mined.rel,
                                 SC_TREE_ARGS(sc_tree_alias(p, items, SC_STR("v")), sc_tree_column(p, &mined, 1))));
    return sc_tree_error(p);
}

/* ---- PrefixSpan ---- */

const struct sc_ml_class sc_ml_prefix_span = {"fpm.PrefixSpan"};

/* (DataFrame, minSupport, maxPatternLength, maxLocalProjDBSize, sequenceCol). The fourth is a hint that is not needed:
 * a projected database consists of positions. */
static SC_ML_CALLBACK(find_sequential_patterns) {
    struct sc_ml_call call = {c->p, &sc_ml_prefix_span, &(struct sc_ml_params){.uid = "PrefixSpan"}};
    const struct sc_ml_mining_request request = {sc_arena_str(c->p->a, args[4].value.v.s).p, true, args[1].value.v.f,
                                                 args[2].value.v.i};
    struct sc_plan_input data;
    struct sc_ml_patterns patterns;
    SC_TRY_ALLOC(request.column);
    if (!(request.support_min >= 0) || request.length_max < 1 || args[3].value.v.i < 1)
        return sc_ml_input_error(&call, "minSupport must not be negative, and maxPatternLength and "
                                        "maxLocalProjDBSize must be positive");
    SC_TRY(sc_plan_analyze(c->p, args[0].frame, &data));
    SC_TRY(sc_ml_mine(&call, &data, request, &patterns));
    ret->frame = patterns.rel;
    return NULL;
}

const struct sc_ml_method sc_ml_find_sequential_patterns = {"prefixSpanFindFrequentSequentialPatterns", "tdils",
                                                            find_sequential_patterns};
