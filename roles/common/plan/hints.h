/* What the driver tells the readers and writers of files beside the user's options, which cannot change it. Zeroed,
 * they say nothing. Immutable once planned. */
#ifndef SC_PLAN_HINTS_H
#define SC_PLAN_HINTS_H

#include "base/buf.h"
#include "roles/common/conf/option.h"
#include "roles/common/serde/detected.h"

#define SC_NO_ID INT64_MIN

struct sc_scan_hints {
    /* By column name, the values that columns have in files without them, spelled as in formats/scan/folders.h. */
    struct sc_option *defaults;
    int64_t *ids;      /* by ordinal in the table: what a column is found by in place of its name, or SC_NO_ID */
    uint32_t *lengths; /* likewise: that of a CHAR or VARCHAR, which scans see as a string; else 0 */
    uint32_t n_defaults, n_ids, n_lengths;
    uint32_t width; /* with has_width: how many columns the table's records have, that of malformed ones aside */
    bool has_width;
    bool has_namesakes;            /* formats/scan/namesakes.h */
    bool is_snapshot;              /* its splits' payloads are those of formats/snapshot/entry.h */
    struct sc_str mapping;         /* with is_snapshot: an encoded sc_column_mapping; may be empty */
    struct sc_str system_zone;     /* as in sc_writer_hints */
    struct sc_str inferred_format; /* of the files, if the scan infers their schema. The options are that format's */
    struct sc_detected detected;
    /* Only for EXPLAIN, and redacted: what a database or a connector evaluates, if is_external. */
    bool is_external;
    struct sc_str external_filters, external_query; /* the latter is the first split's; may be empty */
};

/* Equal bytes mean equal hints. */
void sc_scan_hints_encode(struct sc_buf *b, const struct sc_scan_hints *h);

struct sc_writer_hints {
    /* The rows' schema as JSON, if it has metadata or user-defined types, which the types of plans lack. */
    struct sc_str declared_schema;
    /* For a table format's data files, one of these two (formats/snapshot/data_file.h): their schema as JSON, or an
     * encoded sc_column_mapping. */
    struct sc_str data_file_schema, data_file_mapping;
    struct sc_str system_zone; /* ORC: the default zone that Spark's JVM would have; empty: UTC */
    struct sc_str *defaulted;  /* the names of the columns that have a default */
    uint32_t n_defaulted;
    bool shreds_variants; /* where the format can */
};

#endif
