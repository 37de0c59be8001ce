/* Deletes old event logs (spark.history.fs.cleaner.*). Files that are not logs of an application stay. */
#ifndef SC_HISTORY_CLEANER_H
#define SC_HISTORY_CLEANER_H

#include "catalog.h"

struct sc_history_retention {
    sc_ms interval_ms; /* between two cleanings; 0: there are none */
    sc_ms age_max_ms;  /* since a log's last change */
    uint32_t logs_max; /* beyond it the oldest finished logs go */
};

/* Blocks. `catalog` is complete and fresh. It goes on after a failure, and returns the first. */
struct sc_error *sc_history_clean(const struct sc_history_scan *scan, const struct sc_history_catalog *catalog,
                                  const struct sc_history_retention *retention, size_t *ret_n_deleted);

#endif
