/* LOAD DATA: files are copied into a commit's staging directory and published like those of an INSERT. */
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/tables/objects.h"

#define COPY_BYTES ((size_t)1 << 20)
#define KEPT_NAME_BYTES 150u /* leaves room for the commit's own prefix in a file name */

struct load {
    struct sc_run *x;
    struct sc_data_object source;
    struct sc_output output;
    struct sc_commit commit;
    struct sc_file_info *sources;
    size_t n_sources;
    struct sc_commit_file *files; /* by source */
    struct sc_str directory;      /* where they will go */
    bool *is_kept;                /* by source: it could not be deleted */
};

static struct sc_error *check_target(struct sc_run *x, const struct sc_ast_load *s, const struct sc_table *t) {
    const char *name = sc_table_name(x->a, t);
    SC_TRY_ALLOC(name);
    if (t->is_view || t->temporary)
        return SC_ERR(NOT_A_TABLE, {"operation", "LOAD DATA"}, {"viewName", name});
    SC_TRY(sc_run_require_files(x, t, "LOAD DATA"));
    if (!t->hive)
        return SC_ERR(TABLE_OPERATION, {"tableName", name},
                      {"operation", "LOAD DATA into a data source table; use INSERT, or a table with STORED AS"});
    if (s->n_partition && !t->n_partition)
        return SC_ERR(NOT_PARTITIONED, {"operation", "LOAD DATA with PARTITION"}, {"tableIdentWithDB", name});
    SC_TRY(sc_run_check_partition_columns(x, t, s->partition, s->n_partition));
    if (s->n_partition == t->n_partition)
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("LOAD DATA into %s", name)},
                  {"reason", "a PARTITION clause must give a value for each partition column"});
}

static struct sc_error *copy_bytes(const struct load *l, struct sc_file *from, struct sc_sink *to) {
    const struct sc_storage *s = l->commit.storage;
    const struct sc_cancel *cancel = l->x->r->cancel;
    const uint64_t size = s->size(s->self, from);
    char *buffer = malloc((size_t)SC_MIN(size + 1, (uint64_t)COPY_BYTES));
    struct sc_error *e = buffer ? NULL : sc_error_no_memory();
    for (uint64_t at = 0; !e && at < size; at += COPY_BYTES) {
        const size_t n = (size_t)SC_MIN(size - at, (uint64_t)COPY_BYTES);
        e = sc_cancel_check(cancel);
        e = e ? e : s->read(s->self, from, at, buffer, n, cancel);
        e = e ? e : s->write(s->self, to, buffer, n);
    }
    free(buffer);
    return e;
}

static struct sc_error *copy_file(struct sc_arena *a, const struct load *l, size_t i) {
    const struct sc_storage *s = l->commit.storage;
    struct sc_commit_file *file = &l->files[i];
    struct sc_file *from;
    struct sc_sink *to = NULL;
    SC_TRY(s->open(s->self, l->sources[i].path, l->x->r->cancel, &from));
    struct sc_error *e = sc_commit_create_file(a, &l->commit, file, l->directory, file->suffix, &to);
    if (!e)
        e = copy_bytes(l, from, to);
    s->close(s->self, from);
    if (!e)
        return sc_commit_finish_file(a, &l->commit, file, to);
    s->abort(s->self, to);
    return e;
}

/* Many large files at once would take too much memory, and the parts of each overlap anyway. */
static bool is_small(const struct load *l, size_t i) {
    return l->sources[i].size <= COPY_BYTES;
}

static struct sc_error *copy_if_small(struct sc_arena *a, void *arg, size_t i) {
    return is_small(arg, i) ? copy_file(a, arg, i) : NULL;
}

/* A file keeps the end of its name, which tells how it is compressed. */
static const char *suffix_of(struct sc_arena *a, struct sc_str source) {
    struct sc_str name = sc_path_base(source);
    size_t from = name.n - SC_MIN(name.n, (size_t)KEPT_NAME_BYTES);
    while (from < name.n && ((unsigned char)name.p[from] & 0xc0) == 0x80)
        from++;
    name = sc_str_sub(name, from, name.n);
    return sc_arena_printf(a, "-" SC_STR_FMT, SC_STR_ARG(name));
}

static struct sc_error *stage(struct load *l) {
    struct sc_arena *a = l->x->a;
    struct sc_table listed = sc_table_borrow(l->output.table);
    const struct sc_table *t = &listed;
    SC_TRY(sc_run_list_partitions(l->x, &l->output.under, 1, &listed));
    const struct sc_partition *known = sc_partition_find(t->partitions.v, t->partitions.n, l->output.under);
    struct sc_str location = sc_partition_location(a, t->path, l->output.under);
    SC_TRY_ALLOC(location.p);
    l->directory = known ? sc_partition_directory(a, t, known) : sc_path_join(a, t->path, location);
    SC_TRY_ALLOC(l->directory.p);
    for (size_t i = 0; i < l->n_sources; i++) {
        l->files[i] = (struct sc_commit_file){.name = sc_str_c(sc_arena_printf(a, "load-%zu", i)),
                                              .partition = l->output.under,
                                              .order = i,
                                              .bytes = l->sources[i].size,
                                              .suffix = suffix_of(a, l->sources[i].path)};
        if (!l->files[i].name.p || !l->files[i].suffix)
            return sc_error_no_memory();
    }
    const struct sc_storage *s = l->commit.storage;
    const bool is_source_remote = l->n_sources && sc_storage_is_remote(s, l->sources->path);
    SC_TRY(sc_storage_for_each(a, s, is_source_remote ? l->sources->path : t->path, l->n_sources, copy_if_small, l));
    for (size_t i = 0; i < l->n_sources; i++) {
        SC_TRY(is_small(l, i) ? NULL : copy_file(a, l, i));
        SC_TRY_ALLOC(sc_vec_push(l->commit.a, &l->commit.files, l->files[i]));
    }
    return NULL;
}

static struct sc_error *remove_source(struct sc_arena *a, void *arg, size_t i) {
    const struct load *l = arg;
    const struct sc_storage *s = l->x->reader.storage;
    struct sc_error *e = s->remove(s->self, l->sources[i].path);
    (void)a;
    l->is_kept[i] = e != NULL;
    sc_error_free(e);
    return NULL;
}

/* The rows are committed by now: an error would invite the user to load them twice. */
static void remove_sources(struct load *l) {
    memset(l->is_kept, true, l->n_sources * sizeof *l->is_kept);
    if (l->n_sources)
        sc_error_free(
            sc_storage_for_each(l->x->a, l->x->reader.storage, l->sources->path, l->n_sources, remove_source, l));
    for (size_t i = 0; i < l->n_sources; i++)
        if (l->is_kept[i])
            sc_warn(l->x->s->env.warner, "LOAD DATA loaded " SC_STR_FMT " but could not delete it; delete it yourself.",
                    SC_STR_ARG(l->sources[i].path));
}

static struct sc_error *prepare(struct load *l, const struct sc_ast_load *s) {
    struct sc_run *x = l->x;
    struct sc_output *o = &l->output;
    const struct sc_table *t;
    struct sc_target target;
    struct sc_str path = s->path;
    SC_TRY(sc_run_find(x, &s->name, &t));
    SC_TRY(sc_error_at(check_target(x, s, t), s->name.at));
    if (!path.n) /* it would stand for the working directory */
        return SC_ERR(INVALID_ARGUMENT, {"what", "LOAD DATA"}, {"reason", "INPATH is empty"});
    SC_TRY(sc_run_output(x, t, o));
    o->under = SC_STR("");
    o->replace = s->overwrite ? SC_REPLACE_ALL : SC_REPLACE_NOTHING;
    o->is_static = t->n_partition > 0;
    if (o->is_static) {
        SC_TRY(sc_run_target(x, t, &target));
        SC_TRY(sc_run_partition_folder(x, t, &target, s->partition, s->n_partition, &o->under));
    }
    SC_TRY(s->local ? sc_run_absolute(x, &path) : sc_run_locate(x, &path));
    l->source = sc_object_of_table(x, &(struct sc_table){.format = t->format, .path = path});
    SC_TRY(sc_storage_expand(x->a, x->reader.storage, path, &l->sources, &l->n_sources));
    l->files = SC_NEW_N(x->a, struct sc_commit_file, l->n_sources);
    l->is_kept = SC_NEW_N(x->a, bool, l->n_sources);
    return l->files && l->is_kept ? NULL : sc_error_no_memory();
}

struct sc_error *sc_run_load(struct sc_run *x, const struct sc_ast_load *s) {
    struct load l = {.x = x};
    SC_TRY(prepare(&l, s));
    SC_TRY(sc_change_begin_table(x, s->overwrite ? SC_OPERATION_OVERWRITE : SC_OPERATION_APPEND, l.output.table));
    struct sc_error *e = sc_run_write_begin(x, &l.output, &l.commit);
    if (!e)
        e = stage(&l);
    e = e ? sc_run_write_failure(x, &l.output, e) : sc_run_write_commit(x, &l.output, &l.commit, "");
    sc_commit_end(&l.commit);
    sc_txn_unlock(&x->txn);
    e = sc_change_end(x, e);
    sc_run_note_read(x, &l.source);
    if (!e && !s->local) {
        SC_TRY(sc_change_begin(x, SC_OPERATION_DROP, &l.source));
        remove_sources(&l);
        e = sc_change_end(x, NULL);
    }
    return e;
}
