/* A snapshot's ancestors, and what each changed. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_ANCESTRY_H
#define SC_ICEBERG_ANCESTRY_H

#include "roles/driver/tables/iceberg/table.h"

struct sc_iceberg_ancestry { /* as SC_VEC; the oldest comes first */
    const struct sc_iceberg_snapshot **v;
    size_t n, cap;
};

/* `last` (may be NULL) and its ancestors after the one with the ID `after`, which may have expired. If that is not
 * among them, *ret has all that remain. */
struct sc_error *sc_iceberg_ancestry_after(const struct sc_iceberg_table *t, int64_t after,
                                           const struct sc_iceberg_snapshot *last, struct sc_iceberg_ancestry *ret);
/* Fetches at once what the next function reads of those snapshots that append, or else of all that change rows. */
struct sc_error *sc_iceberg_fetch_changes(const struct sc_iceberg_table *t, struct sc_iceberg_ancestry snapshots,
                                          bool only_appends);
/* Appends the data files that s added or deleted, in an order that never changes. */
struct sc_error *sc_iceberg_changed_files(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *s,
                                          enum sc_iceberg_status status, struct sc_iceberg_entries *to);

#endif
