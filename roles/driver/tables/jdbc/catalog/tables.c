/* Finding, creating, dropping and renaming tables, and the catalog's methods. */
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/tables/define/define.h"

/* ---- finding ---- */

static struct sc_error *read_names(struct sc_jdbc_catalog *c, void *ret) {
    const char *sql = c->ns->name.n ? c->sql->tables : c->sql->default_tables;
    SC_TRY(sc_jdbc_require_schema(c));
    return sql ? sc_db_select_texts(c->db, c->x->a, sql, c->ns->name.v, 1, ret)
               : sc_jdbc_catalog_refuse(c->ns, "listing tables without a schema; name one, or choose it with USE");
}

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    struct sc_db_texts names = {0};
    SC_TRY(sc_jdbc_catalog_run(x, ns, NULL, read_names, &names));
    return sc_namespace_tables(x, ns, names.v, names.n, false, ret, ret_n);
}

struct lookup {
    struct sc_str name;
    const struct sc_table *table; /* whether or not it exists */
    bool exists;
    struct sc_jdbc_options o;
};

static struct sc_error *look_up(struct sc_jdbc_catalog *c, void *arg) {
    struct lookup *l = arg;
    const char *sql = sc_arena_printf(c->x->a, "SELECT 1 FROM %s WHERE 1=0", c->o.table);
    SC_TRY_ALLOC(sql);
    SC_TRY(c->db->backend->probe(c->db, sql, &l->exists));
    l->o = c->o;
    return sc_jdbc_catalog_table(c, l->name, &l->table);
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    struct lookup l = {name};
    if (ns->name.n <= 1)
        SC_TRY(sc_jdbc_catalog_run(x, ns, &name, look_up, &l));
    *ret = l.exists ? l.table : NULL;
    return NULL;
}

/* ---- dropping and renaming ---- */

static struct sc_error *drop(struct sc_jdbc_catalog *c, void *unused) {
    (void)unused;
    return sc_jdbc_catalog_execute(c, "DROP TABLE %s", c->o.table);
}

/* The database keeps no rows of a dropped table, so PURGE adds nothing. */
static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    (void)purge;
    return sc_jdbc_catalog_run(x, ns, &t->name, drop, NULL);
}

static struct sc_error *rename_to(struct sc_jdbc_catalog *c, void *whole) {
    const struct sc_name_parts name = *(struct sc_name_parts *)whole;
    const bool is_whole = c->sql->renames_across_schemas;
    const char *quoted;
    if (!is_whole && !sc_name_parts_eq(c->ns->name, (struct sc_name_parts){name.v, name.n - 1}))
        return sc_jdbc_catalog_refuse(c->ns, "moving a table to another schema; copy it with CREATE TABLE … AS SELECT");
    SC_TRY(sc_jdbc_catalog_quote(c, is_whole ? name : (struct sc_name_parts){&name.v[name.n - 1], 1}, &quoted));
    return sc_jdbc_catalog_execute(c, "ALTER TABLE %s RENAME TO %s", c->o.table, quoted);
}

static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    const struct sc_str *last = &name->parts[name->n - 1];
    struct sc_name_parts whole = to->name;
    const struct sc_table *other;
    SC_TRY(sc_jdbc_describe_schema(x, to, &(struct sc_schema_info){0}));
    SC_TRY(find_table(x, to, *last, &other));
    if (other)
        return sc_error_at(SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, other)}), name->at);
    SC_TRY(sc_name_append(x->a, &whole, (struct sc_name_parts){last, 1}));
    return sc_jdbc_catalog_run(x, ns, &t->name, rename_to, &whole);
}

/* ---- creating ---- */

/* NULL if there is none. */
static const char *unsupported_clause(const struct sc_ast_create *c) {
    for (uint32_t i = 0; i < c->n_columns; i++)
        if (c->columns[i].default_value || sc_ast_column_beyond(&c->columns[i]))
            return "defaults, constraints and generated columns; use the database's own client";
    if (c->beyond || c->collation || c->like.n || c->clone)
        return "constraints, DEFAULT COLLATION, LIKE and CLONE; use CREATE TABLE … AS SELECT";
    if (c->stored_as.n || (c->format.n && !sc_str_ieq(c->format, sc_str_c(sc_provider_jdbc.name))) || c->location.p)
        return "a format or a location; leave them out";
    if (c->n_partition || c->n_partition_columns || c->buckets.n_columns || c->n_cluster || c->n_properties)
        return "partitioning and properties; put the database's own clauses into the option createTableOptions";
    return NULL;
}

static struct sc_error *columns_of(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                                   struct sc_schema *ret) {
    bool has_comments = false;
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(x->a, struct sc_field, t->n_columns));
    for (ret->n = 0; ret->n < t->n_columns; ret->n++) {
        const struct sc_table_column *column = &t->columns[ret->n];
        ret->fields[ret->n] = (struct sc_field){
            .name = column->name, .type = column->type, .nullable = c->query || !c->columns[ret->n].not_null};
        has_comments |= !c->query && column->comment.n;
    }
    if (has_comments)
        sc_warn(x->s->env.warner, "The comments of columns are not sent to the database.");
    return NULL;
}

/* The statement's options come after the catalog's, and cannot name another table. */
static struct sc_error *add_options(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                    struct sc_jdbc_options *o) {
    const struct sc_jdbc_dialect *adapted = o->dialect;
    for (const struct sc_option *given = c->options; c->n_options && given < c->options + c->n_options; given++) {
        if (sc_str_ieqc(given->key, "url") || sc_str_ieqc(given->key, "dbtable"))
            return sc_jdbc_option_error(SC_F(SC_STR_FMT, SC_STR_ARG(given->key)), "the catalog sets it");
        SC_TRY(sc_options_append(x->a, &t->options, &t->n_options, given->key, given->value));
    }
    if (c->comment.n)
        SC_TRY(sc_options_append(x->a, &t->options, &t->n_options, SC_STR("tableComment"), c->comment));
    SC_TRY(sc_jdbc_parse_options(x, t->options, t->n_options, o));
    o->dialect = adapted;
    return NULL;
}

static struct sc_error *create_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_create *c) {
    struct lookup l = {c->name.parts[c->name.n - 1]};
    const struct sc_logical *rows = NULL;
    struct sc_schema columns;
    SC_TRY(sc_jdbc_catalog_run(x, ns, &l.name, look_up, &l));
    struct sc_table t = sc_table_borrow(l.table);
    if (unsupported_clause(c))
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, &t)}, {"operation", unsupported_clause(c)});
    if (l.exists && !c->or_replace)
        return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, &t)});
    if (!l.exists)
        SC_TRY(c->must_exist ? sc_run_not_found(x, &c->name)
                             : sc_jdbc_describe_schema(x, ns, &(struct sc_schema_info){0}));
    SC_TRY(add_options(x, c, &t, &l.o));
    SC_TRY(c->query ? sc_run_analyze_rows(x, c, &t, &rows) : sc_run_typed_columns(x, c, &t));
    SC_TRY(sc_run_check_unread(x, &t));
    SC_TRY(columns_of(x, c, &t, &columns));
    SC_TRY(sc_jdbc_create_table(x, &l.o, columns, l.exists));
    return rows ? sc_run_fill_provided(x, ns, &t, rows, !l.exists) : NULL;
}

const struct sc_catalog_ops sc_jdbc_catalog_ops = {
    .capabilities = SC_CATALOG_ALTERS,
    .list_namespaces = sc_jdbc_list_schemas,
    .describe_namespace = sc_jdbc_describe_schema,
    .create_namespace = sc_jdbc_create_schema,
    .alter_namespace = sc_jdbc_alter_schema,
    .drop_namespace = sc_jdbc_drop_schema,
    .list_tables = list_tables,
    .find_table = find_table,
    .create_table = create_table,
    .alter_table = sc_jdbc_alter_table,
    .drop_table = drop_table,
    .rename_table = rename_table,
};
