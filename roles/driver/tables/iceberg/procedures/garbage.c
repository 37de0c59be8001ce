#include "garbage.h"

#include "base/remote.h"
#include "roles/common/storage/path.h"
#include "roles/driver/catalog/places.h"
#include "roles/driver/tables/snapshot/walk.h"

/* A path has several spellings, but they end alike: with the directories of the partition, and the file's name. */
static struct sc_str key_of(struct sc_str path) {
    struct sc_str above = sc_path_parent(path);
    while (above.n && memchr(sc_path_base(above).p, '=', sc_path_base(above).n))
        above = sc_path_parent(above);
    return sc_str_sub(path, above.n + (above.n > 0), path.n);
}

bool sc_iceberg_is_reached(const struct sc_iceberg_reached *reached, struct sc_str path) {
    return sc_map_get(&reached->names, key_of(path));
}

static struct sc_error *add(const struct sc_iceberg_table *t, struct sc_str written, int64_t kind,
                            struct sc_iceberg_reached *to) {
    struct sc_str path;
    if (!written.n || sc_map_get(&to->seen, written))
        return NULL;
    SC_TRY(sc_iceberg_resolve(t, t->a, written, &path));
    if (!sc_map_get(&to->seen, path))
        SC_TRY_ALLOC(sc_vec_push(t->a, &to->paths[kind], path));
    return sc_map_put(t->a, &to->names, key_of(written), to) && sc_map_put(t->a, &to->seen, written, to) &&
                   sc_map_put(t->a, &to->seen, path, to)
               ? NULL
               : sc_error_no_memory();
}

static struct sc_error *add_snapshot(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *s,
                                     struct sc_map *read, struct sc_iceberg_reached *to) {
    struct sc_iceberg_manifests manifests;
    SC_TRY(add(t, sc_json_get_text(s->json, "manifest-list"), SC_REACHED_LIST, to));
    SC_TRY(sc_iceberg_manifests_of(t, s, &manifests));
    for (size_t i = 0; i < manifests.n; i++) {
        struct sc_iceberg_entries entries;
        if (sc_map_get(read, manifests.v[i].path))
            continue;
        if (!sc_map_put(t->a, read, manifests.v[i].path, to))
            return sc_error_no_memory();
        SC_TRY(add(t, manifests.v[i].path, SC_REACHED_MANIFEST, to));
        SC_TRY(sc_iceberg_any_entries_of(t, &manifests.v[i], &entries));
        for (size_t k = 0; k < entries.n; k++)
            if (entries.v[k]->status != SC_ICEBERG_DELETED)
                SC_TRY(add(t, entries.v[k]->path, entries.v[k]->content, to));
    }
    return NULL;
}

static bool is_any(const void *arg, const struct sc_iceberg_snapshot *s, const struct sc_iceberg_manifest *m) {
    (void)arg, (void)s, (void)m;
    return true;
}

struct sc_error *sc_iceberg_reach(const struct sc_iceberg_table *t, struct sc_iceberg_reached *to) {
    struct sc_map read = {0};
    SC_TRY(sc_iceberg_fetch_snapshots(t, t->metadata.snapshots.v, t->metadata.snapshots.n, is_any, NULL));
    for (size_t i = 0; i < t->metadata.snapshots.n; i++)
        SC_TRY(add_snapshot(t, t->metadata.snapshots.v[i], &read, to));
    SC_JSON_EACH(file, t->metadata.document, "statistics")
        SC_TRY(add(t, sc_json_get_text(file, "statistics-path"), SC_REACHED_STATISTICS, to));
    SC_JSON_EACH(file, t->metadata.document, "partition-statistics")
        SC_TRY(add(t, sc_json_get_text(file, "statistics-path"), SC_REACHED_STATISTICS, to));
    return NULL;
}

/* Removing a path takes all below it, and the metadata may name a directory. */
struct sc_error *sc_iceberg_delete_files(const struct sc_iceberg_table *t, struct sc_texts paths) {
    const struct sc_storage *s = t->version.storage;
    struct sc_table_entries files = {0};
    size_t n_kept = 0;
    for (size_t i = 0; i < paths.n; i++) {
        struct sc_listing found = {&(struct sc_file_info){paths.v[i]}, 1};
        if (!sc_iceberg_may_delete(&t->version, paths.v[i])) {
            n_kept++;
            continue;
        }
        if (files.found.n && !sc_str_eq(sc_uri_root(paths.v[i]), sc_uri_root(files.found.v->path))) {
            SC_TRY(sc_table_delete_entries(t->a, s, &files));
            files.found.n = 0;
        }
        if (sc_storage_kind(s, paths.v[i]) != SC_STORAGE_OBJECTS)
            SC_TRY(sc_list_if_exists(t->a, s, paths.v[i], &found.v, &found.n));
        if (found.n == 1 && !found.v->is_dir && sc_str_eq(found.v->path, paths.v[i]))
            SC_TRY_ALLOC(sc_vec_push(t->a, &files.found, *found.v));
    }
    if (n_kept)
        sc_warn(t->x->reader.warner, "No file of %s is deleted, since its catalog has s3.delete-enabled=false.",
                t->name);
    return sc_table_delete_entries(t->a, s, &files);
}

/* Equal for all spellings of a file. A bucket or container has one name under every scheme and endpoint, but a file
 * system has many authorities, which therefore do not count. */
static struct sc_error *identify(const struct sc_iceberg_table *t, struct sc_str path, struct sc_str *ret) {
    if (!sc_storage_is_remote(t->version.storage, path))
        return sc_place_of(t->a, t->version.storage, path, ret);
    const struct sc_str root = sc_uri_root(path), rest = sc_str_sub(path, root.n, path.n);
    const struct sc_uri uri = sc_uri_split(SC_F(SC_STR_FMT "/", SC_STR_ARG(root)));
    struct sc_str bucket = SC_STR("");
    if (sc_str_starts(uri.scheme, SC_STR("s3")) || sc_str_eqc(uri.scheme, "gs"))
        bucket = uri.host;
    if (sc_str_starts(uri.scheme, SC_STR("abfs")) || sc_str_starts(uri.scheme, SC_STR("wasb")))
        bucket = sc_str_sub(uri.authority, 0, uri.authority.n ? strcspn(uri.authority.p, "./") : 0);
    *ret = sc_str_c(sc_arena_printf(t->a, SC_STR_FMT ":" SC_STR_FMT, SC_STR_ARG(bucket), SC_STR_ARG(rest)));
    return ret->p ? NULL : sc_error_no_memory();
}

static struct sc_error *find_places(const struct sc_iceberg_table *t, struct sc_iceberg_live *live) {
    for (size_t kind = 0; kind < SC_REACHED_KINDS; kind++)
        for (size_t i = 0; i < live->reached.paths[kind].n; i++) {
            struct sc_str place;
            SC_TRY(identify(t, live->reached.paths[kind].v[i], &place));
            if (!sc_map_put(t->a, &live->places, place, live))
                return sc_error_no_memory();
        }
    memset(live->reached.paths, 0, sizeof live->reached.paths);
    return NULL;
}

struct sc_error *sc_iceberg_spare(const struct sc_iceberg_table *t, struct sc_iceberg_live *live,
                                  struct sc_texts *paths) {
    struct sc_str root, place;
    size_t n = 0;
    if (!paths->n)
        return NULL;
    SC_TRY(find_places(t, live));
    SC_TRY(identify(t, t->root, &root));
    for (size_t i = 0; i < paths->n; i++) {
        SC_TRY(identify(t, paths->v[i], &place));
        if (!sc_map_get(&live->places, place) && (!t->former_root.n || sc_path_is_within(place, root, NULL)))
            paths->v[n++] = paths->v[i];
    }
    paths->n = n;
    return NULL;
}

/* Numbered metadata files are always in the table's directory. A catalog's may be where a property or a server says. */
static bool lies_with_metadata(const struct sc_iceberg_table *t) {
    return sc_str_eqc(sc_path_base(sc_path_parent(t->version.path)), "metadata") &&
           (sc_str_starts(sc_path_base(t->version.path), SC_STR("v")) ||
            !sc_iceberg_property(&t->metadata, "write.metadata.path", "").n);
}

struct sc_error *sc_iceberg_check_location(const struct sc_iceberg_table *t, const char *operation) {
    const struct sc_str directory = sc_path_parent(sc_path_parent(t->version.path));
    bool is_in_place = true;
    if (lies_with_metadata(t))
        SC_TRY(sc_iceberg_is_in_place(t, &is_in_place));
    if (is_in_place)
        return NULL;
    const char *reason =
        sc_arena_printf(t->a,
                        "it lies in " SC_STR_FMT ", but its metadata names the files in %s, which may be another "
                        "table's. Move it back there, or copy its rows with CREATE TABLE … AS SELECT",
                        SC_STR_ARG(directory), t->root.p);
    return reason ? SC_ICEBERG_ERR(t, operation, reason) : sc_error_no_memory();
}

struct sc_error *sc_iceberg_check_collectable(const struct sc_iceberg_table *t, const char *operation) {
    if (!sc_iceberg_is_on(&t->metadata, "gc.enabled", true))
        return SC_ICEBERG_ERR(t, operation, "its property gc.enabled is false, so other tables may use its files");
    return sc_iceberg_check_location(t, operation);
}
