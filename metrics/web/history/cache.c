#include "cache.h"

struct sc_history_entry {
    struct sc_history_entry *next;
    char key[256];
    uint64_t version; /* of the log when the replay began */
    sc_ms loaded_at;
    struct sc_history_view view;
};

struct sc_history_load {
    struct sc_history_cache *cache;
    size_t slot;
    struct sc_arena arena;
    struct sc_file_info source;
    struct sc_history_entry *entry;
};

static void free_entry(struct sc_history_entry *entry) {
    if (!entry)
        return;
    sc_status_free(entry->view.status);
    sc_error_free(entry->view.error);
    free(entry);
}

/* NULL if there is none. */
static struct sc_history_entry *take_entry(struct sc_history_cache *cache, const char *key) {
    struct sc_history_entry **link = &cache->entries;
    while (*link && strcmp((*link)->key, key))
        link = &(*link)->next;
    struct sc_history_entry *entry = *link;
    if (entry) {
        *link = entry->next;
        cache->n_entries--;
    }
    return entry;
}

static void put_first(struct sc_history_cache *cache, struct sc_history_entry *entry) {
    entry->next = cache->entries;
    cache->entries = entry;
    if (++cache->n_entries <= cache->capacity)
        return;
    while (entry->next)
        entry = entry->next;
    free_entry(take_entry(cache, entry->key));
}

/* A single file is renamed when its application ends, which may have happened since the scan. */
static struct sc_error *follow_rename(struct sc_history_load *load) {
    const struct sc_storage *storage = load->cache->storage;
    struct sc_file_info *files;
    size_t n;
    if (load->source.is_dir || !sc_str_ends(load->source.path, SC_STR(SC_LOG_IN_PROGRESS)))
        return NULL;
    struct sc_error *e = storage->list(storage->self, &load->arena, load->source.path, &files, &n);
    if (e && e->cls == SC_E_PATH_NOT_FOUND)
        load->source.path.n -= strlen(SC_LOG_IN_PROGRESS);
    return sc_ignore_not_found(e);
}

static struct sc_error *replay(struct sc_history_load *load) {
    const struct sc_history_cache *cache = load->cache;
    struct sc_history_view *view = &load->entry->view;
    struct sc_logged_app log;
    SC_TRY(follow_rename(load));
    SC_TRY(sc_log_describe(cache->storage, &load->arena, &load->source, &log));
    SC_TRY(sc_status_new(&cache->limits, &view->status));
    return sc_log_replay(&(struct sc_replay){cache->storage, &log, cache->cancel, sc_status_event, view->status},
                         &view->report);
}

static void run_load(void *arg) {
    struct sc_history_load *load = arg;
    struct sc_history_view *view = &load->entry->view;
    view->error = replay(load);
    if (!view->error)
        return;
    sc_status_free(view->status);
    view->status = NULL;
}

static void free_load(struct sc_history_load *load) {
    free_entry(load->entry);
    sc_arena_free(&load->arena);
    free(load);
}

static void finish_load(void *arg) {
    struct sc_history_load *load = arg;
    struct sc_history_cache *cache = load->cache;
    load->entry->loaded_at = sc_now(sc_system_clock());
    free_entry(take_entry(cache, load->entry->key));
    put_first(cache, load->entry);
    load->entry = NULL;
    cache->loads[load->slot] = NULL;
    cache->n_replays++;
    free_load(load);
    cache->on_loaded(cache->arg);
}

/* Without a free slot or memory nothing begins; the caller asks again. */
static void begin_load(struct sc_history_cache *cache, const struct sc_history_app *app, const char *key) {
    size_t slot = SC_COUNTOF(cache->loads);
    for (size_t i = 0; i < SC_COUNTOF(cache->loads); i++) {
        if (!cache->loads[i])
            slot = i;
        else if (!strcmp(cache->loads[i]->entry->key, key))
            return;
    }
    struct sc_history_load *load = slot < SC_COUNTOF(cache->loads) ? malloc(sizeof *load) : NULL;
    if (!load)
        return;
    *load = (struct sc_history_load){cache, slot, .source = app->source, .entry = calloc(1, sizeof *load->entry)};
    load->source.path = sc_arena_str(&load->arena, app->source.path);
    if (load->entry) {
        snprintf(load->entry->key, sizeof load->entry->key, "%s", key);
        load->entry->version = app->version;
    }
    if (load->entry && load->source.path.p && sc_loop_work(cache->loop, run_load, finish_load, load))
        cache->loads[slot] = load;
    else
        free_load(load);
}

static bool is_current(const struct sc_history_cache *cache, const struct sc_history_entry *entry,
                       const struct sc_history_app *app) {
    bool may_improve = entry->view.error || entry->view.report.may_be_transient;
    return entry->version == app->version &&
           !(may_improve && sc_now(sc_system_clock()) - entry->loaded_at >= cache->retry_ms);
}

const struct sc_history_view *sc_history_cache_get(struct sc_history_cache *cache, const struct sc_history_app *app,
                                                   sc_ms asked_at, bool *ret_is_current) {
    const char *key = SC_F("%s/%s", app->summary.id, app->attempt);
    struct sc_history_entry *entry = take_entry(cache, key);
    if (entry)
        put_first(cache, entry);
    /* A log may grow faster than it can be read. */
    *ret_is_current = entry && (is_current(cache, entry, app) || entry->loaded_at >= asked_at);
    if (!*ret_is_current)
        begin_load(cache, app, key);
    return entry ? &entry->view : NULL;
}

void sc_history_cache_free(struct sc_history_cache *cache) {
    while (cache->entries)
        free_entry(take_entry(cache, cache->entries->key));
}
