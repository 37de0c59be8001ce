/* EXECUTE IMMEDIATE: a text that is known only now, with arguments for its parameters. */
#include "roles/driver/session/variables.h"
#include "scripting.h"

/* The text to run; .n_args values become parameters. */
static struct sc_error *text_of(struct sc_run *x, const struct sc_ast_expr *e, struct sc_str *ret) {
    const struct sc_schema *schema;
    struct sc_value *v;
    const char *sql = SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(x->text, e->at.start, e->at.stop)));
    if (sc_ast_has_query(e)) return sc_error_at(SC_ERR(PARAMETER_EXPR, {"invalidExprSql", SC_F("\"%s\"", sql)}), e->at);
    SC_TRY(sc_run_values(x, &e, 1, &schema, &v));
    const struct sc_type *t = schema->fields[0].type;
    if (!sc_type_is_string(t)) return sc_error_at(SC_ERR(EXECUTE_TYPE, {"exprType", SC_F("\"%s\"", sc_type_sql(x->a, t))}), e->at);
    if (v->null) return sc_error_at(SC_ERR(EXECUTE_NULL, {"varName", SC_F("`%s`", sql)}), e->at);
    *ret = v->s;
    return NULL;
}

/* What the argument is called: its alias, or the variable that it is. */
static struct sc_str name_of(const struct sc_ast_expr *e) {
    bool named = e->kind == SC_A_ALIAS || (e->kind == SC_A_COLUMN && e->name.n);
    return named ? e->name.parts[e->name.n - 1] : SC_STR("");
}

static struct sc_error *arguments(struct sc_run *x, const struct sc_ast_statement *s, struct sc_vars *ret) {
    const struct sc_schema *schema;
    struct sc_value *v;
    uint32_t n = s->execute.n_args;
    struct sc_var *vars = SC_NEW_N(x->a, struct sc_var, n);
    if (n) SC_TRY_ALLOC(vars);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_ast_expr *e = s->execute.args[i];
        if (sc_ast_has_query(e)) return sc_error_at(SC_ERR(PARAMETER_EXPR, {"invalidExprSql", SC_F("\"" SC_STR_FMT "\"", SC_STR_ARG(sc_ast_text(s, e->at)))}), e->at);
    }
    if (n) SC_TRY(sc_run_values(x, s->execute.args, n, &schema, &v));
    for (uint32_t i = 0; i < n; i++) vars[i] = (struct sc_var){.name = name_of(s->execute.args[i]), .type = schema->fields[i].type, .value = v[i]};
    *ret = (struct sc_vars){.n = n, .v = vars};
    return NULL;
}

/* Is its text kept, to be read again when the arguments are gone? */
static bool keeps_text(const struct sc_ast_statement *s) {
    return s->kind == SC_S_CREATE_VIEW || s->kind == SC_S_CREATE_FUNCTION || (s->kind == SC_S_CACHE && s->cache.query) ||
           (s->kind == SC_S_CREATE_TABLE && !s->create.query) || (s->kind == SC_S_ALTER && !s->alter.n_parts);
}

static struct sc_error *check_markers(const struct sc_ast_statement *s, const struct sc_vars *args, const struct sc_bound *b, const struct sc_ast_statement *inner) {
    if (b->positional && inner->n_named_params) return SC_ERR(MIXED_PARAMETERS);
    for (uint32_t i = 0; i < args->n && !b->positional; i++) {
        struct sc_str name = args->v[i].name;
        struct sc_error_place at = s->execute.args[i]->at;
        if ((b->named || inner->n_named_params) && !name.n)
            return sc_error_at(SC_ERR(ALL_PARAMETERS_MUST_BE_NAMED, {"exprs", SC_F("\"" SC_STR_FMT "\"", SC_STR_ARG(sc_ast_text(s, at)))}), at);
        for (uint32_t j = 0; j < i; j++)
            if (name.n && sc_str_eq(name, args->v[j].name)) return sc_error_at(SC_ERR(DUPLICATE_ARGUMENT_ALIASES, {"aliases", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))}), at);
    }
    if (!b->left.n || !(inner->n_params || inner->n_named_params) || !keeps_text(inner)) return NULL;
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "parameters other than strings, integers, decimals, booleans and dates in a stored definition (pass a string and cast it)"});
}

static struct sc_error *into(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_ast_statement *inner) {
    const struct sc_schema *schema;
    struct sc_value *v;
    struct sc_variable **targets = SC_NEW_N(x->a, struct sc_variable *, s->execute.n_into);
    SC_TRY_ALLOC(targets);
    SC_TRY(sc_vars_targets(x, s->execute.into, s->execute.n_into, targets));
    struct sc_var_scope *own = x->s->scope;
    x->s->scope = &x->s->variables;
    struct sc_error *e = sc_run_one_row(x, inner, s->execute.n_into, &schema, &v);
    x->s->scope = own;
    return e ? e : sc_vars_assign(x, s->execute.into, s->execute.n_into, schema, v);
}

/* The text sees the session's variables, but not those of the script that runs it. */
static struct sc_error *plain(struct sc_run *x, const struct sc_ast_statement *inner) {
    struct sc_var_scope *own = x->s->scope;
    x->s->scope = &x->s->variables;
    struct sc_error *e = sc_session_run_tree(x->s, inner, x->r->cancel, &x->r->inner);
    x->s->scope = own;
    return e;
}

struct sc_error *sc_run_execute(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_str text;
    struct sc_ast_statement *inner;
    struct sc_vars args;
    struct sc_bound bound;
    size_t end;
    SC_TRY(text_of(x, s->execute.text, &text));
    SC_TRY(arguments(x, s, &args));
    SC_TRY(sc_bind_markers(x->a, text, &args, &bound));
    text = bound.text;
    SC_TRY(sc_parse(x->a, &x->s->conf, text, 0, &inner, &end));
    if (sc_str_trim(sc_str_sub(text, end, text.n)).n) return SC_ERR(PARSE_SYNTAX, {"error", "the second statement"}, {"hint", ": EXECUTE IMMEDIATE accepts only one"});
    const char *sql = SC_F(SC_STR_FMT, SC_STR_ARG(text));
    if (inner->kind == SC_S_SCRIPT) return SC_ERR(EXECUTE_SCRIPT, {"sqlString", sql});
    if (s->execute.n_into && inner->kind != SC_S_QUERY) return SC_ERR(EXECUTE_INTO, {"sqlString", sql});
    SC_TRY(check_markers(s, &args, &bound, inner));
    const struct sc_vars *around = x->s->params;
    x->s->params = &bound.left;
    struct sc_error *e = s->execute.n_into ? into(x, s, inner) : plain(x, inner);
    x->s->params = around;
    return e;
}
