/* Names of several parts as one text, for catalogs with nested namespaces. Any thread. Results are in the arena. */
#ifndef SC_PLAN_TABLE_NAMES_H
#define SC_PLAN_TABLE_NAMES_H

#include "base/error.h"

struct sc_name_parts {
    const struct sc_str *v;
    uint32_t n;
};

/* As SQL has it: a.`b c`. NUL-terminated; .p NULL: out of memory. */
struct sc_str sc_name_join(struct sc_arena *a, struct sc_name_parts name, bool quotes_all);
/* The reverse. The empty text has no parts. */
struct sc_error *sc_name_split(struct sc_arena *a, struct sc_str text, struct sc_name_parts *ret);
bool sc_name_parts_eq(struct sc_name_parts a, struct sc_name_parts b); /* case matters */
/* Replaces *name by a longer one. */
struct sc_error *sc_name_append(struct sc_arena *a, struct sc_name_parts *name, struct sc_name_parts more);

/* Where a session or a view keeps its current schema, a namespace of a named catalog is this mark, which no schema of
 * spark_catalog has, and then the joined name of catalog and namespace. */
#define SC_NAMESPACE_MARK "\x1e"

static inline bool sc_is_marked(struct sc_str schema) {
    return sc_str_starts(schema, SC_STR(SC_NAMESPACE_MARK));
}

struct sc_str sc_name_mark(struct sc_arena *a, struct sc_name_parts name); /* .p NULL: out of memory */
/* For a marked text. */
struct sc_error *sc_name_unmark(struct sc_arena *a, struct sc_str marked, struct sc_name_parts *ret);
/* What current_catalog() and current_schema() show for any current schema. */
struct sc_error *sc_schema_show(struct sc_arena *a, struct sc_str schema, struct sc_str *ret_catalog,
                                struct sc_str *ret_namespace);

#endif
