/* A Parquet file with an action in each row. It follows transaction.h. */
#ifndef SC_LOG_ACTION_FILE_H
#define SC_LOG_ACTION_FILE_H

#include "roles/common/column/build.h"
#include "roles/driver/tables/delta/write/transaction.h"

struct sc_delta_action_file {
    struct sc_written written; /* after sc_delta_action_file_commit */
    /* Private. */
    const struct sc_zone *zone;
    struct sc_writer_env env;
    struct sc_schema schema;
    struct sc_sink *sink;
    struct sc_file_writer *writer;
    struct sc_arena mem, batch;
    struct sc_build rows; /* only its fields are filled, each with the actions of one kind */
};

/* With the columns that the table's properties ask for. *ret must stay in place; close it also after an error. */
struct sc_error *sc_delta_action_file_create(const struct sc_delta_transaction *t, struct sc_str path, bool is_v2,
                                             struct sc_delta_action_file *ret);
/* Members that the file has no field for are left out, and values of another type become null. */
struct sc_error *sc_delta_action_file_put(struct sc_delta_action_file *f, const char *kind,
                                          const struct sc_json_tree *action);
struct sc_error *sc_delta_action_file_commit(struct sc_delta_action_file *f);
void sc_delta_action_file_close(struct sc_delta_action_file *f);

#endif
