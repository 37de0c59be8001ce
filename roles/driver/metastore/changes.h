/* Changes of a metastore whose outcome is known as far as reading it can tell (commit/protocol.c). Threading, memory
 * and errors are those of the methods of metastore.h, but one that has failed and yet made its change succeeds.
 *
 * *outcome is of all calls so far: one that has not committed leaves it alone. */
#ifndef SC_METASTORE_CHANGES_H
#define SC_METASTORE_CHANGES_H

#include "metastore.h"
#include "roles/driver/commit/protocol.h"

/* For a method that has returned e, which may be NULL; `inspect` is that of sc_commit_doubt. An error that says that
 * another writer was first is doubted too, since Hive repeats its own transactions. */
struct sc_error *sc_metastore_resolve(const struct sc_metastore *m, struct sc_error *e,
                                      struct sc_error *(*inspect)(void *arg, enum sc_commit_outcome *ret), void *arg,
                                      enum sc_commit_outcome *ret);

struct sc_error *sc_metastore_create_database(const struct sc_metastore *m, const struct sc_metastore_database *d,
                                              enum sc_commit_outcome *outcome);
struct sc_error *sc_metastore_alter_database(const struct sc_metastore *m, const struct sc_metastore_database *d,
                                             enum sc_commit_outcome *outcome);
struct sc_error *sc_metastore_drop_database(const struct sc_metastore *m, struct sc_str name, bool cascade,
                                            enum sc_commit_outcome *outcome);

struct sc_error *sc_metastore_create_table(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                           enum sc_commit_outcome *outcome);
struct sc_error *sc_metastore_alter_table(const struct sc_metastore *m, const struct sc_metastore_alteration *change,
                                          enum sc_commit_outcome *outcome);
struct sc_error *sc_metastore_rename_table(const struct sc_metastore *m, const struct sc_metastore_table *from,
                                           const struct sc_metastore_table *to, enum sc_commit_outcome *outcome);
struct sc_error *sc_metastore_drop_table(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         bool discards, enum sc_commit_outcome *outcome);

enum sc_partition_change { SC_PARTITIONS_ADD, SC_PARTITIONS_ALTER, SC_PARTITIONS_DROP };

/* If only some have changed, the outcome is unknown. */
struct sc_error *sc_metastore_change_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                                enum sc_partition_change how, const struct sc_metastore_partitions *all,
                                                enum sc_commit_outcome *outcome);

#endif
