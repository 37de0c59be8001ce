#include "commit.h"

#include <sys/random.h>
#include <time.h>

#include "base/buf.h"

#define PREFIX "_temporary-"
#define JOURNAL "commit"
#define MAGIC "SCC1"

static struct sc_str join(struct sc_arena *a, struct sc_str folder, struct sc_str name) {
    return sc_str_c(sc_arena_printf(a, SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(folder), folder.n && folder.p[folder.n - 1] == '/' ? "" : "/", SC_STR_ARG(name)));
}

/* A UUID that sorts by time (RFC 9562, version 7, with parts of a millisecond): files are read by name, so rows come in the order in
 * which they were inserted. */
static struct sc_error *new_id(char ret[37]) {
    unsigned char b[16];
    struct timespec now;
    if (getrandom(b, sizeof b, 0) != sizeof b) return SC_ERR(IO, {"action", "read"}, {"path", "the system's random number generator"}, {"reason", "it returned no data"});
    clock_gettime(CLOCK_REALTIME, &now);
    uint64_t ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000, part = (uint64_t)now.tv_nsec % 1000000 * 4096 / 1000000;
    for (int i = 0; i < 6; i++) b[i] = (unsigned char)(ms >> (40 - 8 * i));
    b[6] = (unsigned char)(0x70 | part >> 8);
    b[7] = (unsigned char)part;
    b[8] = (unsigned char)((b[8] & 0x3f) | 0x80);
    for (int i = 0, n = 0; i < 16; i++) n += snprintf(ret + n, 4, "%s%02x", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", b[i]);
    return NULL;
}

struct sc_error *sc_commit_begin(struct sc_arena *a, const struct sc_storage *storage, struct sc_str path, enum sc_durable durable, struct sc_commit *ret) {
    *ret = (struct sc_commit){.a = a, .storage = storage, .path = path, .durable = durable};
    SC_TRY(new_id(ret->id));
    const char *name = sc_arena_printf(a, PREFIX "%s", ret->id);
    SC_TRY_ALLOC(name);
    ret->folder = join(a, path, sc_str_c(name));
    SC_TRY_ALLOC(ret->folder.p);
    return storage->make_dir(storage->self, ret->folder);
}

void sc_commit_abort(struct sc_commit *c) {
    if (c->folder.p) sc_error_free(c->storage->remove(c->storage->self, c->folder)); /* hidden from readers if it stays */
}

/* ---- what is to be done ---- */

struct change {
    struct sc_str from, to; /* .to.p NULL: remove */
};

struct changes {
    SC_VEC(struct change) v;
    SC_VEC(struct sc_str) folders; /* whose names change */
};

static struct sc_error *add_folder(struct sc_arena *a, struct changes *x, struct sc_str folder) {
    for (size_t i = x->folders.n; i-- > 0;)
        if (sc_str_eq(x->folders.v[i], folder)) return NULL;
    SC_TRY_ALLOC(sc_vec_push(a, &x->folders, folder));
    return NULL;
}

static int by_order(const void *p, const void *q) {
    const struct sc_commit_file *x = p, *y = q;
    if (x->order != y->order) return x->order < y->order ? -1 : 1;
    return sc_str_cmp(x->partition, y->partition);
}

/* The folder and those above it up to the table's own. */
static struct sc_error *add_folders(struct sc_commit *c, struct changes *x, struct sc_str partition) {
    for (size_t n = partition.n; n; n--) {
        if (n != partition.n && partition.p[n] != '/') continue;
        struct sc_str folder = join(c->a, c->path, sc_str_sub(partition, 0, n));
        SC_TRY_ALLOC(folder.p);
        size_t had = x->folders.n;
        SC_TRY(add_folder(c->a, x, folder));
        if (x->folders.n == had) return NULL; /* then those above are there too */
    }
    return add_folder(c->a, x, c->path);
}

static struct sc_error *plan(struct sc_commit *c, const char *suffix, struct changes *x) {
    if (c->files.n) qsort(c->files.v, c->files.n, sizeof *c->files.v, by_order);
    for (size_t i = 0; i < c->removals.n; i++) SC_TRY_ALLOC(sc_vec_push(c->a, &x->v, ((struct change){c->removals.v[i], {0}})));
    if (c->removals.n) SC_TRY(add_folder(c->a, x, c->path));
    for (size_t i = 0; i < c->files.n; i++) {
        const struct sc_commit_file *f = &c->files.v[i];
        struct sc_str folder = f->partition.n ? join(c->a, c->path, f->partition) : c->path;
        const char *name = sc_arena_printf(c->a, "part-%05zu-%s" SC_STR_FMT "%sc000%s", i, c->id, SC_STR_ARG(f->bucket), f->partition.n || f->bucket.n ? "." : "-", suffix);
        SC_TRY_ALLOC(name);
        SC_TRY_ALLOC(folder.p);
        struct change move = {join(c->a, c->folder, f->name), join(c->a, folder, sc_str_c(name))};
        if (!move.from.p || !move.to.p || !sc_vec_push(c->a, &x->v, move)) return sc_error_no_memory();
        SC_TRY(add_folders(c, x, f->partition));
    }
    return NULL;
}

/* ---- the journal ---- */

static struct sc_error *journal_write(struct sc_commit *c, const struct changes *x) {
    const struct sc_storage *s = c->storage;
    struct sc_str name = join(c->a, c->folder, SC_STR(JOURNAL));
    struct sc_buf b = {0};
    struct sc_sink *k;
    SC_TRY_ALLOC(name.p);
    sc_put_bytes(&b, MAGIC, 4);
    sc_put_varint(&b, x->v.n);
    for (size_t i = 0; i < x->v.n; i++) {
        sc_put_str(&b, x->v.v[i].from);
        sc_put_str(&b, x->v.v[i].to);
    }
    sc_put_varint(&b, x->folders.n);
    for (size_t i = 0; i < x->folders.n; i++) sc_put_str(&b, x->folders.v[i]);
    struct sc_error *e = b.failed ? sc_error_no_memory() : s->create(s->self, name, &k);
    if (!e && (e = s->write(s->self, k, b.p, b.n))) s->abort(s->self, k);
    else if (!e) e = s->commit(s->self, k, SC_DURABLE);
    sc_buf_free(&b);
    return e ? e : s->sync(s->self, c->path); /* the job's folder itself */
}

static struct sc_error *journal_read(struct sc_arena *a, const struct sc_storage *s, struct sc_str path, struct changes *x) {
    struct sc_file *f;
    SC_TRY(s->open(s->self, path, NULL, &f));
    uint64_t size = s->size(s->self, f);
    void *p = size <= SIZE_MAX ? sc_arena_alloc(a, (size_t)size) : NULL;
    struct sc_error *e = p ? s->read(s->self, f, 0, p, (size_t)size, NULL) : sc_error_no_memory();
    s->close(s->self, f);
    SC_TRY(e);
    struct sc_reader r = sc_reader(p, (size_t)size);
    const unsigned char *magic = sc_get_bytes(&r, 4);
    bool ok = !r.failed && memcmp(magic, MAGIC, 4) == 0;
    for (size_t i = 0, n = ok ? sc_get_count(&r, 2) : 0; i < n && !r.failed; i++) {
        struct change c = {.from = sc_get_str(&r)};
        c.to = sc_get_str(&r);
        if (!c.to.n) c.to.p = NULL;
        SC_TRY_ALLOC(sc_vec_push(a, &x->v, c));
    }
    for (size_t i = 0, n = ok ? sc_get_count(&r, 1) : 0; i < n && !r.failed; i++) SC_TRY_ALLOC(sc_vec_push(a, &x->folders, sc_get_str(&r)));
    if (ok && !r.failed) return NULL;
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"offset", "0"}, {"reason", "it is not a valid commit manifest"});
}

/* ---- doing it ---- */

static struct sc_error *ignore_absent(struct sc_error *e) {
    if (!e || e->cls != SC_E_PATH_NOT_FOUND) return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *mark_success(struct sc_arena *a, const struct sc_storage *s, struct sc_str path) {
    struct sc_sink *k;
    struct sc_str name = join(a, path, SC_STR("_SUCCESS"));
    SC_TRY_ALLOC(name.p);
    SC_TRY(s->create(s->self, name, &k));
    return s->commit(s->self, k, SC_VOLATILE);
}

/* A file that is not there was moved already: before a crash (`again`), or just now by someone who found the journal. */
static struct sc_error *move(struct sc_arena *a, const struct sc_storage *s, const struct change *c, bool again) {
    struct sc_file_info *v;
    size_t n;
    struct sc_error *e = s->move(s->self, c->from, c->to);
    if (!e || e->cls != SC_E_PATH_NOT_FOUND) return e;
    struct sc_error *absent = again ? NULL : s->list(s->self, a, c->to, &v, &n);
    if (absent) {
        sc_error_free(absent);
        return e;
    }
    sc_error_free(e);
    return NULL;
}

static struct sc_error *apply(struct sc_arena *a, const struct sc_storage *s, struct sc_str path, const struct changes *x, enum sc_durable durable, bool again) {
    for (size_t i = 0; i < x->v.n; i++)
        if (!x->v.v[i].to.p) SC_TRY(s->remove(s->self, x->v.v[i].from));
    for (size_t i = x->folders.n; i-- > 0;)
        if (x->folders.v[i].n > path.n) SC_TRY(s->make_dir(s->self, x->folders.v[i]));
    for (size_t i = 0; i < x->v.n; i++)
        if (x->v.v[i].to.p) SC_TRY(move(a, s, &x->v.v[i], again));
    SC_TRY(mark_success(a, s, path));
    for (size_t i = 0; i < x->folders.n && durable != SC_VOLATILE; i++) SC_TRY(s->sync(s->self, x->folders.v[i]));
    return NULL;
}

struct sc_error *sc_commit_finish(struct sc_commit *c, const char *suffix) {
    struct changes x = {0};
    SC_TRY(plan(c, suffix, &x));
    bool journal = c->durable != SC_VOLATILE && (x.v.n > 1 || c->hold);
    if (journal) SC_TRY(journal_write(c, &x));
    if (c->hold) SC_TRY(c->hold(c->hold_arg));
    struct sc_error *e = apply(c->a, c->storage, c->path, &x, c->durable, false);
    if (e && journal) { /* it holds: what stopped us may have passed for the next who comes */
        c->folder.p = NULL;
        return e;
    }
    for (size_t i = 0; i < x.v.n && e; i++) /* nothing rather than a part */
        if (x.v.v[i].to.p) sc_error_free(c->storage->remove(c->storage->self, x.v.v[i].to));
    SC_TRY(e);
    return c->storage->remove(c->storage->self, c->folder);
}

struct sc_error *sc_commit_recover(const struct sc_storage *s, struct sc_str path) {
    struct sc_arena a = {0};
    struct sc_file_info *v, *inner;
    size_t n = 0, m;
    struct sc_error *e = ignore_absent(s->list(s->self, &a, path, &v, &n));
    for (size_t i = 0; i < n && !e; i++) {
        struct sc_str name = sc_str_sub(v[i].path, SC_MIN(path.n + (path.n && path.p[path.n - 1] != '/'), v[i].path.n), v[i].path.n);
        if (!v[i].is_dir || !sc_str_starts(name, SC_STR(PREFIX))) continue;
        struct changes x = {0};
        struct sc_str journal = join(&a, v[i].path, SC_STR(JOURNAL));
        if (!journal.p) e = sc_error_no_memory();
        if (!e) e = s->list(s->self, &a, journal, &inner, &m);
        if (e && e->cls == SC_E_PATH_NOT_FOUND) { /* another job is at work there, or was */
            sc_error_free(e);
            e = NULL;
            continue;
        }
        if (!e) e = journal_read(&a, s, journal, &x);
        if (!e) e = apply(&a, s, path, &x, SC_DURABLE, true);
        if (!e) e = s->remove(s->self, v[i].path);
    }
    sc_arena_free(&a);
    return e;
}
