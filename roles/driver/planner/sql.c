/* SQL text as a relation or a command, with its arguments and the DataFrames that it refers to. */
#include "step.h"

typedef SC_VEC(struct sc_var) var_list;

static struct sc_error *add_argument(struct sc_df_planner *p, const char *name, sc_tree_expr x, var_list *to) {
    struct sc_var var = {.name = sc_tree_copy(p, sc_str_c(name)), .type = x->type, .value = x->value};
    if (x->kind != SC_A_LITERAL) {
        struct sc_plan_rows row;
        SC_TRY(sc_plan_collect(p, sc_tree_project(p, NULL, &x, 1), &row));
        if (row.n != 1 || row.schema.n != 1)
            return sc_plan_invalid("an argument of a SQL statement is not a single value");
        var.type = row.schema.fields[0].type;
        var.value = row.v[0][0];
    }
    SC_TRY_ALLOC(sc_vec_push(p->a, to, var));
    return NULL;
}

static struct sc_error *arguments(struct sc_df_planner *p, const Connect__SQL *m, struct sc_vars *ret) {
    var_list vars = {0};
    sc_tree_expr x;
    for (size_t i = 0; i < m->n_named_arguments; i++) {
        SC_TRY(sc_plan_expr(p, m->named_arguments[i]->value, &x));
        SC_TRY(add_argument(p, m->named_arguments[i]->key, x, &vars));
    }
    for (size_t i = 0; i < m->n_pos_arguments; i++) {
        SC_TRY(sc_plan_expr(p, m->pos_arguments[i], &x));
        SC_TRY(add_argument(p, "", x, &vars));
    }
    for (size_t i = 0; i < m->n_args; i++) {
        SC_TRY(sc_plan_literal(p, m->args[i]->value, &x));
        SC_TRY(add_argument(p, m->args[i]->key, x, &vars));
    }
    for (size_t i = 0; i < m->n_pos_args; i++) {
        SC_TRY(sc_plan_literal(p, m->pos_args[i], &x));
        SC_TRY(add_argument(p, "", x, &vars));
    }
    *ret = (struct sc_vars){.n = (uint32_t)vars.n, .v = vars.v};
    return NULL;
}

static struct sc_str text_of(const Connect__SQL *m) {
    return (struct sc_str){m->query.data ? (const char *)m->query.data : "", m->query.len};
}

static struct sc_error *parse(struct sc_df_planner *p, const Connect__SQL *m, struct sc_ast_statement **ret,
                              const struct sc_vars **ret_params) {
    struct sc_bound *bound = SC_NEW(p->a, struct sc_bound);
    struct sc_vars args;
    size_t end;
    SC_TRY_ALLOC(bound);
    bound->text = text_of(m);
    SC_TRY(arguments(p, m, &args));
    if (args.n)
        SC_TRY(sc_bind_markers(p->a, bound->text, &args, bound));
    SC_TRY(sc_session_parse(p->session, p->a, bound->text, 0, ret, &end));
    *ret_params = args.n ? &bound->left : NULL;
    return sc_session_require_end(p->session, &p->scratch, bound->text, end);
}

struct sc_error *sc_plan_sql(struct sc_df_planner *p, const Connect__SQL *m, const struct sc_ast_rel **ret) {
    struct sc_ast_statement *s;
    const struct sc_vars *params;
    struct sc_result *r;
    struct sc_plan_rows rows;
    SC_TRY(parse(p, m, &s, &params));
    if (s->kind == SC_S_QUERY) {
        p->step->text = s->text;
        p->step->params = params;
        *ret = sc_tree_query(p, *s->query);
        return NULL;
    }
    SC_TRY(sc_session_run_with(p->session, s, params, p->cancel, &r));
    sc_plan_cache_invalidate(p->cache);
    struct sc_error *e = sc_plan_read_rows(p, r, &rows);
    sc_result_free(r);
    *ret = e ? NULL : sc_tree_rows(p, &rows);
    return e;
}

static bool is_sql(const Connect__Relation *r) {
    return r && r->rel_type_case == CONNECT__RELATION__REL_TYPE_SQL;
}

struct sc_error *sc_plan_check_syntax(struct sc_df_planner *p, const Connect__Relation *r, bool *ret_checked) {
    struct sc_str mark = is_sql(r) && r->common ? sc_str_c(r->common->source_info) : SC_STR("");
    struct sc_ast_statement *statement;
    const struct sc_ast_expr *expression;
    const struct sc_vars *params;
    *ret_checked = true;
    if (sc_str_eqc(mark, SC_PLAN_PARSE_STATEMENT))
        return parse(p, r->sql, &statement, &params);
    if (sc_str_eqc(mark, SC_PLAN_PARSE_EXPRESSION))
        return sc_parse_expression(p->a, sc_session_conf(p->session), text_of(r->sql), &expression);
    *ret_checked = false;
    return NULL;
}

/* ---- with_relations ---- */

static struct sc_str view_name(const Connect__Relation *r) {
    bool named = r->rel_type_case == CONNECT__RELATION__REL_TYPE_SUBQUERY_ALIAS;
    return sc_str_c(named ? r->subquery_alias->alias : NULL);
}

/* Subquery expressions find the references by plan ID. SQL text finds them as temporary views, which the client has
 * given unique names; *n_views counts the references that have been handled, for drop_views. */
static struct sc_error *add_references(struct sc_df_planner *p, const Connect__WithRelations *m, size_t *n_views) {
    for (size_t i = 0; i < m->n_references; i++) {
        Connect__Relation *r = m->references[i];
        uint64_t id = r->common ? (uint64_t)r->common->plan_id : 0;
        if (r->common && r->common->has_plan_id && !sc_map_put(&p->scratch, &p->references, sc_map_key_u64(&id), r))
            return sc_error_no_memory();
    }
    for (*n_views = 0; is_sql(m->root) && *n_views < m->n_references; ++*n_views) {
        const Connect__Relation *r = m->references[*n_views];
        struct sc_plan_input in;
        if (!view_name(r).n)
            continue;
        SC_TRY(sc_plan_input(p, r, &in));
        SC_TRY(sc_session_create_view(p->session, in.df, view_name(r), SC_VIEW_OF_SESSION, false, p->cancel));
    }
    return NULL;
}

static void drop_views(struct sc_df_planner *p, const Connect__WithRelations *m, size_t n_views) {
    for (size_t i = 0; i < n_views; i++)
        if (view_name(m->references[i]).n)
            sc_session_drop_view(p->session, view_name(m->references[i]));
}

struct sc_error *sc_plan_with_relations(struct sc_df_planner *p, const Connect__WithRelations *m,
                                        const struct sc_ast_rel **ret) {
    size_t n_views = 0;
    struct sc_error *e = add_references(p, m, &n_views);
    if (!e)
        e = sc_plan_tree(p, m->root, ret);
    drop_views(p, m, n_views);
    return e;
}

static struct sc_error *run_if_command(struct sc_df_planner *p, const Connect__SQL *m, struct sc_result **ret) {
    struct sc_ast_statement *s;
    const struct sc_vars *params;
    SC_TRY(parse(p, m, &s, &params));
    if (s->kind == SC_S_QUERY)
        return NULL;
    struct sc_error *e = sc_session_run_with(p->session, s, params, p->cancel, ret);
    sc_plan_cache_invalidate(p->cache);
    return e;
}

struct sc_error *sc_plan_run_command(struct sc_df_planner *p, const Connect__Relation *r, struct sc_result **ret) {
    *ret = NULL;
    if (is_sql(r))
        return run_if_command(p, r->sql, ret);
    if (!r || r->rel_type_case != CONNECT__RELATION__REL_TYPE_WITH_RELATIONS || !is_sql(r->with_relations->root))
        return sc_plan_invalid("a SQL command has no SQL text");
    size_t n_views = 0;
    struct sc_error *e = add_references(p, r->with_relations, &n_views);
    if (!e)
        e = run_if_command(p, r->with_relations->root->sql, ret);
    drop_views(p, r->with_relations, n_views);
    return e;
}
