/* The file source. It lists its directory, writes the files that it has not seen to its log as a batch, and gives that
 * batch's number as the offset, so an offset stands for the same files in every run. */
#include "source.h"

#include "base/map.h"
#include "base/names/name.h"
#include "base/remote.h"
#include "base/uri.h"
#include "file_log.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/files/remote.h"
#include "sink_log.h"

#define EAGER_POLLS 100 /* listings without a new file, before the source slows down */
#define IDLE_POLL_MS 200
#define SEEN_SLACK 1024u
#define CLOCK_SKEW_MS 86400000 /* a file that is further ahead has a wrong date */

struct seen {
    struct sc_arena mem;
    struct sc_map times; /* path to its int64_t mtime_ms */
    size_t n_at_purge;
    int64_t newest_ms;
};

struct file_source {
    struct sc_stream_source source; /* first */
    struct sc_arena mem;
    const struct sc_file_input *input;
    enum sc_trigger trigger;
    struct sc_file_log log;
    struct sc_relation_cache *relations;
    struct seen seen;
    struct sc_arena listed_mem;
    struct sc_listing batch;   /* the files of log.latest, if they come from the last listing */
    struct sc_listing pending; /* the rest of that listing, in the order of reading */
    bool has_listed;
    unsigned idle_polls;
    int64_t cleaned; /* the last batch whose files were; -1: none in this run */
};

/* ---- offsets ---- */

static struct sc_error *parse_offset(const struct file_source *s, struct sc_str text, int64_t *ret) {
    *ret = -1;
    if (!text.p)
        return NULL;
    json_t *json = json_loadb(text.p, text.n, JSON_DECODE_ANY, NULL);
    const json_t *number = json_is_object(json) ? json_object_get(json, "logOffset") : json;
    *ret = json_is_integer(number) ? json_integer_value(number) : -1;
    json_decref(json);
    if (*ret < 0)
        return SC_ERR(
            STREAM_CHECKPOINT, {"path", s->log.log.directory.p},
            {"reason", SC_F(SC_STR_FMT " is not an offset of a file source", SC_STR_ARG(sc_str_sub(text, 0, 100)))},
            {"remedy", "Restore the query's sources, or start it with a new checkpoint"});
    if (*ret > s->log.latest)
        return sc_log_corrupt(&s->log.log, SC_LOG_NAME(*ret, false), "the file is missing, although a batch needs it");
    return NULL;
}

/* ---- files that were read ---- */

static struct sc_str key_of(const struct file_source *s, struct sc_str path) {
    return s->input->name_only ? sc_path_base(path) : path;
}

static int64_t expiry_ms(const struct file_source *s) {
    return s->seen.newest_ms - s->input->max_age_ms;
}

static bool is_new(const struct file_source *s, const struct sc_file_info *file) {
    const int64_t *seen_ms = sc_map_get(&s->seen.times, key_of(s, file->path));
    return file->mtime_us / 1000 >= expiry_ms(s) && (!seen_ms || *seen_ms < expiry_ms(s));
}

static struct sc_error *remember(struct seen *seen, struct sc_str key, int64_t mtime_ms) {
    int64_t *value = SC_NEW(&seen->mem, int64_t);
    if (!value || !sc_map_put(&seen->mem, &seen->times, key, value))
        return sc_error_no_memory();
    *value = mtime_ms;
    return NULL;
}

static struct sc_error *forget_expired(struct file_source *s) {
    struct seen kept = {.newest_ms = s->seen.newest_ms};
    struct sc_error *e = NULL;
    for (size_t i = 0; !e && i < s->seen.times.n; i++) {
        const struct sc_map_entry *entry = &s->seen.times.entries[i];
        if (*(const int64_t *)entry->value >= expiry_ms(s))
            e = remember(&kept, entry->key, *(const int64_t *)entry->value);
    }
    kept.n_at_purge = kept.times.n;
    sc_arena_free(e ? &kept.mem : &s->seen.mem);
    if (!e)
        s->seen = kept;
    return e;
}

/* A file from the future must not make those of the present expire. */
static struct sc_error *remember_all(struct file_source *s, const struct sc_logged_files *files, int64_t now_ms) {
    for (const struct sc_logged_file *file = files->v; files->n && file < files->v + files->n; file++) {
        SC_TRY(remember(&s->seen, key_of(s, file->path), file->mtime_ms));
        if (file->mtime_ms <= now_ms + CLOCK_SKEW_MS)
            s->seen.newest_ms = SC_MAX(s->seen.newest_ms, SC_MIN(file->mtime_ms, now_ms));
    }
    return s->seen.times.n > 2 * s->seen.n_at_purge + SEEN_SLACK ? forget_expired(s) : NULL;
}

/* ---- new batches ---- */

static int oldest_first(const void *left, const void *right) {
    const struct sc_file_info *l = left;
    const struct sc_file_info *r = right;
    return l->mtime_us == r->mtime_us ? sc_str_cmp(l->path, r->path) : l->mtime_us < r->mtime_us ? -1 : 1;
}

static int latest_first(const void *left, const void *right) {
    return -oldest_first(left, right);
}

static struct sc_error *list_all(struct file_source *s, struct sc_run *x, struct sc_listing *ret) {
    const struct sc_table *t = &s->input->table;
    struct sc_reader_env quiet = x->reader;
    struct sc_scope own = x->scope;
    const struct sc_scope *scope;
    struct sc_folders folders;
    bool is_output = false;
    uint32_t n = 0;
    quiet.warner = NULL; /* files that were read may be gone */
    own.env = &quiet;
    SC_TRY(sc_scope_for_table(x->a, &own, t, &scope));
    if (s->input->cleaning != SC_CLEAN_OFF)
        SC_TRY(sc_sink_log_exists(x->a, scope, t, &is_output));
    if (is_output)
        return SC_ERR(STREAM_OPTION, {"option", "cleanSource"}, {"source", "the file source"},
                      {"reason", "cannot be used on the output directory of a streaming query"});
    struct sc_locker locker = x->txn.locker;
    locker.storage = scope->env->storage;
    SC_TRY(sc_ignore_not_found(sc_folders_list(x->a, scope, t, &locker, &ret->v, &n, &folders)));
    ret->n = n;
    return NULL;
}

static struct sc_error *list_new(struct file_source *s, struct sc_run *x) {
    struct sc_listing all = {0};
    SC_TRY(list_all(s, x, &all));
    sc_arena_reset(&s->listed_mem);
    s->batch = (struct sc_listing){0};
    s->pending = (struct sc_listing){0};
    s->has_listed = true;
    size_t n = 0;
    for (size_t i = 0; i < all.n; i++) {
        SC_TRY(sc_path_normalize(x->a, &all.v[i].path));
        if (is_new(s, &all.v[i]))
            all.v[n++] = all.v[i];
    }
    if (!n)
        return NULL;
    qsort(all.v, n, sizeof *all.v, s->input->latest_first ? latest_first : oldest_first);
    SC_TRY_ALLOC(s->pending.v = SC_NEW_N(&s->listed_mem, struct sc_file_info, n));
    for (; s->pending.n < n; s->pending.n++) {
        struct sc_file_info *file = &s->pending.v[s->pending.n];
        *file = all.v[s->pending.n];
        SC_TRY_ALLOC((file->path = sc_arena_str(&s->listed_mem, file->path)).p);
    }
    return NULL;
}

/* How many of the pending files the limits allow: at least one, however large it is. */
static size_t batch_size(const struct file_source *s) {
    uint64_t bytes = 0;
    if (s->trigger == SC_TRIGGER_ONCE)
        return s->pending.n;
    for (size_t n = 0; n < s->pending.n; n++) {
        bytes += s->pending.v[n].size;
        if (n && (n >= (uint64_t)s->input->max_files || bytes > (uint64_t)s->input->max_bytes))
            return n;
    }
    return s->pending.n;
}

static bool needs_listing(const struct file_source *s) {
    if (s->trigger == SC_TRIGGER_AVAILABLE_NOW)
        return !s->has_listed;
    return s->input->latest_first || batch_size(s) == s->pending.n;
}

static struct sc_error *log_batch(struct file_source *s, struct sc_run *x) {
    struct sc_listing batch = {s->pending.v, batch_size(s)};
    struct sc_logged_files files = {SC_NEW_N(x->a, struct sc_logged_file, batch.n), batch.n};
    SC_TRY_ALLOC(files.v);
    for (size_t i = 0; i < batch.n; i++)
        files.v[i] = (struct sc_logged_file){batch.v[i].path, batch.v[i].mtime_us / 1000};
    if (s->log.latest < 0)
        SC_TRY(sc_log_make_directory(s->log.log.storage, s->log.log.directory));
    SC_TRY(sc_file_log_add(&s->log, s->log.latest + 1, &files, x->env.now_us / 1000, x->a));
    s->batch = batch;
    s->pending = (struct sc_listing){batch.v + batch.n, s->pending.n - batch.n};
    if (s->trigger != SC_TRIGGER_AVAILABLE_NOW)
        s->pending.n = SC_MIN(s->pending.n, (size_t)s->input->max_cached);
    return remember_all(s, &files, x->env.now_us / 1000);
}

static struct sc_error *offer(struct sc_stream_source *source, struct sc_run *x, struct sc_str start, sc_ms wait_ms,
                              struct sc_source_offer *ret) {
    struct file_source *s = (struct file_source *)source;
    int64_t done;
    (void)wait_ms;
    *ret = (struct sc_source_offer){.end = start};
    SC_TRY(parse_offset(s, start, &done));
    if (source->commit && s->cleaned < 0) /* the last run may have ended before it cleaned */
        SC_TRY(source->commit(source, x, start));
    if (needs_listing(s))
        SC_TRY(list_new(s, x));
    /* After a crash the log may be ahead, with a batch that is full already. */
    if (s->pending.n && (done == s->log.latest || s->trigger == SC_TRIGGER_ONCE))
        SC_TRY(log_batch(s, x));
    s->idle_polls = done < s->log.latest ? 0 : SC_MIN(s->idle_polls + 1, (unsigned)EAGER_POLLS);
    if (s->idle_polls == EAGER_POLLS && !sc_conf_get(&x->s->conf, "spark.sql.streaming.pollingDelay"))
        ret->retry_ms = IDLE_POLL_MS;
    if (done < s->log.latest)
        SC_TRY_ALLOC((ret->end = sc_str_c(sc_arena_printf(x->a, "{\"logOffset\":%" PRId64 "}", s->log.latest))).p);
    return NULL;
}

/* ---- reading ---- */

/* The log has neither sizes nor versions. */
static struct sc_error *find_logged(struct file_source *s, struct sc_run *x, const struct sc_scope *scope,
                                    int64_t start, int64_t end, struct sc_listing *ret) {
    const struct sc_table *t = &s->input->table;
    const struct sc_storage *storage = scope->env->storage;
    bool may_be_missing = sc_option_find(t->options, t->n_options, "ignoreMissingFiles")
                              ? sc_option_is_on(t->options, t->n_options, "ignoreMissingFiles")
                              : sc_conf_flag(scope->conf, "spark.sql.files.ignoreMissingFiles", false);
    struct sc_logged_files logged = {0};
    SC_TRY(sc_file_log_read_range(&s->log, start, end, x->a, x->r->cancel, &logged));
    *ret = (struct sc_listing){SC_NEW_N(x->a, struct sc_file_info, logged.n)};
    SC_TRY_ALLOC(ret->v);
    for (size_t i = 0; i < logged.n; i++) {
        struct sc_str path = logged.v[i].path;
        struct sc_file_info *found;
        size_t n;
        SC_TRY(sc_cancel_check(x->r->cancel));
        SC_TRY(sc_list_if_exists(x->a, storage, path, &found, &n));
        if (n == 1 && sc_str_eq(found->path, path))
            ret->v[ret->n++] = *found;
        else if (!may_be_missing)
            return SC_ERR(STREAM_SOURCE, {"source", s->source.description},
                          {"action", SC_F("read " SC_STR_FMT, SC_STR_ARG(path))},
                          {"reason", "the file no longer exists; restore it, or set the option ignoreMissingFiles"});
    }
    return NULL;
}

/* The directory may have been empty when the stream was defined, so that its partition columns passed for others. */
static uint32_t count_partition_columns(const struct sc_table *t, const struct sc_folders *folders) {
    uint32_t n = t->n_partition;
    for (bool found = true; found && n + 1 < t->n_columns; n += found) {
        found = false;
        for (uint32_t i = 0; i < folders->n; i++)
            found |=
                sc_names_match(SC_NAMES(t->columns, t->n_columns, name), t->n_columns - 1 - n, folders->fields[i].name);
    }
    return n;
}

/* A cached plan would take the relation for all of the directory, or for another batch, and list it again. */
static struct sc_error *detach(const struct file_source *s, struct sc_arena *a, int64_t start, int64_t end,
                               const struct sc_relation **relation) {
    struct sc_relation *copy = SC_NEW(a, struct sc_relation);
    const char *name = sc_arena_printf(a, "%s, batches %" PRId64 " to %" PRId64 " of %s", s->source.description,
                                       start + 1, end, s->log.log.directory.p);
    if (!copy || !name)
        return sc_error_no_memory();
    *copy = **relation;
    copy->name = sc_str_c(name);
    copy->backing.table = NULL;
    *relation = copy;
    return NULL;
}

/* A file that was listed between its creation and its first write would be skipped for good. Spark reads it, because it
 * looks at each file again after logging the batch. */
static bool has_empty_file(const struct sc_listing *files) {
    for (size_t i = 0; i < files->n; i++)
        if (!files->v[i].size)
            return true;
    return false;
}

static struct sc_error *read_batch(struct sc_stream_source *source, struct sc_run *x, struct sc_str start,
                                   struct sc_str end, const struct sc_relation **ret) {
    struct file_source *s = (struct file_source *)source;
    struct sc_table t = s->input->table;
    struct sc_listing files = s->batch;
    struct sc_scope unprobed = x->scope;
    const struct sc_scope *scope;
    struct sc_folders folders;
    int64_t first;
    int64_t last;
    unprobed.skips_probes = true;
    s->batch.n = 0; /* if the batch is repeated, its files have changed */
    SC_TRY(parse_offset(s, start, &first));
    SC_TRY(parse_offset(s, end, &last));
    SC_TRY(sc_scope_for_table(x->a, &unprobed, &t, &scope));
    if (!files.n || last != s->log.latest || first != last - 1 || has_empty_file(&files))
        SC_TRY(find_logged(s, x, scope, first, last, &files));
    SC_TRY(sc_folders_of_chosen(x->a, scope, &t, &files, &folders));
    t.n_partition = count_partition_columns(&t, &folders);
    SC_TRY(sc_relation_of_files(s->relations, scope, &x->r->hold, &t, &files, &folders, SC_FILES_BATCH, ret));
    return detach(s, x->a, first, last, ret);
}

/* ---- cleaning ---- */

static struct sc_error *clean_file(const struct sc_file_input *input, struct sc_arena *a,
                                   const struct sc_storage *storage, const struct sc_logged_file *file) {
    struct sc_str path = file->path;
    struct sc_file_info *found;
    size_t n;
    SC_TRY(sc_list_if_exists(a, storage, path, &found, &n));
    if (n != 1 || !sc_str_eq(found->path, path))
        return NULL;
    if (found->mtime_us / 1000 != file->mtime_ms)
        return SC_ERR(FILE_CHANGED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
    if (input->cleaning == SC_CLEAN_DELETE)
        return storage->remove(storage->self, path);
    struct sc_str target = sc_path_join(a, input->archive, sc_str_sub(path, sc_uri_root(path).n + 1, path.n));
    SC_TRY_ALLOC(target.p);
    SC_TRY(storage->make_dir(storage->self, sc_path_parent(target)));
    return storage->move(storage->self, path, target);
}

/* As in Spark, a file that cannot be cleaned does not stop the query. */
static struct sc_error *clean(struct sc_stream_source *source, struct sc_run *x, struct sc_str end) {
    struct file_source *s = (struct file_source *)source;
    const struct sc_table *t = &s->input->table;
    struct sc_logged_files files = {0};
    const struct sc_storage *storage;
    int64_t batch_id;
    SC_TRY(parse_offset(s, end, &batch_id));
    if (batch_id <= s->cleaned)
        return NULL;
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, t->options, t->n_options, x->r->cancel, &storage));
    SC_TRY(sc_file_log_read_range(&s->log, s->cleaned < 0 ? batch_id - 1 : s->cleaned, batch_id, x->a, x->r->cancel,
                                  &files));
    s->cleaned = batch_id;
    for (size_t i = 0; i < files.n; i++) {
        struct sc_error *e = clean_file(s->input, x->a, storage, &files.v[i]);
        char why[SC_WARNING_MAX_BYTES];
        if (!e)
            continue;
        sc_error_message(e, why, sizeof why);
        sc_error_free(e);
        sc_warn(x->s->env.warner, "cleanSource has left a file in place: %s", why);
    }
    return NULL;
}

/* ---- lifetime ---- */

static void close_source(struct sc_stream_source *source) {
    struct file_source *s = (struct file_source *)source;
    sc_relation_cache_free(s->relations);
    sc_arena_free(&s->seen.mem);
    sc_arena_free(&s->listed_mem);
    sc_arena_free(&s->mem);
    free(s);
}

static struct sc_error *recover(struct file_source *s, struct sc_run *x, const struct sc_source_context *context) {
    struct sc_str path = s->input->table.path;
    struct sc_logged_files files = {0};
    s->source.description = sc_arena_printf(&s->mem, "FileStreamSource[%s" SC_STR_FMT "]",
                                            path.p[0] == '/' ? "file:" : "", SC_STR_ARG(path));
    s->log = (struct sc_file_log){{context->storage, sc_arena_str(&s->mem, context->directory)}, SC_FILE_LOG_SOURCE};
    if (!s->source.description || !s->log.log.directory.p)
        return sc_error_no_memory();
    SC_TRY(sc_relation_cache_new(&s->relations));
    SC_TRY(sc_file_log_open(&s->log, &x->s->conf, x->a));
    if (s->log.latest >= 0)
        SC_TRY(sc_log_sync(&s->log.log));
    SC_TRY(sc_file_log_read(&s->log, x->a, x->r->cancel, &files));
    return remember_all(s, &files, x->env.now_us / 1000);
}

struct sc_error *sc_file_source_open(struct sc_run *x, const struct sc_source_context *context,
                                     struct sc_stream_source **ret) {
    const struct sc_file_input *input = context->input->details;
    struct file_source *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct file_source){
        .source = {.offer = offer, .read = read_batch, .commit = input->cleaning ? clean : NULL, .close = close_source},
        .input = input,
        .trigger = context->trigger,
        .cleaned = -1,
    };
    struct sc_error *e = recover(s, x, context);
    if (e)
        close_source(&s->source);
    *ret = e ? NULL : &s->source;
    return e;
}
