/* Private to the directory: the steps of a commit, their form on disk, and carrying them out.
 *
 *   version 2: a record (record.h) with the mark "SCC2": removals, moves (from, to) and directories, each a list
 *   object stores: the same with the mark "SCO1", where `from` is the token of an upload and removals are exact keys
 *   version 1: "SCC1" | list of (from, to), where an empty `to` removes | list of directories; absolute paths
 *
 * Paths are relative to the table's directory, so that a journal stays right when that is moved or copied. Only a
 * partition that is located elsewhere has an absolute one. */
#ifndef SC_DRIVER_JOURNAL_H
#define SC_DRIVER_JOURNAL_H

#include "base/storage.h"
#include "base/vec.h"

#define SC_STAGING_PREFIX "_temporary-"
#define SC_STAGING_JOURNAL "commit" /* exists from the commit point on */
#define SC_SUCCESS_FILE "_SUCCESS"
#define SC_STAGING_OWNER "owner" /* locked for as long as the writer lives */

struct sc_journal_move {
    struct sc_str from, to;
};

struct sc_journal {
    SC_VEC(struct sc_str) removals;
    SC_VEC(struct sc_journal_move) moves;
    SC_VEC(struct sc_str) directories; /* exist afterwards; "" is the table's own */
    bool has_uploads;                  /* uploads.h */
    /* Not stored. */
    struct sc_str id; /* of the commit, as in the name of its staging directory */
    bool omits_success;
    bool omits_stamp; /* marks.h */
};

struct sc_error *sc_journal_write(const struct sc_storage *s, struct sc_str path, const struct sc_journal *j);
/* Into `a`. FILE_CORRUPT. */
struct sc_error *sc_journal_read(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                 struct sc_journal *ret);
/* Does it touch anything outside the table's directory? */
bool sc_journal_leaves_table(const struct sc_journal *j);
/* For a remote table: does it have all the rows that the commit leaves, and no others? Changes nothing. */
struct sc_error *sc_journal_is_applied(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                       const struct sc_journal *j, bool *ret);
/* `replay`: any prefix of the steps may have been done already. */
struct sc_error *sc_journal_apply(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                  const struct sc_journal *j, bool durable, bool replay);

#endif
