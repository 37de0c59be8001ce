/* DataFrame.mergeInto. */
#include "commands.h"
#include "roles/driver/cache/action.h"
#include "roles/driver/commit/protocol.h"
#include "roles/driver/planner/sources/sources.h"
#include "roles/driver/planner/step.h"

#define ACTION(name) CONNECT__MERGE_ACTION__ACTION_TYPE__ACTION_TYPE_##name

struct sc_error *sc_connect_run(struct sc_df_planner *p, struct sc_ast_statement s, struct sc_plan_rows **ret_rows) {
    struct sc_result *r;
    s.text = SC_STR("");
    SC_TRY(sc_tree_error(p));
    if (ret_rows)
        SC_TRY_ALLOC(*ret_rows = SC_NEW(p->a, struct sc_plan_rows));
    SC_TRY(sc_session_run_tree(p->session, &s, p->cancel, &r));
    struct sc_error *e = ret_rows ? sc_plan_read_rows(p, r, *ret_rows) : NULL;
    if (sc_result_has_committed(r))
        e = sc_commit_result_lost(e);
    sc_result_free(r);
    return e;
}

static bool is_allowed(Connect__MergeAction__ActionType type, enum sc_ast_match match) {
    if (match == SC_NOT_MATCHED)
        return type == ACTION(INSERT) || type == ACTION(INSERT_STAR);
    return type == ACTION(DELETE) || type == ACTION(UPDATE) || (type == ACTION(UPDATE_STAR) && match == SC_MATCHED);
}

struct sc_error *sc_connect_clause(struct sc_df_planner *p, const Connect__MergeAction *m, enum sc_ast_match match,
                                   struct sc_ast_clause *ret) {
    struct sc_ast_assignment *assignments = SC_NEW_N(p->a, struct sc_ast_assignment, m->n_assignments);
    SC_TRY_ALLOC(assignments);
    *ret = (struct sc_ast_clause){(uint8_t)match, m->action_type == ACTION(DELETE),
                                  m->action_type == ACTION(INSERT_STAR) || m->action_type == ACTION(UPDATE_STAR),
                                  (uint32_t)m->n_assignments, assignments};
    if (!is_allowed(m->action_type, match) || (m->n_assignments && (ret->deletes || ret->is_star)))
        return sc_plan_invalid(
            "an action of a merge does not apply to its kind of rows, as updateAll() without a source row");
    for (size_t i = 0; i < m->n_assignments; i++) {
        sc_tree_expr column;
        SC_TRY(sc_plan_expr(p, m->assignments[i]->key, &column));
        if (column->kind != SC_A_COLUMN || !column->name.n)
            return sc_plan_invalid("the key of an assignment is not the name of a column");
        assignments[i].column = column->name;
        SC_TRY(sc_plan_expr(p, m->assignments[i]->value, &assignments[i].value));
    }
    return m->condition ? sc_plan_expr(p, m->condition, &ret->condition) : NULL;
}

struct sc_error *sc_connect_set_source(struct sc_df_planner *p, const Connect__Relation *source,
                                       const Connect__Expression *condition, struct sc_ast_modify *to,
                                       struct sc_dataframe **ret_input) {
    struct sc_plan_input in;
    SC_TRY(sc_plan_input(p, source, &in));
    to->source = in.rel;
    SC_TRY(sc_action_observe(p->session, p->cancel, *ret_input = in.df));
    return sc_plan_expr(p, condition, &to->condition);
}

struct sc_error *sc_connect_merge_into(struct sc_df_planner *p, const Connect__MergeIntoTableCommand *m,
                                       struct sc_dataframe **ret_input) {
    Connect__Expression *const *actions[] = {m->match_actions, m->not_matched_actions,
                                             m->not_matched_by_source_actions};
    const size_t counts[] = {m->n_match_actions, m->n_not_matched_actions, m->n_not_matched_by_source_actions};
    struct sc_ast_clause *clauses = SC_NEW_N(p->a, struct sc_ast_clause, counts[0] + counts[1] + counts[2]);
    struct sc_ast_rel target = {SC_R_TABLE, .depth = 1};
    struct sc_ast_statement s = {SC_S_MODIFY,
                                 .modify = {&target, .clauses = clauses, .evolves_schema = m->with_schema_evolution}};
    SC_TRY_ALLOC(clauses);
    SC_TRY(sc_plan_identifier(p, m->target_table_name, &target.table.name));
    target.table.name.at = (struct sc_error_place){0};
    SC_TRY(sc_connect_set_source(p, m->source_table_plan, m->merge_condition, &s.modify, ret_input));
    for (enum sc_ast_match match = SC_MATCHED; match < SC_MATCH_KINDS; match++)
        for (size_t i = 0; i < counts[match]; i++) {
            if (actions[match][i]->expr_type_case != CONNECT__EXPRESSION__EXPR_TYPE_MERGE_ACTION)
                return sc_plan_invalid("an action of a merge is another expression");
            SC_TRY(sc_connect_clause(p, actions[match][i]->merge_action, match, &clauses[s.modify.n_clauses++]));
        }
    return s.modify.n_clauses ? sc_connect_run(p, s, NULL) : SC_ERR(MERGE_NO_ACTION);
}
