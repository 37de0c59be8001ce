/* What the files of this directory share above the backends. */
#ifndef SC_STORE_PRIVATE_H
#define SC_STORE_PRIVATE_H

#include "client.h"
#include "jobs.h"
#include "store.h"
#include "trial/trial.h"

#define SC_RETRY_TOKENS 2000
#define SC_LEASE_PREFIX ".sparkc-lease-"

struct sc_store_lease;
struct sc_read_cache;

struct sc_storage_view {
    struct sc_storage storage;
    struct sc_stores *stores;
    struct sc_setting *settings;
    size_t n_settings;
    uint64_t identity;                      /* a hash of the settings */
    const struct sc_cancel *cancel, *hurry; /* see sc_remote_call */
};

struct sc_stores {
    struct sc_storage_view root;
    const struct sc_storage *local;
    char *temporary_directory;
    struct sc_libraries libraries;
    struct sc_transport transport;
    struct sc_io_pool pool;
    struct sc_read_cache *reads;
    struct sc_kafka_pool *kafka;
    pthread_mutex_t lock;             /* of the clients */
    struct sc_remote_client *clients; /* the most recently used first */
    pthread_mutex_t leases_lock;
    struct sc_store_lease *leases; /* those that this process renews */
    struct sc_trials trials;
    atomic_bool lacks_instance_role; /* see sc_remote_client */
};

/* ---- router.c ---- */

const struct sc_storage_view *sc_view_of(const struct sc_storage *storage); /* NULL if it is another kind, or NULL */

/* ---- clients.c ---- */

struct sc_str sc_scheme_of(struct sc_str path);                     /* empty for a local path */
const struct sc_store_backend *sc_backend_of(struct sc_str scheme); /* NULL if there is none */
struct sc_str sc_view_setting(const struct sc_storage_view *v, const char *key);
struct sc_str sc_key_of(struct sc_str path);
/* Holds the path's client. Call sc_store_call_end even if it fails. */
struct sc_error *sc_store_call_begin(const struct sc_storage_view *v, const char *action, struct sc_str path,
                                     struct sc_remote_call *ret);
/* The same with a backend other than the scheme's, for a view whose identity no path shares. */
struct sc_error *sc_store_call_begin_with(const struct sc_storage_view *v, const struct sc_store_backend *backend,
                                          const char *action, struct sc_str path, struct sc_remote_call *ret);
struct sc_error *sc_store_call_end(struct sc_stores *s, struct sc_remote_call *c, struct sc_error *e); /* returns e */
void sc_clients_hold(struct sc_stores *s, struct sc_remote_client *client);
void sc_clients_release(struct sc_stores *s, struct sc_remote_client *client);
void sc_clients_free(struct sc_stores *s);
struct sc_error *sc_view_settings(void *self, struct sc_arena *a, bool delegates, struct sc_setting **ret,
                                  size_t *ret_n);
struct sc_error *sc_store_call_require_writable(struct sc_remote_call *c);
/* An unnamed file. */
struct sc_error *sc_store_call_temporary_file(struct sc_stores *s, struct sc_remote_call *c, int *ret);

/* ---- variables.c ---- */

typedef const char *sc_setting_lookup(const void *arg, struct sc_str key); /* NULL: it is not set */
/* Replaces ${key}, ${env.NAME}, ${env.NAME:-default} and ${env.NAME-default}, up to the first that has no value. */
const char *sc_expand_variables(struct sc_text *t, const char *text, sc_setting_lookup *lookup, const void *arg);

/* ---- listing.c ---- */

struct sc_error *sc_remote_stat(void *self, struct sc_str path, struct sc_file_info *ret);
struct sc_error *sc_remote_find(void *self, struct sc_arena *a, struct sc_str directory, const struct sc_find *how,
                                struct sc_listing *ret);
/* As `list` of base/storage.h. */
struct sc_error *sc_remote_list(void *self, struct sc_arena *a, struct sc_str path, struct sc_file_info **ret,
                                size_t *ret_n);
/* The backend's pages for c->path, which has no slash at its end; leases included. *ret_exists may be NULL. */
struct sc_error *sc_store_call_list(struct sc_remote_call *c, struct sc_arena *a, const struct sc_find *how,
                                    struct sc_listing *ret, bool *ret_exists);
struct sc_str sc_without_trailing_slashes(struct sc_str path);
struct sc_str sc_last_name(struct sc_str path);

/* ---- directories.c ---- */

/* Refuses a store that is read-only, and a key that it would store under another name. */
struct sc_error *sc_store_call_require_creatable(struct sc_remote_call *c);
/* An object store has no directories to make, but fails like the others if the path is a file. */
struct sc_error *sc_remote_make_directory(void *self, struct sc_str path);
struct sc_error *sc_remote_mark_directory(void *self, struct sc_str path);
struct sc_error *sc_remote_move_new(void *self, struct sc_str from, struct sc_str to);
struct sc_error *sc_remote_move(void *self, struct sc_str from, struct sc_str to);
struct sc_error *sc_remote_remove(void *self, struct sc_str path);
struct sc_error *sc_remote_remove_empty(void *self, struct sc_str path);
struct sc_error *sc_remote_remove_files(void *self, const struct sc_str *paths, size_t n);
/* Those in c->path whose names begin so, and all below them. */
struct sc_error *sc_store_call_remove_prefix(struct sc_stores *s, struct sc_remote_call *c, struct sc_str prefix);

/* ---- reads.c ---- */

struct sc_remote_file;
struct sc_error *sc_read_cache_new(struct sc_stores *s, uint64_t budget_bytes, struct sc_read_cache **ret);
void sc_read_cache_free(struct sc_read_cache *cache); /* after the pool has stopped */
struct sc_error *sc_remote_open(const struct sc_storage_view *v, const struct sc_file_info *file,
                                struct sc_remote_file **ret);
void sc_remote_close(struct sc_remote_file *f);
struct sc_str sc_remote_path(const struct sc_remote_file *f);
uint64_t sc_remote_size(const struct sc_remote_file *f);
struct sc_error *sc_remote_read(const struct sc_storage_view *v, struct sc_remote_file *f, struct sc_byte_range range,
                                void *to, const struct sc_cancel *cancel);
struct sc_error *sc_remote_prefetch(const struct sc_storage_view *v, struct sc_remote_file *f,
                                    const struct sc_byte_range *ranges, size_t n, uint64_t gap,
                                    struct sc_prefetch **ret);
void sc_remote_release(void *self, struct sc_prefetch *p);

/* ---- writes.c ---- */

struct sc_remote_sink;
/* `staged` is empty unless the upload is to be completed later. */
struct sc_error *sc_remote_create(const struct sc_storage_view *v, struct sc_str path, struct sc_str staged,
                                  struct sc_remote_sink **ret);
struct sc_error *sc_remote_write(struct sc_remote_sink *s, const void *bytes, size_t n);
struct sc_error *sc_remote_commit(struct sc_remote_sink *s);
struct sc_error *sc_remote_finish_upload(struct sc_remote_sink *s, struct sc_arena *a, struct sc_str *ret_token);
void sc_remote_abort(struct sc_remote_sink *s);
struct sc_error *sc_remote_complete_upload(void *self, struct sc_str path, struct sc_str token);
struct sc_error *sc_remote_abort_upload(void *self, struct sc_str staged);

/* ---- conditional.c ---- */

struct sc_error *sc_remote_put_if_absent(void *self, struct sc_str path, struct sc_str content, bool *ret_created);
struct sc_error *sc_remote_check_put_if_absent(void *self, struct sc_str directory);

/* ---- lease.c ---- */

/* *ret_is_granted, with *ret NULL, for a shared lock: it only tells that no exclusive one is held. */
struct sc_error *sc_lease_try(const struct sc_storage_view *v, struct sc_str path, unsigned flags, bool *ret_is_granted,
                              struct sc_store_lease **ret);
/* Waits while the lease is in doubt. */
struct sc_error *sc_lease_check(const struct sc_storage_view *v, struct sc_store_lease *l);
enum sc_lease_state {
    SC_LEASE_HELD,
    SC_LEASE_IN_DOUBT, /* it was not renewed in time, and is being taken again */
    SC_LEASE_LOST,
};
/* The worst of this process's leases in the directories above `path`; SC_LEASE_HELD without any. */
enum sc_lease_state sc_leases_above(struct sc_stores *s, struct sc_str path);
void sc_lease_release(struct sc_store_lease *l);

/* ---- qualify.c ---- */

struct sc_error *sc_remote_qualify(void *self, struct sc_arena *a, struct sc_str *path);

/* ---- fan_out.c ---- */

/* Calls fn(c, arg, i) for each i below n, many at once, each with a call of its own like `c`. Stops at an error. */
struct sc_error *sc_store_call_fan_out(struct sc_stores *s, const struct sc_remote_call *c, size_t n,
                                       struct sc_error *(*fn)(struct sc_remote_call *c, void *arg, size_t i),
                                       void *arg);

#endif
