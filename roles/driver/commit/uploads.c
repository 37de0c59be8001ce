#include "uploads.h"

#include "base/map.h"
#include "base/remote.h"
#include "marks.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"

/* ---- planning ---- */

static struct sc_error *conflict(const struct sc_commit *c, const char *reason) {
    return SC_ERR(WRITE_CONFLICT, {"table", SC_F(SC_STR_FMT, SC_STR_ARG(c->path))}, {"reason", reason});
}

/* A marker keeps the slash at its end. */
static struct sc_str relative_to(struct sc_str table, struct sc_str path) {
    struct sc_str rest;
    if (!sc_path_is_within(path, table, &rest) || !rest.n || sc_path_is_absolute(rest))
        return path;
    size_t from = (size_t)(rest.p - path.p);
    return from == table.n + !sc_str_ends(table, SC_STR("/")) ? sc_str_sub(path, from, path.n) : path;
}

struct targets {
    const struct sc_commit *commit;
    struct sc_map directories; /* of the partitions that get files */
};

static struct sc_error *check_staged(struct sc_arena *a, const struct sc_commit *c) {
    struct sc_str owner = sc_path_join(a, c->folder, SC_STR(SC_STAGING_OWNER));
    bool is_intact;
    SC_TRY_ALLOC(owner.p);
    SC_TRY(sc_path_exists(c->storage, owner, &is_intact));
    return is_intact ? NULL : conflict(c, "its staged files were removed");
}

/* The first item is the table's own directory, which a write that stages has made already. */
static struct sc_error *check_target(struct sc_arena *a, void *arg, size_t i) {
    const struct targets *t = arg;
    const struct sc_commit *c = t->commit;
    if (!i && !c->is_direct)
        return check_staged(a, c);
    return c->storage->make_dir(c->storage->self,
                                i ? t->directories.entries[i - 1].key : c->path); /* fails for a file */
}

static struct sc_error *plan_upload(struct sc_commit *c, const struct sc_commit_file *f, struct targets *t) {
    struct sc_str location = f->location.n ? f->location : sc_partition_location(c->a, c->path, f->partition);
    struct sc_str directory = location.p ? sc_path_join(c->a, c->path, location) : location;
    struct sc_str name;
    if (!directory.p || (location.n && !sc_map_put(c->a, &t->directories, directory, t)))
        return sc_error_no_memory();
    if ((!f->upload.n && !c->is_direct) || !sc_path_is_within(f->path, directory, &name) || memchr(name.p, '/', name.n))
        return conflict(c, SC_F("the directory of the partition " SC_STR_FMT " is not the one that was written to",
                                SC_STR_ARG(f->partition)));
    SC_TRY_ALLOC(
        sc_vec_push(c->a, &c->journal.moves, ((struct sc_journal_move){f->upload, relative_to(c->path, f->path)})));
    return NULL;
}

struct sc_error *sc_uploads_plan(struct sc_commit *c) {
    struct targets targets = {c};
    c->journal.has_uploads = true;
    for (size_t i = 0; i < c->removals.n; i++) {
        if (!sc_str_eq(sc_uri_root(c->removals.v[i]), sc_uri_root(c->path)))
            return SC_ERR(UNSUPPORTED_FEATURE,
                          {"feature", "replacing a partition that is not in the bucket of its table"});
        SC_TRY_ALLOC(sc_vec_push(c->a, &c->journal.removals, relative_to(c->path, c->removals.v[i])));
    }
    for (size_t i = 0; i < c->files.n; i++)
        SC_TRY(plan_upload(c, &c->files.v[i], &targets));
    const size_t n_checked =
        c->is_logged ? 0 : targets.directories.n; /* a log finds its files whatever else is there */
    return sc_storage_for_each(c->a, c->storage, c->path, n_checked + 1, check_target, &targets);
}

/* ---- applying ---- */

struct applier {
    const struct sc_storage *storage;
    struct sc_str table;
    const struct sc_journal *journal;
};

static struct sc_error *complete_one(struct sc_arena *a, void *arg, size_t i) {
    const struct applier *x = arg;
    const struct sc_journal_move *upload = &x->journal->moves.v[i];
    struct sc_str path = sc_path_join(a, x->table, upload->to);
    SC_TRY_ALLOC(path.p);
    return x->storage->remote->complete_upload(x->storage->self, path, upload->from);
}

static struct sc_error *check_present(struct sc_arena *a, void *arg, size_t i) {
    const struct applier *x = arg;
    struct sc_str path = sc_path_join(a, x->table, x->journal->removals.v[i]);
    bool exists = false;
    SC_TRY_ALLOC(path.p);
    if (sc_is_mark(path) || sc_str_ends(path, SC_STR("/")))
        return NULL;
    SC_TRY(sc_path_exists(x->storage, path, &exists));
    return exists ? NULL : SC_ERR(PATH_NOT_FOUND, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
}

struct sc_error *sc_uploads_remove_added(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                         const struct sc_journal *j) {
    struct sc_str *added = SC_NEW_N(a, struct sc_str, j->moves.n);
    SC_TRY_ALLOC(added);
    for (size_t i = 0; i < j->moves.n; i++)
        SC_TRY_ALLOC((added[i] = sc_path_join(a, table, j->moves.v[i].to)).p);
    return s->remote->remove_files(s->self, added, j->moves.n);
}

/* An upload that the store has dropped can never be completed. Nothing is removed before all uploads are complete, so
 * the commit can still be undone; that is checked, because the missing file may instead have been deleted since. */
static struct sc_error *roll_back(struct sc_arena *a, struct applier *x, struct sc_error *cause) {
    const struct sc_journal *j = x->journal;
    struct sc_error *e = sc_storage_for_each(a, x->storage, x->table, j->removals.n, check_present, x);
    e = e ? e : sc_uploads_remove_added(a, x->storage, x->table, j);
    e = e ? e : j->removals.n ? sc_marks_write(a, x->storage, x->table, j) : NULL;
    if (e) {
        sc_error_free(e);
        return cause;
    }
    return sc_error_because(SC_ERR(WRITE_CONFLICT, {"table", SC_F(SC_STR_FMT, SC_STR_ARG(x->table))},
                                   {"reason", "an upload was aborted, by another writer or a lifecycle rule"}),
                            cause);
}

struct sc_error *sc_uploads_apply(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                  const struct sc_journal *j) {
    struct applier x = {s, table, j};
    struct sc_str success = sc_path_join(a, table, SC_STR(SC_SUCCESS_FILE));
    struct sc_str *old = SC_NEW_N(a, struct sc_str, j->removals.n);
    size_t n = 0;
    if (!success.p || !old)
        return sc_error_no_memory();
    if (sc_storage_kind(s, table) != SC_STORAGE_OBJECTS)
        return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(table))}, {"offset", "0"},
                      {"reason", "it was copied from an object store in the middle of a commit"});
    for (size_t i = 0; i < j->removals.n; i++) {
        SC_TRY_ALLOC((old[n] = sc_path_join(a, table, j->removals.v[i])).p);
        if (sc_str_eq(old[n], success)) /* first, for programs that wait for it */
            SC_TRY(s->remote->remove_files(s->self, &success, 1));
        else
            n++;
    }
    struct sc_error *e = sc_storage_for_each(a, s, table, j->moves.n, complete_one, &x);
    if (e)
        return e->cls == SC_E_PATH_NOT_FOUND ? roll_back(a, &x, e) : e;
    SC_TRY(s->remote->remove_files(s->self, old, n));
    return sc_marks_write(a, s, table, j);
}

static struct sc_error *put_one(struct sc_arena *a, void *arg, size_t i) {
    const struct applier *x = arg;
    const struct sc_storage *s = x->storage;
    const struct sc_journal_move *file = &x->journal->moves.v[i];
    struct sc_str path = sc_path_join(a, x->table, file->to);
    struct sc_sink *sink;
    SC_TRY_ALLOC(path.p);
    SC_TRY(s->create(s->self, path, &sink));
    struct sc_error *e = s->write(s->self, sink, file->from.p, file->from.n);
    if (e)
        s->abort(s->self, sink);
    return e ? e : s->commit(s->self, sink, SC_DURABLE);
}

struct sc_error *sc_uploads_put(const struct sc_commit *c) {
    struct applier x = {c->storage, c->path, &c->journal};
    return sc_storage_for_each(c->a, c->storage, c->path, c->journal.moves.n, put_one, &x);
}

static struct sc_error *stage_one(struct sc_arena *a, void *arg, size_t i) {
    const struct sc_commit *c = arg;
    const struct sc_storage *s = c->locker.storage;
    struct sc_commit_file *file = &c->files.v[i];
    const struct sc_str staged = sc_path_join(a, c->folder, file->name);
    struct sc_sink *sink;
    SC_TRY_ALLOC(staged.p);
    SC_TRY(s->remote->create_upload(s->self, file->path, staged, &sink));
    struct sc_error *e = s->write(s->self, sink, file->upload.p, file->upload.n);
    if (e)
        s->abort(s->self, sink);
    SC_TRY(e ? e : s->remote->finish_upload(s->self, sink, a, &file->upload));
    c->journal.moves.v[i].from = file->upload;
    return NULL;
}

struct sc_error *sc_uploads_stage(struct sc_commit *c) {
    return sc_storage_for_each(c->a, c->locker.storage, c->path, c->files.n, stage_one, c);
}

/* ---- aborting ---- */

struct leftovers {
    const struct sc_storage *storage;
    struct sc_listing staged;
    struct sc_map completed;
};

static struct sc_error *abort_one(struct sc_arena *a, void *arg, size_t i) {
    const struct leftovers *x = arg;
    const struct sc_file_info *staged = &x->staged.v[i];
    struct sc_str name = sc_path_base(staged->path);
    (void)a;
    if (staged->is_dir || sc_str_eqc(name, SC_STAGING_OWNER) || sc_str_eqc(name, SC_STAGING_JOURNAL) ||
        sc_map_get(&x->completed, name))
        return NULL;
    struct sc_error *e = x->storage->remote->abort_upload(x->storage->self, staged->path);
    if (!e || e->cls != SC_E_STORAGE_DENIED)
        return e;
    sc_error_free(e); /* nobody with these rights ever will: it is left to the bucket's lifecycle rules */
    return NULL;
}

struct sc_error *sc_uploads_abort(struct sc_arena *a, const struct sc_storage *s, struct sc_str staging,
                                  const struct sc_commit_file *completed, size_t n_completed) {
    struct leftovers x = {s};
    for (size_t i = 0; i < n_completed; i++)
        if (!sc_map_put(a, &x.completed, completed[i].name, &x))
            return sc_error_no_memory();
    SC_TRY(s->remote->find(s->self, a, staging, &(struct sc_find){SC_STR("")}, &x.staged));
    return sc_storage_for_each(a, s, staging, x.staged.n, abort_one, &x);
}
