/* Writing by a column mapping (sc_writer_hints): https://iceberg.apache.org/spec/#parquet. One thread. */
#ifndef SC_WRITE_MAPPED_H
#define SC_WRITE_MAPPED_H

#include "shred.h"

/* The file's schema and tree, in `a` and borrowing from the encoded mapping. In that schema a UUID is a BINARY. */
struct sc_error *sc_pq_mapped_tree(struct sc_arena *a, const struct sc_schema *rows, struct sc_str mapping,
                                   const struct sc_pq_write_options *o, const struct sc_schema **ret_schema,
                                   struct sc_pq_tree *ret_tree);

/* Replaces the vector and slots of a UUID, fixed or geospatial leaf by its bytes, in `a`. INVALID_ARGUMENT for a text
 * that is not a valid UUID, and for a binary value of another length. */
struct sc_error *sc_pq_stored_bytes(struct sc_arena *a, const struct sc_pq_node *leaf, struct sc_vec *v,
                                    struct sc_pq_slots *slots);

#endif
