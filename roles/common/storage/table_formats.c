#include "table_formats.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/remote.h"
#include "base/vec.h"
#include "parallel.h"
#include "path.h"

#define ICEBERG_DATA "data"
#define CATALOG_KIND "catalog of a warehouse"

enum format { PLAIN = 0, DELTA = 1, ICEBERG = 2 };

struct search {
    struct sc_arena *a;
    const struct sc_storage *storage;
    struct sc_str root, log, metadata; /* the directory at hand, and two that may be in it */
    enum format found;
};

static struct sc_error *set_root(struct search *x, struct sc_str root) {
    x->root = root;
    x->log = sc_path_join(x->a, root, SC_STR(SC_DELTA_LOG_DIRECTORY));
    x->metadata = sc_path_join(x->a, root, SC_STR(SC_ICEBERG_METADATA_DIRECTORY));
    return x->log.p && x->metadata.p ? NULL : sc_error_no_memory();
}

/* ---- what a listing shows ---- */

static bool shows(const struct sc_listing *l, struct sc_str directory) {
    for (size_t i = 0; i < l->n; i++)
        if (sc_path_is_within(l->v[i].path, directory, NULL))
            return true;
    return false;
}

/* An object store lists in the order of names. */
static bool may_omit(const struct search *x, const struct sc_listing *l, struct sc_str directory) {
    if (l->is_complete)
        return false;
    if (!l->n || sc_storage_kind(x->storage, directory) != SC_STORAGE_OBJECTS)
        return true;
    return sc_str_cmp(sc_str_sub(l->v[l->n - 1].path, 0, directory.n), directory) <= 0;
}

static bool shows_iceberg(const struct search *x, const struct sc_listing *l) {
    for (size_t i = 0; i < l->n; i++) {
        struct sc_str name;
        if (sc_path_is_within(l->v[i].path, x->metadata, &name) && !memchr(name.p, '/', name.n) &&
            sc_marks_iceberg_table(name))
            return true;
    }
    return false;
}

/* ---- one directory ---- */

/* A policy may allow writing below a prefix without listing what is above it. */
static struct sc_error *first_page(const struct search *x, struct sc_str directory, const char *prefix,
                                   struct sc_listing *ret) {
    const struct sc_find how = {sc_str_c(prefix), .limit = SC_PROBE_ENTRIES};
    struct sc_error *e = x->storage->remote->find(x->storage->self, x->a, directory, &how, ret);
    if (!e || (e->cls != SC_E_STORAGE_DENIED && e->cls != SC_E_PATH_NOT_FOUND))
        return e;
    sc_error_free(e);
    *ret = (struct sc_listing){.is_complete = true};
    return NULL;
}

static struct sc_error *find_remote_log(struct search *x, const struct sc_listing *top) {
    struct sc_listing log = {0};
    const bool is_shown = shows(top, x->log);
    if (!is_shown && may_omit(x, top, x->log))
        SC_TRY(first_page(x, x->log, "", &log));
    x->found = is_shown || log.n ? DELTA : PLAIN;
    return NULL;
}

static struct sc_error *find_remote_metadata(struct search *x) {
    struct sc_listing l;
    SC_TRY(first_page(x, x->metadata, "", &l));
    if (!l.is_complete && !shows_iceberg(x, &l)) /* 00001-….metadata.json sorts before the manifests, v1.… after */
        SC_TRY(first_page(x, x->metadata, "v", &l));
    x->found = shows_iceberg(x, &l) ? ICEBERG : PLAIN;
    return NULL;
}

static struct sc_error *examine_remote(struct search *x, unsigned formats) {
    struct sc_listing l;
    SC_TRY(first_page(x, x->root, "", &l));
    if (formats & DELTA)
        SC_TRY(find_remote_log(x, &l));
    if (x->found || !(formats & ICEBERG) || !(shows(&l, x->metadata) || may_omit(x, &l, x->metadata)))
        return NULL;
    return find_remote_metadata(x);
}

static struct sc_error *examine_local(struct search *x, unsigned formats) {
    struct sc_listing l = {0};
    bool has_log = false;
    struct sc_error *e = formats & DELTA ? sc_path_exists(x->storage, x->log, &has_log) : NULL;
    if (e) { /* if the root itself is at fault, listing it gives the better message */
        sc_error_free(e);
        SC_TRY(sc_list_if_exists(x->a, x->storage, x->root, &l.v, &l.n));
        has_log = shows(&l, x->log);
    }
    if (has_log) {
        x->found = DELTA;
    } else if (formats & ICEBERG) {
        SC_TRY(sc_list_if_exists(x->a, x->storage, x->metadata, &l.v, &l.n));
        x->found = shows_iceberg(x, &l) ? ICEBERG : PLAIN;
    }
    return NULL;
}

/* ---- a path and the directories above it ---- */

/* The formats in which `path` would be a part of the directory above it. Metadata may be read as what it is. */
static unsigned formats_of_part(struct sc_str path, bool writes) {
    const struct sc_str name = sc_path_base(path);
    if (memchr(name.p, '=', name.n) || (!writes && sc_storage_is_pattern(name)))
        return DELTA | ICEBERG;
    if (sc_str_eqc(name, ICEBERG_DATA) || (writes && sc_str_eqc(name, SC_ICEBERG_METADATA_DIRECTORY)))
        return ICEBERG;
    return writes && sc_str_eqc(name, SC_DELTA_LOG_DIRECTORY) ? DELTA : PLAIN;
}

static struct sc_error *search_upwards(struct search *x, struct sc_str path, bool writes) {
    if (!path.n || sc_uri_is_http(path))
        return NULL;
    SC_TRY(sc_path_normalize(x->a, &path));
    const size_t shortest = SC_MAX(sc_uri_root(path).n, (size_t)1);
    for (unsigned formats = DELTA | ICEBERG; formats && !x->found && path.n >= shortest; path = sc_path_parent(path)) {
        SC_TRY(set_root(x, path));
        SC_TRY(sc_storage_is_remote(x->storage, path) ? examine_remote(x, formats) : examine_local(x, formats));
        formats &= formats_of_part(path, writes);
    }
    return NULL;
}

/* Costs a request only where the path looks like a part of a table, or the probe is incomplete. */
static struct sc_error *search_remote(struct search *x, struct sc_str path, const struct sc_probe *probe) {
    struct sc_str top = path;
    struct sc_listing log;
    while (top.n > sc_uri_root(top).n && formats_of_part(top, false) & DELTA)
        top = sc_path_parent(top);
    SC_TRY(set_root(x, top));
    if (top.n < path.n) {
        SC_TRY(x->storage->remote->find(x->storage->self, x->a, x->log, &(struct sc_find){.limit = 1}, &log));
        x->found = log.n ? DELTA : PLAIN;
    } else if (probe && probe->found == SC_PROBE_DIRECTORY) {
        SC_TRY(find_remote_log(x, &probe->entries));
        if (!x->found && shows_iceberg(x, &probe->entries))
            x->found = ICEBERG;
    }
    if (x->found || top.n <= sc_uri_root(top).n || !formats_of_part(top, false))
        return NULL;
    SC_TRY(set_root(x, sc_path_parent(top)));
    return find_remote_metadata(x);
}

struct sc_error *sc_table_formats_check_write(struct sc_arena *a, const struct sc_storage *s, struct sc_str path) {
    struct search x = {a, s};
    SC_TRY(search_upwards(&x, path, true));
    if (!x.found)
        return NULL;
    const char *target = sc_arena_strndup(a, path.p, path.n);
    const char *root = sc_arena_strndup(a, x.root.p, x.root.n);
    if (!target || !root)
        return sc_error_no_memory();
    if (x.found == DELTA)
        return SC_ERR(DELTA_INVALID_FORMAT, {"path", target}, {"deltaRootPath", root});
    return SC_ERR(ICEBERG_INVALID_FORMAT, {"path", target}, {"tablePath", root});
}

struct sc_error *sc_table_formats_warn_of_read(struct sc_arena *a, const struct sc_storage *s,
                                               const struct sc_warner *w, struct sc_str path,
                                               const struct sc_probe *probe, struct sc_table_root *ret) {
    struct search x = {a, s};
    struct sc_error *e = sc_storage_is_remote(s, path) && !sc_uri_is_http(path) ? search_remote(&x, path, probe)
                                                                                : search_upwards(&x, path, false);
    if (e && e->cls == SC_E_OUT_OF_MEMORY)
        return e;
    sc_error_free(e);
    *ret = (struct sc_table_root){x.found == DELTA ? "delta" : x.found ? "iceberg" : NULL, x.root};
    if (x.found)
        sc_warn(w,
                "Files of the %s table " SC_STR_FMT " are read as plain Parquet, which fails once rows are removed "
                "from it. Read that path with format(\"%s\").",
                x.found == DELTA ? "Delta" : "Iceberg", SC_STR_ARG(x.root), ret->format);
    return NULL;
}

/* ---- what is below a directory ---- */

struct descent {
    struct sc_arena *a;
    const struct sc_storage *storage;
    const struct sc_doomed *doomed;
    struct sc_str top;
};

static struct sc_error *refuse_removal(const struct descent *d, const char *kind, struct sc_str nested) {
    const char *top = sc_arena_str(d->a, d->top).p;
    const char *path = sc_arena_str(d->a, nested).p;
    return top && path ? SC_ERR(DIRECTORY_HAS_TABLE, {"path", top}, {"kind", kind}, {"nestedPath", path})
                       : sc_error_no_memory();
}

static bool is_aimed_at(const struct descent *d, struct sc_str root) {
    for (size_t i = 0; i < d->doomed->n_tables; i++) {
        struct sc_str rest;
        if (sc_path_is_within(d->doomed->tables[i], root, &rest) && !rest.n)
            return true;
    }
    return false;
}

/* By the names between the top and the entry. */
static struct sc_error *check_entry(const struct descent *d, const struct sc_file_info *entry) {
    struct sc_str path = entry->path, rest;
    const bool is_marker = sc_str_ends(path, SC_STR("/"));
    bool is_directory = entry->is_dir || is_marker;
    path.n -= is_marker;
    const bool marks_iceberg = !is_directory && sc_marks_iceberg_table(sc_path_base(path));
    for (unsigned level = 0; sc_path_is_within(path, d->top, &rest) && rest.n; level++, is_directory = true) {
        const struct sc_str name = sc_path_base(path), parent = sc_path_parent(path);
        if (is_directory && sc_str_eqc(name, SC_CATALOG_DIRECTORY))
            return refuse_removal(d, CATALOG_KIND, path);
        if (is_directory && sc_str_eqc(name, SC_DELTA_LOG_DIRECTORY) && !is_aimed_at(d, parent))
            return refuse_removal(d, "Delta table", parent);
        if (marks_iceberg && level == 1 && sc_str_eqc(name, SC_ICEBERG_METADATA_DIRECTORY) && !is_aimed_at(d, parent))
            return refuse_removal(d, "Iceberg table", parent);
        path = parent;
    }
    return NULL;
}

static bool is_reached(const struct descent *d, struct sc_str directory) {
    const char *name = directory.p + (sc_str_starts(directory, SC_STR("file:")) ? strlen("file:") : 0);
    struct stat status;
    if (lstat(name, &status) != 0) /* a trial has directories of its own */
        return errno != EACCES;
    return (!S_ISLNK(status.st_mode) || sc_str_eq(directory, d->top)) && access(name, R_OK | X_OK) == 0;
}

/* Only the names of directories are read where that suffices, since a table may have very many files. */
static struct sc_error *list_local(const struct descent *d, struct sc_str directory, struct sc_listing *ret) {
    SC_TRY_ALLOC((directory = sc_arena_str(d->a, directory)).p);
    if (!is_reached(d, directory))
        return NULL;
    if (sc_str_eqc(sc_path_base(directory), SC_ICEBERG_METADATA_DIRECTORY))
        return sc_list_if_exists(d->a, d->storage, directory, &ret->v, &ret->n);
    return sc_list_dirs_if_exists(d->a, d->storage, directory, SC_STR(""), &ret->v, &ret->n);
}

static struct sc_error *list_remote(const struct descent *d, struct sc_str directory, struct sc_listing *ret) {
    const struct sc_find how = {SC_STR(""), .is_recursive = true};
    struct sc_error *e = d->storage->remote->find(d->storage->self, d->a, directory, &how, ret);
    if (!e || (e->cls != SC_E_STORAGE_DENIED && e->cls != SC_E_STORAGE_SETTING && e->cls != SC_E_PATH_NOT_FOUND))
        return e;
    sc_error_free(e);
    ret->n = 0;
    return NULL;
}

/* Only the listing of an object store shows all levels: that of a remote file system ends at hidden directories. */
static struct sc_error *descend(struct sc_arena *a, void *arg, size_t i) {
    struct descent d = *(const struct descent *)arg;
    SC_VEC(struct sc_str) pending = {0};
    d.a = a;
    d.top = d.doomed->directories[i];
    while (d.top.n > 1 && sc_str_ends(d.top, SC_STR("/")))
        d.top.n--;
    if (sc_str_eqc(sc_path_base(d.top), SC_CATALOG_DIRECTORY))
        return refuse_removal(&d, CATALOG_KIND, d.top);
    const enum sc_storage_kind kind = sc_storage_kind(d.storage, d.top);
    SC_TRY_ALLOC(sc_vec_push(a, &pending, d.top));
    for (size_t next = 0; next < pending.n; next++) {
        struct sc_listing l = d.doomed->listings ? d.doomed->listings[i] : (struct sc_listing){0};
        if (!d.doomed->listings)
            SC_TRY((kind == SC_STORAGE_LOCAL ? list_local : list_remote)(&d, pending.v[next], &l));
        for (size_t k = 0; k < l.n; k++) {
            SC_TRY(check_entry(&d, &l.v[k]));
            if (l.v[k].is_dir && kind != SC_STORAGE_OBJECTS && !d.doomed->listings &&
                l.v[k].path.n > pending.v[next].n + 1 && !sc_str_eqc(sc_path_base(l.v[k].path), SC_DELTA_LOG_DIRECTORY))
                SC_TRY_ALLOC(sc_vec_push(a, &pending, l.v[k].path));
        }
    }
    return NULL;
}

struct sc_error *sc_table_formats_check_removal(struct sc_arena *a, const struct sc_storage *s,
                                                const struct sc_doomed *doomed) {
    struct descent d = {.storage = s, .doomed = doomed};
    return doomed->n ? sc_storage_for_each(a, s, doomed->directories[0], doomed->n, descend, &d) : NULL;
}
