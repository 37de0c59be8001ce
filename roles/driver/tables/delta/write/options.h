/* The options of a write, with the settings that are their defaults. It follows transaction.h. */
#ifndef SC_WRITE_OPTIONS_H
#define SC_WRITE_OPTIONS_H

#include "expressions.h"
#include "files.h"

struct sc_delta_write_options {
    struct sc_delta_output output;
    bool merges_schema, overwrites_schema;
    bool is_dynamic;                      /* an overwrite replaces only the partitions that get rows */
    bool keeps_null_partitions;           /* but none with a null value */
    struct sc_delta_expression predicate; /* else only the rows that meet this; .tree NULL: all */
    const struct sc_ast_replace *replace; /* instead of both: only the rows that match a new one; may be NULL */
    struct sc_str replace_text;           /* of its condition */
};

/* Also sets the transaction's only_rearranges, app_id, app_version and user_metadata. Warns of options that cannot act.
 */
struct sc_error *sc_delta_read_options(struct sc_delta_transaction *t, struct sc_delta_write_options *ret);

#endif
