/* LOAD DATA: files are copied into a commit's staging directory and published like those of an INSERT. */
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/commands/shared.h"

#define COPY_BYTES ((size_t)1 << 20)
#define KEPT_NAME_BYTES 150u /* leaves room for the commit's own prefix in a file name */

struct load {
    struct sc_run *x;
    struct sc_output output;
    struct sc_commit commit;
    struct sc_file_info *sources;
    size_t n_sources;
    char *buffer;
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

static struct sc_error *copy_bytes(struct load *l, struct sc_file *from, struct sc_sink *to) {
    const struct sc_storage *s = l->commit.storage;
    const uint64_t size = s->size(s->self, from);
    for (uint64_t at = 0; at < size; at += COPY_BYTES) {
        size_t n = (size_t)SC_MIN(size - at, (uint64_t)COPY_BYTES);
        SC_TRY(sc_cancel_check(l->x->r->cancel));
        SC_TRY(s->read(s->self, from, at, l->buffer, n, l->x->r->cancel));
        SC_TRY(s->write(s->self, to, l->buffer, n));
    }
    return NULL;
}

static struct sc_error *copy_file(struct load *l, struct sc_str source, struct sc_commit_file *file,
                                  struct sc_str directory) {
    const struct sc_storage *s = l->commit.storage;
    struct sc_file *from;
    struct sc_sink *to = NULL;
    SC_TRY(s->open(s->self, source, l->x->r->cancel, &from));
    struct sc_error *e = sc_commit_create_file(&l->commit, file, directory, file->suffix, &to);
    if (!e)
        e = copy_bytes(l, from, to);
    s->close(s->self, from);
    if (!e)
        return sc_commit_add_file(&l->commit, file, to);
    s->abort(s->self, to);
    return e;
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
    SC_TRY(sc_external_list_named(l->x->txn.external, &l->output.under, 1, &listed));
    const struct sc_partition *known = sc_partition_find(t->partitions, t->n_partitions, l->output.under);
    struct sc_str location = sc_partition_location(a, t->path, l->output.under);
    SC_TRY_ALLOC(location.p);
    struct sc_str directory = known ? sc_partition_directory(a, t, known) : sc_path_join(a, t->path, location);
    for (size_t i = 0; i < l->n_sources; i++) {
        struct sc_commit_file file = {.name = sc_str_c(sc_arena_printf(a, "load-%zu", i)),
                                      .partition = l->output.under,
                                      .order = i,
                                      .bytes = l->sources[i].size,
                                      .suffix = suffix_of(a, l->sources[i].path)};
        if (!file.name.p || !file.suffix || !directory.p)
            return sc_error_no_memory();
        SC_TRY(copy_file(l, l->sources[i].path, &file, directory));
    }
    return NULL;
}

/* The rows are committed by now: an error would invite the user to load them twice. */
static void remove_sources(const struct load *l) {
    const struct sc_storage *s = l->x->reader.storage;
    for (size_t i = 0; i < l->n_sources; i++) {
        struct sc_error *e = s->remove(s->self, l->sources[i].path);
        if (e)
            sc_warn(l->x->s->env.warner, "LOAD DATA loaded " SC_STR_FMT " but could not delete it; delete it yourself.",
                    SC_STR_ARG(l->sources[i].path));
        sc_error_free(e);
    }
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
    SC_TRY(sc_storage_expand(x->a, x->reader.storage, path, &l->sources, &l->n_sources));
    l->buffer = SC_NEW_N(x->a, char, COPY_BYTES);
    return l->buffer ? NULL : sc_error_no_memory();
}

struct sc_error *sc_run_load(struct sc_run *x, const struct sc_ast_load *s) {
    struct load l = {.x = x};
    SC_TRY(prepare(&l, s));
    struct sc_error *e = sc_run_write_begin(x, &l.output, &l.commit);
    if (!e)
        e = stage(&l);
    e = e ? sc_run_write_failure(x, &l.output, e) : sc_run_write_commit(x, &l.output, &l.commit, "");
    sc_commit_end(&l.commit);
    sc_txn_unlock(&x->txn);
    if (!e && !s->local)
        remove_sources(&l);
    return e;
}
