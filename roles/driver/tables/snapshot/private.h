/* Private to the directory. */
#ifndef SC_SNAPSHOT_PRIVATE_H
#define SC_SNAPSHOT_PRIVATE_H

#include "base/remote.h"
#include "file_set.h"

/* One request of the planner. Arrays are by column of the request's node. */
struct sc_set_scan {
    struct sc_run *x;
    const struct sc_scan_request *request;
    const struct sc_relation *relation;
    struct sc_file_set set; /* without the skipped files */
    const struct sc_zone *zone;
    uint32_t n_columns;
    struct sc_set_column {
        enum { SC_SET_DATA, SC_SET_CONSTANT, SC_SET_ORIGIN } kind;
        uint32_t ordinal;                        /* in the relation */
        const struct sc_column_mapping *mapping; /* may be NULL */
        struct sc_statistics_column statistics;
    } * columns;
    struct sc_arena *scratch; /* of the file at hand */
};

/* Describes the columns, and skips files (skipping.c). */
struct sc_error *sc_set_scan_begin(struct sc_run *x, const struct sc_scan_request *request, struct sc_set_scan *ret);
/* Resets s->scratch, which then has the result. The columns are data columns. */
struct sc_error *sc_set_scan_statistics(struct sc_set_scan *s, const struct sc_data_file *file,
                                        const struct sc_statistics_column *const *columns, uint32_t n,
                                        struct sc_col_stats *ret);

uint64_t sc_data_file_estimated_rows(const struct sc_data_file *file);
/* The relation of some files as plain files of their format, with their footers; cached. `table` is that of the set's
 * relation. */
struct sc_error *sc_file_set_inspect(struct sc_run *x, const struct sc_table *table, const struct sc_listing *files,
                                     const struct sc_relation **ret);

#endif
