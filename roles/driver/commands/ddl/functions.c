/* CREATE FUNCTION and DROP FUNCTION. */
#include "base/names/name.h"
#include "roles/common/conf/catalogs.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/commands/shared.h"
#include "roles/common/expr/function.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/session/languages/java.h"
#include "roles/driver/session/variables.h"
#include "roles/driver/tables/objects.h"

/* The type of a parameter or a result as the function has it; NULL: none was said. */
static struct sc_error *declared(struct sc_run *x, struct sc_error_place at, const struct sc_type **t) {
    if (!*t) return NULL;
    SC_TRY(sc_unchecked_type(x->a, &x->s->conf, t, at));
    return sc_run_collate(x->a, x->env.collation, t);
}

static struct sc_error *columns(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_ast_column *from, uint32_t n, const char *function,
                                bool params, const struct sc_routine_column **ret) {
    struct sc_routine_column *v = SC_NEW_N(x->a, struct sc_routine_column, (size_t)n + 1);
    SC_TRY_ALLOC(v);
    *ret = v;
    for (uint32_t i = 0; i < n; i++) {
        v[i] = (struct sc_routine_column){from[i].name, from[i].type, from[i].default_value ? sc_ast_text(s, from[i].default_value->at) : (struct sc_str){0}, from[i].comment};
        SC_TRY(declared(x, from[i].at, &v[i].type));
        if (params && i && v[i - 1].default_sql.n && !v[i].default_sql.n)
            return sc_error_at(SC_ERR(FUNCTION_DEFAULT_PLACE, {"functionName", function}, {"parameterName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i - 1].name))},
                                      {"nextParameterName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i].name))}), from[i].at);
        for (uint32_t j = 0; j < i; j++) {
            if (!sc_name_lower_eq(v[i].name, v[j].name)) continue;
            const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i].name));
            return sc_error_at(params ? SC_ERR(DUPLICATE_PARAMETERS, {"routineName", function}, {"names", name})
                                      : SC_ERR(DUPLICATE_RETURNS, {"routineName", function}, {"columns", name}), from[i].at);
        }
    }
    return NULL;
}

/* A default stands alone: no subquery, and nothing of the other parameters. */
static struct sc_error *check_defaults(struct sc_run *x, const struct sc_ast_function *f, const char *name, const struct sc_routine_column *v) {
    for (uint32_t i = 0; i < f->n_params; i++) {
        const struct sc_logical *plan;
        struct sc_ast_statement *s;
        size_t end;
        if (!v[i].default_sql.n) continue;
        if (sc_ast_has_query(f->params[i].default_value))
            return sc_error_at(SC_ERR(FUNCTION_DEFAULT, {"functionName", name}, {"parameterName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i].name))}), f->params[i].at);
        const char *type = sc_type_sql(x->a, v[i].type);
        const char *sql = type ? sc_arena_printf(x->a, "SELECT CAST(" SC_STR_FMT " AS %s)", SC_STR_ARG(v[i].default_sql), type) : NULL;
        SC_TRY_ALLOC(sql);
        SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(sql), 0, &s, &end));
        SC_TRY(sc_run_analyze(x, s->query, &plan));
    }
    return NULL;
}

static struct sc_error *check(const struct sc_ast_function *f, const char *name) {
    if (f->or_replace && f->if_not_exists) return sc_error_at(SC_ERR(ROUTINE_REPLACE_AND_EXISTS), f->name.at);
    if (f->temporary && f->if_not_exists) return sc_error_at(SC_ERR(TEMP_FUNCTION_IF_NOT_EXISTS), f->name.at);
    if (f->is_table && !f->body_is_query) return sc_error_at(SC_ERR(TABLE_FUNCTION_BODY, {"name", name}), f->body_at);
    for (uint32_t i = 0; i < f->n_columns; i++)
        if (!f->columns[i].type) return sc_error_at(SC_ERR(TABLE_FUNCTION_COLUMNS, {"functionName", name}), f->columns[i].at);
    return NULL;
}

/* Does the plan aggregate, or look at other rows? */
static bool is_complex(const struct sc_logical *l) { return l->op == SC_L_AGGREGATE || l->op == SC_L_WINDOW || (l->n_children && is_complex(l->children[0])); }

static void put_call(struct sc_buf *text, const char *name, const struct sc_routine *r) {
    sc_put_fmt(text, "`%s`(", name);
    for (uint32_t i = 0; i < r->n_params; i++) sc_put_fmt(text, "%sp.`p%u`", i ? ", " : "", i);
    sc_put_fmt(text, ")");
}

/* Has the body come by the function that this one is to replace? */
static bool calls_itself(const struct sc_run *x, const struct sc_routine *r) {
    for (size_t i = 0; i < x->facts.n; i++) {
        const struct sc_routine *used = x->facts.v[i].kind == SC_FACT_ROUTINE ? x->facts.v[i].routine : NULL;
        if (used && used != r && sc_str_ieq(used->name, r->name) && sc_str_ieq(used->schema, r->schema)) return true;
    }
    return false;
}

/* Does the body use a table, a view, or a function that is declared READS SQL DATA? */
static bool reads_data(const struct sc_run *x) {
    for (size_t i = 0; i < x->facts.n; i++) {
        const struct sc_fact *f = &x->facts.v[i];
        if (f->kind == SC_FACT_RELATION || f->kind == SC_FACT_VIEW) return true;
        if (f->kind == SC_FACT_ROUTINE && sc_str_ends(f->routine->settings, SC_STR(SC_READS_DATA))) return true;
    }
    return false;
}

static bool has_unnamed(const struct sc_logical *plan) {
    for (uint32_t i = 0; i < plan->n_out; i++)
        if (plan->out[i].unnamed) return true;
    return false;
}

/* Analyses a call with columns for arguments: what is wrong in the body is told now, and the types that were left out are learnt. The function
 * has another name meanwhile: its body cannot call it. */
static struct sc_error *try_out(struct sc_run *x, struct sc_routine *r, const struct sc_ast_function *declaration) {
    const struct sc_error_place at = declaration->name.at;
    const struct sc_logical *plan;
    struct sc_ast_statement *s;
    size_t end;
    struct sc_buf text = {0};
    const char *name = sc_arena_printf(x->a, SC_STR_FMT " (new)", SC_STR_ARG(r->name));
    SC_TRY_ALLOC(name);
    sc_put_fmt(&text, "SELECT ");
    if (r->is_table) sc_put_fmt(&text, "f.* FROM ");
    else put_call(&text, name, r);
    sc_put_fmt(&text, r->is_table ? "(SELECT 1" : " FROM (SELECT 1");
    for (uint32_t i = 0; i < r->n_params; i++) sc_put_fmt(&text, ", CAST(NULL AS %s) AS `p%u`", sc_type_sql(x->a, r->params[i].type), i);
    sc_put_fmt(&text, ") AS p");
    if (r->is_table) {
        sc_put_fmt(&text, ", LATERAL ");
        put_call(&text, name, r);
        sc_put_fmt(&text, " AS f");
    }
    const char *sql = sc_buf_detach(&text, x->a).p;
    SC_TRY_ALLOC(sql);
    struct sc_error *e = sc_parse(x->a, &x->s->conf, sc_str_c(sql), 0, &s, &end);
    struct sc_fact f = {.what = {.parts[2] = sc_str_c(name), .n_parts = 1, .schema = sc_env_path(&x->env), .is_routine = true}, .kind = SC_FACT_ROUTINE, .routine = r};
    if (!e && !sc_vec_push(x->a, &x->facts, f)) e = sc_error_no_memory();
    if (!e) e = sc_run_analyze(x, s->query, &plan);
    if (!e && !r->is_table && is_complex(plan)) e = sc_error_at(SC_ERR(FUNCTION_TOO_COMPLEX, {"queryText", SC_F(SC_STR_FMT, SC_STR_ARG(r->body))}), at);
    const char *shown = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(r->name));
    if (!e && r->is_table && has_unnamed(plan)) e = sc_error_at(SC_ERR(TABLE_FUNCTION_COLUMNS, {"functionName", shown}), at);
    if (!e && declaration->or_replace && calls_itself(x, r)) e = sc_error_at(SC_ERR(FUNCTION_CYCLE, {"path", shown}), at);
    if (!e && r->schema.n) e = sc_run_check_lasting(x, "FUNCTION", shown, at);
    if (!e && declaration->contains_sql && reads_data(x)) e = sc_error_at(SC_ERR(ROUTINE_DATA_ACCESS), at);
    x->facts.n = 0; /* the function is not what it was tried as */
    SC_TRY(e);
    if (!r->is_table && !r->returns) r->returns = plan->out[0].type;
    return NULL;
}

/* As in Spark, the class is not looked at until it is called. */
static struct sc_error *java_routine(struct sc_run *x, const struct sc_ast_function *f, struct sc_routine *r) {
    const char *body = sc_arena_strndup(x->a, f->java_class.p, f->java_class.n);
    bool is_valid = f->java_class.n && !memchr(f->java_class.p, SC_PATH_PART[0], f->java_class.n);
    for (uint32_t i = 0; body && i < f->n_jars; i++) {
        struct sc_str path = f->jars[i];
        SC_TRY(sc_run_use_jar(x, &path));
        is_valid &= !memchr(path.p, SC_PATH_PART[0], path.n);
        body = sc_arena_printf(x->a, "%s" SC_PATH_PART SC_STR_FMT, body, SC_STR_ARG(path));
    }
    SC_TRY_ALLOC(body);
    r->body = sc_str_c(body);
    r->settings = SC_STR(SC_JAVA_ROUTINE);
    r->returns = sc_type_of(SC_T_VOID);
    return is_valid ? NULL : SC_ERR(INVALID_ARGUMENT, {"what", "CREATE FUNCTION"}, {"reason", "its class is empty, or it or a JAR has a control character"});
}

/* Without a schema it is temporary. */
static struct sc_error *begin_change(struct sc_run *x, enum sc_change_operation operation, struct sc_str schema, struct sc_str name) {
    const struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), schema, name};
    const struct sc_str whole = sc_name_join(x->a, schema.n ? (struct sc_name_parts){parts, 3} : (struct sc_name_parts){&name, 1}, false);
    return sc_change_begin(x, operation, &(struct sc_data_object){SC_OBJECT_FUNCTION, whole.p, .is_temporary = !schema.n});
}

static struct sc_error *store(struct sc_run *x, const struct sc_routine *r, bool or_replace) {
    SC_TRY(begin_change(x, or_replace ? SC_OPERATION_REPLACE : SC_OPERATION_CREATE, r->schema, r->name));
    return sc_change_end(x, r->schema.n ? sc_txn_put(&x->txn, sc_entry_of_function(r)) : sc_function_set_put(&x->s->functions, r, or_replace));
}

struct sc_error *sc_run_create_function(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_function *f = &s->function;
    struct sc_routine r = {.returns = f->returns, .is_table = f->is_table, .body_is_query = f->body_is_query, .body = f->body, .comment = f->comment,
                           .at_schema = sc_env_path(&x->env), .n_params = f->n_params, .n_columns = f->n_columns};
    const char *name = SC_F(SC_STR_FMT, SC_STR_ARG(sc_ast_text(s, f->name.at)));
    const struct sc_routine *there = NULL;
    SC_TRY(check(f, name));
    SC_TRY(f->temporary ? sc_run_temporary_name("FUNCTION", &f->name, &r.name) : sc_run_split(x, &f->name, &r.schema, &r.name));
    if (f->temporary) r.schema = SC_STR("");
    else SC_TRY(sc_run_schema(x, &(struct sc_ast_name){.n = 1, .parts = &r.schema, .at = f->name.at}, &r.schema));
    x->env.collation = f->collation;
    SC_TRY(sc_run_settings(x, &r.settings));
    if (f->reads_data) SC_TRY_ALLOC((r.settings = sc_str_c(sc_arena_printf(x->a, SC_STR_FMT SC_READS_DATA, SC_STR_ARG(r.settings)))).p);
    SC_TRY(declared(x, f->name.at, &r.returns));
    SC_TRY(columns(x, s, f->params, f->n_params, name, true, &r.params));
    SC_TRY(columns(x, s, f->columns, f->n_columns, name, false, &r.columns));
    SC_TRY(check_defaults(x, f, name, r.params));
    if (!f->temporary) SC_TRY(sc_catalog_function(x->s->env.catalog, &x->r->hold, r.schema, r.name, &there));
    if (there && f->if_not_exists) return NULL;
    SC_TRY_ALLOC((r.name = there ? there->name : sc_name_lower(x->a, r.name)).p); /* an older entry keeps its spelling */
    SC_TRY(f->java_class.p ? java_routine(x, f, &r) : try_out(x, &r, f));
    if (f->temporary) return sc_error_at(store(x, &r, f->or_replace), f->name.at);
    SC_TRY(sc_txn_lock(&x->txn)); /* what was checked above may have changed */
    SC_TRY(sc_run_schema(x, &(struct sc_ast_name){.n = 1, .parts = &r.schema, .at = f->name.at}, &r.schema));
    SC_TRY(sc_catalog_function(x->s->env.catalog, &x->r->hold, r.schema, r.name, &there));
    if (there && !f->or_replace) /* the error for it */
        return f->if_not_exists ? NULL : sc_error_at(sc_catalog_put_function(x->s->env.catalog, &r, false), f->name.at);
    return store(x, &r, f->or_replace);
}

static struct sc_error *not_found(struct sc_str schema, struct sc_str name, struct sc_error_place at) {
    return sc_error_at(SC_ERR(FUNCTION_NOT_FOUND, {"routineName", SC_F("`spark_catalog`.`" SC_STR_FMT "`.`" SC_STR_FMT "`", SC_STR_ARG(schema), SC_STR_ARG(name))}), at);
}

struct sc_error *sc_run_refresh_function(struct sc_run *x, const struct sc_ast_name *n) {
    const struct sc_routine *there;
    struct sc_str schema, name;
    enum sc_fn fn;
    SC_TRY(sc_run_split(x, n, &schema, &name));
    if (n->n == 1 && sc_fn_find(name, &fn)) return sc_error_at(SC_ERR(REFRESH_BUILTIN, {"functionName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))}), n->at);
    SC_TRY(sc_catalog_function(x->s->env.catalog, &x->r->hold, schema, name, &there));
    return there ? NULL : not_found(schema, name, n->at);
}

struct sc_error *sc_run_drop_function(struct sc_run *x, const struct sc_ast_statement *s) {
    enum sc_fn fn;
    struct sc_str schema, name;
    const struct sc_ast_name *n = &s->drop.name;
    struct sc_ast_name own = {.n = 1, .parts = &n->parts[n->n - 1], .at = n->at};
    if (s->drop.temporary && sc_names_session(n->parts, n->n)) n = &own;
    name = n->parts[n->n - 1];
    if (s->drop.temporary && !s->drop.if_exists) SC_TRY(sc_run_temporary_name("FUNCTION", n, &name));
    schema = SC_STR(SC_SESSION_SCOPE);
    if (!s->drop.temporary || n->n > 1 || !sc_is_marked(x->scope.schema)) SC_TRY(sc_run_split(x, n, &schema, &name));
    bool is_python = n->n == 1 && sc_python_registered_either(x->env.python, name);
    if (!s->drop.temporary && n->n == 1 && (is_python || sc_function_set_get(&x->s->functions, SC_STR(""), name)))
        return sc_error_at(SC_ERR(FUNCTION_IS_TEMPORARY, {"name", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))}), n->at);
    bool gone = s->drop.temporary && n->n == 1 && sc_function_set_remove(&x->s->functions, SC_STR(""), name);
    if (s->drop.temporary && is_python) {
        x->env.python->unregister(x->env.python, name);
        gone = true;
    }
    if (!gone && n->n == 1 && sc_fn_find(name, &fn))
        return sc_error_at(SC_ERR(PARTITION_OF_VIEW, {"statement", "DROP"}, {"objectType", "built-in function"}, {"objectName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))}), n->at);
    if (!gone && !s->drop.temporary) {
        const struct sc_routine *there;
        SC_TRY(sc_txn_lock(&x->txn));
        SC_TRY(sc_catalog_function(x->s->env.catalog, &x->r->hold, schema, name, &there));
        if (there) {
            SC_TRY(begin_change(x, SC_OPERATION_DROP, there->schema, there->name));
            return sc_change_end(x, sc_txn_put(&x->txn, (struct sc_entry){SC_ENTRY_FUNCTION, there->schema, there->name}));
        }
    }
    if (gone) {
        SC_TRY(begin_change(x, SC_OPERATION_DROP, SC_STR(""), name));
        return sc_change_end(x, NULL);
    }
    return s->drop.if_exists ? NULL : not_found(schema, name, n->at);
}

/* Adds the function's JARs to the session, and makes all of the session's the fact's bytes. */
static struct sc_error *load_jars(struct sc_run *x, struct sc_fact *fact) {
    struct sc_str rest = fact->routine->body, path;
    struct sc_buf record = {0};
    for (sc_path_next(&rest, &path); sc_path_next(&rest, &path);) SC_TRY(sc_run_use_jar(x, &path));
    struct sc_error *e = sc_session_put_jars(x->s, x->r->cancel, &record);
    if (e) sc_buf_free(&record);
    return e ? e : sc_buf_finish(&record, x->a, &fact->bytes);
}

struct sc_error *sc_run_routine_fact(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret) {
    struct sc_str schema = what->n_parts > 1 ? what->parts[1] : what->schema, name = what->parts[2];
    *ret = (struct sc_fact){.what = *what, .kind = SC_FACT_ABSENT};
    bool session = !what->lasting && (what->n_parts == 1 || sc_names_session(what->parts + 3 - what->n_parts, what->n_parts));
    const struct sc_function *own = session ? sc_function_set_get(&x->s->functions, SC_STR(""), name) : NULL;
    if (own) SC_TRY(sc_hold_add(&x->r->hold, sc_shared_ref((void *)(uintptr_t)own)));
    ret->routine = own ? &own->routine : NULL;
    const struct sc_str first = what->parts[3 - what->n_parts];
    bool is_elsewhere = what->n_parts > 1 && (sc_conf_is_named_catalog(&x->s->conf, first) || (sc_path_namespace(what->schema).n && !sc_names_session_catalog(first)));
    if (!own && !is_elsewhere) SC_TRY(sc_catalog_function(x->s->env.catalog, &x->r->hold, schema, name, &ret->routine));
    if (ret->routine) ret->kind = SC_FACT_ROUTINE;
    SC_TRY(sc_run_admit_routine(x, ret));
    if (!ret->routine || !sc_routine_is_java(ret->routine)) return NULL;
    SC_TRY(sc_run_check_server(x, SC_PRIVILEGE_RUN_CODE, "for Java functions"));
    return load_jars(x, ret);
}
