/* Listing a table's paths on remote storage, where readers hold no lock. */
#ifndef SC_TABLES_FILES_REMOTE_H
#define SC_TABLES_FILES_REMOTE_H

#include "roles/common/storage/walk.h"
#include "roles/driver/catalog/catalog.h"
#include "roles/driver/commit/lock.h"

/* A scope for one table: its storage has the table's fs.* options, and its remote paths are probed. In `a`. */
struct sc_error *sc_scope_for_table(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                    const struct sc_scope **ret);
const struct sc_probe *sc_scope_probe(const struct sc_scope *s, struct sc_str path); /* NULL: it was not probed */

/* Calls `list`, which lists in `path`, and again if a commit there overlapped it. Without a locker, just once.
 * `list` is told the directory's stamp (commit/directory.h). */
struct sc_error *sc_list_between_commits(const struct sc_scope *s, const struct sc_locker *locker,
                                         const struct sc_table *t, struct sc_str path,
                                         struct sc_error *(*list)(void *arg, uint64_t stamp), void *arg);
/* As sc_storage_expand. */
struct sc_error *sc_table_expand_remote(struct sc_arena *a, const struct sc_scope *s, const struct sc_locker *locker,
                                        const struct sc_table *t, struct sc_str path, struct sc_file_info **ret,
                                        size_t *ret_n);
/* Gives the splits of a file its version and, for a cluster, the hosts of its blocks. */
struct sc_error *sc_splits_describe_remote(struct sc_arena *a, const struct sc_scope *s,
                                           const struct sc_file_info *file, struct sc_file_facts *facts);

/* Looks at the remote paths of all these tables at once, and sets s->probes, for sc_catalog_fact on each of them. */
struct sc_error *sc_catalog_probe(struct sc_catalog *c, struct sc_scope *s, struct sc_arena *a, struct sc_hold *hold,
                                  const struct sc_fact_request *needs, uint32_t n);

#endif
