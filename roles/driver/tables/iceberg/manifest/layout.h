/* The fields of manifest lists and manifests, for their reader and their writer. Private to the directory. */
#ifndef SC_ICEBERG_LAYOUT_H
#define SC_ICEBERG_LAYOUT_H

#include "manifest.h"

enum sc_manifest_kind {
    /* An int64_t. */
    SC_MANIFEST_BOOLEAN,
    SC_MANIFEST_INT,
    SC_MANIFEST_LONG,
    SC_MANIFEST_ZERO, /* a long that is only written */
    /* A struct sc_str. */
    SC_MANIFEST_STRING,
    SC_MANIFEST_BYTES,
    SC_MANIFEST_COUNTS,
    SC_MANIFEST_BOUNDS,
    SC_MANIFEST_LONGS,
    SC_MANIFEST_INTS,
    /* Others. */
    SC_MANIFEST_FILE, /* the record sc_manifest_file_fields, in the same struct */
    SC_MANIFEST_PARTITION,
    SC_MANIFEST_SUMMARIES,
};

struct sc_manifest_field { /* a list of them ends with one that has no name */
    const char *name;
    int32_t id;
    enum sc_manifest_kind kind;
    size_t offset;
    const char *presence; /* by format version from 1: 'r' required, 'o' optional, '-' absent */
    int32_t item_id;      /* of a list's elements or a map's keys; the values have the next */
};

extern const struct sc_manifest_field sc_manifest_list_fields[], sc_manifest_summary_fields[],
    sc_manifest_entry_fields[], sc_manifest_file_fields[];

/* Makes the numbers of a zeroed record absent. */
void sc_manifest_clear(const struct sc_manifest_field *fields, void *record);

#endif
