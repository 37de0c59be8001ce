/* Each kind of clause is analyzed over the join that has its rows, and so sees exactly the columns that it may use. */
#include "modify.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"
#include "roles/driver/session/analyze.h"

struct sc_error *sc_modify_resolve_column(struct sc_modify *m, struct sc_ast_name name, const struct sc_expr **ret) {
    const sc_sql column = &(struct sc_ast_expr){.kind = SC_A_COLUMN, .depth = 1, .name = name, .at = name.at};
    const struct sc_logical *plan;
    SC_TRY(sc_select_from(m->x, *m->s->target, (struct sc_ast_select){.n_items = 1, .items = &column}, &plan));
    SC_TRY_ALLOC(*ret = plan->op == SC_L_PROJECT ? plan->exprs.exprs[0] : sc_opt_attr(m->a, plan->out));
    return NULL;
}

bool sc_modify_is_default(const struct sc_modify *m, sc_sql value) {
    bool is = value->kind == SC_A_COLUMN && value->name.n == 1 && !value->name.quoted && !value->plan_id &&
              sc_str_ieqc(value->name.parts[0], "default");
    for (uint32_t i = 0; is && i < m->target->n_out; i++)
        is = !sc_str_ieqc(m->target->out[i].name, "default");
    return is;
}

/* No expression names the alias, so none refers to another item. */
static sc_sql as_item(struct sc_arena *a, sc_sql value) {
    return SC_SQL(a, ALIAS, SC_MODIFY_CLAUSE, value && value->kind == SC_A_ALIAS ? value->args[0] : value);
}

/* None if there is no such clause. */
static struct sc_error *list_items(const struct sc_modify *m, enum sc_ast_match match, struct sc_sql_list *items) {
    static const enum sc_error_class not_last[] = {SC_E_MODIFY_MATCHED_LAST, SC_E_MODIFY_NOT_MATCHED_LAST,
                                                   SC_E_MODIFY_BY_SOURCE_LAST};
    struct sc_sql_list cases = {0};
    bool is_exhaustive = false;
    for (uint32_t i = 0; i < m->s->n_clauses; i++) {
        const struct sc_ast_clause *c = &m->s->clauses[i];
        if (c->match != match)
            continue;
        if (is_exhaustive)
            return sc_error_new(not_last[match], NULL, 0);
        is_exhaustive = !c->condition;
        SC_TRY(sc_sql_add(m->a, &cases, c->condition ? c->condition : sc_sql_true(m->a)));
        SC_TRY(sc_sql_add(m->a, &cases, sc_sql_int(m->a, i)));
    }
    if (!cases.n)
        return NULL;
    SC_TRY(sc_sql_add(m->a, items, as_item(m->a, sc_sql_node(m->a, SC_A_CASE, SC_STR(""), cases.v, cases.n))));
    for (const struct sc_ast_clause *c = m->s->clauses; c < m->s->clauses + m->s->n_clauses; c++)
        for (uint32_t i = 0; c->match == match && i < c->n_assignments; i++) {
            const sc_sql value = c->assignments[i].value;
            SC_TRY(sc_sql_add(m->a, items, as_item(m->a, sc_modify_is_default(m, value) ? sc_sql_true(m->a) : value)));
        }
    return sc_sql_add(m->a, items, sc_sql_node(m->a, SC_A_STAR, SC_STR(""), NULL, 0));
}

/* A SELECT passes _metadata on behind its items, and a second projection cuts it off. */
static struct sc_error *drop_hidden_columns(struct sc_arena *a, const struct sc_logical **plan) {
    const struct sc_logical *outer = *plan;
    if (outer->op != SC_L_PROJECT || outer->children[0]->op != SC_L_PROJECT || !sc_opt_passes_on(outer))
        return NULL;
    struct sc_logical *items = SC_NEW(a, struct sc_logical);
    SC_TRY_ALLOC(*plan = items);
    *items = *outer->children[0];
    items->n_out = outer->n_out;
    return NULL;
}

static struct sc_error *analyze_items(const struct sc_modify *m, enum sc_ast_match match, struct sc_sql_list items,
                                      const struct sc_logical **ret) {
    const struct sc_ast_modify *s = m->s;
    const sc_sql condition = s->condition ? s->condition : sc_sql_true(m->a);
    const struct sc_ast_rel join = {SC_R_JOIN, .depth = 2,
                                    .join = {match == SC_MATCHED ? SC_JOIN_INNER : SC_JOIN_ANTI,
                                             .left = match == SC_NOT_MATCHED ? s->source : s->target,
                                             .right = match == SC_NOT_MATCHED ? s->target : s->source,
                                             .on = condition}};
    const struct sc_ast_select select = {.n_items = (uint32_t)items.n,
                                         .items = items.v,
                                         .from = s->source ? &join : s->target,
                                         .where = s->source ? NULL : condition};
    struct sc_ast_query query = s->with ? *s->with : (struct sc_ast_query){0};
    SC_TRY_ALLOC(condition);
    query.body = &(struct sc_ast_rel){SC_R_SELECT, .depth = 3, .select = &select};
    m->x->env.seed = sc_mix64(m->x->env.seed); /* or uuid() would have the same values in each branch */
    struct sc_error *e = sc_run_analyze(m->x, &query, ret);
    if (!e)
        SC_TRY(drop_hidden_columns(m->a, ret));
    if (e ? e->cls != SC_E_NO_GROUP_BY && e->cls != SC_E_AGGREGATE_IN_WHERE && e->cls != SC_E_NOT_IN_OPERATOR
          : (*ret)->op == SC_L_PROJECT && (*ret)->children[0]->op == (s->source ? SC_L_JOIN : SC_L_FILTER))
        return e;
    struct sc_error *misplaced =
        s->source ? SC_ERR(MODIFY_AGGREGATE, {"path", m->name})
                  : SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", "An aggregate, window or generator function"});
    return e ? sc_error_because(misplaced, e) : misplaced;
}

static bool is_repeatable(const struct sc_expr *e, void *unused) {
    (void)unused;
    return e->kind == SC_X_SUBQUERY ? sc_is_repeatable(e->sub->plan) : sc_node_is_deterministic(e);
}

/* Each branch of a MERGE evaluates ON anew. */
static struct sc_error *note_conditions(const struct sc_modify *m, const struct sc_logical *plan) {
    const struct sc_logical *rows = plan->children[0];
    const struct sc_expr *cases = plan->exprs.exprs[0];
    const struct sc_expr *condition = m->s->source
                                          ? rows->join.condition
                                          : sc_opt_join_bool(m->a, SC_F_AND, rows->filter.preds, rows->filter.n_preds);
    SC_TRY_ALLOC(condition);
    if (!sc_expr_is_deterministic(cases) ||
        !(m->s->source ? sc_expr_walk(condition, is_repeatable, NULL) : sc_expr_is_deterministic(condition)))
        return m->s->source ? SC_ERR(MODIFY_RANDOM, {"path", m->name})
                            : SC_ERR(DELTA_PREDICATE_RANDOM, {"path", m->name});
    if (m->s->condition)
        SC_TRY_ALLOC(m->change->condition = sc_expr_sql(m->a, condition));
    for (uint32_t i = 0; cases->kind == SC_X_CASE && i + 1 < cases->n_args; i += 2) {
        const int64_t clause = cases->args[i + 1]->value->i;
        if (m->s->clauses[clause].condition)
            SC_TRY_ALLOC(m->change->clause_conditions[clause] = sc_expr_sql(m->a, cases->args[i]));
    }
    return NULL;
}

struct sc_error *sc_modify_analyze(struct sc_modify *m) {
    SC_TRY(sc_select_from(m->x, *m->s->target, (struct sc_ast_select){0}, &m->target));
    if (m->change)
        SC_TRY_ALLOC(m->change->clause_conditions = SC_NEW_N(m->a, const char *, m->s->n_clauses));
    for (enum sc_ast_match match = SC_MATCHED; match < SC_MATCH_KINDS; match++) {
        struct sc_modify_branch *b = &m->branches[match];
        struct sc_sql_list items = {0};
        SC_TRY(list_items(m, match, &items));
        if (!items.n)
            continue;
        SC_TRY(analyze_items(m, match, items, &b->plan));
        b->first_source_column = (uint32_t)items.n - 1 + (match == SC_NOT_MATCHED ? 0 : m->target->n_out);
        if (m->change)
            SC_TRY(note_conditions(m, m->change->reads[match] = b->plan));
    }
    return NULL;
}
