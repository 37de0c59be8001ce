/* What the driver tells the readers and writers of files beside the user's options, which cannot change it. Zeroed,
 * they say nothing. Immutable once planned. */
#ifndef SC_PLAN_HINTS_H
#define SC_PLAN_HINTS_H

#include "base/buf.h"
#include "roles/common/conf/option.h"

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
