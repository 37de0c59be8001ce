/* spark.catalog. An operation runs while it is planned, and its relation is the rows that it returned. */
#include "roles/common/conf/catalogs.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/compiler/parser/clauses.h"
#include "sources/sources.h"
#include "step.h"

#define OPERATION(name) CONNECT__CATALOG__CAT_TYPE_##name

/* ---- names ---- */

/* A name is SQL's spelling of one; what is not, like my-view, is taken as it is. `schema` may be NULL. */
static struct sc_error *name_of(struct sc_df_planner *p, const char *schema, const char *text,
                                struct sc_ast_name *ret) {
    struct sc_ast_name above = {0};
    if (schema)
        SC_TRY(name_of(p, NULL, schema, &above));
    if (above.n > 2 && !sc_conf_is_named_catalog(sc_session_conf(p->session), above.parts[0]))
        return SC_ERR(SCHEMA_NOT_FOUND, {"schemaName", schema});
    struct sc_str *parts = SC_TREE_NEW(p, struct sc_str, above.n + 1);
    SC_TRY(sc_tree_error(p));
    struct sc_error *e = schema ? NULL : sc_plan_identifier(p, text, ret);
    if (!schema && (!e || e->cls == SC_E_OUT_OF_MEMORY))
        return e;
    sc_error_free(e);
    for (uint32_t i = 0; i < above.n; i++)
        parts[i] = above.parts[i];
    parts[above.n] = sc_tree_copy(p, text ? sc_str_c(text) : SC_STR(""));
    *ret = (struct sc_ast_name){.n = above.n + 1, .parts = parts};
    return sc_tree_error(p);
}

/* ---- results ---- */

static const struct sc_ast_rel *one_value(struct sc_df_planner *p, sc_tree_expr x) {
    return sc_tree_project(p, NULL, SC_TREE_ARGS(sc_tree_alias(p, x, SC_STR("value"))));
}

static struct sc_error *split_cell(struct sc_df_planner *p, struct sc_value *cell) {
    struct sc_name_parts name;
    if (cell->null)
        return NULL;
    SC_TRY(sc_name_split(p->a, cell->s, &name));
    struct sc_value *parts = SC_NEW_N(p->a, struct sc_value, name.n);
    SC_TRY_ALLOC(parts);
    for (uint32_t i = 0; i < name.n; i++)
        parts[i].s = name.v[i];
    *cell = (struct sc_value){.items = parts, .n_items = name.n};
    return NULL;
}

/* Makes the column `namespace` an array of its parts. */
static struct sc_error *split_namespace(struct sc_df_planner *p, struct sc_plan_rows *rows) {
    for (uint32_t c = 0; c < rows->schema.n; c++) {
        struct sc_field *f = &rows->schema.fields[c];
        if (!sc_str_eqc(f->name, "namespace"))
            continue;
        const struct sc_field element = {.type = f->type, .nullable = true};
        f->type = sc_type_copy(p->a, &(struct sc_type){.id = SC_T_ARRAY, .n_fields = 1, .fields = &element});
        SC_TRY_ALLOC(f->type);
        for (uint64_t r = 0; r < rows->n; r++)
            SC_TRY(split_cell(p, (struct sc_value *)(uintptr_t)&rows->v[r][c]));
    }
    return NULL;
}

static struct sc_error *describe(struct sc_df_planner *p, const struct sc_metadata_request *what,
                                 const struct sc_ast_rel **ret) {
    struct sc_plan_rows rows;
    struct sc_result *r;
    SC_TRY(sc_session_metadata(p->session, what, p->cancel, &r));
    struct sc_error *e = sc_plan_read_rows(p, r, &rows);
    sc_result_free(r);
    SC_TRY(e);
    SC_TRY(split_namespace(p, &rows));
    *ret = sc_tree_rows(p, &rows);
    return NULL;
}

static struct sc_error *list(struct sc_df_planner *p, enum sc_metadata_kind kind, const char *schema,
                             const char *pattern, const struct sc_ast_rel **ret) {
    struct sc_metadata_request what = {.kind = kind, .pattern = {pattern, pattern ? strlen(pattern) : 0}};
    if (schema)
        SC_TRY(name_of(p, NULL, schema, &what.name));
    return describe(p, &what, ret);
}

static struct sc_error *get(struct sc_df_planner *p, enum sc_metadata_kind kind, const char *schema, const char *name,
                            const struct sc_ast_rel **ret) {
    struct sc_metadata_request what = {.kind = kind};
    SC_TRY(name_of(p, schema, name, &what.name));
    return describe(p, &what, ret);
}

static bool is_absence(const struct sc_error *e) {
    return e->cls == SC_E_TABLE_NOT_FOUND || e->cls == SC_E_TABLE_FORGOTTEN || e->cls == SC_E_TABLE_IN_DERBY ||
           e->cls == SC_E_SCHEMA_NOT_FOUND || e->cls == SC_E_ROUTINE_NOT_FOUND || e->cls == SC_E_CATALOG_NOT_FOUND ||
           e->cls == SC_E_ONE_PART_SCHEMA || e->cls == SC_E_PERMISSION_DENIED;
}

/* True if the operation that returned e found its object. */
static struct sc_error *was_found(struct sc_df_planner *p, struct sc_error *e, const struct sc_ast_rel **ret) {
    if (e && !is_absence(e))
        return e;
    *ret = one_value(p, sc_tree_bool(p, !e));
    sc_error_free(e);
    return NULL;
}

/* ---- statements ---- */

/* Runs `s` on the object that `text` names; `name` is the member of `s` for it, or NULL. */
static struct sc_error *run(struct sc_df_planner *p, struct sc_ast_statement *s, struct sc_ast_name *name,
                            const char *text, const struct sc_ast_rel **ret) {
    struct sc_plan_rows rows;
    struct sc_result *r;
    s->text = text ? sc_str_c(text) : SC_STR("");
    if (name)
        SC_TRY(name_of(p, NULL, text, name));
    if (name)
        name->at = (struct sc_error_place){.stop = (uint32_t)s->text.n};
    SC_TRY(sc_tree_error(p));
    struct sc_error *e = sc_session_run_tree(p->session, s, p->cancel, &r);
    if (s->kind != SC_S_SHOW)
        sc_plan_cache_invalidate(p->cache);
    SC_TRY(e);
    e = sc_plan_read_rows(p, r, &rows);
    sc_result_free(r);
    *ret = e ? NULL : sc_tree_rows(p, &rows);
    return e;
}

static struct sc_error *use(struct sc_df_planner *p, enum sc_ast_object what, const char *name,
                            const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {.kind = SC_S_USE, .use.what = (uint8_t)what};
    return run(p, &s, &s.use.name, name, ret);
}

static struct sc_error *show(struct sc_df_planner *p, enum sc_ast_object what, const char *table, bool as_serde,
                             const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {.kind = SC_S_SHOW, .show = {.what = (uint8_t)what, .as_serde = as_serde}};
    return run(p, &s, &s.show.name, table, ret);
}

static struct sc_error *list_catalogs(struct sc_df_planner *p, const char *pattern, const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {.kind = SC_S_SHOW, .show = {.what = SC_O_CATALOG, .has_pattern = pattern != NULL}};
    const struct sc_ast_rel *names;
    if (pattern)
        s.show.pattern = sc_str_c(pattern);
    SC_TRY(run(p, &s, NULL, NULL, &names));
    sc_tree_expr name = sc_tree_alias(p, sc_tree_named(p, SC_STR("catalog")), SC_STR("name"));
    sc_tree_expr description = sc_tree_alias(p, sc_tree_null(p, sc_type_of(SC_T_STRING)), SC_STR("description"));
    *ret = sc_tree_project(p, names, SC_TREE_ARGS(name, description));
    return NULL;
}

static struct sc_error *drop_temporary_view(struct sc_df_planner *p, const char *text, const struct sc_ast_rel **ret) {
    struct sc_ast_name name;
    SC_TRY(name_of(p, NULL, text, &name));
    bool dropped = (text && sc_session_drop_view(p->session, sc_str_c(text))) ||
                   (name.n == 1 && sc_session_drop_view(p->session, name.parts[0]));
    sc_plan_cache_invalidate(p->cache);
    *ret = one_value(p, sc_tree_bool(p, dropped));
    return NULL;
}

static struct sc_error *drop_global_view(struct sc_df_planner *p, const char *text, const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {.kind = SC_S_DROP, .is_of_catalog_api = true, .drop.what = SC_O_VIEW};
    SC_TRY(name_of(p, SC_GLOBAL_TEMP, text, &s.drop.name));
    return was_found(p, run(p, &s, NULL, text, ret), ret);
}

static struct sc_error *create_schema(struct sc_df_planner *p, const Connect__CreateDatabase *m,
                                      const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {.kind = SC_S_CREATE_SCHEMA, .create.if_not_exists = m->if_not_exists};
    struct sc_plan_options properties = {0};
    SC_PLAN_OPTIONS(p, &properties, m->properties, m->n_properties);
    s.create.comment = sc_plan_take_option(&properties, "comment");
    s.create.location = sc_plan_take_option(&properties, "location");
    s.create.properties = properties.v;
    s.create.n_properties = (uint32_t)properties.n;
    SC_TRY(sc_check_properties(s.create.properties, s.create.n_properties, false));
    return run(p, &s, &s.create.name, m->db_name, ret);
}

static struct sc_error *declare_columns(struct sc_df_planner *p, const Connect__DataType *m, struct sc_ast_create *c) {
    const struct sc_type *schema;
    SC_TRY(sc_plan_type(p, m, &schema));
    if (schema->id != SC_T_STRUCT)
        return sc_plan_invalid("the schema of a table is not a struct");
    struct sc_ast_column *columns = SC_NEW_N(p->a, struct sc_ast_column, schema->n_fields);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < schema->n_fields; i++) {
        const struct sc_field *f = &schema->fields[i];
        columns[i] =
            (struct sc_ast_column){.name = f->name, .type = f->type, .comment = f->comment, .metadata = f->metadata};
    }
    c->columns = columns;
    c->n_columns = schema->n_fields;
    return NULL;
}

/* The client keeps this relation as the DataFrame of the new table and sends it again with every use. So the session
 * remembers, by an empty DataFrame under its plan ID, that it has run. */
static struct sc_error *create_table(struct sc_df_planner *p, const Connect__CreateTable *m,
                                     const struct sc_plan_options *options, const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {.kind = SC_S_CREATE_TABLE,
                                 .create = {.options = options->v, .n_options = (uint32_t)options->n}};
    const char *text = m->table_name ? m->table_name : "";
    const char *mark = sc_arena_printf(p->a, "created:%" PRId64 ":%s", p->step->plan_id, text);
    struct sc_plan_input nothing;
    SC_TRY_ALLOC(mark);
    if (m->path)
        s.create.location = sc_str_c(m->path);
    if (m->description && *m->description)
        s.create.comment = sc_str_c(m->description);
    SC_TRY(sc_plan_format(p, m->source, &s.create.format));
    if (m->schema)
        SC_TRY(declare_columns(p, m->schema, &s.create));
    SC_TRY(sc_resolve_hive_format(p->a, sc_session_conf(p->session), &s.create));
    SC_TRY(sc_plan_find_kept(p, sc_str_c(mark), &nothing.df));
    if (!nothing.df) {
        SC_TRY(run(p, &s, &s.create.name, text, ret));
        SC_TRY(sc_plan_analyze(p, *ret, &nothing));
        if (p->step->plan_id >= 0)
            SC_TRY(sc_plan_cache_keep(p->cache, sc_str_c(mark), nothing.df));
    }
    struct sc_ast_rel table = {.kind = SC_R_TABLE};
    SC_TRY(name_of(p, NULL, text, &table.table.name));
    *ret = sc_tree_rel(p, table);
    return NULL;
}

static struct sc_error *create(struct sc_df_planner *p, const Connect__Catalog *m, const struct sc_ast_rel **ret) {
    struct sc_plan_options options = {0};
    if (m->cat_type_case == OPERATION(CREATE_TABLE)) {
        SC_PLAN_OPTIONS(p, &options, m->create_table->options, m->create_table->n_options);
        return create_table(p, m->create_table, &options, ret);
    }
    const Connect__CreateExternalTable *e = m->create_external_table;
    const Connect__CreateTable same = {
        .table_name = e->table_name, .path = e->path, .source = e->source, .schema = e->schema};
    SC_PLAN_OPTIONS(p, &options, e->options, e->n_options);
    return create_table(p, &same, &options, ret);
}

static struct sc_error *drop(struct sc_df_planner *p, const Connect__Catalog *m, const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {.kind = SC_S_DROP};
    const char *name;
    if (m->cat_type_case == OPERATION(DROP_TABLE)) {
        s.drop.what = SC_O_TABLE;
        s.drop.if_exists = m->drop_table->if_exists;
        s.drop.purge = m->drop_table->purge;
        name = m->drop_table->table_name;
    } else if (m->cat_type_case == OPERATION(DROP_VIEW)) {
        s.drop.what = SC_O_VIEW;
        s.drop.if_exists = m->drop_view->if_exists;
        name = m->drop_view->view_name;
    } else {
        s.drop.what = SC_O_SCHEMA;
        s.drop.if_exists = m->drop_database->if_exists;
        s.drop.cascade = m->drop_database->cascade;
        name = m->drop_database->db_name;
    }
    return run(p, &s, &s.drop.name, name, ret);
}

static struct sc_error *cache_table(struct sc_df_planner *p, const Connect__CacheTable *m,
                                    const struct sc_ast_rel **ret) {
    struct sc_storage_level level = {0};
    struct sc_ast_name name;
    SC_TRY(name_of(p, NULL, m->table_name, &name));
    SC_TRY(sc_connect_level(p, m->storage_level, &level));
    SC_TRY(sc_session_cache_table(p->session, &name, level, p->cancel));
    *ret = sc_tree_rows(p, &(struct sc_plan_rows){0});
    return NULL;
}

static struct sc_error *is_cached(struct sc_df_planner *p, const char *table, const struct sc_ast_rel **ret) {
    struct sc_ast_name name;
    bool cached;
    SC_TRY(name_of(p, NULL, table, &name));
    SC_TRY(sc_session_is_cached(p->session, &name, p->cancel, &cached));
    *ret = one_value(p, sc_tree_bool(p, cached));
    return NULL;
}

/* ---- the operations ---- */

static struct sc_error *maintain(struct sc_df_planner *p, const Connect__Catalog *m, const struct sc_ast_rel **ret) {
    struct sc_ast_statement s;
    switch (m->cat_type_case) {
    case OPERATION(RECOVER_PARTITIONS):
        s = (struct sc_ast_statement){.kind = SC_S_ALTER, .alter = {.what = SC_O_TABLE, .action = SC_ALTER_RECOVER}};
        return run(p, &s, &s.alter.name, m->recover_partitions->table_name, ret);
    case OPERATION(REFRESH_TABLE):
        s = (struct sc_ast_statement){.kind = SC_S_REFRESH, .refresh.what = SC_O_TABLE};
        return run(p, &s, &s.refresh.name, m->refresh_table->table_name, ret);
    case OPERATION(REFRESH_BY_PATH):
        s = (struct sc_ast_statement){.kind = SC_S_REFRESH,
                                      .refresh = {.what = SC_O_PATH, .path = sc_str_c(m->refresh_by_path->path)}};
        return run(p, &s, NULL, NULL, ret);
    case OPERATION(CACHE_TABLE):
        return cache_table(p, m->cache_table, ret);
    case OPERATION(IS_CACHED):
        return is_cached(p, m->is_cached->table_name, ret);
    case OPERATION(UNCACHE_TABLE):
        s = (struct sc_ast_statement){.kind = SC_S_UNCACHE, .is_of_catalog_api = true};
        return run(p, &s, &s.cache.name, m->uncache_table->table_name, ret);
    case OPERATION(CLEAR_CACHE):
        s = (struct sc_ast_statement){.kind = SC_S_UNCACHE, .cache.name.n = 0};
        return run(p, &s, NULL, NULL, ret);
    case OPERATION(TRUNCATE_TABLE):
        s = (struct sc_ast_statement){.kind = SC_S_TRUNCATE, .truncate.n_partition = 0};
        return run(p, &s, &s.truncate.name, m->truncate_table->table_name, ret);
    case OPERATION(ANALYZE_TABLE):
        s = (struct sc_ast_statement){.kind = SC_S_ANALYZE, .analyze.noscan = m->analyze_table->no_scan};
        return run(p, &s, &s.analyze.name, m->analyze_table->table_name, ret);
    default:
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the catalog operation number %d", (int)m->cat_type_case)});
    }
}

static struct sc_error *change(struct sc_df_planner *p, const Connect__Catalog *m, const struct sc_ast_rel **ret) {
    switch (m->cat_type_case) {
    case OPERATION(SET_CURRENT_CATALOG):
        return use(p, SC_O_CATALOG, m->set_current_catalog->catalog_name, ret);
    case OPERATION(SET_CURRENT_DATABASE):
        return use(p, SC_O_SCHEMA, m->set_current_database->db_name, ret);
    case OPERATION(CREATE_DATABASE):
        return create_schema(p, m->create_database, ret);
    case OPERATION(CREATE_TABLE):
    case OPERATION(CREATE_EXTERNAL_TABLE):
        return create(p, m, ret);
    case OPERATION(DROP_TABLE):
    case OPERATION(DROP_VIEW):
    case OPERATION(DROP_DATABASE):
        return drop(p, m, ret);
    case OPERATION(DROP_TEMP_VIEW):
        return drop_temporary_view(p, m->drop_temp_view->view_name, ret);
    case OPERATION(DROP_GLOBAL_TEMP_VIEW):
        return drop_global_view(p, m->drop_global_temp_view->view_name, ret);
    default:
        return maintain(p, m, ret);
    }
}

struct sc_error *sc_plan_catalog(struct sc_df_planner *p, const Connect__Catalog *m, const struct sc_ast_rel **ret) {
    struct sc_str catalog, namespace;
    switch (m->cat_type_case) {
    case OPERATION(CURRENT_CATALOG):
    case OPERATION(CURRENT_DATABASE):
        SC_TRY(sc_session_current(p->session, p->a, &catalog, &namespace));
        *ret = one_value(p, sc_tree_string(p, m->cat_type_case == OPERATION(CURRENT_CATALOG) ? catalog : namespace));
        return NULL;
    case OPERATION(LIST_CATALOGS):
        return list_catalogs(p, m->list_catalogs->pattern, ret);
    case OPERATION(LIST_DATABASES):
        return list(p, SC_METADATA_SCHEMAS, NULL, m->list_databases->pattern, ret);
    case OPERATION(LIST_TABLES):
        return list(p, SC_METADATA_TABLES, m->list_tables->db_name, m->list_tables->pattern, ret);
    case OPERATION(LIST_VIEWS):
        return list(p, SC_METADATA_VIEWS, m->list_views->db_name, m->list_views->pattern, ret);
    case OPERATION(LIST_FUNCTIONS):
        return list(p, SC_METADATA_FUNCTIONS, m->list_functions->db_name, m->list_functions->pattern, ret);
    case OPERATION(LIST_COLUMNS):
        return get(p, SC_METADATA_COLUMNS, m->list_columns->db_name, m->list_columns->table_name, ret);
    case OPERATION(LIST_PARTITIONS):
        return show(p, SC_O_PARTITION, m->list_partitions->table_name, false, ret);
    case OPERATION(GET_DATABASE):
        return get(p, SC_METADATA_SCHEMA, NULL, m->get_database->db_name, ret);
    case OPERATION(GET_TABLE):
        return get(p, SC_METADATA_TABLE, m->get_table->db_name, m->get_table->table_name, ret);
    case OPERATION(GET_FUNCTION):
        return get(p, SC_METADATA_FUNCTION, m->get_function->db_name, m->get_function->function_name, ret);
    case OPERATION(GET_TABLE_PROPERTIES):
        return show(p, SC_O_PROPERTIES, m->get_table_properties->table_name, false, ret);
    case OPERATION(GET_CREATE_TABLE_STRING):
        return show(p, SC_O_CREATE, m->get_create_table_string->table_name, m->get_create_table_string->as_serde, ret);
    case OPERATION(DATABASE_EXISTS):
        return was_found(p, get(p, SC_METADATA_SCHEMA, NULL, m->database_exists->db_name, ret), ret);
    case OPERATION(TABLE_EXISTS):
        return was_found(p, get(p, SC_METADATA_TABLE, m->table_exists->db_name, m->table_exists->table_name, ret), ret);
    case OPERATION(FUNCTION_EXISTS):
        return was_found(
            p, get(p, SC_METADATA_FUNCTION, m->function_exists->db_name, m->function_exists->function_name, ret), ret);
    default:
        return change(p, m, ret);
    }
}

/* ---- storage levels ---- */

#define REPLICATION_MAX 39 /* as in Spark */

struct sc_error *sc_connect_level(struct sc_df_planner *p, const Connect__StorageLevel *m,
                                  struct sc_storage_level *ret) {
    if (!m)
        return sc_storage_level_parse(sc_session_conf(p->session), SC_STR(""), ret);
    if (m->replication < 0 || m->replication > REPLICATION_MAX)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid storage level"},
                      {"reason", SC_F("its replication must be between 1 and %d", REPLICATION_MAX)});
    *ret = (struct sc_storage_level){
        .use_disk = m->use_disk,
        .use_memory = m->use_memory,
        .use_off_heap = m->use_off_heap,
        .deserialized = m->deserialized,
        .replication = (uint32_t)SC_MAX(m->replication, 1),
    };
    return NULL;
}
