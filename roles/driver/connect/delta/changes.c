#include "private.h"

#define ACTION(name) CONNECT__MERGE_ACTION__ACTION_TYPE__ACTION_TYPE_##name
#define SAME_ACTION(name) [CONNECT__DELTA_RELATION__ACTION__KIND_##name##_ACTION] = ACTION(name)

static struct sc_error *update(struct sc_df_planner *p, const Connect__DeltaRelation__Update *m,
                               Connect__MergeAction__ActionType type, struct sc_plan_rows **ret) {
    const Connect__MergeAction action = {
        .action_type = type, .n_assignments = m->n_assignments, .assignments = m->assignments};
    struct sc_ast_clause clause;
    struct sc_ast_statement s = {SC_S_MODIFY, .modify = {.clauses = &clause, .n_clauses = 1}};
    SC_TRY(sc_plan_tree(p, m->target, &s.modify.target));
    SC_TRY(sc_connect_clause(p, &action, SC_MATCHED, &clause));
    if (m->condition)
        SC_TRY(sc_plan_expr(p, m->condition, &s.modify.condition));
    return sc_connect_run(p, s, ret);
}

static struct sc_error *plan_clause(struct sc_df_planner *p, const Connect__DeltaRelation__Action *m,
                                    enum sc_ast_match match, struct sc_ast_clause *ret) {
    static const Connect__MergeAction__ActionType types[] = {SAME_ACTION(DELETE), SAME_ACTION(UPDATE),
                                                             SAME_ACTION(UPDATE_STAR), SAME_ACTION(INSERT),
                                                             SAME_ACTION(INSERT_STAR)};
    if (!m->kind_case)
        return sc_plan_invalid("an action of a merge is empty");
    const Connect__DeltaRelation__Action__Body *body = m->update_action; /* every kind has this type */
    return sc_connect_clause(p,
                             &(Connect__MergeAction){.action_type = types[m->kind_case],
                                                     .condition = m->condition,
                                                     .n_assignments = body->n_assignments,
                                                     .assignments = body->assignments},
                             match, ret);
}

/* Delta leaves it out, so later clauses get its rows. */
static bool is_empty_update(const Connect__DeltaRelation__Action *m) {
    return m->kind_case == CONNECT__DELTA_RELATION__ACTION__KIND_UPDATE_ACTION && !m->update_action->n_assignments;
}

static struct sc_error *merge(struct sc_df_planner *p, const Connect__DeltaRelation__Merge *m,
                              struct sc_plan_rows **ret, struct sc_dataframe **ret_source) {
    Connect__DeltaRelation__Action *const *actions[] = {m->matched_actions, m->not_matched_actions,
                                                        m->not_matched_by_source_actions};
    const size_t counts[] = {m->n_matched_actions, m->n_not_matched_actions, m->n_not_matched_by_source_actions};
    struct sc_ast_clause *clauses = SC_NEW_N(p->a, struct sc_ast_clause, counts[0] + counts[1] + counts[2]);
    struct sc_ast_statement s = {SC_S_MODIFY,
                                 .modify = {.clauses = clauses, .evolves_schema = m->with_schema_evolution}};
    SC_TRY_ALLOC(clauses);
    SC_TRY(sc_plan_tree(p, m->target, &s.modify.target));
    SC_TRY(sc_connect_set_source(p, m->source, m->condition, &s.modify, ret_source));
    for (enum sc_ast_match match = SC_MATCHED; match < SC_MATCH_KINDS; match++)
        for (size_t i = 0; i < counts[match]; i++)
            if (!is_empty_update(actions[match][i]))
                SC_TRY(plan_clause(p, actions[match][i], match, &clauses[s.modify.n_clauses++]));
    return s.modify.n_clauses ? sc_connect_run(p, s, ret) : SC_ERR(MODIFY_NO_CLAUSE);
}

static struct sc_error *restore(struct sc_df_planner *p, const Connect__DeltaRelation__Restore *m,
                                struct sc_plan_rows **ret) {
    struct sc_ast_statement s = {SC_S_MAINTAIN, .maintenance = {SC_MAINTAIN_RESTORE}};
    if (!m->has_version == !m->timestamp)
        return sc_plan_invalid("a restore needs either a version or a timestamp");
    SC_TRY(sc_connect_delta_table(p, m->table, &s.maintenance.name));
    s.maintenance.version = m->has_version ? sc_tree_long(p, m->version) : NULL;
    s.maintenance.timestamp = m->timestamp ? sc_tree_string(p, sc_str_c(m->timestamp)) : NULL;
    return sc_connect_run(p, s, ret);
}

static struct sc_error *optimize(struct sc_df_planner *p, const Connect__DeltaRelation__Optimize *m,
                                 struct sc_plan_rows **ret) {
    struct sc_ast_name *zorder = SC_NEW_N(p->a, struct sc_ast_name, m->n_zorder_columns);
    struct sc_ast_statement s = {
        SC_S_MAINTAIN,
        .maintenance = {SC_MAINTAIN_OPTIMIZE, .n_zorder = (uint32_t)m->n_zorder_columns, .zorder = zorder}};
    SC_TRY_ALLOC(zorder);
    SC_TRY(sc_connect_delta_table(p, m->table, &s.maintenance.name));
    for (size_t i = 0; i < m->n_zorder_columns; i++)
        SC_TRY(sc_plan_name(p, m->zorder_columns[i], &zorder[i]));
    for (size_t i = 0; i < m->n_partition_filters; i++) {
        sc_tree_expr filter;
        SC_TRY(sc_parse_expression(p->a, sc_session_conf(p->session), sc_str_c(m->partition_filters[i]), &filter));
        s.maintenance.where = i ? SC_CALL(p, "and", s.maintenance.where, filter) : filter;
        const char *text =
            i ? sc_arena_printf(p->a, "(%s) AND (%s)", s.maintenance.where_text.p, m->partition_filters[i])
              : m->partition_filters[i];
        SC_TRY_ALLOC((s.maintenance.where_text = sc_str_c(text)).p);
        SC_TRY(sc_tree_error(p));
    }
    return sc_connect_run(p, s, ret);
}

static struct sc_error *set_partition_columns(struct sc_df_planner *p, const Connect__DeltaRelation__Convert *m,
                                              struct sc_ast_create *c) {
    const struct sc_type *type;
    SC_TRY(m->partition_schema_struct ? sc_plan_type(p, m->partition_schema_struct, &type)
                                      : sc_plan_type_text(p, sc_str_c(m->partition_schema_string), &type));
    if (type->id != SC_T_STRUCT)
        return sc_plan_invalid("the partition schema of convertToDelta is not a list of columns");
    struct sc_ast_column *columns = SC_NEW_N(p->a, struct sc_ast_column, type->n_fields);
    SC_TRY_ALLOC(c->partition_columns = columns);
    c->n_partition_columns = type->n_fields;
    for (uint32_t i = 0; i < type->n_fields; i++)
        columns[i] = (struct sc_ast_column){type->fields[i].name, type->fields[i].type};
    return NULL;
}

/* The row is the name of the new table: for parquet.`path`, that is delta.`path`. */
static struct sc_error *report_conversion(struct sc_df_planner *p, const char *identifier, struct sc_ast_name name,
                                          struct sc_plan_rows **ret) {
    sc_tree_expr converted = sc_tree_string(p, sc_str_c(identifier));
    if (name.n == 2 && sc_format_find(name.parts[0])) {
        SC_TRY(sc_connect_delta_path(p, sc_tree_copy(p, name.parts[1]).p, &name));
        converted = SC_TEMPLATE(p, "'delta.`' || replace(:a, '`', '``') || '`'", sc_tree_string(p, name.parts[1]));
    }
    SC_TRY_ALLOC(*ret = SC_NEW(p->a, struct sc_plan_rows));
    return sc_plan_collect(p, sc_tree_project(p, NULL, SC_TREE_ARGS(sc_tree_alias(p, converted, SC_STR("value")))),
                           *ret);
}

static struct sc_error *convert(struct sc_df_planner *p, const Connect__DeltaRelation__Convert *m,
                                struct sc_plan_rows **ret) {
    struct sc_ast_statement s = {SC_S_CONVERT, .create = {.format = SC_DELTA_FORMAT}};
    SC_TRY(sc_connect_delta_identifier(p, m->identifier, &s.create.name));
    if (m->partition_schema_struct || m->partition_schema_string)
        SC_TRY(set_partition_columns(p, m, &s.create));
    SC_TRY(report_conversion(p, m->identifier, s.create.name, ret));
    return sc_connect_run(p, s, NULL);
}

struct sc_error *sc_connect_delta_change(struct sc_df_planner *p, const Connect__Any *extension,
                                         struct sc_plan_rows **ret, struct sc_dataframe **ret_observed) {
    const Connect__DeltaRelation *m;
    SC_TRY(sc_connect_delta_unpack(p, extension, &connect__delta_relation__descriptor, (void *)&m));
    switch (m->kind_case) {
    case SC_DELTA_RELATION(DELETE_FROM_TABLE):
        return update(p, m->delete_from_table, ACTION(DELETE), ret);
    case SC_DELTA_RELATION(UPDATE_TABLE):
        return update(p, m->update_table, ACTION(UPDATE), ret);
    case SC_DELTA_RELATION(MERGE_INTO_TABLE):
        return merge(p, m->merge_into_table, ret, ret_observed);
    case SC_DELTA_RELATION(RESTORE_TABLE):
        return restore(p, m->restore_table, ret);
    case SC_DELTA_RELATION(OPTIMIZE_TABLE):
        return optimize(p, m->optimize_table, ret);
    case SC_DELTA_RELATION(CONVERT_TO_DELTA):
        return convert(p, m->convert_to_delta, ret);
    default:
        return NULL;
    }
}
