#include "private.h"
#include "roles/common/storage/path.h"

/* ---- storage levels ---- */

static const struct {
    const char *name;
    struct sc_storage_level level;
} levels[] = {
    {"NONE", {.replication = 1}},
    {"DISK_ONLY", {.use_disk = true, .replication = 1}},
    {"DISK_ONLY_2", {.use_disk = true, .replication = 2}},
    {"DISK_ONLY_3", {.use_disk = true, .replication = 3}},
    {"MEMORY_ONLY", {.use_memory = true, .deserialized = true, .replication = 1}},
    {"MEMORY_ONLY_2", {.use_memory = true, .deserialized = true, .replication = 2}},
    {"MEMORY_ONLY_SER", {.use_memory = true, .replication = 1}},
    {"MEMORY_ONLY_SER_2", {.use_memory = true, .replication = 2}},
    {"MEMORY_AND_DISK", {.use_disk = true, .use_memory = true, .deserialized = true, .replication = 1}},
    {"MEMORY_AND_DISK_2", {.use_disk = true, .use_memory = true, .deserialized = true, .replication = 2}},
    {"MEMORY_AND_DISK_SER", {.use_disk = true, .use_memory = true, .replication = 1}},
    {"MEMORY_AND_DISK_SER_2", {.use_disk = true, .use_memory = true, .replication = 2}},
    {"OFF_HEAP", {.use_disk = true, .use_memory = true, .use_off_heap = true, .replication = 1}},
};

struct sc_error *sc_storage_level_parse(const struct sc_conf *conf, struct sc_str name, struct sc_storage_level *ret) {
    if (!name.n) {
        const char *configured = sc_conf_get(conf, "spark.sql.defaultCacheStorageLevel");
        name = sc_str_c(configured ? configured : "MEMORY_AND_DISK");
    }
    for (size_t i = 0; i < SC_COUNTOF(levels); i++) {
        if (sc_str_ieqc(name, levels[i].name)) {
            *ret = levels[i].level;
            return NULL;
        }
    }
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid storage level " SC_STR_FMT, SC_STR_ARG(name))},
                  {"reason", "expected a name such as MEMORY_AND_DISK, MEMORY_ONLY or DISK_ONLY"});
}

enum sc_retention_level sc_retention_of(struct sc_storage_level level, const struct sc_warner *warner) {
    if (level.replication > 1)
        sc_warn(warner, "A storage level with %" PRIu32 " replicas was requested, but only one copy is kept.",
                level.replication);
    return level.use_disk && !level.use_memory ? SC_RETAIN_DISK : SC_RETAIN_MEMORY;
}

static bool same_level(struct sc_storage_level a, struct sc_storage_level b) {
    return a.use_disk == b.use_disk && a.use_memory == b.use_memory && a.use_off_heap == b.use_off_heap &&
           a.deserialized == b.deserialized && a.replication == b.replication;
}

/* ---- entries ---- */

struct sc_error *sc_cache_new(struct sc_runner *runner, struct sc_cache **ret) {
    struct sc_cache *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->runner = runner;
    pthread_mutex_init(&c->lock, NULL);
    *ret = c;
    return NULL;
}

void sc_cache_free(struct sc_cache *c) {
    if (!c)
        return;
    sc_cache_clear(c);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

struct sc_error *sc_cache_of(struct sc_session *s, struct sc_cache **ret) {
    *ret = s->env.runner->cache;
    return *ret ? NULL : SC_ERR(UNSUPPORTED_FEATURE, {"feature", "caching in a session without executors"});
}

static void release_entry(struct sc_shared *shared) {
    sc_shared_unref(((struct sc_cache_entry *)shared)->dataset);
}

/* The directory that all matches of a pattern lie in. */
static struct sc_str without_glob(struct sc_str path) {
    for (size_t i = 0; i < path.n; i++)
        if (strchr("*?[{", path.p[i]))
            return sc_path_parent(sc_str_sub(path, 0, i + 1));
    return path;
}

static struct sc_error *note_subplan(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg) {
    struct sc_cache_entry *entry = arg;
    struct sc_arena *a = &entry->shared.mem;
    SC_TRY_ALLOC(sc_vec_push(a, &entry->subplans, f->plan));
    const struct sc_table *table = n->op == SC_L_RELATION ? n->relation.rel->table : NULL;
    for (uint32_t i = 0; table && i <= table->n_more_paths; i++) {
        struct sc_str path = sc_arena_str(a, without_glob(i ? table->more_paths[i - 1] : table->path));
        SC_TRY_ALLOC(path.p);
        SC_TRY(sc_path_normalize(a, &path));
        SC_TRY_ALLOC(sc_vec_push(a, &entry->paths, path));
    }
    return NULL;
}

/* With the lock. */
static struct sc_cache_entry *find(const struct sc_cache *c, struct sc_digest plan) {
    struct sc_cache_entry *entry = c->entries;
    while (entry && !sc_digest_eq(entry->plan, plan))
        entry = entry->next;
    return entry;
}

struct sc_cache_entry *sc_cache_find(struct sc_cache *c, struct sc_digest plan) {
    pthread_mutex_lock(&c->lock);
    struct sc_cache_entry *entry = find(c, plan);
    if (entry)
        sc_shared_ref(entry);
    pthread_mutex_unlock(&c->lock);
    return entry;
}

static struct sc_error *insert(struct sc_cache *c, struct sc_cache_entry *entry, const struct sc_logical *plan,
                               const struct sc_warner *warner) {
    struct sc_fingerprint f;
    SC_TRY_ALLOC(entry->name.p);
    SC_TRY(sc_fingerprint(plan, note_subplan, entry, &f));
    entry->plan = f.plan;
    entry->retention = sc_retention_of(entry->level, warner);
    pthread_mutex_lock(&c->lock);
    const struct sc_cache_entry *existing = find(c, f.plan);
    bool is_at_other_level = existing && !same_level(existing->level, entry->level);
    if (!existing) {
        entry->next = c->entries;
        c->entries = sc_shared_ref(entry);
        atomic_fetch_add(&c->n_entries, 1);
    }
    pthread_mutex_unlock(&c->lock);
    if (is_at_other_level)
        sc_warn(warner, "The data is already cached, and keeps its storage level. Unpersist it first to change that.");
    return NULL;
}

struct sc_error *sc_cache_add(struct sc_session *s, const struct sc_logical *plan, struct sc_str name,
                              struct sc_storage_level level) {
    struct sc_cache *c;
    if (!level.use_disk && !level.use_memory)
        return NULL;
    SC_TRY(sc_cache_of(s, &c));
    struct sc_cache_entry *entry = sc_shared_new(sizeof *entry, release_entry);
    SC_TRY_ALLOC(entry);
    entry->name = sc_arena_str(&entry->shared.mem, name);
    entry->level = level;
    struct sc_error *e = insert(c, entry, plan, s->env.warner);
    sc_shared_unref(entry);
    return e;
}

static struct sc_error *new_dataset(struct sc_cache *c, const struct sc_cache_entry *entry,
                                    const struct sc_logical *plan, struct sc_dataset **ret) {
    struct sc_schema schema = {plan->n_out, calloc((size_t)plan->n_out + 1, sizeof *schema.fields)};
    SC_TRY_ALLOC(schema.fields);
    for (uint32_t i = 0; i < plan->n_out; i++)
        schema.fields[i] = (struct sc_field){plan->out[i].name, plan->out[i].type, true};
    struct sc_error *e = sc_dataset_new(c, entry->name, &schema, ret);
    free(schema.fields);
    if (!e)
        (*ret)->retention.level = entry->retention;
    return e;
}

/* With the lock. Releasing a cached dataset only posts a message. */
static void forget_rows(struct sc_cache_entry *entry) {
    sc_shared_unref(entry->dataset);
    entry->dataset = NULL;
}

struct sc_error *sc_cache_dataset(struct sc_cache *c, struct sc_cache_entry *entry, const struct sc_logical *plan,
                                  uint64_t version, struct sc_dataset **ret) {
    pthread_mutex_lock(&c->lock);
    if (entry->version != version)
        forget_rows(entry);
    entry->version = version;
    struct sc_error *e = entry->dataset ? NULL : new_dataset(c, entry, plan, &entry->dataset);
    if (!e)
        *ret = sc_shared_ref(entry->dataset);
    pthread_mutex_unlock(&c->lock);
    return e;
}

/* ---- invalidation ---- */

static bool contains(const struct sc_cache_entry *entry, struct sc_digest plan) {
    for (size_t i = 0; i < entry->subplans.n; i++)
        if (sc_digest_eq(entry->subplans.v[i], plan))
            return true;
    return false;
}

/* With the lock. */
static void unlink_entry(struct sc_cache *c, struct sc_cache_entry **at) {
    struct sc_cache_entry *entry = *at;
    *at = entry->next;
    atomic_fetch_sub(&c->n_entries, 1);
    forget_rows(entry);
    sc_shared_unref(entry);
}

void sc_cache_remove(struct sc_cache *c, struct sc_digest plan, enum sc_cache_scope scope) {
    pthread_mutex_lock(&c->lock);
    for (struct sc_cache_entry **at = &c->entries; *at;) {
        if (scope == SC_CACHE_WITH_DEPENDENTS ? contains(*at, plan) : sc_digest_eq((*at)->plan, plan))
            unlink_entry(c, at);
        else
            at = &(*at)->next;
    }
    pthread_mutex_unlock(&c->lock);
}

void sc_cache_clear(struct sc_cache *c) {
    pthread_mutex_lock(&c->lock);
    while (c->entries)
        unlink_entry(c, &c->entries);
    pthread_mutex_unlock(&c->lock);
}

/* With the lock. */
static void refresh(struct sc_cache_entry *entry) {
    forget_rows(entry);
    atomic_store(&entry->lists_again, true);
}

void sc_cache_refresh(struct sc_cache *c, struct sc_digest plan) {
    pthread_mutex_lock(&c->lock);
    for (struct sc_cache_entry *entry = c->entries; entry; entry = entry->next)
        if (contains(entry, plan))
            refresh(entry);
    pthread_mutex_unlock(&c->lock);
}

static bool reads_path(const struct sc_cache_entry *entry, struct sc_str path) {
    for (size_t i = 0; i < entry->paths.n; i++)
        if (sc_path_is_within(entry->paths.v[i], path, NULL) || sc_path_is_within(path, entry->paths.v[i], NULL))
            return true;
    return false;
}

void sc_cache_refresh_path(struct sc_cache *c, struct sc_str path) {
    struct sc_arena scratch = {0};
    if (sc_cache_is_empty(c))
        return;
    struct sc_error *e = sc_path_normalize(&scratch, &path); /* without memory, everything is refreshed */
    pthread_mutex_lock(&c->lock);
    for (struct sc_cache_entry *entry = c->entries; entry; entry = entry->next)
        if (e || reads_path(entry, path))
            refresh(entry);
    pthread_mutex_unlock(&c->lock);
    sc_error_free(e);
    sc_arena_free(&scratch);
}
