/* Column mapping: what a table's fields are called in its files. Immutable; any thread. */
#ifndef SC_SNAPSHOT_MAPPING_H
#define SC_SNAPSHOT_MAPPING_H

#include "roles/common/formats/format.h"

/* A tree in the shape of a type: a child for each field of a struct, one for an array's elements, two for a map. */
struct sc_column_mapping {
    struct sc_str name, physical_name;
    int64_t id; /* the field ID that it is found by; SC_NO_ID: it is found by physical_name */
    uint32_t n_children;
    struct sc_column_mapping *children;
    /* ---- Iceberg ---- */
    uint32_t n_aliases; /* its names in a file without field IDs */
    struct sc_str *aliases;
    struct sc_str initial; /* its value in files without it, as sc_single_value_decode takes it; .p NULL: null */
    uint32_t fixed_size;   /* bytes of a BINARY that is stored as a fixed type; else 0 */
    bool is_uuid;          /* a STRING that is stored as 16 bytes */
    bool is_required;      /* for writing */
    /* Of the root: a file without field IDs is read by aliases or, if the mapping has none, by the position of its
     * top-level columns, whose IDs then count from 1. */
    bool has_fallback;
};

void sc_column_mapping_encode(struct sc_buf *b, const struct sc_column_mapping *m);
/* In `a`, borrowing from `bytes`. */
struct sc_error *sc_column_mapping_decode(struct sc_arena *a, struct sc_str bytes,
                                          const struct sc_column_mapping **ret);
/* In `a`, borrowing from the scan's options. NULL if all fields have their own names. */
struct sc_error *sc_column_mapping_of(struct sc_arena *a, const struct sc_scan *scan,
                                      const struct sc_column_mapping **ret);
/* The child with this name; the search begins at `guess`. NULL if there is none, or if m is NULL. */
const struct sc_column_mapping *sc_column_mapping_find(const struct sc_column_mapping *m, struct sc_str name,
                                                       uint32_t guess);

/* How the fields of one file are found. By position, nested fields are found by their names. */
enum sc_field_lookup { SC_FIELDS_BY_ID, SC_FIELDS_BY_ALIAS, SC_FIELDS_BY_POSITION };

struct sc_stored_field {
    struct sc_str name;
    int64_t id;        /* or SC_NO_ID */
    uint32_t position; /* of a top-level column, from 1; else 0 */
};

/* `root` may be NULL. FORMAT_UNSUPPORTED names `path` if the mapping needs field IDs that the file lacks. */
struct sc_error *sc_column_mapping_lookup(const struct sc_column_mapping *root, struct sc_str path, bool file_has_ids,
                                          enum sc_field_lookup *ret);
bool sc_column_mapping_matches(const struct sc_column_mapping *field, enum sc_field_lookup lookup,
                               struct sc_stored_field stored);

#endif
