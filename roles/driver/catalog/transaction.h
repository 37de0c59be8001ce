/* A statement's access to a catalog that other sessions and processes share. It belongs to one thread.
 *
 * Changes are made under the catalog's exclusive lock, on what is stored at that moment, so they have a serial order. A
 * short command takes the lock before it looks anything up. A write runs its query without it, and validates under the
 * lock that it can still take a place in that order; if not, it fails with WRITE_CONFLICT. A table's entry and its
 * files are read under the shared lock, so they belong together. */
#ifndef SC_CATALOG_TRANSACTION_H
#define SC_CATALOG_TRANSACTION_H

#include "base/map.h"
#include "base/vec.h"
#include "catalog.h"
#include "roles/driver/commit/lock.h"
#include "roles/driver/commit/protocol.h"

enum sc_entry_kind { SC_ENTRY_SCHEMA, SC_ENTRY_TABLE, SC_ENTRY_FUNCTION };

struct sc_entry {
    enum sc_entry_kind kind;
    struct sc_str schema, name; /* a schema's own has no `name` */
    const void *value;          /* a sc_schema_info, sc_table or sc_routine; NULL: it does not exist */
};

static inline struct sc_entry sc_entry_of_schema(const struct sc_schema_info *s) {
    return (struct sc_entry){SC_ENTRY_SCHEMA, s->name, SC_STR(""), s};
}
static inline struct sc_entry sc_entry_of_table(const struct sc_table *t) {
    return (struct sc_entry){SC_ENTRY_TABLE, t->schema, t->name, t};
}
static inline struct sc_entry sc_entry_of_function(const struct sc_routine *f) {
    return (struct sc_entry){SC_ENTRY_FUNCTION, f->schema, f->name, f};
}

/* What one commit does. After a crash all of it has happened or none. */
struct sc_change {
    SC_VEC(struct sc_entry) entries; /* stored or removed, in this order */
    SC_VEC(struct sc_str) obsolete;  /* paths to remove afterwards */
    struct sc_str remove_if_empty;   /* a directory, last of all */
    /* Optional: the atomic step in the file system that the change stands or falls with. *ret is
     * SC_NOT_COMMITTED at first. Once it has committed, one of the paths in `evidence` exists; before, none does. */
    struct sc_error *(*decide)(void *arg, enum sc_commit_outcome *ret);
    void *decide_arg;
    struct sc_str evidence[2];
    const struct sc_table *written; /* whose rows change; may be NULL */
    bool only_appends;              /* to `written` */
    /* What a metastore must be told beyond the entries. */
    const struct sc_map *written_partitions; /* of `written`, by name; may be NULL */
    const struct sc_table *renamed;          /* the first entry is this table under its new name; may be NULL */
    struct sc_str renamed_partition;         /* the partition that is added was this one; may be empty */
    bool creates_schema, cascades, purges;
};

struct sc_txn_read {
    struct sc_table table;             /* shallow; without a schema for a path or a temporary view */
    uint64_t commit;                   /* the number of the catalog's last commit when it was read */
    uint64_t files;                    /* a hash of the listing; 0 for a view */
    bool is_deferred;                  /* it was not listed: `files` is its directory's stamp */
    const struct sc_file_info *listed; /* as long as the relation is held; NULL: not kept */
    uint32_t n_listed;
};

enum sc_txn_hold { SC_TXN_FREE, SC_TXN_SHARED, SC_TXN_EXCLUSIVE };

struct sc_txn {
    struct sc_catalog *catalog;
    struct sc_arena *a; /* the statement's */
    struct sc_locker locker;
    struct sc_external *external; /* NULL: the catalog has no metastore */
    SC_VEC(struct sc_txn_read) reads;
    bool has_committed;
    enum sc_commit_outcome outcome; /* of the statement's last commit, in the catalog or elsewhere */
    /* Private. */
    enum sc_txn_hold hold;
    bool reading; /* the lock is held for sc_txn_read_begin */
    struct sc_lock *lock;
    uint64_t epoch, snapshot;          /* of the catalog at the first read */
    bool torn;                         /* a later read saw a commit after the snapshot */
    const struct sc_entry *unfinished; /* of a committed change that could not be stored */
    size_t n_unfinished;
    bool stale; /* validated although a source has changed since */
};

/* Brings the catalog up to date with other processes. Cheap, and takes no lock, when there is nothing new. */
struct sc_error *sc_txn_begin(struct sc_txn *t);
/* The exclusive lock, with the catalog up to date; does nothing if it is held. Waits up to the locker's timeout. */
struct sc_error *sc_txn_lock(struct sc_txn *t);
void sc_txn_unlock(struct sc_txn *t); /* fine when it is not held */

/* As those of catalog.h, in the memory or in the metastore. */
struct sc_error *sc_txn_schema(struct sc_txn *t, struct sc_str name, struct sc_schema_info *ret);
struct sc_error *sc_txn_schema_names(struct sc_txn *t, struct sc_name_parts *ret);
struct sc_error *sc_txn_tables(struct sc_txn *t, struct sc_hold *hold, struct sc_str schema,
                               const struct sc_table ***ret, uint32_t *ret_n);

/* Around looking a table up and listing its files. They do nothing while the exclusive lock is held, or if t is NULL;
 * ending twice is fine. */
struct sc_error *sc_txn_read_begin(struct sc_txn *t);
struct sc_error *sc_txn_note_read(struct sc_txn *t, const struct sc_table *table, uint64_t files);
struct sc_error *sc_txn_note_deferred_read(struct sc_txn *t, const struct sc_table *table, uint64_t stamp);
void sc_txn_read_end(struct sc_txn *t);

/* The rest requires the exclusive lock. */

/* Has a table or view that the statement read been changed since? */
bool sc_txn_is_stale(struct sc_txn *t);
/* WRITE_CONFLICT unless a write to `target` of what the statement read has a place in the serial order. */
struct sc_error *sc_txn_validate(struct sc_txn *t, const struct sc_table *target, bool only_appends);
/* Sets t->outcome, which its error obeys. */
struct sc_error *sc_txn_commit(struct sc_txn *t, const struct sc_change *change);
/* Commits one entry. */
struct sc_error *sc_txn_put(struct sc_txn *t, struct sc_entry entry);

#endif
