/* A view's metadata file. Of struct sc_iceberg_metadata it has the path, name, document, location, schema and
 * properties. Memory, threading and errors are those of metadata.h. https://iceberg.apache.org/view-spec/ */
#ifndef SC_ICEBERG_VIEW_H
#define SC_ICEBERG_VIEW_H

#include "metadata.h"
#include "roles/common/plan/table_names.h"

#define SC_ICEBERG_VIEW_DIALECT "spark"

struct sc_error *sc_iceberg_view_parse(struct sc_arena *a, const char *path, const char *name, struct sc_str text,
                                       struct sc_iceberg_metadata *ret);
/* Gives *m, which has its path and name, a document that has no version yet. */
struct sc_error *sc_iceberg_view_new(struct sc_arena *a, struct sc_str location, struct sc_iceberg_metadata *m);

const struct sc_json_tree *sc_iceberg_view_version(const struct sc_iceberg_metadata *m); /* the current one */
/* The representation in Spark's SQL, or else the first in any; NULL if there is none. */
const struct sc_json_tree *sc_iceberg_view_query(const struct sc_json_tree *version);

struct sc_iceberg_view_definition {
    struct sc_str sql;
    struct sc_schema columns;
    struct sc_str catalog;          /* in which its names are looked up; empty: the view's own */
    struct sc_name_parts namespace; /* likewise */
    int64_t now_ms;
};

/* Makes it the current version, and forgets those beyond version.history.num-entries. TABLE_OPERATION if the version
 * before has SQL for other engines, unless replace.drop-dialect.allowed is true. */
struct sc_error *sc_iceberg_view_add_version(struct sc_arena *a, struct sc_iceberg_metadata *m,
                                             const struct sc_iceberg_view_definition *d);

#endif
