#include "functions.h"
#include "information.h"
#include "path_options.h"

#include <pthread.h>

#include "base/vec.h"
#include "caches.h"
#include "external/external.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "warehouse.h"

#define LISTINGS_MAX 16 /* of a table whose files are replaced while they are inspected */

struct schema {
    struct sc_arena mem;
    struct sc_schema_info info;
    struct sc_table_set tables;
};

struct sc_catalog {
    pthread_mutex_t lock;  /* of what follows, but the caches, which have their own */
    struct schema **v;     /* sorted by name */
    uint32_t n, cap;
    struct sc_table_set global_temp;
    struct sc_catalog_caches caches;
    struct sc_warehouse warehouse; /* has its own locks too */
    struct sc_function_set functions;
};

struct sc_error *sc_catalog_new(struct sc_catalog **ret) {
    struct sc_catalog *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    if (pthread_mutex_init(&c->lock, NULL) != 0) {
        free(c);
        return sc_error_no_memory();
    }
    struct sc_error *e = sc_warehouse_init(&c->warehouse);
    if (e) {
        pthread_mutex_destroy(&c->lock);
        free(c);
        return e;
    }
    c->caches.lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    e = sc_catalog_create_schema(c, &(struct sc_schema_info){.name = SC_STR("default"), .comment = SC_STR("default database")}, false);
    if (e) sc_catalog_free(c);
    else *ret = c;
    return e;
}

static void schema_free(struct schema *s) {
    if (!s) return;
    sc_table_set_free(&s->tables);
    sc_arena_free(&s->mem);
    free(s);
}

void sc_catalog_free(struct sc_catalog *c) {
    if (!c) return;
    for (uint32_t i = 0; i < c->n; i++) schema_free(c->v[i]);
    free(c->v);
    sc_table_set_free(&c->global_temp);
    sc_catalog_caches_destroy(&c->caches);
    sc_warehouse_destroy(&c->warehouse);
    sc_function_set_free(&c->functions);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

/* ---- schemas ---- */

static struct sc_error *schema_error(enum sc_error_class cls, struct sc_str name) {
    return sc_error_new(cls, (struct sc_param[]){{"schemaName", SC_F("`%s`.`" SC_STR_FMT "`", SC_CATALOG_NAME, SC_STR_ARG(name))}}, 1);
}

static struct schema *get(const struct sc_catalog *c, struct sc_str name) {
    for (uint32_t i = 0; i < c->n; i++)
        if (sc_str_ieq(c->v[i]->info.name, name)) return c->v[i];
    return NULL;
}

static bool is_information(const struct sc_catalog *c, struct sc_str schema) { return sc_str_ieqc(schema, SC_INFORMATION_SCHEMA) && !get(c, schema); }

static struct sc_error *copy_info(struct sc_arena *a, const struct sc_schema_info *from, struct sc_schema_info *ret) {
    *ret = (struct sc_schema_info){sc_arena_str(a, from->name), sc_arena_str(a, from->comment), sc_arena_str(a, from->location), from->n_properties,
                                   SC_NEW_N(a, struct sc_option, from->n_properties), from->collation};
    if (!ret->name.p || !ret->comment.p || !ret->location.p || !ret->properties) return sc_error_no_memory();
    for (uint32_t i = 0; i < from->n_properties; i++) {
        ret->properties[i] = (struct sc_option){sc_arena_str(a, from->properties[i].key), sc_arena_str(a, from->properties[i].value)};
        if (!ret->properties[i].key.p || !ret->properties[i].value.p) return sc_error_no_memory();
    }
    return NULL;
}

/* Takes over s when it succeeds. */
static struct sc_error *insert(struct sc_catalog *c, struct schema *s) {
    if (c->n == c->cap) {
        uint32_t cap = c->cap ? c->cap * 2 : 8;
        struct schema **v = realloc(c->v, cap * sizeof *v);
        SC_TRY_ALLOC(v);
        c->v = v;
        c->cap = cap;
    }
    uint32_t at = c->n++;
    for (; at && sc_str_cmp(c->v[at - 1]->info.name, s->info.name) > 0; at--) c->v[at] = c->v[at - 1];
    c->v[at] = s;
    return NULL;
}

struct sc_error *sc_catalog_create_schema(struct sc_catalog *c, const struct sc_schema_info *info, bool if_not_exists) {
    struct schema *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    struct sc_error *e = copy_info(&s->mem, info, &s->info);
    char *name = (char *)(uintptr_t)s->info.name.p; /* our copy */
    for (size_t i = 0; !e && i < s->info.name.n; i++) name[i] = sc_lower(name[i]);
    pthread_mutex_lock(&c->lock);
    if (!e) e = sc_str_eqc(s->info.name, SC_GLOBAL_TEMP) || get(c, s->info.name) ? schema_error(SC_E_SCHEMA_EXISTS, s->info.name) : NULL;
    if (!e) e = insert(c, s);
    pthread_mutex_unlock(&c->lock);
    if (e) schema_free(s);
    if (e && e->cls == SC_E_SCHEMA_EXISTS && if_not_exists) {
        sc_error_free(e);
        return NULL;
    }
    return e;
}

/* ---- functions; the lock is held ---- */

static struct sc_function *first_function(const struct sc_catalog *c, struct sc_str schema) {
    for (uint32_t i = 0; i < c->functions.n; i++)
        if (sc_str_ieq(c->functions.v[i]->routine.schema, schema)) return c->functions.v[i];
    return NULL;
}

struct sc_error *sc_catalog_drop_schema(struct sc_catalog *c, struct sc_str name, bool if_exists, bool cascade) {
    struct sc_error *e = NULL;
    pthread_mutex_lock(&c->lock);
    struct schema *s = get(c, name);
    if (!s) {
        if (!if_exists) e = schema_error(SC_E_SCHEMA_NOT_FOUND, name);
    } else if (sc_str_ieqc(name, "default")) {
        e = SC_ERR(INVALID_ARGUMENT, {"what", "DROP SCHEMA"}, {"reason", "the schema `default` cannot be dropped"});
    } else if ((s->tables.n || first_function(c, name)) && !cascade) {
        e = schema_error(SC_E_SCHEMA_NOT_EMPTY, s->info.name);
    } else {
        uint32_t at = 0;
        for (struct sc_function *f; (f = first_function(c, name));)
            sc_function_set_remove(&c->functions, name, f->routine.name);
        while (c->v[at] != s) at++;
        memmove(&c->v[at], &c->v[at + 1], (c->n - at - 1) * sizeof *c->v);
        c->n--;
        schema_free(s);
    }
    pthread_mutex_unlock(&c->lock);
    return e;
}

struct sc_error *sc_catalog_schemas(struct sc_catalog *c, struct sc_arena *a, struct sc_schema_info **ret, uint32_t *ret_n) {
    struct sc_error *e = NULL;
    pthread_mutex_lock(&c->lock);
    *ret = SC_NEW_N(a, struct sc_schema_info, c->n);
    *ret_n = c->n;
    if (!*ret) e = sc_error_no_memory();
    for (uint32_t i = 0; !e && i < c->n; i++) e = copy_info(a, &c->v[i]->info, &(*ret)[i]);
    pthread_mutex_unlock(&c->lock);
    return e;
}

struct sc_error *sc_catalog_schema(struct sc_catalog *c, struct sc_arena *a, struct sc_str name, struct sc_schema_info *ret) {
    pthread_mutex_lock(&c->lock);
    struct schema *s = get(c, name);
    struct sc_error *e = s ? copy_info(a, &s->info, ret) : schema_error(SC_E_SCHEMA_NOT_FOUND, name);
    pthread_mutex_unlock(&c->lock);
    return e;
}

/* Takes over `mem`, which holds *info, when it succeeds. */
static struct sc_error *replace_info(struct schema *s, struct sc_schema_info *info, struct sc_arena *mem) {
    struct sc_arena old = s->mem;
    info->name = sc_arena_str(mem, s->info.name);
    SC_TRY_ALLOC(info->name.p);
    s->info = *info;
    s->mem = *mem;
    *mem = old;
    return NULL;
}

struct sc_error *sc_catalog_alter_schema(struct sc_catalog *c, const struct sc_schema_info *info) {
    struct sc_arena mem = {0};
    struct sc_schema_info copy;
    struct sc_error *e = copy_info(&mem, info, &copy);
    pthread_mutex_lock(&c->lock);
    struct schema *s = get(c, info->name);
    if (!e) e = s ? replace_info(s, &copy, &mem) : schema_error(SC_E_SCHEMA_NOT_FOUND, info->name);
    pthread_mutex_unlock(&c->lock);
    sc_arena_free(&mem);
    return e;
}

/* ---- tables ---- */

static struct sc_table_set *tables(struct sc_catalog *c, struct sc_str schema) {
    if (sc_str_ieqc(schema, SC_GLOBAL_TEMP)) return &c->global_temp;
    struct schema *s = get(c, schema);
    return s ? &s->tables : NULL;
}

struct sc_error *sc_catalog_put(struct sc_catalog *c, const struct sc_table *t, bool or_replace, bool if_not_exists) {
    pthread_mutex_lock(&c->lock);
    struct sc_table_set *s = tables(c, t->schema);
    struct sc_error *e = s ? sc_table_set_put(s, t, or_replace, if_not_exists) : schema_error(SC_E_SCHEMA_NOT_FOUND, t->schema);
    pthread_mutex_unlock(&c->lock);
    return e;
}

struct sc_error *sc_catalog_remove(struct sc_catalog *c, struct sc_str schema, struct sc_str name, bool *ret_there) {
    pthread_mutex_lock(&c->lock);
    struct sc_table_set *s = tables(c, schema);
    struct sc_table *t = sc_table_set_get(s, name);
    if (t) sc_table_set_remove(s, name);
    if (ret_there) *ret_there = t != NULL;
    pthread_mutex_unlock(&c->lock);
    return NULL;
}

struct sc_error *sc_catalog_tables(struct sc_catalog *c, struct sc_arena *a, struct sc_hold *hold, struct sc_str schema,
                                   const struct sc_table ***ret, uint32_t *ret_n) {
    pthread_mutex_lock(&c->lock);
    struct sc_table_set *s = tables(c, schema);
    struct sc_error *e = s ? NULL : is_information(c, schema) ? sc_information_views(a, hold, ret, ret_n) : schema_error(SC_E_SCHEMA_NOT_FOUND, schema);
    if (s) {
        *ret_n = s->n;
        *ret = SC_NEW_N(a, const struct sc_table *, s->n);
        if (!*ret) e = sc_error_no_memory();
        for (uint32_t i = 0; !e && i < s->n; i++) e = sc_hold_add(hold, sc_shared_ref((void *)((*ret)[i] = s->v[i])));
    }
    pthread_mutex_unlock(&c->lock);
    return e;
}

/* Without the lock. Global temporary views, which the caller has looked at, and information_schema are ours. */
static struct sc_error *find_external(struct sc_external *x, struct sc_str path, struct sc_str name, struct sc_table **ret) {
    for (struct sc_str schema; !*ret && sc_path_next(&path, &schema);)
        if (!sc_str_ieqc(schema, SC_GLOBAL_TEMP) && !sc_str_ieqc(schema, SC_INFORMATION_SCHEMA) && !sc_is_marked(schema))
            SC_TRY(sc_external_find(x, schema, name, ret));
    return NULL;
}

struct sc_error *sc_catalog_find(struct sc_catalog *c, const struct sc_scope *s, struct sc_hold *hold, const struct sc_str *parts,
                                 uint32_t n, const struct sc_table **ret) {
    struct sc_error *e = NULL;
    *ret = NULL;
    bool session = sc_names_session(parts, n), ours = n < 3 || sc_str_ieqc(parts[0], SC_CATALOG_NAME);
    if (!n || n > 3 || (!ours && !session)) return NULL;
    struct sc_str name = parts[n - 1], path = n > 1 ? parts[n - 2] : s->path.n ? s->path : s->schema, schema;
    struct sc_str searched = path;
    pthread_mutex_lock(&c->lock);
    struct sc_table *t = n == 1 || session ? sc_table_set_get(s->temporary, name) : NULL;
    bool information = false;
    while (!t && ours && sc_path_next(&path, &schema)) {
        t = sc_table_set_get(tables(c, schema), name);
        information |= is_information(c, schema);
    }
    if (t) e = sc_hold_add(hold, sc_shared_ref(t));
    pthread_mutex_unlock(&c->lock);
    if (!t && ours && c->warehouse.metastore_conf) {
        if (!s->external) return SC_ERR(INTERNAL_ERROR, {"message", "A table was looked up without the statement's metastore."});
        SC_TRY(find_external(s->external, searched, name, &t));
        if (t) e = sc_hold_add(hold, sc_shared_ref(t));
    }
    if (!e) *ret = t;
    while (!t && ours && sc_path_next(&searched, &schema))
        SC_TRY(sc_warehouse_check_missing(&c->warehouse, schema, name));
    return !t && information ? sc_information_view(c, s, hold, name, ret) : e;
}

struct sc_catalog_caches *sc_catalog_caches(struct sc_catalog *c) {
    return &c->caches;
}

/* ---- on disk ---- */

bool sc_catalog_lasts(const struct sc_catalog *c) { return c->warehouse.store.folder || c->warehouse.metastore_conf; }

struct sc_warehouse *sc_catalog_warehouse(struct sc_catalog *c) {
    return &c->warehouse;
}

struct sc_error *sc_catalog_open(struct sc_catalog *c, const struct sc_storage *storage, struct sc_str folder) {
    SC_TRY(storage->make_dir(storage->self, folder));
    c->warehouse.store = (struct sc_store){storage, strndup(folder.p, folder.n)};
    return c->warehouse.store.folder ? NULL : sc_error_no_memory();
}

struct sc_error *sc_catalog_set(struct sc_catalog *c, const struct sc_entry *e) {
    bool existed;
    if (e->kind == SC_ENTRY_TABLE)
        return e->value ? sc_catalog_put(c, e->value, true, false) : sc_catalog_remove(c, e->schema, e->name, NULL);
    if (e->kind == SC_ENTRY_FUNCTION && e->value)
        return sc_catalog_put_function(c, e->value, true);
    if (e->kind == SC_ENTRY_FUNCTION)
        return sc_catalog_remove_function(c, e->schema, e->name, &existed);
    if (!e->value)
        return sc_str_ieqc(e->schema, "default") ? NULL : sc_catalog_drop_schema(c, e->schema, true, true);
    SC_TRY(sc_catalog_create_schema(c, e->value, true));
    return sc_catalog_alter_schema(c, e->value);
}

void sc_catalog_swap(struct sc_catalog *c, struct sc_catalog *other) {
    struct schema **v = other->v;
    const uint32_t n = other->n;
    const uint32_t cap = other->cap;
    const struct sc_function_set functions = other->functions;
    pthread_mutex_lock(&c->lock);
    other->v = c->v;
    other->n = c->n;
    other->cap = c->cap;
    other->functions = c->functions;
    c->v = v;
    c->n = n;
    c->cap = cap;
    c->functions = functions;
    pthread_mutex_unlock(&c->lock);
}

/* ---- facts ---- */

static struct sc_error *view_fact(struct sc_arena *a, const struct sc_table *t, struct sc_fact *ret) {
    ret->kind = SC_FACT_VIEW;
    ret->view = t->view;
    ret->resolved = t->dataframe.resolved;
    ret->lasting = !t->temporary;
    ret->n_view_columns = t->n_columns;
    struct sc_view_column *v = SC_NEW_N(a, struct sc_view_column, t->n_columns);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < t->n_columns; i++) v[i] = (struct sc_view_column){t->columns[i].name, t->columns[i].type, t->columns[i].source};
    ret->promise = v;
    return NULL;
}

/* The files with the table's options and those that the query gives, which may not differ where both say something. */
static struct sc_error *files_fact(const struct sc_scope *s, struct sc_arena *a, const struct sc_table *t, struct sc_fact *ret) {
    const struct sc_fact_request *what = &ret->what;
    struct sc_table with = sc_table_borrow(t);
    ret->kind = SC_FACT_RELATION;
    if (what->needs_versions && !sc_is_table_format(t->format) && !sc_str_eqc(t->format, SC_PLUGIN_FORMAT)) /* the analyzer reports it */
        return s->open(s->open_arg, t, &ret->relation);
    for (uint32_t i = 0; i < what->n_options; i++) {
        const struct sc_option *own = sc_option_find(t->options, t->n_options, SC_F(SC_STR_FMT, SC_STR_ARG(what->options[i].key)));
        if (own && !sc_str_eq(own->value, what->options[i].value))
            return SC_ERR(OPTION_TWICE, {"tableName", sc_table_name(a, t)}, {"option", SC_F(SC_STR_FMT, SC_STR_ARG(what->options[i].key))});
    }
    if (what->n_options) {
        with.options = SC_NEW_N(a, struct sc_option, (size_t)what->n_options + t->n_options);
        SC_TRY_ALLOC(with.options);
        if (t->n_options) memcpy(with.options, t->options, t->n_options * sizeof *t->options);
        memcpy(with.options + t->n_options, what->options, what->n_options * sizeof *what->options);
        with.n_options += what->n_options;
    }
    return s->open(s->open_arg, &with, &ret->relation);
}

/* What is wrong with files that a query names by their path, Spark says in one class. */
static struct sc_error *not_such_files(struct sc_error *e, struct sc_str format) {
    char why[512];
    if (!e || (e->cls != SC_E_FILE_CORRUPT && e->cls != SC_E_PARTITION_COLUMNS && e->cls != SC_E_INVALID_ARGUMENT && e->cls != SC_E_OPTION_ONE_CHARACTER && e->cls != SC_E_INVALID_CHARSET)) return e;
    sc_error_message(e, why, sizeof why);
    return sc_error_because(SC_ERR(DIRECT_QUERY, {"dataSourceType", SC_F(SC_STR_FMT, SC_STR_ARG(format))}, {"reason", why}), e);
}

static struct sc_error *look_up(struct sc_catalog *c, const struct sc_scope *s, struct sc_arena *a, struct sc_hold *hold,
                                const struct sc_fact_request *what, struct sc_fact *ret) {
    const struct sc_str *parts = what->parts + (3 - SC_MIN(what->n_parts, 3u));
    const struct sc_table *t;
    *ret = (struct sc_fact){.what = *what, .kind = SC_FACT_ABSENT};
    if (what->is_path && s->admit) SC_TRY(s->admit(s->open_arg, NULL, ret));
    if (what->is_path && sc_is_table_format(parts[0])) {
        struct sc_table at_path = {.format = parts[0], .path = parts[1], .external = true};
        SC_TRY(sc_path_options_add(a, s->path_options, parts[1], &at_path));
        return files_fact(s, a, &at_path, ret);
    }
    if (what->is_path) {
        if (what->n_parts != 2 || !sc_format_find(parts[0])) return NULL;
        if (!parts[1].n) return SC_ERR(EMPTY_LOCATION, {"location", "``"});
        struct sc_table files = {.format = parts[0], .path = parts[1], .external = true};
        SC_TRY(sc_storage_locate(a, s->env->storage, &files.path));
        return not_such_files(files_fact(s, a, &files, ret), parts[0]);
    }
    struct sc_scope scope = *s;
    if (what->schema.n) scope.path = what->schema; /* of the view that the name stands in */
    if (what->lasting) scope.temporary = NULL;
    const struct sc_name_parts name = sc_request_name(what);
    if (!what->is_of_named_catalog || name.n == 1 || sc_names_session(name.v, name.n))
        SC_TRY(sc_txn_read_begin(s->txn)); /* ends as soon as the files are listed */
    struct sc_error *e = s->find ? s->find(s->open_arg, &scope, name, &t) : sc_catalog_find(c, &scope, hold, name.v, name.n, &t);
    if (!e && t && s->admit)
        e = s->admit(s->open_arg, t, ret);
    if (!e && t && t->catalog.n)
        sc_txn_read_end(s->txn);
    if (!e && t && !t->temporary && (t->catalog.n || sc_table_format_has(t->format, SC_TABLE_SELECTORS)))
        e = sc_table_name_parts(a, t, &ret->full_name);
    if (!e && t) {
        ret->of_session = !t->schema.n;
        e = t->is_view ? view_fact(a, t, ret) : files_fact(s, a, t, ret);
    }
    if (!e && t && t->is_view)
        e = sc_txn_note_read(s->txn, t, 0);
    sc_txn_read_end(s->txn);
    return e;
}

/* Files are inspected after the locks of their listing have ended, so another statement may have replaced them. Nothing
 * depends on that listing yet, and it is made again for as long as it changes. */
struct sc_error *sc_catalog_fact(struct sc_catalog *c, const struct sc_scope *s, struct sc_arena *a, struct sc_hold *hold,
                                 const struct sc_fact_request *what, struct sc_fact *ret) {
    const size_t n_reads = s->txn ? s->txn->reads.n : 0;
    uint64_t listed = 0;
    for (unsigned attempt = 1;; attempt++) {
        struct sc_error *e = look_up(c, s, a, hold, what, ret);
        if (!e || e->cls != SC_E_PATH_NOT_FOUND || !s->txn || s->txn->reads.n != n_reads + 1 ||
            attempt == LISTINGS_MAX || s->txn->reads.v[n_reads].files == listed)
            return e;
        listed = s->txn->reads.v[n_reads].files;
        s->txn->reads.n = n_reads;
        sc_error_free(e);
    }
}

/* ---- functions ---- */

struct sc_error *sc_catalog_put_function(struct sc_catalog *c, const struct sc_routine *r, bool or_replace) {
    pthread_mutex_lock(&c->lock);
    struct sc_error *e = sc_function_set_put(&c->functions, r, or_replace);
    pthread_mutex_unlock(&c->lock);
    return e;
}

struct sc_error *sc_catalog_remove_function(struct sc_catalog *c, struct sc_str schema, struct sc_str name, bool *ret) {
    pthread_mutex_lock(&c->lock);
    *ret = sc_function_set_remove(&c->functions, schema, name);
    pthread_mutex_unlock(&c->lock);
    return NULL;
}

struct sc_error *sc_catalog_functions(struct sc_catalog *c, struct sc_arena *a, struct sc_str schema, struct sc_str **ret, uint32_t *ret_n) {
    struct sc_error *e = NULL;
    *ret_n = 0;
    pthread_mutex_lock(&c->lock);
    struct sc_str *v = SC_NEW_N(a, struct sc_str, c->functions.n);
    if (!v) e = sc_error_no_memory();
    for (uint32_t i = 0; i < c->functions.n && !e; i++) {
        const struct sc_routine *r = &c->functions.v[i]->routine;
        if (!sc_str_ieq(r->schema, schema)) continue;
        v[*ret_n] = sc_arena_str(a, r->name);
        if (!v[(*ret_n)++].p) e = sc_error_no_memory();
    }
    pthread_mutex_unlock(&c->lock);
    *ret = v;
    return e;
}

struct sc_error *sc_catalog_function(struct sc_catalog *c, struct sc_hold *hold, struct sc_str schema, struct sc_str name, const struct sc_routine **ret) {
    struct sc_function *f = NULL;
    struct sc_str one;
    pthread_mutex_lock(&c->lock);
    while (!f && sc_path_next(&schema, &one)) f = sc_function_set_get(&c->functions, one, name);
    if (f) sc_shared_ref(f);
    pthread_mutex_unlock(&c->lock);
    *ret = f ? &f->routine : NULL;
    return f ? sc_hold_add(hold, f) : NULL;
}
