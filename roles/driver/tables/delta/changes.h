/* The change data feed, as files with constants. */
#ifndef SC_DELTA_CHANGES_H
#define SC_DELTA_CHANGES_H

#include "table.h"

#define SC_DELTA_CHANGE_TYPE "_change_type" /* a column of change files */
/* Constants. The first is null for change files. */
#define SC_DELTA_FILE_CHANGE "__delta_change_type"
#define SC_DELTA_COMMIT_VERSION "_commit_version"
#define SC_DELTA_COMMIT_TIMESTAMP "_commit_timestamp"

struct sc_delta_changes {
    int64_t start, end;                       /* versions, both included */
    const struct sc_delta_snapshot *snapshot; /* whose schema the files are read with */
    SC_VEC(const struct sc_data_file *) files;
};

/* From d->start to d->end. The statement keeps the result. */
struct sc_error *sc_delta_find_changes(struct sc_delta_table *d, struct sc_delta_changes *ret);

#endif
