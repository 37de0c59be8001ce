/* The listing decides which version is current. version-hint.text may be stale, and is written only for other readers.
 */
#include "directory.h"

#include "base/remote.h"
#include "metadata_file.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"
#include "roles/driver/tables/iceberg/metadata/metadata.h"
#include "roles/driver/tables/snapshot/walk.h"

#define LOAD_ATTEMPTS 20 /* the newest file of a listing may be removed before it is read */

struct versions {
    int64_t newest;     /* negative: there is none */
    struct sc_str path; /* of that */
    bool has_twin;      /* it exists with two codecs */
    struct sc_file_info listed;
};

/* Negative for other names than vN.metadata.json, vN.gz.metadata.json and vN.metadata.json.gz. */
static int64_t number_of(struct sc_str name) {
    size_t end = 1;
    int64_t number;
    while (end < name.n && name.p[end] >= '0' && name.p[end] <= '9')
        end++;
    const struct sc_str suffix = sc_str_sub(name, end, name.n);
    if (!sc_str_eqc(suffix, SC_ICEBERG_METADATA_SUFFIX) && !sc_str_eqc(suffix, ".gz" SC_ICEBERG_METADATA_SUFFIX) &&
        !sc_str_eqc(suffix, SC_ICEBERG_METADATA_SUFFIX ".gz"))
        return -1;
    return name.p[0] == 'v' && sc_parse_i64(sc_str_sub(name, 1, end), false, &number) && number < INT64_MAX ? number
                                                                                                            : -1;
}

/* Manifests are in the same directory, and far outnumber the versions. */
static struct sc_error *list_versions(struct sc_arena *a, const struct sc_storage *s, struct sc_str metadata,
                                      struct versions *ret) {
    struct sc_listing files = {0};
    *ret = (struct versions){-1};
    if (sc_storage_is_remote(s, metadata))
        SC_TRY(s->remote->find(s->self, a, metadata, &(struct sc_find){.prefix = SC_STR("v")}, &files));
    else if (s->list_from)
        SC_TRY(sc_ignore_not_found(s->list_from(s->self, a, metadata, "v", 1, &files.v, &files.n)));
    else
        SC_TRY(sc_list_if_exists(a, s, metadata, &files.v, &files.n));
    for (size_t i = 0; i < files.n; i++) {
        const int64_t number = files.v[i].is_dir ? -1 : number_of(sc_path_base(files.v[i].path));
        if (number > ret->newest)
            *ret = (struct versions){number, sc_path_join(a, metadata, sc_path_base(files.v[i].path)),
                                     .listed = files.v[i]};
        else if (number >= 0 && number == ret->newest)
            ret->has_twin = true;
    }
    return ret->newest < 0 || ret->path.p ? NULL : sc_error_no_memory();
}

static struct sc_error *metadata_directory(struct sc_arena *a, struct sc_str table, struct sc_str *ret) {
    *ret = sc_path_join(a, table, SC_STR("metadata"));
    return ret->p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_iceberg_directory_is_table(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory,
                                               bool *ret) {
    struct versions found;
    SC_TRY(metadata_directory(a, directory, &directory));
    SC_TRY(list_versions(a, s, directory, &found));
    *ret = found.newest >= 0;
    return NULL;
}

/* Of the files that catalogs write, 00001-UUID.metadata.json and so on. Empty if there is none. */
static struct sc_error *newest_of_catalog(struct sc_arena *a, const struct sc_storage *s, struct sc_str metadata,
                                          struct sc_str *ret) {
    struct sc_listing files;
    int64_t newest = -1, number;
    *ret = SC_STR("");
    SC_TRY(sc_list_if_exists(a, s, metadata, &files.v, &files.n));
    for (size_t i = 0; i < files.n; i++) {
        const struct sc_str name = sc_path_base(files.v[i].path);
        if (sc_str_ends(name, SC_STR(SC_ICEBERG_METADATA_SUFFIX)) &&
            sc_parse_i64(sc_str_sub(name, 0, strspn(name.p, "0123456789")), false, &number) && number > newest) {
            newest = number;
            *ret = files.v[i].path;
        }
    }
    return NULL;
}

/* For a directory without numbered files. The newest of other files need not have been committed. */
static struct sc_error *check_no_other_catalog(struct sc_arena *a, const struct sc_storage *s, struct sc_str metadata) {
    struct sc_str newest;
    SC_TRY(newest_of_catalog(a, s, metadata, &newest));
    return newest.n ? SC_ERR(ICEBERG_OPERATION, {"operation", "use"},
                             {"tableName", sc_arena_str(a, sc_path_parent(metadata)).p},
                             {"reason", "only its catalog knows which of its metadata files is current. Use its name "
                                        "in that catalog, or read it by the path of one *.metadata.json file"})
                    : NULL;
}

struct sc_error *sc_iceberg_directory_guess_current(struct sc_arena *a, const struct sc_storage *s,
                                                    struct sc_str *path) {
    struct sc_str metadata, newest;
    SC_TRY(metadata_directory(a, *path, &metadata));
    SC_TRY(newest_of_catalog(a, s, metadata, &newest));
    if (newest.n)
        *path = newest;
    return NULL;
}

struct sc_error *sc_iceberg_directory_load(struct sc_run *x, struct sc_iceberg_version *v) {
    const struct sc_str table = v->path;
    struct sc_str metadata;
    SC_TRY(metadata_directory(x->a, table, &metadata));
    for (int attempt = 1;; attempt++) {
        struct versions found;
        SC_TRY(list_versions(v->a, v->storage, metadata, &found));
        if (found.newest < 0) {
            SC_TRY(check_no_other_catalog(x->a, v->storage, metadata));
            return SC_ERR(ICEBERG_TABLE_NOT_FOUND, {"path", table.p});
        }
        SC_TRY_ALLOC((v->path = sc_arena_str(x->a, found.path)).p);
        v->number = found.newest;
        struct sc_error *e = sc_iceberg_read_metadata(x, v, &found.listed);
        if (!e || e->cls != SC_E_PATH_NOT_FOUND || attempt == LOAD_ATTEMPTS)
            return e;
        sc_error_free(e);
    }
}

struct sc_error *sc_iceberg_directory_forget(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory) {
    struct sc_listing files;
    struct sc_str metadata;
    int64_t newest = -1;
    SC_TRY(metadata_directory(a, directory, &metadata));
    SC_TRY(sc_list_if_exists(a, s, metadata, &files.v, &files.n));
    for (size_t i = 0; i < files.n; i++)
        newest = SC_MAX(newest, number_of(sc_path_base(files.v[i].path)));
    for (int removes_newest = 0; removes_newest <= 1; removes_newest++) {
        struct sc_texts versions = {0};
        for (size_t i = 0; i < files.n; i++) {
            const int64_t number = number_of(sc_path_base(files.v[i].path));
            if (number >= 0 && (number == newest) == removes_newest)
                SC_TRY_ALLOC(sc_vec_push(a, &versions, files.v[i].path));
        }
        SC_TRY(sc_table_delete_files(s, versions));
    }
    return NULL;
}

/* ---- committing ---- */

static struct sc_error *write_hint(struct sc_arena *a, const struct sc_storage *s, struct sc_str metadata,
                                   int64_t number) {
    const struct sc_str path = sc_path_join(a, metadata, SC_STR("version-hint.text"));
    const struct sc_str checksum = sc_path_join(a, metadata, SC_STR(".version-hint.text.crc"));
    const char *text = SC_F("%" PRId64, number);
    struct sc_sink *sink;
    if (!path.p || !checksum.p)
        return sc_error_no_memory();
    if (!sc_storage_is_remote(s, metadata)) /* Hadoop would hold the new contents against it */
        SC_TRY(s->remove(s->self, checksum));
    SC_TRY(s->create(s->self, path, &sink));
    struct sc_error *e = s->write(s->self, sink, text, strlen(text));
    if (!e)
        return s->commit(s->self, sink, SC_VOLATILE);
    s->abort(s->self, sink);
    return e;
}

/* Creating the file proves too little: its number may have been taken under another codec, or been used and removed
 * since the last listing. It counts if it is the only newest file, or if the newest has it in its log. */
static struct sc_error *confirm(struct sc_run *x, const struct sc_iceberg_version *ours, int64_t updated_ms,
                                bool *ret_is_newest) {
    struct sc_iceberg_version newest = {sc_arena_str(x->a, sc_path_parent(sc_path_parent(ours->path))),
                                        .storage = ours->storage, .a = ours->a};
    const struct sc_json_tree *document = NULL;
    struct versions found;
    SC_TRY_ALLOC(newest.path.p);
    SC_TRY(list_versions(ours->a, ours->storage, sc_path_parent(ours->path), &found));
    *ret_is_newest = found.newest == ours->number;
    if (*ret_is_newest && !found.has_twin)
        return NULL;
    if (*ret_is_newest) {
        SC_TRY(ours->storage->remove(ours->storage->self, ours->path));
    } else {
        SC_TRY(sc_iceberg_directory_load(x, &newest));
        SC_TRY(sc_iceberg_outline(ours->a, newest.json, 0, &document));
    }
    return sc_iceberg_descends_from(document, sc_path_base(ours->path), updated_ms)
               ? NULL
               : sc_commit_unknown(ours->path.p, NULL);
}

struct sc_error *sc_iceberg_directory_swap(struct sc_run *x, struct sc_iceberg_swap *swap) {
    const struct sc_iceberg_version *base = swap->base;
    const struct sc_storage *s = base->storage;
    struct sc_iceberg_version ours = {.number = base->json.n ? base->number + 1 : 1, .storage = s, .a = swap->a};
    struct sc_str metadata = sc_path_parent(base->path);
    struct sc_iceberg_next_file next;
    struct versions found;
    bool is_newest = false;
    if (base->number == SC_ICEBERG_FIXED_VERSION)
        return SC_ERR(ICEBERG_OPERATION, {"operation", "change"}, {"tableName", base->path.p},
                      {"reason", "a metadata file is one version of a table. Use its directory or its name"});
    SC_TRY(sc_iceberg_next_file(x, swap, &next));
    if (!base->json.n) {
        SC_TRY(metadata_directory(x->a, base->path, &metadata));
        SC_TRY(check_no_other_catalog(x->a, s, metadata));
        SC_TRY(s->make_dir(s->self, metadata));
    }
    ours.path = sc_str_c(sc_arena_printf(x->a, SC_STR_FMT "/v%" PRId64 "%s" SC_ICEBERG_METADATA_SUFFIX,
                                         SC_STR_ARG(metadata), ours.number, next.is_gzipped ? ".gz" : ""));
    SC_TRY_ALLOC(ours.path.p);
    SC_TRY(list_versions(swap->a, s, metadata, &found));
    if (found.newest != (base->json.n ? base->number : -1))
        return NULL;
    SC_TRY(sc_commit_put(s, ours.path, next.bytes, &swap->outcome));
    if (swap->outcome != SC_COMMITTED)
        return NULL;
    struct sc_error *e = confirm(x, &ours, next.updated_ms, &is_newest);
    if (e) {
        swap->outcome = SC_COMMIT_UNKNOWN;
        return sc_commit_unknown(ours.path.p, e);
    }
    if (is_newest)
        sc_error_free(write_hint(x->a, s, metadata, ours.number));
    for (size_t i = 0; i < next.obsolete.n; i++)
        if (number_of(sc_path_base(next.obsolete.v[i])) < base->number)
            sc_error_free(s->remove(s->self, next.obsolete.v[i]));
    return NULL;
}
