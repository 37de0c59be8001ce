/* An executor's copies of artifacts. The first task that needs one downloads it from the driver, chunk by chunk, while
 * other tasks that need it wait. It stays until the driver drops it or the executor's directory is removed. */
#ifndef SC_EXECUTOR_PYTHON_ARTIFACTS_H
#define SC_EXECUTOR_PYTHON_ARTIFACTS_H

#include "base/buf.h"
#include "base/cancel.h"
#include "roles/common/proto/control.pb-c.h"

struct sc_artifact_store;
struct sc_link;
struct sc_loop;

struct sc_artifact_store_options { /* all is borrowed for the store's life */
    struct sc_loop *loop;
    struct sc_link *const *driver; /* read on the loop's thread; NULL there: not connected */
    const char *local_dir;         /* private, and removed after the executor; NULL: downloads fail */
    bool is_remote;                /* the executor is not part of the driver's process */
};

/* Creates no file. */
struct sc_error *sc_artifact_store_new(const struct sc_artifact_store_options *o, struct sc_artifact_store **ret);
void sc_artifact_store_free(struct sc_artifact_store *s); /* after the loop; NULL is fine */

/* ---- any thread but the loop's ---- */

/* Appends the directory for the files of `session`, which may not exist yet. False: the executor has none. */
bool sc_artifact_store_directory(const struct sc_artifact_store *s, struct sc_str session, struct sc_buf *ret);
bool sc_artifact_store_is_remote(const struct sc_artifact_store *s);
/* Adds the fields of a job's record that say where its worker puts the files of `session`. */
void sc_artifact_store_describe(const struct sc_artifact_store *s, struct sc_str session, struct sc_buf *record);
/* Appends the path of a read-only file with that content, or nothing if the driver has no such artifact. */
struct sc_error *sc_artifact_store_get(struct sc_artifact_store *s, struct sc_str digest,
                                       const struct sc_cancel *cancel, struct sc_buf *ret_path);
/* Downloads the n bytes of a stage's plan in the same way, but into memory. */
struct sc_error *sc_artifact_store_get_plan(struct sc_artifact_store *s, uint32_t stage, const struct sc_cancel *cancel,
                                            char *to, size_t n);

/* ---- the loop's thread; errors are PROTOCOL ---- */

struct sc_error *sc_artifact_store_receive(struct sc_artifact_store *s, const Sc__ArtifactChunk *m);
struct sc_error *sc_artifact_store_drop(struct sc_artifact_store *s, const Sc__DropArtifact *m);

#endif
