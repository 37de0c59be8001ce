/* Side data: what Python jobs exchange with executors apart from plans and rows. Any thread but the application's loop,
 * between its start and its stop. With `app` NULL nothing is shared or collected. */
#ifndef SC_APP_SIDE_DATA_H
#define SC_APP_SIDE_DATA_H

#include "base/buf.h"
#include "base/cancel.h"

struct sc_app;
struct sc_artifact_digest;
struct sc_runner;
struct sc_storage;

struct sc_app *sc_app_of_runner(struct sc_runner *r); /* NULL unless it is an application's own */

/* ---- artifacts, which executors download when they need them; digests as in roles/common/proto/artifacts.h ---- */

/* Offers a file that never changes, by a link in `directory`: a private one on its file system. Calls are counted. */
struct sc_error *sc_app_share(struct sc_app *app, const char *digest, const char *path, const char *directory);
/* Offers a copy of a file until the application ends. Each version of it is copied once. Errors: those of storage. */
struct sc_error *sc_app_share_copy(struct sc_app *app, const struct sc_storage *storage, struct sc_str path,
                                   const struct sc_cancel *cancel, struct sc_artifact_digest *ret);
/* Creates the file `path` with its content. PATH_NOT_FOUND if it is not shared. */
struct sc_error *sc_app_copy_shared(struct sc_app *app, const char *digest, const char *path);
/* The last call also evicts it. */
void sc_app_unshare(struct sc_app *app, const char *digest);
/* Executors remove their copy, or their directory of a session, before any later job starts. */
void sc_app_evict(struct sc_app *app, const char *digest);
void sc_app_evict_session(struct sc_app *app, const char *session);

/* ---- accumulators ---- */

/* The updates of the jobs that ran with one cancel token or a descendant of it, succeeded, and were released. */
struct sc_update_collector {
    struct sc_buf updates; /* the caller's after the end: u32 lengths, each before so many opaque bytes */
    struct sc_update_collector *next;
    const struct sc_cancel *cancel;
    uint64_t id;
    const char *run_id, *write_id;
};

void sc_app_collect_begin(struct sc_app *app, const struct sc_cancel *cancel, struct sc_update_collector *ret);
/* Instead the reports of this run of a streaming query (common/plan/state/stateful.h), whoever has started their jobs.
 */
void sc_app_collect_state(struct sc_app *app, const char *run_id, struct sc_update_collector *ret);
/* Instead the commit messages of this write (common/plan/sources/connector.h), also of a job that has failed. */
void sc_app_collect_commits(struct sc_app *app, const char *write_id, struct sc_update_collector *ret);
void sc_app_collect_end(struct sc_app *app, struct sc_update_collector *c);

#endif
