/* SHOW. */
#include "roles/common/expr/function.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/tables/files/serde.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/compiler/python.h"

static bool has_old_columns(const struct sc_run *x) {
    return sc_run_setting(x, "spark.sql.legacy.keepCommandOutputSchema", false);
}

static bool wanted(const struct sc_ast_statement *s, struct sc_str name) { return !s->show.has_pattern || sc_pattern_match(s->show.pattern, name); }

/* SHOW TABLE EXTENDED LIKE 't' PARTITION (…): the pattern is a name. */
static struct sc_error *show_partition(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_str schema, information, parts[2];
    const struct sc_table *t;
    SC_TRY(sc_run_schema(x, &s->show.schema, &schema));
    parts[0] = schema;
    parts[1] = s->show.pattern;
    SC_TRY(sc_run_find(x, &(struct sc_ast_name){.n = 2, .parts = parts}, &t));
    SC_TRY(sc_run_columns(x, (const char *const[]){has_old_columns(x) ? "database" : "namespace", "tableName", "?isTemporary", "information", NULL}));
    SC_TRY(sc_run_partition_information(x, s, t, &information));
    return sc_run_row(x, (struct sc_str[]){t->schema, t->name, SC_STR("false"), information});
}

static struct sc_error *with_columns(struct sc_run *x, const struct sc_table *t, const struct sc_table **ret) {
    struct sc_table *copy = SC_NEW(x->a, struct sc_table);
    const struct sc_table_column *columns = t->columns;
    SC_TRY_ALLOC(copy);
    *copy = sc_table_borrow(t);
    if (!t->n_columns && sc_table_is_provided(t)) SC_TRY(sc_run_table_columns(x, t, &columns, &copy->n_columns));
    copy->columns = (struct sc_table_column *)(uintptr_t)columns; /* not written */
    *ret = copy;
    return NULL;
}

/* Replaces *t, of a named catalog's listing, with its definition; NULL if it has been dropped since. One that cannot be read stays as it is:
 * dbt takes a failure of the statement for an empty schema, and then replaces the tables that it should add to. */
static struct sc_error *describe_listed(struct sc_run *x, const struct sc_table **t) {
    const struct sc_table *described;
    struct sc_name_parts name;
    char reason[512];
    SC_TRY(sc_table_name_parts(x->a, *t, &name));
    struct sc_error *e = sc_run_find_described(x, &(struct sc_ast_name){.n = name.n, .parts = name.v}, &described);
    if (!e) e = with_columns(x, described, t);
    if (!e || e->cls == SC_E_OUT_OF_MEMORY) return e;
    sc_error_message(e, reason, sizeof reason);
    if (e->cls == SC_E_TABLE_NOT_FOUND || (sc_error_is_no_table(e) && !sc_table_catalog_has(*t, SC_CATALOG_DESCRIBES))) *t = NULL;
    sc_error_free(e);
    SC_TRY(sc_cancel_check(x->r->cancel));
    if (*t) sc_warn(x->reader.warner, "The table " SC_STR_FMT " is listed without its definition. %s", SC_STR_ARG((*t)->name), reason);
    return NULL;
}

/* Tables and views of a schema, then the session's temporary views, whose schema is empty. */
static struct sc_error *show_tables(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table **v;
    uint32_t n;
    struct sc_namespace ns;
    bool views = s->show.what == SC_O_VIEW;
    if (s->show.n_partition) return show_partition(x, s);
    const char *first = !views && has_old_columns(x) ? "database" : "namespace";
    SC_TRY(sc_run_columns(x, (const char *const[]){first, views ? "viewName" : "tableName", "?isTemporary", s->show.extended ? "information" : NULL, NULL}));
    x->r->style = s->show.extended ? SC_RESULT_ROWS : SC_RESULT_NAMES;
    SC_TRY(sc_run_find_namespace(x, &s->show.schema, &ns));
    SC_TRY(sc_namespace_list(x, &ns, views, &v, &n));
    const bool has_temporary = views || !ns.catalog->name.n; /* only the session catalog lists them */
    for (uint32_t i = 0; i < n + (has_temporary ? x->s->temporary.n : 0); i++) {
        const struct sc_table *t = i < n ? v[i] : x->s->temporary.v[i - n];
        if (!wanted(s, t->name) || (views && !t->is_view && !t->temporary)) continue;
        struct sc_str information = {0};
        if (s->show.extended && !sc_table_catalog_has(t, SC_CATALOG_V1_OUTPUT)) SC_TRY(describe_listed(x, &t));
        if (!t) continue;
        if (s->show.extended) SC_TRY(sc_run_table_information(x, t, &information));
        SC_TRY(sc_run_row(x, (struct sc_str[]){sc_table_namespace(t), t->name, t->temporary ? SC_STR("true") : SC_STR("false"), information}));
    }
    return NULL;
}

/* Those directly below the namespace that is named, or below the root of the current catalog. */
static struct sc_error *show_schemas(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_name *in = &s->show.schema;
    struct sc_namespace parent;
    struct sc_name_parts children;
    SC_TRY(sc_run_columns(x, (const char *const[]){has_old_columns(x) ? "databaseName" : "namespace", NULL}));
    const bool is_root = !in->n || sc_str_ieqc(in->parts[0], SC_CATALOG_NAME);
    SC_TRY((is_root ? sc_run_namespace : sc_run_find_namespace)(x, in, &parent));
    if (is_root) parent.name.n = 0;
    SC_TRY(sc_namespace_children(x, &parent, &children));
    for (uint32_t i = 0; i < children.n; i++) {
        struct sc_name_parts whole = parent.name;
        SC_TRY(sc_name_append(x->a, &whole, (struct sc_name_parts){&children.v[i], 1}));
        const struct sc_str name = sc_namespace_has(&parent, SC_CATALOG_FLAT) ? children.v[i] : sc_name_join(x->a, whole, false);
        SC_TRY_ALLOC(name.p);
        if (wanted(s, name)) SC_TRY(sc_run_row(x, &name));
    }
    return NULL;
}

static struct sc_error *show_catalogs(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_name_parts names;
    SC_TRY(sc_run_columns(x, (const char *const[]){"catalog", NULL}));
    SC_TRY(sc_run_catalog_names(x, &names));
    for (uint32_t i = 0; i < names.n; i++)
        if (wanted(s, names.v[i])) SC_TRY(sc_run_row(x, &names.v[i]));
    return NULL;
}

static struct sc_error *show_current(struct sc_run *x) {
    struct sc_str cells[2];
    SC_TRY(sc_run_columns(x, (const char *const[]){"catalog", "namespace", NULL}));
    SC_TRY(sc_schema_show(x->a, x->scope.schema, &cells[0], &cells[1]));
    return sc_run_row(x, cells);
}

static struct sc_error *show_columns(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t;
    const struct sc_table_column *v;
    uint32_t n;
    struct sc_ast_name name = s->show.name;
    const struct sc_ast_name *in = &s->show.schema;
    if (in->n && name.n > 1 && !sc_str_ieq(name.parts[name.n - 2], in->parts[in->n - 1]))
        return sc_error_at(SC_ERR(SHOW_COLUMNS_CONFLICT, {"namespaceA", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(in->parts[in->n - 1]))},
                                  {"namespaceB", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name.parts[name.n - 2]))}), in->at);
    if (in->n && name.n) SC_TRY(sc_run_name_in(x, in, &name));
    SC_TRY(sc_run_find(x, &name, &t));
    SC_TRY(sc_run_table_columns(x, t, &v, &n));
    SC_TRY(sc_run_columns(x, (const char *const[]){"col_name", NULL}));
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_run_row(x, &v[i].name));
    return NULL;
}

typedef SC_VEC(const char *) name_list;

static int by_name(const void *a, const void *b) { return strcmp(*(const char *const *)a, *(const char *const *)b); }

/* Those written in SQL: the schema's with their whole name, and the session's; and the session's Python functions. */
static struct sc_error *add_user_functions(struct sc_run *x, const struct sc_ast_statement *s, struct sc_str schema, name_list *to) {
    struct sc_str *v;
    uint32_t n;
    SC_TRY(sc_catalog_functions(x->s->env.catalog, x->a, schema, &v, &n));
    for (uint32_t i = 0; i < n + x->s->functions.n; i++) {
        struct sc_str name = i < n ? v[i] : x->s->functions.v[i - n]->routine.name;
        const struct sc_str whole[] = {SC_STR(SC_CATALOG_NAME), schema, name};
        if (i < n && !sc_run_may_see(x, SC_SECURABLE_FUNCTION, (struct sc_name_parts){whole, 3})) continue;
        const char *shown = i < n ? sc_arena_printf(x->a, "%s." SC_STR_FMT "." SC_STR_FMT, SC_CATALOG_NAME, SC_STR_ARG(schema), SC_STR_ARG(name)) : sc_arena_strndup(x->a, name.p, name.n);
        SC_TRY_ALLOC(shown);
        if (wanted(s, name)) SC_TRY_ALLOC(sc_vec_push(x->a, to, shown));
    }
    for (uint32_t i = 0; x->env.python && i < x->env.python->n_functions; i++) {
        struct sc_str name = sc_arena_str(x->a, x->env.python->functions[i]->name);
        SC_TRY_ALLOC(name.p);
        if (wanted(s, name)) SC_TRY_ALLOC(sc_vec_push(x->a, to, name.p));
    }
    return NULL;
}

struct sc_error *sc_run_function_names(struct sc_run *x, const struct sc_ast_statement *s, const char ***ret, size_t *ret_n) {
    static const char *const aliases[] = {
#define SC_ALIAS(name, fn) name,
#include "roles/common/expr/aliases.def"
#undef SC_ALIAS
#define SC_NAME(name) name,
#include "roles/common/expr/names.def"
#undef SC_NAME
    };
    name_list names = {0};
    struct sc_namespace ns;
    SC_TRY(sc_run_find_namespace(x, &s->show.schema, &ns));
    const struct sc_str schema = sc_namespace_has(&ns, SC_CATALOG_FUNCTIONS) ? ns.name.v[0] : SC_STR(SC_NAMESPACE_MARK); /* which has none */
    for (unsigned f = 0; f < SC_FN_TOTAL && s->show.functions != SC_SHOW_USER; f++) {
        const char *name = sc_fn_info((enum sc_fn)f)->name;
        if (!strchr(name, ' ') && wanted(s, sc_str_c(name))) SC_TRY_ALLOC(sc_vec_push(x->a, &names, name)); /* others only stand behind syntax */
    }
    for (size_t i = 0; i < SC_COUNTOF(aliases) && s->show.functions != SC_SHOW_USER; i++)
        if (wanted(s, sc_str_c(aliases[i]))) SC_TRY_ALLOC(sc_vec_push(x->a, &names, aliases[i]));
    if (s->show.functions != SC_SHOW_SYSTEM) SC_TRY(add_user_functions(x, s, schema, &names));
    if (names.n) qsort(names.v, names.n, sizeof *names.v, by_name);
    *ret = names.v;
    *ret_n = 0;
    for (size_t i = 0; i < names.n; i++)
        if (!i || strcmp(names.v[i], names.v[*ret_n - 1]) != 0) names.v[(*ret_n)++] = names.v[i];
    return NULL;
}

static struct sc_error *show_functions(struct sc_run *x, const struct sc_ast_statement *s) {
    const char **names;
    size_t n;
    SC_TRY(sc_run_function_names(x, s, &names, &n));
    SC_TRY(sc_run_columns(x, (const char *const[]){"function", NULL}));
    for (size_t i = 0; i < n; i++) SC_TRY(sc_run_row(x, &(struct sc_str){names[i], strlen(names[i])}));
    return NULL;
}

static struct sc_error *show_properties(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t;
    bool found = false;
    SC_TRY(sc_run_find_described(x, &s->show.name, &t));
    size_t first = s->show.has_pattern && has_old_columns(x); /* 1: the value alone */
    SC_TRY(sc_run_columns(x, (const char *const[]){"key", "value", NULL} + first));
    for (uint32_t i = 0; i < t->n_properties; i++) {
        const struct sc_option *o = &t->properties[i];
        if (s->show.has_pattern && !sc_str_eq(o->key, s->show.pattern)) continue;
        SC_TRY(sc_run_row(x, (struct sc_str[]){o->key, sc_run_redact_option(x, o->key, o->value)} + first));
        found = true;
    }
    if (found || !s->show.has_pattern || t->temporary) return NULL;
    const char *text = sc_arena_printf(x->a, "Table " SC_STR_FMT "." SC_STR_FMT "." SC_STR_FMT " does not have property: " SC_STR_FMT, SC_STR_ARG(sc_table_catalog(t)), SC_STR_ARG(sc_table_namespace(t)),
                                       SC_STR_ARG(t->name), SC_STR_ARG(s->show.pattern));
    SC_TRY_ALLOC(text);
    return sc_run_row(x, (struct sc_str[]){s->show.pattern, sc_str_c(text)} + first);
}

static struct sc_error *show_partitions(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t;
    struct sc_part *v;
    uint32_t n;
    SC_TRY(sc_run_find_described(x, &s->show.name, &t));
    if (t->is_view || t->temporary) return sc_error_at(SC_ERR(NOT_A_TABLE, {"operation", "SHOW PARTITIONS"}, {"viewName", sc_table_name(x->a, t)}), s->show.name.at);
    if (sc_table_format_has(t->format, SC_TABLE_TRANSFORMS)) return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "SHOW PARTITIONS; query its metadata table `partitions`"});
    if (sc_str_eqc(t->format, SC_PLUGIN_FORMAT)) return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "SHOW PARTITIONS"});
    if (t->partition_names.n) return sc_run_show_logged_partitions(x, s, t);
    if (!t->n_partition) return SC_ERR(PARTITION_SCHEMA_EMPTY, {"name", sc_table_name(x->a, t)});
    SC_TRY(sc_run_require_values(s->show.partition, s->show.n_partition));
    SC_TRY(sc_run_partitions(x, t, s->show.partition, s->show.n_partition, &v, &n));
    SC_TRY(sc_run_columns(x, (const char *const[]){"partition", NULL}));
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_run_row(x, &v[i].folder));
    return NULL;
}

/* Those of the function collations() whose names the pattern matches: * is any text, | parts patterns, and the rest is a regular expression, as in all SHOWs. */
static struct sc_error *show_collations(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_buf b = {0};
    struct sc_ast_statement *query;
    size_t end;
    sc_put_fmt(&b, "SELECT NAME, LANGUAGE, COUNTRY, ACCENT_SENSITIVITY, CASE_SENSITIVITY, PAD_ATTRIBUTE, ICU_VERSION FROM collations() WHERE NAME RLIKE r'(?i)^(");
    for (size_t i = 0; i < s->show.pattern.n; i++) {
        char c = s->show.pattern.p[i];
        if (c == '*') sc_put_fmt(&b, ".*");
        else if (c != '\'' && c != ' ') sc_put_u8(&b, (uint8_t)c); /* no name has one */
    }
    sc_put_fmt(&b, "%s", s->show.has_pattern ? ")$'" : ".*)$'");
    struct sc_error *e = b.failed ? sc_error_no_memory() : sc_parse(x->a, NULL, (struct sc_str){(char *)b.p, b.n}, 0, &query, &end);
    sc_buf_free(&b);
    return e ? e : sc_run_query(x, query->query);
}

struct sc_error *sc_run_show(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t;
    struct sc_namespace ns;
    switch (s->show.what) {
    case SC_O_TABLE:
    case SC_O_VIEW: return show_tables(x, s);
    case SC_O_SCHEMA: return show_schemas(x, s);
    case SC_O_COLUMN: return show_columns(x, s);
    case SC_O_FUNCTION: return show_functions(x, s);
    case SC_O_PARTITION: return show_partitions(x, s);
    case SC_O_PROPERTIES: return show_properties(x, s);
    case SC_O_CREATE:
        SC_TRY(sc_run_find_described(x, &s->show.name, &t));
        if (t->temporary) return sc_error_at(SC_ERR(PERMANENT_VIEW_WANTED, {"operation", "SHOW CREATE TABLE"}, {"viewName", sc_table_name(x->a, t)}), s->show.name.at);
        if (sc_names_table_path(s->show.name.parts, s->show.name.n)) return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "SHOW CREATE TABLE of a path"});
        SC_TRY(sc_run_require_whole(x, t, "SHOW CREATE TABLE"));
        if (s->show.as_serde ? sc_table_serde(t) != NULL : sc_run_needs_serde_syntax(t))
            return sc_run_show_serde(x, t);
        if (s->show.as_serde && !t->is_view) return sc_error_at(SC_ERR(SERDE_OF_DATA_SOURCE, {"tableName", sc_table_name(x->a, t)}), s->show.name.at);
        if (t->view.metric_text.n) return sc_error_at(SC_ERR(METRIC_VIEW_CREATE, {"tableName", sc_table_name(x->a, t)}), s->show.name.at);
        return sc_run_show_create(x, t);
    case SC_O_COLLATION: return show_collations(x, s);
    case SC_O_PROCEDURE:
        SC_TRY(sc_run_namespace(x, &s->show.schema, &ns));
        if (!sc_namespace_has(&ns, SC_CATALOG_V1_OUTPUT)) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "SHOW PROCEDURES in a named catalog"});
        return SC_ERR(NO_PROCEDURES, {"plugin", SC_CATALOG_NAME});
    case SC_O_CURRENT_SCHEMA: return show_current(x);
    default: return show_catalogs(x, s);
    }
}
