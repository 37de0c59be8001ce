/* Packed environments: an interpreter such as ./env/bin/python, whose first directory is an archive of the session. */
#ifndef SC_EXECUTOR_PYTHON_ENVIRONMENT_H
#define SC_EXECUTOR_PYTHON_ENVIRONMENT_H

#include <limits.h>

#include "base/cancel.h"
#include "pool.h"

struct sc_python_job;

/* The interpreter that runs the job. Its archive, if it lies in one, is downloaded and unpacked first, which blocks.
 * Any thread but the loop's. */
struct sc_error *sc_python_find_interpreter(struct sc_python_pool *pool, const struct sc_python_job *job,
                                            const struct sc_cancel *cancel, char ret[PATH_MAX]);

#endif
