#include "catalog.h"

#include "base/remote.h"
#include "metrics/eventlog/replay.h"
#include "net/loop/loop.h"

struct scanner {
    const struct sc_history_scan *scan;
    struct sc_history_catalog *catalog;
    struct sc_arena listing_arena, log_arena;
    sc_ms spent_ms;
};

/* ---- one log ---- */

static void summarize_event(void *arg, const struct sc_event *event) {
    struct sc_app_summary *summary = arg;
    if (event->type == SC_EV_APP_END) {
        summary->end_unix_ms = event->at;
        summary->is_completed = true;
        return;
    }
    snprintf(summary->id, sizeof summary->id, "%s", event->app->id ? event->app->id : "");
    snprintf(summary->name, sizeof summary->name, "%s", event->text ? event->text : "");
    snprintf(summary->user, sizeof summary->user, "%s", event->app->user ? event->app->user : "");
    snprintf(summary->version, sizeof summary->version, "%s", event->app->version);
    summary->start_unix_ms = event->app->unix_ms;
}

static struct sc_error *summarize(struct scanner *s, const struct sc_logged_app *log, struct sc_history_app *app) {
    struct sc_replay_report report;
    app->summary = (struct sc_app_summary){0};
    struct sc_replay replay = {s->scan->storage, log, s->scan->cancel, summarize_event, &app->summary, true};
    SC_TRY(sc_log_replay(&replay, &report));
    memcpy(app->attempt, report.attempt, sizeof app->attempt);
    app->must_read_again = report.may_be_transient;
    app->problem = NULL;
    if (strchr(app->summary.id, '/') || strchr(app->attempt, '/') || app->summary.id[0] == '.') {
        app->summary.id[0] = 0;
        app->problem = "Its application's id is not valid.";
    } else if (!app->summary.id[0] && !report.may_be_transient) {
        app->problem = "It is not an event log, or ends before its application starts.";
    } else if (report.problem[0]) {
        SC_TRY_ALLOC(app->problem = sc_arena_strdup(&s->log_arena, report.problem));
    }
    return NULL;
}

/* `app` is as the previous scan left it, or zeroed. */
static struct sc_error *update(struct scanner *s, const struct sc_file_info *entry, struct sc_history_app *app) {
    bool is_final = app->summary.is_completed && !app->is_in_progress && !app->must_read_again;
    if (is_final && app->source.mtime_us == entry->mtime_us && app->source.size == entry->size)
        return NULL;
    struct sc_logged_app log;
    SC_TRY(sc_log_describe(s->scan->storage, &s->log_arena, entry, &log));
    const uint64_t state[] = {sc_hash_bytes(entry->path.p, entry->path.n), log.bytes, (uint64_t)log.mtime_us,
                              log.n_files, log.is_in_progress};
    uint64_t version = sc_hash_bytes(state, sizeof state);
    bool has_only_grown = app->summary.id[0] && app->is_in_progress && log.is_in_progress && log.bytes >= app->bytes;
    if (app->must_read_again || (version != app->version && !has_only_grown))
        SC_TRY(summarize(s, &log, app));
    app->version = version;
    app->bytes = log.bytes;
    app->is_in_progress = log.is_in_progress;
    app->summary.updated_unix_ms = log.mtime_us / 1000;
    return NULL;
}

static struct sc_error *note_failure(struct scanner *s, struct sc_history_app *app, struct sc_error *e) {
    if (!e || e->cls == SC_E_CANCELLED || e->cls == SC_E_OUT_OF_MEMORY)
        return e;
    char message[512];
    sc_error_message(e, message, sizeof message);
    sc_error_free(e);
    app->must_read_again = true;
    SC_TRY_ALLOC(app->problem = sc_arena_strdup(&s->log_arena, message));
    return NULL;
}

static struct sc_error *add_entry(struct scanner *s, const struct sc_file_info *entry) {
    struct sc_history_catalog *catalog = s->catalog;
    const struct sc_history_app *known =
        s->scan->previous ? sc_map_get(&s->scan->previous->by_path, entry->path) : NULL;
    if (!known && s->spent_ms > s->scan->budget_ms) {
        catalog->is_partial = true;
        return NULL;
    }
    struct sc_history_app *app = SC_NEW(&catalog->arena, struct sc_history_app);
    SC_TRY_ALLOC(app);
    if (known)
        *app = *known;
    sc_ms start = sc_now(sc_system_clock());
    sc_arena_reset(&s->log_arena);
    SC_TRY(note_failure(s, app, update(s, entry, app)));
    s->spent_ms += known ? 0 : sc_now(sc_system_clock()) - start;
    app->source = *entry;
    SC_TRY_ALLOC((app->source.path = sc_arena_str(&catalog->arena, entry->path)).p);
    if (app->problem)
        SC_TRY_ALLOC(app->problem = sc_arena_strdup(&catalog->arena, app->problem));
    if (app->summary.id[0])
        catalog->apps[catalog->n_apps++] = app;
    else if (app->problem && (!app->is_in_progress || app->must_read_again))
        catalog->unreadable[catalog->n_unreadable++] = app;
    return sc_map_put(&catalog->arena, &catalog->by_path, entry->path, app) ? NULL : sc_error_no_memory();
}

/* ---- all logs ---- */

static int compare_entries(const void *a, const void *b) {
    const struct sc_file_info *x = a, *y = b;
    if (x->mtime_us != y->mtime_us)
        return x->mtime_us > y->mtime_us ? -1 : 1;
    return sc_str_cmp(y->path, x->path); /* an object store's directories have no time, and ids count up */
}

/* Of two logs of one attempt, the finished one comes first. */
static int compare_apps(const void *a, const void *b) {
    const struct sc_history_app *x = *(const struct sc_history_app *const *)a;
    const struct sc_history_app *y = *(const struct sc_history_app *const *)b;
    if (x->summary.start_unix_ms != y->summary.start_unix_ms)
        return x->summary.start_unix_ms > y->summary.start_unix_ms ? -1 : 1;
    if (x->is_in_progress != y->is_in_progress)
        return x->is_in_progress - y->is_in_progress;
    return sc_str_cmp(x->source.path, y->source.path);
}

static struct sc_error *index_apps(struct sc_history_catalog *catalog) {
    size_t n = 0;
    qsort(catalog->apps, catalog->n_apps, sizeof *catalog->apps, compare_apps);
    SC_TRY_ALLOC(catalog->latest = SC_NEW_N(&catalog->arena, struct sc_app_summary, catalog->n_apps));
    for (size_t i = 0; i < catalog->n_apps; i++) {
        struct sc_history_app *app = (struct sc_history_app *)(uintptr_t)catalog->apps[i];
        struct sc_str id = sc_str_c(app->summary.id);
        struct sc_str key = app->attempt[0] ? sc_str_c(SC_F("%s/%s", app->summary.id, app->attempt)) : id;
        if (sc_map_get(&catalog->by_id, key))
            continue;
        bool is_latest = !sc_map_get(&catalog->by_id, id);
        if (!sc_map_put(&catalog->arena, &catalog->by_id, key, app) ||
            (is_latest && !sc_map_put(&catalog->arena, &catalog->by_id, id, app)))
            return sc_error_no_memory();
        if (is_latest)
            catalog->latest[catalog->n_latest++] = app->summary;
        catalog->apps[n++] = app;
    }
    catalog->n_apps = n;
    return NULL;
}

static struct sc_error *scan_directory(struct scanner *s) {
    const struct sc_storage *storage = s->scan->storage;
    struct sc_history_catalog *catalog = s->catalog;
    struct sc_file_info *entries = NULL;
    size_t n_all = 0, n = 0;
    struct sc_error *e = storage->list(storage->self, &s->listing_arena, s->scan->directory, &entries, &n_all);
    SC_TRY(sc_storage_kind(storage, s->scan->directory) == SC_STORAGE_OBJECTS ? sc_ignore_not_found(e) : e);
    for (size_t i = 0; i < n_all; i++)
        if (sc_log_is_candidate(&entries[i]))
            entries[n++] = entries[i];
    if (n)
        qsort(entries, n, sizeof *entries, compare_entries);
    catalog->n_omitted = n - SC_MIN(n, (size_t)SC_HISTORY_LOGS_MAX);
    n -= catalog->n_omitted;
    SC_TRY_ALLOC(catalog->apps = SC_NEW_N(&catalog->arena, const struct sc_history_app *, n));
    SC_TRY_ALLOC(catalog->unreadable = SC_NEW_N(&catalog->arena, const struct sc_history_app *, n));
    for (size_t i = 0; i < n; i++) {
        SC_TRY(sc_cancel_check(s->scan->cancel));
        SC_TRY(add_entry(s, &entries[i]));
    }
    return index_apps(catalog);
}

struct sc_error *sc_history_scan(const struct sc_history_scan *scan, struct sc_history_catalog **ret) {
    struct scanner s = {scan, calloc(1, sizeof *s.catalog)};
    SC_TRY_ALLOC(s.catalog);
    struct sc_error *e = scan_directory(&s);
    sc_arena_free(&s.listing_arena);
    sc_arena_free(&s.log_arena);
    if (e)
        sc_history_catalog_free(s.catalog);
    else
        *ret = s.catalog;
    return e;
}

void sc_history_catalog_free(struct sc_history_catalog *catalog) {
    if (!catalog)
        return;
    sc_arena_free(&catalog->arena);
    free(catalog);
}

const struct sc_history_app *sc_history_find(const struct sc_history_catalog *catalog, const char *path,
                                             size_t *ret_length) {
    size_t id_length = strcspn(path, "/");
    *ret_length = path[id_length] ? id_length + 1 + strcspn(path + id_length + 1, "/") : id_length;
    const struct sc_history_app *app = sc_map_get(&catalog->by_id, (struct sc_str){path, *ret_length});
    if (app)
        return app;
    *ret_length = id_length;
    return sc_map_get(&catalog->by_id, (struct sc_str){path, id_length});
}
