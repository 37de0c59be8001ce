/* The files that YARN localizes for an application's containers. All functions block.
 *
 *   HOME/.sparkcStaging/APPLICATION_ID/   its local files; only the user can read it, and it is removed at the end
 *   HOME/.sparkcRuntime/DIGEST/           an archive of one installation of sparkc, shared by the user's applications
 *
 * HOME is the user's directory in spark.yarn.stagingDir, or the home directory in the default file system. */
#ifndef SC_YARN_STAGING_H
#define SC_YARN_STAGING_H

#include "base/vec.h"
#include "resource_manager.h"

struct sc_yarn_staging {
    struct sc_arena *arena; /* borrowed; holds the rest */
    const struct sc_manager_context *context;
    const struct sc_cancel *cancel;
    const struct sc_storage *storage;
    const char *home, *directory, *application;
    const char *secrets; /* the directory that is always removed: `directory`, unless the settings preserve that */
    SC_VEC(Yarn__NamedResource *) resources;
    struct sc_map entries;    /* of the settings' lists, as they were written */
    const char *installation; /* as in the master's orders */
    const char *archives;     /* spark.archives, with the URIs of the staged copies */
};

/* Makes no request. `cancel` may be NULL. */
struct sc_error *sc_yarn_staging_locate(const struct sc_manager_context *c, const struct sc_cancel *cancel,
                                        const char *user, const Yarn__ApplicationId *id, struct sc_arena *a,
                                        struct sc_yarn_staging *ret);
/* Adds the resources of every container: sparkc, spark.archives and spark.yarn.dist.*. */
struct sc_error *sc_yarn_stage_files(struct sc_yarn_staging *s);
/* Adds one more, a file with these contents. */
struct sc_error *sc_yarn_stage_bytes(struct sc_yarn_staging *s, const char *name, struct sc_str bytes);
/* The same for a file in `secrets` that only the user can read. */
struct sc_error *sc_yarn_stage_secret(struct sc_yarn_staging *s, const char *name, struct sc_str bytes);
/* Writes or replaces such a file, which is not a resource. */
struct sc_error *sc_yarn_write_secret(const struct sc_yarn_staging *s, const char *name, struct sc_str bytes,
                                      const char **ret_path);

/* Removes the directory of an application that has ended, unless the settings preserve it. A failure is a warning. */
void sc_yarn_staging_remove(const struct sc_manager_context *c, const char *user, const Yarn__ApplicationId *id);
/* Removes some of the directories that the user's ended applications have left, as when they were killed before their
 * master ran. `id` is the new application's. Failures are ignored. */
void sc_yarn_staging_sweep(const struct sc_yarn_staging *s, struct sc_hadoop_client *client,
                           const Yarn__ApplicationId *id);

#endif
