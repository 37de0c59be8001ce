/* Private to the directory: the committer for object stores, which have no rename.
 *
 * Tasks upload each file to its final name and leave the upload incomplete, so nobody sees it. The journal holds the
 * tokens of the attempts that count, and the exact objects to remove. Uploads are completed before anything is removed,
 * and every step may be repeated in any state. The staging directory has only what finds an upload to abort it. */
#ifndef SC_DRIVER_UPLOADS_H
#define SC_DRIVER_UPLOADS_H

#include "commit.h"

/* Fills c->journal. */
struct sc_error *sc_uploads_plan(struct sc_commit *c);
struct sc_error *sc_uploads_apply(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                  const struct sc_journal *j);
/* Aborts the uploads of a staging directory, other than those of `completed`. */
struct sc_error *sc_uploads_abort(struct sc_arena *a, const struct sc_storage *s, struct sc_str staging,
                                  const struct sc_commit_file *completed, size_t n_completed);
/* Deletes the files that the journal adds, if they exist. */
struct sc_error *sc_uploads_remove_added(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                         const struct sc_journal *j);
/* After sc_commit_begin_direct and sc_uploads_plan: puts the files, or else makes uploads of them. */
struct sc_error *sc_uploads_put(const struct sc_commit *c);
struct sc_error *sc_uploads_stage(struct sc_commit *c);

#endif
