/* A table's list of partitions. Any thread. */
#ifndef SC_CATALOG_PARTITIONS_H
#define SC_CATALOG_PARTITIONS_H

#include "catalog.h"

/* By binary search; NULL if there is none. */
const struct sc_partition *sc_partition_find(const struct sc_partition *v, uint32_t n, struct sc_str name);
void sc_partitions_sort(struct sc_partition *v, uint32_t n);
/* The absolute path of its files; .p NULL: out of memory. */
struct sc_str sc_partition_directory(struct sc_arena *a, const struct sc_table *t, const struct sc_partition *p);
/* What to store for a partition of this name in this absolute directory. */
struct sc_partition sc_partition_at(const struct sc_table *t, struct sc_str name, struct sc_str directory);
/* An error if its files are not as t describes them. */
struct sc_error *sc_partition_check_format(struct sc_arena *a, const struct sc_table *t, const struct sc_partition *p);

#endif
