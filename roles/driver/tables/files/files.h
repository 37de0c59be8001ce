/* The provider of directories of files. The catalog lists and inspects them (catalog/relations.c). */
#ifndef SC_TABLES_FILES_H
#define SC_TABLES_FILES_H

#include "roles/driver/tables/provider.h"

extern const struct sc_provider sc_provider_files;

/* Its methods for writing, which are in commands/dml/write.c. */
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

#endif
