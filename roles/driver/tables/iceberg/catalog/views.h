/* Iceberg's views, for all kinds of catalogs that have them. Threading and memory are those of tables/provider.h.
 * https://iceberg.apache.org/view-spec/ */
#ifndef SC_ICEBERG_VIEWS_H
#define SC_ICEBERG_VIEWS_H

#include "kinds.h"
#include "roles/driver/tables/iceberg/metadata/view.h"

struct sc_iceberg_view_change {
    const struct sc_table *view;
    struct sc_iceberg_version base;           /* without `json` for a new view. Its arena is the attempt's */
    struct sc_iceberg_metadata before, after; /* as in metadata/view.h; a new view has no `before` */
    enum sc_commit_outcome outcome;           /* SC_NOT_COMMITTED at first */
};

/* *ret is NULL if there is none. Its `path` is its metadata file. */
struct sc_error *sc_iceberg_find_view(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                      const struct sc_table **ret);
/* For sc_catalog_ops. A view that has a `path` changes that version; WRITE_CONFLICT if it is no longer current. */
struct sc_error *sc_iceberg_put_view(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *view,
                                     enum sc_if_exists if_exists);
/* After t's entry was dropped. It does nothing for a table, and failing to remove the file is a warning. */
struct sc_error *sc_iceberg_remove_view_file(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t);

#endif
