/* New data files, and their partitions. It follows transaction.h. */
#ifndef SC_WRITE_FILES_H
#define SC_WRITE_FILES_H

#include "transaction.h"

struct sc_delta_output {
    struct sc_option *options; /* of Parquet */
    uint32_t n_options;
    bool is_change_data;
};

/* Runs the plan, and adds its files to the transaction. It has the table's columns as SC_DELTA_AS_ROWS, and may have
 * hidden ones behind them. */
struct sc_error *sc_delta_write_files(struct sc_delta_transaction *t, const struct sc_logical *plan,
                                      struct sc_delta_output to);
/* A last guard against lost or doubled rows: do the added files have the undeleted rows of `copied`, and n_new more? */
struct sc_error *sc_delta_check_row_count(const struct sc_delta_transaction *t, struct sc_data_files copied,
                                          uint64_t n_new);

/* A file as this table's log would name it. Its path is absolute; what it points to is shared. */
struct sc_error *sc_delta_new_file(const struct sc_delta_transaction *t, struct sc_data_file file,
                                   struct sc_delta_file **ret);
struct sc_error *sc_delta_absolute_uri(struct sc_arena *a, struct sc_str path, struct sc_str *ret);

/* ---- partitions.c ---- */

/* Sets its constants from "a=1/b=2", with physical names and timestamps of that zone (NULL: UTC). */
struct sc_error *sc_delta_set_partition(const struct sc_delta_transaction *t, struct sc_str directories,
                                        const struct sc_zone *zone, struct sc_data_file *file);

struct sc_str sc_delta_constant(const struct sc_data_file *file, struct sc_str name); /* .p NULL: null */
/* The values of t->partition, which borrow from the file. */
struct sc_error *sc_delta_partition_values(const struct sc_delta_transaction *t, const struct sc_data_file *file,
                                           struct sc_value *ret);
/* Equal for files of one partition, however their writers have spelled its values. */
struct sc_error *sc_delta_partition_key(const struct sc_delta_transaction *t, const struct sc_data_file *file,
                                        struct sc_str *ret);
/* Those of `files` that share a partition with one that the transaction adds. */
struct sc_error *sc_delta_in_added_partitions(const struct sc_delta_transaction *t, struct sc_data_files files,
                                              struct sc_data_files *ret);

#endif
