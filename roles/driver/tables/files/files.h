/* The provider of directories of files. */
#ifndef SC_TABLES_FILES_H
#define SC_TABLES_FILES_H

#include "roles/driver/tables/provider.h"

/* Its methods for streams, which are in stream/. */
extern const struct sc_source_kind sc_source_files, sc_source_table;
sc_sink_open sc_sink_files, sc_sink_table;

/* That of the relation of a table whose partitions are pending. It only reads. */
extern const struct sc_provider sc_provider_pending_files;

/* That of a relation whose footers have not been read (inspect/inspection.h). It only reads. */
extern const struct sc_provider sc_provider_sampled_files;

/* Its methods for writing, which are in write.c. */
struct sc_error *sc_files_begin_write(struct sc_run *x, const struct sc_logical *plan, const struct sc_output *o,
                                      struct sc_table_write **ret);
struct sc_error *sc_files_add_results(struct sc_run *x, struct sc_table_write *write, const struct sc_batch *b);
struct sc_error *sc_files_commit(struct sc_run *x, struct sc_table_write *write);
struct sc_error *sc_files_abort(struct sc_run *x, struct sc_table_write *write, struct sc_error *cause);

/* Tells a relation whose splits have been chosen of their buckets, if it has any that can be relied on. */
struct sc_error *sc_files_find_buckets(struct sc_run *x, struct sc_logical *node);
/* The relation of a deferred table's files in the directories that the filters leave; NULL if none (directories.c). */
struct sc_error *sc_files_list_deferred(struct sc_run *x, const struct sc_scan_request *request,
                                        const struct sc_relation **ret);

/* By file of r, in `a`: may its partition have rows that pass the filters? False for a file without splits. */
struct sc_error *sc_files_prune_partitions(struct sc_arena *a, const struct sc_scan_request *request,
                                           const struct sc_relation *r, bool **ret);

/* ---- inspect/sampled.c; the results are in the statement's arena ---- */
/* Replaces a sampled relation by that of the partitions that the scan reads, with exact statistics if they are small.
 */
struct sc_error *sc_files_estimate_sampled(struct sc_run *x, const struct sc_scan_request *request,
                                           const struct sc_relation **relation);
/* If the relation is sampled, replaces it by one that has the row counts and statistics of all its files. */
struct sc_error *sc_files_read_all_footers(struct sc_run *x, const struct sc_relation **relation);
/* Likewise, but of any relation of files, and with only those that are chosen, by their positions. NULL: all. */
struct sc_error *sc_files_read_footers(struct sc_run *x, const bool *is_chosen, const struct sc_relation **relation);

struct sc_zone;
/* The statistics of one row with this value (.p NULL: null), borrowing from it; unknown if it is invalid. */
struct sc_col_stats sc_partition_value(const struct sc_type *type, struct sc_str text, const struct sc_zone *zone);
/* `values`, which stay unchanged, are such statistics by column of the scan, and zero for other columns. */
bool sc_partition_may_pass(struct sc_arena *scratch, const struct sc_scan_request *request,
                           struct sc_col_stats *values);

/* ---- load.c ---- */
struct sc_error *sc_files_list(struct sc_run *x, struct sc_hold *hold, const struct sc_table *t,
                               const struct sc_relation **ret);
struct sc_error *sc_files_load(struct sc_run *x, const struct sc_file_source *from, const struct sc_relation **ret);
/* The table that those files are, in the statement's arena. It has columns only if `from` has a schema. */
struct sc_error *sc_run_table_of_files(struct sc_run *x, const struct sc_file_source *from, struct sc_table *ret);
/* For a table without columns: if its directories name some, it gets all that its files have now. */
struct sc_error *sc_files_take_columns(struct sc_run *x, struct sc_table *t);
/* Appends the columns that the directories of t's files name to its declared ones, and makes them its partition
 * columns. */
struct sc_error *sc_run_discover_partitioning(struct sc_run *x, struct sc_table *t);

#endif
