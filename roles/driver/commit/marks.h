/* Private to the directory: the empty files that a commit leaves when all its steps are done.
 *
 * _SUCCESS is for other programs, several of which take it for data unless it is empty. Readers of a remote directory
 * hold no lock, and need to see that a commit has overlapped their listing. An empty object keeps its ETag and may keep
 * its time, so on an object store, and wherever _SUCCESS is switched off, a stamp named after the commit replaces the
 * previous one. The first commit to a directory may omit it, since _SUCCESS is new there. */
#ifndef SC_DRIVER_MARKS_H
#define SC_DRIVER_MARKS_H

#include "journal.h"

#define SC_STAMP_PREFIX "_sparkc-commit-"

bool sc_is_mark(struct sc_str path);
struct sc_str sc_stamp_path(struct sc_arena *a, struct sc_str table,
                            const struct sc_journal *j); /* .p NULL: no memory */
struct sc_error *sc_marks_write(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                const struct sc_journal *j);

#endif
