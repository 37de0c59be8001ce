/* Adding a version to the log, and the upkeep that follows. It follows transaction.h. */
#ifndef SC_LOG_COMMIT_H
#define SC_LOG_COMMIT_H

#include "roles/driver/tables/delta/write/transaction.h"

/* Takes the next free version, unless one of the commits since t->snapshot conflicts. A checkpoint or a manifest that
 * fails is only a warning. */
struct sc_error *sc_delta_commit(struct sc_delta_transaction *t);

/* ---- its parts ---- */

bool sc_delta_is_blind_append(const struct sc_delta_transaction *t);
enum sc_delta_isolation { SC_DELTA_SERIALIZABLE, SC_DELTA_WRITE_SERIALIZABLE, SC_DELTA_SNAPSHOT_ISOLATION };
enum sc_delta_isolation sc_delta_isolation_of(const struct sc_delta_transaction *t);
/* Checks the listed commits from t->version on, and moves t->version and t->last_row_id past them (conflicts.c). */
struct sc_error *sc_delta_rebase(struct sc_delta_transaction *t, const struct sc_delta_log *log);
/* The file of t->version, which the caller frees (actions.c). */
struct sc_error *sc_delta_put_actions(struct sc_delta_transaction *t, int64_t time_ms, struct sc_buf *to);
/* The atomic step of a table with a committer, and publishing (ratify.c). `log` is listed up to the version before.
 * SC_NOT_COMMITTED without an error: the version is taken. An error with SC_COMMITTED is one of publishing. */
struct sc_error *sc_delta_ratify(const struct sc_delta_transaction *t, const struct sc_delta_log *log, int64_t time_ms,
                                 struct sc_str content, enum sc_commit_outcome *ret);
/* Copies the log's staged commits into it, in their order, and tells the committer (publish.c). */
struct sc_error *sc_delta_publish_staged(const struct sc_delta_log *log);
/* The same for one whose content is at hand. All versions before it must be published. */
struct sc_error *sc_delta_publish(const struct sc_delta_log *log, int64_t version, struct sc_str content);
/* Of t->version, by the last listing (checkpoint.c). */
struct sc_error *sc_delta_write_checkpoint(struct sc_delta_transaction *t);
/* Whether the log is worth listing whole and cleaning, by its oldest commit alone (cleanup.c). */
bool sc_delta_may_have_expired(const struct sc_delta_transaction *t);
/* If so, after the checkpoint. */
struct sc_error *sc_delta_clean_log(const struct sc_delta_transaction *t);
/* The same with another retention. t->version must have a checkpoint, and the log must be listed whole. */
struct sc_error *sc_delta_truncate_log(const struct sc_delta_transaction *t, int64_t since_us);
/* If the table asks for symlink manifests, rewrites those that the commit affects (maintenance/manifest.c). */
struct sc_error *sc_delta_update_manifests(const struct sc_delta_transaction *t);

#endif
