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

struct sc_error *sc_iceberg_changed_files(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *s,
                                          enum sc_iceberg_status status, struct sc_iceberg_entries *to) {
    struct sc_iceberg_manifests manifests;
    struct sc_iceberg_entries entries;
    SC_TRY(sc_iceberg_manifests_of(t, s, &manifests));
    for (size_t i = 0; i < manifests.n; i++) {
        const struct sc_iceberg_manifest *m = &manifests.v[i];
        if (m->content || !m->files[status] || (m->snapshot_id != s->id && m->snapshot_id != SC_ICEBERG_NONE))
            continue;
        SC_TRY(sc_iceberg_entries_of(t, m, &entries));
        for (size_t k = 0; k < entries.n; k++)
            if (entries.v[k]->status == status && entries.v[k]->snapshot_id == s->id)
                SC_TRY_ALLOC(sc_vec_push(t->a, to, entries.v[k]));
    }
    return NULL;
}
