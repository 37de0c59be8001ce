/* Operations that choose, order and distribute rows, and keep the columns. */
#include "roles/common/functions/math/jvm_random.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/streaming/query.h"
#include "step.h"
#include "java/java.h"

struct sc_error *sc_plan_project(struct sc_df_planner *p, const Connect__Project *m, const struct sc_ast_rel **ret) {
    const struct sc_ast_rel *from = NULL;
    sc_tree_expr *items;
    if (m->input)
        SC_TRY(sc_plan_tree(p, m->input, &from));
    SC_TRY(sc_plan_exprs(p, m->expressions, m->n_expressions, &items));
    *ret = sc_tree_project(p, from, items, m->n_expressions);
    return NULL;
}

/* filter() and sort() directly after agg() may use further aggregates, as HAVING and ORDER BY do. *ret_aggregate is
 * that aggregation, or NULL. */
static struct sc_error *input_of(struct sc_df_planner *p, const Connect__Relation *r, const struct sc_ast_rel **ret,
                                 const struct sc_ast_select **ret_aggregate) {
    struct sc_dataframe *df;
    struct sc_plan_input in;
    SC_TRY(sc_plan_relation(p, r, &df));
    SC_TRY(sc_plan_use(p, df, &in));
    *ret = in.rel;
    *ret_aggregate = df->tree->kind == SC_R_SELECT && df->tree->select->has_group ? df->tree->select : NULL;
    return NULL;
}

struct sc_error *sc_plan_filter(struct sc_df_planner *p, const Connect__Filter *m, const struct sc_ast_rel **ret) {
    const struct sc_ast_rel *from;
    const struct sc_ast_select *aggregate;
    sc_tree_expr condition;
    SC_TRY(input_of(p, m->input, &from, &aggregate));
    if (sc_java_of_objects(m->condition)) {
        struct sc_ast_expr *call;
        SC_TRY(sc_plan_java_row_call(p, sc_java_of_objects(m->condition), "filter", false, &call));
        *ret = sc_tree_filter(p, from, call);
        return NULL;
    }
    SC_TRY(sc_plan_expr(p, m->condition, &condition));
    if (aggregate && condition->kind == SC_A_CALL) {
        struct sc_ast_select having = *aggregate;
        having.having = having.having ? SC_CALL(p, "and", having.having, condition)
                                      : SC_CALL(p, "and", condition, sc_tree_bool(p, true));
        p->step->fallback = sc_tree_select(p, having);
    }
    *ret = sc_tree_filter(p, from, condition);
    return NULL;
}

static struct sc_ast_rel *sorted(struct sc_df_planner *p, const struct sc_ast_rel *select,
                                 const struct sc_ast_sort *keys, size_t n, bool global) {
    return sc_tree_query(p, (struct sc_ast_query){.body = select,
                                                  .order = keys,
                                                  .n_order = (uint32_t)n,
                                                  .sort_scope = global ? SC_SORT_ORDER : SC_SORT_PARTITION});
}

struct sc_error *sc_plan_sort(struct sc_df_planner *p, const Connect__Sort *m, const struct sc_ast_rel **ret) {
    const struct sc_ast_rel *from;
    const struct sc_ast_select *aggregate;
    struct sc_ast_sort *keys;
    SC_TRY(input_of(p, m->input, &from, &aggregate));
    SC_TRY(sc_plan_sort_keys(p, m->order, m->n_order, &keys));
    if (aggregate)
        p->step->fallback = sorted(p, sc_tree_select(p, *aggregate), keys, m->n_order, m->is_global);
    *ret = sorted(p, sc_tree_filter(p, from, NULL), keys, m->n_order, m->is_global);
    return NULL;
}

struct sc_error *sc_plan_limit(struct sc_df_planner *p, const Connect__Limit *m, const struct sc_ast_rel **ret) {
    SC_TRY(sc_plan_tree(p, m->input, ret));
    *ret = sc_tree_limit(p, *ret, m->limit);
    return NULL;
}

struct sc_error *sc_plan_offset(struct sc_df_planner *p, const Connect__Offset *m, const struct sc_ast_rel **ret) {
    SC_TRY(sc_plan_tree(p, m->input, ret));
    *ret = sc_tree_query(p, (struct sc_ast_query){.body = *ret, .offset = sc_tree_int(p, m->offset)});
    return NULL;
}

static struct sc_tree_list columns_of(struct sc_df_planner *p, const struct sc_plan_input *in, uint32_t n) {
    struct sc_tree_list items = {0};
    for (uint32_t i = 0; i < n; i++)
        sc_tree_add(p, &items, sc_tree_column(p, in, i));
    return items;
}

static const struct sc_ast_rel *sorted_by_column(struct sc_df_planner *p, const struct sc_plan_input *in,
                                                 uint32_t column, bool desc) {
    struct sc_ast_sort *key = SC_TREE_NEW(p, struct sc_ast_sort, 1);
    if (key)
        *key = (struct sc_ast_sort){.expr = sc_tree_column(p, in, column), .desc = desc};
    return sorted(p, sc_tree_filter(p, in->rel, NULL), key, 1, true);
}

/* A top-N by the rows' places in the result, so each task keeps only its last rows. A pinned row ID would not do: it
 * orders groups and joined rows by their values, which collect() does not. */
struct sc_error *sc_plan_tail(struct sc_df_planner *p, const Connect__Tail *m, const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    SC_TRY(sc_plan_input(p, m->input, &in));
    if (m->limit < 0)
        return SC_ERR(INVALID_LIMIT, {"name", "tail"}, {"expr", SC_F("\"%d\"", m->limit)}, {"v", SC_F("%d", m->limit)});
    const uint32_t n = in.schema->n;
    struct sc_tree_list items = columns_of(p, &in, n);
    sc_tree_add(p, &items, sc_tree_call(p, "physical row id", NULL, 0));
    SC_TRY(sc_plan_analyze(p, sc_tree_project(p, in.rel, items.v, items.n), &in));
    SC_TRY(sc_plan_analyze(p, sc_tree_limit(p, sorted_by_column(p, &in, n, true), m->limit), &in));
    SC_TRY(sc_plan_analyze(p, sorted_by_column(p, &in, n, false), &in));
    items = columns_of(p, &in, n);
    *ret = sc_tree_project(p, in.rel, items.v, items.n);
    return NULL;
}

struct sc_error *sc_plan_alias(struct sc_df_planner *p, const Connect__SubqueryAlias *m,
                               const struct sc_ast_rel **ret) {
    const struct sc_ast_rel *from;
    SC_TRY(sc_plan_tree(p, m->input, &from));
    struct sc_ast_rel *named = from->plan_id ? sc_tree_filter(p, from, NULL) : sc_tree_rel(p, *from);
    if (named)
        named->alias.name = sc_tree_copy(p, sc_str_c(m->alias));
    *ret = named;
    return NULL;
}

/* ---- samples ---- */

/* The splits of randomSplit() are disjoint only if each of them sees the rows in the same order. */
static const struct sc_ast_rel *in_fixed_order(struct sc_df_planner *p, const struct sc_plan_input *in) {
    struct sc_ast_sort *keys = SC_TREE_NEW(p, struct sc_ast_sort, in->schema->n);
    size_t n = 0;
    for (uint32_t i = 0; keys && i < in->schema->n; i++) {
        const struct sc_type *t = in->schema->fields[i].type;
        if (!sc_type_has(t, SC_T_MAP) && !sc_type_has(t, SC_T_VARIANT) && !sc_type_has(t, SC_T_INTERVAL) &&
            !sc_type_is_geo(t))
            keys[n++].expr = sc_tree_column(p, in, i);
    }
    return n ? sorted(p, sc_tree_filter(p, in->rel, NULL), keys, n, false) : in->rel;
}

static sc_tree_expr draw_of(struct sc_df_planner *p, const Connect__Sample *m, double fraction) {
    const sc_tree_expr args[] = {sc_tree_double(p, SC_MAX(fraction, 0)), sc_tree_long(p, m->seed)};
    if (m->with_replacement)
        return sc_tree_call(p, "poisson draw", args, m->has_seed ? 2 : 1);
    return sc_tree_call(p, "rand", args + 1, m->has_seed ? 1 : 0);
}

struct sc_error *sc_plan_sample(struct sc_df_planner *p, const Connect__Sample *m, const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_plan_input drawn;
    double fraction = m->upper_bound - m->lower_bound;
    double most = m->with_replacement ? SC_POISSON_MEAN_MAX : 1;
    if (!(fraction >= -1e-6 && fraction <= most + 1e-6))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid sampling fraction"},
                      {"reason", SC_F("%g is not between 0 and %g", fraction, most)});
    SC_TRY(sc_plan_input(p, m->input, &in));
    const struct sc_ast_rel *from = m->deterministic_order ? in_fixed_order(p, &in) : in.rel;
    sc_tree_expr draw = sc_tree_alias(p, draw_of(p, m, fraction), SC_STR("sample: draw"));
    SC_TRY(sc_plan_analyze(p, sc_tree_project(p, from, SC_TREE_ARGS(sc_tree_star(p), draw)), &drawn));
    draw = sc_tree_column(p, &drawn, in.schema->n);
    struct sc_tree_list items = columns_of(p, &drawn, in.schema->n);
    struct sc_ast_select s = {.from = drawn.rel, .items = items.v, .n_items = (uint32_t)items.n};
    if (m->with_replacement) {
        sc_tree_expr repeats = SC_CALL(p, "explode", SC_CALL(p, "array_repeat", draw, draw));
        s.from = sc_tree_project(p, drawn.rel, SC_TREE_ARGS(sc_tree_star(p), repeats));
    } else {
        s.where = SC_CALL(p, "and", SC_CALL(p, ">=", draw, sc_tree_double(p, m->lower_bound)),
                          SC_CALL(p, "<", draw, sc_tree_double(p, m->upper_bound)));
    }
    *ret = sc_tree_select(p, s);
    return NULL;
}

/* ---- duplicates ---- */

static struct sc_error *mark_keys(struct sc_df_planner *p, const Connect__Deduplicate *m, const struct sc_schema *s,
                                  bool *is_key) {
    for (size_t k = 0; k < m->n_column_names; k++) {
        const struct sc_str name = sc_str_c(m->column_names[k]);
        if (sc_plan_find_field(p, s->fields, s->n, name) == s->n)
            return sc_plan_no_column(p, s, name);
        for (uint32_t i = 0; i < s->n; i++)
            is_key[i] |= sc_plan_is_named(p, s->fields, s->n, i, name);
    }
    return NULL;
}

struct sc_error *sc_plan_deduplicate(struct sc_df_planner *p, const Connect__Deduplicate *m,
                                     const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    if (m->all_columns_as_keys) {
        struct sc_dataframe *df;
        SC_TRY(sc_plan_relation(p, m->input, &df));
        if (m->within_watermark || (df->resolved && sc_dataframe_is_streaming(df))) {
            SC_TRY(sc_plan_input(p, m->input, &in));
            return sc_plan_deduplicate_stream(p, &in, NULL, m->within_watermark, ret);
        }
        SC_TRY(sc_plan_tree(p, m->input, ret));
        const struct sc_ast_rel *all = sc_tree_filter(p, *ret, NULL);
        SC_TRY(sc_tree_error(p));
        struct sc_ast_select distinct = *all->select;
        distinct.distinct = true;
        *ret = sc_tree_select(p, distinct);
        return NULL;
    }
    struct sc_tree_list keys = {0};
    struct sc_tree_list items = {0};
    SC_TRY(sc_plan_input(p, m->input, &in));
    bool *is_key = SC_NEW_N(&p->scratch, bool, in.schema->n);
    SC_TRY_ALLOC(is_key);
    SC_TRY(mark_keys(p, m, in.schema, is_key));
    if (m->within_watermark || sc_dataframe_is_streaming(in.df))
        return sc_plan_deduplicate_stream(p, &in, is_key, m->within_watermark, ret);
    for (uint32_t i = 0; i < in.schema->n; i++) {
        sc_tree_expr x = sc_tree_column(p, &in, i);
        if (is_key[i])
            sc_tree_add(p, &keys, x);
        sc_tree_add(p, &items, is_key[i] ? x : sc_tree_alias_as(p, SC_CALL(p, "first", x), &in.schema->fields[i]));
    }
    struct sc_ast_rel *rel =
        keys.n ? sc_tree_group(p, in.rel, keys.v, keys.n, items.v, items.n) : sc_tree_limit(p, in.rel, 1);
    SC_TRY(sc_tree_error(p));
    rel->by_position = true;
    if (keys.n) /* it was made just now */
        ((struct sc_ast_select *)(uintptr_t)rel->select)->deduplicates = true;
    *ret = rel;
    return NULL;
}

/* ---- hints and partitions ---- */

static struct sc_error *all_columns(struct sc_df_planner *p, const Connect__Relation *input,
                                    struct sc_ast_select *ret) {
    const struct sc_ast_rel *from;
    SC_TRY(sc_plan_tree(p, input, &from));
    from = sc_tree_filter(p, from, NULL);
    SC_TRY(sc_tree_error(p));
    *ret = *from->select;
    return NULL;
}

struct sc_error *sc_plan_hint(struct sc_df_planner *p, const Connect__Hint *m, const struct sc_ast_rel **ret) {
    struct sc_ast_select s;
    struct sc_ast_hint *hint = SC_NEW(p->a, struct sc_ast_hint);
    sc_tree_expr *args;
    SC_TRY_ALLOC(hint);
    SC_TRY(all_columns(p, m->input, &s));
    SC_TRY(sc_plan_exprs(p, m->parameters, m->n_parameters, &args));
    *hint = (struct sc_ast_hint){sc_tree_copy(p, sc_str_c(m->name)), (uint32_t)m->n_parameters, args};
    s.hints = hint;
    s.n_hints = 1;
    *ret = sc_tree_select(p, s);
    return NULL;
}

/* `count` NULL: the session's number of partitions. */
static struct sc_error *repartition(struct sc_df_planner *p, const Connect__Relation *input, const int32_t *count,
                                    struct sc_ast_repartition how, const struct sc_ast_rel **ret) {
    struct sc_ast_select s;
    struct sc_ast_repartition *copy = SC_NEW(p->a, struct sc_ast_repartition);
    SC_TRY_ALLOC(copy);
    if (count && (*count < 1 || *count > (int32_t)SC_REPARTITION_MAX))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid number of partitions"},
                      {"reason", SC_F("%d must be positive and at most %" PRIu32, *count, SC_REPARTITION_MAX)});
    SC_TRY(all_columns(p, input, &s));
    *copy = how;
    copy->n = count ? (uint32_t)*count : 0;
    s.repartition = copy;
    *ret = sc_tree_select(p, s);
    return NULL;
}

struct sc_error *sc_plan_repartition(struct sc_df_planner *p, const Connect__Repartition *m,
                                     const struct sc_ast_rel **ret) {
    const struct sc_ast_repartition how = {.how = m->shuffle ? SC_PARTITIONING_ROUND_ROBIN : SC_PARTITIONING_COALESCE};
    return repartition(p, m->input, &m->num_partitions, how, ret);
}

struct sc_error *sc_plan_repartition_by(struct sc_df_planner *p, const Connect__RepartitionByExpression *m,
                                        const struct sc_ast_rel **ret) {
    struct sc_ast_sort *keys = SC_NEW_N(p->a, struct sc_ast_sort, m->n_partition_exprs);
    size_t n_ordered = 0;
    SC_TRY_ALLOC(keys);
    if (m->n_partition_exprs == 1 && m->has_num_partitions &&
        m->partition_exprs[0]->expr_type_case == CONNECT__EXPRESSION__EXPR_TYPE_DIRECT_SHUFFLE_PARTITION_ID) {
        const struct sc_ast_repartition by_id = {.how = SC_PARTITIONING_BY_ID, .keys = keys, .n_keys = 1};
        SC_TRY(sc_plan_expr(p, m->partition_exprs[0]->direct_shuffle_partition_id->child, &keys[0].expr));
        return repartition(p, m->input, &m->num_partitions, by_id, ret);
    }
    for (size_t i = 0; i < m->n_partition_exprs; i++) {
        const Connect__Expression *x = m->partition_exprs[i];
        struct sc_ast_sort *ordered;
        if (x->expr_type_case != CONNECT__EXPRESSION__EXPR_TYPE_SORT_ORDER) {
            SC_TRY(sc_plan_expr(p, x, &keys[i].expr));
            continue;
        }
        SC_TRY(sc_plan_sort_keys(p, &x->sort_order, 1, &ordered));
        keys[i] = *ordered;
        n_ordered++;
    }
    if (n_ordered && n_ordered != m->n_partition_exprs)
        return sc_plan_invalid("either all or none of the partitioning expressions must have an order");
    const struct sc_ast_repartition how = {.how = n_ordered ? SC_PARTITIONING_RANGE : SC_PARTITIONING_HASH,
                                           .keys = keys,
                                           .n_keys = (uint32_t)m->n_partition_exprs};
    return repartition(p, m->input, m->has_num_partitions ? &m->num_partitions : NULL, how, ret);
}

/* ---- table functions ---- */

static struct sc_ast_rel *table_function(struct sc_df_planner *p, sc_tree_expr call) {
    return sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_FUNCTION, .function = call});
}

struct sc_error *sc_plan_range(struct sc_df_planner *p, const Connect__Range *m, const struct sc_ast_rel **ret) {
    const sc_tree_expr args[] = {sc_tree_long(p, m->start), sc_tree_long(p, m->end), sc_tree_long(p, m->step),
                                 sc_tree_int(p, m->num_partitions)};
    *ret = table_function(p, sc_tree_call(p, "range", args, m->has_num_partitions ? 4 : 3));
    return NULL;
}

struct sc_error *sc_plan_table_function(struct sc_df_planner *p, const Connect__UnresolvedTableValuedFunction *m,
                                        const struct sc_ast_rel **ret) {
    sc_tree_expr *args;
    SC_TRY(sc_plan_exprs(p, m->arguments, m->n_arguments, &args));
    struct sc_ast_expr *call = sc_tree_node(p, SC_A_CALL, args, m->n_arguments);
    *ret = table_function(p, call);
    return call ? sc_plan_name(p, m->function_name, &call->name) : NULL;
}
