/* Private to the directory. It follows write/transaction.h. Unless a function says otherwise, it takes a transaction
 * that has begun and is unchanged, may commit several, and leaves such a one. */
#ifndef SC_DOWNGRADE_DOWNGRADE_H
#define SC_DOWNGRADE_DOWNGRADE_H

#include "roles/driver/tables/delta/write/definition.h"

struct sc_delta_removable {
    enum sc_delta_feature_id id;
    /* A version uses the feature if this property is not off, or if a field has this key. Each may be NULL. */
    const char *property, *off, *field_key;
    struct sc_error *(*remove_traces)(struct sc_delta_transaction *t, const struct sc_delta_removable *f); /* or NULL */
};

static inline const char *sc_delta_removable_name(const struct sc_delta_removable *f) {
    return sc_delta_features[f->id].name;
}

/* ---- drop.c ---- */

/* Ends a transaction that is not the statement's last, as sc_delta_end does, and begins the next. */
struct sc_error *sc_delta_end_step(struct sc_delta_transaction *t, struct sc_error *failure);

/* ---- traces.c ---- */

const struct sc_delta_removable *sc_delta_find_removable(uint32_t feature); /* NULL: it cannot be dropped */
bool sc_delta_metadata_uses(const struct sc_json_tree *action, const struct sc_delta_removable *f);
bool sc_delta_version_uses(const struct sc_delta_snapshot *s, const struct sc_delta_removable *f);

/* ---- tombstones.c ---- */

/* Only prepares the actions. */
struct sc_error *sc_delta_add_vector_tombstones(struct sc_delta_transaction *t);

/* ---- barrier.c ---- */

struct sc_error *sc_delta_write_barrier(struct sc_delta_transaction *t, const struct sc_delta_removable *f);
/* Fails while versions that use the feature are retained. `was_used`: the statement has just removed its traces. */
struct sc_error *sc_delta_truncate_history(struct sc_delta_transaction *t, const struct sc_delta_removable *f,
                                           bool was_used);
/* Fails while versions that checkpointProtection protects are retained. */
struct sc_error *sc_delta_truncate_protected(struct sc_delta_transaction *t, const struct sc_delta_removable *f);

#endif
