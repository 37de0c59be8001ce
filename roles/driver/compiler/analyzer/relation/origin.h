/* The hidden columns of relations: `_metadata` of those that are read from files, and a table format's own. */
#ifndef SC_ANALYZER_ORIGIN_H
#define SC_ANALYZER_ORIGIN_H

#include "roles/driver/compiler/compile.h"

/* Replaces *rel by a copy in `a` that has `origin` as its last column, which is in no file. */
struct sc_error *sc_relation_append_origin(struct sc_arena *a, struct sc_field origin, const struct sc_relation **rel);
bool sc_relation_shows_origin(const struct sc_relation *rel); /* that has been done */
/* Replaces *rel by a copy in `a` whose schema has its hidden.metadata behind its own columns and before `_metadata`.
 * *rel stays if it has none, or shows them already. */
struct sc_error *sc_relation_show_metadata_columns(struct sc_arena *a, const struct sc_relation **rel);
static inline bool sc_relation_is_metadata_column(const struct sc_relation *rel, uint32_t ordinal) {
    return rel->hidden.shows_metadata && ordinal - rel->hidden.first_metadata < rel->hidden.metadata.n;
}
/* Only these names, in any case, make the analyzer look at hidden.metadata. */
bool sc_is_metadata_column_name(struct sc_str name);
/* If each row of a micro-batch's plan comes from one file of a streaming source, appends a struct of the fields of
 * `_metadata` that input_file_name() and its kin return. Else *plan stays. No attribute has `next_id` or a higher one.
 */
struct sc_error *sc_logical_append_origin(struct sc_arena *a, uint32_t next_id, const struct sc_logical **plan);

#endif
