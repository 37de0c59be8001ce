/* The files of a path that is no table of the catalog. They are listed when the path is read, and again only after a
 * refresh: as in Spark, all DataFrames and views that are made of one read then see the new files.
 *
 * An index is counted and thread-safe. Whatever holds a relation also holds its index. */
#ifndef SC_CACHE_FILE_INDEX_H
#define SC_CACHE_FILE_INDEX_H

#include "roles/driver/session/run.h"

/* If *rel is of such files, replaces it by a copy with an index. The statement has listed it just now: it is the last
 * of its reads, and what the statement has held since `first_held` keeps it. */
struct sc_error *sc_file_index_attach(struct sc_run *x, uint32_t first_held, const struct sc_relation **rel);
/* The index that `s` is, or NULL. */
struct sc_file_index *sc_file_index_of(struct sc_shared *s);
/* The next use lists the files again. */
void sc_file_index_refresh(struct sc_file_index *index);
/* The relation of its files, which the statement holds. It has at least the columns of the first listing. */
struct sc_error *sc_file_index_relation(struct sc_run *x, struct sc_file_index *index, const struct sc_relation **ret);
/* Counts its listing among the statement's reads. */
struct sc_error *sc_file_index_note_read(struct sc_run *x, struct sc_file_index *index);
/* A RELATION node over the files that its index has now; NULL if they are the node's own. */
struct sc_error *sc_file_index_scan(struct sc_run *x, const struct sc_logical *n, const struct sc_logical **ret);
/* Are they known to have different files? */
bool sc_file_index_differs(struct sc_file_index *a, struct sc_file_index *b);

#endif
