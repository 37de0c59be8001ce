/* The end of a write: it is validated against what other statements have done meanwhile, and its files and the table's
 * partition list are committed together. What it replaces is decided here, under the locks, so of two overwrites the
 * later one wins whole. */
#include "base/map.h"
#include "base/remote.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "roles/driver/cache/cache.h"
#include "stream/file_log.h"
#include "stream/sink_log.h"
#include "write.h"
#include "roles/driver/session/recording.h"

static bool is_in_catalog(const struct sc_table *t) {
    return t->schema.n && !t->catalog.n && !t->temporary;
}

static struct sc_error *conflict(struct sc_run *x, const struct sc_table *t, const char *reason) {
    const char *name = t->name.n ? sc_table_name(x->a, t) : sc_arena_strndup(x->a, t->path.p, t->path.n);
    return name ? SC_ERR(WRITE_CONFLICT, {"table", name}, {"reason", reason}) : sc_error_no_memory();
}

/* ---- validation ---- */

static bool has_same_layout(const struct sc_table *a, const struct sc_table *b) {
    bool same = a->n_columns == b->n_columns && a->n_options == b->n_options && sc_str_eq(a->path, b->path);
    for (uint32_t i = 0; same && i < a->n_columns; i++) {
        const struct sc_table_column *p = &a->columns[i];
        const struct sc_table_column *q = &b->columns[i];
        same = sc_str_eq(p->name, q->name) && sc_type_eq(p->type, q->type) && sc_str_eq(p->default_sql, q->default_sql);
    }
    for (uint32_t i = 0; same && i < a->n_options; i++)
        same = sc_str_eq(a->options[i].key, b->options[i].key) && sc_str_eq(a->options[i].value, b->options[i].value);
    return same;
}

struct sc_error *sc_run_unchanged(struct sc_run *x, const struct sc_table *t, const struct sc_table **ret) {
    SC_TRY(sc_run_current(x, t, ret));
    if (!*ret)
        return conflict(x, t, "the table was dropped or renamed");
    if ((*ret)->created_us != t->created_us || (*ret)->is_view)
        return conflict(x, t, "the table was replaced");
    return has_same_layout(t, *ret) ? NULL : conflict(x, t, "the table's columns, options or location were changed");
}

/* *ret_exists: another statement has created it first. */
static struct sc_error *check_creatable(struct sc_run *x, const struct sc_output *o, bool *ret_exists) {
    const struct sc_table *t = o->table;
    const struct sc_table *other;
    struct sc_schema_info schema;
    struct sc_str path = t->path;
    SC_TRY(sc_run_current(x, t, &other));
    *ret_exists = other != NULL;
    SC_TRY(sc_txn_schema(&x->txn, t->schema, &schema));
    if (!t->external)
        SC_TRY(sc_run_managed_path(x, t->schema, t->name, &path));
    return (other && !o->supersedes) || sc_str_eq(sc_path_parent(path), sc_path_parent(t->path))
               ? NULL
               : conflict(x, t, "the location of its schema was changed");
}

/* Gives the table as it is now, or NULL if there is nothing left to do. */
static struct sc_error *check_target(struct sc_run *x, const struct sc_output *o, const struct sc_table **ret) {
    bool exists;
    *ret = o->table;
    if (!is_in_catalog(o->table))
        return NULL;
    if (!o->creates)
        return sc_run_unchanged(x, o->table, ret);
    SC_TRY(check_creatable(x, o, &exists));
    if (!exists || o->supersedes)
        return NULL;
    *ret = NULL;
    return o->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, o->table)});
}

struct sc_error *sc_run_check_empty(struct sc_run *x, const struct sc_table *t) {
    struct sc_file_info *v;
    size_t n;
    SC_TRY(sc_list_if_exists(x->a, x->reader.storage, t->path, &v, &n));
    while (n && sc_directory_is_staging(&v[n - 1]))
        n--;
    if (!n)
        return NULL;
    SC_TRY(sc_table_formats_check_write(x->a, x->reader.storage, t->path)); /* the advice below is to overwrite it */
    const char *path = sc_arena_printf(x->a, "'" SC_STR_FMT "'", SC_STR_ARG(t->path));
    SC_TRY_ALLOC(path);
    if (t->external)
        return SC_ERR(CTAS_NON_EMPTY_LOCATION, {"tablePath", path});
    return SC_ERR(LOCATION_EXISTS, {"identifier", sc_table_name(x->a, t)}, {"location", path});
}

static struct sc_error *reads_within(struct sc_run *x, const struct sc_table *source, struct sc_str directory,
                                     bool *ret) {
    *ret = false;
    for (size_t i = 0; i <= source->dataframe.n_more_paths && !*ret; i++) {
        struct sc_str path = sc_table_path_at(source, i);
        SC_TRY(sc_run_absolute(x, &path));
        *ret = sc_path_is_within(path, directory, NULL);
    }
    return NULL;
}

/* Do the partitions that the commit replaces have a file that the read has not seen? */
static struct sc_error *replaces_unseen(struct sc_run *x, const struct sc_commit *c, const struct sc_txn_read *r,
                                        const struct sc_file_info *files, uint32_t n, bool *ret) {
    struct sc_map seen = {0}, written = {0};
    for (uint32_t i = 0; i < r->n_listed; i++)
        SC_TRY_ALLOC(sc_map_put(x->a, &seen, r->listed[i].path, (void *)(uintptr_t)&r->listed[i]) ? x : NULL);
    for (size_t i = 0; i < c->files.n; i++) {
        struct sc_str location = sc_partition_location(x->a, c->path, c->files.v[i].partition);
        SC_TRY_ALLOC(location.p && sc_map_put(x->a, &written, location, x) ? x : NULL);
    }
    *ret = false;
    for (uint32_t i = 0; i < n && !*ret; i++) {
        const struct sc_file_info *was = sc_map_get(&seen, files[i].path);
        struct sc_str below = {0};
        if (was && sc_files_hash(was, 1) == sc_files_hash(&files[i], 1))
            continue;
        *ret = !sc_path_is_within(files[i].path, c->path, &below);
        for (; below.n && !*ret; below = sc_path_parent(below))
            *ret = sc_map_get(&written, below) != NULL;
    }
    return NULL;
}

/* By listing again, since the other writer may reach the directory through another catalog, or by its path. */
static struct sc_error *check_own_reads(struct sc_run *x, const struct sc_output *o, const struct sc_commit *c,
                                        const struct sc_table *t) {
    for (size_t i = 0; i < x->txn.reads.n && !x->txn.has_committed; i++) {
        const struct sc_txn_read *r = &x->txn.reads.v[i];
        struct sc_file_info *files = NULL;
        uint32_t n = 0;
        bool within = false;
        if (!r->table.is_view && r->table.path.n)
            SC_TRY(reads_within(x, &r->table, t->path, &within));
        if (!within || (r->is_deferred && r->table.partitions.is_pending)) /* its scans are reads of their own */
            continue;
        bool is_target =
            is_in_catalog(t) && sc_str_ieq(r->table.schema, t->schema) && sc_str_ieq(r->table.name, t->name);
        struct sc_table now = r->table;
        if (is_target && !t->in_metastore) {
            now.partitions.is_tracked = t->partitions.is_tracked;
            now.partitions.v = t->partitions.v;
            now.partitions.n = t->partitions.n;
        }
        uint64_t stamp = 0;
        if (r->is_deferred)
            SC_TRY(sc_directory_stamp(&x->txn.locker, now.path, SC_RECOVER_NEVER, &stamp));
        else
            SC_TRY(sc_ignore_not_found(sc_table_files(x->a, &x->scope, &now, &files, &n)));
        bool conflicts = (r->is_deferred ? stamp : sc_files_hash(files, n)) != r->files;
        if (conflicts && o->replace == SC_REPLACE_PARTITIONS && !o->is_static && !r->table.name.n && r->listed)
            SC_TRY(replaces_unseen(x, c, r, files, n, &conflicts));
        if (conflicts)
            return conflict(x, t, "its rows were changed after this statement read them");
    }
    return NULL;
}

/* Files beside partition directories would make the whole directory unreadable. */
static struct sc_error *check_not_partitioned(struct sc_run *x, const struct sc_table *t, const struct sc_commit *c,
                                              bool *may_be_streamed) {
    struct sc_file_info *v;
    size_t n;
    for (uint32_t i = 0; i < t->n_options; i++)
        if (sc_str_ieqc(t->options[i].key, "recursiveFileLookup") && sc_str_ieqc(t->options[i].value, "true"))
            return NULL;
    SC_TRY(sc_list_dirs_if_exists(x->a, x->reader.storage, t->path, sc_path_base(c->folder), &v, &n));
    *may_be_streamed = false; /* the listing tells that too, which saves a request */
    for (size_t i = 0; i < n; i++) {
        struct sc_str name = sc_path_base(v[i].path);
        *may_be_streamed |= sc_str_eqc(name, SC_SINK_LOG_NAME);
        if (!v[i].is_dir || name.p[0] == '.' || !memchr(name.p, '=', name.n))
            continue;
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot insert into " SC_STR_FMT, SC_STR_ARG(t->path))},
                      {"reason", SC_F("it has the partition directory " SC_STR_FMT
                                      ", but the table is not partitioned; define it again with PARTITIONED BY",
                                      SC_STR_ARG(name))});
    }
    return NULL;
}

static struct sc_error *check_not_streamed(struct sc_run *x, const struct sc_table *t) {
    bool has_log;
    SC_TRY(sc_sink_log_exists(x->a, &x->scope, t, &has_log));
    return !has_log ? NULL
                    : SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot add files to " SC_STR_FMT, SC_STR_ARG(t->path))},
                             {"reason", "it is the output of a streaming query, whose readers see only the files in "
                                        "_spark_metadata. Write to another directory, or use a Delta table"});
}

struct sc_error *sc_run_write_failure(struct sc_run *x, const struct sc_output *o, struct sc_error *e) {
    const struct sc_table *now;
    const struct sc_error *cause = e;
    while (cause->cause)
        cause = cause->cause;
    bool of_files = cause->cls == SC_E_PATH_NOT_FOUND || cause->cls == SC_E_FILE_CORRUPT || cause->cls == SC_E_IO ||
                    cause->cls == SC_E_FILE_CHANGED || cause->cls == SC_E_STORAGE_FAILED;
    if (!of_files || !is_in_catalog(o->table))
        return e;
    struct sc_error *why = check_target(x, o, &now);
    if (!why && !now) { /* IF NOT EXISTS, and it does */
        sc_error_free(e);
        return NULL;
    }
    if (!why && sc_txn_is_stale(&x->txn))
        why = conflict(x, o->table, "a table that it reads was changed");
    const char *missing = cause->cls == SC_E_PATH_NOT_FOUND ? sc_error_param(cause, SC_STR("path")) : NULL;
    if (!why && now != o->table && missing && strstr(missing, SC_STAGING_PREFIX)) /* renamed, and renamed back */
        why = conflict(x, o->table, "the table's directory was moved");
    return why ? sc_error_because(why, e) : e;
}

/* ---- what is replaced, and where the files go ---- */

struct plan {
    struct sc_run *x;
    const struct sc_output *o;
    struct sc_commit *c;
    struct sc_table table; /* as it will be */
    struct sc_change change;
    struct sc_str superseded; /* the directory of the managed table that it replaces; may be empty */
    struct sc_map written;    /* names of partitions */
    struct sc_map cleared;    /* locations */
    SC_VEC(struct sc_str) cleared_directories;
    SC_VEC(struct sc_str) touched; /* the other locations that get or lose files */
    SC_VEC(struct sc_partition) partitions;
};

/* sc_run_write_begin has checked the table's directory, but a partition may be located elsewhere. */
static struct sc_error *check_outside(struct sc_arena *a, const struct sc_storage *s, const struct sc_commit *c,
                                      struct sc_str location) {
    if (!sc_path_is_absolute(location) || sc_path_is_within(location, c->path, NULL))
        return NULL;
    return sc_table_formats_check_write(a, s, location);
}

static struct sc_error *check_touched(struct sc_arena *a, void *arg, size_t i) {
    const struct plan *p = arg;
    return check_outside(a, p->x->reader.storage, p->c, p->touched.v[i]);
}

struct clearing {
    const struct sc_storage *storage;
    const struct sc_commit *commit;
    const struct sc_str *directories;
    struct sc_listing *found;
};

/* An object store's commit removes exact keys, so that repeating it cannot take the new files. */
static struct sc_error *list_to_clear(struct sc_arena *a, void *arg, size_t i) {
    const struct clearing *w = arg;
    const struct sc_storage *s = w->storage;
    const struct sc_str directory = w->directories[i];
    SC_TRY(check_outside(a, s, w->commit, directory));
    if (!w->commit->uploads)
        return sc_list_if_exists(a, w->commit->storage, directory, &w->found[i].v, &w->found[i].n);
    if (sc_storage_kind(s, directory) != SC_STORAGE_OBJECTS)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "replacing a partition that is not in the bucket of its table"});
    return s->remote->find(s->self, a, directory, &(struct sc_find){SC_STR(""), .is_recursive = true}, &w->found[i]);
}

/* Other writers are still at work in theirs. */
static bool is_in_staging(const struct sc_commit *c, const struct sc_file_info *entry, struct sc_str directory) {
    struct sc_str rest = entry->path;
    if (!c->uploads)
        return sc_directory_is_staging(entry);
    sc_path_is_within(rest, directory, &rest);
    const char *slash = memchr(rest.p, '/', rest.n);
    const struct sc_file_info top = {sc_str_sub(rest, 0, slash ? (size_t)(slash - rest.p) : rest.n), .is_dir = true};
    return sc_directory_is_staging(&top);
}

struct sc_error *sc_run_clear(struct sc_run *x, struct sc_commit *c, const struct sc_str *directories, size_t n) {
    if (!n)
        return NULL;
    struct clearing w = {x->reader.storage, c, directories, SC_NEW_N(x->a, struct sc_listing, n)};
    SC_TRY_ALLOC(w.found);
    SC_TRY(sc_storage_for_each(x->a, w.storage, c->path, n, list_to_clear, &w));
    const struct sc_doomed doomed = {directories, n, &c->path, 1, c->uploads ? w.found : NULL};
    SC_TRY(sc_table_formats_check_removal(x->a, w.storage, &doomed));
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < w.found[i].n; k++)
            if (!is_in_staging(c, &w.found[i].v[k], directories[i]))
                SC_TRY_ALLOC(sc_vec_push(x->a, &c->removals, w.found[i].v[k].path));
    return NULL;
}

/* A location as the table stores it, so "" is the table's own directory. */
static struct sc_str location_of(const struct sc_partition *p) {
    return p->location.n ? p->location : p->name;
}

static bool is_cleared(const struct plan *p, struct sc_str location) {
    /* The parents of a URI end with "" too, which stands for the table's directory. */
    const bool is_outside = sc_path_is_absolute(location) && !sc_path_is_within(location, p->table.path, NULL);
    for (; location.n && !sc_str_eqc(location, "/"); location = sc_path_parent(location))
        if (sc_map_get(&p->cleared, location))
            return true;
    return !is_outside && !location.n && sc_map_get(&p->cleared, SC_STR(""));
}

static struct sc_error *clear(struct plan *p, struct sc_str location) {
    if (is_cleared(p, location))
        return NULL;
    SC_TRY_ALLOC(sc_map_put(p->x->a, &p->cleared, location, p) ? p : NULL);
    const struct sc_str directory = sc_path_join(p->x->a, p->table.path, location);
    return directory.p && sc_vec_push(p->x->a, &p->cleared_directories, directory) ? NULL : sc_error_no_memory();
}

static struct sc_error *note_written(struct plan *p, struct sc_str name, struct sc_str *ret_location) {
    const struct sc_partition *known = sc_partition_find(p->table.partitions.v, p->table.partitions.n, name);
    *ret_location = known ? location_of(known) : sc_partition_location(p->x->a, p->table.path, name);
    SC_TRY_ALLOC(ret_location->p);
    if (known)
        SC_TRY(sc_partition_check_format(p->x->a, &p->table, known));
    if (sc_map_get(&p->written, name))
        return NULL;
    SC_TRY_ALLOC(sc_map_put(p->x->a, &p->written, name, p) ? p : NULL);
    const struct sc_partition added = {name, sc_str_eq(*ret_location, name) ? SC_STR("") : *ret_location};
    if (!known)
        SC_TRY_ALLOC(sc_vec_push(p->x->a, &p->partitions, added));
    if (p->o->replace == SC_REPLACE_ALL || p->o->replace == SC_REPLACE_PARTITIONS)
        return clear(p, *ret_location);
    return sc_vec_push(p->x->a, &p->touched, *ret_location) ? NULL : sc_error_no_memory();
}

static struct sc_error *shared_directory(struct plan *p, const struct sc_partition *victim) {
    struct sc_str directory = sc_partition_directory(p->x->a, &p->table, victim);
    SC_TRY_ALLOC(directory.p);
    return SC_ERR(PARTITION_LOCATION, {"partition", SC_F(SC_STR_FMT, SC_STR_ARG(victim->name))},
                  {"tableName", sc_table_name(p->x->a, &p->table)},
                  {"location", SC_F(SC_STR_FMT, SC_STR_ARG(directory))},
                  {"reason", "this statement would write another partition there"});
}

/* Partitions that the write does not touch must keep their files, and get no others: after RENAME PARTITION on an
 * external table, a directory is no longer that of the partition it is named after. */
static struct sc_error *carry_over(struct plan *p, bool *ret_changed) {
    *ret_changed = p->partitions.n > 0;
    for (uint32_t i = 0; i < p->table.partitions.n; i++) {
        const struct sc_partition *old = &p->table.partitions.v[i];
        bool written = sc_map_get(&p->written, old->name) != NULL;
        bool replaced =
            p->o->replace == SC_REPLACE_ALL && (!p->o->under.n || sc_path_is_within(old->name, p->o->under, NULL));
        bool taken = old->location.n && sc_map_get(&p->written, old->location) &&
                     !sc_partition_find(p->table.partitions.v, p->table.partitions.n, old->location);
        if (replaced && !written) {
            *ret_changed = true;
            if (is_cleared(p, location_of(old)))
                continue;
            SC_TRY_ALLOC(sc_vec_push(p->x->a, &p->touched, location_of(old)));
            struct sc_str directory = sc_partition_directory(p->x->a, &p->table, old);
            SC_TRY_ALLOC(directory.p ? sc_vec_push(p->x->a, &p->change.obsolete, directory) : NULL);
        } else if (taken || (!written && is_cleared(p, location_of(old)))) {
            return shared_directory(p, old);
        } else {
            SC_TRY_ALLOC(sc_vec_push(p->x->a, &p->partitions, *old));
        }
    }
    return NULL;
}

/* The files of a superseded table go if it is managed. A new managed table may not take over anybody else's. */
static struct sc_error *supersede(struct plan *p) {
    struct sc_run *x = p->x;
    struct sc_table *t = &p->table;
    const struct sc_table *old;
    SC_TRY(sc_run_current(x, t, &old));
    bool owns_files = old && !old->is_view && !old->external;
    if (!t->external && !(owns_files && sc_str_eq(old->path, t->path)))
        SC_TRY(sc_run_check_empty(x, t));
    if (p->o->replace == SC_REPLACE_PARTITIONS)
        SC_TRY(sc_partitions_discover(x->a, &x->reader, t, &t->partitions.v, &t->partitions.n));
    p->superseded = owns_files ? old->path : SC_STR("");
    struct sc_table listed = owns_files ? sc_table_borrow(old) : (struct sc_table){0};
    SC_TRY(sc_run_list_partitions(x, NULL, 0, &listed));
    for (size_t i = 0; owns_files && !old->may_share_files && i <= listed.partitions.n; i++) {
        struct sc_str path = i ? listed.partitions.v[i - 1].location : old->path;
        if (sc_path_is_absolute(path) && !sc_path_is_within(t->path, path, NULL) &&
            !sc_path_is_within(path, t->path, NULL))
            SC_TRY_ALLOC(sc_vec_push(x->a, &p->change.obsolete, path));
    }
    return NULL;
}

/* A STORED AS table keeps the partitions that get no rows, and another loses them. Where the entry does not tell which
 * kind it is, only the user can. */
static struct sc_error *check_mode_is_known(struct plan *p) {
    const struct sc_output *o = p->o;
    struct sc_run *x = p->x;
    struct sc_partition *v;
    uint32_t n;
    if (!p->table.may_be_hive || o->replace != SC_REPLACE_ALL || !o->n_partition || o->is_static ||
        sc_option_find(o->options, o->n_options, "partitionOverwriteMode") ||
        sc_conf_explicit(&x->s->conf, "spark.sql.sources.partitionOverwriteMode"))
        return NULL;
    SC_TRY(sc_partitions_of(x->a, &x->reader, &p->table, &v, &n));
    for (uint32_t i = 0; i < n; i++) {
        if (sc_map_get(&p->written, v[i].name) || (o->under.n && !sc_path_is_within(v[i].name, o->under, NULL)))
            continue;
        return SC_ERR(PARTITION_MODE_UNKNOWN, {"tableName", sc_table_name(x->a, &p->table)},
                      {"partition", SC_F(SC_STR_FMT, SC_STR_ARG(v[i].name))});
    }
    return NULL;
}

static struct sc_error *plan_changes(struct plan *p) {
    const struct sc_output *o = p->o;
    struct sc_str location;
    bool changed = false;
    if (o->supersedes)
        SC_TRY(supersede(p));
    if (o->replace == SC_REPLACE_ALL) {
        SC_TRY_ALLOC((location = sc_partition_location(p->x->a, p->table.path, o->under)).p);
        SC_TRY(clear(p, location));
    }
    for (size_t i = 0; i < p->c->files.n && o->n_partition; i++)
        SC_TRY(note_written(p, p->c->files.v[i].partition, &p->c->files.v[i].location));
    if (o->is_static) {
        SC_TRY(note_written(p, o->under, &location));
        SC_TRY_ALLOC(sc_vec_push(p->x->a, &p->c->directories, location));
    }
    SC_TRY(check_mode_is_known(p));
    SC_TRY(sc_run_clear(p->x, p->c, p->cleared_directories.v, p->cleared_directories.n));
    if (p->table.partitions.is_tracked)
        SC_TRY(carry_over(p, &changed));
    SC_TRY(sc_storage_for_each(p->x->a, p->x->reader.storage, p->c->path, p->touched.n, check_touched, p));
    const struct sc_doomed doomed = {p->change.obsolete.v, p->change.obsolete.n, &p->superseded, p->superseded.n > 0};
    SC_TRY(sc_table_formats_check_removal(p->x->a, p->x->reader.storage, &doomed));
    if (changed)
        SC_TRY(sc_run_set_partitions(p->x, &p->table, p->partitions.v, p->partitions.n));
    if (changed || (o->creates && is_in_catalog(&p->table)))
        SC_TRY_ALLOC(sc_vec_push(p->x->a, &p->change.entries, sc_entry_of_table(&p->table)));
    return NULL;
}

static struct sc_error *check_nothing_is_replaced(struct sc_commit *c) {
    for (size_t i = 0; i < c->removals.n; i++) {
        struct sc_str path = c->removals.v[i];
        if (sc_str_ends(path, SC_STR("/")) || sc_name_is_hidden(sc_path_base(path), false))
            continue;
        return SC_ERR(STORAGE_SETTING, {"action", "write to"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(c->path))},
                      {"reason", SC_F("fs.s3a.committer.staging.conflict-mode is fail, and " SC_STR_FMT
                                      " exists; write elsewhere, or set it to append or replace",
                                      SC_STR_ARG(path))});
    }
    c->removals.n = 0;
    return NULL;
}

/* ---- committing ---- */

/* A write without a journal can still be undone after it has been applied, so there the catalog waits for that. So does
 * a metastore, where other engines take a new partition as the sign that its files are complete. */
static struct sc_error *decide(void *arg, enum sc_commit_outcome *ret) {
    struct plan *p = arg;
    struct sc_error *e = sc_commit_decide(p->c, p->change.entries.n > 0);
    const bool waits = p->c->outcome == SC_NOT_COMMITTED || (p->x->txn.external && is_in_catalog(&p->table));
    if (!e && waits)
        e = sc_commit_apply(p->c);
    *ret = p->c->outcome;
    return e;
}

static struct sc_error *partition_exists(struct sc_run *x, const struct sc_table *t, struct sc_str name, bool *ret) {
    struct sc_partition *v;
    uint32_t n;
    SC_TRY(sc_partitions_of(x->a, &x->reader, t, &v, &n));
    *ret = sc_partition_find(v, n, name) != NULL;
    return NULL;
}

/* A metastore is asked only for the partitions that the write fills, replaces or empties. */
static struct sc_error *list_affected(struct sc_run *x, const struct sc_output *o, const struct sc_commit *c,
                                      const struct sc_table **t) {
    struct sc_metastore_names names = {0};
    if (!(*t)->partitions.is_pending)
        return NULL;
    struct sc_table *listed = SC_NEW(x->a, struct sc_table);
    SC_TRY_ALLOC(listed);
    *listed = sc_table_borrow(*t);
    *t = listed;
    if (o->replace == SC_REPLACE_ALL || o->replace == SC_REPLACE_REMOVALS || o->is_static || o->if_not_exists)
        return sc_run_list_partitions(x, &o->under, 1, listed);
    for (size_t i = 0; i < c->files.n; i++)
        SC_TRY_ALLOC(sc_vec_push(x->a, &names, c->files.v[i].partition));
    return sc_run_list_partitions(x, names.v, names.n, listed);
}

/* For the metastore's statistics: the partitions that TRUNCATE empties count as written. */
static struct sc_error *note_emptied(struct plan *p) {
    struct sc_map directories = {0};
    for (size_t i = 0; i < p->c->removals.n; i++)
        SC_TRY_ALLOC(sc_map_put(p->x->a, &directories, sc_path_parent(p->c->removals.v[i]), p) ? p : NULL);
    for (uint32_t i = 0; i < p->table.partitions.n; i++) {
        const struct sc_partition *partition = &p->table.partitions.v[i];
        if (sc_map_get(&directories, sc_partition_directory(p->x->a, &p->table, partition)))
            SC_TRY_ALLOC(sc_map_put(p->x->a, &p->written, partition->name, p) ? p : NULL);
    }
    return NULL;
}

static struct sc_error *begin(struct sc_run *x, const struct sc_output *o, bool is_direct, struct sc_commit *c) {
    enum sc_recovery how = sc_table_recovery(o->table) == SC_RECOVER_ANYWHERE ? SC_RECOVER_ANYWHERE : SC_RECOVER_INSIDE;
    const struct sc_table *now;
    struct sc_str marks_success;
    *c = (struct sc_commit){.storage = x->reader.storage};
    SC_TRY(sc_storage_setting(x->a, x->reader.storage, SC_MARK_SUCCESS_KEY, &marks_success));
    if (x->txn.external && is_in_catalog(o->table) && o->table->hive && o->table->buckets.n &&
        o->replace != SC_REPLACE_REMOVALS)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, o->table)},
                      {"operation", "writing Hive's buckets, which are hashed otherwise than sparkc's"});
    if (!o->publisher && !o->drops_table_format) /* a stream has checked when it started */
        SC_TRY(sc_table_formats_check_write(x->a, x->reader.storage, o->path));
    /* Under the catalog's lock: an interrupted change of the table is completed first, and a dropped table gets no new
     * directory. */
    if (is_in_catalog(o->table) && !o->creates)
        SC_TRY(sc_run_unchanged(x, o->table, &now));
    struct sc_error *e =
        (is_direct ? sc_commit_begin_direct : sc_commit_begin)(x->a, &x->txn.locker, o->path, o->durable, how, c);
    if (e && e->cls == SC_E_STORAGE_DENIED && c->uploads && o->publisher && o->publisher->may_forgo_leases) {
        sc_error_free(e);
        e = sc_commit_forgo_leases(c);
    }
    c->is_logged = o->publisher && o->publisher->has_log;
    c->omits_success = sc_str_ieqc(marks_success, "false");
    if (o->replace != SC_REPLACE_REMOVALS)
        sc_txn_unlock(&x->txn);
    return e;
}

struct sc_error *sc_run_write_begin(struct sc_run *x, const struct sc_output *o, struct sc_commit *c) {
    return begin(x, o, false, c);
}

struct sc_error *sc_run_write_begin_direct(struct sc_run *x, const struct sc_output *o, struct sc_commit *c) {
    return begin(x, o, true, c);
}

struct sc_error *sc_run_write_commit(struct sc_run *x, const struct sc_output *o, struct sc_commit *c,
                                     const char *suffix) {
    const struct sc_table *now;
    bool exists = false;
    sc_change_note_outcome(x, SC_NOT_COMMITTED);
    SC_TRY(check_target(x, o, &now));
    if (!now)
        return NULL;
    SC_TRY(list_affected(x, o, c, &now));
    if (sc_table_recovery(now) == SC_RECOVER_ANYWHERE)
        c->recovery = SC_RECOVER_ANYWHERE;
    SC_TRY(sc_commit_lock(c));
    if (o->if_not_exists && !o->creates)
        SC_TRY(partition_exists(x, now, o->under, &exists));
    if (exists)
        return NULL;
    if (o->creates && o->replace == SC_REPLACE_NOTHING)
        SC_TRY(sc_run_check_empty(x, now));
    bool may_be_streamed = o->replace != SC_REPLACE_ALL || o->under.n;
    if (!o->n_partition && o->replace == SC_REPLACE_NOTHING)
        SC_TRY(check_not_partitioned(x, now, c, &may_be_streamed));
    if (may_be_streamed)
        SC_TRY(check_not_streamed(x, now));
    struct plan p = {.x = x, .o = o, .c = c, .table = *now};
    p.change = (struct sc_change){.decide = decide,
                                  .decide_arg = &p,
                                  .written = now,
                                  .only_appends = o->replace == SC_REPLACE_NOTHING && !o->creates};
    SC_TRY(check_own_reads(x, o, c, now));
    if (is_in_catalog(now) && sc_conf_bool(&x->s->conf, SC_K_VALIDATE_SOURCES))
        SC_TRY(sc_txn_validate(&x->txn, now, p.change.only_appends));
    SC_TRY(plan_changes(&p));
    if (now->in_metastore && o->replace == SC_REPLACE_REMOVALS)
        SC_TRY(note_emptied(&p));
    p.change.written_partitions = &p.written;
    if (o->fails_if_replacing)
        SC_TRY(check_nothing_is_replaced(c));
    SC_TRY(sc_commit_plan(c, suffix));
    memcpy(p.change.evidence, c->evidence, sizeof c->evidence);
    struct sc_error *e = is_in_catalog(now) ? sc_txn_commit(&x->txn, &p.change) : decide(&p, &x->txn.outcome);
    if (!e && !c->applied) {
        e = sc_commit_apply(c);
        x->txn.outcome = c->outcome;
    }
    sc_change_note_outcome(x, x->txn.outcome);
    if (x->txn.outcome == SC_NOT_COMMITTED)
        return e;
    x->txn.has_committed = true;
    sc_cache_refresh_path(x->s->env.runner->cache, o->path);
    return sc_commit_report(x->txn.outcome, x->reader.warner, e);
}
