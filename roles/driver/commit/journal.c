#include "journal.h"

#include "base/map.h"
#include "marks.h"
#include "record.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "uploads.h"

#define MARK "SCC2"
#define MARK_UPLOADS "SCO1"
#define MARK_V1 "SCC1"

struct sc_error *sc_journal_write(const struct sc_storage *s, struct sc_str path, const struct sc_journal *j) {
    struct sc_buf b = {0};
    sc_put_varint(&b, j->removals.n);
    for (size_t i = 0; i < j->removals.n; i++)
        sc_put_str(&b, j->removals.v[i]);
    sc_put_varint(&b, j->moves.n);
    for (size_t i = 0; i < j->moves.n; i++) {
        sc_put_str(&b, j->moves.v[i].from);
        sc_put_str(&b, j->moves.v[i].to);
    }
    sc_put_varint(&b, j->directories.n);
    for (size_t i = 0; i < j->directories.n; i++)
        sc_put_str(&b, j->directories.v[i]);
    struct sc_error *e = sc_record_write(s, path, j->has_uploads ? MARK_UPLOADS : MARK, &b, SC_DURABLE);
    sc_buf_free(&b);
    return e;
}

/* In version 1 the list of moves holds the removals too. */
static struct sc_error *read_steps(struct sc_arena *a, struct sc_reader *r, bool v1, struct sc_journal *j) {
    for (size_t n = v1 ? 0 : sc_get_count(r, 1); n; n--)
        SC_TRY_ALLOC(sc_vec_push(a, &j->removals, sc_get_str(r)));
    for (size_t n = sc_get_count(r, 2); n; n--) {
        struct sc_journal_move move = {.from = sc_get_str(r)};
        move.to = sc_get_str(r);
        if (v1 && !move.to.n)
            SC_TRY_ALLOC(sc_vec_push(a, &j->removals, move.from));
        else
            SC_TRY_ALLOC(sc_vec_push(a, &j->moves, move));
    }
    for (size_t n = sc_get_count(r, 1); n; n--)
        SC_TRY_ALLOC(sc_vec_push(a, &j->directories, sc_get_str(r)));
    return NULL;
}

/* The shortest directory of a version 1 journal is the table's. */
static bool make_relative(struct sc_journal *j) {
    struct sc_str table = j->directories.n ? j->directories.v[0] : SC_STR("");
    bool ok = true;
    for (size_t i = 0; i < j->directories.n; i++)
        if (j->directories.v[i].n < table.n)
            table = j->directories.v[i];
    for (size_t i = 0; i < j->removals.n; i++)
        ok = ok && sc_path_is_within(j->removals.v[i], table, &j->removals.v[i]);
    for (size_t i = 0; i < j->moves.n; i++) {
        struct sc_journal_move *m = &j->moves.v[i];
        ok = ok && sc_path_is_within(m->from, table, &m->from) && sc_path_is_within(m->to, table, &m->to);
    }
    for (size_t i = 0; i < j->directories.n; i++)
        ok = ok && sc_path_is_within(j->directories.v[i], table, &j->directories.v[i]);
    return ok;
}

struct sc_error *sc_journal_read(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                 struct sc_journal *ret) {
    struct sc_str file;
    struct sc_reader r;
    struct sc_str staging = sc_path_base(sc_path_parent(path));
    *ret = (struct sc_journal){.id = sc_str_sub(staging, strlen(SC_STAGING_PREFIX), staging.n)};
    SC_TRY(sc_record_load(a, s, path, &file));
    bool v1 = sc_str_starts(file, SC_STR(MARK_V1));
    if (v1)
        r = sc_reader(file.p + 4, file.n - 4);
    ret->has_uploads = sc_str_starts(file, SC_STR(MARK_UPLOADS));
    bool ok = v1 || sc_record_open(file, ret->has_uploads ? MARK_UPLOADS : MARK, &r);
    if (ok)
        SC_TRY(read_steps(a, &r, v1, ret));
    ok = ok && !r.failed && (!v1 || make_relative(ret));
    for (size_t i = 0; i < ret->removals.n; i++)
        ok = ok && ret->removals.v[i].n; /* never the table itself */
    if (ok)
        return NULL;
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"offset", "0"},
                  {"reason", "it is not a valid commit journal"});
}

static bool leaves(struct sc_str path) {
    return sc_path_is_absolute(path) || sc_str_eqc(path, "..") || sc_str_starts(path, SC_STR("../")) ||
           sc_str_ends(path, SC_STR("/..")) || (path.n && memmem(path.p, path.n, "/../", 4));
}

bool sc_journal_leaves_table(const struct sc_journal *j) {
    bool found = false;
    for (size_t i = 0; i < j->removals.n; i++)
        found |= leaves(j->removals.v[i]);
    for (size_t i = 0; i < j->moves.n; i++)
        found |= (!j->has_uploads && leaves(j->moves.v[i].from)) || leaves(j->moves.v[i].to);
    for (size_t i = 0; i < j->directories.n; i++)
        found |= leaves(j->directories.v[i]);
    return found;
}

/* ---- applying ---- */

struct applier {
    struct sc_arena *a;
    const struct sc_storage *s;
    struct sc_str table;
    const struct sc_journal *journal;
    bool is_replay;
    sc_storage_item_fn *step; /* of in_parallel, which does the items from `offset` on */
    size_t offset;
    atomic_bool has_moved;
    struct sc_map changed; /* directories whose entries have changed since the last sync */
};

static struct sc_error *resolve(struct sc_arena *a, const struct applier *x, struct sc_str path, struct sc_str *ret) {
    *ret = sc_path_join(a, x->table, path);
    return ret->p ? NULL : sc_error_no_memory();
}

static struct sc_error *note_parent(struct applier *x, struct sc_str path) {
    SC_TRY(resolve(x->a, x, path, &path));
    return sc_map_put(x->a, &x->changed, sc_path_parent(path), x) ? NULL : sc_error_no_memory();
}

static struct sc_error *sync_changed(struct applier *x, bool durable) {
    for (uint32_t i = 0; durable && i < x->changed.n; i++)
        SC_TRY(sc_ignore_not_found(x->s->sync(x->s->self, x->changed.entries[i].key)));
    x->changed = (struct sc_map){0};
    return NULL;
}

static struct sc_error *do_step(struct sc_arena *a, void *arg, size_t i) {
    struct applier *x = arg;
    return x->step(a, x, x->offset + i);
}

static struct sc_error *in_parallel(struct applier *x, sc_storage_item_fn *step, size_t from, size_t to) {
    x->step = step;
    x->offset = from;
    return from < to ? sc_storage_for_each(x->a, x->s, x->table, to - from, do_step, x) : NULL;
}

static struct sc_error *look_for_staged(struct sc_arena *a, void *arg, size_t i) {
    struct applier *x = arg;
    struct sc_str from;
    bool is_staged = true;
    if (atomic_load(&x->has_moved))
        return NULL;
    SC_TRY(resolve(a, x, x->journal->moves.v[i].from, &from));
    SC_TRY(sc_path_exists(x->s, from, &is_staged));
    if (!is_staged)
        atomic_store(&x->has_moved, true);
    return NULL;
}

static struct sc_error *remove_one(struct sc_arena *a, void *arg, size_t i) {
    const struct applier *x = arg;
    struct sc_str path;
    SC_TRY(resolve(a, x, x->journal->removals.v[i], &path));
    return x->s->remove(x->s->self, path);
}

static struct sc_error *make_directory(struct sc_arena *a, void *arg, size_t i) {
    const struct applier *x = arg;
    struct sc_str path;
    SC_TRY(resolve(a, x, x->journal->directories.v[i], &path));
    return x->journal->directories.v[i].n ? x->s->make_dir(x->s->self, path) : NULL;
}

static struct sc_error *move_one(struct sc_arena *a, void *arg, size_t i) {
    const struct applier *x = arg;
    struct sc_str from, to;
    SC_TRY(resolve(a, x, x->journal->moves.v[i].from, &from));
    SC_TRY(resolve(a, x, x->journal->moves.v[i].to, &to));
    struct sc_error *e = x->s->move(x->s->self, from, to);
    return x->is_replay ? sc_ignore_not_found(e) : e;
}

/* By the first item others tell whether a phase has begun, and by the last whether it has ended. */
static struct sc_error *run_phase(struct applier *x, sc_storage_item_fn *step, size_t n) {
    SC_TRY(n ? step(x->a, x, 0) : NULL);
    if (n < 2)
        return NULL;
    SC_TRY(in_parallel(x, step, 1, n - 1));
    return step(x->a, x, n - 1);
}

struct sc_error *sc_journal_is_applied(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                       const struct sc_journal *j, bool *ret) {
    struct applier x = {a, s, table};
    struct sc_str path;
    bool is_left = false;
    *ret = false;
    if (j->has_uploads) {
        SC_TRY_ALLOC((path = sc_stamp_path(a, table, j)).p);
        return sc_path_exists(s, path, ret);
    }
    if (sc_journal_leaves_table(j)) /* a directory's files must not send its readers elsewhere */
        return NULL;
    if (j->moves.n) { /* the last one is done after all else */
        SC_TRY(resolve(a, &x, j->moves.v[j->moves.n - 1].to, &path));
        return sc_path_exists(s, path, ret);
    }
    for (size_t i = 0; i < j->removals.n && !is_left; i++) {
        SC_TRY(resolve(a, &x, j->removals.v[i], &path));
        if (!sc_is_mark(path))
            SC_TRY(sc_path_exists(s, path, &is_left));
    }
    *ret = !is_left;
    return NULL;
}

struct sc_error *sc_journal_apply(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                  const struct sc_journal *j, bool durable, bool replay) {
    struct applier x = {a, s, table, j, replay};
    if (j->has_uploads)
        return sc_uploads_apply(a, s, table, j);
    /* Moves start when every removal is durable. After that, removing a directory again would take the new files. */
    SC_TRY(in_parallel(&x, look_for_staged, 0, replay ? j->moves.n : 0));
    const size_t n_removals = atomic_load(&x.has_moved) ? 0 : j->removals.n;
    SC_TRY(run_phase(&x, remove_one, n_removals));
    for (size_t i = 0; i < n_removals; i++)
        SC_TRY(note_parent(&x, j->removals.v[i]));
    SC_TRY(sync_changed(&x, durable));
    SC_TRY(in_parallel(&x, make_directory, 0, j->directories.n));
    for (size_t i = 0; i < j->directories.n; i++)
        SC_TRY(j->directories.v[i].n ? note_parent(&x, j->directories.v[i]) : NULL);
    SC_TRY(run_phase(&x, move_one, j->moves.n));
    for (size_t i = 0; i < j->moves.n; i++)
        SC_TRY(note_parent(&x, j->moves.v[i].to));
    SC_TRY(sc_marks_write(a, s, table, j));
    return sync_changed(&x, durable);
}
