/* New files go to the upper layer. An original that is removed gets a record that hides it, and one that is moved gets
 * a link at its new name, so nothing of theirs is copied. The record comes first: a crash must not uncover an original.
 */
#include "private.h"

#define COPY_BYTES ((size_t)8 << 20)
#define PARENT_ATTEMPTS 8 /* others may remove a directory while it is empty */

static bool is_on_objects(const struct sc_trial_view *v) {
    return sc_storage_kind(v->own, sc_str_c(v->trial->directory)) == SC_STORAGE_OBJECTS;
}

static struct sc_error *cannot(const char *action, struct sc_str path, const char *reason) {
    return SC_ERR(IO, {"action", action}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"reason", reason});
}

/* After *e, which it frees if the step is to be repeated. */
static bool has_made_parent(struct sc_trial_view *v, struct sc_str upper, int attempt, struct sc_error **e) {
    if (!*e || (*e)->cls != SC_E_PATH_NOT_FOUND || attempt == PARENT_ATTEMPTS)
        return false;
    sc_error_free(*e);
    *e = SC_CALL(v->own, make_dir, sc_trial_parent(upper));
    return !*e;
}

/* ---- creating ---- */

struct sc_error *sc_trial_create_at(struct sc_trial_view *v, struct sc_str upper, struct sc_sink **ret) {
    for (int attempt = 1;; attempt++) {
        struct sc_error *e = SC_CALL(v->own, create, upper, ret);
        if (!has_made_parent(v, upper, attempt, &e))
            return e;
    }
}

struct sc_error *sc_trial_put_if_absent(struct sc_trial_view *v, const struct sc_trial_place *p, struct sc_str content,
                                        bool *ret_created) {
    struct sc_file_info original;
    *ret_created = false;
    SC_TRY(sc_trial_stat_lower(v, p, false, &original));
    for (int attempt = 1; !original.path.p; attempt++) {
        struct sc_error *e = SC_CALL(v->own, put_if_absent, p->upper, content, ret_created);
        if (!has_made_parent(v, p->upper, attempt, &e))
            return e;
    }
    return NULL;
}

struct sc_error *sc_trial_mark_directory(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p) {
    struct sc_file_info found;
    struct sc_sink *sink;
    SC_TRY(sc_trial_stat(v, p, false, &found));
    if (found.path.p)
        return found.is_dir ? NULL : cannot("create the directory", p->path, "File exists");
    if (p->kind != SC_STORAGE_OBJECTS && !is_on_objects(v))
        return SC_CALL(v->own, make_dir, p->upper);
    const struct sc_str marker = sc_trial_join(a, p->upper, SC_STR(SC_TRIAL_MARKER));
    SC_TRY_ALLOC(marker.p);
    SC_TRY(sc_trial_create_at(v, marker, &sink));
    return SC_CALL(v->own, commit, sink, SC_VOLATILE);
}

struct sc_error *sc_trial_make_dir(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p) {
    struct sc_file_info found;
    if (p->kind != SC_STORAGE_OBJECTS)
        return sc_trial_mark_directory(a, v, p);
    SC_TRY(sc_trial_stat(v, p, false, &found));
    return found.size ? cannot("create the directory", p->path, "it is a file; delete it, or write to another path")
                      : NULL;
}

/* ---- removing ---- */

/* Where the upper layer has directories and the original none, an empty one would count as a prefix with objects. */
static void prune(struct sc_trial_view *v, const struct sc_trial_place *p) {
    const size_t top = p->upper.n - p->key.n;
    struct sc_file_info left = {0};
    if (p->kind != SC_STORAGE_OBJECTS || is_on_objects(v))
        return;
    for (struct sc_str above = sc_trial_parent(p->upper); above.n > top && !left.path.p;
         above = sc_trial_parent(above)) {
        sc_error_free(SC_CALL(v->own, remove_empty, above));
        sc_error_free(sc_trial_stat_in(v->own, above, false, &left));
    }
}

static struct sc_error *hide(struct sc_trial_view *v, const struct sc_trial_place *p) {
    struct sc_file_info original;
    struct sc_buf records = {0};
    SC_TRY(sc_trial_stat_lower(v, p, true, &original));
    if (original.path.p)
        sc_trial_put_record(&records, SC_TRIAL_REMOVE, p->key);
    return sc_trial_append(v, &records);
}

struct sc_error *sc_trial_remove(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p) {
    (void)a;
    if (p->is_own && sc_str_eq(p->key, v->trial->key))
        return SC_ERR(TRIAL_REFUSED, {"action", "remove its own directory"});
    SC_TRY(hide(v, p));
    SC_TRY(SC_CALL(v->own, remove, p->upper));
    prune(v, p);
    return NULL;
}

static struct sc_error *remove_upper_file(struct sc_trial_view *v, struct sc_str upper) {
    return is_on_objects(v) ? SC_CALL_REMOTE(v->own, remove_files, &upper, 1) : SC_CALL(v->own, remove, upper);
}

struct sc_error *sc_trial_remove_empty(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p) {
    const struct sc_str marker = sc_trial_join(a, p->upper, SC_STR(SC_TRIAL_MARKER));
    struct sc_file_info found;
    struct sc_listing entries;
    bool exists;
    SC_TRY_ALLOC(marker.p);
    SC_TRY(sc_trial_stat(v, p, true, &found));
    if (!found.is_dir)
        return NULL;
    SC_TRY(sc_trial_find_at(a, v, p, &(struct sc_find){SC_STR(""), .limit = 1}, &entries, &exists));
    if (entries.n)
        return NULL;
    SC_TRY(hide(v, p));
    SC_TRY(remove_upper_file(v, marker));
    SC_TRY(is_on_objects(v) ? NULL : SC_CALL(v->own, remove_empty, p->upper)); /* it may have got a file since */
    prune(v, p);
    return NULL;
}

static struct sc_error *plan_removal(struct sc_arena *a, struct sc_trial_view *v, struct sc_str path,
                                     struct sc_buf *records, struct sc_trial_place *ret) {
    const bool is_marker = sc_str_ends(path, SC_STR("/"));
    SC_TRY(sc_trial_locate(a, v, path, false, ret));
    if (!ret->hides || ret->is_touched)
        sc_trial_put_record(records, is_marker ? SC_TRIAL_UNMARK : SC_TRIAL_REMOVE, ret->key);
    if (!is_marker)
        return NULL;
    SC_TRY_ALLOC((ret->key = sc_trial_join(a, ret->key, SC_STR(SC_TRIAL_MARKER))).p);
    SC_TRY_ALLOC((ret->upper = sc_trial_join(a, ret->upper, SC_STR(SC_TRIAL_MARKER))).p);
    return NULL;
}

struct sc_error *sc_trial_remove_files(struct sc_arena *a, struct sc_trial_view *v, const struct sc_str *paths,
                                       size_t n) {
    struct sc_trial_place *places = SC_NEW_N(a, struct sc_trial_place, n);
    struct sc_str *uppers = SC_NEW_N(a, struct sc_str, n);
    struct sc_buf records = {0};
    struct sc_error *e = places && uppers ? NULL : sc_error_no_memory();
    for (size_t i = 0; i < n && !e; i++) {
        e = plan_removal(a, v, paths[i], &records, &places[i]);
        uppers[i] = places[i].upper;
    }
    if (e)
        sc_buf_free(&records);
    SC_TRY(e ? e : sc_trial_append(v, &records));
    if (is_on_objects(v))
        return SC_CALL_REMOTE(v->own, remove_files, uppers, n);
    for (size_t i = 0; i < n; i++) {
        struct sc_file_info found;
        SC_TRY(sc_trial_stat_in(v->own, uppers[i], false, &found));
        if (!found.path.p || found.is_dir)
            continue;
        SC_TRY(SC_CALL(v->own, remove, uppers[i]));
        prune(v, &places[i]);
    }
    return NULL;
}

/* ---- links ---- */

struct linker {
    struct sc_arena *a;
    struct sc_trial_view *v;
    enum sc_trial_record kind;
    struct sc_buf records;
};

struct link {
    struct sc_trial_place from;
    struct sc_str key; /* of the link */
    unsigned depth;
    /* A symbolic link leads there. The trial's own files then need links too, since the key will not lead to them. */
    bool is_elsewhere;
};

/* `file` is what a listing has at that place. */
static struct sc_error *link_file(struct linker *l, const struct link *to, struct sc_file_info file) {
    const struct sc_trial_place *p = &to->from;
    struct sc_file_info upper = {0};
    if (to->is_elsewhere)
        SC_TRY(sc_trial_stat_in(l->v->own, p->upper, false, &upper));
    if (p->kind == SC_STORAGE_LOCAL) /* the path may be relative */
        file.path = sc_str_sub(p->key, strlen("file"), p->key.n);
    sc_trial_put_link(&l->records, l->kind, to->key, upper.path.p ? &upper : p->link ? p->link : &file);
    return NULL;
}

static struct sc_error *link_directory(struct linker *l, const struct link *top) {
    const struct sc_trial_place *p = &top->from;
    const struct sc_find how = {SC_STR(""), .is_recursive = p->kind == SC_STORAGE_OBJECTS};
    struct sc_listing entries;
    bool exists;
    if (top->depth > SC_TRIAL_DEPTH_MAX)
        return cannot("list", p->path, "its directories are nested too deeply");
    SC_TRY(sc_cancel_check(l->v->cancel));
    SC_TRY(top->is_elsewhere ? sc_trial_find_at(l->a, l->v, p, &how, &entries, &exists)
                             : sc_trial_find_lower(l->a, l->v, p, &how, &entries));
    if (p->kind != SC_STORAGE_OBJECTS)
        sc_trial_put_link(&l->records, l->kind, top->key, &(struct sc_file_info){.is_dir = true});
    for (const struct sc_file_info *f = entries.v; f < entries.v + entries.n; f++) {
        struct sc_str relative = sc_trial_below(f->path, p->path);
        struct link child = {.depth = top->depth + 1};
        relative.n -= sc_str_ends(relative, SC_STR("/"));
        SC_TRY_ALLOC((child.key = sc_trial_join(l->a, top->key, relative)).p);
        SC_TRY(sc_trial_locate(l->a, l->v, f->path, f->is_dir, &child.from));
        child.is_elsewhere = top->is_elsewhere || (p->kind == SC_STORAGE_LOCAL &&
                                                   (!sc_trial_is_within(child.from.key, p->key) ||
                                                    !sc_str_eq(sc_trial_below(child.from.key, p->key), relative)));
        if (!child.from.is_own)
            SC_TRY(f->is_dir && !how.is_recursive ? link_directory(l, &child) : link_file(l, &child, *f));
    }
    return NULL;
}

static struct sc_error *link_and_append(struct linker *l, const struct link *top, const struct sc_file_info *original,
                                        enum sc_trial_record last) {
    struct sc_error *e = !original->path.p  ? NULL
                         : original->is_dir ? link_directory(l, top)
                                            : link_file(l, top, *original);
    sc_trial_put_record(&l->records, last, top->from.key);
    if (e)
        sc_buf_free(&l->records);
    return e ? e : sc_trial_append(l->v, &l->records);
}

struct sc_error *sc_trial_freeze_at(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p) {
    struct linker l = {a, v, SC_TRIAL_KEEP};
    struct sc_file_info original;
    if (p->hides)
        return NULL;
    SC_TRY(sc_trial_stat_lower(v, p, true, &original));
    return link_and_append(&l, &(struct link){*p, p->key}, &original, SC_TRIAL_SEAL);
}

/* ---- moving ---- */

static struct sc_error *copy_bytes(const struct sc_trial_view *v, struct sc_file *from, struct sc_sink *to) {
    const uint64_t size = SC_CALL(v->own, size, from);
    char *bytes = malloc((size_t)SC_MIN(size, (uint64_t)COPY_BYTES) + 1);
    struct sc_error *e = bytes ? NULL : sc_error_no_memory();
    for (uint64_t at = 0; at < size && !e; at += COPY_BYTES) {
        const size_t n = (size_t)SC_MIN(size - at, (uint64_t)COPY_BYTES);
        e = SC_CALL(v->own, read, from, at, bytes, n, v->cancel);
        e = e ? e : SC_CALL(v->own, write, to, bytes, n);
    }
    free(bytes);
    return e;
}

static struct sc_error *copy_object(struct sc_trial_view *v, const struct sc_file_info *from, struct sc_str to) {
    struct sc_file *file;
    struct sc_sink *sink = NULL;
    SC_TRY_ALLOC(to.p);
    SC_TRY(SC_CALL_REMOTE(v->own, open_listed, from, &file));
    struct sc_error *e = SC_CALL(v->own, create, to, &sink);
    e = e ? e : copy_bytes(v, file, sink);
    SC_CALL(v->own, close, file);
    if (e)
        SC_CALL(v->own, abort, sink);
    return e ? e : SC_CALL(v->own, commit, sink, SC_DURABLE);
}

static struct sc_error *move_objects(struct sc_arena *a, struct sc_trial_view *v, const struct sc_file_info *from,
                                     struct sc_str to) {
    struct sc_listing below;
    if (!from->is_dir) {
        SC_TRY(copy_object(v, from, to));
        return remove_upper_file(v, from->path);
    }
    SC_TRY(SC_CALL_REMOTE(v->own, find, a, from->path, &(struct sc_find){SC_STR(""), true}, &below));
    for (const struct sc_file_info *f = below.v; f < below.v + below.n; f++)
        SC_TRY(f->is_dir ? NULL : copy_object(v, f, sc_trial_join(a, to, sc_trial_below(f->path, from->path))));
    return SC_CALL(v->own, remove, from->path);
}

struct sc_error *sc_trial_move_upper(struct sc_arena *a, struct sc_trial_view *v, const struct sc_file_info *from,
                                     struct sc_str to) {
    if (is_on_objects(v))
        return move_objects(a, v, from, to);
    if (sc_storage_is_remote(v->own, to)) /* HDFS has no error of its own for a missing parent */
        SC_TRY(SC_CALL(v->own, make_dir, sc_trial_parent(to)));
    for (int attempt = 1;; attempt++) {
        struct sc_error *e = SC_CALL(v->own, move, from->path, to);
        if (!has_made_parent(v, to, attempt, &e))
            return e;
    }
}

static struct sc_error *make_way(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *to,
                                 bool is_directory, bool replaces) {
    struct sc_file_info found;
    SC_TRY(sc_trial_stat(v, to, false, &found));
    if (found.path.p && replaces && found.is_dir && is_directory) {
        SC_TRY(sc_trial_remove_empty(a, v, to));
        struct sc_trial_place now;
        SC_TRY(sc_trial_locate(a, v, to->path, false, &now));
        SC_TRY(sc_trial_stat(v, &now, false, &found));
    }
    const bool is_free = !found.path.p || (replaces && !found.is_dir && !is_directory);
    return is_free ? NULL : cannot("rename to", to->path, "FileAlreadyExistsException: it exists");
}

struct sc_error *sc_trial_move(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *from,
                               const struct sc_trial_place *to, bool replaces) {
    struct linker l = {a, v, SC_TRIAL_LINK};
    struct sc_file_info upper, original, replaced = {0};
    SC_TRY(sc_trial_stat_in(v->own, from->upper, true, &upper));
    SC_TRY(sc_trial_stat_lower(v, from, false, &original));
    if (!upper.path.p && !original.path.p)
        return sc_trial_not_found(from->path);
    if (sc_str_eq(from->key, to->key))
        return NULL;
    if (sc_trial_is_within(to->key, from->key) || (to->is_own && original.path.p))
        return cannot("rename", from->path, "the new name is below the old one, or in the trial's directory");
    SC_TRY(make_way(a, v, to, upper.path.p ? upper.is_dir : original.is_dir, replaces));
    if (original.path.p) {
        SC_TRY(sc_trial_stat_in(v->own, to->upper, false, &replaced));
        sc_trial_put_record(&l.records, SC_TRIAL_REMOVE, to->key);
        SC_TRY(link_and_append(&l, &(struct link){*from, to->key}, &original, SC_TRIAL_REMOVE));
    }
    if (upper.path.p)
        return sc_trial_move_upper(a, v, &upper, to->upper);
    return replaced.path.p ? remove_upper_file(v, to->upper) : NULL;
}
