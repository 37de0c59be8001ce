/* Native functions and constant queries as trees. */
#include "job.h"
#include "roles/common/native/bound.h"
#include "roles/driver/planner/keep.h"

/* ---- types ---- */

static bool is_word_at(const char *text, const char *at, const char *word) {
    const size_t n = strlen(word);
    const bool begins = at == text || strchr(" <,:", at[-1]);
    return begins && strncmp(at, word, n) == 0 && (!at[n] || strchr(" >,", at[n]));
}

/* t with the user-defined types in place of the structs that store them. */
static const struct sc_type *with_udts(struct sc_df_planner *p, const struct sc_type *t) {
    if (sc_type_is_vector(t))
        return sc_vector_type();
    if (sc_type_is_matrix(t))
        return sc_matrix_type();
    struct sc_type *copy = SC_TREE_NEW(p, struct sc_type, 1);
    struct sc_field *fields = SC_TREE_NEW(p, struct sc_field, t->n_fields);
    if (!copy || !fields)
        return NULL;
    *copy = *t;
    copy->fields = t->n_fields ? fields : NULL;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        fields[i] = t->fields[i];
        fields[i].type = with_udts(p, t->fields[i].type);
        if (!fields[i].type)
            return NULL;
    }
    return copy;
}

const struct sc_type *sc_job_type(struct sc_df_planner *p, const char *ddl) {
    struct sc_buf text = {0};
    const struct sc_type *t = NULL;
    for (const char *at = ddl; *at; at++) {
        const bool is_vector = is_word_at(ddl, at, "VECTOR");
        if (is_vector || is_word_at(ddl, at, "MATRIX")) {
            const char *stored = sc_type_name(p->a, is_vector ? sc_vector_type() : sc_matrix_type());
            text.failed |= !stored;
            sc_put_fmt(&text, "%s", stored ? stored : "");
            at += strlen("VECTOR") - 1;
        } else {
            sc_put_u8(&text, (uint8_t)*at);
        }
    }
    const struct sc_str expanded = sc_tree_copy(p, (struct sc_str){(const char *)text.p, text.n});
    struct sc_error *e = text.failed ? sc_error_no_memory() : sc_parse_schema(p->a, NULL, expanded, &t);
    sc_buf_free(&text);
    return e || !t ? sc_tree_fail(p, e) : with_udts(p, t);
}

/* ---- native functions ---- */

static const struct sc_ast_native *bind_model(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf *model,
                                              const struct sc_type *returns) {
    struct sc_buf none = {0};
    struct sc_ast_native *native = SC_TREE_NEW(p, struct sc_ast_native, 1);
    model = model ? model : &none;
    const bool has_failed = model->failed;
    if (native && !has_failed)
        *native = (struct sc_ast_native){sc_native_bind(p->a, f, (struct sc_str){(char *)model->p, model->n}), returns};
    sc_buf_free(model);
    if (has_failed)
        return sc_tree_fail(p, SC_ERR(ML_FAILED, {"operator", f->name},
                                      {"reason", "its model takes more than 1 GiB, or the driver is out of memory"}));
    if (!native || !native->bound.p)
        return sc_tree_fail(p, sc_error_no_memory());
    if (sc_native_of(native->bound) != f)
        return sc_tree_fail(
            p, SC_ERR(INTERNAL_ERROR, {"message", SC_F("natives.def lacks %s, or has the name twice.", f->name)}));
    return returns ? native : NULL;
}

sc_tree_expr sc_job_scalar(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf *model,
                           const struct sc_type *returns, const sc_tree_expr *args, size_t n) {
    const struct sc_ast_native *native = bind_model(p, f, model, returns);
    struct sc_ast_expr *call = sc_tree_call(p, f->name, args, n);
    struct sc_ast_more *more = SC_TREE_NEW(p, struct sc_ast_more, 1);
    if (!native || !call || !more)
        return NULL;
    more->native = native;
    call->more = more;
    return call;
}

const struct sc_ast_rel *sc_job_map(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf *model,
                                    const struct sc_ast_rel *input, const char *columns_ddl) {
    const struct sc_ast_native *native = bind_model(p, f, model, sc_job_type(p, columns_ddl));
    if (!native || !input)
        return NULL;
    return sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_NATIVE, .depth = input->depth, .native = {input, native}});
}

/* ---- constant queries ---- */

static struct sc_error *bind_arguments(struct sc_df_planner *p, const sc_tree_expr *args, size_t n,
                                       struct sc_vars *ret) {
    static const char names[] = "abcdefghijklmnopqrstuvwxyz";
    struct sc_var *vars = SC_NEW_N(p->a, struct sc_var, n);
    SC_TRY_ALLOC(vars);
    for (size_t i = 0; i < n; i++) {
        if (i >= strlen(names) || args[i]->kind != SC_A_LITERAL)
            return SC_ERR(INTERNAL_ERROR, {"message", "An argument of a constant query is not a literal."});
        vars[i] = (struct sc_var){.name = {names + i, 1}, .type = args[i]->type, .value = args[i]->value};
    }
    *ret = (struct sc_vars){.n = (uint32_t)n, .v = vars};
    return NULL;
}

/* The tables become common table expressions, before the query's own. */
static const struct sc_ast_rel *with_tables(struct sc_df_planner *p, struct sc_ast_query q,
                                            const struct sc_ast_rel *const *tables, size_t n) {
    struct sc_ast_cte *ctes = SC_TREE_NEW(p, struct sc_ast_cte, n + q.n_ctes);
    for (size_t i = 0; ctes && i < n; i++) {
        const struct sc_ast_rel *table = sc_tree_query(p, (struct sc_ast_query){.body = tables[i]});
        ctes[i] = (struct sc_ast_cte){.query = table ? table->query : NULL, .max_recursion = -1};
        ctes[i].alias.name = sc_tree_copy(p, sc_str_c(SC_F("t%zu", i)));
    }
    for (size_t i = 0; ctes && i < q.n_ctes; i++)
        ctes[n + i] = q.ctes[i];
    q.ctes = ctes;
    q.n_ctes += (uint32_t)n;
    return sc_tree_query(p, q);
}

static struct sc_error *query(struct sc_df_planner *p, const char *sql, const struct sc_ast_rel *const *tables,
                              size_t n_tables, const sc_tree_expr *args, size_t n_args, struct sc_plan_input *ret) {
    struct sc_vars *params = SC_TREE_NEW(p, struct sc_vars, 1);
    const struct sc_str text = sc_tree_copy(p, sc_str_c(sql));
    struct sc_ast_statement *s;
    size_t end;
    SC_TRY(sc_tree_error(p));
    SC_TRY(bind_arguments(p, args, n_args, params));
    SC_TRY(sc_parse(p->a, NULL, text, 0, &s, &end));
    if (s->kind != SC_S_QUERY)
        return SC_ERR(INTERNAL_ERROR, {"message", "A constant query is a command."});
    return sc_plan_analyze_with(p, with_tables(p, *s->query, tables, n_tables), text, n_args ? params : NULL, ret);
}

const struct sc_ast_rel *sc_job_query(struct sc_df_planner *p, const char *sql, const struct sc_ast_rel *const *tables,
                                      size_t n_tables, const sc_tree_expr *args, size_t n_args) {
    struct sc_plan_input in = {0};
    struct sc_error *e = query(p, sql, tables, n_tables, args, n_args, &in);
    return e ? sc_tree_fail(p, e) : in.rel;
}
