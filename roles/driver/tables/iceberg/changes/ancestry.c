#include "ancestry.h"

struct sc_error *sc_iceberg_ancestry_after(const struct sc_iceberg_table *t, int64_t after,
                                           const struct sc_iceberg_snapshot *last, struct sc_iceberg_ancestry *ret) {
    size_t n = 0;
    for (const struct sc_iceberg_snapshot *s = last; s && s->id != after; s = sc_iceberg_parent(&t->metadata, s))
        n++;
    *ret = (struct sc_iceberg_ancestry){SC_NEW_N(t->a, const struct sc_iceberg_snapshot *, n), n, n};
    SC_TRY_ALLOC(ret->v);
    for (const struct sc_iceberg_snapshot *s = last; n; s = sc_iceberg_parent(&t->metadata, s))
        ret->v[--n] = s;
    return NULL;
}

static bool has_changes(const struct sc_iceberg_snapshot *s, const struct sc_iceberg_manifest *m,
                        enum sc_iceberg_status status) {
    return !m->content && m->files[status] && (m->snapshot_id == s->id || m->snapshot_id == SC_ICEBERG_NONE);
}

static bool is_read(const void *only_appends, const struct sc_iceberg_snapshot *s,
                    const struct sc_iceberg_manifest *m) {
    return has_changes(s, m, SC_ICEBERG_ADDED) ||
           (!*(const bool *)only_appends && has_changes(s, m, SC_ICEBERG_DELETED));
}

struct sc_error *sc_iceberg_fetch_changes(const struct sc_iceberg_table *t, struct sc_iceberg_ancestry snapshots,
                                          bool only_appends) {
    struct sc_iceberg_ancestry read = {0};
    for (size_t i = 0; i < snapshots.n; i++) {
        const struct sc_str operation = snapshots.v[i]->operation;
        if (only_appends ? sc_str_eqc(operation, "append") : !sc_str_eqc(operation, "replace"))
            SC_TRY_ALLOC(sc_vec_push(t->a, &read, snapshots.v[i]));
    }
    return sc_iceberg_fetch_snapshots(t, read.v, read.n, is_read, &only_appends);
}

struct sc_error *sc_iceberg_changed_files(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *s,
                                          enum sc_iceberg_status status, struct sc_iceberg_entries *to) {
    struct sc_iceberg_manifests manifests;
    struct sc_iceberg_entries entries;
    SC_TRY(sc_iceberg_manifests_of(t, s, &manifests));
    for (size_t i = 0; i < manifests.n; i++) {
        const struct sc_iceberg_manifest *m = &manifests.v[i];
        if (!has_changes(s, m, status))
            continue;
        SC_TRY(sc_iceberg_entries_of(t, m, &entries));
        for (size_t k = 0; k < entries.n; k++)
            if (entries.v[k]->status == status && entries.v[k]->snapshot_id == s->id)
                SC_TRY_ALLOC(sc_vec_push(t->a, to, entries.v[k]));
    }
    return NULL;
}
