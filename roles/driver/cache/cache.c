#include "base/json.h"
#include "file_index.h"
#include "private.h"
#include "base/names/name.h"
#include "roles/common/storage/glob.h"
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
    while (c->entries)
        sc_cache_remove(c, c->entries->plan, SC_CACHE_PLAN_ONLY);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

struct sc_error *sc_cache_of(struct sc_session *s, struct sc_cache **ret) {
    *ret = s->env.runner->cache;
    return *ret ? NULL : SC_ERR(UNSUPPORTED_FEATURE, {"feature", "caching in a session without executors"});
}

static void release_entry(struct sc_shared *shared) {
    sc_shared_unref(((struct sc_cache_entry *)shared)->dataset);
    sc_hold_release(&((struct sc_cache_entry *)shared)->hold);
}

static struct sc_error *add_root(struct sc_arena *a, struct sc_str path, struct sc_cached_input *to) {
    if (to->roots.n && sc_str_eq(to->roots.v[to->roots.n - 1], path))
        return NULL;
    path = sc_arena_str(a, path);
    SC_TRY_ALLOC(path.p);
    SC_TRY(sc_path_normalize(a, &path));
    SC_TRY_ALLOC(sc_vec_push(a, &to->roots, path));
    return NULL;
}

static size_t depth_of(struct sc_str path) {
    size_t depth = 0;
    for (size_t i = 0; i + 1 < path.n; i++)
        depth += path.p[i] == '/';
    return depth;
}

static struct sc_error *add_roots(struct sc_arena *a, const struct sc_relation *r, struct sc_str path,
                                  struct sc_cached_input *to) {
    for (uint32_t i = 0; i < r->n_files && sc_glob_has(path); i++) {
        if (!r->files[i].n_splits)
            continue;
        struct sc_str match = r->files[i].splits->path;
        for (size_t depth = depth_of(match); depth > depth_of(path); depth--)
            match = sc_path_parent(match);
        SC_TRY(add_root(a, match, to));
    }
    return add_root(a, path, to);
}

static struct sc_error *note_subplan(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg) {
    struct sc_cache_entry *entry = arg;
    struct sc_arena *a = &entry->shared.mem;
    SC_TRY_ALLOC(sc_vec_push(a, &entry->subplans, f->plan));
    const struct sc_table *table = n->op == SC_L_RELATION ? n->relation.rel->backing.table : NULL;
    if (!table)
        return NULL;
    struct sc_cached_input input = {f->plan, .index = n->relation.rel->backing.index};
    if (input.index)
        SC_TRY(sc_hold_add(&entry->hold, sc_shared_ref(input.index)));
    for (uint32_t i = 0; i <= table->dataframe.n_more_paths; i++)
        SC_TRY(add_roots(a, n->relation.rel, sc_table_path_at(table, i), &input));
    SC_TRY_ALLOC(sc_vec_push(a, &entry->inputs, input));
    return NULL;
}

static struct sc_error *note_views(struct sc_cache_entry *entry, struct sc_cached_plan plan) {
    struct sc_arena *a = &entry->shared.mem;
    entry->root_view = sc_arena_str(a, plan.root_view);
    SC_TRY_ALLOC(entry->root_view.p);
    for (size_t i = 0; i < plan.n_views; i++) {
        const struct sc_str name = sc_arena_str(a, plan.views[i]);
        SC_TRY_ALLOC(name.p);
        SC_TRY_ALLOC(sc_vec_push(a, &entry->views, name));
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

static struct sc_error *insert(struct sc_cache *c, struct sc_cache_entry *entry, struct sc_cached_plan plan,
                               const struct sc_warner *warner) {
    struct sc_fingerprint f;
    SC_TRY_ALLOC(entry->name.p);
    SC_TRY(note_views(entry, plan));
    SC_TRY(sc_fingerprint_in(plan.time_zone, plan.root, note_subplan, entry, &f));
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

struct sc_error *sc_cache_add(struct sc_session *s, struct sc_cached_plan plan, struct sc_str name,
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

uint64_t sc_cache_clock(struct sc_cache *c) {
    return c ? atomic_load(&c->clock) : 0;
}

struct sc_error *sc_cache_dataset(const struct sc_run *x, struct sc_cache_entry *entry, const struct sc_logical *plan,
                                  uint64_t versions, uint64_t *files, struct sc_dataset **ret) {
    struct sc_cache *c = x->s->env.runner->cache;
    struct sc_error *e = NULL;
    pthread_mutex_lock(&c->lock);
    const bool is_current = x->cache_clock >= entry->refreshed_at;
    if (is_current && entry->versions != versions)
        forget_rows(entry);
    if (is_current && !entry->dataset) {
        entry->versions = versions;
        e = new_dataset(c, entry, plan, &entry->dataset);
        entry->files = *files;
    }
    *files = entry->files;
    *ret = is_current && !e ? sc_shared_ref(entry->dataset) : NULL;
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

#define LISTED_ID(entry) SC_F("%016" PRIx64 "%016" PRIx64, (entry)->plan.high, (entry)->plan.low)

struct sc_error *sc_cache_list(struct sc_cache *c, struct sc_arena *a, const char **ret) {
    struct sc_buf b = {0};
    sc_put_fmt(&b, "[");
    pthread_mutex_lock(&c->lock);
    for (const struct sc_cache_entry *entry = c->entries; entry; entry = entry->next) {
        if (entry->level.is_of_rdd)
            continue;
        sc_put_fmt(&b, "%s{\"id\":\"%s\",\"is_used\":%s,\"name\":", b.n > 1 ? "," : "", LISTED_ID(entry),
                   entry->dataset ? "true" : "false");
        sc_put_json(&b, entry->name);
        sc_put_fmt(&b, "}");
    }
    pthread_mutex_unlock(&c->lock);
    sc_put_fmt(&b, "]");
    *ret = sc_buf_detach(&b, a).p;
    return *ret ? NULL : sc_error_no_memory();
}

void sc_cache_remove_listed(struct sc_cache *c, struct sc_str id) {
    pthread_mutex_lock(&c->lock);
    struct sc_cache_entry **at = &c->entries;
    while (*at && !sc_str_eqc(id, LISTED_ID(*at)))
        at = &(*at)->next;
    if (*at)
        unlink_entry(c, at);
    pthread_mutex_unlock(&c->lock);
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

static bool reads_view(const struct sc_cache_entry *entry, struct sc_str name, enum sc_cache_scope scope) {
    for (size_t i = 0; i < entry->views.n && scope == SC_CACHE_WITH_DEPENDENTS; i++)
        if (sc_name_lower_eq(entry->views.v[i], name))
            return true;
    return sc_name_lower_eq(entry->root_view, name);
}

void sc_cache_remove_view(struct sc_cache *c, struct sc_str name, struct sc_digest plan, enum sc_cache_scope scope) {
    pthread_mutex_lock(&c->lock);
    for (struct sc_cache_entry **at = &c->entries; *at;) {
        if (reads_view(*at, name, scope) && contains(*at, plan)) /* other schemas and sessions may have the name too */
            unlink_entry(c, at);
        else
            at = &(*at)->next;
    }
    pthread_mutex_unlock(&c->lock);
}

void sc_cache_clear(struct sc_cache *c) {
    pthread_mutex_lock(&c->lock);
    for (struct sc_cache_entry **at = &c->entries; *at;) {
        if ((*at)->level.is_of_rdd)
            at = &(*at)->next;
        else
            unlink_entry(c, at);
    }
    pthread_mutex_unlock(&c->lock);
}

/* With the lock. */
static void refresh(struct sc_cache *c, struct sc_cache_entry *entry, const struct sc_cached_input *changed) {
    forget_rows(entry);
    if (changed && changed->index)
        sc_file_index_refresh(changed->index);
    entry->refreshed_at = atomic_fetch_add(&c->clock, 1) + 1;
}

void sc_cache_refresh(struct sc_cache *c, struct sc_digest plan) {
    pthread_mutex_lock(&c->lock);
    for (struct sc_cache_entry *entry = c->entries; entry; entry = entry->next) {
        if (!contains(entry, plan))
            continue;
        refresh(c, entry, NULL);
        for (size_t i = 0; i < entry->inputs.n; i++)
            refresh(c, entry, &entry->inputs.v[i]);
    }
    pthread_mutex_unlock(&c->lock);
}

static bool reads_path(const struct sc_cached_input *input, struct sc_str path) {
    for (size_t i = 0; i < input->roots.n; i++)
        if (sc_path_is_within(input->roots.v[i], path, NULL))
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
        for (size_t i = 0; i < entry->inputs.n; i++)
            if (e || reads_path(&entry->inputs.v[i], path))
                refresh(c, entry, &entry->inputs.v[i]);
    pthread_mutex_unlock(&c->lock);
    sc_error_free(e);
    sc_arena_free(&scratch);
}
