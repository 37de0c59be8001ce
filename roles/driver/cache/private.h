/* The cache's own structures. Private to the directory. */
#ifndef SC_CACHE_PRIVATE_H
#define SC_CACHE_PRIVATE_H

#include "cache.h"
#include "dataset.h"
#include "roles/driver/session/run.h"

struct sc_cached_plan { /* analyzed */
    const struct sc_logical *root;
    const char *time_zone;      /* of the session at that time */
    const struct sc_str *views; /* the names of those through which it was made */
    size_t n_views;
    struct sc_str root_view; /* the one that it is; else empty */
};

static inline struct sc_cached_plan sc_plan_of_statement(const struct sc_run *x, const struct sc_logical *root) {
    return (struct sc_cached_plan){root, x->env.time_zone ? x->env.time_zone : "UTC"};
}

struct sc_cached_input { /* a table or path that a cached plan reads */
    struct sc_digest scan;
    SC_VEC(struct sc_str) roots; /* its paths; of a glob pattern, the matches */
    struct sc_file_index *index; /* the entry holds it; NULL: every statement lists the table */
};

struct sc_cache_entry { /* counted; a cached plan */
    struct sc_shared shared;
    struct sc_digest plan;
    struct sc_str name; /* of the table or view; empty: it is a DataFrame */
    struct sc_storage_level level;
    enum sc_retention_level retention;
    SC_VEC(struct sc_digest) subplans; /* itself among them */
    SC_VEC(struct sc_cached_input) inputs;
    SC_VEC(struct sc_str) views; /* these two as an sc_cached_plan's */
    struct sc_str root_view;
    struct sc_hold hold;
    /* Under the cache's lock. */
    struct sc_cache_entry *next;
    struct sc_dataset *dataset; /* NULL: none yet */
    uint64_t files;             /* that its tables of the catalog had when the dataset was made */
    uint64_t versions;          /* likewise, of its tables that have a log */
    uint64_t refreshed_at;      /* the cache's clock */
};

struct sc_cache {
    struct sc_runner *runner;
    atomic_uint next_dataset;
    /* While both are zero, statements do not look for datasets and refreshed files. */
    atomic_bool has_leaves;
    atomic_uint n_entries;
    atomic_uint_fast64_t n_view_refreshes; /* of temporary views USING a format */
    atomic_uint_fast64_t clock;            /* counts the refreshes of entries */
    pthread_mutex_t lock;
    struct sc_cache_entry *entries; /* each with a reference */
    struct sc_action *actions;      /* that have begun and not ended */
};

/* The cache of the session's engine; UNSUPPORTED_FEATURE if its runner retains nothing. */
struct sc_error *sc_cache_of(struct sc_session *s, struct sc_cache **ret);
static inline bool sc_cache_is_empty(const struct sc_cache *c) {
    return !c || !atomic_load(&c->n_entries);
}

/* Does nothing if the plan is cached already, but for a warning if that is at another level. */
struct sc_error *sc_cache_add(struct sc_session *s, struct sc_cached_plan plan, struct sc_str name,
                              struct sc_storage_level level);
/* A reference to the plan's entry, or NULL. */
struct sc_cache_entry *sc_cache_find(struct sc_cache *c, struct sc_digest plan);
/* A reference to the entry's dataset; NULL if the statement may have listed tables before they last
 * changed. *files is a hash of what it has found in them, and becomes that of the dataset. `versions` is a hash of the
 * versions of its tables that have a log: rows of other versions are dropped. */
struct sc_error *sc_cache_dataset(const struct sc_run *x, struct sc_cache_entry *entry, const struct sc_logical *plan,
                                  uint64_t versions, uint64_t *files, struct sc_dataset **ret);

enum sc_cache_scope { SC_CACHE_PLAN_ONLY, SC_CACHE_WITH_DEPENDENTS };
void sc_cache_remove(struct sc_cache *c, struct sc_digest plan, enum sc_cache_scope scope);
/* Only what was made through the view of that name, and not an equal plan that was cached by itself. */
void sc_cache_remove_view(struct sc_cache *c, struct sc_str name, struct sc_digest plan, enum sc_cache_scope scope);
void sc_cache_clear(struct sc_cache *c); /* but for RDDs */
/* The plans that contain this one stay cached, but list their files and are computed again on their next use. */
void sc_cache_refresh(struct sc_cache *c, struct sc_digest plan);

/* events.c */
void sc_dataset_emit_updated(const struct sc_dataset *d, const struct sc_dataset_snapshot *s);
void sc_dataset_emit_removed(const struct sc_dataset *d);

/* How executors hold rows of that level. Warns of what it does not provide. */
enum sc_retention_level sc_retention_of(struct sc_storage_level level, const struct sc_warner *warner);

/* ---- dataset.c ---- */
void sc_dataset_wait(struct sc_dataset *d); /* with its lock: for a change, or a few milliseconds */
/* Computes what is lost, as sc_dataset_read does. The statement holds *ret, which is set only on success. */
struct sc_error *sc_dataset_repair(struct sc_run *x, struct sc_dataset *d, const struct sc_logical *plan,
                                   const struct sc_dataset_snapshot **ret);

/* ---- materialize.c ---- */
/* Waits until the owner has run its plan again. */
struct sc_error *sc_dataset_ask_owner(struct sc_run *x, struct sc_dataset *d);

#endif
