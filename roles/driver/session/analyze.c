/* Analysis, which is repeated until the analyzer has all facts; and the columns of an analyzed plan. */
#include "analyze.h"
#include "dispatcher.h"
#include "base/names/name.h"
#include "roles/driver/compiler/subplan.h"

#define ROUNDS_MAX 1000u /* as deep as views may be nested */

/* Of the relation `kept`, or else of the statement. */
static struct sc_error *analyze_rounds(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to,
                                       const struct sc_ast_rel *kept, struct sc_analysis *ret) {
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        struct sc_facts facts = {(uint32_t)x->facts.n, x->facts.v};
        struct sc_analysis an = {0};
        SC_TRY(sc_cancel_check(x->r->cancel));
        struct sc_error *e = kept ? sc_analyze_relation(x->a, kept, x->text, &x->env, &facts, &an)
                                  : sc_analyze_insert(x->a, s, &x->env, &facts, to, &an);
        SC_TRY(sc_statement_memory_check(x->a, e));
        if (an.plan) {
            x->variable = an.variable;
            *ret = an;
            return NULL;
        }
        if (!an.n_needs)
            return SC_ERR(INTERNAL_ERROR, {"message", "The analyzer returned neither a plan nor a catalog request."});
        SC_TRY(x->s->dispatcher->find_facts(x, &an));
    }
    return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid query"},
                  {"reason", SC_F("its views are nested more than %u levels deep", ROUNDS_MAX)});
}

static struct sc_error *analyze(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to,
                                const struct sc_logical **ret) {
    struct sc_analysis an;
    SC_TRY(analyze_rounds(x, s, to, NULL, &an));
    *ret = an.plan;
    return NULL;
}

struct sc_error *sc_run_analyze_relation(struct sc_run *x, const struct sc_ast_rel *r, struct sc_analysis *ret) {
    return analyze_rounds(x, NULL, NULL, r, ret);
}

struct sc_error *sc_run_analyze(struct sc_run *x, const struct sc_ast_query *q, const struct sc_logical **ret) {
    const struct sc_ast_statement s = {.kind = SC_S_QUERY, .text = x->text, .at = q->at, .query = q};
    struct sc_ast_statement *copy = SC_NEW(x->a, struct sc_ast_statement);
    SC_TRY_ALLOC(copy);
    *copy = s;
    return analyze(x, copy, NULL, ret);
}

struct sc_error *sc_run_analyze_insert(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to,
                                       const struct sc_logical **ret) {
    return analyze(x, s, to, ret);
}

struct sc_error *sc_run_analyze_whole(struct sc_run *x, const struct sc_table *t, const struct sc_logical **ret) {
    const char *sql = sc_arena_printf(x->a, "SELECT * FROM %s", sc_table_name(x->a, t));
    struct sc_ast_statement *s;
    size_t end;
    SC_TRY_ALLOC(sql);
    SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(sql), 0, &s, &end));
    return sc_run_analyze(x, s->query, ret);
}

/* The child that has the attribute `id`, which is the plan's column *i and then the child's; NULL: there is none. */
static const struct sc_logical *child_with(const struct sc_logical *plan, uint32_t id, uint32_t *i) {
    if (!plan->n_children || plan->op == SC_L_UNION)
        return NULL;
    if (*i < plan->children[0]->n_out && plan->children[0]->out[*i].id == id)
        return plan->children[0]; /* most columns keep their position */
    for (uint32_t c = 0; c < plan->n_children; c++)
        for (*i = 0; *i < plan->children[c]->n_out; ++*i)
            if (plan->children[c]->out[*i].id == id)
                return plan->children[c];
    return NULL;
}

/* The relation and its column that a plan's column is a copy of; NULL: it is computed. */
static const struct sc_relation *origin(const struct sc_logical *plan, uint32_t i, uint32_t *ret) {
    for (;;) {
        while (sc_subplan_of(plan))
            plan = sc_subplan_of(plan)->body;
        uint32_t id = plan->out[i].id;
        if (plan->op == SC_L_RELATION) {
            *ret = plan->relation.columns[i];
            return plan->relation.rel;
        }
        if (plan->op == SC_L_PROJECT && plan->exprs.pads_chars) {
            id = plan->children[0]->out[i].id;
        } else if (plan->op == SC_L_PROJECT || (plan->op == SC_L_AGGREGATE && i < plan->exprs.n_groups)) {
            if (plan->exprs.exprs[i]->kind != SC_X_COLUMN)
                return NULL;
            id = plan->exprs.exprs[i]->col;
        }
        plan = child_with(plan, id, &i);
        if (!plan)
            return NULL;
    }
}

struct sc_str sc_run_comment(const struct sc_logical *plan, uint32_t i) {
    uint32_t c;
    const struct sc_relation *r = origin(plan, i, &c);
    return r && r->comments ? r->comments[c] : (struct sc_str){0};
}

const struct sc_type *sc_run_declared_type(const struct sc_logical *plan, uint32_t i) {
    uint32_t c;
    const struct sc_relation *r = origin(plan, i, &c);
    const struct sc_type *t = r ? r->schema.fields[c].type : plan->out[i].type;
    return sc_type_has_length(t) ? t : plan->out[i].type;
}

struct sc_error *sc_run_view_columns(struct sc_run *x, const struct sc_ast_column *given, const struct sc_logical *plan,
                                     struct sc_error_place at, struct sc_table *t) {
    bool (*same)(struct sc_str, struct sc_str) =
        sc_conf_bool(&x->s->conf, SC_K_CASE_SENSITIVE) ? sc_str_eq : sc_name_lower_eq;
    t->columns = SC_NEW_N(x->a, struct sc_table_column, plan->n_out);
    SC_TRY_ALLOC(t->columns);
    t->view.names_given = given != NULL;
    for (t->n_columns = 0; t->n_columns < plan->n_out; t->n_columns++) {
        const struct sc_attr *o = &plan->out[t->n_columns];
        const struct sc_ast_column *as = given ? &given[t->n_columns] : NULL;
        struct sc_str name = as ? as->name : o->name;
        if (o->unnamed && !t->temporary && !sc_run_setting(x, "spark.sql.legacy.allowAutoGeneratedAliasForView", false))
            return sc_error_at(SC_ERR(VIEW_COLUMN_UNNAMED, {"name", sc_table_name(x->a, t)},
                                      {"attr", SC_F("\"" SC_STR_FMT "\"", SC_STR_ARG(o->name))}),
                               at);
        for (uint32_t i = 0; i < t->n_columns && !t->temporary; i++)
            if (same(t->columns[i].name, name))
                return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))}),
                                   at);
        t->columns[t->n_columns] = (struct sc_table_column){
            name,        sc_run_declared_type(plan, t->n_columns),
            o->nullable, as && as->comment.p ? as->comment : sc_run_comment(plan, t->n_columns),
            {0},         o->name};
    }
    return NULL;
}
