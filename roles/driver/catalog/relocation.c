#include "relocation.h"

#include "base/remote.h"
#include "places.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/commit/directory.h"
#include "roles/driver/commit/journal.h"

struct relocation {
    struct sc_arena *a;
    const struct sc_store *store;
    struct sc_str from, to; /* the recorded home, which may be empty, and the present one */
};

struct sc_error *sc_warehouse_home(struct sc_arena *a, const struct sc_store *s, struct sc_str *ret) {
    const char *slash = strrchr(s->folder, '/');
    struct sc_file_info home = {slash ? (struct sc_str){s->folder, (size_t)(slash - s->folder)} : SC_STR(".")};
    if (home.path.n)
        SC_TRY(sc_storage_qualify(a, &home, 1));
    *ret = home.path;
    return NULL;
}

/* The old home may be on a store that is gone or forbidden, and must not keep this warehouse from opening. */
static struct sc_error *is_there(const struct relocation *r, struct sc_str directory, struct sc_str name, bool *ret) {
    const struct sc_str path = sc_path_join(r->a, directory, name);
    SC_TRY_ALLOC(path.p);
    struct sc_error *e = sc_path_exists(r->store->storage, path, ret);
    if (!e || e->cls == SC_E_OUT_OF_MEMORY)
        return e;
    sc_error_free(e);
    *ret = false;
    return NULL;
}

/* Of the catalog's directory, or else of the entry's file, within a warehouse; .p NULL: out of memory. */
static struct sc_str catalog_path(const struct relocation *r, const struct sc_entry *e) {
    const struct sc_str folder = sc_path_base(sc_str_c(r->store->folder));
    const struct sc_str file = e ? sc_store_path(r->a, r->store, e) : SC_STR("");
    return file.p ? sc_path_join(r->a, folder, sc_path_base(file)) : file;
}

/* Has another warehouse at `home` this entry or, without one, a catalog? */
static struct sc_error *has_original(const struct relocation *r, struct sc_str home, const struct sc_entry *e,
                                     bool *ret) {
    const struct sc_str name = catalog_path(r, e);
    bool is_this = false;
    SC_TRY_ALLOC(name.p);
    SC_TRY(is_there(r, home, name, ret));
    if (*ret)
        SC_TRY(sc_place_is_same(r->a, r->store->storage, home, r->to, &is_this));
    *ret &= !is_this;
    return NULL;
}

/* ---- what has no home ---- */

/* Sets r->from if `path` is where a warehouse that was copied or moved to this one keeps a table of e's schema. A
 * location that the user chose may look the same, but then its directory exists and is no warehouse. */
static struct sc_error *infer_home(struct relocation *r, const struct sc_entry *e, struct sc_str path) {
    struct sc_str home = sc_path_parent(path), rest;
    bool is_here, is_copy, is_left = true;
    if (!sc_str_ieqc(e->schema, "default")) {
        const struct sc_str name = sc_path_base(home);
        if (!sc_str_ends(name, SC_STR(".db")) || !sc_str_ieq(sc_str_sub(name, 0, name.n - strlen(".db")), e->schema))
            return NULL;
        home = sc_path_parent(home);
    }
    if (!home.n || (sc_path_is_within(home, r->to, &rest) && !rest.n) || !sc_path_is_within(path, home, &rest))
        return NULL;
    SC_TRY(is_there(r, r->to, rest, &is_here));
    SC_TRY(has_original(r, home, is_here ? NULL : e, &is_copy));
    if (is_here && !is_copy)
        SC_TRY(is_there(r, home, SC_STR(""), &is_left));
    if (is_copy || !is_left)
        r->from = home;
    return NULL;
}

/* A location that the user chose says nothing of the home, unless a warehouse above it has the same entry, and this one
 * has the same directory. Remote stores are not searched, since that would slow every start. */
static struct sc_error *find_original(struct relocation *r, const struct sc_entry *e, struct sc_str path) {
    SC_TRY(sc_path_normalize(r->a, &path));
    if (!sc_str_starts(path, SC_STR("/")) || sc_storage_is_remote(r->store->storage, r->to) ||
        sc_path_is_within(path, r->to, NULL))
        return NULL;
    for (struct sc_str home = sc_path_parent(path); home.n > 1 && !r->from.n; home = sc_path_parent(home)) {
        bool is_copy;
        SC_TRY(has_original(r, home, e, &is_copy));
        if (is_copy)
            SC_TRY(is_there(r, r->to, sc_str_sub(path, home.n + 1, path.n), &is_copy));
        if (is_copy)
            r->from = home;
    }
    return NULL;
}

/* Empty if the entry has no files. */
static struct sc_str location_of(const struct sc_entry *e) {
    if (e->kind == SC_ENTRY_SCHEMA)
        return ((const struct sc_schema_info *)e->value)->location;
    const struct sc_table *t = e->value;
    if (e->kind != SC_ENTRY_TABLE || t->is_view)
        return SC_STR("");
    const struct sc_option *option = sc_option_find(t->options, t->n_options, "path");
    return t->path.n || !option ? t->path : option->value;
}

static struct sc_error *infer_from_entry(struct relocation *r, const struct sc_entry *e) {
    const struct sc_table *t = e->kind == SC_ENTRY_TABLE ? e->value : NULL;
    if (!location_of(e).n)
        return NULL;
    /* An Iceberg table keeps its directory when it is renamed. */
    if (t && !t->external &&
        (sc_str_ieq(sc_path_base(t->path), t->name) || sc_table_format_has(t->format, SC_TABLE_FIXED_LOCATION)))
        SC_TRY(infer_home(r, e, t->path));
    return r->from.n ? NULL : find_original(r, e, location_of(e));
}

/* Sets r->from to another entry's home if this entry was copied from there, or its files were moved from there. */
static struct sc_error *try_origin(struct relocation *r, const struct sc_entry *e, struct sc_str path,
                                   struct sc_str home) {
    struct sc_str plain = home, rest;
    bool is_copy, is_here = true, is_left = true;
    SC_TRY(sc_path_normalize(r->a, &plain));
    SC_TRY(has_original(r, home, e, &is_copy));
    if (sc_path_is_within(path, plain, &rest)) {
        SC_TRY(is_there(r, r->to, rest, &is_here));
        SC_TRY(is_there(r, home, rest, &is_left));
    }
    const bool is_managed = e->kind == SC_ENTRY_TABLE && !((const struct sc_table *)e->value)->external;
    if (is_copy ? is_here || is_managed : is_here && !is_left)
        r->from = home;
    return NULL;
}

static struct sc_error *infer_from_origins(struct relocation *r, const struct sc_entry *e,
                                           const struct sc_origins *origins, bool *ret_is_in_doubt) {
    struct sc_str path = location_of(e);
    if (!sc_path_is_absolute(path))
        return NULL;
    SC_TRY(sc_path_normalize(r->a, &path));
    if (sc_path_is_within(path, r->to, NULL))
        return NULL;
    for (uint32_t i = 0; i < origins->homes.n && !r->from.n; i++)
        SC_TRY(try_origin(r, e, path, origins->homes.entries[i].key));
    *ret_is_in_doubt = !r->from.n;
    return NULL;
}

/* ---- paths ---- */

/* *ret_is_inside: the path was in the old home, or is in the present one. */
static struct sc_error *translate(const struct relocation *r, struct sc_str *path, bool *ret_is_inside) {
    struct sc_str plain = *path, home = r->from, rest;
    *ret_is_inside = true;
    if (!sc_path_is_absolute(*path))
        return NULL;
    SC_TRY(sc_path_normalize(r->a, &plain));
    SC_TRY(sc_path_normalize(r->a, &home));
    if (!sc_path_is_within(plain, home, &rest))
        SC_TRY(sc_place_is_within(r->a, r->store->storage, plain, home, ret_is_inside, &rest));
    if (!*ret_is_inside)
        return sc_place_is_within(r->a, r->store->storage, plain, r->to, ret_is_inside, NULL);
    *path = sc_str_c(sc_arena_printf(r->a, "%s" SC_STR_FMT "%s" SC_STR_FMT,
                                     sc_str_starts(*path, SC_STR("file:")) && r->to.p[0] == '/' ? "file:" : "",
                                     SC_STR_ARG(r->to), rest.n ? "/" : "", SC_STR_ARG(rest)));
    return path->p ? NULL : sc_error_no_memory();
}

/* ---- tables ---- */

static struct sc_error *refuse(const struct relocation *r, const struct sc_entry *e, const char *reason) {
    const char *name = sc_table_name(r->a, e->value);
    const struct sc_str file = sc_store_path(r->a, r->store, e);
    if (!name || !file.p || !reason)
        return sc_error_no_memory();
    const char *what =
        sc_arena_printf(r->a, "Cannot use %s in this copy of the warehouse " SC_STR_FMT, name, SC_STR_ARG(r->from));
    const char *why = sc_arena_printf(r->a, "%s. To drop it here and keep its files, remove %s", reason, file.p);
    return what && why ? SC_ERR(INVALID_ARGUMENT, {"what", what}, {"reason", why}) : sc_error_no_memory();
}

static struct sc_error *note_foreign(const struct relocation *r, struct sc_str path, bool *found) {
    struct sc_str translated = path;
    bool is_inside;
    SC_TRY(translate(r, &translated, &is_inside));
    *found |= !is_inside || !sc_str_eq(translated, path);
    return NULL;
}

/* A journal names the partitions outside its table's directory by absolute paths, and is replayed as it is. */
static struct sc_error *has_foreign_journal(const struct relocation *r, const struct sc_table *t, bool *ret) {
    struct sc_file_info *v;
    size_t n;
    *ret = false;
    SC_TRY(sc_list_if_exists(r->a, r->store->storage, t->path, &v, &n));
    for (size_t i = 0; i < n; i++) {
        struct sc_journal j = {0};
        if (!sc_directory_is_staging(&v[i]))
            continue;
        const struct sc_str path = sc_path_join(r->a, v[i].path, SC_STR(SC_STAGING_JOURNAL));
        SC_TRY_ALLOC(path.p);
        SC_TRY(sc_ignore_not_found(sc_journal_read(r->a, r->store->storage, path, &j)));
        for (size_t k = 0; k < j.removals.n; k++)
            SC_TRY(note_foreign(r, j.removals.v[k], ret));
        for (size_t k = 0; k < j.directories.n; k++)
            SC_TRY(note_foreign(r, j.directories.v[k], ret));
    }
    return NULL;
}

static struct sc_error *check_journals(const struct relocation *r, const struct sc_entry *e) {
    bool is_this, is_foreign = false;
    SC_TRY(sc_place_is_same(r->a, r->store->storage, r->from, r->to, &is_this));
    if (!is_this)
        SC_TRY(has_foreign_journal(r, e->value, &is_foreign));
    return is_foreign ? refuse(r, e,
                               "an interrupted write to it would be completed at the old place. Query the table "
                               "with the warehouse at that place, and then copy or move it again")
                      : NULL;
}

/* Translates a directory of a table, and sets *outside to it if that has not given the table another one: a copy of a
 * link leads to the same files. */
static struct sc_error *follow(const struct relocation *r, struct sc_str *directory, struct sc_str *outside) {
    const struct sc_str old = *directory;
    bool is_inside, is_same = false;
    SC_TRY(translate(r, directory, &is_inside));
    if (is_inside && !sc_str_eq(old, *directory))
        SC_TRY(sc_place_is_same(r->a, r->store->storage, old, *directory, &is_same));
    if (!is_inside || is_same)
        *outside = old;
    return NULL;
}

static struct sc_error *relocate_table(const struct relocation *r, const struct sc_entry *e) {
    struct sc_table *t = (struct sc_table *)(uintptr_t)e->value; /* just decoded */
    struct sc_str outside = {0};
    bool is_inside, has_far_partitions = false, is_shared = false;
    for (uint32_t i = 0; i < t->n_options; i++)
        if (sc_str_ieqc(t->options[i].key, "path"))
            SC_TRY(translate(r, &t->options[i].value, &is_inside));
    SC_TRY(follow(r, &t->path, &outside));
    const bool has_own_directory = !outside.n;
    for (uint32_t i = 0; i < t->partitions.n; i++) {
        SC_TRY(follow(r, &t->partitions.v[i].location, &outside));
        has_far_partitions |= sc_path_is_absolute(t->partitions.v[i].location);
    }
    if (outside.n && !t->external)
        SC_TRY(has_original(r, r->from, e, &is_shared));
    if (is_shared)
        return refuse(r, e,
                      sc_arena_printf(r->a,
                                      "it is a managed table, and its files in " SC_STR_FMT " were not copied, "
                                      "so they belong to the original. Use the table there",
                                      SC_STR_ARG(outside)));
    return has_far_partitions && has_own_directory ? check_journals(r, e) : NULL;
}

/* Nothing tells a copy from the original here. The doubt is stored with the table, since its next change gives it a
 * home that proves nothing. */
static struct sc_error *note_shared(const struct relocation *r, const struct sc_entry *e) {
    struct sc_table *t = e->kind == SC_ENTRY_TABLE ? (struct sc_table *)(uintptr_t)e->value : NULL; /* just decoded */
    bool is_inside;
    if (!t || t->external)
        return NULL;
    SC_TRY(sc_place_is_within(r->a, r->store->storage, t->path, r->to, &is_inside, NULL));
    t->may_share_files = !is_inside;
    return NULL;
}

struct sc_error *sc_relocation_read(struct sc_arena *a, const struct sc_store *s, struct sc_origins *origins,
                                    struct sc_str path, struct sc_entry *e, bool *ret_is_in_doubt) {
    struct relocation r = {a, s};
    bool is_inside;
    *ret_is_in_doubt = false;
    SC_TRY(sc_store_read(a, s, path, e, &r.from));
    SC_TRY(sc_warehouse_home(a, s, &r.to));
    if (!r.from.n)
        SC_TRY(infer_from_entry(&r, e));
    if (!r.from.n)
        SC_TRY(infer_from_origins(&r, e, origins, ret_is_in_doubt));
    if (*ret_is_in_doubt)
        SC_TRY(note_shared(&r, e));
    if (!r.from.n || sc_str_eq(r.from, r.to))
        return NULL;
    if (!sc_map_put(&origins->mem, &origins->homes, r.from, origins))
        return sc_error_no_memory();
    return e->kind == SC_ENTRY_TABLE
               ? relocate_table(&r, e)
               : translate(&r, &((struct sc_schema_info *)(uintptr_t)e->value)->location, &is_inside);
}

/* ---- intents ---- */

static struct sc_error *infer_from_change(struct relocation *r, const struct sc_change *c) {
    for (size_t i = 0; i < c->entries.n && !r->from.n; i++) {
        const struct sc_entry *e = &c->entries.v[i];
        if (e->value)
            SC_TRY(infer_from_entry(r, e));
        for (size_t k = 0; e->kind == SC_ENTRY_TABLE && !e->value && k < c->obsolete.n && !r->from.n; k++) {
            SC_TRY(infer_home(r, e, c->obsolete.v[k]));
            SC_TRY(find_original(r, e, c->obsolete.v[k]));
        }
    }
    return NULL;
}

struct sc_error *sc_relocate_change(struct sc_arena *a, const struct sc_store *s, struct sc_str home,
                                    struct sc_change *c) {
    struct relocation r = {a, s, home};
    bool is_inside, is_copy;
    size_t n = 0;
    SC_TRY(sc_warehouse_home(a, s, &r.to));
    SC_TRY(infer_from_change(&r, c));
    if (!r.from.n || sc_str_eq(r.from, r.to))
        return NULL;
    SC_TRY(has_original(&r, r.from, NULL, &is_copy));
    for (size_t i = 0; i < SC_COUNTOF(c->evidence); i++)
        SC_TRY(translate(&r, &c->evidence[i], &is_inside));
    for (size_t i = 0; i < c->obsolete.n; i++) {
        SC_TRY(translate(&r, &c->obsolete.v[i], &is_inside));
        if (is_inside || !is_copy)
            c->obsolete.v[n++] = c->obsolete.v[i];
    }
    c->obsolete.n = n;
    return translate(&r, &c->remove_if_empty, &is_inside);
}
