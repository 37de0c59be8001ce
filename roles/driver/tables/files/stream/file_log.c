#include "file_log.h"

#include "base/json_writer.h"
#include "base/remote.h"
#include "base/uri.h"
#include "base/utf8.h"
#include "roles/common/conf/flag.h"
#include "roles/common/storage/path.h"

#define DEFAULT_INTERVAL 10
#define DEFAULT_RETAINED 100
#define DEFAULT_CLEANUP_DELAY_MS 600000
#define BLOCK_BYTES 33554432 /* what Hadoop reports for local files; nobody reads it */

/* ---- paths, which are logged as java.net.URI spells them ---- */

/* The controls and spaces beyond ASCII. */
static bool is_blank(struct sc_str character) {
    const unsigned char *p = (const unsigned char *)character.p;
    if (character.n == 2)
        return p[0] == 0xc2 && p[1] <= 0xa0;
    unsigned c = character.n == 3 ? (p[0] & 0xfu) << 12 | (p[1] & 0x3fu) << 6 | (p[2] & 0x3fu) : 0;
    return c == 0x1680 || (c >= 0x2000 && c <= 0x200a) || c == 0x2028 || c == 0x2029 || c == 0x202f || c == 0x205f ||
           c == 0x3000;
}

static bool is_plain(char c) {
    return (sc_lower(c) >= 'a' && sc_lower(c) <= 'z') || (c >= '0' && c <= '9') ||
           (c && strchr("_-!.~'()*,;:$&+=/@", c));
}

/* With its quotes; nothing in it needs JSON's escapes. */
static void put_uri(struct sc_buf *b, struct sc_str path) {
    path = sc_str_starts(path, SC_STR("file:")) ? sc_str_sub(path, strlen("file:"), path.n) : path;
    while (sc_str_starts(path, SC_STR("//")))
        path = sc_str_sub(path, 1, path.n);
    sc_put_fmt(b, "\"%s", sc_str_starts(path, SC_STR("/")) ? "file://" : "");
    while (path.n) {
        size_t n = sc_utf8_char(path);
        struct sc_str character = sc_str_sub(path, 0, n ? n : 1);
        bool stays = n > 1 ? !is_blank(character) : is_plain(path.p[0]);
        for (size_t i = 0; i < character.n; i++) {
            if (stays)
                sc_put_u8(b, (uint8_t)character.p[i]);
            else
                sc_uri_put_escape(b, (unsigned char)character.p[i]);
        }
        path = sc_str_sub(path, character.n, path.n);
    }
    sc_put_u8(b, '"');
}

static struct sc_error *parse_uri(const struct sc_storage *s, struct sc_arena *a, struct sc_str uri,
                                  struct sc_str *ret) {
    char *path = sc_arena_alloc(a, uri.n + 1);
    SC_TRY_ALLOC(path);
    *ret = (struct sc_str){path, sc_uri_decode(path, uri, false)};
    return sc_storage_is_remote(s, *ret) ? sc_storage_locate(a, s, ret) : sc_path_normalize(a, ret);
}

/* Of a normalized path. A NUL would cut it short, so that it names another file. */
static bool is_location(struct sc_str path) {
    return sc_path_is_absolute(path) && !sc_str_starts(path, SC_STR("file:")) && !memchr(path.p, 0, path.n);
}

/* ---- entries ---- */

static void put_entry(const struct sc_file_log *l, struct sc_buf *b, int64_t batch_id, const struct sc_logged_file *f) {
    sc_put_u8(b, '\n');
    sc_json_open(b, NULL, '{');
    sc_json_key(b, SC_STR("path"));
    put_uri(b, f->path);
    if (l->kind == SC_FILE_LOG_SOURCE) {
        sc_json_int(b, "timestamp", f->mtime_ms);
        sc_json_int(b, "batchId", batch_id);
    } else {
        sc_json_uint(b, "size", f->size);
        sc_json_bool(b, "isDir", false);
        sc_json_int(b, "modificationTime", f->mtime_ms);
        sc_json_uint(b, "blockReplication", 1);
        sc_json_uint(b, "blockSize", BLOCK_BYTES);
        sc_json_string(b, "action", "add");
    }
    sc_json_close(b, '}');
}

static struct sc_error *parse_entry(const struct sc_file_log *l, const char *name, struct sc_str line,
                                    struct sc_arena *a, struct sc_logged_file *ret) {
    bool is_source = l->kind == SC_FILE_LOG_SOURCE;
    json_t *object;
    SC_TRY(sc_log_parse_object(&l->log, name, line, &object));
    struct sc_str uri = sc_log_string(json_object_get(object, "path"));
    const json_t *time = json_object_get(object, is_source ? "timestamp" : "modificationTime");
    const json_t *number = json_object_get(object, is_source ? "batchId" : "size");
    *ret = (struct sc_logged_file){.mtime_ms = SC_MAX(json_integer_value(time), 0),
                                   .batch_id = is_source ? json_integer_value(number) : -1,
                                   .size = is_source ? 0 : (uint64_t)json_integer_value(number)};
    const bool is_whole = uri.n && json_is_integer(time) && json_is_integer(number) && json_integer_value(number) >= 0;
    struct sc_error *e = is_whole ? parse_uri(l->log.storage, a, uri, &ret->path) : NULL;
    json_decref(object);
    if (e || (is_whole && is_location(ret->path)))
        return e;
    return sc_log_corrupt(&l->log, name, "it has a line that does not describe a file");
}

/* ---- opening ---- */

static struct sc_error *get_setting(const struct sc_conf *conf, const char *key, bool is_time, int64_t *ret) {
    const char *text = sc_conf_get(conf, key);
    if (!text)
        return NULL;
    if (is_time ? sc_parse_ms(sc_str_c(text), 1, ret) && *ret >= 0
                : sc_parse_bytes(sc_str_c(text), 1, ret) && *ret > 0 && *ret <= INT32_MAX)
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid value of %s", key)},
                  {"reason", is_time ? "it must be a time such as 10min" : "it must be a positive integer"});
}

static struct sc_error *get_settings(struct sc_file_log *l, const struct sc_conf *conf) {
    static const char *const keys[][3] = {
        [SC_FILE_LOG_SOURCE] = {"spark.sql.streaming.fileSource.log.compactInterval",
                                "spark.sql.streaming.fileSource.log.cleanupDelay",
                                "spark.sql.streaming.fileSource.log.deletion"},
        [SC_FILE_LOG_SINK] = {"spark.sql.streaming.fileSink.log.compactInterval",
                              "spark.sql.streaming.fileSink.log.cleanupDelay",
                              "spark.sql.streaming.fileSink.log.deletion"},
    };
    l->deletes = sc_conf_flag(conf, keys[l->kind][2], true);
    l->retained = sc_conf_size(conf, "spark.sql.streaming.minBatchesToRetain", DEFAULT_RETAINED);
    l->retained = SC_MAX(l->retained, (int64_t)1);
    SC_TRY(get_setting(conf, keys[l->kind][0], false, &l->interval));
    return get_setting(conf, keys[l->kind][1], true, &l->cleanup_delay_ms);
}

/* Spark finds compact files by arithmetic, so a log keeps the interval that its readers will derive from it. */
static int64_t derive_interval(int64_t wanted, int64_t before, int64_t compacted) {
    if (before >= 0)
        return compacted - before;
    for (int64_t n = wanted; wanted < (compacted + 1) / 2 && n <= SC_MIN((compacted + 1) / 2, wanted + INT16_MAX); n++)
        if ((compacted + 1) % n == 0)
            return n;
    return compacted < 0 ? wanted : compacted + 1;
}

struct sc_error *sc_file_log_open(struct sc_file_log *l, const struct sc_conf *conf, struct sc_arena *scratch) {
    struct sc_log_name *batches;
    int64_t before = -1;
    size_t n;
    l->interval = DEFAULT_INTERVAL;
    l->cleanup_delay_ms = DEFAULT_CLEANUP_DELAY_MS;
    l->compacted = -1;
    if (conf)
        SC_TRY(get_settings(l, conf));
    SC_TRY(sc_log_list(&l->log, scratch, &batches, &n));
    l->oldest = n ? batches[0].batch_id : 0;
    l->latest = n ? batches[n - 1].batch_id : -1;
    for (size_t i = 0; i < n; i++) {
        before = batches[i].is_compact ? l->compacted : before;
        l->compacted = batches[i].is_compact ? batches[i].batch_id : l->compacted;
    }
    l->interval = derive_interval(l->interval, before, l->compacted);
    return NULL;
}

/* ---- reading ---- */

/* Its lines after the version. */
static struct sc_error *read_lines(const struct sc_file_log *l, const char *name, struct sc_arena *a,
                                   const struct sc_cancel *cancel, struct sc_str *ret) {
    *ret = (struct sc_str){0};
    SC_TRY(sc_ignore_not_found(sc_log_read(&l->log, name, a, cancel, ret)));
    if (!ret->p)
        return sc_log_corrupt(&l->log, name, "the file is missing, although later batches need it");
    return sc_log_check_version(&l->log, name, ret, 1);
}

static struct sc_error *read_from(const struct sc_file_log *l, int64_t first, int64_t last, struct sc_arena *a,
                                  const struct sc_cancel *cancel, struct sc_logged_files *ret) {
    for (int64_t id = SC_MAX(first, l->compacted); id <= SC_MAX(last, l->compacted); id++) {
        const char *name = SC_LOG_NAME(id, id == l->compacted);
        struct sc_str text;
        struct sc_str line;
        SC_TRY(read_lines(l, name, a, cancel, &text));
        while (sc_log_next_line(&text, &line)) {
            struct sc_logged_file file;
            SC_TRY(parse_entry(l, name, line, a, &file));
            if (l->kind == SC_FILE_LOG_SINK || (file.batch_id >= first && file.batch_id <= last))
                SC_TRY_ALLOC(sc_vec_push(a, ret, file));
        }
    }
    return NULL;
}

struct sc_error *sc_file_log_read(const struct sc_file_log *l, struct sc_arena *a, const struct sc_cancel *cancel,
                                  struct sc_logged_files *ret) {
    return read_from(l, 0, l->latest, a, cancel, ret);
}

struct sc_error *sc_file_log_read_range(const struct sc_file_log *l, int64_t start, int64_t end, struct sc_arena *a,
                                        const struct sc_cancel *cancel, struct sc_logged_files *ret) {
    return start < end ? read_from(l, start + 1, end, a, cancel, ret) : NULL;
}

/* ---- writing ---- */

static struct sc_error *put_earlier(const struct sc_file_log *l, int64_t now_ms, struct sc_arena *a, struct sc_buf *b) {
    for (int64_t id = SC_MAX(l->compacted, (int64_t)0); id <= l->latest; id++) {
        const char *name = SC_LOG_NAME(id, id == l->compacted);
        struct sc_str text;
        struct sc_str line;
        SC_TRY(read_lines(l, name, a, NULL, &text));
        while (sc_log_next_line(&text, &line)) {
            struct sc_logged_file file = {.mtime_ms = now_ms};
            if (l->retention_ms)
                SC_TRY(parse_entry(l, name, line, a, &file));
            if (now_ms - file.mtime_ms > l->retention_ms)
                continue;
            sc_put_u8(b, '\n');
            sc_put_bytes(b, line.p, line.n);
        }
    }
    return NULL;
}

static struct sc_error *put_batch(struct sc_file_log *l, int64_t batch_id, const struct sc_logged_files *files,
                                  int64_t now_ms, struct sc_arena *a) {
    bool is_compact = (batch_id + 1) % l->interval == 0;
    struct sc_buf text = {0};
    sc_put_fmt(&text, "v1");
    struct sc_error *e = is_compact ? put_earlier(l, now_ms, a, &text) : NULL;
    if (e) {
        sc_buf_free(&text);
        return e;
    }
    for (size_t i = 0; i < files->n; i++)
        put_entry(l, &text, batch_id, &files->v[i]);
    SC_TRY(sc_log_put(&l->log, SC_LOG_NAME(batch_id, is_compact), &text));
    l->oldest = l->latest < 0 ? batch_id : l->oldest;
    l->latest = batch_id;
    l->compacted = is_compact ? batch_id : l->compacted;
    return NULL;
}

/* A reader may have listed it a moment ago, so a file stays for a while after it was written. */
static struct sc_error *remove_if_old(const struct sc_file_log *l, const char *name, int64_t now_ms, struct sc_arena *a,
                                      bool *ret_stays) {
    struct sc_str path = sc_path_join(a, l->log.directory, sc_str_c(name));
    struct sc_file_info *file;
    size_t n;
    SC_TRY_ALLOC(path.p);
    SC_TRY(sc_list_if_exists(a, l->log.storage, path, &file, &n));
    *ret_stays = n && l->cleanup_delay_ms && now_ms - file->mtime_us / 1000 < l->cleanup_delay_ms;
    return n && !*ret_stays ? sc_log_remove(&l->log, name) : NULL;
}

/* Keeps the compact file that the oldest retained batch depends on. */
static struct sc_error *clean_up(struct sc_file_log *l, int64_t now_ms, struct sc_arena *a) {
    int64_t first_retained = l->latest + 1 - l->retained;
    int64_t needed = SC_MIN(first_retained - first_retained % l->interval - 1, l->compacted);
    for (; l->oldest < needed; l->oldest++) {
        bool stays = false;
        SC_TRY(remove_if_old(l, SC_LOG_NAME(l->oldest, (l->oldest + 1) % l->interval == 0), now_ms, a, &stays));
        if (stays)
            break;
    }
    return NULL;
}

struct sc_error *sc_file_log_add(struct sc_file_log *l, int64_t batch_id, const struct sc_logged_files *files,
                                 int64_t now_ms, struct sc_arena *scratch) {
    int64_t last_compaction = (batch_id + 1) / l->interval * l->interval - 1;
    if (l->compacted >= 0 && last_compaction - l->interval > l->latest) /* the last two tell readers the interval */
        SC_TRY(put_batch(l, last_compaction - l->interval, &(struct sc_logged_files){0}, now_ms, scratch));
    for (int64_t id = SC_MAX(l->latest + 1, last_compaction); id < batch_id; id++)
        SC_TRY(put_batch(l, id, &(struct sc_logged_files){0}, now_ms, scratch));
    SC_TRY(put_batch(l, batch_id, files, now_ms, scratch));
    return l->deletes && l->compacted == batch_id ? clean_up(l, now_ms, scratch) : NULL;
}
