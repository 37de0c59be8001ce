/* The working directory of a TRANSFORM program: the files of ADD FILE under their own names. One thread. */
#ifndef SC_EXECUTOR_SCRIPT_FILES_H
#define SC_EXECUTOR_SCRIPT_FILES_H

#include "base/arena.h"
#include "base/error.h"

/* Makes a private directory in TMPDIR; *ret, in `a`, is set as soon as it exists, also if an error follows. The paths
 * are absolute and must exist on this host. */
struct sc_error *sc_script_files_make(struct sc_arena *a, const struct sc_str *paths, uint32_t n, const char **ret);
/* Removes it with whatever the program left there, but not what its links point to. NULL is fine. */
void sc_script_files_remove(const char *directory);

#endif
