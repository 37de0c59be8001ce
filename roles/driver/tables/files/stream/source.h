/* Private to the file source: what input.c finds out, and source.c follows. */
#ifndef SC_TABLES_FILES_STREAM_SOURCE_H
#define SC_TABLES_FILES_STREAM_SOURCE_H

#include "roles/driver/tables/source.h"

enum sc_source_cleaning { SC_CLEAN_OFF, SC_CLEAN_DELETE, SC_CLEAN_ARCHIVE };

struct sc_file_input {     /* sc_stream_input.details */
    struct sc_table table; /* with all columns declared, and only the format's options */
    int64_t max_files;     /* of a batch, like the next; INT64_MAX: no limit */
    int64_t max_bytes;
    int64_t max_cached; /* files that are remembered from one listing to later batches */
    sc_ms max_age_ms;   /* before the newest file that was read; INT64_MAX: no limit */
    bool latest_first, name_only;
    enum sc_source_cleaning cleaning;
    struct sc_str archive;
};

struct sc_error *sc_file_source_open(struct sc_run *x, const struct sc_source_context *context,
                                     struct sc_stream_source **ret);

#endif
