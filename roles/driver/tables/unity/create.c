/* CREATE and ALTER. The catalog cannot commit together with the files of an external table, so that is registered after
 * its files are complete. */
#include "base/uuid.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/path.h"
#include "private.h"
#include "roles/driver/tables/define/define.h"

static struct sc_error *cannot(struct sc_run *x, const struct sc_table *t, const char *operation) {
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", operation});
}

/* What the catalog has no place for; NULL if nothing. A table format keeps most in its own log. */
static const char *unrecorded(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    for (uint32_t i = 0; i < t->n_options; i++)
        if (sc_is_file_system_key(t->options[i].key))
            return "options of storage; its catalog vends the credentials, and the session has the other settings";
    if (c->stored_as.n)
        return "STORED AS; specify the format with USING";
    if (c->clone)
        return "CLONE, since a table's credentials do not reach the files of its source";
    if (sc_table_format_of(x->s, t->format))
        return NULL;
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].default_sql.p)
            return "DEFAULT values in this format";
    return c->buckets.n_columns || c->n_cluster || c->collation || c->like.n
               ? "buckets, CLUSTER BY, DEFAULT COLLATION and LIKE in this format"
               : NULL;
}

/* ---- a new table ---- */

/* Creates or adopts the table at t->path, and describes it. */
static struct sc_error *create_unregistered(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                            struct sc_table *ret) {
    struct sc_table entry;
    bool exists;
    SC_TRY(sc_run_check_clauses(x, c, NULL, t));
    SC_TRY(sc_run_make_entry(x, t, &entry));
    SC_TRY(sc_run_location(x, t->path, &t->path));
    SC_TRY(sc_run_point_at(x, &entry, t->path));
    SC_TRY(sc_run_is_table(x, &entry, &exists));
    if (!exists && !(c->or_replace && c->query))
        SC_TRY(sc_run_check_no_files(x, &entry));
    SC_TRY(!exists || c->query || c->like.n ? sc_run_define(x, c, &entry, false) : sc_run_adopt_table(x, c, t));
    return sc_table_format_of(x->s, t->format)->describe(x, &entry, ret);
}

/* `files` is t with credentials. Completes t. */
static struct sc_error *create_in_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *files,
                                         struct sc_table *t) {
    struct sc_table described;
    SC_TRY(create_unregistered(x, c, files, &described));
    t->columns = described.columns;
    t->n_columns = described.n_columns;
    t->partition_names = described.partition_names;
    t->n_partition = t->n_options = 0;
    return NULL;
}

static struct sc_error *write_rows(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *files,
                                   const struct sc_logical *rows) {
    struct sc_output o;
    bool is_dynamic = false;
    SC_TRY(sc_run_output(x, files, &o));
    if (c->or_replace && files->n_partition)
        SC_TRY(sc_run_overwrites_dynamically(x, &o, &is_dynamic));
    if (c->or_replace || sc_conf_bool(&x->s->conf, SC_K_CTAS_NON_EMPTY))
        o.replace = is_dynamic ? SC_REPLACE_PARTITIONS : SC_REPLACE_ALL;
    else
        SC_TRY(sc_run_check_empty(x, files));
    o.creates = true;
    return sc_run_write(x, rows, &o);
}

static struct sc_error *create_of_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *files,
                                        struct sc_table *t) {
    const struct sc_logical *rows;
    SC_TRY(sc_run_arrange_files(x, c, files, &rows));
    t->columns = files->columns;
    t->n_columns = files->n_columns;
    t->n_partition = files->n_partition;
    return rows ? write_rows(x, c, files, rows) : NULL;
}

/* Takes the error, which may be NULL. */
static struct sc_error *tolerate_existing(const struct sc_ast_create *c, struct sc_error *e) {
    if (!e || e->cls != SC_E_TABLE_EXISTS || !c->if_not_exists)
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *create_managed(struct sc_run *x, const struct sc_ast_create *c, const struct sc_namespace *ns,
                                       const struct sc_table *t) {
    struct sc_ast_create completed = *c;
    struct sc_table staged;
    if (c->external || !sc_table_format_of(x->s, t->format))
        return cannot(x, t, "a table without a location, unless it is a managed table USING delta; specify a LOCATION");
    SC_TRY(sc_run_check_clauses(x, c, NULL, t));
    SC_TRY(sc_unity_stage_table(x, ns, t, &completed, &staged));
    return sc_run_define(x, &completed, &staged, false);
}

/* The server would allot a managed table its directory, so a trial makes it an external one. */
static struct sc_error *locate_in_trial(struct sc_run *x, struct sc_table *t) {
    char id[SC_UUID_CHARS];
    SC_TRY(sc_uuid_new(id));
    t->path = sc_str_c(sc_arena_printf(x->a, "%s/tables/%s", sc_trial_directory(x->reader.storage), id));
    t->external = true;
    return t->path.p ? NULL : sc_error_no_memory();
}

static struct sc_error *create_external(struct sc_run *x, const struct sc_ast_create *c, const struct sc_namespace *ns,
                                        struct sc_table *t) {
    const bool has_log = sc_table_format_of(x->s, t->format) != NULL;
    struct sc_vended vended = {0};
    if (sc_glob_has(t->path))
        return cannot(x, t, "a pattern as its location");
    SC_TRY(sc_unity_vend_location(x, ns, t, &vended));
    struct sc_table files = sc_table_borrow(t);
    for (uint32_t i = 0; i < vended.n_options; i++)
        SC_TRY(
            sc_options_append(x->a, &files.options, &files.n_options, vended.options[i].key, vended.options[i].value));
    SC_TRY((has_log ? create_in_format : create_of_files)(x, c, &files, t));
    return sc_unity_register_table(x, ns, t);
}

/* ---- a DataFrameWriter's overwrite ---- */

static bool has_options_of(const struct sc_table *t, const struct sc_table *other) {
    for (const struct sc_option *o = other->options; other->n_options && o < other->options + other->n_options; o++) {
        const struct sc_option *own = sc_option_find(t->options, t->n_options, SC_F(SC_STR_FMT, SC_STR_ARG(o->key)));
        if (!sc_str_ieqc(o->key, "partitionOverwriteMode") && (!own || !sc_str_eq(own->value, o->value)))
            return false;
    }
    return true;
}

static bool has_same_columns(const struct sc_table *t, const struct sc_table *old) {
    bool is_same = t->n_columns == old->n_columns && t->n_partition == old->n_partition;
    for (uint32_t i = 0; is_same && i < t->n_columns; i++)
        is_same =
            sc_str_eq(t->columns[i].name, old->columns[i].name) && sc_type_eq(t->columns[i].type, old->columns[i].type);
    return is_same;
}

/* The entry cannot be changed, and dropping it would lose its grants, so it must fit the new rows as it is. */
static struct sc_error *overwrite_files(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                        struct sc_table *t) {
    const struct sc_logical *rows;
    SC_TRY(sc_run_arrange_files(x, c, t, &rows));
    if (!rows || !sc_str_ieq(t->format, old->format) || (t->path.n && !sc_str_eq(t->path, old->path)) ||
        !has_same_columns(t, old) || !has_options_of(old, t))
        return cannot(x, old, "an overwrite with another format, location, columns or options; drop it first");
    SC_TRY(sc_run_check_unread(x, old));
    struct sc_table files = sc_table_borrow(old);
    for (uint32_t i = 0; i < t->n_options; i++)
        SC_TRY(sc_options_append(x->a, &files.options, &files.n_options, t->options[i].key, t->options[i].value));
    return write_rows(x, c, &files, rows);
}

static struct sc_error *overwrite(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                  struct sc_table *t) {
    if (c->redefines)
        return sc_run_require_catalog(x, old, SC_CATALOG_ALTERS, "REPLACE TABLE");
    if (sc_option_is_on(c->options, c->n_options, "overwriteSchema"))
        return sc_run_require_catalog(x, old, SC_CATALOG_ALTERS, "the option overwriteSchema");
    SC_TRY(sc_run_vend(x, SC_ACCESS_WRITE, &old));
    if (!c->format.n)
        t->format = old->format;
    if (!sc_table_format_of(x->s, old->format))
        return overwrite_files(x, c, old, t);
    SC_TRY(sc_run_location(x, t->path, &t->path));
    return sc_run_replace_in_format(x, c, old, t);
}

/* ---- statements ---- */

struct sc_error *sc_unity_create_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_create *c) {
    const struct sc_str name = c->name.parts[c->name.n - 1];
    const struct sc_table *named, *old;
    SC_TRY(ns->catalog->ops->find_table(x, ns, name, &old));
    if (old && !c->or_replace)
        return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    if (!old && c->must_exist)
        return sc_run_not_found(x, &c->name);
    SC_TRY(sc_namespace_table(x, ns, name, &named));
    struct sc_table t = sc_table_borrow(named);
    SC_TRY(sc_run_declare_table(x, c, &t));
    const char *clause = unrecorded(x, c, &t);
    if (clause)
        return cannot(x, &t, clause);
    if (t.path.n) {
        SC_TRY(sc_run_locate(x, &t.path));
        SC_TRY(sc_path_normalize(x->a, &t.path));
    }
    if (old)
        return overwrite(x, c, old, &t);
    if (!t.path.n && !c->external && sc_table_format_of(x->s, t.format) && sc_trial_directory(x->reader.storage))
        SC_TRY(locate_in_trial(x, &t));
    return tolerate_existing(c, t.path.n ? create_external(x, c, ns, &t) : create_managed(x, c, ns, &t));
}

struct sc_error *sc_unity_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      const struct sc_ast_statement *st, const char *operation) {
    const struct sc_ast_alter *s = &st->alter;
    const bool changes_only_log = s->action == SC_ALTER_SET_PROPERTIES || s->action == SC_ALTER_UNSET_PROPERTIES ||
                                  s->action == SC_ALTER_ADD_CONSTRAINT || s->action == SC_ALTER_DROP_CONSTRAINT ||
                                  s->action == SC_ALTER_CLUSTER || s->action == SC_ALTER_DROP_FEATURE;
    (void)ns;
    return changes_only_log && sc_table_format_of(x->s, t->format)
               ? sc_run_alter_in_format(x, s, t)
               : sc_run_require_catalog(x, t, SC_CATALOG_ALTERS, operation);
}
