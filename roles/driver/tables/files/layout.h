/* Private to the directory: the partition directories of a remote table, listed level by level. In the arena given. */
#ifndef SC_TABLES_FILES_LAYOUT_H
#define SC_TABLES_FILES_LAYOUT_H

#include "base/remote.h"
#include "base/vec.h"
#include "deferred.h"

struct sc_partition_directory {
    struct sc_str path;
    uint32_t depth;              /* of partition columns that it has values for */
    const struct sc_str *values; /* .p NULL: null */
};

struct sc_partition_directories {
    struct sc_partition_directory *v;
    size_t n, cap;
};

struct sc_partition_layout {
    struct sc_schema columns;               /* none: the directories are not simply those of partitions */
    struct sc_partition_directories listed; /* all directories of one depth, at least 1 */
    uint64_t *fan_out;                      /* by column: its directories in the first one above them */
    struct sc_listing sample;               /* the files of the first partition */
    double n_partitions;                    /* an estimate */
};

struct sc_error *sc_layout_discover(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                    struct sc_partition_layout *ret);
/* Replaces *directories by those of `depth` below them that pass the filter, which may be NULL.
 * PARTITION_COLUMNS if it meets a file, or a directory of another column. */
struct sc_error *sc_layout_descend(struct sc_arena *a, const struct sc_storage *s, const struct sc_schema *columns,
                                   const struct sc_partition_filter *filter, uint32_t depth,
                                   struct sc_partition_directories *directories);
struct sc_error *sc_layout_conflict(const struct sc_schema *columns, struct sc_str path);

#endif
