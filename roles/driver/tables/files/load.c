/* The table that the files at some paths are. */
#include "files.h"
#include "partitions.h"
#include "relations.h"
#include "base/names/name.h"
#include "roles/common/formats/names.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/path.h"
#include "roles/driver/cache/file_index.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/tables/columns.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/storage/table_formats.h"
#include "roles/common/storage/partition.h"
#include "remote.h"

/* What the files tell when the table is created stays; columns in the names of folders make it partitioned, if they are
 * the last. */
struct sc_error *sc_files_take_columns(struct sc_run *x, struct sc_table *t) {
    const struct sc_relation *rel;
    uint32_t n = 0, k;
    struct sc_error *e = sc_catalog_relation(x->s->env.catalog, &x->scope, &x->r->hold, t, &rel);
    if (e && e->cls == SC_E_PATH_NOT_FOUND) {
        sc_error_free(e);
        e = SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(sc_format_title(t->format)))},
                   {"path", SC_F(SC_STR_FMT, SC_STR_ARG(t->path))});
    }
    SC_TRY(e);
    for (k = rel->schema.n; k && rel->in_folders && rel->in_folders[k - 1]; k--)
        n++;
    while (k && !(rel->in_folders && rel->in_folders[k - 1]))
        k--;
    if (!n || k)
        return NULL; /* asked anew by each query */
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, rel->schema.n));
    for (; t->n_columns < rel->schema.n; t->n_columns++) {
        const struct sc_field *f = &rel->schema.fields[t->n_columns];
        t->columns[t->n_columns] = (struct sc_table_column){.name = f->name, .type = f->type, .nullable = true};
    }
    t->n_partition = n;
    return NULL;
}

struct sc_error *sc_run_discover_partitioning(struct sc_run *x, struct sc_table *t) {
    struct sc_schema named = {0};
    uint32_t n = 0;
    if (!t->n_columns)
        return sc_files_take_columns(x, t);
    SC_TRY(sc_ignore_not_found(sc_table_directory_columns(x->a, &x->scope, t, &named)));
    struct sc_table_column *v = SC_NEW_N(x->a, struct sc_table_column, (size_t)t->n_columns + named.n);
    SC_TRY_ALLOC(v);
    struct sc_table_column *last = v + t->n_columns;
    for (uint32_t k = 0; k < named.n; k++)
        last[k] =
            (struct sc_table_column){.name = named.fields[k].name, .type = named.fields[k].type, .nullable = true};
    n = 0;
    for (uint32_t i = 0; i < t->n_columns; i++) {
        uint32_t k = 0;
        while (k < named.n && !sc_names_match(SC_NAMES(t->columns, t->n_columns, name), i, named.fields[k].name))
            k++;
        *(k < named.n ? &last[k] : &v[n++]) = t->columns[i];
    }
    memmove(v + n, last, named.n * sizeof *v);
    t->columns = v;
    t->n_columns = n + named.n;
    t->n_partition = named.n;
    return NULL;
}

static struct sc_error *qualify(struct sc_run *x, struct sc_str *path) {
    if (!path->n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot read files"}, {"reason", "a path is the empty string"});
    SC_TRY(sc_run_locate(x, path));
    return sc_path_normalize(x->a, path);
}

/* Partition columns are the directories between basePath and a file, so it must be above every path. */
static struct sc_error *set_locations(struct sc_run *x, const struct sc_file_source *from, struct sc_table *t) {
    struct sc_str *paths = SC_NEW_N(x->a, struct sc_str, from->n_paths);
    struct sc_str base = {0};
    SC_TRY_ALLOC(paths);
    SC_TRY_ALLOC(t->options = SC_NEW_N(x->a, struct sc_option, from->n_options));
    for (; t->n_options < from->n_options; t->n_options++) {
        struct sc_option *o = &t->options[t->n_options];
        *o = from->options[t->n_options];
        if (sc_str_ieqc(o->key, "basePath")) {
            SC_TRY(qualify(x, &o->value));
            base = o->value;
        }
    }
    for (uint32_t i = 0; i < from->n_paths; i++) {
        paths[i] = from->paths[i];
        SC_TRY(qualify(x, &paths[i]));
        if (base.n && !sc_glob_has(paths[i]) && !sc_path_is_within(paths[i], base, NULL))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Wrong basePath " SC_STR_FMT, SC_STR_ARG(base))},
                          {"reason", SC_F(SC_STR_FMT " is not below it", SC_STR_ARG(paths[i]))});
    }
    if (from->n_paths && sc_format_has(t->format, SC_FORMAT_SORTS_PATHS))
        qsort(paths, from->n_paths, sizeof *paths, sc_str_order);
    if (from->n_paths) {
        t->path = paths[0];
        t->dataframe.more_paths = paths + 1;
        t->dataframe.n_more_paths = from->n_paths - 1;
    }
    return NULL;
}

/* Files may hold nulls whatever the schema promises. */
static struct sc_error *set_columns(struct sc_run *x, const struct sc_type *schema, struct sc_table *t) {
    bool (*same)(struct sc_str, struct sc_str) =
        sc_conf_bool(&x->s->conf, SC_K_CASE_SENSITIVE) ? sc_str_eq : sc_str_ieq; /* as in relations.c */
    SC_TRY(sc_unchecked_type(x->a, &x->s->conf, &schema, (struct sc_error_place){0}));
    SC_TRY_ALLOC(schema = sc_co_with_nulls(x->a, schema));
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, schema->n_fields));
    for (; t->n_columns < schema->n_fields; t->n_columns++) {
        const struct sc_field *f = &schema->fields[t->n_columns];
        for (uint32_t i = 0; i < t->n_columns; i++)
            if (same(t->columns[i].name, f->name))
                return SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f->name))});
        t->columns[t->n_columns] =
            (struct sc_table_column){f->name, f->type, true, f->comment, .metadata = f->metadata};
    }
    if (t->path.n)
        SC_TRY(sc_run_discover_partitioning(x, t));
    return sc_run_check_types(x, t);
}

struct sc_error *sc_run_table_of_files(struct sc_run *x, const struct sc_file_source *from, struct sc_table *ret) {
    *ret = (struct sc_table){.format = sc_format_short_name(from->format), .external = true, .temporary = true};
    SC_TRY(sc_catalog_check_format(&x->s->conf, ret->format));
    SC_TRY(set_locations(x, from, ret));
    return from->schema && from->schema->n_fields ? set_columns(x, from->schema, ret) : NULL;
}

/* Refuses those of `files` that lie in the table at `root` and have rows that it does not. Without readable metadata,
 * the files are the only way to the rows. */
static struct sc_error *check_plain_read(struct sc_run *x, const struct sc_table *t, struct sc_table_root root,
                                         const struct sc_relation *files) {
    struct sc_table table = {.format = sc_str_c(root.format), .path = root.path, .external = true};
    struct sc_map whole = {0};
    bool is_known = false;
    for (const struct sc_option *o = t->options; o && o < t->options + t->n_options; o++)
        if (sc_is_file_system_key(o->key))
            SC_TRY(sc_options_append(x->a, &table.options, &table.n_options, o->key, o->value));
    if (files->backing.deferred)
        SC_TRY(files->backing.provider->list_deferred(x, &x->r->hold, files, &files));
    if (files)
        SC_TRY(sc_table_format_of(x->s, table.format)->whole_files(x, &table, t, &whole, &is_known));
    if (!is_known)
        return NULL;
    for (const struct sc_file_facts *f = files->files; f < files->files + files->n_files; f++)
        if (f->n_splits && sc_path_is_within(f->splits->path, root.path, NULL) &&
            !sc_map_get(&whole, sc_partition_file_key(f->splits->path)))
            return SC_ERR(
                INVALID_ARGUMENT,
                {"what", SC_F("Cannot read the table in " SC_STR_FMT " as plain files", SC_STR_ARG(root.path))},
                {"reason", SC_F("use format(\"%s\"), since rows of " SC_STR_FMT " are not in the table", root.format,
                                SC_STR_ARG(f->splits->path))});
    return NULL;
}

struct sc_error *sc_files_list(struct sc_run *x, struct sc_hold *hold, const struct sc_table *t,
                               const struct sc_relation **ret) {
    const size_t n =
        sc_format_has(t->format, SC_FORMAT_COLUMNAR) ? t->dataframe.n_more_paths + 1 : 0; /* as a table's files are */
    const struct sc_scope *s = NULL;
    struct sc_map roots = {0};
    if (n)
        SC_TRY(sc_scope_for_table(x->a, &x->scope, t, &s));
    for (size_t i = 0; i < n; i++) {
        const struct sc_str path = sc_table_path_at(t, i);
        struct sc_table_root root;
        SC_TRY(
            sc_table_formats_warn_of_read(x->a, s->env->storage, s->env->warner, path, sc_scope_probe(s, path), &root));
        if (root.format && !sc_map_put(x->a, &roots, root.path, (void *)(uintptr_t)root.format))
            return sc_error_no_memory();
    }
    SC_TRY(sc_catalog_relation(x->s->env.catalog, &x->scope, hold, t, ret));
    for (uint32_t i = 0; i < roots.n; i++)
        SC_TRY(check_plain_read(x, t, (struct sc_table_root){roots.entries[i].value, roots.entries[i].key}, *ret));
    return NULL;
}

struct sc_error *sc_files_load(struct sc_run *x, const struct sc_file_source *from, const struct sc_relation **ret) {
    struct sc_table t;
    SC_TRY(sc_run_table_of_files(x, from, &t));
    if (!t.path.n && !t.n_columns)
        return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(sc_format_title(t.format)))},
                      {"path", "(no path specified)"});
    const uint32_t n_held = x->r->hold.n;
    SC_TRY(sc_files_list(x, &x->r->hold, &t, ret));
    return sc_file_index_attach(x, n_held, ret);
}
