/* What the launchers of Python and Java share. The process becomes the user's program, so exit status, signals and the
 * terminal need no forwarding. A child process waits for it to end, however it does, and removes the scratch directory.
 * The process must not have started threads. */
#ifndef SC_API_PROGRAM_H
#define SC_API_PROGRAM_H

#include <limits.h>
#include <sys/types.h>

#include "roles/common/conf/conf.h"
#include "scratch.h"

struct sc_user_program {
    struct sc_arena mem;
    struct sc_conf *conf;
    struct sc_scratch scratch;
    pid_t pid, cleanup; /* this process, and that child */
    char binary[PATH_MAX];
};

/* Creates the directory, and exports SPARKC_BINARY and SPARKC_LAUNCH_DIR. `default_name` is the application's, and
 * `remote` is --remote or NULL. Call sc_user_program_abort after any failure, also of this function. */
struct sc_error *sc_user_program_begin(struct sc_user_program *l, struct sc_conf *conf, const char *default_name,
                                       const char *remote);
void sc_user_program_abort(struct sc_user_program *l);

/* `name` is relative to the directory, and may have directories of its own. */
struct sc_error *sc_user_program_write(struct sc_user_program *l, const char *name, const void *bytes, size_t n);
/* Settings may be secrets, so they travel in the file "settings": keys and values, each followed by a NUL. */
struct sc_error *sc_user_program_write_settings(struct sc_user_program *l);
/* Copies a file of remote storage into `directory`, under its own name. *ret is the copy's path, in l->mem. */
struct sc_error *sc_user_program_download(struct sc_user_program *l, const char *uri, const char *directory,
                                          const char **ret);

#endif
