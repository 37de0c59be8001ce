/* Variables of the session and of scripts: DECLARE, SET VARIABLE, DROP TEMPORARY VARIABLE. */
#include "run.h"
#include "base/names/name.h"
#include "roles/common/expr/cast.h"
#include "roles/common/expr/eval/program.h"
#include "variables.h"

/* ---- scopes ---- */

void sc_var_scope_clear(struct sc_var_scope *s) {
    for (uint32_t i = 0; i < s->n; i++) sc_arena_free(&s->v[i].mem);
    free(s->v);
    s->v = NULL;
    s->n = s->cap = 0;
}

struct sc_error *sc_vars_of(struct sc_arena *a, const struct sc_var_scope *s, const struct sc_vars **ret) {
    *ret = NULL;
    if (!s || (!s->n && !s->up)) return NULL;
    struct sc_vars *vars = SC_NEW(a, struct sc_vars);
    struct sc_var *v = SC_NEW_N(a, struct sc_var, s->n);
    if (!vars || (s->n && !v)) return sc_error_no_memory();
    for (uint32_t i = 0; i < s->n; i++) v[i] = s->v[i].v;
    *vars = (struct sc_vars){NULL, s->n, v};
    *ret = vars;
    return sc_vars_of(a, s->up, &vars->up);
}

static struct sc_variable *find_in(const struct sc_var_scope *s, struct sc_str name) {
    for (uint32_t i = 0; i < s->n; i++)
        if (sc_name_lower_eq(s->v[i].v.name, name)) return &s->v[i];
    return NULL;
}

/* ---- values ---- */

static struct sc_error *convert(struct sc_run *x, const struct sc_type *from, const struct sc_value *v, const struct sc_type *to, struct sc_value *ret) {
    enum sc_expr_mode mode = sc_conf_bool(&x->s->conf, SC_K_ANSI_ENABLED) ? SC_ANSI : SC_LEGACY;
    const struct sc_expr *e = sc_expr_literal(x->a, from, *v);
    SC_TRY_ALLOC(e);
    *ret = *v;
    if (v->null || sc_type_eq(from, to)) return NULL;
    if (!sc_cast_exists(from, to, mode)) {
        const char *src = sc_type_sql(x->a, from), *target = sc_type_sql(x->a, to), *sql = sc_expr_sql(x->a, e);
        if (!src || !target || !sql) return sc_error_no_memory();
        return SC_ERR(CAST_NOT_ALLOWED, {"sqlExpr", SC_F("\"%s\"", sql)}, {"srcType", SC_F("\"%s\"", src)}, {"targetType", SC_F("\"%s\"", target)});
    }
    SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, to, mode));
    SC_TRY(sc_expr_fold(x->a, e, &(struct sc_eval_env){.time_zone = x->env.time_zone}, &e));
    *ret = *e->value;
    return NULL;
}

static struct sc_error *put(struct sc_variable *v, struct sc_str scope, struct sc_str name, const struct sc_type *t, const struct sc_value *value,
                            struct sc_str default_text) {
    struct sc_variable new = {0};
    new.v.scope = scope;
    new.v.name = sc_arena_str(&new.mem, name);
    new.v.type = sc_type_copy(&new.mem, t);
    new.default_text = sc_arena_str(&new.mem, default_text);
    if (!new.v.name.p || !new.v.type || !new.default_text.p || !sc_value_copy(&new.mem, t, value, &new.v.value)) {
        sc_arena_free(&new.mem);
        return sc_error_no_memory();
    }
    sc_arena_free(&v->mem);
    *v = new;
    return NULL;
}

struct sc_error *sc_var_add(struct sc_run *x, struct sc_var_scope *s, struct sc_str name, const struct sc_type *from, const struct sc_value *v,
                            const struct sc_type *type, struct sc_str default_text) {
    struct sc_value value;
    struct sc_variable *there = find_in(s, name);
    if (!type) type = from;
    SC_TRY(convert(x, from, v, type, &value));
    if (there) return put(there, s->label, name, type, &value, default_text);
    if (s->n == s->cap) {
        uint32_t cap = s->cap ? 2 * s->cap : 8;
        struct sc_variable *bigger = realloc(s->v, cap * sizeof *bigger);
        SC_TRY_ALLOC(bigger);
        s->v = bigger;
        s->cap = cap;
    }
    s->v[s->n] = (struct sc_variable){0};
    SC_TRY(put(&s->v[s->n], s->label, name, type, &value, default_text));
    s->n++;
    return NULL;
}

static const char *full_name(struct sc_run *x, const struct sc_ast_name *n, bool unknown) {
    const char *s = n->n == 1 && !unknown ? "`system`.`session`." : "";
    for (uint32_t i = 0; i < n->n && s; i++) s = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "`", s, i ? "." : "", SC_STR_ARG(n->parts[i]));
    return s;
}

static struct sc_variable *find_var(struct sc_run *x, const struct sc_ast_name *n) {
    bool qualified = n->n == 2 || (n->n == 3 && sc_str_ieqc(n->parts[0], "system"));
    for (struct sc_var_scope *s = x->s->scope; s; s = s->up) {
        struct sc_variable *v = find_in(s, n->parts[n->n - 1]);
        if (v && (n->n == 1 || (qualified && sc_name_lower_eq(s->label, n->parts[n->n - 2]) && (n->n == 2 || !s->up)))) return v;
    }
    return NULL;
}

struct sc_error *sc_vars_targets(struct sc_run *x, const struct sc_ast_name *names, uint32_t n, struct sc_variable **ret) {
    for (uint32_t i = 0; i < n; i++) {
        struct sc_ast_name name;
        SC_TRY(sc_analyze_name(x->a, &(struct sc_ast_statement){.text = x->text}, &names[i], &x->env, &name));
        ret[i] = find_var(x, &name);
        if (!ret[i])
            return sc_error_at(SC_ERR(VARIABLE_UNRESOLVED, {"variableName", full_name(x, &name, true)}, {"searchPath", "`SYSTEM`.`SESSION`"}), names[i].at);
        for (uint32_t j = 0; j < i; j++)
            if (ret[i] == ret[j]) return sc_error_at(SC_ERR(DUPLICATE_ASSIGNMENTS, {"nameList", full_name(x, &name, true)}), names[i].at);
    }
    return NULL;
}

static struct sc_error *check_count(uint32_t given, uint32_t wanted) {
    return given == wanted ? NULL : SC_ERR(ALIAS_COUNT, {"numExpr", SC_F("%u", given)}, {"numTarget", SC_F("%u", wanted)});
}

struct sc_error *sc_vars_assign(struct sc_run *x, const struct sc_ast_name *names, uint32_t n, const struct sc_schema *from, const struct sc_value *v) {
    struct sc_variable **to = SC_NEW_N(x->a, struct sc_variable *, n);
    struct sc_value *values = SC_NEW_N(x->a, struct sc_value, n);
    if (!to || !values) return sc_error_no_memory();
    SC_TRY(sc_vars_targets(x, names, n, to));
    SC_TRY(check_count(from->n, n));
    for (uint32_t i = 0; i < n; i++) SC_TRY(convert(x, from->fields[i].type, &v[i], to[i]->v.type, &values[i]));
    for (uint32_t i = 0; i < n; i++) SC_TRY(put(to[i], to[i]->v.scope, to[i]->v.name, to[i]->v.type, &values[i], to[i]->default_text));
    return NULL;
}

/* ---- queries for one row ---- */

static struct sc_error *read_one(struct sc_run *x, struct sc_result *r, struct sc_value *v) {
    const struct sc_schema *s = sc_result_schema(r);
    const struct sc_batch *b;
    bool found = false;
    for (uint32_t i = 0; i < s->n; i++) v[i].null = true;
    for (;;) {
        SC_TRY(sc_result_next(r, &b));
        if (!b) return NULL;
        if (!sc_batch_count(b)) continue;
        if (found || sc_batch_count(b) > 1) return SC_ERR(ROW_TOO_MANY);
        found = true;
        for (uint32_t i = 0; i < s->n; i++) SC_TRY(sc_value_read(x->a, &b->cols[i], sc_batch_row(b, 0), &v[i]));
    }
}

struct sc_error *sc_run_one_row(struct sc_run *x, const struct sc_ast_statement *s, uint32_t wanted, const struct sc_schema **ret_schema, struct sc_value **ret) {
    struct sc_result *r;
    struct sc_schema *schema = SC_NEW(x->a, struct sc_schema);
    SC_TRY(sc_session_run_tree(x->s, s, x->r->cancel, &r));
    const struct sc_schema *out = sc_result_schema(r);
    struct sc_field *fields = SC_NEW_N(x->a, struct sc_field, out->n);
    struct sc_value *v = SC_NEW_N(x->a, struct sc_value, out->n);
    bool ok = schema && fields && v;
    for (uint32_t i = 0; i < out->n && ok; i++) { /* the result's memory goes */
        fields[i] = out->fields[i];
        fields[i].name = sc_arena_str(x->a, fields[i].name);
        ok = (fields[i].type = sc_type_copy(x->a, fields[i].type)) != NULL && fields[i].name.p;
    }
    if (schema) *schema = (struct sc_schema){out->n, fields};
    struct sc_error *e = ok ? check_count(out->n, wanted) : sc_error_no_memory();
    if (!e) e = read_one(x, r, v);
    sc_result_free(r);
    SC_TRY(e);
    *ret_schema = schema;
    *ret = v;
    return NULL;
}

struct sc_error *sc_run_values(struct sc_run *x, const struct sc_ast_expr *const *e, uint32_t n, const struct sc_schema **ret_schema, struct sc_value **ret) {
    struct sc_ast_select *select = SC_NEW(x->a, struct sc_ast_select);
    struct sc_ast_rel *rel = SC_NEW(x->a, struct sc_ast_rel);
    struct sc_ast_query *q = SC_NEW(x->a, struct sc_ast_query);
    if (!select || !rel || !q) return sc_error_no_memory();
    *select = (struct sc_ast_select){.n_items = n, .items = e};
    *rel = (struct sc_ast_rel){.kind = SC_R_SELECT, .select = select};
    q->body = rel;
    return sc_default_misplaced(sc_run_one_row(x, &(struct sc_ast_statement){.kind = SC_S_QUERY, .text = x->text, .query = q}, n, ret_schema, ret), q);
}

bool sc_ast_has_query(const struct sc_ast_expr *e) {
    if (e->kind == SC_A_SUBQUERY || e->kind == SC_A_EXISTS || e->kind == SC_A_IN_QUERY) return true;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (sc_ast_has_query(e->args[i])) return true;
    return false;
}

/* ---- the statements ---- */

/* Checks the qualifier of a name that is declared. */
static struct sc_error *check_declared(struct sc_run *x, const struct sc_ast_statement *s, uint32_t i) {
    const struct sc_ast_name *n = &s->declare.names[i];
    struct sc_str last = n->n ? n->parts[n->n - 1] : SC_STR("");
    bool local = x->s->scope->up, exists = find_in(x->s->scope, last);
    const char *name = full_name(x, n, local);
    bool known = n->n == 1 || (n->n == 2 && sc_str_ieqc(n->parts[0], SC_SESSION_SCOPE)) ||
                 (n->n == 3 && sc_str_ieqc(n->parts[0], "system") && sc_str_ieqc(n->parts[1], SC_SESSION_SCOPE));
    if (local && n->n > 1) return sc_error_at(SC_ERR(VARIABLE_LOCAL_QUALIFIED, {"varName", name}), n->at);
    if (local && s->declare.or_replace) return sc_error_at(SC_ERR(VARIABLE_LOCAL_REPLACE, {"varName", name}), n->at);
    if (!known) return sc_error_at(SC_ERR(VARIABLE_UNRESOLVED, {"variableName", full_name(x, n, true)}, {"searchPath", "`SYSTEM`.`SESSION`"}), n->at);
    if (exists && !s->declare.or_replace) return sc_error_at(SC_ERR(VARIABLE_EXISTS, {"variableName", name}), n->at);
    for (uint32_t j = 0; j < i; j++)
        if (sc_name_lower_eq(s->declare.names[j].parts[s->declare.names[j].n - 1], last))
            return sc_error_at(SC_ERR(DUPLICATE_VARIABLE, {"variableName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(last))}), n->at);
    return NULL;
}

struct sc_error *sc_run_declare(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_expr *e = s->declare.value;
    const struct sc_schema *from = &(struct sc_schema){1, &(struct sc_field){.type = sc_type_of(SC_T_VOID)}};
    struct sc_value *v = &(struct sc_value){.null = true};
    struct sc_str text = e ? sc_ast_text(s, e->at) : SC_STR("");
    struct sc_ast_statement plain = *s;
    struct sc_ast_name *names = SC_NEW_N(x->a, struct sc_ast_name, s->declare.n_names);
    SC_TRY_ALLOC(names);
    plain.declare.names = names;
    for (uint32_t i = 0; i < s->declare.n_names; i++) SC_TRY(sc_analyze_name(x->a, s, &s->declare.names[i], &x->env, &names[i]));
    for (uint32_t i = 0; i < s->declare.n_names; i++) SC_TRY(check_declared(x, &plain, i));
    if (e && sc_ast_has_query(e))
        return sc_error_at(SC_ERR(VARIABLE_DEFAULT_SUBQUERY, {"statement", "DECLARE VARIABLE"}, {"colName", full_name(x, &names[0], false)},
                                  {"defaultValue", SC_F(SC_STR_FMT, SC_STR_ARG(text))}), e->at);
    if (e) SC_TRY(sc_run_values(x, &e, 1, &from, &v));
    for (uint32_t i = 0; i < s->declare.n_names; i++)
        SC_TRY(sc_var_add(x, x->s->scope, names[i].parts[names[i].n - 1], from->fields[0].type, v, s->declare.type, text));
    return NULL;
}

/* The expression that a bare DEFAULT stands for. */
static struct sc_error *default_of(struct sc_run *x, const struct sc_ast_name *name, const struct sc_ast_expr **ret) {
    struct sc_variable *v;
    struct sc_ast_statement *s;
    size_t end;
    SC_TRY(sc_vars_targets(x, name, 1, &v));
    const char *text = sc_arena_printf(x->a, "SELECT " SC_STR_FMT, SC_STR_ARG(v->default_text.n ? v->default_text : SC_STR("NULL")));
    SC_TRY_ALLOC(text);
    SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(text), 0, &s, &end));
    *ret = s->query->body->select->items[0];
    return NULL;
}

static bool is_default(const struct sc_ast_expr *e) {
    return e->kind == SC_A_COLUMN && e->name.n == 1 && !e->name.quoted && sc_str_ieqc(e->name.parts[0], "default");
}

/* n expressions for as many variables; where one is the bare word DEFAULT, the variable's own stands in the copy. */
static struct sc_error *with_defaults(struct sc_run *x, const struct sc_ast_name *names, const struct sc_ast_expr *const *v, uint32_t n,
                                      const struct sc_ast_expr *const **ret) {
    const struct sc_ast_expr **e = SC_NEW_N(x->a, const struct sc_ast_expr *, n);
    SC_TRY_ALLOC(e);
    for (uint32_t i = 0; i < n; i++) {
        e[i] = v[i];
        if (is_default(v[i])) SC_TRY(default_of(x, &names[i], &e[i]));
    }
    *ret = e;
    return NULL;
}

/* (a, b) = (SELECT 1, DEFAULT …), (a, b) = (VALUES (1, DEFAULT)) */
static struct sc_error *query_with_defaults(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_ast_query **ret) {
    const struct sc_ast_rel *r = s->assign.query->body;
    struct sc_ast_query *q = SC_NEW(x->a, struct sc_ast_query);
    struct sc_ast_rel *body = SC_NEW(x->a, struct sc_ast_rel);
    uint32_t n = s->assign.n_names;
    *ret = s->assign.query;
    if (!q || !body) return sc_error_no_memory();
    *q = *s->assign.query;
    *body = *r;
    q->body = body;
    if (r->kind == SC_R_SELECT && r->select->n_items == n) {
        struct sc_ast_select *select = SC_NEW(x->a, struct sc_ast_select);
        SC_TRY_ALLOC(select);
        *select = *r->select;
        SC_TRY(with_defaults(x, s->assign.names, r->select->items, n, &select->items));
        body->select = select;
        *ret = q;
    } else if (r->kind == SC_R_VALUES && r->values.n == 1) {
        const struct sc_ast_expr *row = r->values.rows[0];
        struct sc_ast_expr *copy = SC_NEW(x->a, struct sc_ast_expr);
        const struct sc_ast_expr **rows = SC_NEW(x->a, const struct sc_ast_expr *);
        if (!copy || !rows) return sc_error_no_memory();
        if (row->kind == SC_A_ROW ? row->n_args != n : n != 1) return NULL;
        *copy = *row;
        *rows = copy;
        if (row->kind == SC_A_ROW) SC_TRY(with_defaults(x, s->assign.names, row->args, n, &copy->args));
        else if (is_default(row)) SC_TRY(default_of(x, s->assign.names, rows));
        body->values.rows = rows;
        *ret = q;
    }
    return NULL;
}

struct sc_error *sc_run_assign(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_schema *from;
    struct sc_value *v;
    uint32_t n = s->assign.n_names;
    struct sc_variable **to = SC_NEW_N(x->a, struct sc_variable *, n);
    SC_TRY_ALLOC(to);
    SC_TRY(sc_vars_targets(x, s->assign.names, n, to)); /* names are wrong before values are */
    if (s->assign.query) {
        struct sc_ast_statement one = {.kind = SC_S_QUERY, .text = s->text, .query = s->assign.query};
        struct sc_error *e = sc_run_one_row(x, &one, n, &from, &v);
        if (e && (e->cls == SC_E_COLUMN_NOT_FOUND || e->cls == SC_E_COLUMN_NOT_FOUND_BARE)) { /* DEFAULT is a word only where no column has the name */
            sc_error_free(e);
            SC_TRY(query_with_defaults(x, s, &one.query));
            e = sc_default_misplaced(sc_run_one_row(x, &one, n, &from, &v), one.query);
        }
        SC_TRY(e);
        return sc_vars_assign(x, s->assign.names, n, from, v);
    }
    const struct sc_ast_expr *const *e;
    SC_TRY(with_defaults(x, s->assign.names, s->assign.values, n, &e));
    SC_TRY(sc_run_values(x, e, n, &from, &v));
    return sc_vars_assign(x, s->assign.names, n, from, v);
}

struct sc_error *sc_run_drop_variable(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_ast_name n;
    if (x->s->scope->up) return sc_error_at(SC_ERR(VARIABLE_DROP_IN_SCRIPT), s->at);
    SC_TRY(sc_analyze_name(x->a, s, &s->drop.name, &x->env, &n));
    struct sc_variable *v = find_var(x, &n);
    struct sc_var_scope *all = &x->s->variables;
    if (v && (v < all->v || v >= all->v + all->n)) v = NULL; /* a script's own go with their block */
    if (!v) return s->drop.if_exists ? NULL : sc_error_at(SC_ERR(VARIABLE_NOT_FOUND, {"variableName", full_name(x, &n, false)}), s->drop.name.at);
    sc_arena_free(&v->mem);
    *v = all->v[--all->n];
    return NULL;
}
