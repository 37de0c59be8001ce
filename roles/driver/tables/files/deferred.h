/* Large partitioned tables on remote storage, whose files are listed only when a scan has filters to prune them with.
 *
 * Opening one finds its partition columns and as many levels of directories as their types depend on, and takes the
 * schema and a size estimate from one partition. Its relation has no files, and so proves nothing to the optimizer.
 *
 * A partitioned table of a metastore is deferred wherever it lies, and opening it looks at no partition. */
#ifndef SC_TABLES_FILES_DEFERRED_H
#define SC_TABLES_FILES_DEFERRED_H

#include "roles/driver/catalog/catalog.h"
#include "roles/driver/metastore/filter.h"

struct sc_deferred; /* an sc_relation's backing.deferred */

/* May a directory hold rows that the scan wants? It has values (.p NULL: null) for the first n partition columns. */
struct sc_partition_filter {
    struct sc_error *(*may_pass)(const struct sc_partition_filter *f, const struct sc_field *columns,
                                 const struct sc_str *values, uint32_t n, bool *ret);
    struct sc_metastore_filter conditions; /* what a metastore can be told of it; without `wants` */
};

/* The relation of the files that `deferred` has now in directories that pass `filter` (NULL: in all); it has the same
 * columns. *ret is NULL if there are no such files. Held by `hold`. */
struct sc_error *sc_deferred_list(const struct sc_deferred *deferred, const struct sc_scope *s, struct sc_hold *hold,
                                  const struct sc_partition_filter *filter, const struct sc_relation **ret);

/* ---- private to the directory ---- */

struct sc_relation_cache; /* relations.h */

/* *ret is NULL if the table is to be listed at once. `s` is from sc_scope_for_table. */
struct sc_error *sc_deferred_open(struct sc_relation_cache *c, const struct sc_scope *s, struct sc_hold *hold,
                                  const struct sc_table *t, const struct sc_relation **ret);
/* Only its partition columns, in `a`; none if it is to be listed at once. */
struct sc_error *sc_deferred_columns(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                     struct sc_schema *ret);

#endif
