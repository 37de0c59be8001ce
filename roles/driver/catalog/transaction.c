#include "transaction.h"

#include "base/remote.h"
#include "external/external.h"
#include "intent.h"
#include "roles/common/storage/path.h"
#include "transient.h"

#define LOCK_FILE "lock"

/* ---- locking ---- */

static struct sc_error *lock_in_process(struct sc_txn *t, struct sc_warehouse *w, enum sc_txn_hold how) {
    struct sc_lock_wait wait = {0};
    while ((how == SC_TXN_EXCLUSIVE ? pthread_rwlock_trywrlock(&w->access) : pthread_rwlock_tryrdlock(&w->access)) != 0)
        SC_TRY(sc_lock_pause(&t->locker, &wait, SC_STR("the catalog")));
    t->hold = how;
    return NULL;
}

static struct sc_error *take(struct sc_txn *t, struct sc_warehouse *w, enum sc_txn_hold how) {
    SC_TRY(lock_in_process(t, w, how));
    if (!w->store.folder)
        return NULL;
    struct sc_str path = sc_warehouse_file(t->a, w, LOCK_FILE);
    unsigned flags = SC_LOCK_FILE | SC_LOCK_CREATE | (how == SC_TXN_EXCLUSIVE ? SC_LOCK_EXCLUSIVE : 0);
    SC_TRY_ALLOC(path.p);
    /* Not found: the directory is read-only and has no lock file, so nobody who takes the lock has written to it. */
    return sc_ignore_not_found(sc_lock_acquire(&t->locker, path, flags, &t->lock));
}

void sc_txn_unlock(struct sc_txn *t) {
    if (t->hold == SC_TXN_FREE)
        return;
    t->locker.storage->unlock(t->locker.storage->self, t->lock);
    pthread_rwlock_unlock(&sc_catalog_warehouse(t->catalog)->access);
    t->lock = NULL;
    t->hold = SC_TXN_FREE;
    t->reading = false;
}

/* A reader that cannot complete a dead writer's change, for want of write access for instance, goes on with what is
 * stored, but does not read the tables of that change: their files may be newer than their lists of partitions. */
static struct sc_error *recover_and_refresh(struct sc_txn *t, struct sc_warehouse *w, enum sc_txn_hold how) {
    struct sc_str intent = sc_warehouse_file(t->a, w, SC_INTENT_FILE);
    bool interrupted;
    char reason[512];
    SC_TRY_ALLOC(intent.p);
    SC_TRY(sc_path_exists(w->store.storage, intent, &interrupted));
    if (interrupted && how == SC_TXN_SHARED) {
        sc_txn_unlock(t);
        SC_TRY(take(t, w, SC_TXN_EXCLUSIVE));
    }
    struct sc_change unfinished = {0};
    struct sc_error *e = interrupted ? sc_intent_recover(t->a, w, &t->locker, &unfinished) : NULL;
    if (unfinished.entries.n) { /* kept if a later attempt succeeds, since the statement has the old entries */
        t->unfinished = unfinished.entries.v;
        t->n_unfinished = unfinished.entries.n;
    }
    if (!e)
        return sc_warehouse_refresh(t->catalog, t->locker.warner);
    if (how == SC_TXN_EXCLUSIVE)
        return e;
    sc_error_message(e, reason, sizeof reason);
    sc_error_free(e);
    sc_warn(t->locker.warner,
            "An interrupted change of the catalog cannot be completed, so its tables may be incomplete. %s", reason);
    e = sc_warehouse_refresh(t->catalog, t->locker.warner);
    sc_warehouse_invalidate(w);
    return e;
}

static bool is_remote(const struct sc_warehouse *w) {
    return w->store.folder && sc_storage_is_remote(w->store.storage, sc_str_c(w->store.folder));
}

/* A remote shared lock only tells that the commits announced before it are complete. */
static struct sc_error *acquire(struct sc_txn *t, enum sc_txn_hold how) {
    struct sc_warehouse *w = sc_catalog_warehouse(t->catalog);
    bool may_overlap = how == SC_TXN_SHARED && is_remote(w);
    uint64_t complete = 0;
    if (may_overlap)
        SC_TRY(sc_warehouse_last_announced(w, &complete));
    struct sc_error *e = take(t, w, how);
    if (!e && w->store.folder)
        e = recover_and_refresh(t, w, how);
    if (may_overlap)
        sc_warehouse_distrust_after(w, complete);
    if (e)
        sc_txn_unlock(t);
    return e;
}

struct sc_error *sc_txn_lock(struct sc_txn *t) {
    if (t->hold == SC_TXN_EXCLUSIVE)
        return NULL;
    if (t->external)
        sc_external_forget(t->external);
    return acquire(t, SC_TXN_EXCLUSIVE);
}

struct sc_error *sc_txn_begin(struct sc_txn *t) {
    struct sc_warehouse *w = sc_catalog_warehouse(t->catalog);
    bool current = true;
    if (w->store.folder)
        SC_TRY(sc_warehouse_is_current(w, &current));
    if (current)
        return NULL;
    SC_TRY(acquire(t, SC_TXN_SHARED));
    sc_txn_unlock(t);
    return NULL;
}

/* ---- reading ---- */

struct sc_error *sc_txn_schema(struct sc_txn *t, struct sc_str name, struct sc_schema_info *ret) {
    return t->external ? sc_external_schema(t->external, name, ret) : sc_catalog_schema(t->catalog, t->a, name, ret);
}

struct sc_error *sc_txn_schema_names(struct sc_txn *t, struct sc_name_parts *ret) {
    struct sc_schema_info *schemas;
    if (t->external)
        return sc_external_schema_names(t->external, ret);
    SC_TRY(sc_catalog_schemas(t->catalog, t->a, &schemas, &ret->n));
    struct sc_str *names = SC_NEW_N(t->a, struct sc_str, ret->n);
    SC_TRY_ALLOC(ret->v = names);
    for (uint32_t i = 0; i < ret->n; i++)
        names[i] = schemas[i].name;
    return NULL;
}

struct sc_error *sc_txn_tables(struct sc_txn *t, struct sc_hold *hold, struct sc_str schema,
                               const struct sc_table ***ret, uint32_t *ret_n) {
    const bool is_ours = sc_str_ieqc(schema, SC_GLOBAL_TEMP) || sc_str_ieqc(schema, SC_INFORMATION_SCHEMA);
    return t->external && !is_ours ? sc_external_tables(t->external, schema, ret, ret_n)
                                   : sc_catalog_tables(t->catalog, t->a, hold, schema, ret, ret_n);
}

struct sc_error *sc_txn_read_begin(struct sc_txn *t) {
    if (!t || t->hold != SC_TXN_FREE)
        return NULL;
    struct sc_warehouse *w = sc_catalog_warehouse(t->catalog); /* a remote one is read once, as the statement begins */
    SC_TRY(is_remote(w) ? lock_in_process(t, w, SC_TXN_SHARED) : acquire(t, SC_TXN_SHARED));
    t->reading = true;
    return NULL;
}

void sc_txn_read_end(struct sc_txn *t) {
    if (t && t->reading)
        sc_txn_unlock(t);
}

static bool is_in_catalog(const struct sc_table *table) {
    return table->schema.n && !table->catalog.n && !table->temporary;
}

static struct sc_error *check_finished(const struct sc_txn *t, const struct sc_table *table) {
    const struct sc_entry wanted = sc_entry_of_table(table);
    for (size_t i = 0; i < t->n_unfinished && is_in_catalog(table); i++) {
        const struct sc_entry *e = &t->unfinished[i];
        if (e->kind == wanted.kind && sc_str_ieq(e->schema, wanted.schema) && sc_str_ieq(e->name, wanted.name))
            return SC_ERR(INCOMPLETE_COMMIT, {"path", sc_table_name(t->a, table)},
                          {"remedy", "its catalog entry cannot be written; free disk space or correct the permissions, "
                                     "and the next statement completes the write"});
    }
    return NULL;
}

struct sc_error *sc_txn_note_read(struct sc_txn *t, const struct sc_table *table, uint64_t files) {
    if (!t)
        return NULL;
    SC_TRY(check_finished(t, table));
    struct sc_warehouse *w = sc_catalog_warehouse(t->catalog);
    pthread_mutex_lock(&w->mutex);
    if (!t->reads.n) {
        t->epoch = w->changes.epoch;
        t->snapshot = w->changes.last;
    }
    const struct sc_txn_read read = {sc_table_borrow(table), w->changes.last, files};
    t->torn |=
        is_in_catalog(table) && sc_changes_stamp(&w->changes, sc_entry_of_table(table), SC_STAMP_CHANGED) > t->snapshot;
    pthread_mutex_unlock(&w->mutex);
    SC_TRY_ALLOC(sc_vec_push(t->a, &t->reads, read));
    return NULL;
}

struct sc_error *sc_txn_note_deferred_read(struct sc_txn *t, const struct sc_table *table, uint64_t stamp) {
    SC_TRY(sc_txn_note_read(t, table, stamp));
    if (t)
        t->reads.v[t->reads.n - 1].is_deferred = true;
    return NULL;
}

/* ---- validating; under the exclusive lock nobody else changes the stamps ---- */

/* Epoch 0 is the time before the first commit, which the first epoch continues. */
static bool has_lost_history(const struct sc_txn *t, const struct sc_changes *c) {
    return t->epoch && t->epoch != c->epoch;
}

static const struct sc_txn_read *find_stamped(const struct sc_txn *t, enum sc_stamp which) {
    const struct sc_changes *c = &sc_catalog_warehouse(t->catalog)->changes;
    for (size_t i = 0; i < t->reads.n; i++) {
        const struct sc_txn_read *r = &t->reads.v[i];
        if (is_in_catalog(&r->table) &&
            (has_lost_history(t, c) || sc_changes_stamp(c, sc_entry_of_table(&r->table), which) > r->commit))
            return r;
    }
    return NULL;
}

bool sc_txn_is_stale(struct sc_txn *t) {
    return find_stamped(t, SC_STAMP_CHANGED) != NULL;
}

/* If its sources are unchanged, the write takes its place at the end of the order. Otherwise it can still be placed
 * where it read them ("time-warp" commit: Diegues and Romano, 2014), provided that no commit since then would have come
 * out differently, and that none of those has been placed earlier itself. So loading from a table that others keep
 * appending to does not fail. */
struct sc_error *sc_txn_validate(struct sc_txn *t, const struct sc_table *target, bool only_appends) {
    const struct sc_changes *c = &sc_catalog_warehouse(t->catalog)->changes;
    const struct sc_txn_read *source = find_stamped(t, SC_STAMP_CHANGED);
    const struct sc_entry entry = sc_entry_of_table(target);
    const struct sc_entry schema = {SC_ENTRY_SCHEMA, target->schema, SC_STR("")};
    t->stale = source != NULL;
    if (!source || !is_in_catalog(target))
        return NULL;
    uint64_t latest = sc_changes_stamp(c, entry, only_appends ? SC_STAMP_REPLACED : SC_STAMP_CHANGED);
    latest = SC_MAX(latest, sc_changes_stamp(c, entry, SC_STAMP_READ));
    latest = SC_MAX(latest, sc_changes_stamp(c, schema, SC_STAMP_CHANGED));
    if (latest <= t->snapshot && !t->torn && !find_stamped(t, SC_STAMP_BACKDATED))
        return NULL;
    const char *name = sc_table_name(t->a, &source->table);
    SC_TRY_ALLOC(name);
    return SC_ERR(WRITE_CONFLICT, {"table", sc_table_name(t->a, target)},
                  {"reason", SC_F("%s was changed after this statement read it", name)});
}

/* ---- committing ---- */

static struct sc_error *stamp(const struct sc_txn *t, struct sc_changes *c, const struct sc_change *change) {
    const struct sc_table *written = change->written && is_in_catalog(change->written) ? change->written : NULL;
    c->last++;
    for (size_t i = 0; i < change->entries.n; i++) {
        SC_TRY(sc_changes_touch(c, change->entries.v[i], SC_STAMP_STORED));
        SC_TRY(sc_changes_touch(c, change->entries.v[i], SC_STAMP_CHANGED));
        if (!change->only_appends)
            SC_TRY(sc_changes_touch(c, change->entries.v[i], SC_STAMP_REPLACED));
    }
    if (!written)
        return NULL;
    SC_TRY(sc_changes_touch(c, sc_entry_of_table(written), SC_STAMP_CHANGED));
    if (!change->only_appends)
        SC_TRY(sc_changes_touch(c, sc_entry_of_table(written), SC_STAMP_REPLACED));
    if (t->stale)
        SC_TRY(sc_changes_touch(c, sc_entry_of_table(written), SC_STAMP_BACKDATED));
    for (size_t i = 0; i < t->reads.n; i++)
        if (is_in_catalog(&t->reads.v[i].table))
            SC_TRY(sc_changes_touch(c, sc_entry_of_table(&t->reads.v[i].table), SC_STAMP_READ));
    return NULL;
}

/* Before the change itself, so that whoever comes after a crash takes the lock and looks. */
static struct sc_error *announce(struct sc_txn *t, struct sc_warehouse *w, const struct sc_change *change) {
    pthread_mutex_lock(&w->mutex);
    bool undisturbed = w->changes.last == t->snapshot;
    struct sc_error *e = stamp(t, &w->changes, change);
    if (!e && w->store.folder)
        e = sc_warehouse_save_changes(w);
    if (undisturbed) { /* the inserts of one statement do not conflict with each other */
        t->snapshot = w->changes.last;
        for (size_t i = 0; i < t->reads.n; i++)
            t->reads.v[i].commit = t->snapshot;
    }
    pthread_mutex_unlock(&w->mutex);
    return e;
}

static void warn_of_secret(const struct sc_txn *t, const struct sc_entry *e) {
    const struct sc_str secret = sc_entry_secret(e);
    if (secret.n && t->external)
        sc_warn(t->locker.warner,
                "The metastore keeps " SC_STR_FMT " of the table " SC_STR_FMT " in clear text, for all who may see the "
                "table. Prefer a setting of the application.",
                SC_STR_ARG(secret), SC_STR_ARG(e->name));
    else if (secret.n && sc_catalog_lasts(t->catalog))
        sc_warn(t->locker.warner,
                "The catalog keeps " SC_STR_FMT " of the table " SC_STR_FMT " in clear text, so only its owner and "
                "group may read that table's entry. Prefer a setting of the application.",
                SC_STR_ARG(secret), SC_STR_ARG(e->name));
}

struct external_commit {
    struct sc_external *external;
    const struct sc_change *change;
};

static struct sc_error *commit_externally(void *arg, enum sc_commit_outcome *ret) {
    const struct external_commit *c = arg;
    struct sc_error *e = sc_external_commit(c->external, c->change, ret);
    sc_external_forget(c->external);
    return e;
}

/* With a metastore, everything but the removal of obsolete files is the deciding step. */
static struct sc_error *carry_out(struct sc_txn *t, struct sc_warehouse *w, const struct sc_change *change) {
    struct external_commit external = {t->external, change};
    const struct sc_change steps = {.obsolete = {change->obsolete.v, change->obsolete.n},
                                    .remove_if_empty = change->remove_if_empty,
                                    .decide = commit_externally,
                                    .decide_arg = &external};
    return sc_intent_run(w, t->external ? &steps : change, &t->locker, &t->outcome);
}

struct sc_error *sc_txn_commit(struct sc_txn *t, const struct sc_change *change) {
    struct sc_warehouse *w = sc_catalog_warehouse(t->catalog);
    t->outcome = SC_NOT_COMMITTED;
    if (t->hold != SC_TXN_EXCLUSIVE)
        return SC_ERR(INTERNAL_ERROR, {"message", "The catalog was changed without its lock."});
    for (size_t i = 0; i < change->entries.n; i++)
        SC_TRY(change->entries.v[i].value ? sc_catalog_refuse_transient(t->catalog) : NULL);
    SC_TRY(sc_lock_check(t->locker.storage, t->lock));
    struct sc_error *e = announce(t, w, change);
    if (!e)
        e = carry_out(t, w, change);
    for (size_t i = 0; i < change->entries.n && !e; i++) {
        warn_of_secret(t, &change->entries.v[i]);
        e = t->external ? NULL : sc_catalog_set(t->catalog, &change->entries.v[i]);
        if (e && !w->store.folder) /* the memory was its only place */
            t->outcome = i || change->decide || change->obsolete.n ? SC_COMMIT_UNKNOWN : SC_NOT_COMMITTED;
    }
    if (e)
        sc_warehouse_invalidate(w);
    t->has_committed |= t->outcome == SC_COMMITTED;
    return sc_commit_report(t->outcome, t->locker.warner, e);
}

struct sc_error *sc_txn_put(struct sc_txn *t, struct sc_entry entry) {
    return sc_txn_commit(t, &(struct sc_change){.entries = {.v = &entry, .n = 1}});
}
