/* The cached plans of an engine, shared by all its sessions; and checkpoints.
 *
 * Caching a plan only registers it. The first statement whose analyzed plan contains an equal subplan (fingerprint.h)
 * computes it into a dataset, and all such statements read that. It is a snapshot: as in Spark, only a refresh, or a
 * write of this application to a path that it reads, has it computed again.
 *
 * The cache is thread-safe; the functions that take a session follow session.h. */
#ifndef SC_CACHE_CACHE_H
#define SC_CACHE_CACHE_H

#include "roles/driver/session/dataframe.h"

struct sc_run; /* session/run.h */

struct sc_storage_level { /* Spark's; with neither disk nor memory it is NONE */
    bool use_disk, use_memory, use_off_heap, deserialized;
    uint32_t replication;
    bool is_of_rdd; /* CLEAR CACHE leaves it */
};

struct sc_error *sc_cache_new(struct sc_runner *runner, struct sc_cache **ret);
void sc_cache_free(struct sc_cache *c); /* before the runner stops; NULL is fine */
/* The plans that read `path`, or a path below it, list it and are computed again on their next use. NULL is fine. */
void sc_cache_refresh_path(struct sc_cache *c, struct sc_str path);

/* A JSON array in `a` with the id, a string, is_used and the name of each cached plan, except those of RDDs. */
struct sc_error *sc_cache_list(struct sc_cache *c, struct sc_arena *a, const char **ret);
void sc_cache_remove_listed(struct sc_cache *c, struct sc_str id); /* if it is still there */

/* For sc_run.cache_clock, as a statement begins. NULL is fine. */
uint64_t sc_cache_clock(struct sc_cache *c);

/* By a name such as MEMORY_AND_DISK; empty: spark.sql.defaultCacheStorageLevel. */
struct sc_error *sc_storage_level_parse(const struct sc_conf *conf, struct sc_str name, struct sc_storage_level *ret);

/* ---- DataFrames ---- */

struct sc_error *sc_session_persist(struct sc_session *s, const struct sc_dataframe *df, struct sc_storage_level level);
struct sc_error *sc_session_unpersist(struct sc_session *s, const struct sc_dataframe *df);
/* NONE if it is not cached. */
struct sc_error *sc_session_storage_level(struct sc_session *s, const struct sc_dataframe *df,
                                          struct sc_storage_level *ret);

struct sc_checkpoint {
    bool keeps_lineage; /* lost partitions are computed again */
    bool is_local, is_eager;
    struct sc_storage_level level; /* of a local one */
};
/* A new DataFrame with df's rows and no lineage. Its rows, and the files of a reliable one, go with it. */
struct sc_error *sc_session_checkpoint(struct sc_session *s, struct sc_dataframe *df, const struct sc_checkpoint *how,
                                       const struct sc_cancel *cancel, struct sc_dataframe **ret);

/* ---- tables and views, by name; TABLE_NOT_FOUND ---- */

struct sc_error *sc_session_cache_table(struct sc_session *s, const struct sc_ast_name *name,
                                        struct sc_storage_level level, const struct sc_cancel *cancel); /* lazily */
struct sc_error *sc_session_is_cached(struct sc_session *s, const struct sc_ast_name *name,
                                      const struct sc_cancel *cancel, bool *ret);

/* ---- statements ---- */

struct sc_error *sc_run_cache(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_uncache(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_refresh_table(struct sc_run *x, const struct sc_ast_name *name);
/* Runs a statement that may drop, replace or alter tables and views, and uncaches what it does that to. */
struct sc_error *sc_run_uncaching(struct sc_run *x, const struct sc_ast_statement *s,
                                  struct sc_error *(*run)(struct sc_run *x, const struct sc_ast_statement *s));
/* Outside a statement, a temporary view is about to be dropped, or replaced by `successor`. Both may be NULL. */
void sc_session_uncache_view(struct sc_session *s, const struct sc_table *view, const struct sc_dataframe *successor);

#endif
