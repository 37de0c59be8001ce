/* Private to the directory. It follows write/transaction.h. */
#ifndef SC_MAINTENANCE_MAINTENANCE_H
#define SC_MAINTENANCE_MAINTENANCE_H

#include "base/json_writer.h"
#include "roles/common/conf/flag.h"
#include "roles/driver/tables/delta/write/definition.h"

/* Each takes a transaction that has begun, commits what it must, and sets the statement's result. */
struct sc_error *sc_delta_optimize(struct sc_delta_transaction *t); /* also REORG */
struct sc_error *sc_delta_restore(struct sc_delta_transaction *t);
struct sc_error *sc_delta_vacuum(struct sc_delta_transaction *t);
struct sc_error *sc_delta_generate(struct sc_delta_transaction *t);

/* Appends the file to the struct sc_data_files of that key. */
struct sc_error *sc_delta_group_file(struct sc_arena *a, struct sc_map *groups, struct sc_str key,
                                     const struct sc_data_file *file);

struct sc_delta_entries {
    SC_VEC(struct sc_file_info) found; /* files, and the empty directories of a file system */
    uint64_t n_directories;            /* that were searched */
};

/* What lies below a directory of the table, without hidden names, symbolic links and other tables (walk.c). */
struct sc_error *sc_delta_walk(const struct sc_delta_transaction *t, struct sc_str directory,
                               struct sc_delta_entries *ret);
/* With Hadoop's checksums. A directory stays if it is no longer empty. */
struct sc_error *sc_delta_delete_entries(const struct sc_delta_transaction *t, const struct sc_delta_entries *entries);

#endif
