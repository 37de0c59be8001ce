/* Private to the directory. It follows write/transaction.h. */
#ifndef SC_MAINTENANCE_MAINTENANCE_H
#define SC_MAINTENANCE_MAINTENANCE_H

#include "base/json_writer.h"
#include "roles/common/conf/flag.h"
#include "roles/driver/tables/delta/write/definition.h"
#include "roles/driver/tables/snapshot/compaction.h"

/* Each takes a transaction that has begun, commits what it must, and sets the statement's result. */
struct sc_error *sc_delta_optimize(struct sc_delta_transaction *t); /* also REORG */
struct sc_error *sc_delta_restore(struct sc_delta_transaction *t);
struct sc_error *sc_delta_vacuum(struct sc_delta_transaction *t);
struct sc_error *sc_delta_generate(struct sc_delta_transaction *t);

/* sc_table_walk, which finds the change data and the partitions too, whatever their names. */
struct sc_error *sc_delta_walk(const struct sc_delta_transaction *t, struct sc_str directory,
                               struct sc_table_entries *ret);

#endif
