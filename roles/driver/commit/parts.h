/* A new directory of the files part-00000, part-00001 and so on, as an RDD is saved. One thread at a time.
 *
 * It is a commit (commit.h) that leaves no stamp, and that is rolled back if a step fails. Tasks do not sync local
 * files, so neither does the commit: there its journal outlasts a process, but not a crash of the machine. */
#ifndef SC_DRIVER_PARTS_H
#define SC_DRIVER_PARTS_H

#include "lock.h"

struct sc_part_files;

/* The caller has just created `path` if it is local, and has found it missing if it is remote. Tasks write to
 * *ret_staging. Both results are in `a`; it and what `l` points to must last until sc_part_files_end. After an error,
 * which is the storage's, DEADLINE, or PATH_EXISTS for a local directory with entries, there is nothing to end. */
struct sc_error *sc_part_files_begin(struct sc_arena *a, const struct sc_locker *l, struct sc_str path,
                                     struct sc_part_files **ret, struct sc_str *ret_staging);
/* The next partition's file: its name in the staging directory, whose extension it keeps, and on an object store the
 * token of its upload. Both are copied. PROTOCOL if no task can have given them. */
struct sc_error *sc_part_files_add(struct sc_part_files *p, struct sc_str name, struct sc_str upload);
/* At most once. PATH_EXISTS if another such write has committed first; WRITE_CONFLICT if a staged file or a lease is
 * lost; INCOMPLETE_COMMIT if it can be neither applied nor rolled back. */
struct sc_error *sc_part_files_commit(struct sc_part_files *p, bool omits_success);
/* Without a commit it removes the directory; a remote one only if no other writer has files in it. NULL is fine. */
void sc_part_files_end(struct sc_part_files *p);

#endif
