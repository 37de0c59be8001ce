/* Per-file statistics, widened to what they guarantee whoever has written them. */
#ifndef SC_DELTA_STATISTICS_H
#define SC_DELTA_STATISTICS_H

#include "roles/driver/tables/snapshot/file_set.h"

/* For a set whose format_state is a struct sc_delta_metadata. Invalid statistics are unknown ones. */
sc_statistics_reader sc_delta_read_statistics;

#endif
