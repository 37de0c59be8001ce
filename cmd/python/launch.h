/* Makes the process Python, with PySpark bound to this binary (cmd/api/program.h). */
#ifndef SC_CMD_PYTHON_LAUNCH_H
#define SC_CMD_PYTHON_LAUNCH_H

#include "cmd/api/application.h"

struct sc_python_launch {
    const char *default_name; /* of the application */
    const char *remote;       /* --remote; NULL: not given */
    bool ipython;             /* for the shell */
    char **argv;              /* the program and its arguments, NULL-terminated; NULL: the shell */
};

/* Returns only on failure. The process must not have started threads. */
struct sc_error *sc_python_exec(struct sc_conf *conf, const struct sc_python_launch *options);

/* The files of contrib/python that the binary carries; false behind the last. */
bool sc_python_file(size_t i, const char **ret_path, const char **ret_text);
/* The interpreter when no setting or variable names one. `binary` is an absolute path. NULL: out of memory. */
const char *sc_python_default_interpreter(struct sc_arena *a, const char *binary);

#endif
