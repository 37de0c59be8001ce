#include "log.h"

#include <limits.h>

#include "base/remote.h"
#include "roles/common/storage/path.h"
#include "roles/driver/commit/lock.h"

#define LOCK_NAME ".sparkc.lock"
#define FILE_BYTES_MAX ((uint64_t)1 << 30)
#define BATCH_DIGITS_MAX 18

struct path {
    char text[PATH_MAX];
    struct sc_str str;
};

static struct sc_error *join(struct sc_str directory, const char *name, struct path *ret) {
    int n = snprintf(ret->text, sizeof ret->text, SC_STR_FMT "/%s", SC_STR_ARG(directory), name);
    ret->str = sc_str_c(ret->text);
    if (n >= 0 && (size_t)n == ret->str.n)
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid path " SC_STR_FMT, SC_STR_ARG(directory))},
                  {"reason", "it is too long or contains a NUL byte"});
}

/* ---- directories ---- */

struct sc_error *sc_log_normalize(struct sc_arena *a, const struct sc_storage *s, struct sc_str *directory) {
    bool exists;
    if (sc_str_starts(*directory, SC_STR("file://"))) /* the storage refuses a host, which would become a directory */
        SC_TRY(sc_path_exists(s, *directory, &exists));
    return sc_path_normalize(a, directory);
}

/* A directory that we cannot write to has no entries of ours, and may refuse a sync. */
static struct sc_error *sync_if_writable(const struct sc_storage *s, struct sc_str directory) {
    struct sc_sink *probe = NULL;
    struct path path;
    SC_TRY(join(directory, LOCK_NAME, &path));
    struct sc_error *e = s->sync(s->self, directory);
    struct sc_error *refusal = e ? s->create(s->self, path.str, &probe) : NULL;
    s->abort(s->self, probe);
    if (!refusal)
        return e;
    sc_error_free(refusal);
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_log_make_directory(const struct sc_storage *s, struct sc_str directory) {
    SC_TRY(s->make_dir(s->self, directory));
    if (sc_storage_is_remote(s, directory))
        return NULL;
    SC_TRY(s->sync(s->self, directory));
    for (struct sc_str above; (above = sc_path_parent(directory)).n && above.n < directory.n; directory = above)
        SC_TRY(sync_if_writable(s, above));
    return NULL;
}

/* The temporary files of entries that a killed writer had begun. */
static struct sc_error *remove_unfinished(const struct sc_metadata_log *log, struct sc_arena *a) {
    struct sc_file_info *files;
    size_t n;
    SC_TRY(sc_list_if_exists(a, log->storage, log->directory, &files, &n));
    for (size_t i = 0; i < n; i++) {
        const struct sc_str name = sc_path_base(files[i].path);
        if (sc_str_ends(name, SC_STR(".tmp")) && name.p[0] == '.' && name.p[1] >= '0' && name.p[1] <= '9')
            SC_TRY(log->storage->remove(log->storage->self, files[i].path));
    }
    return NULL;
}

struct sc_error *sc_log_sync(const struct sc_metadata_log *log) {
    struct sc_arena scratch = {0};
    if (!sc_storage_is_remote(log->storage, log->directory))
        sc_error_free(remove_unfinished(log, &scratch)); /* readers ignore what stays */
    sc_arena_free(&scratch);
    return log->storage->sync(log->storage->self, log->directory);
}

struct sc_error *sc_log_lock(const struct sc_storage *s, struct sc_str directory, struct sc_lock **ret) {
    struct path path;
    *ret = NULL;
    SC_TRY(join(directory, LOCK_NAME, &path));
    struct sc_error *e = s->try_lock(s->self, path.str, SC_LOCK_EXCLUSIVE | SC_LOCK_FILE | SC_LOCK_CREATE, ret);
    if (e && e->cls == SC_E_UNSUPPORTED_FEATURE && !sc_storage_is_remote(s, directory)) {
        sc_error_free(e);
        return NULL;
    }
    return e || *ret ? e : SC_ERR(STREAM_CONCURRENT, {"path", path.text});
}

/* ---- files ---- */

static bool parse_name(struct sc_str name, struct sc_log_name *ret) {
    *ret = (struct sc_log_name){.is_compact = sc_str_ends(name, SC_STR(SC_LOG_COMPACT))};
    name.n -= ret->is_compact ? strlen(SC_LOG_COMPACT) : 0;
    if (!name.n || name.n > BATCH_DIGITS_MAX || (name.n > 1 && name.p[0] == '0'))
        return false;
    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] < '0' || name.p[i] > '9')
            return false;
        ret->batch_id = ret->batch_id * 10 + (name.p[i] - '0');
    }
    return true;
}

static int by_batch(const void *left, const void *right) {
    const struct sc_log_name *l = left;
    const struct sc_log_name *r = right;
    if (l->batch_id != r->batch_id)
        return l->batch_id < r->batch_id ? -1 : 1;
    return l->is_compact - r->is_compact;
}

struct sc_error *sc_log_list(const struct sc_metadata_log *log, struct sc_arena *a, struct sc_log_name **ret,
                             size_t *ret_n) {
    struct sc_file_info *files;
    size_t n;
    *ret_n = 0;
    SC_TRY(sc_list_if_exists(a, log->storage, log->directory, &files, &n));
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_log_name, n));
    for (size_t i = 0; i < n; i++)
        *ret_n += !files[i].is_dir && parse_name(sc_path_base(files[i].path), &(*ret)[*ret_n]);
    qsort(*ret, *ret_n, sizeof **ret, by_batch);
    return NULL;
}

static struct sc_error *read_whole(const struct sc_metadata_log *log, const char *name, struct sc_file *file,
                                   struct sc_arena *a, const struct sc_cancel *cancel, struct sc_str *ret) {
    const struct sc_storage *s = log->storage;
    uint64_t size = s->size(s->self, file);
    if (size > FILE_BYTES_MAX)
        return sc_log_corrupt(log, name, "the file is larger than 1 GiB");
    char *text = sc_arena_alloc(a, size + 1);
    SC_TRY_ALLOC(text);
    *ret = (struct sc_str){text, size};
    return size ? s->read(s->self, file, 0, text, size, cancel) : NULL;
}

struct sc_error *sc_log_read(const struct sc_metadata_log *log, const char *name, struct sc_arena *a,
                             const struct sc_cancel *cancel, struct sc_str *ret) {
    const struct sc_storage *s = log->storage;
    struct sc_file *file;
    struct path path;
    SC_TRY(join(log->directory, name, &path));
    SC_TRY(s->open(s->self, path.str, cancel, &file));
    struct sc_error *e = read_whole(log, name, file, a, cancel, ret);
    s->close(s->self, file);
    return e;
}

/* Spark keeps a checksum beside each local file, and would hold other contents of that name against it. */
static struct sc_error *remove_checksum(const struct sc_metadata_log *log, const char *name) {
    struct path path;
    if (sc_storage_is_remote(log->storage, log->directory))
        return NULL;
    SC_TRY(join(log->directory, SC_F(".%s.crc", name), &path));
    return log->storage->remove(log->storage->self, path.str);
}

static struct sc_error *check_absent(const struct sc_storage *s, const struct path *path) {
    struct sc_file_info info;
    bool exists = false;
    if (sc_storage_is_remote(s, path->str)) {
        struct sc_error *e = s->remote->stat(s->self, path->str, &info);
        exists = !e;
        SC_TRY(sc_ignore_not_found(e));
    } else {
        SC_TRY(sc_path_exists(s, path->str, &exists));
    }
    return exists ? SC_ERR(STREAM_CONCURRENT, {"path", path->text}) : NULL;
}

static struct sc_error *put(const struct sc_metadata_log *log, const char *name, const struct sc_buf *text) {
    const struct sc_storage *s = log->storage;
    struct path path;
    bool is_created;
    SC_TRY(join(log->directory, name, &path));
    SC_TRY(check_absent(s, &path)); /* put_if_absent may take a file with the same text for its own */
    SC_TRY(sc_lock_check(s, log->lock));
    SC_TRY(remove_checksum(log, name));
    SC_TRY(s->put_if_absent(s->self, path.str, (struct sc_str){(const char *)text->p, text->n}, &is_created));
    return is_created ? NULL : SC_ERR(STREAM_CONCURRENT, {"path", path.text});
}

struct sc_error *sc_log_put(const struct sc_metadata_log *log, const char *name, struct sc_buf *text) {
    struct sc_error *e = text->failed ? sc_error_no_memory() : put(log, name, text);
    sc_buf_free(text);
    return e;
}

struct sc_error *sc_log_remove(const struct sc_metadata_log *log, const char *name) {
    const struct sc_storage *s = log->storage;
    struct path path;
    SC_TRY(join(log->directory, name, &path));
    if (sc_storage_kind(s, path.str) == SC_STORAGE_OBJECTS) /* `remove` would list the prefix first */
        return s->remote->remove_files(s->self, &path.str, 1);
    SC_TRY(s->remove(s->self, path.str));
    return remove_checksum(log, name);
}

/* ---- text ---- */

bool sc_log_next_line(struct sc_str *text, struct sc_str *ret) {
    if (!text->n)
        return false;
    const char *end = memchr(text->p, '\n', text->n);
    *ret = (struct sc_str){text->p, end ? (size_t)(end - text->p) : text->n};
    *text = sc_str_sub(*text, ret->n + (end != NULL), text->n);
    ret->n -= sc_str_ends(*ret, SC_STR("\r"));
    return true;
}

struct sc_error *sc_log_corrupt(const struct sc_metadata_log *log, const char *name, const char *reason) {
    struct path path;
    SC_TRY(join(log->directory, name, &path));
    return SC_ERR(STREAM_CHECKPOINT, {"path", path.text}, {"reason", reason},
                  {"remedy", "Restore the file from a backup, or start the query with a new location"});
}

struct sc_error *sc_log_check_version(const struct sc_metadata_log *log, const char *name, struct sc_str *text,
                                      int newest) {
    struct sc_str line;
    struct sc_log_name version;
    if (!sc_log_next_line(text, &line))
        return sc_log_corrupt(log, name, "the file is empty");
    if (!sc_str_starts(line, SC_STR("v")) || !parse_name(sc_str_sub(line, 1, line.n), &version) || version.is_compact)
        return sc_log_corrupt(log, name, "its first line is not a version");
    if (version.batch_id < 1 || version.batch_id > newest)
        return sc_log_corrupt(log, name, SC_F("its format, version %" PRId64 ", is not supported", version.batch_id));
    return NULL;
}

struct sc_error *sc_log_parse_object(const struct sc_metadata_log *log, const char *name, struct sc_str line,
                                     json_t **ret) {
    *ret = json_loadb(line.p, line.n, 0, NULL);
    if (json_is_object(*ret))
        return NULL;
    json_decref(*ret);
    *ret = NULL;
    return sc_log_corrupt(log, name, "it has a line that is not a JSON object");
}

struct sc_str sc_log_string(const json_t *value) {
    return (struct sc_str){json_string_value(value), json_string_length(value)};
}
