/* groupBy(), rollup(), cube(), groupingSets(), pivot() and unpivot(). */
#include "roles/common/conf/flag.h"
#include "roles/driver/compiler/logical.h"
#include "step.h"
#include "java/java.h"

#define GROUP_TYPE(name) CONNECT__AGGREGATE__GROUP_TYPE__GROUP_TYPE_##name
#define PIVOT_VALUES_DEFAULT 10000

/* A key without its alias. An integer is a constant here, and not a position as in SQL. */
static sc_tree_expr key_of(struct sc_df_planner *p, sc_tree_expr x) {
    if (x->kind == SC_A_ALIAS)
        x = x->args[0];
    return x->kind == SC_A_LITERAL && x->type->id == SC_T_INT ? sc_tree_cast(p, x, x->type) : x;
}

static struct sc_ast_group *groups_of(struct sc_df_planner *p, const sc_tree_expr *keys, size_t n, size_t spare) {
    struct sc_ast_group *groups = SC_TREE_NEW(p, struct sc_ast_group, n + spare);
    for (size_t i = 0; groups && i < n; i++)
        groups[i] = (struct sc_ast_group){.kind = SC_G_EXPR, .expr = key_of(p, keys[i])};
    return groups;
}

static struct sc_error *grouping_sets(struct sc_df_planner *p, const Connect__Aggregate *m, struct sc_ast_group *ret) {
    struct sc_ast_group *sets = SC_NEW_N(p->a, struct sc_ast_group, m->n_grouping_sets);
    SC_TRY_ALLOC(sets);
    for (size_t i = 0; i < m->n_grouping_sets; i++) {
        size_t n = m->grouping_sets[i]->n_grouping_set;
        sc_tree_expr *keys;
        SC_TRY(sc_plan_exprs(p, m->grouping_sets[i]->grouping_set, n, &keys));
        sets[i] = (struct sc_ast_group){.kind = SC_G_SET, .parts = groups_of(p, keys, n, 0), .n_parts = (uint32_t)n};
    }
    *ret = (struct sc_ast_group){.kind = SC_G_SETS, .parts = sets, .n_parts = (uint32_t)m->n_grouping_sets};
    return NULL;
}

static struct sc_error *group(struct sc_df_planner *p, const Connect__Aggregate *m, const sc_tree_expr *keys,
                              struct sc_ast_select *s) {
    uint32_t n = (uint32_t)m->n_grouping_expressions;
    struct sc_ast_group *groups = groups_of(p, keys, n, 1);
    SC_TRY(sc_tree_error(p));
    s->has_group = true;
    s->groups = groups;
    s->n_groups = n;
    if (m->group_type == GROUP_TYPE(GROUPING_SETS)) {
        s->grouping_columns = true;
        s->n_groups++;
        return grouping_sets(p, m, &groups[n]);
    }
    if (n && (m->group_type == GROUP_TYPE(ROLLUP) || m->group_type == GROUP_TYPE(CUBE))) {
        groups[n] = (struct sc_ast_group){
            .kind = m->group_type == GROUP_TYPE(CUBE) ? SC_G_CUBE : SC_G_ROLLUP, .parts = groups, .n_parts = n};
        s->groups = &groups[n];
        s->n_groups = 1;
    }
    return NULL;
}

/* ---- pivot ---- */

struct sc_error *sc_plan_pivot_values(struct sc_df_planner *p, const struct sc_ast_rel *from, sc_tree_expr column,
                                      struct sc_tree_list *ret) {
    const char *said = sc_conf_get(sc_session_conf(p->session), "spark.sql.pivotMaxValues");
    long most = said ? SC_MIN(SC_MAX(strtol(said, NULL, 10), 0), INT32_MAX - 1) : PIVOT_VALUES_DEFAULT;
    struct sc_plan_input values;
    struct sc_plan_rows rows;
    sc_tree_expr key = key_of(p, column);
    SC_TRY(sc_plan_analyze(p, sc_tree_group(p, from, &key, 1, &column, 1), &values));
    const struct sc_ast_sort order = {.expr = sc_tree_column(p, &values, 0)};
    SC_TRY(sc_plan_collect(p, sc_tree_limit(p, sc_tree_sort(p, values.rel, &order, 1), (int32_t)most + 1), &rows));
    if (rows.n > (uint64_t)most)
        return SC_ERR(PIVOT_TOO_MANY, {"pivotColumn", sc_tree_copy(p, rows.schema.fields[0].name).p},
                      {"maxValues", SC_F("%ld", most)});
    for (uint64_t i = 0; i < rows.n; i++)
        sc_tree_add(p, ret, sc_tree_literal(p, rows.schema.fields[0].type, rows.v[i][0]));
    return NULL;
}

static struct sc_error *pivot(struct sc_df_planner *p, const Connect__Aggregate *m, struct sc_ast_rel *r) {
    struct sc_tree_list values = {0};
    sc_tree_expr *column;
    if (!m->pivot)
        return sc_plan_invalid("a pivot has no column");
    SC_TRY(sc_plan_exprs(p, &m->pivot->col, 1, &column));
    for (size_t i = 0; i < m->pivot->n_values; i++) {
        sc_tree_expr value;
        SC_TRY(sc_plan_literal(p, m->pivot->values[i], &value));
        sc_tree_add(p, &values, value);
    }
    if (!m->pivot->n_values)
        SC_TRY(sc_plan_pivot_values(p, r->pivot.input, column[0], &values));
    r->pivot.columns = column;
    r->pivot.n_columns = 1;
    r->pivot.values = values.v;
    r->pivot.n_values = (uint32_t)values.n;
    return NULL;
}

struct sc_error *sc_plan_aggregate(struct sc_df_planner *p, const Connect__Aggregate *m,
                                   const struct sc_ast_rel **ret) {
    const struct sc_ast_rel *from;
    sc_tree_expr *keys;
    sc_tree_expr *aggregates;
    *ret = NULL;
    SC_TRY(sc_plan_java_aggregate(p, m, ret));
    if (*ret)
        return NULL;
    SC_TRY(sc_plan_tree(p, m->input, &from));
    SC_TRY(sc_plan_exprs(p, m->grouping_expressions, m->n_grouping_expressions, &keys));
    SC_TRY(sc_plan_exprs(p, m->aggregate_expressions, m->n_aggregate_expressions, &aggregates));
    if (m->group_type == GROUP_TYPE(PIVOT)) {
        struct sc_ast_rel r = {.kind = SC_R_PIVOT,
                               .depth = from->depth,
                               .pivot = {.input = from,
                                         .aggs = aggregates,
                                         .n_aggs = (uint32_t)m->n_aggregate_expressions,
                                         .has_groups = true,
                                         .groups = keys,
                                         .n_groups = (uint32_t)m->n_grouping_expressions}};
        SC_TRY(pivot(p, m, &r));
        *ret = sc_tree_rel(p, r);
        return NULL;
    }
    struct sc_tree_list items = {0};
    const bool shows_keys = sc_conf_flag(sc_session_conf(p->session), "spark.sql.retainGroupColumns", true);
    for (size_t i = 0; shows_keys && i < m->n_grouping_expressions; i++)
        sc_tree_add(p, &items, keys[i]);
    for (size_t i = 0; i < m->n_aggregate_expressions; i++)
        sc_tree_add(p, &items, aggregates[i]);
    struct sc_ast_select s = {.from = from, .items = items.v, .n_items = (uint32_t)items.n};
    SC_TRY(group(p, m, keys, &s));
    *ret = sc_tree_select(p, s);
    return NULL;
}

/* ---- unpivot ---- */

static bool is_id(const struct sc_plan_input *ids, const struct sc_attr *column) {
    for (uint32_t i = 0; i < ids->schema->n; i++)
        if (ids->df->plan->out[i].id == column->id)
            return true;
    return false;
}

/* The ids, then the values; *ret_n_ids counts the columns that the ids have become. */
static struct sc_error *unpivot_input(struct sc_df_planner *p, const Connect__Unpivot *m, struct sc_plan_input *ret,
                                      uint32_t *ret_n_ids) {
    struct sc_plan_input in;
    struct sc_plan_input ids;
    struct sc_tree_list items = {0};
    sc_tree_expr x;
    SC_TRY(sc_plan_input(p, m->input, &in));
    for (size_t i = 0; i < m->n_ids; i++) {
        SC_TRY(sc_plan_expr(p, m->ids[i], &x));
        sc_tree_add(p, &items, x);
    }
    SC_TRY(sc_plan_analyze(p, sc_tree_project(p, in.rel, items.v, items.n), &ids));
    for (size_t i = 0; m->values && i < m->values->n_values; i++) {
        SC_TRY(sc_plan_expr(p, m->values->values[i], &x));
        sc_tree_add(p, &items, x);
    }
    for (uint32_t i = 0; !m->values && i < in.schema->n; i++)
        if (!is_id(&ids, &in.df->plan->out[i]))
            sc_tree_add(p, &items, sc_tree_column(p, &in, i));
    *ret_n_ids = ids.schema->n;
    return sc_plan_analyze(p, sc_tree_project(p, in.rel, items.v, items.n), ret);
}

struct sc_error *sc_plan_unpivot(struct sc_df_planner *p, const Connect__Unpivot *m, const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_tree_list groups = {0};
    struct sc_str *value = SC_NEW(p->a, struct sc_str);
    uint32_t n_ids;
    SC_TRY_ALLOC(value);
    SC_TRY(unpivot_input(p, m, &in, &n_ids));
    if (in.schema->n == n_ids)
        return SC_ERR(UNPIVOT_NO_VALUES, {NULL, NULL});
    for (uint32_t i = n_ids; i < in.schema->n; i++)
        sc_tree_add(p, &groups, sc_tree_column(p, &in, i));
    *value = sc_tree_copy(p, sc_str_c(m->value_column_name));
    *ret = sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_UNPIVOT,
                                              .unpivot = {.input = in.rel,
                                                          .include_nulls = true,
                                                          .values = value,
                                                          .n_values = 1,
                                                          .name = sc_tree_copy(p, sc_str_c(m->variable_column_name)),
                                                          .groups = groups.v,
                                                          .n_groups = (uint32_t)groups.n}});
    return NULL;
}
