#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "private.h"

#define LOCK_PAUSE_US 5000
#define LOCK_ATTEMPTS 60000
#define IDENTITY_FILE "TRIAL"
#define IDENTITY "This directory holds a trial of sparkc. Deleting it discards the trial.\n"

static struct sc_trial_view *view_of(const struct sc_storage *s) {
    return s && s->remote == sc_trial_operations()->remote ? s->self : NULL;
}

static struct sc_error *unusable(const char *directory, const char *reason) {
    return SC_ERR(STORAGE_SETTING, {"action", "keep a trial in"}, {"path", directory}, {"reason", reason});
}

const char *sc_trial_directory(const struct sc_storage *s) {
    return view_of(s) ? view_of(s)->trial->directory : NULL;
}

const struct sc_storage *sc_trial_real(const struct sc_storage *s) {
    return view_of(s) ? view_of(s)->real : s;
}

struct sc_error *sc_trial_refuse(const struct sc_storage *s, const char *action) {
    return view_of(s) ? SC_ERR(TRIAL_REFUSED, {"action", action}) : NULL;
}

/* ---- the trials of a process ---- */

static void free_trial(struct sc_trial *t) {
    sc_buf_free(&t->pending);
    sc_arena_free(&t->mem);
    free(t);
}

static struct sc_error *find_trial(struct sc_trials *all, struct sc_str directory, struct sc_trial **ret) {
    for (*ret = all->first; *ret; *ret = (*ret)->next)
        if (sc_str_eqc(directory, (*ret)->directory))
            return NULL;
    if (sc_trial_is_foreign(directory) || sc_str_ends(directory, SC_STR("/")) ||
        (*directory.p != '/' && !sc_uri_root(directory).n) || sc_str_starts(directory, SC_STR("file:")))
        return unusable(SC_F(SC_STR_FMT, SC_STR_ARG(sc_uri_without_query(directory))),
                        "specify a local directory, or one on HDFS or in an object store");
    struct sc_trial *t = malloc(sizeof *t + directory.n + 1);
    SC_TRY_ALLOC(t);
    *t = (struct sc_trial){all->first, PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};
    memcpy(t->directory, directory.p, directory.n);
    t->directory[directory.n] = 0;
    struct sc_error *e = sc_trial_key(&t->mem, NULL, directory, true, &t->key);
    if (e)
        free_trial(t);
    else
        *ret = all->first = t;
    return e;
}

struct sc_error *sc_trial_wrap(struct sc_arena *a, struct sc_trials *all, struct sc_str directory,
                               const struct sc_storage *real, const struct sc_storage *own,
                               const struct sc_cancel *cancel, const struct sc_storage **ret) {
    struct sc_trial_view *v = SC_NEW(a, struct sc_trial_view);
    SC_TRY_ALLOC(v);
    *v = (struct sc_trial_view){*sc_trial_operations(), .real = real, .own = own, .cancel = cancel};
    v->storage.self = v;
    pthread_mutex_lock(&all->lock);
    struct sc_error *e = find_trial(all, directory, &v->trial);
    pthread_mutex_unlock(&all->lock);
    SC_TRY(e);
    *ret = &v->storage;
    return NULL;
}

void sc_trials_destroy(struct sc_trials *all) {
    for (struct sc_trial *t = all->first, *next; t; t = next) {
        next = t->next;
        free_trial(t);
    }
}

/* ---- opening ---- */

static struct sc_error *create_file(const struct sc_storage *s, struct sc_str path, struct sc_str content) {
    struct sc_sink *sink;
    SC_TRY_ALLOC(path.p);
    SC_TRY(SC_CALL(s, create, path, &sink));
    struct sc_error *e = SC_CALL(s, write, sink, content.p, content.n);
    if (e)
        SC_CALL(s, abort, sink);
    return e ? e : SC_CALL(s, commit, sink, SC_DURABLE);
}

/* Another process may be creating the same trial, so each step may be repeated. */
/* The real rows may be meant for a directory that others cannot read. One that exists keeps its mode. */
static struct sc_error *make_closed_dir(struct sc_arena *a, const struct sc_trial_view *v, struct sc_str directory) {
    const struct sc_setting umask = {SC_STR("fs.permissions.umask-mode"), SC_STR("077")};
    const struct sc_storage *s = v->own;
    const enum sc_storage_kind kind = sc_storage_kind(s, directory);
    const struct sc_str parent = sc_trial_parent(directory);
    if (kind != SC_STORAGE_OBJECTS && parent.n > sc_uri_root(directory).n + 1)
        SC_TRY(SC_CALL(s, make_dir, parent));
    if (kind == SC_STORAGE_LOCAL && mkdir(directory.p, S_IRWXU) != 0 && errno != EEXIST)
        return unusable(directory.p, strerror(errno));
    /* Azure closes it to others by itself, and refuses a stricter mask. */
    if (kind == SC_STORAGE_FILE_SYSTEM && !sc_str_starts(directory, SC_STR("abfs")))
        SC_TRY(SC_CALL_REMOTE(s, bind, a, &umask, 1, v->cancel, &s));
    return SC_CALL(s, make_dir, directory);
}

static struct sc_error *open_trial(struct sc_arena *a, struct sc_trial_view *v, bool must_exist) {
    const struct sc_storage *s = v->own;
    const struct sc_str directory = sc_str_c(v->trial->directory);
    const struct sc_str identity = sc_trial_join(a, directory, SC_STR(IDENTITY_FILE));
    const struct sc_str journal = sc_trial_join(a, directory, SC_STR("journal"));
    const struct sc_str locks = sc_trial_join(a, directory, SC_STR("locks"));
    struct sc_listing entries;
    bool is_trial = false, is_foreign = false, is_created;
    if (!identity.p || !journal.p || !locks.p)
        return sc_error_no_memory();
    SC_TRY(sc_trial_find_in(a, s, directory, &(struct sc_find){SC_STR("")}, &entries));
    for (size_t i = 0; i < entries.n; i++) {
        is_trial |= sc_str_eq(entries.v[i].path, identity);
        is_foreign |= *sc_trial_below(entries.v[i].path, directory).p != '.';
    }
    if (must_exist)
        return is_trial ? sc_trial_refresh(v)
                        : SC_ERR(STORAGE_SETTING, {"action", "read the trial"}, {"path", directory.p},
                                 {"reason", "no job has run with this directory as --trial"});
    if (is_foreign && !is_trial)
        return unusable(directory.p, "it has other files; specify a new or empty directory");
    SC_TRY(make_closed_dir(a, v, directory));
    if (!is_trial)
        SC_TRY(create_file(s, identity, SC_STR(IDENTITY)));
    SC_TRY(SC_CALL(s, make_dir, locks));
    SC_TRY(sc_storage_is_remote(s, directory) ? SC_CALL(s, make_dir, journal)
                                              : SC_CALL(s, put_if_absent, journal, SC_STR(""), &is_created));
    return sc_trial_refresh(v);
}

struct sc_error *sc_trial_open(const struct sc_storage *s, bool must_exist) {
    struct sc_arena a = {0};
    struct sc_error *e = open_trial(&a, view_of(s), must_exist);
    sc_arena_free(&a);
    return e;
}

/* ---- the rest of the interface ---- */

struct sc_error *sc_trial_freeze(const struct sc_storage *s, struct sc_str path) {
    struct sc_arena a = {0};
    struct sc_trial_place p;
    SC_TRY(sc_trial_refresh(view_of(s)));
    struct sc_error *e = sc_trial_locate(&a, view_of(s), path, true, &p);
    e = e ? e : sc_trial_freeze_at(&a, view_of(s), &p);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_trial_redirect(struct sc_arena *a, const struct sc_storage *s, struct sc_str *path) {
    struct sc_trial_place p;
    SC_TRY(sc_trial_refresh(view_of(s)));
    SC_TRY(sc_trial_locate(a, view_of(s), *path, false, &p));
    *path = p.upper;
    return SC_CALL(view_of(s)->own, make_dir, sc_trial_parent(p.upper));
}

struct sc_error *sc_trial_add_note(const struct sc_storage *s, struct sc_str note) {
    struct sc_buf records = {0};
    sc_trial_put_record(&records, SC_TRIAL_NOTE, note);
    return sc_trial_append(view_of(s), &records);
}

struct sc_error *sc_trial_notes(struct sc_arena *a, const struct sc_storage *s, struct sc_str **ret, size_t *ret_n) {
    struct sc_trial *t = view_of(s)->trial;
    SC_TRY(sc_trial_refresh(view_of(s)));
    pthread_mutex_lock(&t->lock);
    *ret_n = t->notes.n;
    *ret = SC_NEW_N(a, struct sc_str, t->notes.n);
    for (size_t i = 0; *ret && i < t->notes.n; i++)
        (*ret)[i] = t->notes.v[i];
    pthread_mutex_unlock(&t->lock);
    return *ret ? NULL : sc_error_no_memory();
}

/* ---- values ---- */

struct sc_error *sc_trial_get(const struct sc_storage *s, struct sc_str key, struct sc_str *ret) {
    struct sc_trial *t = view_of(s)->trial;
    *ret = (struct sc_str){0};
    SC_TRY_ALLOC(key.p);
    SC_TRY(sc_trial_refresh(view_of(s)));
    pthread_mutex_lock(&t->lock);
    const struct sc_str *value = sc_map_get(&t->values, key);
    pthread_mutex_unlock(&t->lock);
    if (value)
        *ret = *value;
    return NULL;
}

struct sc_error *sc_trial_put(const struct sc_storage *s, const struct sc_setting *values, size_t n) {
    struct sc_buf records = {0};
    for (size_t i = 0; i < n; i++) {
        records.failed |= !values[i].key.p;
        sc_trial_put_record(&records, SC_TRIAL_VALUE, values[i].key);
        sc_put_str(&records, values[i].value);
    }
    return sc_trial_append(view_of(s), &records);
}

struct sc_error *sc_trial_scan(struct sc_arena *a, const struct sc_storage *s, struct sc_str prefix,
                               struct sc_map *ret) {
    struct sc_trial *t = view_of(s)->trial;
    bool has_memory = true;
    *ret = (struct sc_map){0};
    SC_TRY_ALLOC(prefix.p);
    SC_TRY(sc_trial_refresh(view_of(s)));
    pthread_mutex_lock(&t->lock);
    for (uint32_t i = 0; i < t->values.n && has_memory; i++) {
        const struct sc_map_entry *e = &t->values.entries[i];
        if (sc_str_starts(e->key, prefix))
            has_memory = sc_map_put(a, ret, sc_str_sub(e->key, prefix.n, e->key.n), e->value);
    }
    pthread_mutex_unlock(&t->lock);
    return has_memory ? NULL : sc_error_no_memory();
}

struct sc_error *sc_trial_lock_values(const struct sc_storage *s, struct sc_lock **ret) {
    for (int attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
        SC_TRY(sc_cancel_check(view_of(s)->cancel));
        SC_TRY(SC_CALL(s, try_lock, sc_str_c(sc_trial_directory(s)), SC_LOCK_EXCLUSIVE, ret));
        if (*ret)
            return NULL;
        usleep(LOCK_PAUSE_US);
    }
    return SC_ERR(STORAGE_FAILED, {"action", "change a catalog in the trial"}, {"path", sc_trial_directory(s)},
                  {"reason", "another process keeps it locked"});
}
