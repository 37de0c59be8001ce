/* A table's definition: its schema, partition spec, sort order, properties and refs. These functions change only
 * t->metadata, which they leave indexed; the caller commits it. After an error it is to be discarded. Threading and
 * memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_DEFINE_H
#define SC_ICEBERG_DEFINE_H

#include "roles/driver/tables/iceberg/table.h"

/* CREATE or, if t->metadata has a document, REPLACE. A new document has no location yet, and a replaced table keeps its
 * snapshots but has no main branch. `query` has the columns of AS SELECT or of a DataFrame; NULL: c has them. */
struct sc_error *sc_iceberg_define(struct sc_iceberg_table *t, const struct sc_ast_create *c,
                                   const struct sc_type *query);
struct sc_error *sc_iceberg_alter(struct sc_iceberg_table *t, const struct sc_ast_alter *s);
/* Adds, as optional, the fields at any depth that this struct has and the schema lacks, and promotes types. */
struct sc_error *sc_iceberg_merge_schema(struct sc_iceberg_table *t, const struct sc_type *columns,
                                         bool *ret_is_changed);
/* For a DataFrameWriter that appends or overwrites: an error if c has another partitioning than the table. */
struct sc_error *sc_iceberg_check_layout(const struct sc_iceberg_table *t, const struct sc_ast_create *c);

/* The provider's method. */
struct sc_error *sc_iceberg_describe(struct sc_run *x, const struct sc_table *t, struct sc_table *ret);
/* COLUMN_NOT_FOUND if the schema has none of that name. */
struct sc_error *sc_iceberg_find_field(const struct sc_iceberg_table *t, const struct sc_iceberg_schema *s,
                                       const struct sc_ast_name *name, struct sc_iceberg_field **ret);

#endif
